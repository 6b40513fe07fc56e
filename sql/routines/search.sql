-- The web UI's list of jobs. A filter is a JSON object with any of these members:
--   q                                a name for jobs_named()
--   batch, status, reason, language  a value of that column of v_job_list
--   check, category                  a name from top_issues()
--   passed                           `first` or `refined`: the draft that passed; see has_passed()
--   decision                         `approved`, with or without an edit, `not_needed`, or `kept`
--                                    for a kept text that needed none
-- For a kept text, `check`, `category` and `passed` look at the job that wrote it, as reports do.

-- The jobs of v_job_status; see states.sql. `status` is what the list is filtered by. It is the
-- public state, except that the kinds of `running` and of `failed` are told apart, because one of
-- them can hide the others. `reason` is always the stop reason, and `canceled_for` says what
-- became of a canceled job's row.
create or replace view v_job_list as
select job_no, s.id, s.batch,
	case when public_state in ('running', 'failed') then state else public_state end as status,
	(select stop_reason from outcome o where o.job_no = s.job_no) as reason,
	(select coalesce(language, 'en') from job j where j.job_no = s.job_no) as language, state,
	case public_state when 'canceled' then s.reason end as canceled_for
from v_current_job s;

-- Whether top_issues() counts the job under this name, for a check or else for a critic or a tool.
create or replace function has_issue(number bigint, is_check boolean, wanted text) returns boolean
language plpgsql stable cost 1000 set search_path = draftmill, pg_temp
set plan_cache_mode = force_generic_plan as $$
begin
	number := writer_of(number);
	return exists (select from job_issues(number, number) i
		where (source = 'check') = is_check and case when name = wanted then true
			when generic_name = wanted then name is null or (
				select i.name <> all(issue_names) from v_profile where profile_sha =
					(select profile_sha from job where job_no = number)) end);
end $$;

-- All jobs that match. The planner inlines it and drops the conditions that are not set.
create or replace function matching_jobs(filter jsonb) returns setof v_job_list
language sql stable as $$
	select * from draftmill.v_job_list l
	where (not filter ? 'q' or job_no = any(array(select draftmill.jobs_named(filter ->> 'q'))))
		and (not filter ? 'batch' or batch = filter ->> 'batch')
		and (not filter ? 'status' or status = filter ->> 'status')
		and (not filter ? 'reason' or reason = filter ->> 'reason')
		and (not filter ? 'language' or language = filter ->> 'language')
		and (not filter ? 'passed' or canceled_for is null and filter ->> 'passed' = (
			select case draft_no when (select coalesce(max(chosen_draft_no), 0)
					from draftmill.step s where s.job_no = o.job_no)
				then 'first' else 'refined' end
			from draftmill.outcome o
			where o.job_no = (select case when kept is null then job_no
					else draftmill.writer_of(job_no) end
				from draftmill.job j where j.job_no = l.job_no)
				and l.reason is not null
				and draftmill.has_passed(outcome, stop_reason)))
		and (not filter ? 'decision' or canceled_for is null and filter ->> 'decision' = (
			select case when outcome not in ('passed', 'direct') then (
					select 'approved' from draftmill.review_end e
					where e.job_no = l.job_no and reason in ('approve', 'edit'))
				when not draftmill.has_kept_text(kept, round) then 'not_needed'
				when exists (select from draftmill.v_approval a
					where a.job_no = l.job_no offset 0) then 'approved'
				else 'kept' end
			from draftmill.job j join draftmill.outcome using (job_no)
			where j.job_no = l.job_no))
		and (not filter ? 'check' or draftmill.has_issue(job_no, true, filter ->> 'check'))
		and (not filter ? 'category'
			or draftmill.has_issue(job_no, false, filter ->> 'category'))
$$;

-- A query that an index answers in the order of job_no, and that includes every job that matches
-- this member of a filter. Its second column is false for a row that cannot match.
create or replace function candidates_query(member text, value text) returns text
language sql stable
	return format(case member
	when 'q' then 'select unnest($6), true' -- find_jobs() passes the jobs with that name
	when 'batch' then 'select job_no, true from job where batch = %1$L'
	when 'language' then $$select job_no, true from job where coalesce(language, 'en') = %1$L$$
	when 'reason' then case value
		when 'no_issues' then 'select job_no, stop_reason = %1$L from outcome'
		else 'select job_no, true from outcome where stop_reason = %1$L' end
	when 'passed' then $$select job_no,
		has_passed(outcome, stop_reason) and (draft_no > 0 or %1$L = 'first') from outcome$$
	when 'decision' then case value
		when 'not_needed' then $$select job_no, outcome <> 'escalated' from outcome$$
		else $$select job_no, reason in ('approve', 'edit') and %1$L = 'approved'
			from review_end$$ end
	when 'check' then $$select job_no, exists (select from failed_checks(checks)
		where %1$L in (name, type)) from draft where n_failed > 0$$
	when 'category' then $$select job_no, category = %1$L or %1$L = 'other'
		or starts_with(category, 'tool:' || %1$L) from issue$$
	when 'status' then case
		when value in ('parked', 'running') then $$select job_no, kind = 'run'
			and (parked_for is null) = (%1$L = 'running') from queue$$
		when value = 'needs_review' then $$select job_no, true from open_review
			union all select job_no, reason = 'defect' from withdrawal$$
		when value = 'held' then 'select job_no, true from output_queue'
		when value = 'released' then 'select job_no, true from release'
		when value = 'withdrawn' then $$select job_no, true from withdrawal
			union all select job_no, reason = 'withdrawn' from v_cancellation$$
		when value in ('rejected', 'closed') then $$select job_no,
			(reason = 'reject') = (%1$L = 'rejected')
			from review_end where reason not in ('approve', 'edit')$$
		when value = 'canceled' then $$select job_no, true from outcome
			where stop_reason = 'canceled'
			union all select job_no, true from v_cancellation$$
		when value = 'failed' then $$select job_no, true from outcome
			where stop_reason = 'poison'$$
		else 'select 0::bigint, false' end
	else 'select job_no, true from job' end, value);

-- The same with the jobs that may match through a kept text. Each part is sorted on its own,
-- because the planner would otherwise read both to their ends.
create or replace function candidates_with_kept(member text, value text, direction text)
returns text language sql stable
	return format(case when member in ('check', 'category', 'passed', 'decision') then
		'(%1$s order by 1 %2$s) union all
		(select job_no, true from job where kept is not null order by 1 %2$s)'
	else '%1$s' end, candidates_query(member, value), direction);

-- Up to @wanted matching jobs that follow job @start, toward newer or older ones. A null @start is
-- the beginning. `stopped_at` is where to continue, or null if there are no more matches.
--
-- No single index serves every filter, and the planner cannot know that a value is rare in one
-- batch and common in the next. So each step reads a little from the index of each member of the
-- filter, and tests the candidates of the one that gets furthest for its cost. The search stops
-- after a fixed amount of work, about 0.1 s, so it can return fewer jobs than there are.
create or replace function find_jobs(filter jsonb, start bigint, is_ascending boolean, wanted int,
	out jobs bigint[], out stopped_at bigint)
language plpgsql stable set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off as $$
declare
	-- The unit of work is about a microsecond.
	read_cost constant int := case when filter ? 'check' then 50 -- it parses JSON
		when filter ? 'category' then 2 else 1 end;
	step_rows constant int := least(10000, 50000 / read_cost);
	test_cost constant int := case when filter ?| '{check, category}' then 500 else 15 end;
	work_left int := 60000;
	direction constant text := case when is_ascending then 'asc' else 'desc' end;
	named constant bigint[] := array(select jobs_named(filter ->> 'q'));
	low bigint;
	high bigint;
	step_query text;
	step record;
	n_tested int;
	tested bigint[];
begin
	select min(job_no), max(job_no) into low, high from job
	where not filter ? 'batch' or batch = filter ->> 'batch';
	select string_agg(format($q$
		select coalesce(array_agg(distinct job_no order by job_no %2$s)
				filter (where may_match), '{}') as candidates, count(*) as n_read,
			case when count(*) = $3 then %3$s(job_no) end as reach
		from (select * from (%1$s) c (job_no, may_match) where job_no between $1 and $2
			order by job_no %2$s limit $3) c$q$,
		candidates_with_kept(key, value, direction), direction,
		case when is_ascending then 'max' else 'min' end), ' union all ')
	into step_query from jsonb_each_text(coalesce(nullif(filter, '{}'), '{"all": ""}'));

	jobs := '{}';
	stopped_at := start;
	loop
		if is_ascending then
			low := greatest(low, stopped_at + 1);
		else
			high := least(high, stopped_at - 1);
		end if;
		-- The row at `reach` may not be its job's last, so that job is always tested.
		execute format($q$select candidates || array_remove(array[reach], null) as jobs, *
			from (%s) s order by (n_read + $4 * cardinality(candidates))
				/ (1.0 + coalesce(abs(reach - $5), abs($2 - $1))) limit 1$q$,
			step_query)
		into step using low, high, step_rows, test_cost,
			case when is_ascending then low else high end, named;
		n_tested := least(cardinality(step.jobs), greatest(work_left / test_cost, 25),
			greatest(wanted - cardinality(jobs), 1000));
		tested := step.jobs[:n_tested];
		if filter ? 'q' then -- as two conditions on one index, their sizes would multiply
			tested := array(select unnest(tested) intersect select unnest(named));
		end if;
		jobs := jobs || array(select job_no from matching_jobs(filter - 'q')
			where job_no = any(tested)
			order by case when is_ascending then job_no else -job_no end);
		stopped_at := case when n_tested < cardinality(step.jobs) then step.jobs[n_tested]
			else step.reach end;
		work_left := work_left - step.n_read * read_cost - n_tested * test_cost;
		exit when stopped_at is null or cardinality(jobs) >= wanted or work_left <= 0;
	end loop;
	if cardinality(jobs) > wanted then
		jobs := jobs[:wanted];
		stopped_at := jobs[wanted];
	end if;
end $$;

-- The batches, languages and stop reasons to offer as filters, to be sorted by `place`.
-- It takes one step through an index for each value.
create or replace function filter_values() returns table (member text, value text, place bigint)
language sql stable set search_path = draftmill, pg_temp set enable_seqscan = off set jit = off
as $$
	with recursive batches as (
		(select batch, job_no from job where batch is not null
			order by batch desc, job_no desc limit 1)
		union all
		select j.* from batches b, lateral (select batch, job_no from job
			where batch < b.batch order by batch desc, job_no desc limit 1) j),
	languages (code) as (
		select min(coalesce(language, 'en')) from job
		union all
		select (select min(coalesce(language, 'en')) from job
			where coalesce(language, 'en') > code)
		from languages where code is not null)
	(select 'batch', batch, -job_no from batches
		where batch not in (select batch from evaluation) order by job_no desc limit 200)
	union all
	select 'language', code, (code <> 'en')::int from languages where code is not null
	union all
	select 'reason', name, rank from stop_reason
	where name = 'no_issues' or name = (select min(stop_reason) from outcome
		where stop_reason >= name and stop_reason <> 'no_issues')
$$;

-- ---- privileges ----

grant execute on routine candidates_with_kept to draftmill_operator, draftmill_reader;
grant execute on routine has_issue, matching_jobs, candidates_query, find_jobs, filter_values
	to draftmill_operator, draftmill_reader;
grant select on v_job_list to draftmill_operator, draftmill_reader;
