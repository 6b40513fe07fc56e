-- Bookkeeping: the last revision that `submit` has numbered for a row under `once_per: change`. Any
-- other revision is a producer's or a person's. See routines/batches/retries.sql.
create table submitted_row (
	first_key uuid primary key, -- as in job_key
	revision  bigint not null,
	is_retry  boolean not null  -- it repeats a job whose request failed
);

grant select on submitted_row to draftmill_reader;

-- The batches that already exist get the time of this migration.
alter table batch add column created_at timestamptz not null default now();
