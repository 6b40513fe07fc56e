-- A rerun whose `batch` is empty takes the open reviews with its stop reason, whatever their batch.
-- It examines them in the order of this index, and has come as far as (done_batch, done_no).
create index open_review_reason on open_review (stop_reason, coalesce(batch, ''), job_no);

alter table rerun_progress add column done_batch text not null default '';
