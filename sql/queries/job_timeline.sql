-- The timeline of the job page. Each query returns some of its entries as a JSON array, and the
-- last query, ui_timeline, sorts them all. An entry has a `kind`, and a `step_no` or a time `at`.
-- partials/job_entry*.html shows an entry, and partials/job_tone.html chooses its color.
--
-- $1 is the job_no, and $2 is the job's JSON, which show_record has read from the same snapshot.

-- fragment: timeline_job
-- Begins each timeline query. `this` is the row of job $1, plus its audit trail as JSON in `r`.
with this as (
	select job.*, $2::jsonb as r from job where job_no = $1::bigint),

-- fragment: timeline_entries
select jsonb_agg(x || jsonb_build_object('kind', kind)) from entries;

-- name: ui_timeline_ends
-- The timeline's entries for the job's submission, its outcome, and any approval reused from an
-- earlier revision. The outcome's entry lists the refiner's unresolved disputes and questions, and
-- highlights the passages that they concern.
:timeline_job
replaced_jobs as (
	select job_no from replacement
	where by_job_no = $1 or by_key = (select key from job_key where job_no = $1)
	offset 0
),
requested_changes as (
	select case jsonb_typeof(issue)
		when 'string' then jsonb_build_object('snippet', null, 'suggestion', issue)
		else issue end as change
	from this
	cross join jsonb_array_elements(r #> '{request,issues}') as issue
),
remarks as (
	select issue || jsonb_build_object(
		'is_serious', true,
		'no', row_number() over (order by issue #> '{objections,0,at}')) as remark
	from this
	cross join jsonb_array_elements(r -> 'open_issues') as issue
	where issue -> 'objections' <> '[]'
),
marks as (
	select objection || jsonb_build_object('no', remark -> 'no', 'is_serious', true) as mark
	from remarks
	cross join jsonb_array_elements(remark -> 'objections') as objection
	where objection -> 'length' <> '0'
),
entries (kind, x) as (
	select 'submission', jsonb_build_object(
		'at', at,
		'no', round,
		'note', case when round = 0 then r #> '{request,kept,note}' end,
		'replaces', (select min(job_no)::text from replaced_jobs),
		'requested', (select jsonb_agg(change) from requested_changes))
	from this
	union all
	select 'outcome', r -> 'outcome' || jsonb_build_object(
		'no', draft_no + 1,
		'remarks', (select jsonb_agg(remark order by remark -> 'no') from remarks),
		'text', case when exists (select from remarks)
			then r -> 'drafts' -> draft_no::int -> 'text' end,
		'marks', (select jsonb_agg(mark order by mark -> 'at') from marks),
		'is_earlier_draft', draft_no < (
			select max(draft_no) from draft
			where job_no = $1 and from_draft_no is not null))
	from this join outcome using (job_no)
	union all
	select 'approval', r #> '{kept,approval}' || jsonb_build_object(
		'at', outcome.at,
		'reviewer', r #> '{kept,approval,by}')
	from this join outcome using (job_no)
	where r #> '{kept,approval}' <> 'null' and outcome <> 'escalated'
)
:timeline_entries

-- name: ui_timeline_calls
-- The timeline's entries for:
--   * another worker taking over the job;
--   * model calls that failed, have not finished, or returned an unusable response;
--   * the refiner's disputes and questions;
--   * the choice of the best draft among several candidates.
:timeline_job
calls as (select x from this, jsonb_array_elements(r -> 'calls') x),
comparisons as (select x || jsonb_build_object('no', (x ->> 'chosen_draft_no')::int + 1) as x
	from this, jsonb_array_elements(r -> 'comparisons') x),
entries (kind, x) as (
	select 'takeover', x from this, jsonb_array_elements(r -> 'takeovers') x
	union all
	select 'attempts', jsonb_build_object('step_no', x -> 'step_no', 'role', x -> 'role',
		'reason', reason, 'http_status', http_status, 'n', count(*), 'at', min(at),
		'detail', (array_agg(detail order by at desc))[1])
	from calls, jsonb_to_recordset(x -> 'attempts')
		as a (at timestamptz, reason text, http_status int, detail text)
	where reason not in ('intent', 'withdrawn')
	group by x, reason, http_status
	union all
	select 'call', jsonb_build_object('step_no', x -> 'step_no', 'role', x -> 'role',
		'call_no', x -> 'call_no',
		'is_open', is_open, 'has_ended', r -> 'outcome' <> 'null',
		'class', case when x ->> 'rejected' is null
			then nullif(x ->> 'class', 'complete') end,
		'shares_call', x ->> 'rejected' = 'unactionable',
		'rejected_reason', x -> 'rejected_reason',
		'rejected', split_part(x ->> 'rejected', ':', 1),
		'check', split_part(x ->> 'rejected', ':', 2),
		'at', case when is_open then x -> 'opened_at' end)
	from this, calls, lateral (select x ->> 'step_no' is null as is_open) o
	where x ->> 'class' is distinct from 'complete' or x ->> 'rejected' <> 'format'
		-- An invalid critique, comparison or tool result has an entry of its own.
		or (x ->> 'rejected' = 'format' and x ->> 'role' in ('generator', 'refiner'))
	union all
	select 'objections', jsonb_build_object('step_no', x -> 'step_no',
		'n_disputes', x -> 'n_disputes', 'n_questions', x -> 'n_questions',
		'raised', x -> 'objections',
		'shares_call', x ->> 'rejected' is not null or r -> 'drafts'
			@> jsonb_build_array(jsonb_build_object('step_no', x -> 'step_no')))
	from this, calls where x ->> 'n_disputes' is not null
	union all
	select 'comparison', x from comparisons where x ->> 'better' is not null
	union all
	select 'choice', x from comparisons where x ->> 'chosen_draft_no' is not null)
:timeline_entries

-- fragment: timeline_remarks
-- The job's drafts and critiques, for the timeline. `remarks` is a numbered list of each draft's
-- problems: first its failed checks, and then the critic's issues.
rules as (select (body::json ->> 'pass_score')::int as pass_score,
		(body::json ->> 'severity_threshold')::int as severity_threshold
	from this left join profile using (profile_sha)),
drafts as (select d.*, x
	from this, jsonb_array_elements(r -> 'drafts') x, jsonb_to_record(x) as d (draft_no int,
		step_no int, from_draft_no int, origin text, text text, checks jsonb, n_failed int,
		n_hard_failed int)),
critiques as (select c.*, x, count(*) filter (where valid and tool is null)
		over (order by step_no) as nth
	from this, jsonb_array_elements(r -> 'critiques') x, jsonb_to_record(x)
		as c (step_no int, draft_no int, valid boolean, tool text, score int,
			issues jsonb)),
checks as (select draft_no, step_no, n, c as x, c ->> 'status' as status
	from drafts, jsonb_array_elements(checks) with ordinality as e (c, n)),
remarks as (select draft_no, step_no, is_issue, is_serious, x || jsonb_build_object(
		'no', row_number() over (partition by draft_no order by is_issue, step_no, n),
		'is_serious', is_serious) as x
	from (select draft_no, step_no, n, false as is_issue, (x -> 'hard')::boolean as is_serious,
			jsonb_build_object('at', null, 'field', null, 'length', x -> 'n') || x as x
		from checks where status = 'failed'
		union all
		select draft_no, step_no, n, true, (i -> 'severity')::int >= severity_threshold,
			case when i -> 'is_disputed' = 'true' then i else i - 'objections' end
		from rules, critiques, jsonb_array_elements(issues) with ordinality as e (i, n)
		where i -> 'is_ruling' = 'false') a),

-- name: ui_timeline_drafts
-- The timeline's entries for the drafts. In each, `text` is the draft, `before` is the text that it
-- was revised from, and `marks` are its flagged passages.
:timeline_job
:timeline_remarks
entries (kind, x) as (
	select 'draft', jsonb_build_object('step_no', d.step_no, 'origin', d.origin,
		'no', d.draft_no + 1, 'text', d.text,
		'before', case d.origin when 'regenerated' then null when 'kept' then (select body
			from this, final_text((r #>> '{kept,text,job_no}')::bigint))
			else b.text end,
		'confidence', (d.x ->> 'confidence_permille')::int / 1e3,
		-- The passages to highlight. Skip problems that span a whole field or draft.
		'marks', (select jsonb_agg(x order by (x -> 'at')::int) from remarks m
			where m.draft_no = d.draft_no and (x ->> 'at')::int >= 0
				and (x ->> 'length')::int between 1 and octet_length(d.text) - 1
				and jsonb_build_array(x -> 'at', x -> 'length')
					is distinct from d.x -> 'fields' -> (x ->> 'field')))
	from drafts d left join drafts b on b.draft_no = d.from_draft_no)
:timeline_entries

-- name: ui_timeline_findings
-- The timeline's entries for what the checks, the tools and the critic found. If a draft passed all
-- checks, that is shown in the entry of its first critique, instead of in a separate entry.
:timeline_job
:timeline_remarks
summaries as (select draft_no,
		case when n_failed = 0 then (select min(step_no) from critiques c
			where c.draft_no = d.draft_no and valid and tool is null)
			end as critique_step_no,
		(select jsonb_build_object('n_failed', n_failed,
			'n_run', count(*) filter (where status <> 'skipped'),
			'skipped', jsonb_agg(x) filter (where status = 'skipped'))
			from checks c where c.draft_no = d.draft_no) as x
	from drafts d),
entries (kind, x) as (
	select 'checks', jsonb_build_object('step_no', step_no, 'checks', s.x,
		'has_failed', n_hard_failed > 0,
		'remarks', (select jsonb_agg(x order by x -> 'no')
			from remarks m where m.draft_no = d.draft_no and not is_issue))
	from drafts d join summaries s using (draft_no)
	where critique_step_no is null and (n_failed > 0 or checks <> '[]')
	union all
	select case when tool is null then 'critique' else 'tool' end,
		c.x || jsonb_build_object('nth', nth, 'remarks', listed,
			'has_failed', valid and (score < pass_score or is_serious
				or c.x -> 'n_cleared' < c.x -> 'n_rulings'),
			'pass_score', case when score < pass_score then pass_score end,
			'checks', (select s.x from summaries s where critique_step_no = c.step_no),
			'accepted', (select jsonb_agg(distinct jsonb_build_object(
					'figure', f.text, 'formula', formula,
					'derivation', derivation))
				from v_figure f where job_no = $1 and f.draft_no = c.draft_no
					and supported and valid and tool is null
					and c.x -> 'is_rulings_only' = 'false'))
	from rules, critiques c, lateral (
		select jsonb_agg(m.x order by m.x -> 'no') as listed,
			bool_or(is_serious) as is_serious
		from remarks m where m.step_no = c.step_no and is_issue) i)
:timeline_entries

-- name: ui_timeline_actions
-- The timeline's entries for events after the loop, such as decisions, scores and the release.
:timeline_job
entries (kind, x) as (
	select 'decision', x || jsonb_build_object('before', (select body from draft
		where job_no = $1 and draft_no = (r #>> '{outcome,draft_no}')::int),
		'confirmed', (select jsonb_agg(f -> 'text')
			from jsonb_array_elements(r -> 'figures') f
			where f ->> 'origin' = 'confirmed' and x ->> 'state' = 'final'))
	from this, jsonb_array_elements(r -> 'decisions') x
	union all
	select case x ->> 'state' when 'undone' then 'undo' else 'refusal' end,
		jsonb_build_object('at', x -> 'revoked_at', 'reason', x -> 'reason',
			'detail', x -> 'detail', 'login', null)
	from this, jsonb_array_elements(r -> 'decisions') x where x -> 'revoked_at' <> 'null'
	union all
	select 'refusal', x from this, jsonb_array_elements(r -> 'refusals') x
	union all
	select 'closed', jsonb_build_object('at', at, 'reason', case reason
		when 'canceled' then coalesce(cancellation_reason($1), reason) else reason end)
	from review_end where job_no = $1 and n is null
	union all
	select 'score', x || jsonb_build_object('has_failed', (x ->> 'score')::int between 1 and 2)
	from this, jsonb_array_elements(r -> 'scores') x
	union all
	select 'release', jsonb_build_object('at', ready_at, 'batch_release', r -> 'batch_release')
	from this join release using (job_no)
	union all
	select 'withdrawal', to_jsonb(w) from withdrawal w
	where job_no = $1 and (reason <> 'canceled' or cancellation_reason($1) is null)
	union all
	select case reason when 'withdrawn' then 'withdrawal' else 'cancellation' end, to_jsonb(c)
	from v_cancellation c where job_no = $1
	union all
	select 'erasure', jsonb_build_object('at', at, 'login', login)
	from erasure where job_no = $1)
:timeline_entries

-- name: ui_timeline_emails
-- The timeline's entries for the delivery of the job's email, and for any test copies of it.
:timeline_job
entries (kind, x) as (
	select 'email', to_jsonb(e) || jsonb_build_object('refused',
		:refused_recipients
		)
	from email_event e where job_no = $1
	union all
	select 'test_copy', x from this, jsonb_array_elements(r -> 'test_copies') x)
:timeline_entries

-- name: ui_timeline_relatives
-- The timeline's links to related jobs: this job's replacement, next round and other revisions. It
-- also links to the dead letters that had this job's id and revision, but different content.
:timeline_job
relatives (kind, at, other_no, no) as (
	select 'replaced', at, by_job_no, null::bigint from v_replacement where job_no = $1
	union all
	select 'round', at, job_no, round from job where parent_no = $1
	union all
	(select 'revision', n.at, n.job_no, n.revision from this, job n
	where n.id = this.id and n.source = this.source and n.revision <> this.revision
		and n.round = 0 and n.baseline_no is null
		and n.job_no not in (select by_job_no from v_replacement
			where job_no = $1 and by_job_no is not null)
	order by abs(n.revision - this.revision) limit 20)
	union all
	(select 'conflict', at, dead_letter_no, null from dead_letter
	where first_job_no = $1 order by dead_letter_no limit 20)),
entries (kind, x) as (
	select kind, jsonb_build_object('at', at, 'other_no', other_no::text, 'no', no)
	from relatives)
:timeline_entries

-- name: ui_timeline
-- Sorts the JSON array of entries $3 into one timeline. Entries from the critic-refiner loop are
-- ordered by step_no instead of by time, because workers' clocks may differ. The query also adds
-- the step's time and model call to those entries.
:timeline_job
phases (phase, kinds) as (values
	(1, '{submission}'::text[]),
	(2, '{takeover, attempts, call, objections, draft, checks, critique, tool, comparison,
		choice}'),
	(3, '{outcome, approval}'),
	(4, '{decision, undo, refusal, closed, score, release, withdrawal, replaced, round,
		cancellation, revision, conflict, erasure, email, test_copy}')),
calls as (select (x ->> 'step_no')::int as step_no,
		x || jsonb_build_object('seconds', (x ->> 'latency_ms')::bigint / 1e3) as call
	from this, jsonb_array_elements(r -> 'calls') x),
entries as (
	select case when kind = 'revision' and e.at < this.at then 0 else phase end as phase,
		e.step_no, array_position(kinds, kind) as rank, coalesce(e.at, s.at) as at,
		x || jsonb_build_object('call',
			case when kind not in ('attempts', 'checks', 'choice')
				and not x @> '{"shares_call": true}' then call end) as x
	from this, jsonb_array_elements($3::jsonb) x,
		jsonb_to_record(x) as e (kind text, step_no int, at timestamptz)
	join phases on kind = any(kinds)
	left join calls c on c.step_no = e.step_no
	left join step s on s.job_no = $1 and s.step_no = e.step_no)
select json_build_object('is_one_day', min(at)::date = max(at)::date, 'entries',
	json_agg(x || jsonb_build_object('at', at)
		order by phase, step_no, case when phase <> 2 then at end, rank, at, x -> 'n'))
from entries;
