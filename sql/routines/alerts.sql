-- The quality alerts of `draftmill report`, which evaluate each profile separately, and an input of
-- the alert on parked jobs.

-- The two periods that the alerts compare, for each profile with jobs in the last 7 days.
--   recent  the latest days that add up to @n_wanted jobs, or else all of the last 7 days
--   before  the preceding calendar week, or the preceding 35 days if that week had under 50 jobs
create or replace function quality_alert_period(n_wanted int)
returns table (profile text, since date, n_jobs bigint, has_enough boolean, before daterange)
language sql stable set search_path = draftmill as $$
	with days as (
		select profile, day, sum(n) as n,
			sum(sum(n)) over (partition by profile order by day desc) as n_since
		from rollups('end', null, null)
			where not is_canceled_or_superseded(item) group by 1, 2),
	recent as (
		select profile, min(day) as since, sum(n)::bigint as n_jobs,
			week_of(min(day)) as monday
		from days
		where day > (now() at time zone 'UTC')::date - 7 and n_since - n < n_wanted
		group by 1)
	select profile, since, n_jobs, n_jobs >= 50 as has_enough,
		case when (select sum(n) >= 50 from days d where d.profile = r.profile
			and week_of(day) = monday - 7)
			then daterange(monday - 7, monday)
			else daterange(since - 35, since) end as before
	from recent r
$$;

create or replace view v_quality_alert_period as select * from quality_alert_period(200);

-- One row for each firing alert. A proportion must exceed its threshold with 95% confidence. An
-- increase must be three standard deviations, because many metrics are compared every day. The
-- `model_retiring` alert is not evaluated here, because it depends on the settings.
create or replace function quality_alerts(n_wanted int)
returns table (alert text, profile text, finding text)
language sql stable set search_path = draftmill set jit = off as $$
	with metrics as (
		select profile, day >= since as is_recent, measure, kind, item, profile_sha, bin,
			sum(n) as n, sum(total) as total, sum(squares) as squares,
			max(largest) as largest,
			profile_sha not in (select profile_sha from v_profile
				where mode = 'oneshot') as loops
		from unnest(array['end', 'checks', 'cost', 'day_time', 'critic_input', 'issue',
				'first_critique']) as wanted,
			rollups(wanted, null, null) join quality_alert_period(n_wanted)
				using (profile)
		where has_enough and (day >= since or day <@ before) and day > current_date - 44
			and not is_canceled_or_superseded(item)
		group by 1, 2, 3, 4, 5, 6, 7),
	-- Shares of stop reasons, severities and categories: k of n now, and k0 of n0 before.
	shares as (
		select *, sum(k) over whole as n, sum(k0) over whole as n0
		from (select profile,
				case measure when 'end' then 'end' else kind end as topic, item,
				sum(n * is_recent::int) as k, sum(n * (not is_recent)::int) as k0
			from metrics where measure = 'end' or kind in ('severity', 'category')
			group by 1, 2, 3) counts
		window whole as (partition by profile, topic)),
	tested_shares as (
		select *, k / n as share, k0 / nullif(n0, 0) as share0,
			k / n - margin_below(k, n, 1.96) as low,
			k * n0 > k0 * n and proportions_differ(k, n, k0, n0, 3) as has_risen,
			format('%s %% of %s', round(100 * k / n), n) as now_text,
			coalesce(', against ' || round(100 * k0 / nullif(n0, 0)) || ' % before', '')
				as before_text
		from shares where n >= 50),
	checks as (
		select profile, sum(n * (kind = 'failing')::int) as n_before,
			sum(n * (item = 'failing')::int) as n_after
		from metrics where is_recent and loops and measure = 'checks' group by 1),
	means as (
		select profile, measure, is_recent, sum(total) / sum(n) as mean,
			variance_of_mean(sum(n), sum(total), sum(squares)) as variance,
			sum(n * b.input_tokens) / sum(n) filter (where b.input_tokens is not null)
				as baseline
		from metrics left join critic_input_baseline b using (profile_sha)
		where measure = 'critic_input'
			or (measure, kind) = ('cost', 'job') group by 1, 2, 3),
	-- Comparing the critic's input with its baseline also detects slow growth over months.
	risen_means as (
		select a.profile, a.measure, a.mean, least(
			case when a.mean - b.mean > 3 * sqrt(a.variance + b.variance)
				then b.mean end,
			case when a.measure = 'critic_input'
				and a.mean - a.baseline > 3 * sqrt(a.variance)
				then a.baseline end) as mean0
		from means a left join means b on (a.profile, a.measure) = (b.profile, b.measure)
			and not b.is_recent
		where a.is_recent),
	times as (
		select profile, kind, is_recent,
			percentile(0.95, array_agg(n), array_agg(largest)) as p95,
			percentile(0.95, array_agg(n), array_agg(largest), -3) as low,
			coalesce(percentile(0.95, array_agg(n), array_agg(largest), 1.96),
				max(largest)) as high
		from metrics where measure = 'day_time' group by 1, 2, 3 having sum(n) >= 50),
	-- Each finding, with the level that is compared with the threshold.
	findings (alert, profile, level, finding) as (
		select 'all_pass', profile, k / n - margin_below(k, n, 1.96),
			format('%s of %s first critiques raised no serious issue', k, n)
		from (select profile, sum(total) as k, sum(n) as n
			from metrics where is_recent and measure = 'first_critique'
			group by 1) critiqued
		union all
		select 'cap_reached', profile, share / greatest(share0, 0.01),
			now_text || ' jobs ended as ' || item || before_text
		from tested_shares where topic = 'end'
			and item in ('budget', 'timeout', 'max_iterations')
			and has_risen and k >= 5
		union all
		select 'one_' || topic, profile, low, format('%s issues have %s%s', now_text,
			case item when '' then 'no listed category' else topic || ' ' || item end,
			before_text)
		from tested_shares where topic <> 'end' and (has_risen or (n0 < 50 and item <> ''))
		union all
		select 'failed_checks_stay', profile, n_after / greatest(n_before, 1),
			format('%s first drafts had a failed check, and %s final drafts have one',
				n_before, n_after)
		from checks where n_after >= 10
		union all
		select 'cost_up', profile, mean / (mean0 + 1e-9),
			format('cost per job is $%s, up from $%s',
				to_char(mean / 1e6, 'FM999990.0099'),
				to_char(mean0 / 1e6, 'FM999990.0099'))
		from risen_means where measure = 'cost'
		union all
		select 'critic_input_up', profile, mean / nullif(mean0, 0),
			format('critic input is %s tokens per call, up from %s', round(mean),
				round(mean0))
		from risen_means where measure = 'critic_input'
		union all
		select 'slow', profile, a.p95::float8 / greatest(b.p95, 1),
			format('p95 of the %s is %s ms, up from %s ms', kind, a.p95, b.p95)
		from times a join times b using (profile, kind)
		where a.is_recent and not b.is_recent and a.low > b.high
		union all
		select 'undecided', profile, sum(n),
			format('reviews that closed undecided since yesterday: %s (%s)', sum(n),
				item)
		from rollups('review', null, null)
		where kind = 'closed undecided' and day >= (now() at time zone 'UTC')::date - 1
		group by profile, item)
	select alert, profile, finding from findings join quality_alert_rule using (alert)
		where level >= threshold
$$;

-- A window of 200 jobs detects small changes. A window of 50 detects a large change on its first
-- day, when the earlier days in the larger window would still mask it.
create or replace view v_quality_alert as
with wide as (select * from quality_alerts(200))
select * from wide
union all
select * from quality_alerts(50) where (alert, profile) not in (select alert, profile from wide);

-- The jobs that wait for a provider batch and need an operator, because the provider keeps failing
-- or their batch is paused. They count as parked, for the alert on that metric. Unlike
-- v_provider_wait, this reads a bounded number of calls, and stays above 0 during a retry.
create or replace function count_blocked_batch_calls() returns bigint
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select (select coalesce(sum(n_rows - n_stored), 0) from provider_batch
			where state in ('gathered', 'creating', 'running')
				and (error is not null or (n_failures > 0 and state <> 'running')))
		+ (select count(*) from waiting_groups() g, last_provider_batch(g.model_key) l,
			lateral (select from batch_call c where c.provider_batch_no is null
				and c.batch = g.batch and c.model_key = g.model_key
				order by c.queued_at limit 10000) waiting
			where not batch_is_running(g.batch)
				or (l.rejection is not null and not l.is_queue_full))
$$;

-- ---- privileges ----

grant execute on routine count_blocked_batch_calls to draftmill_worker;
grant execute on routine quality_alert_period, quality_alerts
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_quality_alert_period, v_quality_alert to draftmill_worker, draftmill_operator,
	draftmill_reader;
