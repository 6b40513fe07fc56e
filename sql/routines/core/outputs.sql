-- Releases outputs and lists them for export. Each released output has one row in the table
-- `release`, with a timestamp. An export reads a window [since, until) of these timestamps. The
-- horizon is the time before which no new row can appear, so adjacent windows neither share nor
-- miss an output.

-- Returns the timestamp for a new release, normally the current time. Even if the clock is set
-- back, it is never before the last export's cutoff, or the next export would miss the release.
create or replace function release_time() returns timestamptz language plpgsql as $$
begin
	return greatest(date_trunc('milliseconds', clock_timestamp()),
		(select to_timestamp(last_value / 1000.0) from draftmill.release_horizon));
end $$;

-- Releases the outputs of these jobs, and queues their emails. The insert takes its table lock
-- before it reads the clock, so output_horizon() can find every uncommitted release in pg_locks.
create or replace function release_output(variadic jobs bigint[]) returns void
language plpgsql as $$
begin
	insert into draftmill.release select job_no, at, draftmill.release_hash(job_no, at)
	from unnest(jobs) as job_no, cast(draftmill.release_time() as timestamptz(3)) as at;
	perform draftmill.queue_emails(jobs);
end $$;

-- Releases the new outputs of these jobs, or queues those that are held. It skips evaluation jobs.
create or replace function release_or_hold(variadic jobs bigint[]) returns void
language plpgsql as $$
declare
	on_hold bigint[];
	free bigint[];
begin
	select array_agg(job_no) filter (where held), array_agg(job_no) filter (where not held)
		into on_hold, free
	from draftmill.job where job_no = any(jobs) and baseline_no is null;
	if on_hold is not null then
		insert into draftmill.output_queue
			select job_no, batch, coalesce((select min(at) from draftmill.cancellation c
					where c.job_no = j.job_no), not_after),
				profile, (select day from draftmill.day_of_output(j.job_no))
			from draftmill.job j where job_no = any(on_hold);
		perform draftmill.return_doubtful_outputs(on_hold, is_leaving => false);
	end if;
	if free is not null then
		perform draftmill.release_output(variadic free);
	end if;
end $$;

-- Locks the jobs @numbers while a worker stores their outcomes, so that none is canceled or
-- replaced meanwhile. @passed lists those that have passed. Returns only the jobs with a problem:
--   is_locked = true   The job is busy, so the worker must try again later.
--   is_locked = false  The job has passed, but must not be released. The worker must mark the
--                      outcome as `withheld`, and publish its Kafka event without a delivery_key.
create or replace function ending_obstacles(numbers bigint[], passed bigint[])
returns table (number bigint, is_locked boolean)
language plpgsql security definer set search_path = draftmill, pg_temp
set enable_nestloop = off as $$
begin
	-- 1. Another transaction has locked the job.
	return query
	select job_no, true from job where job_no = any(numbers)
	except
	select job_no, true from (
		select job_no from job where job_no = any(numbers)
		for key share skip locked
	) locked;

	-- 2. A rerun is about to replace the job.
	return query
	select job_no, true from held_back_by_rerun(passed) job_no
	where exists (select from rerun_progress where ended is null);

	-- 3. The job has a blocker or an outdated approval. This repeats conditions from
	-- v_review_blocker on purpose, so that workers need not read that view in every commit.
	return query
	select job_no, false
	from job
	join job_key using (job_no)
	where job.job_no = any(passed)
		and job_key.job_no = any(passed)
		and not held
		and baseline_no is null
		and (exists (select from cancellation where job_no = job.job_no offset 0)
			or exists (select from erasure_request where job_no = job.job_no offset 0)
			or (select state from batch where batch = job.batch) = 'canceled'
			or exists (select from newer_revisions(first_key, job_key.revision))
			or (kept is not null and has_stale_approval(job.job_no)));

	-- 4. The job is in doubt, and no hold would stop its output.
	return query
	select distinct job_no, false from doubts_of(passed) doubt
	where (select not held and baseline_no is null from job where job_no = doubt.job_no);
end $$;

-- Runs when a worker stores outcomes, and releases or holds the outputs of the jobs that passed.
-- Raises DM004 if a job is locked, or 23DM5 if a job that passed may no longer be released. The
-- worker then calls ending_obstacles() to learn which job caused the error, and retries.
create or replace function release_passed() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	passed constant bigint[] := array(select job_no from ended
		where outcome in ('passed', 'direct') and withheld is not true);
	is_any_locked boolean;
	is_any_blocked boolean;
begin
	select count(*) filter (where is_locked) > 0, count(*) filter (where not is_locked) > 0
	into is_any_locked, is_any_blocked
	from ending_obstacles(array(select job_no from ended), passed);

	if is_any_locked then
		raise sqlstate 'DM004' using message = 'a job that ends is locked';
	elsif is_any_blocked then
		raise sqlstate '23DM5' using message = 'a job that passed was canceled or replaced';
	end if;
	perform release_or_hold(variadic passed);

	-- Handle the jobs that passed but may not be released (`withheld`). A blocker withdraws the
	-- output for good. Any other goes to review, even if its doubt has ended just now.
	perform return_stale_approval(job_no) from ended
		where withheld and review_blocker(job_no) is null;
	perform add_withdrawal(job_no,
		coalesce(review_blocker(job_no), show_doubts(job_no), 'conflicting_rows'),
		'draftmill', null) from ended where withheld;
	return null;
end $$;

-- Sets the export horizon to the current time, so that no later release gets an earlier timestamp.
-- The table lock serializes callers, and does not block inserts.
create or replace function advance_horizon(out horizon timestamptz) language plpgsql as $$
begin
	lock table only draftmill.release in share update exclusive mode;
	horizon := draftmill.release_time();
	perform setval('draftmill.release_horizon', (extract(epoch from horizon) * 1000)::bigint);
	raise sqlstate 'DM000'; -- rolls back, which releases the lock
exception when sqlstate 'DM000' then
	return;
end $$;

-- The other transactions that are releasing outputs.
create or replace function releasing_transactions() returns setof text language sql as $$
	select virtualtransaction from pg_locks
	where relation = 'draftmill.release'::regclass and mode = 'RowExclusiveLock' and granted
		and database = (select oid from pg_database where datname = current_database())
		and pid is distinct from pg_backend_pid()
$$;

-- Returns a safe cutoff time for an export: every output with an earlier ready_at is committed. The
-- caller must read the outputs in a later transaction. This function waits for uncommitted releases
-- by polling, because waiting for a table lock would block new releases.
create or replace function output_horizon() returns timestamptz
language plpgsql security definer set search_path = draftmill, pg_temp set lock_timeout = '3s' as $$
declare
	horizon timestamptz;
	in_flight text[];
begin
	horizon := advance_horizon();
	in_flight := array(select releasing_transactions());
	for i in 1..300 loop
		if not in_flight && array(select releasing_transactions()) then
			return horizon;
		end if;
		perform pg_sleep(0.01);
	end loop;
	raise lock_not_available;
exception when lock_not_available then
	raise exception 'timed out waiting for a transaction that releases outputs; try again';
when read_only_sql_transaction then
	raise exception 'a read-only session may miss outputs; connect to the primary server';
end $$;

-- Locks the named cursor of `export --since-last` until the transaction ends, and returns it, or
-- null if it does not exist yet. The lock is advisory, because a row lock would hold back vacuum
-- during a slow export.
--
-- There is deliberately no idle timeout. An export that is piped to a slow program would time out
-- before saving its cursor, and would then write the same outputs again every time.
create or replace function lock_export_cursor(cursor_name text) returns export_cursor
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	perform require_read_committed();
	perform pg_advisory_xact_lock(hashtextextended('export ' || cursor_name, 0));
	return (select c from export_cursor c where name = cursor_name);
end $$;

-- Records that the outputs before @until are exported. Call lock_export_cursor() first.
create or replace function advance_export_cursor(cursor_name text, of_batch text, until timestamptz)
returns void language sql security definer set search_path = draftmill, pg_temp as $$
	insert into export_cursor values (cursor_name, of_batch, until)
	on conflict (name) do update set exported_until = until
$$;

-- One row for each finished job, except evaluation jobs and earlier rounds. The output's text is
-- shown only if it is released and not withdrawn. If draftmill sends the email itself,
-- `delivery_key` is null, so that the user's own systems do not send it too.
-- Each `order by 1` allows an index scan. Where sequential scans are off, their penalty would dwarf
-- all other costs, and the planner could no longer tell a good join from a bad one.
create or replace view v_output as
select j.job_no, j.source, j.id, j.revision, j.batch, j.profile, o.outcome, o.stop_reason,
	coalesce(p.verdict, k.verdict) as verdict, coalesce(p.reviewer, k.reviewer) as reviewer,
	t.body::text as text, split_fields(t.body, t.fields) as fields,
	variables_of(j.payload) as variables, r.ready_at,
	case when t.body is not null and sender is null
		then delivery_key(j.source, j.id, j.revision) end as delivery_key,
	coalesce(p.login, k.login) as login, coalesce(p.override::json, k.override) as override,
	case when j.profile_sha in (select v.profile_sha from profile v
		where v.body::json ->> 'format' = 'markdown' order by 1)
		then 'markdown' else 'text' end as format, sender
from job j
cross join lateral (select case when j.profile_sha in (select v.profile_sha from profile v
	where v.send is not null order by 1) then 'draftmill' end) s (sender)
join outcome o using (job_no)
left join review_end e using (job_no)
left join decision p using (job_no, n)
left join lateral (select verdict, reviewer, login, override from v_approval a
	where j.kept is not null and a.job_no = j.job_no offset 0) k on true
left join (select * from release r
	where not exists (select from withdrawal w where w.job_no = r.job_no)) r using (job_no)
left join output t on t.job_no = r.job_no
where not exists (select from job n where n.parent_no = j.job_no) and j.baseline_no is null;

-- ---- current outputs ----

-- Whether a revision of the id that is higher than @than was released. Keep this a function. After
-- a backfill's first run, the statistics say that there are no revisions, so a join would compare
-- each job with all of them.
create or replace function has_newer_release(source text, id text, than bigint) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	identity constant uuid := delivery_key(source, id, 0);
begin
	return exists (
		select from job_key newer
		where first_key = identity and revision > 0 and revision > than
			and (select true from release where job_no = newer.job_no));
end $$;

-- One row for each id that has had an output, with its newest released revision. An erasure counts
-- as a withdrawal.
create or replace view v_latest_release as
select job_no, source, id, revision, batch, profile, ready_at,
	exists (select from withdrawal where job_no = j.job_no)
		or is_erased(salt) and exists (
			select from erasure where job_no = j.job_no and not is_pruned
		) as is_withdrawn
from job j
join release using (job_no)
where not has_newer_release(source, id, revision)
	-- A doubt has taken the output back, and a later round has released it again.
	and not exists (select from withdrawal w where w.job_no = j.job_no and is_doubt(reason)
		and (select true from release where job_no = last_round(w.job_no)
			and job_no <> w.job_no));

-- ---- privileges ----

grant execute on routine ending_obstacles to draftmill_worker;
grant execute on routine output_horizon, has_newer_release
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine lock_export_cursor, advance_export_cursor
	to draftmill_worker, draftmill_operator;
grant select on v_output, v_latest_release
	to draftmill_worker, draftmill_operator, draftmill_reader;
