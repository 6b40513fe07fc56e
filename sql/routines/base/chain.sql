-- Hash chains that reveal tampering with the records of people's actions, such as batch changes,
-- scores, withdrawals and erasures.
--
-- A table is covered if triggers.sql gives it the trigger `chain`. For each new row, the trigger
-- appends a link with the row's digest to the chain of the row's job, or else of its batch. Rows
-- that have neither share one chain, under the empty batch name. The links are stored separately,
-- in chain_link, so `verify` also notices a deleted row or an emptied table. The owner can bypass
-- the trigger by inserting into a partition, but `verify` then reports a row without a link.
--
-- Appending takes no lock. A link follows the newest one that its transaction can see, so two
-- concurrent actions may follow the same link.

-- Hashes a row for its chain link. `digest` covers all but the @personal columns, so it survives an
-- erasure. `seal` is a salted hash of the whole row, or null if the row has no personal data. Null
-- columns are left out, so adding a column without a default keeps old links valid. The caller must
-- set timezone and bytea_output, because they affect to_jsonb().
drop function if exists hash_action;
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

-- Returns link @l with its hash, chained to the link @earlier. If @earlier is null, l.previous must
-- already hold the hash of the chain's last stored link.
create or replace function follow_link(earlier chain_link, l chain_link) returns chain_link
language plpgsql immutable as $$
begin
	l.previous := coalesce(earlier.hash, l.previous);
	l.hash := draftmill.link_hash(l);
	return l;
end $$;

-- A window aggregate that chains each new link to the previous link in its partition.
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

-- Recomputes the digests and seals that chain_link should contain, for `verify`. It covers the jobs
-- numbered @low to @high, and also the batches if @with_batches is true. If @jobs is not null, it
-- covers only those jobs and the batch @of_batch.
drop function if exists expected_links;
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
		-- If the table lacks job_no or batch, the name refers to the column of `absent`.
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
