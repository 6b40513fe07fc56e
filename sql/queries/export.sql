-- The queries of `draftmill export`. All but the first three rely on search_path being draftmill.

-- name: export_horizon
-- A safe cutoff time for an export, in Unix milliseconds. Every release before that time has been
-- committed, so the export cannot miss one.
select (extract(epoch from draftmill.output_horizon()) * 1000)::bigint;

-- name: export_find_batch
-- Returns a row if batch $1 is known.
select from draftmill.batch where batch = $1 union all
select from draftmill.job where batch = $1 limit 1;

-- name: export_count_held
-- Counts the outputs of batch $1 that await release, and says whether the batch is still on hold.
select count(*), draftmill.hold_of($1) = 'held' from draftmill.v_held_output
where batch = $1 and blocker is null;

-- name: export_begin
-- Begins the transaction of an export, which locks no rows.
--   * There is no idle timeout, because the export may be piped to a pager.
--   * With cursor_tuple_fraction below 1, PostgreSQL sorts first and builds each row's JSON as it
--     is fetched, so the command can show its progress.
--   * Sequential scans are off. Without statistics, a join would scan a table for each output.
begin isolation level read committed; set local search_path = draftmill;
set local timezone = 'UTC'; set local bytea_output = hex; set local jit = off;
set local idle_in_transaction_session_timeout = 0; set local cursor_tuple_fraction = 0.99;
set local enable_seqscan = off;

-- name: export_lock_cursor
-- Locks export cursor $1, which remembers where the last export ended. Returns that time in Unix
-- milliseconds, and the cursor's batch. Both are null for a new cursor.
select (extract(epoch from exported_until) * 1000)::bigint, batch from lock_export_cursor($1);

-- name: export_advance_cursor
select advance_export_cursor($1, $2, $3);

-- fragment: output_members
-- The columns of v_output that every export has, as arguments of json_build_object().
'id', id, 'text', text, 'fields', fields,
'variables', coalesce(variables, '{}'),
'source', source, 'revision', revision, 'batch', batch, 'profile', profile,
'reviewer', reviewer, 'login', login, 'override', override,
'ready_at', to_char(ready_at at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'),

-- fragment: output_json
-- The JSON that is exported for an output. If draftmill emails the output itself, nobody else
-- should deliver it, so the JSON has the email's status instead of `delivery_key`. Under
-- `once_per: change`, it also says whether the output is out of date.
case when sender is null and profile in (table v_backfill_profile) then (select json_build_object(
	:output_members
	'delivery_key', delivery_key, 'format', format,
	'row_state', row_state, 'states_old_value', states_old_value,
	'successor_state', successor_state, 'successor_reason', successor_reason)
	from output_freshness(o.job_no))
when sender is null then json_build_object(
	:output_members
	'delivery_key', delivery_key, 'format', format)
else (select json_build_object(
	:output_members
	'format', format, 'sender', sender, 'email_state', email_state,
	'email_reason', email_reason, 'email_reply', email_reply,
	'email_at', to_char(email_at at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'))
	from (select) one left join (select state, reason, reply, at from v_email e
		where e.job_no = o.job_no) e (email_state, email_reason, email_reply, email_at)
		on true)
end

-- fragment: selected_outputs
-- The outputs released in the period [$2, $3), from batch $1 and source $4 unless those are null.
where ($1::text is null or batch = $1) and ready_at >= $2 and ready_at < $3
	and ($4::text is null or source = $4)
	and (sender is null or not is_email_replaced(job_no))

-- name: export_outputs
-- An output that fails its integrity check may be malformed, and parsing it could abort the whole
-- export, so its JSON column is null. The last column is the profile version of a typed output.
select case when is_intact then
	:output_json
	end, job_no, to_json(id), count(*) over (),
	(select (select encode(profile_sha, 'hex') from job j where j.job_no = o.job_no)
		from output t where t.job_no = o.job_no and is_typed(t.fields))
from v_output o join v_output_integrity using (job_no)
:selected_outputs
order by ready_at, job_no;

-- name: export_schema
select body::json ->> 'output_schema' from profile where profile_sha = decode($1, 'hex');

-- fragment: output_files
-- The outputs to export as files, each as the JSON that tools/export/output_file.h describes. The
-- language is read from the job's payload, which has the full tag (`pt-BR`), unlike `job.language`
-- (`pt`).
select case when is_intact then json_build_object('id', id,
	'first_key', delivery_key(source, id, 0), 'format', format, 'text', text,
	'fields', fields, 'is_typed', fields::text = text, 'batch', batch,
	'sources', (select json_agg(json_build_object('id', s ->> 'id', 'title', s ->> 'title'))
		from job j, lateral (select message_of(payload) -> 'sources' offset 0) m (list),
			json_array_elements(case json_typeof(list) when 'array' then list end) s
		where j.job_no = o.job_no),
	'language', (select coalesce(message_of(payload) ->> 'language', language)
		from job j where j.job_no = o.job_no)) end, job_no, to_json(id), count(*) over ()
from v_output o join v_output_integrity using (job_no)

-- name: export_files
-- The files to export for those of the selected outputs that are current.
:output_files
:selected_outputs
	and not has_newer_release(source, id, revision)
order by ready_at, job_no;

-- name: export_count_outdated
-- Counts the outputs that export_files leaves out, because a newer revision was released.
select count(*) from v_output
:selected_outputs
	and text is not null
	and has_newer_release(source, id, revision);

-- name: export_withdrawn_files
-- Finds the jobs in the array $1 whose exported file must go, because the output or a later release
-- of its id was withdrawn or erased. Returns their zero-based positions.
select n - 1 from unnest($1::bigint[]) with ordinality as exported (number, n)
where exists (select from withdrawal where job_no = number offset 0)
	or exists (select from erasure where job_no = number and not is_pruned offset 0)
	or exists (
		select from job_key own, newer_revisions(own.first_key, own.revision) newer
		where own.job_no = number
			and exists (select from withdrawal where job_no = newer.job_no offset 0)
			and exists (select from release where job_no = newer.job_no offset 0)
		offset 0);

-- name: export_outdated_files
-- Finds the jobs in the array $1 whose output is out of date, with their zero-based positions.
select n - 1, row_state = 'invalid', states_old_value
from unnest($1::bigint[]) with ordinality as exported (number, n), output_freshness(number)
where (select profile from job where job_no = number) in (table v_backfill_profile)
	and row_state <> 'unchanged';

-- name: export_file
-- The file for the output of job $1. Returns no row unless the output is released.
select file from (
	:output_files
	where job_no = $1::bigint and ready_at is not null) f (file);

-- name: export_earlier_files
-- The files for the released revisions that came before job $1.
select file
from job_key own
cross join lateral (
	select job_no as earlier_no from job_key where key = own.first_key
	union all
	select job_no from job_key where first_key = own.first_key and (revision > 0 or round > 0)
	offset 0) earlier
cross join lateral (
	:output_files
	where job_no = earlier_no and ready_at is not null offset 0) f (file)
where own.job_no = $1::bigint and earlier_no <> own.job_no and file is not null;

-- name: export_count_pruned
-- Counts the selected outputs that cannot be exported, because `prune` has removed their text.
select count(*) from release r join erasure z using (job_no)
where is_pruned and ready_at >= $2 and ready_at < $3
	and ($1::text is null or (select batch from job where job_no = r.job_no) = $1)
	and ($4::text is null or (select source from job where job_no = r.job_no) = $4)
	and not exists (select from withdrawal where job_no = r.job_no);

-- fragment: skipped_rows
-- The input rows that were skipped as invalid or by a filter. A row that a filter skipped is not
-- listed if the batch has a job with the same id.
from v_skipped_row r where not (state = 'filtered' and exists (
	select from job_key k where (key = r.first_key or first_key = r.first_key and revision > 0)
		and (select batch from job where job_no = k.job_no) = r.batch offset 0))

-- name: export_missing
-- Lists what is missing from an export of batch $1 for the period [$2, $3), with the reasons: jobs
-- without a released output, dead letters, and skipped input rows.
--
-- A dead letter may not be valid JSON, so the query searches its raw bytes for the batch's name.
select r.id, case when is_erased(j.salt) then 'erased' else r.state end,
	case when is_erased(j.salt) and not is_pruned then 'erased' else r.reason end,
	case when is_pruned then 'it had no output when it was pruned'
		when is_erased(j.salt) then null
		when r.state = 'withdrawn'
			then 'withdrawn, because ' || withdrawal_message(r.reason)
		when r.state = 'canceled' then 'canceled, because ' || withdrawal_message(r.reason)
		when r.state = 'held' then coalesce('it will never be released, because ' || (
			select withdrawal_message(blocker) from v_held_output
			where job_no = r.job_no), 'the output is on hold')
		when returns_to_review(r.reason, false)
			then 'it needs review: ' || withdrawal_message(r.reason)
		when r.state = 'running'
			and (select state from batch b where b.batch = r.batch) = 'paused'
			then 'its batch is paused'
		when t.parked_for = 'turn' then 'it is queued behind other jobs'
		else 'the job is parked: ' || t.parked_for end,
	r.source, r.revision, r.batch,
	coalesce(variables_of(j.payload), '{}'),
	exists (select from v_latest_release e where not is_withdrawn
		and (e.source, e.id) = (r.source, r.id) and e.revision < r.revision),
	(select concat(role, ' (' || coalesce(model, tool) || ')', ', ', class,
			', HTTP ' || http_status, ': ' || message)
		from json_to_record(last_error(r.job_no)) as error (
			role text, model text, tool text, class text, http_status int, message text)
		where r.state in ('needs_review', 'closed') and class is not null),
	r.job_no
from v_job_status r join job j using (job_no)
	left join queue t on t.job_no = r.job_no and t.kind = 'run',
	lateral (select is_erased(j.salt) and not exists (select from erasure z
		where z.job_no = j.job_no and not z.is_pruned) as is_pruned) p
where ($1::text is null or r.batch = $1) and j.at >= $2 and j.at < $3
	and (r.state <> 'released' or is_erased(j.salt) and not is_pruned)
	and not exists (select from job n left join release using (job_no)
		where (n.source, n.id) = (r.source, r.id) and n.revision > r.revision
			and (ready_at is not null or (($1 is null or n.batch = $1) and n.at < $3)))
union all (
	select distinct on (source, id) id, 'dead_letter', reason, detail, source,
		coalesce(revision, 0), $1, '{}'::json, false, null, dead_letter_no
	from dead_letter d where id is not null and at >= $2 and at < $3
		and not exists (select from job j where (j.source, j.id) = (d.source, d.id))
		and ($1 is null or strpos(regexp_replace(encode(value, 'escape'),
				'"batch"\s*:\s*', '"batch":', 'g'),
			encode(convert_to('"batch":' || to_json($1), 'UTF8'), 'escape')) > 0)
	order by source, id, dead_letter_no desc)
union all
-- Submitted jobs that no worker has stored, except those already listed above as dead letters.
select id, case when canceled_for = 'withdrawn' then 'withdrawn'
		when canceled_for is not null then 'canceled'
		when state in ('abandoned', 'dead_letter') then state else 'running' end,
	canceled_for, case when canceled_for is null then 'no worker has stored the job'
		else 'canceled, because ' || withdrawal_message(canceled_for) end,
	source, revision, nullif(batch, ''), '{}'::json,
	exists (select from job j join release using (job_no)
		where (j.source, j.id) = (e.source, e.id)), null, null
from v_unstored_job e join submission s using (submission_no, batch)
where id is not null and ($1 is null or batch = $1) and s.at >= $2 and s.at < $3
	and (revision > 0 or dead_letter_no is null)
union all
-- The input rows that never became jobs. Each gets a huge dummy job_no, to sort after real jobs.
select id, state, reason, detail, null, null, batch, '{}', false, null,
	(1::bigint << 62) + row_number() over (order by batch, file, row_no)
:skipped_rows
	and ($1 is null or batch = $1) and at >= $2 and at < $3
order by job_no;

-- name: export_download_session
-- Planner settings that make a download deliver its first rows quickly. Sequential scans are off,
-- because without statistics a join would scan a table for each output.
set local enable_seqscan = off;
set local cursor_tuple_fraction = 0.1;
set local plan_cache_mode = force_custom_plan;

-- fragment: variable_names
-- The names of the variables of job `j`, as the keys of a JSON object.
(select json_object_agg(key, null)::text from json_object_keys(variables_of(j.payload)) key)

-- fragment: stopped_for
-- Why the email of the released job `l` was stopped before it was sent, or null if it was not. Such
-- an output must not be used, so it is downloaded with the jobs that have none.
(select coalesce(e.reason, 'canceled') from v_email_state e
	where e.job_no = l.job_no and e.state = 'canceled' and l.status = 'released')

-- name: export_download_columns
-- A download's header must name every column, but outputs differ in their fields, their variables
-- and whether they are emailed. This returns one example of each kind, to build the header from,
-- and its schema if it is typed.
select (select
	:output_json
	from v_output o where o.job_no = shapes.job_no),
	(select body::json ->> 'output_schema' from profile where profile_sha = typed_sha)
from (select distinct on (3, 4, 5, 6, 7) job_no, ready_at,
		(select json_object_agg(key, null)::text from json_object_keys(t.fields::json) key),
		:variable_names
		, profile_sha in (select profile_sha from profile where send is not null),
		j.profile in (table v_backfill_profile),
		case when is_typed(t.fields) then profile_sha end as typed_sha
	from matching_jobs($1) l join job j using (job_no) join release using (job_no)
		join output t using (job_no)
	where l.status = 'released' and not is_erased(j.salt)
	order by 3, 4, 5, 6, 7, ready_at, job_no
	) shapes (job_no, first_at, field_names, variable_names)
order by first_at, job_no;

-- name: export_download
-- For a download: the released outputs that match filter $1, as JSON. The integrity of each output
-- is checked after the sort, so the download can start before all outputs have been checked.
select (select
	:output_json
	from v_output o where o.job_no = j.job_no)
from (select job_no, status from matching_jobs($1) join release using (job_no)
		order by ready_at, job_no offset 0) l,
	lateral (select salt, job_no from job where job_no = l.job_no offset 0) j
where l.status = 'released' and not is_erased(j.salt) and output_is_intact(l.job_no) and
	:stopped_for
	is null;

-- fragment: matching_invalid_rows
-- The input rows that were skipped as invalid or filtered out, and that match the search filter $1.
-- Returns nothing if $1 has any condition other than `batch` and `status`.
select json_build_object('id', id, 'state', state, 'reason', reason, 'batch', batch,
	'detail', detail)
:skipped_rows
	and $1::jsonb - 'batch' - 'status' = '{}'
	and (not $1::jsonb ? 'status' or state = $1::jsonb ->> 'status')
	and (not $1::jsonb ? 'batch' or batch = $1::jsonb ->> 'batch')
order by batch, state, row_no

-- name: export_download_missing_columns
-- For the download of jobs without an output: dummy rows whose JSON keys become the column names.
(select json_build_object('id', null, 'state', null, 'reason', null, 'variables', names::json,
	'source', null, 'revision', null, 'batch', null), null
from (select min(job_no) as job_no,
		:variable_names
		as names
	from matching_jobs($1) l join job j using (job_no)
	where l.status <> 'released' or
		:stopped_for
		is not null
	group by 2
	union all
	select null, '{}') shapes
order by job_no)
union all
select *, null from (
	:matching_invalid_rows
	limit 1) skipped;

-- name: export_download_missing
-- The jobs that match filter $1 but have no output to export, followed by the invalid and filtered
-- input rows. A job is omitted if a later revision was released.
(select json_build_object('id', j.id,
	'state', case when stopped_for is null then status else 'email_stopped' end,
	'reason', case when is_erased(j.salt) then 'erased'
		when status = 'released' then coalesce(stopped_for, 'altered')
		else coalesce(canceled_for, l.reason) end,
	'variables', case when status <> 'released' or stopped_for is not null
		then variables_of(j.payload) end,
	'source', source, 'revision', revision, 'batch', j.batch)
from matching_jobs($1) l join job j using (job_no), lateral (select
	:stopped_for
	offset 0) e (stopped_for)
where not exists (select from job n join release using (job_no)
		where (n.source, n.id) = (j.source, j.id) and n.revision > j.revision)
	and not (l.status = 'released' and stopped_for is null and not is_erased(j.salt)
		and output_is_intact(l.job_no))
order by job_no)
union all (
	:matching_invalid_rows
	);

-- name: export_download_held_columns
-- For the download of held outputs: dummy rows whose JSON keys become the column names.
select json_build_object('id', null, 'text', null, 'fields', names::json), null
from (select min(job_no) as job_no,
		(select json_object_agg(key, null)::text from json_object_keys(t.fields::json) key)
			as names
	from matching_jobs($1) l join output t using (job_no)
	where l.status = 'held' and body is not null group by 2) shapes
order by job_no;

-- name: export_download_held
-- For a download: the texts of the held jobs that match the search filter $1.
select t.text from (select array_agg(job_no) as numbers
	from (select job_no, row_number() over (order by job_no) / 200 as part
		from matching_jobs($1) where state = 'held') l
	group by part order by part) parts,
	lateral (select text from current_texts(numbers) order by number) t;

-- name: export_find_evaluation
select to_json(batch) from evaluation where batch = $1;

-- fragment: evaluation_pairs
-- Each job of evaluation $1 beside its baseline job. It exports their drafts and not their outputs,
-- because an output can contain the values of private variables.
select json_build_object('id', id,
	'baseline_text', (select body from draft d
		where (d.job_no, draft_no) = (baseline_no, baseline_draft_no)),
	'candidate_text', (select body from draft d
		where (d.job_no, draft_no) = (p.job_no, candidate_draft_no)),
	'baseline_stop_reason', baseline_stop_reason,
	'candidate_stop_reason', candidate_stop_reason,
	'baseline_cost_usd', trim_scale(baseline_micro_usd / 1e6),
	'candidate_cost_usd', trim_scale(candidate_micro_usd / 1e6),
	'judged', judged, 'left_out', left_out)
from v_evaluation_pair p where batch = $1

-- name: export_pairs_columns
:evaluation_pairs
limit 1;

-- name: export_pairs
-- All pairs of a baseline job and a candidate job in evaluation $1.
:evaluation_pairs
order by baseline_no;
