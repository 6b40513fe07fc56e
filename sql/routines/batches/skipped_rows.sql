-- The invalid and filtered rows of an input file, which get no job.

-- Says which row is invalid or filtered out, and why.
create or replace function invalid_row_message(r invalid_row) returns text
language sql immutable as $$
	select format('%s, row %s: ', r.file, r.row_no) || case
		when r.reason = 'filtered' then concat_ws(' by ', 'filtered out', r.column_name)
		when r.code = 'same_id' then 'an earlier row has the same id'
		when r.code = 'other_profile' then 'another profile has its id, for someone else'
		when r.code = 'no_value' then coalesce(r.column_name, 'a cell') || ' has no value'
		when r.code = 'rows_disagree'
			then 'the rows of its id disagree on ' || r.column_name
		when r.column_name is not null then r.column_name || ' is not valid'
		else replace(coalesce(r.code, r.reason), '_', ' ') end
$$;

-- The input rows that got no job. The expression for `state` must match the index
-- invalid_row_state.
create or replace view v_skipped_row as
select case when reason = 'filtered' then reason else 'invalid' end as state,
	invalid_row_message(r) as detail, ctid as place, *
from invalid_row r;

-- Records the input rows of batch @name that were skipped as invalid or filtered out (@added). The
-- person that a row is about is stored only as a hash.
--
-- It first deletes outdated entries from the batch's earlier submissions, such as those for the ids
-- in @corrected. If @files is null, it deletes them all. Entries from the current transaction stay,
-- so a large input can be stored in several calls.
create or replace function store_invalid_rows(name text, added invalid_row[], corrected uuid[],
	files text[]) returns void
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	perform lock_batch(name);
	delete from invalid_row where xmin <> pg_current_xact_id()::xid and ctid = any(array(
		select ctid from invalid_row where batch = name and files is null
		union all
		select ctid from invalid_row where first_key is null and batch collate "C" = name
			and files <> '{}' and file = any(files)
		union all
		select r.* from unnest(corrected) as key, lateral (select ctid from invalid_row
			where first_key = key and batch collate "C" = name offset 0) r
		union all
		select place from unnest(added) a, lateral (select * from v_skipped_row
			where (batch, row_no, reason) = (name, a.row_no, a.reason)
				and state in ('invalid', 'filtered') offset 0) r
		where a.first_key is null and r.first_key is null));
	insert into invalid_row (batch, file, row_no, reason, code, column_name, first_key, id,
		subject_sha)
	select name, file, row_no, reason, code, column_name, first_key, id,
		pruned_subject(subject_sha) from unnest(added);
end $$;

-- ---- privileges ----

grant execute on routine store_invalid_rows to draftmill_worker, draftmill_operator;
grant select on v_skipped_row to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine invalid_row_message
	to draftmill_worker, draftmill_operator, draftmill_reader;
