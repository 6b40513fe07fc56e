-- Change data capture. A mapping that follows its rows keeps each job up to date with a row of a
-- source table. follow_event() skips stale events, and passes the others to apply_rows() once the
-- row has "started", which means that it has qualified for a job.
--
-- An event that needs a job only adds its revision to expected_job, which keeps older revisions
-- from being released. The worker stores the job in its next commit. If the worker dies before
-- that, the event is read again.
--
-- Events may be applied out of order, because a locked job postpones them. That is harmless, since
-- each has the whole row: the newest event wins, and an older one can still mark the row as
-- started.

-- Whether event @e is older than the newest event seen for row @r. There are two tests:
--   * It has a lower offset or another partition, and no newer timestamp. A newer timestamp means
--     that the topic was recreated or repartitioned.
--   * It has a lower LSN, as when Debezium repeats changes after a crash, and no newer commit time.
--     A newer commit time means that the LSN is from a new server.
create or replace function is_old_event(e row_event, r followed_row) returns boolean
language sql immutable as $$
	select (e.timestamp_ms <= r.timestamp_ms
			and (e.partition <> r.partition or e."offset" < r."offset"))
		or (e.lsn < r.lsn and e.changed_ms <= r.changed_ms) is true
$$;

-- Whether the id with this first_key has a stored job, or already belongs to a followed row.
create or replace function id_has_job(identity uuid) returns boolean language plpgsql stable as $$
begin
	return exists (select from job_key where key = identity)
		or exists (select from job_key where first_key = identity and revision > 0)
		or exists (select from followed_row where first_key = identity);
end $$;

-- The partition and offset of the event that created this id's first job, and when it was stored.
create or replace function first_event_of_id(identity uuid, of_topic text,
	out partition int, out "offset" bigint, out stored_ms bigint) language plpgsql stable as $$
begin
	select j.partition, j."offset", extract(epoch from j.at) * 1000
		into partition, "offset", stored_ms
	from job_key k, lateral (select * from job where job_no = k.job_no offset 0) j
	where k.key = identity and j.topic = of_topic;
end $$;

-- Inserts and returns the state of a source row that is seen for the first time. The row may have a
-- job from before the mapping followed its rows. The state then starts at that job's offset, so
-- that replaying earlier events cannot cancel the job.
create or replace function new_followed_row(e row_event) returns followed_row
language plpgsql as $$
declare
	old_key constant uuid := delivery_key(e.source, e.old_id, 0);
	r followed_row := row(e.row_key, id_has_job(old_key), null, e.partition, e."offset", false,
		e.timestamp_ms, null, null);
	origin record;
begin
	if r.has_started and not exists (select from followed_row where first_key = old_key) then
		r.first_key := old_key;
		origin := first_event_of_id(old_key, e.topic);
		if origin.partition = e.partition then
			r."offset" := origin."offset";
			r.timestamp_ms := origin.stored_ms;
			r.is_applied := true;
		end if;
	end if;
	insert into followed_row select r.*;
	return r;
end $$;

-- Handles a stale event, and returns `ignored`, `canceled` or `later`. If the event created a job
-- before the mapping followed its rows, and no row has that job's id any more, the job is canceled.
create or replace function follow_old_event(e row_event) returns text language plpgsql as $$
declare
	identity constant uuid := delivery_key(e.source, e.id, 0);
	origin record := first_event_of_id(identity, e.topic);
begin
	update followed_row set has_started = true
	where row_key = e.row_key and e.starts and not has_started;
	if (origin.partition, origin."offset") is distinct from (e.partition, e."offset")
		or exists (select from followed_row where first_key = identity)
	then
		return 'ignored';
	end if;
	return (select case action when 'cancel' then 'canceled' when 'later' then action
			else 'ignored' end
		from apply_rows(array[row(identity, 'deleted', null, null, false, false, null, true,
			null, null, null)::input_row], false, 'mapping ' || e.mapping, false));
end $$;

-- Withdraws the job of a changed row if lost commits leave it unknown whether the job was released,
-- and returns whether it did. Replacing the job could send a duplicate, and leaving it would
-- release outdated data when its batch is resumed.
create or replace function withdraw_if_in_doubt(identity uuid, p row_plan, person text)
returns boolean language plpgsql as $$
begin
	if p.job_state is distinct from 'released' or not has_lost_commits(p.job_batch)
		or exists (select from release where job_no = p.job_no)
	then
		return false;
	end if;
	perform cancel_jobs(array[row(p.job_no, (select key from expected_job
			where p.job_no is null
				and (key = identity or (first_key = identity and revision > 0))
			order by revision desc limit 1),
		p.job_batch, 'withdrawn', person, null, null, null, null)::cancellation]);
	return true;
end $$;

-- Adds the job that @p plans for event @e to expected_job. Returns false if the job belongs in the
-- daily batch @today, and that batch cannot be opened now.
create or replace function expect_event(e row_event, p row_plan, today text) returns boolean
language plpgsql as $$
declare
	person constant text := 'mapping ' || e.mapping;
	number bigint;
	j expected_job;
begin
	if p.batch = today
		and (open_daily_batch(e.mapping, e.day_budget, e.holds)).name is distinct from today
	then
		return false;
	end if;
	-- All events of a batch share one row of the table `submission`.
	number := coalesce((select max(submission_no) from submission
			where batch = p.batch and actor = person and abandoned_at is null),
		nextval('submission_no'));
	j.key := delivery_key(e.source, e.id, p.revision);
	j.first_key := delivery_key(e.source, e.id, 0);
	-- A placeholder that matches no dead letter. The worker itself cancels a job it rejects.
	j.message_sha := uuid_send(j.key);
	select p.revision, p.batch, e.sha, e.source, e.id, e.profile_sha
		into j.revision, j.batch, j.sha, j.source, j.id, j.profile_sha;
	perform expect_jobs(number, array[j], person);
	perform update_submission(number, 'sent');
	insert into followed_batch values (p.batch, e.topic) on conflict do nothing;
	return true;
end $$;

-- Applies the newest event of source row @r, by recording a job for the row or canceling its job.
-- Each job id belongs to the row that last had it in a valid event, and only that row can cancel
-- the job. So rows can swap ids or change keys, in whatever order the partitions are read.
create or replace function apply_event(e row_event, inout r followed_row, out result row_plan)
language plpgsql as $$
declare
	identity uuid := case e.kind when 'valid' then delivery_key(e.source, e.id, 0) end;
	inputs input_row[] := '{}';
	daily record;
	p row_plan;
begin
	if exists (select from followed_row where first_key = identity and row_key <> r.row_key
		and timestamp_ms > e.timestamp_ms)
	then
		identity := null;
	end if;
	if r.first_key is not null and r.first_key is distinct from identity then
		inputs := inputs || row(r.first_key, case e.kind when 'valid' then 'deleted'
			else e.kind end, null, null, false, false, null, true, null,
			null, null)::input_row;
	end if;
	if identity is not null then
		daily := daily_batch(e.mapping, e.day_budget, e.holds);
		inputs := inputs || row(identity, 'valid', e.sha, daily.name, daily.is_held,
			daily.budget is not null, null, e.has_time, null, e.recipients,
			null)::input_row;
	end if;

	result.action := 'unchanged';
	for p in select * from apply_rows(inputs, false, 'mapping ' || e.mapping, false)
		where inputs <> '{}'
	loop
		-- `escapes_budget` is accepted, because there is no user to ask. The job stays in
		-- its batch, which has a budget but no hold.
		if p.action in ('write', 'replace', 'resend', 'escapes_budget') then
			p.action := case when expect_event(e, p, daily.name)
				then 'repeat' else 'later' end;
		elsif p.action = 'none' or p.action = 'skip' and p.is_changed then
			p.action := case when withdraw_if_in_doubt((inputs[p.n]).first_key, p,
				'mapping ' || e.mapping) then 'cancel' end;
		end if;
		if p.action in ('later', 'batch_canceled') then
			result.action := 'later';
			return;
		elsif p.action = 'repeat' then
			result := p;
			result.action := 'store';
		elsif p.action = 'cancel' then
			result.action := 'canceled';
		end if;
	end loop;
	update followed_row set first_key = null
	where first_key = identity and row_key <> r.row_key;
	r.first_key := identity;
	r.is_applied := e.kind = 'valid';
end $$;

-- Processes one change event of a source row. The result has one of these actions:
--   store      The worker must store the event's job with this `revision`, `batch` and `is_held`.
--   canceled   The event has canceled a job, and needs no new one.
--   unchanged  The event was applied, now or before, and needs no job.
--   ignored    The event is stale, its row has not started, or it is invalid and its job is erased.
--   later      Try again, because a person or another worker has locked a job or a batch.
create or replace function follow_event(e row_event) returns row_plan language plpgsql as $$
declare
	r followed_row;
	applied record;
	result row_plan;
begin
	e.lsn := nullif(e.lsn, 0);
	select * into r from followed_row where row_key = e.row_key;
	if not found then
		r := new_followed_row(e);
	end if;
	r.has_started := r.has_started or e.starts;

	result.action := 'ignored';
	if is_old_event(e, r) then
		result.action := follow_old_event(e);
		return result;
	elsif r.is_applied and ((e.lsn, e.changed_ms) = (r.lsn, r.changed_ms)
			or (e.partition, e."offset") = (r.partition, r."offset")
				and e.timestamp_ms <= r.timestamp_ms)
		and not exists (select from revisions_of(array[r.first_key])
			where arrival not in ('replaced', 'canceled'))
	then
		-- Applying this duplicate event would recreate the job of a canceled batch.
		result.action := 'unchanged';
		return result;
	end if;

	r.has_started := r.has_started or id_has_job(delivery_key(e.source, e.id, 0));
	r.is_applied := false;
	if r.has_started then
		applied := apply_event(e, r);
		r := applied.r;
		result := applied.result;
	end if;
	update followed_row set has_started = r.has_started, first_key = r.first_key,
		partition = e.partition, "offset" = e."offset", is_applied = r.is_applied,
		timestamp_ms = greatest(timestamp_ms, e.timestamp_ms), lsn = coalesce(e.lsn, lsn),
		changed_ms = case when e.lsn is null then changed_ms else e.changed_ms end
	where row_key = e.row_key;
	if e.kind = 'invalid' and result.action = 'unchanged' and 'erased' in (
		select state from revisions_of(array[delivery_key(e.source, e.old_id, 0)]))
	then
		result.action := 'ignored'; -- a dead letter would store the data again
	end if;
	return result;
end $$;

-- Passes @events to follow_event() in order. `n` is the position of each result's event.
create or replace function follow_events(events row_event[]) returns setof row_plan
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	result row_plan;
begin
	-- Serialize workers, because rows in different partitions may share an id. They need the
	-- budget lock anyway to open a batch, and no person's transaction can hold it.
	perform lock_budgets();
	for n in 1..cardinality(events) loop
		result := follow_event(events[n]);
		result.n := n;
		return next result;
	end loop;
end $$;

-- ---- privileges ----

grant execute on routine follow_events to draftmill_worker;
