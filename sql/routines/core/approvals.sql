-- Which text a person has approved, and whether that approval still covers a later revision.

-- One row for each new revision that refers to an earlier revision's text. It unpacks the JSON in
-- job.kept, which says where the text came from and who has checked it.
--   cause              Why the revision exists: `rerun`, `row` (the input row), `from_scratch`,
--                      or an `edit`, `replace` or `review` by the person `actor`.
--   plan               What to do with the text: `write` a new one, or send it to `review`, to the
--                      critic (`critique`), or through the checks (`check`).
--   from_no            The job that the text comes from.
--   verdict_no         The job in which the text passed, if that pass is still valid.
--   edit_no            The job in which a person last edited the text.
--   approval_no        The job in which a person approved it. Any change voids the approval.
--   unread             The approval was part of a bulk search and replace, which is not enough
--                      for a high-stakes job.
--   seen_no            If the text needs a new review, the job of its last approval or edit.
--   sent_by            The person who sent the text to review, which also forces a new review.
--   fixed_text_reruns  The reruns that have changed fixed text, such as a footer, since approval.
create or replace view v_kept as
select job_no, k.* from job, json_to_record(kept::json) as k (cause text, actor text, login text,
	plan text, from_no bigint, verdict_no bigint, edit_no bigint, approval_no bigint,
	approved_by text, approved_login text, override json, unread boolean, seen_no bigint,
	sent_by text, has_private boolean, fixed_text_reruns bigint[])
where kept is not null and round = 0;

-- The text of the decision @d, without the template. It is null unless @d is an edit. A typed edit
-- is stored as it was sent. Once it has taken effect, it is returned in the form that a draft has,
-- so that the two can be compared.
create or replace function edited_text(d decision) returns table (body text)
language sql stable as $$
	select coalesce(case when draftmill.is_typed(d.fields) then (
		select draftmill.arranged_edit(d.body, t.body) from draftmill.output t
		where t.job_no = d.job_no and draftmill.is_typed(t.fields) and d.n = (
			select n from draftmill.review_end where job_no = d.job_no)) end, d.body)
$$;

-- Returns the final text of job @number: a reviewer's edit, or else the final draft. So that no
-- work is lost, an edit counts even if the job was replaced, was canceled or expired before the
-- edit took effect. Returns no row for an unfinished or failed job.
create or replace function final_text(number bigint)
returns table (body text, fields text, final_draft draft, ended outcome, decided decision)
language sql stable as $$
	select coalesce(p.body, d.body), case when p.body is null then d.fields else p.fields end,
		d, o, p.decided
	from draftmill.outcome o left join draftmill.draft d using (job_no, draft_no)
	left join lateral (
		select (select body from draftmill.edited_text(p)), p.fields, p as decided
		from draftmill.decision p left join draftmill.revocation r using (job_no, n)
		where job_no = number and (r.reason is null
			or r.reason in ('superseded', 'canceled', 'expired'))
		order by n desc limit 1) p on true
	where o.job_no = number and outcome <> 'failed'
$$;

-- If a person has marked the text of job @number as defective (a score of 1 or 2), returns that
-- person and their note. A score no longer counts once the text is edited in the job's review.
create or replace function defect_of(number bigint) returns table (reviewer text, note text)
language sql stable as $$
	select actor, note from draftmill.withdrawal where job_no = number and reason = 'defect'
	union all
	select reviewer, note from draftmill.score s where current_no = number and not exists (
		select from draftmill.review_end e
		where e.job_no = number and reason = 'edit' and e.at > s.at)
	limit 1
$$;

-- One row for each output that a person has approved, in its own review or in an earlier revision.
create or replace view v_approval as
select job_no, job_no as approval_no, verdict, reviewer, login, override::json
from review_end join decision using (job_no, n) where verdict in ('approve', 'edit')
union all
select job_no, approval_no, case when edit_no is null then 'approve' else 'edit' end, approved_by,
	approved_login, override
from v_kept join outcome using (job_no)
where approval_no is not null and outcome in ('passed', 'direct') and draft_no = 0;

-- ---- approvals that 0.3.0 or 0.4.0 has carried over to a new revision ----
-- draftmill 0.3.0 and 0.4.0 could let a new revision inherit an approval even though its variables
-- or profile had changed. The functions below check such an approval again before the output is
-- released. They are stricter than src/revision/approval.c, which checks new jobs.

-- Returns the variables of job @j that its profile uses as {{placeholders}}. `place` says where:
--   output  In the profile's `template` for the job's language.
--   email   In the profile's `send` settings.
create or replace function named_variables(j job) returns table (place text, name text)
language sql stable as $$
	with version as (
		select body::jsonb from draftmill.profile where profile_sha = j.profile_sha),
	texts (place, text) as (
		select 'output', case jsonb_typeof(t) when 'string' then t #>> '{}'
			else coalesce((select string_agg(value, ' ') from jsonb_each_text(t)
				where split_part(key, '-', 1) = coalesce(j.language, 'en')),
				t ->> 'default') end
		from version, jsonb_each(body -> 'template') field (name, t)
		union all select 'email', body ->> 'send' from version)
	select place, lower(btrim(found[1]))
	from texts, regexp_matches(text, '{{([^{}]*)}}', 'g') found,
		json_object_keys(draftmill.variables_of(j.payload)) key
	where starts_with(lower(btrim(found[1])) || '.', lower(key) || '.')
$$;

-- Extracts the parts of a profile @version that must not change after an approval: the email
-- settings except the layout, the templates of all fields except the body, and the format.
create or replace function addresses_and_fields(version jsonb) returns jsonb language sql immutable
return jsonb_build_array((version -> 'send') - 'layout', coalesce(version -> 'template', '{}')
	- case when version -> 'fields' ? 'body' then 'body' else 'text' end, version -> 'format');

-- Whether 0.3.0 or 0.4.0 let job @number reuse an earlier revision's approval, although its
-- variables, profile or stakes may differ from what was approved.
create or replace function has_stale_approval(number bigint) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	own job;
	approved job;
	own_version jsonb;
	approved_version jsonb;
	own_rules jsonb;
begin
	select * into own from job where job_no = number and round = 0
		and (kept::json ->> 'approval_no')::bigint <> job_no
		and kept::json -> 'fully_compared' is null;
	if not found or exists (select from review_end where job_no = number) then
		return false;
	end if;
	select * into approved from job where job_no = (own.kept::json ->> 'approval_no')::bigint;
	own_version := (select body::jsonb from profile where profile_sha = own.profile_sha);
	approved_version := (select body::jsonb from profile
		where profile_sha = approved.profile_sha);
	own_rules := coalesce(own_version -> 'stakes_rules', '[]');
	return approved.payload is null
		or (variables_of(own.payload)::jsonb, own.formatted_values::jsonb) is distinct from
			(variables_of(approved.payload)::jsonb, approved.formatted_values::jsonb)
		or own.profile_sha <> approved.profile_sha and own.kept::json ->> 'cause' = 'row'
		or addresses_and_fields(own_version) <> addresses_and_fields(approved_version)
		or own.stakes = 'high' and own.stakes_source is distinct from approved.stakes_source
		or (own.stakes = 'high' or own_rules @? '$[*].field')
			and not coalesce(approved_version -> 'stakes_rules', '[]') @> own_rules
		or exists (select from named_variables(own) n where not exists (
			select from named_variables(approved) a
			where a.name = n.name and a.place in (n.place, 'output')));
end $$;

-- If has_stale_approval() is true, withdraws the job's output so that a worker sends the text back
-- to review. Returns whether it did. The caller must hold the job's lock.
create or replace function return_stale_approval(number bigint) returns boolean
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	if not has_stale_approval(number) then
		return false;
	end if;
	return add_withdrawal(number, 'defect', 'draftmill',
		'Its values, its profile or its stakes have changed since it was approved.');
end $$;

-- ---- privileges ----

grant execute on routine edited_text, final_text
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_kept, v_approval to draftmill_worker, draftmill_operator, draftmill_reader;
