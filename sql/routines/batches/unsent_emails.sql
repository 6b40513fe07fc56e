-- An email is pending until a relay has it, so a newer row can stop or replace it, as row_rules.sql
-- decides. These functions find a stopped email, and choose the batch for its replacement.

-- Returns the job of the id's last email, if a row or a doubt has stopped that before any relay got
-- it. The user's system may have marked the row at the release, but nobody has received anything.
create or replace function last_stopped_email(identity uuid) returns bigint
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return (
		select job_no from (
			select email.* from relevant_jobs(identity) stored
			cross join lateral (
				select * from email where job_no = stored.job_no offset 0
			) email
			order by revision desc, round desc limit 1
		) last
		where state = 'canceled'
			and (reason in ('superseded', stopped_for) or is_doubt(reason))
			and not was_unknown(job_no));
end $$;

-- Whether a row's new job replaces an unsent email, or brings back one that a row has stopped.
create or replace function takes_place_of_email(action text, email_state text, job_batch text)
returns boolean language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return case action
		when 'write' then email_state in ('canceled', 'refused')
			and (select state from batch where batch = job_batch)
				is distinct from 'canceled'
		else action = 'replace' end;
end $$;

-- Returns the first of the batches for corrections of batch @name that can take held jobs.
create or replace function corrections_batch(name text) returns text
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	candidate text;
	n int := 0;
begin
	loop
		n := n + 1;
		candidate := corrected_batch(name) || '-corrections'
			|| case when n > 1 then '-' || n else '' end;
		continue when (select state from batch where batch = candidate) = 'canceled';
		exit when coalesce(hold_of(candidate) = 'held',
			not exists (select from job where batch = candidate));
	end loop;
	return candidate;
end $$;

-- Chooses the batch for a job that takes the place of the email of job @number, which is in batch
-- @previous. If that job was held, so is this one, unless nothing has changed. It never refuses
-- a row, because the wrong email would then leave.
create or replace function place_email_replacement(input input_row, number bigint, previous text,
	is_changed boolean, out home text, out is_held boolean)
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	old constant batch := (select b from batch b where batch = previous);
	new constant batch := (select b from batch b where batch = input.batch);
	leaves_budget constant boolean :=
		old.budget is not null and new.budget is null and not input.has_budget;
	is_asked_to_hold constant boolean := input.is_held or hold_of(input.batch) = 'held';
begin
	is_held := is_asked_to_hold is true
		or (is_changed and (select held from job where job_no = number)) is true;
	if not is_held or previous is null then
		home := revision_batch(input.batch, previous, leaves_hold => false,
			leaves_budget => leaves_budget and not is_held,
			leaves_pause => old.state = 'paused' and not is_held);
	elsif is_asked_to_hold and new.hold is distinct from 'released' and not leaves_budget then
		home := input.batch;
	else
		home := corrections_batch(previous);
	end if;
end $$;

-- Puts batch @name on hold for the replacements of emails of batch @previous. If it has no budget,
-- it gets what is left of that batch's.
create or replace function open_corrections(name text, previous text) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	spent constant bigint := (select spent_usd * 1e6 from v_spend where batch = previous);
begin
	perform hold_batch(name, 'draftmill');
	perform change_batch(name, null, greatest(budget - coalesce(spent, 0), 0,
		(select (spent_usd * 1e6)::bigint from v_spend where batch = name)), 'draftmill')
	from batch
	where batch = previous and budget is not null
		and (select budget from batch where batch = name) is null;
end $$;

-- Returns the batches in which the user's system has probably just noted the release: at least 90 %
-- of their standard texts, and more than one, are among the jobs @flipped, whose rows no longer
-- meet `when`. The rows of the jobs @known were tested for that. Those of @unknown were dropped,
-- and are not counted. Any other job counts as unchanged, unless the input @is_complete.
create or replace function marked_batches(flipped bigint[], known bigint[], unknown bigint[],
	is_complete boolean) returns setof text
language plpgsql stable security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
begin
	return query
	select batch from email e
	where batch = any(array(select distinct batch from email
			where job_no = any(flipped) and batch <> ''))
		and state <> 'canceled'
		and case when is_complete then job_no = any(known) else job_no <> all(unknown) end
		and (select standard from job where job_no = e.job_no) = 'used'
	group by batch
	having count(*) filter (where job_no = any(flipped)) >= greatest(2, 0.9 * count(*));
end $$;

-- Whether the relay has refused for good the address of job @number's email, and @recipients are
-- still the same. A row may have stopped that email since.
create or replace function has_refused_address(number bigint, recipients text) returns boolean
language plpgsql stable strict set search_path = draftmill, pg_temp as $$
begin
	if (select reason = 'refused' and refused is not null from email_event
		where job_no = number and state <> 'canceled' order by n desc limit 1) is not true
	then
		return false;
	end if;
	return array(select address_key(line) from string_to_table(recipients, E'\n') as line)
		<@ array(select address_key(address) from recipients_of(array[number]));
end $$;

-- ---- privileges ----

grant execute on routine marked_batches to draftmill_worker, draftmill_operator;
