-- The planner overestimates joins of partitioned tables so much that it spends seconds on compiling
-- (JIT) a view's query for a few rows. So turn that off, unless a DBA has chosen otherwise. Each
-- statement is optional, because it needs a privilege that the user may lack.
reset role;
do $$
declare
	statement text;
begin
	for statement in
		with chosen as (
			select setrole from pg_db_role_setting, unnest(setconfig) as setting
			where setting like 'jit=%' and setdatabase in (0, (
				select oid from pg_database where datname = current_database())))
		select format('alter role %I in database %I set jit = off',
			rolname, current_database())
		from pg_roles
		where rolname in ('draftmill_worker', 'draftmill_operator', 'draftmill_reader')
			and oid not in (table chosen)
		union all
		-- For all other logins, unless another application has tables in this database.
		select format('alter database %I set jit = off', current_database())
		where not exists (table chosen) and not exists (
			select from pg_stat_user_tables where schemaname <> 'draftmill')
	loop
		begin
			execute statement;
		exception when insufficient_privilege then
			null;
		end;
	end loop;
end $$;
set local role draftmill_owner;
