-- The basic facts of a job: its number, its message, and its revisions and rounds.

-- ---- job numbers and messages ----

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

-- Whether the personal data of a job or a dead letter is gone, given its column `salt`. Both
-- `erase` and `prune` delete the salt with the data. The planner inlines this function, so the
-- partial indexes on `salt is not null` still apply.
create or replace function is_erased(salt personal_bytea) returns boolean
language sql immutable parallel safe
return salt is null;

-- Parses a stored Kafka message into the job's JSON, without a byte order mark or a CloudEvents
-- envelope. It is in PL/pgSQL so that it is not planned again for each call, and immutable so that
-- complete_plan_settings() adds no settings, which would slow down each call.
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

-- Splits a draft or an output into its named fields. @offsets is the value of a `fields` column.
create or replace function split_fields(body text, offsets text)
returns json language sql stable strict as $$
	select json_object_agg(key, convert_from(
		substr(convert_to(body, 'UTF8'), (value ->> 0)::int + 1, (value ->> 1)::int),
		'UTF8'))
	from json_each(offsets::json)
$$;

-- Converts a job's row to the JSON that query_load_job() in C reads. @j is a row of `job`, or of
-- the reviewers' view of that table. Previews and senders both use it, so they build the same
-- email.
create or replace function job_json(j anyelement) returns jsonb language sql stable as $$
	select jsonb_build_object('source', j.source, 'id', j.id, 'revision', j.revision,
		'round', j.round, 'stakes', j.stakes, 'standard', j.standard, 'today', j.today,
		'payload', convert_from(j.payload, 'UTF8'), 'formatted_values', j.formatted_values,
		'profile_sha', encode(j.profile_sha, 'hex'))
$$;

-- The idempotency key of an output, which is also the `delivery_key` in its Kafka event. It stays
-- the same if the job runs again after a database restore. It must match job_key() in
-- include/job/job.h, and is a single expression so that the planner inlines it.
create or replace function delivery_key(source text, id text, revision bigint) returns uuid
language sql stable as $$
	select case when num_nulls(source, id, revision) = 0 then left(encode(sha256(substr(
		array_send(array['draftmill/job_key/1', convert_to(source, 'UTF8'),
			convert_to(id, 'UTF8'), int8send(revision)]), 21)), 'hex'), 32)::uuid end
$$;

-- ---- revisions and rounds ----
-- Each revision of an id is a job. So is each round, which begins when a text is sent back for
-- changes. All jobs of an id share job_key.first_key, which is passed as @identity.

-- Returns the job_key rows of all revisions and rounds of the id whose first_key is @identity.
create or replace function jobs_of_id(identity uuid) returns setof job_key
language sql stable as $$
	select * from draftmill.job_key where key = identity
	union all
	select * from draftmill.job_key where first_key = identity and (revision > 0 or round > 0)
$$;

-- Returns the revisions above @than of the id whose first_key is @identity. Any such revision
-- supersedes revision @than. A stored revision has one row for each round. A revision that is
-- submitted but not stored yet has no job_no, and `expected_in` is its batch.
create or replace function newer_revisions(identity uuid, than bigint)
returns table (key uuid, revision bigint, round int, job_no bigint, expected_in text)
language sql stable as $$
	-- `revision > 0` matches the partial indexes, and `offset 0` keeps this an index lookup.
	select key, revision, round, job_no, null from draftmill.job_key
	where first_key = identity and revision > 0 and revision > than
	union all
	select key, revision, 0, null, batch from draftmill.expected_job
	where first_key = identity and revision > 0 and revision > than offset 0
$$;

-- Returns all revisions and rounds of an id. One that is submitted but not stored has no job_no.
create or replace function known_revisions(identity uuid)
returns table (key uuid, revision bigint, round int, job_no bigint) language sql stable as $$
	select key, revision, round, job_no from draftmill.jobs_of_id(identity)
	union all
	select key, revision, 0, null from draftmill.expected_job where key = identity
	union all
	select key, revision, 0, null from draftmill.expected_job
	where first_key = identity and revision > 0 offset 0
$$;

-- Returns the highest submitted or stored revision of an id below @than, or -1 if there is none.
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

-- Returns the job numbers of all rounds that have the same id and revision as one of @jobs.
create or replace function rounds_of(jobs bigint[]) returns setof bigint language sql stable as $$
	select sibling.job_no
	from draftmill.job_key own
	cross join lateral (
		select job_no, revision from draftmill.jobs_of_id(own.first_key) offset 0
	) sibling
	where own.job_no = any(jobs) and sibling.revision = own.revision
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

-- Whether a job reused the text of an earlier revision instead of generating one. The arguments are
-- columns of `job`. See batches/kept_texts.sql.
create or replace function has_kept_text(kept text, round smallint) returns boolean
language sql immutable parallel safe
return kept is not null and round = 0 and kept::json ->> 'plan' <> 'write';

-- Traces a reused text back to the job that generated it, and returns that job's number. Returns
-- @number if that job reused no text, and null if a job on the way was dropped with its partition.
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

-- ---- how a job has ended ----

-- Returns why a job was canceled individually, or null. Canceling a whole batch does not count.
create or replace function cancellation_reason(number bigint) returns text language plpgsql stable
security definer set search_path = draftmill, pg_temp as $$
begin
	return (select reason from cancellation
		where job_no = number or key = (select key from job_key where job_no = number)
		order by reason <> 'withdrawn', at limit 1);
end $$;

-- Canceled and superseded jobs are excluded from quality metrics.
create or replace function is_canceled_or_superseded(stop_reason text) returns boolean
language sql immutable parallel safe as $$ select stop_reason in ('canceled', 'superseded') $$;

-- Whether a job's draft passed, even if it then went to review only because its stakes are high.
create or replace function has_passed(outcome text, stop_reason text) returns boolean
language sql immutable parallel safe as
$$ select outcome in ('passed', 'direct') or stop_reason = 'high_stakes' $$;

-- ---- privileges ----

grant execute on routine allocate_job_numbers, previous_revision to draftmill_worker;
grant execute on routine next_revision to draftmill_worker, draftmill_operator;
grant execute on routine message_of, variables_of
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant execute on routine job_no_at, job_time, first_round, last_round, has_kept_text, writer_of,
	newer_revisions, delivery_key to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine job_json to draftmill_worker, draftmill_operator, draftmill_reviewer;
grant execute on routine split_fields, cancellation_reason, is_canceled_or_superseded, has_passed
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
-- A view calls its functions as the reader, and users grant views to roles of their own.
grant execute on routine is_erased to public;
