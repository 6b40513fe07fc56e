-- Withdraws outputs, and cancels jobs that have none yet. holds.sql shows the states of an output.

-- The outputs that are on hold. One with a `blocker` will never be released; see review_blocker().
-- `limit 1` forces one index lookup for each output, because a plain join may read all jobs when
-- the statistics are stale.
create or replace view v_held_output as
select job_no, batch, blocker from output_queue q,
	lateral (select blocker from v_review_blocker b where b.job_no = q.job_no limit 1) b
where not exists (select from withdrawal w where w.job_no = q.job_no);

-- Turns a reason code into words that complete the sentence "It is withdrawn because ...". The code
-- can come from a withdrawal, a cancellation or v_review_blocker.
create or replace function withdrawal_message(reason text) returns text language sql immutable as $$
	select case reason
		when 'withdrawn' then 'a person took it back'
		when 'defect' then 'a person scored it 1 or 2'
		when 'rerun' then '`draftmill rerun` replaced it'
		when 'expired' then 'its not_after has passed'
		when 'canceled' then 'its batch was canceled'
		when 'filtered' then 'its row was filtered out'
		when 'invalid' then 'its row became invalid'
		when 'absent' then 'its row is no longer in the file'
		when 'deleted' then 'its row was deleted'
		when 'changed' then 'its row has changed'
		when 'superseded' then 'a newer revision exists'
		when 'erased' then 'its data was erased'
		when 'altered' then 'it does not match its seal'
		else coalesce(draftmill.doubt_message(reason), reason) end
$$;

-- The day (UTC) on which a job's output passed or was approved.
create or replace function day_of_output(number bigint) returns table (day date)
language sql stable as $$
	select (coalesce((select at from draftmill.review_end where job_no = number),
		(select at from draftmill.outcome where job_no = number)) at time zone 'UTC')::date
$$;

-- Recomputes a job's output_queue row from the audit trail. The caller must hold the job's lock.
create or replace function refresh_output(number bigint) returns void language plpgsql as $$
declare
	is_released constant boolean := exists (select from release where job_no = number);
	why constant text := (select reason from withdrawal where job_no = number);
begin
	delete from output_queue where job_no = number;
	insert into output_queue
	select number, batch, case when why is null then not_after else '-infinity' end,
		profile, case when why is null then (select day from day_of_output(number)) end
	from job j where job_no = number and baseline_no is null and case
		when why is null then not is_released
			and exists (select from output where job_no = number)
		when returns_to_review(why, is_released) and last_round(number) = number then true
		when is_released then not exists (
				select from outbox where job_no = number and kind = 'withdrawn')
			and (not is_erased(salt)
				or exists (select from erased_output where job_no = number))
		end;
end $$;

-- Withdraws an output, and returns false if it was withdrawn before. The caller must hold the job's
-- lock. Table `withdrawal` lists the reasons.
create or replace function add_withdrawal(number bigint, reason text, actor text, note text)
returns boolean language plpgsql as $$
begin
	insert into withdrawal (job_no, reason, actor, note, profile, day)
		values (number, reason, coalesce(actor, session_user), nullif(note, ''),
			(select profile from job where job_no = number),
			(select day from day_of_output(number)))
		on conflict do nothing;
	if not found then
		return false;
	end if;
	perform refresh_output(number), refresh_emails(array[number]);
	return true;
end $$;

-- Cancels unreleased jobs. Those that are parked, in review or on hold are marked for a worker to
-- end. Those that a worker or a provider batch is running will finish, but are never released. The
-- caller must have locked each job's row in `job`, or in expected_job if it is not stored yet.
create or replace function cancel_jobs(jobs cancellation[]) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	numbers constant bigint[] := array(select job_no from unnest(jobs));
begin
	insert into cancellation (job_no, key, batch, reason, actor, note, submission_day)
	select job_no, key, batch, reason, coalesce(actor, session_user), nullif(note, ''),
		submission_day
	from unnest(jobs);
	update expected_job set is_withdrawn = true
	where key = any(array(select key from unnest(jobs) where reason = 'withdrawn'));
	perform refresh_review(job_no) from open_review where job_no = any(numbers);
	update output_queue set due_at = now() where job_no = any(numbers);
	update queue set not_after = date_trunc('second', now()) where ctid = any(array(
		select ctid from queue where job_no = any(numbers) and kind = 'run'
			and worker_id is null and parked_for is distinct from 'batch_api'
		for update skip locked));
end $$;

-- Withdraws job @job_no, or its last round if it has several. Returns one of:
--   held               The output was on hold. It is now withdrawn, and will never be released.
--   released           The output was already released, and may have been sent. It is now
--                      withdrawn, and a Kafka event tells consumers so.
--   canceled           The job had no output to release, so it is now canceled.
--   already_withdrawn  Nothing changed, because the job was withdrawn before.
--   no_output          Nothing changed, because the job is erased, replaced or an evaluation job.
create or replace function withdraw(job_no bigint, actor text default null, note text default null)
returns text language plpgsql security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
declare
	number bigint;
	j job;
	why text;
begin
	perform require_name_and_note(coalesce(actor, session_user), note);
	loop -- lock the last round, and repeat if another was added during the wait
		number := last_round(withdraw.job_no);
		perform lock_job(number);
		exit when last_round(number) is not distinct from number;
	end loop;
	select * into j from job
	where job_no = number and not is_erased(salt) and baseline_no is null;
	why := (select reason from withdrawal where job_no = number);
	if j.job_no is null then
		return 'no_output';
	elsif exists (select from release where job_no = number) and is_doubt(why) is not true then
		return case when add_withdrawal(number, 'withdrawn', actor, note)
			then 'released' else 'already_withdrawn' end;
	elsif 'withdrawn' in (why, cancellation_reason(number)) then
		return 'already_withdrawn';
	elsif next_revision(number) is not null then
		return 'no_output';
	elsif exists (select from v_held_output where job_no = number and blocker is null) then
		perform add_withdrawal(number, 'withdrawn', actor, note);
		return 'held';
	end if;
	perform cancel_jobs(array[row(number, null, j.batch, 'withdrawn', actor, null, note,
		null, null)::cancellation]);
	return 'canceled';
end $$;

-- Like withdraw(), for a submitted job that no worker has stored yet. Here, @identity is the job's
-- own idempotency key. Returns null if the job has been stored or replaced in the meantime, and the
-- caller must then look the job up again.
create or replace function withdraw_expected(identity uuid, actor text default null) returns text
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	e expected_job;
begin
	perform require_name_and_note(coalesce(actor, session_user), null),
		require_read_committed(), limit_idle_time();
	perform from expected_job where key = identity for update;
	select * into e from expected_job where key = identity and not is_replaced
		and not exists (select from job_key where key = identity)
		order by submission_no desc limit 1;
	if not found then
		return null;
	elsif exists (select from cancellation where key = identity and reason = 'withdrawn') then
		return 'already_withdrawn';
	end if;
	perform cancel_jobs(array[row(null, identity, nullif(e.batch, ''), 'withdrawn', actor, null,
		null, null, null)::cancellation]);
	return 'canceled';
end $$;

-- Returns those of @jobs that were replaced or canceled. It scans job_ranges(), because a plain
-- join would either look up each job separately, or read all replacements ever made.
create or replace function dropped_jobs(jobs bigint[]) returns setof bigint
language sql stable set search_path = draftmill, pg_temp as $$
	select job_no
	from job_ranges(jobs)
	cross join lateral (
		select job_no from replacement where job_no between low and high
		union all
		select job_no from cancellation where job_no between low and high
		offset 0
	) dropped
	intersect
	select unnest(jobs)
$$;

-- ---- privileges ----

grant execute on routine withdraw, withdraw_expected to draftmill_worker, draftmill_operator;
grant execute on routine withdrawal_message
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_held_output to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine dropped_jobs to draftmill_worker, draftmill_operator, draftmill_reader;
