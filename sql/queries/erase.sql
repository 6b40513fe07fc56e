-- Queries of `draftmill erase`.

-- name: erase_remember
select draftmill.remember_erasure($1);

-- Erases the data subject $1, or job $2. Returns no row if an affected job is locked or a worker
-- still owns it. The caller must then try again.
-- name: erase_request
select summary from draftmill.request_erasure($1, $2) as summary where summary is not null;

-- After the data subject $2 was erased, this reports what may be left of their data, such as
-- columns that still contain their email address. It adds these findings to the JSON summary $1.
-- name: erase_result
select $1::jsonb || jsonb_strip_nulls(jsonb_build_object(
	'n_unannounced', (select n from draftmill.unannounced_withdrawals()),
	'covers_kafka', $2::text is not null,
	'n_jobs_without_subject', draftmill.count_jobs_without_subject($2),
	'not_erased', (select jsonb_agg(c) from draftmill.columns_with_address($2) c)));

-- name: erase_is_announcing
-- Returns a row while a running worker has yet to publish the withdrawal of an erased output.
select from draftmill.unannounced_withdrawals() where n > 0 and has_worker;
