-- Decides what an input row does, whether it comes from a file, an upload or a followed topic.
-- Until an id's output is released, and a relay has its email, the newest data wins. After that,
-- the id gets another output only if a person asks, or if its row changes under `once_per: change`.
--
-- To follow a row, go down row_action() to the first rule that applies, and then do the same in
-- final_action(). Every rule reads only the row's facts, `f`, which row_facts.sql describes.
-- plan_rows() adds the revision and the batch of a new job. The actions are:
--
--   write      Create a job.
--   replace    Create a job that takes the place of the pending one, or of its unsent email.
--   keep       Leave the pending job alone, because the row has not changed.
--   skip       Create no job, because the id's job is settled, erased or another profile's.
--   cancel     Cancel the pending job.
--   stop       Stop the unsent email, and create no job.
--   none       Do nothing, because the row is not valid and has nothing to cancel.
--   rename     The row stands for its twin. The caller asks again, with the twin's id.
--   duplicate  Create no job, because the twin's row stands for this one too.
--   conflict   The row may or may not be its twin. The caller records that doubt, and asks again
--              without the twin.
--   foreign    The row is invalid, because its id is in use for someone else.
--   later_day  Do nothing, because the id already has data of a later day.
--   repeat     Send the job's Kafka message once more, although it is probably just unread.
--   resend     Send the same revision again, because its message was lost or invalid.
--   retry      Replace a job whose request has failed by one with the same data.
--
-- batch_refusal() has two more, which refuse the whole input.

-- ---- the conditions ----

create or replace function is_valid(f row_fact) returns boolean language sql immutable
return (f).input.kind = 'valid';

create or replace function names_higher_revision(f row_fact) returns boolean language sql immutable
return ((f).input.revision > (f).newest_revision) is true;

-- Whether the id's output is released, but no relay has its email yet, and the row makes that email
-- wrong. A row that names its own revision can do so only with a higher one.
create or replace function outdates_email(f row_fact) returns boolean language sql immutable
return (f).input.stops_email
	and (f).email_state in ('queued', 'failed', 'in_flight')
	and ((f).input.profile <> (f).job_profile) is not true
	and (not is_valid(f) or ((f).is_changed and (f).input.revision is null));

-- Whether `submit --again` would create a new job for a row whose job is settled.
create or replace function may_write_again(f row_fact) returns boolean language sql immutable
return case
	when (f).job_state is null or (f).job_state in ('pending', 'expired', 'erased') then false
	when (f).email_state = 'refused' and (f).input.asks_again then true
	-- Running `submit --again` twice must not produce two new outputs, so skip jobs that were
	-- settled after the command was first run.
	when (f).job_batch is distinct from (f).input.batch then (f).predates_again
	-- In the same batch, redo only a rejected or withdrawn job. Unchanged data could repeat the
	-- fault, so in that case the user must name the job's id, and the batch must be on hold.
	else (f).job_state in ('rejected', 'withdrawn')
		and ((f).is_changed or ((f).input.asks_again and (f).batch_is_held))
end;

-- Whether `once_per: change` gives a row a new job, although its current one is settled.
create or replace function needs_update(f row_fact) returns boolean language sql immutable
return (f).input.follows_changes
	and (f).is_changed
	and (f).job_state <> 'expired'
	-- A row that names its revision is newer only if that number is higher.
	and (f).input.revision is null
	-- Two unrelated profiles with the same ids would otherwise take turns every night.
	and ((f).input.profile <> (f).job_profile) is not true;

-- ---- the rules ----

-- Returns what the row does to the current job of its id. @again is true for `submit --again`.
create or replace function row_action(f row_fact, again boolean) returns text
language sql immutable
return case
	-- Respelled id. Monday's file had 00042, and Tuesday's has 42 for the same person instead.
	when not (f).input.twin_is_present then 'rename'

	-- Repeated row. One file has both 00042 and 42, with the same values.
	when (f).input.equals_twin then 'duplicate'

	-- Rival spellings. One file has 00042 for $540, and 42 for $45 or as paid.
	when (f).input.twin_is_present and (f).input.kind in ('valid', 'filtered') then 'conflict'

	-- Shared id. Without campaigns, Ann's refund 1 comes after Bob's invoice 1.
	when (f).is_other_person and not names_higher_revision(f)
		and not (again or (f).input.asks_again is true) then 'foreign'

	-- Barred id. The customer was erased, or another profile is still writing this id.
	when id_refusal((f).job_state, (f).job_profile, (f).input.profile) is not null
		then case when is_valid(f) then 'skip' else 'none' end

	-- Higher revision. The row names revision 10, and the id's newest job has revision 0.
	when names_higher_revision(f)
		then case when (f).job_state = 'pending' then 'replace' else 'write' end

	-- Dropped row. An invoice is paid, invalid or absent while its reminder is on hold.
	when not is_valid(f) and (f).job_state = 'pending' then 'cancel'

	-- Dropped row of a released job. An invoice is paid while its reminder is queued.
	when not is_valid(f) then case when outdates_email(f) then 'stop' else 'none' end

	-- Pending job. A held reminder's amount is corrected, or the same file comes again.
	when (f).job_state = 'pending' then case when (f).is_changed then 'replace' else 'keep' end

	-- New id. The invoice has never had a job, or its last one was canceled.
	when (f).job_state is null then 'write'

	-- Asked again. A person wants another reminder for an invoice that has had one.
	when (again or (f).input.asks_again) and may_write_again(f) then 'write'

	-- Updated row. A product's price changes under `once_per: change`.
	when needs_update(f) then 'write'

	-- Refused address. The relay has no such mailbox, and the balance changes every night.
	when outdates_email(f) and (f).is_refused and (f).input.asks_again is not true then 'stop'

	-- Email in flight. The amount changes while a relay may be receiving the reminder.
	when outdates_email(f) and (f).email_state = 'in_flight' then 'stop'

	-- Unsent email. The amount changes while the reminder is queued.
	when outdates_email(f) then 'replace'

	-- Settled id. The reminder was sent or rejected, whatever the row says now.
	else 'skip'
end;

-- Returns what becomes of the @action that row_action() has chosen, given the row's day and the
-- fate of the id's last Kafka message. @has_old_data means that the id has data of a later day.
-- @stays_in_batch means that a new job would go to the batch of the current one.
create or replace function final_action(f row_fact, action text, has_old_data boolean,
	stays_in_batch boolean) returns text language sql immutable
return case
	-- Old data. A backfill for Monday runs after Tuesday's file has corrected the row.
	when has_old_data and action not in ('none', 'skip') then
		case when action = 'keep' and ((f).arrival = 'unread') is not false then 'keep'
			else 'later_day' end

	-- Stored job. A worker has read the id's last message, or the row supersedes that message.
	when (f).arrival is null or names_higher_revision(f) then action

	-- Unread message. The same file comes again while the workers are stopped.
	when action = 'keep' and (f).is_same and (f).arrival = 'unread' then 'repeat'

	-- Lost message. `submit` was killed before Kafka had the job, and runs again.
	when action = 'keep' and (f).is_same
		then case when stays_in_batch then 'resend' else 'write' end

	-- Dead letter. A worker refused the job's message, and the row has been corrected.
	when action = 'replace' and (f).arrival = 'dead_letter' and stays_in_batch then 'resend'

	-- Lost commits. After a failover, an unread job counts as released, because it might be.
	when action = 'skip' and (f).is_same and (f).arrival = 'unread'
		and (f).job_state = 'released' then 'repeat'

	else action
end;

-- ---- the plan ----

-- Plans what to do with each input row, without taking locks or changing anything. @again is true
-- for `submit --again`. @past_day is the date of the data in a backfill, or null for today. Only
-- `submit` sets @retries, which allows the action `retry`; see retries.sql.
--
-- In the result, `revision`, `batch` and `is_held` are the values for the job's Kafka message.
-- `needs_again` means that the row is skipped, but would get a job with `--again`. The remaining
-- columns are facts, in which a job that was canceled or replaced does not count.
create or replace function plan_rows(rows input_row[], again boolean, past_day date default null,
	retries boolean default false) returns setof row_plan
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	f row_fact;
	input input_row;
	plan row_plan;
	has_old_data boolean;
	goes_on_hold boolean;
	refusal text;
begin
	for f in select * from row_facts(rows) loop
		input := f.input;
		goes_on_hold := input.is_held is true or f.batch_is_held;

		-- 1. Apply the rules, and find the batch that a new job would go to.
		plan.action := row_action(f, again);
		plan.batch := revision_batch(input.batch, f.job_batch,
			leaves_hold => f.job_state = 'pending' and f.job_is_held,
			leaves_budget => f.leaves_budget);
		if input.twin_is_present is null then
			has_old_data := f.job_revision is not null
				and (plan.action <> 'skip' or input.follows_changes is not true)
				and has_later_job(input.first_key, past_day) is true;
			plan.action := final_action(f, plan.action, has_old_data,
				stays_in_batch => plan.batch is not distinct from f.job_batch);
		end if;

		-- 2. Choose the job's revision number, and whether to hold its output.
		plan.revision := case
			when plan.action in ('resend', 'repeat') then f.job_revision
			else greatest(input.revision, f.newest_revision + 1, 0) end;
		plan.is_held := goes_on_hold;
		if f.email_state is not null and plan.action in ('write', 'replace')
			and takes_place_of_email(plan.action, f.email_state, f.job_batch)
		then
			select * into plan.batch, plan.is_held
			from place_email_replacement(input, f.job_no, f.job_batch, not f.is_same);
		elsif plan.action = 'repeat' or plan.batch is distinct from input.batch then
			plan.batch := f.job_batch;
			plan.is_held := f.job_is_held;
		end if;

		-- 3. The batch must be able to take a new job. A retry can wait for another one.
		if plan.action in ('write', 'replace', 'resend', 'keep') then
			refusal := batch_refusal(
				is_canceled => f.batch_is_canceled and plan.batch = input.batch,
				escapes_budget => f.leaves_budget
					and goes_on_hold and not f.job_is_held);
			plan.action := case
				when plan.action <> 'keep' then coalesce(refusal, plan.action)
				when retries and input.follows_changes and input.revision is null
					and refusal is null and may_retry(f.job_no, input.batch)
				then 'retry' else 'keep' end;
		end if;

		-- 4. Add what the caller reports. A stopped email keeps the batch of its job.
		plan.n := f.n;
		plan.needs_again := plan.action = 'skip' and may_write_again(f) is true
			and not has_old_data;
		plan.job_state := f.job_state;
		plan.is_changed := f.is_changed;
		plan.email_state := f.email_state;
		plan.doubt := f.doubt;
		plan.job_no := case when f.job_state is not null then f.job_no end;
		plan.job_profile := case when f.job_state is not null then f.job_profile end;
		plan.job_batch := case when coalesce(f.job_state, f.email_state) is not null
			then f.job_batch end;
		return next plan;
	end loop;
end $$;

-- ---- privileges ----

grant execute on routine plan_rows to draftmill_worker, draftmill_operator;
