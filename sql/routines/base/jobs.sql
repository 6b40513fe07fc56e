-- The basic facts of a job: its job_no, its Kafka message, and its revisions and rounds.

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

-- Allocates a block of 4096 job numbers from the server's clock, and returns the first one. Each
-- millisecond has 256 blocks, and the masked sequence picks one of them (1044480 = 255 * 4096).
create or replace function allocate_job_numbers() returns bigint language sql volatile as
$$ select draftmill.job_no_at(clock_timestamp()) | (nextval('draftmill.job_no_block') & 1044480) $$;

-- Covers @jobs with a few ranges of job_no, so that a caller can scan an index once for each range
-- instead of once for each job. A range has job numbers that were allocated in the same
-- millisecond, so it includes few other jobs.
create or replace function job_ranges(jobs bigint[]) returns table (low bigint, high bigint)
language sql immutable as $$
	select min(job_no), max(job_no)
	from (select unnest(jobs) as job_no) listed
	group by job_no >> 20
$$;

-- Whether the personal data of a job or a dead letter is gone, given its column `salt`. Both
-- `erase` and `prune` delete the salt with the data. The planner inlines this function, so the
-- partial indexes on `salt is not null` still apply.
create or replace function is_erased(salt personal_bytea) returns boolean
language sql immutable parallel safe
return salt is null;

-- The jobs whose erasure has begun, and will bar their ids; see privacy/erasure.sql.
create or replace view v_barring_request as
select job_no from erasure_request r
where (select true from bystander b where b.job_no = r.job_no) is null;

-- Returns the job's JSON from a stored Kafka message, without any byte order mark or CloudEvents
-- envelope. It is PL/pgSQL so that its plan is cached. Keep it `immutable`, or `migrate` will add
-- `set` clauses, which slow down every call.
create or replace function message_of(payload bytea) returns json
language plpgsql immutable strict as $$
declare
	message constant json := ltrim(convert_from(payload, 'UTF8'), chr(65279));
begin
	return coalesce(message -> 'data', message);
end $$;

-- The `variables` object in a job's Kafka message, or null if there is none.
create or replace function variables_of(payload bytea) returns json
language sql stable strict as $$
	select variables
	from json_extract_path(draftmill.message_of(payload), 'variables') as variables
	where json_typeof(variables) = 'object'
$$;

-- Whether the column `fields` of a draft, a decision or an output says that its body is JSON.
create or replace function is_typed(offsets text) returns boolean language sql immutable
return offsets is not distinct from '{}';

-- Returns the named fields of a draft's or an output's text, such as subject and body. @offsets is
-- JSON that maps each field name to [byte offset, length].
create or replace function fields_of(body text, offsets text)
returns table (name text, content text) language sql stable as $$
	select key, convert_from(substr(convert_to(body, 'UTF8'),
		(value ->> 0)::int + 1, (value ->> 1)::int), 'UTF8')
	from json_each(offsets::json)
$$;

-- Returns the fields_of() a text as one object. A typed text is returned as it is, and a caller
-- must not cast it to jsonb, which would reorder its members and rewrite its numbers.
create or replace function split_fields(body text, offsets text)
returns json language sql stable strict as $$
	select case when draftmill.is_typed(offsets) then body::json else (
		select json_object_agg(name, content) from draftmill.fields_of(body, offsets)) end
$$;

-- Converts the job row @j to the JSON that query_load_job() reads in C. The web UI and the sender
-- share this function, so that a preview matches the sent email.
create or replace function job_json(j anyelement) returns jsonb language sql stable as $$
	select jsonb_build_object('source', j.source, 'id', j.id, 'revision', j.revision,
		'round', j.round, 'stakes', j.stakes, 'standard', j.standard, 'today', j.today,
		'payload', convert_from(j.payload, 'UTF8'), 'formatted_values', j.formatted_values,
		'profile_sha', encode(j.profile_sha, 'hex'))
$$;

-- The idempotency key of an output, which is also the `delivery_key` in its Kafka event. It stays
-- the same if the job runs again after a database restore. It must match job_key() in
-- include/core/job/job.h, and is a single expression so that the planner inlines it.
create or replace function delivery_key(source text, id text, revision bigint) returns uuid
language sql stable as $$
	select case when num_nulls(source, id, revision) = 0 then left(encode(sha256(substr(
		array_send(array['draftmill/job_key/1', convert_to(source, 'UTF8'),
			convert_to(id, 'UTF8'), int8send(revision)]), 21)), 'hex'), 32)::uuid end
$$;

-- ---- revisions and rounds ----
-- One user-supplied id can have several jobs: one for each revision, and one more (a round) each
-- time a reviewer sends the text back for changes. These jobs share the same job_key.first_key,
-- which the functions below take as @identity.

-- Returns the job_key rows of all revisions and rounds of the id whose first_key is @identity.
create or replace function jobs_of_id(identity uuid) returns setof job_key
language sql stable as $$
	select * from draftmill.job_key where key = identity
	union all
	select * from draftmill.job_key where first_key = identity and (revision > 0 or round > 0)
$$;

-- Lists the jobs of the id @identity whose revision is higher than @than. If a job was submitted
-- but no worker has stored it yet, its job_no is null, and `expected_in` names its batch.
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

-- Lists all jobs of an id. A submitted job that no worker has stored yet has a null job_no.
create or replace function known_revisions(identity uuid)
returns table (key uuid, revision bigint, round int, job_no bigint) language sql stable as $$
	select key, revision, round, job_no from draftmill.jobs_of_id(identity)
	union all
	select key, revision, 0, null from draftmill.expected_job where key = identity
	union all
	select key, revision, 0, null from draftmill.expected_job
	where first_key = identity and revision > 0 offset 0
$$;

-- Returns the last round of an id's highest stored revision.
create or replace function newest_job(identity uuid) returns setof job_key language sql stable as $$
	(select * from draftmill.job_key where first_key = identity and (revision > 0 or round > 0)
		order by revision desc, round desc limit 1)
	union all
	select * from draftmill.job_key where key = identity
	limit 1
$$;

-- Returns an id's highest revision up to @max_revision that is in expected_job.
create or replace function newest_expected(identity uuid,
	max_revision bigint default 9223372036854775807)
returns setof expected_job language sql stable as $$
	select * from draftmill.expected_job
	where key = coalesce((select key from draftmill.expected_job
			where first_key = identity and revision > 0 and revision <= max_revision
			order by revision desc limit 1), identity)
	order by submission_no desc limit 1
$$;

-- Returns an id's highest revision up to @max_revision, with columns as in newer_revisions().
create or replace function revision_up_to(identity uuid, max_revision bigint)
returns table (revision bigint, job_no bigint, expected_in text) language sql stable as $$
	select revision, job_no, null from draftmill.job_key
	where key = identity and revision <= max_revision
	union all
	(select revision, job_no, null from draftmill.job_key
		where first_key = identity and revision > 0 and revision <= max_revision
			and round = 0
		order by revision desc limit 1)
	union all
	select revision, null, batch from draftmill.newest_expected(identity, max_revision)
	where revision <= max_revision
	order by revision desc, job_no limit 1
$$;

-- Returns an id's lowest revision above @than, stored or submitted. If @of_batch is not null, only
-- the revisions in that batch count.
create or replace function revision_after(identity uuid, than bigint, of_batch text default null)
returns table (key uuid, revision bigint, job_no bigint) language sql stable as $$
	(select key, revision, job_no from draftmill.job_key stored
		where first_key = identity and revision > 0 and revision > than and round = 0
			and (of_batch is null or of_batch = (
				select batch from draftmill.job where job_no = stored.job_no))
		order by revision limit 1)
	union all
	(select key, revision, null from draftmill.expected_job
		where first_key = identity and revision > 0 and revision > than
			and (of_batch is null or of_batch = nullif(batch, ''))
		order by revision limit 1)
	order by revision, job_no limit 1
$$;

-- Returns the highest submitted or stored revision of an id below @than, or -1 if there is none.
create or replace function previous_revision(identity uuid, than bigint) returns bigint
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return coalesce(
		(select revision from revision_up_to(identity, than - 1) where than > 0), -1);
end $$;

-- Returns the next higher revision of this job's id, or null if there is no newer revision.
create or replace function next_revision(number bigint) returns bigint language plpgsql stable as $$
begin
	return (select min(newer.revision) from draftmill.job_key own,
		draftmill.revision_after(own.first_key, own.revision) newer
		where own.job_no = number);
end $$;

-- Returns the job_key rows of all rounds of one revision of the id @identity.
create or replace function jobs_of_revision(identity uuid, of_revision bigint) returns setof job_key
language sql stable as $$
	select * from draftmill.jobs_of_id(identity) where revision = of_revision offset 0
$$;

-- Returns the job numbers of all rounds that have the same id and revision as one of @jobs.
create or replace function rounds_of(jobs bigint[]) returns setof bigint language sql stable as $$
	select sibling.job_no
	from draftmill.job_key own
	cross join lateral (
		select job_no from draftmill.jobs_of_id(own.first_key)
		where revision = own.revision offset 0
	) sibling
	where own.job_no = any(jobs)
$$;

-- Returns the job_no of the first round of a revision, given the job_no of any of its rounds.
create or replace function first_round(number bigint) returns bigint language plpgsql stable as $$
declare
	before_no constant bigint := (select parent_no from draftmill.job where job_no = number);
begin
	return case when before_no is null then number else draftmill.first_round(before_no) end;
end $$;

-- Returns the job_no of the last round of a revision, given the job_no of any of its rounds.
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

-- A revision can reuse the text of an earlier one. Returns the job_no of the job that originally
-- generated the text of job @number, which may be that job itself. Returns null if the history is
-- incomplete because an old partition was dropped.
create or replace function writer_of(number bigint) returns bigint language plpgsql stable as $$
declare
	before_no bigint;
	is_first boolean := true;
begin
	loop
		select job_no, case when draftmill.has_kept_text(kept, round) then coalesce(
					(select writer_no from draftmill.job_key
						where job_no = number),
					(kept::json ->> 'from_no')::bigint)
				when not is_first then parent_no end
			into number, before_no from draftmill.job where job_no = number;
		exit when before_no is null;
		number := before_no;
		is_first := false;
	end loop;
	return number;
end $$;

-- ---- skipping the history of an id ----
-- An id can have any number of revisions, but a rule only needs those that can still change, and
-- the newest one with some trait, such as a release or a text. So archive_revisions() records the
-- traits of each older revision, and the newest with the same traits then stands for all of them.

-- Returns one row that says whether an id has more than its first job, and whether it has so many
-- that they are worth archiving.
create or replace function history_of(identity uuid)
returns table (is_empty boolean, is_long boolean) language sql stable as $$
	select count(*) = 0, count(*) = 5
	from (select from draftmill.job_key
		where first_key = identity and (revision > 0 or round > 0)
		order by revision desc limit 5) later
$$;

-- Returns the job_key rows of an id that are not archived. They include its newest revision.
create or replace function unarchived_jobs(identity uuid) returns setof job_key
language sql stable as $$
	select * from draftmill.job_key where key = identity and traits is null
	union all
	select * from draftmill.job_key
	where first_key = identity and traits is null and key <> first_key
$$;

-- Returns the job_key rows of an id that were archived while they were still running. They have no
-- other trait, because they were replaced, but may yet end with a text.
create or replace function unfinished_jobs_of(identity uuid) returns setof job_key
language sql stable as $$
	select * from draftmill.job_key where first_key = identity and traits = '{unfinished}'
$$;

-- Returns each set of traits among an id's other archived revisions, and the newest one that has
-- it. The recursive query is a loose index scan.
create or replace function archived_traits(identity uuid)
returns table (traits text[], revision bigint) language sql stable as $$
	with recursive found as (
		(select traits, revision from draftmill.job_key
			where first_key = identity and traits <> '{unfinished}'
			order by traits desc, revision desc limit 1)
		union all
		select next.* from found, lateral (
			select traits, revision from draftmill.job_key
			where first_key = identity and traits <> '{unfinished}'
				and traits < found.traits
			order by traits desc, revision desc limit 1) next)
	select * from found
$$;

-- Like jobs_of_id(), but leaves out each revision for which a newer one stands, and those
-- below @min_revision.
create or replace function relevant_jobs(identity uuid, min_revision bigint default 0)
returns setof job_key language sql stable as $$
	select job.*
	from (
		select revision from draftmill.unarchived_jobs(identity)
		where revision >= min_revision
		union
		select revision from draftmill.archived_traits(identity)
		where revision >= min_revision
	) relevant
	cross join draftmill.jobs_of_revision(identity, relevant.revision) job
$$;

-- Returns an id's rows in expected_job. It leaves out the replaced ones, apart from the first, the
-- newest, and any that a person has withdrawn.
create or replace function relevant_expected(identity uuid) returns setof expected_job
language sql stable as $$
	-- Keep `union all` instead of `or`. expected_job is often empty while its indexes are still
	-- large, and `or` would then make the planner scan a whole index.
	select * from draftmill.expected_job where key = identity
	union all
	select relevant.*
	from (select * from draftmill.expected_job where first_key = identity and revision > 0
		order by revision desc limit 1) newest
	cross join lateral (
		select newest.*
		union all
		select * from draftmill.expected_job
		where first_key = identity and key <> first_key
			and (not is_replaced or is_withdrawn)
			and (key, batch) <> (newest.key, newest.batch)
		offset 0
	) relevant
	offset 0
$$;

-- Adds a @trait that the archived ones among the jobs @numbers have gained.
create or replace function add_trait(numbers bigint[], trait text) returns void
language sql set search_path = draftmill, pg_temp as $$
	update job_key set traits = traits || trait
	where job_no = any(numbers) and trait <> all(traits)
$$;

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

-- Returns the job whose stop reason lists show for job @number. That is @number itself, unless it
-- ended as `kept`. It is then the last revision in which the loop judged the text.
create or replace function judged_job_of(number bigint) returns bigint
language plpgsql stable as $$
declare
	earlier_no bigint := number;
	reason text := (select stop_reason from draftmill.outcome where job_no = number);
begin
	if reason is distinct from 'kept' then
		return number;
	end if;
	while reason is null or reason = 'kept' or draftmill.is_canceled_or_superseded(reason) loop
		earlier_no := (select coalesce(
				(select judged_no from draftmill.job_key
					where job_no = earlier_no and reason = 'kept'),
				(kept::json ->> 'from_no')::bigint)
			from draftmill.job where job_no = earlier_no);
		if earlier_no is null then -- an old partition was dropped
			return number;
		end if;
		reason := (select stop_reason from draftmill.outcome where job_no = earlier_no);
	end loop;
	return earlier_no;
end $$;

-- The cost, in micro-USD, of the earlier jobs that job @number builds on: its earlier rounds, and
-- the revisions from which it has kept its text.
create or replace function kept_cost(number bigint) returns bigint language plpgsql stable as $$
declare
	cost bigint := 0;
begin
	loop
		number := (select case when draftmill.has_kept_text(kept, round)
				then (kept::json ->> 'from_no')::bigint else parent_no end
			from draftmill.job where job_no = number);
		exit when number is null;
		cost := cost + coalesce(
			(select cost_micro_usd from draftmill.outcome where job_no = number), 0);
	end loop;
	return cost;
end $$;

-- ---- privileges ----

grant execute on routine allocate_job_numbers, newest_expected, revision_up_to, previous_revision
	to draftmill_worker;
grant execute on routine next_revision, revision_after to draftmill_worker, draftmill_operator;
grant execute on routine message_of, variables_of
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_barring_request to draftmill_reader;
grant execute on routine job_ranges to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine job_no_at, job_time, first_round, last_round, has_kept_text, writer_of,
	newer_revisions, delivery_key to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine judged_job_of, kept_cost
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine jobs_of_id to draftmill_worker, draftmill_operator;
grant execute on routine rounds_of to draftmill_operator;
grant execute on routine job_json to draftmill_worker, draftmill_operator, draftmill_reviewer;
grant execute on routine is_typed, fields_of, split_fields, cancellation_reason,
	is_canceled_or_superseded, has_passed
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
-- Anyone who queries a view needs the right to execute its functions. Users may grant our views to
-- any role, so this function must be public.
grant execute on routine is_erased to public;
