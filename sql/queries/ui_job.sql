-- The queries of the job page. $1 is the job_no. In ui_job_page, $2 is the job's JSON, which the
-- query show_record has read from the same snapshot.

-- name: ui_job_page
-- The details for the job page that neither show_record nor ui_timeline.sql provides.
with record as (select $2::jsonb as r),
calls as (select x.* from record, jsonb_to_recordset(r -> 'calls')
	as x (call_no int, role text, requested_model text, model text, cost_usd numeric))
select json_build_object('customer', l.customer, 'email', l.email, 'language', j.language,
	'person', coalesce(j.data_subject, l.email, l.customer),
	'version', left(encode(j.profile_sha, 'hex'), 7),
	'written',
		:written
		,
	'is_released', r -> 'output' <> 'null',
	'file_format', (select format from v_output where job_no = $1::bigint and text is not null),
	'may_withdraw', not is_erased(j.salt)
		and r #>> '{status,state}' in ('running', 'parked', 'needs_review', 'pending',
			'held', 'released', 'approved', 'edited'),
	'may_edit', r #>> '{status,state}' = 'held' and hold_of(j.batch) = 'held',
	'is_unchecked', is_unchecked,
	'reason', coalesce(r #>> '{status,withdrawal_reason}',
		(select blocker from v_held_output where job_no = $1),
		(select reason from review_end where job_no = $1 and n is null)),
	'approved_by', case when r #>> '{status,verdict}' in ('approve', 'edit')
		and r #>> '{status,state}' <> 'pending'
		then with_login(r #>> '{status,reviewer}', r #>> '{status,login}') end,
	'models', (select json_agg(m order by call_no) from (
		select role, string_agg(distinct coalesce(model, requested_model), ', ') as names,
			min(call_no) as call_no
		from calls where requested_model is not null group by role) m),
	'n_calls', (select count(*) from calls where role <> 'tool'),
	'seconds', (r #>> '{outcome,active_ms}')::bigint / 1e3,
	'cost_usd', (select sum(cost_micro_usd) / 1e6 from step where job_no = $1),
	-- Give every source a `title` key. If the key were missing, the HTML template would show
	-- the title of the page in its place.
	'sources', (select json_agg('{"title": null}' || s)
		from jsonb_path_query(r, '$.request.sources[*] ? (@.type() == "object")') s),
	'has_one_short_source', r #> '{request,sources,1}' is null
		and length(r #>> '{request,sources,0,text}') < 2000,
	-- The figures, such as amounts, in the final text. If a reviewer edited the text, they are
	-- stored with a null draft_no, once the edit can no longer be undone.
	'figures', (select json_agg(f order by at)
		from v_figure f where job_no = $1 and case when r #>> '{status,verdict}' = 'edit'
				and r -> 'decisions' <> '[]'
			then draft_no is null
			else draft_no = (r #>> '{outcome,draft_no}')::int end),
	-- job_view_load() in C loads only finished jobs, so supply the variables of others here.
	'unfinished_variables', case when r -> 'outcome' = 'null' and not is_unchecked
		then r #> '{input,variables}' end)
from record, job j, v_job_label l,
	-- The job starts from an earlier revision's text, which no worker has checked yet.
	coalesce(r #>> '{status,state}' in ('running', 'parked') and j.round = 0
		and r #>> '{kept,plan}' <> 'write', false) as is_unchecked
where j.job_no = $1 and l.job_no = $1;

-- name: ui_job_withdraw
-- $2 is the operator's name, and $3 the note.
select to_json(withdraw($1::bigint, $2, $3));

-- name: ui_job_not_held
-- Why job $1 cannot be edited, as a code. The UI's translations have the texts, under `not_held`.
select to_json(case when exists (select from replacement where job_no = $1) then 'replaced'
	when hold_of(batch) = 'released' then 'released' else 'other' end)
from job where job_no = $1;

-- name: ui_job_next_edit
-- If the person $2 has edited job $1, returns the job_no of the revision that their edit created.
select to_json(k.job_no::text) from v_replacement r, lateral (
	select * from v_kept where job_no = r.by_job_no offset 0) k
where r.job_no = $1 and cause = 'edit' and actor = $2;
