-- Lets `submit` warn about writing to someone twice. Ids are deduplicated only within a campaign or
-- batch, so these routines look for an id's jobs under other sources. With `once_per: batch`, an id
-- has a job in every batch, so they read only the newest, and those with the same content.

-- For each of these ids, returns the state of its current job. `has_output` is true if the
-- recipient has received an output from any revision, or is about to. An email that failed or was
-- canceled does not count.
create or replace function outputs_of(identities uuid[])
returns table (first_key uuid, state text, has_output boolean)
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select first_key, (array_agg(state order by revision desc))[1], bool_or(coalesce(
		(select e.state not in ('failed', 'canceled') from v_email_state e
			where e.job_no = k.job_no), state in ('pending', 'released')))
	from revisions_of(identities, skips_history => true) k where state is not null group by 1
$$;

-- Returns the newest job of an id before @before_no whose source is not among @skipped. It must
-- have the profile @of_profile, or else a source that is @prefix followed by its batch.
-- The range on `id` and the switch leave only one plan: reading the index job_id backward.
create or replace function previous_job(of_id text, skipped text[], of_profile text default null,
	prefix text default null, before_no bigint default 9223372036854775807) returns bigint
language plpgsql stable security definer set search_path = draftmill, pg_temp
set enable_sort = off as $$
begin
	return (
		select job_no from job
		where id ~>=~ of_id and id ~<=~ of_id and job_no < before_no
			and round = 0 and baseline_no is null and source <> all(skipped)
			and (profile = of_profile or source = prefix || corrected_batch(batch))
		order by id using ~>~, job_no desc limit 1);
end $$;

-- Whether an id has an output in another batch whose source begins with @prefix, like @own_source.
create or replace function has_output_in_other_batch(of_id text, own_source text, prefix text)
returns boolean language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	number bigint := previous_job(of_id, array[own_source], prefix => prefix);
begin
	while number is not null loop
		if (select has_output
			from outputs_of(array(select first_key from job_key where job_no = number)))
		then
			return true;
		end if;
		number := previous_job(of_id,
			array[own_source, (select source from job where job_no = number)],
			prefix => prefix, before_no => number);
	end loop;
	return false;
end $$;

-- Returns a superset of an id's jobs outside @own_source that have one of these hashes. No index
-- has both the id and a hash, so it goes by the hash, unless many jobs share that.
create or replace function jobs_with_content(of_id text, own_source text, of_sha bytea,
	meaning bytea) returns table (job_no bigint) language sql stable as $$
	with alike as materialized (
		(select job_no from draftmill.job_key
			where substr(sha, 1, 8) = substr(of_sha, 1, 8) limit 20)
		union
		(select job_no from draftmill.job_key
			where substr(meaning_sha, 1, 8) = substr(meaning, 1, 8) limit 20))
	select job_no from alike where (select count(*) from alike) < 20
	union all
	select job_no from draftmill.job
	where (select count(*) from alike) >= 20 and id = of_id and source <> own_source
$$;

-- Returns an id's jobs that have one of the profile @versions, in batch @name or in all batches.
create or replace function jobs_of_versions(of_id text, versions bytea[], name text,
	is_in_batch boolean) returns table (job_no bigint) language sql stable as $$
	select job_no from draftmill.job
	where versions is not null and not is_in_batch
		and id = of_id and profile_sha = any(versions)
	union all
	select job_no from (
		select job_no, batch, profile_sha from draftmill.job
		where versions is not null and is_in_batch and id = of_id
			and job_no >= (select job_no from draftmill.job
				where batch between name and name order by batch, job_no limit 1)
		offset 0
	) since_first_job
	where batch = name and profile_sha = any(versions)
$$;

-- Returns the jobs outside its own source that earlier_jobs() considers for one row. @prefix is
-- what the sources of its campaign's batches begin with, or null without `once_per: batch`.
create or replace function jobs_elsewhere(of_id text, of_sha bytea, meaning bytea, own_source text,
	name text, prefix text, other_versions bytea[], is_once_per_batch boolean)
returns table (first_key uuid, sha bytea, source text, batch text, profile_sha bytea, job_no bigint,
	meaning_sha bytea)
language sql stable as $$
	select k.first_key, k.sha::bytea, j.source, j.batch, j.profile_sha, j.job_no,
		k.meaning_sha::bytea
	from (
		select draftmill.previous_job(of_id, array[own_source], prefix => prefix) as job_no
		where prefix is not null
		union
		select job_no from draftmill.jobs_with_content(of_id, own_source, of_sha, meaning)
		where is_once_per_batch
		union
		select job_no
		from draftmill.jobs_of_versions(of_id, other_versions, name, is_once_per_batch)
	) candidate,
		lateral (select * from draftmill.job where job_no = candidate.job_no offset 0) j,
		lateral (select * from draftmill.job_key where job_no = j.job_no offset 0) k
	where j.id = of_id and j.round = 0 and j.baseline_no is null and j.source <> own_source
	union all
	select first_key, sha, source, nullif(batch, ''), profile_sha, null, meaning_sha
	from draftmill.expected_job where id = of_id and source <> own_source
	union all -- an id that is made from the content follows its spelling
	select k.first_key, k.sha, j.source, j.batch, j.profile_sha, j.job_no, k.meaning_sha
	from draftmill.job_key k,
		lateral (select * from draftmill.job where job_no = k.job_no offset 0) j
	where of_id ^@ 'content-' and is_content_id and k.meaning_sha = meaning
		and j.source <> own_source
	offset 0
$$;

-- Under `once_per: batch`, returns the campaign's other sources that have a batch on hold. `name`
-- is the batch that each was begun with.
create or replace function other_held_sources(own_source text, own_batch text)
returns table (source text, name text) language sql stable as $$
	select distinct source, draftmill.corrected_batch(batch)
	from draftmill.campaign_batch listed
	where campaign = draftmill.campaign_of_source(own_source, own_batch)
		and source <> own_source
		and (select hold = 'held' and state <> 'canceled' from draftmill.batch
			where batch = listed.batch)
$$;

-- Whether a source has a pending job for an id, or for a look-alike. A few rows that were corrected
-- in a spreadsheet may well have lost their leading zeros.
create or replace function has_pending_id(of_source text, of_id text) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	likeness constant text collate "C" := id_likeness(of_id);
begin
	return exists (
		select from (
			select id from job
			where id_likeness(id) collate "C" = likeness and source = of_source
				and baseline_no is null
			union all
			select id from expected_job
			where id_likeness(id) collate "C" = likeness and source = of_source
		) similar_ids
		cross join outputs_of(array[delivery_key(of_source, id, 0)])
		where look_alike_form(id) = look_alike_form(of_id) and state = 'pending');
end $$;

-- Looks for earlier jobs of @ids under other sources. `cause` says what was found for @ids[n]:
--   campaign  A job from when this profile had a different campaign.
--   batch     A job with the same content in another batch, `job_batch`. `version` is the hash of
--             its profile.
--   held      A pending job in `job_batch` or its corrections, one of which is on hold.
--   output    An earlier job that already has an output.
--   declined  An earlier job that a person rejected or withdrew.
-- A bitmap scan would read all index entries of a hash, despite the limit in jobs_with_content().
create or replace function earlier_jobs(ids text[], shas bytea[], meanings bytea[],
	sources text[], batches text[], other_versions bytea[], is_once_per_batch boolean)
returns table (n bigint, cause text, job_batch text, version bytea)
language plpgsql stable security definer set search_path = draftmill, pg_temp
set enable_bitmapscan = off as $$
begin
	return query with asked as materialized (
		select r.*, case when is_once_per_batch
			then left(r.source, -length(corrected_batch(r.batch))) end as prefix
		from unnest(ids, shas, meanings, sources, batches)
			with ordinality as r (id, sha, meaning_sha, source, batch, n)),
	found as materialized (
		select r.n, r.id, r.source as own_source, r.prefix, e.*,
			is_once_per_batch and (e.sha = r.sha or e.meaning_sha = r.meaning_sha)
				as is_same,
			e.profile_sha = any(other_versions)
				and (not is_once_per_batch or e.batch = r.batch)
				as is_of_other_campaign,
			e.source = r.prefix || corrected_batch(e.batch) as is_of_other_batch
		from asked r, jobs_elsewhere(r.id, r.sha, r.meaning_sha, r.source, r.batch,
			r.prefix, other_versions, is_once_per_batch) e),
	related as materialized (
		select f.*,
			row_number() over (partition by f.n order by job_no desc) = 1 as is_newest
		from found f where is_of_other_campaign or is_of_other_batch or is_same),
	-- Try each id's newest job first. It usually has an output, which saves reading the rest.
	newest as materialized (select * from outputs_of(array(
		select distinct first_key from related where is_newest or is_of_other_campaign))),
	served as materialized (select f.n from related f
		where (first_key in (select first_key from newest where has_output)) is true),
	older as materialized (select * from outputs_of(array(select distinct first_key
		from related f where not is_newest and f.n not in (table served)))),
	unserved as materialized (select distinct f.n, id, own_source, prefix from related f
		where is_of_other_batch and f.n not in (table served))
	select f.n, 'campaign', null, null::bytea from related f
	where is_of_other_campaign and (first_key in (select first_key from newest)) is true
	union
	select f.n, 'batch', f.batch, f.profile_sha from related f
	where is_same and f.batch not in (select b.batch from batch b where state = 'canceled')
	union
	select f.n, 'output', null, null from related f where f.n in (table served)
		or first_key in (select first_key from older where has_output)
	union
	select f.n, 'output', null, null from unserved f
	where has_output_in_other_batch(id, own_source, prefix)
	union
	select f.n, 'held', name, null
	from (select distinct source, batch from asked where prefix is not null) own
	cross join other_held_sources(own.source, own.batch) held
	join asked f on (f.source, f.batch) = (own.source, own.batch)
	where has_pending_id(held.source, f.id)
	union
	select f.n, 'declined', null, null from related f where is_newest and (first_key in (
		select first_key from newest where state in ('rejected', 'withdrawn'))) is true;
end $$;

-- For rows without an id, finds the newest email that another such row has released to one of
-- their @recipients, in the same source and with the same profile. It does not count if it expired
-- or was canceled. `n` is the position of the row.
create or replace function emailed_before(sources text[], profiles text[], recipients text[])
returns table (n bigint, other_key uuid)
language plpgsql stable security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
#variable_conflict use_column
begin
	return query
	with asked as materialized (
		select n, source, profile, line, address_key(line) as address_key
		from unnest(sources, profiles, recipients)
			with ordinality as row (source, profile, lines, n)
		cross join string_to_table(lines, E'\n') as line
	),
	emailed as materialized (
		select job_no, source, profile, first_key
		from jobs_naming_addresses(array(select line from asked)) as number
		cross join lateral (
			select job_no, source, profile from job
			where job_no = number and source = any(sources) offset 0
		) stored
		cross join lateral (
			select first_key from job_key
			where job_no = first_round(number) and is_content_id offset 0
		) made
		where (select state not in ('canceled', 'failed') or reason = 'refused'
			from email where job_no = number)
	)
	select distinct on (n) n, first_key
	from recipients_of(array(select job_no from emailed)) recipient
	join emailed using (job_no)
	join asked using (source, profile)
	where address_key = address_key(recipient.address)
	order by n, job_no desc;
end $$;

-- ---- privileges ----

grant execute on routine earlier_jobs, outputs_of, emailed_before
	to draftmill_worker, draftmill_operator;
grant execute on routine previous_job to draftmill_worker, draftmill_operator;
