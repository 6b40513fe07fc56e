-- Bookkeeping: how the last row of an id compared with its released output, under
-- `once_per: change`. See routines/batches/outdated_outputs.sql.
create table row_comparison (
	first_key        uuid primary key, -- as in job_key
	job_no           bigint not null,  -- of the output
	row_state        text not null check (row_state in ('unchanged', 'changed', 'invalid')),
	states_old_value boolean,          -- null if none of the row's values could be read
	revision         bigint not null,  -- the id's newest one, including the row's own
	submission_day   date not null
);

grant select on row_comparison to draftmill_reader;

alter type row_event add attribute output_no bigint, add attribute row_state text,
	add attribute states_old_value boolean;

-- A rerun with a source takes its released outputs, and `batch` is the new batch for their jobs.
alter table rerun add column source text;
