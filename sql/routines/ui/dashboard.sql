-- The web UI's dashboard and its page about spending. "Metrics" in config/manual/database.md
-- defines their figures.

-- Until 0.2.0, this file had the page about quality, which is now in ui/quality.sql.

-- How far the jobs of a batch have come. Each job is in one stage, and `filter` lists those jobs;
-- see ui/search.sql. A job with an email counts as that email, even if it was withdrawn
-- later. Jobs that are `submitted` are still in Kafka, so they cannot be listed. Counting a
-- backlog is slow, so the caller passes the batch's n_jobs and n_done from v_batch.
create or replace function batch_stages(name text, n_all bigint, n_done bigint)
returns table (place int, stage text, n numeric, filter text)
language sql stable set search_path = draftmill set enable_seqscan = on as $$
	with taken_back as materialized (
		select (select state from v_email_state s where s.job_no = e.job_no),
			exists (select from v_current_job j where j.job_no = e.job_no) as counts
		from withdrawals_around(name) e
		where (select batch from email where job_no = e.job_no) = name),
	emails as (
		select state, n - (select count(*) from taken_back t
				where t.state = c.state and not counts) as n, n as n_ever
		from count_emails(name), unnest('{sent, queued, unknown, failed, canceled}'::text[],
			array[sent, queued, unknown, failed, canceled]) c (state, n)),
	stages (stage, n, filter) as (
		select v.* from job_counts(name, reads_backlog => false),
			(select sum(n_ever) - (select count(*) from taken_back) as n_emailed,
				case when sum(n_ever) > 0 then '&email=none' end as without_email
			from emails) e,
			(select count(*) as n_submitted from v_unstored_job where batch = name
				and n_done < n_all and state <> 'abandoned'
				and canceled_for is null) s,
			lateral (values ('all', n_all::numeric, null),
				('released', n_released - n_emailed,
					concat('status=released', without_email)),
				('held', n_held, 'status=held'),
				('needs_review', n_needs_review, 'status=needs_review'),
				('running', n_all - n_done - n_submitted + n_running,
					'status=unfinished'),
				('submitted', n_submitted, null),
				('failed', n_failed, 'status=failed'),
				('rejected', n_rejected, 'status=rejected')) v
		union all
		select 'email_' || state, n, 'email=' || state from emails
		where state <> 'canceled')
	select * from (
		select array_position('{email_sent, released, email_queued, held, needs_review,
			running, submitted, email_unknown, email_failed, failed, rejected}'::text[],
			stage), *
		from stages where stage <> 'all'
		union all
		select 12, 'dropped', sum(case stage when 'all' then n else -n end),
			'status=dropped'
		from stages) s
	where n > 0
$$;

-- The totals of these rows, and a chart from @first_day to @last_day whose bars are days or, for a
-- long period, months. The four most expensive models have their own `series`.
create or replace function spending_chart(costs v_daily_cost[], first_day date, last_day date)
returns json language sql stable set search_path = draftmill as $$
	with models as materialized (
		select model, sum(cost_usd) as usd,
			least(row_number() over (order by sum(cost_usd) desc, model), 5) as series
		from unnest(costs) group by model),
	slots as materialized (
		select start::date, row_number() over (order by start) - 1 as x, unit
		from (select case when last_day - first_day < 92 then 'day' else 'month' end)
				u (unit),
			generate_series(date_trunc(unit, first_day::timestamp), last_day::timestamp,
				('1 ' || unit)::interval) start),
	bars as (
		select x, greatest(start, first_day) as first_day, unit, sum(usd) as usd,
			least(last_day, (start + ('1 ' || unit)::interval)::date - 1) as last_day,
			json_agg(json_build_object('series', series, 'y', y, 'height', usd))
				as parts
		from (select *, sum(usd) over (partition by start order by series) - usd as y
			from (select date_trunc((select min(unit) from slots), day::timestamp)::date
					as start, series, sum(cost_usd) as usd
				from unnest(costs) join models using (model) group by 1, 2) sums
			) stacked join slots using (start)
		group by x, start, unit)
	select json_build_object('usd', sum(usd), 'first_day', first_day, 'last_day', last_day,
		'n_slots', (select count(*) from slots),
		'bars', (select json_agg(bars order by x) from bars),
		'axis', chart_axis((select max(usd) from bars), 2, 0.0001, 'usd'),
		'models', json_agg(models order by usd desc, model),
		'legend', array(select json_build_object('series', series, 'usd', sum(usd),
				'model', case when count(*) = 1 then min(model) end)
			from models group by series order by series),
		'purposes', (select json_agg(p) from spending_purposes(costs) p))
	from models having count(*) > 0
$$;

-- ---- privileges ----

grant execute on routine batch_stages, spending_chart to draftmill_operator, draftmill_reader;
