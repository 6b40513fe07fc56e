-- The cost of model calls by UTC day, batch, model and purpose. Every call has exactly one of these
-- purposes, so the totals add up to the provider's bill:
--
--   first_drafts  a job's calls until it has a first draft, such as those that read long sources
--   checking      its later calls: critiques, repairs, refinements and a second candidate
--   replaced      the drafting and checking of a text that was later rewritten or canceled
--   fixes         the calls for a kept text, and for changes that a reviewer requested
--   unfinished    the calls of a job that has not ended
--   evaluations   the calls of `draftmill eval`
--   judge         the calls of `draftmill judge`
--   probes        test calls to a model
--   interrupted   calls whose token usage is not fully known. The worst case is assumed, so the
--                 provider may bill less.
--
-- The cost of finished jobs is stored in the rollups as the measure `spend`, with the purpose in
-- the column `kind` and the model in `item`.

-- After a crash during a model call, step @before_step records the call's possible cost, but not
-- its model. This returns the model of the last call that job @number started before that step.
create or replace function interrupted_model(number bigint, before_step int) returns text
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return (select case role when 'reader' then (select model from request r
			where r.job_no = number and r.call_no = c.call_no
			order by request_no desc limit 1)
		else coalesce((select models from v_model_change m
			where m.job_no = number and m.step_no <= c.step_no
			order by m.step_no desc limit 1),
		(select body::json -> 'models' from job join profile using (profile_sha)
			where job_no = number)) #>> array[role, 'id'] end
		from v_opened_call c where job_no = number and step_no < before_step
		order by step_no desc limit 1);
end $$;

-- The cost of @jobs by day, model and purpose, as rollups. `so_far` is a job's running total. It is
-- a float8, which is exact at this magnitude and cheaper than numeric.
create or replace function spending_rollups(jobs finished_job[], steps measured_step[])
returns setof daily_rollup language sql stable as $$
	select batch collate "C", 'spend' collate "C", case
			when is_interrupted then 'interrupted'
			when is_evaluation then 'evaluations'
			when outcome is null then 'unfinished'
			when round > 0 or is_kept then 'fixes'
			when is_excluded then 'replaced'
			when so_far <= one_shot_cost then 'first_drafts'
			else 'checking' end collate "C",
		coalesce(model, interrupted_model(job_no, step_no), '') collate "C", s.day,
		'' collate "C", ''::bytea, '' collate "C", 0,
		count(*), sum(s.cost)::bigint, null::float8, null::bigint
	from (select job_no, step_no, day, model, cost, is_interrupted,
			sum(cost::float8) over (partition by job_no order by step_no
				rows unbounded preceding) as so_far
		from unnest(steps) where cost > 0) s
	join unnest(jobs) using (job_no)
	group by 1, 3, 4, 5
$$;
