-- What became of the critic's flags, and what people found in the texts that it passed. A flag is
-- not evidence of an error, so each flagged text is followed until something settles it.
--
-- The functions here assign jobs to *figures*. The rollups count those jobs and the web UI lists
-- them, so a number and its list always agree. An indented figure is a part of the one above it.
--
--   critiqued        The critic gave a verdict.
--     flagged        It raised a serious issue, or rejected the draft without naming one.
--       changed      The refiner changed the draft, and no flag remained.
--       cleared      The refiner disputed the flags, and the critic retracted them.
--       standing     The job went to review with a flag on its final draft.
--         overruled  A person approved that draft unchanged.
--         upheld     A person edited it, rejected it or requested changes.
--         undecided  Neither has happened.
--   read             The text passed, and a person scored it.
--     defective      Its lowest score is 1 or 2.
--   reviewed         The text passed, and a person decided on it because its stakes are high.
--     corrected      They edited it, rejected it or requested changes.
--   drafted          The job has a first draft.
--     failed_check   That draft failed a check.
--
-- A text counts once for each critic model, however often it is rerun, and with the result of
-- the first job that flagged it. Unlike in other metrics, it still counts after it is replaced or
-- canceled, because fixing a text does not make the critic any better. Standard texts and
-- evaluations do not count.

-- The model id of a profile version's critic, or null if its mode has no critic.
create or replace function critic_of(sha bytea) returns text
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select models #>> '{critic, id}'
	from profile, json_to_record(body::json) as settings (mode text, models json)
	where profile_sha = sha and mode not in ('oneshot', 'repair')
$$;

-- Whether the critic flagged a draft of job @number. flag_results() does this for many jobs.
create or replace function has_flag(number bigint) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return exists (select from outcome where job_no = number and stop_reason = 'unactionable')
		or exists (select from issue join critique using (job_no, step_no)
			where job_no = number and verdict is not null
				and severity >= (select serious_severity(number)));
end $$;

-- Follows the text of job @number back through earlier rounds and revisions.
--   critiqued_no  The latest job in which the critic gave a verdict on it, or null.
--   first_no      The first job with a verdict from that critic model, or else the text's writer.
--   counted_no    The first job in which that model flagged the text, or else first_no.
--   was_decided   Whether a person decided on it in counted_no or later, but before job @number.
--   is_rewritten  Whether a model or a reviewer has changed it since critiqued_no ended.
-- Returns no row for a standard text, or if an earlier job's partition has been dropped.
create or replace function text_history(number bigint)
returns table (critiqued_no bigint, first_no bigint, counted_no bigint, was_decided boolean,
	is_rewritten boolean)
language plpgsql stable rows 1 set search_path = draftmill, pg_temp as $$
declare
	next_no bigint := number;
	critiqued_sha bytea;
	has_seen_decision boolean := false;
	has_seen_flag boolean := false;
	is_flagged boolean;
	one record;
begin
	is_rewritten := false;
	while next_no is not null loop
		select job_no, profile_sha, standard,
			case when has_kept_text(kept, round)
				then (kept::json ->> 'from_no')::bigint
				else parent_no end as earlier_no,
			exists (select from critique
				where job_no = next_no and verdict is not null) as has_verdict,
			job_no <> number and exists (select from review_end
				where job_no = next_no and n is not null) as has_decision
		into one from job where job_no = next_no;
		if not found or one.standard = 'used' then
			return;
		end if;

		if critiqued_no is null and (one.has_decision or not one.has_verdict) then
			is_rewritten := is_rewritten
				or one.has_decision and exists (select from review_end
					where job_no = next_no and reason = 'edit')
				or not one.has_verdict and exists (select from outcome
					where job_no = next_no and draft_no > 0);
		end if;
		if one.has_verdict and critiqued_no is null then
			critiqued_no := one.job_no;
			critiqued_sha := one.profile_sha;
		end if;
		exit when one.has_verdict and one.profile_sha <> critiqued_sha
			and critic_of(one.profile_sha) <> critic_of(critiqued_sha);

		has_seen_decision := has_seen_decision or one.has_decision;
		if one.has_verdict or critiqued_no is null then
			first_no := one.job_no;
			-- The flags matter only if there are several jobs to choose from.
			is_flagged := (one.job_no <> number or one.earlier_no is not null)
				and has_flag(one.job_no);
			if is_flagged or not has_seen_flag then
				counted_no := one.job_no;
				was_decided := has_seen_decision;
				has_seen_flag := is_flagged;
			end if;
		end if;
		next_no := one.earlier_no;
	end loop;
	return next;
end $$;

-- ---- in the loop ----

-- For each of @jobs that ended with a draft of a model, and that the critic read, what the loop did
-- about its flags. `result` is `changed`, `cleared`, `standing`, or null if nothing was flagged.
-- `cost` covers the calls after the first flag, in micro-USD. It reads no personal data, so an
-- erasure does not change its result.
create or replace function flag_results(jobs finished_job[], critiques measured_critique[])
returns table (group_no bigint, job_no bigint, has_history boolean, result text, cost bigint)
language sql stable as $$
	with verdicts as (
		select job_no, step_no, c.draft_no, c.draft_no = j.draft_no as is_final, n_cleared,
			n_serious
		from unnest(critiques) c
		join unnest(jobs) j using (job_no)
		where has_verdict and j.group_no is not null and outcome <> 'failed'
			and not is_standard
	),
	facts as (
		select job_no, sum(n_serious) as n_serious, sum(n_cleared) as n_cleared,
			min(step_no) filter (where n_serious > 0) as flagged_step_no,
			min(draft_no) filter (where n_serious > 0) as flagged_draft_no,
			max(step_no) filter (where is_final and n_serious > 0)
				= max(step_no) filter (where is_final) as ends_flagged
		from verdicts
		group by job_no
	)
	select group_no, job_no, round > 0 or is_kept,
		case
			when ends_flagged and not has_passed(outcome, stop_reason) then 'standing'
			when stop_reason = 'unactionable' then 'standing'
			-- A draft whose flags are all cleared may still change for a soft check.
			when n_cleared >= n_serious and n_disputes >= n_serious then 'cleared'
			when draft_no > flagged_draft_no then 'changed'
			when n_cleared > 0 and n_disputes > 0 then 'cleared'
		end,
		coalesce(afterward.cost, 0)::bigint
	from facts
	join unnest(jobs) using (job_no)
	cross join lateral (
		select sum(cost_micro_usd) as cost, sum(n_disputes) as n_disputes
		from step
		where flagged_step_no is not null
			and job_no = facts.job_no and step_no > flagged_step_no
	) afterward
$$;

-- The jobs @numbers that ended with a draft of a model, each with its flag_results(). As in
-- job_rollups(), the `set` clauses leave only index scans and hash joins.
create or replace function critiqued_jobs(numbers bigint[])
returns table (job finished_job, result text, cost bigint)
language plpgsql stable set search_path = draftmill, pg_temp set timezone = 'UTC'
set work_mem = '32MB' set enable_bitmapscan = off set enable_nestloop = off as $$
declare
	runs constant int8multirange := runs_of(numbers);
	jobs finished_job[];
	critiques measured_critique[];
begin
	if runs is null then
		return;
	end if;
	jobs := array(select j from jobs_in(numbers, runs, null, null) j
		where group_no is not null and outcome <> 'failed' and not is_standard);
	critiques := array(select c from critiques_of(jobs, runs) c);
	return query
	select j, f.result, coalesce(f.cost, 0)
	from unnest(jobs) j
	left join flag_results(jobs, critiques) f using (job_no);
end $$;

-- The figures that are known as soon as @jobs have ended, except for those of checks.
create or replace function loop_figures(jobs finished_job[], critiques measured_critique[])
returns table (group_no bigint, job_no bigint, figure text, cost bigint) language sql stable as $$
	select group_no, job_no, figure, cost
	from flag_results(jobs, critiques)
	cross join lateral (
		select true, true where not has_history
		union all
		select first_no = job_no, counted_no = job_no from text_history(job_no)
		where has_history
	) history (is_first, is_counted)
	cross join lateral (values
		('critiqued', is_first),
		('flagged', is_counted and result is not null),
		(result, is_counted and result is not null)
	) figures (figure, applies)
	where applies
$$;

-- ---- by people ----

-- Whether job @number has a person's edit that the earlier job @earlier_no did not start with.
create or replace function is_edited_since(number bigint, earlier_no bigint) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return number <> earlier_no
		and (select edit_no from v_kept where job_no = first_round(number)) is distinct from
			(select edit_no from v_kept where job_no = first_round(earlier_no));
end $$;

-- The figures that the final decisions on the jobs @numbers add. Only the first decision on a text
-- counts. `job` is the job that stands for the text, which may be an earlier revision.
create or replace function decision_figures(numbers bigint[])
returns table (job finished_job, figure text, cost bigint)
language sql stable set search_path = draftmill, pg_temp
set enable_nestloop = off as $$ -- The planner cannot know the sizes of the two sets.
	with decided as materialized (
		select counted_no, critiqued_no, is_rewritten,
			reason = 'approve' and not is_edited_since(number, counted_no)
				as is_unchanged
		from unnest(numbers) number
		cross join lateral (
			select job_no, reason from review_end
			where job_no = number and n is not null offset 0
		) ended
		cross join lateral text_history(ended.job_no)
		where not was_decided
	),
	results as materialized (
		select *, (job).job_no, (job).stop_reason = 'high_stakes' as has_passed
		from critiqued_jobs(array(
			select counted_no from decided
			union
			select critiqued_no from decided where critiqued_no is not null
		))
	)
	select counted.job,
		unnest(case
			when counted.has_passed and is_unchanged then '{reviewed}'
			when counted.has_passed then '{reviewed, corrected}'
			when counted.result is distinct from 'standing' then '{}'
			when not is_unchanged then '{upheld}'
			-- A rerun may have resolved the flag before the person saw the text.
			when latest.result = 'standing' and not is_rewritten then '{overruled}'
		end::text[]),
		counted.cost
	from decided
	join results counted on counted.job_no = counted_no
	left join results latest on latest.job_no = critiqued_no
$$;

-- The texts that passed and that a person has scored, each as the job with its lowest score. They
-- are not in the rollups, because a score can be changed. @of_batch and @since, the first day on
-- which a job may have ended, are optional filters.
create or replace function read_outputs(of_batch text, since date)
returns table (job_no bigint, batch text, profile text, profile_sha bytea, day date,
	read_at timestamptz, is_defective boolean, is_critiqued boolean)
language plpgsql stable security definer set search_path = draftmill, pg_temp
set timezone = 'UTC' set plan_cache_mode = force_custom_plan as $$
#variable_conflict use_column
begin
	return query
	with latest as ( -- as in v_score, but found by time or batch
		select distinct on (job_no, reviewer) job_no, score, at from score
		where (since is null or at >= since)
			and (of_batch is null or job_no
				between (select min(job_no) from job where batch = of_batch)
				and (select max(job_no) from job where batch = of_batch))
		order by job_no, reviewer, at desc
	),
	scored as (
		select job_no as number, min(score) as lowest, max(at) as scored_at
		from latest where score is not null group by job_no
	)
	select distinct on (first_no) number, batch, profile, profile_sha, ended_at::date,
		scored_at, lowest <= 2, is_critiqued
	from scored
	cross join lateral (
		select batch, profile, profile_sha, o.at as ended_at,
			has_passed(outcome, stop_reason)
				and kept::json ->> 'approval_no' is null as has_passed,
			stop_reason = 'no_issues' and kept is null and round = 0 as is_plain
		from job join outcome o using (job_no)
		where job_no = number and standard is distinct from 'used'
			and (since is null or o.at >= since)
			and (of_batch is null or batch = of_batch) offset 0
	) own
	cross join lateral (
		select number, true where is_plain -- the usual case needs no more lookups
		union all
		select first_no, critiqued_no is not null from text_history(number)
		where not is_plain
	) history (first_no, is_critiqued)
	where has_passed
		or (select has_passed(outcome, stop_reason) from outcome where job_no = first_no)
	order by first_no, lowest, number desc;
end $$;

-- The issues that a person overruled by approving one of the jobs @numbers unchanged: the serious
-- issues and the failed checks of a final draft that did not pass. They are named as in
-- top_issues(). `note` is untrusted text, and is null if the person wrote none.
create or replace function overruled_issues(numbers bigint[])
returns table (job_no bigint, source text, name text, at timestamptz, reviewer text, note text)
language sql stable security definer set search_path = draftmill, pg_temp as $$
	with approved as materialized (
		select approval.*, critiqued_no, is_rewritten
		from unnest(numbers) number
		cross join lateral (
			select job_no, profile_sha, d.at, reviewer, nullif(note::text, '') as note
			from review_end join decision d using (job_no, n)
			join outcome using (job_no) join job using (job_no)
			where job_no = number and verdict = 'approve'
				and not has_passed(outcome, stop_reason) offset 0
		) approval
		cross join lateral text_history(approval.job_no)
	),
	versions as materialized (
		select profile_sha, severity_threshold, issue_names from v_profile
		where profile_sha = any(array(select profile_sha from approved))
	)
	select distinct approved.job_no, source,
		case when name = any(issue_names) then name else generic_name end,
		approved.at, reviewer, approved.note
	from approved
	join versions using (profile_sha)
	-- A rerun can return a text to review without asking the critic again.
	cross join lateral (select approved.job_no union select critiqued_no) raised (raised_no)
	cross join lateral (
		select * from job_issues(raised_no, raised_no)
		where draft_no = (select draft_no from outcome where job_no = raised_no) offset 0
	) issue
	where coalesce(severity >= severity_threshold, true)
		and (raised_no = approved.job_no or source = 'critic' and not is_rewritten
			and not is_edited_since(approved.job_no, raised_no))
$$;

-- ---- rollups and lists ----

-- The part of the measure `flags` that the loop adds. Its `kind` is the figure.
create or replace function measure_flags(jobs finished_job[], critiques measured_critique[])
returns setof measurement language sql stable as $$
	select group_no, figure, '', 0, count(*), sum(cost), null::float8, null::bigint
	from loop_figures(jobs, critiques) group by 1, 2
$$;

-- The part that the ended reviews @reviewed add. A decision counts on the day and in the batch of
-- the flag, so that the parts add up.
create or replace function decision_rollups(reviewed bigint[], of_batch text, of_profile text)
returns setof daily_rollup language sql stable set search_path = draftmill, pg_temp as $$
	select (job).batch, 'flags', figure, '', (job).day, (job).profile, (job).profile_sha,
		coalesce((job).arm, ''), 0, count(*), sum(cost)::bigint, null::float8, null::bigint
	from decision_figures(reviewed)
	where (of_batch is null or (job).batch = of_batch)
		and (of_profile is null or (job).profile = of_profile)
	group by 1, 3, 5, 6, 7, 8
$$;

-- The measure `overruled`, for the ended reviews @reviewed. A note is personal data, so `largest`
-- has only the time of the latest one, in Unix milliseconds. As in measure_top_issue(), 8 bins keep
-- spares in case that note is erased.
create or replace function overruled_rollups(reviewed bigint[], of_batch text, of_profile text)
returns setof daily_rollup language sql stable set search_path = draftmill, pg_temp as $$
	select batch, 'overruled', source, name, (at at time zone 'UTC')::date, profile,
		profile_sha, coalesce(arm, ''), (job_no % 8)::int, count(*), 0, null::float8,
		(extract(epoch from max(at) filter (where note is not null)) * 1000)::bigint
	from overruled_issues(reviewed) issue
	cross join lateral (
		select batch, profile, profile_sha, arm from job
		where job_no = issue.job_no offset 0
	) own
	where (of_batch is null or batch = of_batch)
		and (of_profile is null or profile = of_profile)
	group by 1, 3, 4, 5, 6, 7, 8, 9
$$;

-- Returns those of the jobs @numbers that count in the figure @wanted. @of_batch and @since only
-- save work, so the caller must still apply them.
create or replace function jobs_in_figure(numbers bigint[], wanted text, of_batch text, since date)
returns setof bigint language plpgsql stable security definer set search_path = draftmill, pg_temp
set enable_nestloop = off as $$ -- for checked_drafts(), as in job_rollups()
declare
	runs constant int8multirange := runs_of(numbers);
	jobs finished_job[];
	steps measured_step[];
	critiques measured_critique[];
begin
	case wanted
	when 'read', 'defective' then
		return query
		select job_no from read_outputs(of_batch, since)
		where is_defective or wanted = 'read'
		intersect select unnest(numbers);
	when 'drafted', 'failed_check' then
		jobs := array(select j from jobs_in(numbers, runs, of_batch, null) j
			where group_no is not null and not is_kept and not is_standard);
		steps := array(select s from steps_of(jobs, runs) s);
		return query
		select job_no from checked_drafts(jobs, runs, steps)
		where first_fails or wanted = 'drafted';
	when 'overruled', 'upheld', 'reviewed', 'corrected' then
		return query
		select (job).job_no
		from decision_figures(array(
			select unnest(numbers)
			union
			select sibling.job_no
			from (select distinct first_key from job_key
				where job_no = any(numbers)) own
			cross join lateral (
				select job_no from jobs_of_id(own.first_key) offset 0) sibling))
		where figure = wanted
		intersect select unnest(numbers);
	when 'undecided' then
		return query
		select jobs_in_figure(numbers, 'standing', of_batch, since)
		except select jobs_in_figure(numbers, 'overruled', of_batch, since)
		except select jobs_in_figure(numbers, 'upheld', of_batch, since);
	else
		jobs := array(select j from jobs_in(numbers, runs, of_batch, null) j);
		critiques := array(select c from critiques_of(jobs, runs) c);
		return query
		select job_no from loop_figures(jobs, critiques) where figure = wanted;
	end case;
end $$;

-- ---- privileges ----

grant execute on routine critic_of, read_outputs, overruled_issues
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine jobs_in_figure to draftmill_operator, draftmill_reader;
