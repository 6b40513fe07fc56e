-- The queries of `draftmill eval`. The rules are in sql/routines/batches/evaluations.sql.

-- name: eval_start
-- $1 is the baseline, $2 the profile, $3 the sample size, $4 the budget in micro-USD and $5 the
-- actor.
select name, sampled_no, new_no from draftmill.start_evaluation($1, $2, $3, $4, $5);

-- name: eval_add_job
-- $1 is the job's row, and $2 the hash of its content in hex.
select draftmill.add_evaluation_job(json_populate_record(null::draftmill.job, $1),
	decode($2, 'hex'));

-- name: eval_note_rejected
select draftmill.note_rejected_jobs($1, $2);

-- name: eval_missing_variables
-- The variables that the profile with the JSON $1 requires, and that some of the jobs $2 lack.
select coalesce(json_agg(m), '[]') from draftmill.missing_variables($1, $2) m where is_required;
