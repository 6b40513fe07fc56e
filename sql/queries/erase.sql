-- Queries of `draftmill erase`.

-- Erases the data subject $1, or job $2. Returns no row while a worker or a lock is in the way.
-- name: erase_request
select summary from draftmill.request_erasure($1, $2) as summary where summary is not null;

-- Adds what remains after erasing the data subject $2 to the summary $1 from erase_request. For an
-- email address, `not_erased` then lists every column that still contains it, and not only job ids.
-- name: erase_result
select $1::jsonb || jsonb_strip_nulls(jsonb_build_object(
	'n_unannounced', (select n from draftmill.unannounced_withdrawals()),
	'n_jobs_without_subject', draftmill.count_jobs_without_subject($2),
	'not_erased', (select jsonb_agg(c) from draftmill.columns_with_address($2) c)));

-- name: erase_is_announcing
-- Returns a row while a running worker has yet to publish the withdrawal of an erased output.
select from draftmill.unannounced_withdrawals() where n > 0 and has_worker;
