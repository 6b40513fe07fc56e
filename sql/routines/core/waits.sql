-- The unfinished jobs of a batch, and what they are waiting for.

-- Shows what each batch is waiting for, apart from reviews and a hold: one row for each batch,
-- `stage` and cause (`waiting_for`). The stages are:
--   intake   Jobs were submitted, but are not stored yet. The cause is their v_expected_job state.
--   run      Jobs have not ended. The cause is `running`, `paused`, `rerun` (a rerun has yet to
--            examine them), or the reason why they are parked, such as:
--              turn       They need only worker capacity.
--              api_key    No worker has the API keys that `missing_keys` names.
--              day        The daily cap is spent.
--              daily_cap  The daily cap is reached, but calls in flight may still free some money.
--   release  Held outputs are being released. The cause is `releasing` or `paused`.
-- In any stage, the cause `no_worker` means that no worker is alive.
create or replace view v_batch_wait as
select waits.batch, stage,
	case
		when cause in ('sending', 'interrupted', 'dead_letter') then cause
		when stage = 'run' and batch.state = 'paused' then 'paused'
		when stage <> 'intake'
			and (batch.reason = 'lost_commits' or waits.batch in (table pending_pause))
			then 'paused'
		when not exists (select from v_worker) then 'no_worker'
		when cause = 'day' and (select reserved_usd > 0 from v_spend_today)
			then 'daily_cap'
		else cause
	end as waiting_for,
	sum(n_jobs)::bigint as n_jobs,
	string_agg(missing_key, ', ' order by missing_key) as missing_keys
-- Keep this as a subquery. It reads v_worker, which is volatile, so a CTE would be materialized for
-- all batches even when a query asks for only one.
from (
	select batch, 'intake', state, count(*), null
	from v_expected_job
	where state not in ('replaced', 'canceled', 'abandoned') and batch <> ''
	group by batch, state

	union all
	select job_batch, 'run',
		case when has_key then 'turn' else parked_for end,
		n_jobs,
		case when not has_key then key_name end
	from (
		select job_batch, parked_for, count(*) as n_jobs,
			case parked_for when 'api_key' then parked_name end as key_name
		from queue
		where job_batch is not null and parked_for is not null
		group by job_batch, parked_for, key_name
	) parked
	cross join lateral (
		select key_name is not null
			and exists (select from v_worker where key_name <> all(missing_keys))
	) some_worker (has_key)

	union all
	select batch, 'run', 'running', count(*), null
	from (
		select (select batch from job where job_no = queue.job_no)
		from queue
		where parked_for is null and kind = 'run'
	) unparked
	where batch is not null
	group by batch

	union all
	select batch, 'run', 'rerun', greatest(n_jobs - n_examined, 1), null
	from rerun_progress
	where ended is null and batch <> ''

	union all
	select batch, 'release', 'releasing', count(*), null
	from output_queue
	where batch in (select batch from batch where hold = 'released')
	group by batch
) waits (batch, stage, cause, n_jobs, missing_key)
left join batch using (batch)
group by waits.batch, stage, waiting_for;

-- Raises object_in_use unless all submitted jobs of the batch are stored. The caller must hold the
-- batch's lock, which keeps further submissions out.
create or replace function require_stored_jobs(name text) returns void
language plpgsql set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set enable_seqscan = on as $$
declare
	n_missing constant bigint := (select sum(n_jobs) from v_batch_wait
		where batch = name and stage = 'intake');
begin
	if n_missing is not null then
		raise object_in_use using constraint = 'jobs_not_stored', message = format(
			'workers have not stored %s of the jobs that were submitted to this batch',
			n_missing);
	end if;
end $$;

-- The jobs that were submitted, but that no worker has stored yet. `canceled_for` is the reason if
-- the job was canceled.
--
-- Jobs that a newer revision has replaced are normally left out. Do not use newer_revisions() to
-- find them, because reviewers read this view and may not call that function.
create or replace view v_unstored_job as
select source, id, revision, batch, submission_no, dead_letter_no, state,
	case when state in ('canceled', 'replaced') then (select reason from cancellation c
		where c.key = e.key order by reason <> 'withdrawn' limit 1) end as canceled_for
from v_expected_job e
where not is_replaced or exists (select from cancellation c where c.key = e.key)
	and not exists (select from expected_job n where n.revision > 0
		and (n.first_key, n.batch) = (e.first_key, e.batch) and n.revision > e.revision);

-- The jobs that are running, or are submitted but not stored yet. The rollups cover only finished
-- jobs, so reports add these to get complete totals.
create or replace view v_unfinished_job as
select batch, round, at, baseline_no, case when exists (select from cancellation c
	where c.job_no = r.job_no) then cancellation_reason(job_no) end as canceled_for, job_no
from v_running r where not exists (select from replacement where job_no = r.job_no)
union all
select nullif(batch, ''), 0::smallint, null, null, canceled_for, null from v_unstored_job
where state <> 'abandoned';

-- ---- privileges ----

grant select on v_batch_wait, v_unstored_job, v_unfinished_job
	to draftmill_worker, draftmill_operator, draftmill_reader;
