-- The queries of `draftmill batch spot-check`. $1 is the batch.

-- name: spot_check_start
-- $2 is the target in percent, or null, and $3 is the actor.
select draftmill.start_spot_check($1, $2, $3);

-- name: spot_check_status
select to_json(x) from (
	select c.*, draftmill.hold_of($1) as hold,
		n_planned - n_checked as n_remaining,
		draftmill.stricter_spot_check(c) as stricter,
		array(select to_json(o) from (
			select job_no::text, current_job_no::text, id, state, score, reviewer, note,
				login, text, fields, variables, is_standard, exists (
					select from draftmill.release r
					where r.job_no = s.current_job_no) as was_released,
				draftmill.email_fate(current_job_no) as email
			from draftmill.v_spot_check_sample s
			where (s.batch, s.check_no) = (c.batch, c.check_no) order by position) o)
			as sample,
		array(select to_json(o) from (
			select job_no::text, id, score, reviewer, note, login, is_standard
			from draftmill.read_outside_sample($1) r
			where r.state = 'defect' order by r.job_no) o) as other_defects
	from draftmill.v_spot_check c where batch = $1) x;
