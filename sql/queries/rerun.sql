-- The queries of `draftmill rerun`, and of admin/revise.h.

-- name: rerun_batch_state
-- Whether batch $1 has jobs and is paused, and its hold. It first gives workers the 2 seconds that
-- they need to park the jobs of a batch that was paused.
select exists (select from draftmill.job where batch = $1), state = 'paused',
	draftmill.hold_of($1),
	pg_sleep_until(case state when 'paused' then changed_at + '2 seconds' end)
from (select) one left join draftmill.batch on batch = $1;

-- name: rerun_lock
select draftmill.lock_for_rerun($1), draftmill.hold_of($1);

-- name: rerun_find
-- $1 is the batch, $2 a stop reason or null. Returns the numbers of first rounds. If the texts are
-- discarded ($3), a job with later rounds is included only while it is on hold. The other columns
-- say whether it is in its first review, has ended, is in a worker's memory or a later round, has a
-- response, is in any review, and has a decision that can still be undone.
with found as (
	select job_no from draftmill.job where batch = $1 and round = 0 and job_no in (
		select case when $3 then r.job_no else draftmill.first_round(r.job_no) end
			from draftmill.v_review r
			where batch = $1 and ($2::text is null or stop_reason = $2)
		union select job_no from draftmill.queue where kind = 'run')
		and (select true from draftmill.replacement x where x.job_no = job.job_no) is null
	union
	select j.job_no from draftmill.job j,
		lateral (select draftmill.last_round(j.job_no) as last_no offset 0) l,
		lateral (select state, reason from draftmill.v_job_status
			where job_no = last_no offset 0) s
	where (select draftmill.hold_of($1)) = 'held' and batch = $1 and held and round = 0
		and case when $2 is null then state in ('running', 'needs_review', 'held')
			else state = 'needs_review' and reason = $2 end
		and not exists (select from draftmill.v_held_output
			where job_no = last_no and blocker is not null))
select f.job_no, exists (select from draftmill.v_review r where r.job_no = f.job_no),
	t.job_no is null, t.worker_id is not null or t.job_no <> f.job_no,
	(select count(*) > 0 from draftmill.step s
		where s.job_no = f.job_no and input = 'responded'),
	exists (select from draftmill.open_review where job_no = last_no and state <> 'closing'),
	exists (select from draftmill.open_review where job_no = last_no and state = 'pending')
from found f
cross join lateral (select draftmill.last_round(f.job_no) as last_no offset 0) l
left join draftmill.queue t on t.job_no = last_no and kind = 'run'
order by f.job_no;

-- name: rerun_job
-- $1 is the old job, $2 the new one's row, $3 the hash of its content in hex, $4 its topic's rank.
select draftmill.rerun_job($1, json_populate_record(null::draftmill.job, $2),
	decode($3, 'hex'), $4);

-- name: rerun_text
-- $1 is the old job, $2 whether to lock it, and $3 the hash of its profile version in hex.
select draftmill.text_to_revise($1, $2, decode($3, 'hex'));

-- name: rerun_usual_calls
-- The mean input, cached and output tokens of each role, in up to 1,000 jobs of batch $1.
select role, avg(s.input_tokens)::bigint, avg(coalesce(s.cached_tokens, 0))::bigint,
	avg(s.output_tokens)::bigint
from (select job_no from draftmill.job j where batch = $1
		and (select n_calls > 0 from draftmill.outcome o where o.job_no = j.job_no)
	order by job_no desc limit 1000) j,
	lateral (select * from draftmill.step where job_no = j.job_no offset 0) s
where role <> 'tool' and s.input_tokens is not null and s.output_tokens is not null group by role;

-- name: rerun_pending_text
select *, session_user from draftmill.pending_text($1, $2);
