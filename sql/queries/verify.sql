-- The queries of `draftmill verify`, besides sql/invariants.sql. They run with search_path set to
-- draftmill. The last three select the job numbers to verify: each returns the lowest, the highest,
-- and an array of them, or null for the whole range.

-- name: verify_prepare
-- A row that a policy hides then causes an error. The lock precedes the snapshot, because a month
-- that was dropped after that would look as if it had vanished.
set local row_security = off; lock table job in access share mode;

-- name: verify_chunks
-- Splits the job numbers from $1 to $2, or those in $3, into chunks of $4.
-- Returns the highest number of each, its part of $3, and its size.
select max(n), case when $3 is not null then array_agg(n) end, count(*)
from (select n, (row_number() over (order by n) - 1) / $4::int as chunk
	from (select unnest($3::bigint[]) union all select job_no from job_key
		where $3 is null and job_no between $1::bigint and $2::bigint) scope (n)) numbered
group by chunk order by chunk;

-- name: verify_by_lookups
-- A range of job numbers does not carry over a join, so these would read all jobs for each chunk.
set local enable_hashjoin = off; set local enable_mergejoin = off;

-- name: verify_missing_months
-- The months without partitions that were dropped or that had jobs, with their job numbers. `login`
-- is null if no drop is recorded. A month is listed only if it has numbers from $1 to $2.
with months as (
	select first::date as month, job_no_at(first at time zone 'UTC') as low,
		job_no_at((first + interval '1 month') at time zone 'UTC') as high
	from generate_series(timestamp '2025-01-01', now() at time zone 'UTC', '1 month') first)
select low, high, to_char(month, 'YYYY-MM'), login, to_json(at) #>> '{}'
from months m left join dropped_month using (month)
where high > $1::bigint and low <= $2::bigint and month not in (select month from v_month)
	and (login is not null
		or (select min(job_no) from job_key where job_no >= low) < high
		or (select min(dead_letter_no) from dead_letter where dead_letter_no >= low) < high)
order by month;

-- name: verify_links
-- Compares what people did with its hash chains. The parameters are those of expected_links(), and
-- the columns are the VIOLATION_ ones of include/db/snapshot.h.
with link as materialized (
	select l.*, hash = link_hash(l) as is_intact from chain_link l
	where job_no between $1::bigint and $2::bigint
			and ($3::bigint[] is null or job_no = any($3))
		or $5::boolean and job_no is null and ($3 is null or batch = $4::text)),
-- Erasure removes what a seal covers, and the rows of a dropped month leave their links behind.
stored as (
	select job_no, batch, table_name, digest, case when seal is not null
		and not exists (select from erasure e where e.job_no = l.job_no)
		and not exists (select from test_copy_erasure e
			where (e.job_no, e.digest) = (l.job_no, l.digest)) then seal end
	from link l
	where table_name not in (select relname from pg_class
			where relnamespace = 'draftmill'::regnamespace and relkind = 'p')
		or exists (select from job j where j.job_no = l.job_no)),
-- A seal needs the salt of its job, which goes with its month.
unmatched as (
	select job_no, batch, table_name, sum(sign) as surplus
	from (select *, 1 as sign from expected_links($1, $2, $3, $4, $5)
		union all select *, -1 from stored) s
	group by job_no, batch, table_name, digest, case when seal is null or job_no is null
		or exists (select from job j where j.job_no = s.job_no) then seal end
	having sum(sign) <> 0),
broken as (
	select job_no, batch, table_name, case when max(surplus) < 0 then 'a row was deleted'
		when min(surplus) > 0 then 'a row was added, or its link was deleted'
		else 'a row was changed' end as what
	from unmatched group by 1, 2, 3
	union all
	select job_no, batch, 'chain_link', 'a link was changed' from link where not is_intact
	union all
	select job_no, batch, 'chain_link', 'a link was deleted' from link l
	where previous is not null and not exists (select from link p where p.hash = l.previous))
select job_no, (select min(id) from job j where j.job_no = b.job_no), null, table_name,
	concat(what, ' (batch ' || to_json(nullif(batch, '')) || ')')
from broken b order by job_no, batch, table_name;

-- name: verify_approvals
-- The jobs that have passed with an earlier revision's approval since rules_start, for
-- approval_verify() in C. The parameters are the first three of verify_links. Nothing can be
-- compared once one of the two jobs is erased or its month is dropped.
select job_no, j.id, json_build_object('approval_no', approval_no::text,
	'is_of_0_4_0', j.at <= (select approvals_at from rules_start),
	'job', text_to_load(job_no), 'approved_job', text_to_load(approval_no))
from v_kept k join job j using (job_no) join outcome o using (job_no)
where job_no between $1::bigint and $2::bigint and ($3::bigint[] is null or job_no = any($3))
	and approval_no <> job_no and o.outcome in ('passed', 'direct')
	and j.at > (select at from rules_start) and not is_erased(j.salt)
	and (select not is_erased(salt) from job where job_no = k.approval_no)
order by job_no;

-- name: verify_job
-- $1 is the id, $2 the source or null, and $3 the id if it is a number.
select coalesce(min(n), 0), coalesce(max(n), 0), coalesce(array_agg(n), '{}')
from (select job_no from job where id = $1 and ($2::text is null or source = $2)
	union select dead_letter_no from dead_letter
		where (id = $1 or key = convert_to($1, 'UTF8'))
			and ($2::text is null or source = $2)
	union select $3::bigint) as found (n)
where n is not null;

-- name: verify_batch
-- A job's event also names its batch, so the job is found even if its row was changed or deleted.
-- Parsing is slow, so it is limited to the events that contain the name anywhere.
select coalesce(min(n), 0), coalesce(max(n), 0), coalesce(array_agg(n), '{}')
from (select job_no from job where batch = $1
	union select job_no from outbox
		where kind = 'outcome' and case when position(convert_to(to_json($1)::text, 'UTF8')
			in payload) > 0 then event_may_have_batch(payload, $1) end
	) as found (n)
where n is not null;

-- name: verify_month
select job_no_at(first), job_no_at(first + interval '1 month') - 1, null
from to_timestamp($1, 'YYYY-MM') as first;
