-- The database's side of `draftmill send`. A sender calls sender_step() in a loop, with one
-- transaction per call. Each call handles many emails, and each email goes through three calls:
--
--   claim   The sender reserves the email, which stays queued. It then transmits the email to the
--           SMTP server, except for the final dot that ends DATA.
--   intent  The database checks that the email may still be sent, and marks it `sending`. Only
--           after this commit does the sender transmit the dot, so earlier failures are harmless.
--   result  The database stores the SMTP server's reply.
--
-- A claim expires with its sender's lease. Only the sender that claimed an attempt may store the
-- intent and the result. A call never waits for a locked email, because a person's open transaction
-- may hold the lock. The email is left for a later call.
--
-- During a long transaction such as a backup, the queue's indexes fill with dead entries. To avoid
-- rereading them, most calls continue from a cursor, the bookmark. An occasional call, a sweep,
-- scans from the start and finds any emails that the cursor has missed. Senders sweep less often
-- when sweeps get expensive.
--
-- Each query on `email` uses `order by` or `offset 0` to force the intended index. Without that,
-- the planner may choose a smaller index and read the whole queue.

-- Raises an error if this database uses simulated models, whose outputs must never be emailed.
create or replace function require_real_models() returns void
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	if exists (select from simulation) then
		raise exception 'this database is a simulation, and its outputs are never emailed';
	end if;
end $$;

-- Raises an error if PostgreSQL has restarted, and no worker or older sender has looked for lost
-- commits since. A restored disk snapshot looks like a restart, and a new sender has no evidence of
-- its own. It takes this error code for an outage, and so keeps trying.
create or replace function require_checked_restart() returns void
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	e constant epoch := (select epoch from epoch order by epoch_no desc limit 1);
begin
	if e.server_started_at <> pg_postmaster_start_time() and epoch_break(e) is null then
		raise exception 'PostgreSQL has restarted; sending begins once a worker has '
			'checked that it was not restored' using errcode = 'cannot_connect_now';
	end if;
end $$;

-- Returns an id for a new sender. Its first step creates its row and its lease.
create or replace function register_sender(built_for int default null) returns bigint
language sql security definer set search_path = draftmill, pg_temp as $$
	select require_schema(built_for), require_real_models(), require_checked_restart();
	delete from sender where lease_until < now() - interval '7 days';
	select nextval('worker_worker_id_seq');
$$;

-- Locks the row of a sender, and returns its ctid, or null. Frequent updates leave many dead
-- versions of the row. `between` makes the index scan run backward, so it meets the newest first.
create or replace function lock_sender(id bigint) returns tid
language plpgsql set search_path = draftmill, pg_temp set enable_sort = off as $$
begin
	return (select ctid from sender where sender_id between id and id
		order by sender_id desc limit 1 for update);
end $$;

-- Renews a sender's lease, and returns whether the sender may send emails. After a database
-- failover or restore, sending must wait until we know whether commits were lost. They were if the
-- sender has counted more of its own commits than the database has. See core/epochs.sql.
create or replace function renew_sender(id bigint, request jsonb) returns boolean
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	n_acknowledged constant bigint := request ->> 'n_commits';
	cause constant text := request #>> '{pause,cause}';
	place tid := lock_sender(id);
	own constant sender := (select s from sender s where ctid = place);
	e epoch := (select epoch from epoch order by epoch_no desc limit 1);
begin
	-- The sender gave up on this step, and has taken others since. A sweep would not know which
	-- emails it now has in hand.
	if n_acknowledged + 1 < own.n_commits then
		return false;
	end if;
	e := advance_epoch(e, case
		when epoch_break(e) = 'dump' then 'the database was restored from a dump'
		when is_loss_recorded(e, own.epoch_no) then null
		when n_acknowledged > coalesce(own.n_commits, 0)
			then 'commits that a sender made are missing' end);
	if e.unconfirmed is not null then
		perform confirm_epoch(e.epoch_no, id);
		-- After a failover, workers and senders have 15 seconds to confirm that their
		-- commits survived. After that, assume a loss, as src/io/db/epoch.c does.
		update epoch set unconfirmed = null where epoch_no = e.epoch_no
			and unconfirmed is not null and began_at <= now() - interval '15 seconds';
	end if;
	-- Limit how often record_server() runs, because it scans many dead tuples in `epoch`.
	perform record_server(e.epoch_no) where e.seen_at < clock_timestamp() - interval '500 ms'
		or e.server_started_at is distinct from pg_postmaster_start_time();
	if place is null then
		insert into sender (sender_id, epoch_no, n_commits, lease_until, schema_version,
			host, pid)
		select id, e.epoch_no, 0, now(), schema_version, host, pid
		from jsonb_to_record(request) as process (schema_version int, host text, pid int)
		on conflict do nothing;
		place := lock_sender(id);
	end if;
	update sender set epoch_no = e.epoch_no,
		n_commits = greatest(n_commits, n_acknowledged + 1),
		pause_cause = cause, pause_detail = request #>> '{pause,detail}',
		paused_at = case when cause is not null then coalesce(paused_at, now()) end,
		lease_until = coalesce(now() + interval '1 ms'
			* nullif((request ->> 'lease_ms')::bigint, 0), '-infinity')
	where ctid = place;
	-- Send nothing for up to 15 seconds after PostgreSQL restarts. It may have been restored
	-- from a disk snapshot, and workers need time to notice any lost commits.
	return e.unconfirmed is null and (e.kafka_checked_for <> pg_postmaster_start_time()
		and pg_postmaster_start_time() > now() - interval '15 seconds') is not true;
end $$;

-- Schedules a retry for the queued emails of these jobs, and lets any sender claim them again.
-- The backoff doubles from 2 seconds to 15 minutes, with jitter. The caller must have locked
-- the emails.
create or replace function defer_emails(numbers bigint[]) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	update email set sender_id = null, n_deferrals = n_deferrals + 1, due_at = clock_timestamp()
		+ least(2 ^ least(n_deferrals + 1, 10), 900) * (1 - random() / 4) * interval '1 s'
	where job_no = any(array(select job_no from emails_of(numbers) where state = 'queued'));
end $$;

-- Filters out stale and duplicate SMTP @results, and returns the array positions of the rest. A
-- result is valid if all of these are true:
--   * Sender @id claimed the attempt.
--   * No definite result is stored for that attempt yet.
--   * The attempt is still the email's current one, or the result is `sent`.
create or replace function valid_send_results(id bigint, results email_result[]) returns setof int
language sql stable as $$
	select ordinality::int from unnest(results) with ordinality r,
		lateral (select * from draftmill.email where job_no = r.job_no offset 0) e
	where (e.claims[r.attempt_no]).sender_id = id
		and (r.state is null or r.state in ('sent', 'failed', 'queued', 'unknown'))
		and not exists (select from draftmill.email_event v where v.job_no = r.job_no
			and actor = format('sender %s, attempt %s', id, r.attempt_no)
			and v.state <> 'unknown' offset 0)
		and (r.state = 'sent' or e.attempt_no = r.attempt_no and (e.sender_id = id
			or e.reason = 'no_reply' and r.state is distinct from 'unknown'))
$$;

-- Stores the SMTP @results of sender @id, and is idempotent. A result with a null state means that
-- the sender did not try the email, which goes back to the queue. So does one that is `sent` with
-- the reason `partly_sent`, unless anything but its own attempt has changed its state. Returns:
--   stored         The array positions of the results that were handled. The sender must report
--                  the others again, for example because their email was locked.
--   doubted_since  A scan cursor, to be passed to the next call.
create or replace function store_results(id bigint, results email_result[],
	inout doubted_since timestamptz, out stored int[])
language plpgsql set search_path = draftmill, pg_temp set enable_bitmapscan = off as $$
declare
	locked constant email[] := array(
		select try_lock_emails(array(select job_no from unnest(results))));
	valid constant int[] := array(select * from valid_send_results(id, results));
	place tid;
	taken int[];
	working_at timestamptz;
	untried bigint[];
	unsent bigint[];
	changes email_result[];
begin
	select array_agg(n), max(claimed_at) filter (where state = 'sent'),
		array_agg(job_no) filter (where is_untried),
		array_agg(job_no) filter (
			where goes_on or not is_untried and state is distinct from 'sent'),
		array_agg(row(job_no, attempt_no,
			case when goes_on or state is null then 'queued' else state end,
			case when state is null then coalesce(reason, 'interrupted')
				when goes_on or state <> 'sent' then reason end,
			is_doubted, message_id, reply_code, reply, refused)::email_result)
			filter (where not is_untried)
		into taken, working_at, untried, unsent, changes
	from (select distinct on (job_no) r.*, ordinality as n, claimed_at,
			r.state is null and e.state <> 'unknown' as is_untried,
			r.reason = 'partly_sent' and r.attempt_no = e.attempt_no
				and (e.state = 'sending' or e.reason = 'no_reply') as goes_on
		from unnest(results) with ordinality r join unnest(locked) e using (job_no)
		where ordinality = any(valid) order by job_no, ordinality) one_each;
	perform change_emails(coalesce(changes, '{}'), 'sender ' || id);
	if untried || unsent is not null then
		update email set state = 'queued', sender_id = null where job_no = any(untried);
		perform defer_emails(unsent), refresh_emails(untried || unsent);
	end if;
	if working_at is not null then
		-- The SMTP server has accepted an email, so it is working. Stop treating the emails
		-- that it refused earlier as possible victims of an outage.
		update email set doubted_at = null,
			is_suspect = is_suspect or doubted_at > working_at - interval '5 seconds'
		where job_no = any(array(select job_no from email where doubted_at >= doubted_since
			and doubted_at < working_at for update skip locked));
		doubted_since := greatest(doubted_since, working_at);
		place := lock_sender(id);
		update sender set sent_at = clock_timestamp() where ctid = place;
	end if;
	-- List the results that the sender need not report again, because they were just stored,
	-- are stale, or can be left to sweep_emails().
	stored := array(select ordinality from unnest(results) with ordinality r
		where ordinality <> all(valid) or ordinality = any(taken)
			or not exists (select from email join job using (job_no)
				where job_no = r.job_no
					and (r.state is not null or state <> 'queued') offset 0));
end $$;

-- Called when the SMTP server turns out to be refusing every email. Requeues the emails that it
-- refused recently, because the fault was probably the server's.
create or replace function requeue_doubted_emails() returns void
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	numbers constant bigint[] := array(select job_no from try_lock_emails(array(
		select job_no from (select * from email where doubted_at is not null offset 0) e
		where state = 'failed' and expires_at > now())) where doubted_at is not null);
begin
	perform change_emails(array(
		select email_change(unnest(numbers), 'queued', 'relay_refusing', true)));
	perform defer_emails(numbers), refresh_emails(numbers);
end $$;

-- Checks one last time that the emails in @intents may be sent, and marks those that pass as
-- `sending`. Returns their array positions. Sender @id may finish the SMTP transfer only for those
-- emails, and only after this transaction has committed.
create or replace function store_intents(id bigint, intents email_result[]) returns setof int
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	own constant bigint[] := array(select job_no
		from try_lock_emails(array(select job_no from unnest(intents))) e
		join unnest(intents) using (job_no, attempt_no)
		where (e.state, sender_id, (claims[attempt_no]).sender_id) = ('queued', id, id));
	doubtful bigint[];
begin
	perform refresh_emails(own);
	doubtful := return_doubtful_outputs(array(
		select job_no from emails_of(own), lane_state(batch) where batch_state = 'running'),
		is_leaving => true);
	return query with granted as (
		update email set state = 'sending'
		where job_no = any(array(select job_no from emails_of(own), lane_state(batch)
			where state = 'queued' and batch_state = 'running'
				and job_no <> all(doubtful)))
		returning job_no, attempt_no)
	select min(ordinality)::int from unnest(intents) with ordinality
	join granted using (job_no, attempt_no) group by job_no;
end $$;

-- Cleans up the email queue, and returns whether more cleanup may remain:
--   * Frees emails that a sender claimed and then abandoned, for example in a crash.
--   * Dequeues emails that have expired, or whose batch was canceled.
--   * Marks emails as `unknown` if the database may have lost the record of sending them.
-- @in_hand has the job numbers of the emails that the calling sender, @id, is still working on.
create or replace function sweep_emails(id bigint, in_hand bigint[]) returns boolean
language plpgsql set search_path = draftmill, pg_temp set enable_bitmapscan = off
set enable_sort = off as $$
declare
	size constant int := 200;
	lost constant int := lost_epoch();
	abandoned constant email[] := array(select e from email e where sender_id is not null
		and case when sender_id = id then job_no <> all(in_hand)
			else sender_id not in (select sender_id from v_sender) end);
	numbers bigint[];
begin
	if abandoned <> '{}' then
		numbers := array(select job_no
			from try_lock_emails(array(select job_no from unnest(abandoned))) e
			where e = any(abandoned));
		perform change_emails(array(select email_change(job_no, 'unknown', 'no_reply')
			from emails_of(numbers) where state = 'sending'));
		perform refresh_emails(numbers);
		perform defer_emails(numbers); -- back off, in case an email crashed its sender
	end if;
	numbers := array(select job_no from try_lock_emails(array(
		(select job_no from email where state = 'queued' and epoch_no < lost
			order by epoch_no limit size)
		union all
		(select job_no from email where state = 'queued' and expires_at <= now()
			order by expires_at limit size)
		union all
		select job_no from email_lanes(), lateral (select job_no from email
			where state = 'queued' and sender_id is null and batch = name
			order by batch, due_at limit size) q
		where batch_state = 'canceled'
		limit size)));
	perform refresh_emails(numbers) where numbers <> '{}';
	return cardinality(numbers) = size;
end $$;

-- Counts the entries, live or dead, that this session reads in the indexes of `email`.
create or replace function n_email_entries_read() returns bigint language plpgsql as $$
begin
	return (select sum(pg_stat_get_xact_tuples_returned(indexrelid)) from pg_index
		where indrelid = 'draftmill.email'::regclass);
end $$;

-- Locks up to @n_wanted emails that are due, and returns their job numbers. Batches are visited in
-- random order, so that a large one does not delay the others. @lanes has a cursor for each batch,
-- and is returned updated.
--
-- When the SMTP server keeps refusing emails, the sender tries different ones: @is_last_first takes
-- the newest first, and the batch of job @refused is visited last.
create or replace function lock_due_emails(inout lanes jsonb, n_wanted int, is_last_first boolean,
	refused bigint, out numbers bigint[])
language plpgsql set search_path = draftmill, pg_temp set enable_bitmapscan = off
set enable_sort = off as $$
begin
	select array_agg(job_no), lanes || coalesce(jsonb_object_agg(name, due_at)
		filter (where not is_last_first), '{}') into numbers, lanes
	from (select name, due.* from (select * from jsonb_each_text(lanes) l (name, since)
			order by name = (select batch from email where job_no = refused), random()
			offset 0) lane,
		lateral (select since::timestamptz as low from lane_state(name)
			where batch_state = 'running' offset 0) running,
		lateral ((select job_no, due_at from email where not is_last_first
				and state = 'queued' and sender_id is null and batch = name
				and due_at between low and now() order by batch, due_at)
			union all
			(select job_no, due_at from email where is_last_first
				and state = 'queued' and sender_id is null and batch = name
				and due_at between low and now() order by batch desc, due_at desc)
			offset 0) due,
		-- Lock each job and then its email, and stop once @n_wanted emails are locked.
		lateral (select job_no from job where job_no = due.job_no
			for key share skip locked) j,
		lateral (select state = 'queued' and sender_id is null and due_at <= now() as is_due
			from email where job_no = j.job_no offset 0 for update skip locked) e
		where is_due limit n_wanted) locked;
end $$;

-- Assigns these emails to sender @id, and returns the data needed to send each one. The caller must
-- have locked them. An email is removed from the queue instead if it has expired, was tampered
-- with, or may already have been sent. `remaining` is null unless the email is partly sent. It is
-- read from the audit trail, and lists the only recipients that may still get the email.
create or replace function claim_emails(id bigint, numbers bigint[]) returns setof json
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	lost constant int := lost_epoch();
	intact constant bigint[] := array(select * from intact_outputs(numbers));
	claimed bigint[];
begin
	with past as (select job_no, n_events, coalesce(v.state, 'queued') as state,
			job_no = any(intact) and epoch_no >= lost and expires_at > now() as is_fit
		from emails_of(numbers) e, lateral (select count(*) as n_events,
				(array_agg(state order by state <> 'sent'
					or (reason = 'gave_up') is true, n desc))[1] as state
			from email_event where job_no = e.job_no) v
	), altered as ( -- The row contradicts its events, so restore it and mark it for `verify`.
		update email e set state = past.state, reason = 'altered' from past
		where e.job_no = any(numbers) and e.job_no = past.job_no and past.state <> 'queued'
	), taken as (
		update email e set sender_id = id, claimed_at = clock_timestamp(),
			attempt_no = attempt_no + 1,
			claims[attempt_no + 1] = row(id, n_events)::email_claim from past
		where e.job_no = any(numbers) and e.job_no = past.job_no and past.state = 'queued'
			and is_fit returning e.job_no)
	select array(table taken) into claimed;
	if not claimed @> numbers then
		perform refresh_emails(array(select job_no from emails_of(numbers)
			where state = 'queued' and sender_id is null));
		perform change_emails(array(select email_change(job_no, 'canceled', 'altered')
			from emails_of(numbers) where state = 'queued' and job_no <> all(intact)));
	end if;
	return query select to_json(j.to_load || jsonb_build_object('job_no', e.job_no,
		'attempt_no', attempt_no, 'is_suspect', is_suspect,
		'key', delivery_key(source, j.id, revision), 'body', body, 'fields', fields,
		'remaining', (select coalesce((array_agg(refused::text order by n desc)
				filter (where refused is not null))[1], '[]')::jsonb
			from email_event v where v.job_no = e.job_no
			having bool_or(v.reason = 'partly_sent'))))
	from emails_of(claimed) e,
		lateral (select *, job_json(job) as to_load from job
			where job_no = e.job_no offset 0) j,
		lateral (select * from output where job_no = e.job_no offset 0) t;
end $$;

-- Does the database work for one iteration of sender @id's loop. The JSON keys of @request are:
--   n_commits  How many of its calls the sender has seen commit, for detecting lost commits.
--   lease_ms   The duration of the renewed lease, or 0 when the sender shuts down.
--   pause      {cause, detail}, while the sender is paused.
--   results    The SMTP results to store, as rows of email_result.
--   intents    The emails that the sender asks permission to send, as [{job_no, attempt_no}].
--   in_hand    The job numbers of all emails that the sender is still working on.
--   bookmark   The queue cursor from the previous call. Omit it to clean up and rescan the queue.
--   n_wanted, is_last_first, refused   Which emails to claim; see lock_due_emails().
--
-- The JSON keys of the response are:
--   stored     The positions, from 1, of the `results` that were handled.
--   granted    The positions, from 1, of the `intents` that may be sent.
--   claimed    The newly claimed emails.
--   bookmark   The queue cursor for the next call.
--   has_more   Whether the sender should call again at once.
--
-- A call without a bookmark also reports:
--   n_read     How many index entries the rescan read.
--   n_senders  How many senders are alive.
--   n_doubted  How many emails the SMTP server has refused since it last accepted one.
create or replace function sender_step(id bigint, request json) returns json
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	asked constant jsonb := request; -- as jsonb, it is parsed only once
	results constant email_result[] := array(
		select r from jsonb_populate_recordset(null::email_result, asked -> 'results') r);
	intents constant email_result[] := array(
		select i from jsonb_populate_recordset(null::email_result, asked -> 'intents') i);
	n_wanted constant int := asked ->> 'n_wanted';
	bookmark constant jsonb := asked ->> 'bookmark';
	lanes jsonb := bookmark -> 'lanes';
	doubted_since timestamptz := coalesce(bookmark ->> 'doubted_since', '-infinity');
	may_send boolean;
	has_more boolean;
	n_read bigint := 0;
	n_senders bigint;
	n_doubted bigint;
	due bigint[];
	stored int[] := '{}';
	granted int[] := '{}';
	claimed json[] := '{}';
begin
	perform require_read_committed(), limit_idle_time();
	perform set_config('synchronous_commit', 'on', true)
		where current_setting('synchronous_commit') in ('off', 'local');
	may_send := renew_sender(id, asked);

	if results <> '{}' then
		select * into doubted_since, stored from store_results(id, results, doubted_since);
	end if;
	if asked #>> '{pause,cause}' = 'refusals' then
		perform requeue_doubted_emails();
	end if;
	if may_send and bookmark is null then
		n_read := n_email_entries_read();
		has_more := sweep_emails(id,
			array(select jsonb_array_elements_text(asked -> 'in_hand'))::bigint[]);
		lanes := (select coalesce(jsonb_object_agg(name, first_due_at), '{}')
			from email_lanes() where batch_state = 'running');
		n_senders := (select count(*) from v_sender);
		n_doubted := (select count(*) from (select * from email where doubted_at
			> (select coalesce(max(sent_at), '-infinity') from sender) offset 0) e
			where state = 'failed' and not is_suspect and expires_at > now());
		n_read := n_email_entries_read() - n_read;
	end if;
	if may_send and n_wanted > 0 and lanes <> '{}' then
		select * into lanes, due from lock_due_emails(lanes, n_wanted,
			(asked ->> 'is_last_first')::boolean, (asked ->> 'refused')::bigint);
		claimed := array(select claim_emails(id, due) where due is not null);
		has_more := has_more or cardinality(claimed) < cardinality(due);
	end if;
	-- Grant permission to send last, so that its checks are fresh when the emails go out.
	if may_send and intents <> '{}' then
		granted := array(select store_intents(id, intents));
	end if;

	return json_build_object('stored', stored, 'granted', granted, 'claimed', claimed,
		'has_more', has_more, 'n_read', n_read, 'n_senders', n_senders,
		'n_doubted', n_doubted, 'bookmark', case when may_send then jsonb_build_object(
			'lanes', lanes, 'doubted_since', doubted_since)::text end);
end $$;

-- Returns a profile version's JSON, or null if it has no `send` section or was tampered with.
create or replace function sending_profile(version bytea) returns text language sql stable
security definer set search_path = draftmill, pg_temp as $$
	select body from profile where profile_sha = version and send is not null
		and sha256(convert_to(body, 'UTF8')) = version
$$;

-- ---- privileges ----
-- sql/sender_role.sql has the grants of draftmill_sender. Until that role exists, a sender can use
-- the login of a worker.

grant execute on routine register_sender, sender_step, sending_profile to draftmill_worker;
