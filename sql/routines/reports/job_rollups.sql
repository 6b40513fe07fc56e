-- Computes the rollups of a set of jobs, with the measures in measures.sql, spending.sql and
-- flags.sql.

-- Computes the rollups for the jobs @numbers. The other arguments are optional filters, and
-- @of_measure may list several measures, with commas between them. The steps and the critiques are
-- read only if one of those needs them. The `set` clauses restrict the plan to index scans and hash
-- joins.
create or replace function job_rollups(numbers bigint[], of_measure text, of_batch text,
	of_profile text)
returns setof daily_rollup language plpgsql stable security definer
set search_path = draftmill, pg_temp set timezone = 'UTC' set work_mem = '32MB'
set enable_bitmapscan = off set enable_nestloop = off as $$
declare
	wanted constant text[] := string_to_array(of_measure, ',');
	runs int8multirange;
	jobs finished_job[];
	writers finished_job[];
begin
	if numbers = '{}' then
		return;
	end if;
	runs := runs_of(numbers);
	jobs := array(select j from jobs_in(numbers, runs, of_batch, of_profile) j);
	writers := array(select j from unnest(jobs) j where not is_kept and not is_standard);

	-- Latency histograms take many rows, so `time` and `wall_time` are stored by week. Alerts
	-- and the quality page need daily values, so `time` is also stored by day, as `day_time`.
	return query
	with s (steps) as materialized (select array(select s from steps_of(jobs, runs) s)),
	c (critiques) as materialized (select array(select c from critiques_of(jobs, runs) c))
	select batch, measure, coalesce(kind, ''), item,
		case when measure in ('time', 'wall_time') then week_of(day) else day end,
		profile, profile_sha, coalesce(arm, ''), bin, n, total::bigint, squares, largest
	from (select 'end' as measure, * from measure_end(jobs)
		union all select 'result', m.* from s, measure_result(jobs, steps) m
		union all select 'age', * from measure_age(jobs)
		union all select 'usage', * from measure_usage(jobs)
		union all select 'cost', * from measure_cost(writers)
		union all select 'loop', m.* from c, measure_loop(writers, runs, critiques) m
		union all select 'checks', m.* from s, measure_checks(writers, runs, steps) m
		union all select 'edits', * from measure_edits(writers, runs)
		union all select 'first_critique', m.*
			from c, measure_first_critique(writers, critiques) m
		union all select 'critique', m.* from c, measure_critique(critiques) m
		union all select 'issue', m.*
			from s, c, measure_issue(writers, runs, steps, critiques) m
		union all select 'top_issue', * from measure_top_issue(writers, runs)
		union all select 'flags', m.* from c, measure_flags(jobs, critiques) m
		union all select 'call', m.* from s, measure_call(steps) m
		union all select 'critic_input', m.* from s, measure_critic_input(steps) m
		union all select 'failure', * from measure_failure(jobs, runs)
		union all select 'wall_time', m.* from s, measure_wall_time(writers, runs, steps) m
		union all select unnest(array['time', 'day_time']), m.*
			from s, measure_time(writers, steps) m
			where wanted is null or wanted && '{time, day_time}') measured
	join (select distinct group_no, batch, profile, profile_sha, arm, day
		from unnest(jobs)) groups using (group_no)
	where n > 0 and (wanted is null or measure = any(wanted))
	union all
	select r.* from s, spending_rollups(jobs, steps) r
	where wanted is null or 'spend' = any(wanted);
end $$;

-- Returns the rollups that reclassify the drafting and checking costs of these jobs as `replaced`
-- in the spending report. A @sign of -1 reverses that.
create or replace function replaced_spending(numbers bigint[], of_batch text, sign int)
returns setof daily_rollup language sql stable set search_path = draftmill, pg_temp as $$
	select batch, measure, purpose, item, day, profile, profile_sha, arm, bin, factor * n,
		factor * total, squares, largest
	from job_rollups(numbers, 'spend', of_batch, null),
		lateral (values (kind, -sign), ('replaced', sign)) move (purpose, factor)
	where kind in ('first_drafts', 'checking')
$$;

-- The measure `spend` for the jobs that have not ended. It first selects the jobs that have a
-- cost, because most jobs of a backlog have made no call yet.
create or replace function unfinished_spending() returns setof daily_rollup
language plpgsql stable security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on as $$
begin
	return query select * from job_rollups(array(
		select distinct job_no
		from unnest((select range_agg(int8range(job_no, job_no + 1)) from queue
			where kind = 'run')) run
		cross join lateral (
			select job_no from step
			where job_no >= lower(run) and job_no < upper(run) and cost_micro_usd > 0
			offset 0) paid), 'spend', null, null);
end $$;

-- ---- privileges ----

grant execute on routine unfinished_spending
	to draftmill_worker, draftmill_operator, draftmill_reader;
