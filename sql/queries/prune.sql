-- The queries of `draftmill prune`. See sql/routines/privacy/retention.sql. In the first three, $1
-- is retention_days and $2 the first day of a month, and one of them may be null.

-- name: prune_count
select draftmill.count_expired($1, $2);

-- name: prune_next
-- Prunes the next page of expired jobs. $3 is the last_no that the previous call returned.
select last_no, n_examined, n_jobs, n_dead_letters from draftmill.prune_jobs($1, $2, $3);

-- name: prune_skipped_rows
select draftmill.prune_skipped_rows($1, $2);

-- name: prune_roll_up
-- Adds queued jobs to the rollups, so that they can be pruned. Returns whether more may be queued.
select draftmill.process_rollup_queue(10000) >= 10000;

-- name: prune_drop_month
select month, n_jobs, n_bytes, blocker from draftmill.drop_month($1);
