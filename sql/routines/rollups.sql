-- Daily rollups, which let reports avoid reading millions of jobs. routines/measures.sql defines
-- what they contain.
--
-- The commit that ends a job or a review, or replaces a job, also queues it in `rollup_queue`. A
-- worker later adds queued jobs to `daily_rollup` and dequeues them in one transaction. Readers add
-- the queued jobs to the stored rollups, so every snapshot counts each job once, even if no worker
-- is running.

create or replace function enqueue_rollup() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	insert into rollup_queue select array_agg(job_no), tg_table_name
		from added having count(*) > 0;
	return null;
end $$;

-- The rollups of these rows of the queue. Several rows of the result may have the same key.
create or replace function queued_rollups(queued rollup_queue[], of_measure text, of_batch text,
	of_profile text)
returns setof daily_rollup language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	finished constant bigint[] :=
		array(select unnest(jobs) from unnest(queued) where ended = 'outcome');
	reviewed constant bigint[] :=
		array(select unnest(jobs) from unnest(queued) where ended = 'review_end');
	replaced constant bigint[] :=
		array(select unnest(jobs) from unnest(queued) where ended = 'replacement');
begin
	if of_measure is distinct from 'review' then
		return query select * from job_rollups(finished, of_measure, of_batch, of_profile);
	end if;
	if coalesce(of_measure, 'review') = 'review' then
		return query select * from review_rollups(reviewed, of_batch, of_profile);
	end if;
	-- A replaced job is taken out of `loop` and `top_issue` again, except for what it cost. For
	-- v_batch and the batch page, two measures record how it had ended. If it failed, it had
	-- not ended when it was replaced.
	return query
		select batch, target, kind, item, day, profile, profile_sha, arm, bin, sign * n,
			sign * total, squares, largest
		from (values ('loop', 'loop', -1), ('top_issue', 'top_issue', -1),
				('end', 'replaced', 1), ('result', 'replaced_result', 1)
			) adjustments (source, target, sign),
			job_rollups(replaced, source, of_batch, of_profile)
		where target = coalesce(of_measure, target)
			and (source, item) <> ('loop', 'cost')
			and (source, kind) <> ('end', 'failed');
end $$;

-- The rollups of the whole queue. A reviewer may call this, but may not choose the jobs.
create or replace function pending_rollups(of_measure text, of_batch text, of_profile text)
returns setof daily_rollup language plpgsql stable
security definer set search_path = draftmill, pg_temp as $$
begin
	return query select * from queued_rollups(array(select q from rollup_queue q),
		of_measure, of_batch, of_profile);
end $$;

-- The current rollups of one measure, for a batch and a profile (null means all). Several rows may
-- have the same key.
create or replace function rollups(of_measure text, of_batch text, of_profile text)
returns setof daily_rollup language sql stable as $$
	select * from draftmill.daily_rollup
	where batch = coalesce(of_batch, '') and measure = of_measure
		and (of_profile is null or profile = of_profile)
	union all
	select * from draftmill.pending_rollups(of_measure, of_batch, of_profile)
$$;

-- The same, separately for each batch.
create or replace function batch_rollups(of_measure text)
returns setof daily_rollup language sql stable as $$
	select * from (
		select * from draftmill.daily_rollup where measure = of_measure
		union all
		select * from draftmill.pending_rollups(of_measure, null, null)) s
	where batch <> ''
$$;

-- Whether the queue is long enough to slow down readers, or has a job that is over a day old. A job
-- that is still queued when its partition is dropped would be missing from the rollups.
create or replace function rollup_is_due() returns boolean language sql stable as $$
	select count(*) > 500
		or coalesce(min(job_no) < draftmill.job_no_at(now() - interval '24 hours'), false)
	from (select unnest(jobs) as job_no from draftmill.rollup_queue limit 501) queued
$$;

-- Moves about @max_rows queued jobs into the rollups, and returns their number. Concurrent calls
-- are safe, because each takes different jobs and all lock the rollups in the same order.
create or replace function process_rollup_queue(max_rows int default 10000) returns int
language plpgsql security definer set search_path = draftmill, pg_temp
set enable_nestloop = on set jit = off as $$
declare
	entries cursor for select * from rollup_queue for update skip locked;
	taken rollup_queue[] := '{}';
	n_taken int := 0;
begin
	perform limit_idle_time();
	lock table daily_rollup in row exclusive mode; -- waits for reset_rollups()
	for entry in entries loop
		delete from rollup_queue where current of entries;
		taken := taken || (entry.jobs, entry.ended)::rollup_queue;
		n_taken := n_taken + cardinality(entry.jobs);
		exit when n_taken >= max_rows;
	end loop;

	-- A job counts in its batch, and once more among all jobs.
	insert into daily_rollup as old
	select scope, measure, kind, item, day, profile, profile_sha, arm, bin,
		sum(n), sum(total), sum(squares), max(largest)
	from queued_rollups(taken, null, null, null), unnest(array['', nullif(batch, '')]) as scope
	where scope = '' or (scope is not null and measure <> 'day_time')
	group by 1, 2, 3, 4, 5, 6, 7, 8, 9 order by 1, 2, 3, 4, 5, 6, 7, 8, 9
	on conflict on constraint daily_rollup_pkey do update
	set n = old.n + excluded.n, total = old.total + excluded.total,
		squares = old.squares + excluded.squares,
		largest = greatest(old.largest, excluded.largest);
	return n_taken;
end $$;

-- The same for workers. Returns null instead of waiting for another transaction.
create or replace function try_process_rollup_queue() returns int
language plpgsql set lock_timeout = '100ms' as $$
begin
	return draftmill.process_rollup_queue();
exception when lock_not_available then
	return null;
end $$;

-- Processes the whole queue without a worker, for example after a bulk load.
create or replace procedure drain_rollup_queue() language plpgsql as $$
begin
	while draftmill.process_rollup_queue() > 0 loop
		commit;
	end loop;
end $$;

-- Deletes the rollups and requeues the whole audit trail. Only the owner may call it. Workers can
-- keep running, because a single statement, with a single snapshot, empties and refills the queue.
create or replace function reset_rollups()
returns void language sql set search_path = draftmill, pg_temp as $$
	lock table daily_rollup in exclusive mode;
	delete from daily_rollup;
	with emptied as (delete from rollup_queue)
	insert into rollup_queue
	select array_agg(job_no), ended
	from (select job_no, ended, row_number() over (order by job_no) / 100 as chunk
		from (select job_no, 'outcome' as ended from outcome
			union all select job_no, 'review_end' from review_end
			union all select job_no, 'replacement' from replacement) every_end
		) numbered
	group by chunk, ended order by chunk;
$$;

-- One row for each job that has not ended. It reads the queue, not all jobs.
create or replace view v_running as
select job_no, batch, profile, profile_sha, arm, round, at, baseline_no
from queue join job using (job_no) where kind = 'run';

-- One row for each batch that has a job or was changed. A submitted job counts before it is
-- stored, and a replaced job does not count. spent_usd is what counts against the budget.
create or replace view v_batch as
with parts (batch, n_running, n_done, n_escalated, cost, started_at) as (
	select batch, count(*), 0, 0, 0, min(at) from v_running r
	where batch is not null and round = 0
		and not exists (select from replacement where job_no = r.job_no)
	group by batch
	union all
	select batch, count(*), -count(corrects) filter (where not exists (
			select from replacement where job_no = corrects)), 0, 0, null
	from v_expected_job
	where batch <> '' and state not in ('replaced', 'canceled', 'abandoned') group by batch
	union all
	select batch, 0, n, n * (kind = 'escalated')::int, 0, null from batch_rollups('end')
	where item <> 'superseded'
	union all
	select batch, 0, -n, -n * (kind = 'escalated')::int, 0, null from batch_rollups('replaced')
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

-- ---- privileges ----

grant execute on routine rollup_is_due, process_rollup_queue, drain_rollup_queue
	to draftmill_worker, draftmill_operator;
grant execute on routine try_process_rollup_queue to draftmill_worker;
grant execute on routine pending_rollups, rollups, batch_rollups
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_batch
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_running to draftmill_worker, draftmill_operator, draftmill_reader;
