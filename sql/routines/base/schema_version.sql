-- Keeps the workers and senders of other releases out, and also the commands that create jobs,
-- because some of their rules are in C. See also sql/before_changes.sql.

-- A number that grows with each migration, and with each release that changes a routine file.
-- src/io/db/schema.c computes the program's own in the same way.
create or replace function schema_version() returns int
language sql stable set search_path = draftmill, pg_temp set enable_seqscan = on as $$
	select 1000 * (select max(version) from migration) + (select max(version) from routine_file)
$$;

-- Raises DM001 unless a program was built for this schema. That code makes a worker of any release
-- log the message and exit, whereas it would retry after other errors. Releases up to 0.6.6 do not
-- say what they were @built_for.
create or replace function require_schema(built_for int) returns void
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	if built_for > schema_version() then
		raise sqlstate 'DM001' using message = 'the database has the schema of an older '
			'version of draftmill; run `draftmill migrate`';
	elsif built_for is distinct from schema_version() then
		raise sqlstate 'DM001' using message = 'a newer version of draftmill has migrated '
			'this database; use the newer version';
	end if;
end $$;

-- This is a trigger, so that it also stops a statement that began before `migrate` committed, and
-- has waited for its lock.
create or replace function on_registration() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	perform require_schema(new.schema_version);
	return new;
end $$;
