-- A mapping turns the events of a Kafka topic into jobs, and puts each day's jobs in a batch called
-- NAME-YYYY-MM-DD. If that batch is canceled or released, the day's later jobs go to a new batch,
-- NAME-YYYY-MM-DD.2, and so on. In the old batch, they would be canceled too, or released unseen.

-- Chooses today's batch for the next job that a mapping creates from a Kafka event. Returns:
--   name     The batch's name.
--   budget   Its initial budget in micro-USD. The day's first batch gets @day_budget, and each
--            later batch gets the unspent budget of the one before.
--   is_held  True if @holds is true, or if any of the mapping's batches was put on hold today.
create or replace function daily_batch(mapping text, day_budget bigint, holds boolean,
	out name text, out budget bigint, out is_held boolean)
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	today constant date := local_day();
	first_name constant text := mapping || to_char(today, '-YYYY-MM-DD');
	part int := 1;
	b batch;
begin
	name := first_name;
	budget := day_budget;
	is_held := holds;
	loop
		select * into b from batch where batch = name;
		is_held := is_held or b.hold is not null;
		exit when (b.state = 'canceled' or b.hold = 'released') is not true;
		budget := coalesce(b.budget, budget);
		budget := budget - least(budget, (other_grants(name, today, 0, 0)).committed);
		part := part + 1;
		name := first_name || '.' || part;
	end loop;
end $$;

-- Returns today's batch for a mapping (see daily_batch()), and sets up the batch's budget and hold
-- if needed. `name` is null if that setup is blocked by another transaction's lock on the batch.
create or replace function open_daily_batch(mapping text, day_budget bigint, holds boolean,
	out name text, out is_held boolean)
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	daily record := daily_batch(mapping, day_budget, holds);
	b batch;
begin
	select * into b from batch where batch = daily.name;
	if (daily.budget is not null and b.budget is null)
		or (daily.is_held and b.hold is null) then
		-- Workers queue on lock_budgets() first, so try_lock_batch() can fail only if a
		-- person's command has locked the batch.
		perform lock_budgets();
		daily := daily_batch(mapping, day_budget, holds);
		b := try_lock_batch(daily.name);
		if b.batch is null then
			return;
		end if;
		b.budget := coalesce(b.budget, daily.budget);
		b.hold := coalesce(b.hold, case when daily.is_held then 'held' end);
		perform store_batch(b, 'draftmill');
	end if;
	name := daily.name;
	is_held := daily.is_held;
end $$;

-- ---- privileges ----

grant execute on routine daily_batch, open_daily_batch to draftmill_worker;
