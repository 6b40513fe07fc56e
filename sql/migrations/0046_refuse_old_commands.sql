-- These functions now ask which schema their caller was built for.
drop function if exists begin_submission(input_row[]), request_rerun(rerun, bigint),
	rerun_jobs(bigint[], job[], bytea[], int[]), rerun_outputs(bigint[], job[], bytea[], int[]);
