-- Submissions, and what a batch is waiting for.
--
-- Jobs travel through Kafka, but `submit` first commits a row of expected_job for each of them.
-- From that commit on, the job counts toward its batch, reserves its revision, and supersedes the
-- older revisions of its id, whether or not its message ever arrives.
--
--   sending --all delivered--> unread --a worker stores the job--> the row is deleted
--      |                         +--a worker rejects it--> dead_letter
--      +--`submit` fails or is killed--> interrupted
--
-- Submitting a row again starts it over. A batch cannot be released while one of its jobs is in
-- any of these states, unless an operator abandons them.

-- The jobs that have not been stored. Besides the states above, a job can be `replaced` by a
-- correction, `canceled` or `abandoned`; nothing waits for those. A message that `submit` sends
-- again may have a row although its job is stored.
create or replace view v_expected_job as
select key, first_key, revision, sha, batch, submission_no, message_sha, dead_letter_no, corrects,
	is_replaced, case
	when is_replaced then 'replaced'
	when exists (select from cancellation c where c.key = e.key) then 'canceled'
	when abandoned_at is not null then 'abandoned'
	when dead_letter_no is null and sent_at is not null then 'unread'
	when e.batch in (select batch from batch where state = 'canceled') then 'abandoned'
	when dead_letter_no is not null then 'dead_letter'
	when lease_until > now() then 'sending'
	else 'interrupted' end as state, source, id, profile_sha
from expected_job e join submission s using (submission_no, batch)
where not exists (select from job_key k where k.key = e.key and (k.sha = e.sha) is not false);

-- One row for each batch, stage and cause of a wait. A batch without rows has nothing left to do,
-- apart from its reviews and its hold. The stages and their causes:
--   intake   Submitted jobs are not stored yet: a state of v_expected_job, or no_worker.
--   run      Jobs have no outcome: running, paused, no_worker, or the reason why they are parked.
--            `day` becomes daily_cap while open calls may still return a part of the cap.
--            For api_key, missing_keys names the variables. It becomes `turn` once a worker has
--            the key, because that worker resumes only as many jobs as it has room for.
--            `rerun` counts the jobs that an unfinished rerun has yet to examine.
--   release  Held outputs are being released: releasing, paused or no_worker.
create or replace view v_batch_wait as
select w.batch, stage, case
		when cause in ('sending', 'interrupted', 'dead_letter') then cause
		when stage = 'run' and b.state = 'paused' or stage <> 'intake'
			and (b.reason = 'lost_commits' or w.batch in (table pending_pause))
			then 'paused'
		when not exists (select from v_worker) then 'no_worker'
		when cause = 'day' and (select reserved_usd > 0 from v_spend_today) then 'daily_cap'
		else cause end as waiting_for,
	sum(n_jobs)::bigint as n_jobs,
	string_agg(missing_key, ', ' order by missing_key) as missing_keys
from (select batch, 'intake' as stage, state as cause, count(*) as n_jobs, null as missing_key
		from v_expected_job
		where state not in ('replaced', 'canceled', 'abandoned') and batch <> ''
		group by 1, 3
	union all
	select job_batch, 'run', case when has_key then 'turn' else parked_for end, n_jobs,
			case when not has_key then key_name end
		from (select job_batch, parked_for, count(*) as n_jobs,
				case parked_for when 'api_key' then parked_name end as key_name
			from queue where job_batch is not null and parked_for is not null
			group by 1, 2, 4) parked,
		lateral (select key_name is not null and exists (select from v_worker
			where key_name <> all(missing_keys)) as has_key) k
	union all
	select batch, 'run', 'running', count(*), null from (
			select (select batch from job j where j.job_no = q.job_no) from queue q
			where parked_for is null and kind = 'run') unparked
		where batch is not null group by 1
	union all
	select batch, 'run', 'rerun', greatest(n_jobs - n_examined, 1), null from rerun_progress
		where ended is null
	union all
	select batch, 'release', 'releasing', count(*), null from output_queue
		where batch in (select batch from batch where hold = 'released') group by 1) w
left join batch b using (batch)
group by 1, 2, 3;

-- Raises object_in_use unless all submitted jobs of the batch are stored. The caller must hold the
-- batch's lock, which keeps further submissions out.
create or replace function require_stored_jobs(name text) returns void
language plpgsql set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set enable_seqscan = on as $$
declare
	n_missing constant bigint := (select sum(n_jobs) from v_batch_wait
		where batch = name and stage = 'intake');
begin
	if n_missing is not null then
		raise object_in_use using constraint = 'jobs_not_stored', message = format(
			'workers have not stored %s of the jobs that were submitted to this batch',
			n_missing);
	end if;
end $$;

-- The latest revision of an id up to @max_revision, stored or expected: its batch, and whether it
-- may still get a released output. Both are null if there is none, or if its batch is canceled.
create or replace function latest_revision(identity uuid, max_revision bigint, out name text,
	out is_open boolean)
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	number bigint;
begin
	select job_no, nullif(batch, '') into number, name from (
		select revision, job_no, null as batch, null as submission_no from job_key
		where round = 0 and (key = identity or (first_key = identity and revision > 0))
		union all
		select revision, null, batch, submission_no from expected_job
		where key = identity or (first_key = identity and revision > 0)) known
	where revision <= max_revision order by revision desc, submission_no desc limit 1;
	is_open := true;
	if number is not null then
		number := last_round(number);
		select batch, state in ('running', 'needs_review', 'held') into name, is_open
			from v_job_status where job_no = number;
	end if;
	if name is null or (select state from batch where batch = name) = 'canceled' then
		name := null;
		is_open := null;
	end if;
end $$;

-- ---- for `submit` ----

drop function if exists corrected_job;

-- Like lock_ids(), but it keeps no lock.
create or replace function probe_ids(identities uuid[], batches text[], may_wait boolean,
	out busy uuid[]) language plpgsql as $$
begin
	busy := lock_ids(identities, batches, may_wait);
	raise sqlstate 'DM000'; -- rolls back, which releases the locks
exception when sqlstate 'DM000' then
	return;
end $$;

-- Waits until no other submission is being recorded, and then locks these ids and batches. If that
-- takes more than a second, it returns false and holds nothing. The table's lock does not block the
-- updates of earlier submissions.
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

drop function if exists begin_submission();

-- Returns the number of a new submission, once it has locked the `first_key` and the `batch` of
-- each of @rows. Submissions are recorded one at a time, so one that waited for a batch during its
-- turn would stop all others. It waits between its attempts instead, for one thing at a time.
create or replace function begin_submission(rows input_row[] default '{}') returns bigint
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	identities constant uuid[] := array(select first_key from unnest(rows));
	batches constant text[] := array(select distinct batch from unnest(rows) order by 1);
begin
	perform require_read_committed(), limit_idle_time();
	while not try_lock_submission(identities, batches) loop
		perform probe_ids(null, array[name], may_wait => true) from unnest(batches) as name;
		perform probe_ids(busy[:1], null, may_wait => true)
			from probe_ids(identities, null, may_wait => false) as busy;
	end loop;
	return nextval('submission_no');
end $$;

drop function if exists expect_jobs(bigint, expected_job[], bigint, text);

-- Adds @jobs to submission @number. Their revisions and batches must come from apply_rows(), in the
-- same transaction.
create or replace function expect_jobs(number bigint, jobs expected_job[], person text default null)
returns void language plpgsql security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
begin
	insert into expected_job (key, first_key, revision, sha, batch, submission_no, message_sha,
		source, id, profile_sha, submission_day)
	select distinct on (key, batch) key, first_key, revision, sha, batch, number, message_sha,
		source, id, profile_sha, coalesce(submission_day, local_day())
	from unnest(jobs) j
	on conflict (key, batch) do update set sha = excluded.sha, submission_no = number,
		message_sha = excluded.message_sha, dead_letter_no = null,
		source = excluded.source, id = excluded.id, profile_sha = excluded.profile_sha,
		submission_day = excluded.submission_day;
	perform replace_older_revisions(array(
		select first_key from unnest(jobs) where revision > 0));
	-- From now on, the job says what became of a row that another batch has skipped.
	delete from invalid_row where ctid = any(array(select r.* from unnest(jobs) j, lateral (
		select ctid from invalid_row
		where first_key = j.first_key and batch <> j.batch offset 0) r));
	insert into submission as s (submission_no, batch, n_jobs, actor)
	select number, batch, count(*), coalesce(person, session_user) from unnest(jobs) group by 2
	on conflict (submission_no, batch) do update set n_jobs = s.n_jobs + excluded.n_jobs;
end $$;

-- Reports on a submission: `sending` renews its lease for ten seconds, and `sent` and
-- `interrupted` end it.
create or replace function update_submission(number bigint, state text) returns void
language sql security definer set search_path = draftmill, pg_temp as $$
	update submission set sent_at = case state when 'sent' then clock_timestamp() end,
		lease_until = case state when 'sending' then clock_timestamp() + '10 seconds'
			else now() end
	where submission_no = number and sent_at is null and abandoned_at is null
$$;

-- Lets a batch go on without the submitted jobs that are not stored, and returns their number. One
-- that arrives anyway runs as usual. The older revisions that they correct stay blocked. With
-- @only_failed, the batch still waits for the submissions that are on their way.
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

-- ---- for workers ----

-- Keeps a rerun or a release of the batch from starting until commit. Returns false if another
-- transaction has locked the batch.
create or replace function try_share_batch(name text) returns boolean language plpgsql as $$
begin
	perform from batch where batch = name for key share skip locked;
	return found or not exists (select from batch where batch = name);
end $$;

-- What plan_rows() has against a job that `submit` has not recorded, and that would go to the batch
-- @home: a verdict of place_jobs(), or null. @of_profile is as in input_row.
create or replace function refuse_revision(identity uuid, home text, of_profile text) returns text
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	newest_no constant bigint := (select max(job_no) from (select job_no from job_key
		where key = identity or (first_key = identity and (revision > 0 or round > 0))
		offset 0) k);
	own record;
begin
	-- An erasure or a decision must either come first, or find the new job.
	perform from job where job_no = newest_no for key share skip locked;
	if not found and exists (select from job where job_no = newest_no) then
		return 'later';
	end if;
	select * into own from revisions_of(array[identity]) where state is not null
		order by state <> 'erased', revision desc limit 1;
	return case when not found then null
		when own.state = 'erased' then 'erased'
		when own.state in ('pending', 'expired') and own.profile <> of_profile
			then 'other_profile'
		when (select state from batch where batch = home) = 'canceled'
			then 'batch_canceled' end;
end $$;

-- The job whose text a new revision starts from, or null. @corrected_no is its source by
-- text_sources(), given its content. A corrected row of `submit` (@is_row) keeps that text, and so
-- does a corrected message if the text is in review. Any other revision asks for a new text, but
-- cannot discard one that a person has decided on or must see.
drop function if exists source_to_keep(uuid, bigint, bytea, boolean);
create or replace function source_to_keep(identity uuid, new_revision bigint, corrected_no bigint,
	is_row boolean) returns bigint
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	if is_row and corrected_no is not null then
		return corrected_no;
	end if;
	return (select source_no from text_source(identity, new_revision) as source_no,
			current_text(source_no) as text
		where num_nonnulls(text -> 'seen_no', text -> 'sent_by', text -> 'referral') > 0
			or source_no = corrected_no and text -> 'review_reason' is not null);
end $$;

-- The verdicts `keeps`, `follows_rejection` and `later` of place_jobs(), for the @jobs that
-- follow an earlier revision. @are_rows says which of them `submit` has recorded, and @versions are
-- profile versions that the worker has.
create or replace function texts_to_keep(jobs new_job[], are_rows boolean[], versions bytea[])
returns table (number bigint, verdict text, kept json)
language plpgsql set search_path = draftmill, pg_temp set enable_nestloop = off as $$
declare
	j record;
	rejection json;
	keeping bigint[] := '{}';
	sources bigint[] := '{}';
begin
	for j in
		select t.*, source_to_keep(first_key, revision, corrected_no, are_rows[ordinality])
			as source_no
		from unnest(jobs) with ordinality t
		left join text_sources(array(select first_key from unnest(jobs)),
			array(select revision from unnest(jobs)),
			array(select sha from unnest(jobs))) as s (n, corrected_no)
			on n = ordinality
	loop
		-- knows_rejection is null for a worker of 0.4.0, which cannot take this verdict.
		rejection := case when j.source_no is null and j.knows_rejection is not null
			then rejection_to_keep(j.first_key, j.revision) end;
		if rejection is not null then
			return query select j.job_no, 'follows_rejection', rejection
				where not j.knows_rejection;
			continue;
		end if;
		-- An erasure of the source must either come first, or find this job.
		perform from job where job_no = j.source_no and salt is not null
			for key share skip locked;
		if j.source_no is not null and not found then
			return query values (j.job_no, 'later', null::json);
		elsif coalesce(j.source_no, 0) <> j.kept_no then
			keeping := keeping || j.job_no;
			sources := sources || j.source_no;
		end if;
	end loop;
	if keeping <> '{}' then
		return query select k.job_no, 'keeps', t.text
		from unnest(keeping, sources) as k (job_no, from_no)
		left join current_texts(sources, versions) t on t.number = from_no;
	end if;
end $$;

-- Checks the new @jobs of a commit before their keys are stored. Besides the columns of job_key and
-- `job`, each has what the worker knows or assumes:
--   starts             It comes with the first step of its loop.
--   has_ended          Its first step ends it as superseded or canceled.
--   kept_no            It starts from the text of this job, or 0.
--   knows_rejection    It starts from a rejection_to_keep().
--   previous_revision  The one that its events name, or -1.
--   needs_hold         Its message, its profile or its day asks for a hold.
--   past_day           The day that its message names, if that has passed.
--   is_of_campaign     It may replace the job of another profile.
--   sourceless_key     Its first key under the empty source. It equals `first_key` unless the job
--                      has the source that its profile gives to submitted rows.
--   default_source     Null if its message names a source. Otherwise the profile's `once_per`, or
--                      `invalid` if the job cannot have the profile's source.
--
-- A message cannot take a job out of a hold, a budget or a pause. Unless `submit` has recorded it,
-- a new revision therefore stays in the batch of the previous one while one of those applies, but
-- it may leave a pause for a hold. Returns the jobs that must not be stored yet:
--   sourceless         Its id keeps the empty source; see campaigns.sql.
--   superseded         A newer revision is known, so the job must come with that outcome.
--   canceled           The same for a job that was canceled while it was in Kafka.
--   moved              It belongs in the batch `home`, with the hold `is_held`.
--   paused             Its batch is paused, so it must come without a step.
--   follows            Its previous revision is `predecessor`.
--   keeps              It corrects a row, and must start from the current_text() in `kept`, which
--                      may be null.
--   follows_rejection  It must start from the rejection_to_keep() in `kept`.
--   later              Try again. Its previous revision is in this commit, that one or its batch is
--                      locked, or a correction has locked its row of expected_job.
--
-- A message has no more rights than a submitted row, so these verdicts refuse it:
--   invalid_source  Its id is new, and its `default_source` is invalid.
--   reserved        `submit` has announced different content for this revision.
--   erased          A revision of its id was erased.
--   other_profile   The pending job of its id is of another profile.
--   later_day       Its id has a job of a later day.
--   batch_canceled  It would take an earlier job along into a canceled batch.
--   escapes_hold    It must be held, but its batch is released or missing.
--   escapes_budget  It would have to leave either that hold or the previous revision's budget.
create or replace function place_jobs(jobs new_job[])
returns table (number bigint, verdict text, home text, is_held boolean, kept json,
	predecessor bigint)
language plpgsql security definer set search_path = draftmill, pg_temp
set enable_nestloop = off as $$
declare
	keys constant uuid[] := array(select key from unnest(jobs));
	sourceless constant bigint[] := array(select keeping_empty_source(jobs));
	batches constant text[] := array(select distinct batch from unnest(jobs));
	paused constant text[] := array(select * from paused_batches(batches));
	on_hold constant text[] := array(select batch from unnest(jobs)
		group by batch having coalesce(hold_of(batch) = 'held', bool_or(held)));
	released constant text[] := array(select batch from batch
		where batch = any(batches) and hold = 'released');
	locked constant uuid[] := array(select key from expected_job where key = any(keys)
		except select key from (select key from expected_job where key = any(keys)
			for update skip locked) own);
	canceled constant uuid[] := array(select key from cancellation where key = any(keys));
	j record;
	previous record;
	revising new_job[] := '{}';
	are_rows boolean[] := '{}';
	versions bytea[] := '{}';
begin
	for j in
		with arriving as materialized (
			select *, exists (select from newer_revisions(first_key, revision))
					as is_superseded,
				max(revision) over (partition by first_key order by revision
					range between unbounded preceding and 1 preceding)
					as previous_in_commit
			from unnest(jobs) with ordinality),
		expected as (
			select job_no,
				bool_or((e.batch, e.sha) = (coalesce(t.batch, ''), t.sha))
					as matches,
				bool_or((e.batch, e.sha) <> (coalesce(t.batch, ''), t.sha))
					as differs,
				bool_and(e.sha <> t.sha and dead_letter_no is null) as is_reserved,
				bool_or(e.sha = t.sha) as is_expected,
				(array_agg(e.profile_sha))[1] as version
			from arriving t join expected_job e using (key)
			where e.key = any(keys) group by job_no)
		select *, matches is true as is_recorded
		from arriving left join expected using (job_no)
		where revision > 0 or is_superseded or differs or key = any(locked || canceled)
			or job_no = any(sourceless) or default_source = 'invalid'
			or (starts and batch = any(paused))
			or (not held and (needs_hold or batch = any(on_hold)))
			or (needs_hold and batch = any(released))
	loop
		number := j.job_no;
		verdict := case when j.job_no = any(sourceless) then 'sourceless'
			when j.default_source = 'invalid' then 'invalid_source' end;
		if verdict is not null then
			return next;
			continue;
		end if;
		continue when exists (select from job_key where key = j.key);
		home := j.batch;
		is_held := j.held or (j.batch = any(on_hold)) is true
			or (j.needs_hold and not j.is_recorded);
		if j.key = any(locked) then
			verdict := 'later';
		elsif j.is_reserved then
			verdict := 'reserved';
		elsif j.is_superseded then
			verdict := case when not j.has_ended then 'superseded' end;
		elsif j.key = any(canceled) then
			verdict := case when not j.has_ended then 'canceled' end;
		elsif not j.is_recorded then
			previous := latest_revision(j.first_key, j.revision);
			if not try_share_batch(previous.name) or exists (
				select from unnest(jobs) t
				where first_key = j.first_key and revision < j.revision
					and (batch, held) is distinct from (j.batch, j.held)
					and t.key not in (select key from job_key
						where key = any(keys)))
			then
				verdict := 'later';
			elsif hold_of(previous.name) = 'held' then
				home := previous.name;
				is_held := true;
			elsif exists (select from batch where batch = previous.name
				and budget is not null and (previous.is_open or state = 'paused'))
			then
				home := previous.name;
			elsif previous.is_open and not is_held
				and exists (select from paused_batches(array[previous.name]))
			then
				home := previous.name;
			end if;
		end if;
		if not j.is_recorded and (verdict in ('later', 'reserved')) is not true then
			if j.needs_hold and (home is null or hold_of(home) = 'released') then
				home := j.batch;
				if home is null or hold_of(home) = 'released' then
					verdict := 'escapes_hold';
				elsif (select budget from batch where batch = home) is null then
					verdict := 'escapes_budget';
				end if;
			end if;
			if verdict is null and not j.has_ended and j.past_day is not null
				and has_later_job(j.first_key, j.past_day)
			then
				verdict := 'later_day';
			end if;
			verdict := coalesce(refuse_revision(j.first_key, home,
				case when not j.is_of_campaign then j.profile end), verdict);
		end if;
		predecessor := greatest(previous_revision(j.first_key, j.revision),
			j.previous_in_commit);
		verdict := coalesce(verdict, case
			when (home, is_held) is distinct from (j.batch, j.held) then 'moved'
			when j.starts and j.batch = any(paused) then 'paused'
			when predecessor <> j.previous_revision then 'follows' end);
		if verdict is not null then
			return next;
		elsif j.revision > 0 and not j.has_ended then
			revising := revising || jobs[j.ordinality];
			are_rows := are_rows || j.is_expected;
			versions := versions || j.version;
		end if;
	end loop;
	if cardinality(revising) > 0 then
		return query select t.number, t.verdict, null, null::boolean, t.kept, null::bigint
		from texts_to_keep(revising, are_rows, versions) t;
	end if;
end $$;

drop function if exists place_jobs(uuid[], bytea[], bigint[], bigint[], uuid[], text[], boolean[],
	boolean[]);
drop function if exists place_jobs(uuid[], bytea[], bigint[], bigint[], uuid[], text[], boolean[],
	boolean[], bigint[]);

-- For the workers of 0.4.0. The columns that they lack are null, so they get no verdict that they
-- do not know. Those of 0.3.0 pass no @need_holds, and know only the refusal `reserved`.
create or replace function place_jobs(keys uuid[], shas bytea[], numbers bigint[],
	revisions bigint[], first_keys uuid[], batches text[], holds boolean[],
	have_ended boolean[], kept_from bigint[] default null, need_holds boolean[] default null,
	profiles text[] default null)
returns table (number bigint, verdict text, home text, is_held boolean, kept json)
language sql security definer set search_path = draftmill, pg_temp as $$
	select number, case when need_holds is null
			and verdict in ('batch_canceled', 'escapes_hold', 'escapes_budget')
		then 'reserved' else verdict end, home, is_held, kept
	from place_jobs(array(select row(t.*, false, null, null, null, null, null, null)::new_job
		from unnest(keys, shas, numbers, revisions, first_keys, batches, holds, have_ended,
			kept_from, coalesce(need_holds, holds), profiles) t))
$$;

create or replace function on_jobs_stored() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp
set enable_nestloop = off as $$
begin
	delete from expected_job where ctid = any(array(
		select ctid from expected_job e where key = any(array(select key from stored))
			and (key, sha) in (select key, sha from stored)
		for update skip locked));
	return null;
end $$;

create or replace function on_dead_letter() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	update expected_job set dead_letter_no = new.dead_letter_no where ctid = any(array(
		select ctid from expected_job where message_sha = new.value_sha
		for update skip locked));
	return null;
end $$;

-- ---- privileges ----

grant execute on routine place_jobs(new_job[]), place_jobs(uuid[], bytea[], bigint[], bigint[],
	uuid[], text[], boolean[], boolean[], bigint[], boolean[], text[]) to draftmill_worker;
grant execute on routine begin_submission, expect_jobs, update_submission, abandon_submissions
	to draftmill_worker, draftmill_operator;
grant select on v_expected_job, v_batch_wait
	to draftmill_worker, draftmill_operator, draftmill_reader;
