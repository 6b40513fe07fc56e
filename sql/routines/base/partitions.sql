-- Creates the monthly partitions of the audit trail, and keeps personal data out of the planner's
-- statistics.

create or replace function personal_columns(of_table regclass)
returns setof name language sql stable as $$
	select attname from pg_attribute where attrelid = of_table and atttypid = any(array[
		'draftmill.personal_text', 'draftmill.personal_bytea',
		'draftmill.personal_uuid']::regtype[])
$$;

-- Turns off the planner's statistics for a table's personal columns, and for expression indexes on
-- them, because pg_stats would still show sample values after an erasure. The columns id, key and
-- first_key are treated the same way, because they may be hashes of personal data.
create or replace function disable_statistics(of_table regclass) returns void language plpgsql as $$
declare
	column_name name;
	index_name regclass;
begin
	for column_name in select attname from pg_attribute
		where attrelid = of_table and attstattarget is distinct from 0
			and (attname in (select draftmill.personal_columns(of_table))
				or attname in ('id', 'key', 'first_key'))
	loop
		execute format('alter table %s alter %I set statistics 0', of_table, column_name);
	end loop;
	for index_name in select indexrelid from pg_index
		where indrelid = of_table and indkey[0] = 0 and exists (
			select from (select draftmill.personal_columns(of_table)
				union select 'id') private (c)
			where pg_get_expr(indexprs, indrelid) ~ format('\m%s\M', c))
	loop
		execute format('alter index %s alter 1 set statistics 0', index_name);
	end loop;
end $$;

-- Creates the missing partitions for this month and the next @ahead months, and returns how many it
-- created. Workers have no other way to create tables. Each table is created first and attached
-- afterward, because `partition of` would wait for every open reader and block inserts meanwhile.
create or replace function ensure_partitions(ahead int default 2) returns int
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	month timestamp;
	parent text;
	child text;
	low bigint;
	high bigint;
	n_created int := 0;
begin
	if ahead not between 0 and 24 then
		raise exception 'ahead must be between 0 and 24, not %', ahead;
	end if;
	-- Let one caller in at a time. We avoid advisory locks, which any user could take and keep.
	lock table migration in share update exclusive mode;
	for i in 0..ahead loop
		month := date_trunc('month', now() at time zone 'UTC') + make_interval(months => i);
		low := job_no_at(month at time zone 'UTC');
		high := job_no_at((month + interval '1 month') at time zone 'UTC');
		for parent in
			select relname from pg_class
			where relnamespace = 'draftmill'::regnamespace and relkind = 'p' order by 1
		loop
			child := parent || to_char(month, '_YYYY_MM');
			continue when to_regclass('draftmill.' || child) is not null;
			execute format('create table %I (like %I including all, '
				'constraint %I check (job_no >= %s and job_no < %s))',
				child, parent, child || '_range', low, high);
			perform disable_statistics(child::regclass);
			execute format('alter table %I attach partition %I '
				'for values from (%s) to (%s)', parent, child, low, high);
			execute format('alter table %I drop constraint %I',
				child, child || '_range');
			n_created := n_created + 1;
		end loop;
	end loop;
	return n_created;
end $$;

-- ---- privileges ----

grant execute on routine ensure_partitions to draftmill_worker;
grant execute on routine personal_columns to draftmill_worker, draftmill_operator, draftmill_reader;
