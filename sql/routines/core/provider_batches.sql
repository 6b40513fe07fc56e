-- Model calls that go through a provider's batch API. The collector (src/worker/batch/collector.c)
-- makes the HTTP requests and reports what happened. This file decides what to do next, and when.
-- Amounts are in micro-USD.
--
-- A provider batch goes through these states:
--
--   gathered   Its calls are chosen, and their maximum cost is reserved. Nothing is billed yet.
--   creating   The create request may have been sent. If the response is lost, the collector
--              searches for the batch at the provider, and never resends the request.
--   running    The provider is working on it. Afterward, its results are stored and charged.
--   collected  It has ended, but the provider still has copies of the prompts and responses.
--   closed     The provider's copies are deleted.
--
-- Both a job's worker and a collector can change a call, so each locks its batch_call row first. A
-- call "goes live" when it is sent through the provider's ordinary API instead.
--
-- If every request in a provider batch fails, either the requests or the model may be at fault. To
-- find out, the calls are retried together with a test request, called a probe. If the probe fails
-- too, the model is unavailable. A probe's job_no is the negated provider_batch_no.

-- ---- the job's side ----

-- Wakes each of @jobs that is parked for the batch API, if:
--   * its call has a result;
--   * its call is still unsent, and has waited too long (`live_at`); or
--   * its call is still unsent, and the job's batch is canceled.
create or replace function wake_batch_calls(jobs bigint[]) returns void
language plpgsql set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan as $$
declare
	due constant bigint[] := array(select job_no from batch_call c
		where job_no = any(jobs) and (result is not null or (provider_batch_no is null
			and (live_at <= now() or c.batch in
				(select batch from batch where state = 'canceled')))));
begin
	update queue set parked_for = 'turn', parked_until = date_trunc('second', now())
	where job_no = any(due) and kind = 'run' and parked_for = 'batch_api';
end $$;

-- Queues a batch API request for each of @jobs, which the worker has just parked in the same
-- transaction. If the worker retries that transaction, no request is queued twice.
create or replace function add_batch_calls(jobs bigint[], untils timestamptz[], step_nos int[],
	attempt_nos int[], batches text[], providers text[], models text[], requests text[],
	bounds bigint[], live_ats timestamptz[]) returns void
language plpgsql security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_nestloop = off as $$
begin
	insert into batch_call as c (job_no, step_no, attempt_no, batch, provider, model, model_key,
		request, bytes, reserved, live_at)
	select job_no, step_no, attempt_no, coalesce(batch, ''), provider, model,
		hashtextextended(model, 0), request, octet_length(request), bound, live_at
	from unnest(jobs, untils, step_nos, attempt_nos, batches, providers, models, requests,
			bounds, live_ats) as t (job_no, until, step_no, attempt_no, batch, provider,
			model, request, bound, live_at)
		join (select job_no, parked_until as until from queue
			where job_no = any(jobs) and kind = 'run' and parked_for = 'batch_api') q
			using (job_no, until)
	where request is not null
	on conflict (job_no) do update set (step_no, attempt_no, provider, model, model_key,
			request, bytes, reserved, live_at, queued_at, provider_batch_no, result,
			http_status, headers, response)
		= (excluded.step_no, excluded.attempt_no, excluded.provider, excluded.model,
			excluded.model_key, excluded.request, excluded.bytes, excluded.reserved,
			excluded.live_at, excluded.queued_at, null, null, null, null, null)
		where (c.step_no, c.attempt_no) < (excluded.step_no, excluded.attempt_no);
	-- Wake the jobs whose result arrived before they were parked.
	perform from batch_call where job_no = any(jobs) order by job_no for update;
	perform wake_batch_calls(jobs);
end $$;

-- When a worker resumes job @number, this returns the job's batch API call. A call that has not
-- joined a provider batch yet is deleted instead, so that the worker can decide anew what to do.
create or replace function take_batch_call(worker bigint, number bigint) returns setof batch_call
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	if exists (select from batch_call where job_no = number) then
		delete from batch_call
		where job_no = number and provider_batch_no is null and exists (select from queue
			where job_no = number and kind = 'run' and worker_id = worker);
		return query select * from batch_call where job_no = number;
	end if;
end $$;

-- Deletes the batch_call rows of @jobs once the worker has stored the steps (@step_nos) that those
-- calls were for. This frees no money: if a job ends while the provider is still running its call,
-- the call's cost stays reserved until the provider batch ends.
create or replace function end_batch_calls(jobs bigint[], step_nos int[]) returns void
language sql security definer set search_path = draftmill, pg_temp set enable_nestloop = off as $$
	delete from batch_call c using unnest(jobs, step_nos) as t (job_no, step_no)
	where c.job_no = any(jobs) and c.job_no = t.job_no and c.step_no <= t.step_no
$$;

-- ---- gathering ----

-- The oldest waiting call of each batch and model. This is a loose index scan.
create or replace function waiting_call_groups() returns setof batch_call
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	c batch_call;
begin
	select * into c from batch_call where provider_batch_no is null
		order by batch, model_key, queued_at limit 1;
	while found loop
		c.request := null; -- reviewers call this function, and must not read prompts
		return next c;
		select * into c from batch_call where provider_batch_no is null
			and (batch, model_key) > (c.batch, c.model_key)
			order by batch, model_key, queued_at limit 1;
	end loop;
end $$;

-- Returns how much more money provider batches may reserve from the budget of batch @of_batch, or
-- from the daily cap if @of_batch is null. A null result means no limit.
--
-- Provider batches tie up money for hours, so 10% of the unspent money is kept for ordinary calls.
-- If no provider batch is open, one call (costing @first_call) may use that 10%, to avoid a stall.
create or replace function batch_api_budget(of_batch text, first_call bigint) returns numeric
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	cap constant bigint := case when of_batch is null then daily_cap()
		else (select budget from batch where batch = of_batch) end;
	used record;
begin
	if cap is null then
		return null;
	end if;
	used := other_grants(of_batch, local_day(), 0, 0);
	return least(cap - used.committed, greatest(0.9 * (cap - used.spent) - used.durable,
		case when used.durable = 0 then first_call end));
end $$;

-- Returns the latest provider batch of the model whose model_key is @key. Callers use it to delay
-- or shrink the next provider batch after the provider has rejected one.
create or replace function last_provider_batch(key bigint) returns provider_batch
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select * from provider_batch where model_key = key order by provider_batch_no desc limit 1
$$;

-- Returns the last provider batch that has ended for batch @of_batch and model @key. The next
-- provider batch inherits its retry state: n_failures, outage and needs_probe.
create or replace function prior_provider_batch(of_batch text, key bigint) returns provider_batch
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select * from provider_batch
	where batch = of_batch and model_key = key and state in ('collected', 'closed')
	order by provider_batch_no desc limit 1
$$;

-- Whether it is time to turn a group of waiting calls into a provider batch. The calls of a group
-- share a batch and a model, and @oldest is the one that has waited longest. Provider batches
-- should be few and large, so it is often better to wait.
create or replace function is_time_to_assemble_batch(oldest batch_call) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return batch_is_running(oldest.batch)
		-- Wait while the model is in backoff. Also wait while the provider is validating a
		-- maximum-size batch, because OpenAI may still answer "queue full".
		and not exists (
			select from last_provider_batch(oldest.model_key)
			where retry_at > now()
				or (is_full and not is_validated
					and state in ('gathered', 'creating', 'running')))
		-- Wait for the backoff after a failed provider batch of this batch and model.
		and not exists (
			select from prior_provider_batch(oldest.batch, oldest.model_key)
			where retry_at > now() and not is_queue_full)
		-- Avoid many small provider batches: if N partly filled ones are still open, wait
		-- until the newest is N minutes old.
		and (
			select max(created_at) + count(*) * interval '1 minute' > now()
			from provider_batch
			where state in ('gathered', 'creating', 'running') and not is_full
				and batch = oldest.batch and model_key = oldest.model_key
		) is not true
		-- Wait up to 10 minutes while more calls are arriving.
		and (oldest.queued_at < now() - interval '10 minutes' or not exists (
			select from batch_call
			where provider_batch_no is null
				and batch = oldest.batch and model_key = oldest.model_key
				and queued_at > now() - interval '3 seconds'))
		-- Wait if other jobs of this batch have just received a response. They are about to
		-- queue their next calls, which can join the same provider batch.
		and not exists (
			select from batch_call
			where result is not null and http_status = 200
				and batch = oldest.batch and oldest.batch <> ''
				and ended_at > now() - interval '10 minutes');
end $$;

-- Returns the maximum number of requests for a model's next provider batch. The capacity of the
-- provider's queue is unknown, so the limit shrinks by up to half after a "queue full" error, and
-- doubles after the provider accepts a batch that was at the limit.
create or replace function provider_row_limit(key bigint, max_rows int) returns int
language sql stable set search_path = draftmill, pg_temp as $$
	select least(max_rows, case when l.is_queue_full then least(l.n_rows, greatest(1,
			l.n_rows / 2, (select max(n_rows) from provider_batch
				where state = 'running' and model_key = key)))
		when l.is_full and l.is_limited then 2 * l.n_rows end)
	from last_provider_batch(key) l
$$;

-- Pauses a batch if less than @micro_usd of its budget is left. It does nothing while unfinished
-- model calls have money reserved, because their actual cost is not known yet.
create or replace function pause_if_spent(name text, micro_usd bigint) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	used constant record := other_grants(name, local_day(), 0, 0);
	cap constant bigint := (select budget from batch where batch = name);
begin
	if used.reserved = 0 and used.spent + micro_usd > cap then
		if (try_lock_batch(name)).budget = cap then
			perform pause_batch(name, 'budget');
		end if;
	end if;
end $$;

-- Whether an input file was uploaded for a provider batch. @files lists the batch's file ids,
-- starting with the input file's id, or with "-" if there is no input file.
create or replace function has_uploaded_file(files text) returns boolean
language sql immutable as $$
	select coalesce(files not like '- %', false)
$$;

-- Chooses and locks the waiting calls for a new provider batch. All have the same batch and model
-- as the call @oldest, and together they cost at most @available (null means no limit). Jobs that
-- are further along go first, so that a tight budget finishes jobs instead of starting new ones.
create or replace function lock_waiting_calls(oldest batch_call, max_rows int, max_bytes bigint,
	available numeric, out jobs bigint[], out is_full boolean)
language plpgsql set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan as $$
declare
	prior constant provider_batch := prior_provider_batch(oldest.batch, oldest.model_key);
	n_probes constant int := case when prior.needs_probe then 1 else 0 end;
begin
	select array_agg(job_no order by n)
			filter (where fits and (money > available) is not true),
		not bool_and(fits) into jobs, is_full
	from (select job_no, row_number() over w as n, sum(reserved) over w as money,
			row_number() over w <= greatest(max_rows - n_probes, 1)
				and sum(bytes + 256) over w <= max_bytes as fits
		from batch_call
		where provider_batch_no is null and batch = oldest.batch
			and model_key = oldest.model_key and (live_at <= now()) is not true
			and (reserved > available) is not true
		window w as (order by step_no desc, job_no rows unbounded preceding)) c;
	jobs := array(select job_no from batch_call
		where job_no = any(jobs) and provider_batch_no is null
		order by job_no for update skip locked);
	-- If the response to a create request is lost, we must find our batch in the provider's
	-- list. At Anthropic, we can recognize it only by its number of requests. So leave out
	-- calls until that number is unique among the batches that we may have to search for.
	while jobs <> '{}' and cardinality(jobs) + n_probes in (select n_rows from provider_batch
		where state in ('gathered', 'creating', 'running') and provider = oldest.provider
			and (state <> 'running' or is_guess) and not has_uploaded_file(files))
	loop
		jobs := trim_array(jobs, 1);
	end loop;
end $$;

-- Groups waiting calls into a new provider batch, and reserves its maximum cost. All the calls have
-- the same batch and model as the call @oldest. Returns the new provider_batch_no, or null if no
-- call fits the budgets.
create or replace function assemble_provider_batch(oldest batch_call, max_rows int,
	max_bytes bigint) returns bigint
language plpgsql set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan as $$
declare
	prior constant provider_batch := prior_provider_batch(oldest.batch, oldest.model_key);
	probe_cost bigint := 0;
	min_cost bigint;
	total_cost bigint;
	available numeric;
	row_limit int;
	jobs bigint[];
	is_full boolean;
	number bigint;
	n_earlier_failures int;
begin
	-- If the previous provider batch failed, this one includes a test request (a probe) to see
	-- whether the model works. Reserve as much for the probe as for the most expensive call.
	if prior.needs_probe then
		select max(reserved) into probe_cost
		from batch_call
		where provider_batch_no is null
			and batch = oldest.batch and model_key = oldest.model_key;
	end if;
	min_cost := oldest.reserved + probe_cost;
	available := least(
		batch_api_budget(oldest.batch, min_cost),
		batch_api_budget(null, min_cost));
	if available < min_cost then
		perform pause_if_spent(oldest.batch, min_cost);
		return null;
	end if;

	row_limit := provider_row_limit(oldest.model_key, max_rows);
	select * into jobs, is_full
	from lock_waiting_calls(oldest, row_limit, max_bytes, available - probe_cost);
	if cardinality(jobs) = 0 then
		return null;
	end if;

	-- Assign the calls, and the probe if there is one, to the new provider batch.
	number := nextval('provider_batch_no');
	with assigned as (
		update batch_call set provider_batch_no = number
		where job_no = any(jobs)
		returning reserved
	)
	select sum(reserved) + probe_cost into total_cost from assigned;
	if prior.needs_probe then
		insert into batch_call (job_no, step_no, attempt_no, batch, provider, model,
			model_key, bytes, reserved, provider_batch_no)
		values (-number, 0, 0, oldest.batch, oldest.provider, oldest.model,
			oldest.model_key, oldest.bytes, probe_cost, number);
		jobs := -number || jobs;
	end if;

	-- Check the budgets again under their lock. Every worker's commit may need that lock, so it
	-- is taken only after the slow part.
	perform lock_budgets();
	if not fits_daily_cap(total_cost, local_day(), null)
		or (other_grants(oldest.batch, local_day(), 0, 0)).committed + total_cost
			> (select budget from batch where batch = oldest.batch)
	then
		raise sqlstate 'DM000';
	end if;

	-- Continue the backoff if the previous provider batch of this batch or model has failed.
	n_earlier_failures := greatest(0,
		case when prior.retry_at is not null then prior.n_failures end,
		(select n_failures from last_provider_batch(oldest.model_key)
			where retry_at is not null));
	insert into provider_batch (provider_batch_no, batch, provider, model, model_key,
		n_rows, is_full, is_limited, day, reserved,
		needs_probe, outage, n_failures)
	values (number, oldest.batch, oldest.provider, oldest.model, oldest.model_key,
		cardinality(jobs), is_full, row_limit < max_rows, local_day(), total_cost,
		prior.needs_probe is true, prior.outage, n_earlier_failures);
	return number;
exception when sqlstate 'DM000' then -- other calls took the money meanwhile, so roll back
	return null;
end $$;

-- ---- the collector's side ----

-- Whether claim_provider_batch() may have something to do. Unlike a claim, it writes nothing.
create or replace function provider_batch_is_due() returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return exists (select from provider_batch where state <> 'closed' and due_at <= now())
		or exists (select from waiting_call_groups() c where is_time_to_assemble_batch(c));
end $$;

-- Claims a provider batch for @worker to upload, poll or clean up. If none is due at any of
-- @providers, it tries to assemble a new one from the waiting calls. The claim lasts until the
-- worker reports what happened, claims again, or loses its lease.
create or replace function claim_provider_batch(worker bigint, providers text[], max_rows int,
	max_bytes bigint) returns setof provider_batch
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	number bigint;
	oldest batch_call;
begin
	select provider_batch_no into number from provider_batch p
		where state <> 'closed' and due_at <= now() and provider = any(providers)
			and (worker_id is null or worker_id = worker or not exists (
				select from worker_lease l where l.worker_id = p.worker_id))
		order by worker_id = worker desc nulls last, due_at
		limit 1 for update skip locked;
	if number is null then
		begin -- one worker gathers at a time; this lock does not block changes of rows
			lock table provider_batch in share update exclusive mode nowait;
		exception when lock_not_available then
			return;
		end;
		for oldest in select * from waiting_call_groups() c
			where provider = any(providers) order by queued_at
		loop
			continue when not is_time_to_assemble_batch(oldest);
			number := assemble_provider_batch(oldest, max_rows, max_bytes);
			exit when number is not null;
		end loop;
	end if;
	return query update provider_batch set worker_id = worker, claim_no = claim_no + 1
		where provider_batch_no = number returning *;
end $$;

-- Whether to ask the provider to cancel @p, because it is no longer needed or is over a day old
-- (Azure's batches never expire). If the create response was lost and we had to guess the
-- provider's id for @p, we never cancel, because that id might be someone else's batch.
create or replace function must_cancel(p provider_batch) returns boolean
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select not p.is_guess and (p.sent_at < now() - interval '24 hours 10 minutes'
		or exists (select from batch where batch = p.batch and state = 'canceled')
		-- No job is waiting for its results anymore, for example after a rerun.
		or not exists (select from batch_call
			where provider_batch_no = p.provider_batch_no and result is null
				and job_no > 0))
$$;

-- If the response to a create request is lost, the worker must search the provider's list of
-- batches for provider batch @p. This returns the ids that the search can skip, because they are
-- known to belong to other batches. The ids are separated by spaces.
create or replace function other_provider_batches(p provider_batch) returns text
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select case when p.state = 'creating' then array_to_string(p.wrong_guesses || array(
		select id from provider_batch where day >= p.day - 1 and provider = p.provider
			and not is_guess), ' ') end
$$;

-- Returns the next 2 MB or so of requests to upload for provider batch @number, starting after
-- job_no @after. If the batch includes a test request (a probe), a copy of the first job's request
-- is returned in its place, for the worker to use as a template.
create or replace function batch_requests(number bigint, after bigint)
returns table (job_no bigint, request text)
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select job_no, request
	from (select *, sum(bytes) over (order by job_no) - bytes as bytes_before
		from (select job_no, bytes, coalesce(request, (select request from batch_call
					where provider_batch_no = number and result is null
						and job_no > 0
					order by job_no limit 1)) as request
			from batch_call
			where provider_batch_no = number and result is null and job_no > after
			order by job_no limit 500) page) c
	where bytes_before < 2e6 and request is not null order by job_no
$$;

-- Stores responses that were downloaded for provider batch @number, charges their cost and wakes
-- their jobs. Storing a response twice has no effect, so a download can be repeated. Returns false
-- if the worker's @claim is no longer valid.
--   @statuses  The HTTP status of each response, or 0 if the provider did not run the request.
--   @costs     The cost of each response. If null, the amount reserved for the call is charged.
create or replace function store_batch_rows(number bigint, claim bigint, jobs bigint[],
	statuses int[], header_lines text[], bodies bytea[], wholes boolean[], costs bigint[])
returns boolean language plpgsql security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_nestloop = off as $$
declare
	p provider_batch;
begin
	select * into p from provider_batch
		where provider_batch_no = number and claim_no = claim for update;
	if not found then
		return false;
	end if;
	update batch_call set http_status = 0
	where job_no = any(array(select job_no from unnest(jobs, statuses) as t (job_no, status)
			where status = 0))
		and provider_batch_no + 0 = number and result is null;
	with stored as (
		update batch_call c set result = 'response', http_status = t.status,
			headers = t.headers, response = t.body, whole = t.whole, detail = null,
			request = null, provider_batch = p.id, ended_at = now()
		from (select distinct on (job_no) *
			from unnest(jobs, statuses, header_lines, bodies, wholes, costs)
				with ordinality as t (job_no, status, headers, body, whole, cost, n)
			order by job_no, nullif(status, 0), n) t
		where c.job_no = any(jobs) and c.job_no = t.job_no and t.status > 0
			and c.provider_batch_no + 0 = number and c.result is null
		returning c.job_no, t.status, c.reserved, coalesce(t.cost, c.reserved) as cost),
	probed as (
		insert into probe (worker_id, probe_no, batch, model, cost_micro_usd)
		select 0, number, nullif(p.batch, ''), p.model::json #>> '{generator,id}', cost
		from stored where job_no < 0 and cost > 0 on conflict do nothing)
	update provider_batch set (is_guess, reserved, spent, n_stored, n_succeeded) = (
		select p.is_guess and cardinality(jobs) = 0,
			p.reserved - coalesce(sum(s.reserved), 0),
			p.spent + coalesce(sum(cost), 0), p.n_stored + count(*),
			p.n_succeeded + count(*) filter (where status = 200)
		from stored s)
	where provider_batch_no = number;
	perform wake_batch_calls(jobs);
	return true;
end $$;

-- ---- the collector's reports ----
-- The functions below that take `inout p` change the provider_batch row only in memory. Their
-- caller holds the row's lock, and saves the changes with unclaim_provider_batch().

-- Ends a provider batch and frees its reserved money. @how says what became of unanswered calls:
--   not_run  The provider skipped them. They cost nothing, and their jobs wake up and retry.
--   lost     Their results are lost. Their jobs wake up and retry, and each call that may have run
--            is charged at its maximum cost.
--   null     The whole provider batch never ran. The calls are requeued, and the jobs stay parked.
create or replace function end_provider_batch(inout p provider_batch, how text, why text)
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	jobs bigint[];
	unused bigint;
begin
	with ended as (
		update batch_call set ended_at = now(),
			result = case when http_status = 0 and how = 'lost' then 'not_run'
				else how end,
			detail = case when http_status = 0 and how = 'lost'
				then format('provider batch %s did not run this request', p.id)
				else why end,
			provider_batch = coalesce(p.id, p.name), http_status = null,
			provider_batch_no = case when how is not null then provider_batch_no end
		where provider_batch_no = p.provider_batch_no and result is null
		returning job_no, reserved, result)
	select array_agg(job_no), coalesce(sum(reserved) filter (where result = 'not_run'), 0)
		into jobs, unused from ended;
	delete from batch_call where job_no = -p.provider_batch_no;
	perform wake_batch_calls(jobs);
	p.spent := p.spent + case when how is null then 0 else p.reserved - unused end;
	p.reserved := 0;
	p.state := 'collected';
	p.due_at := now();
	if p.n_stored > 0 then -- the provider's queue has room again, so end the backoff
		update provider_batch set retry_at = now() where provider_batch_no =
			(last_provider_batch(p.model_key)).provider_batch_no and is_queue_full;
	end if;
end $$;

-- Counts a failure of provider batch @p, and sets an exponential backoff before the next attempt.
create or replace function count_batch_failure(inout p provider_batch, why text)
language plpgsql stable as $$
begin
	p.retry_at := now() + least(2 ^ least(p.n_failures, 10), 600) * interval '1 second';
	p.n_failures := p.n_failures + 1;
	p.rejection := why;
end $$;

-- Like count_batch_failure(), for a failure that is the provider's fault. From the fourth failure
-- in a row, it is reported as an outage.
create or replace function count_provider_failure(inout p provider_batch, why text)
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	p := count_batch_failure(p, why);
	if p.n_failures >= 4 or p.outage is not null then
		p.outage := why;
	end if;
end $$;

-- Handles a provider batch in which no request succeeded, by requeuing its calls. The retry will
-- include a test request (a probe), to show whether the requests or the model are at fault.
create or replace function fail_provider_batch(inout p provider_batch, n_failed bigint, why text)
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	p := count_batch_failure(end_provider_batch(p, null, null), why);
	p.outage := case when p.needs_probe or n_failed > 1 or p.outage is not null then why end;
	p.needs_probe := true;
end $$;

-- Handles a provider batch that failed the provider's validation. @row_no is the index of the first
-- invalid request:
--   above 0  Earlier requests were valid, so this one is at fault. It is retried through the
--            ordinary API, where its error can be diagnosed. The other calls are requeued.
--   0        Either the request or the model may be at fault; see fail_provider_batch().
--   -1       The provider named no request, so all calls are retried.
create or replace function reject_provider_batch(inout p provider_batch, row_no bigint, why text)
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	if row_no > 0 then
		perform store_batch_rows(p.provider_batch_no, p.claim_no, array[job_no], '{400}',
			'{""}', '{""}', '{t}', '{0}')
		from (select job_no from batch_call
			where provider_batch_no = p.provider_batch_no and result is null
			order by job_no offset row_no limit 1) named;
		p := count_batch_failure(end_provider_batch(p, null, null), why);
		p.needs_probe := false;
		p.outage := null;
	elsif row_no = 0 then
		p := fail_provider_batch(p, 1, why);
	elsif has_uploaded_file(p.files) and p.created_at > now() - interval '30 minutes' then
		-- The provider may have rejected the file only because it is too new, so retry it.
		p := count_provider_failure(p, why);
		p.state := 'gathered';
		p.due_at := least(p.retry_at, now() + interval '1 minute');
		p.wrong_guesses := array_remove(p.wrong_guesses || p.id, null);
		p.id := null;
		p.is_validated := false;
	else
		p := count_provider_failure(end_provider_batch(p, null, null), why);
	end if;
end $$;

-- Ends provider batch @p because the model's settings have changed since its requests were built.
-- Wakes all waiting jobs with the same batch and model, so that they rebuild their requests.
create or replace function recall_batch_calls(inout p provider_batch, why text)
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	jobs bigint[];
begin
	p := count_batch_failure(end_provider_batch(p, null, null), why);
	jobs := array(select job_no from batch_call
		where provider_batch_no is null and batch = p.batch and model_key = p.model_key
		order by job_no for update skip locked);
	update batch_call set live_at = now() where job_no = any(jobs);
	perform wake_batch_calls(jobs);
end $$;

-- Ends a provider batch after all its results are stored. @cost is the total cost of those results,
-- or null if it is unknown.
create or replace function finish_provider_batch(inout p provider_batch, cost bigint, why text)
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	settled constant bigint := p.spent;
begin
	p := end_provider_batch(p, 'not_run',
		format('provider batch %s ended without running this request%s', p.id,
			': ' || why));
	if cost >= 0 then -- calls of stopped jobs were charged in full, so refund the excess
		p.spent := least(p.spent, greatest(settled, cost));
	end if;
	if p.n_stored = 0 then
		p := count_provider_failure(p, concat('the provider ran no request', ': ' || why));
	else
		p.needs_probe := false;
		p.outage := null;
	end if;
end $$;

-- Gives up on a provider batch that cannot be found, and charges it in full.
create or replace function abandon_provider_batch(p provider_batch, why text) returns provider_batch
language sql set search_path = draftmill, pg_temp as $$
	select end_provider_batch(p, 'lost', case p.state
		when 'creating' then format('the response to the creation of provider batch %s was '
			'lost, and the batch was not found; it may have been billed, so it is '
			'charged', p.name)
		else format('provider batch %s may have been billed, so it is charged: %s', p.id,
			coalesce(why, 'the provider no longer has it')) end)
$$;

-- If the response to a create request is lost, the worker guesses which batch in the provider's
-- list is @p. This records that the guess was wrong, and restarts the search.
create or replace function discard_guessed_batch(inout p provider_batch)
language plpgsql stable as $$
begin
	p.wrong_guesses := p.wrong_guesses || p.id;
	p.state := 'creating';
	p.id := null;
	p.is_guess := false;
	p.missing_since := null;
	p.due_at := now();
end $$;

-- Whether results are still missing after provider batch @p has ended. @n_billed is the provider's
-- count of successful requests. If the create response was lost, we had to guess which of the
-- provider's batches is ours, and the results count as missing until that guess is confirmed.
create or replace function batch_lacks_results(p provider_batch, n_billed bigint) returns boolean
language sql stable set search_path = draftmill, pg_temp as $$
	select p.is_guess or (n_billed > p.n_succeeded and exists (select from batch_call
		where provider_batch_no = p.provider_batch_no and result is null
			and http_status is null))
$$;

-- Whether to give up on provider batch @p after the worker has reported @event. Providers sometimes
-- answer "not found" for a batch or result that is merely new, so we give up only after several
-- minutes of such answers.
create or replace function provider_batch_is_lost(p provider_batch, event text) returns boolean
language sql stable as $$
	select p.state in ('creating', 'running') and case event
		when 'missing' then p.missing_since < now()
			- interval '1 minute' * case p.state when 'creating' then 5 else 10 end
		when 'error' then p.sent_at < now() - interval '7 days' end
$$;

-- Stores the new state of a provider batch, and ends the claim on it.
create or replace function unclaim_provider_batch(p provider_batch) returns void
language sql set search_path = draftmill, pg_temp as $$
	update provider_batch set (worker_id, claim_no, state, id, is_guess, wrong_guesses, files,
			reserved, spent, due_at, missing_since, error, is_queue_full, n_failures,
			retry_at, rejection, is_validated, needs_probe, outage)
		= (null, p.claim_no + 1, p.state, p.id, p.is_guess, p.wrong_guesses, p.files,
			p.reserved, p.spent, p.due_at, p.missing_since, p.error, p.is_queue_full,
			p.n_failures, p.retry_at, p.rejection, p.is_validated, p.needs_probe,
			p.outage)
	where provider_batch_no = p.provider_batch_no
$$;

-- The state machine of a provider batch: returns @p as it is after the collector's @event.
create or replace function apply_provider_event(inout p provider_batch, event text, count bigint,
	cost bigint, new_id text, why text)
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	gives_up boolean;
begin
	if event = 'foreign' and not p.is_guess then
		event := 'ended';
	end if;
	if event = 'ended' and batch_lacks_results(p, count) then
		event := 'missing';
		why := 'its results lack responses that the provider has counted';
	end if;
	p.missing_since := case event when 'missing' then coalesce(p.missing_since, now())
		when 'error' then p.missing_since end;
	gives_up := provider_batch_is_lost(p, event);
	if gives_up and count between 1 and p.n_succeeded then -- all successes are stored
		event := 'ended';
	end if;
	p.is_validated := p.is_validated or (event = 'pending' and count > 0);
	if p.is_validated and not p.needs_probe then -- the provider accepts batches again
		p.outage := null;
	end if;
	p.error := case when event in ('error', 'rejected') then why end;
	p.due_at := now() + least(interval '1 minute',
		greatest(interval '1 second', (now() - p.created_at) / 10));

	if p.is_guess and (event = 'foreign' or gives_up) then
		p := discard_guessed_batch(p);
	elsif event in ('created', 'guessed') then
		p.state := 'running';
		p.id := new_id;
		p.is_guess := event = 'guessed';
		p.retry_at := null;
		p.rejection := null;
	elsif event = 'sending' then -- may_create_batch() has refused it
		p := end_provider_batch(p, null, null);
	elsif event = 'outdated' then
		p := recall_batch_calls(p, why);
	elsif event = 'queue_full' then
		p := count_batch_failure(end_provider_batch(p, null, null), why);
		p.is_queue_full := true;
	elsif event = 'rejected' then
		p := reject_provider_batch(p, count, why);
	elsif event = 'failed' then
		p := fail_provider_batch(p, count, why);
	elsif event = 'ended' then
		p := finish_provider_batch(p, cost, why);
	elsif gives_up then
		p := abandon_provider_batch(p, why);
	elsif event = 'deleted' then
		p.state := 'closed';
	end if;
end $$;

-- Whether the worker may now ask the provider to create provider batch @p, with @count requests.
-- Its cost must have been reserved against today's cap, not an earlier day's. A retry reuses the
-- uploaded file, so it is allowed only if every request in that file is still needed.
create or replace function may_create_batch(p provider_batch, count bigint) returns boolean
language sql stable set search_path = draftmill, pg_temp as $$
	select count > 0 and batch_is_running(p.batch) and p.day = local_day()
		and (p.sent_at is null or count = (select count(*) from batch_call
			where provider_batch_no = p.provider_batch_no and result is null
				and (live_at <= now()) is not true))
$$;

-- Applies an @event that a worker reports about provider batch @number. The arguments are described
-- in include/io/db/coordinator/collect.h. A repeated or late report has no effect.
--
-- With the event `sending`, the worker asks for permission to create the batch at the provider, and
-- gets true if it may. In every other case, the result is false and the worker's claim ends.
create or replace function report_provider_batch(number bigint, claim bigint, count bigint,
	cost bigint, event text, new_id text, new_files text, why text) returns boolean
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	p provider_batch;
begin
	select * into p from provider_batch
		where provider_batch_no = number and claim_no = claim for update;
	if not found then
		return false;
	end if;
	p.files := coalesce(new_files, p.files);
	if event = 'sending' and (p.state = 'creating' or may_create_batch(p, count)) then
		update provider_batch set state = 'creating', sent_at = clock_timestamp(),
			n_rows = count, files = p.files where provider_batch_no = number;
		return true;
	end if;
	p := apply_provider_event(p, event, count, cost, new_id, why);
	perform unclaim_provider_batch(p);
	return false;
end $$;

-- Whether a finished provider batch has yet to be deleted at the provider, for `worker --drain`.
create or replace function provider_batch_is_closing() returns boolean
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select exists (select from provider_batch where state <> 'closed' and error is null
		and (state = 'collected' or n_stored = n_rows))
$$;

-- ---- what people see ----

-- For an alert: counts the jobs that are stuck waiting for the batch API, because the provider
-- keeps failing or their batch is paused. Do not use v_provider_wait here: it reads every waiting
-- call, and its errors can disappear during retries, which would make the alert flap.
create or replace function count_blocked_batch_calls() returns bigint
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select (select coalesce(sum(n_rows - n_stored), 0) from provider_batch
			where state in ('gathered', 'creating', 'running')
				and (coalesce(error, outage) is not null
					or (n_failures > 0 and state <> 'running')))
		+ (select count(*) from waiting_call_groups() g, last_provider_batch(g.model_key) l,
			lateral (select from batch_call c where c.provider_batch_no is null
				and c.batch = g.batch and c.model_key = g.model_key
				order by c.queued_at limit 10000) waiting
			where not batch_is_running(g.batch)
				or (l.rejection is not null and not l.is_queue_full))
$$;

-- Lists the models whose batch API is down while jobs are waiting for it. Each line has a model's
-- name, a tab and the error.
create or replace function batch_api_outages() returns text
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select string_agg(format(e'%s\t%s\n', model::json -> 'generator' ->> 'name', outage), '')
	from (select batch, model, outage from provider_batch
			where state in ('gathered', 'creating', 'running')
		union select p.batch, p.model, p.outage
			from waiting_call_groups() g, prior_provider_batch(g.batch,
				g.model_key) p) o
	where outage is not null and batch_is_running(batch)
$$;

-- For each batch, how many jobs are waiting on the batch API, and why. `waiting_for` is one of:
--   gathering   Calls are still being collected, or no worker has sent them yet.
--   budget      The batch's budget is spent, or is reserved by other calls.
--   daily_cap   The daily cap is spent, or is reserved by other calls.
--   queue_full  The provider's queue is full.
--   error       The provider returned the error in `detail`, and a retry will follow.
--   lookup      A create request got no response, so a worker is searching the provider's batches.
--   provider    The provider is running the calls.
create or replace view v_provider_wait as
select nullif(batch, '') as batch, waiting_for, sum(n_jobs)::bigint as n_jobs,
	sum(n_provider_batches)::bigint as n_provider_batches, min(since) as since,
	max(detail) filter (where waiting_for = 'error') as detail
from (select batch, n_rows - greatest(n_stored, needs_probe::int) as n_jobs,
		1 as n_provider_batches, created_at as since, coalesce(error, outage) as detail,
		case when coalesce(error, outage) is not null then 'error'
			when state = 'running' then 'provider'
			when missing_since is not null then 'lookup' else 'gathering' end
			as waiting_for
	from provider_batch
	where state in ('gathered', 'creating', 'running') and n_stored < n_rows
	union all
	select g.batch, (select count(*) from batch_call c where c.provider_batch_no is null
			and c.batch = g.batch and c.model_key = g.model_key), 0, g.queued_at,
		coalesce(p.outage, l.rejection), case
			when l.is_queue_full then 'queue_full'
			when l.retry_at > now() or p.outage is not null then 'error'
			when batch_api_budget(g.batch, g.reserved) < g.reserved then 'budget'
			when batch_api_budget(null, g.reserved) < g.reserved then 'daily_cap'
			else 'gathering' end
	from waiting_call_groups() g, last_provider_batch(g.model_key) l,
		prior_provider_batch(g.batch, g.model_key) p) w
group by batch, waiting_for;

-- ---- privileges ----

grant execute on routine add_batch_calls, take_batch_call, end_batch_calls, provider_batch_is_due,
	claim_provider_batch, must_cancel, other_provider_batches, batch_requests, store_batch_rows,
	report_provider_batch, provider_batch_is_closing, count_blocked_batch_calls,
	batch_api_outages
	to draftmill_worker;
grant execute on routine waiting_call_groups, last_provider_batch, prior_provider_batch,
	batch_api_budget
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_provider_wait
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
