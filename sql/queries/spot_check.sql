-- The queries of `draftmill batch spot-check`. $1 is the batch, except in spot_check_score.

-- name: spot_check_start
-- $2 is the target in percent, or null, and $3 is the actor.
select draftmill.start_spot_check($1, $2, $3);

-- name: spot_check_next
-- The first output without a score, or null. Its variables are converted to strings.
with latest as (select * from draftmill.spot_check where batch = $1 order by draw_no desc limit 1),
sample as (select * from draftmill.v_spot_check_sample
	where batch = $1 and check_no = (select check_no from latest))
select (select to_json(x) from (
	select job_no::text, id, (select count(score) + 1 from sample) as n,
		(select n_planned from latest), text, fields,
		array(select to_json(v) from json_each_text(variables) v) as variables
	from sample where state = 'unscored' order by position limit 1) x);

-- name: spot_check_score
-- $1 is the job, $2 the reviewer or null, $3 the score and $4 the note.
select draftmill.add_score($1, gen_random_uuid(), coalesce($2, session_user::text), $3,
	nullif($4, ''));

-- name: spot_check_status
select to_json(x) from (
	select c.*, draftmill.hold_of($1) as hold,
		n_planned - n_checked as n_remaining,
		draftmill.stricter_spot_check(c) as stricter,
		array(select to_json(o) from (
			select job_no::text, id, state, score, reviewer, note, text, fields,
				variables, exists (select from draftmill.release r
					where r.job_no = s.job_no) as was_released
			from draftmill.v_spot_check_sample s
			where (s.batch, s.check_no) = (c.batch, c.check_no) order by position) o)
			as sample
	from draftmill.v_spot_check c where batch = $1) x;
