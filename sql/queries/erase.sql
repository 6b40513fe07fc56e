-- Queries of `draftmill erase`.

-- $1: the data subject; $2: a job's number. Returns no row while the erasure has to wait.
-- name: erase_request
select summary from draftmill.request_erasure($1, $2) as summary where summary is not null;

-- $1: the result of erase_request; $2: the data subject. A search for an address replaces the
-- result's `not_erased`, which covers only ids.
-- name: erase_result
select $1::jsonb || jsonb_strip_nulls(jsonb_build_object(
	'n_unannounced', (select n from draftmill.unannounced_withdrawals()),
	'n_jobs_without_subject', draftmill.count_jobs_without_subject($2),
	'not_erased', (select jsonb_agg(c) from draftmill.columns_with_address($2) c)));

-- name: erase_is_announcing
-- Returns a row while a running worker has yet to publish the withdrawal of an erased output.
select from draftmill.unannounced_withdrawals() where n > 0 and has_worker;
