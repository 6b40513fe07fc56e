-- The queries of the web UI's dashboard, and of its pages about spending and quality.

-- name: ui_dashboard
-- Everything that the dashboard shows, from one snapshot. A need is something that waits for a
-- person. Only the newest three of each kind are listed.
with batches as materialized (
	select *, row_number() over (order by started_at desc, batch) as rank
	from (select *,
		:is_sending
		from v_batch_status b where not is_evaluation offset 0) b),
costs as materialized (select * from v_daily_cost),
unsent as materialized (
	select s.batch, s.state, count(*) as n, max(queued_at) as at
	from v_email_state s join email e using (job_no)
	where s.stored_state in ('queued', 'sending', 'failed', 'unknown') and e.state <> 'sent'
		and s.state <> 'canceled' and case
		when s.stored_state = 'unknown' then exists (select from v_current_job j
			where j.job_no = s.job_no offset 0) else true end
	group by 1, 2),
needs (need, batch, n, at, cause) as (
	select case when status = 'held' then 'ready' else status end, batch,
		case status when 'incomplete' then n_missing else n_jobs - n_done end, started_at,
		reason
	from batches where status in ('paused', 'incomplete') or status = 'held' and (
		select q.batch from output_queue q where q.batch >= batches.batch
		order by q.batch limit 1) = batch
	union all
	(select distinct on (batch) 'stalled', batch, b.n_jobs - n_done, started_at,
		case when waiting_for = 'model' and exists (select from v_worker
			where rejected_keys <> '{}') then 'rejected_key' else waiting_for end
	from v_batch_wait join batches b using (batch), array_position(
		'{no_worker, api_key, model, day, settings}'::text[], waiting_for) as urgency
	where (select bool_or(status = 'running') from batches) and status = 'running'
		and urgency > 0
	order by batch, urgency)
	union all
	select 'email_' || state, batch, n, at, null from unsent
	where state = 'unknown' or state = 'failed' and at >= current_date - 29),
listed_needs as (
	select need, batch, cause, place, need_no,
		case need when 'ready' then count_held_outputs(batch) else n end as n,
		case when place = 3 then n_alike - 3 end as n_more
	from (select *, row_number() over (partition by need order by at desc, batch) as place,
			count(*) over (partition by need) as n_alike
		from needs) ranked, array_position('{stalled, paused, incomplete, ready,
			email_unknown, email_failed}'::text[], need) as need_no
	where place <= 3),
top_issues as (
	select kind as source, item as name, sum(n) as n_jobs,
		case kind when 'check' then 'check' else 'category' end as filter,
		upper(left(item, 1)) || translate(substr(item, 2), '_-', '  ') as label
	from rollups('top_issue', null, null) where day >= current_date - 29
	group by 1, 2 having sum(n) > 0 order by 3 desc, 1, 2 limit 3)
select json_build_object('since', current_date - 29,
	'is_empty', n_batches = 0 and not exists (select from job),
	'is_live', exists (select from batches where
		:is_live
		),
	'reviews', reviews,
	'needs', (select json_agg(l order by need_no, place) from listed_needs l),
	'n_queued', n_queued, 'sender', case when is_sender_down then sender end,
	'has_needs', reviews is not null or exists (select from needs) or is_sender_down,
	'n_batches', n_batches,
	'batches', (select json_agg(x) from (
		select batch, status, reason, is_evaluation, n_jobs, started_at,
			is_sending and status <> 'releasing' as is_only_sending,
			(select coalesce(sum(cost_usd), 0) from costs c where c.batch = b.batch)
				as usd,
			(select json_agg(s order by place) from (
				select *, n / sum(n) over () as width,
					(sum(n) over (order by place) - n) / sum(n) over () as x
				from batch_stages(batch, n_jobs, n_done)) s) as stages
		from batches b where rank <= 6 order by rank) x),
	'spending', spending_chart(array(select row(c.*)::v_daily_cost from costs c
		where day >= current_date - 29), current_date - 29, current_date),
	'months', (select json_agg(m order by is_current desc) from (
		select start = date_trunc('month', now())::date as is_current, start as first_day,
			least(current_date, (start + interval '1 month')::date - 1) as last_day,
			sum(cost_usd) as usd
		from costs, cast(date_trunc('month', day) as date) as start
		where day >= date_trunc('month', now()) - interval '1 month' group by start) m),
	'caught', loop_worth(null, current_date - 29),
	'issues', (select json_agg(t) from top_issues t))
from (select count(*) as n_batches from batches) counted,
	(select case when count(*) > 0 then json_build_object('n', count(*),
		'oldest_s', case when min(opened_at) < now() - interval '1 minute'
			then date_part('epoch', now() - min(opened_at)) end) end as reviews
		from v_review) open_reviews,
	(select coalesce(sum(n), 0) as n_queued from unsent where state = 'queued') queued,
	:sender_status
	cross join lateral (select n_queued > 0 and (sender ->> 'n_running' = '0'
		or sender ->> 'pause' is not null) as is_sender_down) down;

-- fragment: chosen_costs
-- $1 is a JSON object with any of `from`, `to`, `batch` and `model`. The period ends today unless
-- it has `to`. Without `from`, it has 30 days, or else all those of the batch.
all_costs as materialized (select * from v_daily_cost),
period as materialized (
	select least(last_day, coalesce((f ->> 'from')::date,
			(select min(day) from all_costs where batch = f ->> 'batch'),
			last_day - 29)) as first_day,
		last_day, f ->> 'batch' as of_batch, f ->> 'model' as of_model
	from cast($1 as jsonb) f, coalesce((f ->> 'to')::date, current_date) as last_day),
costs as materialized (
	select c.* from all_costs c, period where day between first_day and last_day
		and (of_batch is null or batch = of_batch)
		and (of_model is null or model = of_model))

-- name: ui_spending
with
:chosen_costs
select json_build_object('first_day', first_day, 'last_day', last_day,
	'spending', spending_chart(array(select row(c.*)::v_daily_cost from costs c), first_day,
		last_day),
	'periods', array(select json_build_object('name', name, 'first_day', a, 'last_day', z,
			'is_current', (a, z) = (first_day, last_day)
				and row_number() over (partition by a, z order by place) = 1)
		from cast(date_trunc('month', now()) as date) as start, lateral (values
			(1, 'recent', current_date - 29, current_date),
			(2, 'this_month', start, current_date),
			(3, 'last_month', (start - interval '1 month')::date, start - 1),
			(4, 'this_year', date_trunc('year', now())::date, current_date)
			) p (place, name, a, z)
		order by place),
	'batches', (select json_agg(b order by place) from (
		select least(place, 16) as place, sum(usd) as usd,
			sum(replaced_usd) as replaced_usd,
			sum(usd) / max(max(usd)) over () as share,
			case when count(*) > 1 then count(*) end as n_others,
			case when count(*) = 1 then min(batch) end as batch,
			bool_and(is_judge) as is_judge
		from (select batch, purpose = 'judge' as is_judge, sum(cost_usd) as usd,
				sum(cost_usd) filter (where purpose = 'replaced') as replaced_usd,
				row_number() over (order by sum(cost_usd) desc, batch) as place
			from costs group by 1, 2) ranked
		group by 1) b),
	'is_evaluation', exists (select from evaluation where batch = of_batch),
	'has_replaced', exists (select from costs where purpose = 'replaced'),
	'options', (select json_object_agg(member, menu) from (
		select member, json_agg(json_build_object('value', value,
			'is_chosen', value = $1::jsonb ->> member) order by day desc, value) as menu
		from (select member, value, max(day) as day
			from (select day, batch, model from all_costs
					where day between first_day and last_day
				union all select null, of_batch, of_model) c,
				lateral (values ('batch', batch), ('model', model))
					v (member, value)
			where value <> '' group by 1, 2) o
		group by 1) menus))
from period;

-- name: ui_spending_columns
select json_build_object('day', $1::text, 'batch', '', 'model', '', 'purpose', '', 'cost_usd', '');

-- name: ui_spending_rows
with
:chosen_costs
select to_json(costs) from costs order by day, batch, model, purpose;

-- name: ui_quality
-- $1 is a profile, or null for all.
select ui_quality($1);
