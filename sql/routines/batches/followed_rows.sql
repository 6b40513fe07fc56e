-- Change data capture. A mapping can "follow" the rows of a user's table: it reads their change
-- events from Kafka, and keeps one job up to date with each row. A row has "started" once it has
-- qualified for a job. From then on, follow_event() passes its new events to apply_rows().
--
-- When an event needs a new job, these functions only announce the job in expected_job, which
-- blocks the release of older revisions. The worker stores the job in its next commit. If the
-- worker dies before that, the event is read again.
--
-- An event is postponed while its job is locked, so events may be applied out of order. That is
-- harmless, because each event contains the whole row, and the newest one wins.

-- Whether change event @e is older than the newest event already seen for source row @r, judging by
-- Kafka offset and by LSN. Both can start over, on a new topic or database server, so an event with
-- later timestamps is never considered old.
create or replace function is_old_event(e row_event, r followed_row) returns boolean
language sql immutable as $$
	select (e.timestamp_ms <= r.timestamp_ms
			and (e.partition <> r.partition or e."offset" < r."offset"))
		or (e.lsn < r.lsn and e.changed_ms <= r.changed_ms) is true
$$;

-- Whether the id @identity is in use: it has a stored job, or change data capture has linked it to
-- a row of a source table.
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

-- Starts tracking a row of a source table, and returns its new followed_row entry. The row may
-- already have a job from before change data capture was turned on. In that case, tracking starts
-- at that job's Kafka offset, so that a replay of earlier events cannot cancel the job.
create or replace function new_followed_row(e row_event) returns followed_row
language plpgsql as $$
declare
	old_key constant uuid := delivery_key(e.source, e.old_id, 0);
	r followed_row;
	origin record;
begin
	r.row_key := e.row_key;
	r.has_started := id_has_job(old_key);
	r.partition := e.partition;
	r."offset" := e."offset";
	r.timestamp_ms := e.timestamp_ms;
	r.is_applied := false;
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

-- The input row with which an event cancels the job of the id @identity, for the reason @kind.
create or replace function dropped_row(identity uuid, kind text, stops_email boolean)
returns input_row language plpgsql immutable as $$
declare
	input input_row;
begin
	input.first_key := identity;
	input.kind := kind;
	input.stops_email := stops_email;
	input.has_time := true;
	return input;
end $$;

-- The input row with which the valid event @e asks for a job of the id @identity.
create or replace function valid_row(e row_event, identity uuid) returns input_row
language plpgsql as $$
declare
	daily constant record := daily_batch(e.mapping, e.day_budget, e.holds);
	input input_row;
begin
	input.first_key := identity;
	input.kind := 'valid';
	input.sha := e.sha;
	input.meaning_sha := e.meaning_sha;
	input.batch := daily.name;
	input.is_held := daily.is_held;
	input.has_budget := daily.budget is not null;
	input.has_time := e.has_time;
	input.recipients := e.recipients;
	input.campaign := e.campaign;
	input.stops_email := e.stops_email;
	input.follows_changes := (
		select once_per = 'change' from campaigns_of(array[e.profile_sha]));
	return input;
end $$;

-- Handles a change event that is older than one already seen, and usually returns `ignored`.
--
-- The event may have created a job before change data capture was turned on. If no row of the
-- source table has that job's id any more, the job is canceled.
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
	return (select case when action in ('cancel', 'stop') then 'canceled'
			when action = 'later' then action else 'ignored' end
		from apply_rows(array[dropped_row(identity, 'deleted', true)],
			false, 'mapping ' || e.mapping, false));
end $$;

-- After lost commits, it may be unknown whether a job was released. If the job's source row then
-- changes, replacing the job could send a duplicate, and keeping it could send outdated data. This
-- function withdraws such a job instead. It returns true if it withdrew the job.
create or replace function withdraw_if_in_doubt(identity uuid, p row_plan, person text)
returns boolean language plpgsql as $$
begin
	if p.job_state is distinct from 'released' or not has_lost_commits(p.job_batch)
		or exists (select from release where job_no = p.job_no)
	then
		return false;
	end if;
	perform cancel_jobs(array[cancellation_of(p,
		(select key from newest_expected(identity) where p.job_no is null),
		reason => 'withdrawn', actor => person, day => null)]);
	return true;
end $$;

-- Records in expected_job that change event @e will create a job, with the revision and batch from
-- plan @p. Returns false if the job needs today's batch (@today), and that batch cannot be set up
-- now, for example because it is locked.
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
	-- A dummy value is enough. message_sha serves to find the job of a dead letter, which is
	-- not needed here, because the worker cancels an invalid job itself.
	j.message_sha := uuid_send(j.key);
	j.meaning_sha := e.meaning_sha;
	select p.revision, p.batch, e.sha, e.source, e.id, e.profile_sha, e.recipients
		into j.revision, j.batch, j.sha, j.source, j.id, j.profile_sha, j.recipients;
	perform expect_jobs(number, array[j], person);
	perform update_submission(number, 'sent');
	update row_comparison set revision = p.revision -- this event has just been compared
	where first_key = j.first_key and e.output_no is not null;
	-- The new job's values are no longer those of the look-alikes that shared the old one.
	update followed_row set twin_key = null where twin_key = j.first_key;
	insert into followed_batch values (p.batch, e.topic) on conflict do nothing;
	return true;
end $$;

-- Returns the job of the id @identity whose unsent email the worker has yet to compare with @e.
create or replace function email_to_compare(e row_event, identity uuid) returns bigint
language plpgsql stable as $$
begin
	return (select max(job_no) from unarchived_jobs(identity) stored
		where job_no <> e.compared_no
			and (e.kind <> 'valid' or sha <> e.sha)
			and (select email_state <> 'canceled' from unsent_email(stored.job_no)));
end $$;

-- Whether another source row than @r has the job of the id @identity, as its own or as its twin's.
create or replace function has_other_row(identity uuid, r followed_row) returns boolean
language plpgsql stable as $$
begin
	return exists (select from followed_row where first_key = identity and row_key <> r.row_key)
		or exists (select from followed_row
			where twin_key = identity and row_key <> r.row_key);
end $$;

-- Sends the job of the id @identity to review, because of the row whose id is @other_key.
create or replace function doubt_followed_row(identity uuid, cause text, other_key uuid)
returns void language plpgsql as $$
declare
	doubt row_doubt;
begin
	doubt.first_key := identity;
	doubt.cause := cause;
	doubt.other_key := other_key;
	doubt.sha := uuid_send(coalesce(other_key, identity));
	perform record_row_doubts(array[doubt], '{}', may_wait => false);
end $$;

-- If the id of the valid event @e is new but has a look-alike, returns that in `twin_key`, and in
-- `action` what plan_rows() makes of it. After a `rename`, that is the action for the twin's job.
create or replace function follow_look_alike(e row_event, r followed_row, out twin_key uuid,
	out action text) language plpgsql as $$
declare
	input input_row;
	twin record;
begin
	select * into twin from look_alikes(array[e.source], array[e.id], array[e.recipients]);
	if not found then
		return;
	end if;
	input := valid_row(e, delivery_key(e.source, e.id, 0));
	if exists (select from revisions_of(array[input.first_key], true) where state is not null)
	then
		return;
	end if;
	twin_key := twin.other_key;
	input.twin_is_present := has_other_row(twin_key, r);
	input.equals_twin := has_meaning(twin_key, twin.revision, e.meaning_sha) or exists (
		select from row_meaning
		where first_key = twin.other_key and meaning_sha = e.meaning_sha);
	action := (select p.action from plan_rows(array[input], false) p);
	if action = 'rename' then
		action := (select p.action from plan_rows(array[valid_row(e, twin_key)], false) p);
	end if;
end $$;

-- Returns the input rows for @e, the newest change event of source row @r. If the event is to have
-- a job, its row comes last. If a look-alike's job stands for the row instead, that is `twin_key`.
--
-- A job's id can move to another source row, for example when a primary key changes, and the two
-- rows' events can arrive in any order. So the row with the newest valid event for an id owns that
-- id, and only the owner can cancel the job. Look-alikes share a job until the last of them goes.
--
-- A worker stores an event under the event's own id. So where a file's row would replace the job of
-- its twin, an event cancels that job and gets a new one.
create or replace function rows_of_event(e row_event, r followed_row, out inputs input_row[],
	out twin_key uuid) language plpgsql as $$
declare
	identity uuid := case e.kind when 'valid' then delivery_key(e.source, e.id, 0) end;
	former constant uuid := coalesce(r.first_key, r.twin_key);
	twin record;
begin
	inputs := '{}';
	if exists (select from followed_row where first_key = identity and row_key <> r.row_key
		and timestamp_ms > e.timestamp_ms)
	then
		identity := null;
	elsif identity is distinct from r.first_key and num_nulls(identity, e.recipients) = 0 then
		twin := follow_look_alike(e, r);
		if twin.action = 'conflict' then
			perform doubt_followed_row(identity, 'look_alike', twin.twin_key);
		elsif twin.action in ('duplicate', 'keep', 'skip', 'repeat', 'resend') then
			twin_key := twin.twin_key;
		elsif twin.twin_key <> coalesce(former, identity) then
			inputs := inputs || dropped_row(twin.twin_key, 'deleted', true);
		end if;
		if twin_key is not null or twin.action = 'stop' then
			identity := null;
		end if;
	end if;

	if former is null or former in (identity, twin_key) then
		null;
	elsif not has_other_row(former, r) then
		inputs := inputs || case e.kind
			when 'valid' then dropped_row(former, 'deleted', true)
			else dropped_row(former, e.kind, e.stops_email) end;
	elsif e.kind = 'filtered' then
		perform doubt_followed_row(former, 'filtered_row', null);
	end if;
	if identity is not null then
		inputs := inputs || valid_row(e, identity);
	end if;
end $$;

-- The opt-out or the consent of an event, for record_opt_outs().
create or replace function opt_out_of_event(e row_event) returns opt_out
language plpgsql stable as $$
declare
	result opt_out;
begin
	result.address := e.recipients;
	result.campaign := e.campaign;
	result.id_key := coalesce(delivery_key('', coalesce(e.id, e.old_id), 0), e.row_key);
	result.cell := e.opt_out;
	return result;
end $$;

-- Records how @e compares with the released output of the id @identity. If the worker has yet to
-- compare the two, it returns that output's job instead.
create or replace function compare_with_output(e row_event, identity uuid) returns bigint
language plpgsql as $$
declare
	input input_row := dropped_row(identity, e.kind, false);
	output record;
	result row_comparison;
begin
	input.sha := case e.kind when 'valid' then e.sha end;
	input.meaning_sha := case e.kind when 'valid' then e.meaning_sha end;
	select * into output from outputs_to_compare(array[input]);
	if not found then
		return null;
	elsif output.is_same then
		e.row_state := 'unchanged';
		e.states_old_value := false;
	elsif output.job_no <> e.output_no then
		return output.job_no;
	end if;
	result.first_key := identity;
	result.job_no := output.job_no;
	result.row_state := e.row_state;
	result.states_old_value := e.states_old_value;
	perform record_comparisons(array[result], local_day());
	return null;
end $$;

-- Returns the hash by which @e is compared with the jobs of the id @identity. If an earlier release
-- stored the same content under another hash, it is that one.
create or replace function compared_sha(e row_event, identity uuid) returns bytea
language plpgsql stable as $$
begin
	return coalesce((select sha from revisions_of(array[identity], true)
		where sha = e.sha or strpos(e.earlier_shas, encode(sha, 'hex')) > 0
		order by state is null, revision desc limit 1), e.sha);
end $$;

-- Keeps the values of a valid row that differ from its job's, for comparisons with look-alikes.
create or replace function record_meaning(input input_row, p row_plan) returns void
language plpgsql as $$
begin
	delete from row_meaning where first_key = input.first_key;
	if p.is_changed and p.action is distinct from 'repeat' then
		insert into row_meaning values (input.first_key, input.meaning_sha);
	end if;
end $$;

-- Applies @e, the newest change event of source row @r, by creating, replacing or canceling a job.
create or replace function apply_event(e row_event, inout r followed_row, out result row_plan)
language plpgsql as $$
declare
	identity constant uuid := coalesce(delivery_key(e.source, e.id, 0), r.first_key,
		r.twin_key, delivery_key(e.source, e.old_id, 0));
	as_sent constant row_event := e; -- a new job gets the current hash
	inputs input_row[];
	input input_row;
	p row_plan;
begin
	if e.earlier_shas <> '' then
		e.sha := compared_sha(e, identity);
	end if;
	if e.output_no is not null and e.kind <> 'deleted' then
		result.job_no := compare_with_output(e, identity);
	end if;
	if result.job_no is not null then
		result.action := 'compare_output';
		return;
	end if;
	result.job_no := email_to_compare(e, identity);
	if result.job_no is not null then
		result.action := 'compare';
		return;
	elsif e.kind = 'filtered' and e.compared_no = 0 and exists (
		select from plan_rows(array[dropped_row(identity, e.kind, false)], false)
		where email_state = 'stopped')
	then
		result.action := 'stopped';
		return;
	end if;

	result.action := 'unchanged';
	select * into inputs, r.twin_key from rows_of_event(e, r);
	for p in select * from apply_rows(inputs, false, 'mapping ' || e.mapping, false)
		where inputs <> '{}'
	loop
		input := inputs[p.n];
		-- `escapes_budget` warns that holding the job would move it to another batch and
		-- budget. There is no user to ask, so leave it in its batch, without a hold.
		if p.action in ('write', 'replace', 'resend', 'escapes_budget') then
			p.action := case when expect_event(as_sent, p, input.batch)
				then 'repeat' else 'later' end;
		elsif p.action = 'none' or p.action = 'skip' and p.is_changed then
			p.action := case when withdraw_if_in_doubt(input.first_key, p,
				'mapping ' || e.mapping) then 'cancel' end;
		end if;
		if p.action in ('later', 'batch_canceled') then
			result.action := 'later';
			return;
		elsif p.action = 'repeat' then
			result := p;
			result.action := 'store';
		elsif p.action in ('cancel', 'stop') then
			result.action := 'canceled';
		end if;
		perform record_meaning(input, p) where input.kind = 'valid';
		if p.doubt is not null and input.kind = 'valid' then
			perform record_opt_outs('{}', array[opt_out_of_event(e)]),
				record_row_doubts('{}', array[input.first_key], may_wait => false);
		end if;
	end loop;
	-- A row that no longer matches still owns an email that it has not stopped.
	r.first_key := case when input.kind = 'valid' or p.email_state in ('queued', 'failed')
		then input.first_key end;
	update followed_row set first_key = null
	where first_key = r.first_key and row_key <> r.row_key;
	r.is_applied := e.kind = 'valid';
end $$;

-- Applies @e, the newest event of source row @r, although the row's state no longer matches the
-- mapping's filter. The row gets no new email. The profile's filter may cancel a pending one, and
-- otherwise that is corrected and goes to review, because only a person knows if it still applies:
-- "your order has shipped" is true after the delivery, but "please pay" is wrong after the payment.
create or replace function apply_mismatch(e row_event, inout r followed_row, out result row_plan)
language plpgsql as $$
declare
	identity constant uuid := delivery_key(e.source, e.id, 0);
	former constant uuid := coalesce(r.first_key, r.twin_key);
	is_marked constant boolean := e.mismatch = 'marked';
	pending row_plan;
	applied record;
	doubt row_doubt;
begin
	select * into pending from plan_rows(array[dropped_row(former, 'deleted', true)], false)
	where former is not null and action in ('cancel', 'stop');
	result.action := 'ignored';
	doubt.cause := 'filter_mismatch';
	doubt.sha := convert_to(e.mismatch, 'UTF8');

	if e.kind = 'filtered' or (pending.action is not null and identity = r.first_key)
		or (is_marked and last_stopped_email(identity) is not null)
	then
		applied := apply_event(e, r);
		r := applied.r;
		result := applied.result;
	else
		-- The event is invalid or has another id, so it cannot correct the email. An
		-- approval then holds only until the data changes again.
		doubt.sha := doubt.sha || e.sha;
	end if;

	-- A mark of sending is expected after the release, so it does not stop a queued email,
	-- unless the event is invalid, and so could not be compared with it.
	doubt.first_key := coalesce(r.first_key, r.twin_key);
	if (pending.action = 'cancel'
			or pending.action = 'stop' and (not is_marked or e.kind = 'invalid'))
		and result.action in ('store', 'unchanged', 'ignored')
		and doubt.first_key is not null
	then
		perform record_row_doubts(array[doubt], '{}', may_wait => false);
	end if;
end $$;

-- Processes one change event of a source row. The result has one of these actions:
--   store      The worker must store the event's job with this `revision`, `batch` and `is_held`.
--   canceled   The event has canceled a job, and needs no new one.
--   unchanged  The event was applied, now or before, and needs no job.
--   ignored    The event is stale, or the row has not qualified for a job yet. An invalid event
--              for an erased job is also ignored.
--   compare    Job `job_no` has an unsent email. Try again with `compared_no` and `stops_email`.
--   compare_output  Job `job_no` has the id's output. Try again with `output_no` and the result.
--   stopped    The id's last email was stopped. Try again, as valid or without `compared_no`.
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
		and not exists (select from revisions_of(array[r.first_key], true)
			where arrival not in ('replaced', 'canceled'))
	then
		-- This event was already applied. If its batch has since been canceled, applying it
		-- again would bring the job back.
		result.action := 'unchanged';
		return result;
	end if;

	r.has_started := r.has_started or id_has_job(delivery_key(e.source, e.id, 0));
	r.is_applied := false;
	if r.has_started and e.mismatch is not null then
		applied := apply_mismatch(e, r);
	elsif r.has_started then
		perform end_mismatch(delivery_key(e.source, e.id, 0));
		applied := apply_event(e, r);
	end if;
	if r.has_started then
		r := applied.r;
		result := applied.result;
	end if;
	if e.opt_out > 0 and result.action <> 'later' then
		perform record_opt_outs(array[opt_out_of_event(e)], '{}');
	end if;
	update followed_row set has_started = r.has_started, first_key = r.first_key,
		twin_key = r.twin_key,
		partition = e.partition, "offset" = e."offset", is_applied = r.is_applied,
		timestamp_ms = greatest(timestamp_ms, e.timestamp_ms), lsn = coalesce(e.lsn, lsn),
		changed_ms = case when e.lsn is null then changed_ms else e.changed_ms end
	where row_key = e.row_key;
	if e.kind = 'invalid' and result.action = 'unchanged' and 'erased' in (
		select state from revisions_of(array[delivery_key(e.source, e.old_id, 0)], true))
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
	-- Only one worker may apply events at a time, because events in different partitions can
	-- affect the same id. The budget lock serves as the mutex: workers need it anyway to open a
	-- batch, and no person's transaction can hold it.
	perform lock_budgets();
	for n in 1..cardinality(events) loop
		result := follow_event(events[n]);
		result.n := n;
		return next result;
	end loop;
end $$;

-- ---- privileges ----

grant execute on routine follow_events to draftmill_worker;
