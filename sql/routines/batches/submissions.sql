-- Records the jobs that `submit` is about to send to Kafka; see also core/expected_jobs.sql.

-- Tests the locks on these ids and batches, by taking them and releasing them at once. If @may_wait
-- is true, it waits until they are free. If false, it returns the locked ids in `busy`.
create or replace function probe_ids(identities uuid[], batches text[], may_wait boolean,
	out busy uuid[]) language plpgsql as $$
begin
	busy := lock_ids(identities, batches, may_wait);
	raise sqlstate 'DM000'; -- rolls back, which releases the locks
exception when sqlstate 'DM000' then
	return;
end $$;

-- Takes the locks for a new submission, in two steps:
--   1. Lock the table `submission`, so that only one submission is recorded at a time. This lock
--      mode still lets earlier submissions update their progress.
--   2. Lock these ids and batches. If a wait exceeds a second, release all locks and return false.
create or replace function try_lock_submission(identities uuid[], batches text[]) returns boolean
language plpgsql set lock_timeout = 0 as $$
begin
	lock table submission in share update exclusive mode;
	set local lock_timeout = '1s';
	perform lock_ids(identities, batches, may_wait => true);
	return true;
exception when lock_not_available or deadlock_detected then
	return false;
end $$;

-- Locks the id and the batch of each input row, and returns a new submission_no.
--
-- It also takes a global lock that every submission needs. If an id or a batch is busy, it gives up
-- all its locks while it waits, so that other submissions are not blocked.
create or replace function begin_submission(rows input_row[] default '{}',
	built_for int default null) returns bigint
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	identities constant uuid[] := array(select first_key from unnest(rows));
	batches constant text[] := array(select distinct batch from unnest(rows) order by 1);
begin
	perform require_schema(built_for), require_read_committed(), limit_idle_time();
	while not try_lock_submission(identities, batches) loop
		perform probe_ids(null, array[name], may_wait => true) from unnest(batches) as name;
		perform probe_ids(busy[:1], null, may_wait => true)
			from probe_ids(identities, null, may_wait => false) as busy;
	end loop;
	return nextval('submission_no');
end $$;

-- Adds @jobs to submission @number. Their revisions and batches must come from apply_rows(), in the
-- same transaction. Their `recipients` are the addresses themselves, as in input_row.
create or replace function expect_jobs(number bigint, jobs expected_job[], person text default null)
returns void language plpgsql security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
begin
	insert into expected_job (key, first_key, revision, sha, batch, submission_no, message_sha,
		source, id, profile_sha, submission_day, recipients, meaning_sha)
	select distinct on (key, batch) key, first_key, revision, sha, batch, number, message_sha,
		source, id, profile_sha, coalesce(submission_day, local_day()),
		address_keys(recipients), meaning_sha
	from unnest(jobs) j
	on conflict (key, batch) do update set sha = excluded.sha, submission_no = number,
		message_sha = excluded.message_sha, dead_letter_no = null,
		meaning_sha = excluded.meaning_sha,
		source = excluded.source, id = excluded.id, profile_sha = excluded.profile_sha,
		submission_day = excluded.submission_day, recipients = excluded.recipients;
	perform replace_older_revisions(array(
		select first_key from unnest(jobs) where revision > 0));
	-- These ids now have a job, so other batches stop listing their rows as skipped.
	delete from invalid_row where ctid = any(array(select r.* from unnest(jobs) j, lateral (
		select ctid from invalid_row
		where first_key = j.first_key and batch <> j.batch offset 0) r));
	insert into submission as s (submission_no, batch, n_jobs, actor)
	select number, batch, count(*), coalesce(person, session_user) from unnest(jobs) group by 2
	on conflict (submission_no, batch) do update set n_jobs = s.n_jobs + excluded.n_jobs;
end $$;

-- Records the progress of `submit` in sending a submission's jobs to Kafka. The @state `sending` is
-- a heartbeat, which renews a ten-second lease. `sent` and `interrupted` end the lease.
create or replace function update_submission(number bigint, state text) returns void
language sql security definer set search_path = draftmill, pg_temp as $$
	update submission set sent_at = case state when 'sent' then clock_timestamp() end,
		lease_until = case state when 'sending' then clock_timestamp() + '10 seconds'
			else now() end
	where submission_no = number and sent_at is null and abandoned_at is null
$$;

-- Gives up on the jobs that were submitted to a batch but never reached a worker, so that the batch
-- can finish. Returns how many there are. With @only_failed, it gives up only on submissions that
-- were interrupted or have dead letters.
--
-- A job that arrives later still runs. If a missing job was a correction, the outdated revision
-- stays blocked from release.
create or replace function abandon_submissions(name text, actor text default null,
	only_failed boolean default false) returns bigint
language plpgsql security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on as $$
declare
	person constant text := coalesce(actor, session_user);
	numbers bigint[];
	n_missing bigint;
begin
	name := clean_batch_name(name);
	perform require_read_committed(), limit_idle_time(), require_name_and_note(person, null);
	perform from batch where batch = name for update;
	select array_agg(distinct submission_no), count(*) into numbers, n_missing
		from v_expected_job where batch = name and (state in ('interrupted', 'dead_letter')
			or (state in ('sending', 'unread') and not only_failed));
	update submission set abandoned_by = person, abandoned_login = session_user,
			abandoned_at = clock_timestamp()
		where batch = name and submission_no = any(numbers);
	return n_missing;
end $$;

-- Records when `submit --again` was first run on a batch, so that running it twice does not redo
-- the same jobs twice. The time stored is the command's start, @reading_ms milliseconds ago.
create or replace function record_submit_again(name text, reading_ms bigint) returns void
language sql security definer set search_path = draftmill, pg_temp as $$
	select lock_batch(name);
	update batch set again_at = clock_timestamp() - reading_ms * interval '1 ms'
	where batch = name and again_at is null;
$$;

-- Records that the rows of these ids were unchanged on @day. Sorting them avoids deadlocks.
create or replace function record_unchanged_rows(identities uuid[], day date) returns void
language sql security definer set search_path = draftmill, pg_temp as $$
	insert into unchanged_row as old
	select distinct unnest(identities), day order by 1
	on conflict (first_key) do update set submission_day = day where old.submission_day < day
$$;

-- ---- privileges ----

grant execute on routine begin_submission, expect_jobs, update_submission, abandon_submissions
	to draftmill_worker, draftmill_operator;
grant execute on routine record_submit_again, record_unchanged_rows
	to draftmill_worker, draftmill_operator;
