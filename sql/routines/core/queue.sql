-- The work queue: resuming parked jobs, and rebuilding the queue. The table in
-- src/worker/run/parking.c lists the reasons for which a job is parked, and what wakes it.
--
-- Parked jobs that wait for the same thing, such as one model or one batch's budget, form a group.
-- The columns parked_for, parked_batch, parked_name and parked_variant together identify a group.
-- Groups with a lower parked_rank, which is the priority of their Kafka topic, resume first.
-- Large jobs that wait for their turn have the variant -1; see include/worker/admit/lane.h.
--
-- Functions that need only the first rows of an index disable bitmap scans. With stale statistics,
-- the planner would otherwise expect few rows, and fetch and sort the whole backlog.

-- Parked jobs are grouped by what they wait for, such as a model or a budget. This finds up to
-- 1,000 groups that may resume now, and returns the first job of each. It skips:
--   * the groups listed in the arguments, which the worker knows are still blocked;
--   * the large jobs of all batches, if the arguments have the reason `turn`;
--   * the groups of paused batches;
--   * the groups whose first job is about to be replaced by a rerun.
-- This is a loose index scan, so its cost does not depend on the number of parked jobs.
create or replace function due_keys(reasons text[], batches text[], names text[], variants bigint[])
returns setof queue language plpgsql stable set enable_bitmapscan = off as $$
declare
	k draftmill.queue;
	n_due int := 0;
begin
	select * into k from draftmill.queue where parked_for is not null
		order by parked_rank, parked_batch, parked_for, parked_name, parked_variant,
			parked_until limit 1;
	while found and n_due < 1000 loop
		if (select state from draftmill.batch where batch = k.parked_batch) = 'paused'
			or exists (select from draftmill.pending_pause where batch = k.parked_batch)
		then
			select * into k from draftmill.queue where parked_for is not null
				and (parked_rank, parked_batch) > (k.parked_rank, k.parked_batch)
				order by parked_rank, parked_batch, parked_for, parked_name,
					parked_variant, parked_until limit 1;
			continue;
		elsif k.parked_until <= now()
			and (k.parked_for, k.parked_batch, k.parked_name, k.parked_variant)
				not in (select * from unnest(reasons, batches, names, variants))
			and not (k.parked_rank >= 0 and k.parked_variant = -1
				and 'turn' = any(reasons))
			and (k.parked_batch = '' or not draftmill.awaits_rerun(k.job_no))
		then
			return next k;
			n_due := n_due + 1;
		end if;
		select * into k from draftmill.queue where parked_for is not null
			and (parked_rank, parked_batch, parked_for, parked_name, parked_variant)
				> (k.parked_rank, k.parked_batch, k.parked_for, k.parked_name,
					k.parked_variant)
			order by parked_rank, parked_batch, parked_for, parked_name, parked_variant,
				parked_until limit 1;
	end loop;
end $$;

-- Counts the jobs that a worker could take now, up to @max_rows: jobs that have lost their worker,
-- and parked jobs that may resume.
create or replace function count_due_jobs(reasons text[], batches text[], names text[],
	variants bigint[], max_rows bigint) returns bigint
language plpgsql stable set enable_bitmapscan = off as $$
declare
	k draftmill.queue;
	n_due bigint := (select count(*) from (select from draftmill.queue
		where worker_id is null and parked_for is null and kind = 'run'
		limit max_rows) orphans);
begin
	for k in select * from draftmill.due_keys(reasons, batches, names, variants) loop
		exit when n_due >= max_rows;
		n_due := n_due + (select count(*) from (select from draftmill.queue
			where (parked_rank, parked_batch, parked_for, parked_name, parked_variant)
				= (k.parked_rank, k.parked_batch, k.parked_for, k.parked_name,
					k.parked_variant) and parked_until <= now()
			order by parked_until limit max_rows - n_due) due);
	end loop;
	return n_due;
end $$;

-- Counts the parked jobs, for the workers' metrics. It leaves out evaluation jobs, and jobs that
-- only wait for worker capacity or a provider batch. Above 10,000, it returns autovacuum's estimate
-- instead of an exact count.
create or replace function count_parked_jobs() returns bigint
language sql stable set enable_bitmapscan = off as $$
	select case when count(*) < 10000 then count(*) else greatest(count(*), (
		select reltuples::bigint from pg_class
		where oid = 'draftmill.queue_waiting'::regclass)) end
	from (select from draftmill.queue
		where parked_for not in ('turn', 'batch_api')
			and (job_batch like 'eval:%') is not true
		order by parked_for limit 10000) parked
$$;

-- Returns the TABLESAMPLE percentage that reads about 100 pages of a table, or all of a small one.
create or replace function sample_percent(of_table regclass) returns float8 language sql
return 100 / greatest(1, pg_relation_size(of_table) / 8192 / 100.0);

-- Estimates from a sample how many submitted jobs of running batches are still in Kafka, and when
-- the oldest was submitted. `offset 0` keeps the planner from reading all the jobs of a batch.
create or replace function kafka_backlog(out n_jobs bigint, out since timestamptz)
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	percent constant float8 := sample_percent('expected_job');
begin
	select coalesce(sum(n), 0) * 100 / percent, min((select at from submission s
			where (s.submission_no, s.batch) = (g.submission_no, g.batch)))
		into n_jobs, since
	from (select submission_no, batch, count(*) as n, array_agg(key) as keys
		from expected_job tablesample system (percent) repeatable (0)
		where dead_letter_no is null and not is_replaced group by 1, 2 offset 0) g
	where batch_is_running(batch) and exists (select from unnest(keys[:20]) as one,
		lateral (select * from v_expected_job where key = one offset 0) e
		where e.submission_no = g.submission_no and state in ('sending', 'unread'));
end $$;

-- For the workers' metrics: returns the number of jobs that are running or ready to run, and the
-- age of the oldest. If more than 10,000 jobs are waiting, their number is estimated from a sample.
-- See due_keys() for the arguments.
create or replace function job_backlog(reasons text[], batches text[], names text[],
	variants bigint[], out n_jobs bigint, out oldest_ms bigint)
language plpgsql security definer set search_path = draftmill, pg_temp
set enable_bitmapscan = off set enable_sort = off as $$
declare
	due constant queue[] := array(select k from due_keys(reasons, batches, names, variants) k);
	percent constant float8 := sample_percent('queue');
	in_kafka constant record := kafka_backlog();
	n_waiting bigint := count_due_jobs(reasons, batches, names, variants, 10000);
	n_running bigint;
	first_jobs bigint[]; -- the oldest job of each worker, each parked group and the orphans
begin
	if n_waiting = 10000 then
		select greatest(n_waiting, count(*) * 100 / percent) into n_waiting
		from queue tablesample system (percent) repeatable (0)
		where worker_id is null and kind = 'run' and (parked_for is null
			or parked_until <= now()
			and (parked_for, parked_batch, parked_name, parked_variant) in (
				select parked_for, parked_batch, parked_name, parked_variant
				from unnest(due)));
	end if;
	select coalesce(sum(n), 0), array_agg(first_no) into n_running, first_jobs
	from (select count(*) as n, min(job_no) as first_no from queue
		where worker_id is not null and parked_for is null and kind = 'run'
		group by worker_id order by worker_id) workers;
	first_jobs := first_jobs || array(select job_no from unnest(due)) || array(
		select job_no from queue
		where worker_id is null and parked_for is null and kind = 'run'
		order by worker_id, kind = 'run', job_no limit 1);
	n_jobs := in_kafka.n_jobs + n_waiting + n_running;
	oldest_ms := 1000 * extract(epoch from now() - least(now(), in_kafka.since, (
		select min((select at from job where job_no = number))
		from unnest(first_jobs) as number)));
end $$;

-- Locks the oldest queue rows that have no worker and are not parked, so that a worker can take
-- them over. It picks jobs if @are_jobs is true, and unpublished Kafka events if it is false. It
-- skips the events of jobs that are about to be erased.
create or replace function lock_orphans(are_jobs boolean, max_rows bigint) returns tid[]
language plpgsql set enable_bitmapscan = off as $$
begin
	return array(select ctid from draftmill.queue
		where worker_id is null and parked_for is null and (kind = 'run') = are_jobs
			and (are_jobs or job_no <> all(array(
				select job_no from draftmill.erasure_request)))
		order by worker_id, kind = 'run', job_no limit max_rows for update skip locked);
end $$;

-- Locks and returns up to @max_rows parked jobs for a worker to resume, highest priority first.
-- Jobs are grouped by what they wait for, and groups of equal priority share @max_rows equally.
-- A group of large jobs gives only one, because the next may not fit.
--
-- On top of that, it returns up to 64 jobs that are past their deadline, for the worker to end.
create or replace function lock_due_jobs(reasons text[], batches text[], names text[],
	variants bigint[], max_rows bigint) returns bigint[]
language plpgsql set enable_bitmapscan = off as $$
declare
	due bigint[] := '{}';
	k record;
begin
	for k in
		select *, row_number() over (partition by rank order by random()) as n_keys_left
		from (select *, coalesce(nullif(parked_rank, -1), max(parked_rank) over ()) as rank,
				row_number() over (partition by parked_rank, parked_batch,
					parked_variant order by parked_until) as no_in_lane
			from draftmill.due_keys(reasons, batches, names, variants)) keys
		where parked_rank = -1 or no_in_lane = 1
		order by rank, n_keys_left desc
	loop
		exit when cardinality(due) >= max_rows;
		due := due || array(select job_no from draftmill.queue
			where (parked_rank, parked_batch, parked_for, parked_name, parked_variant)
				= (k.parked_rank, k.parked_batch, k.parked_for, k.parked_name,
					k.parked_variant) and parked_until <= now()
			order by parked_until
			limit case when k.parked_rank >= 0 and k.parked_variant = -1 then 1 else
				ceil((max_rows - cardinality(due))::numeric / k.n_keys_left) end
			for update skip locked);
	end loop;
	return due || array(select job_no from draftmill.queue where not_after <= now()
		order by not_after limit 64 for update skip locked);
end $$;

-- Rebuilds `queue`, open_review and output_queue from the audit trail, for example after a restore
-- without them. Only the owner may call it, and only while no worker is running:
--   set role draftmill_owner; select draftmill.requeue();
-- Returns the number of rows added to `queue`; existing rows are kept. The new rows are orphans, so
-- the next workers to start take them over.
create or replace function requeue() returns bigint
language plpgsql set search_path = draftmill, pg_temp set enable_seqscan = on as $$
declare
	n_created bigint;
begin
	lock table queue in share row exclusive mode; -- waits for commits in flight
	if exists (select from worker join worker_lease using (worker_id)
		where ended_at is null and lease_until > clock_timestamp()) then
		raise exception 'cannot requeue while a worker is alive' using hint =
			'stop all workers first; a killed one counts until its lease expires';
	end if;
	insert into queue (job_no, kind)
	select j.job_no, 'run' from job j
		where (not is_erased(salt) or baseline_no is null)
			and not exists (select from outcome o where o.job_no = j.job_no)
	union all
	select e.job_no, e.kind from outbox e
		where event_id is not null and not exists (select from outbox_sent s
			where s.job_no = e.job_no and s.kind = e.kind)
	on conflict do nothing;
	get diagnostics n_created = row_count;
	perform refresh_review(job_no)
	from (select job_no from outcome o where outcome = 'escalated' and not exists (
			select from outbox b where b.job_no = o.job_no and b.kind = 'closed')) c,
		lock_job(c.job_no);
	perform refresh_output(job_no)
	from (select job_no from job j where held
			and not exists (select from release r where r.job_no = j.job_no)
		union select job_no from withdrawal) c,
		lock_job(c.job_no);
	return n_created;
end $$;

-- The live workers, with the models that each one reports as unavailable, and the API keys that
-- it lacks or that a provider rejects.
create or replace view v_worker as
select worker_id, host, pid, version, started_at,
	trim_scale(daily_cap / 1e6) as daily_cap_usd, unavailable_models,
	array(select distinct unnest(missing_keys) order by 1) as missing_keys,
	array(select distinct unnest(rejected_keys) order by 1) as rejected_keys
from worker join worker_lease using (worker_id) where lease_until >= clock_timestamp();

-- One row for each job that has not ended. It reads the queue, not all jobs.
create or replace view v_running as
select job_no, batch, profile, profile_sha, arm, round, at, baseline_no
from queue join job using (job_no) where kind = 'run';

-- ---- privileges ----

grant execute on routine due_keys, count_due_jobs, count_parked_jobs, job_backlog, lock_orphans,
	lock_due_jobs to draftmill_worker;
grant select on v_worker to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_running to draftmill_worker, draftmill_operator, draftmill_reader;
