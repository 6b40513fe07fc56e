-- The queries of `draftmill batch spot-check`. $1 is the batch.

-- name: spot_check_start
-- Starts or continues the spot check of batch $1 on behalf of user $3. $2 is the target defect rate
-- in percent, or null for the default.
select null::json from draftmill.start_spot_check($1, $2, $3);

-- name: spot_check_status
-- The latest spot check of batch $1, with its sampled outputs. `other_defects` lists the defects
-- that people found in outputs outside that sample.
with sampled as (
	select job_no::text, current_job_no::text, id, state, score,
		reviewer, note, login, text, fields, variables, is_standard,
		exists (
			select from draftmill.release
			where release.job_no = drawn.current_job_no
		) as was_released,
		draftmill.email_fate(current_job_no) as email
	from draftmill.v_spot_check_sample drawn
	where batch = $1
		and check_no = (
			select max(check_no) from draftmill.spot_check
			where batch = $1)
	order by position
), other_defect as (
	select job_no::text, id, score, reviewer, note, login, is_standard
	from draftmill.read_outside_sample($1) outside
	where state = 'defect'
	order by outside.job_no
), status as (
	select latest.*,
		draftmill.hold_of($1) as hold,
		n_planned - n_checked as n_remaining,
		draftmill.stricter_spot_check(latest) as stricter,
		draftmill.is_bound_obsolete($1, check_no, max_defective - n_defects)
			as is_bound_obsolete,
		array(select to_json(sampled) from sampled) as sample,
		array(select to_json(other_defect) from other_defect)
			as other_defects
	from draftmill.v_spot_check latest
	where batch = $1
)
select to_json(status) from status;
