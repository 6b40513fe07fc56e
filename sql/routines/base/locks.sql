-- Keeps people's open transactions from stalling the workers, and names the cause of a stall.
--
-- A person may call one of our functions and then forget to commit. That must delay only the job,
-- review or batch that the call touched, so we follow two rules:
--   * People and workers coordinate only through row locks. Other locks are unsafe, because any
--     login can take an advisory lock, or take a ROW EXCLUSIVE table lock through PREPARE.
--   * A function that takes a lock in a person's transaction calls limit_idle_time(), which ends
--     a forgotten transaction. Locks that can only delay an export are exempt.

-- Sets a one-minute idle timeout for the current transaction, unless the session already has one. A
-- timeout on draftmill's roles is not enough, because their members do not inherit role settings.
create or replace function limit_idle_time() returns void language sql as $$
	select set_config('idle_in_transaction_session_timeout', '1min', true)
	where current_setting('idle_in_transaction_session_timeout') = '0'
$$;

-- Raises an error under repeatable read or serializable isolation. Callers wait for a lock, and
-- must then see what the lock's previous holder has committed.
create or replace function require_read_committed() returns void language plpgsql as $$
begin
	if current_setting('transaction_isolation') not like 'read %' then
		raise exception 'nothing was changed: this transaction may not see the newest rows'
			using hint = 'set transaction isolation level read committed';
	end if;
end $$;

create or replace function lock_job(number bigint) returns void language plpgsql as $$
begin
	perform require_read_committed(), limit_idle_time();
	perform from job where job_no = number for update;
end $$;

-- Returns the session that ultimately blocks the backend with pid @waiter, or no row. `state` and
-- `transaction_ms` are null unless draftmill_owner is a member of pg_read_all_stats. The session's
-- query text is left out, because it may contain personal data.
create or replace function blocker_of(waiter int)
returns table (pid int, login name, application text, state text, transaction_ms bigint)
language sql security definer set search_path = draftmill, pg_temp as $$
	with recursive chain (pid) as (
		select unnest(pg_blocking_pids(waiter))
		union
		select unnest(pg_blocking_pids(pid)) from chain)
	select pid, usename, application_name, state,
		(extract(epoch from clock_timestamp() - xact_start) * 1000)::bigint
	from chain left join pg_stat_activity using (pid) -- a prepared transaction has pid 0
	order by pg_blocking_pids(pid) <> '{}', xact_start limit 1
$$;

-- Describes what the backend with pid @waiter is waiting for, such as "a row of table job, which is
-- locked by database process 123 (ana, psql)". Returns null if the backend is not waiting. The
-- short lock_timeout keeps this diagnostic query from getting stuck on a lock too.
create or replace function describe_wait(waiter int) returns text language sql stable
security definer set search_path = draftmill, pg_temp set lock_timeout = '100ms' as $$
	select format('%s, which is locked by database process %s (%s)', coalesce((
			select case when locktype = 'tuple' and relation = 'batch'::regclass then (
					select 'batch ' || to_json(batch) from batch
					where ctid = format('(%s,%s)', page, tuple)::tid)
				else concat(case locktype when 'tuple' then 'a row of ' end,
					'table ', coalesce(pg_partition_root(relation),
						relation::regclass)) end
			from pg_locks
			where pid = waiter and (locktype = 'tuple' or not granted and relation > 0)
			limit 1), 'a row'),
		pid, concat_ws(', ', login, nullif(application, '')))
	from blocker_of(waiter)
$$;

-- ---- privileges ----

grant execute on routine blocker_of to draftmill_worker;
grant execute on routine describe_wait
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_privacy;
