-- Which text a person has approved, and whether that approval still covers a later revision.

-- One row for each revision that follows another. The columns that end in _no are jobs:
--   cause        rerun, row or from_scratch; or edit, replace or review, by the person `actor`
--   plan         write, review, critique or check: the least that happens to the text
--   from_no      It had the text. Under the plan `write`, that was not kept.
--   verdict_no   It passed the text, under rules that still hold.
--   edit_no      A person last edited the text there.
--   approval_no  It has the approval, which stands only as long as the text is unchanged.
--   unread       That approval is a replacement of words, so it does not cover high stakes.
--   seen_no      A person last approved or edited the text there, so one must decide again.
--   sent_by      This person sent it to review, with the same effect.
-- fixed_text_reruns lists the reruns that have changed the text around the body since its approval.
create or replace view v_kept as
select job_no, k.* from job, json_to_record(kept::json) as k (cause text, actor text, login text,
	plan text, from_no bigint, verdict_no bigint, edit_no bigint, approval_no bigint,
	approved_by text, approved_login text, override json, unread boolean, seen_no bigint,
	sent_by text, has_private boolean, fixed_text_reruns bigint[])
where kept is not null and round = 0;

-- The text that job @number has ended with: a reviewer's edit, or else its final draft. A decision
-- that a newer revision or a cancellation has cut short counts too, so that its work is not lost.
-- Returns no row if the job has not ended, or has failed.
create or replace function final_text(number bigint)
returns table (body text, fields text, final_draft draft, ended outcome, decided decision)
language sql stable as $$
	select coalesce(p.body, d.body), case when p.body is null then d.fields else p.fields end,
		d, o, p.decided
	from draftmill.outcome o left join draftmill.draft d using (job_no, draft_no)
	left join lateral (
		select p.body, p.fields, p as decided
		from draftmill.decision p left join draftmill.revocation r using (job_no, n)
		where job_no = number and (r.reason is null
			or r.reason in ('superseded', 'canceled', 'expired'))
		order by n desc limit 1) p on true
	where o.job_no = number and outcome <> 'failed'
$$;

-- Who has scored the text of job @number 1 or 2, and why. That has withdrawn its output, unless it
-- had none or had lost it before. A reviewer's later edit ends the defect.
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

-- The variables of job @j that its templates in its language or `send` name.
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

-- What a profile @version says about an email's addresses, its format and all fields but the body.
create or replace function addresses_and_fields(version jsonb) returns jsonb language sql immutable
return jsonb_build_array((version -> 'send') - 'layout', coalesce(version -> 'template', '{}')
	- case when version -> 'fields' ? 'body' then 'body' else 'text' end, version -> 'format');

-- Whether job @number relies on such an approval, and that may not cover it.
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

-- Keeps the output of such a job from being released, and has a worker take its text to review.
-- Returns false for any other job. The caller must hold the job's lock.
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

grant execute on routine final_text to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_kept, v_approval to draftmill_worker, draftmill_operator, draftmill_reader;
