-- The queries of the web UI's dashboard and its quality page.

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
top_issues as (
	select source, name, n_jobs, n_overruled, overruled_by,
		:issue_labels
	from issue_counts(null, null, (select first_day from period), 3)
	order by n_jobs desc, n_reviews desc, source, name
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

-- ---- the quality page ----

-- name: ui_quality
-- The data for the quality page. If $1 is set, it covers only that profile. $2 is the price of a
-- review in micro-USD, and $3 names a period.
select ui_quality($1, $2::bigint / 1e6, $3);
