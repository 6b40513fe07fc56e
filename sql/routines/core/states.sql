-- Derives the state of a job, for `show`, `batch`, the web UI and v_job_status.
--
-- Some routines bypass these views, and read outcome, review_end, release, withdrawal and
-- cancellation directly. Check them too when you change what a state means:
--   * Routines that change a job, such as withdraw() and settle_outputs(). They check their own
--     preconditions while they hold the job's lock.
--   * Routines that count many jobs, such as job_rollups() and job_counts(). Deriving the state of
--     each job would be too slow for them.
--   * Routines that ask a different question: v_review_blocker (can the job still be released?),
--     revisions_of() (is it pending or settled?) and v_output (which text was released?).

-- The state of every job, including earlier rounds. `public_state` is the documented value that
-- v_job_status exposes. `state` is the more detailed one that the commands and the web UI display.
--
--   public_state  state         the job
--   running       running       is with a worker, or is about to be
--                 parked        waits in the queue; see src/worker/run/parking.c
--   needs_review  needs_review  has an open review, or is about to get one after a low score
--   held          held          has an output that waits for its batch's release
--   released      released      passed or was approved, and its output was released
--   withdrawn     withdrawn     was taken back, with or without an output
--   rejected      rejected      was rejected in review
--   closed        closed        had a review that ended without a decision
--   canceled      canceled      has an input row that is filtered out, invalid, absent or deleted
--   failed        failed        ended without a draft to review
--                 canceled      was canceled with its batch, or was erased before it ended
--   any           evaluated     is part of an evaluation, and has ended
--   any           replaced      was replaced by a newer revision or round; see replacements.sql
--
-- `state` costs extra lookups, so select it only if you need it.
create or replace view v_job_state as
select job.job_no, job.source, job.id, job.revision, job.batch, job.profile,
	job.round, job.baseline_no, public_state,
	case
		when job.baseline_no is not null
			and (outcome.job_no is not null or is_erased(job.salt))
			then 'evaluated'
		when (select true from replacement where job_no = job.job_no)
			and (release.job_no is null or withdrawal.job_no is not null
				or (select state = 'canceled' from email where job_no = job.job_no))
			then 'replaced'
		else coalesce(case public_state
			when 'running' then (
				select 'parked' from queue
				where job_no = job.job_no and kind = 'run'
					and parked_for is not null)
			when 'closed' then
				case review_end.reason when 'revise' then 'replaced' end
			when 'failed' then case
				when stop_reason = 'superseded' then 'replaced'
				when stop_reason = 'canceled' or stop_reason is null then 'canceled'
			end
		end, public_state)
	end as state,
	coalesce(canceled_for, withdrawal.reason, review_end.reason, stop_reason,
		case when is_erased(job.salt) then 'canceled' end) as reason
from job
left join outcome using (job_no)
left join review_end using (job_no)
left join release using (job_no)
left join withdrawal using (job_no)
-- Call cancellation_reason() at most once, and only for a job that may have been canceled.
cross join lateral (
	select case
		when release.job_no is not null and is_doubt(withdrawal.reason) is not true
			then null
		when outcome.job_no is null
			or stop_reason in ('canceled', 'superseded')
			or exists (select from cancellation where job_no = job.job_no)
			then cancellation_reason(job.job_no)
	end as canceled_for
	offset 0
) canceled
cross join lateral (
	select case
		when canceled_for = 'withdrawn' then 'withdrawn'
		when canceled_for is not null then 'canceled'
		-- An unfinished job was erased, and a worker is about to cancel it.
		when outcome.outcome is null and is_erased(job.salt) then 'failed'
		when outcome.outcome is null then 'running'
		-- An output with a defect or a doubt is on its way back to review. `is true`
		-- makes the AND stop early for jobs without a withdrawal. Without it, they would
		-- run the subquery too, which may read all of output_queue.
		when returns_to_review(withdrawal.reason, release.job_no is not null) is true
			and exists (select from output_queue where job_no = job.job_no)
			then 'needs_review'
		when withdrawal.reason is not null then 'withdrawn'
		when release.job_no is not null then 'released'
		when outcome.outcome in ('passed', 'direct') then 'held'
		when review_end.reason in ('approve', 'edit') then 'held'
		when outcome.outcome = 'failed' then 'failed'
		when review_end.reason is null then 'needs_review'
		when review_end.reason = 'reject' then 'rejected'
		else 'closed'
	end as public_state
) derived;

-- Returns a more detailed state than v_job_state, such as `approved` or `edited` instead of
-- `released`. `show --json` prints it as `state`, and it determines the status text that users see.
create or replace function exact_state(number bigint) returns text language sql stable
security definer set search_path = draftmill, pg_temp as $$
	select coalesce(case
		when state in ('needs_review', 'withdrawn') and reason = 'defect'
			and not exists (select from release where job_no = number) then 'defect'
		when state = 'needs_review' then (select 'pending' from v_decision d
			where job_no = number and d.state = 'pending' limit 1)
		when state = 'held' then (select 'blocked' from v_held_output
			where job_no = number and blocker is not null)
		when state = 'released' then case coalesce(
				(select verdict from v_approval where job_no = number), reason)
			when 'approve' then 'approved' when 'edit' then 'edited' end
		when state = 'replaced' and not exists (select from replacement where job_no = $1)
			then case reason when 'revise' then 'revised' else 'superseded' end
		end, state) from v_job_state where job_no = number
$$;

-- One row for each revision, with the state of its last round. It leaves out evaluation jobs, and
-- the jobs that a newer revision has replaced before they were released, or their emails sent.
create or replace view v_current_job as
select * from v_job_state j
where not exists (select from job n where n.parent_no = j.job_no) and j.baseline_no is null
	and not exists (select from replacement x
		where x.job_no = j.job_no and (public_state <> 'released'
			or (select state = 'canceled' from email where job_no = x.job_no))
		offset 0)
	and (reason is distinct from 'superseded' or public_state <> 'failed');

-- The public view of each revision's state. `reason` depends on the state:
--   running       null
--   held          the stop reason, `approve` or `edit`
--   released      the stop reason, `approve` or `edit`
--   withdrawn     withdrawal.reason
--   canceled      filtered, invalid, absent or deleted
--   needs_review  the stop reason, `defect`, or a reason of is_doubt()
--   rejected      `reject`
--   closed        review_end.reason
--   failed        the stop reason
create or replace view v_job_status as
select source, id, revision, batch, profile, job_no, round, public_state as state, reason
from v_current_job;

-- ---- privileges ----

grant execute on routine exact_state
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_job_state, v_current_job, v_job_status
	to draftmill_worker, draftmill_operator, draftmill_reader;
