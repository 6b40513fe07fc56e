-- The queries of `draftmill eval`. The rules are in sql/routines/evaluations.sql.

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

-- name: eval_progress
-- The number of unfinished jobs of evaluation $1, and a word for what keeps all of them waiting.
-- While calls are open, the daily cap may still have room for more.
select count(*), (select case
		when b.reason = 'budget' then 'budget'
		when b.state = 'paused' then 'paused'
		when not exists (select from draftmill.v_worker) then 'no_worker'
		when every(parked_for is not distinct from 'day')
			and (select reserved_usd = 0 from draftmill.v_spend_today) then 'day'
		when every(parked_for is not distinct from 'model') then 'model'
		when every(parked_for is not distinct from 'settings') then 'settings' end
	from draftmill.batch b where b.batch = $1)
from draftmill.queue
where kind = 'run' and job_no = any(array(select job_no from draftmill.job where batch = $1));
