-- The web UI's queries about emails; see routines/email/emails.sql.

-- fragment: refused_recipients
-- The recipients that the SMTP relay refused, each with the relay's reply. To avoid repetition,
-- `reply` is null if it is the same as the relay's reply for the email as a whole.
(select json_agg(json_build_object('address', one ->> 'address',
	'reply', nullif(one ->> 'reply', reply))) from json_array_elements(refused::json) one)

-- name: ui_batch_emails
-- The emails of batch $1 by state, or no row if it has none. `parts` are the segments of a stacked
-- bar, with `x` and `width` as fractions.
select json_build_object('n_queued', queued, 'n_failed', failed, 'n_unsent', queued + failed,
	'n_unknown', unknown, 'sender', sender, 'may_retry', failed + unknown > 0
		and not exists (select from batch where batch = $1 and state = 'canceled'),
	'parts', array(select to_json(p) from (
		select state, n, n / sum(n) over () as width,
			(sum(n) over (order by place) - n) / sum(n) over () as x
		from unnest('{sent, queued, failed, unknown, canceled}'::text[],
			array[sent, queued, failed, unknown, canceled]) with ordinality
			c (state, n, place)
		where n > 0 order by place) p))
from count_emails($1),
:sender_status
where sent + queued + failed + unknown + canceled > 0;

-- name: ui_job_email
-- The delivery status of the email of job $1. Returns no row if it has no email.
select to_json(x) from (
	select e.state, e.reason, e.at, message_id, reply_code, reply, sender,
		:refused_recipients
			as refused,
		case when next_attempt_at > now() then next_attempt_at end as next_attempt_at,
		(e.state = 'failed')::int as n_failed, (e.state = 'unknown')::int as n_unknown,
		e.state in ('failed', 'unknown') and b.state is distinct from 'canceled'
			and not exists (select from withdrawal where job_no = $1) as may_retry,
		b.state = 'paused' as is_batch_paused
	from v_email e left join batch b using (batch),
	:sender_status
	where job_no = $1) x;

-- name: ui_email_ended
-- Why the previewed email of job $1 will not be sent: the job was replaced, canceled or rejected.
select to_json(exact_state($1)) from v_job_state
where job_no = $1 and state in ('replaced', 'canceled', 'rejected');

-- name: ui_email_record_test_copy
-- Records that operator $3 sends a test copy of job $1's email to the address $2. Returns no row if
-- the job has been erased.
select to_json(true) where record_test_copy($1, $2, $3);
