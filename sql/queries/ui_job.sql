-- The queries of the job page. $1 is the job_no. In ui_job_page, $2 is the record in the job's
-- history, which was read from the same snapshot.

-- name: ui_job_page
-- Extra details for the page of job $1, such as its customer and its cost.
with record as (select $2::jsonb as r)
select json_build_object('customer', l.customer, 'email', l.email, 'language', j.language,
	'person', coalesce(j.data_subject, l.email, l.customer),
	'version', left(encode(j.profile_sha, 'hex'), 7),
	'written',
		:written
		,
	'is_released', r -> 'output' <> 'null',
	'file_format', (select case when (select fields = '{}' from final_text($1::bigint))
			then 'json' else format end
		from v_output where job_no = $1::bigint and text is not null),
	'may_withdraw', not is_erased(j.salt)
		and r #>> '{status,state}' in ('running', 'parked', 'needs_review', 'pending',
			'held', 'released', 'approved', 'edited'),
	'may_edit', r #>> '{status,state}' = 'held' and hold_of(j.batch) = 'held',
	'is_unchecked', is_unchecked,
	'reason', coalesce(r #>> '{status,withdrawal_reason}',
		(select blocker from v_held_output where job_no = $1),
		(select reason from review_end where job_no = $1 and n is null)),
	'approved_by', approver, 'edited_by', editor, 'is_approved_edit', editor = approver,
	'seconds', (r #>> '{outcome,active_ms}')::bigint / 1e3,
	'cost_usd', own_cost / 1e6,
	'total_cost_usd', (coalesce(own_cost, 0) + nullif(kept_cost($1), 0)) / 1e6,
	-- Give every source a `title` key. If the key were missing, the HTML template would show
	-- the title of the page in its place.
	'sources', (select json_agg('{"title": null}' || s)
		from jsonb_path_query(r, '$.request.sources[*] ? (@.type() == "object")') s),
	'has_one_short_source', r #> '{request,sources,1}' is null
		and length(r #>> '{request,sources,0,text}') < 2000,
	-- The figures, such as amounts, in the final text. A text that a reviewer edited is not a
	-- draft, so its figures have a null draft_no.
	'figures', (select json_agg(to_jsonb(f) || jsonb_build_object('at', flat_at)
			order by flat_at)
		from v_figure f where job_no = $1 and case when r #>> '{status,verdict}' = 'edit'
				and r -> 'decisions' <> '[]'
			then draft_no is null
			else draft_no = (r #>> '{outcome,draft_no}')::int end),
	-- The variables of an unfinished job. For a finished job, job_view_load() gets them.
	'unfinished_variables', case when r -> 'outcome' = 'null' and not is_unchecked
		then r #> '{input,variables}' end)
from record, job j, v_job_label l,
	(select sum(cost_micro_usd) from step where job_no = $1) steps (own_cost),
	lateral (select case when r #>> '{status,verdict}' in ('approve', 'edit')
			and r #>> '{status,state}' <> 'pending'
		then with_login(r #>> '{status,reviewer}', r #>> '{status,login}') end
	) approval (approver),
	-- Who last edited the text, in one of its rounds or else in a revision that it comes from.
	lateral (select coalesce(
		(select who from rounds_of(array[$1]) round_no, lateral (
			select round, with_login(reviewer, login) as who
			from job join review_end using (job_no) join decision using (job_no, n)
			where job_no = round_no and reason = 'edit' offset 0) edits
		where edits.round <= j.round order by edits.round desc limit 1),
		with_login(r #>> '{kept,edit,by}', r #>> '{kept,edit,login}'))) edit (editor),
	-- Whether the job reuses an earlier revision's text, and has yet to finish checking it.
	coalesce(r #>> '{status,state}' in ('running', 'parked') and j.round = 0
		and r #>> '{kept,plan}' <> 'write', false) as is_unchecked
where j.job_no = $1 and l.job_no = $1;

-- name: ui_job_not_held
-- Why job $1 cannot be edited, as a code for the web UI's message, and who is the cause.
select json_build_object('who', coalesce(editor, withdrawer, ''), 'code', case
	when editor is not null then 'edited' when withdrawer is not null then w.reason
	when r.job_no is not null then 'replaced'
	when hold_of(batch) = 'released' then 'released' else 'other' end)
from job j left join v_replacement r on r.job_no = $1
left join lateral (select with_login(actor, login) as editor from v_kept
	where job_no = r.by_job_no and cause = 'edit' offset 0) k on true
left join lateral (select with_login(actor, login) as withdrawer, reason from withdrawal
	where job_no = $1 and reason in ('withdrawn', 'defect')) w on true
where j.job_no = $1;

-- name: ui_job_next_edit
-- If the person $2 has edited job $1, returns the job_no of the revision that their edit created.
select to_json(k.job_no::text) from v_replacement r, lateral (
	select * from v_kept where job_no = r.by_job_no offset 0) k
where r.job_no = $1 and cause = 'edit' and actor = $2;
