-- Scores, and spot checks. A spot check reads a random sample of a finished batch, and bounds the
-- share of its outputs that are defective. The bound holds at 95% only if nobody can choose the
-- sample or decide when to stop. So the size follows from the target, no output can be skipped, a
-- defect is final, and a check that has not met its target stands as long as its outputs do.

-- ---- scores ----

create or replace view v_score as
select job_no, j.batch, j.profile, s.reviewer, s.score, s.note::text, s.at
from (select distinct on (job_no, reviewer) * from score order by job_no, reviewer, at desc) s
join job j using (job_no)
where s.score is not null;

-- Scores an output of the daily sample or of a spot check. A null @score retracts the reviewer's
-- score. A score of 1 or 2 is a defect, which withdraws the output and is therefore final. Returns
-- false if the output is in no current sample, was erased, has a defect that this reviewer
-- reported, or was scored under this name by another login.
-- Repeating a call with the same @score_id changes nothing.
create or replace function add_score(job_no bigint, score_id uuid, reviewer text, score int,
	note text)
returns boolean language plpgsql security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_variable
begin
	perform require_name_and_note(reviewer, note);
	perform lock_job(job_no);
	perform from job j join sample s on s.job_no = j.job_no
	where j.job_no = job_no and j.salt is not null
		and (s.draw_no is not null or s.day >= (now() at time zone 'UTC')::date - 1);
	if not found then
		return false;
	elsif exists (select from score s where s.job_no = job_no and s.score_id = score_id) then
		return true;
	elsif exists (select from score s where s.job_no = job_no and s.reviewer = reviewer
			and (s.score <= 2 or s.login <> session_user)) then
		return false;
	end if;
	insert into score (job_no, score_id, reviewer, score, note)
		values (job_no, score_id, reviewer, score, note);
	if score <= 2 then
		perform add_withdrawal(job_no, 'defect', reviewer, note);
	end if;
	return true;
end $$;

-- ---- spot checks ----

-- The outputs of a batch that are released, or ready to be released.
create or replace function live_outputs(name text) returns setof bigint language sql stable as $$
	select job_no from draftmill.v_held_output where batch = name and blocker is null
	union all
	select job_no from draftmill.job j join draftmill.release using (job_no)
	where batch = name
		and not exists (select from draftmill.withdrawal w where w.job_no = j.job_no)
$$;

-- One row for each sampled output of each spot check. `score` is the lowest of its reviewers'
-- scores, so a defect cannot be outvoted. An output that was withdrawn or has expired since the
-- draw must still be scored, or else withdrawing would be a way to skip it. One that was erased
-- before it was scored cannot be read, so start_spot_check() draws a replacement.
create or replace view v_spot_check_sample as
select c.batch, c.check_no, d.position, d.job_no, j.id, s.score, s.reviewer, s.note,
	case when s.score <= 2 then 'defect' when s.score > 2 then 'acceptable'
		when t.body is null then 'erased' else 'unscored' end as state,
	t.body::text as text, split_fields(t.body, t.fields) as fields,
	variables_of(j.payload) as variables
from spot_check c
-- The offset keeps a reviewer's conditions from ever seeing a row of the daily sample.
cross join lateral (select * from sample where draw_no = c.draw_no offset 0) d
left join lateral (select * from job where job_no = d.job_no limit 1) j on true
left join lateral (select * from output where job_no = d.job_no limit 1) t on true
left join lateral (select * from v_score where job_no = d.job_no order by score, at limit 1) s
	on true;

-- The number of jobs that a batch has ever had, without later rounds. Unlike v_batch's, it changes
-- when one is replaced.
create or replace function count_batch_jobs(name text) returns bigint language plpgsql stable as $$
begin
	return (select coalesce(sum(n), 0) from draftmill.rollups('end', name, null))
		+ (select count(*) from draftmill.v_running where batch = name and round = 0);
end $$;

-- Whether draw @number no longer speaks for its batch, because jobs were added or rerun since. A
-- check that has not @passed stands while any of its outputs does, so that adding a row does not
-- earn a second try.
create or replace function is_outdated(number bigint, passed boolean) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp set jit = off as $$
begin
	return (select case
		when n_jobs = count_batch_jobs(batch) then false
		when passed then true
		else not exists (select from (select unnest(outputs) as drawn) o where exists (
			select from live_outputs(c.batch) live where live = drawn offset 0)) end
		from spot_check c where draw_no = number);
end $$;

-- The latest spot check of each batch. Its state is:
--   scoring   Some outputs of the sample have no score yet.
--   met       The defect rate is under the target.
--   missed    The check cannot show that.
--   outdated  See is_outdated(). A new check can be drawn.
-- bound_percent is rounded up, and max_defective includes the defects that were found. Both are
-- null until the sample is scored. best_bound_percent is the bound if no more defects are found.
-- If the sample is the whole batch (is_exact), these are exact values rather than bounds.
create or replace view v_spot_check as
select batch, check_no, draw_no, state, state = 'met' as is_target_met, target_percent, n_outputs,
	n_planned, n_checked, n_defects, n_erased, is_exact,
	case when is_complete then percent end as bound_percent, percent as best_bound_percent,
	case when is_complete then least(floor(rate * n_outputs + 1e-9)::int,
		n_outputs - n_checked + n_defects) end as max_defective,
	actor, at
from (select distinct on (batch) batch, check_no, draw_no, target_percent, n_outputs, n_planned,
		n_planned = n_outputs as is_exact, actor, at
	from spot_check order by batch, draw_no desc) c
cross join lateral (
	select count(score)::int as n_checked, count(score) >= n_planned as is_complete,
		count(*) filter (where state = 'defect')::int as n_defects,
		count(*) filter (where state = 'erased')::int as n_erased
	from v_spot_check_sample s where (s.batch, s.check_no) = (c.batch, c.check_no)) counts
cross join lateral (
	select case when is_exact then n_defects::numeric / greatest(n_outputs, 1)
		else defect_bound(n_defects, n_planned)::numeric end as rate offset 0) r
cross join lateral (select round(ceil(1000 * rate) / 10, 1) as percent,
	is_complete and 100 * rate < target_percent as passed) p
cross join lateral (
	select case when is_outdated(draw_no, passed) then 'outdated' when passed then 'met'
		when is_complete then 'missed' else 'scoring' end as state offset 0) s;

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
-- seed random().
create or replace function draw_spot_check(d spot_check, candidates bigint[], person text)
returns void language plpgsql set search_path = draftmill, pg_temp as $$
declare
	sampled bigint[];
	kept bigint[];
begin
	select coalesce(array_agg(job_no), '{}'),
			coalesce(array_agg(job_no) filter (where state <> 'erased'), '{}')
		into sampled, kept
		from v_spot_check_sample where (batch, check_no) = (d.batch, d.check_no);
	candidates := array(select unnest(candidates) except select unnest(sampled));
	d.outputs := array(select unnest(kept || candidates) order by 1);
	d.n_outputs := cardinality(d.outputs);
	d.n_planned := least(spot_check_size(d.target_percent), d.n_outputs);
	insert into spot_check (batch, check_no, target_percent, n_jobs, n_outputs, n_planned,
			outputs, actor)
		values (d.batch, d.check_no, d.target_percent, d.n_jobs, d.n_outputs, d.n_planned,
			d.outputs, coalesce(person, session_user))
		returning draw_no into d.draw_no;
	insert into sample (job_no, draw_no, position)
		select job_no, d.draw_no, cardinality(sampled) + n
		from unnest(array(select c from unnest(candidates) c order by gen_random_uuid()
			limit d.n_planned - cardinality(kept))) with ordinality as u (job_no, n);
end $$;

-- Makes sure that a batch has a spot check with a full sample, and is safe to repeat. It draws a
-- new check if there is none or it is outdated, extends one that has met its target without a
-- defect to a stricter @target, and replaces erased outputs. @target is in percent. It defaults to
-- that of the latest check, or else to 5. A refusal has the SQLSTATE 55000.
create or replace function start_spot_check(name text, target numeric default null,
	actor text default null) returns void
language plpgsql security definer set search_path = draftmill, pg_temp set jit = off as $$
declare
	status v_spot_check;
	d spot_check;
	candidates bigint[];
	n_running bigint;
begin
	name := clean_batch_name(name);
	if target not between 0.1 and 50 or target <> round(target, 1) then
		raise invalid_parameter_value using constraint = 'invalid_target',
			message = 'the target must be from 0.1 to 50 percent, in steps of 0.1';
	end if;
	perform require_read_committed(), lock_batch(name);
	select * into status from v_spot_check where batch = name;
	target := trim_scale(coalesce(target, status.target_percent, 5));

	if status.state is null or status.state = 'outdated' then
		perform require_stored_jobs(name);
		-- One statement, so that no job can arrive or finish between these three.
		select count_batch_jobs(name), count(*), array(select live_outputs(name))
			into d.n_jobs, n_running, candidates
			from v_unfinished_job where batch = name and canceled_for is null;
		if n_running > 0 or candidates = '{}' then
			raise object_not_in_prerequisite_state using constraint = case
				when d.n_jobs = 0 then 'batch_has_no_jobs'
				when n_running = 0 then 'batch_has_no_outputs'
				else 'batch_not_finished' end,
			message = case
				when d.n_jobs = 0 then 'this batch has no jobs; check its name'
				when n_running = 0 then 'this batch has no outputs to check'
				else format('%s of this batch''s jobs must finish before a sample '
					'can be drawn', n_running) end;
		end if;
		d.batch := name;
		d.check_no := coalesce(status.check_no, 0) + 1;
	elsif target < status.target_percent and status.n_defects > 0 then
		raise object_not_in_prerequisite_state using constraint = 'spot_check_has_defect',
			message = 'a spot check cannot be extended after a defect, because '
				'sampling until the bound passes would invalidate it';
	elsif target <> status.target_percent and status.state <> 'met' then
		raise object_not_in_prerequisite_state using constraint = case
			when status.n_defects > 0 then 'spot_check_has_defect'
			else 'spot_check_not_scored' end,
		message = format(
			'this spot check was planned for a target of %s%%, which cannot change %s',
			status.target_percent, case when status.n_defects > 0 then 'after a defect'
				else 'before its sample is scored' end);
	elsif (target >= status.target_percent or status.is_exact)
		and status.n_planned <= (select count(*) from v_spot_check_sample
			where (batch, check_no) = (name, status.check_no) and state <> 'erased')
	then
		return;
	else
		-- Outputs that were approved since the first draw had no chance to be in it.
		select * into d from spot_check where draw_no = status.draw_no;
		candidates := array(select unnest(d.outputs) intersect select live_outputs(name));
	end if;
	d.target_percent := target;
	perform draw_spot_check(d, candidates, actor);
end $$;

-- For release_batch(), which has locked the batch: records the spot check on which the release
-- rests, and refuses it if a check was begun and its target is not met.
create or replace function record_release(name text, person text, override boolean) returns void
language plpgsql set search_path = draftmill, pg_temp set jit = off as $$
declare
	c v_spot_check;
begin
	select * into c from v_spot_check where batch = name;
	if not c.is_target_met and override is not true then
		raise object_not_in_prerequisite_state using constraint = 'needs_override',
		message = format(
			'the spot check of this batch %s, so releasing it needs an override',
			case c.state when 'scoring' then 'is not finished'
				when 'outdated' then 'does not cover the jobs that were added since'
				else format('missed its target of %s%%', c.target_percent) end);
	end if;
	insert into batch_release (batch, draw_no, check_state, n_checked, n_defects,
			bound_percent, is_override, actor)
		values (name, c.draw_no, coalesce(c.state, 'none'), c.n_checked, c.n_defects,
			c.bound_percent, c.is_target_met is false, coalesce(person, session_user));
end $$;

-- ---- privileges ----

grant execute on routine start_spot_check to draftmill_worker, draftmill_operator;
grant execute on routine add_score to draftmill_worker, draftmill_operator, draftmill_reviewer;
grant execute on routine is_outdated, stricter_spot_check
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_spot_check, v_spot_check_sample
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_score to draftmill_worker, draftmill_operator, draftmill_reader;
