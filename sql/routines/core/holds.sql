-- Holds the outputs of a batch back, and releases them.
--
--   stored --not held--> released --withdraw(), erasure, or a defect--> withdrawn, with an event
--     |                     ^
--     +--> held ------------+  release_batch(), and then a worker; with an event
--           |
--           +--> withdrawn: by a person, by `rerun`, or for a review_blocker()
--           +--> withdrawn for a score of 1 or 2; the job's next round takes the text to review
--
-- A job's `held` never changes, so a worker can leave the text out of its events without asking.
-- Rows of `release` and `withdrawal` for an existing output are added only under its job's lock, so
-- a release never follows a withdrawal. output_queue lists the outputs that still need a worker.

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
		raise exception 'batch % was already released; choose another name', name
			using constraint = 'batch_released';
	elsif hold_of(name) is null and exists (select from job where batch = name) then
		raise exception 'batch % already has jobs that are not held; choose another name',
			name
			using constraint = 'batch_has_unheld_jobs';
	end if;
	b.hold := 'held';
	perform store_batch(b, actor);
end $$;

-- Ends the hold of a batch for good. Workers then release its outputs, including those that are
-- stored later. Repeating the call changes nothing. It fails while a rerun has not ended, or a
-- submitted job is not stored; see require_stored_jobs(). It needs @override if a spot check was
-- begun and its target is not met; see record_release().
create or replace function release_batch(name text, actor text default null,
	override boolean default false) returns void
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	b batch;
begin
	name := clean_batch_name(name);
	if exists (select from evaluation where batch = name) then
		raise exception 'batch % is an evaluation, whose outputs are never released', name
			using constraint = 'batch_is_evaluation';
	elsif hold_of(name) is null then
		raise exception 'batch % is not on hold; `draftmill batch` lists the batches', name
			using constraint = 'batch_not_held';
	end if;
	perform require_read_committed();
	b := lock_batch(name);
	if b.state = 'canceled' then
		raise exception 'batch % is canceled; submit its rows under another name', name
			using constraint = 'batch_canceled';
	elsif b.hold = 'released' then
		return;
	end if;
	perform require_no_rerun(name), require_stored_jobs(name);
	perform record_release(name, actor, override);
	b.hold := 'released';
	perform store_batch(b, actor);
end $$;

-- ---- outputs ----

-- The rows of output_queue that will never be released, for a batch that is not canceled. It can
-- hold a million, so this does not look up their blockers. A newer revision replaces a held job,
-- and a deadline, a withdrawal or an erasure makes its row due.
create or replace function blocked_outputs(name text) returns setof bigint language plpgsql stable
set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan as $$
begin
	return query select job_no from output_queue where batch = name and due_at <= now()
	union
	select dropped_jobs(array(select job_no from output_queue where batch = name));
end $$;

-- The number of a batch's rows in v_held_output that have no blocker.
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

-- The first and the last day as of which a batch's held texts were written, and how long ago those
-- are in the workers' time zone. Null if it holds none. A job of 0.2.0 has only its time of intake.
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

-- ---- for workers ----

-- The batches whose held outputs can be released or dropped now. It skips from one batch to the
-- next in the index, so it reads one row for each batch that has held outputs.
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

-- Releases or withdraws the claimed outputs of these jobs, and returns the rows of claim_outputs().
-- Unless their batch @is_releasing, those that are still on hold were claimed for their deadline.
create or replace function settle_outputs(numbers bigint[], is_releasing boolean)
returns table (number bigint, action text) language plpgsql as $$
declare
	intact constant bigint[] := array(select intact_outputs(numbers) where is_releasing);
	released bigint[] := '{}';
begin
	for number, action in
		with claimed as materialized (
			select n, profile, reason, blocker,
				coalesce(blocker, case when not is_releasing then 'expired'
					when n <> all(intact) then 'altered' end) as obstacle
			from unnest(numbers) n
			left join lateral (select blocker, profile from v_review_blocker
				where job_no = n offset 0) b on true
			left join lateral (
				select reason from withdrawal where job_no = n offset 0) w on true),
		-- These were never released, so they need no event and have no email.
		withdrawn as (
			insert into withdrawal (job_no, reason, actor, profile, day)
			select n, obstacle, 'draftmill', profile, output_day(n) from claimed
			where profile is not null and reason is null and obstacle is not null)
		select n, case when profile is null then null -- its month was dropped
			when reason is not null then case
				when (select true from release where job_no = n) then 'withdrawn'
				when reason = 'defect' and blocker is null then 'review' end
			when obstacle is not null then null
			when (select kept::json ->> 'approval_no' from job where job_no = n) is null
				then 'released'
			when not return_stale_approval(n) then 'released' end
		from claimed
	loop
		if action = 'released' then
			released := released || number;
		end if;
		return next;
	end loop;
	perform release_output(variadic released);
end $$;

-- Takes up to @max_rows outputs of one releasing batch from the queue, and as many that are due.
-- Each call picks a batch at random, so a large one does not hold up the others. Locking the batch
-- ensures that nothing is released once its cancellation has returned. In this transaction, the
-- caller must complete the `action` of each row:
--   released   The output is now released. Create its event.
--   withdrawn  Create the event that takes back a released output.
--   review     Create the round that takes the output to review.
--   null       Nothing; the output will never be released.
create or replace function claim_outputs(max_rows int) returns table (number bigint, action text)
language plpgsql security definer set search_path = draftmill, pg_temp set enable_bitmapscan = off
set enable_sort = off as $$
declare
	name constant text := (select batch from batch
		where batch = any(array(select releasing_batches()))
		order by random() limit 1 for update skip locked);
	is_releasing boolean;
	locked bigint[];
	taken bigint[];
begin
	foreach is_releasing in array array[false, true] loop
		-- The limit comes last, because a person may have locked any number of the first.
		locked := array(select n from (
			(select job_no from output_queue where not is_releasing and due_at <= now()
				order by due_at)
			union all
			-- With `=` instead of `between`, the planner may scan all held outputs.
			(select job_no from output_queue
				where is_releasing and batch between name and name
				order by batch, job_no) offset 0) queued (n)
			-- An event must not overtake the job's earlier ones.
			where case when (select true from queue where job_no = n limit 1) then false
				else coalesce((select true from job where job_no = n
						for update skip locked),
					(select false from job where job_no = n), true) end
			limit max_rows);
		continue when locked = '{}';
		-- Check again under the locks, and take no more bytes than a worker should load.
		with sized as (
			select n, sum((select octet_length(payload) + octet_length(body)
					from job join output using (job_no) where job_no = n))
				over (rows between unbounded preceding and 1 preceding) as n_before
			from unnest(locked) n
			where (select true from queue where job_no = n limit 1) is null),
		gone as (
			delete from output_queue where job_no = any(array(
					select n from sized where coalesce(n_before, 0) <= 4 << 20))
				and (is_releasing or due_at <= now())
			returning job_no)
		select array_agg(job_no) into taken from gone;
		return query select * from settle_outputs(taken, is_releasing);
	end loop;
end $$;

-- What a worker needs for the @actions of claimed outputs. `people` has the event's members about
-- who did it. For a review, `body` and `fields` are the text without its templates.
create or replace function load_outputs(numbers bigint[], actions text[])
returns table (stored job, outcome_head bytea, output_hash bytea, body text, fields text,
	people text, remark text, round_no bigint, is_withdrawal boolean, format text,
	erased_id text, is_emailed boolean)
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
		(select true from email where job_no = n) is not null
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
grant execute on routine hold_batch, release_batch to draftmill_worker, draftmill_operator;
grant execute on routine blocked_outputs, count_held_outputs
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine held_text_ages to draftmill_worker, draftmill_operator;
