-- The queries of `draftmill verify`, besides sql/invariants.sql. They run with search_path set to
-- draftmill. The last three select the job numbers to verify: each returns the lowest, the highest,
-- and an array of them, or null for the whole range.

-- name: verify_see_all_rows
-- A row that a policy hides then causes an error.
set local row_security = off;

-- name: verify_oldest_month
-- The first job number of the oldest partition.
select job_no_at(to_timestamp(min(right(inhrelid::regclass::text, 7)), 'YYYY_MM'))
from pg_inherits where inhparent = 'draftmill.job'::regclass;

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
select coalesce(min(n), 0), coalesce(max(n), 0), coalesce(array_agg(n), '{}')
from (select job_no from job where batch = $1
	union select job_no
		from outbox, convert_to('"batch":' || to_json($1::text), 'UTF8') as member
		where kind = 'outcome' and position(member in payload) > 0
			and position('"attributes":' in payload)
				not between 1 and position(member in payload)
			and position('"job_no":' in payload) > position(member in payload)
	) as found (n)
where n is not null;

-- name: verify_month
select job_no_at(first), job_no_at(first + interval '1 month') - 1, null
from to_timestamp($1, 'YYYY-MM') as first;
