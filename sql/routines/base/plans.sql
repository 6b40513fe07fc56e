-- Makes the plans of a function independent of its caller.
--
-- A function inherits every planner setting that it does not set, from its session or from the
-- function that calls it. It could therefore be fast in psql, and read whole tables in a worker. So
-- `migrate` completes each function's settings with the defaults below. sql/README.md explains when
-- a function should differ from them.

-- The defaults suit a function that finds its rows by their keys. It is planned once in a session,
-- and uses the indexes even if the tables were empty at that time.
create or replace function default_plan_settings() returns table (name text, value text)
language sql immutable as $$
	values ('plan_cache_mode', 'force_generic_plan'), ('jit', 'off'),
		('enable_seqscan', 'off'), ('enable_mergejoin', 'off'),
		('enable_nestloop', 'on'), ('enable_hashjoin', 'on'),
		('enable_bitmapscan', 'on'), ('enable_sort', 'on')
$$;

-- Adds the default planner settings to every function that does not set them itself. It skips
-- procedures (which could no longer commit), immutable functions, and SQL functions without a `set`
-- clause (which would no longer be inlined). scripts/checks/sql makes sure that no skipped routine
-- runs a query of its own on a table.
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
