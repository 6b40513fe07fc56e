-- Who gets the output of a job, and which jobs go to an address.

-- Returns the recipient addresses of @jobs. Erased jobs have none. The address is usually in
-- job.contacts, so few payloads need to be parsed. The result must agree with
-- addresses_of_job() in src/batch/control/addresses.c.
create or replace function recipients_of(jobs bigint[])
returns table (job_no bigint, address text)
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
declare
	first_no constant bigint := (select min(n) from unnest(jobs) n);
	last_no constant bigint := (select max(n) from unnest(jobs) n);
	word constant text := '[^\s\u0085\u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000'
		',;\uff0c\uff1b\u3001]+';
begin
	return query with own as materialized (
		select job_no, profile_sha, data_subject, contacts from job j
		where job_no = any(jobs) and job_no between first_no and last_no
			and not is_erased(salt) and not exists (
				select from erasure_request r where r.job_no = j.job_no offset 0)),
	-- Parse each profile's `send.to` setting. It is a literal address, a variable such as
	-- {{email}}, or a field of each item in a list variable, such as {{owners.email}}.
	rules as materialized (
		select profile_sha, target, d.*
		from (select distinct profile_sha from own) used join profile using (profile_sha)
		cross join btrim(send::json ->> 'to', '{ }') as target
		left join lateral (
			select lower(v ->> 'name') as variable, member,
				coalesce(v ->> 'default', (
					select m ->> 'default'
					from json_array_elements(v -> 'items') m
					where lower(m ->> 'name') = member limit 1)) as fallback,
				v ->> 'type' = 'email' and n = first_n as is_first_contact
			from (select *, min(n) over () as first_n
				from json_array_elements(body::json -> 'variables')
					with ordinality as declared (v, n)
				where strpos(v::text, '"type":"email"') > 0) with_address,
				lower(substr(target, length(v ->> 'name') + 2)) as member
			where starts_with(target || '.', (v ->> 'name') || '.')
			order by length(v ->> 'name') desc limit 1) d on send like '%"to":"{{%'),
	found as not materialized (
		select job_no, variable, member, fallback, case
			when target is null then data_subject
			when variable is null then target
			when is_first_contact or contacts not like '%@%@%'
				then split_part(contacts, E'\n', 2) end as address
		from own join rules using (profile_sha))
	select job_no, address from found where address like '%@%'
	union all
	select job_no, address from (select job_no, variable, member, fallback from found
			where address is null and variable is not null) f,
		lateral (select value from job j, json_each(variables_of(payload))
			where j.job_no = f.job_no and lower(key) = variable
			union all select to_json(fallback) limit 1) given,
		-- An address counts once, ignoring ASCII case. A cell without one is a null marker.
		lateral (select distinct on (upper(match[1] collate "C")) match[1] as address
			from json_array_elements(case json_typeof(value) when 'array' then value
					else json_build_array(value) end)
					with ordinality i (item, n),
				lateral (select case when json_typeof(item) = 'object' then (
						select e.value from json_each_text(item) e
						where lower(key) = member)
					else item #>> '{}' end as cell) c,
				regexp_matches(
					case when cell like '%@%' then cell else fallback end,
					word || '@' || word, 'g') with ordinality m (match, k)
			order by upper(match[1] collate "C"), n, k) listed;
end $$;

-- What is stored in place of an email address. It ignores case.
create or replace function address_key(address text) returns text language sql immutable
return subject_hash(case when octet_length(address) = length(address)
	then upper(address collate "C") else fold_case(address) end);

-- The address_key() of each line of @addresses, again one per line.
create or replace function address_keys(addresses text) returns text language sql immutable
return case when strpos(addresses, E'\n') = 0 then address_key(addresses) else (
	select string_agg(address_key(address), E'\n')
	from string_to_table(addresses, E'\n') as address) end;

-- Splits names into uppercase words for searching: `Ann-Marie Lee` gives {ANN,MARIE,LEE}. An email
-- address stays one word. Each Han character is a word, because Chinese and Japanese names often
-- have no spaces. Case is folded as in fold_case(). Keep this expression identical to that of the
-- index job_contact_words, or searches cannot use the index.
create or replace function contact_words(names text) returns text[] language sql immutable as $$
	select array_remove(string_to_array(regexp_replace(
		replace(normalize(upper(lower(normalize(names, nfkc) collate "und-x-icu"))),
			U&'\0130', 'I') collate "C",
		'([^\s@]+@\S+|[\u3400-\u9fff])|[-\s.,;:/&()"''`\u02bc\u2010-\u201f\u3001\u30fb]',
		' \1 ', 'g'), ' '), '')
$$;

-- Returns the stored jobs that may go to one of @addresses. recipients_of() knows for sure.
create or replace function jobs_naming_addresses(addresses text[]) returns setof bigint
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return query
	select job_no from unnest(addresses) as address
	cross join lateral (
		select job_no from job
		where contacts is not null
			and contact_words(contacts) @> (contact_words(address) collate "C")
		offset 0
	) named
	union
	select job_no from job_key where data_subject = any(addresses);
end $$;

-- The same without the jobs whose email was sent, because nothing can stop them any more.
create or replace function jobs_near_addresses(addresses text[]) returns setof bigint
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return query
	select number from jobs_naming_addresses(addresses) as number
	where (select state from email where job_no = number) is distinct from 'sent';
end $$;

-- ---- privileges ----

grant execute on routine recipients_of to draftmill_worker, draftmill_operator;
