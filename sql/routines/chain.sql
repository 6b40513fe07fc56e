-- The hash chains of what people do: batch changes, scores, withdrawals, erasures and so on.
--
-- A table joins by getting the trigger `chain` in triggers.sql. For each new row, the trigger
-- appends a link with the row's digest to the chain of its job or, if it has no job_no, of its
-- batch. Rows that have neither share one chain, under the empty batch name. The links are in a
-- table of their own, so a row that is deleted leaves its link behind, even if it was the newest or
-- its whole table was emptied.
--
-- Appending takes no lock. A link follows the newest one that its transaction can see, so two
-- concurrent actions may follow the same link.

-- The digest of a row's plain columns, and the seal of its @personal ones, which is null if they
-- are. Null columns are left out, so adding a column without a default keeps old links valid.
-- The caller pins the settings that affect to_jsonb().
create or replace function hash_action(table_name text, action jsonb, personal text[],
	out digest bytea, out seal bytea)
language plpgsql stable as $$
declare
	whole constant jsonb := jsonb_strip_nulls(action);
begin
	digest := hash_of(table_name, hash_field((whole - personal)::text));
	if whole ?| personal then
		seal := hash_of('seal',
			(select salt from job where job_no = (whole ->> 'job_no')::bigint),
			hash_field(whole::text));
	end if;
end $$;

create or replace function link_hash(l chain_link) returns bytea language sql stable
	return hash_of('chain_link', l.previous, hash_field(l.link_no), hash_field(l.job_no),
		hash_field(l.batch), hash_field(l.table_name), l.digest, l.seal);

create or replace function append_link() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp set timezone = 'UTC'
set bytea_output = 'hex' as $$
declare
	action constant jsonb := to_jsonb(new);
	parent constant regclass := coalesce(pg_partition_root(tg_relid), tg_relid);
	l chain_link;
begin
	l.link_no := nextval('chain_link_no');
	l.table_name := parent;
	l.job_no := action ->> 'job_no';
	if l.job_no is not null then
		l.previous := (select hash from chain_link where job_no = l.job_no
			order by link_no desc limit 1);
	else
		l.batch := coalesce(action ->> 'batch', '');
		l.previous := (select hash from chain_link where batch = l.batch
			order by link_no desc limit 1);
	end if;
	select * into l.digest, l.seal
	from hash_action(l.table_name, action, array(select personal_columns(parent))::text[]);
	l.hash := link_hash(l);
	insert into chain_link values (l.*);
	return null;
end $$;

-- What the links should contain, recomputed from all tables that have the trigger. The scope is
-- @jobs and @of_batch or, if @jobs is null, the jobs from @low to @high and all batches.
create or replace function expected_links(low bigint, high bigint, jobs bigint[], of_batch text)
returns table (job_no bigint, batch text, table_name text, digest bytea, seal bytea)
language plpgsql stable set search_path = draftmill, pg_temp set timezone = 'UTC'
set bytea_output = 'hex' set enable_seqscan = on as $$
declare
	chained regclass;
	condition text;
begin
	for chained, condition in
		select tgrelid, substring(pg_get_triggerdef(oid) from ' WHEN (.*) EXECUTE ')
		from pg_trigger where tgfoid = 'append_link'::regproc and tgparentid = 0
	loop
		-- If the table lacks job_no or batch, the name refers to the column of `absent`.
		return query execute format($query$
			select t.job_no, case when t.job_no is null then t.batch end, $5, h.*
			from (select null::bigint, ''::text) absent (job_no, batch),
				lateral (select job_no, batch, to_jsonb(new) as action
					from %s new where %s) t,
				hash_action($5, action, $6) h
			where t.job_no between $1 and $2 and ($3 is null or t.job_no = any($3))
				or t.job_no is null and ($3 is null or t.batch = $4)
			$query$, chained, coalesce(condition, 'true'))
		using low, high, jobs, of_batch, chained::text,
			array(select personal_columns(chained))::text[];
	end loop;
end $$;

-- ---- privileges ----

grant execute on routine hash_action, link_hash, expected_links, personal_columns
	to draftmill_worker, draftmill_operator, draftmill_reader;
