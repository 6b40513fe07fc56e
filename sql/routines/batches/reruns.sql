-- Reruns replace the unreleased jobs of a batch with their next revisions.
--
-- request_rerun() only records the request. The command, the web UI or a worker then calls
-- rerun_advance() in C, which processes the next chunk of jobs in one short transaction:
--
--   begin_rerun_chunk()  locks the batch and its next jobs
--   rerun_targets()      reads those jobs and their texts, from which C plans the new revisions
--   rerun_jobs()         stores them; they never pass through Kafka
--   end_rerun_chunk()    stores the progress
--
-- The batch's lock blocks releases, submissions, other chunks and other revisions of its jobs until
-- the commit. A person's edit of a single text also uses rerun_jobs().
--
-- The batch is unlocked between chunks. These rules ensure that no text escapes the rerun:
--   * release_batch() refuses the batch, and workers do not resume its parked jobs.
--   * A job without a hold is not released until the rerun has seen it; see held_back_by_rerun().
--   * A job is still replaced if it starts, or a reviewer decides on it, during the rerun.
--   * If a person edits a text during the rerun, the edited revision is rerun too, because it
--     still has the old profile version.
--
-- A rerun whose `batch` is empty takes the open reviews with one stop reason instead. Each of its
-- chunks has jobs of one batch, or jobs without a batch. It leaves a job alone once a reviewer has
-- decided on it, so it needs none of those rules.
--
-- A rerun with a `source` takes its released outputs, under `once_per: change`. Only those that the
-- profile would change get a new revision, in a batch of their own. A chunk locks its ids as an
-- erasure does, so a changed row comes either before it or after it, and wins in both cases.
--
-- Functions that read only the next few jobs disable bitmap scans, which would fetch the
-- whole batch.

-- ---- replacing jobs ----

-- Locks the batch, and returns the first of 4096 new job numbers.
create or replace function lock_for_rerun(name text) returns bigint
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	perform require_read_committed();
	if (lock_batch(name)).state = 'canceled' then
		raise exception 'batch % is canceled; submit its rows under another name', name
			using constraint = 'rerun_of_canceled_batch';
	end if;
	return allocate_job_numbers();
end $$;

-- Locks all rounds of these jobs, so that none is decided, ended or erased until commit. The caller
-- must hold the lock of their batch, if they have one.
create or replace function lock_rounds(numbers bigint[]) returns void
language plpgsql set search_path = draftmill, pg_temp set enable_hashjoin = off as $$
declare
	locked bigint[] := '{}';
	wanted bigint[];
begin
	perform require_read_committed();
	loop -- until no round was added while it waited
		wanted := array(select * from rounds_of(numbers) except select unnest(locked));
		exit when wanted = '{}';
		perform from job where job_no = any(wanted) order by job_no for update;
		locked := locked || wanted;
	end loop;
end $$;

-- Returns the last round of job @number, or no row if that round is no longer pending.
--   last_no  the round's job_no
--   place    `held`, `review`, or `waiting` if it has not finished running
--   blocker  the reason why it can never be released, if there is one
create or replace function pending_round(number bigint)
returns table (last_no bigint, place text, blocker text) language sql stable as $$
	select last_no, place,
		(select blocker from draftmill.v_review_blocker where job_no = last_no)
	from (select case count(*) when 1 then number else draftmill.last_round(number) end
		from draftmill.rounds_of(array[number])) l (last_no), lateral (
		select 'held' from draftmill.output_queue where job_no = last_no
			and (select true from draftmill.release where job_no = last_no) is null
		union all select 'review' from draftmill.open_review where job_no = last_no
		union all select 'waiting' from draftmill.queue
			where job_no = last_no and kind = 'run'
		limit 1) p (place)
$$;

-- For each job, returns JSON with what its next revision inherits: the text to reuse, or else an
-- earlier rejection that forces a review. Jobs with neither are left out.
create or replace function texts_to_revise(numbers bigint[], known_versions bytea[] default '{}')
returns table (number bigint, text json)
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return query with sources as materialized (
		select jobs[n] as job_no, source_no
		from (select array_agg(job_no) as jobs, array_agg(first_key) as identities,
				array_agg(revision + 1) as revisions
			from job_key where job_no = any(numbers)) k,
			text_sources(identities, revisions))
	select job_no, t.text from sources
	join current_texts(array(select source_no from sources), known_versions) t
		on t.number = source_no
	union all
	select job_no, rejection
	from (select job_no, first_key, revision from job_key
			where job_no = any(array(select unnest(numbers)
				except select job_no from sources)) offset 0) k,
		rejection_to_keep(first_key, revision) as rejection
	where revision > 0 and rejection is not null;
end $$;

-- Returns the text of job @number for a person to edit. Only a job that is held or awaiting a
-- reviewer's decision can be edited, so any other job returns no row. If @locks is true, the job
-- and its batch stay locked until commit.
create or replace function pending_text(number bigint, locks boolean)
returns table (first_no bigint, is_held boolean, text json)
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	name constant text := (select batch from job where job_no = number);
begin
	if name is null then
		return;
	elsif locks then
		perform lock_batch(name), lock_rounds(array[number]);
	end if;
	text := (select t.text from texts_to_revise(array[number]) t);
	first_no := first_round(number);
	is_held := exists (select from v_held_output where job_no = number and blocker is null
		and hold_of(batch) = 'held' and not has_lost_commits(batch));
	if text ->> 'from_no' = number::text and (is_held or review_blocker(number) is null
		and exists (select from v_review where job_no = number))
	then -- an edit may contain an outdated value, so its checks need the earlier revisions
		text := text::jsonb
			|| jsonb_build_object('earlier_jobs', revisions_to_load(number));
		return next;
	end if;
end $$;

-- Raises an error unless each of @jobs is a valid next revision, in batch @name, of the
-- corresponding job in @numbers. Operators can call rerun_jobs() directly, and must not be able to
-- forge an approval or to bypass a hold. The caller checks the revision if they @are_released.
create or replace function require_next_revisions(name text, numbers bigint[], jobs job[],
	are_released boolean default false)
returns void language plpgsql set search_path = draftmill, pg_temp as $$
declare
	is_on_hold constant boolean := hold_of(name) = 'held';
	wrong record;
begin
	select numbers[ordinality] as number into wrong
	from unnest(jobs) with ordinality j
	left join lateral (select * from job
		where job_no = numbers[ordinality] and round = 0 offset 0) old on true,
	json_to_record(coalesce(j.kept, '{}')::json) k (cause text, actor text, login text,
		approval_no bigint, approved_by text, approved_login text),
	lateral (select k.cause in ('edit', 'replace', 'review')) c (is_by_person)
	where (j.source, j.id, j.round, j.batch, j.profile)
			is distinct from (old.source, old.id, 0::smallint, name, old.profile)
		or (not are_released
			and (j.revision - 1, j.batch) is distinct from (old.revision, old.batch))
		or (is_on_hold and not j.held) or (name is null and j.held)
		or (is_by_person and (is_name(k.actor) and k.login = session_user) is not true)
		or (k.approval_no = j.job_no and (is_by_person
			and (k.approved_by, k.approved_login) = (k.actor, session_user::text))
				is not true)
		or num_nonnulls(j.parent_no, j.baseline_no) > 0 or is_erased(j.salt)
		or (select p.name from profile p where p.profile_sha = j.profile_sha)
			is distinct from j.profile
	limit 1;
	if found or cardinality(numbers) <> cardinality(jobs) then
		raise exception 'this is not the next revision of job %', wrong.number
			using hint = 'use `draftmill rerun`';
	end if;
end $$;

-- Stores and queues @jobs, which are new revisions of the jobs @numbers.
create or replace function store_revisions(numbers bigint[], jobs job[], content_shas bytea[],
	ranks int[], meanings bytea[]) returns void
language plpgsql set search_path = draftmill, pg_temp set enable_hashjoin = off as $$
begin
	insert into job_key (key, sha, job_no, data_subject, is_content_id, revision, first_key,
		meaning_sha)
	select delivery_key(j.source, j.id, j.revision), content_shas[ordinality], j.job_no,
		j.data_subject, is_content_id, j.revision, first_key, meanings[ordinality]
	from unnest(jobs) with ordinality j, lateral (select is_content_id, first_key from job_key
		where job_no = numbers[ordinality] offset 0) old;
	insert into job select * from unnest(jobs);
	insert into queue (job_no, kind, parked_for, parked_batch, parked_name, parked_variant,
		parked_rank, parked_until, not_after, job_batch)
	select job_no, 'run', 'turn', coalesce(batch, ''), '', 0, ranks[ordinality], now(),
		not_after, batch
	from unnest(jobs) with ordinality;
end $$;

-- Replaces the jobs @numbers, all from one batch or none, with their next revisions (@jobs), and
-- queues the new jobs. An old job and its replacement can never both be released.
--
-- Raises an error if an old job is no longer pending, or if its release may already be under way.
-- Callers should therefore lock the old jobs before reading their texts.
create or replace function rerun_jobs(numbers bigint[], jobs job[], content_shas bytea[],
	ranks int[], built_for int default null, meanings bytea[] default null) returns void
language plpgsql security definer set search_path = draftmill, pg_temp
set enable_hashjoin = off as $$
declare
	name constant text := (jobs[1]).batch;
	why constant text := case when (jobs[1]).kept::json ->> 'cause'
		in ('edit', 'replace', 'review') then 'superseded' else 'rerun' end;
	pending record;
begin
	perform require_schema(built_for);
	perform lock_batch(name) where name is not null;
	perform limit_idle_time(), lock_rounds(numbers);
	perform require_next_revisions(name, numbers, jobs);
	select count(*) as n, array_agg(last_no) filter (where place = 'review') as reviews,
		array_agg(last_no) filter (where place = 'held') as held into pending
	from unnest(numbers) number, pending_round(number)
	where coalesce(blocker, 'expired') = 'expired';
	if pending.n <> cardinality(numbers) or pending.held is not null
		and (hold_of(name) = 'released' or has_lost_commits(name))
	then
		raise object_in_use using message = 'a job is no longer pending';
	end if;

	-- Close the old jobs' reviews and withdraw their held outputs. An old job that is still
	-- running needs no action, because the newer revision blocks its release.
	perform close_review(number, why) from unnest(pending.reviews) number;
	with ended as (
		delete from output_queue q where job_no = any(pending.held)
			and (select true from withdrawal w where w.job_no = q.job_no) is null
		returning job_no, profile, day)
	insert into withdrawal (job_no, reason, actor, profile, day)
	select job_no, why, 'draftmill', profile, day from ended;
	perform store_revisions(numbers, jobs, content_shas, ranks, meanings);
end $$;

-- ---- what a rerun replaces ----

-- The jobs of batch @name that are held, in review or unfinished, with their profiles. They are
-- found through the queue tables, so the batch's other jobs are never read.
create or replace function queued_jobs(name text) returns table (number bigint, profile_name text)
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return query select job_no, profile from output_queue where batch = name
	union all
	select job_no, profile from open_review where batch = name and state <> 'closing'
	union all
	select job_no, profile from (select job_no from queue where job_batch = name
			union all select job_no from queue
			where parked_for is null and kind = 'run') q,
		lateral (select batch, profile from job where job_no = q.job_no offset 0) j
	where batch = name;
end $$;

-- Whether only a rerun that names batch @name may touch it: it has or had a hold, is paused, or is
-- being rerun. In each case, a person means to decide what the batch sends, and when.
create or replace function needs_own_rerun(name text) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return coalesce(name, '') <> '' and (hold_of(name) is not null
		or exists (select from paused_batches(array[name]))
		or exists (select from rerun_progress where batch = name and ended is null));
end $$;

-- Whether a person has edited the text of job @j, a first round, after the time @since.
create or replace function was_edited_after(j job, since timestamptz) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return (j.at > since and j.kept::json ->> 'cause' in ('edit', 'replace'))
		or exists (
			select from rounds_of(array[j.job_no]) as round_no
			cross join final_text(round_no)
			where (decided).verdict = 'edit' and (decided).at > since offset 0);
end $$;

-- Returns those of the jobs @numbers (first rounds only) that rerun @r applies to, with:
--   text          The text to reuse, from texts_to_revise().
--   version       The JSON of the job's profile. Each profile version is returned only once.
--   has_new_edit  The rerun is from scratch, and a person edited the text after it was requested.
--   state         `held`, `review` or `waiting` if the job can be replaced now.
--
-- A job with `is_first_review` is rerun even if its profile is unchanged. That also goes for a
-- later round that a failed call has cut short.
--
-- A job that cannot be replaced now has one of these states:
--   started   It was already under way when the rerun was requested.
--   decided   A reviewer decided before the rerun was requested, and can still undo that.
--   deferred  A reviewer decided during the rerun. The rerun retries the job after the undo
--             period, so that the decision is not lost.
create or replace function rerun_targets(r rerun, numbers bigint[])
returns table (old job, state text, is_first_review boolean, has_new_edit boolean, version text,
	text json)
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
declare
	since constant timestamptz := coalesce(r.since, now());
	is_batch_held constant boolean := hold_of(r.batch) is not distinct from 'held';
begin
	return query
	with facts as (
		select number, last_no, place, stored.*,
			last_no <> number as is_later_round,
			decision.at as decided_at,
			decision.verdict
		from unnest(numbers) as number
		cross join pending_round(number)
		cross join lateral (
			select job as old, profile_sha as version_sha,
				is_batch_held and held as is_on_hold
			from job where job_no = number and r.batch in (batch, '') offset 0
		) stored
		left join lateral (
			select at, verdict from current_decision(last_no)
			where place = 'review' offset 0
		) decision on true
		where blocker is null
	),
	-- The first rule that matches decides. A null state leaves the job out of the rerun.
	examined as materialized (
		select old, number, version_sha,
			place = 'review' and decided_at is null
				and (not is_later_round or last_error(last_no) is not null)
				as is_first_review,
			case
			when r.batch = '' and (place <> 'review' or decided_at is not null)
				then null
			when place = 'held' then
				case when is_on_hold and r.reason is null then 'held' end
			when is_later_round and not is_on_hold and r.cause = 'from_scratch'
				then null
			when place = 'waiting' then case
				when is_later_round and r.reason is not null then null
				when r.includes_started then 'waiting'
				when is_later_round and since >= (
					select at from job where job_no = last_no)
					then 'started'
				when not is_later_round and since >= (
					select min(at) from step
					where job_no = number and input = 'responded')
					then 'started'
				else 'waiting' end
			-- All remaining jobs are in review.
			when r.reason <> (select stop_reason from open_review
				where job_no = last_no) then null
			when decided_at is null then 'review'
			when decided_at <= since then case when is_on_hold then 'decided' end
			when is_on_hold or verdict in ('reject', 'revise') then 'deferred'
			else 'review'
			end as state
		from facts
	),
	texts as materialized (
		select * from texts_to_revise(
			array(select number from examined
				where state in ('held', 'review', 'waiting')),
			array(select distinct version_sha from examined where state is not null))
	)
	select old, state, is_first_review,
		r.cause = 'from_scratch' and was_edited_after(old, r.at) as has_new_edit,
		case when number = min(number) over (partition by version_sha)
			then (select body from profile where profile_sha = version_sha) end,
		with_withdrawal(texts.text, delivery_key((old).source, (old).id, 0),
			(old).revision + 1)
	from examined left join texts using (number)
	where state is not null
	order by number;
end $$;

-- Sums the model calls of the finished jobs @numbers, from which src/io/config/estimate.c takes its
-- rates. The jobs that brought their draft are summed separately.
create or replace function sum_calls(numbers bigint[]) returns json
language sql stable security definer set search_path = draftmill, pg_temp
set enable_bitmapscan = off as $$
	with jobs as materialized (
		select job_no,
			case when has_initial_draft then 'supplied' else 'written' end as kind,
			(select n_bytes from draft where job_no = n and draft_no = 0) as n_bytes
		from unnest(numbers) n, lateral (select * from job where job_no = n offset 0) j),
	calls as (
		select kind, role, json_build_object('n', count(*), 'in', sum(s.input_tokens),
			'cached', sum(s.cached_tokens), 'out', sum(s.output_tokens)) as sums
		from jobs j, lateral (select * from step where job_no = j.job_no offset 0) s
		where role <> 'tool' and s.input_tokens is not null and s.output_tokens is not null
		group by kind, role)
	select json_object_agg(kind, json_build_object('jobs', n_jobs, 'draft_bytes', n_bytes,
		'roles', (select json_object_agg(role, sums) from calls c where c.kind = k.kind)))
	from (select kind, count(*) as n_jobs, sum(n_bytes) as n_bytes from jobs group by kind) k
$$;

-- The sum_calls() of the first jobs of batch @name that a model has worked on.
create or replace function usual_calls(name text) returns json
language sql stable security definer set search_path = draftmill, pg_temp
set enable_bitmapscan = off as $$
	select sum_calls(array(select j.job_no
		-- With `=` instead of `between`, the planner may scan all jobs.
		from (select job_no, round from job where batch between name and name
				order by batch, job_no limit 2000) j,
			lateral (select * from outcome where job_no = j.job_no offset 0) o
		where j.round = 0 and o.outcome <> 'failed' and o.cost_micro_usd > 0))
$$;

-- ---- released outputs ----

-- Whether job @number has the current output of its id, which is no email, and still has its text.
create or replace function is_live_output(number bigint) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return exists (select from v_latest_release
		where job_no = number and not is_withdrawn
			and (select not is_erased(salt) from job where job_no = number)
			and (select true from email where job_no = number) is null);
end $$;

-- Returns the number for the next revision after the released job @number. That is null if newer
-- data or a newer job has overtaken it, because a repair would then bring back old data.
create or replace function revision_after_output(number bigint) returns bigint
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	own constant job_key := (select k from job_key k where job_no = number);
begin
	return (select max(revision) + 1 from revisions_of(array[own.first_key], true)
		having every(revision <> own.revision or state = 'released')
			and every(revision <= own.revision or state is null)
			and (output_freshness(number)).row_state = 'unchanged');
end $$;

-- Keeps the outputs of the released jobs @numbers from being withdrawn, and their ids from getting
-- a new revision; see delay_erasure().
create or replace function lock_outputs(numbers bigint[]) returns void
language plpgsql set search_path = draftmill, pg_temp set enable_hashjoin = off as $$
begin
	perform lock_rounds(numbers);
	perform from job_key where key = any(array(
		select stored.key
		from (select first_key from job_key where job_no = any(numbers) offset 0) own,
			lateral (select key from jobs_of_id(first_key) offset 0) stored))
	order by job_no for update;
end $$;

-- Like rerun_targets(), for the released jobs @numbers, which are first rounds. `state` is
-- `released`, or `outdated` if there is no `next_revision`.
create or replace function output_targets(numbers bigint[])
returns table (old job, state text, version text, text json, next_revision bigint)
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
begin
	return query
	with outputs as materialized (
		select number, last_no, stored.*, revision_after_output(last_no) as next_revision
		from unnest(numbers) as number, last_round(number) as last_no, lateral (
			select job as old, profile_sha as version_sha
			from job where job_no = number offset 0) stored
		where is_live_output(last_no)
	)
	select old, case when next_revision is null then 'outdated' else 'released' end,
		case when outputs.number = min(outputs.number) over (partition by version_sha)
			then (select body from profile where profile_sha = version_sha) end,
		texts.text, next_revision
	from outputs
	left join current_texts(array(select last_no from outputs where next_revision is not null),
		array(select distinct version_sha from outputs)) texts on texts.number = last_no
	order by outputs.number;
end $$;

-- Like rerun_jobs(), for the released jobs @numbers. Their outputs stay current for now.
create or replace function rerun_outputs(numbers bigint[], jobs job[], content_shas bytea[],
	ranks int[], built_for int, meanings bytea[]) returns void
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	name constant text := (jobs[1]).batch;
begin
	perform require_schema(built_for), lock_batch(name), lock_outputs(numbers);
	perform require_next_revisions(name, numbers, jobs, are_released => true);
	if exists (select from unnest(jobs) with ordinality j,
			last_round(numbers[ordinality]) as last_no
		where (is_live_output(last_no) and j.revision = revision_after_output(last_no)
			and j.kept::json ->> 'cause' = 'rerun'
			and (select body::json ->> 'once_per' = 'change' from profile
				where profile_sha = j.profile_sha)) is not true)
	then
		raise object_in_use using message = 'an output is no longer current';
	end if;
	perform store_revisions(numbers, jobs, content_shas, ranks, meanings);
end $$;

-- Creates the batch for a rerun of the source @of_source, and returns its name. It ends an
-- unfinished rerun of that source, whose new jobs go on.
create or replace function open_output_batch(of_source text, holds boolean, budget bigint,
	actor text) returns text
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	name text;
	n int := 0;
begin
	for name in select p.batch from rerun_progress p
		where ended is null
			and (select source from rerun where rerun_no = p.rerun_no) = of_source
	loop
		perform lock_batch(name);
		update rerun_progress set ended = 'superseded' where batch = name and ended is null;
	end loop;
	loop
		n := n + 1;
		name := clean_batch_name(ltrim(regexp_replace(
			left(of_source, 200) || '-rerun-' || n, '\W+', '-', 'g'), '-'));
		continue when exists (select from job where batch = name);
		insert into batch (batch) values (name) on conflict do nothing;
		exit when found;
	end loop;
	perform change_batch(name, null, budget, actor) where budget is not null;
	perform hold_batch(name, actor) where holds;
	return name;
end $$;

-- ---- the request and its chunks ----

-- Records the rerun request @r for a batch with @n_jobs pending jobs, and returns its rerun_no. The
-- profile versions that @r names must already be stored. If the batch has an unfinished rerun, the
-- new one replaces it and starts over. Workers leave the new rerun alone for three seconds, so that
-- the caller can process it instead.
create or replace function request_rerun(r rerun, n_jobs bigint, built_for int default null)
returns bigint language plpgsql security definer set search_path = draftmill, pg_temp
set enable_bitmapscan = off as $$
declare
	calls constant json := usual_calls(r.batch);
	earlier rerun;
	newest_no bigint;
begin
	r.actor := coalesce(r.actor, session_user);
	perform require_schema(built_for), require_name_and_note(r.actor, null);
	if r.batch = '' then
		perform require_read_committed(), limit_idle_time();
		newest_no := (select max(job_no) from open_review);
	else
		perform lock_for_rerun(r.batch);
		newest_no := case when r.source is not null then (select max(job_no) from release)
			else (select job_no from job where batch between r.batch and r.batch
				order by batch desc, job_no desc limit 1) end;
	end if;
	select * into earlier from rerun where rerun_no = (
		select rerun_no from rerun_progress where batch = r.batch and ended is null);
	if earlier.source is not null then
		raise object_in_use using constraint = 'rerun_unfinished',
			message = 'the rerun that fills this batch has not ended; wait for it';
	elsif found and r.reason is not null and r.reason is distinct from earlier.reason then
		raise object_in_use using message = case r.batch
			when '' then format('the rerun for %s has not ended; wait for it',
				earlier.reason)
			else 'another rerun of this batch has not ended; '
				'wait for it, or omit --reason' end;
	end if;
	update rerun_progress set ended = 'superseded' where rerun_no = earlier.rerun_no;
	insert into rerun (batch, cause, reason, includes_started, versions, since, actor, source)
	values (r.batch, r.cause, r.reason, r.includes_started or earlier.includes_started is true,
		r.versions, coalesce(earlier.since, clock_timestamp()), r.actor, r.source)
	returning rerun_no into r.rerun_no;
	insert into rerun_progress (rerun_no, batch, shas, last_no, n_jobs, usual_calls, due_at)
	values (r.rerun_no, r.batch,
		array(select decode(v ->> 'sha', 'hex')
			from json_array_elements(r.versions::json) v),
		coalesce(newest_no, 0), n_jobs, calls, clock_timestamp() + '3 seconds')
	on conflict do nothing;
	if not found then -- without a batch, no lock keeps two requests apart
		raise object_in_use using message = 'another rerun has just begun; wait for it';
	end if;
	return r.rerun_no;
end $$;

-- Whether rerun @p must examine job @number (a first round). It examines all jobs that existed when
-- it was requested. It also examines revisions that people have made since, such as edits, if they
-- still use an old profile @version.
create or replace function rerun_covers(p rerun_progress, number bigint, version bytea, kept text)
returns boolean language sql immutable
return case when number <= p.last_no then true when version = any(p.shas) then false
	else coalesce(kept::json ->> 'cause' in ('edit', 'replace', 'review'), false) end;

-- The maximum number of jobs in the next chunk. It is halved after each failed attempt.
create or replace function rerun_chunk_size(p rerun_progress) returns int language sql immutable
return 200 >> least(greatest(p.n_tries - 1, 0), 7);

-- The next @n_max reviews for rerun @p, which names no batch. Its own jobs are newer than last_no,
-- so one that fails again is not rerun again.
create or replace function next_reviews_to_rerun(p rerun_progress, n_max int)
returns table (name text, number bigint)
language sql stable set search_path = draftmill, pg_temp
set enable_bitmapscan = off set enable_sort = off as $$
	select coalesce(batch, ''), job_no from open_review
	where stop_reason = (select reason from rerun where rerun_no = p.rerun_no)
		and (coalesce(batch, ''), job_no) > (p.done_batch, p.done_no)
		and job_no <= p.last_no and state = 'open'
	order by 1, 2 limit n_max
$$;

-- begin_rerun_chunk() for a rerun that names no batch. The lock on its progress keeps other chunks
-- out, because the jobs may have no batch to lock.
create or replace function begin_review_chunk(number bigint)
returns table (numbers bigint[], is_last boolean, first_new_no bigint, hold text)
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	p rerun_progress;
	chunk_batch text;
	review record;
	n_bytes bigint := 0;
begin
	perform limit_idle_time();
	select * into p from rerun_progress where rerun_no = number and ended is null for update;
	if not found then
		return;
	end if;
	perform require_active_profile(sha) from unnest(p.shas) sha;
	chunk_batch := coalesce((select name from next_reviews_to_rerun(p, 1)), p.done_batch);
	perform lock_batch(chunk_batch) where chunk_batch <> '';

	numbers := '{}';
	if needs_own_rerun(chunk_batch) then
		p.done_batch := chunk_batch;
		p.done_no := p.last_no;
	end if;
	for review in select * from next_reviews_to_rerun(p, rerun_chunk_size(p)) loop
		exit when review.name <> chunk_batch or n_bytes >= 4 << 20;
		p.done_batch := chunk_batch;
		p.done_no := review.number;
		numbers := numbers || first_round(review.number);
		n_bytes := n_bytes + coalesce(
			(select octet_length(payload) from job where job_no = review.number), 0);
	end loop;

	perform lock_rounds(numbers);
	update rerun_progress set done_batch = p.done_batch, done_no = p.done_no,
		n_examined = least(n_examined + cardinality(numbers), n_jobs)
	where rerun_no = number;
	is_last := not exists (select from next_reviews_to_rerun(p, 1));
	first_new_no := allocate_job_numbers();
	hold := null;
	return next;
end $$;

-- Locks the batch of rerun @number, and returns its progress, or null if it cannot go on now.
create or replace function lock_progress(number bigint) returns rerun_progress
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	b constant batch := lock_batch((select batch from rerun where rerun_no = number));
	p rerun_progress;
begin
	select * into p from rerun_progress where rerun_no = number and ended is null;
	if not found then
		return null;
	elsif b.state = 'canceled' then
		update rerun_progress set ended = 'canceled' where rerun_no = number;
		return null;
	elsif has_lost_commits(b.batch) then
		return null;
	end if;
	perform require_active_profile(sha) from unnest(p.shas) sha;
	return p;
end $$;

-- begin_rerun_chunk() for the rerun of a batch, or of a source into a new batch.
create or replace function begin_batch_chunk(number bigint)
returns table (numbers bigint[], is_last boolean, first_new_no bigint, hold text)
language plpgsql set search_path = draftmill, pg_temp
set enable_bitmapscan = off set enable_sort = off as $$
declare
	p rerun_progress := lock_progress(number);
	of_source constant text := (select source from rerun where rerun_no = number);
	profiles text[];
	jobs refcursor; -- `wanted_no` is the first round of a job to examine, or null
	j record;
	n_max int;
	n_read int := 0;
	n_bytes bigint := 0;
begin
	if p.rerun_no is null then
		return;
	end if;
	if of_source is null then
		open jobs for select job_no, octet_length(payload) as n_bytes, case
			when round = 0 and not is_erased(salt)
				and rerun_covers(p, job_no, profile_sha, kept)
				and (select true from replacement where job_no = job.job_no) is null
				and (select true from release where job_no = job.job_no) is null
			then job_no end as wanted_no
		from job where (batch, job_no) > (p.batch, p.done_no) and batch <= p.batch
		order by batch, job_no;
	else -- no index has the source, so this reads all releases
		profiles := array(table v_backfill_profile);
		open jobs for select job_no, own.n_bytes, case
			when source = of_source and profile = any(profiles)
				and is_live_output(job_no)
			then first_round(job_no) end as wanted_no
		from release, lateral (
			select source, profile, octet_length(payload) as n_bytes from job
			where job_no = release.job_no offset 0) own
		where job_no > p.done_no and job_no <= p.last_no order by job_no;
	end if;
	n_max := rerun_chunk_size(p);
	numbers := '{}';
	loop
		fetch jobs into j;
		is_last := not found;
		exit when is_last or cardinality(numbers) >= n_max or n_bytes >= 4 << 20
			or n_read >= 10000;
		p.done_no := j.job_no;
		n_read := n_read + 1;
		continue when j.wanted_no is null;
		numbers := numbers || j.wanted_no;
		n_bytes := n_bytes + j.n_bytes;
	end loop;
	close jobs;
	p.n_examined := least(p.n_examined + cardinality(numbers), p.n_jobs);
	if is_last then -- retry the deferred jobs, oldest first
		numbers := numbers || p.deferred[:n_max];
		p.deferred := p.deferred[n_max + 1:];
	end if;
	if of_source is null then
		perform lock_rounds(numbers);
	else
		perform lock_outputs(numbers);
	end if;
	update rerun_progress set done_no = p.done_no, n_examined = p.n_examined,
		deferred = p.deferred where rerun_no = number;
	first_new_no := allocate_job_numbers();
	hold := hold_of(p.batch);
	return next;
end $$;

-- Begins the next chunk of rerun @number: locks its next jobs and their batch, and returns their
-- job numbers. Returns no row if the rerun has ended, or if it must wait because the database has
-- lost commits.
create or replace function begin_rerun_chunk(number bigint)
returns table (numbers bigint[], is_last boolean, first_new_no bigint, hold text)
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	if (select batch from rerun where rerun_no = number) = '' then
		return query select * from begin_review_chunk(number);
	else
		return query select * from begin_batch_chunk(number);
	end if;
end $$;

-- Saves a rerun's progress after a chunk: the jobs to retry later (@postponed), and the @totals so
-- far. If the caller will process the next chunk itself (@goes_on), workers leave the rerun alone
-- for three seconds.
create or replace function end_rerun_chunk(number bigint, is_last boolean, postponed bigint[],
	totals json, goes_on boolean) returns void
language sql security definer set search_path = draftmill, pg_temp as $$
	update rerun_progress set deferred = deferred || postponed, counts = totals, n_tries = 0,
		is_waiting = is_last, due_at = clock_timestamp()
			+ case when goes_on or is_last then interval '3 seconds' else '0' end,
		ended = case when is_last and deferred || postponed = '{}' then 'finished' end
	where rerun_no = number and ended is null
$$;

-- ---- while a rerun is in progress ----

-- Whether an unfinished rerun has yet to examine job @number.
create or replace function awaits_rerun(number bigint) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	first_no bigint;
begin
	if not exists (select from rerun_progress where ended is null) then
		return false;
	end if;
	first_no := first_round(number);
	return exists (select from job j join rerun_progress p using (batch)
		where job_no = first_no and ended is null and (job_no = any(deferred)
			or job_no > done_no and rerun_covers(p, job_no, profile_sha, kept)));
end $$;

-- Returns the jobs among @numbers that may not pass or be approved yet, because a rerun has still
-- to examine them. A job on hold is never one of them, because the hold prevents its release.
create or replace function held_back_by_rerun(numbers bigint[]) returns setof bigint
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return query select job_no from job
	where job_no = any(numbers) and case
		when held and (select hold from batch b where b.batch = job.batch)
			is distinct from 'released' then false
		else awaits_rerun(job_no) end;
end $$;

-- Raises object_in_use if the batch has an unfinished rerun. The caller must have locked the batch.
create or replace function require_no_rerun(name text) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	if exists (select from rerun_progress where batch = name and ended is null) then
		raise object_in_use using constraint = 'rerun_unfinished', message = format(
			'batch %s is being rerun; `draftmill batch` shows the progress', name);
	end if;
end $$;

-- The progress of a batch's unfinished rerun, for display. Returns no row if there is none.
create or replace function unfinished_rerun(name text)
returns table (batch text, n_examined bigint, n_jobs bigint, is_waiting boolean, is_failing boolean)
language sql stable as $$
	select batch, n_examined, n_jobs, is_waiting, n_tries >= 4
	from draftmill.rerun_progress where batch = name and ended is null
$$;

-- ---- for workers ----

-- The unfinished reruns that a worker may continue once their `due_at` has passed.
create or replace function open_reruns() returns setof rerun_progress
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select * from rerun_progress p where ended is null and (not has_lost_commits(batch)
		or (select state from batch b where b.batch = p.batch) = 'canceled')
$$;

-- Claims the most overdue rerun, and returns its number or null. Commit the claim before running
-- the chunk, so that the exponential backoff applies even if the chunk fails or crashes the worker.
create or replace function claim_rerun() returns bigint
language sql security definer set search_path = draftmill, pg_temp as $$
	update rerun_progress set n_tries = n_tries + 1,
		due_at = now() + interval '3 seconds' * (1 << least(n_tries, 8))
	where rerun_no = (select rerun_no from rerun_progress
		where rerun_no = any(array(select rerun_no from open_reruns())) and due_at <= now()
		order by due_at limit 1 for update skip locked)
	returning rerun_no
$$;

-- ---- privileges ----

grant execute on routine awaits_rerun, open_reruns, claim_rerun to draftmill_worker;
grant execute on routine unfinished_rerun to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine lock_for_rerun, pending_text, rerun_jobs, queued_jobs, rerun_targets,
	needs_own_rerun, sum_calls, usual_calls, request_rerun, begin_rerun_chunk, end_rerun_chunk,
	is_live_output, output_targets, rerun_outputs, open_output_batch
	to draftmill_worker, draftmill_operator;
