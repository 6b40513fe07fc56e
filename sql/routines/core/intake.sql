-- Decides whether a worker may store a new job, and in which batch.
--
-- A worker computes the first step of a job without asking the database. It assumes the ordinary
-- case: the id is new, and the job belongs in the batch that its message names. The statement that
-- stores the jobs calls place_jobs() to check those assumptions. If they hold, the job gets no
-- verdict and is stored. Otherwise it is left out, and its verdict tells the worker what to do.
--
-- A job is *submitted* if `submit` or a mapped topic has recorded it in expected_job. plan_rows()
-- has then applied the rules in revisions.sql already. Any other job is a *direct message*, and
-- place_message() applies those rules now. An erasure can overtake either kind of job.
--
-- After these verdicts, the worker prepares the job again:
--   sourceless         Set `source` to '', as the id's earlier jobs have it; see campaigns.sql.
--   superseded         End the job at once, because a newer revision exists.
--   canceled           End the job at once, because it was canceled while it was in Kafka.
--   moved              Put the job in the batch `home`, and hold it if `is_held`.
--   paused             Store the job without its first step, because its batch is paused.
--   follows            Name `predecessor` as the previous revision in the job's events.
--   keeps              Reuse the earlier text in `kept`, or write a new one if `kept` is null.
--   follows_rejection  Require a review, because of the earlier rejection described in `kept`.
--   later              Retry, because a row is locked or another revision must be stored first.
--
-- These verdicts refuse the job:
--   invalid_source  Its id is new, and its `default_source` is invalid.
--   erased          Its id was erased, or is about to be.
--   erased_subject  It names a person who was erased after it was sent; see erased_subjects.sql.
--   reserved        This revision was submitted with different content.
--   later_day       Its data is out of date: the id already has a job for a later date.
--   any other       See id_refusal() and batch_refusal() in revisions.sql.
--
-- Besides columns of job_key and `job`, the type new_job has what the worker knows or assumes:
--   starts             The job comes with the first step of its loop.
--   has_ended          That step ends the job as superseded or canceled.
--   kept_no            The job whose text this one starts from, or 0.
--   knows_rejection    The worker has already applied the verdict `follows_rejection`.
--   previous_revision  The revision that its events name as the previous one, or -1.
--   needs_hold         The job must be held, for example because its message or profile says so.
--   past_day           The date `today` in its message, if that date is in the past.
--   is_of_campaign     Its profile sets `campaign`, so it may replace another profile's job.
--   sourceless_key     Only for finding ids that draftmill 0.4.0 stored without a source: the
--                      `first_key` to look for. It equals `first_key` if no search is needed.
--   default_source     Set if the message names no source, so that the profile supplies one. It is
--                      the profile's setting `once_per`, or `invalid` if no source could be made.

-- ---- the facts ----

-- Locks the rows of expected_job that have these @keys, without waiting. Returns the keys that
-- another transaction has locked, for example to correct or withdraw the job.
create or replace function try_lock_expected_jobs(keys uuid[]) returns setof uuid
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	return query
	with locked as (
		select key from expected_job where key = any(keys)
		for update skip locked
	)
	select key from expected_job where key = any(keys)
	except
	select key from locked;
end $$;

-- Compares each of @jobs with the rows that `submit` has recorded in expected_job under the same
-- idempotency key. Jobs without such a row are left out of the result.
--   is_submitted  The job was submitted with this content and this batch.
--   is_reserved   The key is taken by a job with different content, which has yet to arrive.
create or replace function submissions_of(jobs new_job[])
returns table (job_no bigint, is_submitted boolean, differs_from_submission boolean,
	is_reserved boolean, has_submitted_content boolean, submitted_version bytea)
language sql stable as $$
	select job.job_no,
		bool_or(same.content and same.batch),
		bool_or(not (same.content and same.batch)),
		bool_and(not same.content and expected.dead_letter_no is null),
		bool_or(same.content),
		(array_agg(expected.profile_sha))[1]
	from unnest(jobs) job
	join draftmill.expected_job expected using (key)
	cross join lateral (
		select expected.sha = job.sha
				or (expected.meaning_sha = job.meaning_sha) is true as content,
			expected.batch = coalesce(job.batch, '') as batch
	) same
	where expected.key = any(array(select key from unnest(jobs)))
	group by job.job_no
$$;

-- Finds the @jobs that follow a revision among them that is not stored yet and differs in `batch`
-- or `held`. Such a job must wait for that revision, because it may inherit those two values.
create or replace function following_unstored_revisions(jobs new_job[]) returns setof bigint
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return query
	select job_no
	from (
		select job_no, place,
			min(place) filter (where is_unstored) over earlier as first_place,
			max(place) filter (where is_unstored) over earlier as last_place
		from (
			select *, dense_rank() over (order by batch, held) as place,
				(select true from job_key where key = job.key) is null
					as is_unstored
			from unnest(jobs) job
		) placed
		window earlier as (
			partition by first_key order by revision
			range between unbounded preceding and 1 preceding)
	) compared
	where place <> first_place or place <> last_place;
end $$;

-- Finds the @jobs that arrived behind a higher revision among them, and are not superseded yet.
-- Such a job waits for that revision, which supersedes it unless it is refused. The two must agree
-- in `batch` and `held`, because otherwise the higher one waits in order to inherit those values.
create or replace function behind_higher_revisions(jobs new_job[]) returns setof bigint
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return query
	select job_no
	from (
		select job_no, first_key, revision,
			max(revision) over (partition by first_key, batch, held order by job_no)
				as highest
		from unnest(jobs)
	) arrived
	where revision < highest and not exists (select from newer_revisions(first_key, revision));
end $$;

-- Whether all @jobs are plain: they are the first revisions of ids that nobody has submitted,
-- corrected, canceled or erased, and their batches are neither held nor paused. intake_facts() has
-- no row for such a job, and this one test is several times cheaper.
create or replace function are_plain_jobs(jobs new_job[]) returns boolean
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	keys uuid[];
	sourceless_keys uuid[];
	batches text[];
	first_sent_ms bigint;
	has_special_job boolean;
begin
	select array_agg(key), array_agg(sourceless_key) filter (where sourceless_key <> first_key),
		array_agg(distinct batch), min(sent_ms),
		bool_or(revision > 0 or held or needs_hold or default_source = 'invalid')
	into keys, sourceless_keys, batches, first_sent_ms, has_special_job
	from unnest(jobs);
	if has_special_job then
		return false;
	end if;
	return not exists (
		select from expected_job where key = any(keys)
		union all
		select from expected_job where first_key = any(keys) and revision > 0
		union all
		select from job_key where key = any(sourceless_keys)
		union all
		select from job_key where first_key = any(keys || sourceless_keys) and revision > 0
		union all
		select from cancellation where key = any(keys)
		union all
		select from paused_batches(batches)
		union all
		select from unnest(batches) batch where hold_of(batch) = 'held'
		union all
		select where first_sent_ms < last_erasure_ms());
end $$;

-- Gathers the facts that place_jobs() needs about new @jobs, in one pass. Jobs that can simply be
-- stored as they are get no result row. A new reason for a row must also go into are_plain_jobs().
--   n                   The job's position in @jobs.
--   previous_in_commit  If @jobs also has earlier revisions of the job's id, the highest of them.
--   follows_unstored    See following_unstored_revisions().
--   placement           Equal for the revisions of an id that place_message() would treat alike.
create or replace function intake_facts(jobs new_job[])
returns table (n bigint, is_sourceless boolean, is_locked boolean, is_canceled boolean,
	is_superseded boolean, batch_is_held boolean, batch_is_paused boolean,
	previous_in_commit bigint, follows_unstored boolean, placement text, is_submitted boolean,
	is_reserved boolean, has_submitted_content boolean, submitted_version bytea,
	has_erased_subject boolean)
language plpgsql set search_path = draftmill, pg_temp set enable_nestloop = off as $$
#variable_conflict use_column
declare
	keys constant uuid[] := array(select key from unnest(jobs));
	sourceless constant bigint[] := array(select keeping_empty_source(jobs));
	batches constant text[] := array(select distinct batch from unnest(jobs));
	paused constant text[] := array(select * from paused_batches(batches));
	on_hold constant text[] := array(
		select batch from unnest(jobs)
		group by batch
		having coalesce(hold_of(batch) = 'held', bool_or(held)));
	released constant text[] := array(
		select batch from batch
		where batch = any(batches) and hold = 'released');
	locked constant uuid[] := array(select try_lock_expected_jobs(keys));
	canceled constant uuid[] := array(
		select key from cancellation where key = any(keys));
	following constant bigint[] := array(
		select following_unstored_revisions(jobs)
		where exists (select from unnest(jobs) where revision > 0));
	erasure_ms constant numeric := last_erasure_ms();
begin
	return query
	with arriving as materialized (
		select *,
			job_no = any(sourceless) as is_sourceless,
			key = any(locked) as is_locked,
			key = any(canceled) as is_canceled,
			exists (select from newer_revisions(first_key, revision))
				as is_superseded,
			(batch = any(on_hold)) is true as batch_is_held,
			(batch = any(paused)) is true as batch_is_paused,
			case when sent_ms < erasure_ms
				then names_erased_person(data_subject, address_words, sent_ms)
			end as has_erased_subject,
			max(revision) over earlier as previous_in_commit
		from unnest(jobs) with ordinality
		window earlier as (
			partition by first_key order by revision
			range between unbounded preceding and 1 preceding)
	)
	select ordinality, is_sourceless, is_locked, is_canceled,
		is_superseded, batch_is_held, batch_is_paused,
		previous_in_commit, job_no = any(following),
		row(first_key, batch, held, needs_hold, profile, is_of_campaign, past_day,
			has_ended, is_superseded or is_canceled)::text,
		is_submitted is true, is_reserved, has_submitted_content, submitted_version,
		has_erased_subject
	from arriving
	left join submissions_of(jobs) using (job_no)
	where revision > 0
		or has_erased_subject
		or is_sourceless
		or default_source = 'invalid'
		or is_locked
		or is_canceled
		or is_superseded
		or differs_from_submission
		or (starts and batch_is_paused)
		or (not held and (needs_hold or batch_is_held))
		or (needs_hold and batch = any(released))
	order by first_key, revision;
end $$;

-- Takes a shared lock on an id's newest job, so that storing a new revision cannot race with a
-- review decision. Returns false if another transaction has locked that job.
create or replace function try_share_newest_job(identity uuid) returns boolean
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	newest_no constant bigint := (select job_no from newest_job(identity));
begin
	perform from job where job_no = newest_no for key share skip locked;
	return found or not exists (select from job where job_no = newest_no);
end $$;

-- ---- the rules ----

-- Returns the verdict `erased`, `erased_subject` or `later` if an erasure keeps @job from being
-- stored. Otherwise it returns null, and any erasure of its id will wait for it and include it.
-- Its later revisions are still on their way, and erase_jobs() may have to wait for them.
create or replace function refuse_erased_job(job new_job, has_erased_subject boolean) returns text
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	if delay_erasure(array[job.first_key], may_wait => false) <> '{}' then
		return 'later';
	end if;
	if exists (
		select from relevant_jobs(job.first_key) stored
		where round = 0 and (sha is null
			or (select true from v_barring_request where job_no = stored.job_no)))
	then
		perform stop_expecting(array[job.first_key], job.revision);
		return 'erased';
	elsif has_erased_subject then
		perform drop_expected_jobs(array[job.key]);
		return 'erased_subject';
	end if;
	return null;
end $$;

-- Chooses the batch for a job that was produced directly to Kafka. It applies the same rules as
-- `submit`, so that such a job cannot bypass a hold, a budget or a pause.
--   @is_obsolete  The job was superseded or canceled, and will not run.
--   verdict       Why the job cannot be stored now, or null if it can.
--   home          The batch that the job belongs in.
--   is_held       Whether the job's output must be held.
create or replace function place_message(job new_job, is_obsolete boolean,
	out verdict text, out home text, inout is_held boolean)
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	previous record;
	existing record;
	was_held boolean;
	lacks_hold boolean := false;
	lacks_budget boolean := false;
begin
	home := job.batch;

	-- A new revision may have to stay in the batch of the previous one.
	if not is_obsolete then
		previous := latest_revision(job.first_key, job.revision);
		if not try_share_batch(previous.name) then
			verdict := 'later';
			return;
		end if;
		was_held := (hold_of(previous.name) = 'held') is true;
		is_held := is_held or was_held;
		home := revision_batch(job.batch, previous.name,
			leaves_hold => was_held,
			leaves_budget => exists (
				select from batch
				where batch = previous.name
					and budget is not null
					and (previous.is_open or state = 'paused')),
			leaves_pause => previous.is_open and not is_held and exists (
				select from paused_batches(array[previous.name])));
	end if;

	-- The job must be held, which is impossible if the batch chosen above is already released.
	-- In that case, try the batch that the job's Kafka message names.
	if job.needs_hold and (home is null or hold_of(home) = 'released') then
		home := job.batch;
		lacks_hold := home is null or hold_of(home) = 'released';
		lacks_budget := (select budget from batch where batch = home) is null;
	end if;

	if not try_share_newest_job(job.first_key) then
		verdict := 'later';
		return;
	end if;

	-- Find the latest revision, which could block this job. Another profile may not replace a
	-- pending job, and an expired job gets the same protection.
	select profile, case state when 'expired' then 'pending' else state end as state
	into existing
	from revisions_of(array[job.first_key], skips_history => true) known
	where known.state is not null
	order by revision desc
	limit 1;

	verdict := coalesce(
		id_refusal(existing.state, existing.profile,
			new_profile => case when not job.is_of_campaign then job.profile end),
		batch_refusal(
			is_canceled => existing.state is not null
				and (select state from batch where batch = home) = 'canceled',
			escapes_hold => lacks_hold,
			escapes_budget => lacks_budget));

	if verdict is null
		and not (is_obsolete or job.has_ended)
		and has_later_job(job.first_key, job.past_day)
	then
		verdict := 'later_day';
	end if;
end $$;

-- Returns the verdicts of place_jobs(). For each job, the first rule that applies wins.
create or replace function intake_verdicts(jobs new_job[])
returns table (number bigint, verdict text, home text, is_held boolean, kept json,
	predecessor bigint)
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	facts record;
	job new_job;
	is_obsolete boolean;
	placed record;
	last_placement text;
	revised new_job[] := '{}';
	are_rows boolean[] := '{}';
	versions bytea[] := '{}';
begin
	for facts in select * from intake_facts(jobs) where not (select are_plain_jobs(jobs)) loop
		job := jobs[facts.n];
		number := job.job_no;
		home := job.batch;
		is_held := job.held or facts.batch_is_held
			or (job.needs_hold and not facts.is_submitted);
		is_obsolete := facts.is_superseded or facts.is_canceled;

		-- 1. The job must have the right source, an unused idempotency key and an id that
		-- was not erased. Duplicates are not reported, because the caller detects them.
		verdict := case
			when facts.is_sourceless then 'sourceless'
			when job.default_source = 'invalid' then 'invalid_source'
			when exists (select from job_key where key = job.key) then 'duplicate'
			when facts.is_locked then 'later'
			when facts.is_reserved then 'reserved'
			when job.revision > 0 or facts.is_superseded or facts.has_erased_subject
				then refuse_erased_job(job, facts.has_erased_subject)
		end;
		continue when verdict = 'duplicate';

		-- 2. A job produced directly to Kafka must pass the same rules as in `submit`.
		if verdict is null and not facts.is_submitted then
			if facts.follows_unstored and not is_obsolete then
				verdict := 'later';
			else
				if facts.placement is distinct from last_placement then
					placed := place_message(job, is_obsolete, is_held);
					last_placement := facts.placement;
				end if;
				verdict := placed.verdict;
				home := placed.home;
				is_held := placed.is_held;
			end if;
		end if;

		-- 3. The worker prepared the job without asking the database. Tell the worker if it
		-- has missed something, such as a cancellation or a paused batch.
		predecessor := greatest(facts.previous_in_commit,
			previous_revision(job.first_key, job.revision));
		verdict := coalesce(verdict, case
			when facts.is_superseded and not job.has_ended then 'superseded'
			when facts.is_canceled and not job.has_ended then 'canceled'
			when (home, is_held) is distinct from (job.batch, job.held) then 'moved'
			when facts.batch_is_paused and job.starts then 'paused'
			when predecessor <> job.previous_revision then 'follows'
		end);

		if verdict is not null then
			return next;
		elsif job.revision > 0 and not job.has_ended then
			revised := revised || job;
			are_rows := are_rows || facts.has_submitted_content;
			versions := versions || facts.submitted_version;
		end if;
	end loop;

	-- 4. A new revision may have to start from the text of an earlier one.
	if cardinality(revised) > 0 then
		return query
		select t.number, t.verdict, null, null::boolean, t.kept, null::bigint
		from texts_to_keep(revised, are_rows, versions) t;
	end if;
end $$;

-- Checks the new @jobs of a worker's commit, and returns a verdict for each job that must not be
-- stored as it is. The head of this file lists the verdicts.
create or replace function place_jobs(jobs new_job[])
returns table (number bigint, verdict text, home text, is_held boolean, kept json,
	predecessor bigint)
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	waiting constant bigint[] := array(
		select behind_higher_revisions(jobs)
		where exists (select from unnest(jobs) where revision > 0));
begin
	-- The other jobs are placed as if the waiting ones had not arrived yet.
	if waiting <> '{}' then
		return query
		select unnest(waiting), 'later', null, null::boolean, null::json, null::bigint;
		jobs := array(select j from unnest(jobs) j where j.job_no <> all(waiting));
	end if;
	return query select * from intake_verdicts(jobs);
end $$;

-- ---- duplicates that ask for their result ----

-- Queues the latest result event of job @number's last round again, so that a worker takes it over
-- and publishes it. The queue row makes that survive a crash, and makes an erasure, a release or a
-- withdrawal's event wait for it. Returns false if the caller must try again later.
create or replace function resend_result(number bigint) returns boolean
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	last_no constant bigint := last_round(number);
	latest text;
	queued queue;
begin
	perform from job where job_no = last_no for key share skip locked;
	if not found then -- The job is locked, or `prune` has dropped its month.
		return not exists (select from job where job_no = last_no);
	elsif last_round(last_no) <> last_no then
		return false;
	end if;

	-- An output that was taken back must not go out again while its `withdrawn` event is due.
	select kind into latest
	from outbox, array_position('{outcome, reviewed, released, withdrawn}', kind) as place
	where job_no = last_no and place is not null
		and (kind = 'withdrawn'
			or not exists (select from withdrawal where job_no = last_no)
			or not exists (select from release where job_no = last_no))
	order by place desc limit 1;
	if latest is null or review_blocker(last_no) = 'erased' then
		return true;
	end if;

	-- A worker that has the event may have published it already, before the caller listened.
	select * into queued from queue where job_no = last_no and kind = latest;
	if found then
		return queued.worker_id is null;
	end if;
	insert into queue (job_no, kind) values (last_no, latest) on conflict do nothing;
	return true;
end $$;

-- ---- privileges ----

grant execute on routine place_jobs(new_job[]), resend_result to draftmill_worker;
