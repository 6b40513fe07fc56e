-- Decides whether a worker may store a new job, and in which batch.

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

-- ---- privileges ----

grant execute on routine place_jobs(new_job[]), place_jobs(uuid[], bytea[], bigint[], bigint[],
	uuid[], text[], boolean[], boolean[], bigint[], boolean[], text[]) to draftmill_worker;
