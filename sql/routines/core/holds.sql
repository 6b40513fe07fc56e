-- Holds the outputs of a batch back, and releases them.
--
--   stored --not held--> released --withdraw(), erasure, or a defect--> withdrawn, with an event
--     |                     ^
--     +--> held ------------+  release_batch(), and then a worker; with an event
--           |
--           +--> withdrawn: by a person, by `rerun`, or for a review_blocker()
--           +--> withdrawn for a score of 1 or 2; the job's next round takes the text to review
--
-- A doubt (see doubts.sql) takes the last way too, even after the release if the email is unsent.
--
-- The Kafka events of a held job omit its text, so that no consumer can deliver it too early.
-- job.held never changes, even after the release. Outputs wait for a worker in output_queue.
--
-- An existing output is released or withdrawn only under its job's lock, so that a withdrawn output
-- can never be released.

-- ---- batches ----

-- Puts a batch on hold before its jobs are submitted. Repeating the call changes nothing.
create or replace function hold_batch(name text, actor text default null) returns void
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	b batch;
begin
	name := clean_batch_name(name);
	if change_batch(name) = 'canceled' then -- which also validates the name
		raise exception 'batch % is canceled; choose another name', name
			using constraint = 'batch_canceled';
	end if;
	b := lock_batch(name);
	if b.hold = 'released' then
		raise exception 'batch % was already released; choose another name, which for '
			'a corrected file is %-corrections (then -corrections-2, and so on)',
			name, corrected_batch(name)
			using constraint = 'batch_released';
	elsif hold_of(name) is null and exists (select from job where batch = name) then
		raise exception 'batch % already has jobs that are not held; choose another name',
			name
			using constraint = 'batch_has_unheld_jobs';
	end if;
	b.hold := 'held';
	perform store_batch(b, actor);
end $$;

-- The number of revisions that were ever submitted to a batch, stored or not. It grows with each
-- new row, correction, rerun or edit, but not when a job finishes or a reviewer decides.
create or replace function count_revisions(name text) returns bigint language plpgsql stable
security definer set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set enable_seqscan = on as $$
begin
	name := clean_batch_name(name);
	return count_batch_jobs(name) + (
		select count(*) from v_expected_job where batch = name and state <> 'abandoned');
end $$;

-- Locks a batch, and raises an error if it has changed since a person was asked to confirm an
-- action. @n_revisions is what count_revisions() returned then, or null if nobody was asked.
create or replace function require_same_revisions(name text, n_revisions bigint) returns void
language plpgsql strict security definer set search_path = draftmill, pg_temp as $$
begin
	perform require_read_committed(), lock_batch(clean_batch_name(name));
	if count_revisions(name) <> n_revisions then
		raise exception 'jobs were added to batch % or replaced after the question', name
			using constraint = 'batch_changed';
	end if;
end $$;

-- Ends the hold of a batch for good. Workers then release its outputs, including future ones.
-- Repeating the call changes nothing. It fails if:
--   - A rerun is in progress, or a submitted job has not yet been stored by a worker.
--   - The batch has changed since it was confirmed; see require_same_revisions().
--   - An output prints a date after @past_dates_until that has passed; see past_dates().
--   - The batch has a spot check that has not met its target, and @override is false.
create or replace function release_batch(name text, actor text default null,
	override boolean default false, n_revisions bigint default null,
	past_dates_until date default null) returns void
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	b batch;
	n_examined bigint;
	past json;
begin
	name := clean_batch_name(name);
	if exists (select from evaluation where batch = name) then
		raise exception 'batch % is an evaluation, whose outputs are never released', name
			using constraint = 'batch_is_evaluation';
	elsif hold_of(name) is null then
		raise exception 'no batch named % is on hold; `draftmill batch` lists the batches',
			name
			using constraint = 'batch_not_held';
	end if;
	perform require_read_committed();
	-- This may read every held output, so it comes before the lock.
	select count_revisions(name), past_dates(name, past_dates_until) into n_examined, past
	where hold_of(name) = 'held';
	b := lock_batch(name);
	if b.state = 'canceled' then
		raise exception 'batch % is canceled; submit its rows under another name', name
			using constraint = 'batch_canceled';
	elsif b.hold = 'released' then
		return;
	end if;
	perform require_no_rerun(name), require_stored_jobs(name), require_no_missing_rows(name);
	perform require_same_revisions(name, n_revisions);
	if count_revisions(name) <> n_examined then
		past := past_dates(name, past_dates_until);
	end if;
	if past is not null then
		raise exception 'a date that has passed (%) is printed in % of the outputs',
			past ->> 'variables', past ->> 'n_outputs'
			using constraint = 'past_dates';
	end if;
	perform record_release(name, actor, override);
	b.hold := 'released';
	perform store_batch(b, actor);
end $$;

-- ---- outputs ----

-- Returns the job_no of a batch's held outputs that can no longer be released, because they have
-- expired or were withdrawn, erased, replaced or canceled. It does not check whether the whole
-- batch is canceled. It avoids review_blocker(), which is too slow for a million outputs.
create or replace function blocked_outputs(name text) returns setof bigint language plpgsql stable
set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan as $$
declare
	-- With `=` instead of `between`, the planner may scan all held outputs.
	first_no constant bigint := (
		select job_no from output_queue where batch between name and name
		order by batch, job_no limit 1);
	last_no constant bigint := (
		select job_no from output_queue where batch between name and name
		order by batch desc, job_no desc limit 1);
	-- Often no job in this range was replaced or canceled, which saves reading the batch.
	may_have_dropped constant boolean := last_no >= least(
		(select min(job_no) from replacement where job_no >= first_no),
		(select min(job_no) from cancellation where job_no >= first_no));
begin
	return query
	select job_no from output_queue where batch = name and due_at <= now()
	union
	select dropped_jobs(array(select job_no from output_queue where batch = name))
	where may_have_dropped;
end $$;

-- The number of outputs that releasing a batch would release now.
create or replace function count_held_outputs(name text) returns bigint language plpgsql stable
set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set enable_seqscan = on as $$
begin
	name := clean_batch_name(name);
	if exists (select from batch where batch = name and state = 'canceled') then
		return 0;
	end if;
	return (select count(*) from output_queue where batch = name)
		- (select count(*) from blocked_outputs(name));
end $$;

-- Returns the dates and the ages in days of a batch's oldest and newest held outputs, as JSON, or
-- null if it has none. Age is counted from the date that the model was given as `today`.
create or replace function held_text_ages(name text) returns json language plpgsql stable
security definer set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set enable_nestloop = off set enable_seqscan = on as $$
declare
	own constant text := clean_batch_name(name);
	zone constant text := coalesce((select z.name from day_zone z), 'UTC');
	current_day constant date := now() at time zone zone;
begin
	return (select json_build_object('oldest_days', greatest(current_day - min(day), 0),
			'newest_days', greatest(current_day - max(day), 0),
			'first_day', min(day), 'last_day', max(day))
		from (select coalesce(today::date, (at at time zone zone)::date) as day from job
			where batch = own and job_no in (
				select job_no from output_queue where batch = own
				except select blocked_outputs(own))) held
		having count(*) > 0);
end $$;

-- ---- dates that have passed ----

-- The computed date variables of a profile @version, and whether its `send` settings print them.
create or replace function computed_dates(version bytea)
returns table (variable text, is_in_layout boolean) language sql stable as $$
	select v ->> 'name', (send ~* ('{{ *' || (v ->> 'name') || ' *}}')) is true
	from draftmill.profile, json_array_elements(body::json -> 'variables') v
	where profile_sha = version and v ->> 'type' = 'date' and v ->> 'formula' is not null
$$;

-- A regular expression for the ways in which a model may rewrite the date @day. It takes the first
-- letters of the month's name from @formatted, the date as the job has it.
create or replace function date_pattern(day date, formatted text) returns text
language sql stable as $$
	select format('(?<!\d)0?%1$s(\.0?%2$s\.|/0?%2$s(?!\d))' -- 12.1. and 12/01
			'|(?<!\d)0?%2$s[/月]0?%1$s(?!\d)' -- 1/12
			'|(?<!\d)0?%1$s\D{0,2}\s(\w\w\s)?%3$s' -- 12th of January
			'|%3$s\S*\s0?%1$s(?!\d)', -- Jan. 12
		extract(day from day), extract(month from day),
		coalesce(substring(formatted from '[^\d\s[:punct:]]{3}'), to_char(day, 'Mon')))
$$;

-- When a person read and approved the output of job @number, or no row. An edit of a held output is
-- an approval without a decision, so the time of its job counts.
create or replace function approval_time(number bigint) returns setof timestamptz
language sql stable as $$
	select coalesce(
		(select d.at from draftmill.review_end join draftmill.decision d using (job_no, n)
			where job_no = approval_no),
		(select at from draftmill.job where job_no = approval_no))
	from draftmill.v_approval a
	where job_no = number
		and not exists (select from draftmill.v_kept k where k.job_no = a.approval_no
			and k.approval_no = a.approval_no and unread)
$$;

-- Finds the held outputs of a batch that print a computed date which was ahead on the day they were
-- written, and is now past. A date does not count if it is no later than @accepted, or if a person
-- approved the output after it. A running job is taken to print its dates. Returns null, or JSON
-- with `n_outputs`, the names of the `variables`, and the `last_day` among those dates.
create or replace function past_dates(name text, accepted date default null) returns json
language plpgsql stable security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on set work_mem = '32MB' as $$
#variable_conflict use_column
declare
	own constant text := clean_batch_name(past_dates.name);
	zone constant text := coalesce((select z.name from day_zone z), 'UTC');
	yesterday constant date := (now() at time zone zone)::date - 1;
	running constant bigint[] := array(select job_no from v_running where batch = own);
	first_no constant bigint := least((select min(n) from unnest(running) n), (
		select job_no from output_queue where batch between own and own
		order by batch, job_no limit 1));
	versions bytea[];
begin
	if accepted >= yesterday then
		return null;
	end if;
	-- Most batches are recent or compute no date, which saves parsing the values of their jobs.
	select array_agg(profile_sha) into versions
	from (select distinct profile_sha from job
		where batch = own and job_no >= first_no
			and coalesce(today::date, (at at time zone zone)::date) < yesterday) used
	where exists (select from computed_dates(profile_sha));
	if versions is null then
		return null;
	end if;

	return (with computed as materialized (
		select * from unnest(versions) profile_sha, computed_dates(profile_sha)
	), dates as (
		select job_no, variable, is_in_layout, standard,
			formatted_values::json -> variable as value,
			coalesce(today::date, (at at time zone zone)::date) as written_on
		from job join computed using (profile_sha)
		where batch = own and job_no >= first_no offset 0 -- parses each value once
	), passed as materialized (
		select job_no, variable, is_in_layout, standard,
			value ->> 0 as formatted, value ->> 1 as exact, (value ->> 1)::date as day
		from dates
		where (value ->> 1)::date between greatest(written_on, accepted) + 1 and yesterday
	), printed as materialized (
		select job_no, variable, day from passed
		where is_in_layout or job_no in (select unnest(running)) or (
			select strpos(body, formatted) > 0 or strpos(body, exact) > 0
				or (standard is distinct from 'used'
					and body ~* date_pattern(day, formatted))
			from output where job_no = passed.job_no)
	)
	select json_build_object('n_outputs', count(distinct job_no),
		'variables', string_agg(distinct variable, ', '), 'last_day', max(day))
	from printed
	where job_no in (select job_no from output_queue where batch = own
			union select unnest(running)
			except select blocked_outputs(own)
			except select dropped_jobs(running))
		and not exists (select from approval_time(job_no) approved_at
			where (approved_at at time zone zone)::date > day offset 0)
	having count(*) > 0);
end $$;

-- ---- for workers ----

-- Returns the released or canceled batches that still have held outputs for workers to process. The
-- recursive query emulates an index skip scan, so it reads one row of output_queue for each batch.
create or replace function releasing_batches() returns setof text
language plpgsql stable as $$
begin
	return query with recursive queued (name) as (
		select min(batch) from draftmill.output_queue
		union all
		select (select min(batch) from draftmill.output_queue where batch > name)
		from queued where name is not null)
	select name from queued where (select hold = 'released' or state = 'canceled'
		from draftmill.batch where batch = name) and not draftmill.has_lost_commits(name);
end $$;

create or replace function outputs_are_due() returns boolean language plpgsql stable
security definer set search_path = draftmill, pg_temp as $$
begin
	return coalesce((select min(due_at) from output_queue) <= now(), false)
		or exists (select from releasing_batches());
end $$;

-- For claim_outputs(): releases or withdraws the outputs of the jobs @numbers, and returns the
-- `action` that the worker must take for each. If @is_releasing is false, it only withdraws.
create or replace function settle_outputs(numbers bigint[], is_releasing boolean)
returns table (number bigint, action text) language plpgsql as $$
declare
	intact constant bigint[] := array(select intact_outputs(numbers) where is_releasing);
	released bigint[] := '{}';
begin
	perform return_doubtful_outputs(intact, is_leaving => true);
	for number, action in
		with claimed as materialized (
			select n, profile, blocker,
				profile is null as is_dropped,
				withdrawn.reason as withdrawn_for,
				case
					when blocker is not null then blocker
					when not is_releasing then 'expired'
					when n <> all(intact) then 'altered'
				end as obstacle
			from unnest(numbers) n
			left join lateral (
				select blocker, profile from v_review_blocker
				where job_no = n offset 0
			) job on true
			left join lateral (
				select reason from withdrawal where job_no = n offset 0
			) withdrawn on true
		),
		-- Withdraw the outputs that cannot be released. They have never left the
		-- database, so there is no event to publish and no email to cancel.
		blocked as (
			insert into withdrawal (job_no, reason, actor, profile, day)
			select n, obstacle, 'draftmill', profile, (select day from day_of_output(n))
			from claimed
			where not is_dropped and withdrawn_for is null and obstacle is not null
		)
		select n, case
			when is_dropped then null
			when withdrawn_for is not null
				and (select true from release where job_no = n)
				and not exists (
					select from outbox where job_no = n and kind = 'withdrawn')
				then 'withdrawn'
			when returns_to_review(withdrawn_for, false) and blocker is null
				then 'review'
			when withdrawn_for is not null or obstacle is not null then null
			-- If the job has inherited an approval from an earlier revision, release
			-- the output only if that approval is still valid.
			when (select kept::json ->> 'approval_no' from job where job_no = n) is null
				then 'released'
			when not return_stale_approval(n) then 'released'
		end
		from claimed
	loop
		if action = 'released' then
			released := released || number;
		elsif action = 'review' then
			-- If its doubt was found just now, that has queued it again.
			delete from output_queue where job_no = number;
		elsif action = 'withdrawn'
			and (select is_doubt(reason) from withdrawal where job_no = number)
		then
			perform refresh_output(number); -- its review follows the event
		end if;
		return next;
	end loop;
	perform release_output(variadic released);
end $$;

-- Locks and returns up to @max_rows jobs from output_queue, skipping locked ones. If @is_releasing
-- is true, it takes jobs of batch @name. If false, it takes any jobs whose `due_at` has passed.
create or replace function lock_queued_outputs(name text, is_releasing boolean, max_rows int)
returns bigint[] language plpgsql set search_path = draftmill, pg_temp
set enable_bitmapscan = off set enable_sort = off as $$
begin
	return array(
		with queued (n) as (
			(select job_no from output_queue
				where not is_releasing and due_at <= now()
				order by due_at)
			union all
			-- With `=` instead of `between`, the planner may scan all held outputs.
			(select job_no from output_queue
				where is_releasing and batch between name and name
				order by batch, job_no)
			offset 0
		)
		select n from queued
		where case
			-- Skip a job that still has Kafka events to publish, to keep their order.
			when (select true from queue where job_no = n limit 1) then false
			when (select true from job where job_no = n for update skip locked)
				then true
			-- If `prune` has deleted the job, take its queue entry without a lock.
			else (select true from job where job_no = n) is null
		end
		-- Apply the limit after skipping locked jobs, so they cannot block the queue.
		limit max_rows);
end $$;

-- Takes outputs from output_queue, and releases or withdraws them. Each call takes:
--   - Up to @max_rows whose `due_at` has passed, such as expired or withdrawn ones.
--   - Up to @max_rows of one released or canceled batch. The batch is picked at random, so that a
--     large one does not delay the others. It is locked, so that no release follows a cancellation.
--
-- In the same transaction, the calling worker must complete the `action` of each returned row:
--   released   The output is now released. Create its event.
--   withdrawn  Create the event that takes back a released output.
--   review     Create the round that takes the output to review.
--   null       Nothing; the output will never be released.
create or replace function claim_outputs(max_rows int) returns table (number bigint, action text)
language plpgsql security definer set search_path = draftmill, pg_temp set enable_bitmapscan = off
set enable_sort = off as $$
declare
	max_bytes constant int := 4 << 20; -- for a worker to load at once
	name constant text := (
		select batch from batch
		where batch = any(array(select releasing_batches()))
		order by random() limit 1
		for update skip locked);
	is_releasing boolean;
	locked bigint[];
	taken bigint[];
begin
	foreach is_releasing in array array[false, true] loop
		locked := lock_queued_outputs(name, is_releasing, max_rows);
		continue when locked = '{}';

		-- Check the conditions again, now that the jobs are locked.
		with sized as (
			select n, sum((
				select octet_length(payload) + octet_length(body)
				from job join output using (job_no)
				where job_no = n
			)) over earlier as bytes_before
			from unnest(locked) n
			where (select true from queue where job_no = n limit 1) is null
				-- The first pass may have queued it again, to follow its event.
				and (n = any(taken)) is not true
			window earlier as (rows between unbounded preceding and 1 preceding)
		),
		fitting as (
			select n from sized where coalesce(bytes_before, 0) <= max_bytes
		),
		dequeued as (
			delete from output_queue
			where job_no = any(array(select n from fitting))
				and (is_releasing or due_at <= now())
			returning job_no
		)
		select array_agg(job_no) into taken from dequeued;

		return query select * from settle_outputs(taken, is_releasing);
	end loop;
end $$;

-- Loads the jobs and texts that a worker needs to carry out the @actions from claim_outputs(). The
-- result `people` is JSON that says who released, approved or withdrew the output.
create or replace function load_outputs(numbers bigint[], actions text[])
returns table (stored job, outcome_head bytea, output_hash bytea, body text, fields text,
	people text, remark text, round_no bigint, is_withdrawal boolean, format text,
	erased_id text, is_emailed boolean, doubt text)
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	return query with claimed as materialized (
		select n, action, (select j from job j where job_no = n) as j
		from unnest(numbers, actions) c (n, action)),
	formats as materialized ( -- so that each profile version is parsed once
		select jsonb_object_agg(sha::text, (select p.body::json ->> 'format' from profile p
			where profile_sha = sha)) as by_version
		from (select distinct (j).profile_sha from claimed) versions (sha))
	select j, o.head, t.hash, case when action = 'review' then bare.body else t.body end::text,
		case when action = 'review' then bare.fields else t.fields end,
		json_strip_nulls(case when action = 'released' then (
				select json_build_object('released_by', actor,
					'released_by_login', c.login, 'reviewer', a.reviewer,
					'login', a.login, 'override', a.override)
				from batch_change c where batch = (j).batch and hold = 'released'
				order by change_no limit 1)
			else (select json_build_object('reason', reason, 'withdrawn_by', actor,
					'login', login, 'note', note)
				from withdrawal where job_no = n) end)::text,
		case when action = 'review'
			then (select note::text from withdrawal where job_no = n) end,
		case when action = 'review' then allocate_job_numbers() end, action = 'withdrawn',
		(select by_version from formats) ->> (j).profile_sha::text,
		(select id::text from erased_output where job_no = n),
		(select true from email where job_no = n) is not null,
		case when action = 'review'
			then (select reason from withdrawal where job_no = n and is_doubt(reason))
		end
	from claimed
	left join lateral (select head, draft_no from outcome where job_no = n offset 0) o on true
	left join lateral (select * from output where job_no = n offset 0) t on true
	left join lateral (select * from v_approval where job_no = claimed.n limit 1) a on true
	left join lateral (
		select e.body, e.fields from current_decision(claimed.n) e
		where action = 'review' and verdict = 'edit'
		union all
		select d.body, d.fields from draft d
		where action = 'review' and (job_no, draft_no) = (n, o.draft_no)
		limit 1) bare on true;
end $$;

-- ---- privileges ----

grant execute on routine outputs_are_due, claim_outputs, load_outputs to draftmill_worker;
grant execute on routine hold_batch, release_batch, count_revisions, require_same_revisions
	to draftmill_worker, draftmill_operator;
grant execute on routine blocked_outputs, count_held_outputs
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine held_text_ages, past_dates to draftmill_worker, draftmill_operator;
