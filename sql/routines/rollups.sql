-- Daily rollups, which let reports avoid reading millions of jobs.
--
-- The commit that ends a job or a review, or replaces a job, also queues it in `rollup_queue`. A
-- worker later adds queued jobs to `daily_rollup` and dequeues them in one transaction. Readers add
-- the queued jobs to the stored rollups, so every snapshot counts each job once, even if no worker
-- is running.

create or replace function enqueue_rollup() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	insert into rollup_queue select array_agg(job_no), tg_table_name
		from added having count(*) > 0;
	return null;
end $$;

-- The Monday of a day's week.
create or replace function week_of(day date) returns date language sql immutable parallel safe as
$$ select day - (day - date '1970-01-05') % 7 $$;

-- Canceled and superseded jobs are excluded from quality metrics.
create or replace function is_canceled_or_superseded(stop_reason text) returns boolean
language sql immutable parallel safe as $$ select stop_reason in ('canceled', 'superseded') $$;

-- Durations are grouped into bins that are 2% wide.
create or replace function time_bin(ms bigint) returns int language sql immutable parallel safe as
$$ select floor(ln(greatest(ms, 0.5::float8)) / ln(1.02::float8))::int $$;

-- The rollups of these finished jobs. A null measure, batch or profile means all. Rounds after
-- `revise` and canceled or superseded jobs add cost, calls and critiques, but no output.
--
-- Every job passes through this query, so it is optimized for speed. Jobs finish roughly in
-- numerical order, so it reads each table once, in runs of consecutive numbers. It aggregates by a
-- small integer, the `slot`, before it attaches the names. `offset 0` and the settings pin the plan
-- to index scans and hash joins, even if the tables were small when it was planned.
create or replace function job_rollups(numbers bigint[], of_measure text, of_batch text,
	of_profile text)
returns setof daily_rollup language plpgsql stable security definer
set search_path = draftmill, pg_temp set timezone = 'UTC' set work_mem = '32MB' set jit = off
set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_bitmapscan = off
set enable_nestloop = off set enable_mergejoin = off set enable_sort = off as $$
declare
	wanted constant text := coalesce(of_measure, '%');
begin
	if numbers = '{}' then
		return;
	end if;
	return query
	with runs as materialized (
		select min(number) as low, max(number) as high
		from (select number, number - row_number() over (order by number) as run
			from unnest(numbers) number) numbered
		group by run),
	-- Each of these six reads one table of the audit trail.
	job_rows as (select j.* from runs, lateral (
		select job_no, batch, profile, profile_sha, arm, round, j.at as received_at, o.at,
			outcome, stop_reason, draft_no, n_calls, input_tokens, cached_tokens,
			output_tokens, cost_micro_usd as cost, active_ms, one_shot_passes,
			one_shot_micro_usd as one_shot, has_initial_draft, language
		from job j join outcome o using (job_no)
		where j.job_no between low and high and o.job_no between low and high
			and baseline_no is null and (of_batch is null or batch = of_batch)
			and (of_profile is null or profile = of_profile) offset 0) j offset 0),
	draft_rows as (select d.* from runs, lateral (
		select job_no, min(draft_no) as first_no, max(draft_no) as last_no,
			min(draft_no) filter (where origin = 'refined') as first_refined_no,
			array_agg(draft_no) filter (where n_failed > 0) as failed_nos,
			max(n_bytes) as n_bytes, least(sum(n_changed), max(n_bytes)) as n_changed
		from draft where job_no between low and high group by job_no) d offset 0),
	step_rows as (select s.* from runs, lateral (
		select job_no, step_no, call_no, input = 'responded' as is_response, role,
			input_tokens, output_tokens, cost_micro_usd as cost, latency_ms, n_spans,
			n_edits, rejected, chosen_draft_no, saved_micro_usd as saved,
			provider_batch is null as is_live
		from step where job_no between low and high
			and (call_no is not null or chosen_draft_no is not null)
		offset 0) s offset 0),
	attempt_rows as (select a.* from runs, lateral (
		select job_no, sum(latency_ms)::bigint as attempt_ms
		from attempt where job_no between low and high group by job_no) a offset 0),
	critique_rows as (select c.* from runs, lateral (
		select job_no, step_no, draft_no, valid, verdict, score, shape, n_cut, n_unlisted
		from critique where job_no between low and high offset 0) c offset 0),
	issue_rows as (select i.* from runs, lateral (
		select job_no, step_no, severity, category,
			invalid_citation is not null as has_invalid_citation,
			at is null and not is_ambiguous and snippet ~ '\S' as is_unanchored
		from issue where job_no between low and high offset 0) i offset 0),

	-- These join the rows to jobs. Only those that the requested measure needs are evaluated.
	ended as materialized (
		select *, is_canceled_or_superseded(stop_reason) as is_excluded,
			dense_rank() over (order by profile_sha, profile collate "C",
				batch collate "C", arm collate "C", at::date) as slot
		from job_rows),
	slots as materialized (
		select slot, batch, profile, profile_sha, arm, at::date as day, count(*) as n_jobs,
			min(received_at) as first_received_at
		from ended group by 1, 2, 3, 4, 5, 6),
	versions as materialized (
		select slot, severity_threshold, issue_names
		from slots, lateral (select * from v_profile
			where profile_sha = slots.profile_sha offset 0) p),
	drafted as materialized (
		select slot, job_no, round, is_excluded, cost, n_bytes, n_changed, first_no,
			failed_nos, first_refined_no, outcome, one_shot_passes, one_shot, language,
			n_calls > 0 and not has_initial_draft as is_generated,
			coalesce(draft_no, last_no) as final_no,
			(date_part('epoch', at - received_at) * 1000)::bigint as elapsed_ms
		from ended left join draft_rows using (job_no)),
	steps as materialized (
		select slot, s.* from step_rows s join ended using (job_no)),
	-- Sums of float8 are exact at this magnitude, and cheaper than sums of bigint.
	job_steps as (
		select job_no, max(chosen_draft_no) as chosen_no,
			sum(latency_ms::float8) filter (where is_response)::bigint as response_ms,
			(min(array[step_no, input_tokens]) filter (where role = 'critic'
				and input_tokens is not null))[2] as first_input
		from steps group by job_no),
	jobs as materialized (
		select slot, round, is_excluded, cost, first_no, final_no, failed_nos,
			first_refined_no, coalesce(chosen_no, 0) as chosen_no, one_shot,
			is_generated, first_input, elapsed_ms, outcome, language,
			elapsed_ms - coalesce(response_ms, 0) - coalesce(attempt_ms, 0)
				as overhead_ms
		from drafted left join job_steps using (job_no)
			left join attempt_rows using (job_no)),
	-- The critic's first valid critique of each job, and the number of its serious issues.
	first_critiques as materialized (
		select slot, c.job_no, critiqued[2] = any(failed_nos) is not true as passed_checks,
			count(*) filter (where severity >= severity_threshold
				and is_unanchored is not true) as n_serious
		from (select job_no, min(array[step_no, draft_no]) as critiqued
			from critique_rows where verdict is not null group by 1) c
		join drafted using (job_no) join versions using (slot)
		left join issue_rows i on (i.job_no, i.step_no) = (c.job_no, critiqued[1])
		where round = 0 and not is_excluded group by 1, 2, 3),
	-- The hours that a provider batch takes say nothing about the model's latency.
	calls as materialized (
		select slot, role,
			case when is_live and latency_ms >= 0 then time_bin(latency_ms) end as bin,
			count(*) as n, count(*) filter (where not is_response) as n_failed,
			sum(latency_ms) as total_ms, max(latency_ms) as largest_ms,
			coalesce(sum(cost), 0) as cost,
			count(saved) as n_discounted, sum(saved) as saved,
			count(input_tokens) as n_in, sum(input_tokens) as input_tokens,
			sum(input_tokens::float8 * input_tokens) as squares_in,
			count(output_tokens) as n_out, sum(output_tokens) as output_tokens,
			count(n_spans) as n_asked, sum(n_spans) as n_spans,
			count(n_edits) as n_edited, sum(n_edits) as n_edits,
			count(*) filter (where n_spans = 0) as n_rewrites,
			count(*) filter (where n_spans = 0 and rejected is null) as n_taken
		from steps where call_no is not null group by 1, 2, 3),

	-- One branch for each measure.
	measured (slot, measure, kind, item, bin, n, total, squares, largest) as (
		select slot, 'end', outcome, stop_reason, 0, count(*), 0::numeric, null::float8,
			null::bigint
		from ended where 'end' like wanted and round = 0 group by 1, 3, 4
		union all
		-- For the dashboard: how jobs ended, by language. Later rounds only add reviews.
		select slot, 'result', case when round > 0 then 'later_review'
				when outcome = 'escalated' then 'review'
				when outcome = 'failed' then 'failed'
				when final_no <> chosen_no then 'refined' else 'first' end,
			coalesce(language, ''), 0, count(*), 0, null, null
		from jobs
		where 'result' like wanted and not is_excluded
			and (round = 0 or outcome = 'escalated')
		group by 1, 3, 4
		union all
		-- The age in ms of the oldest job at the start of the day, for v_batch.
		select slot, 'age', '', '', 0, n_jobs, 0, null,
			(extract(epoch from day::timestamptz - first_received_at) * 1000)::bigint
		from slots where 'age' like wanted
		union all
		select slot, 'usage', v.kind, item, 0, n, v.total, null, null
		from (select slot, case when is_excluded then stop_reason else '' end as item,
				count(*) as n, sum(input_tokens) as input_tokens,
				sum(cached_tokens) as cached_tokens,
				sum(output_tokens) as output_tokens, sum(cost) as cost
			from ended where 'usage' like wanted group by 1, 2) used,
			lateral (values ('input_tokens', input_tokens),
				('cached_tokens', cached_tokens),
				('output_tokens', output_tokens), ('cost', cost)) v (kind, total)
		union all
		-- Check results of the first and final draft. `total` counts refined outputs.
		select slot, 'checks',
			case when chosen_no = any(failed_nos) then 'failing' else 'passing' end,
			case when final_no = any(failed_nos) then 'failing' else 'passing' end,
			0, count(*),
			count(*) filter (where final_no >= first_refined_no), null, null
		from jobs
		where 'checks' like wanted and round = 0 and not is_excluded
			and first_no <= chosen_no
		group by 1, 3, 4
		union all
		-- A job that never called the generator has no one-shot cost to compare with.
		select slot, 'cost', v.kind, '', 0, n, v.total, v.squares, null
		from (select slot, round > 0 as is_later, count(*) as n,
				sum(one_shot) as one_shot, sum(cost) as cost,
				sum(cost::float8 * cost) as squares
			from jobs where 'cost' like wanted and not is_excluded
				and (round > 0 or is_generated)
			group by 1, 2) paid,
			lateral (values ('one_shot', false, one_shot, null),
				('job', false, cost, squares),
				('later_round', true, cost, squares))
				v (kind, is_later, total, squares)
		where v.is_later = paid.is_later
		union all
		-- For loop_comparison(). `total` is the cost, or the number of defects.
		select slot, 'loop', v.kind, v.item, 0, v.n, v.total, null, null
		from (select d.slot, outcome = 'escalated' as needs_review, one_shot_passes,
				count(*) as n, sum(cost) as cost,
				coalesce(sum(one_shot), 0) as one_shot,
				sum(n_serious) filter (where passed_checks) as n_defects
			from drafted d left join first_critiques using (job_no)
			where 'loop' like wanted and round = 0 and outcome <> 'failed'
			group by 1, 2, 3) compared,
			lateral (values ('loop', 'cost', n, cost),
				('oneshot', 'cost', n, one_shot),
				('loop', case when needs_review then 'review' else 'released' end,
					n, coalesce(n_defects, 0)),
				('oneshot', case when one_shot_passes then 'released'
					else 'review' end, n, 0)) v (kind, item, n, total)
		union all
		-- `total` counts the critiques without a serious issue.
		select slot, 'first_critique', '', '', 0, count(*),
			count(*) filter (where n_serious = 0), null, null
		from first_critiques where 'first_critique' like wanted group by 1
		union all
		-- For top_issues(). `total` counts escalated jobs, and `largest` is a job to quote.
		-- The bins only provide several of those, in case one is erased.
		select slot, 'top_issue', source, name, (job_no % 8)::int, count(*),
			count(*) filter (where outcome = 'escalated'), null, max(job_no)
		from (select distinct slot, job_no, outcome, source,
				case when name = any(issue_names) then name
					else generic_name end as name
			from (select i.* from runs, lateral (select * from job_issues(low, high)
				offset 0) i offset 0) i
			join ended using (job_no) join versions using (slot)
			where 'top_issue' like wanted and round = 0 and not is_excluded) found
		group by 1, 3, 4, 5
		union all
		-- Durations need many bins, so `time` and `wall_time` are stored by week.
		-- `day_time` is the daily version for alerts and the dashboard.
		select slot, measure, stage, '', bin, n, total, null, largest
		from (select slot, role, bin, n, total_ms, largest_ms
			from calls where bin is not null
			union all
			select slot, 'job', time_bin(active_ms), count(*),
				sum(active_ms), max(active_ms)
			from ended where round = 0 and n_calls > 0 and not is_excluded group by 1, 3
			) times (slot, stage, bin, n, total, largest),
			(values ('time'), ('day_time')) m (measure)
		where wanted in ('%', 'time', 'day_time') and measure like wanted
		union all
		-- These are elapsed_ms and overhead_ms of v_job.
		select slot, 'wall_time', kind, '', time_bin(ms), count(*), sum(ms), null, max(ms)
		from (select slot, 'elapsed', greatest(elapsed_ms, 0) from jobs where round = 0
			union all
			select slot, 'own', greatest(overhead_ms, 0) from jobs where round = 0
			) times (slot, kind, ms)
		where 'wall_time' like wanted group by 1, 3, 5
		union all
		select slot, 'call', role, v.item, 0, sum(v.n)::bigint, sum(v.total), null, null
		from calls, lateral (values ('cost', n, cost), ('failed', n_failed, n_failed),
			('saved', n_discounted, saved), ('input_tokens', n_in, input_tokens),
			('output_tokens', n_out, output_tokens),
			('spans', n_asked, n_spans), ('edits', n_edited, n_edits),
			('rewrites_taken', n_rewrites, n_taken)) v (item, n, total)
		where 'call' like wanted group by 1, 3, 4
		union all
		-- The critic's later calls are all of its calls minus each job's first.
		select slot, 'critic_input', v.kind, '', 0, v.n, v.total, v.squares, null
		from (select slot, count(first_input) as n, sum(first_input) as total,
				sum(first_input::float8 * first_input) as squares
			from jobs group by 1) first
		join (select slot, sum(n_in)::bigint as n, sum(input_tokens) as total,
				sum(squares_in) as squares
			from calls where role = 'critic' group by 1) whole using (slot),
			lateral (values ('first', first.n, first.total, first.squares),
				('later', whole.n - first.n, whole.total - first.total,
					whole.squares - first.squares)) v (kind, n, total, squares)
		where 'critic_input' like wanted
		union all
		select slot, 'critique', v.kind, '', 0, n, n * v.value, null, null
		from (select slot, valid, score, shape, n_cut, n_unlisted, count(*) as n
			from critique_rows join ended using (job_no)
			where 'critique' like wanted group by 1, 2, 3, 4, 5, 6) critiques,
			lateral (values (case when valid then 'valid' else 'invalid' end, 0),
				('score', case when valid then score end),
				(nullif(shape, 'whole'), 0), ('cut', nullif(n_cut, 0)),
				('unlisted', nullif(n_unlisted, 0))) v (kind, value)
		where v.kind is not null and v.value is not null
		union all
		select slot, 'issue', v.kind, v.item, 0, n, 0, null, null
		from (select slot, severity, category, is_unanchored, has_invalid_citation,
				count(*) as n, tool.role is null as by_critic
			from issue_rows join ended using (job_no)
			left join (select job_no, step_no, role from steps where role = 'tool') tool
				using (job_no, step_no)
			where 'issue' like wanted group by 1, 2, 3, 4, 5, by_critic) issues,
			lateral (values ('severity', severity::text, by_critic),
				('category', category, by_critic),
				('unanchored', '', is_unanchored),
				('invalid_citations', '', has_invalid_citation))
				v (kind, item, counts)
		where v.counts
		union all
		-- This is v_edit_ratio.
		select slot, 'edits', v.kind, '', 0, n, v.total, null, null
		from (select slot, count(*) as n, sum(n_bytes) as bytes, sum(n_changed) as changed
			from drafted
			where 'edits' like wanted and round = 0 and not is_excluded and n_bytes > 0
			group by 1) edited,
			lateral (values ('bytes', bytes), ('changed', changed)) v (kind, total)
		union all
		select slot, 'failure', coalesce(requested_model, role), class, 0,
			count(*), 0, null, null
		from attempt_rows join ended e using (job_no),
			lateral (select requested_model, role, class from v_failure
				where job_no = e.job_no offset 0) failed
		where 'failure' like wanted group by 1, 3, 4)

	select batch, measure, coalesce(kind, ''),
		-- A category that the critic invented may quote the draft, so it is dropped.
		case when (measure, kind) <> ('issue', 'category') or (select body::jsonb
				from profile p where p.profile_sha = s.profile_sha)
				-> 'categories' ? item
			then item else '' end,
		case when measure in ('time', 'wall_time') then week_of(day) else day end,
		profile, profile_sha, coalesce(arm, ''), bin, n, total::bigint, squares, largest
	from measured join slots s using (slot) where n > 0;
end $$;

-- The measure `review` of these ended reviews. A null batch or profile means all. `bin` is 1 for a
-- replaced review of a later round.
create or replace function review_rollups(numbers bigint[], of_batch text, of_profile text)
returns setof daily_rollup language sql stable security definer
set search_path = draftmill, pg_temp set enable_seqscan = off set jit = off as $$
	select batch, 'review',
		case when c.n is not null then 'decided' when reason = 'rerun' then 'replaced'
			else 'closed undecided' end,
		reason, (c.at at time zone 'UTC')::date, profile, profile_sha, coalesce(arm, ''),
		(reason = 'rerun' and round > 0)::int, count(*), 0, null::float8, null::bigint
	from unnest(numbers) number,
		lateral (select n, reason, at from review_end where job_no = number limit 1) c,
		lateral (select batch, profile, profile_sha, arm, round from job
			where job_no = number limit 1) j
	where (of_batch is null or batch = of_batch)
		and (of_profile is null or profile = of_profile)
	group by 1, 3, 4, 5, 6, 7, 8, 9
$$;

-- The rollups of these rows of the queue. Several rows of the result may have the same key.
create or replace function queued_rollups(queued rollup_queue[], of_measure text, of_batch text,
	of_profile text)
returns setof daily_rollup language plpgsql stable set search_path = draftmill as $$
begin
	if of_measure is distinct from 'review' then
		return query select * from job_rollups(
			array(select unnest(jobs) from unnest(queued) where ended = 'outcome'),
			of_measure, of_batch, of_profile);
	end if;
	-- A replaced job is taken out of these measures again, except for what it cost.
	return query
		select batch, measure, kind, item, day, profile, profile_sha, arm, bin, -n, -total,
			squares, largest
		from unnest(array['loop', 'top_issue']) as wanted, job_rollups(
			array(select unnest(jobs) from unnest(queued) where ended = 'replacement'),
			wanted, of_batch, of_profile)
		where wanted = coalesce(of_measure, wanted) and (measure, item) <> ('loop', 'cost');
	-- For v_batch: how the replaced jobs had ended. Those that failed had not ended yet.
	if coalesce(of_measure, 'replaced') = 'replaced' then
		return query
			select batch, 'replaced', kind, item, day, profile, profile_sha, arm, bin,
				n, total, squares, largest
			from job_rollups(array(select unnest(jobs) from unnest(queued)
				where ended = 'replacement'), 'end', of_batch, of_profile)
			where kind <> 'failed';
	end if;
	-- The same for the batch page.
	if coalesce(of_measure, 'replaced_result') = 'replaced_result' then
		return query
			select batch, 'replaced_result', kind, item, day, profile, profile_sha, arm,
				bin, n, total, squares, largest
			from job_rollups(array(select unnest(jobs) from unnest(queued)
				where ended = 'replacement'), 'result', of_batch, of_profile);
	end if;
	if coalesce(of_measure, 'review') = 'review' then
		return query select * from review_rollups(
			array(select unnest(jobs) from unnest(queued) where ended = 'review_end'),
			of_batch, of_profile);
	end if;
end $$;

-- The rollups of the whole queue. A reviewer may call this, but may not choose the jobs.
create or replace function pending_rollups(of_measure text, of_batch text, of_profile text)
returns setof daily_rollup language plpgsql stable
security definer set search_path = draftmill, pg_temp as $$
begin
	return query select * from queued_rollups(array(select q from rollup_queue q),
		of_measure, of_batch, of_profile);
end $$;

-- The current rollups of one measure, for a batch and a profile (null means all). Several rows may
-- have the same key.
create or replace function rollups(of_measure text, of_batch text, of_profile text)
returns setof daily_rollup language sql stable as $$
	select * from draftmill.daily_rollup
	where batch = coalesce(of_batch, '') and measure = of_measure
		and (of_profile is null or profile = of_profile)
	union all
	select * from draftmill.pending_rollups(of_measure, of_batch, of_profile)
$$;

-- The same, separately for each batch.
create or replace function batch_rollups(of_measure text)
returns setof daily_rollup language sql stable as $$
	select * from (
		select * from draftmill.daily_rollup where measure = of_measure
		union all
		select * from draftmill.pending_rollups(of_measure, null, null)) s
	where batch <> ''
$$;

-- Whether the queue is long enough to slow down readers, or has a job that is over a day old. A job
-- that is still queued when its partition is dropped would be missing from the rollups.
create or replace function rollup_is_due() returns boolean language sql stable as $$
	select count(*) > 500
		or coalesce(min(job_no) < draftmill.job_no_at(now() - interval '24 hours'), false)
	from (select unnest(jobs) as job_no from draftmill.rollup_queue limit 501) queued
$$;

-- Moves about @max_rows queued jobs into the rollups, and returns their number. Concurrent calls
-- are safe, because each takes different jobs and all lock the rollups in the same order.
create or replace function process_rollup_queue(max_rows int default 10000) returns int
language plpgsql security definer set search_path = draftmill, pg_temp
set enable_nestloop = on set jit = off as $$
declare
	entries cursor for select * from rollup_queue for update skip locked;
	taken rollup_queue[] := '{}';
	n_taken int := 0;
begin
	perform limit_idle_time();
	lock table daily_rollup in row exclusive mode; -- waits for reset_rollups()
	for entry in entries loop
		delete from rollup_queue where current of entries;
		taken := taken || (entry.jobs, entry.ended)::rollup_queue;
		n_taken := n_taken + cardinality(entry.jobs);
		exit when n_taken >= max_rows;
	end loop;

	-- A job counts in its batch, and once more among all jobs.
	insert into daily_rollup as old
	select scope, measure, kind, item, day, profile, profile_sha, arm, bin,
		sum(n), sum(total), sum(squares), max(largest)
	from queued_rollups(taken, null, null, null), unnest(array['', nullif(batch, '')]) as scope
	where scope = '' or (scope is not null and measure <> 'day_time')
	group by 1, 2, 3, 4, 5, 6, 7, 8, 9 order by 1, 2, 3, 4, 5, 6, 7, 8, 9
	on conflict on constraint daily_rollup_pkey do update
	set n = old.n + excluded.n, total = old.total + excluded.total,
		squares = old.squares + excluded.squares,
		largest = greatest(old.largest, excluded.largest);
	return n_taken;
end $$;

-- The same for workers. Returns null instead of waiting for another transaction.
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

-- Deletes the rollups and requeues the whole audit trail. Only the owner may call it. Workers can
-- keep running, because a single statement, with a single snapshot, empties and refills the queue.
create or replace function reset_rollups()
returns void language sql set search_path = draftmill, pg_temp as $$
	lock table daily_rollup in exclusive mode;
	delete from daily_rollup;
	with emptied as (delete from rollup_queue)
	insert into rollup_queue
	select array_agg(job_no), ended
	from (select job_no, ended, row_number() over (order by job_no) / 100 as chunk
		from (select job_no, 'outcome' as ended from outcome
			union all select job_no, 'review_end' from review_end
			union all select job_no, 'replacement' from replacement) every_end
		) numbered
	group by chunk, ended order by chunk;
$$;

-- One row for each job that has not ended. It reads the queue, not all jobs.
create or replace view v_running as
select job_no, batch, profile, profile_sha, arm, round, at, baseline_no
from queue join job using (job_no) where kind = 'run';

-- One row for each batch that has a job or was changed. A replaced job does not count.
-- spent_usd is what counts against the budget.
create or replace view v_batch as
with parts (batch, n_running, n_done, n_needs_review, cost, started_at) as (
	select batch, count(*), 0, 0, 0, min(at) from v_running r
	where batch is not null and round = 0
		and not exists (select from replacement where job_no = r.job_no)
	group by batch
	union all
	select batch, 0, n, n * (kind = 'escalated')::int, 0, null from batch_rollups('end')
	where item <> 'superseded'
	union all
	select batch, 0, -n, -n * (kind = 'escalated')::int, 0, null from batch_rollups('replaced')
	union all
	select batch, 0, 0, 0, total, null from batch_rollups('usage') where kind = 'cost'
	union all
	select batch, 0, 0, 0, 0, day::timestamp at time zone 'UTC' - largest * interval '1 ms'
	from batch_rollups('age')
	union all
	-- Evaluations have no rollups.
	select batch, 0, 1, 0, cost_micro_usd, j.at from job j, lateral (
		select cost_micro_usd from outcome where job_no = j.job_no offset 0) o
	where baseline_no is not null
	union all
	select batch, 0, 0, 0, 0, null from batch)
select batch, coalesce(b.state, 'running') as state, b.reason, b.detail, n_jobs, n_done,
	n_needs_review,
	trim_scale(greatest(cost / 1e6, s.spent_usd)) as spent_usd,
	trim_scale(b.budget / 1e6) as budget_usd,
		coalesce(started_at, b.changed_at) as started_at,
	b.changed_at
from (select batch collate "default" as batch, sum(n_running + n_done)::bigint as n_jobs,
		sum(n_done)::bigint as n_done, sum(n_needs_review)::bigint as n_needs_review,
		sum(cost)::bigint as cost, min(started_at) as started_at
	from parts group by 1) summed
left join batch b using (batch) left join v_spend s using (batch);

-- ---- privileges ----

grant execute on routine rollup_is_due, process_rollup_queue, drain_rollup_queue
	to draftmill_worker, draftmill_operator;
grant execute on routine try_process_rollup_queue to draftmill_worker;
grant execute on routine pending_rollups, rollups, batch_rollups, week_of,
	is_canceled_or_superseded
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant execute on routine job_rollups, review_rollups, queued_rollups
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_batch
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_running to draftmill_worker, draftmill_operator, draftmill_reader;
