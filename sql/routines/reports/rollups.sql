-- Daily rollups, which let reports avoid reading millions of jobs. reports/measures.sql defines
-- what they contain.
--
-- The commit that ends a job or a review, or replaces or cancels a job, also queues it in
-- `rollup_queue`. A worker later adds queued jobs to `daily_rollup` and dequeues them in one
-- transaction. Readers add the queued jobs to the stored rollups, so every snapshot counts each job
-- once, even if no worker is running.

-- Adds the jobs of the new rows in `outcome`, `review_end` or `replacement` to rollup_queue.
create or replace function enqueue_rollup() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	if tg_table_name = 'replacement' then
		-- If a replaced job was canceled earlier, record why. cancellation_reason() is
		-- slow, so it is called only after index lookups have found a cancellation.
		insert into rollup_queue (jobs, ended, reason)
		select array_agg(job_no), tg_table_name, case when (
			select true
			from rounds_of(array[added.job_no]) round_no
			cross join lateral (
				select key from job_key where job_no = round_no offset 0
			) own
			cross join lateral (
				select from cancellation where job_no = round_no
				union all
				select from cancellation where key = own.key
				offset 0
			) canceled
			limit 1
		) then cancellation_reason(last_round(job_no)) end as canceled_for
		from added
		group by canceled_for;
	elsif tg_table_name = 'review_end' then
		insert into rollup_queue (jobs, ended, reason)
		select array_agg(job_no), tg_table_name,
			case when n is not null then review_cause(job_no) end as cause
		from added
		group by cause;
	else
		insert into rollup_queue (jobs, ended)
		select array_agg(job_no), tg_table_name
		from added
		having count(*) > 0;
	end if;
	return null;
end $$;

-- The cancellations of stored jobs. A job can appear twice: once when it is canceled, for example
-- as `filtered`, and again when a person withdraws it. The second entry then has the reason of the
-- first in `earlier_reason`.
create or replace view v_cancellation as
select *, case when reason = 'withdrawn' then (select min(reason) from cancellation o
	where o.reason <> 'withdrawn' and (o.job_no = c.job_no
		or o.key = (select key from job_key where job_no = c.job_no))) end as earlier_reason
from (select job_no, key, reason, actor, login, note, at from cancellation where job_no is not null
	union all
	select k.job_no, key, reason, actor, login, note, at
	from cancellation join job_key k using (key)) c;

-- Builds the rollup_queue entries for these cancellations, covering every round of each job.
create or replace function cancellation_entries(added v_cancellation[])
returns setof rollup_queue language sql stable as $$
	select array_agg(number), case when earlier_reason is null then 'cancellation'
		else 'withdrawal' end, coalesce(earlier_reason, reason)
	from unnest(added), draftmill.rounds_of(array[job_no]) number group by 2, 3
$$;

-- Queues newly canceled jobs, so that they are subtracted from the rollups.
create or replace function on_cancellation() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	insert into rollup_queue select * from cancellation_entries(array(
		select c.c from added a, lateral (select c from v_cancellation c
			where (job_no, reason) = (a.job_no, a.reason) offset 0) c));
	return null;
end $$;

-- A job can be canceled while it is still in Kafka. When a worker later stores the job, this
-- trigger queues the cancellation for the rollups. If the job is a new revision, it still replaces
-- the older ones, although it is canceled.
create or replace function on_canceled_arrival() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	insert into rollup_queue select * from cancellation_entries(array(
		select c from v_cancellation c where job_no = new.job_no and key is not null));
	if found then
		perform replace_older_revisions(
			array(select first_key from job_key where job_no = new.job_no));
	end if;
	return null;
end $$;

-- The name of the measure that holds the share of @measure that came from replaced or canceled
-- jobs, such as `replaced_checks` for `checks`. counted_rollups() subtracts that share.
create or replace function replaced_measure(measure text) returns text language sql immutable as
$$ select case measure when 'end' then 'replaced' else 'replaced_' || measure end $$;

-- Whether job @number was released, and still counts. One whose email was replaced does not.
create or replace function is_counted_release(number bigint) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return exists (select from release where job_no = number)
		and not exists (select from replacement where job_no = number);
end $$;

-- For kept_rollups(): returns the job that wrote the text that job @number reuses. Returns null if
-- an earlier job released that text, because the rollups then already count it.
create or replace function counted_writer_of(number bigint) returns bigint
language plpgsql stable as $$
declare
	earlier_no bigint := number;
begin
	loop
		earlier_no := (select case when draftmill.has_kept_text(kept, round)
			then coalesce(
				(select writer_no from draftmill.job_key where job_no = earlier_no),
				(kept::json ->> 'from_no')::bigint)
			else parent_no end
			from draftmill.job where job_no = earlier_no);
		exit when earlier_no is null;
		if draftmill.is_counted_release(earlier_no) then
			return null;
		end if;
	end loop;
	return draftmill.writer_of(number);
end $$;

-- If job @number has passed with an unchanged kept text, tells how that text fared before:
--   escalated    it went to review, and a person's approval still stands
--   standard     it is the standard text, and needed no review
--   first_draft  a model's first draft passed without a review
--   refined      a later draft did
-- Returns null in any other case, for example if a rerun has repaired the text.
create or replace function kept_outcome(number bigint) returns text
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	own record;
	judged_no bigint;
	first_nos bigint[];
begin
	select standard, (kept::json ->> 'approval_no')::bigint as approval_no into own
	from job join outcome using (job_no)
	where job_no = number and has_kept_text(kept, round)
		and outcome in ('passed', 'direct') and draft_no = 0;
	if not found then
		return null;
	elsif own.approval_no is null and own.standard = 'used' then
		return 'standard';
	end if;

	judged_no := judged_job_of(number);
	if own.approval_no is not null then
		first_nos := array[first_round(own.approval_no), first_round(judged_no)];
		return (select outcome from outcome
			where job_no = any(first_nos) and outcome = 'escalated' limit 1);
	end if;
	return (select case when draft_no = (
				select coalesce(max(chosen_draft_no), 0) from step
				where job_no = judged_no) then 'first_draft'
			else 'refined' end
		from job join outcome using (job_no)
		where job_no = judged_no and outcome in ('passed', 'direct')
			and not has_kept_text(kept, round) and standard is distinct from 'used'
			and not is_counted_release(judged_no));
end $$;

-- The rollups that count the jobs @numbers by kept_outcome(). They are missing for jobs that
-- draftmill 0.4.0 rolled up, so a sum can be negative once such a job is replaced or canceled.
create or replace function kept_outcome_rollups(numbers bigint[], of_batch text, of_profile text)
returns setof daily_rollup language sql stable set search_path = draftmill, pg_temp as $$
	select batch, 'kept_outcome', kind, '', (at at time zone 'UTC')::date, profile, profile_sha,
		coalesce(arm, ''), 0, count(*), 0, null::float8, null::bigint
	from (select distinct unnest(numbers) as number) listed
	cross join lateral (
		select batch, at, profile, profile_sha, arm, kept_outcome(job_no) as kind
		from job where job_no = number and kept is not null offset 0
	) kept_job
	where kind is not null
		and (of_batch is null or batch = of_batch)
		and (of_profile is null or profile = of_profile)
	group by 1, 3, 5, 6, 7, 8
$$;

-- When a job is replaced, its quality metrics are subtracted from the rollups, and its cost is
-- reported as `replaced`. If the new revision reuses the job's text, both changes must be undone.
-- This returns the rollups that undo them, given the new revisions' job numbers (@numbers).
--
-- The metrics keep their original day and profile version, so a rerun does not distort trends.
create or replace function kept_rollups(numbers bigint[], of_measure text, of_batch text,
	of_profile text)
returns setof daily_rollup language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	new_batch text;
	writers bigint[];
begin
	if numbers <> '{}' and coalesce(of_measure, 'kept_outcome') = 'kept_outcome' then
		return query
		select * from kept_outcome_rollups(numbers, of_batch, of_profile);
	end if;
	if numbers = '{}' or of_measure !~ '^(kept_(end|result|checks|first|issue)|loop|top|spend)'
	then
		return;
	end if;
	-- If three revisions reuse one text, the job that wrote it must be counted three times.
	-- job_rollups() counts a job only once per call, so this loop then runs three times.
	for new_batch, writers in
		with copies as (
			select batch, writer_no,
				row_number() over (partition by batch, writer_no) as copy
			from job
			cross join lateral counted_writer_of(job_no) as writer_no
			where job_no = any(numbers)
				and has_kept_text(kept, round)
				and (of_batch is null or batch = of_batch)
				and writer_no is not null
				and (select not is_canceled_or_superseded(stop_reason)
					from outcome where outcome.job_no = job.job_no)
		)
		select batch, array_agg(writer_no) from copies group by batch, copy
	loop
		return query
		with measures (source, target) as (
			select source, 'kept_' || source
			from unnest('{end, result, checks, first_critique, issue}'::text[]) source
			union all
			values ('loop', 'loop'), ('top_issue', 'top_issue')
		),
		wanted as (select * from measures where target = coalesce(of_measure, target))
		select new_batch collate "C", target collate "C", kind, item, day,
			profile, profile_sha, arm, bin, n, total, squares, largest
		from (select string_agg(source, ',') from wanted having count(*) > 0) s (sources)
		cross join job_rollups(writers, sources, null, of_profile)
		join wanted on source = measure
		where (source, item) <> ('loop', 'cost');

		return query
		select * from replaced_spending(writers, of_batch, -1)
		where coalesce(of_measure, 'spend') = 'spend';
	end loop;
end $$;

-- The rollups that subtract these replaced or canceled jobs from the counts and quality metrics.
-- Their cost remains in the total spending, under the purpose `replaced`.
create or replace function removal_rollups(numbers bigint[], of_measure text, of_batch text,
	of_profile text)
returns setof daily_rollup language sql stable set search_path = draftmill, pg_temp as $$
	with adjustments (source, target, sign) as (
		select source, replaced_measure(source), 1
		from unnest('{end, result, review, checks, first_critique, issue}'::text[]) source
		union all
		values ('loop', 'loop', -1), ('top_issue', 'top_issue', -1)
	),
	wanted as (select * from adjustments where target = coalesce(of_measure, target)),
	measured as materialized (
		select r.*
		from (select string_agg(source, ',') from wanted where source <> 'review'
			having count(*) > 0) s (sources)
		cross join job_rollups(numbers, sources, of_batch, of_profile) r
		union all
		select * from review_rollups(numbers, of_batch, of_profile)
		where exists (select from wanted where source = 'review')
	)
	select batch, target, kind, item, day, profile, profile_sha, arm, bin, sign * n,
		sign * total, squares, largest
	from measured join wanted on source = measure
	where (source, item) <> ('loop', 'cost')
	union all
	select * from replaced_spending(numbers, of_batch, 1)
	where coalesce(of_measure, 'spend') = 'spend'
	union all
	select batch, measure, kind, item, day, profile, profile_sha, arm, bin, -n, -total, squares,
		largest
	from kept_rollups(numbers, of_measure, of_batch, of_profile)
$$;

-- The part of queued_rollups() that subtracts canceled and replaced jobs.
create or replace function queued_removals(queued rollup_queue[], of_measure text, of_batch text,
	of_profile text)
returns setof daily_rollup language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	change record;
begin
	for change in
		select array_agg(number) as jobs, leaves_totals, canceled_for, sign
		from unnest(queued) entry
		cross join lateral (values
			-- Subtract a canceled job from the totals, and count it under `canceled`.
			('cancellation', true, reason, 1),
			-- Withdrawing a canceled job changes its reason to `withdrawn`.
			('withdrawal', false, reason, -1),
			('withdrawal', false, 'withdrawn', 1),
			-- Subtract a replaced job from the totals. If it was canceled earlier,
			-- subtract it from the count of canceled jobs instead.
			('replacement', reason is null, reason, -1)
		) rule (ended, leaves_totals, canceled_for, sign)
		cross join lateral unnest(entry.jobs) number
		where rule.ended = entry.ended
		group by leaves_totals, canceled_for, sign
	loop
		if change.leaves_totals then
			return query
			select * from removal_rollups(change.jobs, of_measure,
				of_batch, of_profile);
		end if;
		if change.canceled_for is not null
			and coalesce(of_measure, 'canceled') = 'canceled'
		then
			return query
			select batch, 'canceled' collate "C",
				change.canceled_for collate "C", '' collate "C",
				day, profile, profile_sha, arm, bin,
				change.sign * n, total, squares, largest
			from job_rollups(change.jobs, 'end', of_batch, of_profile);
		end if;
	end loop;
end $$;

-- Computes what these entries of rollup_queue add to `daily_rollup`. The other arguments are
-- optional filters. The result is not fully aggregated, so the caller must sum it.
create or replace function queued_rollups(queued rollup_queue[], of_measure text, of_batch text,
	of_profile text)
returns setof daily_rollup language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	finished constant bigint[] :=
		array(select unnest(jobs) from unnest(queued) where ended = 'outcome');
	reviewed constant bigint[] :=
		array(select unnest(jobs) from unnest(queued) where ended = 'review_end');
	-- Migration 0034 has queued these for the measures `flags` and `overruled` alone.
	old_finished constant bigint[] := array(select unnest(jobs) from unnest(queued)
		where ended = 'flags' and reason = 'outcome');
	old_reviewed constant bigint[] := array(select unnest(jobs) from unnest(queued)
		where ended = 'flags' and reason = 'review_end');
	wants_all constant boolean := of_measure is null;
begin
	if wants_all or of_measure !~ '^(review|replaced|canceled|kept|overruled)' then
		return query
		select * from job_rollups(finished, of_measure, of_batch, of_profile);
	end if;
	if wants_all or of_measure = 'spend' then
		-- Migration 0017 has queued old jobs to backfill their costs.
		return query
		select * from job_rollups(array(
			select unnest(jobs) from unnest(queued)
			where ended = 'spend' and reason is null), 'spend', of_batch, null)
		union all
		select * from replaced_spending(array(
			select unnest(jobs) from unnest(queued)
			where ended = 'spend' and reason = 'replaced'), of_batch, 1);
	end if;
	if wants_all or of_measure = 'review' then
		return query
		select * from review_rollups(reviewed, of_batch, of_profile);
	end if;
	if wants_all or of_measure = 'review_cause' then
		return query
		select * from review_cause_rollups(queued, of_batch, of_profile);
	end if;
	if wants_all or of_measure = 'flags' then
		return query
		select * from job_rollups(old_finished, 'flags', of_batch, of_profile)
		union all
		select * from decision_rollups(reviewed || old_reviewed, of_batch, of_profile)
		where reviewed || old_reviewed <> '{}';
	end if;
	if (wants_all or of_measure = 'overruled') and reviewed || old_reviewed <> '{}' then
		return query
		select * from overruled_rollups(reviewed || old_reviewed, of_batch, of_profile);
	end if;
	return query
	select * from kept_rollups(finished, of_measure, of_batch, of_profile);

	if wants_all or of_measure ~ '^(replaced|canceled|kept|loop|top_issue|spend)' then
		return query
		select * from queued_removals(queued, of_measure, of_batch, of_profile);
	end if;
end $$;

-- Whether workers have yet to add more old jobs to the measures `flags` and `overruled` than a
-- report can count by itself. That happens after an upgrade; see migration 0034.
create or replace function is_recounting_flags() returns boolean
language sql stable security definer set search_path = draftmill, pg_temp as
$$ select count(*) > 10 from (select from rollup_queue where ended = 'flags' limit 11) entries $$;

-- The rollups of all jobs that are still in rollup_queue. Reviewers may call this function, so it
-- must not accept job numbers, which would let them inspect jobs that they may not see.
create or replace function pending_rollups(of_measure text, of_batch text, of_profile text)
returns setof daily_rollup language plpgsql stable
security definer set search_path = draftmill, pg_temp as $$
begin
	return query select * from queued_rollups(array(select q from rollup_queue q
		where case ended
			when 'spend' then of_measure = 'spend'
			when 'flags' then of_measure in ('flags', 'overruled')
				and not (select is_recounting_flags())
			else true end), of_measure, of_batch, of_profile);
end $$;

-- The rollups of one measure, optionally for one batch or profile. Jobs that are still in
-- rollup_queue are included as extra rows, so the caller must sum the result.
create or replace function rollups(of_measure text, of_batch text, of_profile text)
returns setof daily_rollup language sql stable as $$
	select * from draftmill.daily_rollup
	where batch = coalesce(of_batch, '') and measure = of_measure
		and (of_profile is null or profile = of_profile)
	union all
	select * from draftmill.pending_rollups(of_measure, of_batch, of_profile)
$$;

-- Like rollups(), but adds negative rows that subtract replaced and canceled jobs. The caller must
-- sum the result, and a sum may be 0.
create or replace function counted_rollups(of_measure text, of_batch text, of_profile text)
returns setof daily_rollup language sql stable as $$
	select * from draftmill.rollups(of_measure, of_batch, of_profile)
	union all
	select batch, of_measure, kind, item, day, profile, profile_sha, arm, bin, -n, -total,
		squares, largest
	from draftmill.rollups(draftmill.replaced_measure(of_measure), of_batch, of_profile)
$$;

-- The rollups for a measure of text quality, without replaced or canceled jobs and standard texts.
-- If a job reused an earlier text, the metrics of the job that wrote the text are used.
--
-- The measures `loop` and `top_issue` are already stored this way, so read them with rollups().
create or replace function quality_rollups(of_measure text, of_batch text, of_profile text)
returns setof daily_rollup language sql stable as $$
	select * from (select * from draftmill.counted_rollups(of_measure, of_batch, of_profile)
		union all
		select * from draftmill.rollups('kept_' || of_measure, of_batch, of_profile)) r
	where case of_measure when 'end' then bin = 0
		when 'result' then kind not in ('later_review', 'kept', 'kept_approved', 'standard')
		else true end
$$;

-- The jobs that pass rates and stop reasons cover. `kind` is the outcome, and `item` the reason.
create or replace function rated_ends(of_batch text, of_profile text)
returns setof daily_rollup language sql stable as $$
	select * from draftmill.quality_rollups('end', of_batch, of_profile)
	where not draftmill.is_canceled_or_superseded(item)
$$;

-- How many finished jobs have the profile's standard text, and how many have a model's text.
-- Replaced and canceled jobs are left out. If @of_batch is set, only its jobs count.
create or replace function text_counts(of_batch text)
returns table (n_standard numeric, n_model numeric) language sql stable as $$
	select coalesce(sum(n) filter (where bin = 2), 0),
		coalesce(sum(n) filter (where bin < 2), 0)
	from draftmill.counted_rollups('end', of_batch, null)
	where not draftmill.is_canceled_or_superseded(item)
$$;

-- rollups(), separately for each batch.
create or replace function batch_rollups(of_measure text)
returns setof daily_rollup language sql stable as $$
	select * from (
		select * from draftmill.daily_rollup where measure = of_measure
		union all
		select * from draftmill.pending_rollups(of_measure, null, null)) s
	where batch <> ''
$$;

-- Whether it is time to process rollup_queue. That is so if the queue is long enough to slow down
-- reports, or has a job that is over a day old. The age limit ensures that a job is counted before
-- its table partition is dropped.
create or replace function rollup_is_due() returns boolean language sql stable
set search_path = draftmill, pg_temp as $$
	select count(*) > 500
		or coalesce(min(job_no) < draftmill.job_no_at(now() - interval '24 hours'), false)
	from (select unnest(jobs) as job_no from draftmill.rollup_queue limit 501) queued
$$;

-- Whether a job's output is released and not withdrawn.
create or replace function output_is_released(number bigint) returns boolean
language plpgsql stable as $$
begin
	return exists (select from draftmill.release where job_no = number)
		and not exists (select from draftmill.withdrawal where job_no = number);
end $$;

-- Returns @entry with only the jobs that count now. A canceled or replaced job can be subtracted
-- only after it and its review have ended. Until then, it goes back into the queue, if @requeues.
create or replace function countable_part(entry rollup_queue, requeues boolean)
returns rollup_queue language plpgsql set search_path = draftmill, pg_temp as $$
declare
	unfinished bigint[];
begin
	if entry.ended in ('outcome', 'review_end', 'spend', 'flags') then
		return entry;
	end if;
	unfinished := array(select number from unnest(entry.jobs) number
		where (select true from queue where job_no = number and kind = 'run')
			or (select true from open_review where job_no = number));
	insert into rollup_queue
		select unfinished, entry.ended, entry.reason where requeues and unfinished <> '{}';
	-- A job can be released just as a new revision replaces it. Its output has gone out, so do
	-- not subtract that job from the totals.
	entry.jobs := array(select number from unnest(entry.jobs) number
		where not output_is_released(number)
		except select unnest(unfinished));
	return entry;
end $$;

-- Adds @entries to the stored rollups, except to those of the days before @since. Each job is added
-- twice: to the rows of its batch, and to those of all jobs (batch '').
create or replace function add_to_rollups(entries rollup_queue[], since date) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	insert into daily_rollup as old
	select scope, measure, kind, item, day, profile, profile_sha, arm, bin,
		sum(n), sum(total), sum(squares), max(largest)
	from queued_rollups(entries, null, null, null),
		unnest(array['', nullif(batch, '')]) as scope
	where day >= since and (scope = '' or (scope is not null and measure <> 'day_time'))
	group by 1, 2, 3, 4, 5, 6, 7, 8, 9 order by 1, 2, 3, 4, 5, 6, 7, 8, 9
	on conflict on constraint daily_rollup_pkey do update
	set n = old.n + excluded.n, total = old.total + excluded.total,
		squares = old.squares + excluded.squares,
		largest = greatest(old.largest, excluded.largest);
end $$;

-- Moves about @max_rows jobs from rollup_queue into the rollups, and returns how many it moved.
-- Concurrent calls are safe, because each takes different jobs and all lock the rollups in the
-- same order.
create or replace function process_rollup_queue(max_rows int default 10000) returns int
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	entries cursor for select * from rollup_queue for update skip locked;
	taken rollup_queue[] := '{}';
	part rollup_queue;
	n_taken int := 0;
begin
	perform limit_idle_time();
	lock table daily_rollup in row exclusive mode; -- waits for reset_rollups()
	for entry in entries loop
		delete from rollup_queue where current of entries;
		part := countable_part((entry.jobs, entry.ended, entry.reason), requeues => true);
		taken := taken || part;
		n_taken := n_taken + cardinality(part.jobs);
		exit when n_taken >= max_rows;
	end loop;
	perform add_to_rollups(taken, '-infinity');
	return n_taken;
end $$;

-- process_rollup_queue() for workers. Returns null if a lock is not available within 100 ms.
create or replace function try_process_rollup_queue() returns int
language plpgsql set lock_timeout = '100ms' as $$
begin
	return draftmill.process_rollup_queue();
exception when lock_not_available then
	return null;
end $$;

-- Processes the whole queue without a worker, for example after a bulk load.
create or replace procedure drain_rollup_queue() language plpgsql as $$
begin
	while draftmill.process_rollup_queue() > 0 loop
		commit;
	end loop;
end $$;

-- ---- recounting ----

-- The entries of rollup_queue that count the whole audit trail.
create or replace function audit_trail_entries() returns setof rollup_queue
language sql stable set search_path = draftmill, pg_temp set enable_seqscan = on as $$
	(select array_agg(job_no), ended, reason
	from (select *, row_number() over (order by job_no) / 100 as chunk
		from (select job_no, 'outcome' as ended, null as reason from outcome
			union all select job_no, 'review_end', null from review_end
			union all
			select job_no, 'replacement', cancellation_reason(last_round(job_no))
			from replacement) every_end
		) numbered
	group by chunk, ended, reason order by chunk)
	union all
	select * from cancellation_entries(array(select c from v_cancellation c))
$$;

-- add_to_rollups() for any number of entries. See countable_part() for @requeues.
create or replace function add_all_to_rollups(entries rollup_queue[], since date, requeues boolean)
returns void language plpgsql set search_path = draftmill, pg_temp as $$
begin
	for i in 1..cardinality(entries) by 100 loop
		perform add_to_rollups(array(select countable_part(entry, requeues)
			from unnest(entries[i:i + 99]) entry), since);
	end loop;
end $$;

-- Whether roll_up_actions() has saved a rollup. It counts dropped jobs alone, whatever its day is.
create or replace function is_saved_action(measure text, kind text) returns boolean
language sql immutable as $$
	select measure in ('withdrawal', 'score')
		or measure = 'flags' and kind in ('read', 'defective')
$$;

-- Whether a rollup covers one of @days. Some measures are stored by week; see job_rollups().
create or replace function covers_any_day(measure text, day date, days date[]) returns boolean
language sql immutable as $$
	select day = any(days) or measure in ('time', 'wall_time')
		and array[day + 1, day + 2, day + 3, day + 4, day + 5, day + 6] && days
$$;

-- The days, from @since on, for which @stored has more jobs, reviews or calls than daily_rollup.
create or replace function undercounted_days(stored daily_rollup[], since date) returns setof date
language sql stable set search_path = draftmill, pg_temp set enable_seqscan = on as $$
	select day
	from (select batch, measure, day, n from unnest(stored)
		union all
		select batch, measure, day, -n from daily_rollup where day >= since) counted
	where batch = '' and measure in ('age', 'review', 'spend')
	group by day, measure having sum(n) > 0
$$;

-- Recounts the days whose jobs all still exist, and leaves the others as they are. Those are the
-- days before @first_day, and any up to @last_drop on which a job from before had a call, ended or
-- was reviewed. Only the recount can show the latter, so it cannot be left to the workers.
create or replace function recount_whole_days(first_day date, last_drop date) returns void
language plpgsql set search_path = draftmill, pg_temp set enable_seqscan = on as $$
declare
	since constant date := week_of(first_day);
	queued rollup_queue[];
	trail rollup_queue[];
	stored daily_rollup[];
	days date[];
begin
	with emptied as (delete from rollup_queue q returning q)
	select array(table emptied), array(select e from audit_trail_entries() e)
	into queued, trail;
	perform add_all_to_rollups(queued, '-infinity', requeues => false);

	with deleted as (
		delete from daily_rollup r
		where day >= since and not is_saved_action(measure, kind)
		returning r)
	select array(select r from deleted where (r).day <= last_drop) into stored;
	perform add_all_to_rollups(trail, since, requeues => true);

	days := array(select since + n from generate_series(0, first_day - since - 1) n
		union select undercounted_days(stored, since));
	delete from daily_rollup
	where covers_any_day(measure, day, days) and not is_saved_action(measure, kind);
	insert into daily_rollup
	select * from unnest(stored) where covers_any_day(measure, day, days);
end $$;

-- Recounts the rollups from the audit trail. Only the owner may call it. Workers can keep running,
-- because a single statement, with a single snapshot, empties the queue and reads the audit trail.
create or replace function reset_rollups() returns void
language plpgsql set search_path = draftmill, pg_temp set enable_seqscan = on as $$
begin
	lock table daily_rollup in exclusive mode;
	if exists (select from dropped_month) then
		perform recount_whole_days((max(month) + interval '1 month')::date,
			(max(at) at time zone 'UTC')::date)
		from dropped_month;
		return;
	end if;
	delete from daily_rollup;
	with emptied as (delete from rollup_queue)
	insert into rollup_queue select * from audit_trail_entries();
end $$;

-- ---- privileges ----

grant execute on routine rollup_is_due, process_rollup_queue, drain_rollup_queue
	to draftmill_worker, draftmill_operator;
grant execute on routine try_process_rollup_queue to draftmill_worker;
grant execute on routine pending_rollups, rollups, counted_rollups, quality_rollups,
	replaced_measure, batch_rollups, text_counts, rated_ends
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant execute on routine is_counted_release, counted_writer_of, is_recounting_flags, kept_outcome
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_cancellation to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine process_rollup_queue to draftmill_privacy;
