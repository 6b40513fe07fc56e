-- Outputs follow their data. See routines/rows.sql.

-- A job that must never be released, because its row is no longer wanted or a person withdrew it.
-- Only cancel_jobs() adds rows. The reasons:
--   filtered   The profile's filter drops its row.
--   invalid    Its row has become invalid.
--   absent     A complete input lacks its row.
--   deleted    A mapped topic has deleted its row, or given that row another id.
--   withdrawn  A person withdrew it. Unlike the others, this settles the job.
create table cancellation (
	job_no bigint,                             -- the last round; null: no worker had stored it
	key    uuid,                               -- as in expected_job; only if job_no is null
	batch  text,
	reason text not null,
	actor  text not null,                      -- supplied by the caller
	login  text not null default session_user,
	note   personal_text,                      -- only with a job_no, so that erase() finds it
	at     timestamptz(3) not null default clock_timestamp()
);
create index cancellation_job on cancellation (job_no) where job_no is not null;
create index cancellation_key on cancellation (key) where key is not null;

-- These are as in `job`. They are null in rows up to 0.2.0.
alter table expected_job add column source text, add column id text, add column profile_sha bytea;
create index expected_job_id on expected_job using hash (id);

-- The job passed after it was canceled or replaced, so its event has no delivery key.
alter table outcome add column withheld boolean;

-- When `submit --again` first began to read an input for this batch.
alter table batch add column again_at timestamptz;

-- Bookkeeping: the rows of a batch's input that were rejected and have not been corrected since.
-- It has none of their values.
create table invalid_row (
	batch       text not null,
	file        text not null,
	row_no      bigint not null,
	reason      text not null, -- as in dead_letter, or an error of the file's format
	code        text,          -- a more exact reason, such as no_value
	column_name text,
	first_key   uuid,          -- as in job_key; null: the row has no id that can be read
	at          timestamptz(3) not null default clock_timestamp()
);
create index invalid_row_batch on invalid_row (batch, row_no);

-- The arguments and results of the functions in routines/rows.sql, which describes them.
create type input_row as (
	first_key  uuid,
	kind       text,
	sha        bytea,
	batch      text,
	is_held    boolean,
	has_budget boolean,
	profile    text,
	has_time   boolean,
	revision   bigint
);

create type row_plan as (
	n           int,
	action      text,
	revision    bigint,
	batch       text,
	is_held     boolean,
	job_state   text,
	is_changed  boolean,
	job_no      bigint,
	job_batch   text,
	job_profile text,
	needs_again boolean
);

grant select on cancellation, invalid_row to draftmill_worker, draftmill_operator, draftmill_reader;
