-- The queries of the job page. $1 is the job's number, and $2 is its record, which show_record has
-- read from the same snapshot.

-- name: ui_job_page
-- What the page shows besides the record and the timeline.
with record as (select $2::jsonb as r),
calls as (select x.* from record, jsonb_to_recordset(r -> 'calls')
	as x (call_no int, role text, requested_model text, model text, cost_usd numeric))
select json_build_object('customer', l.customer, 'email', l.email, 'language', j.language,
	'person', coalesce(j.data_subject, l.email, l.customer),
	'version', left(encode(j.profile_sha, 'hex'), 7),
	'is_released', r -> 'output' <> 'null',
	'may_withdraw', j.salt is not null
		and r #>> '{status,state}' in ('held', 'released', 'approved', 'edited'),
	'reason', coalesce((select reason from withdrawal where job_no = $1::bigint),
		(select blocker from v_held_output where job_no = $1),
		(select reason from review_end where job_no = $1 and n is null)),
	'approved_by', case when r #>> '{status,verdict}' in ('approve', 'edit')
		and r #>> '{status,state}' <> 'pending' then r #>> '{status,reviewer}' end,
	'models', (select json_agg(m order by call_no) from (
		select role, string_agg(distinct coalesce(model, requested_model), ', ') as names,
			min(call_no) as call_no
		from calls where requested_model is not null group by role) m),
	'n_calls', (select count(*) from calls where role <> 'tool'),
	'seconds', (r #>> '{outcome,active_ms}')::bigint / 1e3,
	'cost_usd', (select sum(cost_micro_usd) / 1e6 from step where job_no = $1),
	'has_sources', r #> '{request,sources,0}' is not null,
	'has_one_short_source', r #> '{request,sources,1}' is null
		and length(r #>> '{request,sources,0,text}') < 2000,
	-- A pending edit has no figures until it takes effect.
	'figures', (select json_agg(json_build_object('at', at, 'length', length, 'source', source)
			order by at)
		from v_figure where job_no = $1 and case when r #>> '{status,verdict}' = 'edit'
			then draft_no is null
			else draft_no = (r #>> '{outcome,draft_no}')::int end),
	-- For variables.html and private_variables.html, until job_view_load() can read the job.
	'unfinished', (select json_build_object('has_variables', bool_or(not private),
			'has_private_variables', bool_or(private),
			'variables', json_agg(json_build_object('label', name, 'variable', name,
				'value', value, 'is_private', private)))
		from jsonb_to_recordset(r #> '{input,variables}')
			as x (name text, value text, private boolean)
		where r -> 'outcome' = 'null'))
from record, job j, v_job_label l where j.job_no = $1 and l.job_no = $1;

-- name: ui_job_timeline
-- The entries of the audit trail in order. Each has a `kind`, a `tone` and a time `at`. One with a
-- `text` may also have the text `before` it, and `marks`, the spans that were flagged in it.
with record as (select $2::jsonb as r),
this as (select j.job_no, source, id, revision, round, parent_no, baseline_no, j.at, batch, held,
		stakes_source, (body::json ->> 'pass_score')::int as pass_score,
		(body::json ->> 'severity_threshold')::int as severity_threshold
	from job j left join profile using (profile_sha) where job_no = $1::bigint),
calls as (select (x ->> 'step_no')::int as step_no, (x ->> 'call_no')::int as call_no,
		x || jsonb_build_object('seconds', (x ->> 'latency_ms')::bigint / 1e3) as x
	from record, jsonb_array_elements(r -> 'calls') x),
drafts as (select d.*, x, row_number() over (partition by origin order by draft_no) as nth
	from record, jsonb_array_elements(r -> 'drafts') x, jsonb_to_record(x) as d (draft_no int,
		step_no int, from_draft_no int, origin text, text text, checks jsonb, n_failed int,
		n_hard_failed int)),
critiques as (select c.*, x, count(*) filter (where valid and tool is null)
		over (order by step_no) as nth
	from record, jsonb_array_elements(r -> 'critiques') x, jsonb_to_record(x)
		as c (step_no int, draft_no int, valid boolean, tool text, score int, verdict text,
			issues jsonb)),
checks as (select draft_no, step_no, n, c as x, c ->> 'status' as status
	from drafts, jsonb_array_elements(checks) with ordinality as e (c, n)),
-- Failed checks and issues are numbered together within their draft.
remarks as (select draft_no, step_no, is_issue, x || jsonb_build_object(
		'no', row_number() over (partition by draft_no order by is_issue, step_no, n),
		'tone', case when is_serious then 'bad' else 'warn' end) as x
	from (select draft_no, step_no, n, false as is_issue, (x -> 'hard')::boolean as is_serious,
			jsonb_build_object('at', null, 'field', null, 'length', x -> 'n') || x as x
		from checks where status = 'failed'
		union all
		select draft_no, step_no, n, true, (i -> 'severity')::int >= severity_threshold, i
		from this, critiques, jsonb_array_elements(issues) with ordinality as e (i, n)) a),
-- If all checks of a draft passed, its first critique says so.
summaries as (select draft_no, n_failed,
		case when n_failed = 0 then (select min(step_no) from critiques c
			where c.draft_no = d.draft_no and valid and tool is null)
			end as critique_step_no,
		(select jsonb_build_object('n_failed', n_failed,
			'n_run', count(*) filter (where status <> 'skipped'),
			'skipped', jsonb_agg(x) filter (where status = 'skipped'))
			from checks c where c.draft_no = d.draft_no) as x
	from drafts d),
-- The loop's entries are ordered by step, because the clocks of workers may differ.
of_loop (step_no, rank, kind, tone, x) as (
	select step_no, 1, 'takeover', 'warn', x
	from record, jsonb_array_elements(r -> 'takeovers') x, jsonb_to_record(x) as t (step_no int)
	union all
	select c.step_no, 2, 'attempts', 'warn', jsonb_build_object('role', c.x -> 'role',
		'reason', reason, 'http_status', http_status, 'n', count(*), 'at', min(at),
		'detail', (array_agg(detail order by at desc))[1])
	from calls c, jsonb_to_recordset(x -> 'attempts')
		as a (at timestamptz, reason text, http_status int, detail text)
	where reason not in ('intent', 'withdrawn')
	group by c.call_no, c.step_no, c.x -> 'role', reason, http_status
	union all
	select step_no, 3, 'call', case when step_no is not null then 'warn' end,
		jsonb_build_object('role', x -> 'role', 'is_open', step_no is null,
			'has_ended', r -> 'outcome' <> 'null',
			'class', nullif(x ->> 'class', 'complete'),
			'rejected', split_part(x ->> 'rejected', ':', 1),
			'check', split_part(x ->> 'rejected', ':', 2),
			'at', case when step_no is null then x -> 'opened_at' end)
	from record, calls c
	where x ->> 'rejected' is not null or x ->> 'class' is distinct from 'complete'
	union all
	select d.step_no, 4, 'draft', null, jsonb_build_object('origin', d.origin, 'nth', d.nth,
		'no', d.draft_no + 1, 'text', d.text,
		'before', case when d.origin <> 'regenerated' then b.text end,
		'confidence', (d.x ->> 'confidence_permille')::int / 1e3,
		-- A check that fails for a whole field flags no passage.
		'marks', (select jsonb_agg(x order by (x -> 'at')::int) from remarks m
			where m.draft_no = d.draft_no and (x ->> 'at')::int >= 0
				and (x ->> 'length')::int between 1 and octet_length(d.text) - 1
				and jsonb_build_array(x -> 'at', x -> 'length')
					is distinct from d.x -> 'fields' -> (x ->> 'field')))
	from drafts d left join drafts b on b.draft_no = d.from_draft_no
	union all
	select step_no, 5, 'checks',
		case when n_hard_failed > 0 then 'bad' when d.n_failed > 0 then 'warn'
			else 'good' end,
		jsonb_build_object('checks', s.x, 'remarks', (select jsonb_agg(x order by x -> 'no')
			from remarks m where m.draft_no = d.draft_no and not is_issue))
	from drafts d join summaries s using (draft_no)
	where critique_step_no is null and (d.n_failed > 0 or checks <> '[]')
	union all
	select step_no, 6, case when tool is null then 'critique' else 'tool' end,
		case when not valid then 'warn' when score < pass_score or is_serious then 'bad'
			else 'good' end,
		c.x || jsonb_build_object('nth', nth, 'remarks', listed,
			'pass_score', case when score < pass_score then pass_score end,
			'checks', (select s.x from summaries s where critique_step_no = c.step_no),
			'confirmed', (select jsonb_agg(distinct jsonb_build_object(
					'figure', f.text, 'derivation', derivation))
				from v_figure f where job_no = $1 and f.draft_no = c.draft_no
					and supported and valid and tool is null))
	from this, critiques c, lateral (select jsonb_agg(m.x order by m.x -> 'no') as listed,
		bool_or(m.x ->> 'tone' = 'bad') as is_serious
		from remarks m where m.step_no = c.step_no and is_issue) i
	union all
	select step_no, e.rank, e.kind, null, x || jsonb_build_object('no', chosen_draft_no + 1)
	from record, jsonb_array_elements(r -> 'comparisons') x,
		jsonb_to_record(x) as c (step_no int, better text, chosen_draft_no int),
		lateral (values (7, 'comparison', better is not null),
			(8, 'choice', chosen_draft_no is not null)) e (rank, kind, applies)
	where applies),
afterward (at, rank, kind, tone, x) as (
	select at, 1, 'decision',
		case when state in ('undone', 'refused') then null
			when verdict = 'reject' then 'bad'
			when verdict = 'revise' or state = 'pending' then 'warn' else 'good' end,
		x || jsonb_build_object('before', (select text from drafts
			where draft_no = (r #>> '{outcome,draft_no}')::int))
	from record, jsonb_array_elements(r -> 'decisions') x,
		jsonb_to_record(x) as d (at timestamptz, state text, verdict text)
	union all
	select at, 2, case reason when 'undone' then 'undo' else 'refusal' end, 'warn',
		jsonb_build_object('detail', detail, 'login', null)
	from revocation where job_no = $1
	union all
	(select at, 2, 'refusal', 'warn', jsonb_build_object('detail', detail, 'login', login)
	from refusal where job_no = $1 order by at limit 100)
	union all
	select at, 3, 'closed', null, jsonb_build_object('reason', reason)
	from review_end where job_no = $1 and n is null
	union all
	select at, 4, 'score', case when score > 2 then 'good' when score > 0 then 'bad' end,
		jsonb_build_object('reviewer', reviewer, 'login', login, 'score', score,
			'note', note)
	from score where job_no = $1
	union all
	select ready_at, 5, 'release', 'good', jsonb_build_object('batch_release',
		(select to_jsonb(b) from batch_release b where held and b.batch = this.batch))
	from this, release where release.job_no = $1
	union all
	select at, 6, 'withdrawal', 'bad', to_jsonb(w) from withdrawal w where job_no = $1
	union all
	select at, 7, 'replaced', null, jsonb_build_object('other_no', by_job_no::text)
	from replacement where job_no = $1
	union all
	select n.at, 8, 'round', null,
		jsonb_build_object('other_no', n.job_no::text, 'no', n.round + 1)
	from job n where n.parent_no = $1
	union all
	(select n.at, 8, 'revision', null,
		jsonb_build_object('other_no', n.job_no::text, 'no', n.revision)
	from this, job n
	where n.id = this.id and n.source = this.source and n.revision <> this.revision
		and n.round = 0 and n.baseline_no is null
		and n.job_no not in (select by_job_no from replacement where job_no = $1)
	order by abs(n.revision - this.revision) limit 20)
	union all
	(select at, 8, 'conflict', 'warn', jsonb_build_object('other_no', dead_letter_no::text)
	from dead_letter where first_job_no = $1 order by dead_letter_no limit 20)
	union all
	select at, 9, 'erasure', null, jsonb_build_object('login', login)
	from erasure where job_no = $1),
entries (phase, step_no, at, rank, kind, tone, x) as (
	select 1, 0, at, 0, 'submission', null, jsonb_build_object('no', round + 1,
		'replaces', (select min(job_no)::text from replacement where by_job_no = $1),
		'requested', (select jsonb_agg(case jsonb_typeof(i) when 'string'
				then jsonb_build_object('snippet', null, 'suggestion', i)
				else i end)
			from jsonb_array_elements(r #> '{request,issues}') i))
	from this, record
	union all
	select 2, l.step_no, coalesce((l.x ->> 'at')::timestamptz, s.at), rank, kind, tone,
		l.x || jsonb_build_object('call',
			case when kind not in ('attempts', 'checks', 'choice') then c.x end)
	from of_loop l left join calls c using (step_no)
		left join step s on s.job_no = $1 and s.step_no = l.step_no
	union all
	select 3, 0, o.at, 0, 'outcome',
		case outcome when 'failed' then 'bad' when 'escalated' then 'warn' else 'good' end,
		r -> 'outcome' || jsonb_build_object('cap', cap, 'no', draft_no + 1,
			'is_earlier_draft', draft_no < (select max(draft_no) from drafts
				where from_draft_no is not null),
			'stakes_name', case when stop_reason = 'high_stakes'
				then split_part(coalesce(stakes_rule, stakes_source), ' ', 2) end)
	from this, record, outcome o where o.job_no = $1
	union all
	select case when kind = 'revision' and a.at < this.at then 0 else 4 end, 0, a.*
	from this, afterward a)
select json_build_object('is_one_day', min(at)::date = max(at)::date, 'entries',
	json_agg(x || jsonb_build_object('kind', kind, 'tone', tone, 'at', at)
		order by phase, step_no, case when phase <> 2 then at end, rank, at))
from entries;

-- name: ui_job_withdraw
-- $2 is the operator's name, and $3 the note.
select to_json(withdraw($1::bigint, $2, $3));
