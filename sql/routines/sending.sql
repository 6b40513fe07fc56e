-- The database's side of `draftmill send`. All that a sender does is one call of sender_step()
-- after another, each in a transaction of its own. An email takes three of them:
--
--   claim   The email stays queued. The sender transmits all of it but the final dot.
--   intent  Everything that stops an email is checked once more. Only after this commit does the
--           sender send the dot, so whatever fails before it leaves the email queued.
--   result  The relay's reply.
--
-- A claim lasts as long as its sender's lease. The email remembers it, because an intent and a
-- result need the claim of their attempt. No step waits for a lock, because a person may hold one;
-- what it cannot lock is left for a later step.
--
-- Each query of `email` fits one index, by its order or by a subquery with `offset 0`. Once the
-- table is analyzed, the planner would otherwise read the whole queue through a smaller index.

-- The two ways to a relay, a sender and a test copy, begin with this.
create or replace function require_real_models() returns void
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	if exists (select from simulation) then
		raise exception 'this database is a simulation, and its outputs are never emailed';
	end if;
end $$;

create or replace function register_sender() returns bigint
language sql security definer set search_path = draftmill, pg_temp as $$
	select require_real_models();
	delete from sender where lease_until < now() - interval '7 days';
	select nextval('worker_worker_id_seq');
$$;

-- A sender's part in routines/epochs.sql. Counts this commit, and returns false while it is
-- undecided whether earlier ones were lost. @n_acknowledged is as for fence().
create or replace function check_sender_epoch(id bigint, n_acknowledged bigint) returns boolean
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	own constant sender := (select s from sender s where sender_id = id);
	e epoch := (select epoch from epoch order by epoch_no desc limit 1);
begin
	e := advance_epoch(e, case
		when epoch_break(e) = 'dump' then 'the database was restored from a dump'
		when is_loss_recorded(e, own.epoch_no) then null
		when n_acknowledged > coalesce(own.n_commits, 0)
			then 'commits that a sender made are missing' end);
	if e.unconfirmed is not null then
		perform confirm_epoch(e.epoch_no, id);
		-- As long as epoch_read() in src/db/epoch.c waits for the others.
		update epoch set unconfirmed = null where epoch_no = e.epoch_no
			and unconfirmed is not null and began_at <= now() - interval '15 seconds';
	end if;
	perform record_server(e.epoch_no);
	insert into sender values (id, e.epoch_no, n_acknowledged + 1, now())
	on conflict (sender_id) do update
	set epoch_no = excluded.epoch_no,
		n_commits = greatest(sender.n_commits, excluded.n_commits);
	-- A restored snapshot looks like a restart, until a worker or a sender proves the loss.
	return e.unconfirmed is null and (e.kafka_checked_for <> pg_postmaster_start_time()
		and pg_postmaster_start_time() > now() - interval '15 seconds') is not true;
end $$;

-- Sets the next attempt of a locked email. The wait doubles from 2 seconds to 15 minutes, and the
-- jitter separates emails that have failed together.
create or replace function defer_email(number bigint) returns void language sql
set search_path = draftmill, pg_temp as $$
	update draftmill.email set n_deferrals = n_deferrals + 1, due_at = clock_timestamp()
		+ least(2 ^ least(n_deferrals + 1, 10), 900) * (1 - random() / 4) * interval '1 s'
	where job_no = number
$$;

-- Stores the result of an attempt by sender @id, and is safe to repeat. Returns false if the email
-- is locked. A null state gives the email back untried. A result is ignored unless that sender
-- has claimed that attempt, and has not reported its end before. An acceptance is then stored
-- whatever has happened since, and any other result only if there was no later claim or retry.
create or replace function store_result(id bigint, r email_result) returns boolean
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	e constant email := try_lock_email(r.job_no);
	name constant text := format('sender %s, attempt %s', id, r.attempt_no);
begin
	if e.job_no is null then
		-- sweep_emails() can give an untried one back later.
		return not exists (select from email join job using (job_no)
			where job_no = r.job_no and (r.state is not null or state <> 'queued'));
	elsif (e.claims[r.attempt_no]).sender_id is distinct from id
		or r.state not in ('sent', 'failed', 'queued', 'unknown')
		or exists (select from email_event
			where job_no = r.job_no and actor = name and state <> 'unknown')
	then
		return true;
	elsif r.state = 'sent' then
		perform change_email(r, name);
		-- The relay was working after it had refused these emails, so they are to blame.
		update email set doubted_at = null,
			is_suspect = is_suspect or doubted_at > e.claimed_at - interval '5 seconds'
		where job_no = any(array(select job_no from email
			where doubted_at < e.claimed_at for update skip locked));
		update sender set sent_at = clock_timestamp() where sender_id = id;
		return true;
	elsif (e.attempt_no = r.attempt_no and (e.sender_id = id
		or e.reason = 'no_reply' and r.state is distinct from 'unknown')) is not true
	then
		return true;
	elsif r.state is null and e.state <> 'unknown' then
		update email set state = 'queued', sender_id = null where job_no = r.job_no;
	else
		r.state := coalesce(r.state, 'queued');
		r.reason := coalesce(r.reason, 'interrupted');
		perform change_email(r, name);
		perform defer_email(r.job_no) where r.state = 'queued';
	end if;
	perform refresh_email(r.job_no);
	return true;
end $$;

-- Commits the intent to finish an email. Returns false if the sender must not.
create or replace function store_intent(id bigint, number bigint, attempt int) returns boolean
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	e constant email := try_lock_email(number);
begin
	if (e.sender_id = id and e.attempt_no = attempt and e.state = 'queued'
			and (e.claims[attempt]).sender_id = id) is not true
		or refresh_email(number) <> 'queued' or has_lost_commits(e.batch)
		or exists (select from batch where batch = e.batch and state <> 'running')
	then
		return false;
	end if;
	update email set state = 'sending' where job_no = number;
	return true;
end $$;

-- Queues the emails again that failed just before the relay began to refuse all.
create or replace function requeue_doubted_emails() returns void
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	number bigint;
begin
	for number in select job_no from (
			select * from email where doubted_at is not null offset 0) e
		where state = 'failed' and expires_at > now()
	loop
		continue when (try_lock_email(number)).doubted_at is null;
		perform change_email(row(number, null, 'queued', 'relay_refusing', true, null, null,
			null, null)::email_result);
		perform defer_email(number), refresh_email(number);
	end loop;
end $$;

-- Ends the claims that no live sender is working on, and records the changes that v_email_state
-- already shows. Sender @id is working on the jobs @in_hand. Returns whether there may be more.
create or replace function sweep_emails(id bigint, in_hand bigint[]) returns boolean
language plpgsql set search_path = draftmill, pg_temp set enable_bitmapscan = off
set enable_sort = off as $$
declare
	size constant int := 50;
	lost constant int := lost_epoch();
	number bigint;
	n_swept int := 0;
	e email;
begin
	for e in select * from email where sender_id is not null and case when sender_id = id
		then job_no <> all(in_hand)
		else sender_id not in (select sender_id from v_sender) end
	loop
		continue when (try_lock_email(e.job_no)) is distinct from e;
		if e.state = 'sending' then
			perform change_email(e.job_no, 'unknown', 'no_reply');
		elsif refresh_email(e.job_no) = 'queued' then
			update email set sender_id = null where job_no = e.job_no;
			perform defer_email(e.job_no); -- in case it has crashed its sender
		end if;
	end loop;
	for number in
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
		limit size
	loop
		continue when (try_lock_email(number)).job_no is null;
		perform refresh_email(number);
		n_swept := n_swept + 1;
	end loop;
	return n_swept = size;
end $$;

-- Claims up to @n_wanted emails that are due, and returns their jobs. It takes the batches in
-- random order, so that a large one does not hold up the others, but the batch of the job
-- @refused last. With @is_last_first, it takes the emails that became due last, which lets probes
-- vary their emails.
create or replace function claim_emails(id bigint, n_wanted int, is_last_first boolean,
	refused bigint)
returns setof bigint language plpgsql set search_path = draftmill, pg_temp
set enable_bitmapscan = off set enable_sort = off as $$
declare
	lost constant int := lost_epoch();
	lane text;
	number bigint;
	e email;
	past record;
begin
	for lane in select name from email_lanes()
		where batch_state = 'running' and first_due_at <= now()
		order by name = (select batch from email where job_no = refused), random()
	loop
		for number in
			(select job_no from email where not is_last_first and state = 'queued'
				and sender_id is null and batch = lane and due_at <= now()
				order by batch, due_at)
			union all
			(select job_no from email where is_last_first and state = 'queued'
				and sender_id is null and batch = lane and due_at <= now()
				order by batch desc, due_at desc)
		loop
			e := try_lock_email(number);
			continue when (e.state = 'queued' and e.sender_id is null
				and e.due_at <= now()) is not true;
			exit when e.epoch_no < lost or e.expires_at <= now(); -- see sweep_emails()
			select count(*) as n_events,
				(array_agg(state order by state <> 'sent', n desc))[1] as state
			into past from email_event where job_no = number;
			if past.state <> 'queued' then
				-- Someone has changed the row. With this reason, verify shows that.
				update email set state = past.state, reason = 'altered'
				where job_no = number;
				continue;
			elsif not output_is_intact(number) then -- the sender reads it now
				perform change_email(number, 'canceled', 'altered')
					where refresh_email(number) = 'queued';
				continue;
			end if;
			update email set sender_id = id, claimed_at = clock_timestamp(),
				attempt_no = attempt_no + 1,
				claims[attempt_no + 1] = row(id, past.n_events)::email_claim
			where job_no = number;
			return next number;
			n_wanted := n_wanted - 1;
			if n_wanted = 0 then
				return;
			end if;
		end loop;
	end loop;
end $$;

-- One step of sender @id. The members of @request are:
--   n_commits       The number of its steps that were acknowledged.
--   lease_ms        0 ends the sender.
--   pause           {cause, detail} while it is paused.
--   results         Rows of email_result.
--   intents         [{job_no, attempt_no}]
--   in_hand         All jobs that it has claimed, and whose result is not stored yet.
--   n_wanted, is_last_first, refused   As for claim_emails().
-- It returns the positions, from 1, of the results that are `stored` and of the intents that are
-- `granted`; the `claimed` emails; `n_senders`; whether it `has_more` to do at once; and
-- `n_doubted`, the length of the run of failures that all senders have seen together.
create or replace function sender_step(id bigint, request json) returns json
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	n_wanted constant int := request ->> 'n_wanted';
	cause constant text := request #>> '{pause,cause}';
	may_send boolean;
	has_more boolean;
	stored int[];
	granted int[];
	claimed bigint[];
begin
	perform require_read_committed(), limit_idle_time();
	perform set_config('synchronous_commit', 'on', true)
		where current_setting('synchronous_commit') in ('off', 'local');
	may_send := check_sender_epoch(id, (request ->> 'n_commits')::bigint);
	update sender set pause_cause = cause, pause_detail = request #>> '{pause,detail}',
		paused_at = case when cause is not null then coalesce(paused_at, now()) end,
		lease_until = coalesce(now() + interval '1 ms'
			* nullif((request ->> 'lease_ms')::bigint, 0), '-infinity')
	where sender_id = id;

	stored := array(select n
		from json_array_elements(request -> 'results') with ordinality as r (item, n)
		where store_result(id, json_populate_record(null::email_result, item)));
	if cause = 'refusals' then
		perform requeue_doubted_emails();
	end if;
	granted := array(select n
		from json_array_elements(request -> 'intents') with ordinality as i (item, n)
		where case when may_send then store_intent(id, (item ->> 'job_no')::bigint,
			(item ->> 'attempt_no')::int) end);
	if may_send then
		has_more := sweep_emails(id,
			array(select json_array_elements_text(request -> 'in_hand'))::bigint[]);
	end if;
	if may_send and n_wanted > 0 then
		claimed := array(select claim_emails(id, n_wanted,
			(request ->> 'is_last_first')::boolean,
			(request ->> 'refused')::bigint));
	end if;

	return json_build_object('stored', stored, 'granted', granted, 'has_more', has_more,
		'n_senders', (select count(*) from v_sender),
		'n_doubted', (select count(*) from (select * from email where doubted_at
				> (select coalesce(max(sent_at), '-infinity') from sender)
			offset 0) e
			where state = 'failed' and not is_suspect and expires_at > now()),
		'claimed', array(select json_build_object('job_no', number,
				'attempt_no', attempt_no, 'is_suspect', is_suspect,
				'source', source, 'id', j.id, 'revision', revision,
				'stakes', stakes,
				'payload', convert_from(payload, 'UTF8'),
				'formatted_values', formatted_values,
				'profile_sha', encode(profile_sha, 'hex'),
				'key', delivery_key(source, j.id, revision),
				'body', body, 'fields', fields)
			from unnest(claimed) as number,
				lateral (select * from email where job_no = number offset 0) e,
				lateral (select * from job where job_no = number offset 0) j,
				lateral (select * from output where job_no = number offset 0) t));
end $$;

-- The JSON of a profile version that sends emails. It is null if that does not match its hash.
create or replace function sending_profile(version bytea) returns text language sql stable
security definer set search_path = draftmill, pg_temp as $$
	select body from profile where profile_sha = version and send is not null
		and sha256(convert_to(body, 'UTF8')) = version
$$;

-- ---- privileges ----
-- Those of draftmill_sender are in sql/sender_role.sql. Until that role exists, a sender can use
-- the login of a worker.

grant execute on routine register_sender, sender_step, sending_profile to draftmill_worker;
