-- A profile's campaign is the source of its ids, for submitted rows and for messages that name no
-- source. Up to 0.4.0, such messages were stored under the empty source instead. The source is part
-- of the delivery key, so their ids keep it, and the functions here find them from their campaign.

-- Removes the suffix `-corrections` or `-corrections-N` from a batch's name. It must match
-- job_line_corrected_batch() in C.
create or replace function corrected_batch(name text) returns text language sql immutable
return regexp_replace(name, '(?<=.)-corrections(-[0-9]+)?$', '');

-- The source of a job whose message names none, given its profile's keys `campaign` and `once_per`.
-- Null if the profile gives it no source. It must match job_line_source() in C.
create or replace function campaign_source(campaign text, once_per text, batch text) returns text
language sql immutable
return case once_per when 'batch' then coalesce(campaign, '') || '/' || corrected_batch(batch)
	else campaign end;

-- The keys `campaign` and `once_per` of each of these profile versions.
create or replace function campaigns_of(versions bytea[])
returns table (profile_sha bytea, campaign text, once_per text) language sql stable as $$
	select profile_sha, keys.*
	from draftmill.profile, json_to_record(body::json) as keys (campaign text, once_per text)
	where profile_sha = any(versions)
$$;

-- Whether any profile version gives this source to its jobs. It parses all of them.
create or replace function is_campaign_source(source text) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return exists (select from campaigns_of(array(select profile_sha from profile))
		where source = campaign or once_per = 'batch'
			and starts_with(source, campaign_source(campaign, once_per, '')));
end $$;

-- Finds the jobs that are stored under the empty source, by the first keys of their ids.
-- `campaign_key` is the first key that a job would have with its campaign as the source.
-- `campaign_key`, `profile` and `batch` are null if `prune` has dropped the job, and `sha` is null
-- if it was erased.
create or replace function sourceless_jobs(identities uuid[])
returns table (sourceless_key uuid, revision bigint, sha bytea, campaign_key uuid, profile text,
	batch text)
language plpgsql stable set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
begin
	return query with stored as materialized (
		select identity, k.revision, k.sha::bytea, j.*
		from unnest(identities) as identity
		cross join lateral (select * from jobs_of_id(identity) where round = 0 offset 0) k
		left join lateral (select id, profile, profile_sha, batch from job
			where job_no = k.job_no offset 0) j on true),
	campaigns as materialized (
		select * from campaigns_of(array(select distinct profile_sha from stored)))
	select identity, revision, sha,
		delivery_key(campaign_source(campaign, once_per, batch), id, 0), profile, batch
	from stored left join campaigns using (profile_sha);
end $$;

-- Returns the `job_no` of each of @jobs that must use the empty source, because its id is already
-- stored under that source. intake.sql describes new_job. For a submitted row, only `job_no`,
-- `first_key`, `sourceless_key` and `sha` need to be set.
create or replace function keeping_empty_source(jobs new_job[]) returns setof bigint
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	identities constant uuid[] := array(select distinct sourceless_key from unnest(jobs)
		where sourceless_key <> first_key);
begin
	if identities = '{}' then
		return;
	end if;
	return query select distinct j.job_no
	from unnest(jobs) j join sourceless_jobs(identities) earlier using (sourceless_key)
	where j.sourceless_key <> j.first_key and case
		-- The id is stored under both sources. Only a message without a source
		-- continues under the empty one.
		when exists (select from known_revisions(j.first_key) offset 0) then
			j.default_source is not null and earlier.campaign_key = j.first_key
		when earlier.campaign_key = j.first_key then true
		-- The earlier job was erased and then dropped. Its campaign is unknown,
		-- so assume that it is this one, and the erasure applies.
		when earlier.profile is null and earlier.sha is null then true
		-- A job with an explicit source matches only a dropped job with equal content.
		when j.default_source is null then earlier.profile is null and earlier.sha = j.sha
		-- With `once_per: batch`, the same id in another batch is a different job,
		-- unless the new one has a higher revision.
		when j.default_source = 'batch' and j.revision <= earlier.revision
			and earlier.batch is distinct from j.batch then false
		-- Otherwise the earlier job matches if it has the same profile or was dropped.
		else coalesce(earlier.profile = j.profile, true) end;
end $$;

-- ---- privileges ----

grant execute on routine keeping_empty_source to draftmill_worker, draftmill_operator;
