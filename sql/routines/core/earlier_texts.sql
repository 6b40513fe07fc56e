-- The history of a text that was kept across revisions, for display: who edited it, what the loop
-- changed, which issues still apply, and who has overruled them. See batches/kept_texts.sql.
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

-- Returns the earlier round or revision whose final draft job @number started from. Returns null if
-- the job started from nothing, or from a person's edit. With @skips_copies, it may skip revisions
-- that only passed the text on; see shorten_chain().
create or replace function text_predecessor(number bigint, skips_copies boolean default false)
returns bigint
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	earlier_no constant bigint := coalesce(
		(select parent_no from job where job_no = number),
		(select judged_no from job_key where skips_copies and job_no = number),
		(select from_no from v_kept
			where job_no = number and plan <> 'write' and cause <> 'edit'));
begin
	if (select (decided).verdict = 'edit' from final_text(earlier_no)) then
		return null;
	end if;
	return earlier_no;
end $$;

-- The tool whose findings a step of job @number has, or null if a model answered.
create or replace function tool_of(number bigint, step_number int) returns text
language sql stable set search_path = draftmill, pg_temp
return (select substring(requested_model from '^tool:(.*)') from step
	where job_no = number and step_no = step_number and role = 'tool');

-- Finds the critiques that apply to the final draft of job @number: the latest by the critic, and
-- the latest by each checking tool. A reused text may have been critiqued in an earlier round or
-- revision, so those jobs are searched too.
--   critique_no       The job_no of the job that has the critique.
--   critique_step_no  The critique's step_no. If null, the row stands for the refiner's objections
--                     in that job instead of a critique.
--   age               0 for job @number, and higher for each job before it.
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
			select coalesce(tool_of(job_no, c.step_no), ''), c.step_no
			from critique c join draft d using (job_no, draft_no)
			where job_no = critique_no and valid and d.body = wanted
			order by c.step_no desc
		loop
			continue when reader = any(seen);
			seen := seen || reader;
			return next;
		end loop;
		exit when '' = any(seen) or exists (select from draft
			where job_no = critique_no and draft_no = 0 and body <> wanted);
		age := age + 1;
		critique_no := text_predecessor(critique_no, skips_copies => true);
		wanted := (select body from final_text(critique_no));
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

-- Returns the issue @shown with its position in @body, which has changed if @is_moved.
create or replace function placed_issue(shown jsonb, body text, is_moved boolean) returns jsonb
language sql immutable
return case when is_moved and (shown ->> 'length')::int > 0
	then shown || moved_span(body, shown ->> 'snippet', (shown ->> 'at')::int)
	else shown end;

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

-- The severity from which an issue of job @number is serious.
create or replace function serious_severity(number bigint) returns int
language sql stable set search_path = draftmill, pg_temp
return (select (body::json ->> 'severity_threshold')::int from profile
	where profile_sha = (select profile_sha from job where job_no = number));

-- Lists the open issues in the final draft of job @number, most severe first. `shown` is the issue
-- as JSON (see issues_of()), and `from_no` is the job in which it was raised. A tool's finding also
-- names its `tool`.
--
-- The refiner's objections to the critiques are included. If a serious issue concerns the same
-- passage, the objection is nested in that issue. Any other objection gets its own row.
create or replace function standing_issues(number bigint)
returns table (from_no bigint, rank bigint, is_cleared boolean, shown jsonb)
language plpgsql stable security definer rows 5 set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
declare
	final_body constant text := (select flat_text((final_draft).body, (final_draft).fields)
		from final_text(number));
	threshold constant int := serious_severity(number);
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
			placed_issue(shown, final_body, is_moved) || jsonb_strip_nulls(
				jsonb_build_object('tool', tool_of(critique_no, step_no))) as shown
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

-- Names the tools that have a serious finding in the final text of job @number, or returns null.
create or replace function flagging_tools(number bigint) returns text
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	if (select body::json -> 'tools' -> 0 from job join profile using (profile_sha)
			where job_no = number) is null
	then
		return null;
	end if;
	return (select string_agg(distinct shown ->> 'tool', ', ') from standing_issues(number)
		where (shown ->> 'severity')::int >= serious_severity(number));
end $$;

-- ---- what a job inherits, for its `opened` event ----

-- Converts an issue from standing_issues() to the form of config/schema/review-opened.schema.json.
-- The worker replaces `at` with the path of a typed draft's value.
create or replace function event_issue(shown jsonb) returns jsonb language sql stable
return jsonb_build_object(
	'category', shown -> 'category',
	'severity', shown -> 'severity',
	'snippet', coalesce(shown ->> 'snippet', ''),
	'suggestion', shown -> 'suggestion',
	'source', shown -> 'source',
	'invalid_citation', shown -> 'invalid_citation',
	'at', shown -> 'at',
	'anchored', (shown ->> 'at')::int >= 0 or shown @> '{"is_ambiguous": true}',
	'objections', shown -> 'objections');

-- Returns a row if a job with the same id as job @number may have had an issue. Most ids of a large
-- rerun have had none, which is much cheaper to find out than what is open.
create or replace function may_have_issues(number bigint) returns table (job_no bigint)
language sql stable as $$
	select own.job_no from draftmill.job_key own
	where own.job_no = number and (
		(select is_long from draftmill.history_of(own.first_key)) -- too many to check
		or exists (
			select from draftmill.jobs_of_id(own.first_key) k
			where exists (select from draftmill.issue where job_no = k.job_no offset 0)
				or (select open_objections from draftmill.outcome
					where job_no = k.job_no) is not null
			offset 0))
	offset 0
$$;

-- Returns what is still open in the text of job @number, for a later job that starts from this
-- text. A worker writes a job's events before it stores the outcome, so it needs this in advance.
-- The result is JSON for src/core/record/event/inherited.c, or null if nothing is open:
--   body        the text that the positions of the objections refer to
--   critiques   those of standing_critiques(), each with its open issues
--   objections  the open ones
create or replace function issues_to_inherit(number bigint) returns jsonb
language plpgsql stable strict set search_path = draftmill, pg_temp as $$
begin
	if not exists (select from may_have_issues(number))
		or (select (decided).verdict = 'edit' from final_text(number))
	then
		return null;
	end if;
	return (
		with issues as materialized (
			select * from standing_issues(number) where not is_cleared
		),
		critiques as (
			select age, step_no, jsonb_build_object(
				'from_job_no', critique_no::text,
				'tool', tool,
				'valid', valid,
				'verdict', verdict,
				'score', score,
				'reasons', reasons,
				'list_full', case when tool is null
					then nullif(is_list_full or n_cut > 0, false) end,
				'issues', array(
					select event_issue(shown) from issues
					where shown ->> 'tool' is not distinct from tool
						and shown ->> 'suggestion' is not null
					order by rank)) as critique
			from standing_critiques(number)
			cross join tool_of(critique_no, critique_step_no) as tool
			cross join lateral (
				select * from critique
				where job_no = critique_no and step_no = critique_step_no offset 0
			) stored
		)
		select jsonb_strip_nulls(jsonb_build_object(
			'body', (select body from final_text(number)),
			'critiques', array(
				select critique from critiques order by age desc, step_no),
			'objections', array(
				select placed || jsonb_build_object('from_job_no', from_no::text)
				from issues, jsonb_array_elements(shown -> 'objections') as placed
				order by from_no, placed -> 'objection')))
		where exists (select from issues));
end $$;

-- What the stored job @number inherits; see issues_to_inherit().
create or replace function inherited_issues(number bigint) returns jsonb
language sql stable security definer set search_path = draftmill, pg_temp
return issues_to_inherit(text_predecessor(number));

-- ---- what the loop changed ----

-- Lists why the loop turned the draft @earlier into @later: the checks that no longer fail, and the
-- issues that the refiner was given. An issue whose passage is still there may have been fixed by
-- an addition, so it is left out only if it was minor or disputed.
create or replace function reasons_for_change(earlier draft, later draft) returns setof jsonb
language sql stable as $$
	select jsonb_build_object('check', result -> 'name', 'detail', result -> 'detail')
	from jsonb_array_elements(replace(earlier.checks, '\u0000', '\ufffd')::jsonb) result
	where result ->> 'status' = 'failed'
		and not replace(later.checks, '\u0000', '\ufffd')::jsonb
			@> jsonb_build_array(result - '{at, n, calculations}'::text[])
	union all
	select jsonb_build_object('category', shown -> 'category',
		'suggestion', shown -> 'suggestion')
	from draftmill.issues_of(earlier.job_no)
	where standing_step_no in (select step_no from draftmill.critique
			where job_no = earlier.job_no and draft_no = earlier.draft_no)
		and step_no < later.step_no and shown -> 'is_cleared' = 'false'
		and (strpos(draftmill.flat_text(later.body, later.fields), shown ->> 'snippet') = 0
			or shown -> 'is_disputed' = 'false'
				and severity >= draftmill.serious_severity(earlier.job_no))
	union all
	-- A job can bring its own draft with issues, each of which is an object or a string.
	select jsonb_build_object('suggestion', coalesce(supplied -> 'suggestion', supplied))
	from draftmill.job, jsonb_path_query((draftmill.message_of(payload) -> 'issues')::jsonb,
		'$[*] ? (@.type() != "null")') supplied
	where job_no = earlier.job_no and round = 0 and earlier.origin = 'supplied'
$$;

-- Lists the repairs and refinements that led to the final draft of job @number, in any round or
-- revision. The list goes back to where a model wrote the text anew, or a person edited it.
--   age      0 for the last change, 1 for the one before it, and so on.
--   from_no  The job in which the change was made.
--   request  The {reviewer, note} of the person who asked for the change, if any.
create or replace function loop_changes(number bigint)
returns table (age int, from_no bigint, before text, after text, reasons jsonb, request jsonb)
language plpgsql stable security definer rows 2 set search_path = draftmill, pg_temp as $$
declare
	earlier draft;
	later draft;
	parent bigint;
begin
	age := 0;
	from_no := number;
	while from_no is not null loop
		parent := (select parent_no from job where job_no = from_no);
		later := (select final_draft from final_text(from_no));
		while later.origin in ('repaired', 'refined') and later.body is not null loop
			select * into earlier from draft
			where job_no = from_no and draft_no = later.from_draft_no;
			before := earlier.body;
			after := later.body;
			reasons := to_jsonb(array(
				select * from reasons_for_change(earlier, later)));
			request := (
				select jsonb_build_object('note', (decided).note,
					'reviewer', with_login((decided).reviewer, (decided).login))
				from final_text(parent)
				where (decided).verdict = 'revise' and later.draft_no = (
					select min(draft_no) from draft
					where job_no = from_no and origin = 'refined'));
			return next;
			age := age + 1;
			later := earlier;
		end loop;
		exit when later.origin not in ('kept', 'supplied');
		from_no := text_predecessor(from_no, skips_copies => true);
	end loop;
end $$;

-- ---- issues that a person has overruled ----

-- The open issues in the final draft of job @number, in a form that can be compared across jobs.
-- `paragraph` is the line in which an issue's passage begins, and `place` is the passage's byte
-- range from the start of that line. Both are null if the issue has no single place.
create or replace function comparable_issues(number bigint)
returns table (rank bigint, category text, snippet text, suggestion text, is_serious boolean,
	body text, paragraph text, place int8range)
language sql stable as $$
	select rank, category, coalesce(snippet, ''), suggestion,
		severity >= draftmill.serious_severity(number) or objections <> '[]',
		(final_draft).body, line, place
	from draftmill.final_text(number)
	cross join draftmill.standing_issues(number)
	cross join jsonb_to_record(shown) as issue (category text, snippet text, suggestion text,
		severity int, at int, length int, objections jsonb)
	left join lateral (
		select line, int8range(at - start, at - start + length) as place
		from (select line, sum(octet_length(line) + 1) over (order by n)
				- octet_length(line) - 1 as start
			from string_to_table(draftmill.flat_text((final_draft).body,
					(final_draft).fields), E'\n')
				with ordinality as l (line, n)) lines
		where start <= at and length > 0 and snippet <> ''
		order by start desc limit 1) found on true
	where not is_cleared
$$;

-- Pairs each serious issue of job @earlier_no with the same issue in job @number, and returns its
-- rank there and its earlier wording. Critics reword their issues and quote more or less, so two
-- are the same if they have one category, and overlap in a paragraph that has not changed. Only
-- the closest match counts, because a second issue on that passage is a new one.
create or replace function repeated_issues(earlier_no bigint, number bigint)
returns table (rank bigint, is_same_text boolean, wording jsonb)
language sql stable as $$
	select distinct on (old.rank) new.rank, old.body = new.body,
		jsonb_build_object('snippet', old.snippet, 'suggestion', old.suggestion,
			'is_reworded', old.suggestion is distinct from new.suggestion)
	from draftmill.comparable_issues(earlier_no) old
	join draftmill.comparable_issues(number) new using (category)
	where old.is_serious and case
		when old.place is not null then
			old.paragraph = new.paragraph and old.place && new.place
		when old.snippet <> '' then (old.body, old.snippet) = (new.body, new.snippet)
		else (old.body, old.suggestion) = (new.body, new.suggestion) end
	order by old.rank, old.suggestion is distinct from new.suggestion,
		abs(lower(old.place) - lower(new.place)) + abs(upper(old.place) - upper(new.place)),
		new.rank
$$;

-- The data against which a person judges the text of job @number.
create or replace function judged_data(number bigint) returns jsonb
language sql stable set search_path = draftmill, pg_temp
return (select jsonb_build_array(message -> 'variables', message -> 'sources', message -> 'task')
	from job, message_of(payload) message where job_no = number);

-- Lists the final approvals of earlier rounds and revisions that overruled an issue which is open
-- again in the review of job @number. Each issue gets the last one, but approvals on the same data,
-- and then those with a note, are preferred. `ranks` refers to standing_issues().
create or replace function earlier_overrulings(number bigint)
returns table (at timestamptz, ranks bigint[], shown jsonb)
language plpgsql stable security definer rows 1 set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
begin
	-- With no open issue, nothing can match, so a long history need not be read.
	if (select is_long from job_key, history_of(first_key) where job_no = number) then
		if not exists (select from standing_issues(number) where not is_cleared) then
			return;
		end if;
	end if;

	return query
	with approvals as materialized (
		select earlier.job_no, approval.*
		from job_key own
		cross join lateral (select * from jobs_of_id(own.first_key) offset 0) earlier
		cross join lateral (
			select reviewer, login, decision.at, nullif(note, '') as note
			from review_end join decision using (job_no, n)
			where job_no = earlier.job_no and reason = 'approve' offset 0) approval
		where own.job_no = number
			and (earlier.revision, earlier.round) < (own.revision, own.round)
			and (select outcome from outcome where job_no = number) = 'escalated'
	),
	overruled as (
		select distinct on (rank) *,
			judged_data(job_no) = judged_data(number) as is_same_data
		from approvals cross join repeated_issues(job_no, number)
		order by rank, is_same_data desc, note is null, at desc
	)
	select at::timestamptz, array_agg(rank), jsonb_build_object(
		'job_no', job_no::text, 'reviewer', reviewer, 'login', login, 'at', at,
		'note', note, 'issues', jsonb_agg(wording order by rank), 'n_issues', count(*),
		'is_same_text', is_same_text, 'is_same_data', is_same_data)
	from overruled
	group by job_no, reviewer, login, at, note, is_same_text, is_same_data;
end $$;

-- ---- privileges ----

grant execute on routine nearest_text, compared_job, last_edit, sent_by_login, standing_critiques
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant execute on routine history_of, may_have_issues, inherited_issues to draftmill_worker;
grant execute on routine standing_issues, loop_changes, earlier_overrulings
	to draftmill_worker, draftmill_operator, draftmill_reader;
