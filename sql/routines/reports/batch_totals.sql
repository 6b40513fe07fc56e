-- The totals and the status of each batch, and the cost of each day, computed from the rollups.

-- The number of jobs that a batch has ever had, counting one for each revision. Unlike
-- v_batch.n_jobs, it includes replaced jobs, so it grows with each correction or rerun.
create or replace function count_batch_jobs(name text) returns bigint language plpgsql stable
set plan_cache_mode = force_custom_plan as $$
begin
	return (select coalesce(sum(n), 0) from draftmill.rollups('end', name, null))
		+ (select count(*) from draftmill.v_running where batch = name and round = 0);
end $$;

-- The withdrawn outputs, which reports subtract when they count released jobs. Replaced and
-- canceled jobs are left out, because counted_rollups() has already subtracted them.
create or replace view v_withdrawn_output as
select job_no, reason, profile, day from withdrawal w
where not exists (select from replacement where job_no = w.job_no)
	and not exists (select from cancellation where job_no = w.job_no)
	and (not returns_to_review(reason, false)
		or cancellation_reason(last_round(job_no)) is null);

-- The withdrawals of all jobs between a batch's lowest and highest job_no, including jobs of other
-- batches. `between name and name` makes the planner use the index on `batch` to find those two
-- bounds. With `=`, it may scan all jobs.
create or replace function withdrawals_around(name text) returns setof withdrawal
language sql stable set search_path = draftmill, pg_temp as $$
	select * from withdrawal where job_no between
		(select job_no from job where batch between name and name
			order by batch, job_no limit 1)
		and (select job_no from job where batch between name and name
			order by batch desc, job_no desc limit 1)
$$;

-- The rows of v_withdrawn_output for a batch. That view omits replaced jobs, but tests them one by
-- one. A rerun can leave very many, so for speed this removes them in bulk first.
create or replace function withdrawn_outputs(name text) returns setof v_withdrawn_output
language sql stable set search_path = draftmill, pg_temp as $$
	with around as materialized (select job_no from withdrawals_around(name))
	select w.* from (table around except select dropped_jobs(array(table around))) rest,
		lateral (select * from v_withdrawn_output where job_no = rest.job_no offset 0) w
	where (select batch from job where job_no = rest.job_no) = name
$$;

-- Under which of the batch page's outcomes the rollups count the output of job @number.
create or replace function output_outcome(number bigint) returns table (outcome text)
language sql stable as $$
	select case
		when outcome = 'escalated' then 'approved'
		when draftmill.has_kept_text(kept, round) then case
			when kept::json ->> 'approval_no' is not null and draft_no = 0
				then 'approved'
			else coalesce(draftmill.kept_outcome(job_no), 'kept') end
		when standard = 'used' then 'standard'
		when draft_no = 0 or draft_no = (
			select max(chosen_draft_no) from draftmill.step where job_no = number
		) then 'first_draft'
		else 'refined' end
	from draftmill.job join draftmill.outcome using (job_no)
	where job_no = number offset 0
$$;

-- The state and totals of each batch that has a job or a row in `batch`. n_jobs includes submitted
-- jobs that are still in Kafka, but not replaced jobs. spent_usd is the amount charged to the
-- budget.
create or replace view v_batch as
with parts (batch, n_running, n_done, n_escalated, cost, started_at) as (
	select batch, count(*) - count(canceled_for), count(canceled_for), 0, 0, min(at)
	from v_unfinished_job where batch is not null and round = 0 group by batch
	union all
	select batch, 0, n, n * (kind = 'escalated')::int, 0, null from batch_rollups('end')
	where item <> 'superseded'
	union all
	select batch, 0, -n, -n * (kind = 'escalated')::int, 0, null from batch_rollups('replaced')
	where item <> 'superseded'
	union all
	select batch, 0, n, 0, 0, null from batch_rollups('canceled')
	union all
	select batch, 0, 0, 0, total, null from batch_rollups('usage') where kind = 'cost'
	union all
	select batch, 0, 0, 0, 0, day::timestamp at time zone 'UTC' - largest * interval '1 ms'
	from batch_rollups('age')
	union all
	-- Evaluations have no rollups.
	select batch, 0, 1, 0, cost_micro_usd, j.at from job j, lateral (
		select cost_micro_usd from outcome where job_no = j.job_no offset 0) o
	where baseline_no is not null
	union all
	select batch, 0, 0, 0, 0, null from batch)
select batch, coalesce(b.state, 'running') as state, b.reason, b.detail, n_jobs, n_done,
	n_escalated,
	trim_scale(greatest(cost / 1e6, s.spent_usd)) as spent_usd,
	trim_scale(b.budget / 1e6) as budget_usd,
	coalesce(started_at, b.changed_at) as started_at,
	b.changed_at
from (select batch collate "default" as batch, sum(n_running + n_done)::bigint as n_jobs,
		sum(n_done)::bigint as n_done, sum(n_escalated)::bigint as n_escalated,
		sum(cost)::bigint as cost, min(started_at) as started_at
	from parts group by 1) summed
left join batch b using (batch) left join v_spend s using (batch);

-- v_batch plus `status`, the label that users see for a batch. The first that applies is used:
--
--   paused, canceled  it was paused or canceled
--   incomplete        some submitted jobs (n_missing) were never sent, or became dead letters
--   running           it has unfinished jobs or an unfinished rerun
--   empty             it has no jobs
--   evaluation        it is an evaluation, whose outputs are never released
--   held              it is on hold
--   finished          it was never on hold
--   releasing         it was released, and workers have outputs left to publish
--   released          it was released, and all outputs are published
create or replace view v_batch_status as
select case when state <> 'running' then state
		when n_missing > 0 then 'incomplete'
		when n_done < n_jobs or b.batch in (
			select p.batch from rerun_progress p where ended is null) then 'running'
		when n_jobs = 0 then 'empty'
		when e.batch is not null then 'evaluation'
		when hold = 'held' then 'held'
		when hold is null then 'finished'
		when (select q.batch from output_queue q where q.batch >= b.batch
			order by q.batch limit 1) = b.batch then 'releasing'
		else 'released' end as status,
	hold, n_missing, e.batch is not null as is_evaluation, b.*
from v_batch b left join evaluation e using (batch)
left join (select batch, sum(n_jobs) as n_missing from v_batch_wait
	where stage = 'intake' and waiting_for in ('interrupted', 'dead_letter')
	group by batch) missing using (batch), hold_of(batch) as hold;

-- The budget in dollars that would finish batch @name, or null unless its budget has paused it.
--
-- Workers estimate each job that they park at assumed rates: 1.25 calls to a writing model, and no
-- reasoning. The finished jobs correct those rates, or else the margin is wider. Their cost is
-- taken from the rollups, because spent_usd is inflated by interrupted calls. The last call must
-- still find room for its worst case.
create or replace function budget_to_finish(name text) returns numeric
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	margin constant numeric := 1.5;
	b record;
	parked record;
	done record;
	job_cost numeric;
begin
	if not exists (select from batch where batch = name and reason = 'budget') then
		return null;
	end if;
	select n_jobs - n_done as n_left, spent_usd * 1e6 as spent, budget_usd * 1e6 as budget,
		n_done - n_standard as n_written into b
	from v_batch, text_counts(name) where batch = name;
	select count(*) as n, avg(probable_cost) as cost, max(call_reserve) as reserve into parked
	from queue where job_batch = name and kind = 'run';
	select sum(total) / nullif(b.n_written, 0) as cost,
		sum(n) filter (where kind in ('generator', 'refiner'))::numeric
			/ nullif(b.n_written, 0) as n_calls into done
	from rollups('call', name, null) where item = 'cost';

	job_cost := greatest(0, done.cost, parked.cost * greatest(done.n_calls / 1.25,
		case when b.n_written >= 5 then 1 else 2 end));
	return round(ceil((b.spent + margin * (job_cost * greatest(b.n_left, parked.n)
		+ greatest(parked.reserve, b.budget - b.spent, 1))) / 1e4) / 100, 2);
end $$;

-- The cost of model calls by day, batch, model and purpose (see reports/spending.sql). The cost of
-- jobs without a batch is computed as the overall cost minus the cost of all batches.
create or replace view v_daily_cost as
select day, batch, model, purpose, trim_scale(sum(cost) / 1e6) as cost_usd
from (select day, scope collate "default", item collate "default", kind collate "default", cost
	from daily_rollup, lateral (select nullif(batch, ''), total
		union all select null, -total where batch <> '') v (scope, cost)
	where measure = 'spend'
	union all
	select day, batch, item, kind, total from pending_rollups('spend', null, null)
	union all
	select day, batch, item, kind, total from unfinished_spending()
	union all
	select (at at time zone 'UTC')::date, null, model,
		case when verdict is null or verdict = 'failed' then 'interrupted' else 'judge' end,
		cost_micro_usd
	from judgment
	union all
	select (at at time zone 'UTC')::date, batch, model, 'probes', cost_micro_usd from probe
	) costs (day, batch, model, purpose, cost)
group by 1, 2, 3, 4 having sum(cost) <> 0;

-- ---- privileges ----

grant select on v_batch
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant execute on routine withdrawals_around, withdrawn_outputs, output_outcome, budget_to_finish
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_daily_cost, v_withdrawn_output, v_batch_status
	to draftmill_worker, draftmill_operator, draftmill_reader;
