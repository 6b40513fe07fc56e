-- The hashes of the audit trail that the database computes or checks itself.

-- ---- hashes, as include/core/record/row.h defines them ----
-- The hash functions below are single expressions, so that the planner inlines them.

create or replace function hash_field(text) returns bytea language sql stable
	return convert_to($1, 'UTF8');

create or replace function hash_field(bigint) returns bytea language sql immutable
	return int8send($1);

create or replace function hash_field(boolean) returns bytea language sql immutable
	return int8send($1::int);

create or replace function hash_field(timestamptz) returns bytea language sql stable
	return int8send(case when not isfinite($1) then -1
		else (extract(epoch from $1) * 1000)::bigint end);

-- Returns the SHA-256 of a label and a list of fields. Each field is encoded as a length of four
-- bytes (-1 for null) and its value. array_send() produces exactly that, after a 20-byte header.
create or replace function hash_of(label text, variadic fields bytea[]) returns bytea
language sql stable
	return sha256(substr(array_send(hash_field('draftmill/' || label || '/2') || fields), 21));

create or replace function decision_hash(d decision, previous bytea) returns bytea
language sql stable
	return hash_of('decision', previous, hash_field(d.job_no), hash_field(d.n),
		uuid_send(d.decision_id), hash_field(d.verdict), hash_field(d.reviewer),
		hash_field(d.login), hash_field(d.at), hash_field(d.due_at), hash_field(d.fields),
		hash_field(d.override), d.seal);

-- The hash of a row of `release`. It is stored in the row itself instead of in chain_link, which
-- saves an insert for each output. This hash cannot reveal a deleted row, so `draftmill verify` has
-- a separate check for missing releases.
create or replace function release_hash(job_no bigint, ready_at timestamptz) returns bytea
language sql stable
	return hash_of('release', hash_field(job_no), hash_field(ready_at));

-- ---- checking an output ----

-- Detects tampering with an output before it is delivered. is_intact is true if the job has an
-- output, and the job, its output, its approval and its release all match their stored hashes.
-- Erased jobs are left out.
create or replace view v_output_integrity as
select job_no, (
	j.seal = hash_of('seal', variadic j.salt::bytea || personal_id || array[
		hash_field(j.data_subject), hash_field(j.tags), hash_field(j.attributes),
		j.payload, hash_field(j.formatted_values), hash_field(j.contacts)])
	and j.hash = hash_of('job', variadic array[null, hash_field(job_no), hash_field(j.source)]
		|| plain_id || array[hash_field(j.revision), hash_field(j.batch),
		hash_field(j.tenant), hash_field(j.traceparent), hash_field(j.profile),
		j.profile_sha, hash_field(j.arm), hash_field(j.stakes), hash_field(j.stakes_source),
		hash_field(j.not_after), hash_field(j.cluster), hash_field(j.topic),
		hash_field(j.partition), hash_field(j.offset), hash_field(j.worker_id),
		hash_field(j.at), j.seal, hash_field(j.round), hash_field(j.parent_no),
		hash_field(j.has_initial_draft), hash_field(j.language),
		hash_field(j.baseline_no), hash_field(j.held), hash_field(j.failed_spot_check)]
		|| case when j.stakes_cause is not null
			then array[hash_field(text 'stakes_cause'), hash_field(j.stakes_cause)] end
		|| case when j.kept is not null
			then array[hash_field(text 'kept'), hash_field(j.kept)] end
		|| case when j.standard is not null
			then array[hash_field(text 'standard'), hash_field(j.standard)] end
		|| case when j.today is not null
			then array[hash_field(text 'today'), hash_field(j.today)] end
		|| case when j.trace_id is not null
			then array[hash_field(text 'trace_id'), hash_field(j.trace_id)] end
		|| case when j.span_seed is not null
			then array[hash_field(text 'span_seed'), hash_field(j.span_seed)] end)
	and t.seal = hash_of('seal', j.salt, hash_field(t.body), hash_field(t.figures))
	and t.hash = hash_of('output',
		case when d.n is null then (select hash from step s where s.job_no = j.job_no
				order by step_no desc limit 1)
			else decision_hash(d, coalesce(
				(select hash from revocation r
					where (r.job_no, r.n) = (d.job_no, d.n - 1)),
				(select head from outcome o where o.job_no = j.job_no))) end,
		hash_field(job_no), hash_field(t.fields), t.seal)
	and (x.job_no is null or x.hash = release_hash(job_no, x.ready_at))) is true as is_intact
from job j
left join output t using (job_no)
left join release x using (job_no)
left join review_end e using (job_no)
left join decision d using (job_no, n)
cross join lateral (select j.id like 'content-%' and j.id ~ '^content-[0-9a-f]{32}$') c (is_content)
cross join lateral (select case when is_content then array[hash_field(j.id)] end,
	case when not is_content then array[hash_field(j.id)] end) i (personal_id, plain_id)
where t.body is not null or not exists (select from erasure z where z.job_no = j.job_no);

-- Whether the output of a job still matches its hashes. False if there is none, or it was erased.
create or replace function output_is_intact(number bigint) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return coalesce((select is_intact from v_output_integrity where job_no = number), false);
end $$;

-- Returns the jobs among @numbers whose output still matches its hashes.
create or replace function intact_outputs(numbers bigint[]) returns setof bigint
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return query select number from unnest(numbers) as number
	where (select is_intact from v_output_integrity where job_no = number);
end $$;

-- ---- privileges ----

grant execute on routine hash_field(text), hash_field(bigint), hash_field(boolean),
	hash_field(timestamptz), hash_of, decision_hash, release_hash, output_is_intact
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_output_integrity to draftmill_worker, draftmill_operator, draftmill_reader;
