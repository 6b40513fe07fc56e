-- Under `once_per: batch`, an id has a job in every batch. These indexes let `submit` find the few
-- that matter; see routines/batches/earlier_jobs.sql.
drop index job_id;
create index job_id on job (id text_pattern_ops, job_no);

-- A prefix of each hash keeps these small.
create index job_key_sha_prefix on job_key (substr(sha, 1, 8));
create index job_key_meaning_prefix on job_key (substr(meaning_sha, 1, 8));

drop function if exists sourceless_jobs;
