-- The daily batches of mappings, which turn the events of a Kafka topic into jobs. One day's jobs
-- form the batch NAME-YYYY-MM-DD. Once that batch is canceled, or its hold is released, the day
-- continues in NAME-YYYY-MM-DD.2 and so on. Otherwise later jobs would be canceled too, or released
-- without anyone seeing them.

-- Returns the batch for a mapping's next job, and its initial budget in micro-USD. A day's first
-- batch gets @day_budget, and a later one gets what its predecessor has left. `is_held` is true if
-- the mapping @holds its outputs, or if any of the day's batches was put on hold.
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

-- Returns the batch for a mapping's next job, and sets its budget and hold unless they are already
-- set. `name` is null if the batch needs that update but a person's transaction has locked it.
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
		-- Serialize workers, so that only a person's lock makes try_lock_batch() fail.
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
