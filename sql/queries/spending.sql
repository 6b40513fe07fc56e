-- The queries behind tools/report/spending.h, and the download of the spending page.

-- fragment: chosen_costs
-- `costs` has the rows of v_daily_cost that match the filter $1, a JSON object with the optional
-- keys `from`, `to`, `period`, `batch`, `model` and `is_all_time`; see struct spending_filter.
all_costs as materialized (
	select * from draftmill.v_daily_cost
),
period as materialized (
	select least(until, coalesce(
			(chosen ->> 'from')::date,
			preset.first_day,
			(select min(day) from all_costs
				where batch = chosen ->> 'batch' or chosen ? 'is_all_time'),
			until - 29)) as first_day,
		until as last_day,
		chosen ->> 'batch' as of_batch,
		chosen ->> 'model' as of_model
	from cast($1 as jsonb) chosen
	left join draftmill.v_period preset on preset.name = chosen ->> 'period'
	cross join lateral coalesce((chosen ->> 'to')::date, preset.last_day, current_date) as until
),
costs as materialized (
	select all_costs.*
	from all_costs
	join period on day between first_day and last_day
	where (of_batch is null or batch = of_batch)
		and (of_model is null or model = of_model)
)

-- name: report_spending
-- The spending that matches the filter $1, and the other values that a filter could have.
with
:chosen_costs
-- The links to preset periods. Several can have the same dates, as this month and this year have in
-- January, so the one that was asked for is highlighted.
, period_links as (
	select name, name = (
		select name from draftmill.v_period join period using (first_day, last_day)
		order by name is distinct from coalesce($1::jsonb ->> 'period', 'recent'), place
		limit 1) as is_current
	from draftmill.v_period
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
	'spending', draftmill.spending_chart(
		array(select row(costs.*)::draftmill.v_daily_cost from costs),
		first_day, last_day),
	'periods', array(select to_json(period_links) from period_links),
	'batches', (select json_agg(batch_rows order by place) from batch_rows),
	'is_evaluation', exists (select from draftmill.evaluation where batch = of_batch),
	'has_replaced', exists (select from costs where purpose = 'replaced'),
	'options', (select json_object_agg(menu, items) from menus))
from period;

-- name: ui_spending_columns
select json_build_object('day', $1::text, 'batch', '', 'model', '', 'purpose', '', 'cost_usd', '');

-- name: ui_spending_rows
with
:chosen_costs
select to_json(costs) from costs order by day, batch, model, purpose;
