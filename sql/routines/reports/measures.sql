-- What the daily rollups measure. reports/rollups.sql stores and reads the results.
--
-- Each measure is one function, which turns a set of finished jobs into rows of `measurement`.
-- reports/job_rollups.sql calls them. Money is in micro-USD, and time in milliseconds.
--
-- A job that keeps the text of an earlier revision writes no first draft, so only its outcome,
-- calls and cost are measured. The text's quality is measured on the job that wrote it; see
-- quality_rollups(). A profile's standard text has no quality metrics, because no model wrote it.
--
-- Every job passes through these queries, so they are written for speed:
--   * Jobs finish roughly in order, so tables are read by ranges of job_no (called `runs`) rather
--     than job by job. A range may include other jobs, so each measure joins it to its own.
--   * The jobs, their steps and their critiques are read once, into arrays that the measures share.
--   * Jobs are grouped by one integer, `group_no`, which stands for their batch, profile version,
--     A/B arm and day. Those columns are joined back afterward.
--   * The planner inlines the functions into job_rollups(), whose settings and search_path apply to
--     them. A `set` clause, `strict` or `security definer` on one of them would prevent that.

-- The Monday of a day's week.
create or replace function week_of(day date) returns date language sql immutable parallel safe as
$$ select day - (day - date '1970-01-05') % 7 $$;

-- Where a job's text came from, as the `bin` of a rollup: 0 if the job wrote it, 1 if it was kept
-- from an earlier revision, and 2 if it is the profile's standard text.
create or replace function text_bin(is_kept boolean, is_standard boolean) returns int
language sql immutable parallel safe as
$$ select case when is_standard then 2 else is_kept::int end $$;

-- Durations are grouped into bins that are 2% wide.
create or replace function time_bin(ms bigint) returns int language sql immutable parallel safe as
$$ select floor(ln(greatest(ms, 0.5::float8)) / ln(1.02::float8))::int $$;

-- ---- reading the audit trail ----
-- In the functions below, @runs is a set of job_no ranges. `offset 0` forces one index scan for
-- each range, even if the table was small when the query was planned.

-- Covers the job numbers @numbers with ranges, or returns null if there are none. A range continues
-- across up to three other jobs, because reading those costs less than starting another scan.
create or replace function runs_of(numbers bigint[]) returns int8multirange
language sql immutable as $$
	select range_agg(int8range(lower(padded), upper(padded) - 3))
	from unnest((select range_agg(int8range(number, number + 4))
		from unnest(numbers) number)) padded
$$;

-- The jobs @numbers, which @runs cover, with their outcomes. Evaluation jobs and unfinished jobs
-- count only as spending, so they have no group_no. @of_batch and @of_profile are optional filters.
create or replace function jobs_in(numbers bigint[], runs int8multirange, of_batch text,
	of_profile text)
returns setof finished_job language sql stable as $$
	select case when outcome is not null and not is_evaluation then
			dense_rank() over (order by profile_sha, profile collate "C",
				batch collate "C", arm collate "C", day) end, j.*
	from unnest(runs) run, lateral (
		select job_no, batch, profile, profile_sha, arm, o.at::date as day, round, language,
			has_initial_draft, j.at, outcome, stop_reason,
			is_canceled_or_superseded(stop_reason), draft_no, n_calls, input_tokens,
			cached_tokens, output_tokens, cost_micro_usd, active_ms,
			(date_part('epoch', o.at - j.at) * 1000)::bigint, one_shot_passes,
			one_shot_micro_usd, has_kept_text(kept, round),
			kept::json ->> 'approval_no' is not null and draft_no = 0,
			standard is not distinct from 'used',
			baseline_no is not null as is_evaluation
		from job j
		left join (select * from outcome
			where job_no >= lower(run) and job_no < upper(run)) o using (job_no)
		where j.job_no >= lower(run) and j.job_no < upper(run)
			and (of_batch is null or batch = of_batch)
			and (of_profile is null or profile = of_profile) offset 0) j
	where job_no in (select unnest(numbers))
$$;

-- The steps of @jobs that end a call, cost money or choose a draft. A model snapshot such as
-- gpt-4o-2024-08-06 is listed under the requested name, gpt-4o.
create or replace function steps_of(jobs finished_job[], runs int8multirange)
returns setof measured_step language sql stable as $$
	select group_no, job_no, not is_kept and not is_standard, step_no, is_call, chosen_draft_no,
		role, is_response, is_live, latency_ms, s.input_tokens, s.output_tokens, s.cost,
		saved_micro_usd, n_spans, n_edits, is_rejected, is_interrupted, s.day, model
	from (select s.* from unnest(runs) run, lateral (
		select job_no, step_no, call_no is not null as is_call, chosen_draft_no, role,
			input = 'responded' as is_response, provider_batch is null as is_live,
			latency_ms, input_tokens, output_tokens, cost_micro_usd as cost,
			saved_micro_usd, n_spans, n_edits, rejected is not null as is_rejected,
			coalesce(n_maybe_billed > 0, false) or input_tokens is null
				or output_tokens is null as is_interrupted,
			at::date as day,
			case when not starts_with(model, requested_model) and model <> '' then model
				else requested_model end as model
		from step
		where job_no >= lower(run) and job_no < upper(run)
			and (call_no is not null or cost_micro_usd > 0
				or chosen_draft_no is not null) offset 0) s offset 0) s
	join unnest(jobs) using (job_no)
$$;

-- A job can generate several candidates for its first draft. For each job that did, returns the
-- draft_no of the chosen candidate. Other jobs are left out, since their first draft is always 0.
create or replace function choices_in(steps measured_step[])
returns table (job_no bigint, chosen_no smallint) language sql stable as
$$ select job_no, max(chosen_no) from unnest(steps) where chosen_no is not null group by 1 $$;

-- One row for each job that has a draft. `failed_nos` are its drafts with a failed check.
create or replace function drafts_in(runs int8multirange)
returns table (job_no bigint, first_no smallint, last_no smallint, first_refined_no smallint,
	failed_nos smallint[], n_bytes int, n_changed bigint) language sql stable as $$
	select d.* from unnest(runs) run, lateral (
		select job_no, min(draft_no), max(draft_no),
			min(draft_no) filter (where origin = 'refined'),
			array_agg(draft_no) filter (where n_failed > 0),
			max(n_bytes), sum(n_changed)
		from draft where job_no >= lower(run) and job_no < upper(run)
		group by job_no) d offset 0
$$;

-- The total time that each job spent on failed call attempts. Jobs without any are left out.
create or replace function attempts_in(runs int8multirange)
returns table (job_no bigint, attempt_ms bigint) language sql stable as $$
	select a.* from unnest(runs) run, lateral (
		select job_no, sum(latency_ms)::bigint from attempt
		where job_no >= lower(run) and job_no < upper(run) and reason <> 'intent'
		group by job_no) a offset 0
$$;

-- The issues of the jobs in the job_no ranges @runs. `is_unanchored` means that the issue quotes
-- words that are not in the draft.
create or replace function issues_in(runs int8multirange)
returns table (job_no bigint, step_no int, severity smallint, category text,
	has_invalid_citation boolean, is_unanchored boolean) language sql stable as $$
	select i.* from unnest(runs) run, lateral (
		select job_no, step_no, severity, category::text, invalid_citation is not null,
			at is null and not is_ambiguous and snippet ~ '\S'
		from issue where job_no >= lower(run) and job_no < upper(run) offset 0) i offset 0
$$;

-- Looks up the profile settings that are needed to count the issues of @jobs. Returns one row for
-- each group of jobs (group_no), because the jobs in a group share a profile version.
create or replace function profiles_of(jobs finished_job[])
returns table (group_no bigint, severity_threshold int, categories text[], issue_names text[])
language sql stable as $$
	select group_no, p.*
	from (select distinct group_no, profile_sha from unnest(jobs)) g, lateral (
		select severity_threshold, categories, issue_names from v_profile
		where profile_sha = g.profile_sha offset 0) p offset 0
$$;

-- The critiques of @jobs, each with the number of its serious issues.
create or replace function critiques_of(jobs finished_job[], runs int8multirange)
returns setof measured_critique language sql stable as $$
	select group_no, job_no, not is_kept and not is_standard, coalesce(n_serious, 0),
		coalesce(n_anchored, 0), step_no, c.draft_no, has_verdict, n_cleared, valid, score,
		shape, n_cut, n_unlisted, has_unsupported_figure
	from (select c.* from unnest(runs) run, lateral (
		select job_no, step_no, draft_no, verdict is not null as has_verdict, n_cleared,
			valid, score, shape, n_cut, n_unlisted,
			figures like '%"supported":false%' as has_unsupported_figure
		from critique
		where job_no >= lower(run) and job_no < upper(run) offset 0) c offset 0) c
	join unnest(jobs) using (job_no)
	left join (
		select job_no, step_no, count(*) as n_serious,
			count(*) filter (where is_unanchored is not true) as n_anchored
		from issues_in(runs) join unnest(jobs) using (job_no)
			join profiles_of(jobs) using (group_no)
		where severity >= severity_threshold group by 1, 2) serious using (job_no, step_no)
$$;

-- For each job's first valid critique: which draft it rated, and how many serious issues it found.
create or replace function first_critiques(jobs finished_job[], critiques measured_critique[])
returns table (group_no bigint, job_no bigint, step_no int, draft_no int, n_serious bigint)
language sql stable as $$
	select c.group_no, job_no, step_no, c.draft_no, n_anchored
	from (select distinct on (job_no) * from unnest(critiques)
		where has_verdict order by job_no, step_no) c
	join unnest(jobs) using (job_no)
	where round = 0 and not is_excluded
$$;

-- ---- outcomes and cost ----

-- Counts jobs by outcome, stop reason and the origin of their text; see text_bin().
create or replace function measure_end(jobs finished_job[]) returns setof measurement
language sql stable as $$
	select group_no, outcome, stop_reason, text_bin(is_kept, is_standard), count(*), 0,
		null::float8, null::bigint
	from unnest(jobs) where round = 0 group by 1, 2, 3, 4
$$;

-- Counts jobs by language and by the result that the web UI shows, such as `first` (the first draft
-- passed), `refined` or `review`.
--
-- A high-stakes job goes to review even if it passes. For such jobs, the column `bin` records which
-- draft passed: 1 for the first, and 2 for a later one.
create or replace function measure_result(jobs finished_job[], steps measured_step[])
returns setof measurement language sql stable as $$
	select group_no, case
			when round > 0 or (is_kept or is_standard) and outcome = 'escalated'
				then 'later_review'
			when keeps_approval then 'kept_approved' when is_kept then 'kept'
			when is_standard then 'standard'
			when outcome = 'escalated' then 'review'
			when outcome = 'failed' then 'failed'
			when draft_no <> coalesce(chosen_no, 0) then 'refined' else 'first' end,
		coalesce(language, ''),
		case when stop_reason <> 'high_stakes' or is_kept or is_standard then 0
			when draft_no <> coalesce(chosen_no, 0) then 2 else 1 end,
		count(*), 0, null::float8, null::bigint
	from unnest(jobs) left join choices_in(steps) using (job_no)
	where not is_excluded and (round = 0 or outcome = 'escalated')
		and not ((is_kept or is_standard) and outcome = 'failed') group by 1, 2, 3, 4
$$;

-- Records when the oldest of these jobs was received, so that v_batch can show when a batch
-- started. The stored value is the rollup's day at 00:00 minus that time, in milliseconds.
create or replace function measure_age(jobs finished_job[]) returns setof measurement
language sql stable as $$
	select group_no, '', '', 0, count(*), 0, null::float8,
		(extract(epoch from day::timestamptz - min(received_at)) * 1000)::bigint
	from unnest(jobs) group by group_no, day
$$;

-- Sums the tokens and the cost of all jobs, including canceled and superseded ones. Generated, kept
-- and standard texts are summed separately; see text_bin().
create or replace function measure_usage(jobs finished_job[]) returns setof measurement
language sql stable as $$
	select group_no, kind, item, bin, n, total, null::float8, null::bigint
	from (select group_no, case when is_excluded then stop_reason else '' end as item,
			text_bin(is_kept, is_standard) as bin,
			count(*) as n, sum(input_tokens) as input_tokens,
			sum(cached_tokens) as cached_tokens, sum(output_tokens) as output_tokens,
			sum(cost) as cost
		from unnest(jobs) group by 1, 2, 3) sums,
		lateral (values ('input_tokens', input_tokens), ('cached_tokens', cached_tokens),
			('output_tokens', output_tokens), ('cost', cost)) v (kind, total)
$$;

-- Sums three costs: of whole jobs (`job`), of their first drafts alone (`one_shot`), and of the
-- changes that reviewers requested (`later_round`).
create or replace function measure_cost(jobs finished_job[]) returns setof measurement
language sql stable as $$
	select group_no, kind, '', 0, n, total, v.squares, null::bigint
	from (select group_no, round > 0 as is_later, count(*) as n, sum(cost) as cost,
			sum(cost::float8 * cost) as squares, sum(one_shot_cost) as one_shot_cost
		from unnest(jobs)
		where not is_excluded and (round > 0 or (n_calls > 0 and not has_initial_draft))
		group by 1, 2) sums,
		lateral (values ('job', not is_later, cost, squares),
			('one_shot', not is_later, one_shot_cost, null),
			('later_round', is_later, cost, squares)) v (kind, applies, total, squares)
	where applies
$$;

-- For loop_comparison(): sums the jobs' actual cost, releases and reviews, and estimates what these
-- would have been without the critic-refiner loop (one-shot mode).
--
-- n_defects counts the serious issues that the critic raised in drafts without a failed check.
create or replace function measure_loop(jobs finished_job[], runs int8multirange,
	critiques measured_critique[])
returns setof measurement language sql stable as $$
	select group_no, kind, item, 0, n, coalesce(total, 0), null::float8, null::bigint
	from (select j.group_no, outcome <> 'escalated' as is_released, one_shot_passes,
			count(*) as n, sum(cost) as cost, sum(one_shot_cost) as one_shot_cost,
			sum(n_serious - coalesce(n_cleared, 0))
				filter (where c.draft_no = any(failed_nos) is not true) as n_defects
		from unnest(jobs) j left join first_critiques(jobs, critiques) c using (job_no)
			left join (select x.job_no, step_no, count(*) as n_cleared
				from (select distinct job_no from unnest(critiques)
					where n_cleared > 0) ruled,
					cleared_issues(ruled.job_no, ruled.job_no) x
				group by 1, 2) cleared using (job_no, step_no)
			left join drafts_in(runs) using (job_no)
		where round = 0 and outcome <> 'failed' group by 1, 2, 3) sums,
		lateral (values ('loop', 'cost', cost), ('oneshot', 'cost', one_shot_cost),
			('loop', case when is_released then 'released' else 'review' end,
				n_defects),
			('oneshot', case when one_shot_passes then 'released' else 'review' end, 0)
			) v (kind, item, total)
$$;

-- ---- drafts, critiques and issues ----

-- For each of @jobs that has a first draft, whether that draft and the final one failed a check.
create or replace function checked_drafts(jobs finished_job[], runs int8multirange,
	steps measured_step[])
returns table (group_no bigint, job_no bigint, first_fails boolean, final_fails boolean,
	is_refined boolean) language sql stable as $$
	select group_no, job_no, chosen_no = any(failed_nos), final_no = any(failed_nos),
		final_no >= first_refined_no
	from (select group_no, job_no, first_no, first_refined_no, failed_nos,
			coalesce(chosen_no, 0) as chosen_no, coalesce(draft_no, last_no) as final_no
		from unnest(jobs) join drafts_in(runs) using (job_no)
			left join choices_in(steps) using (job_no)
		where round = 0 and not is_excluded) drafted
	where first_no <= chosen_no
$$;

-- Counts the results of checked_drafts().
create or replace function measure_checks(jobs finished_job[], runs int8multirange,
	steps measured_step[])
returns setof measurement language sql stable as $$
	select group_no, case when first_fails then 'failing' else 'passing' end,
		case when final_fails then 'failing' else 'passing' end,
		0, count(*), count(*) filter (where is_refined), null::float8, null::bigint
	from checked_drafts(jobs, runs, steps) group by 1, 2, 3
$$;

-- How much of a job's text its edits have changed. An edit is measured from its first to its last
-- differing byte.
create or replace function measure_edits(jobs finished_job[], runs int8multirange)
returns setof measurement language sql stable as $$
	select group_no, kind, '', 0, n, total, null::float8, null::bigint
	from (select group_no, count(*) as n, sum(n_bytes) as bytes,
			sum(least(n_changed, n_bytes)) as changed
		from unnest(jobs) join drafts_in(runs) using (job_no)
		where round = 0 and not is_excluded and n_bytes > 0 group by 1) sums,
		lateral (values ('bytes', bytes), ('changed', changed)) v (kind, total)
$$;

-- How often the first critique finds no serious issue.
create or replace function measure_first_critique(jobs finished_job[],
	critiques measured_critique[])
returns setof measurement language sql stable as $$
	select group_no, '', '', 0, count(*), count(*) filter (where n_serious = 0),
		null::float8, null::bigint
	from first_critiques(jobs, critiques) group by 1
$$;

-- Counts valid and invalid critiques, and sums their scores. It also counts irregular responses
-- from the critic, such as JSON wrapped in prose, or more issues than are allowed.
create or replace function measure_critique(critiques measured_critique[])
returns setof measurement language sql stable as $$
	select group_no, kind, '', 0, n, n * value, null::float8, null::bigint
	from (select group_no, valid, score, shape, n_cut, n_unlisted, count(*) as n
		from unnest(critiques) where is_writer
		group by 1, 2, 3, 4, 5, 6) counts,
		lateral (values (case when valid then 'valid' else 'invalid' end, 0),
			('score', case when valid then score end), (nullif(shape, 'whole'), 0),
			('cut', nullif(n_cut, 0)), ('unlisted', nullif(n_unlisted, 0))
			) v (kind, value)
	where kind is not null and value is not null
$$;

-- Counts the critic's issues by severity and by category. Severities that the program assigned
-- automatically are left out. Also counts the issues that have a wrong quote or citation.
--
-- A category that is not in the profile is stored as '', because it might contain personal data.
create or replace function measure_issue(jobs finished_job[], runs int8multirange,
	steps measured_step[], critiques measured_critique[])
returns setof measurement language sql stable as $$
	select group_no, kind, item, 0, n, 0, null::float8, null::bigint
	from (select group_no, severity, category, is_unanchored, has_invalid_citation,
			tool.role is null and category is distinct from 'ruling' as is_by_critic,
			severity = 5 and c.job_no is not null as is_forced, count(*) as n
		from issues_in(runs) join unnest(jobs) using (job_no)
		left join (select job_no, step_no, role from unnest(steps)
			where is_call and role = 'tool') tool using (job_no, step_no)
		left join (select job_no, step_no from unnest(critiques)
			where has_unsupported_figure) c using (job_no, step_no)
		group by 1, 2, 3, 4, 5, 6, 7) counts
	left join profiles_of(jobs) using (group_no),
		lateral (values ('severity', severity::text, is_by_critic and not is_forced),
			('category', case when category = any(categories) then category else '' end,
				is_by_critic),
			('unanchored', '', is_unanchored),
			('invalid_citations', '', has_invalid_citation)) v (kind, item, applies)
	where applies
$$;

-- For top_issues(): counts the jobs that had each issue, and remembers some of them as examples.
--
-- A rollup has room for only one example, and that job may be erased later. To keep spares, jobs
-- are spread over 8 rollups (`bin` 0 to 7, or 8 to 15 for the stop reason `high_stakes`).
create or replace function measure_top_issue(jobs finished_job[], runs int8multirange)
returns setof measurement language sql stable as $$
	select group_no, source, name,
		(job_no % 8)::int + 8 * (stop_reason = 'high_stakes')::int, count(*),
		count(*) filter (where outcome = 'escalated'), null::float8, max(job_no)
	from (select distinct group_no, job_no, outcome, stop_reason, source,
			case when name = any(issue_names) then name else generic_name end as name
		from (select i.* from unnest(runs) run, lateral (
			select * from job_issues(lower(run), upper(run) - 1) offset 0) i offset 0) i
		join unnest(jobs) using (job_no) join profiles_of(jobs) using (group_no)
		where round = 0 and not is_excluded) found
	group by 1, 2, 3, 4
$$;

-- ---- calls and latency ----

-- Sums the cost, tokens, failures and edits of calls, for each role, such as generator or critic.
create or replace function measure_call(steps measured_step[])
returns setof measurement language sql stable as $$
	select group_no, role, item, 0, v.n, total, null::float8, null::bigint
	from (select group_no, role, count(*) as n, coalesce(sum(c.cost), 0) as cost,
			count(*) filter (where not is_response) as n_failed,
			count(saved) as n_discounted, sum(saved) as saved,
			count(c.input_tokens) as n_inputs, sum(c.input_tokens) as input_tokens,
			count(c.output_tokens) as n_outputs, sum(c.output_tokens) as output_tokens,
			count(n_spans) as n_asked, sum(n_spans) as n_spans,
			count(n_edits) as n_edited, sum(n_edits) as n_edits,
			count(*) filter (where n_spans = 0) as n_rewrites,
			count(*) filter (where n_spans = 0 and not is_rejected) as n_taken
		from unnest(steps) c where is_call group by 1, 2) sums,
		lateral (values ('cost', n, cost), ('failed', n_failed, n_failed),
			('saved', n_discounted, saved), ('input_tokens', n_inputs, input_tokens),
			('output_tokens', n_outputs, output_tokens),
			('spans', n_asked, n_spans), ('edits', n_edited, n_edits),
			('rewrites_taken', n_rewrites, n_taken)) v (item, n, total)
$$;

-- The size of the critic's prompts.
create or replace function measure_critic_input(steps measured_step[])
returns setof measurement language sql stable as $$
	select group_no, kind, '', 0, count(*), sum(tokens), sum(tokens::float8 * tokens),
		null::bigint
	from (select group_no, input_tokens as tokens,
			case row_number() over (partition by job_no order by step_no)
				when 1 then 'first' else 'later' end as kind
		from unnest(steps)
		where is_call and is_writer and role = 'critic' and input_tokens is not null) c
	group by 1, 2
$$;

-- Counts the failed attempts at calls, by model and class of error.
create or replace function measure_failure(jobs finished_job[], runs int8multirange)
returns setof measurement language sql stable as $$
	select group_no, coalesce(requested_model, role), class, 0, count(*), 0,
		null::float8, null::bigint
	from attempts_in(runs) join unnest(jobs) j using (job_no), lateral (
		select requested_model, role, class from v_failure
		where job_no = j.job_no offset 0) failed
	group by 1, 2, 3
$$;

-- Histograms of call latency, and of the time that each job spent running. Provider batches are
-- left out, because they can take hours however fast the model is.
create or replace function measure_time(jobs finished_job[], steps measured_step[])
returns setof measurement language sql stable as $$
	select group_no, stage, '', time_bin(ms), count(*), sum(ms), null::float8, max(ms)
	from (select group_no, role, latency_ms from unnest(steps)
		where is_call and is_writer and is_live and latency_ms >= 0
		union all
		select group_no, 'job', active_ms from unnest(jobs)
		where round = 0 and n_calls > 0 and not is_excluded) times (group_no, stage, ms)
	group by 1, 2, 4
$$;

-- Histograms of each job's total time (`elapsed`), and of the part not spent in calls (`own`).
-- Latencies are summed as float8, which is exact at this magnitude and cheaper than bigint.
create or replace function measure_wall_time(jobs finished_job[], runs int8multirange,
	steps measured_step[])
returns setof measurement language sql stable as $$
	select group_no, kind, '', time_bin(ms), count(*), sum(ms), null::float8, max(ms)
	from (select group_no, unnest(array['elapsed', 'own']) as kind,
			unnest(array[greatest(elapsed_ms, 0), greatest(elapsed_ms
				- coalesce(response_ms, 0) - coalesce(attempt_ms, 0), 0)]) as ms
		from unnest(jobs) left join attempts_in(runs) using (job_no)
		left join (select job_no, sum(latency_ms::float8)::bigint as response_ms
			from unnest(steps)
			where is_call and is_response group by 1) responses using (job_no)
		where round = 0) times
	group by 1, 2, 4
$$;

-- ---- reviews ----

-- The rollups that count how the reviews of the jobs @numbers ended.
create or replace function review_rollups(numbers bigint[], of_batch text, of_profile text)
returns setof daily_rollup language sql stable security definer
set search_path = draftmill, pg_temp as $$
	select batch, 'review',
		case when c.n is not null then 'decided' when reason = 'rerun' then 'replaced'
			else 'closed undecided' end,
		reason, (c.at at time zone 'UTC')::date, profile, profile_sha, coalesce(arm, ''),
		(reason = 'rerun' and round > 0)::int, count(*), 0, null::float8, null::bigint
	from unnest(numbers) number,
		lateral (select n, reason, at from review_end where job_no = number limit 1) c,
		lateral (select batch, profile, profile_sha, arm, round from job
			where job_no = number limit 1) j
	where (of_batch is null or batch = of_batch)
		and (of_profile is null or profile = of_profile)
	group by 1, 3, 4, 5, 6, 7, 8, 9
$$;

-- Why a job went to review, as JSON without personal data: the stop reason, plus the names of the
-- failed checks or the cause of the high stakes. A later erasure would delete the check results, so
-- enqueue_rollup() saves this JSON as soon as the review ends.
create or replace function review_cause(number bigint) returns text
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return (select jsonb_build_object('stop_reason', stop_reason) || coalesce(case stop_reason
		when 'high_stakes' then coalesce(o.stakes_cause, j.stakes_cause)::jsonb
		when 'checks_failed' then (
			select jsonb_build_object('name', array_to_string((array_agg(distinct
				case when c.name = any(issue_names) then c.name else type end))[:5],
				', '))
			from draft d, v_profile p,
				json_to_recordset(replace(checks, '\u0000', '\ufffd')::json)
					as c (name text, type text, status text, hard boolean)
			where d.job_no = number and d.draft_no = o.draft_no
				and p.profile_sha = j.profile_sha and status = 'failed' and hard
			having count(*) > 0) end, '{}')
		from job j join outcome o using (job_no) where job_no = number);
end $$;

-- The rollups that count the decided reviews in @queued, by verdict and review_cause(). They are
-- not subtracted when a job is replaced, because the reviewer's time was still spent.
create or replace function review_cause_rollups(queued rollup_queue[], of_batch text,
	of_profile text)
returns setof daily_rollup language sql stable set search_path = draftmill, pg_temp as $$
	select batch, 'review_cause', verdict, coalesce(q.reason, review_cause(number), '{}'),
		(e.at at time zone 'UTC')::date, profile, profile_sha, coalesce(arm, ''), 0,
		count(*), 0, null::float8, null::bigint
	from unnest(queued) q, unnest(jobs) number,
		lateral (select reason as verdict, at from review_end
			where job_no = number and n is not null limit 1) e,
		lateral (select batch, profile, profile_sha, arm from job
			where job_no = number limit 1) j
	where ended = 'review_end' and (of_batch is null or batch = of_batch)
		and (of_profile is null or profile = of_profile)
	group by 1, 3, 4, 5, 6, 7, 8
$$;

-- ---- privileges ----

grant execute on routine week_of
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
