-- Applies an erasure to the records that were still in Kafka, where it could not find them.
--
-- An erasure leaves the person's hash and its time in erased_subject. Intake refuses every record
-- about that person whose Kafka timestamp is earlier, and the worker stores a dead letter without
-- content instead. A later record is that of a returning customer, and is accepted.
--
-- A worker describes each record with these values:
--   data_subject   That of its job, or null.
--   address_words  Its value, or only those of its words that may contain an email address.
--   sent_ms        Its timestamp in Unix time. It is 0 or less if the record has none, so such a
--                  record counts as older than every erasure.

-- The time of the latest erasure of a person, in Unix time, or null if none is remembered.
create or replace function last_erasure_ms() returns numeric
language sql stable set search_path = draftmill, pg_temp as $$
	select extract(epoch from max(at)) * 1000 from erased_subject
$$;

-- Returns the email addresses in @address_words. The pattern finds those that touch punctuation or
-- Japanese text. Whole words are returned too, which covers addresses in any script.
create or replace function addresses_in(address_words bytea) returns setof text
language plpgsql immutable strict as $$
declare
	words constant text :=
		draftmill.fold_case(draftmill.unescape(draftmill.decode_bytes(address_words)));
	letters constant text := '0-9A-Z\u00c0-\u00d6\u00d8-\u0dff\u0f00-\u1fff';
	address constant text := format(
		'[-+_%1$s]+(?:[.''\u2019&][-+_%1$s]+)*@[-%1$s]+(?:\.[-%1$s]+)+', letters);
begin
	return query
	select (regexp_matches(words, address, 'g'))[1]
	union
	select word from regexp_split_to_table(words, '[ "]') as word where word like '%@%';
end $$;

-- Whether a record has the data subject, or contains the address, of a person who was erased after
-- the record was sent.
create or replace function names_erased_person(data_subject text, address_words bytea,
	sent_ms bigint) returns boolean
language sql stable set search_path = draftmill, pg_temp as $$
	select exists (
		select from (select data_subject union all select addresses_in(address_words))
			names (name)
		where sent_ms < (select extract(epoch from at) * 1000 from erased_subject
			where subject_sha = pruned_subject(name)))
$$;

-- Stops waiting for the submitted jobs with these @keys, because an erasure has dropped them. A
-- correction is canceled instead of forgotten, so that the outdated revision stays blocked.
create or replace function drop_expected_jobs(keys uuid[]) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	job expected_job;
begin
	for job in select * from expected_job where key = any(keys) for update skip locked loop
		if previous_revision(job.first_key, job.revision) < 0 then
			delete from expected_job where (key, batch) = (job.key, job.batch);
		elsif not exists (select from cancellation where key = job.key) then
			perform cancel_jobs(array[row(null, job.key, nullif(job.batch, ''),
				'erased', 'draftmill', null, null, null, null)::cancellation]);
		end if;
	end loop;
end $$;

-- Whether an erasure forbids storing a dead letter with its content. With @may_be_anyones, the
-- record lacks a data subject, so every erasure covers it, as in dead_letters_without_subject().
create or replace function refuse_dead_letter(data_subject text, value bytea, sent_ms bigint,
	may_be_anyones boolean) returns boolean
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	if (sent_ms < last_erasure_ms()) is not true then
		return false;
	elsif may_be_anyones or names_erased_person(data_subject, value, sent_ms) then
		perform drop_expected_jobs(array(
			select key from expected_job where message_sha = sha256(value)));
		return true;
	end if;
	return false;
end $$;

-- ---- privileges ----

grant execute on routine refuse_dead_letter to draftmill_worker;
