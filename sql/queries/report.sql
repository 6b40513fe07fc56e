-- The queries of `draftmill report`. "Metrics" in config/manual/database.md defines the main ones.

-- name: report_metrics
-- All metrics, as one JSON object from one snapshot. $1 is a batch, or null for all jobs, and $2
-- is the price of a review in micro-USD. Money in the result is in dollars.
with by_version as materialized (
	select measure, kind, item, profile_sha, bin, sum(n) as n, sum(total) as total,
		max(largest) as largest
	from unnest(array['end', 'usage', 'checks', 'time', 'wall_time', 'call', 'critique',
		'issue', 'failure', 'review', 'edits', 'canceled', 'score']) as wanted,
		lateral (select * from draftmill.rollups(wanted, $1, null) offset 0) rollups
	group by 1, 2, 3, 4, 5),
s as materialized (
	select measure, kind, item, sum(n) as n, sum(total) as total,
		draftmill.percentile(0.5, array_agg(n), array_agg(largest)) as p50_ms,
		draftmill.percentile(0.95, array_agg(n), array_agg(largest)) as p95_ms
	from (select measure, kind, item, sum(n) as n, sum(total) as total, max(largest) as largest
		from by_version group by 1, 2, 3, bin) bins
	group by 1, 2, 3),
versions as materialized (select * from draftmill.v_profile),
running as materialized (
	select job_no from draftmill.v_running
	where baseline_no is null and ($1::text is null or batch = $1)),
ends as materialized (
	select kind, item, profile_sha, sum(n) as n from draftmill.quality_rollups('end', $1, null)
	where item <> 'superseded' group by 1, 2, 3 having sum(n) > 0),
-- n_ended includes the replaced jobs, like the latencies.
jobs as (
	select *, (select coalesce(sum(n), 0) from s where kind = 'elapsed') as n_ended,
		(select coalesce(sum(n), 0) from draftmill.counted_rollups('end', $1, null)
			where item <> 'superseded')
			+ (select coalesce(sum(n), 0) from s where measure = 'canceled') as n_done
	from draftmill.job_counts($1))

select json_build_object(
'batch', $1::text,
'n_jobs', n_jobs,
'n_released', n_released,
'n_held', n_held,
'n_needs_review', n_needs_review,
'n_rejected', n_rejected,
'n_withdrawn', n_withdrawn,
'n_canceled', n_canceled,
'cancellations', cancellations,
'n_failed', n_failed,
'n_running', n_running,
'n_dead_letters', (select count(*) from draftmill.dead_letter),
'n_reflect', (select coalesce(sum(n), 0) from ends join versions using (profile_sha)
	where (kind, mode) = ('passed', 'reflect')),
'texts', (select to_json(x) from draftmill.text_counts($1) x),
'passed', (select to_json(x) from draftmill.pass_counts($1) x),
'outcomes', array(select to_json(x) from (
	select kind as outcome, item as stop_reason, sum(n) as n, rank
	from ends left join draftmill.stop_reason on name = item group by 1, 2, 4
	order by n desc, rank) x),
'reviews', array(select to_json(x) from (
	select kind as state, item as reason, n from s where measure = 'review' order by 1, 2) x),
'review_causes', array(select to_json(x) from draftmill.review_causes($1) x),
'sample', (select to_json(x) from (
	select coalesce(sum(n), 0) as n_scores, round(100 * sum(total) / sum(n)) as mean_hundredths,
		round(1000 * sum(n * is_defect::int) / sum(n)) as under_3_permille
	from (select 1, score, score < 3 from draftmill.v_score
		where not is_standard and ($1::text is null or batch = $1)
		union all -- of dropped months
		select n, total, kind = 'defect' from s where measure = 'score'
		) scores (n, total, is_defect)) x),
'judge', array(select to_json(x) from (
	select * from (select kind, count(*) filter (where result = 'win') as n_win,
			count(*) filter (where result = 'tie') as n_tie,
			count(*) filter (where result = 'loss') as n_loss
		from draftmill.v_judged
		where kind in ('loop', 'last_round') and ($1::text is null or batch = $1)
		group by 1) pairs, draftmill.win_rate(n_win, n_tie, n_loss)
	order by kind desc) x),
'dead_letters', array(select to_json(x) from (
	select reason, count(*) as n from draftmill.dead_letter
	group by 1 order by n desc, reason) x),
'violations', (select to_json(x) from (
	select coalesce(sum(n), 0) as n_jobs, coalesce(sum(total), 0) as n_refined,
		coalesce(sum(n) filter (where kind = 'failing'), 0) as n_before,
		coalesce(sum(n) filter (where item = 'failing'), 0) as n_after
	from draftmill.quality_rollups('checks', $1, null)) x),
'profiles', array(select to_json(x) from (
	select name as profile, mode, encode(checks_sha, 'hex') as checks,
		sum(n * (measure = 'end')::int) as n_jobs,
		sum(n * (measure = 'checks')::int) as n_outputs,
		sum(n * (kind = 'failing')::int) as n_before,
		sum(n * (item = 'failing')::int) as n_after,
		round(sum(total) filter (where kind in ('input_tokens', 'output_tokens'))
			/ sum(n) filter (where measure = 'end')) as tokens_per_job,
		round(sum(total) filter (where kind = 'cost') / 1e6
			/ sum(n) filter (where measure = 'end'), 6) as cost_usd_per_job,
		draftmill.percentile(0.95, array_agg(n) filter (where kind = 'elapsed'),
			array_agg(largest) filter (where kind = 'elapsed')) as p95_ms
	from by_version join versions using (profile_sha)
	where measure in ('checks', 'wall_time') or measure in ('end', 'usage') and bin = 0
	group by name, mode, checks_sha order by checks, name, mode) x),
'critiques', (
	select jsonb_object_agg('n_' || kind, coalesce(n, 0))
		|| jsonb_build_object('score_mean_tenths',
		(select round(10 * total / n) from s where (measure, kind) = ('critique', 'score')))
	from unnest(array['valid', 'invalid', 'fence', 'prose', 'thinking', 'cut', 'unlisted',
		'unanchored', 'invalid_citations']) as kind
	left join (select * from s where measure in ('critique', 'issue')) counted using (kind)),
'refinements', (select to_json(x) from (
	select coalesce(sum(total) filter (where item = 'spans'), 0) as n_spans,
		coalesce(sum(total) filter (where item = 'edits'), 0) as n_edits,
		coalesce(sum(n) filter (where item = 'rewrites_taken'), 0) as n_rewrites,
		coalesce(sum(total) filter (where item = 'rewrites_taken'), 0) as n_rewrites_taken
	from s where measure = 'call') x),
'early_drafts', array(select to_json(x) from (
	select name as profile, sum(n) filter (where kind = 'bytes') as n_jobs,
		round(1000 * sum(total) filter (where kind = 'changed')
			/ nullif(sum(total) filter (where kind = 'bytes'), 0)) as changed_permille
	from by_version join versions using (profile_sha) where measure = 'edits'
	group by 1 order by 1) x),
'spent', (select to_json(x) from (
	select n_done as n_jobs,
		coalesce(sum(total) filter (where kind = 'input_tokens'), 0) as input_tokens,
		coalesce(sum(total) filter (where kind = 'cached_tokens'), 0) as cached_tokens,
		coalesce(sum(total) filter (where kind = 'output_tokens'), 0) as output_tokens,
		trim_scale(coalesce(sum(total) filter (where kind = 'cost'), 0) / 1e6) as cost_usd,
		(select trim_scale(coalesce(sum(total), 0) / 1e6) from s
			where (measure, item) = ('call', 'saved')) as saved_usd,
		round(sum(total) filter (where kind = 'cost') / 1e6
			/ nullif(n_released + n_held, 0), 6) as cost_usd_per_output,
		round(sum(total) filter (where kind = 'cost') / 1e6 / nullif(n_done, 0), 6)
			as cost_usd_per_job
	from s where measure = 'usage') x),
'calls', array(select to_json(x) from (
	select kind as role, sum(n * (item = 'cost')::int) as n,
		sum(n * (item = 'failed')::int) as n_failed,
		sum(total * (item = 'input_tokens')::int) as input_tokens,
		sum(total * (item = 'output_tokens')::int) as output_tokens,
		trim_scale(sum(total * (item = 'cost')::int) / 1e6) as cost_usd,
		max(p50_ms) filter (where measure = 'time') as p50_ms,
		max(p95_ms) filter (where measure = 'time') as p95_ms
	from s where measure in ('call', 'time') and kind <> 'job'
	group by 1
	order by array_position(array['generator', 'tool', 'critic', 'refiner'], kind)) x),
-- Includes running jobs, because jobs do not finish while their model is unavailable.
'failures', array(select to_json(x) from (
	select kind as model, item as class, sum(n) as n
	from (select kind, item, n from s where measure = 'failure'
		union all
		select coalesce(requested_model, role), class, 1
		from (select job_no from running
			where job_no in (select job_no from draftmill.attempt
			where job_no >= (select min(job_no) from running))) r,
			lateral (select * from draftmill.v_failure
				where job_no = r.job_no offset 0) f) failed
	group by 1, 2 order by model, n desc, class) x),
'critic_input', array(select to_json(x) from (
	select *, encode(profile_sha, 'hex') as version from draftmill.critic_input($1)
	order by profile, arm, n_calls desc) x),
'arms', array(select to_json(x) from (
	select *, encode(profile_sha, 'hex') as version from draftmill.arms($1)
	order by profile, arm, n_jobs desc) x),
'elapsed', (select json_build_object('n', n_ended, 'p50_ms', max(p50_ms), 'p95_ms', max(p95_ms))
	from s where (measure, kind) = ('wall_time', 'elapsed')),
'own', (select json_build_object('n', n_ended, 'p50_ms', max(p50_ms), 'p95_ms', max(p95_ms))
	from s where (measure, kind) = ('wall_time', 'own')),
'top_issues', array(select to_json(x) from draftmill.top_issues_shown($1) x),
'spending', (select json_build_object('usd', coalesce(sum(usd), 0), 'purposes', json_agg(p))
	from draftmill.spending_purposes(array(select c from draftmill.v_daily_cost c
		where $1::text is null or batch = $1)) p),
-- Without a batch, this has the dashboard's period.
'worth', draftmill.loop_worth($1, case when $1::text is null then current_date - 29 end),
'worse', array(select to_json(x) from draftmill.judge_findings($1) x
	where alert = 'refinement_worse'),
'advice', array(select to_json(x) from draftmill.quality_advice($1) x),
'panels', draftmill.report_panels($1, null, $2::bigint / 1e6))
from jobs;

-- name: report_is_slow
-- Whether so many jobs are missing from the daily rollups that the report will be slow.
select to_json(count(*) > 20000) from draftmill.rollup_queue, unnest(jobs);

-- name: report_alerts
-- $1 maps model names to their retirement dates, in Unix milliseconds.
select json_build_object(
	'profiles', array(select to_json(p) from draftmill.v_quality_alert_period p
		order by profile),
	'advice', array(select to_json(x) from draftmill.quality_advice(null) x),
	'alerts', array(select to_json(x) from (
		select alert, profile, finding, meaning, fix,
			replace(command, 'PROFILE', coalesce(profile, '')) as command
		from (select * from draftmill.v_quality_alert
			union all
			select alert, null, format('model %s retires on %s', key, retirement::date)
			from json_each_text($1), to_timestamp(value::bigint / 1000) as retirement,
				draftmill.quality_alert_rule
			where alert = 'model_retiring'
				and retirement < now() + threshold * interval '1 day') found
		join draftmill.quality_alert_rule using (alert)
		order by profile, alert, finding) x));
