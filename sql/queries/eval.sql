-- The queries of `draftmill eval`. The rules are in sql/routines/batches/evaluations.sql.

-- name: eval_start
-- Starts an evaluation of profile $2 on a sample of $3 jobs from the baseline batch $1. $4 is the
-- budget in micro-USD, and $5 the actor.
select name, sampled_no, new_no from draftmill.start_evaluation($1, $2, $3, $4, $5);

-- name: eval_add_job
-- Stores an evaluation job. $1 is its row of `job` as JSON, and $2 the hash of its content in hex.
select draftmill.add_evaluation_job(json_populate_record(null::draftmill.job, $1),
	decode($2, 'hex'));

-- name: eval_note_rejected
select draftmill.note_rejected_jobs($1, $2);

-- name: eval_missing_variables
-- Lists the variables that a profile requires, but that some of the jobs $2 lack. $1 is that
-- profile, as JSON.
select coalesce(json_agg(m), '[]') from draftmill.missing_variables($1, $2) m where is_required;
