-- A fix keeps what was right. See routines/kept_texts.sql.

-- Where a revision's text, verdict and approval came from, as JSON without personal data; see
-- include/job/kept.h. It is null for a job that follows no other, and in rows up to 0.2.0.
alter table job add column kept text;
create index job_kept on job (job_no) where kept is not null;

-- For the rollups: whether its draft 0 is a kept text, and whether an approval stands for that.
alter type finished_job add attribute is_kept boolean, add attribute keeps_approval boolean;

-- For the first draw of a check: the batch's jobs that are not in `outputs`. Null up to 0.2.0.
alter table spot_check add column other_jobs bigint[];

-- For the first defect of an output: the job that had the same draft by then. See defect_of().
alter table score add column current_no bigint;
create index score_current on score (current_no) where current_no is not null;
