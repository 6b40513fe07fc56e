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

-- The steps that cost money, for the jobs in the job_no ranges @runs. `so_far` is the job's running
-- total. A model snapshot such as gpt-4o-2024-08-06 is listed under the requested name, gpt-4o.
create or replace function costs_in(runs int8multirange)
returns table (job_no bigint, day date, model text, cost bigint, so_far numeric,
	is_interrupted boolean) language sql stable as $$
	select s.* from unnest(runs) run, lateral (
		select job_no, (at at time zone 'UTC')::date,
			case when not starts_with(model, requested_model) and model <> '' then model
				else coalesce(requested_model, interrupted_model(job_no, step_no),
					'') end,
			cost_micro_usd,
			sum(cost_micro_usd) over (partition by job_no order by step_no),
			coalesce(n_maybe_billed > 0, false) or input_tokens is null
				or output_tokens is null
		from step where job_no >= lower(run) and job_no < upper(run) and cost_micro_usd > 0
		offset 0) s offset 0
$$;

-- The cost of the jobs @numbers by day, model and purpose, as rollups. If @of_batch is set, jobs of
-- other batches are left out.
create or replace function job_spending(numbers bigint[], of_batch text)
returns setof daily_rollup language plpgsql stable security definer
set search_path = draftmill, pg_temp set work_mem = '32MB' set enable_bitmapscan = off
set enable_nestloop = off as $$
declare
	runs constant int8multirange := runs_of(numbers);
begin
	return query
	select batch collate "C", 'spend' collate "C", case
			when is_interrupted then 'interrupted'
			when baseline_no is not null then 'evaluations'
			when o.job_no is null then 'unfinished'
			when is_fix then 'fixes'
			when is_canceled_or_superseded(stop_reason) then 'replaced'
			when so_far <= one_shot_micro_usd then 'first_drafts'
			else 'checking' end collate "C",
		model collate "C", day, '' collate "C", ''::bytea, '' collate "C", 0,
		count(*), sum(cost)::bigint, null::float8, null::bigint
	from costs_in(runs)
	join (select j.* from unnest(runs) run, lateral (
		select job_no, batch, baseline_no, round > 0 or has_kept_text(kept, round) as is_fix
		from job where job_no >= lower(run) and job_no < upper(run)
			and (of_batch is null or batch = of_batch) offset 0) j offset 0) j
		using (job_no)
	left join (select o.* from unnest(runs) run, lateral (
		select job_no, stop_reason, one_shot_micro_usd from outcome
		where job_no >= lower(run) and job_no < upper(run) offset 0) o offset 0) o
		using (job_no)
	group by 1, 3, 4, 5;
end $$;

-- Returns the rollups that reclassify the drafting and checking costs of these jobs as `replaced`
-- in the spending report. A @sign of -1 reverses that.
create or replace function replaced_spending(numbers bigint[], of_batch text, sign int)
returns setof daily_rollup language sql stable set search_path = draftmill, pg_temp as $$
	select batch, measure, purpose, item, day, profile, profile_sha, arm, bin, factor * n,
		factor * total, squares, largest
	from job_spending(numbers, of_batch),
		lateral (values (kind, -sign), ('replaced', sign)) move (purpose, factor)
	where kind in ('first_drafts', 'checking')
$$;

-- job_spending() for the jobs that have not ended. It first selects the jobs that have a cost,
-- because most jobs of a backlog have made no call yet.
create or replace function unfinished_spending() returns setof daily_rollup
language plpgsql stable security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on as $$
begin
	return query select * from job_spending(array(select distinct job_no from costs_in(
		(select range_agg(int8range(job_no, job_no + 1)) from queue where kind = 'run'))),
		null);
end $$;

-- ---- privileges ----

grant execute on routine unfinished_spending
	to draftmill_worker, draftmill_operator, draftmill_reader;
