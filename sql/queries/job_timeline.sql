-- The timeline of job $1, which builds on the CTEs of its record in job_history.sql. Each fragment
-- makes some entries, the last one sorts them all, and history_read returns them with the record.
-- An entry has a `kind`, and a `step_no` or a time `at`. tools/show/history.c and
-- ui/partials/job_entry*.html render them.

-- fragment: timeline_remarks
-- `remarks` is a numbered list of each draft's problems: first its failed checks, and then the
-- issues of its critiques.
rules as (
	select (body::json ->> 'pass_score')::int as pass_score,
		(body::json ->> 'severity_threshold')::int as severity_threshold
	from draftmill.job left join draftmill.profile using (profile_sha)
	where job_no = $1::bigint
),
results as (
	select draft_no, step_no, n, x, x ->> 'status' as status
	from drafts, jsonb_array_elements(checks::jsonb) with ordinality as e (x, n)
),
problems (draft_no, step_no, n, is_issue, is_serious, x) as (
	select draft_no, step_no, n, false, (x -> 'hard')::boolean,
		jsonb_build_object('at', null, 'field', null, 'length', x -> 'n') || x
	from results where status = 'failed'
	union all
	select draft_no, step_no, n, true, (shown -> 'severity')::int >= severity_threshold,
		case when shown -> 'is_disputed' = 'true' then shown else shown - 'objections' end
	from rules, critiques join issues using (step_no)
	where shown -> 'is_ruling' = 'false'
),
remarks as (
	select draft_no, step_no, is_issue, is_serious, x || jsonb_build_object(
		'no', row_number() over (partition by draft_no order by is_issue, step_no, n),
		'is_serious', is_serious) as x
	from problems
),

-- fragment: timeline_ends
-- The job's submission, its outcome, and any approval reused from an earlier revision. The
-- outcome's entry lists the refiner's unresolved disputes and questions, and marks their passages.
replaced_jobs as (
	select job_no from draftmill.replacement
	where by_job_no = $1 or by_key = (select key from draftmill.job_key where job_no = $1)
	offset 0
),
requested_changes as (
	select case jsonb_typeof(issue)
		when 'string' then jsonb_build_object('snippet', null, 'suggestion', issue)
		else issue end as change
	from message, jsonb_array_elements((request -> 'issues')::jsonb) as issue
),
open_remarks as (
	select shown || jsonb_build_object(
		'is_serious', true,
		'no', row_number() over (order by shown #> '{objections,0,at}', rank)) as remark
	from open_issues where shown -> 'objections' <> '[]'
),
open_marks as (
	select objection || jsonb_build_object('no', remark -> 'no', 'is_serious', true) as mark
	from open_remarks, jsonb_array_elements(remark -> 'objections') as objection
	where objection -> 'length' <> '0'
),
end_entries (kind, x) as (
	select 'submission', jsonb_build_object(
		'at', at,
		'no', round,
		'note', case when round is null then request #> '{kept,note}' end,
		'replaces', (select min(job_no)::text from replaced_jobs),
		'requested', (select jsonb_agg(change) from requested_changes))
	from job, message
	union all
	select 'outcome', to_jsonb(ending) || jsonb_build_object(
		'no', draft_no + 1,
		'remarks', (select jsonb_agg(remark order by remark -> 'no') from open_remarks),
		'text', case when exists (select from open_remarks) then text end,
		'marks', (select jsonb_agg(mark order by mark -> 'at') from open_marks),
		'is_earlier_draft', draft_no < (
			select max(draft_no) from drafts where from_draft_no is not null))
	from ending left join drafts using (draft_no)
	union all
	select 'approval', object -> 'approval'
		|| jsonb_build_object('at', at, 'reviewer', object #> '{approval,by}')
	from kept_with_origins, ending
	where object -> 'approval' <> 'null' and outcome <> 'escalated'
),

-- fragment: timeline_calls
-- The entries for:
--   * another worker taking over the job;
--   * model calls that failed, have not finished, or returned an unusable response;
--   * all readings of long sources together;
--   * the refiner's disputes and questions;
--   * the choice of the best draft among several candidates.
call_entries (kind, x) as (
	select 'takeover', to_jsonb(takeovers) from takeovers
	union all
	select 'attempts', jsonb_build_object('step_no', step_no, 'role', role,
		'reason', reason, 'http_status', a.http_status, 'n', count(*), 'at', min(at),
		'detail', (array_agg(detail order by at desc))[1])
	from calls, json_to_recordset(attempts)
		as a (at timestamptz, reason text, http_status int, detail text)
	where reason not in ('intent', 'withdrawn')
	group by call_no, step_no, role, reason, a.http_status
	union all
	select 'call', jsonb_build_object('step_no', step_no, 'role', role, 'call_no', call_no,
		'is_open', step_no is null, 'has_ended', exists (select from ending),
		'class', case when rejected is null then nullif(class, 'complete') end,
		'shares_call', rejected = 'unactionable'
			or (rejected = 'cut_string' and step_no in (select step_no from drafts)),
		'rejection', rejection, 'rejected_reason', rejected_reason,
		'rejected', split_part(rejected, ':', 1), 'check', split_part(rejected, ':', 2),
		'at', case when step_no is null then opened_at end)
	-- An invalid critique, comparison or tool result has an entry of its own.
	from calls,
		nullif(rejected, case when role in ('critic', 'tool') then 'format' end) rejection
	where class is distinct from 'complete' or rejection is not null
	union all
	select 'reading', jsonb_build_object('step_no', max(step_no), 'shares_call', true,
		'n', count(*), 'input_tokens', sum(input_tokens),
		'cached_tokens', sum(cached_tokens), 'output_tokens', sum(output_tokens),
		'cost_usd', sum(cost_usd), 'latency_ms', sum(latency_ms),
		'models', string_agg(distinct requested_model, ', '))
	from readings having count(*) > 0
	union all
	select 'objections', jsonb_build_object('step_no', step_no,
		'n_disputes', n_disputes, 'n_questions', n_questions, 'raised', calls.objections,
		'shares_call', rejected is not null or step_no in (select step_no from drafts))
	from calls where n_disputes is not null
	union all
	select 'comparison', to_jsonb(comparisons) from comparisons where better is not null
	union all
	select 'choice', to_jsonb(comparisons) || jsonb_build_object('no', chosen_draft_no + 1)
	from comparisons where chosen_draft_no is not null
),

-- fragment: timeline_drafts
-- In a draft's entry, `before` is the text that it was revised from, and `marks` are its flagged
-- passages.
draft_entries (kind, x) as (
	select 'draft', jsonb_build_object('step_no', d.step_no, 'draft_no', d.draft_no,
		'no', d.draft_no + 1, 'origin', d.origin, 'text', d.text,
		'before', case d.origin when 'regenerated' then null when 'kept' then (
			select body from kept, draftmill.final_text(from_no) where plan <> 'write')
			else b.text end,
		'confidence', d.confidence_permille / 1e3,
		-- Skip problems that span a whole field or draft.
		'marks', (select jsonb_agg(x order by (x -> 'at')::int) from remarks m
			where m.draft_no = d.draft_no and (x ->> 'at')::int >= 0
				and (x ->> 'length')::int between 1 and octet_length(d.text) - 1
				and jsonb_build_array(x -> 'at', x -> 'length')
					is distinct from d.fields::jsonb -> (x ->> 'field')))
	from drafts d left join drafts b on b.draft_no = d.from_draft_no
),

-- fragment: timeline_findings
-- What the checks, the tools and the critic found. If a draft passed all checks, that is shown in
-- the entry of its first critique, instead of in a separate entry.
summaries as (
	select draft_no,
		case when n_failed = 0 then (select min(step_no) from critiques c
			where c.draft_no = d.draft_no and valid and tool is null)
			end as critique_step_no,
		(select jsonb_build_object('n_failed', n_failed,
			'n_run', count(*) filter (where status <> 'skipped'),
			'skipped', jsonb_agg(x) filter (where status = 'skipped'))
			from results r where r.draft_no = d.draft_no) as x
	from drafts d
),
finding_entries (kind, x) as (
	select 'checks', jsonb_build_object('step_no', step_no, 'checks', s.x,
		'has_failed', n_hard_failed > 0,
		'remarks', (select jsonb_agg(x order by x -> 'no')
			from remarks m where m.draft_no = d.draft_no and not is_issue))
	from drafts d join summaries s using (draft_no)
	where critique_step_no is null and (n_failed > 0 or checks::jsonb <> '[]')
	union all
	select case when tool is null then 'critique' else 'tool' end,
		to_jsonb(c) || jsonb_build_object('remarks', listed,
			'nth', count(*) filter (where valid and tool is null)
				over (order by step_no),
			'has_failed', valid
				and (score < pass_score or is_serious or n_cleared < n_rulings),
			'pass_score', case when score < pass_score then pass_score end,
			'checks', (select s.x from summaries s where critique_step_no = c.step_no),
			'accepted', (select jsonb_agg(distinct jsonb_build_object(
					'figure', f.text, 'formula', formula,
					'derivation', derivation))
				from draftmill.v_figure f
				where job_no = $1 and f.draft_no = c.draft_no and supported
					and valid and tool is null and not is_rulings_only))
	from rules, critiques c, lateral (
		select jsonb_agg(m.x order by m.x -> 'no') as listed,
			bool_or(is_serious) as is_serious
		from remarks m where m.step_no = c.step_no and is_issue) i
),

-- fragment: refused_recipients
-- The recipients that the SMTP relay refused, each with the relay's reply. To avoid repetition,
-- `reply` is null if it is the same as the relay's reply for the email as a whole.
(select json_agg(json_build_object('address', one ->> 'address',
	'reply', nullif(one ->> 'reply', reply))) from json_array_elements(refused::json) one)

-- fragment: timeline_actions
-- The events after the loop, such as decisions, scores, the release and the email.
action_entries (kind, x) as (
	select 'decision', to_jsonb(decisions) || jsonb_build_object(
		'before', (select text from ending join drafts using (draft_no)),
		'confirmed', (select jsonb_agg(text order by source, at) from figures
			where origin = 'confirmed' and state = 'final'))
	from decisions
	union all
	select case state when 'undone' then 'undo' else 'refusal' end, jsonb_build_object(
		'at', revoked_at, 'reason', reason, 'detail', detail, 'login', null,
		'edit_findings', findings)
	from decisions where revoked_at is not null
	union all
	select 'refusal', to_jsonb(refusals) from refusals
	union all
	select 'closed', jsonb_build_object('at', at, 'reason', case reason
		when 'canceled' then coalesce(draftmill.cancellation_reason($1), reason)
		else reason end)
	from draftmill.review_end where job_no = $1 and n is null
	union all
	select 'score', to_jsonb(scores) || jsonb_build_object('has_failed', score between 1 and 2)
	from scores
	union all
	select 'batch_release', to_jsonb(batch_release) from batch_release
	union all
	select 'release', jsonb_build_object('at', released_at)
	from status where released_at is not null
	union all
	select case when reason = 'withdrawn' or rank = 2 then 'withdrawal' else 'cancellation' end,
		to_jsonb(stops)
	from stops
	where rank = 1 or reason <> 'canceled' or draftmill.cancellation_reason($1) is null
	union all
	select 'erasure', jsonb_build_object('at', at, 'login', login)
	from draftmill.erasure where job_no = $1
	union all
	select 'email', to_jsonb(email_events) || jsonb_build_object('refused_recipients',
		:refused_recipients
		)
	from email_events
	union all
	select 'test_copy', to_jsonb(test_copies) from test_copies
),

-- fragment: timeline_relatives
-- Links to related jobs: this job's replacement, next round and other revisions, and the dead
-- letters that had its id and revision, but different content.
relatives (kind, at, other_no, no) as (
	select 'replaced', at, by_job_no, null::bigint
	from draftmill.v_replacement where job_no = $1
	union all
	select 'round', at, job_no, round from draftmill.job where parent_no = $1
	union all
	(select 'revision', n.at, n.job_no, n.revision from job this, draftmill.job n
	where n.id = this.id and n.source = this.source and n.revision <> this.revision
		and n.round = 0 and n.baseline_no is null
		and n.job_no not in (select by_job_no from draftmill.v_replacement
			where job_no = $1 and by_job_no is not null)
	order by abs(n.revision - this.revision) limit 20)
	union all
	(select 'conflict', at, dead_letter_no::bigint, null from conflicts order by 3 limit 20)
),

-- fragment: timeline
-- Entries from the critic-refiner loop are ordered by step_no instead of by time, because workers'
-- clocks may differ. They also get their step's time and model call.
phases (phase, kinds) as (values
	(1, '{submission}'::text[]),
	(2, '{takeover, attempts, call, reading, objections, draft, checks, critique, tool,
		comparison, choice}'),
	(3, '{outcome, approval}'),
	(4, '{decision, undo, refusal, closed, score, batch_release, release, withdrawal, replaced,
		round, cancellation, revision, conflict, erasure, email, test_copy}')
),
entries (kind, x) as (
	table end_entries union all table call_entries union all table draft_entries
	union all table finding_entries union all table action_entries
	union all
	select kind, jsonb_build_object('at', at, 'other_no', other_no::text, 'no', no)
	from relatives
),
placed_entries as (
	select case when kind = 'revision' and e.at < job.at then 0 else phase end as phase,
		e.step_no, array_position(kinds, kind) as rank, coalesce(e.at, s.at) as at,
		x || jsonb_build_object('kind', kind, 'call',
			case when kind not in ('attempts', 'checks', 'choice')
				and not x @> '{"shares_call": true}'
			then to_jsonb(c) || jsonb_build_object('seconds', c.latency_ms / 1e3)
			end) as x
	from job, entries
	cross join jsonb_to_record(x) as e (step_no int, at timestamptz)
	join phases on kind = any(kinds)
	left join calls c on c.step_no = e.step_no
	left join draftmill.step s on s.job_no = $1 and s.step_no = e.step_no
),
timeline as (
	select min(at)::date = max(at)::date as is_one_day,
		json_agg(x || jsonb_build_object('at', at) order by phase, step_no,
			case when phase <> 2 then at end, rank, at, x -> 'n') as entries
	from placed_entries
)

-- name: history_read
-- Everything that is recorded about job $1.
--   $2  the explanation of its stop reason
--   $3  the job's input, which is copied into the record as `input`
--   $4  whether the record's calls have their requests and responses
--   $5  whether those of `readings` are left out
with
:record_status
:record_kept
:record_drafts
:record_critiques
:record_calls
:record_result
:record_actions
:record_deliveries
:record_waits
:record_doubts
:record_job
:timeline_remarks
:timeline_ends
:timeline_calls
:timeline_drafts
:timeline_findings
:timeline_actions
:timeline_relatives
:timeline
select json_build_object(
	'record',
		:record_object
		,
	'timeline', (select entries from timeline),
	'is_one_day', (select is_one_day from timeline),
	'n_calls', (select count(*) from calls where role <> 'tool'),
	'models', (select json_agg(models order by call_no) from (
		select role, min(call_no) as call_no, string_agg(distinct case role
			when 'tool' then substring(requested_model from '^tool:(.*)')
			else coalesce(model, requested_model) end, ', ') as names
		from calls where requested_model is not null group by role) models),
	'job_stakes_cause', (select stakes_cause::json from draftmill.job where job_no = $1),
	'draft_stakes_cause', (select stakes_cause::json from draftmill.outcome where job_no = $1));
