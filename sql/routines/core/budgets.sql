-- Enforces the two spending caps that all workers share: a batch's budget and the daily cap. A
-- grant is a part of a cap that one worker may spend without taking a lock. Workers acquire grants
-- one at a time, and the grants never add up to more than the cap. Amounts are in micro-USD.

-- The lowest spend.daily_cap_usd among the workers that have not ended, or null if none sets it.
create or replace function daily_cap() returns bigint language plpgsql stable as $$
begin
	return (select min(l.daily_cap) from draftmill.worker_lease l
		where lease_until > '-infinity');
end $$;

-- Returns how much of a spending cap is taken by all grants other than the caller's own. The cap is
-- the budget of @of_batch, or today's daily cap if @of_batch is null.
--   spent      Already spent.
--   reserved   Reserved for unfinished calls. A call that spans midnight counts on both days.
--   committed  The total size of the grants, which is the most that their holders can spend.
--   durable    The part of `reserved` that belongs to provider batches.
create or replace function other_grants(of_batch text, today date, except_worker bigint,
	except_grant bigint, out spent numeric, out reserved numeric, out committed numeric,
	out durable numeric)
language plpgsql stable as $$
begin
	select coalesce(sum(s.spent - earlier), 0), coalesce(sum(s.reserved), 0),
		coalesce(sum(s.granted - earlier), 0),
		coalesce(sum(s.reserved) filter (where s.is_durable), 0)
		into spent, reserved, committed, durable
	from (select v.*, 0 as earlier from draftmill.v_budget_grant v where v.batch = of_batch
		union all
		select v.*, case when v.day < today then v.spent else v.spent_earlier end
		from draftmill.v_budget_grant v
		where of_batch is null and v.batch is null and v.day >= today - 1) s
	where (s.worker_id, s.grant_no) <> (except_worker, except_grant);
end $$;

-- Takes the global lock that serializes changes to budget grants. A worker may keep the lock for
-- the rest of its transaction. Any other caller must release it at once, as confirm_charge() does.
create or replace function lock_budgets() returns void language plpgsql as $$
begin
	perform from draftmill.budget_lock for update;
	if not found then
		raise exception 'the table budget_lock has lost its row'
			using hint = 'insert into draftmill.budget_lock default values';
	end if;
end $$;

-- Merges a batch's budget grants that have been idle for over a day into one row, so that summing
-- the grants stays fast. This is safe because a worker never reuses a grant that was idle for 30
-- seconds. The merged row gets a negative worker_id, so that no worker can overwrite it.
create or replace function merge_old_grants(of_batch text, today date) returns void
language sql set search_path = draftmill, pg_temp as $$
	with merged as (
		delete from budget_grant where ctid = any(array(select ctid from budget_grant
			where batch = of_batch and day < today - 1 for update skip locked))
		returning *, spent + reserved as charged)
	insert into budget_grant (worker_id, grant_no, commit_no, batch, day, spent, reserved,
		granted)
	select -abs(worker_id), grant_no, 0, batch, max(day) over (), sum(charged) over (), 0,
		sum(charged) over ()
	from merged order by worker_id limit 1
$$;

-- Records a worker's spending, and resizes its grant (its share of a spending cap) if needed. The
-- cap is the budget of batch @name, or the daily cap if @name is null. A worker calls this last in
-- its transaction. Retries are safe, because the amounts are running totals. `struct grant_row` in
-- include/io/db/trail.h describes the arguments and results.
create or replace function acquire_budget_grant(worker bigint, number bigint, commit_no bigint,
	name text, spent bigint, reserved bigint, sent bigint, refused bigint, must_resize boolean,
	prefetches boolean, out granted bigint, out was_resized boolean, out cap bigint,
	out ceiling bigint, out unspent bigint, out is_canceled boolean)
language plpgsql security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_variable
declare
	needed constant bigint := spent + reserved;
	today date := local_day();
	state text;
	own budget_grant;
	others record;
	allowance bigint;
	prefetch bigint := 0;
begin
	if name is null then
		cap := daily_cap();
	else
		select b.budget, b.state into cap, state from batch b where b.batch = name;
	end if;
	is_canceled := state is not distinct from 'canceled';
	if cap is null then
		granted := needed;
		was_resized := true;
	else
		select * into own from budget_grant
		where worker_id = worker and grant_no = number for update;
		granted := own.granted;
		was_resized := not found or must_resize or needed > granted or own.day < today;
	end if;

	if cap is not null and was_resized then
		perform lock_budgets();
		today := local_day(); -- midnight may have passed while waiting for the lock
		if own.day is null and name is not null then
			perform merge_old_grants(name, today);
		end if;
		others := other_grants(name, today, worker, number);

		-- @spent includes earlier days, which do not count against today's cap.
		allowance := cap + case
			when name is not null or own.day is null then 0
			when own.day < today then own.spent
			else own.spent_earlier
		end;
		-- Provider batches hold their reservations for hours, so treat those as spent.
		unspent := greatest(allowance - others.spent - others.durable - spent, 0);
		ceiling := greatest(allowance - others.committed, 0);

		-- Add headroom for the next calls, but leave most of the cap to other workers.
		if prefetches then
			prefetch := least(reserved, greatest(ceiling - needed, 0) / 4);
		end if;
		granted := least(ceiling, needed + prefetch);
		-- Cover the calls in flight, even if the cap was lowered.
		granted := greatest(granted, spent + sent);

		-- Pause the batch if no call is in progress and its budget cannot pay for any
		-- waiting call. If the batch is locked, leave that to a later transaction.
		if state = 'running' and refused > unspent and reserved + others.reserved = 0 then
			if (try_lock_batch(name)).budget = cap then
				perform pause_batch(name, 'budget');
			end if;
		end if;
	end if;

	insert into budget_grant as prior
		(worker_id, grant_no, commit_no, batch, day, spent, reserved, granted)
	values (worker, number, commit_no, name, today, spent,
		least(needed, granted) - spent, granted)
	on conflict on constraint budget_grant_pkey do update set
		commit_no = excluded.commit_no,
		spent_earlier = case when prior.day < today then prior.spent
			else prior.spent_earlier end,
		day = greatest(prior.day, today),
		spent = excluded.spent,
		reserved = excluded.reserved,
		granted = excluded.granted
	where prior.commit_no < excluded.commit_no; -- a lost connection may deliver an old commit
end $$;

-- Whether another @micro_usd can be spent on @on_day without exceeding the daily cap. If the caller
-- has a daily cap in its own settings (@own_cap), that cap must be met as well as the workers' cap.
create or replace function fits_daily_cap(micro_usd bigint, on_day date, own_cap bigint)
returns boolean
language sql set search_path = draftmill, pg_temp as $$
	select ((other_grants(null, on_day, 0, 0)).committed + micro_usd
		> least(daily_cap(), own_cap)) is not true
$$;

-- Charges a model call to the daily cap in advance, for CLI commands that call a model themselves.
-- Returns false, and charges nothing, if the cap would be exceeded. A negative amount is a refund.
--
-- This does not take the budget lock, because a stalled command would then block all workers. A
-- worker could thus reserve the same money, so the caller must commit and then check with
-- confirm_charge() before it calls the model.
create or replace function charge_day(micro_usd bigint, on_day date default local_day(),
	own_cap bigint default null) returns boolean
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	if micro_usd > 0 and not fits_daily_cap(micro_usd, on_day, own_cap) then
		return false;
	end if;
	perform limit_idle_time();
	insert into budget_grant as s (worker_id, grant_no, commit_no, day, spent, reserved,
		granted)
	values (0, ((on_day - date '1970-01-01')::bigint << 32) | pg_backend_pid(), 0, on_day,
		micro_usd, 0, micro_usd)
	on conflict on constraint budget_grant_pkey do update
		set spent = s.spent + micro_usd, granted = s.granted + micro_usd;
	return true;
end $$;

-- Whether spending is still within the daily cap, after the caller has committed charge_day(). A
-- worker may be reserving the same money concurrently, so this first waits for that worker by
-- briefly taking the budget lock.
create or replace function confirm_charge(on_day date, own_cap bigint) returns boolean
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	perform require_read_committed();
	perform lock_budgets();
	raise sqlstate 'DM000'; -- rolls back, which releases the lock
exception when sqlstate 'DM000' then
	return fits_daily_cap(0, on_day, own_cap);
end $$;

-- How much of today's cap all workers and commands have used.
create or replace view v_spend_today as
select (select trim_scale(min(daily_cap) / 1e6) from worker_lease
		where lease_until > '-infinity') as daily_cap_usd,
	trim_scale(coalesce(sum(spent - spent_earlier) filter (where day >= today), 0) / 1e6)
		as spent_usd,
	trim_scale(coalesce(sum(reserved), 0) / 1e6) as reserved_usd
from v_budget_grant, local_day(now()) as today
where batch is null and day >= today - 1;

-- ---- privileges ----

grant execute on routine acquire_budget_grant to draftmill_worker;
grant select on v_spend_today to draftmill_worker, draftmill_operator, draftmill_reader;
