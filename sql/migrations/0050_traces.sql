-- The OpenTelemetry trace of a job, in hex; see job_row_begin_trace() in include/core/record/row.h.
-- Both are null unless the job is traced. Its span IDs are derived from the seed.
alter table job add column trace_id text;
alter table job add column span_seed text;
