-- Finds the ids that a spreadsheet may have spelled differently, such as 00042 and 42, 77 and 77.0,
-- or INV-1 and inv-1. Two such ids are *look-alikes* if they have the same source and recipient.
-- Stored ids are never normalized, because those of different people may differ in just that way.

-- Returns what two ids must share to be look-alikes. Salesforce's ids of 15 letters and digits
-- differ by their case alone, so such a part of an id keeps its lowercase letters.
create or replace function look_alike_form(id text) returns text language sql immutable
return id_likeness(id) || coalesce(' ' || substring(id collate "C"
	from '(?:^|:)((?=[A-Z0-9]*[a-z])[A-Za-z0-9]{15})(?:$|:)'), '');

-- Returns the address_key() of each recipient and of the data subject of these ids' jobs.
create or replace function people_of(identities uuid[]) returns table (first_key uuid, person text)
language plpgsql stable security definer set search_path = draftmill, pg_temp
set enable_nestloop = off as $$
#variable_conflict use_column
declare
	jobs bigint[];
	owners uuid[];
begin
	select array_agg(job_no), array_agg(identity) into jobs, owners
	from unnest(identities) as identity
	cross join lateral (select max(job_no) as job_no from jobs_of_id(identity)) newest
	where job_no is not null;

	return query
	select identity, address_key(address)
	from (
		select * from recipients_of(jobs)
		union
		select job_no, data_subject from job_key
		where job_no = any(jobs) and data_subject is not null
	) named
	join unnest(jobs, owners) as own (job_no, identity) using (job_no)
	union
	select first_key, string_to_table(recipients, E'\n') from expected_job
	where key = any(identities) or (first_key = any(identities) and revision > 0);
end $$;

-- Of the candidates that look_alikes() has found, keeps those with the same person and a live job.
create or replace function shared_look_alikes(places bigint[], spellings text[], keys uuid[],
	people text[])
returns table (n bigint, other_id text, other_key uuid, revision bigint)
language sql stable set search_path = draftmill, pg_temp set enable_nestloop = off as $$
	select distinct on (n) n, spelling, first_key, revision
	from unnest(places, spellings, keys) as candidate (n, spelling, first_key)
	join people_of(keys) using (first_key)
	join revisions_of(array(select distinct unnest(keys)), true) using (first_key)
	where state is not null
		and person = any(string_to_array(address_keys(people[n]), E'\n'))
	order by n, revision desc, spelling
$$;

-- For each of @ids, finds a look-alike whose job is neither canceled nor replaced. @people has each
-- row's addresses, one per line, or else its data subject. `n` is the position of the row,
-- and `revision` is that of the look-alike's job.
create or replace function look_alikes(sources text[], ids text[], people text[])
returns table (n bigint, other_id text, other_key uuid, revision bigint)
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
declare
	places bigint[];
	spellings text[];
	keys uuid[];
begin
	select array_agg(n), array_agg(other.id), array_agg(delivery_key(own.source, other.id, 0))
	into places, spellings, keys
	from unnest(sources, ids) with ordinality as own (source, id, n)
	cross join lateral (select id_likeness(own.id) collate "C" as likeness offset 0) form
	cross join lateral (
		select id from job
		where id_likeness(id) collate "C" = likeness and source = own.source
			and baseline_no is null
		union
		select id from expected_job
		where id_likeness(id) collate "C" = likeness and source = own.source
	) other
	where other.id <> own.id and look_alike_form(other.id) = look_alike_form(own.id);

	return query
	select * from shared_look_alikes(places, spellings, keys, people) where keys is not null;
end $$;

-- ---- privileges ----

grant execute on routine address_key, address_keys, subject_hash, fold_case, people_of, look_alikes,
	look_alike_form to draftmill_worker, draftmill_operator;
