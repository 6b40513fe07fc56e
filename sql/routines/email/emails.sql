-- The states of a released output's email, and the functions that read and change them. The
-- functions behind `draftmill send` are in email/sending.sql.
--
--   queued --intent--> sending --SMTP reply--> sent, failed, or queued again
--     |                   |
--     |                   +--no reply--> unknown
--     +--> canceled, for example by a withdrawal or a newer row (as a failed email is too)
--     +--> failed, when it expires
--     +--> unknown, when the database may have lost commits
--
-- An email stays `unknown` until a person retries it, or its sender reports the missing reply.
--
-- If the relay accepts an email but defers some recipients, it is queued again for those alone, and
-- `is_partly_sent`. It then counts as delivered, so it is never replaced. Whatever would fail or
-- cancel it makes it `sent` instead, with the reason `gave_up` or that of the cancellation.
--
-- Every state change locks the job's row first, and then the email's. Withdrawing, erasing or
-- replacing a job also locks the job's row, so it cannot happen in the middle of a state change.

-- ---- the state ----

-- Returns the epoch_no of the latest database failover or restore that lost commits, or 0 if none
-- did. One that is still being checked for losses does not count. See core/epochs.sql.
create or replace function lost_epoch() returns int language plpgsql stable
security definer set search_path = draftmill, pg_temp as $$
declare
	-- Read the latest epoch separately, to avoid scanning the many dead versions of its row.
	latest constant epoch := (select epoch from epoch order by epoch_no desc limit 1);
begin
	if latest.loss is not null and latest.unconfirmed is null then
		return latest.epoch_no;
	end if;
	return (select coalesce(max(epoch_no), 0) from epoch
		where epoch_no < latest.epoch_no and loss is not null);
end $$;

-- Whether there was a failover or a restore, and it is not known yet whether commits were lost.
create or replace function is_loss_undecided() returns boolean language plpgsql stable
security definer set search_path = draftmill, pg_temp as $$
begin
	return (select unconfirmed is not null or epoch_break(epoch) is not null
		from epoch order by epoch_no desc limit 1);
end $$;

create or replace view v_sender as
select sender_id, sent_at, paused_at, pause_cause, pause_detail from sender
where lease_until > now();

-- The current state of each email. The column email.state can be out of date after an expiry, a
-- sender's crash, lost commits or the cancellation of a batch. This view then shows the correct
-- state, with `is_overdue` true until refresh_emails() updates the table.
create or replace view v_email_state as
select job_no, nullif(batch, '') as batch,
	case when change in ('no_reply', 'lost_commits') then 'unknown'
		when change is null then replace(state, 'sending', 'queued')
		when is_partly_sent then 'sent'
		when change = 'canceled' then 'canceled' else 'failed' end as state,
	case when change = 'expired' and is_partly_sent then 'gave_up'
		else coalesce(change, reason) end as reason, change is not null as is_overdue,
	batch as stored_batch, state as stored_state
from email, lateral (select case
	when state = 'sending' and (sender_id in (select sender_id from v_sender)) is not true
		then 'no_reply'
	when (state = 'queued' or state = 'failed' and doubted_at is not null)
		and epoch_no < (select lost_epoch()) then 'lost_commits'
	when state in ('sent', 'unknown', 'canceled') or (select is_loss_undecided()) then null
	when state in ('queued', 'failed')
		and batch in (select batch from batch b where b.state = 'canceled') then 'canceled'
	when state = 'queued' and expires_at <= now() then 'expired' end) c (change);

-- One row for each email. `at` is the time of its last state change. message_id, reply_code, reply
-- and refused describe the last SMTP attempt. If it is partly sent, `refused` has all who lack it.
create or replace view v_email as
select job_no, s.batch, s.state,
	case when is_partly_sent and s.state = 'queued' then 'partly_sent'
		else s.reason end as reason,
	case when not is_overdue then coalesce(
			(select at from email_event v where v.job_no = s.job_no
				order by n desc limit 1),
			(select ready_at from release r where r.job_no = s.job_no))
		when s.reason in ('expired', 'gave_up') then expires_at end as at,
	case when s.state = 'queued' then due_at end as next_attempt_at,
	message_id::text, reply_code, reply::text,
	case when is_partly_sent and s.reason is not null then (
			select refused from email_event v
			where v.job_no = s.job_no and refused is not null order by n desc limit 1)
		else refused end::json as refused
from v_email_state s join email using (job_no)
left join lateral (select message_id, reply_code, reply, refused from email_event v
	where v.job_no = s.job_no and num_nonnulls(message_id, reply_code, reply) > 0
	order by n desc limit 1) attempt on true;

-- Whether the email of job @number was canceled, and a newer revision or a review has taken its
-- place. Counts and exports leave it out, so that they have each id once.
create or replace function is_email_replaced(number bigint) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return exists (select from email where job_no = number and state = 'canceled'
		and (is_doubt(reason) or (select true from replacement where job_no = number)));
end $$;

-- Counts the emails of a batch by state. For speed, it uses v_email_state only for the emails whose
-- stored state can be out of date.
create or replace function count_emails(name text, out queued bigint, out sent bigint,
	out failed bigint, out unknown bigint, out canceled bigint) language plpgsql stable
security definer set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set enable_seqscan = on as $$
begin
	name := clean_batch_name(name);
	select coalesce(sum(n) filter (where state = 'queued'), 0),
		coalesce(sum(n) filter (where state = 'sent'), 0),
		coalesce(sum(n) filter (where state = 'failed'), 0),
		coalesce(sum(n) filter (where state = 'unknown'), 0),
		coalesce(sum(n) filter (where state = 'canceled'), 0)
		into queued, sent, failed, unknown, canceled
	from (select state, count(*) from email
		where batch = name and state in ('sent', 'unknown', 'canceled')
			and (state <> 'canceled' or not is_email_replaced(job_no))
		group by 1
		union all
		select state, count(*) from v_email_state
		where stored_batch = name and stored_state in ('queued', 'sending', 'failed')
		group by 1) counts (state, n);
end $$;

-- Translates the code in email_event.reason into words that can follow "It failed because".
create or replace function email_reason_message(state text, reason text) returns text
language sql immutable as $$
	select case when state = 'sent' then 'some recipients have it, and for the others, '
		else '' end || case reason
		when 'partly_sent' then 'the relay accepted it for some recipients, and asked to '
			'try the others again later'
		when 'gave_up' then 'it was refused for good, or until its time ran out'
		when 'deferred' then 'the relay asked to try again later'
		when 'interrupted' then 'the connection ended before the email was complete'
		when 'relay_refusing' then 'the relay refused the following emails too'
		when 'retried' then 'a person retried it'
		when 'refused' then 'the relay refused it'
		when 'expired' then 'it was still unsent at its deadline, or after three days'
		when 'invalid' then case state
			when 'failed' then 'no valid message can be built from it'
			else draftmill.withdrawal_message(reason) end
		when 'needs_smtputf8' then 'the relay does not support addresses beyond ASCII'
		when 'no_reply' then 'the relay''s reply is missing'
		when 'lost_commits' then 'the database may have lost the record of sending it'
		when 'pruned' then 'its content was pruned'
		else draftmill.withdrawal_message(reason) end
$$;

-- Whether a job's email was `unknown` and then retried, so that it may have been delivered.
create or replace function was_unknown(number bigint) returns boolean language plpgsql stable
set search_path = draftmill, pg_temp as $$
begin
	return exists (select from email_event v
		join email_event later on (later.job_no, later.n) = (v.job_no, v.n + 1)
		where v.job_no = number and v.state = 'unknown' and later.reason = 'retried');
end $$;

-- Returns the state of a job's email, to tell the user whether a withdrawal stopped it in time.
create or replace function email_fate(number bigint) returns text language plpgsql stable
security definer set search_path = draftmill, pg_temp as $$
begin
	return (select case
		when (select is_partly_sent from email where job_no = number) then 'sent'
		when state = 'canceled' and was_unknown(number) then 'unknown'
		else state end
	from v_email_state where job_no = number);
end $$;

-- Returns one row with the reason why a job's email must never be sent, or null if it may be sent.
-- A doubt ends a partly sent email, because a review could only send it to everyone again.
create or replace function email_blocker(number bigint) returns table (blocker text)
language sql stable as $$
	select coalesce((select reason from draftmill.withdrawal where job_no = number),
		(select stopped_for from draftmill.email where job_no = number),
		(select 'pruned' from draftmill.erasure where job_no = number and is_pruned),
		(select nullif(blocker, 'expired') from draftmill.v_review_blocker
			where job_no = number),
		case when (select is_partly_sent from draftmill.email where job_no = number) then (
			select reason from draftmill.doubts_of(array[number]) limit 1) end)
$$;

-- Returns the emails of the jobs @numbers. `offset 0` forces a lookup by job_no, because a caller's
-- condition on `state` could otherwise make the planner scan the whole queue.
create or replace function emails_of(numbers bigint[]) returns setof email language sql stable as $$
	select * from draftmill.email where job_no = any(numbers) offset 0
$$;

-- ---- changing the state ----
-- These functions can change a million emails at once, so their plans must suit large tables.

-- Queues the emails of outputs that are being released.
--
-- After a failover or restore loses commits, a job may run again although its email was already
-- sent. An email that may be such a duplicate gets epoch_no 0. That makes its state `unknown`, so
-- it is sent only if a person retries it.
create or replace function queue_emails(jobs bigint[]) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	if not exists (select from profile where send is not null) then
		return;
	end if;
	with emailed as materialized (
		select j.* from unnest(jobs) as number, lateral (
			select job_no, batch, at, topic, partition, "offset", not_after, held
			from job j
			where job_no = number and (select send is not null from profile p
				where p.profile_sha = j.profile_sha) offset 0) j)
	insert into email (job_no, batch, epoch_no, due_at, expires_at)
	select job_no, coalesce(batch, ''),
		case when batch = any(array(select batch
				from (select distinct batch from emailed offset 0) b
				where has_lost_commits(batch)))
			or exists (
			select from epoch e where loss is not null and (j.at < began_at or exists (
				select from json_to_recordset(topic_ends::json)
					t (topic text, partition int, "end" bigint)
				where (t.topic, t.partition) = (j.topic, j.partition)
					and j."offset" < t."end")))
			and (batch is null or not held and (
				select n_calls = 0 and outcome <> 'escalated'
				from outcome o where o.job_no = j.job_no))
			then 0 else (select max(epoch_no) from epoch) end,
		now(), least(not_after, now() + interval '72 hours')
	from emailed j;
end $$;

-- Locks these jobs and their emails without waiting, and returns the emails for which that worked.
create or replace function try_lock_emails(numbers bigint[]) returns setof email
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	return query select e.* from (select distinct unnest(numbers)) wanted (number),
		lateral (select job_no from job where job_no = number for key share skip locked) j,
		lateral (select * from email where job_no = j.job_no for update skip locked) e;
end $$;

-- Builds an argument for change_emails(), for a change of state that involves no SMTP attempt.
create or replace function email_change(number bigint, state text, reason text,
	is_doubted boolean default false) returns email_result language sql immutable as $$
	select number, null::int, state, reason, is_doubted, null, null::smallint, null, null
$$;

-- Changes the states of emails that the caller has locked, clears their sender_id, and logs each
-- change in email_event. @changes may have only one entry for each email. If the same temporary
-- failure repeats, only the first is logged. For an erased job, the log omits personal data.
create or replace function change_emails(changes email_result[], person text default 'draftmill')
returns void language plpgsql set search_path = draftmill, pg_temp as $$
begin
	if cardinality(changes) = 0 then
		return;
	end if;
	with changed as (
		update email e set sender_id = null,
			state = case when is_partly_sent and c.state in ('failed', 'canceled')
				then 'sent' else c.state end,
			reason = case when is_partly_sent and c.state = 'failed'
				then 'gave_up' else c.reason end,
			is_partly_sent = is_partly_sent or (c.reason = 'partly_sent') is true,
			doubted_at = case when is_doubted then clock_timestamp() end
		from unnest(changes) c
		where e.job_no = c.job_no
			and e.job_no = any(array(select job_no from unnest(changes)))
		returning e.job_no, e.state, e.reason, c.attempt_no, c.message_id, c.reply_code,
			c.reply, c.refused)
	insert into email_event (job_no, n, state, reason, reply_code, actor, message_id, reply,
		refused)
	select c.job_no, coalesce(previous.n + 1, 0), c.state, c.reason, c.reply_code,
		person || coalesce(', attempt ' || attempt_no, ''), personal.*
	from changed c
	left join lateral (select n, reason, reply_code from email_event v where v.job_no = c.job_no
		order by n desc limit 1) previous on true
	-- When an email becomes `unknown`, a person needs its Message-ID to search the SMTP
	-- server's log. Rebuild the ID as src/send/message.c does (for ASCII domains only).
	left join lateral (select case when c.state = 'unknown' and attempt_no is null
			then (select '<' || delivery_key(source, id, revision) || lower(substring(
					send::json ->> 'from', '(@[-.0-9A-Za-z]+)>?\s*$')) || '>'
				from profile p where p.profile_sha = j.profile_sha)
			else message_id end, reply, refused
		from job j
		where j.job_no = c.job_no and not is_erased(salt) offset 0) personal on true
	where (c.reason in ('deferred', 'interrupted') and c.reason = previous.reason
		and c.reply_code is not distinct from previous.reply_code) is not true;
end $$;

-- Locks the emails of these jobs, and brings the stored state of the unsent ones up to date, for
-- example after a withdrawal or an expiry. The caller must hold a lock on each job.
create or replace function refresh_emails(numbers bigint[]) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	unsent bigint[];
begin
	select array_agg(job_no) filter (where state in ('queued', 'sending', 'failed')) into unsent
	from (select job_no, state from email where job_no = any(numbers) order by 1 for update) e;
	if unsent is null then
		return;
	end if;
	perform change_emails(array(select case
			when blocker is null then email_change(job_no, state, reason)
			when stored_state = 'queued' and is_loss_undecided()
				then email_change(job_no, 'unknown', 'lost_commits')
			else email_change(job_no, 'canceled', blocker) end
		from (select * from v_email_state where job_no = any(unsent) offset 0) s
		left join lateral (select blocker from email_blocker(job_no)
			where stored_state <> 'sending' and state <> 'unknown' offset 0) b on true
		where blocker is not null or is_overdue));
end $$;

-- Cancels unsent emails that a newer revision has made obsolete, for the ids with these
-- @first_keys. Skipping locked emails is safe, because senders and retry_emails() also check for a
-- newer revision.
create or replace function cancel_overtaken_emails(first_keys uuid[]) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	unsent constant bigint[] := array(
		select job_no from unnest(first_keys) as identity,
			lateral (select job_no from unarchived_jobs(identity) offset 0) k
		where (select state in ('queued', 'failed') from email where job_no = k.job_no));
begin
	if unsent <> '{}' then
		perform refresh_emails(array(select job_no from try_lock_emails(unsent)));
	end if;
end $$;

-- ---- for people ----

-- Whether retry_emails() takes an email in this state.
create or replace function is_retryable(state text, reason text, unknown boolean) returns boolean
language sql immutable
return case when unknown then state = 'unknown'
	else state = 'failed' or reason is not distinct from 'gave_up' end;

-- Requeues the failed emails of a batch or of one job, and the partly sent ones that were given up.
-- If @unknown is true, it requeues the emails in state `unknown` instead, which may then be
-- delivered twice. `n_blocked` counts the emails that could not be requeued, for example because of
-- a withdrawal or a missed deadline.
create or replace function retry_emails(batch text default null, job_no bigint default null,
	unknown boolean default false, actor text default null, out n_queued bigint,
	out n_blocked bigint)
language plpgsql security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
declare
	person constant text := coalesce(retry_emails.actor, session_user);
	number bigint;
	deadline timestamptz;
begin
	perform require_name_and_note(person, null), require_read_committed(), limit_idle_time();
	if num_nonnulls(retry_emails.batch, retry_emails.job_no) <> 1 then
		raise exception 'expected either a batch or a job';
	end if;
	select 0, 0 into n_queued, n_blocked;
	for number in
		select job_no from v_email_state
		where stored_batch = clean_batch_name(retry_emails.batch)
			and is_retryable(state, reason, unknown)
		union all
		select job_no from v_email_state
		where job_no = last_round(retry_emails.job_no)
			and is_retryable(state, reason, unknown)
		order by job_no
	loop
		select not_after into deadline from job where job_no = number for key share;
		if not found then -- the job's partition was dropped
			n_blocked := n_blocked + 1;
			continue;
		end if;
		perform refresh_emails(array[number]);
		if (select not is_retryable(state, reason, unknown) from email
			where job_no = number)
		then
			continue;
		elsif (select blocker from email_blocker(number)) is not null or deadline <= now()
		then
			n_blocked := n_blocked + 1;
		else
			perform change_emails(array[email_change(number, 'queued', 'retried')],
				person);
			-- Increment attempt_no, so that a failure reported late for the previous
			-- attempt is ignored. clock_timestamp() gives each email its own due_at,
			-- which senders need as a pagination cursor.
			update email set epoch_no = (select max(epoch_no) from epoch),
				attempt_no = attempt_no + 1, n_deferrals = 0, is_suspect = false,
				queued_at = now(), due_at = clock_timestamp(),
				expires_at = least(deadline, now() + interval '72 hours')
			where job_no = number;
			n_queued := n_queued + 1;
		end if;
	end loop;
end $$;

-- ---- for input rows ----

-- Tells what a newer row can still do about a job's email. It is inlined, so that a statement looks
-- for lost commits only once. Returns:
--   queued, failed  No relay has it, so it can be stopped or replaced.
--   in_flight       A relay may have it. Further attempts can be stopped, but it is never replaced.
--   canceled        It was canceled with its batch, or for a newer row or revision.
--   null or no row  There is none, or it is settled.
create or replace function unsent_email(number bigint) returns table (email_state text)
language sql stable as $$
	select case
		when e.state = 'canceled' then case
			when e.reason in ('canceled', 'superseded', stopped_for)
				and not draftmill.was_unknown(number) then 'canceled' end
		when e.state not in ('queued', 'failed') then null
		when stopped_for is not null then null
		when stored_state = 'sending' or is_partly_sent
			or (attempt_no > 0 and draftmill.was_unknown(number))
			or (select draftmill.is_loss_undecided()) then 'in_flight'
		else e.state
	end
	from (
		select * from draftmill.v_email_state
		where job_no = number and stored_state <> 'sent' offset 0
	) e
	cross join lateral (
		select stopped_for, attempt_no, is_partly_sent from draftmill.email
		where job_no = e.job_no offset 0
	) stored
$$;

-- Stops the emails of these jobs, whose rows no longer allow them. @reasons are as in
-- email.stopped_for. The caller must hold the lock of each job.
create or replace function stop_emails(numbers bigint[], reasons text[], day date) returns void
language plpgsql strict set search_path = draftmill, pg_temp as $$
begin
	update email set stopped_for = stop.reason, stopped_day = day
	from unnest(numbers, reasons) as stop (number, reason)
	where job_no = number and job_no = any(numbers);
	perform refresh_emails(numbers);
end $$;

-- Counts the emails of a batch that were released and have not been canceled since.
create or replace function count_released_emails(name text) returns bigint language sql stable
security definer set search_path = draftmill, pg_temp
return (select count(*) from email where batch = name and state <> 'canceled');

-- ---- the queue ----

-- Returns one row with a batch's state. A batch that is about to be paused counts as paused.
create or replace function lane_state(name text) returns table (batch_state text)
language sql stable as $$
	select coalesce(nullif((select state from draftmill.batch where batch = name), 'running'),
		(select 'paused' from draftmill.pending_pause where batch = name), 'running')
$$;

-- Returns each batch with queued emails that no sender has claimed, along with the due_at and
-- queued_at of the email that is due first. The recursive query is a loose index scan.
create or replace function email_lanes()
returns table (name text, first_due_at timestamptz, first_queued_at timestamptz, batch_state text)
language plpgsql stable set search_path = draftmill, pg_temp set enable_bitmapscan = off
set enable_sort = off as $$
begin
	return query with recursive lane as (
		(select batch, due_at, queued_at from email
			where state = 'queued' and sender_id is null order by batch, due_at limit 1)
		union all
		select later.* from lane, lateral (select batch, due_at, queued_at from email e
			where state = 'queued' and sender_id is null and e.batch > lane.batch
			order by batch, due_at limit 1) later)
	select * from lane, lane_state(batch);
end $$;

-- Returns the metrics of the email queue, ignoring paused batches. Workers export these metrics, so
-- they are available even when no sender is running.
--   n_queued    How many emails are waiting. The count is exact only below 10,000.
--   stalled_ms  How long emails have been waiting without any being sent.
--   n_senders   How many senders are alive.
--   n_paused    How many of those senders are paused.
create or replace function email_backlog(out n_queued bigint, out stalled_ms bigint,
	out n_senders bigint, out n_paused bigint)
language plpgsql stable security definer set search_path = draftmill, pg_temp
set enable_bitmapscan = off as $$
declare
	lanes text[];
	due_since timestamptz;
	queued_since timestamptz;
	since timestamptz;
begin
	select array_agg(name), min(first_due_at), min(first_queued_at)
		into lanes, due_since, queued_since
		from email_lanes() where batch_state = 'running';
	select count(*), count(paused_at) into n_senders, n_paused from v_sender;
	select count(*) into n_queued from (select from email
		where state = 'queued' and sender_id is null and batch = any(lanes) limit 10000) q;
	if n_queued = 10000 then
		n_queued := greatest(n_queued,
			(select reltuples from pg_class where oid = 'email_due'::regclass));
	end if;
	since := least(now(), due_since,
		case when n_queued >= 5 or n_paused = n_senders then queued_since end,
		(select min(claimed_at) from email
			where sender_id is not null and state = 'queued'));
	stalled_ms := 1000 * extract(epoch from
		now() - least(now(), greatest(since, (select max(sent_at) from sender))));
end $$;

-- ---- privileges ----

grant execute on routine retry_emails, count_released_emails
	to draftmill_worker, draftmill_operator;
grant execute on routine lost_epoch, is_loss_undecided, count_emails, email_reason_message,
	email_backlog, email_fate, is_email_replaced, is_retryable
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_sender, v_email_state, v_email
	to draftmill_worker, draftmill_operator, draftmill_reader;
