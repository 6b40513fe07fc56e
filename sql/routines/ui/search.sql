-- Searching and filtering for the web UI's list of jobs. A filter is a JSON object, in which each
-- key adds one condition:
--   q         a job number, an id, a data subject, a name or another short value;
--             see jobs_named()
--   batch     the name of the job's batch
--   reason    the job's stop reason, as in v_job_list
--   reviewed  the stop reason of a decided review; see reviewed_jobs(), which also needs `batch`
--   language  the job's language
--   status    a status in v_job_list, or one of:
--               unfinished  running or parked
--               dropped     withdrawn, canceled or closed, with no email or a canceled one
--   check     the name of a failed check, as top_issues() reports it
--   category  the category of an issue, as top_issues() reports it
--   passed    how the loop ended: a `result` of first_draft_of()
--   figure    a figure of reports/flags.sql; see matching_figure()
--   profile   the name of the job's profile
--   critic    with `figure`, the model id of that profile's critic, or `none`
--   since     a date; the job's text was written on or after it
--   decision  one of:
--               approved    a person approved the text, with or without an edit
--               not_needed  a text passed without a review, and is new or has a kept_outcome()
--               kept        any other kept text passed without a review
--               pending     a person has decided, but the decision is not final yet
--   kind      `standard` for jobs that got the standard text, or `model` for the others
--   email     the state of the job's email in v_email_state, or `none`
--   text      a phrase to find in the job's text; the filter must also have `batch`

-- The rows of the web UI's list of jobs. `status` equals `state`, and is cheaper to filter by.
-- `reason` is the loop's stop reason, which a kept text inherits; see judged_job_of().
-- `canceled_for` says why a job was canceled.
create or replace view v_job_list as
select job_no, s.id, s.batch,
	case when public_state in ('running', 'failed') then state else public_state end as status,
	(select case when stop_reason <> 'kept' then stop_reason else (
			select stop_reason from outcome
			where job_no = (select judged_job_of(o.job_no))) end
		from outcome o where o.job_no = s.job_no) as reason,
	(select coalesce(language, 'en') from job j where j.job_no = s.job_no) as language, state,
	case public_state when 'canceled' then s.reason end as canceled_for
from v_current_job s;

-- Tells how the critic-refiner loop ended for the text of job @number:
--   writer_no  the job that wrote the text, which is an earlier revision if the text was kept
--   day        the UTC date on which that job ended
--   result     `first` if the first draft passed, `refined` if a later one did, or else the
--              outcome, such as `escalated`
-- Returns no row for a job that the quality metrics leave out, such as a canceled one.
create or replace function first_draft_of(number bigint)
returns table (writer_no bigint, result text, day date) language sql stable as $$
	select writer.job_no,
		case
			when not draftmill.has_passed(outcome, stop_reason) then outcome
			when draft_no = (
				select coalesce(max(chosen_draft_no), 0) from draftmill.step
				where job_no = writer.job_no) then 'first'
			else 'refined'
		end,
		(writer.at at time zone 'UTC')::date
	from (
		select case when round = 0 then job_no
				else draftmill.first_round(job_no) end as first_no,
			kept is null and round = 0 as is_writer,
			standard
		from draftmill.job where job_no = number offset 0
	) own
	cross join lateral (
		select * from draftmill.outcome
		where job_no = case
			when is_writer then first_no
			when (select not draftmill.is_canceled_or_superseded(stop_reason)
				from draftmill.outcome where job_no = first_no)
				then draftmill.counted_writer_of(first_no) end
		offset 0
	) writer
	where not draftmill.is_canceled_or_superseded(stop_reason)
		and case when is_writer then own.standard
			else (select standard from draftmill.job where job_no = writer.job_no)
			end is distinct from 'used'
		and (not exists (select from draftmill.cancellation where job_no = number)
			or exists (select from draftmill.release where job_no = number))
$$;

-- Whether job @number had an issue of the kind @wanted. If @is_check is true, @wanted is the name
-- of a failed check. If not, it is the category of an issue from the critic or a tool.
create or replace function has_issue(number bigint, is_check boolean, wanted text) returns boolean
language plpgsql stable cost 1000 set search_path = draftmill, pg_temp as $$
begin
	number := (select writer_no from first_draft_of(number));
	return exists (select from job_issues(number, number) i
		where (source = 'check') = is_check and case when name = wanted then true
			when generic_name = wanted then name is null or (
				select i.name <> all(issue_names) from v_profile where profile_sha =
					(select profile_sha from job where job_no = number)) end);
end $$;

-- Finds the reviews in batch @name that had the stop reason @wanted, and that a person has decided.
-- Returns the job that now stands for each in the batch, which may be a later round or revision.
create or replace function reviewed_jobs(name text, wanted text) returns setof bigint
language plpgsql stable strict security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
declare
	low bigint;
	high bigint;
begin
	select min(job_no), max(job_no) into low, high from job where batch = name;
	return query
	select (select later.job_no from job_key own, jobs_of_id(own.first_key) later
		where own.job_no = o.job_no
			and (select batch from job where job_no = later.job_no) = name
		order by later.revision desc, later.round desc limit 1)
	from outcome o
	where stop_reason = wanted and outcome = 'escalated' and job_no between low and high
		and (select n is not null from review_end where job_no = o.job_no)
		and (select batch from job where job_no = o.job_no) = name;
end $$;

-- ---- texts ----

-- The strings and numbers of the compact JSON @body, in order, with a blank line between them.
create or replace function values_in(body text) returns text
language sql immutable strict as $$
	select coalesce(string_agg(token[1]::json #>> '{}', E'\n\n' order by n), '')
	from regexp_matches(body collate "C", '("(?:[^"\\]|\\.)*"|[-0-9][-+.eE0-9]*)(:?)', 'g')
		with ordinality m (token, n)
	where token[2] = ''
$$;

-- What a search or a preview reads of a text. Of a typed one, that is neither keys nor escapes.
create or replace function words_of(body text, fields text) returns text
language sql immutable as $$
	select case when fields = '{}' then draftmill.values_in(body) else body end
$$;

-- The text that the web UI's lists show for a job: its output, or its final draft if it has no
-- output. `opening` is enough of it for a preview.
create or replace function shown_text(number bigint)
returns table (body text, subject text, opening text, is_markdown boolean)
language sql stable as $$
	select body::text, left(draftmill.split_fields(body, fields) ->> 'subject', 200),
		left(draftmill.words_of(body, fields), 2000),
		(select p.body::jsonb @> '{"format": "markdown"}'
			from draftmill.job join draftmill.profile p using (profile_sha)
			where job_no = number)
	from (select body, fields, 1 as place from draftmill.output where job_no = number
		union all
		select body, fields, 2 from draftmill.draft
		join draftmill.outcome using (job_no, draft_no) where job_no = number
		order by place limit 1) t
	where body is not null
$$;

-- Builds a regular expression that finds the phrase @words, for searching, highlighting and
-- replacing. The expression:
--   * ignores differences in case, Unicode normalization, character width, quotes and hyphens;
--   * lets a space match one line break but not two, so a match stays in one paragraph or field;
--   * never separates a letter from its accent.
-- It lists the variants of each character, as in (?:a|A). Normalizing the searched texts instead
-- would be many times slower, and would shift the positions of the matches.
create or replace function words_pattern(words text) returns text
language plpgsql immutable strict as $$
declare
	spaces constant text := '\t\r \u00a0\u2000-\u200a\u202f\u205f\u3000';
	marks constant text := '\u0300-\u036f\u1160-\u11ff\u3099\u309a\uff9e\uff9f';
	alike constant text[] := array['ss Ss sS SS ß ẞ', 'i I ı İ', 'σ ς Σ', $q$' ‘ ’ ʼ$q$,
		'" “ ”', U&'- \2010 \2011'];
	letter text collate "C";
	spellings text[] collate "C";
	pattern text := '';
begin
	for letter in select part[1] from regexp_matches(words,
		format('[\n%1$s]+|[sS][sS](?![%2$s])|.[%2$s]*', spaces, marks), 'g') part
	loop
		if letter ~ format('^[\n%s]', spaces) then
			pattern := pattern || format('(?:[%1$s]+|[%1$s]*\n[%1$s]*)', spaces);
			continue;
		end if;
		spellings := array(select unnest(array[s,
				lower(s collate "und-x-icu"), upper(s collate "und-x-icu")])
			from unnest(array[letter, normalize(letter, nfkc)]) s);
		spellings := spellings || array(select unnest(others)
			from unnest(alike) s, string_to_array(s, ' ') others
			where spellings && others);
		pattern := pattern || format('(?:%s)', (select string_agg(distinct
				regexp_replace(form, '[!-/:-@[-`{-~]', '\\\&', 'g'), '|')
			from unnest(spellings) s,
				unnest(array[s, normalize(s), normalize(s, nfd), case
					when s ~ '^[!-~]$' then chr(ascii(s) + 65248) end]) form));
	end loop;
	return pattern || format('(?![%s])', marks);
end $$;

-- The matches of a words_pattern() in a text, as an array of {at, length} in bytes.
create or replace function find_words(body text, pattern text) returns json
language sql immutable strict as $$
	select coalesce(json_agg(json_build_object('at', end_at - length, 'length', length)
		order by n), '[]')
	from (select n, octet_length(found[1]) as length,
			sum(octet_length(gap) + octet_length(found[1])) over (order by n) as end_at
		from rows from (regexp_matches(body collate "C", pattern, 'g'),
				regexp_split_to_table(body collate "C", pattern))
			with ordinality m (found, gap, n)
		where found is not null) spans
$$;

-- Searches the texts of batch @name for the phrase @words, and returns the matching jobs that are
-- held, released or in review. It joins whole tables, because looking up each job's state
-- separately would be many times slower. tests/bench/search measures it.
create or replace function text_matches(name text, words text)
returns table (job_no bigint, status text) language plpgsql stable strict
set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan set work_mem = '32MB'
set enable_seqscan = on as $$
#variable_conflict use_column
declare
	pattern constant text := words_pattern(words);
	low bigint;
	high bigint;
begin
	select min(job_no), max(job_no) into low, high from job
	where batch = name and not exists (select from evaluation where batch = name);
	return query with matches as (
		select job_no, case when r.job_no is null then 'held' else 'released' end as status
		from output o join job j using (job_no)
		left join (select job_no from release where job_no between low and high) r
			using (job_no)
		where batch = name and o.job_no between low and high
			and j.job_no between low and high
			and words_of(o.body, o.fields) collate "C" ~ pattern
			and not exists (select from withdrawal w
				where w.job_no = o.job_no and w.job_no between low and high)
		union all
		select job_no, 'needs_review'
		from open_review r join draft d using (job_no, draft_no)
		where batch = name and d.job_no between low and high
			and words_of(d.body, d.fields) collate "C" ~ pattern
			and not exists (select from review_end e where e.job_no = r.job_no))
	select * from matches f where not exists (select from replacement x
			where x.job_no = f.job_no
				and (status <> 'released' or is_email_replaced(x.job_no))
				and x.job_no between low and high)
		and not exists (select from cancellation c
			where c.job_no = f.job_no and status <> 'released');
end $$;

-- ---- filters ----

-- Returns those of the jobs @numbers that match the keys `figure`, `profile`, `critic`, `batch` and
-- `since` of @filter. They may have been replaced, because the figures still count such jobs.
create or replace function matching_figure(numbers bigint[], filter jsonb) returns bigint[]
language plpgsql stable set search_path = draftmill, pg_temp set timezone = 'UTC' as $$
declare
	of_batch constant text := filter ->> 'batch';
	since constant date := filter ->> 'since';
begin
	numbers := array(
		with versions as materialized (
			select profile_sha, array_agg(number) as jobs
			from unnest(numbers) number
			cross join lateral (
				select profile_sha from job join outcome o using (job_no)
				where job_no = number and (since is null or o.at >= since)
					and (of_batch is null or batch = of_batch)
					and profile = coalesce(filter ->> 'profile', profile)
				offset 0
			) own
			group by profile_sha
		)
		select unnest(jobs) from versions
		where not filter ? 'critic'
			or filter ->> 'critic' = coalesce(critic_of(profile_sha), 'none'));
	return array(select jobs_in_figure(numbers, filter ->> 'figure', of_batch, since)
		where numbers <> '{}');
end $$;

-- Returns all jobs that match @filter, a JSON object that is described at the top of this file. The
-- planner inlines this function, and removes the conditions for JSON keys that @filter lacks.
create or replace function matching_jobs(filter jsonb) returns setof v_job_list
language sql stable as $$
	select * from draftmill.v_job_list listed
	where (not filter ? 'q'
		or job_no = any(array(select draftmill.jobs_named(filter ->> 'q'))))
	and (not filter ? 'batch' or batch = filter ->> 'batch')
	and (not filter ? 'profile' or filter ->> 'profile' = (
		select profile from draftmill.job where job_no = listed.job_no))
	and (not filter ? 'status' or case filter ->> 'status'
		when 'unfinished' then status in ('parked', 'running')
		when 'dropped' then status in ('withdrawn', 'canceled', 'closed') and coalesce(
			(select state = 'canceled' from draftmill.v_email_state
				where job_no = listed.job_no), true)
		else status = filter ->> 'status' end)
	and (not filter ? 'reason' or reason = filter ->> 'reason')
	and (not filter ? 'reviewed' or job_no in (
		select draftmill.reviewed_jobs(filter ->> 'batch', filter ->> 'reviewed')))
	and (not filter ? 'language' or language = filter ->> 'language')

	and not filter ? 'figure' -- only matching_among() can test it
	and (not filter ?| '{passed, since}' or (
		select result = coalesce(filter ->> 'passed', result)
			and day >= coalesce(filter ->> 'since', '-infinity')::date
		from draftmill.first_draft_of(listed.job_no)))

	and (not filter ? 'decision' or canceled_for is null and filter ->> 'decision' = (
		select case
			when status = 'withdrawn' then null
			when exists (
				select from draftmill.open_review
				where job_no = listed.job_no and state = 'pending' offset 0)
				then 'pending'
			when outcome not in ('passed', 'direct') then (
				select 'approved' from draftmill.review_end
				where job_no = listed.job_no and reason in ('approve', 'edit'))
			when not draftmill.has_kept_text(kept, round) then 'not_needed'
			when exists (
				select from draftmill.v_approval
				where job_no = listed.job_no offset 0)
				then 'approved'
			when draftmill.kept_outcome(job_no) is not null then 'not_needed'
			else 'kept' end
		from draftmill.job join draftmill.outcome using (job_no)
		where job_no = listed.job_no))

	and (not filter ? 'kind' or canceled_for is null and filter ->> 'kind' = (
		select case standard when 'used' then 'standard' else 'model' end
		from draftmill.job
		where job_no = draftmill.first_round(listed.job_no)))
	and (not filter ? 'email' or filter ->> 'email' = coalesce(
		(select state from draftmill.v_email_state where job_no = listed.job_no),
		'none'))
	and (not filter ? 'check'
		or draftmill.has_issue(job_no, true, filter ->> 'check'))
	and (not filter ? 'category'
		or draftmill.has_issue(job_no, false, filter ->> 'category'))
	and (not filter ? 'text' or job_no in (
		select job_no
		from draftmill.text_matches(filter ->> 'batch', filter ->> 'text')))
$$;

-- Returns those of the jobs @numbers that match @filter. A figure's list includes replaced jobs,
-- unless it is narrowed by a key that only matching_jobs() knows.
create or replace function matching_among(numbers bigint[], filter jsonb) returns bigint[]
language plpgsql stable set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set enable_hashjoin = off as $$
begin
	if filter ? 'figure' then
		numbers := matching_figure(numbers, filter);
		filter := filter - '{figure, profile, critic, batch, since}'::text[];
		if filter = '{}' then
			return numbers;
		end if;
	end if;
	return array(select job_no from matching_jobs(filter) where job_no = any(numbers));
end $$;

-- Returns the jobs that match @filter, which must include a text search (the JSON key `text`).
-- Unlike matching_jobs(), this is fast enough for counting all the matches.
create or replace function matching_texts(filter jsonb)
returns table (job_no bigint, status text) language sql stable as $$
	select * from draftmill.text_matches(filter ->> 'batch', filter ->> 'text') t
	where (not filter ? 'status' or status = filter ->> 'status')
		and (filter - '{batch, text, status}'::text[] = '{}' or exists (
			select from draftmill.matching_jobs(filter - 'text') l
			where l.job_no = t.job_no offset 0))
$$;

-- For candidates_query(): returns the SQL text of a query for the jobs that may have @status. The
-- caller passes the text to format(), which replaces %1$L with the status.
create or replace function status_candidates_query(status text) returns text
language sql immutable
return case
	when status in ('parked', 'running') then $$
		select job_no, kind = 'run'
			and (parked_for is null) = (%1$L = 'running')
		from queue $$
	when status = 'unfinished' then $$
		select job_no, kind = 'run' from queue $$
	when status = 'needs_review' then $$
		select job_no, true from open_review
		union all
		select job_no, returns_to_review(reason, false) from withdrawal $$
	when status = 'held' then $$
		select job_no, true from output_queue $$
	when status = 'released' then $$
		select job_no, true from release $$
	when status = 'withdrawn' then $$
		select job_no, true from withdrawal
		union all
		select job_no, reason = 'withdrawn' from v_cancellation $$
	when status in ('rejected', 'closed') then $$
		select job_no, (reason = 'reject') = (%1$L = 'rejected')
		from review_end
		where reason not in ('approve', 'edit') $$
	when status = 'canceled' then $$
		select job_no, true from outcome where stop_reason = 'canceled'
		union all
		select job_no, true from v_cancellation $$
	when status = 'failed' then $$
		select job_no, true from outcome where stop_reason = 'poison' $$
	when status = 'dropped' then $$
		select job_no, true from withdrawal
		union all
		select job_no, true from v_cancellation
		union all
		select job_no, true from outcome where stop_reason = 'canceled'
		union all
		select job_no, n is null from review_end $$
	else $$
		select 0::bigint, false $$
end;

-- The same for the jobs that may count in @figure.
create or replace function figure_candidates_query(figure text) returns text
language sql immutable
return case
	when figure in ('read', 'defective') then $$
		select job_no, score <= 2 or %1$L = 'read' from score $$
	when figure = 'failed_check' then $$
		select job_no, true from draft where n_failed > 0 $$
	when figure = 'cleared' then $$
		select job_no, n_cleared > 0 from critique $$
	when figure in ('flagged', 'changed') then $$
		select job_no, n_calls > 2 or outcome = 'escalated' from outcome $$
	-- A review that ended without a decision may have been decided in a later revision.
	when figure in ('overruled', 'reviewed') then $$
		select job_no, n is null or reason = 'approve' or %1$L = 'reviewed'
		from review_end $$
	when figure in ('upheld', 'corrected') then $$
		select job_no, reason <> 'approve' from review_end $$
	when figure = 'undecided' then $$
		select job_no, true from open_review
		union all
		select job_no, n is null from review_end where reason not in ('approve', 'edit') $$
	else $$
		select job_no, stop_reason <> 'standard_text' from outcome $$
end;

-- Returns the SQL text of a query for the jobs that may match one filter condition, such as
-- @member = 'language' and @value = 'de'. In the templates below, %1$L stands for @value.
--
-- Each query scans an index in job_no order, and returns (job_no, may_match). Put any test that the
-- index cannot answer into may_match. In `where`, such a test could make the scan read any number
-- of rows before it reaches the caller's `limit`.
create or replace function candidates_query(member text, value text)
returns text language sql stable
return format(case
	when member = 'status' then status_candidates_query(value)
	when member = 'figure' then figure_candidates_query(value)
	when member = 'profile' then $$
		select job_no, profile = %1$L from job $$
	when member in ('q', 'reviewed') then -- find_jobs() passes their jobs
		$$ select unnest($6), true $$
	when member = 'batch' then $$
		select job_no, true from job where batch = %1$L $$
	when member = 'language' then $$
		select job_no, true from job
		where coalesce(language, 'en') = %1$L $$
	when member = 'kind' then $$
		select job_no, round > 0
			or (standard is not distinct from 'used') = (%1$L = 'standard')
		from job $$

	when member = 'reason' and value = 'no_issues' then $$
		select job_no, stop_reason = %1$L from outcome $$
	when member = 'reason' then $$
		select job_no, true from outcome where stop_reason = %1$L $$

	when member = 'passed' and value = 'escalated' then $$
		select job_no, not has_passed(outcome, stop_reason)
		from outcome
		where stop_reason <> 'no_issues' $$
	when member = 'passed' then $$
		select job_no, stop_reason <> 'standard_text'
			and (draft_no > 0 or %1$L = 'first')
		from outcome $$

	when member = 'decision' and value = 'not_needed' then $$
		select job_no, outcome <> 'escalated' from outcome $$
	when member = 'decision' and value = 'pending' then $$
		select job_no, state = 'pending' from open_review $$
	when member = 'decision' then $$
		select job_no, reason in ('approve', 'edit') and %1$L = 'approved'
		from review_end $$

	when member = 'check' then $$
		select job_no, exists (select from failed_checks(checks)
			where %1$L in (name, type))
		from draft
		where n_failed > 0 $$
	when member = 'category' then $$
		select job_no, category = %1$L
			or %1$L = 'other'
			or starts_with(category, 'tool:' || %1$L)
		from issue $$

	when member = 'email' and value = 'none' then $$
		select job_no,
			not exists (select from email where email.job_no = job.job_no)
		from job $$
	when member = 'email' and value = 'sent' then $$
		select job_no, state = 'sent' from email $$
	when member = 'email' then $$
		select job_no, true from email
		where state <> 'sent'
			and (select state from v_email_state shown
				where shown.job_no = email.job_no) = %1$L $$

	else $$
		select job_no, true from job $$
end, value);

-- Extends candidates_query() with the jobs that reuse an earlier job's text. Those can match a
-- search because of that earlier job, for example because it had the wanted issue. Each part of the
-- union is sorted separately, so that a limit can stop its scan early.
create or replace function candidates_with_kept(member text, value text, direction text)
returns text language sql stable
	return format(case when member in ('check', 'category', 'passed', 'decision') then
		'(%1$s order by 1 %2$s) union all
		(select job_no, true from job where kept is not null order by 1 %2$s) union all
		(select * from (select job_no, true from job where parent_no is not null offset 0) r
			order by 1 %2$s)'
	-- A text that the loop did not pass can end as `kept` only with an approval.
	when member = 'reason' then $$
		(%1$s order by 1 %2$s) union all
		(select job_no, strpos(kept, 'approval_no') > 0
			or (select has_passed(outcome, name) from stop_reason where name = %3$L)
		from job where kept is not null order by 1 %2$s) $$
	else '%1$s' end, candidates_query(member, value), direction, value);

-- Builds the query that gives find_jobs() its next candidate jobs. The query tries a short index
-- scan for each condition in @filter, and uses the most selective one. Its parameters are:
--   $1, $2  the lowest and highest job_no to search
--   $3      the maximum number of rows for each scan
--   $4      the cost of testing one candidate against the whole filter
--   $5      the job_no at which the scans start, which is $1 or $2
--   $6      the jobs that match the search term `q`, or else the condition `reviewed`
-- It returns the candidates, the number of rows scanned, and the last job_no scanned. That job_no
-- is null if the scan reached the end of the range.
create or replace function search_step_query(filter jsonb, is_ascending boolean)
returns text language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	direction constant text := case when is_ascending then 'asc' else 'desc' end;
	furthest constant text := case when is_ascending then 'max' else 'min' end;
	members constant jsonb := coalesce(nullif(filter, '{}'), '{"all": ""}');
	one_scan constant text := $q$
		select coalesce(array_agg(distinct job_no order by job_no %2$s)
				filter (where may_match), '{}') as candidates,
			count(*) as n_read,
			case when count(*) = $3 then %3$s(job_no) end as last_read
		from (
			select * from (%1$s) candidate (job_no, may_match)
			where job_no between $1 and $2
			order by job_no %2$s limit $3
		) scanned$q$;
	scans constant text[] := array(
		select format(one_scan, candidates_with_kept(key, value, direction),
			direction, furthest)
		from jsonb_each_text(members));
begin
	-- A scan can return several rows for one job, and may reach its limit before the job's
	-- matching row. To avoid missing that job, always make the last job scanned a candidate.
	return format($q$
		select candidates || array_remove(array[last_read], null), n_read, last_read
		from (%s) scans
		order by (n_read + $4 * cardinality(candidates))
			/ (1.0 + coalesce(abs(last_read - $5), abs($2 - $1)))
		limit 1$q$, array_to_string(scans, ' union all '));
end $$;

-- Returns one page of up to @wanted jobs that match @filter, in job_no order. The page begins after
-- job @start, which is null for the first page. `stopped_at` is the @start for the next page, or
-- null if there are no more matches. For a filter with `text`, use matching_texts() instead.
--
-- The search proceeds in steps and chooses the best index for each, because the planner cannot know
-- that a value is rare in one batch and common in the next. It gives up after about 0.1 s of work,
-- so a page can be short even though more jobs match.
create or replace function find_jobs(filter jsonb, start bigint, is_ascending boolean, wanted int,
	out jobs bigint[], out stopped_at bigint)
language plpgsql stable set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set enable_hashjoin = off as $$
declare
	-- The search's time budget, and the estimated costs of scanning one row and of testing one
	-- job against the filter. All three are in microseconds.
	work_left int := 60000;
	read_cost constant int := case
		when filter ? 'check' then 50 -- parses JSON
		when filter ? 'category' then 2
		else 1 end;
	test_cost constant int := case
		when filter ?| '{check, category}' then 500
		else 15 end;

	rows_per_step constant int := least(10000, 50000 / read_cost);
	named constant bigint[] := case
		when filter ? 'q' then array(select jobs_named(filter ->> 'q'))
		else array(select reviewed_jobs(filter ->> 'batch', filter ->> 'reviewed')) end;
	step_query constant text := search_step_query(filter, is_ascending);
	low bigint;
	high bigint;
	candidates bigint[];
	n_read bigint;
	last_read bigint;
	n_tested int;
	tested bigint[];
begin
	select min(job_no), max(job_no) into low, high
	from job
	where not filter ? 'batch' or batch = filter ->> 'batch';

	jobs := '{}';
	stopped_at := start;
	loop
		-- Read the next candidates from the most selective index.
		if is_ascending then
			low := greatest(low, stopped_at + 1);
		else
			high := least(high, stopped_at - 1);
		end if;
		execute step_query into candidates, n_read, last_read
		using low, high, rows_per_step, test_cost,
			case when is_ascending then low else high end, named;

		-- Test candidates against the whole filter, as many as the time budget allows.
		n_tested := least(
			cardinality(candidates),
			greatest(work_left / test_cost, 25),
			greatest(wanted - cardinality(jobs), 1000));
		tested := candidates[:n_tested];
		if filter ? 'q' then
			-- Keep only the jobs that match the search term. Doing this in the query
			-- below would make its index scan try every pair from the two arrays.
			tested := array(select unnest(tested) intersect select unnest(named));
		end if;
		jobs := jobs || array(
			select job_no from unnest(matching_among(tested, filter - 'q')) job_no
			order by case when is_ascending then job_no else -job_no end);

		stopped_at := case
			when n_tested < cardinality(candidates) then candidates[n_tested]
			else last_read end;
		work_left := work_left - n_read * read_cost - n_tested * test_cost;
		exit when stopped_at is null or cardinality(jobs) >= wanted or work_left <= 0;
	end loop;

	if cardinality(jobs) > wanted then
		jobs := jobs[:wanted];
		stopped_at := jobs[wanted];
	end if;
end $$;

-- Searches for @name, such as an id, among the input rows that were skipped because they were
-- invalid or filtered out. Returns the newest 100 as JSON.
create or replace function skipped_rows_named(name text) returns json
language sql stable strict set search_path = draftmill, pg_temp as $$
	select json_agg(r) from (
		select id, batch, state, reason, code, column_name, file, row_no, detail, at
		from (select * from skipped_rows_of(name,
				array(select jobs_named(name) order by 1 desc limit 100))
			union
			select * from v_skipped_row
			where name <> '' and id_parts(id) collate "C" @> id_parts(name)) s
		order by at desc limit 100) r
$$;

-- The batches, languages and stop reasons to offer as filters, to be sorted by `place`.
-- The recursive queries emulate a skip scan, with one index lookup for each distinct value.
create or replace function filter_values() returns table (member text, value text, place bigint)
language sql stable set search_path = draftmill, pg_temp as $$
	with recursive batches as (
		(select batch, job_no from job where batch is not null
			order by batch desc, job_no desc limit 1)
		union all
		select j.* from batches b, lateral (select batch, job_no from job
			where batch < b.batch order by batch desc, job_no desc limit 1) j),
	languages (code) as (
		select min(coalesce(language, 'en')) from job
		union all
		select (select min(coalesce(language, 'en')) from job
			where coalesce(language, 'en') > code)
		from languages where code is not null)
	(select 'batch', batch, -job_no from batches
		where batch not in (select batch from evaluation) order by job_no desc limit 200)
	union all
	select 'language', code, (code <> 'en')::int from languages where code is not null
	union all
	select 'reason', name, rank from stop_reason
	where name = 'no_issues' or name <> 'kept' and name = (select min(stop_reason) from outcome
		where stop_reason >= name and stop_reason <> 'no_issues')
$$;

-- ---- privileges ----

grant execute on routine first_draft_of, has_issue, matching_jobs, candidates_query, find_jobs,
	filter_values, candidates_with_kept, shown_text, words_pattern, find_words, text_matches,
	matching_texts, search_step_query to draftmill_operator, draftmill_reader;
grant execute on routine skipped_rows_named
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine status_candidates_query, figure_candidates_query, matching_figure,
	matching_among, reviewed_jobs to draftmill_operator, draftmill_reader;
grant execute on routine values_in, words_of
	to draftmill_reviewer, draftmill_operator, draftmill_reader;
grant select on v_job_list to draftmill_operator, draftmill_reader;
