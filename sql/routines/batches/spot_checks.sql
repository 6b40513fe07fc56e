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

-- Whether draw @number no longer speaks for its batch. Each job that was added since is compared
-- with the text that it started from, so a decision in a review never counts. Its `change` is:
--   fixed    A rerun or a replacement has changed the draft. A corrected row does not count as
--            that, or else each day's export would earn a missed check a second try.
--   changed  Something else has changed it, or it is new.
--   running  That is not known yet.
--   passed   It is the same, and has passed without a person's approval.
-- A check that has @passed stands unless a draft was changed or added, or still may be. One that
-- could not be drawn counts as added if it passes later. Any other check stands until a draft is
-- fixed, or until only new drafts are left. Standard texts and people's edits are outside the
-- population, so they are no change, except to a check of 0.3.0.
create or replace function is_outdated(number bigint, passed boolean) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on as $$
declare
	name text;
	drawn_from bigint[]; -- a custom plan searches these two as hash tables
	known bigint[];
	covers_all boolean;
begin
	if (select n_jobs = count_batch_jobs(batch) from spot_check where draw_no = number) then
		return false;
	end if;
	select batch, own.outputs || '{}', c.outputs || c.other_jobs || c.other_outputs,
			c.other_outputs is null into name, drawn_from, known, covers_all
		from spot_check own join spot_check c using (batch, check_no)
		where own.draw_no = number order by c.draw_no limit 1;
	return (with jobs as materialized (
		select source, id, revision, job_no, job_no = any(drawn_from) as was_in, case
			when round > 0 or job_no = any(known) then null
			when not covers_all and (standard = 'used' and draft_no = 0
				or passed and cause = 'edit') then null
			when cause = 'replace' then 'fixed'
			when cause = 'edit' then 'changed'
			when outcome is null then 'running'
			when outcome = 'failed' then null
			when cause is null or (cause = 'row' and plan = 'write') then 'changed'
			when (plan = 'write' or draft_no > 0) and (select body from draft d
					where (d.job_no, d.draft_no) = (j.job_no, o.draft_no))
				is distinct from (select body
					from final_text((kept ->> 'from_no')::bigint))
				then case cause when 'row' then 'changed' else 'fixed' end
			when outcome <> 'escalated' and (kept -> 'approval_no' is null
				or kept @> '{"unread": true}') then 'passed'
			end as change
		from (select *, kept ->> 'cause' as cause, kept ->> 'plan' as plan
			from (select job_no, source, id, revision, round, standard, kept::jsonb
				from job where batch = name offset 0) parsed) j
		left join outcome o using (job_no))
	select case when exists (select from jobs where change = 'fixed'
			or (passed and change in ('changed', 'running'))) then true
		when passed then exists (
			select from (select max(job_no) filter (where change = 'passed') as newest
				from jobs group by source, id
				having bool_or(change = 'passed') and not bool_or(was_in)
				offset 0) added
			where (select public_state from v_job_state where job_no = newest)
				in ('held', 'released'))
		else exists (select from jobs where change = 'changed') and not exists (
			select from (select max(array[revision, job_no]) as newest from jobs
				group by source, id
				having bool_or(was_in) and bool_or(change = 'changed') is not true
				offset 0) unchanged
			where (select public_state from v_job_state where job_no = newest[2])
				in ('running', 'needs_review', 'held', 'released')) end);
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

-- Makes sure that a batch has a spot check with a full sample, and is safe to repeat. It draws a
-- new check if there is none or it is outdated, extends one that has met its target without a
-- defect to a stricter @target, and replaces erased outputs and outdated examples. @target is in
-- percent. It defaults to that of the latest check, or else to 5. A refusal has the SQLSTATE 55000.
create or replace function start_spot_check(name text, target numeric default null,
	actor text default null) returns void
language plpgsql security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on as $$
declare
	status v_spot_check;
	d spot_check;
	live bigint[];
	candidates bigint[];
	n_running bigint;
begin
	name := clean_batch_name(name);
	if target not between 0.1 and 50 or target <> round(target, 1) then
		raise invalid_parameter_value using constraint = 'invalid_target',
			message = 'the target must be from 0.1 to 50 percent, in steps of 0.1';
	end if;
	perform require_read_committed(), lock_batch(name);
	-- First, because a check that is outdated by running jobs may stand once they end.
	n_running := (select count(*) from v_unfinished_job
		where batch = name and canceled_for is null);
	select * into status from v_spot_check where batch = name;
	if status.is_full_reading and status.state <> 'outdated' then
		target := null; -- it meets every target
	end if;
	target := trim_scale(coalesce(target, status.target_percent, 5));

	if status.state is null or status.state = 'outdated' then
		d.batch := name;
		d.check_no := coalesce(status.check_no, 0) + 1;
	elsif target < status.target_percent and status.n_defects > 0 then
		raise object_not_in_prerequisite_state using constraint = 'spot_check_has_defect',
			message = 'a spot check cannot be extended after a defect, because '
				'sampling until the bound passes would invalidate it; '
				'a new one can be drawn once a rerun or a replacement has changed '
				'an output';
	elsif target <> status.target_percent and status.state <> 'met' then
		raise object_not_in_prerequisite_state using constraint = case
			when status.n_defects > 0 then 'spot_check_has_defect'
			else 'spot_check_not_scored' end,
		message = format(
			'this spot check was planned for a target of %s%%, which cannot change %s',
			status.target_percent, case when status.n_defects > 0 then 'after a defect'
				else 'before its sample is scored' end);
	elsif (target >= status.target_percent or status.is_exact)
		and status.n_planned + status.n_standard <= (
			select count(*) from v_spot_check_sample
			where (batch, check_no) = (name, status.check_no) and state <> 'erased')
		and not needs_other_examples(status.draw_no)
	then
		return;
	else
		select * into d from spot_check where draw_no = status.draw_no;
	end if;

	perform require_stored_jobs(name);
	-- One statement, so that no job can arrive or finish between these.
	select greatest(n_running, count(*)), array(select live_outputs(name)),
			coalesce(d.n_jobs, count_batch_jobs(name)),
			case when d.draw_no is null then array(
				select job_no from job where batch = name and round = 0) end
		into n_running, live, d.n_jobs, d.other_jobs
		from v_unfinished_job where batch = name and canceled_for is null;
	if n_running > 0 or (live = '{}' and d.draw_no is null) then
		raise object_not_in_prerequisite_state using constraint = case
			when d.n_jobs = 0 then 'batch_has_no_jobs'
			when n_running = 0 then 'batch_has_no_outputs'
			else 'batch_not_finished' end,
		message = case
			when d.n_jobs = 0 then 'this batch has no jobs; check its name'
			when n_running = 0 then 'this batch has no outputs to check'
			else format('%s of this batch''s jobs must finish before a sample '
				'can be drawn', n_running) end;
	elsif d.draw_no is not null then
		-- The drawn jobs whose ids still have an output. Those that were approved since the
		-- first draw had no chance to be in it.
		candidates := array(select unnest(array_agg(n) filter (where is_drawn))
			from (select unnest(d.outputs), true
				union all select unnest(live), false) listed (n, is_drawn),
				lateral (select source, id from job where job_no = n offset 0) j
			group by source, id having not bool_and(is_drawn));
	else
		candidates := array(select unnest(live) intersect
			select job_no from v_output_author where batch = name and author = 'model');
		d.other_outputs := array(select unnest(live) except select unnest(candidates));
		if cardinality(candidates) <= spot_check_size(target) then
			candidates := array(
				select coalesce(spot_checked_job(n), n) from unnest(candidates) n);
		end if;
		d.other_jobs := array(select unnest(d.other_jobs)
			except select unnest(candidates || d.other_outputs));
	end if;
	d.target_percent := target;
	perform draw_spot_check(d, candidates, live, actor);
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
