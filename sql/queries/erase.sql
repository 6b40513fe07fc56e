-- Queries of `draftmill erase`.

-- $1: the data subject; $2: a job's number. Returns no row while the erasure has to wait.
-- name: erase_request
select summary from draftmill.request_erasure($1, $2) as summary where summary is not null;

-- $1: the result of erase_request.
-- name: erase_result
select $1::jsonb
	|| jsonb_build_object('n_jobs_without_subject', draftmill.count_jobs_without_subject());
