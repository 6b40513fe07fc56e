-- Job numbers and messages, the names of batches and people, and profile versions.

-- ---- jobs ----

-- A job_no is the milliseconds since 2025-01-01 UTC, shifted left by 20 bits, plus a sequence
-- number. It is also the partition key, so all rows of a job are in the same month's partitions,
-- regardless of when they were written. Dead letters are numbered in the same way.
create or replace function job_no_at(t timestamptz)
returns bigint language sql immutable parallel safe as
$$ select ((extract(epoch from t) * 1000)::bigint - 1735689600000) << 20 $$;

create or replace function job_time(n bigint)
returns timestamptz language sql immutable parallel safe as
$$ select to_timestamp(((n >> 20) + 1735689600000) / 1000.0) $$;

-- Returns the first of 4096 new job numbers, based on the server's clock. The mask 1044480 is
-- 255 * 4096, because 256 blocks fit into one millisecond.
create or replace function allocate_job_numbers() returns bigint language sql volatile as
$$ select draftmill.job_no_at(clock_timestamp()) | (nextval('draftmill.job_no_block') & 1044480) $$;

-- The job in a stored message, without a byte order mark or a CloudEvents envelope. As an SQL
-- function, it would be planned again for each call of variables_of(). Unless it were immutable,
-- each call would apply the planner's defaults.
create or replace function message_of(payload bytea) returns json
language plpgsql immutable strict as $$
declare
	message constant json := ltrim(convert_from(payload, 'UTF8'), chr(65279));
begin
	return coalesce(message -> 'data', message);
end $$;

-- The variables in a job's message, or null if it has none.
create or replace function variables_of(payload bytea) returns json
language sql stable strict as $$
	select variables
	from json_extract_path(draftmill.message_of(payload), 'variables') as variables
	where json_typeof(variables) = 'object'
$$;

-- All revisions and rounds of the id with this first key.
create or replace function jobs_of_id(identity uuid) returns setof job_key
language sql stable as $$
	select * from draftmill.job_key where key = identity
	union all
	select * from draftmill.job_key where first_key = identity and (revision > 0 or round > 0)
$$;

-- The revisions after revision @than of the id with this first key, whether they are stored or only
-- expected. A job is superseded if there is one. A stored revision has a row for each round, and an
-- expected one has no job_no yet, but the batch for which it was submitted.
create or replace function newer_revisions(identity uuid, than bigint)
returns table (key uuid, revision bigint, round int, job_no bigint, expected_in text)
language sql stable as $$
	-- `revision > 0` matches the partial indexes, and the fence keeps this a lookup.
	select key, revision, round, job_no, null from draftmill.job_key
	where first_key = identity and revision > 0 and revision > than
	union all
	select key, revision, 0, null, batch from draftmill.expected_job
	where first_key = identity and revision > 0 and revision > than offset 0
$$;

-- All revisions and rounds of an id, stored or expected. An expected one has no job_no.
create or replace function known_revisions(identity uuid)
returns table (key uuid, revision bigint, round int, job_no bigint) language sql stable as $$
	select key, revision, round, job_no from draftmill.jobs_of_id(identity)
	union all
	select key, revision, 0, null from draftmill.expected_job where key = identity
	union all
	select key, revision, 0, null from draftmill.expected_job
	where first_key = identity and revision > 0 offset 0
$$;

-- The highest of these below revision @than, or -1 if there is none.
create or replace function previous_revision(identity uuid, than bigint) returns bigint
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return (select coalesce(max(revision), -1) from known_revisions(identity)
		where than > 0 and revision < than);
end $$;

-- The lowest of a job's newer_revisions(), or null if the job is the latest.
create or replace function next_revision(number bigint) returns bigint language plpgsql stable as $$
begin
	return (select min(newer.revision) from draftmill.job_key own,
		draftmill.newer_revisions(own.first_key, own.revision) newer
		where own.job_no = number);
end $$;

-- All rounds of these jobs. Each round contains a copy of the previous round's draft.
create or replace function rounds_of(jobs bigint[]) returns setof bigint language sql stable as $$
	select r.job_no from draftmill.job_key own, lateral (
		select job_no, revision from draftmill.job_key where key = own.first_key
		union all
		select job_no, revision from draftmill.job_key
		where first_key = own.first_key and (revision > 0 or round > 0) offset 0) r
	where own.job_no = any(jobs) and r.revision = own.revision
$$;

-- The number of the first round of job @number, which may be that job itself.
create or replace function first_round(number bigint) returns bigint language plpgsql stable as $$
declare
	before_no constant bigint := (select parent_no from draftmill.job where job_no = number);
begin
	return case when before_no is null then number else draftmill.first_round(before_no) end;
end $$;

-- The number of the last round of job @number, which may be that job itself.
create or replace function last_round(number bigint) returns bigint language plpgsql stable as $$
declare
	next_no constant bigint := (select job_no from draftmill.job where parent_no = number);
begin
	return case when next_no is null then number else draftmill.last_round(next_no) end;
end $$;

-- Whether a job with these columns began with the text of an earlier revision; see kept_texts.sql.
create or replace function has_kept_text(kept text, round smallint) returns boolean
language sql immutable parallel safe
return kept is not null and round = 0 and kept::json ->> 'plan' <> 'write';

-- The first round of the revision that wrote the kept text of job @number, or null if its month was
-- dropped. A job without a kept text is its own writer.
create or replace function writer_of(number bigint) returns bigint language plpgsql stable as $$
declare
	before_no bigint;
	is_first boolean := true;
begin
	loop
		select job_no, case when draftmill.has_kept_text(kept, round)
					then (kept::json ->> 'from_no')::bigint
				when not is_first then parent_no end
			into number, before_no from draftmill.job where job_no = number;
		exit when before_no is null;
		number := before_no;
		is_first := false;
	end loop;
	return number;
end $$;

-- ---- names ----

-- A batch's name as its jobs have it: without invisible characters, in NFC, and with each run of
-- whitespace trimmed or reduced to one space. It must match content_clean_batch() in C.
create or replace function clean_batch_name(name text) returns text
language sql immutable parallel safe
return btrim(regexp_replace(normalize(regexp_replace(name,
	'[\u0001-\u0008\u000e-\u001f\u007f\u00ad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f'
	'\u200b-\u200f\u202a-\u202e\u2060-\u206f\u3164\ufe00-\ufe0f\ufeff\uffa0\ufff0-\ufffb'
	'\U0001bca0-\U0001bca3\U0001d173-\U0001d17a\U000e0000-\U000e0fff]', '', 'g')),
	'[\t-\r \u0085\u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000]+', ' ', 'g'));

-- \s depends on the database's locale, and may miss the no-break and ideographic spaces.
create or replace function is_blank(text) returns boolean language sql immutable as
$$ select coalesce($1, '') !~ '[^\s\u00a0\u3000]' $$;

-- A name must not contain control characters or bidirectional overrides.
create or replace function is_name(text) returns boolean language sql immutable as $$
	select not draftmill.is_blank($1) and $1 ~ '^[^[:cntrl:]\u202a-\u202e\u2066-\u2069]{1,200}$'
$$;

create or replace function require_name_and_note(name text, note text) returns void
language plpgsql as $$
begin
	if not draftmill.is_name(name) or length(note) > 10000 then
		raise exception
			'a name must be one line of 1 to 200 characters, and a note at most 10,000'
			using constraint = 'invalid_name';
	end if;
end $$;

-- A person's name is whatever the caller has claimed, so pages show it with the database login.
create or replace function with_login(name text, login text) returns text language sql immutable
	return name || coalesce(' (' || login || ')', '');

-- ---- profile versions ----

-- Raises an error for a person if the profile version is retired.
create or replace function require_active_profile(version bytea) returns void
language plpgsql stable as $$
declare
	r record;
begin
	select p.name, t.actor, t.login into r
	from draftmill.profile_retirement t join draftmill.profile p using (profile_sha)
	where profile_sha = version;
	if found then
		raise exception 'version % of the profile % was retired by % (%); '
			'update or change the profile''s files',
			left(encode(version, 'hex'), 12), r.name, r.actor, r.login;
	end if;
end $$;

-- The same for the new jobs of a worker's commit. It raises DM003 with the hash of a retired
-- version as the message.
create or replace function refuse_retired_profiles(versions bytea[]) returns void
language plpgsql stable as $$
declare
	retired constant bytea := (select profile_sha from draftmill.profile_retirement
		where profile_sha = any(versions) limit 1);
begin
	if retired is not null then
		raise sqlstate 'DM003' using message = encode(retired, 'hex');
	end if;
end $$;

-- Refuses all new jobs of a version from now on. Returns false if it was retired already.
create or replace function retire_profile(version bytea, actor text default null) returns boolean
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	person constant text := coalesce(actor, session_user);
begin
	if not is_name(person) then
		raise exception 'a name must be one line of 1 to 200 characters'
			using constraint = 'invalid_name';
	elsif not exists (select from profile where profile_sha = version) then
		raise exception 'no such profile version; `draftmill profile list` lists them';
	end if;
	perform limit_idle_time();
	insert into profile_retirement values (version, person) on conflict do nothing;
	return found;
end $$;

-- Stores a profile version for a command, unless it is retired. It validates the members that views
-- cast, because one bad row would break those views for everyone.
create or replace function store_profile(body text, actor text default null) returns void
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	given constant json := body::json;
	version constant bytea := sha256(convert_to(body, 'UTF8'));
	person constant text := coalesce(actor, session_user);
begin
	if octet_length(body) > 4 << 20 or num_nulls(body::jsonb, (given ->> 'pass_score')::int,
		(given ->> 'severity_threshold')::int,
		(given #>> '{limits,max_refinements}')::int) > 0
	then
		raise exception 'invalid profile version' using hint = 'use `draftmill submit`';
	end if;
	perform require_active_profile(version), limit_idle_time();
	insert into profile (profile_sha, name, body, actor)
	values (version, given ->> 'name', body, person) on conflict do nothing;
end $$;

-- Stores a profile version in a worker's commit. If an open transaction is storing the same
-- version, it raises DM002 with the version's hash as the message. An insert has no NOWAIT, so the
-- timeout takes its place.
create or replace function store_profile_nowait(sha bytea, name text, body text) returns void
language plpgsql set lock_timeout = '10ms' as $$
begin
	insert into draftmill.profile (profile_sha, name, body) values (sha, name, body)
		on conflict do nothing;
exception when lock_not_available then
	raise sqlstate 'DM002' using message = encode(sha, 'hex');
end $$;

-- The mean input tokens of a version's first critic calls. n_calls is their number, at most 20.
create or replace function first_critic_input(version bytea, out n_calls int,
	out input_tokens bigint)
language sql stable set search_path = draftmill, pg_temp as $$
	select count(*)::int, round(avg(c.input_tokens))::bigint from (
		select s.input_tokens from draftmill.step s
		-- With `=` instead of `between`, the planner may scan all steps.
		where s.profile_sha between version and version
			and s.role = 'critic' and s.input_tokens is not null
			and (select baseline_no is null and not draftmill.has_kept_text(kept, round)
				from draftmill.job where job_no = s.job_no)
		order by s.profile_sha, s.job_no, s.step_no limit 20) c
$$;

-- Stores the baseline of each version that has had 20 critic calls, and returns their number.
-- Workers call it daily, so it runs before the partitions with those calls can be dropped.
create or replace function record_baselines() returns bigint language sql volatile
set search_path = draftmill, pg_temp as $$
	with noted as (
		insert into draftmill.critic_input_baseline (profile_sha, input_tokens)
		select p.profile_sha, f.input_tokens
		from draftmill.profile p, draftmill.first_critic_input(p.profile_sha) f
		where f.n_calls = 20 and not exists (select from draftmill.critic_input_baseline b
			where b.profile_sha = p.profile_sha)
		on conflict do nothing returning 1)
	select count(*) from noted
$$;

-- ---- privileges ----

grant execute on routine allocate_job_numbers, store_profile_nowait, refuse_retired_profiles,
	record_baselines, previous_revision to draftmill_worker;
grant execute on routine store_profile, require_active_profile, retire_profile, next_revision
	to draftmill_worker, draftmill_operator;
grant execute on routine message_of, variables_of
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant execute on routine job_no_at, job_time, first_round, last_round, clean_batch_name,
	has_kept_text, writer_of, first_critic_input, newer_revisions
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine with_login to draftmill_operator, draftmill_reviewer;
