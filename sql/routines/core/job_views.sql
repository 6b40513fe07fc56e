-- Views of individual jobs. Anything that can be computed from the audit trail is a view rather
-- than a column. Views run as draftmill_owner, so a role needs no privilege on the underlying
-- tables.

-- One row for each job, with its outcome if it has one. elapsed_ms is the time from intake to the
-- outcome, model_ms is the part spent in model calls, and overhead_ms is the rest: rate limiting,
-- retry backoff, the database and the worker itself. `excerpts` says how much of long sources the
-- models saw, as in the job's events.
create or replace view v_job as
select j.job_no, j.source, j.id, j.revision, j.batch, j.tenant, j.data_subject, j.profile,
	j.profile_sha, j.arm,
	case when o.stakes_rule is null then j.stakes else 'high' end as stakes,
	coalesce(o.stakes_rule, j.stakes_source) as stakes_source,
	j.at as received_at, o.at as ended_at, o.outcome, o.stop_reason,
	o.draft_no, o.score, o.n_iterations, o.n_calls, o.input_tokens, o.cached_tokens,
	o.output_tokens, trim_scale(o.cost_micro_usd / 1e6) as cost_usd, o.active_ms, c.model_ms,
	e.elapsed_ms, greatest(e.elapsed_ms - c.model_ms, 0) as overhead_ms, j.baseline_no,
	o.excerpts::jsonb - 'spans' as excerpts
from job j
left join outcome o using (job_no)
cross join lateral (select (extract(epoch from o.at - j.at) * 1000)::bigint as elapsed_ms) e
cross join lateral (
	select coalesce((select sum(s.latency_ms) from step s
			where s.job_no = j.job_no and s.input = 'responded'), 0)::bigint
		+ coalesce((select sum(a.latency_ms) from attempt a
			where a.job_no = j.job_no and a.reason <> 'intent'), 0)::bigint
		as model_ms) c;

-- One row for each job, with a customer name and an email address to display. They are the job's
-- first variable of type `name`, and its first of type `email`.
create or replace view v_job_label as
select job_no, nullif(split_part(contacts, E'\n', 1), '') as customer,
	nullif(split_part(contacts, E'\n', 2), '') as email
from job;

-- Whether a job's subject line comes from its profile's template, and is not stored yet because the
-- job has no output. SQL cannot render templates, so the caller must do that.
create or replace function lacks_fixed_subject(number bigint) returns boolean language sql stable
set search_path = draftmill, pg_temp as $$
	select not exists (select from draftmill.output where job_no = number) and exists (
		select from draftmill.outcome join draftmill.draft d using (job_no, draft_no)
		where job_no = number and d.fields::jsonb -> 'subject' is null and (
			select p.body::jsonb #> '{template,subject}' is not null
			from draftmill.job j join draftmill.profile p using (profile_sha)
			where j.job_no = number))
$$;

-- Like contact_words(), but also removes accents, so that García becomes GARCIA. Letters such as Ø
-- are replaced explicitly, because Unicode normalization leaves them unchanged. Keep this
-- expression identical to that of the index job_unaccented_words.
create or replace function unaccented_words(names text) returns text[] language sql immutable as $$
	select array_remove(string_to_array(regexp_replace(
		replace(replace(translate(normalize(regexp_replace(
			upper(lower(normalize(names, nfkd) collate "und-x-icu")) collate "C",
			'[\u0300-\u036f]', '', 'g')), 'ØŁĐÐĦ', 'OLDDH'), 'Æ', 'AE'), 'Œ', 'OE'),
		'([^\s@]+@\S+|[\u3400-\u9fff])|[-\s.,;:/&()"''`\u02bc\u2010-\u201f\u3001\u30fb]',
		' \1 ', 'g'), ' '), '')
$$;

-- The form in which a search compares ids and data subjects.
create or replace function any_case(name text) returns text language sql immutable
return upper(name collate "und-x-icu") collate "C";

-- What ids such as INV-042 and inv-42 have in common. It must match the index job_id_likeness,
-- which serves only comparisons with `collate "C"`.
create or replace function id_likeness(id text) returns text language sql immutable
return regexp_replace(any_case(id) collate "C", '(?<![0-9.])0+(?=[0-9])|\.0+(?=$|:)', '', 'g');

-- Splits an id that was built from several input columns: `acme:42` gives {ACME,42}. Backslash
-- escapes are removed. Keep this expression identical to that of the index job_id_parts.
create or replace function id_parts(id text) returns text[] language sql immutable
return string_to_array(replace(any_case(id) collate "C", '\', ''), ':');

-- Searches for jobs by number, id, part of an id, data subject, or the words in job.contacts. It
-- ignores case, and in those words also accents. work_mem is raised because a lossy bitmap scan for
-- a common word would have to split every name again.
create or replace function jobs_named(name text) returns setof bigint language plpgsql stable strict
rows 10 set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set work_mem = '32MB' as $$
declare
	narrow constant text := normalize(name, nfkc); -- a Japanese keyboard types wide digits
	bare constant text := ltrim(narrow, '#');
	number constant bigint := substring(bare from '^[0-9]{1,18}$');
	spellings constant text[] collate "C" :=
		array[any_case(name), any_case(narrow), any_case(bare)];
	words constant text[] collate "C" := unaccented_words(bare);
	han_runs constant text[] := array(
		select '%' || run[1] || '%' from regexp_matches(name, '[\u3400-\u9fff]+', 'g') run);
	-- The words of a code such as INV-2-7 must be adjacent and in order, unlike a name's.
	codes constant text[] collate "C" := array(
		select ' ' || array_to_string(parts, ' ') || ' '
		from regexp_split_to_table(bare, '\s+') token, unaccented_words(token) parts
		where token ~ '[0-9]' and cardinality(parts) > 1);
begin
	return query select job_no from job where job_no = number
	union select job_no from job
	where id_likeness(id) collate "C"
			in (id_likeness(name), id_likeness(narrow), id_likeness(bare))
		and any_case(id) collate "C" = any(spellings)
	union select job_no from job_key
	where data_subject is not null and any_case(data_subject) collate "C" = any(spellings)
	union select job_no from job
	where strpos(id, ':') > 0 and id_parts(narrow) <> '{}'
		and (id_parts(id) collate "C" @> id_parts(name)
			or id_parts(id) collate "C" @> id_parts(narrow))
		and strpos(any_case(normalize(replace(id, '\', ''), nfkc)) collate "C",
			any_case(replace(narrow, '\', ''))) > 0
	union select job_no from job
	where words <> '{}' and (contacts is not null and contact_words(contacts) @> words
			or contacts collate "C" ~ '[\u00a8-\u1fff]'
				and unaccented_words(contacts) @> words)
		and translate(contacts, U&' \3000\000A', '') like all(han_runs)
		and not exists (select from unnest(codes) code where strpos(
			' ' || array_to_string(unaccented_words(contacts), ' ') || ' ', code) = 0);
end $$;

-- One row for each figure, such as an amount or a date, in a draft or in a reviewer's final edit.
--   draft_no               Null for a reviewer's edit.
--   at, length             The figure's position in bytes. In a typed text, that is within the
--                          value `field`, and `flat_at` is where it is in the flat text.
--   source                 Where in the job's data the figure was copied from.
--   figure                 A serial number for each distinct figure that was not copied.
--   formula                How the figure was computed, if it was.
--   derivation, supported  The critic's explanation of the figure, and whether it accepts it.
--   origin                 See config/manual/database.md. Keep in sync with figure_origin() in C.
create or replace view v_figure as
select d.job_no, d.draft_no, coalesce(f.field_at, f.at) as at, f.length, f.text, f.source, f.figure,
	a.derivation, a.supported,
	case when f.failed or (d.draft_no is not null and f.source is null and f.figure is null)
			then 'failed'
		when f.source <> 'reviewer' then 'copied'
		when f.confirmed or f.source = 'reviewer' then 'confirmed'
		when not a.supported then 'rejected'
		when f.proposed then 'proposed'
		when f.formula is not null then 'computed'
		when a.supported then 'accepted'
		when d.draft_no is null and coalesce(f.draft_text, kept.text) is null then 'added'
		else 'unverified' end as origin,
	f.formula, f.field, f.at as flat_at
from (select job_no, draft_no, figures, origin from draft
	union all select job_no, null, figures, null from output) d
cross join json_to_recordset(d.figures::json) as f (text text, at int, length int, source text,
	figure int, formula text, failed boolean, proposed boolean, draft_text text,
	confirmed boolean, field text, field_at int)
-- If a text was edited by a reviewer or reused from an earlier revision, the critic may have read
-- only the original draft. Find the same figure there, to get the critic's verdict on it.
left join lateral (
	select t.job_no, t.draft_no, k.text, k.figure
	from outcome o join draft t using (job_no, draft_no),
		json_to_recordset(t.figures::json) as k (text text, source text, figure int)
	where f.source is null and o.job_no = case when d.draft_no is null then d.job_no
			when d.origin = 'kept' then (select verdict_no from v_kept
				where job_no = d.job_no and plan <> 'critique') end
		and k.text = coalesce(f.draft_text, f.text) and k.source is null
	limit 1) kept on true
left join lateral (
	select a.* from json_to_recordset((select c.figures::json from critique c
		where c.job_no = coalesce(kept.job_no, d.job_no)
			and c.draft_no = coalesce(kept.draft_no, d.draft_no)
			and c.figures is not null
		order by c.step_no desc limit 1))
		as a (figure int, derivation text, supported boolean)
) a on a.figure = case when d.draft_no is null or kept.job_no is not null then kept.figure
	else f.figure end;

-- One row for each profile version. Versions with the same checks_sha run the same checks, so their
-- results are comparable. issue_names lists the profile's check names and issue categories.
create or replace view v_profile as
select profile_sha, name, body::json ->> 'mode' as mode,
	sha256(convert_to(concat(body::json ->> 'checks', body::json ->> 'fields',
		body::json ->> 'output_schema'), 'UTF8')) as checks_sha,
	(body::json ->> 'severity_threshold')::int as severity_threshold,
	array(select json_array_elements_text(body::json -> 'categories')
		union select json_array_elements(body::json -> 'checks') ->> 'name'
		union values ('figure'), ('ruling'), ('text')) as issue_names,
	array(select json_array_elements_text(body::json -> 'categories')) as categories,
	coalesce(body::json ->> 'critique', 'json') as critique
from profile;

-- Whether an event is about a job of this batch, or is so damaged that it cannot be parsed.
create or replace function event_may_have_batch(payload bytea, batch text) returns boolean
language plpgsql stable as $$
begin
	return replace(convert_from(payload, 'UTF8'), '\u0000', '\ufffd')::json
		#>> '{job,batch}' = batch;
exception when data_exception then
	return true;
end $$;

-- Returns the failed checks in a draft's `checks` JSON. Any U+0000 in the JSON is replaced first,
-- because PostgreSQL cannot convert that character to text.
create or replace function failed_checks(checks text)
returns table (name text, type text, detail text, at int, n int) language sql stable as $$
	select name, type, detail, at, n
	from json_to_recordset(replace(checks, '\u0000', '\ufffd')::json)
		as c (name text, type text, status text, detail text, at int, n int)
	where status = 'failed'
$$;

-- Returns the issues that the critic has retracted after the refiner disputed them, in the jobs
-- numbered @low to @high.
create or replace function cleared_issues(low bigint, high bigint)
returns table (job_no bigint, step_no int, n int) language plpgsql stable rows 10
set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
begin
	return query select distinct job_no, disputed_step_no, n
	from (select distinct job_no from critique
			where job_no between low and high and n_cleared > 0) ruled,
		objections_of(job_no), unnest(cleared_issues) n;
end $$;

-- Returns the failed checks and the issues of all jobs with a job_no from @low to @high. Issues
-- that were erased, or that the critic has retracted, are left out. So is a ruling that only
-- repeats the issue that was disputed.
--   source        `check`, `critic` or `tool`.
--   name          The check's name or the issue's category. A category that the critic made up
--                 may contain personal data.
--   generic_name  A safe label, such as `other`, that reports show instead of a made-up name.
--   at, length    The position in the draft, in bytes.
--   severity      Null for a check.
create or replace function job_issues(low bigint, high bigint)
returns table (job_no bigint, draft_no smallint, source text, name text, generic_name text,
	at int, length int, note text, severity smallint) language sql stable as $$
	select job_no, draft_no, 'check', c.name, c.type, nullif(c.at, -1), c.n, c.detail, null
	from draftmill.draft, draftmill.failed_checks(checks) c
	where job_no between low and high and n_failed > 0
	union all
	select job_no, draft_no, case when verdict is null then 'tool' else 'critic' end,
		case when verdict is not null then category end,
		case when verdict is null then substring(category from '^tool:([^/]*)')
			else 'other' end,
		at, length, suggestion, severity
	from draftmill.issue i join draftmill.critique c using (job_no, step_no)
	where i.job_no between low and high and c.job_no between low and high
		and category is not null
		and not exists (select from draftmill.cleared_issues(low, high) x
			where (x.job_no, x.step_no, x.n) = (i.job_no, i.step_no, i.n))
		and (category <> 'ruling' or not exists (
			select from draftmill.issue disputed
			where job_no = i.job_no and step_no < i.step_no
				and category in ('fact', 'source')
				and at < i.at + i.length and i.at < at + length
				and c.draft_no = (select draft_no from draftmill.critique
					where job_no = i.job_no and step_no = disputed.step_no)))
$$;

-- The JSON of a draft of job @number, or null if it is not typed.
create or replace function typed_draft(number bigint, draft_number int) returns text
language sql stable security definer set search_path = draftmill, pg_temp
return (select body from draft
	where job_no = number and draft_no = draft_number and is_typed(fields));

-- The members of an issue that v_trail shows.
create or replace function trail_issue(shown jsonb) returns jsonb language sql stable
return (select jsonb_object_agg(key, value) from jsonb_each(shown)
	where key in ('category', 'severity', 'snippet', 'suggestion', 'tool', 'field')
		or key in ('objections', 'is_cleared') and shown -> 'objections' <> '[]');

-- The open issues with which job @number went to review, as its review page lists them.
create or replace function escalated_issues(number bigint)
returns table (is_inherited boolean, rank bigint, issue jsonb)
language sql stable security definer rows 2 set search_path = draftmill, pg_temp as $$
	select from_no <> number, rank, trail_issue(placed_in_value(shown || jsonb_build_object(
		'is_cleared', false,
		'objections', array(
			select placed || jsonb_build_object('draft_no', draft_no)
			from jsonb_array_elements(shown -> 'objections') as placed)), typed_body))
	from (select job_no, draft_no, typed_draft(job_no, draft_no) as typed_body from outcome
		where job_no = number and outcome = 'escalated' offset 0) escalation
	cross join standing_issues(job_no)
	where not is_cleared
$$;

-- Returns the drafts of a job, each with the critic's last valid critique, for v_trail. A job
-- without a draft gets one row. Keep this a function. As a plain join, it would scan whole tables,
-- because the planner greatly overestimates how many jobs match `where id = ...`.
create or replace function drafts_of(number bigint)
returns table (draft_no smallint, origin text, body text, failed_checks text[], score smallint,
	verdict text, issues jsonb, is_final boolean, stop_reason text)
language sql stable security definer rows 2 set search_path = draftmill, pg_temp as $$
	with raised as materialized (select * from issues_of(number))
	select d.draft_no, d.origin, d.body,
		case when d.n_failed = 0 then '{}'
			else (select array_agg(name) from failed_checks(d.checks)) end,
		c.score, c.verdict, c.issues, (d.draft_no = o.draft_no) is true, o.stop_reason
	from (select) one
	left join draft d on d.job_no = number
	left join outcome o on o.job_no = number
	left join lateral (
		select score, verdict, to_jsonb(array(
			select trail_issue(placed_in_value(shown,
				case when is_typed(d.fields) then d.body end))
			from raised where standing_step_no = critique.step_no
			order by severity desc, raised.step_no, n)) as issues
		from critique
		where job_no = number and draft_no = d.draft_no and verdict is not null
		order by step_no desc limit 1) c on true
	order by d.draft_no
$$;

create or replace view v_trail as
select j.job_no, j.source, j.id, j.revision, j.batch, d.draft_no + 1 as draft, d.draft_no, d.origin,
	d.body as text, d.failed_checks, d.score, d.verdict,
	coalesce(d.issues, (select jsonb_agg(issue order by rank) from escalated_issues(j.job_no)
		where d.is_final and is_inherited and issue -> 'tool' is null
			and issue -> 'severity' <> 'null')) as issues,
	d.is_final, d.stop_reason,
	(select jsonb_agg(placed_in_value(shown, typed_draft(j.job_no, d.draft_no))
			order by objection)
		from objections_of(j.job_no) o
		where o.draft_no = d.draft_no and kind = 'question') as questions,
	(select jsonb_agg(placed order by placed -> 'objection') from (
			select placed_in_value(shown || open_place,
				typed_draft(j.job_no, d.draft_no))
			from objections_of(j.job_no) where open_place is not null
			union all
			select jsonb_array_elements(issue -> 'objections')
			from escalated_issues(j.job_no) where is_inherited
		) objections (placed)
		where d.is_final) as open_objections,
	(select jsonb_agg(issue order by rank) from escalated_issues(j.job_no)
		where d.is_final) as open_issues
from job j, drafts_of(j.job_no) d;

comment on view v_trail is 'One row for each draft of a job. Select by id, job_no or batch. '
	'A job without a draft has one row, with its stop_reason. '
	'A reviewer''s edit is only in v_output.';
comment on column v_trail.job_no is
	'The job. Each revision is a new job, and so is each round after a request for changes.';
comment on column v_trail.source is 'The namespace of the id.';
comment on column v_trail.id is 'The job''s id. Null if it was a content hash and has been erased.';
comment on column v_trail.revision is 'The revision of the id, from 0.';
comment on column v_trail.batch is 'The job''s batch, or null.';
comment on column v_trail.draft is 'The number in `draftmill show` and the web UI, from 1. '
	'Null if the job has no draft, like the other columns that describe one.';
comment on column v_trail.origin is
	'generated, supplied, standard, kept, repaired, regenerated or refined.';
comment on column v_trail.text is 'The draft, without the profile''s template. '
	'A blank line separates its fields, and a typed draft is JSON. '
	'Null once it is erased or pruned.';
comment on column v_trail.failed_checks is
	'The names of the failed checks, hard or soft. Null if they were erased or pruned.';
comment on column v_trail.score is
	'From 0 to 100, whatever score_max is. Null without a verdict, or with `critique: text`.';
comment on column v_trail.verdict is 'pass or fail, from this job''s last valid critique of the '
	'draft, or null. To pass, a draft also needs pass_score and no open serious issue.';
comment on column v_trail.issues is 'The critic''s issues, most severe first, each with '
	'category, severity, snippet and suggestion. Erasure leaves only the severity. '
	'In a typed draft, field is the path of the value. '
	'One that was disputed, or comes with a ruling, also has objections and is_cleared. '
	'Null without a verdict, unless the draft went to review with the open issues of an '
	'earlier round or revision. For the findings of tools, see open_issues.';
comment on column v_trail.is_final is
	'Whether the job ended with this draft, which passed or else was the best one.';
comment on column v_trail.stop_reason is 'Why the job ended. Null while it is running.';
comment on column v_trail.questions is 'The passages of the draft that the refiner questioned, '
	'or null. Like any objection, each has kind, text, reason, quotes, ruling and '
	'ruling_reason. The ruling is cleared, wrong, outweighed by a new issue, or null.';
comment on column v_trail.open_objections is 'The disputed and questioned passages of the final '
	'draft that no ruling has cleared, whichever draft they were raised on, or null. '
	'In an escalated job, that may be a draft of an earlier round or revision.';
comment on column v_trail.open_issues is 'For the final draft of an escalated job, all that its '
	'review page lists as open, or null: issues, objections, and findings with their tool.';

-- ---- privileges ----

grant execute on routine event_may_have_batch, failed_checks, cleared_issues, job_issues,
	contact_words, unaccented_words, any_case, id_likeness, id_parts, jobs_named
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_profile
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_figure, v_job, v_job_label, v_trail
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine drafts_of, typed_draft, escalated_issues, lacks_fixed_subject
	to draftmill_worker, draftmill_operator, draftmill_reader;
