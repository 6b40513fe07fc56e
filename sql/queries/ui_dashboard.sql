-- The queries of the web UI's dashboard, and of its pages about spending and quality.

-- ---- the dashboard ----

-- fragment: dashboard_needs
-- The batches that need a person's attention, because they are stuck, are on hold, or
-- have undelivered emails. `listed_needs` has the newest three batches for each reason.
stalled as (
	select distinct on (batch) batch, started_at,
		batches.n_jobs - n_done as n_left,
		case when waiting_for = 'model'
				and exists (select from v_worker where rejected_keys <> '{}')
			then 'rejected_key' else waiting_for end as cause
	from v_batch_wait
	join batches using (batch)
	cross join lateral array_position(
		'{no_worker, api_key, model, day, settings}'::text[],
		waiting_for) as urgency
	-- The first condition avoids reading v_batch_wait when no batch is running.
	where (select bool_or(status = 'running') from batches)
		and status = 'running'
		and urgency > 0
	order by batch, urgency
),
needs (need, batch, n, at, cause) as (
	select 'stalled', batch, n_left, started_at, cause
	from stalled
	union all
	select 'paused', batch, n_jobs - n_done, started_at, reason
	from batches
	where status = 'paused'
	union all
	select 'incomplete', batch, n_missing, started_at, reason
	from batches
	where status = 'incomplete'
	union all
	-- A held batch needs a person once it has an output. The subquery is written so that
	-- it takes a single index lookup.
	select 'ready', batch, null, started_at, reason
	from batches
	where status = 'held' and batch = (
		select queued.batch from output_queue queued
		where queued.batch >= batches.batch
		order by queued.batch limit 1)
	union all
	select 'email_' || state, batch, n, at, null
	from unsent_emails
	where state = 'unknown' or (state = 'failed' and at >= current_date - 29)
),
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
-- one, and the three most frequent issues of the last 30 days.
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
	where day >= current_date - 29
	group by kind, item
	having sum(n) > 0
	order by n_jobs desc, source, name
	limit 3
),
overruled as materialized (select * from overruled_counts(null, current_date - 29)),
top_issues as (
	select most_common.*, n_overruled, reviewer as overruled_by,
		left(note, 300) as overruling_note
	from most_common
	left join overruled using (source, name)
	left join latest_overruling(times_ms, source, name, '') on true
	order by n_jobs desc, source, name
)

-- name: ui_dashboard
-- Everything that the dashboard shows, as one JSON object from one snapshot.
with statuses as (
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
unsent_emails as materialized (
	select shown.batch, shown.state, count(*) as n, max(queued_at) as at
	from v_email_state shown
	join email using (job_no)
	where shown.stored_state in ('queued', 'sending', 'failed', 'unknown')
		and email.state <> 'sent'
		and shown.state <> 'canceled'
		and case when shown.stored_state = 'unknown'
			then exists (select from v_current_job job
				where job.job_no = shown.job_no offset 0)
			else true end
	group by shown.batch, shown.state
),
queued_emails as (
	select coalesce(sum(n), 0) as n_queued
	from unsent_emails
	where state = 'queued'
),
sending as (
	select n_queued, sender,
		n_queued > 0 and (sender ->> 'n_running' = '0'
			or sender ->> 'pause' is not null) as is_sender_down
	from queued_emails
	cross join
		:sender_status
),
:dashboard_needs
:dashboard_summaries
select json_build_object(
	'since', current_date - 29,
	'is_empty', n_batches = 0 and not exists (select from job),
	'is_live', exists (select from batches where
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
			where day >= current_date - 29),
		current_date - 29, current_date),
	'months', (select json_agg(months order by is_current desc) from months),
	'figures', critic_figures(null, null, current_date - 29, null),
	'issues', (select json_agg(top_issues) from top_issues))
from (select count(*) as n_batches from batches) counted
cross join open_reviews
cross join sending;

-- ---- the pages about spending and quality ----

-- fragment: chosen_costs
-- `costs` has the rows of v_daily_cost that match the filter $1, a JSON object with the optional
-- keys `from`, `to`, `batch` and `model`. By default, the period ends today and is 30 days long. If
-- a batch is given, the default period starts on the batch's first day.
all_costs as materialized (
	select * from v_daily_cost
),
period as materialized (
	select least(last_day, coalesce(
			(chosen ->> 'from')::date,
			(select min(day) from all_costs where batch = chosen ->> 'batch'),
			last_day - 29)) as first_day,
		last_day,
		chosen ->> 'batch' as of_batch,
		chosen ->> 'model' as of_model
	from cast($1 as jsonb) chosen
	cross join lateral coalesce((chosen ->> 'to')::date, current_date) as last_day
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
, preset_periods as (
	select preset.*
	from cast(date_trunc('month', now()) as date) as start
	cross join lateral (values
		(1, 'recent', current_date - 29, current_date),
		(2, 'this_month', start, current_date),
		(3, 'last_month', (start - interval '1 month')::date, start - 1),
		(4, 'this_year', date_trunc('year', now())::date, current_date)
	) preset (place, name, since, until)
),
-- The links to preset periods, such as "this month". Two presets can have the same dates (in
-- January, this month and this year), in which case only the first can be highlighted.
period_links as (
	select name, since as first_day, until as last_day,
		(since, until) = (period.first_day, period.last_day)
			and row_number() over same_days = 1 as is_current
	from preset_periods
	cross join period
	window same_days as (partition by since, until order by place)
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
-- review in micro-USD.
select ui_quality($1, $2::bigint / 1e6);
