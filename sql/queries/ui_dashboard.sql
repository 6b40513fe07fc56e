-- The queries of the web UI's dashboard, and of its pages about spending and quality.

-- ---- the dashboard ----

-- fragment: dashboard_needs
-- The newest three batches for each reason in `needs`.
ranked_needs as (
	select *,
		row_number() over (partition by need order by at desc, batch) as place,
		count(*) over (partition by need) as n_alike
	from needs
),
listed_needs as (
	select need, batch, cause, place,
		array_position(array['stalled', 'paused', 'incomplete', 'ready',
			'email_unknown', 'email_failed'], need) as need_no,
		case need when 'ready' then count_held_outputs(batch) else n end as n,
		case when place = 3 then n_alike - 3 end as n_more
	from ranked_needs
	where place <= 3
),

-- fragment: dashboard_summaries
-- The six newest batches with their progress bars, the spending of this month and the previous
-- one, and the three most frequent issues of the period.
newest_batches as (
	select batch, status, reason, is_evaluation, n_jobs, started_at,
		is_sending and status <> 'releasing' as is_only_sending,
		(select coalesce(sum(cost_usd), 0) from costs
			where costs.batch = batches.batch) as usd,
		(select json_agg(segment order by place) from (
			select *, n / sum(n) over () as width,
				(sum(n) over (order by place) - n) / sum(n) over () as x
			from batch_stages(batch, n_jobs, n_done)
		) segment) as stages
	from batches
	where rank <= 6
	order by rank
),
months as (
	select start = date_trunc('month', now())::date as is_current,
		start as first_day,
		least(current_date, (start + interval '1 month')::date - 1) as last_day,
		sum(cost_usd) as usd
	from costs
	cross join lateral cast(date_trunc('month', day) as date) as start
	where day >= date_trunc('month', now()) - interval '1 month'
	group by start
),
most_common as (
	select kind as source, item as name, sum(n) as n_jobs,
		case kind when 'check' then 'check' else 'category' end as filter,
		upper(left(item, 1)) || translate(substr(item, 2), '_-', '  ') as label
	from rollups('top_issue', null, null)
	where day >= (select first_day from period)
	group by kind, item
	having sum(n) > 0
	order by n_jobs desc, source, name
	limit 3
),
overruled as materialized (
	select * from overruled_counts(null, (select first_day from period))
),
top_issues as (
	select most_common.*, n_overruled, reviewer as overruled_by,
		left(note, 300) as overruling_note
	from most_common
	left join overruled using (source, name)
	left join latest_overruling(times_ms, source, name, '') on true
	order by n_jobs desc, source, name
)

-- name: ui_dashboard
-- Everything that the dashboard shows, as one JSON object from one snapshot. $1 names a period.
with period as materialized (
	select * from chosen_period($1)
),
statuses as (
	select *,
		:is_sending
	from v_batch_status b
	where not is_evaluation
	offset 0
),
batches as materialized (
	select *, row_number() over (order by started_at desc, batch) as rank
	from statuses
),
costs as materialized (
	select * from v_daily_cost
),
open_reviews as (
	select case when count(*) > 0 then json_build_object(
		'n', count(*),
		'oldest_s', case when min(opened_at) < now() - interval '1 minute'
			then date_part('epoch', now() - min(opened_at)) end
		) end as reviews
	from v_review
),
:batch_needs
:dashboard_needs
:dashboard_summaries
select json_build_object(
	'since', first_day,
	'period', to_json(period),
	'people', (select people from person_counts(null, null, first_day) people),
	'is_empty', n_batches = 0 and not exists (select from job),
	'is_live', exists (select from batches b where
		:is_live
		),
	'reviews', reviews,
	'needs', (select json_agg(listed_needs order by need_no, place)
		from listed_needs),
	'n_queued', n_queued,
	'sender', case when is_sender_down then sender end,
	'has_needs', reviews is not null or exists (select from needs)
		or is_sender_down,
	'n_batches', n_batches,
	'batches', (select json_agg(newest_batches) from newest_batches),
	'spending', spending_chart(
		array(select row(costs.*)::v_daily_cost from costs
			where day >= first_day),
		first_day, current_date),
	'months', (select json_agg(months order by is_current desc) from months),
	'figures', critic_figures(null, null, first_day, null),
	'issues', (select json_agg(top_issues) from top_issues))
from (select count(*) as n_batches from batches) counted
cross join period
cross join open_reviews
cross join sending;

-- ---- the pages about spending and quality ----

-- fragment: chosen_costs
-- `costs` has the rows of v_daily_cost that match the filter $1, a JSON object with the optional
-- keys `from`, `to`, `period`, `batch` and `model`. By default, the period ends today and is 30
-- days long. If a batch is given, the default period starts on the batch's first day.
all_costs as materialized (
	select * from v_daily_cost
),
period as materialized (
	select least(until, coalesce(
			(chosen ->> 'from')::date,
			preset.first_day,
			(select min(day) from all_costs where batch = chosen ->> 'batch'),
			until - 29)) as first_day,
		until as last_day,
		chosen ->> 'batch' as of_batch,
		chosen ->> 'model' as of_model
	from cast($1 as jsonb) chosen
	left join v_period preset on preset.name = chosen ->> 'period'
	cross join lateral coalesce((chosen ->> 'to')::date, preset.last_day, current_date) as until
),
costs as materialized (
	select all_costs.*
	from all_costs
	join period on day between first_day and last_day
	where (of_batch is null or batch = of_batch)
		and (of_model is null or model = of_model)
)

-- name: ui_spending
-- Everything that the spending page shows for the filter $1, as one JSON object.
with
:chosen_costs
-- The links to preset periods. Several can have the same dates, as this month and this year have in
-- January, so the one that was asked for is highlighted.
, period_links as (
	select name, name = (
		select name from v_period join period using (first_day, last_day)
		order by name is distinct from coalesce($1::jsonb ->> 'period', 'recent'), place
		limit 1) as is_current
	from v_period
	order by place
),
batch_costs as (
	select batch, purpose = 'judge' as is_judge,
		sum(cost_usd) as usd,
		sum(cost_usd) filter (where purpose = 'replaced') as replaced_usd,
		row_number() over (order by sum(cost_usd) desc, batch) as rank
	from costs
	group by batch, is_judge
),
-- The 15 most expensive batches have a row each, and the others share one.
batch_rows as (
	select least(rank, 16) as place,
		sum(usd) as usd,
		sum(replaced_usd) as replaced_usd,
		sum(usd) / max(max(usd)) over () as share,
		case when count(*) > 1 then count(*) end as n_others,
		case when count(*) = 1 then min(batch) end as batch,
		bool_and(is_judge) as is_judge
	from batch_costs
	group by place
),
-- The options of the filter menus: every batch and model that has costs in the period, plus the
-- batch and model that are currently selected.
offered as (
	select day, batch, model
	from all_costs
	join period on day between first_day and last_day
	union all
	select null, of_batch, of_model from period
),
options as (
	select menu, value, max(day) as last_used
	from offered
	cross join lateral (values ('batch', batch), ('model', model))
		option (menu, value)
	where value <> ''
	group by menu, value
),
menus as (
	select menu, json_agg(json_build_object(
			'value', value,
			'is_chosen', value = $1::jsonb ->> menu)
		order by last_used desc, value) as items
	from options
	group by menu
)
select json_build_object(
	'first_day', first_day,
	'last_day', last_day,
	'spending', spending_chart(
		array(select row(costs.*)::v_daily_cost from costs),
		first_day, last_day),
	'periods', array(select to_json(period_links) from period_links),
	'batches', (select json_agg(batch_rows order by place) from batch_rows),
	'is_evaluation', exists (select from evaluation where batch = of_batch),
	'has_replaced', exists (select from costs where purpose = 'replaced'),
	'options', (select json_object_agg(menu, items) from menus))
from period;

-- name: ui_spending_columns
select json_build_object('day', $1::text, 'batch', '', 'model', '', 'purpose', '', 'cost_usd', '');

-- name: ui_spending_rows
with
:chosen_costs
select to_json(costs) from costs order by day, batch, model, purpose;

-- name: ui_quality
-- The data for the quality page. If $1 is set, it covers only that profile. $2 is the price of a
-- review in micro-USD, and $3 names a period.
select ui_quality($1, $2::bigint / 1e6, $3);
