-- A fix keeps what was right: a new revision starts from the current text of its id.
--
-- text_source() finds the job that has this text, and current_text() says what the loop and people
-- have decided about it. From these, src/revision/plan.c plans the new revision, and stores the
-- plan with it. That job has its own copy of the text, so it does not depend on the earlier one.
--
-- Neither can change in between, because a job is decided only under its lock and while it has no
-- newer revision. `rerun` takes that lock first, and place_jobs() checks the source again.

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
create or replace view v_kept as
select job_no, k.* from job, json_to_record(kept::json) as k (cause text, actor text, login text,
	plan text, from_no bigint, verdict_no bigint, edit_no bigint, approval_no bigint,
	approved_by text, approved_login text, override json, unread boolean, seen_no bigint,
	sent_by text, has_private boolean)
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

-- The job whose text revision @new_revision of an id starts from, or null if it starts anew. That
-- is the newest one with a text or a request for a person, unless the id was settled since, or its
-- batch was canceled. If the new revision has the same content @new_sha as a pending one, its
-- sender wants another text.
create or replace function text_source(identity uuid, new_revision bigint,
	new_sha bytea default null) returns bigint
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	earlier record;
	number bigint;
begin
	for earlier in
		select r.*, j.salt, j.not_after, j.kept::json ->> 'cause' as cause,
			row_number() over (order by r.revision desc) = 1 as is_newest
		from revisions_of(array[identity]) r
		left join lateral (select * from job where job_no = r.job_no offset 0) j on true
		where r.revision < new_revision order by r.revision desc
	loop
		exit when earlier.state not in ('pending', 'expired');
		continue when earlier.job_no is null;
		exit when earlier.salt is null
			or (select state from batch where batch = earlier.batch) = 'canceled';
		exit when earlier.is_newest and earlier.sha = new_sha
			and cancellation_reason(earlier.job_no) is null
			and (earlier.not_after <= now()) is not true;
		number := earlier.job_no;
		while number is not null loop
			if (select body is not null or (ended).stop_reason = 'referred'
				from final_text(number))
			then
				return number;
			end if;
			number := (select parent_no from job where job_no = number);
		end loop;
		-- What a person has asked for counts before a worker gets to it.
		if earlier.cause not in ('rerun', 'row') then
			return first_round(earlier.job_no);
		end if;
	end loop;
	return null;
end $$;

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

-- Who last sent job @number to review, or has kept it there, and why. `reviewer` is null if nobody
-- did in this round or an earlier one.
create or replace function review_request(number bigint, out reviewer text, out note text)
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	select * into reviewer, note from defect_of(number);
	if reviewer is null then
		select (decided).reviewer, (decided).note into reviewer, note
			from final_text(number) where (decided).verdict in ('revise', 'reject');
	end if;
	if reviewer is null then
		select r.reviewer, r.note into reviewer, note
			from job, review_request(parent_no) r
			where job_no = number and parent_no is not null;
	end if;
end $$;

-- Whether the output of a job is intact and contains each part of this text, or the job has none.
-- A text that was altered in the database must not be sealed again with its approval.
create or replace function is_text_of_output(number bigint, body text, fields text) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return (select bool_and(strpos(t.body, part) > 0) and output_is_intact(number)
		from output t, lateral (select value from json_each_text(split_fields($2, $3))
			union all select $2 where $3 is null) p (part)
		where job_no = number having count(*) > 0) is not false;
end $$;

-- The first round of job @number, for revision_read() in C. It has its profile version unless that
-- is @known_version, and no payload if the job is erased or its month was dropped.
create or replace function job_to_load(number bigint, known_version bytea default null)
returns json language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	first_no constant bigint := first_round(number);
	j job;
begin
	select * into j from job where job_no = first_no;
	return json_build_object('source', j.source, 'id', j.id, 'revision', j.revision,
		'stakes', j.stakes, 'standard', j.standard,
		'today', coalesce(j.today, to_char(local_day(j.at), 'YYYY-MM-DD')),
		'payload', convert_from(j.payload, 'UTF8'), 'formatted_values', j.formatted_values,
		'profile_sha', encode(j.profile_sha, 'hex'),
		'version', (select body from profile where profile_sha = j.profile_sha
			and profile_sha is distinct from known_version));
end $$;

-- The same for the revisions before job @number, once for each other set of variables.
create or replace function revisions_to_load(number bigint, known_version bytea default null)
returns json language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return (select json_agg(job_to_load(earlier_no, known_version)) from (
		select min(r.job_no) as earlier_no
		from job_key own cross join revisions_of(array[own.first_key]) r
		left join lateral (
			select payload from job where job_no = r.job_no offset 0) j on true
		where own.job_no = number and r.revision <= own.revision and r.job_no is not null
		group by variables_of(j.payload)::text
		having min(r.revision) < min(own.revision)) different);
end $$;

-- What a next revision can keep of job @number, for current_text_read() in C.
-- Its members are those of v_kept, as that revision would have them, and:
--   body, fields, checks, figures  the text, as in table `draft`; null if there is none
--   review_reason                  its stop reason, unless it has passed or was approved
--   is_standard                    it is the standard text, which no model has changed
--   note, requests                 what sent_by said, and what each round was asked to change
--   referral                       why the generator asked for a person, unless one has approved
--   job                            its job_to_load()
--   approved_job                   that of its approval, if an earlier revision has that
--   earlier_jobs                   its revisions_to_load(), if a person has edited the text
create or replace function current_text(number bigint, known_version bytea default null)
returns json language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	rounds constant bigint[] := array(select * from rounds_of(array[number]));
	first job;
	k v_kept;
	t record;
	p decision;
	sent record;
	is_as_kept boolean;
	is_approved constant boolean := exists (select from review_end
		where job_no = number and reason in ('approve', 'edit'));
	has_defect constant boolean := exists (select from defect_of(number));
	is_sound boolean;
	approval record;
	last_edit_no bigint;
	approved_no bigint;
begin
	select * into first from job where job_no = any(rounds) and round = 0;
	if first.payload is null then
		return null;
	end if;
	select * into k from v_kept where job_no = first.job_no;
	select * into t from final_text(number);
	p := t.decided;
	is_as_kept := (t.final_draft).origin = 'kept' and p.body is null;
	is_sound := is_text_of_output(number, t.body, t.fields) and not has_defect;
	-- A kept approval also outlasts a critique that has ended in a review without a change.
	select * into approval from (
		select number as no, p.reviewer, p.login, p.override::json, false as unread
		where is_approved
		union all
		select k.approval_no, k.approved_by, k.approved_login, k.override, k.unread
		where is_as_kept and p.n is null and ((t.ended).outcome <> 'escalated'
			or k.plan = 'critique' and (t.ended).stop_reason <> 'needs_approval')
		) either where is_sound;
	select * into sent from review_request(number) where reviewer is not null;
	if not found then
		select k.sent_by as reviewer, message_of(first.payload) #>> '{kept,note}' as note
		into sent;
	end if;
	last_edit_no := coalesce((select max(r) from unnest(rounds) r, final_text(r)
		where (decided).verdict = 'edit'), k.edit_no);
	approved_no := coalesce(approval.no, k.approval_no); -- it may not have started yet

	return json_strip_nulls(json_build_object('from_no', number::text,
		'has_ended', t.body is not null, 'body', t.body, 'fields', t.fields,
		'is_standard', (select standard = 'used' from job where job_no = number)
			and (t.final_draft).from_draft_no is null,
		'checks', (t.final_draft).checks,
		'figures', case when is_approved and p.body is not null
			then (select figures from output where job_no = number)
			else (t.final_draft).figures end,
		'verdict_no', (case when not is_sound or p.body is not null then null
			when is_as_kept and k.plan <> 'critique' and (t.ended).n_calls = 0
				then k.verdict_no
			when has_passed((t.ended).outcome, (t.ended).stop_reason) then number
			end)::text,
		'edit_no', last_edit_no::text,
		'seen_no', coalesce((select max(r) from unnest(rounds) r, final_text(r)
			where (decided).verdict in ('approve', 'edit')), k.seen_no)::text,
		'approval_no', approval.no::text, 'approved_by', approval.reviewer,
		'approved_login', approval.login, 'override', approval.override,
		'unread', approval.unread, 'has_private', k.has_private and p.body is null,
		'sent_by', case when approval.no is null then sent.reviewer end,
		'note', case when approval.no is null then sent.note end,
		'referral', (select referral from v_referral
			where job_no = number and not is_approved),
		'review_reason', case
			when has_defect then 'spot_check_failed'
			when (t.ended).outcome = 'escalated' and not is_approved
				then (t.ended).stop_reason end,
		'requests', array(select r.note from job j, review_request(j.parent_no) r
			where j.job_no = any(rounds) and round > 0 and r.note is not null
			order by round),
		'job', job_to_load(number, known_version),
		'approved_job', case when approved_no <> all(rounds)
			then job_to_load(approved_no, known_version) end,
		'earlier_jobs', case when last_edit_no is not null
			then revisions_to_load(number, known_version) end));
end $$;

-- One row for each output that a person has approved, in its own review or in an earlier revision.
create or replace view v_approval as
select job_no, job_no as approval_no, verdict, reviewer, login, override::json
from review_end join decision using (job_no, n) where verdict in ('approve', 'edit')
union all
select job_no, approval_no, case when edit_no is null then 'approve' else 'edit' end, approved_by,
	approved_login, override
from v_kept join outcome using (job_no)
where approval_no is not null and outcome in ('passed', 'direct') and draft_no = 0;

-- ---- approvals that 0.3.0 has carried over ----
-- It did not compare private values or stakes, as src/revision/approval.c now does. These functions
-- stand in for that when such an output is about to be released. They are stricter, because they
-- compare values as they were submitted, and a list as a whole.

-- The values of job @j that its templates in its language, `send` or its stakes rules name.
create or replace function named_values(j job) returns table (place text, name text, value jsonb)
language sql stable as $$
	with version as (
		select body::jsonb from draftmill.profile where profile_sha = j.profile_sha),
	texts (place, text) as (
		select 'output', case jsonb_typeof(t) when 'string' then t #>> '{}'
			else coalesce((select string_agg(value, ' ') from jsonb_each_text(t)
				where split_part(key, '-', 1) = coalesce(j.language, 'en')),
				t ->> 'default') end
		from version, jsonb_each(body -> 'template') field (name, t)
		union all select 'email', body ->> 'send' from version),
	names (place, name) as (
		select place, btrim(found[1])
		from texts, regexp_matches(text, '{{([^{}]*)}}', 'g') found
		union select 'rule', rule ->> 'variable'
		from version, jsonb_array_elements(body -> 'stakes_rules') rule
		where j.stakes = 'high')
	select place, lower(name), jsonb_build_array(value, j.formatted_values::jsonb -> key)
	from names join jsonb_each(draftmill.variables_of(j.payload)::jsonb)
		on starts_with(lower(name) || '.', lower(key) || '.')
$$;

-- Whether job @number relies on such an approval, and that may not cover its values or its stakes.
create or replace function has_stale_approval(number bigint) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	own job;
	approved job;
	own_rules jsonb;
	approved_rules jsonb;
begin
	select * into own from job where job_no = number and round = 0
		and (kept::json ->> 'approval_no')::bigint <> job_no
		and kept::json -> 'compared' is null;
	if not found or exists (select from review_end where job_no = number) then
		return false;
	end if;
	select * into approved from job where job_no = (own.kept::json ->> 'approval_no')::bigint;
	select coalesce(body::jsonb -> 'stakes_rules', '[]') into own_rules
		from profile where profile_sha = own.profile_sha;
	select coalesce(body::jsonb -> 'stakes_rules', '[]') into approved_rules
		from profile where profile_sha = approved.profile_sha;
	return approved.payload is null
		or own.stakes = 'high' and own.stakes_source is distinct from approved.stakes_source
		or (own.stakes = 'high' or own_rules @? '$[*].field')
			and not approved_rules @> own_rules
		or exists (select from named_values(own) n where not exists (
			select from named_values(approved) a
			where (a.name, a.value) = (n.name, n.value)
				and a.place in (n.place, 'output')))
		-- A value that is gone: the approved row under the later profile has it.
		or exists (select name from named_values(jsonb_populate_record(own,
				jsonb_build_object('payload', approved.payload)))
			except select name from named_values(own));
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
		'Its values or its stakes have changed since it was approved.');
end $$;

-- ---- privileges ----

grant execute on routine text_source, current_text, revisions_to_load
	to draftmill_worker, draftmill_operator;
grant execute on routine final_text, job_to_load
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_kept, v_approval to draftmill_worker, draftmill_operator, draftmill_reader;
