-- Makes the plans of a function independent of its caller.
--
-- A function inherits every planner setting that it does not set, from its session or from the
-- function that calls it. It could therefore be fast in psql, and read whole tables in a worker. So
-- `migrate` completes each function's settings with the defaults below. sql/README.md explains when
-- a function should differ from them.

-- The default planner settings of our functions, chosen for index lookups. Each query is planned
-- once per session, and uses indexes even if the tables were empty at that time.
create or replace function default_plan_settings() returns table (name text, value text)
language sql immutable as $$
	values ('plan_cache_mode', 'force_generic_plan'), ('jit', 'off'),
		('enable_seqscan', 'off'), ('enable_mergejoin', 'off'),
		('enable_nestloop', 'on'), ('enable_hashjoin', 'on'),
		('enable_bitmapscan', 'on'), ('enable_sort', 'on')
$$;

-- Attaches each default planner setting to every function that has no value of its own, except:
--   * procedures, because a `set` clause would keep them from committing
--   * SQL functions without a `set` clause, because adding one would prevent inlining
--   * immutable functions
-- scripts/checks/sql verifies that these exceptions either are inlined or read no table.
create or replace function complete_plan_settings() returns void language plpgsql as $$
declare
	command text;
begin
	for command in
		select format('alter function %s %s', p.oid::regprocedure,
			string_agg(format('set %s = %s', d.name, d.value), ' ' order by d.name))
		from pg_proc p join pg_language l on l.oid = prolang,
			draftmill.default_plan_settings() d
		where pronamespace in ('draftmill'::regnamespace,
				'draftmill_reviewer'::regnamespace)
			and proowner = 'draftmill_owner'::regrole and prokind = 'f'
			and provolatile <> 'i' and (lanname = 'plpgsql' or proconfig is not null)
			and d.name not in (select split_part(unnest(proconfig), '=', 1))
		group by p.oid
	loop
		execute command;
	end loop;
end $$;
