-- The batches of mapped topics. A mapping's events of one day form the batch NAME-YYYY-MM-DD. Once
-- that batch is canceled, or its hold is released, the day continues in NAME-YYYY-MM-DD.2 and so
-- on. Otherwise the later events would be canceled too, or released without anyone seeing them.

-- The batch that a mapping's next job joins, and the budget in micro-USD that it starts with: the
-- mapping's for the first batch of a day, and for a later one what the one before it has left.
create or replace function daily_batch(mapping text, day_budget bigint, holds boolean,
	out name text, out budget bigint)
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	today constant date := local_day();
	first_name constant text := mapping || to_char(today, '-YYYY-MM-DD');
	part int := 1;
	b batch;
begin
	name := first_name;
	budget := day_budget;
	loop
		select * into b from batch where batch = name;
		exit when (b.state = 'canceled' or (holds and b.hold = 'released')) is not true;
		budget := coalesce(b.budget, budget);
		budget := budget - least(budget, (other_grants(name, today, 0, 0)).committed);
		part := part + 1;
		name := first_name || '.' || part;
	end loop;
end $$;

-- Returns the name of that batch, after giving it the budget and the hold that it lacks. What an
-- operator has set stays. Returns null if it lacks one and a person's transaction has locked it.
create or replace function open_daily_batch(mapping text, day_budget bigint, holds boolean)
returns text language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	daily record := daily_batch(mapping, day_budget, holds);
	b batch;
begin
	select * into b from batch where batch = daily.name;
	if (daily.budget is null or b.budget is not null) and (not holds or b.hold is not null) then
		return daily.name;
	end if;
	-- Workers that race for a new batch wait here, so that only a person makes one give up.
	perform lock_budgets();
	daily := daily_batch(mapping, day_budget, holds);
	b := try_lock_batch(daily.name);
	if b.batch is not null then
		b.budget := coalesce(b.budget, daily.budget);
		b.hold := coalesce(b.hold, case when holds then 'held' end);
		perform store_batch(b, 'draftmill');
	end if;
	return b.batch;
end $$;

-- ---- privileges ----

grant execute on routine daily_batch, open_daily_batch to draftmill_worker;
