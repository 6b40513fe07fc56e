-- The planner's estimates for the views grow with the number of monthly partitions, until it spends
-- seconds on compiling (JIT) a query for a few rows. So turn that off for the logins that read the
-- views, unless a DBA has chosen otherwise. This needs a privilege that the user may lack.
reset role;
do $$
declare
	login text;
begin
	for login in
		select rolname from pg_roles
		where rolname in ('draftmill_worker', 'draftmill_operator', 'draftmill_reader')
			and not exists (
				select from pg_db_role_setting, unnest(setconfig) as setting
				where setrole = pg_roles.oid and setting like 'jit=%'
					and setdatabase in (0, (select oid from pg_database
						where datname = current_database())))
	loop
		execute format('alter role %I in database %I set jit = off',
			login, current_database());
	end loop;
exception when insufficient_privilege then
	null;
end $$;
set local role draftmill_owner;
