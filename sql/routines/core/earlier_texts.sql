-- The history of a text that was kept across revisions, for display: who edited it, and which
-- issues still apply. See batches/kept_texts.sql.
--
-- The functions here that are granted to reviewers do not check access to the job, so they must
-- never return its text. ui/reviewer_views.sql uses them to decide which earlier revisions a
-- reviewer is allowed to read.

-- Returns @number if that job has a final text, or else the job_no of the nearest earlier revision
-- that has one. With @must_be_read, it skips texts that a bulk search and replace has produced and
-- that no reviewer has approved.
create or replace function nearest_text(number bigint, must_be_read boolean) returns bigint
language plpgsql stable strict security definer set search_path = draftmill, pg_temp as $$
declare
	k constant json := (select kept from job where job_no = number);
begin
	if exists (select from final_text(number) where body is not null and (not must_be_read
		or k ->> 'cause' is distinct from 'replace'
		or (decided).verdict in ('approve', 'edit')))
	then
		return number;
	end if;
	return nearest_text((k ->> 'from_no')::bigint, must_be_read);
end $$;

-- For the diff on the review page: returns the earlier revision to compare job @number with. That
-- is the last revision that a person approved or edited, or failing that, the one whose text the
-- job started from. Returns null if neither exists.
create or replace function compared_job(number bigint) returns bigint
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	first_no constant bigint := first_round(number);
begin
	return (select nearest_text(coalesce(nullif(seen_no, job_no), from_no), true)
		from v_kept where job_no = first_no);
end $$;

-- If job @number reuses the text of an earlier revision, returns the person who last edited that
-- text. Returns no row if nobody has edited it.
drop function if exists last_edit;
create or replace function last_edit(number bigint)
returns table (edit_no bigint, editor text, is_replacement boolean, editor_login text)
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	first_no constant bigint := first_round(number);
begin
	edit_no := (select k.edit_no from v_kept k where job_no = first_no);
	if edit_no is null then
		return;
	end if;
	select (decided).reviewer, false, (decided).login into editor, is_replacement, editor_login
		from final_text(edit_no) where (decided).verdict = 'edit' and edit_no <> first_no;
	if not found then
		select actor, cause = 'replace', login into editor, is_replacement, editor_login
			from v_kept where job_no = last_edit.edit_no;
	end if;
	return next;
end $$;

-- Identifies the person who sent the text of job @number to review. v_kept.sent_by has only the
-- name that they typed, which could be anyone's, so this returns the database logins that they
-- used, separated by commas.
create or replace function sent_by_login(number bigint) returns text
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	first_no constant bigint := first_round(number);
begin
	return (select string_agg(distinct login, ', ')
		from jobs_of_id((select first_key from job_key where job_no = first_no)) k,
			lateral (select actor, login from v_kept
				where job_no = k.job_no and cause = 'review'
				union all select reviewer, login from decision
				where job_no = k.job_no and verdict in ('revise', 'reject')
				union all select reviewer, login from score
				where job_no = k.job_no and score <= 2) request
		where actor = (select sent_by from v_kept where job_no = first_no));
end $$;

-- Finds the critiques that apply to the final draft of job @number: the latest by the critic, and
-- the latest by each checking tool. A reused text may have been critiqued in an earlier round or
-- revision, so those jobs are searched too.
--   critique_no       The job_no of the job that has the critique.
--   critique_step_no  The critique's step_no. If null, the row stands for the refiner's objections
--                     in that job instead of a critique.
--   age               0 for job @number, 1 for the job before it, and so on.
--   is_moved          The text changed after the critique, so the issues' offsets may be wrong.
create or replace function standing_critiques(number bigint)
returns table (critique_no bigint, critique_step_no int, age int, is_moved boolean)
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	own constant text := (select (final_draft).body from final_text(number));
	wanted text := own;
	seen text[] := '{}';
	reader text; -- a tool's name, or '' for the critic
begin
	age := 0;
	critique_no := number;
	while critique_no is not null loop
		is_moved := wanted <> own;
		if '' <> all(seen) and exists (select from step
				where job_no = critique_no and n_disputes is not null)
			and wanted = (select (final_draft).body from final_text(critique_no))
		then
			critique_step_no := null;
			return next;
		end if;
		for reader, critique_step_no in
			select case when role = 'tool' then requested_model else '' end, c.step_no
			from critique c join step using (job_no, step_no)
				join draft d using (job_no, draft_no)
			where job_no = critique_no and valid and d.body = wanted
			order by c.step_no desc
		loop
			continue when reader = any(seen);
			seen := seen || reader;
			return next;
		end loop;
		age := age + 1;
		number := (select parent_no from job where job_no = critique_no);
		if number is null then
			exit when '' = any(seen) or exists (select from draft
				where job_no = critique_no and draft_no = 0 and body <> wanted);
			number := (select from_no from v_kept
				where job_no = critique_no and plan <> 'write' and cause <> 'edit');
			exit when (select (decided).verdict = 'edit' from final_text(number));
			wanted := (select body from final_text(number));
		end if;
		critique_no := number;
	end loop;
end $$;

-- Finds the passage @words in @body again, after a search and replace may have shifted it from the
-- byte offset @old_at. Returns the {at, length} of the nearest occurrence, with a length of 0 if
-- the passage is gone.
create or replace function moved_span(body text, words text, old_at int) returns jsonb
language sql immutable as $$
	select coalesce((select jsonb_build_object('at', at, 'length', octet_length(words))
		from (select sum(octet_length(part || words)) over (order by n)
				- octet_length(words)
			from string_to_table(body, words) with ordinality as p (part, n)) found (at)
		where at < octet_length(body)
		order by abs(at - old_at) limit 1), '{"at": -1, "length": 0}')
$$;

-- Returns the refiner's objections in job @number, for display next to the text @body.
--   @is_moved   The text changed after the objections, so their passages must be located again.
--   is_cleared  True if the critic has ruled that the passage is fine. False if it is still open.
--   link        A JSON pattern for `@>` that finds the issues that refer to this objection.
--   placed      The objection as JSON. If it is open, this includes its position in @body.
create or replace function placed_objections(number bigint, body text, is_moved boolean)
returns table (objection int, is_cleared boolean, link jsonb, placed jsonb)
language sql stable as $$
	select objection,
		open_place is null,
		jsonb_build_array(jsonb_build_object('objection', objection)),
		case
			when open_place is null then shown
			when is_moved then shown || open_place || draftmill.moved_span(
				body, shown ->> 'text', (open_place ->> 'at')::int)
			else shown || open_place
		end
	from draftmill.objections_of(number)
	where open_place is not null
		or (shown ->> 'ruling' = 'cleared' and strpos(body, shown ->> 'text') > 0)
$$;

-- Lists the open issues in the final draft of job @number, most severe first. `shown` is the issue
-- as JSON (see issues_of()), and `from_no` is the job in which it was raised.
--
-- The refiner's objections to the critiques are included. If a serious issue concerns the same
-- passage, the objection is nested in that issue. Any other objection gets its own row.
create or replace function standing_issues(number bigint)
returns table (from_no bigint, rank bigint, is_cleared boolean, shown jsonb)
language plpgsql stable security definer rows 5 set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
declare
	final_body constant text := (select (final_draft).body from final_text(number));
	threshold constant int := (select (body::json ->> 'severity_threshold')::int from profile
		where profile_sha = (select profile_sha from job where job_no = number));
begin
	return query
	with critiques as materialized (select * from standing_critiques(number)),
	raised as materialized (
		select * from (select distinct critique_no from critiques) jobs
		cross join issues_of(critique_no)
	),
	objections as materialized (
		select critique_no, objection, is_cleared, link, placed
		from critiques
		cross join placed_objections(critique_no, final_body, is_moved)
		where critique_step_no is null
	),
	-- The critic's ruling on a refiner's objection can also be stored as an issue. To avoid
	-- showing the ruling twice, skip that issue if `objections` above already has the ruling.
	issues as materialized (
		select critique_no, severity,
			row_number() over (order by age, step_no, n) as issue_no,
			shown || case when is_moved and (shown ->> 'length')::int > 0
				then moved_span(final_body, shown ->> 'snippet',
					(shown ->> 'at')::int)
				else '{}' end as shown
		from critiques join raised using (critique_no)
		where standing_step_no = critique_step_no
			and shown -> 'is_cleared' = 'false'
			and not exists (
				select from objections
				where is_ruling and critique_no = raised.critique_no
					and shown -> 'objections' @> link)
	),
	-- Pairs each open objection of the refiner with the most severe issue on the same passage.
	paired as materialized (
		select *, (
			select issue_no from issues
			where critique_no = objections.critique_no
				and not is_cleared and severity >= threshold
				and (quotes_passage(shown, placed) or shown -> 'objections' @> link)
			order by severity desc, issue_no limit 1) as issue_no
		from objections
	),
	listed (from_no, issue_no, objection, is_cleared, shown) as (
		select critique_no, issue_no, null, false,
			shown || jsonb_build_object('objections', array(
				select placed from paired
				where issue_no = issues.issue_no order by objection))
		from issues
		union all
		-- An objection that was not paired with an issue above gets its own row. Its
		-- category, severity and suggestion come from the last issue that referred to it.
		select critique_no, null, objection, is_cleared, jsonb_build_object(
			'category', coalesce(shown ->> 'category', 'question'),
			'severity', severity,
			'source', shown -> 'source',
			'suggestion', shown -> 'suggestion',
			'snippet', placed -> 'text',
			'at', placed -> 'at',
			'length', placed -> 'length',
			'objections', jsonb_build_array(placed))
		from paired
		left join lateral (
			select severity, shown from raised
			where critique_no = paired.critique_no
				and shown -> 'objections' @> link and not is_ruling
			order by step_no desc, n limit 1
		) last_issue on true
		where issue_no is null
	)
	select from_no,
		row_number() over (order by (shown ->> 'severity')::int desc, issue_no, objection),
		is_cleared, shown
	from listed;
end $$;

-- ---- privileges ----

grant execute on routine nearest_text, compared_job, last_edit, sent_by_login, standing_critiques
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant execute on routine standing_issues to draftmill_worker, draftmill_operator, draftmill_reader;
