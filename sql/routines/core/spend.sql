-- What each batch and each day has spent and reserved. budgets.sql keeps that within the caps.

-- Returns the date of @at in the configured time_zone. The daily spending cap uses these days.
create or replace function local_day(at timestamptz default clock_timestamp()) returns date
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	zone day_zone;
begin
	select * into zone from day_zone;
	return greatest((at at time zone coalesce(zone.name, 'UTC'))::date, zone.first_day);
end $$;

-- Stores a worker's time_zone setting at startup, so that all workers and commands agree on today's
-- date. Returns false if PostgreSQL does not know the zone. Changing the zone never moves the date
-- backward, so nobody can keep resetting the daily spending cap by switching back and forth. But
-- the first worker of an unused database may start in a zone whose date is behind that of UTC.
create or replace function set_time_zone(new_name text) returns boolean
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	is_used constant boolean := exists (select from worker) or exists (select from submission);
begin
	perform now() at time zone new_name;
	update day_zone set name = new_name, first_day = case when is_used then local_day() end
	where name <> new_name;
	return true;
exception when invalid_parameter_value then
	return false;
end $$;

-- One row for each grant: money that is set aside for a worker or for a provider batch. A grant
-- comes from the budget of the batch named in `batch`, or from the daily cap if that is null. A
-- provider batch has one grant of each kind, marked `is_durable`. When a worker dies, its
-- unfinished calls count as spent, and the rest of its grant is freed.
create or replace view v_budget_grant as
select worker_id, grant_no, batch, day, spent_earlier,
	case when is_alive then spent else spent + reserved end as spent,
	case when is_alive then reserved else 0 end as reserved,
	case when is_alive then granted else spent + reserved end as granted,
	false as is_durable
from (select *, worker_id in (select worker_id from worker_lease) as is_alive from budget_grant) s
union all
select 0, -provider_batch_no, batch, day, 0, spent, reserved, spent + reserved, true
from provider_batch where batch <> ''
union all
select 0, -provider_batch_no, null, day, 0, spent, reserved, spent + reserved, true
from provider_batch where day >= (select local_day(now()));

-- The dollars of each batch's budget that are spent, and that are reserved for open calls.
create or replace view v_spend as
select batch, trim_scale(sum(spent) / 1e6) as spent_usd,
	trim_scale(sum(reserved) / 1e6) as reserved_usd
from v_budget_grant where batch is not null group by batch;

-- Refuses to give batch @name a budget, in micro-USD, that it has already exceeded. The budget that
-- it has can always be set again.
create or replace function require_valid_budget(name text, new_budget bigint) returns void
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	spent constant numeric := (select spent_usd from v_spend where batch = name);
begin
	if new_budget < 0 then
		raise exception 'the budget of a batch cannot be negative';
	elsif new_budget < spent * 1e6
		and new_budget is distinct from (select budget from batch where batch = name)
	then
		raise exception 'the batch has already spent more than that; give it at least '
			'$%, or pause it', to_char(ceil(spent * 100) / 100, 'FM999,999,999,990.00')
			using constraint = 'budget_below_spent';
	end if;
end $$;

-- ---- privileges ----

grant execute on routine set_time_zone to draftmill_worker;
grant execute on routine require_valid_budget to draftmill_worker, draftmill_operator;
grant execute on routine local_day
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_budget_grant to draftmill_reader;
grant select on v_spend
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
