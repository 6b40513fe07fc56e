-- The row's profile has `once_per: change`. See routines/batches/rows.sql.
alter type input_row add attribute follows_changes boolean;

-- Bookkeeping: the last day on which a row was submitted unchanged under `once_per: change`. Such a
-- row gets no job, but an earlier day's data must not replace its output. See has_later_job().
create table unchanged_row (
	first_key      uuid primary key, -- as in job_key
	submission_day date not null
) with (fillfactor = 50);            -- every run updates most rows

grant select on unchanged_row to draftmill_reader;
