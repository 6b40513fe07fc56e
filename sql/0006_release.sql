-- When a text may be sent. Each such text has one row in the table `release`, with one time.
-- An export reads a window [since, until) of these times. texts_horizon() says up to which time no
-- row can appear any more, so two windows that meet share no text and miss none.
set role draftmill_owner;
set search_path = draftmill;

-- The latest horizon, in milliseconds of Unix time. It is a sequence because all sessions see a
-- sequence's new value at once.
create sequence release_horizon;

-- Now, or the latest horizon if the server's clock has been set back behind that.
create function release_time() returns timestamptz language plpgsql as $$
begin
	return greatest(date_trunc('milliseconds', clock_timestamp()),
		(select to_timestamp(last_value / 1000.0) from draftmill.release_horizon));
end $$;

-- Releases the texts of these jobs. The insert locks the table before it reads the time, and holds
-- the lock until the commit.
create function release_text(variadic jobs bigint[]) returns void language plpgsql as $$
begin
	insert into draftmill.release select unnest(jobs), (select draftmill.release_time());
end $$;

create function release_passed() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	perform release_text(variadic array(
		select job_no from ended where outcome in ('passed', 'direct')));
	return null;
end $$;
create trigger release_passed after insert on outcome referencing new table as ended
	for each statement execute function release_passed();

-- Returns a time. Every text that will ever have an earlier ready_at is committed by now. Read the
-- texts in a later transaction.
create function texts_horizon() returns timestamptz
language plpgsql security definer set search_path = draftmill, pg_temp set lock_timeout = '3s' as $$
declare
	horizon timestamptz;
begin
	lock table only release in share row exclusive mode; -- waits for the commits under way
	horizon := release_time();
	perform setval('release_horizon', (extract(epoch from horizon) * 1000)::bigint);
	-- Rolling back frees the lock at once. So a caller's open transaction stops no worker.
	raise sqlstate 'DM000';
exception when sqlstate 'DM000' then
	return horizon;
when lock_not_available then
	raise exception 'a commit with new texts has been open for seconds; run this again';
when read_only_sql_transaction then
	raise exception 'a read-only session may miss texts; connect to the primary server';
end $$;

revoke all on function release_time, release_text, release_passed, texts_horizon from public;
grant execute on function texts_horizon to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on release
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;

reset search_path;
reset role;
