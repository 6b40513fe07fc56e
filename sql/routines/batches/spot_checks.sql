-- In a spot check, people score a random sample of a finished batch's outputs. The result is an
-- upper bound on the defect rate, with 95% confidence, which must be below a target such as 5%.
-- Only outputs that a model wrote and nobody has approved are sampled.
--
-- The bound is valid only if nobody can choose the sample or decide when to stop, so:
--   * the target determines the sample size;
--   * every sampled output must be scored, and a reported defect cannot be taken back;
--   * a spot check that missed its target cannot be repeated until the texts are fixed.
--
-- In a small batch, the sample may include all those outputs. Such a full spot check needs no
-- statistics, and passes once every defect is fixed or withdrawn. In any spot check, people must
-- also accept one example of each standard text; see spot_check_scope.sql.
--
-- A spot check judges the drafts, and not the fixed text around them, such as a footer. It
-- therefore stays valid for later revisions that keep the same drafts.
--
-- Each row of the table spot_check is a draw. The first draw picks the sample of a spot check, and
-- later draws add outputs to that sample.

-- One row for each sampled output of each spot check.
--   job_no          the job that was sampled
--   current_job_no  the job whose text and variables are shown, which may be a later revision
--   score           the lowest score from any reviewer, so that a defect cannot be outvoted
--   is_standard     true for an example of a standard text, which does not affect the defect rate
--   n_jobs          for such an example, how many jobs got that standard text
--
-- Withdrawn and expired outputs must still be scored, so that nobody can skip a bad output by
-- withdrawing it. If an unscored output is erased, start_spot_check() samples another.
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
-- Table `sample` also lists outputs sampled outside spot checks, which this view must not reveal.
-- `offset 0` filters those rows out before any condition in a reviewer's query can see them.
cross join lateral (select * from sample where draw_no = c.draw_no and (position is not null
	or wording is not null and draw_no = (
		select max(draw_no) from spot_check where batch = c.batch)) offset 0) d
left join lateral (select * from job where job_no = d.job_no limit 1) j on true
cross join lateral (select current_output_of(d.job_no) as current_job_no offset 0) shown
left join lateral (select * from v_score where job_no = d.job_no order by score, at limit 1) s
	on true;

-- For is_outdated(): tells whether each of @jobs in batch @name has a different draft than its
-- previous revision. Jobs of later rounds are skipped. `change` is:
--   fixed    A rerun or a find-and-replace changed the draft.
--   edited   A person edited the draft.
--   changed  The draft is new, or was changed because its input row changed.
--   running  The job has not finished yet.
--   passed   The draft is the same, and passed without a person's approval.
--   null     The job failed, or the draft is the same and was escalated or approved.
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
			and job_no + 0 = any(jobs) -- `+ 0` prevents an index lookup per job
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

-- Whether batch @name has gained an output since its spot check was drawn from the jobs
-- @population. It looks among @jobs for a held or released output whose id is new to that
-- population.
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

-- Whether batch @name still uses any of the drafts that were eligible for its spot check.
--   @population  the jobs that were eligible
--   @changed     the jobs that have brought a new or changed draft since then
-- With a custom plan, PostgreSQL searches both arrays as hash tables.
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

-- Whether a batch's drafts have changed so much that its spot check (draw_no @number) must be
-- redone. If that spot check has @passed, a single new draft is enough.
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

	-- Spot checks begun by draftmill 0.3.0 also sampled standard texts and texts that people
	-- had edited. Only those spot checks have a null other_outputs.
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

	-- A spot check that passed is outdated as soon as any draft is changed or added. It is also
	-- outdated while a new job is running, because that job may change a draft.
	if passed then
		return changed_jobs is not null
			or has_running_job is true
			or passed_jobs is not null and
				has_undrawn_output(draw.batch, draw.outputs, passed_jobs);
	end if;

	-- A failed or unfinished spot check is outdated only when none of its original drafts is
	-- still in use. This keeps a user from getting a second try by correcting one input row.
	return changed_jobs is not null
		and not has_unchanged_draft(draw.batch, draw.outputs, changed_jobs);
end $$;

-- The latest spot check of each batch. `state` is:
--   scoring   Some outputs have no score yet, or n_unfixed defects must be fixed first.
--   met       The spot check has passed.
--   missed    The sample has too many defects to show that the defect rate is below the target.
--   outdated  The drafts have changed, so a new spot check is needed; see is_outdated().
--
-- Other columns:
--   n_outputs           how many outputs were eligible for the sample
--   bound_percent       the upper bound on their defect rate; null until the sample is scored
--   max_defective       the same bound as a number of outputs, including the defects found
--   best_bound_percent  what the bound will be if no more defects are found
--   is_out_of_reach     the target is missed, or will be whatever the remaining scores are
--   is_exact            all eligible outputs were sampled, so the bounds are exact values
--   is_model_only       false for spot checks of draftmill 0.3.0, in which any output was eligible
--   is_full_reading     is_exact and is_model_only; it passes once defects are fixed or withdrawn
--   n_standard          how many examples of standard texts must be scored
--   n_total_*           counts for display that include outputs scored outside the current sample
--   is_all_fixed        defects were found, and all were fixed or withdrawn before any release
--   n_defects_outside   defects found outside the current sample, including in standard texts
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
		-- A standard text that had a defect does not count as fixed until people have
		-- scored the current example of every standard text.
		when n_outside_standard_defects > 0 and n_standard_checked < n_standard then false
		when (select is_all_fixed is not true from batch_release where batch = c.batch)
			then false
		when is_full_reading then n_unfixed = 0
		else not exists (select from unfixed_defects(batch)) end as is_all_fixed,
	n_outside_defects + n_outside_standard_defects as n_defects_outside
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

-- Whether people have read so far beyond the sample of batch @name that its bound would mislead.
-- That is so once they have read every output, or found more defects than the bound allows. Readers
-- choose those outputs, so the state of the spot check does not depend on them.
--   @number      the check_no of the latest spot check
--   @max_unseen  how many defects its bound allows outside the sample
create or replace function is_bound_obsolete(name text, number int, max_unseen int)
returns boolean language plpgsql stable strict security definer
set search_path = draftmill, pg_temp as $$
declare
	n_read bigint;
	n_defective bigint;
begin
	select count(*), count(*) filter (where state = 'defect') into n_read, n_defective
	from read_outside_sample(name)
	where not is_standard and job_no in (
		select job_no from spot_check join sample using (draw_no)
		where (batch, check_no) = (name, number));
	if n_read = 0 then
		return false;
	end if;
	return n_defective > max_unseen or not exists (select from model_outputs(name, 1, 0));
end $$;

-- Suggests a stricter target for spot check @c, which is a row of v_spot_check. Returns the next
-- lower target among 5%, 2% and 1%, and how many more outputs people would have to score. Returns
-- null if the spot check has not passed or cannot be made stricter.
create or replace function stricter_spot_check(c anyelement) returns json
language sql stable as $$
	select json_build_object('target_percent', target,
		'n_more', least(draftmill.spot_check_size(target), c.n_outputs) - c.n_planned)
	from unnest(array[5, 2, 1]) target
	where c.is_target_met and not c.is_exact and target < c.target_percent
	order by target desc limit 1
$$;

-- Inserts @d into spot_check, and adds random jobs from @candidates to the sample until it is large
-- enough for the target. It shuffles with gen_random_uuid(), because a caller could rig the sample
-- by seeding random().
--
-- It also samples one example of each standard text from @live, the batch's held and released
-- outputs. Where possible, it reuses an example that people have already scored.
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

-- Starts a spot check by sampling the outputs that a model wrote and nobody has approved. It also
-- records the batch's other jobs, so that jobs added later can be recognized.
--   @draw  the row to insert into spot_check
--   @jobs  the jobs of the batch
--   @live  those with a held or released output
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

	-- In a small batch, people must score every output. To save them from scoring a text twice,
	-- sample the earlier revision if they have already accepted the same text there.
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

-- Adds outputs to the sample of an existing spot check. @live lists the batch's held and released
-- outputs. Those that were added to the batch after the spot check began are not eligible, because
-- they had no chance to be in the first sample.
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

-- Raises an error if a spot check's target may not be changed from @planned to @target. A change is
-- allowed only after the spot check has passed, because adjusting the sample size to the scores so
-- far would invalidate the statistics.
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

-- Starts or continues the spot check of batch @name. It is safe to repeat, because it samples only
-- what is missing:
--   * a whole new sample, if the batch has no spot check or an outdated one;
--   * more outputs for a stricter @target, if the spot check passed without a defect;
--   * replacements for erased outputs, and for outdated examples of standard texts.
-- @target is the limit on the defect rate, in percent. It defaults to the previous target, or to 5.
-- If the state of the batch or its spot check forbids sampling, the error has SQLSTATE 55000.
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

	-- While a job runs, v_spot_check may briefly say `outdated`, which must not trigger a new
	-- sample. Count running jobs first, so that one that ends in between is still noticed.
	select count(*) into n_running
	from v_unfinished_job
	where batch = name and canceled_for is null;
	select * into latest from v_spot_check where batch = name;
	is_new := not found or latest.state = 'outdated';
	if latest.is_full_reading and not is_new then
		target := null; -- a spot check of all outputs needs no other target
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
	-- Use one statement, so that all these counts and lists come from the same snapshot.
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

-- Whether the held batch @name is due for a new spot check that would have nothing to read, because
-- people have approved all of its outputs. It stops at the first output that lacks an approval.
create or replace function is_fully_approved(name text) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	number bigint;
	job_state text;
	has_output boolean := false;
begin
	if hold_of(name) is distinct from 'held' then
		return false;
	end if;
	for number in
		select job_no from output_queue where batch between name and name
		order by batch desc, job_no desc
	loop
		job_state := (select state from v_job_state where job_no = number);
		continue when job_state in ('withdrawn', 'canceled', 'replaced');
		if job_state <> 'held'
			or (select author <> 'person' from v_output_author where job_no = number)
		then
			return false;
		end if;
		has_output := true;
	end loop;
	if not has_output then
		return false;
	end if;
	return not exists (select from open_review where batch = name and state = 'open')
		and not exists (select from v_unfinished_job
			where batch = name and canceled_for is null)
		and not exists (select from v_spot_check where batch = name and state <> 'outdated')
		and not exists (select from unfixed_defects(name));
end $$;

-- Records the release of a batch, together with the result of its spot check. If the batch has a
-- spot check that has not passed, this raises an error unless @override is true. The caller,
-- release_batch(), has already locked the batch.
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
grant execute on routine is_fully_approved to draftmill_operator;
grant execute on routine is_outdated, is_bound_obsolete, stricter_spot_check
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_spot_check, v_spot_check_sample
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
