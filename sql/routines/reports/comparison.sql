-- Compares the jobs of an evaluation with the baseline jobs that they repeat.
-- config/manual/database.md gives an overview under "Comparing an evaluation".

-- Pairs each evaluation job (the candidate) with the baseline job that it repeats. If a pair is
-- excluded from the statistics, `left_out` gives the reason. Erasing a finished job does not change
-- the statistics, because its outcome and cost remain.
create or replace view v_evaluation_pair as
with side as not materialized (
	select job_no, j.id, j.profile_sha, o.outcome, o.stop_reason, o.draft_no, o.cost_micro_usd,
		o.outcome in ('passed', 'direct') as passed,
		o.outcome in ('passed', 'direct') and o.draft_no = coalesce((
			select max(chosen_draft_no) from step s where s.job_no = j.job_no), 0)
			as passed_first,
		o.stop_reason = 'high_stakes' as high_stakes,
		o.stop_reason = 'high_stakes' and o.draft_no = coalesce((
			select max(chosen_draft_no) from step s where s.job_no = j.job_no), 0)
			as high_stakes_first,
		-- A failure or a missed deadline says nothing about the profile's quality.
		o.outcome = 'failed' or o.stop_reason = 'expired' as was_stopped
	from job j left join outcome o using (job_no))
select e.batch, e.job_no, e.baseline_no, b.id,
	case when b.job_no is null or (is_erased(e.salt) and c.outcome is null) then 'dropped'
		when b.was_stopped or c.was_stopped then 'stopped'
		when e.standard = 'used' then 'standard'
		when b.outcome is null or c.outcome is null then 'running' end as left_out,
	b.profile_sha as baseline_profile_sha, c.profile_sha as candidate_profile_sha,
	b.stop_reason as baseline_stop_reason, c.stop_reason as candidate_stop_reason,
	b.draft_no as baseline_draft_no, c.draft_no as candidate_draft_no,
	b.passed as baseline_passed, c.passed as candidate_passed,
	b.passed_first as baseline_passed_first, c.passed_first as candidate_passed_first,
	b.cost_micro_usd as baseline_micro_usd, c.cost_micro_usd as candidate_micro_usd,
	(select result from v_judged v where v.job_no = e.job_no and kind = 'baseline') as judged,
	b.high_stakes as baseline_high_stakes, c.high_stakes as candidate_high_stakes,
	b.high_stakes_first as baseline_high_stakes_first,
	c.high_stakes_first as candidate_high_stakes_first
from job e
join side c using (job_no)
left join side b on b.job_no = e.baseline_no
where e.baseline_no is not null;

-- Draws and stores a repeatable sample of up to @max_rows evaluation jobs, which `draftmill judge`
-- compares with their baseline jobs. Each row names the two drafts to compare, and draft number -1
-- stands for the baseline job's final draft.
create or replace function draw_evaluation_pairs(of_batch text, max_rows int)
returns setof judge_sample language sql security definer set search_path = draftmill, pg_temp
set enable_seqscan = on as $$
	with drawn as (
		select job_no, 'baseline', candidate_draft_no, (-1)::smallint
		from v_evaluation_pair p
		where batch = of_batch and left_out is null
			and baseline_draft_no is not null and candidate_draft_no is not null
			and not exists (select from job j
				where j.job_no in (p.job_no, p.baseline_no) and is_erased(j.salt))
		order by md5(job_no::text) limit max_rows),
	kept as (insert into judge_sample select * from drawn on conflict do nothing)
	select * from drawn
$$;

-- The pairs of an evaluation that are included in its statistics. With @high_stakes_pass, a job
-- that went to review only because of its high stakes is treated as passed.
create or replace function counted_pairs(of_batch text, high_stakes_pass boolean)
returns table (baseline_no bigint, baseline_passed boolean, candidate_passed boolean,
	baseline_passed_first boolean, candidate_passed_first boolean, baseline_micro_usd bigint,
	candidate_micro_usd bigint, judged text) language sql stable as $$
	select baseline_no, baseline_passed or (high_stakes_pass and baseline_high_stakes),
		candidate_passed or (high_stakes_pass and candidate_high_stakes),
		baseline_passed_first or (high_stakes_pass and baseline_high_stakes_first),
		candidate_passed_first or (high_stakes_pass and candidate_high_stakes_first),
		baseline_micro_usd, candidate_micro_usd, judged
	from draftmill.v_evaluation_pair where batch = of_batch and left_out is null
$$;

-- Draws 2,000 bootstrap resamples of an evaluation's jobs. For each resample, returns the cost per
-- passed output of the baseline and of the candidate profile. A cost is null if no output passed.
--
-- To bound the work, jobs are split into at most 1,000 groups, and whole groups are drawn. The
-- random numbers come from the MINSTD generator (Park, Miller and Stockmeyer 1993) instead of
-- random(), so that the result is reproducible.
create or replace function resample_costs(of_batch text, high_stakes_pass boolean)
returns table (baseline float8, candidate float8) language sql stable
set search_path = draftmill, pg_temp set enable_seqscan = on as $$
	with recursive groups as (
		select place % 1000 as place,
			sum(baseline_micro_usd)::float8 as b_cost,
			sum(baseline_passed::int)::float8 as b_passed,
			sum(candidate_micro_usd)::float8 as c_cost,
			sum(candidate_passed::int)::float8 as c_passed
		from (select *, row_number() over (order by md5(baseline_no::text) collate "C") - 1
				as place
			from counted_pairs(of_batch, high_stakes_pass)) p
		group by 1),
	totals as materialized (
		select count(*) as n, array_agg(b_cost order by place) as b_cost,
			array_agg(b_passed order by place) as b_passed,
			array_agg(c_cost order by place) as c_cost,
			array_agg(c_passed order by place) as c_passed
		from groups),
	-- Precompute 48271^i mod (2^31 - 1). Multiplying a seed by these values gives a sequence of
	-- pseudorandom numbers, so each resample needs only its own seed.
	multipliers (i, multiplier) as (
		select 1, 48271::bigint from totals where n > 0
		union all
		select i + 1, multiplier * 48271 % 2147483647 from multipliers, totals where i < n),
	seeds as materialized (
		select ('x' || left(md5(resample::text), 7))::bit(28)::bigint + 1 as seed
		from generate_series(1, 2000) resample)
	select r.* from totals, seeds, lateral (
		select sum(b_cost[drawn]) / nullif(sum(b_passed[drawn]), 0) / 1e6,
			sum(c_cost[drawn]) / nullif(sum(c_passed[drawn]), 0) / 1e6
		from (select (seed * multiplier % 2147483647 % n)::int + 1 as drawn
			from multipliers offset 0) draws) r
$$;

-- The 95% bootstrap intervals for an evaluation's cost per passed output: for the baseline, for the
-- candidate, and for their relative difference. With fewer than 10 pairs of jobs, the intervals
-- would be misleadingly narrow, so they are null.
create or replace function bootstrap_cost_bounds(of_batch text, high_stakes_pass boolean,
	n_pairs bigint)
returns table (baseline_low float8, baseline_high float8,
	candidate_low float8, candidate_high float8,
	difference_low float8, difference_high float8) language sql stable as $$
	with resampled as (
		select array_agg(baseline) as baselines,
			array_agg(candidate) as candidates,
			array_agg(candidate / nullif(baseline, 0) - 1) as differences
		from draftmill.resample_costs(of_batch, high_stakes_pass)
		where n_pairs >= 10
	)
	select baseline.*, candidate.*, difference.*
	from resampled
	cross join lateral draftmill.percentile_bounds(baselines) baseline
	cross join lateral draftmill.percentile_bounds(candidates) candidate
	cross join lateral draftmill.percentile_bounds(differences) difference
$$;

-- Compares a rate, such as the pass rate, between an evaluation (the candidate) and its baseline.
-- Returns both rates and their difference, each with its 95% interval. For the pass rate:
--   @n                         the number of pairs of a baseline job and a candidate job
--   @n_baseline, @n_candidate  how many jobs passed on each side
--   @n_both                    the number of pairs in which both jobs passed
-- Set @are_complements for two rates that always add up to 1, such as wins and losses.
create or replace function compare_rates(n bigint, n_baseline bigint, n_candidate bigint,
	n_both bigint, are_complements boolean)
returns table (baseline float8, baseline_low float8, baseline_high float8,
	candidate float8, candidate_low float8, candidate_high float8,
	difference float8, difference_low float8, difference_high float8)
language sql stable as $$
	select n_baseline / nullif(n, 0)::float8, baseline.*,
		n_candidate / nullif(n, 0)::float8, candidate.*,
		(n_candidate - n_baseline) / nullif(n, 0)::float8, difference.*
	from draftmill.wilson_bounds(n_baseline, n) baseline
	cross join draftmill.wilson_bounds(n_candidate, n) candidate
	cross join lateral (
		select 2 * candidate.low - 1, 2 * candidate.high - 1
		where are_complements
		union all
		select low, high
		from draftmill.agresti_min_bounds(n_candidate - n_both,
			n_baseline - n_both, n)
		where not are_complements
	) difference (low, high)
$$;

-- Compares an evaluation (the candidate) with its baseline: one row for each metric, in display
-- order, with 95% intervals. Rates and differences are fractions, and costs are dollars. The
-- difference in cost is relative to the baseline. A value that is undefined is null.
create or replace function compare_evaluation(of_batch text, high_stakes_pass boolean)
returns table (metric text, n bigint, n_baseline bigint, n_candidate bigint,
	baseline float8, baseline_low float8, baseline_high float8,
	candidate float8, candidate_low float8, candidate_high float8,
	difference float8, difference_low float8, difference_high float8, result text)
language sql stable set search_path = draftmill, pg_temp set enable_seqscan = on as $$
	with pairs as materialized (
		select * from counted_pairs(of_batch, high_stakes_pass)
	),
	-- `better` is 1 if a higher value is better, and -1 if a lower one is.
	metrics (place, metric, better, is_rate) as (values
		(1, 'first_draft_pass_rate', 1, true),
		(2, 'cost_per_released_output', -1, false),
		(3, 'needs_review_rate', -1, true),
		(4, 'judge_win_rate', 1, true)
	),
	events as (
		select event.*
		from pairs
		cross join lateral (values
			('first_draft_pass_rate',
				baseline_passed_first, candidate_passed_first),
			('needs_review_rate', not baseline_passed, not candidate_passed),
			('judge_win_rate',
				nullif(judged, 'tie') = 'loss', nullif(judged, 'tie') = 'win')
		) event (metric, in_baseline, in_candidate)
	),
	counts as (
		select metric, count(in_baseline) as n,
			count(*) filter (where in_baseline) as n_baseline,
			count(*) filter (where in_candidate) as n_candidate,
			count(*) filter (where in_baseline and in_candidate) as n_both
		from metrics
		left join events using (metric)
		where is_rate
		group by metric
	),
	spent as (
		select count(*) as n,
			count(*) filter (where baseline_passed) as n_baseline,
			count(*) filter (where candidate_passed) as n_candidate,
			sum(baseline_micro_usd)::float8 / 1e6 as baseline_usd,
			sum(candidate_micro_usd)::float8 / 1e6 as candidate_usd
		from pairs
	),
	cost_per_output as (
		select *, baseline_usd / nullif(n_baseline, 0) as baseline,
			candidate_usd / nullif(n_candidate, 0) as candidate
		from spent
	),
	compared as (
		select metric, n, n_baseline, n_candidate, rates.*
		from counts
		cross join lateral compare_rates(n, n_baseline, n_candidate, n_both,
			are_complements => metric = 'judge_win_rate') rates
		union all
		select 'cost_per_released_output', n, n_baseline, n_candidate,
			baseline, baseline_low, baseline_high,
			candidate, candidate_low, candidate_high,
			candidate / nullif(baseline, 0) - 1,
			difference_low, difference_high
		from cost_per_output
		cross join lateral bootstrap_cost_bounds(of_batch, high_stakes_pass, n)
	)
	select compared.*, case
		when least(better * difference_low, better * difference_high) > 0
			then 'better'
		when greatest(better * difference_low, better * difference_high) < 0
			then 'worse'
		else 'not_significant' end
	from compared
	join metrics using (metric)
	order by place
$$;

-- The original one-argument form, kept because users' own views may depend on it.
create or replace function compare_evaluation(of_batch text)
returns table (metric text, n bigint, n_baseline bigint, n_candidate bigint,
	baseline float8, baseline_low float8, baseline_high float8,
	candidate float8, candidate_low float8, candidate_high float8,
	difference float8, difference_low float8, difference_high float8, result text)
language sql stable as $$ select * from draftmill.compare_evaluation(of_batch, false) $$;

-- The cost per 1,000 jobs, in dollars, of an evaluation (the candidate) and of its baseline. With
-- at least 10 pairs of jobs, it also returns a 95% confidence interval for the difference.
create or replace function compare_job_costs(of_batch text)
returns table (n bigint, baseline float8, candidate float8, difference float8,
	difference_low float8, difference_high float8) language sql stable as $$
	select n, b, c, c - b, c - b - margin, c - b + margin
	from (select count(*) as n, avg(baseline_micro_usd / 1e3) as b,
			avg(candidate_micro_usd / 1e3) as c,
			stddev_samp((candidate_micro_usd - baseline_micro_usd) / 1e3) as deviation
		from draftmill.counted_pairs(of_batch, true)) pairs,
		lateral (select case when n >= 10
			then (1.96 + 2.7 / (n - 1)) * deviation / sqrt(n) end as margin) m
$$;

-- The variables that a profile declares, but for which some of @jobs have no value. @body is the
-- profile's JSON. Fields inside a list variable are checked too, if the job has that list, and are
-- reported with names like "items.price".
create or replace function missing_variables(body text, jobs bigint[])
returns table (name text, is_required boolean, n_missing bigint, n_jobs bigint)
language sql stable set search_path = draftmill, pg_temp set enable_seqscan = on as $$
	with declared as (
		select v ->> 'name' as variable, member, d
		from jsonb_array_elements(body::jsonb -> 'variables') v, lateral (
			select null, v
			union all
			select m ->> 'name', m from jsonb_array_elements(v -> 'items') m
			where m ->> 'name' <> '') x (member, d)
		where d -> 'implied' is distinct from 'true' and d ->> 'formula' is null),
	given as materialized (
		select (select jsonb_object_agg(lower(key), value)
			from json_each(variables_of(payload))) as variables
		from job where job_no = any(jobs) and payload is not null)
	select * from (select concat_ws('.', variable, member),
		d -> 'optional' is distinct from 'true' and d ->> 'default' is null,
		count(*) filter (where not exists (
			select from jsonb_path_query(value, '$[*]') item
			where (case when member is null then item else item -> member end)
				#>> '{}' <> '')) as n_missing, count(*)
	from declared, given, lateral (select variables -> lower(variable)) v (value)
	where member is null or value is not null
	group by variable, member, d) counted where n_missing > 0 order by 1
$$;

-- Flattens a profile version's JSON, so that two versions can be diffed. Returns one row for each
-- value or line of text. `key` is its JSON path, such as "models.critic.id". Paths have no array
-- indexes, but include an array element's `name` if it has one.
create or replace function profile_lines(sha bytea) returns table (key text, line text)
language sql stable as $$
	with recursive tree (key, value) as (
		select null::text, body::jsonb from draftmill.profile where profile_sha = sha
		union all
		select concat_ws('.', t.key, child.name), child.value from tree t, lateral (
			select * from jsonb_each(
				case jsonb_typeof(t.value) when 'object' then t.value end)
			union all
			select item ->> 'name', item from jsonb_array_elements(
				case jsonb_typeof(t.value) when 'array' then t.value end) item)
			child (name, value))
	select key, line from tree, string_to_table(value #>> '{}', E'\n') line
	where jsonb_typeof(value) not in ('object', 'array') and line <> ''
$$;

-- The diff of two profile versions: the removed and added lines of each setting. If one model was
-- swapped for another, only the model id is listed, without its prices and parameters.
create or replace function profile_changes(old_sha bytea, new_sha bytea)
returns table (key text, removed text[], added text[]) language sql stable as $$
	with changes as (
		select key, array_remove(array_agg(case when n_old > 0 then line end
				order by line), null) as removed,
			array_remove(array_agg(case when n_new > 0 then line end
				order by line), null) as added
		from (select key, line, sum(is_old::int) as n_old, sum((not is_old)::int) as n_new
			from (select *, true as is_old from draftmill.profile_lines(old_sha)
				union all select *, false from draftmill.profile_lines(new_sha)) l
			group by key, line) counted
		where (n_old = 0 or n_new = 0) and key <> 'name' group by key)
	select * from changes c
	where not exists (select from changes model where model.key ~ '^models\.\w+\.id$'
		and c.key <> model.key and starts_with(c.key, left(model.key, -length('id'))))
	order by key !~ '^(mode|models|constraints|task)\M', key collate "C"
$$;

-- ---- privileges ----

grant execute on routine draw_evaluation_pairs to draftmill_worker, draftmill_operator;
grant select on v_evaluation_pair to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine counted_pairs, resample_costs, compare_evaluation(text),
	compare_evaluation(text, boolean), compare_job_costs, missing_variables, profile_lines,
	profile_changes, bootstrap_cost_bounds, compare_rates
	to draftmill_worker, draftmill_operator, draftmill_reader;
