-- Decides which `source` a job gets. The source is the namespace of the job's id, and defaults to
-- the `campaign` setting of the job's profile.
--
-- Up to draftmill 0.4.0, the default for Kafka messages was the empty string. An id that was stored
-- that way must keep the empty source, because its delivery key would otherwise change. The
-- functions here also recognize those ids.

-- Removes the suffix `-corrections` or `-corrections-N` from a batch's name. It must match
-- job_line_corrected_batch() in C.
create or replace function corrected_batch(name text) returns text language sql immutable
return regexp_replace(name, '(?<=.)-corrections(-[0-9]+)?$', '');

-- Returns the default `source` (the namespace of job ids) for a profile with these settings. That
-- is the campaign, which may be null, or `CAMPAIGN/BATCH` with `once_per: batch`. It must match
-- job_line_source() in C.
create or replace function campaign_source(campaign text, once_per text, batch text) returns text
language sql immutable
return case once_per when 'batch' then coalesce(campaign, '') || '/' || corrected_batch(batch)
	else campaign end;

-- Returns the settings `campaign` and `once_per` of each of these profile versions.
create or replace function campaigns_of(versions bytea[])
returns table (profile_sha bytea, campaign text, once_per text) language sql stable as $$
	select profile_sha, keys.*
	from draftmill.profile, json_to_record(body::json) as keys (campaign text, once_per text)
	where profile_sha = any(versions)
$$;

-- Whether the profile named @of_profile has `once_per: change`. Any of its versions counts, so that
-- the outputs from before that setting are treated like the later ones.
create or replace function follows_changes(of_profile text) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return exists (select from profile
		where name = of_profile and body::json ->> 'once_per' = 'change');
end $$;

-- Whether @source is the default namespace for job ids in any profile version. This has to parse
-- the JSON of every stored profile version.
create or replace function is_campaign_source(source text) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return exists (select from campaigns_of(array(select profile_sha from profile))
		where source = campaign or once_per = 'batch'
			and starts_with(source, campaign_source(campaign, once_per, '')));
end $$;

-- Looks up jobs whose `source` is the empty string, which was the default up to draftmill 0.4.0.
-- @identities are their `first_key` values. @skips_history leaves the first and newest revisions.
--   campaign_key  The `first_key` that the job would have with its campaign as the source.
--   sha           The job's content hash, or null if the job was erased.
-- If `prune` has deleted the job, `campaign_key`, `profile` and `batch` are null.
create or replace function sourceless_jobs(identities uuid[], skips_history boolean)
returns table (sourceless_key uuid, revision bigint, sha bytea, campaign_key uuid, profile text,
	batch text)
language plpgsql stable set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
begin
	return query with stored as materialized (
		select identity, k.revision, k.sha::bytea, j.*
		from unnest(identities) as identity
		cross join lateral (
			select * from job_key where key = identity and round = 0
			union all
			(select * from job_key
				where first_key = identity and revision > 0 and round = 0
				order by revision desc limit case when skips_history then 1 end)
			offset 0) k
		left join lateral (select id, profile, profile_sha, batch from job
			where job_no = k.job_no offset 0) j on true),
	campaigns as materialized (
		select * from campaigns_of(array(select distinct profile_sha from stored)))
	select identity, revision, sha,
		delivery_key(campaign_source(campaign, once_per, batch), id, 0), profile, batch
	from stored left join campaigns using (profile_sha);
end $$;

-- Pairs new @jobs with the sourceless_jobs() of their ids, and tells whether the two are one id.
create or replace function sourceless_matches(jobs new_job[], identities uuid[],
	skips_history boolean)
returns table (job_no bigint, sourceless_key uuid, is_match boolean) language sql stable as $$
	select j.job_no, sourceless_key, case
		-- The id exists under both the empty source and the campaign's source. Use the
		-- empty one only if the new job's Kafka message did not specify a source.
		when exists (select from draftmill.known_revisions(j.first_key) offset 0) then
			j.default_source is not null and earlier.campaign_key = j.first_key
		when earlier.campaign_key = j.first_key then true
		-- The earlier job was erased and then pruned, so its campaign is unknown. Assume
		-- that it was the new job's campaign, so that the erasure also blocks the new job.
		when earlier.profile is null and earlier.sha is null then true
		-- The new job names its own source. Match it to the earlier job only if the content
		-- is the same and `prune` has deleted that job, so we cannot compare campaigns.
		when j.default_source is null then earlier.profile is null and earlier.sha = j.sha
		-- With `once_per: batch`, each batch has its own ids. A job of another batch
		-- matches only if the new job corrects it, with a higher revision.
		when j.default_source = 'batch' and j.revision <= earlier.revision
			and earlier.batch is distinct from j.batch then false
		-- In all other cases, treat the two jobs as the same id if they have the same
		-- profile, or if the earlier job was pruned and its profile is unknown.
		else coalesce(earlier.profile = j.profile, true) end
	from unnest(jobs) j
	join draftmill.sourceless_jobs(identities, skips_history) earlier using (sourceless_key)
	where j.sourceless_key <> j.first_key
$$;

-- Returns the job_no of each new job whose id is already stored with an empty `source`, the default
-- up to draftmill 0.4.0. Such a job must use the empty source too, or it would count as a new id.
create or replace function keeping_empty_source(jobs new_job[]) returns setof bigint
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	identities constant uuid[] := array(select distinct sourceless_key from unnest(jobs)
		where sourceless_key <> first_key);
	matched bigint[];
	undecided uuid[];
begin
	if identities = '{}' then
		return;
	end if;
	-- One match is enough, and the newest revision is usually one.
	select array_agg(job_no) filter (where is_match),
		array_agg(distinct sourceless_key) filter (where is_match is not true)
	into matched, undecided
	from (select job_no, sourceless_key, bool_or(is_match) as is_match
		from sourceless_matches(jobs, identities, skips_history => true) group by 1, 2) ids;
	if undecided is not null then
		matched := matched || array(select job_no
			from sourceless_matches(jobs, undecided, skips_history => false)
			where is_match);
	end if;
	return query select distinct unnest(matched);
end $$;

-- ---- privileges ----

grant execute on routine keeping_empty_source to draftmill_worker, draftmill_operator;
grant execute on routine follows_changes to draftmill_worker, draftmill_operator, draftmill_reader;
