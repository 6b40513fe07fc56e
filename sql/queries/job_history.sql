-- The queries of a job's history. For their JSON, see include/tools/history/job_history.h.

-- fragment: candidate_dead_letters
-- For `draftmill show NAME`: the dead letters whose dead_letter_no, id or Kafka key equals NAME.
select dead_letter_no::text, source, id, revision, letter.at, reason, detail,
	letter.topic, letter.partition, letter."offset",
	octet_length(value) as n_bytes,
	encode(value_sha, 'hex') as value_sha,
	first_job_no::text,
	encode(first_sha, 'hex') as first_sha,
	event_id,
	outbox_sent.at as sent_at,
	erasure.at as erased_at,
	erasure.login as erased_by,
	case when erasure.is_pruned then 'retention period' end as erased_for
from draftmill.dead_letter letter
left join lateral (
	select * from draftmill.erasure
	where job_no = dead_letter_no
	order by is_pruned limit 1
) erasure on true
left join draftmill.outbox on outbox.job_no = dead_letter_no
left join draftmill.outbox_sent on outbox_sent.job_no = dead_letter_no
where (dead_letter_no = $1::bigint or id = $2 or letter.key = convert_to($2, 'UTF8'))
	and ($3::text is null or source = $3)
order by dead_letter_no
limit 100

-- name: history_matches
-- The jobs and dead letters that `draftmill show NAME` finds.
--   $1  NAME as a number, or null if it is not numeric
--   $2  NAME as text
--   $3  the source to search, or null for all
-- Only the best matches are returned. An exact id ranks first, an id in another case second, a
-- whole data subject, name or other value third, and a partial match last.
-- In the result, `state_at` is when the job or its email last changed state.
with matches as materialized (
	select job_no, source, id, revision,
		case
			when id = $2 then 1
			when draftmill.any_case(id) = draftmill.any_case($2) then 2
			when draftmill.any_case($2) = any(string_to_array(draftmill.any_case(
				concat_ws(E'\n', data_subject, contacts)), E'\n')) then 3
			else 4
		end as rank
	from draftmill.job
	where job_no = any(array(select draftmill.jobs_named($2)))
		and ($3::text is null or source = $3)
		and (id = $2 or baseline_no is null) -- only its id finds an evaluation job
),
best_matches as (
	select job_no from matches where rank = (select min(rank) from matches)
),
jobs as (
	select job.job_no::text, source, id, revision, job.at, batch, outcome,
		draftmill.exact_state(job.job_no) as state,
		(select state from draftmill.v_job_state where job_no = job.job_no)
			as shown_state,
		email.state as email_state,
		greatest(job.at, outcome.at, email.at,
			(select at from draftmill.review_end where job_no = job.job_no),
			(select ready_at from draftmill.release where job_no = job.job_no),
			(select at from draftmill.withdrawal where job_no = job.job_no)
		) as state_at
	from draftmill.job
	left join draftmill.outcome on outcome.job_no = job.job_no
	left join lateral (
		select state, at from draftmill.v_email where job_no = job.job_no offset 0
	) email on true
	where job.job_no = any($1::bigint || array(select job_no from best_matches))
		and ($3::text is null or source = $3)
		and case
			when job.job_no = $1::bigint then true
			-- Skip a job that has a later round, unless the user gave its job_no.
			when exists (
				select from draftmill.job next_round
				where next_round.parent_no = job.job_no
			) then false
			-- Skip an older revision if it was replaced or its email was canceled.
			-- Under `once_per: change`, a newer release replaces it too.
			when exists (
				select from matches newer
				where newer.rank <= 2 and newer.id = job.id
					and newer.source = job.source
					and newer.revision > job.revision
			) then
				not exists (
					select from draftmill.replacement
					where job_no = job.job_no
					offset 0) -- prevents hashing the whole table
				and draftmill.email_fate(job.job_no) is distinct from 'canceled'
				and not (draftmill.follows_changes(job.profile)
					and draftmill.has_newer_release(source, id, revision))
			else true
		end
	order by job.job_no desc
	limit 100
),
dead_letters as (
	:candidate_dead_letters
)
select json_build_object(
	'jobs', (select coalesce(json_agg(jobs order by job_no::bigint), '[]') from jobs),
	'dead_letters', (select coalesce(json_agg(dead_letters), '[]') from dead_letters));

-- name: history_skipped_rows
select json_build_object('skipped_rows', draftmill.skipped_rows_named($1));

-- name: history_stop
-- Why job $1 has ended, for stop_reason_explain(). `failures` are the hard checks and the tools
-- that its draft has failed, as in history_failed_checks().
with failed_draft as (
	select job_no, draft_no, checks, severity_threshold
	from draftmill.outcome
	join draftmill.draft using (job_no, draft_no)
	join draftmill.job using (job_no)
	join draftmill.v_profile using (profile_sha)
	where job_no = $1::bigint and stop_reason = 'checks_failed'
),
failures as (
	select false as is_tool, n, result ->> 'name' as name
	from failed_draft
	cross join json_array_elements(replace(checks, '\u0000', '\ufffd')::json)
		with ordinality as results (result, n)
	where result ->> 'status' = 'failed' and result ->> 'hard' = 'true'
	union
	select true, step_no, substring(requested_model from '^tool:(.*)')
	from failed_draft
	join draftmill.critique using (job_no, draft_no)
	join draftmill.step using (job_no, step_no)
	join draftmill.issue using (job_no, step_no)
	where job_no = $1::bigint and role = 'tool' and severity >= severity_threshold
)
select (select json_build_object('stop_reason', stop_reason, 'cap', cap,
		'failures', array(select to_json(failures) from failures order by is_tool, n))
	from draftmill.outcome where job_no = $1::bigint);

-- ---- the record of job $1 ----
-- Each fragment below defines the CTEs for one part of a job's history. The query
-- history_read in job_timeline.sql combines them with the timeline.

-- fragment: record_status
-- The job's current state, who caused it, and when.
stops as (
	select 1 as rank, reason, actor, login, note, at
	from draftmill.v_cancellation where job_no = $1::bigint
	union all
	select 2, reason, actor, login, note, at
	from draftmill.withdrawal where job_no = $1::bigint
),
taken_back as (select * from stops order by rank, reason <> 'withdrawn' limit 1),
status as (
	select draftmill.exact_state($1::bigint) as state,
		(select state from draftmill.v_job_state where job_no = $1::bigint)
			as shown_state,
		coalesce(replacement.at, taken_back.at, release.ready_at, review_end.at,
			decision.due_at, outcome.at, erasure.at) as at,
		coalesce(decision.reviewer, approval.reviewer) as reviewer,
		coalesce(decision.login, approval.login) as login,
		-- A kept approval is an `edit` in v_approval even if someone else made the edit.
		coalesce(decision.verdict, case when approval.approval_no <> (
				select edit_no from draftmill.v_kept where job_no = $1::bigint)
			then 'approve' else approval.verdict end) as verdict,
		release.ready_at as released_at,
		releaser.actor as released_by,
		releaser.login as released_by_login,
		case when taken_back.reason in ('withdrawn', 'defect')
			then taken_back.actor end as withdrawn_by,
		case when taken_back.reason in ('withdrawn', 'defect')
			then taken_back.login end as withdrawn_by_login,
		taken_back.reason as withdrawal_reason,
		taken_back.note,
		case
			when taken_back.reason is not null
				then draftmill.withdrawal_message(taken_back.reason)
			when held_output.blocker is not null
				then draftmill.withdrawal_message(held_output.blocker)
			when review_end.reason is not null and review_end.n is null
				then draftmill.closed_message(review_end.reason)
		end as detail,
		coalesce(replacement.by_job_no, (
			select min(job_no) from draftmill.job next_round
			where next_round.id = job.id and next_round.parent_no = job.job_no
		))::text as next_job_no,
		erasure.at as erased_at,
		erasure.login as erased_by,
		case when erasure.is_pruned then 'retention period' end as erased_for
	from draftmill.job
	left join draftmill.outcome using (job_no)
	left join draftmill.release using (job_no)
	left join lateral (
		select actor, login from draftmill.batch_change
		where job.held and release.job_no is not null
			and batch = job.batch and hold = 'released'
		order by change_no limit 1
	) releaser on true
	left join taken_back on true
	left join draftmill.v_held_output held_output using (job_no)
	left join draftmill.v_replacement replacement using (job_no)
	left join draftmill.review_end using (job_no)
	left join lateral (
		select * from draftmill.erasure
		where job_no = job.job_no
		order by is_pruned limit 1
	) erasure on true
	left join draftmill.v_decision decision
		on decision.job_no = job.job_no and decision.state in ('pending', 'final')
	left join draftmill.v_approval approval on approval.job_no = $1::bigint
	where job.job_no = $1::bigint
),

-- fragment: record_kept
-- A new revision can reuse an earlier revision's text, critic's verdict, manual edit or approval.
-- This finds which of them job $1 reused, and the job that each came from.
kept as (
	select v_kept.*,
		(select body from draftmill.final_text($1::bigint)) <> (
			select body
			from draftmill.final_text(draftmill.nearest_text(from_no, false))
		) as is_changed
	from draftmill.v_kept
	where job_no = draftmill.first_round($1::bigint)
),
origins (name, origin_no, details) as (
	select case plan when 'write' then 'discarded' else 'text' end, from_no,
		jsonb_build_object('is_changed', plan <> 'write' and is_changed)
	from kept
	union all
	select 'verdict', verdict_no, '{}'
	from kept
	join draftmill.outcome using (job_no)
	where job_no = $1::bigint and plan <> 'critique' and n_calls = 0 and not is_changed
	union all
	select 'edit', edit_no, jsonb_build_object(
		'by', editor, 'login', editor_login, 'is_replacement', is_replacement)
	from draftmill.last_edit($1::bigint)
	union all
	select 'approval', approval_no, jsonb_build_object(
		'by', reviewer, 'login', login, 'override', override,
		'fixed_text_changes', array(
			select jsonb_build_object(
				'actor', rerun.actor, 'login', rerun.login, 'at', rerun.at)
			from kept
			join draftmill.rerun on rerun_no = any(fixed_text_reruns)
			where kept.approval_no = v_approval.approval_no
			order by rerun_no),
		'is_replacement', approval_no = (select approval_no from kept where unread))
	from draftmill.v_approval
	where job_no = $1::bigint
),
known_origins (name, origin) as (
	select name, details || jsonb_build_object(
		'job_no', origin_no::text,
		'is_own', origin_no = $1::bigint,
		'revision', (
			select revision from draftmill.job_key
			where job_no = origin_no limit 1))
	from origins
	where origin_no is not null
),
kept_with_origins (object) as (
	select jsonb_build_object(
		'cause', cause, 'actor', actor, 'login', login, 'plan', plan,
		'sent_by', sent_by,
		'sent_by_login', draftmill.sent_by_login(job_no),
		'rejection', draftmill.earlier_rejection(job_no),
		'text', null, 'discarded', null, 'verdict', null, 'edit', null,
		'approval', null
	) || (select coalesce(jsonb_object_agg(name, origin), '{}') from known_origins)
	from kept
),

-- fragment: record_drafts
-- The job's drafts, the comparisons between drafts, and the figures (such as amounts) in its final
-- text. The final text is the first of these that exists: a reviewer's edit, the draft that the
-- loop ended with, or the latest draft.
drafts as (
	select draft_no, step_no, from_draft_no, origin, body as text,
		confidence_permille, n_failed, n_hard_failed, checks::json, fields::json
	from draftmill.draft
	where job_no = $1::bigint
),
comparisons as (
	select step_no, better, better_reasons, chosen_draft_no, chosen_by
	from draftmill.step
	where job_no = $1::bigint and (better is not null or chosen_by is not null)
),
figures as (
	select text, min(flat_at) as at, origin, source, formula, derivation, supported
	from draftmill.v_figure
	where job_no = $1::bigint and case
		when exists (
			select from draftmill.review_end
			where job_no = $1::bigint and reason = 'edit'
		) then draft_no is null
		else draft_no = coalesce(
			(select draft_no from draftmill.outcome where job_no = $1::bigint),
			(select max(draft_no) from draftmill.draft where job_no = $1::bigint))
	end
	group by text, origin, source, formula, derivation, supported
),

-- fragment: record_critiques
-- The job's critiques and their issues. For an escalated job, this also finds:
--   * the issues that are still open in the final draft;
--   * the critiques of that draft that may be incomplete, because they hit the limit on issues.
issues as materialized (
	select step_no, n, shown || jsonb_build_object('is_ruling', is_ruling) as shown
	from draftmill.issues_of($1::bigint)
),
critiques as (
	select step_no, draft_no, valid, invalid_reason, verdict, score, reasons,
		n_issue, shape, n_cut, n_unlisted,
		is_list_full or n_cut > 0 as is_list_full,
		is_rulings_only, n_rulings, n_cleared,
		coalesce(rulings, '[]')::json as rulings,
		(select requested_model from draftmill.step
			where job_no = critique.job_no and step_no = critique.step_no
				and role = 'tool') as tool,
		(select coalesce(json_agg(shown order by n), '[]') from issues
			where step_no = critique.step_no) as issues
	from draftmill.critique
	where job_no = $1::bigint
),
escalation as (
	select job_no from draftmill.outcome
	where job_no = $1::bigint and outcome = 'escalated'
),
open_issues as (
	select rank, shown || jsonb_build_object('is_inherited', from_no <> job_no) as shown
	from escalation
	cross join lateral draftmill.standing_issues(job_no)
	where not is_cleared
),
full_critiques as (
	select from escalation
	cross join lateral draftmill.standing_critiques(escalation.job_no)
	cross join lateral (
		select from draftmill.critique
		where job_no = critique_no and step_no = critique_step_no
			and (is_list_full or n_cut > 0)
		offset 0
	) critique
),

-- fragment: record_calls
-- The job's model calls with their attempts, and each time that a worker resumed the job. The calls
-- are read from v_opened_call, because table `step` lacks those that have not finished.
opened_calls as (
	select call_no, min(role) as role, min(at) as at
	from draftmill.v_opened_call
	where job_no = $1::bigint
	group by call_no
),
objections as materialized (
	select * from draftmill.objections_of($1::bigint)
),
calls as (
	select opened.call_no, step.step_no, opened.role, opened.at as opened_at,
		requested_model, model, class, http_status, finish_reason, request_id,
		provider_batch, input_tokens, cached_tokens, output_tokens,
		trim_scale(cost_micro_usd / 1e6) as cost_usd,
		latency_ms, n_spans, n_edits, rejected, rejected_reason, n_disputes, n_questions,
		(select coalesce(json_agg(shown order by objection), '[]') from objections
			where step_no = step.step_no) as objections,
		(select count(*) from draftmill.v_intent
			where job_no = $1::bigint and call_no = opened.call_no) as n_attempts,
		(select coalesce(json_agg(attempt order by attempt_no), '[]') from (
			select attempt_no, at, reason, http_status,
				case when reason <> 'intent' then latency_ms end as latency_ms,
				detail
			from draftmill.attempt
			where job_no = $1::bigint and call_no = opened.call_no
		) attempt) as attempts
	from opened_calls opened
	left join draftmill.step
		on step.job_no = $1::bigint and step.call_no = opened.call_no
),
readings as ( -- the usable ones, which are too many to list
	select * from calls where role = 'reader' and class = 'complete' and rejected is null
),
takeovers as (
	select step_no, at, worker_id, lost as n_lost,
		trim_scale(cost_micro_usd / 1e6) as cost_usd,
		requested_model, v_model_change.models
	from draftmill.step
	left join draftmill.v_model_change using (job_no, step_no)
	where job_no = $1::bigint and input = 'resumed'
),

-- fragment: call_bodies
-- The HTTP bodies of each call. v_call lacks an open call that has no stored request. Such a call
-- either waits for its first attempt, or was sent before requests were recorded.
with omitted as (
	select call_no from readings where $5::boolean
),
stored as materialized ( -- so that each request is assembled only once
	select call_no, request, request_status, response
	from draftmill.v_call where job_no = $1::bigint and call_no not in (table omitted)
)
select call_no, request, response,
	coalesce(request_status, (
		select 'not recorded' from draftmill.v_intent
		where job_no = $1::bigint and call_no = opened.call_no and opened.role <> 'tool'
		limit 1)) as request_status,
	(select coalesce(json_agg(json_build_object('at', at, 'request', request)
			order by request_no), '[]')
		from draftmill.v_request
		where job_no = $1::bigint and call_no = opened.call_no
			and request_status = 'recorded'
			and request_no < (
				select max(request_no) from draftmill.request
				where job_no = $1::bigint and call_no = opened.call_no)
	) as earlier_requests
from (select distinct call_no, role from draftmill.v_opened_call where job_no = $1::bigint) opened
left join stored using (call_no)
where call_no not in (table omitted)

-- fragment: record_result
-- The job's outcome, its reviewers' decisions and its output.
ending as (
	select outcome, stop_reason, $2::text as reason,
		draftmill.last_error(job_no),
		stakes_rule,
		(select referral from draftmill.v_referral where job_no = $1::bigint),
		excerpts::jsonb - 'spans' as excerpts,
		self_critiqued, draft_no, score, n_iterations, n_calls,
		input_tokens, cached_tokens, output_tokens,
		trim_scale(cost_micro_usd / 1e6) as cost_usd,
		trim_scale((cost_micro_usd + draftmill.kept_cost(job_no)) / 1e6) as total_cost_usd,
		active_ms, at,
		encode(head, 'hex') as chain_head
	from draftmill.outcome
	where job_no = $1::bigint
),
decisions as (
	select n, decision.decision_id, decision.verdict, decision.reviewer,
		decision.login, decision.at, decision.due_at, state, reason, detail,
		(select at from draftmill.revocation
			where job_no = $1::bigint and n = decision.n) as revoked_at,
		(select findings::json from draftmill.revocation
			where job_no = $1::bigint and n = decision.n) as findings,
		note, override::json, fields::json,
		(select body from draftmill.edited_text(decision)) as text
	from draftmill.v_decision
	join draftmill.decision using (job_no, n)
	where job_no = $1::bigint
),
stored_output as (
	select json_build_object('text', body, 'fields', fields::json) as output,
		exists (select from draftmill.release where job_no = $1::bigint)
			and not exists (select from draftmill.withdrawal where job_no = $1::bigint)
			as is_released
	from draftmill.output
	where job_no = $1::bigint
),

-- fragment: record_actions
-- What else people did: decisions that were refused at once, scores, and the batch's release.
refusals as (
	select decision_id, reason, detail, login, at
	from draftmill.refusal
	where job_no = $1::bigint
	order by at limit 100
),
scores as (
	select score, reviewer, login, note, at
	from draftmill.score
	where job_no = $1::bigint
),
batch_release as (
	select actor, login, batch_release.at, check_state, is_override,
		coalesce(n_total_checked, n_checked) as n_checked, -- 0.4.0 recorded no totals
		coalesce(n_total_defects, n_defects) as n_defects,
		n_total_standard_defects, is_all_fixed
	from draftmill.job
	join draftmill.release using (job_no)
	join draftmill.batch_release using (batch)
	where job_no = $1::bigint and held
),

-- fragment: record_deliveries
-- The job's email with its history, its test copies, and its events for Kafka.
email as (
	select state, reason, draftmill.email_reason_message(state, reason) as detail,
		at, next_attempt_at, message_id, reply_code, reply, refused
	from draftmill.v_email
	where job_no = $1::bigint
),
email_events as (
	select n, state, reason, draftmill.email_reason_message(state, reason) as detail,
		at, actor, login, message_id, reply_code, reply, refused::json
	from draftmill.email_event
	where job_no = $1::bigint
),
test_copies as (
	select address, actor, login, at
	from draftmill.test_copy
	where job_no = $1::bigint
),
events as (
	select kind, event_id, topic, partition, "offset", at
	from draftmill.outbox
	left join draftmill.outbox_sent using (job_no, kind)
	where job_no = $1::bigint
),

-- fragment: record_waits
-- For an unfinished job: the worker that runs it, or the reason why it is parked.
waits as (
	select queue.worker_id, host,
		worker.worker_id is not null and ended_at is null as alive,
		parked_for, nullif(parked_name, '') as parked_name, parked_until,
		(select json_agg(to_jsonb(wait) - 'batch' order by since)
			from draftmill.v_provider_wait wait
			where parked_for = 'batch_api'
				and wait.batch is not distinct from nullif(job_batch, '')
		) as provider_waits
	from draftmill.queue
	left join draftmill.worker using (worker_id)
	where job_no = $1::bigint and kind = 'run'
),

-- fragment: record_job
message (request) as (
	select draftmill.message_of(payload) from draftmill.job where job_no = $1::bigint
),
job as (
	select job_no::text, source, id, revision, batch, tenant, data_subject,
		tags::json, profile,
		nullif(round, 0) as round,
		parent_no::text, baseline_no::text, held,
		failed_spot_check and returned_for is null as failed_spot_check, returned_for,
		encode(profile_sha, 'hex') as profile_sha,
		arm, stakes, stakes_source, standard, today, not_after, trace_id,
		topic, partition, "offset", at
	from draftmill.job
	left join lateral (
		select reason as returned_for from draftmill.withdrawal
		where job_no = parent_no and draftmill.is_doubt(reason)
	) doubt on true
	where job_no = $1::bigint
),
conflicts as (
	select dead_letter_no::text, topic, partition, "offset", at
	from draftmill.dead_letter
	where first_job_no = $1::bigint
),

-- fragment: record_doubts
-- The open doubts of a job that can still be stopped, each with the variables that the other row
-- has differently, as they were submitted.
doubts as (
	select place, reason, cause, draftmill.doubt_message(reason) as detail,
		other_id, other_no::text as other_job_no,
		(select coalesce(json_agg(json_build_object('name', key,
				'value', own.value, 'other_value', other.value) order by key), '[]')
			from json_each_text((
				select draftmill.variables_of(payload)
				from draftmill.job where job_no = $1::bigint)) own
			full join json_each_text(
				draftmill.variables_of(convert_to(other_row, 'UTF8'))) other
				using (key)
			where other_row is not null and own.value is distinct from other.value
		) as differences
	from draftmill.describe_doubts($1::bigint)
	where (select shown_state in ('running', 'parked', 'needs_review', 'held') from status)
		or (select state in ('queued', 'failed') from email)
),

-- fragment: record_call_list
case when $4::boolean then (
	select coalesce(json_agg(whole order by call_no), '[]')
	from (select * from calls left join (
		:call_bodies
	) bodies using (call_no)) whole)
else (select coalesce(json_agg(calls order by call_no), '[]') from calls) end,

-- fragment: record_object
json_build_object(
	'status', (select row_to_json(status) from status),
	'job', (select row_to_json(job) from job),
	'kept', (select object from kept_with_origins),
	'request', (select request from message),
	'input', $3::json,
	'drafts', (
		select coalesce(json_agg(drafts order by draft_no), '[]')
		from drafts),
	'figures', (
		select coalesce(json_agg(figures order by origin <> 'copied', source, at), '[]')
		from figures),
	'critiques', (
		select coalesce(json_agg(critiques order by step_no), '[]')
		from critiques),
	'open_issues', (select coalesce(json_agg(shown order by rank), '[]') from open_issues),
	'overrulings', array(
		select shown from draftmill.earlier_overrulings($1::bigint) order by at desc),
	'is_list_full', exists (select from full_critiques),
	'doubts', (select coalesce(jsonb_agg(to_jsonb(doubts) - 'place' order by place), '[]')
		from doubts),
	'comparisons', (
		select coalesce(json_agg(comparisons order by step_no), '[]')
		from comparisons),
	'calls',
		:record_call_list
	'takeovers', (
		select coalesce(json_agg(takeovers order by step_no), '[]')
		from takeovers),
	'outcome', (select row_to_json(ending) from ending),
	'output', (select output from stored_output where is_released),
	'withheld_output', (select output from stored_output where not is_released),
	'decisions', (
		select coalesce(json_agg(decisions order by n), '[]')
		from decisions),
	'refusals', array(select to_json(refusals) from refusals order by at),
	'scores', array(select to_json(scores) from scores order by at),
	'batch_release', (select row_to_json(batch_release) from batch_release),
	'email', (select row_to_json(email) from email),
	'email_events', (
		select coalesce(json_agg(email_events order by n), '[]')
		from email_events),
	'test_copies', (
		select coalesce(json_agg(test_copies order by at), '[]')
		from test_copies),
	'waits', (select row_to_json(waits) from waits),
	'events', (
		select coalesce(json_agg(events order by kind = 'closed', kind), '[]')
		from events),
	'conflicts', (
		select coalesce(json_agg(conflicts order by dead_letter_no), '[]')
		from conflicts))
