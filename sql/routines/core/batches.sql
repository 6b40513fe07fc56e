-- Locks, pauses, resumes and cancels batches, and tells the workers about these changes.

-- Locks the row of a batch until commit, creating the row if necessary. It avoids waiting for the
-- lock in the `insert`, because describe_wait() could not then tell the user which batch is locked.
create or replace function lock_batch(name text) returns batch
language sql set search_path = draftmill, pg_temp as $$
	select limit_idle_time();
	insert into batch (batch) select name
	where not exists (select from batch where batch = name) on conflict do nothing;
	select * from batch where batch = name for update;
$$;

-- Like lock_batch(), but returns null instead of waiting for another transaction. Workers use it.
create or replace function try_lock_batch(name text) returns batch
language plpgsql set search_path = draftmill, pg_temp set lock_timeout = '1ms' as $$
begin
	return lock_batch(name);
exception when lock_not_available then
	return null;
end $$;

-- Takes a shared lock on a batch, so that nobody can rerun or release the batch during the caller's
-- transaction. Returns false instead of waiting if another transaction has locked it.
create or replace function try_share_batch(name text) returns boolean language plpgsql as $$
begin
	perform from batch where batch = name for key share skip locked;
	return found or not exists (select from batch where batch = name);
end $$;

-- Updates a locked batch, and records the change in batch_change if anything differs.
create or replace function store_batch(b batch, person text) returns void
language sql set search_path = draftmill, pg_temp as $$
	with changed as (
		update batch set state = b.state, reason = b.reason, detail = b.detail,
			budget = b.budget, hold = b.hold, changed_at = clock_timestamp(),
			sweep_at = case when b.state = 'canceled' then now() end
		where batch = b.batch and (state, reason, budget, hold)
			is distinct from (b.state, b.reason, b.budget, b.hold)
		returning *)
	insert into batch_change (batch, state, reason, detail, budget, hold, actor, at)
	select batch, state, reason, detail, budget, hold, coalesce(person, session_user),
		changed_at
	from changed
$$;

-- Sets the state of a batch, its budget in micro-USD, or both; a null argument changes nothing.
-- Returns the resulting state. Raising the budget resumes a batch that was paused for its budget. A
-- canceled batch never changes again.
create or replace function change_batch(name text, new_state text default null,
	new_budget bigint default null, actor text default null) returns text
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	b batch;
begin
	name := clean_batch_name(name);
	if new_state not in ('running', 'paused', 'canceled') then
		raise exception 'the state of a batch must be running, paused or canceled, not %',
			new_state;
	elsif coalesce(length(name), 0) not between 1 and 256 then
		raise exception 'the name of a batch must have 1 to 256 characters';
	end if;
	b := lock_batch(name);
	if b.state = 'canceled' then
		return b.state;
	end if;
	perform require_valid_budget(name, new_budget);
	if new_state is not null or (b.reason = 'budget' and new_budget > b.budget) then
		b.state := coalesce(new_state, 'running');
		b.reason := case when b.state = 'running' then null
			when b.reason = 'lost_commits' then b.reason else 'manual' end;
		b.detail := null;
	end if;
	b.budget := coalesce(new_budget, b.budget);
	perform store_batch(b, actor);
	return b.state;
end $$;

-- Pauses a batch automatically, and returns whether anything changed. @reason is `budget`,
-- `escalations`, `failing` or `lost_commits`. If the batch is already paused, only a reason of
-- higher priority replaces the stored one. `lost_commits` is the highest. `budget` is the lowest,
-- so that raising the budget cannot resume a batch that also has another problem.
create or replace function pause_batch(name text, reason text, detail text default null)
returns boolean language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	b batch := lock_batch(name);
begin
	if b.state = 'canceled' or b.reason = reason
		or (b.reason <> 'budget' and reason <> 'lost_commits') then
		return false;
	end if;
	b.state := 'paused';
	b.reason := reason;
	b.detail := detail;
	perform store_batch(b, 'draftmill');
	return true;
end $$;

-- Pauses a batch whose model calls keep failing with errors of type @class, and returns whether it
-- did. A locked batch is skipped, because the worker tries again after the next failure.
create or replace function pause_failing_batch(name text, class text) returns boolean
language sql security definer set search_path = draftmill, pg_temp as $$
	select case when (try_lock_batch(name)).batch is null then false
		else pause_batch(name, 'failing', class) end
$$;

create or replace function batch_is_running(name text) returns boolean
language sql stable set search_path = draftmill, pg_temp as $$
	select not exists (select from batch where batch = name and state <> 'running')
		and not exists (select from pending_pause where batch = name)
$$;

-- Returns the hold status of a batch: `held`, `released`, or null if it was never on hold. If the
-- table `batch` records no hold, the batch still counts as held when one of its jobs is held,
-- because a job's Kafka message or profile can also ask for a hold.
create or replace function hold_of(name text) returns text language plpgsql stable
security definer set search_path = draftmill, pg_temp as $$
begin
	return coalesce((select hold from draftmill.batch where batch = name),
		(select 'held' from draftmill.job where batch = name and held limit 1));
end $$;

-- Whether a batch is paused, or is about to be, because the database may have lost commits.
create or replace function has_lost_commits(name text) returns boolean language plpgsql stable as $$
begin
	return exists (select from draftmill.batch where batch = name and reason = 'lost_commits')
		or exists (select from draftmill.pending_pause where batch = name);
end $$;

-- Returns the batches among @names that are paused, or are about to be. Workers check this when
-- they store or load a job, because their last poll of changed_batches() may be out of date.
create or replace function paused_batches(names text[]) returns setof text language sql stable as $$
	select batch from draftmill.batch where batch = any(names) and state = 'paused'
	union all
	select batch from draftmill.pending_pause where batch = any(names)
$$;

-- A circuit breaker that pauses a batch if over 30% of its first 200 finished jobs were escalated.
-- Each profile version is counted separately. Workers pass in the jobs that have just @ended, and
-- get back the batches that this call has paused.
--
-- Jobs that say nothing about the profile's quality, such as canceled ones, are not counted. The
-- lock timeout is short because the worker's heartbeats wait behind this call.
create or replace function sample_batches(ended bigint[])
returns table (name text, percent int, reason text)
language plpgsql security definer set search_path = draftmill, pg_temp set lock_timeout = 200
set enable_nestloop = off as $$
declare
	size constant int := 200;
	version bytea;
	sample bigint[];
begin
	for name, version, sample in
		select batch, profile_sha, array_agg(job_no) from job
		where job_no = any(ended) and batch is not null and round = 0
			and baseline_no is null and not has_kept_text(kept, round)
			and standard is distinct from 'used'
		group by 1, 2 order by 1, 2
	loop
		continue when exists (select from batch_sample
			where batch = name and profile_sha = version and cardinality(jobs) = size);
		insert into batch_sample values (name, version, '{}') on conflict do nothing;
		update batch_sample set jobs = array(select job_no from outcome o
				where job_no = any(jobs || sample) and stakes_rule is null
					and stop_reason not in ('canceled', 'superseded', 'expired',
						'referred', 'sent_to_review')
					and cancellation_reason(last_round(job_no)) is null
					and (select true from replacement x
						where x.job_no = o.job_no) is null
				order by at, job_no limit size)
			where batch = name and profile_sha = version and cardinality(jobs) < size
			returning jobs into sample;
		continue when cardinality(sample) is distinct from size;
		select ceil(100.0 * count(*) / size), mode() within group (order by stop_reason)
			into percent, reason from outcome
			where job_no = any(sample) and outcome = 'escalated'
				and stop_reason <> 'high_stakes';
		continue when percent <= 30;
		if (try_lock_batch(name)).batch is null then
			-- The batch is locked, so it cannot be paused now. Remove one job from the
			-- sample, so that the next job to finish refills it and retries the pause.
			update batch_sample set jobs = trim_array(jobs, 1)
				where batch = name and profile_sha = version;
		elsif pause_batch(name, 'escalations', reason) then
			return next;
		end if;
	end loop;
end $$;

-- Workers poll this to learn which batches are paused, canceled, held or released. It returns
-- nothing if no batch has changed since the session's last poll. Otherwise it returns a row of
-- nulls, which marks the start of a new list, and then all such batches.
--
-- Changes can commit out of order, so they are detected with a snapshot instead of a timestamp. A
-- worker resets a batch's failure count when it sees a pause, so a pause that began and ended
-- between two polls is still reported once.
create or replace function changed_batches()
returns table (name text, batch_state text, batch_hold text) language plpgsql stable as $$
declare
	seen constant pg_snapshot := nullif(current_setting('draftmill.batches_seen', true), '');
	latest constant pg_snapshot := pg_current_snapshot();
	unfinished constant xid8[] := array(select pg_snapshot_xip(seen));
	n_changes bigint;
	missed text[];
begin
	-- Find the changes since the last call. Transaction ids from the future are ignored,
	-- because such rows were restored from another server's dump.
	select count(*), array_agg(batch) filter (where c.state = 'paused' and 'running' =
			(select b.state from draftmill.batch b where b.batch = c.batch))
		into n_changes, missed
	from (select batch, state from draftmill.batch_change where xid = any(unfinished)
		union all select batch, state from draftmill.batch_change
		where xid >= pg_snapshot_xmax(seen) and xid < pg_snapshot_xmax(latest)) c;
	perform set_config('draftmill.batches_seen',
		case when missed is null then latest::text else '' end, false);
	if seen is null or n_changes > 0 then
		return next;
		missed := missed || array(select batch from draftmill.pending_pause);
		return query select batch, case when coalesce(state, 'running') = 'running'
				and batch = any(missed) then 'paused' else state end, hold
			from (select batch, state, hold from draftmill.batch
				where state <> 'running' or hold is not null) watched
			full join (select distinct unnest(missed) as batch) paused using (batch);
	end if;
end $$;

-- Wakes the parked jobs of one canceled batch so that workers end them, and returns their count. A
-- job that is waiting for a provider batch stays parked, because its cost is not known yet.
--
-- A worker that has not yet seen the cancellation may park more jobs, so later calls keep checking
-- the same batch for at least a minute.
create or replace function wake_canceled() returns bigint
language plpgsql security definer set search_path = draftmill, pg_temp
set enable_bitmapscan = off as $$
declare
	b batch;
	n_woken bigint;
begin
	select * into b from batch where sweep_at <= now()
		order by sweep_at limit 1 for update skip locked;
	if not found or (select min(not_after) from queue) <= now() then
		return 0;
	end if;
	update queue set not_after = date_trunc('second', now()) where ctid = any(array(
		select ctid from queue q where job_batch = b.batch and (parked_for <> 'batch_api'
			or (select provider_batch_no from batch_call c where c.job_no = q.job_no)
				is null)
		limit 5000 for update skip locked));
	get diagnostics n_woken = row_count;
	update batch set sweep_at = case when sweep_at < changed_at + '1 minute'
			or exists (select from open_review where batch = b.batch)
			then now() + '2 seconds' end
		where batch = b.batch and n_woken = 0;
	return n_woken;
end $$;

-- ---- privileges ----

grant execute on routine pause_batch, pause_failing_batch, sample_batches, wake_canceled,
	changed_batches, paused_batches to draftmill_worker;
grant execute on routine has_lost_commits, change_batch to draftmill_worker, draftmill_operator;
grant execute on routine hold_of
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
