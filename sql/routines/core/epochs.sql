-- Detects failovers, restores and lost commits, and fences the workers that ran before them.
--
-- Each failover or restore starts a new *epoch*. Whether it has lost commits is decided as follows:
--   - A loss is assumed, except after a failover in which all standbys were synchronous.
--   - If only some standbys were synchronous, the assumption is dropped once every live worker has
--     confirmed that all of its own commits are still there.
--   - A loss is certain if a worker has made more commits or heartbeats than the database shows, or
--     if Kafka's committed offsets are ahead of the database; see src/worker/process/recovery.c.
--
-- Email senders check their own commits as workers do; see renew_sender().

-- Returns the server's system identifier and WAL timeline as `ID/TIMELINE`, or null if they cannot
-- be read. After a promotion, pg_control_checkpoint() can show the old timeline for minutes, so
-- this also reads pg_control_recovery() and takes the higher timeline.
create or replace function timeline() returns text language plpgsql stable as $$
begin
	return (pg_control_system()).system_identifier || '/' || greatest(
		(pg_control_checkpoint()).timeline_id,
		(pg_control_recovery()).min_recovery_end_timeline);
exception when others then
	return null;
end $$;

-- Returns how this server's commits are replicated. It works without the pg_monitor role.
--   synchronous   Each commit waits for all standbys.
--   mixed         Each commit waits for only some standbys, or the standbys cannot be counted.
--   asynchronous  There is a standby, but commits do not wait for it.
--   none          No standby is known.
create or replace function replication() returns text language plpgsql stable as $$
declare
	names constant text := current_setting('synchronous_standby_names');
	n_awaited constant int := coalesce(substring(names, '(\d+)\s*\('), '1');
	waits constant boolean :=
		names <> '' and current_setting('synchronous_commit') not in ('off', 'local');
	n_standbys bigint;
begin
	select count(*) into n_standbys
	from pg_stat_replication r full join pg_replication_slots s on s.active_pid = r.pid
	where s.slot_type is distinct from 'logical'
		and r.application_name is distinct from 'pg_basebackup';
	if not waits then
		return case when n_standbys > 0 then 'asynchronous' else 'none' end;
	end if;
	return case when n_standbys > n_awaited then 'mixed' else 'synchronous' end;
exception when insufficient_privilege or feature_not_supported then
	return case when waits then 'mixed' else 'none' end;
end $$;

-- For `check config`: the ways in which this server can lose a commit that it has acknowledged.
create or replace function durability_warnings() returns setof text language sql stable as $$
	select warning from draftmill.replication(), lateral (values
		(replication = 'asynchronous', 'a standby is asynchronous, so a failover can '
			'lose commits, repeat jobs and exceed budgets; '
			'list it in synchronous_standby_names'),
		(replication = 'mixed', 'some standbys may be asynchronous; '
			'make sure that only a synchronous one can be promoted'),
		(current_setting('synchronous_commit') in ('off', 'local'), 'synchronous_commit is '
			|| current_setting('synchronous_commit') || ', so a crash or a failover '
			'can lose commits; set it to on, also in database.conninfo'),
		(current_setting('fsync') = 'off',
			'fsync is off, so a power failure can lose commits; set it to on')
	) as warnings (applies, warning) where applies
$$;

-- Tells a failover from a restore or a restart. Returns true if this server was already running
-- when the old primary (recorded in @e) was last seen, which suggests that it was a standby.
create or replace function was_standby(e epoch) returns boolean language sql stable as $$
	select pg_postmaster_start_time() <> e.server_started_at
		and pg_postmaster_start_time() < e.seen_at
$$;

-- Detects a restore or a failover since epoch @e was recorded. Returns `dump` if the tables were
-- recreated, `timeline` if the WAL timeline has changed, and otherwise null. Every commit calls
-- this, so it reads the timeline only if the server's start time has changed.
create or replace function epoch_break(e epoch) returns text language plpgsql stable as $$
begin
	if e.table_oid <> 'draftmill.epoch'::regclass::oid then
		return 'dump';
	elsif e.server_started_at <> pg_postmaster_start_time() then
		if coalesce(e.timeline <> draftmill.timeline(), draftmill.was_standby(e)) then
			return 'timeline';
		end if;
	end if;
	return null;
end $$;

-- Fences worker @id at the start of each of its transactions. Raises DM001 if the worker was
-- declared dead, or if the database has failed over, was restored or has lost the worker's commits.
-- To detect a loss, it counts those commits and compares with the worker's count, @n_acknowledged.
-- It also takes a shared lock, so the worker cannot be declared dead during the transaction.
create or replace function fence(id bigint, n_acknowledged bigint default null) returns void
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	e constant epoch := (select epoch from epoch order by epoch_no desc limit 1);
begin
	perform from worker where worker_id = id and ended_at is null and epoch_no = e.epoch_no
		and epoch_break(e) is null for share;
	if found and n_acknowledged = 0 then
		insert into worker_commits values (id, 0) on conflict do nothing;
		found := true;
	end if;
	if found and n_acknowledged is not null then
		update worker_commits set n_commits = greatest(n_commits, n_acknowledged + 1)
			where worker_id = id and n_commits >= n_acknowledged;
	end if;
	if not found then
		raise exception 'worker % is fenced', id using errcode = 'DM001';
	end if;
end $$;

-- Pauses the batches that were queued in pending_pause after the database lost commits, and returns
-- their names. A locked batch is left for a later call.
create or replace function apply_pending_pauses() returns setof text
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	name text;
begin
	for name in select batch from pending_pause order by 1 for update skip locked loop
		continue when (try_lock_batch(name)).batch is null;
		delete from pending_pause where batch = name;
		if pause_batch(name, 'lost_commits') then
			return next name;
		end if;
	end loop;
end $$;

-- Records a failover or a restore by inserting the row of `epoch` that follows @e.
--   @why_lost  Why commits may have been lost. Null if none were.
--   @awaited   The workers and senders that must confirm that their commits survived. It is set
--              only if a loss is suspected but not certain.
create or replace function begin_epoch(e epoch, why_lost text, awaited bigint[]) returns void
language sql set search_path = draftmill, pg_temp as $$
	insert into epoch (epoch_no, loss, needs_pause, unconfirmed, kafka_checked_for)
	values (e.epoch_no + 1, why_lost, why_lost is not null or e.needs_pause, awaited,
		case when why_lost is not null and awaited is null
			then pg_postmaster_start_time() else e.kafka_checked_for end)
	-- If another worker has already inserted this row, update it only to record a certain loss.
	on conflict (epoch_no) do update set loss = excluded.loss, needs_pause = true,
		unconfirmed = null, kafka_checked_for = excluded.kafka_checked_for
	where (epoch.loss is null or epoch.unconfirmed is not null)
		and why_lost is not null and awaited is null;
	-- A running worker's row may be among the lost commits. Skip ahead in the sequence, so that
	-- no new worker gets the same id.
	select setval('worker_worker_id_seq', nextval('worker_worker_id_seq') + 10000)
		where why_lost is not null;
$$;

-- Whether @e, the record of the latest failover or restore, already reports a loss of commits that
-- happened after the calling worker or sender started. Many processes can notice the same loss, and
-- this keeps each of them from reporting it as a new one.
create or replace function is_loss_recorded(e epoch, own_epoch int) returns boolean
language sql stable as $$
	select e.loss is not null and e.unconfirmed is null
		and e.server_started_at = pg_postmaster_start_time()
		and own_epoch is distinct from e.epoch_no
$$;

-- Looks for proof that the database has lost commits, and returns it as a sentence. Returns null if
-- there is no proof, or if the loss is already recorded in @e.
create or replace function proven_loss(e epoch, id bigint, own_epoch int, n_acknowledged bigint,
	n_beats bigint, is_behind_kafka boolean) returns text
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	started_at constant timestamptz := pg_postmaster_start_time();
begin
	return case
		when epoch_break(e) = 'dump' then 'the database was restored from a dump'
		when is_behind_kafka and e.kafka_checked_for <> started_at
			then 'the database lacks records that it had acknowledged to Kafka'
		when is_loss_recorded(e, own_epoch) then null
		when id is not null and own_epoch is null or n_acknowledged
			> coalesce((select n_commits from worker_commits where worker_id = id), 0)
			or n_beats > (select n_heartbeats from worker_lease where worker_id = id)
			then 'commits that a worker made are missing' end;
end $$;

-- Saves this server's current state in `epoch`, so that a later failover or restore can be
-- detected. It writes at most twice a second, and skips the row if another worker has locked it.
create or replace function record_server(number int) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	started_at constant timestamptz := pg_postmaster_start_time();
begin
	update epoch set table_oid = 'epoch'::regclass, server_started_at = started_at,
		timeline = timeline(), replication = replication(), seen_at = clock_timestamp()
	where epoch_no = (select epoch_no from epoch where epoch_no = number
		and (server_started_at is distinct from started_at
			or seen_at < clock_timestamp() - interval '500 ms')
		for update skip locked);
end $$;

-- Starts and returns a new epoch if there was a failover or a restore since epoch @e, or if
-- @why_lost gives evidence of lost commits. Otherwise returns @e.
create or replace function advance_epoch(e epoch, why_lost text) returns epoch
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	awaited bigint[];
begin
	if why_lost is null and epoch_break(e) is null then
		return e;
	elsif why_lost is null then
		why_lost := case
			when not was_standby(e)
			then 'the timeline has changed, probably because a backup was restored'
			when e.replication is distinct from 'synchronous'
			then 'the timeline has changed in a failover to a standby that was not '
				'known to be synchronous' end;
		select array_agg(id) into awaited from (
			select worker_id from worker
			where epoch_no = e.epoch_no and ended_at is null
			union all
			select sender_id from sender
			where lease_until > e.seen_at - interval '1 minute') live (id)
		where not e.needs_pause and why_lost is not null
			and e.replication in ('synchronous', 'mixed');
	end if;
	perform begin_epoch(e, why_lost, awaited);
	return (select epoch from epoch order by epoch_no desc limit 1);
end $$;

-- Records that worker or sender @id has lost none of its commits in a failover. Once every worker
-- and sender has confirmed this, epoch @number is marked as having lost nothing.
create or replace function confirm_epoch(number int, id bigint) returns void
language sql set search_path = draftmill, pg_temp as $$
	update epoch set unconfirmed = array_remove(unconfirmed, id)
		where epoch_no = number and id = any(unconfirmed);
	update epoch set loss = null, needs_pause = false, unconfirmed = null
		where epoch_no = number and unconfirmed = '{}';
$$;

-- Detects a failover, a restore or lost commits, and records it in `epoch`. Returns why worker @id
-- must stop, or null if it may continue. Workers call this every second with their own counts of
-- commits (@n_acknowledged) and heartbeats (@n_beats). If the stored counts are lower, the database
-- has lost commits. @id is null while a worker starts up.
create or replace function check_epoch(id bigint, n_acknowledged bigint, n_beats bigint default 0,
	is_behind_kafka boolean default false) returns text
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	started_at constant timestamptz := pg_postmaster_start_time();
	e epoch := (select epoch from epoch order by epoch_no desc limit 1);
	own_epoch constant int := (select epoch_no from worker where worker_id = id);
begin
	e := advance_epoch(e,
		proven_loss(e, id, own_epoch, n_acknowledged, n_beats, is_behind_kafka));
	if id = any(e.unconfirmed) then -- proven_loss() has found all of this worker's commits
		perform confirm_epoch(e.epoch_no, id);
		e.loss := null;
	elsif id is null and e.kafka_checked_for is distinct from started_at then
		update epoch set kafka_checked_for = started_at where epoch_no = e.epoch_no;
	end if;
	perform record_server(e.epoch_no);
	perform apply_pending_pauses();
	return case when own_epoch is distinct from e.epoch_no then
		coalesce(e.loss, 'a standby was promoted') end;
end $$;

-- After the database has lost commits, pauses every batch that might repeat work, and returns their
-- names. A locked batch is queued in pending_pause to be paused later.
--   @number  The row of `epoch` that records the loss. No worker can register before this call.
--   @unread  A JSON array of the batches that have unread Kafka records.
--   @ends    The end offsets of the Kafka topics.
create or replace function pause_after_loss(number int, unread json, ends json default null)
returns setof text language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	update epoch set needs_pause = false, unconfirmed = null, topic_ends = ends
		where epoch_no = number and needs_pause;
	if found then
		insert into pending_pause select batch from v_running where batch is not null
			union select batch from output_queue where batch is not null
			union select r.batch from open_review r join job using (job_no)
				join profile using (profile_sha)
				where r.batch is not null and send is not null
			union select json_array_elements_text(unread) on conflict do nothing;
		return query select apply_pending_pauses();
		return query select batch from pending_pause order by 1;
	end if;
end $$;

-- ---- privileges ----

grant execute on routine fence, check_epoch, pause_after_loss to draftmill_worker;
grant execute on routine replication, durability_warnings
	to draftmill_worker, draftmill_operator, draftmill_reader;
