-- The web UI's page about quality. "Metrics" in config/manual/database.md defines the main ones.
-- Reviewers may call ui_quality(), so it must return only totals, and nothing about a single job.

-- ---- presentation ----

-- A y-axis from 0 to `top`, which is at least @largest. It has @n_steps round steps of at least
-- @min_step each. `y` is a tick's distance from the top, in percent.
create or replace function chart_axis(largest numeric, n_steps int, min_step numeric, unit text)
returns json language sql immutable as $$
	select json_build_object('top', trim_scale(step * n_steps)::text, 'unit', unit,
		'ticks', array(select json_build_object('y', 100 - 100.0 * i / n_steps,
				'value', step * i, 'label', case
					when (unit, min_scale(step)) = ('usd', 1) and i > 0
					then round(step * i, 2) else trim_scale(step * i) end::text)
			from generate_series(0, n_steps) i))
	from greatest(largest / n_steps, min_step) as exact,
		power(10, floor(log(exact))) as magnitude,
		lateral (select ceil(exact / magnitude) * magnitude as step) rounded
$$;

-- How a metric has changed, or null if a value is missing. The change of a rate is in percentage
-- points, and any other is in percent. @better is 1 if more is better, -1 if less is, or else 0.
create or replace function metric_change(before numeric, after numeric, is_rate boolean, better int)
returns json language sql immutable as $$
	select json_build_object('size', abs(change)::text, 'is_rate', is_rate,
		'direction', sign(change)::int, 'tone', (sign(change) * better)::int)
	from (select case when is_rate then round(100 * (after - before), 1)
		else round(100 * (after / nullif(before, 0) - 1)) end as change) c
	where change is not null
$$;

-- ---- the cards. A null profile means all, and a card without data is null. ----

-- The counts of @first_day and of each later day up to today. n_first and n_refined include the
-- jobs that passed with high stakes, and n_review does not. n_old are those of them in the rollups
-- of 0.1.0, which do not say which draft passed. n_jobs does not include n_standard.
create or replace function quality_days(of_profile text, first_day date)
returns table (day date, n_jobs numeric, n_first numeric, n_refined numeric, n_review numeric,
	n_failed numeric, n_outputs numeric, n_held numeric, cost_usd numeric, n_checked numeric,
	n_failed_before numeric, n_failed_after numeric, n_high_stakes numeric, n_old numeric,
	n_open numeric, n_standard numeric)
language sql stable as $$
	with counts (day, name, n) as (
		select day,
			case bin when 1 then 'high_first' when 2 then 'high_refined' else kind end,
			sum(n)
		from quality_rollups('result', null, of_profile) group by 1, 2
		union all
		select day, 'output', sum(n) from counted_rollups('result', null, of_profile)
		where kind in ('first', 'refined', 'kept', 'kept_approved', 'standard') group by 1
		union all
		select day, 'standard', sum(n) from counted_rollups('end', null, of_profile)
		where bin = 2 and not is_canceled_or_superseded(item) group by 1
		union all
		select day, 'high', sum(n) from quality_rollups('end', null, of_profile)
		where item = 'high_stakes' group by 1
		union all
		select day, 'output', sum(n) from counted_rollups('review', null, of_profile)
		where item in ('approve', 'edit') group by 1
		union all
		-- A review was open on those days even if its job has been replaced since.
		select day, 'open', sum(n) from rollups('result', null, of_profile)
		where kind in ('review', 'later_review') group by 1
		union all
		select day, 'open', -sum(n) from rollups('review', null, of_profile) group by 1
		union all
		select day, 'cost', sum(total) from rollups('usage', null, of_profile)
		where kind = 'cost' group by 1
		union all
		select day, v.* from quality_rollups('checks', null, of_profile),
			lateral (values ('checked', n), ('before', n * (kind = 'failing')::int),
				('after', n * (item = 'failing')::int)) v
		union all
		-- The outputs that are not out, by the day on which they were counted.
		select day, 'withdrawn', count(*) from v_withdrawn_output
		where day >= first_day and (of_profile is null or profile = of_profile) group by 1
		union all
		select day, 'withdrawn', n from rollups('withdrawal', null, of_profile) -- dropped
		union all
		select day, 'held', count(*) from v_counted_hold
		where day >= first_day and (of_profile is null or profile = of_profile) group by 1
		union all
		select first_day + i, '', 0 from generate_series(0, current_date - first_day) i)
	select * from (
		select day,
			sum(n * (name in ('first', 'refined', 'failed') or is_review)::int),
			sum(n * (name in ('first', 'high_first'))::int),
			sum(n * (name in ('refined', 'high_refined'))::int),
			sum(n * is_review::int) - sum(n * (name = 'high')::int),
			sum(n * (name = 'failed')::int),
			sum(n * (name = 'output')::int) - sum(n * (name = 'withdrawn')::int),
			sum(n * (name = 'held')::int), sum(n * (name = 'cost')::int) / 1e6,
			sum(n * (name = 'checked')::int), sum(n * (name = 'before')::int),
			sum(n * (name = 'after')::int), sum(n * (name = 'high')::int),
			sum(n * (name = 'high')::int)
				- sum(n * (name in ('high_first', 'high_refined'))::int),
			sum(sum(n * (name = 'open')::int)) over (order by day),
			sum(n * (name = 'standard')::int)
		from counts,
			lateral (select name in ('review', 'high_first', 'high_refined')
				as is_review) r
		group by day) history
	where day between first_day and current_date
$$;

-- The six most frequent stop reasons. If there are more, the sixth row is the rest, without a name.
create or replace function quality_stop_reasons(of_profile text, first_day date)
returns json language sql stable set search_path = draftmill, pg_temp as $$
	with ends as (
		select day, kind, item, sum(n) as n, sum(sum(n)) over (partition by day) as n_day
		from quality_rollups('end', null, of_profile)
		where day >= first_day and not is_canceled_or_superseded(item)
		group by 1, 2, 3 having sum(n) > 0),
	ranked as (
		select item, case when row_number() over (order by sum(n) desc, item) <= 5
			or count(*) over () = 6 then item else '' end as reason
		from ends group by item),
	daily as (
		select reason, d.day, coalesce(sum(n), 0) as n, d.n_day,
			bool_and(has_passed(kind, item)) as is_pass
		from ranked cross join (select distinct day, n_day from ends) d
		left join ends using (day, item) group by reason, d.day, d.n_day)
	select json_agg(r order by reason = '', n desc, reason)
	from (select reason, sum(n) as n, sum(n) / sum(n_day) as share,
			bool_and(is_pass) as is_pass, round(max(n / n_day), 6)::text as top,
			string_agg(format('%s,-%s', day - first_day, round(n / n_day, 6)), ' '
				order by day) as points
		from daily group by reason) r
$$;

-- The judge's win rate in percent, overall and for the 7 days up to each day.
create or replace function quality_wins(of_profile text, first_day date, has_trend boolean)
returns json language sql stable set search_path = draftmill, pg_temp as $$
	with judged as (
		select at::date as day, count(*) filter (where result = 'win') as n_win,
			count(*) as n
		from v_judged
		where kind = 'loop' and result <> 'tie' and at >= first_day - 6
			and (of_profile is null or profile = of_profile)
		group by 1),
	weeks as (
		select x, round(100 * sum(n_win) / sum(n), 1) as rate,
			(wilson_interval(sum(n_win)::bigint, sum(n)::bigint)).*
		from generate_series(0, current_date - first_day) x
		join judged on first_day + x - day between 0 and 6 group by x)
	select json_build_object('n', n, 'n_win', n_win, 'rate', round(100.0 * n_win / n),
		'low', round(low / 10.0), 'high', round(high / 10.0),
		'axis', chart_axis(100, 2, 1, 'percent'),
		'line', case when has_trend and n_points > 1 then line end, 'band', band)
	from (select sum(n_win)::bigint as n_win, sum(n)::bigint as n
			from judged where day >= first_day) total,
		wilson_interval(n_win, n),
		(select string_agg(format('%s,-%s', x, rate), ' ' order by x) as line,
			string_agg(format('%s,-%s', x, round(low / 10.0)), ' ' order by x) || ' ' ||
			string_agg(format('%s,-%s', x, round(high / 10.0)), ' ' order by x desc)
				as band, count(*) as n_points
			from weeks) chart
	where n > 0
$$;

-- The p95 latency of a call in seconds, for each role, overall and by day.
create or replace function quality_latency(of_profile text, first_day date)
returns json language sql stable set search_path = draftmill, pg_temp as $$
	with p95 as (
		select kind, day,
			round(percentile(0.95, array_agg(n), array_agg(largest)) / 1e3, 3) as p95
		from (select kind, day, sum(n) as n, max(largest) as largest
			from rollups('day_time', null, of_profile)
			where day >= first_day
				and kind in ('generator', 'refiner', 'critic')
			group by grouping sets ((kind, bin, day), (kind, bin))) bins
		group by 1, 2),
	stages as (
		select kind as stage, max(p95) filter (where day is null) as p95, max(p95) as peak,
			string_agg(format('%s,-%s', day - first_day, p95), ' ' order by day)
				filter (where day is not null) as points
		from p95 group by 1)
	select json_build_object('axis', chart_axis(max(peak), 2, 0.01, 'seconds'),
		'stages', json_agg(s order by position),
		'first', json_agg(s order by position) -> 0)
	from (select *, p95 / greatest(max(p95) over (), 0.001) as share
		from stages join (values (1, 'generator', 's1'), (2, 'refiner', 's3'),
			(3, 'critic', 's4')) shown (position, stage, series) using (stage)) s
	having count(*) > 0
$$;

-- The reviews that are open now, by age.
create or replace function quality_open_reviews(of_profile text)
returns json language sql stable set search_path = draftmill, pg_temp as $$
	with waiting as materialized (
		select date_part('epoch', now() - opened_at) as age_s from v_review
		where of_profile is null or profile = of_profile)
	select json_build_object('n', count(*), 'oldest_s', max(age_s),
		'median_s', percentile_cont(0.5) within group (order by age_s),
		'ages', array(select json_build_object('band', band, 'n', count(age_s),
				'share', count(age_s) / sum(count(age_s)) over ())
			from generate_series(0, 3) band
			left join waiting on band = width_bucket(age_s / 3600, '{1,8,24}'::float8[])
			group by band order by band))
	from waiting having count(*) > 0
$$;

-- Each sampled output counts once, with its lowest score.
create or replace function quality_scores(of_profile text, first_day date)
returns json language sql stable set search_path = draftmill, pg_temp as $$
	with outputs as (
		select min(score) as score from v_score
		where at >= first_day and (of_profile is null or profile = of_profile)
			and not is_standard
		group by job_no)
	select json_build_object('n', n, 'mean', mean::text, 'n_defects', n_defects,
		'bound', ceil(1000 * defect_bound(n_defects, n)) / 1000,
		'counts', array(select json_build_object('score', score, 'n', count(o.score),
				'share', count(o.score)::float8 / n, 'is_defect', score <= 2)
			from generate_series(1, 5) score left join outputs o using (score)
			group by score order by score desc))
	from (select count(*) as n, round(avg(score), 1) as mean,
		count(*) filter (where score <= 2) as n_defects from outputs) total
	where n > 0
$$;

-- The firing alerts that only an engineer can act on, or else those that a team lead can.
create or replace function alerts_for(alerts json, for_engineers boolean)
returns json language sql stable set search_path = draftmill, pg_temp as $$
	select json_agg(a order by profile, alert)
	from (select f.*, replace(nullif(command, 'draftmill ui'), 'PROFILE', profile) as command
		from json_to_recordset(alerts) f (alert text, profile text, finding text)
		join quality_alert_rule using (alert)
		where for_engineers = (alert not in ('undecided', 'cost_up', 'slow'))) a
$$;

-- What replaces the charts while there are fewer than three days of data.
create or replace function quality_first_days(of_profile text, first_day date)
returns json language sql stable set search_path = draftmill, pg_temp as $$
	select json_build_object(
		'languages', array(select l from (
			select item as language, sum(n) as n_jobs,
				sum(n * (kind = 'first' or bin = 1)::int) as n_first,
				sum(n * (kind = 'refined' or bin = 2)::int) as n_refined,
				sum(n * (kind = 'review' and bin = 0)::int) as n_review
			from quality_rollups('result', null, of_profile) where day >= first_day
			group by 1 having sum(n) > 0 order by 2 desc, 1) l),
		'first_batch', (select min(batch) from batch_rollups('end')
			having min(batch) = max(batch) and min(day) = current_date),
		'n_approved', coalesce(sum(n) filter (where item in ('approve', 'edit')), 0)
			+ (select coalesce(sum(n), 0)
				from counted_rollups('result', null, of_profile)
				where kind = 'kept_approved' and day >= first_day),
		'n_rejected', coalesce(sum(n) filter (where item = 'reject'), 0))
	from counted_rollups('review', null, of_profile) where day >= first_day
$$;

-- The options of the profile menu. The chosen one is always among them.
create or replace function quality_profiles(of_profile text) returns json[]
language sql stable set search_path = draftmill, pg_temp as $$
	select array(select json_build_object('name', name, 'is_chosen', name = of_profile)
		from (select profile from rollups('end', null, null)
			union select of_profile where of_profile is not null) p (name)
		order by name)
$$;

-- ---- the page ----

-- Everything that the page shows, from one snapshot. In a chart, x is a day from 0 to 29.
create or replace function ui_quality(of_profile text)
returns json language plpgsql stable security definer set search_path = draftmill, pg_temp
set timezone = 'UTC' set plan_cache_mode = force_custom_plan set work_mem = '32MB'
set enable_seqscan = on as $$
declare
	first_day constant date := current_date - 29;
	open_reviews constant json := quality_open_reviews(of_profile);
	firing constant json := (select json_agg(a) from v_quality_alert a
		where of_profile is null or profile = of_profile);
	alerts constant json := alerts_for(firing, false);
	for_engineers constant json := alerts_for(firing, true);
	advice constant json := (select json_agg(a) from quality_advice(null) a
		where of_profile is null or profile = of_profile);
begin
	return (
	with history as materialized (
		select day - first_day as x, * from quality_days(of_profile, first_day - 30)),
	days as (
		select *, n_first + n_refined + n_old as n_passed,
			n_first + n_refined as n_split, n_jobs - n_failed as n_not_failed,
			round(100 * n_failed_before / nullif(n_checked, 0), 2) as before_percent,
			round(100 * n_failed_after / nullif(n_checked, 0), 2) as after_percent,
			round(cost_usd / nullif(greatest(n_outputs, 0), 0), 6) as output_usd
		from history where x >= 0),
	periods as (
		select *, case when n_old = 0 then n_first / n_rated end as first_rate,
			n_review / n_rated as review_rate,
			n_review + n_high_stakes as n_all_reviews,
			(n_first + n_refined + n_old) / n_rated as pass_rate,
			1 - n_failed / n_rated as not_failed_rate, n_jobs + n_standard as n_all,
			n_failed_before / nullif(n_checked, 0) as before_rate,
			n_failed_after / nullif(n_checked, 0) as after_rate,
			cost_usd / nullif(n_released + n_held, 0) as output_usd
		from (select x >= 0 as is_current, count(*) filter (where n_jobs > 0) as n_days,
				nullif(sum(n_jobs), 0) as n_rated, sum(n_standard) as n_standard,
				sum(n_jobs) as n_jobs, sum(n_first) as n_first,
				sum(n_refined) as n_refined, sum(n_review) as n_review,
				sum(n_high_stakes) as n_high_stakes, sum(n_old) as n_old,
				sum(n_failed) as n_failed, sum(n_held) as n_held,
				sum(n_outputs - n_held) as n_released, sum(cost_usd) as cost_usd,
				sum(n_checked) as n_checked, sum(n_failed_after) as n_failed_after,
				sum(n_failed_before) as n_failed_before
			from history group by 1) sums
		where n_jobs + n_standard > 0)
	select json_build_object(
		'first_day', first_day, 'middle_day', first_day + 14, 'last_day', current_date,
		'profiles', quality_profiles(of_profile),
		'alerts', alerts, 'advice', advice, 'open', open_reviews,
		'engineer_alerts', for_engineers, 'has_engineer_alerts', for_engineers is not null,
		'totals', to_json(a),
		'early', case when a.n_days < 3
			then quality_first_days(of_profile, first_day) end,
		'trends', case when a.n_days >= 3 then (select json_build_object(
			'days', json_agg(days order by x),
			'jobs_axis', chart_axis(max(n_jobs), 3, 1, 'count'),
			'checks_axis', chart_axis(max(greatest(before_percent, after_percent)), 2,
				1, 'percent'),
			'cost_axis', chart_axis(max(output_usd), 2, 0.0001, 'usd'),
			'queue_axis', chart_axis(max(n_open), 2, 1, 'count'),
			'has_reviews', max(n_open + n_review + n_high_stakes) > 0) from days) end,
		'changes', case when a.n_days >= 3 and b.n_jobs > 0 then json_build_object(
			'released', metric_change(b.n_released, a.n_released, false, 0),
			'first_rate', metric_change(b.first_rate, a.first_rate, true, 1),
			'review_rate', metric_change(b.review_rate, a.review_rate, true, -1),
			'output_cost', metric_change(b.output_usd, a.output_usd, false, -1)) end,
		'stop_reasons', quality_stop_reasons(of_profile, first_day),
		'wins', quality_wins(of_profile, first_day, a.n_days >= 3),
		'latency', quality_latency(of_profile, first_day),
		'scores', quality_scores(of_profile, first_day))
	from (select) always
	left join periods a on a.is_current left join periods b on not b.is_current);
end $$;

-- ---- privileges ----

grant execute on routine ui_quality to draftmill_operator, draftmill_reader, draftmill_reviewer;
