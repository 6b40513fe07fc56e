-- Spot checks. A spot check reads a random sample of the outputs of a finished batch
-- that a model wrote and nobody has approved, and bounds the share of those that are defective. The
-- bound holds at 95% only if nobody can choose the sample or decide when to stop. So the size
-- follows from the target, no output can be skipped, a defect is final, and a check that has missed
-- its target stands until the texts were fixed.
--
-- If the sample is all of them, it is a full reading, which needs no statistics. It has passed once
-- each defect is fixed or withdrawn, and the next draw after a change keeps what was read. Either
-- kind also waits until the example of each standard text was found fine; see spot_check_scope.sql.
--
-- A check is about drafts, without their templates. It names the jobs that had them at the draw,
-- and also speaks for the later revisions that have kept them.

-- One row for each sampled output of each spot check. `score` is the lowest of its reviewers'
-- scores, so a defect cannot be outvoted. An output that was withdrawn or has expired since the
-- draw must still be scored, or else withdrawing would be a way to skip it. One that was erased
-- before it was scored cannot be read, so start_spot_check() draws a replacement.
-- `job_no` is the job that was drawn. The text and the variables are those of `current_job_no`.
-- The examples of the standard texts, which n_jobs get, have no position and are not in the bound.
create or replace view v_spot_check_sample as
select c.batch, c.check_no, d.position, d.job_no, j.id, s.score, s.reviewer, s.note,
	case when s.score <= 2 then 'defect' when s.score > 2 then 'acceptable'
		when (select body is not null from output where job_no = d.job_no) then 'unscored'
		else 'erased' end as state,
	(select body::text from output where job_no = current_job_no) as text,
	(select split_fields(body, fields) from output where job_no = current_job_no) as fields,
	(select variables_of(payload) from job where job_no = current_job_no) as variables,
	current_job_no, s.login, d.wording is not null as is_standard, d.n_jobs
from spot_check c
-- The offset keeps a reviewer's conditions from ever seeing a row of the daily sample.
cross join lateral (select * from sample where draw_no = c.draw_no and (position is not null
	or wording is not null and draw_no = (
		select max(draw_no) from spot_check where batch = c.batch)) offset 0) d
left join lateral (select * from job where job_no = d.job_no limit 1) j on true
cross join lateral (select current_output_of(d.job_no) as current_job_no offset 0) shown
left join lateral (select * from v_score where job_no = d.job_no order by score, at limit 1) s
	on true;

-- Compares the draft of each of these @jobs of a batch with the text that it
-- started from. Later rounds are left out, so a decision in a review never counts.
-- `change` is:
--   fixed    A rerun or a find-and-replace has changed the draft.
--   edited   A person has edited it.
--   changed  Its row has changed it, or it is new.
--   running  That is not known yet.
--   passed   It is the same, and has passed without a person's approval.
--   null     The job has failed, or a person decides about the same draft.
create or replace function draft_changes(name text, jobs bigint[],
	with_standard_texts boolean)
returns table (job_no bigint, change text)
language plpgsql stable set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on
set work_mem = '32MB' as $$
#variable_conflict use_column
declare
	first_no constant bigint := (select min(n) from unnest(jobs) n);
begin
	return query with listed as materialized ( -- parses only these jobs' JSON
		select job_no, kept, outcome, draft_no
		from job
		left join outcome using (job_no)
		where batch = name
			and job_no >= first_no
			and job_no + 0 = any(jobs) -- prevents a lookup for each
			and round = 0
			and (with_standard_texts
				or (standard = 'used' and draft_no = 0) is not true)
	)
	select job_no, case
		when cause = 'replace' then 'fixed'
		when cause = 'edit' then 'edited'
		when outcome is null then 'running'
		when outcome = 'failed' then null
		when cause is null then 'changed'
		when cause = 'row' and plan = 'write' then 'changed'
		when (plan = 'write' or draft_no > 0) and (
			select body from draft
			where job_no = listed.job_no and draft_no = listed.draft_no
		) is distinct from (
			select body from final_text(from_no)
		) then case cause when 'row' then 'changed' else 'fixed' end
		when outcome = 'escalated' then null
		when approval_no is null or unread then 'passed'
	end
	from listed
	cross join json_to_record(kept::json) as origin (cause text, plan text,
		from_no bigint, approval_no bigint, unread boolean);
end $$;

-- Whether one of @jobs has a held or released output, although no job of its id
-- is in the @population from which the sample of batch @name was drawn.
create or replace function has_undrawn_output(name text, population bigint[],
	jobs bigint[])
returns boolean language sql stable
set search_path = draftmill, pg_temp as $$
	with listed (job_no, is_in_population) as (
		select unnest(population), true
		union all
		select unnest(jobs), false
	), added_id as materialized (
		select max(job_no) as newest_no
		from listed
		cross join lateral (
			select batch, source, id from job
			where job_no = listed.job_no offset 0
		) own
		where batch = name
		group by source, id
		having not bool_or(is_in_population)
	)
	select exists (
		select from added_id
		where (select public_state from v_job_state where job_no = newest_no)
			in ('held', 'released'))
$$;

-- Whether batch @name still has a draft from the @population of its sample: an
-- id that is pending or released, and that has no job among the @changed ones.
-- A custom plan searches the two arrays as hash tables.
create or replace function has_unchanged_draft(name text, population bigint[],
	changed bigint[])
returns boolean language plpgsql stable set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on as $$
begin
	return (with unchanged_id as materialized (
		select (max(array[revision, job_no]))[2] as newest_no
		from job
		where batch = name
		group by source, id
		having bool_or(job_no = any(population))
			and not bool_or(job_no = any(changed))
	)
	select exists (
		select from unchanged_id
		where (select public_state from v_job_state where job_no = newest_no)
			in ('running', 'needs_review', 'held', 'released')));
end $$;

-- Whether the drafts of a batch have changed so much since draw @number that it
-- needs a new check. That depends on whether this check has @passed.
create or replace function is_outdated(number bigint, passed boolean)
returns boolean language plpgsql stable security definer
set search_path = draftmill, pg_temp as $$
declare
	draw spot_check;
	covers_all boolean;
	has_fixed_draft boolean;
	has_running_job boolean;
	changed_jobs bigint[]; -- these two are null if there are none
	passed_jobs bigint[];
begin
	select * into draw from spot_check where draw_no = number;
	if not found or draw.n_jobs = count_batch_jobs(draw.batch) then
		return false;
	end if;

	-- Only a check of 0.3.0 also covers standard texts and people's edits.
	covers_all := draw.other_outputs is null;
	select bool_or(change = 'fixed'),
		bool_or(change = 'running'),
		array_agg(job_no) filter (where change = 'changed'
			or change = 'edited' and (covers_all or not passed)),
		array_agg(job_no) filter (where change = 'passed')
	into has_fixed_draft, has_running_job, changed_jobs, passed_jobs
	from draft_changes(draw.batch, jobs_since_check(number), covers_all);

	if has_fixed_draft then
		return true;
	end if;

	-- A passed check ends when a draft is changed or added, or still may be.
	if passed then
		return changed_jobs is not null
			or has_running_job is true
			or passed_jobs is not null and
				has_undrawn_output(draw.batch, draw.outputs, passed_jobs);
	end if;

	-- Any other check stands until only new drafts are left. Otherwise, one
	-- corrected row would give a check that has missed its target a second try.
	return changed_jobs is not null
		and not has_unchanged_draft(draw.batch, draw.outputs, changed_jobs);
end $$;

-- The latest spot check of each batch. Its state is:
--   scoring   Some outputs have no score yet, or n_unfixed defects must be fixed first.
--   met       The defect rate is under the target, or the full reading has passed.
--   missed    The check cannot show that.
--   outdated  See is_outdated(). A new check can be drawn once all jobs have finished.
-- is_out_of_reach is true for a missed check, and for one that no further scores can save.
-- bound_percent is rounded up, and max_defective includes the defects that were found. Both are
-- null until the sample is scored. best_bound_percent is the bound if no more defects are found.
-- If the sample is all n_outputs (is_exact), these are exact values rather than bounds. They are
-- about outputs that a model wrote and nobody has approved, unless 0.3.0 began the check. Only then
-- is is_model_only false, and an exact check no full reading. n_standard counts standard texts.
--
-- The n_total columns add what was read_outside_sample(), so that no correction makes a defect
-- disappear. They have no part in the state or the bound. is_all_fixed says that defects were
-- found, and that each is fixed or withdrawn, and already was when the batch was released.
create or replace view v_spot_check as
select batch, check_no, draw_no, state, state = 'met' as is_target_met, target_percent, n_outputs,
	n_planned, n_checked, n_defects, n_erased, is_exact,
	case when is_complete then percent end as bound_percent, percent as best_bound_percent,
	case when is_complete then least(floor(rate * n_outputs + 1e-9)::int,
		n_outputs - n_checked + n_defects) end as max_defective,
	actor, at, state <> 'outdated' and is_over_target as is_out_of_reach, is_model_only,
	is_full_reading, n_standard, n_standard_checked, n_standard_defects, n_unfixed,
	n_planned + n_outside as n_total_planned, n_checked + n_outside as n_total_checked,
	n_defects + n_outside_defects as n_total_defects,
	n_standard_defects + n_outside_standard_defects as n_total_standard_defects,
	case when n_defects + n_outside_defects + n_outside_standard_defects = 0 then false
		when n_standard_defects > 0 then false
		-- Only its next reader can tell whether a standard text was fixed.
		when n_outside_standard_defects > 0 and n_standard_checked < n_standard then false
		when (select is_all_fixed is not true from batch_release where batch = c.batch)
			then false
		when is_full_reading then n_unfixed = 0
		else not exists (select from unfixed_defects(batch)) end as is_all_fixed
from (select distinct on (batch) batch, check_no, draw_no, target_percent, n_outputs, n_planned,
		n_planned = n_outputs as is_exact, actor, at,
		other_outputs is not null as is_model_only,
		other_outputs is not null and n_planned = n_outputs as is_full_reading
	from spot_check order by batch, draw_no desc) c
cross join lateral (
	select count(score)::int as n_checked, count(score) >= n_planned as is_complete,
		count(*) filter (where state = 'defect')::int as n_defects,
		count(*) filter (where state = 'erased')::int as n_erased
	from v_spot_check_sample s
	where (s.batch, s.check_no) = (c.batch, c.check_no) and not is_standard) counts
cross join lateral (
	select count(*)::int as n_standard, count(score)::int as n_standard_checked,
		count(*) filter (where state = 'defect')::int as n_standard_defects
	from v_spot_check_sample s
	where (s.batch, s.check_no) = (c.batch, c.check_no) and is_standard) examples
left join lateral ( -- The planner drops an outer join whose columns are not selected.
	select count(*) filter (where not is_standard)::int as n_outside,
		count(*) filter (where not is_standard and score <= 2)::int as n_outside_defects,
		count(*) filter (where is_standard and score <= 2)::int
			as n_outside_standard_defects
	from read_outside_sample(batch)) outside on true
cross join lateral (select n_standard_defects + count(*)::int as n_unfixed
	from unfixed_defects(batch) where is_full_reading) unfixed
cross join lateral (
	select case when is_exact then n_defects::numeric / greatest(n_outputs, 1)
		else defect_bound(n_defects, n_planned)::numeric end as rate offset 0) r
cross join lateral (select round(ceil(1000 * rate) / 10, 1) as percent,
	100 * rate >= target_percent and not is_full_reading as is_over_target) p
cross join lateral (
	select case
		when is_outdated(draw_no, is_full_reading or is_complete and not is_over_target)
			then 'outdated'
		when is_complete and is_over_target then 'missed'
		when not is_complete or n_standard_checked < n_standard or n_unfixed > 0
			or needs_other_examples(draw_no) then 'scoring'
		else 'met' end as state offset 0) s;

-- The next of the usual targets, and the number of outputs that it adds to the sample. Null if the
-- check @c, a row of v_spot_check, cannot be extended.
create or replace function stricter_spot_check(c anyelement) returns json
language sql stable as $$
	select json_build_object('target_percent', target,
		'n_more', least(draftmill.spot_check_size(target), c.n_outputs) - c.n_planned)
	from unnest(array[5, 2, 1]) target
	where c.is_target_met and not c.is_exact and target < c.target_percent
	order by target desc limit 1
$$;

-- Stores the draw @d. It adds outputs at random from @candidates to the sample of its check, until
-- that has the size for the target. The order comes from gen_random_uuid(), because a caller could
-- seed random(). The batch's @live outputs supply the examples of its standard texts. An example
-- that has been scored stays, so that no wording is read twice, unless it had a defect and its job
-- was replaced.
drop function if exists draw_spot_check(spot_check, bigint[], text);
create or replace function draw_spot_check(d spot_check, candidates bigint[], live bigint[],
	person text)
returns void language plpgsql set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
declare
	sampled bigint[];
	kept bigint[];
begin
	select coalesce(array_agg(job_no), '{}'),
			coalesce(array_agg(job_no) filter (where state <> 'erased'), '{}')
		into sampled, kept
		from v_spot_check_sample
		where (batch, check_no) = (d.batch, d.check_no) and not is_standard;
	candidates := array(select unnest(candidates) except select unnest(sampled));
	d.outputs := array(select unnest(kept || candidates) order by 1);
	d.n_outputs := cardinality(d.outputs);
	d.n_planned := least(spot_check_size(d.target_percent), d.n_outputs);
	insert into spot_check (batch, check_no, target_percent, n_jobs, n_outputs, n_planned,
			outputs, other_jobs, other_outputs, actor)
		values (d.batch, d.check_no, d.target_percent, d.n_jobs, d.n_outputs, d.n_planned,
			d.outputs, d.other_jobs, d.other_outputs, coalesce(person, session_user))
		returning draw_no into d.draw_no;
	insert into sample (job_no, draw_no, position)
		select job_no, d.draw_no, cardinality(sampled) + n
		from unnest(array(select c from unnest(candidates) c order by gen_random_uuid()
			limit d.n_planned - cardinality(kept))) with ordinality as u (job_no, n);
	insert into sample (job_no, draw_no, wording, n_jobs)
		select coalesce((select max(job_no) from spot_check join sample e using (draw_no)
			where batch = d.batch and e.wording = t.wording
				and (select min(score) > 2 or min(score) <= 2
						and newest_job_of(e.job_no) = e.job_no
					from v_score where job_no = e.job_no)),
			example_no), d.draw_no, wording, t.n_jobs
		from standard_texts(d.batch, live) t where d.other_outputs is not null;
end $$;

-- Stores the first @draw of a check. It divides the batch's @jobs into the @live
-- outputs that a model wrote, which are sampled, other outputs, and other jobs.
create or replace function draw_first_sample(draw spot_check, jobs bigint[],
	live bigint[], person text)
returns void language plpgsql set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on as $$
declare
	population bigint[];
begin
	population := array(
		select unnest(live)
		intersect
		select job_no from v_output_author
		where batch = draw.batch and author = 'model');
	draw.other_outputs := array(
		select unnest(live) except select unnest(population));

	-- If all must be read, a text that was read before keeps its score.
	if cardinality(population) <= spot_check_size(draw.target_percent) then
		population := array(
			select coalesce(spot_checked_job(job_no), job_no)
			from unnest(population) job_no);
	end if;
	draw.other_jobs := array(
		select unnest(jobs)
		except
		select unnest(population || draw.other_outputs));
	perform draw_spot_check(draw, population, live, person);
end $$;

-- Stores a later @draw of a check. It samples the jobs of the previous draw's
-- population whose ids still have a @live output. An output that was added since
-- stays out, because it had no chance to be in the first sample.
create or replace function draw_further_sample(draw spot_check, live bigint[],
	person text)
returns void language plpgsql set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
declare
	population bigint[];
begin
	population := array(
		with listed (job_no, is_live) as (
			select unnest(draw.outputs), false
			union all
			select unnest(live), true
		)
		select unnest(array_agg(job_no) filter (where not is_live))
		from listed
		cross join lateral (
			select source, id from job
			where job_no = listed.job_no offset 0
		) own
		group by source, id
		having bool_or(is_live));
	draw.other_jobs := null; -- only the first draw stores them
	perform draw_spot_check(draw, population, live, person);
end $$;

-- Refuses to change the @planned target of a check in this @state to @target,
-- if that would let a person choose when to stop sampling.
create or replace function require_fair_target(target numeric, planned numeric,
	state text, has_defect boolean)
returns void language plpgsql as $$
declare
	cannot_change constant text := format('this spot check was planned for '
		'a target of %s%%, which cannot change', planned);
begin
	if target < planned and has_defect then
		raise object_not_in_prerequisite_state using
			constraint = 'spot_check_has_defect',
			message = 'a spot check cannot be extended after a defect, '
				'because sampling until the bound passes would '
				'invalidate it; a new one can be drawn once a rerun '
				'or a replacement has changed an output';
	elsif target = planned or state = 'met' then
		return;
	elsif has_defect then
		raise object_not_in_prerequisite_state using
			constraint = 'spot_check_has_defect',
			message = cannot_change || ' after a defect';
	else
		raise object_not_in_prerequisite_state using
			constraint = 'spot_check_not_scored',
			message = cannot_change || ' before its sample is scored';
	end if;
end $$;

-- Raises the error that says why no sample can be drawn from a batch.
create or replace function refuse_draw(n_jobs bigint, n_running bigint)
returns void language plpgsql as $$
begin
	if n_jobs = 0 then
		raise object_not_in_prerequisite_state using
			constraint = 'batch_has_no_jobs',
			message = 'this batch has no jobs; check its name';
	elsif n_running = 0 then
		raise object_not_in_prerequisite_state using
			constraint = 'batch_has_no_outputs',
			message = 'this batch has no outputs to check';
	else
		raise object_not_in_prerequisite_state using
			constraint = 'batch_not_finished',
			message = format('%s of this batch''s jobs must finish '
				'before a sample can be drawn', n_running);
	end if;
end $$;

-- Makes sure that a batch has a spot check with a full sample. It is safe to
-- repeat, because it draws only what is missing:
--   * a new check, if there is none or it is outdated;
--   * more outputs for a stricter @target, if the check was met without a defect;
--   * replacements for erased outputs and outdated examples.
-- @target is in percent. It defaults to that of the latest check, or else to 5.
-- A refusal has the SQLSTATE 55000.
create or replace function start_spot_check(name text,
	target numeric default null, actor text default null)
returns void language plpgsql security definer
set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on as $$
declare
	latest v_spot_check;
	draw spot_check;
	is_new boolean;
	n_running bigint;
	n_readable bigint;
	jobs bigint[];
	live bigint[];
begin
	name := clean_batch_name(name);
	if target not between 0.1 and 50 or target <> round(target, 1) then
		raise invalid_parameter_value using constraint = 'invalid_target',
			message = 'the target must be from 0.1 to 50 percent, '
				'in steps of 0.1';
	end if;
	perform require_read_committed(), lock_batch(name);

	-- Count first, because running jobs may outdate a check only until they end.
	select count(*) into n_running
	from v_unfinished_job
	where batch = name and canceled_for is null;
	select * into latest from v_spot_check where batch = name;
	is_new := not found or latest.state = 'outdated';
	if latest.is_full_reading and not is_new then
		target := null; -- reading all outputs meets every target
	end if;
	target := trim_scale(coalesce(target, latest.target_percent, 5));

	if is_new then
		draw.batch := name;
		draw.check_no := coalesce(latest.check_no, 0) + 1;
	else
		perform require_fair_target(target, latest.target_percent,
			latest.state, has_defect => latest.n_defects > 0);
		select count(*) into n_readable
		from v_spot_check_sample
		where (batch, check_no) = (name, latest.check_no)
			and state <> 'erased';
		if (target >= latest.target_percent or latest.is_exact)
			and n_readable >= latest.n_planned + latest.n_standard
			and not needs_other_examples(latest.draw_no)
		then
			return; -- nothing is missing
		end if;
		select * into draw from spot_check where draw_no = latest.draw_no;
	end if;
	draw.target_percent := target;

	perform require_stored_jobs(name);
	-- One statement, so that no job can arrive or finish between these.
	select greatest(n_running, count(*)),
		array(select live_outputs(name)),
		coalesce(draw.n_jobs, count_batch_jobs(name)),
		array(select job_no from job
			where is_new and batch = name and round = 0)
	into n_running, live, draw.n_jobs, jobs
	from v_unfinished_job
	where batch = name and canceled_for is null;

	if n_running > 0 or (is_new and live = '{}') then
		perform refuse_draw(draw.n_jobs, n_running);
	elsif is_new then
		perform draw_first_sample(draw, jobs, live, actor);
	else
		perform draw_further_sample(draw, live, actor);
	end if;
end $$;

-- For release_batch(), which has locked the batch: records the spot check on which the release
-- rests, and refuses it if a check was begun and its target is not met.
create or replace function record_release(name text, person text, override boolean) returns void
language plpgsql set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set enable_seqscan = on as $$
declare
	c v_spot_check;
begin
	select * into c from v_spot_check where batch = name;
	if not c.is_target_met and override is not true then
		raise object_not_in_prerequisite_state using constraint = 'needs_override',
		message = format(
			'the spot check of this batch %s, so releasing it needs an override',
			case when c.is_out_of_reach
					then format('missed its target of %s%%', c.target_percent)
				when c.state = 'scoring' and c.n_unfixed > 0
					then 'has found a defect that is not fixed'
				when c.state = 'scoring' then 'is not finished'
				when exists (select from v_unfinished_job where batch = name)
					then 'cannot cover its jobs until they have finished'
				else 'does not cover the outputs that were changed or added since'
			end);
	end if;
	insert into batch_release (batch, draw_no, check_state, n_checked, n_defects,
			bound_percent, is_override, actor,
			n_total_checked, n_total_defects, n_total_standard_defects, is_all_fixed)
		values (name, c.draw_no, coalesce(c.state, 'none'), c.n_checked, c.n_defects,
			c.bound_percent, c.is_target_met is false, coalesce(person, session_user),
			c.n_total_checked, c.n_total_defects, c.n_total_standard_defects,
			c.is_all_fixed);
end $$;

-- ---- privileges ----

grant execute on routine start_spot_check to draftmill_worker, draftmill_operator;
grant execute on routine is_outdated, stricter_spot_check
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_spot_check, v_spot_check_sample
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
