-- The hash of a job's content by the meaning of its values; see include/core/job/meaning.h. Only C
-- can compute it, so jobs that are stored already get it later; see routines/core/meanings.sql.
alter table job_key add column meaning_sha personal_bytea;
create index job_key_without_meaning on job_key (job_no)
	where meaning_sha is null and sha is not null;
create index job_key_meaning on job_key (meaning_sha) where is_content_id;

alter table expected_job add column meaning_sha bytea;
create index expected_job_meaning on expected_job (meaning_sha) where id ^@ 'content-';

alter type input_row add attribute meaning_sha bytea;
alter type new_job add attribute meaning_sha bytea;
alter type row_event add attribute meaning_sha bytea;

drop function if exists earlier_jobs, store_revisions, rerun_jobs, rerun_outputs;
