-- The queries of `draftmill show`. include/admin/job_record.h describes the record.

-- name: show_candidates
-- $1 is the name if it is a number, $2 is the name, and $3 is the source or null. A job's id
-- takes precedence over the data subjects, names and email addresses of other jobs, and those over
-- a part of a name. `state_at` is when the job or its email last changed its state.
with named as materialized (
	select job_no, source, revision, case when id = $2 then 1 when data_subject = $2
		or lower($2) = any(string_to_array(lower(contacts), E'\n')) then 2
		else 3 end as rank
	from draftmill.job
	where job_no = any(array(select draftmill.jobs_named($2)))
		and ($3::text is null or source = $3)
		and (id = $2 or baseline_no is null)) -- an evaluation job is not about a person
select json_build_object(
'jobs', (select coalesce(json_agg(x order by job_no::bigint), '[]') from (
	select j.job_no::text, source, id, revision, j.at, batch, outcome,
		draftmill.exact_state(j.job_no) as state,
		(select state from draftmill.v_job_state where job_no = j.job_no) as shown_state,
		e.state as email_state, greatest(j.at, o.at, e.at,
			(select at from draftmill.review_end where job_no = j.job_no),
			(select ready_at from draftmill.release where job_no = j.job_no),
			(select at from draftmill.withdrawal where job_no = j.job_no)) as state_at
	from draftmill.job j left join draftmill.outcome o on o.job_no = j.job_no
	left join lateral (select state, at from draftmill.v_email
		where job_no = j.job_no offset 0) e on true
	where j.job_no = any($1::bigint || array(select job_no from named
			where rank = (select min(rank) from named)))
		and ($3::text is null or source = $3)
		and (j.job_no = $1::bigint -- a name refers to the latest round
			or not exists (select from draftmill.job n where n.parent_no = j.job_no))
		and (j.job_no = $1::bigint -- an id skips what was replaced or never emailed
			or not exists (select from named n
				where j.id = $2 and n.rank = 1 and n.source = j.source
					and n.revision > j.revision and (exists (
						select from draftmill.replacement r
						where r.job_no = j.job_no)
						or draftmill.email_fate(j.job_no) = 'canceled')))
	order by j.job_no desc limit 100) x),
'dead_letters', (select coalesce(json_agg(x), '[]') from (
	select dead_letter_no::text, source, id, revision, l.at, reason, detail, l.topic,
		l.partition, l."offset",
		octet_length(value) as n_bytes, encode(value_sha, 'hex') as value_sha,
		first_job_no::text, encode(first_sha, 'hex') as first_sha, event_id,
		s.at as sent_at, z.at as erased_at, z.login as erased_by,
		case when z.is_pruned then 'retention period' end as erased_for
	from draftmill.dead_letter l
		left join lateral (select * from draftmill.erasure where job_no = dead_letter_no
			order by is_pruned limit 1) z on true
		left join draftmill.outbox b on b.job_no = dead_letter_no
		left join draftmill.outbox_sent s on s.job_no = dead_letter_no
	where (dead_letter_no = $1::bigint or id = $2 or l.key = convert_to($2, 'UTF8'))
		and ($3::text is null or source = $3)
	order by dead_letter_no limit 100) x));

-- name: show_skipped_rows
select json_build_object('skipped_rows', draftmill.skipped_rows_named($1));

-- name: show_record
-- $1 is the job's number, $2 maps stop reasons to their sentences, $3 is the member `input`, and $4
-- maps them to the text before the name of a limit. A call has no row until it ends, so calls are
-- taken from the actions of the steps, such as "call critic 1".
with stored as (
	select json_build_object('text', body, 'fields', fields::json) as output,
		exists (select from draftmill.release where job_no = $1::bigint) and not exists (
			select from draftmill.withdrawal where job_no = $1::bigint) as is_released
	from draftmill.output where job_no = $1::bigint),
issues as materialized (select * from draftmill.issues_of($1::bigint)),
objections as materialized (select * from draftmill.objections_of($1::bigint)),
escalation as (select job_no from draftmill.outcome
	where job_no = $1::bigint and outcome = 'escalated'),
kept as (
	select k.*, (select body from draftmill.final_text($1::bigint)) <> (select body
		from draftmill.final_text(draftmill.nearest_text(from_no, false))) as is_changed
	from draftmill.v_kept k where job_no = draftmill.first_round($1::bigint)),
-- A verdict or an approval is listed only if the job has ended, and it still stands.
origins (name, origin_no, more) as (
	select case plan when 'write' then 'discarded' else 'text' end, from_no,
		jsonb_build_object('is_changed', plan <> 'write' and is_changed) from kept
	union all
	select 'verdict', verdict_no, '{}' from kept join draftmill.outcome using (job_no)
	where job_no = $1::bigint and plan <> 'critique' and n_calls = 0 and not is_changed
	union all
	select 'edit', edit_no, jsonb_build_object('by', editor, 'login', editor_login,
		'is_replacement', is_replacement)
	from draftmill.last_edit($1::bigint)
	union all
	select 'approval', approval_no,
		jsonb_build_object('by', reviewer, 'login', login, 'override', override,
			'fixed_text_changes', array(
				select jsonb_build_object('actor', r.actor, 'login', r.login,
					'at', r.at)
				from kept k, draftmill.rerun r
				where k.approval_no = v_approval.approval_no
					and rerun_no = any(fixed_text_reruns) order by rerun_no),
			'is_replacement', approval_no = (select approval_no from kept where unread))
	from draftmill.v_approval where job_no = $1::bigint)
select json_build_object(
'status', (select row_to_json(x) from (
	select draftmill.exact_state($1::bigint) as state,
		(select state from draftmill.v_job_state where job_no = $1::bigint) as shown_state,
		coalesce(p.at, w.at, r.ready_at, e.at, d.due_at, o.at, z.at) as at,
		coalesce(d.reviewer, a.reviewer) as reviewer, coalesce(d.login, a.login) as login,
		coalesce(d.verdict, a.verdict) as verdict, r.ready_at as released_at,
		b.actor as released_by, b.login as released_by_login,
		case when w.reason in ('withdrawn', 'defect') then w.actor end as withdrawn_by,
		case when w.reason in ('withdrawn', 'defect') then w.login end
			as withdrawn_by_login,
		w.reason as withdrawal_reason, w.note,
		case when coalesce(w.reason, h.blocker) is not null
				then draftmill.withdrawal_message(coalesce(w.reason, h.blocker))
			when e.reason is not null and e.n is null
				then draftmill.closed_message(e.reason) end as detail,
		coalesce(p.by_job_no, (select min(job_no) from draftmill.job
			where id = j.id and parent_no = j.job_no))::text as next_job_no,
		z.at as erased_at, z.login as erased_by,
		case when z.is_pruned then 'retention period' end as erased_for
	from draftmill.job j left join draftmill.outcome o using (job_no)
		left join draftmill.release r using (job_no)
		left join lateral (select actor, login from draftmill.batch_change
			where j.held and r.job_no is not null
				and batch = j.batch and hold = 'released'
			order by change_no limit 1) b on true
		left join lateral (select * from (
				select 1, reason, actor, login, note, at
				from draftmill.v_cancellation
				where job_no = j.job_no
				union all
				select 2, reason, actor, login, note, at from draftmill.withdrawal
				where job_no = j.job_no) either (rank)
			order by rank, reason <> 'withdrawn' limit 1) w on true
		left join draftmill.v_held_output h using (job_no)
		left join draftmill.v_replacement p using (job_no)
		left join draftmill.review_end e using (job_no)
		left join lateral (select * from draftmill.erasure where job_no = j.job_no
			order by is_pruned limit 1) z on true
		left join draftmill.v_decision d on d.job_no = j.job_no
			and d.state in ('pending', 'final')
		left join draftmill.v_approval a on a.job_no = $1::bigint
	where j.job_no = $1::bigint) x),
'job', (select row_to_json(x) from (
	select job_no::text, source, id, revision, batch, tenant, data_subject, tags::json, profile,
		nullif(round, 0) as round, parent_no::text, baseline_no::text, held,
		failed_spot_check,
		encode(profile_sha, 'hex') as profile_sha, arm, stakes, stakes_source,
		standard, today, not_after, topic, partition, "offset", at
	from draftmill.job where job_no = $1::bigint) x),
'kept', (select jsonb_build_object('cause', cause, 'actor', actor, 'login', login, 'plan', plan,
		'sent_by', sent_by, 'sent_by_login', draftmill.sent_by_login(job_no),
		'rejection', draftmill.earlier_rejection(job_no),
		'text', null, 'discarded', null, 'verdict', null, 'edit', null, 'approval', null)
	|| (select coalesce(jsonb_object_agg(name, more || jsonb_build_object(
			'job_no', origin_no::text, 'is_own', origin_no = $1::bigint,
			'revision', (select revision from draftmill.job_key
				where job_no = origin_no limit 1))), '{}')
		from origins where origin_no is not null)
	from kept),
'request', (select draftmill.message_of(payload) from draftmill.job where job_no = $1::bigint),
'input', $3::json,
'drafts', (select coalesce(json_agg(x order by draft_no), '[]') from (
	select draft_no, step_no, from_draft_no, origin, body as text, confidence_permille,
		n_failed, n_hard_failed, checks::json, fields::json
	from draftmill.draft where job_no = $1::bigint) x),
-- The distinct figures of the final edit, else of the outcome's draft or the latest one.
'figures', (select coalesce(json_agg(x order by origin <> 'copied', source, at), '[]') from (
	select text, min(at) as at, origin, source, formula, derivation, supported
	from draftmill.v_figure
	where job_no = $1::bigint and case when exists (select from draftmill.review_end
			where job_no = $1::bigint and reason = 'edit') then draft_no is null
		else draft_no = coalesce(
			(select draft_no from draftmill.outcome where job_no = $1::bigint),
			(select max(draft_no) from draftmill.draft where job_no = $1::bigint)) end
	group by text, origin, source, formula, derivation, supported) x),
'critiques', (select coalesce(json_agg(x order by step_no), '[]') from (
	select step_no, draft_no, valid, invalid_reason, verdict, score, reasons,
		n_issue, shape, n_cut, n_unlisted, is_list_full or n_cut > 0 as is_list_full,
		is_rulings_only, n_rulings, n_cleared,
		coalesce(rulings, '[]')::json as rulings,
		(select requested_model from draftmill.step s where s.job_no = c.job_no
			and s.step_no = c.step_no and role = 'tool') as tool,
		(select coalesce(json_agg(shown || jsonb_build_object('is_ruling', is_ruling)
				order by n), '[]')
			from issues where step_no = c.step_no) as issues
	from draftmill.critique c where job_no = $1::bigint) x),
'open_issues', (select coalesce(json_agg(shown order by rank), '[]')
	from escalation, draftmill.standing_issues(job_no) where not is_cleared),
'is_list_full', exists (select from escalation e, draftmill.standing_critiques(e.job_no), lateral (
	select from draftmill.critique where job_no = critique_no and step_no = critique_step_no
		and (is_list_full or n_cut > 0) offset 0) c),
'comparisons', (select coalesce(json_agg(x order by step_no), '[]') from (
	select step_no, better, better_reasons, chosen_draft_no, chosen_by
	from draftmill.step where job_no = $1::bigint and (better is not null
		or chosen_by is not null)) x),
'calls', (select coalesce(json_agg(x order by call_no), '[]') from (
	select o.call_no, s.step_no, o.role, o.at as opened_at, requested_model, model, class,
		http_status, finish_reason, request_id, provider_batch,
		input_tokens, cached_tokens, output_tokens,
		trim_scale(cost_micro_usd / 1e6) as cost_usd,
		latency_ms, n_spans, n_edits, rejected, n_disputes, n_questions,
		(select coalesce(json_agg(shown order by objection), '[]') from objections
			where step_no = s.step_no) as objections,
		(select count(*) from draftmill.v_intent i where i.job_no = $1::bigint
			and i.call_no = o.call_no) as n_attempts,
		(select coalesce(json_agg(a order by attempt_no), '[]') from (
			select attempt_no, at, reason, http_status, latency_ms, detail
			from draftmill.attempt where job_no = $1::bigint
				and call_no = o.call_no) a) as attempts
	from (select call_no, min(role) as role, min(at) as at
			from draftmill.v_opened_call where job_no = $1::bigint group by 1) o
		left join draftmill.step s on s.job_no = $1::bigint and s.call_no = o.call_no) x),
'takeovers', (select coalesce(json_agg(x order by step_no), '[]') from (
	select step_no, at, worker_id, lost as n_lost,
		trim_scale(cost_micro_usd / 1e6) as cost_usd, requested_model, m.models
	from draftmill.step left join draftmill.v_model_change m using (job_no, step_no)
	where job_no = $1::bigint and input = 'resumed') x),
'outcome', (select row_to_json(x) from (
	select outcome, stop_reason,
		coalesce(($4::json ->> stop_reason) || cap, $2::json ->> stop_reason) as reason,
		stakes_rule,
		(select referral from draftmill.v_referral where job_no = $1::bigint),
		self_critiqued, draft_no, score, n_iterations, n_calls, input_tokens,
		cached_tokens, output_tokens, trim_scale(cost_micro_usd / 1e6) as cost_usd,
		active_ms, at, encode(head, 'hex') as chain_head
	from draftmill.outcome where job_no = $1::bigint) x),
'output', (select output from stored where is_released),
'withheld_output', (select output from stored where not is_released),
'decisions', (select coalesce(json_agg(x order by n), '[]') from (
	select n, v.decision_id, v.verdict, v.reviewer, v.login, v.at, v.due_at, state, reason,
		detail, note, override::json, body as text, fields::json
	from draftmill.v_decision v join draftmill.decision using (job_no, n)
	where job_no = $1::bigint) x),
'email', (select row_to_json(x) from (
	select state, reason, draftmill.email_reason_message(reason) as detail, at, next_attempt_at,
		message_id, reply_code, reply, refused
	from draftmill.v_email where job_no = $1::bigint) x),
'email_events', (select coalesce(json_agg(x order by n), '[]') from (
	select n, state, reason, draftmill.email_reason_message(reason) as detail, at, actor, login,
		message_id, reply_code, reply, refused::json
	from draftmill.email_event where job_no = $1::bigint) x),
'test_copies', (select coalesce(json_agg(x order by at), '[]') from (
	select address, actor, login, at from draftmill.test_copy where job_no = $1::bigint) x),
'waits', (select row_to_json(x) from (
	select t.worker_id, host, w.worker_id is not null and ended_at is null as alive,
		parked_for, nullif(parked_name, '') as parked_name, parked_until,
		(select json_agg(to_jsonb(p) - 'batch' order by since)
			from draftmill.v_provider_wait p
			where parked_for = 'batch_api'
				and p.batch is not distinct from nullif(job_batch, ''))
			as provider_waits
	from draftmill.queue t left join draftmill.worker w using (worker_id)
	where job_no = $1::bigint and kind = 'run') x),
'events', (select coalesce(json_agg(x order by kind = 'closed', kind), '[]') from (
	select kind, event_id, topic, partition, "offset", at
	from draftmill.outbox left join draftmill.outbox_sent using (job_no, kind)
	where job_no = $1::bigint) x),
'conflicts', (select coalesce(json_agg(x order by dead_letter_no), '[]') from (
	select dead_letter_no::text, topic, partition, "offset", at
	from draftmill.dead_letter where first_job_no = $1::bigint) x));
