-- The queries of `draftmill prune`. See sql/routines/privacy/retention.sql.
-- The first three cover data that is over $1 days old and from before date $2. Either may be null.

-- name: prune_count
select draftmill.count_expired($1, $2);

-- name: prune_next
-- Prunes the next page of expired jobs. $3 is the last_no that the previous call returned.
select last_no, n_examined, n_jobs, n_dead_letters from draftmill.prune_jobs($1, $2, $3);

-- name: prune_skipped_rows
select draftmill.prune_skipped_rows($1, $2);

-- name: prune_erased_subjects
select draftmill.prune_erased_subjects();

-- name: prune_roll_up
-- A job must be counted in the rollups before it can be pruned, so this processes a chunk of
-- rollup_queue. Returns true if more may be left to process.
select draftmill.process_rollup_queue(10000) >= 10000;

-- name: prune_drop_month
select month, n_jobs, n_bytes, blocker from draftmill.drop_month($1);
