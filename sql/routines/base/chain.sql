-- Hash chains that reveal tampering with the records of people's actions, such as batch changes,
-- scores, withdrawals and erasures.
--
-- The trigger `chain` (see triggers.sql) hashes each new row, and stores the hash as a link in the
-- table chain_link. There is one chain for each job, one for each batch, and one for all other
-- rows. Because the links have their own table, `verify` also notices deleted rows. The table
-- owner can bypass the trigger by inserting into a partition, but `verify` then reports a row
-- without a link.
--
-- Appending a link takes no lock, so two concurrent links may have the same predecessor.

-- Computes the two hashes that chain_link stores for a table row, which is passed as @action:
--   digest  Leaves out the @personal columns, so it stays valid after they are erased.
--   seal    A salted hash of the whole row, or null if the row has no personal data.
-- Null columns are not hashed, so adding a column without a default keeps old hashes valid. The
-- caller must set timezone and bytea_output, because they affect to_jsonb().
create or replace function hash_action(table_name text, action jsonb, personal text[])
returns table (digest bytea, seal bytea) language sql stable as $$
	select hash_of(table_name, hash_field((whole - personal)::text)),
		case when whole ?| personal then hash_of('seal',
			(select salt from job where job_no = (whole ->> 'job_no')::bigint),
			hash_field(whole::text)) end
	from (select jsonb_strip_nulls(action) offset 0) once (whole)
$$;

create or replace function link_hash(l chain_link) returns bytea language sql stable
	return hash_of('chain_link', l.previous, hash_field(l.link_no), hash_field(l.job_no),
		hash_field(l.batch), hash_field(l.table_name), l.digest, l.seal);

-- Computes the hash of the new chain link @l, and returns the completed link. The hash covers that
-- of the preceding link, @earlier. If @earlier is null, l.previous supplies the preceding hash.
create or replace function follow_link(earlier chain_link, l chain_link) returns chain_link
language plpgsql immutable as $$
begin
	l.previous := coalesce(earlier.hash, l.previous);
	l.hash := draftmill.link_hash(l);
	return l;
end $$;

-- A window aggregate that hashes new chain links in order, so that each hash covers the one before.
create or replace aggregate chained(chain_link) (sfunc = follow_link, stype = chain_link);

-- Appends a chain link for each row that a statement has written. The trigger's optional first
-- argument names a column, and rows in which that column is null are skipped. Further arguments
-- name columns that are not hashed, because they may still change.
create or replace function append_links() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp set timezone = 'UTC'
set bytea_output = 'hex' as $$
declare
	personal constant text[] := array(select * from personal_columns(tg_relid));
	omitted constant text[] := coalesce(tg_argv[1:], '{}');
begin
	if not exists (select from added) then
		return null;
	end if;
	with actions as materialized (
		select nextval('chain_link_no') as link_no, action,
			(action ->> 'job_no')::bigint as job_no,
			case when action ->> 'job_no' is null
				then coalesce(action ->> 'batch', '') end as batch
		from (select to_jsonb(added) - omitted from added offset 0) once (action)
		where tg_nargs = 0 or action ->> tg_argv[0] is not null)
	insert into chain_link select (link).* from (
		select chained(row(link_no, job_no, batch, tg_table_name, digest, seal, coalesce(
				(select hash from chain_link l where l.job_no = a.job_no
					order by link_no desc limit 1),
				(select hash from chain_link l where l.batch = a.batch
					order by link_no desc limit 1)), null)::chain_link)
			over (partition by job_no, batch order by link_no) as link
		from actions a, hash_action(tg_table_name, action, personal)) links;
	return null;
end $$;

-- For `draftmill verify`: recomputes the hashes that chain_link should contain.
--   @low, @high       The range of job numbers to check.
--   @with_batches     Whether to also check the hash chains of batches.
--   @jobs, @of_batch  If @jobs is not null, only these jobs and this batch are checked.
create or replace function expected_links(low bigint, high bigint, jobs bigint[], of_batch text,
	with_batches boolean default true)
returns table (job_no bigint, batch text, table_name text, digest bytea, seal bytea)
language plpgsql stable set search_path = draftmill, pg_temp set timezone = 'UTC'
set bytea_output = 'hex' set enable_seqscan = on as $$
declare
	chained regclass;
	arguments text[];
begin
	for chained, arguments in
		select tgrelid, string_to_array(encode(tgargs, 'escape'), '\000') from pg_trigger
		where tgfoid = 'append_links'::regproc and tgname in ('chain', 'chain_start')
	loop
		-- Some tables have no job_no or batch column. The subquery `absent` supplies
		-- defaults, so that the same query works for all tables.
		return query execute format($query$
			select t.job_no, case when t.job_no is null then t.batch end, $5, h.*
			from (select null::bigint, ''::text) absent (job_no, batch),
				lateral (select job_no, coalesce(batch, '') as batch,
					to_jsonb(new) - $8 as action from %s new where %s) t,
				hash_action($5, action, $6) h
			where t.job_no between $1 and $2 and ($3 is null or t.job_no = any($3))
				or $7 and t.job_no is null and ($3 is null or t.batch = $4)
			$query$, chained, coalesce(arguments[1] || ' is not null', 'true'))
		using low, high, jobs, of_batch, chained::text,
			array(select personal_columns(chained))::text[], with_batches,
			arguments[2:];
	end loop;
end $$;

-- ---- privileges ----

grant execute on routine hash_action, link_hash, expected_links
	to draftmill_worker, draftmill_operator, draftmill_reader;
