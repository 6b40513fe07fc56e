-- The summary of spending that `report`, the dashboard and the spending page show, and its axis.

-- Returns a chart's y-axis as JSON, for values from 0 to @largest. The axis has @n_steps equal
-- intervals, whose size is a round number of at least @min_step. In the result, `top` is the
-- highest value on the axis, and each tick's `y` is its distance from the top, in percent.
create or replace function chart_axis(largest numeric, n_steps int, min_step numeric, unit text)
returns json language sql immutable as $$
	select json_build_object('top', trim_scale(step * n_steps)::text, 'unit', unit,
		'ticks', array(select json_build_object('y', 100 - 100.0 * i / n_steps,
				'value', step * i, 'label', trim_scale(step * i
					* case unit when 'percent' then 100 else 1 end)::text)
			from generate_series(0, n_steps) i))
	from greatest(largest / n_steps, min_step) as exact,
		power(10, floor(log(exact))) as magnitude,
		lateral (select ceil(exact / magnitude) * magnitude as step) rounded
$$;

-- The totals of @costs by model and purpose and a stacked bar chart, or null if there are none. A
-- bar is a day, or a month if the period from @first_day to @last_day is over 92 days. The four
-- most expensive models each have their own `series`, and the others share the fifth.
create or replace function spending_chart(costs v_daily_cost[], first_day date, last_day date)
returns json language sql stable set search_path = draftmill as $$
	with models as materialized (
		select model, sum(cost_usd) as usd,
			least(row_number() over (order by sum(cost_usd) desc, model), 5)
				as series
		from unnest(costs)
		group by model
	),
	bar_width as (
		select unit, ('1 ' || unit)::interval as step
		from (select case when last_day - first_day < 92
			then 'day' else 'month' end as unit) chosen
	),
	-- The positions on the x-axis, including those without a bar.
	slots as materialized (
		select start::date, unit,
			(start + step)::date as next_start,
			row_number() over (order by start) - 1 as x
		from bar_width
		cross join lateral generate_series(
			date_trunc(unit, first_day::timestamp),
			last_day::timestamp, step) start
	),
	segments as (
		select date_trunc((select unit from bar_width), day::timestamp)::date
				as start,
			series, sum(cost_usd) as usd
		from unnest(costs)
		join models using (model)
		group by start, series
	),
	stacked as (
		select *, sum(usd) over (partition by start order by series) - usd as y
		from segments
	),
	bars as (
		select x, greatest(start, first_day) as first_day,
			unit, sum(usd) as usd,
			least(last_day, next_start - 1) as last_day,
			json_agg(json_build_object('series', series, 'y', y,
				'height', usd) order by series) as parts
		from stacked
		join slots using (start)
		group by x, start, next_start, unit
	),
	legend as (
		select series, sum(usd) as usd,
			case when count(*) = 1 then min(model) end as model
		from models
		group by series
	),
	purposes as (
		select purpose, sum(cost_usd) as usd,
			(sum(cost_usd) / sum(sum(cost_usd)) over ())::float8 as share
		from unnest(costs) group by purpose having sum(cost_usd) > 0
		order by array_position('{first_drafts, checking, fixes, replaced, unfinished,
			evaluations, judge, probes, interrupted}'::text[], purpose)
	)
	select json_build_object(
		'usd', sum(usd),
		'first_day', first_day,
		'last_day', last_day,
		'n_slots', (select count(*) from slots),
		'bars', (select json_agg(bars order by x) from bars),
		'axis', chart_axis((select max(usd) from bars), 2, 0.0001, 'usd'),
		'models', json_agg(models order by usd desc, model),
		'legend', (select json_agg(legend order by series) from legend),
		'purposes', (select json_agg(purposes) from purposes))
	from models
	having count(*) > 0
$$;

-- ---- privileges ----

grant execute on routine chart_axis, spending_chart
	to draftmill_worker, draftmill_operator, draftmill_reader;
