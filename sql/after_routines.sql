-- `draftmill migrate` runs this file after it has applied any routine file.

-- A migration cannot drop these, because the routines of 0.4.0 and earlier depend on them.
drop function if exists is_output_blocked, lane_of(bigint), lane_start(text, bigint, int), tier_of,
	waiting_groups;

-- The first migration calls repairs "refinement", and a released migration cannot change.
update quality_alert_rule set meaning = 'Repairs are not fixing failed checks.'
where meaning = 'Refinement is not fixing failed checks.';

-- PUBLIC may execute a new function, and `create or replace` keeps old grants. So this revokes
-- everything from draftmill's roles, and `migrate` then repeats the grants of all routine files.
-- Grants to other roles, and objects of other owners, are left alone.
do $$
declare
	object text;
begin
	for object in
		select 'routine ' || oid::regprocedure from pg_proc
		where pronamespace in ('draftmill'::regnamespace,
				'draftmill_reviewer'::regnamespace)
			and proowner = 'draftmill_owner'::regrole
		union all
		select 'table ' || oid::regclass from pg_class
		where relnamespace in ('draftmill'::regnamespace,
				'draftmill_reviewer'::regnamespace)
			and relkind = 'v' and relowner = 'draftmill_owner'::regrole
	loop
		execute format('revoke all on %s from public, draftmill_worker, '
			'draftmill_operator, draftmill_reader, draftmill_reviewer, '
			'draftmill_privacy%s', object, ', ' || to_regrole('draftmill_sender'));
	end loop;
end $$;

-- Restore the default planner settings, which `create or replace` has removed from each function.
select complete_plan_settings();

-- Turn off statistics on personal columns, and create the monthly partitions, in case a migration
-- has added a table. Migrations cannot do this themselves, because they may not call routines.
do $$
begin
	perform disable_statistics(oid) from pg_class
		where relnamespace = 'draftmill'::regnamespace and relkind in ('r', 'p')
			and relowner = 'draftmill_owner'::regrole;
	perform ensure_partitions();
end $$;

-- Add a comment to every column that holds a draft number, because people see that number plus 1.
do $$
declare
	name text;
begin
	for name in select format('%s.%I', attrelid::regclass, attname)
		from pg_attribute join pg_class c on c.oid = attrelid
		where relowner = 'draftmill_owner'::regrole and relkind in ('r', 'p', 'v')
			and relnamespace in ('draftmill'::regnamespace,
				'draftmill_reviewer'::regnamespace)
			and not relispartition and col_description(attrelid, attnum) is null
			and attname ~ '(draft|^earlier|^later|^first|^second)_no$'
	loop
		execute format('comment on column %s is %L', name,
			'Counts drafts from 0. `draftmill show` and the web UI count from 1.');
	end loop;
end $$;

-- Record which server a new database is on, so that even a failover right afterward is detected.
select check_epoch(null, null) from epoch where seen_at is null;
