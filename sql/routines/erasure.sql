-- Erases a person's data, which is the only change that the audit trail allows. Every column of a
-- type personal_* is set to null, including the salts. The seals remain, so the hash chain still
-- verifies.

-- A regular expression that finds @word in a malformed message after encode(message, 'escape').
-- Each character may be UTF-8 or a JSON escape, including a surrogate pair (RFC 8259, section 7).
create or replace function word_pattern(word text) returns text language sql immutable as $$
	select string_agg(format('(?:\\*%s|%s|%s)',
		regexp_replace(encode(convert_to(symbol, 'UTF8'), 'escape'), '\W', '\\\&', 'g'),
		escaped, translate(escaped, 'abcdef', 'ABCDEF')), '' order by pos)
	from string_to_table(word, null) with ordinality as w (symbol, pos),
		lateral (select ascii(symbol) - x'10000'::int) as b (beyond),
		concat('\\\\u', case when beyond < 0 then lpad(to_hex(ascii(symbol)), 4, '0')
			else to_hex(x'd800'::int + beyond / 1024) || '\\\\u'
				|| to_hex(x'dc00'::int + beyond % 1024)
		end) as escaped
$$;

-- The dead letters that have the id of one of these jobs, or that are decisions about one.
create or replace function dead_letters_of(jobs bigint[])
returns setof bigint language sql stable as $$
	with theirs as materialized (
		select source, id, '"id"\s*:\s*"' || draftmill.word_pattern(id) || '"' as has_id
		from draftmill.job where job_no = any(jobs))
	select dead_letter_no from draftmill.dead_letter where first_job_no = any(jobs)
	union
	select dead_letter_no from draftmill.dead_letter
	where id = any(array(select id from theirs))
		and (source, id) in (select source, id from theirs)
	union
	select dead_letter_no from draftmill.dead_letter l
	where data_subject is null and num_nonnulls(key, value, headers) > 0 and (
		substring(encode(value, 'escape') from '"job_no"\s*:\s*"?(\d+)') = any(jobs::text[])
		or (l.id is null and exists (select from theirs t
			where key = convert_to(t.id, 'UTF8')
				or encode(value, 'escape') ~ t.has_id)))
$$;

-- All rounds of these jobs. Each round contains a copy of the previous round's draft.
create or replace function rounds_of(jobs bigint[]) returns setof bigint language sql stable as $$
	select r.job_no from draftmill.job_key own, lateral (
		select job_no, revision from draftmill.job_key where key = own.first_key
		union all
		select job_no, revision from draftmill.job_key
		where first_key = own.first_key and (revision > 0 or round > 0) offset 0) r
	where own.job_no = any(jobs) and r.revision = own.revision
$$;

-- What job_key keeps of the data subject of a pruned job, so that an erasure still finds the job.
create or replace function pruned_subject(data_subject text) returns text language sql immutable
	return 'sha256:' || encode(sha256(convert_to(data_subject, 'UTF8')), 'hex');

-- Sets the personal columns of these jobs and dead letters to null, in every table but job_key. The
-- caller must hold the jobs' locks, and record in the table `erasure` why the data is gone.
create or replace function null_personal_columns(numbers bigint[]) returns void
language plpgsql set search_path = draftmill, pg_temp set enable_seqscan = off set jit = off as $$
declare
	statement text;
begin
	for statement in
		select format('update %I set %s where %I = any($1)', relname,
			string_agg(format('%I = null', personal), ', '),
			case relname when 'dead_letter' then 'dead_letter_no' else 'job_no' end)
		from pg_class, personal_columns(oid) as personal
		where relnamespace = 'draftmill'::regnamespace and relkind in ('r', 'p')
			and not relispartition and relname <> 'job_key'
		group by relname
	loop
		execute statement using numbers;
	end loop;
end $$;

-- Atomically erases the jobs and dead letters with these numbers, including those jobs' rounds,
-- evaluation jobs and dead letters. Returns how many were newly erased. Only the owner may call it.
create or replace function erase_jobs(variadic numbers bigint[]) returns bigint
language plpgsql set search_path = draftmill, pg_temp set enable_seqscan = off set jit = off as $$
declare
	content_id constant text := '^content-[0-9a-f]{32}$';
	busy bigint;
	n_erased bigint;
begin
	perform require_read_committed(), limit_idle_time();
	numbers := numbers || array(select rounds_of(numbers));
	numbers := numbers || array(select dead_letters_of(numbers));
	-- Wait for any transaction that is storing a decision or its events.
	perform from job where job_no = any(numbers) order by job_no for update;
	-- That decision may have added a round, and start_evaluation() holds the same locks.
	numbers := numbers || array(select rounds_of(numbers))
		|| array(select job_no from job where baseline_no = any(numbers));
	-- An evaluation may stay paused forever, so its jobs are dropped unless a worker has them.
	delete from queue where worker_id is null and job_no = any(array(
		select job_no from job where job_no = any(numbers) and baseline_no is not null));
	busy := least((select min(job_no) from queue where job_no = any(numbers)),
		(select min(job_no) from output_queue join release using (job_no) -- `withdrawn`
			where job_no = any(numbers)));
	if busy is not null then
		raise exception 'nothing was erased: job or dead letter % is still in progress',
			busy
			using hint = 'let a worker finish it, then erase again';
	end if;
	insert into erasure (job_no)
		select job_no from job_key where job_no = any(numbers)
		union select dead_letter_no from dead_letter where dead_letter_no = any(numbers)
		on conflict do nothing;
	get diagnostics n_erased = row_count;
	update job set id = null where job_no = any(numbers) and id ~ content_id;
	delete from job_key where job_no = any(numbers) and is_content_id;
	update job_key set sha = null, data_subject = null where job_no = any(numbers);
	perform null_personal_columns(numbers);
	return n_erased;
end $$;

-- Erases all jobs and dead letters of @data_subject. A dead letter without a readable data subject
-- is erased if it contains the key, delimited by quotes, white space or punctuation. Personal
-- columns have no statistics, so the planner has to be told to use their indexes.
create or replace function erase(data_subject text) returns bigint
language plpgsql strict set search_path = draftmill, pg_temp
set enable_seqscan = off set jit = off as $$
declare
	boundary constant text := '(?:^|$|[][\s"'',:;=(){}<>]|\\\\[nrt"])';
	has_person constant text :=
		boundary || word_pattern(data_subject) || '\.?' || boundary;
	person_in_hex constant text :=
		encode(convert_to(nullif(data_subject, ''), 'UTF8'), 'hex');
begin
	return erase_jobs(variadic array(
		select job_no from job_key t
		where t.data_subject in (erase.data_subject, pruned_subject(erase.data_subject))
		union all
		select dead_letter_no from dead_letter t where t.data_subject = erase.data_subject
		union all
		select dead_letter_no from dead_letter t
		where t.data_subject is null and num_nonnulls(key, value, headers) > 0 and (
			encode(value, 'escape') ~ has_person or encode(key, 'escape') ~ has_person
			or headers like '%"' || person_in_hex || '"]%')));
end $$;
