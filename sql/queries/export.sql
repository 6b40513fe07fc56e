-- The queries of `draftmill export`. They run with search_path set to draftmill, except the first
-- three.

-- name: export_horizon
-- The export horizon, in Unix milliseconds.
select (extract(epoch from draftmill.output_horizon()) * 1000)::bigint;

-- name: export_find_batch
-- Returns a row if batch $1 is known.
select from draftmill.batch where batch = $1 union all
select from draftmill.job where batch = $1 limit 1;

-- name: export_count_held
-- The outputs of batch $1 that are not released yet, and whether it is still on hold.
select count(*), draftmill.hold_of($1) = 'held' from draftmill.v_held_output
where batch = $1 and blocker is null;

-- name: export_outputs
-- $1 is the batch or null, and [$2, $3) is the window. An altered output has no JSON. Its columns
-- are not even parsed, because that could fail the whole export.
select case when is_intact then json_build_object('id', id, 'text', text, 'fields', fields,
	'variables', coalesce(variables, '{}'),
	'source', source, 'revision', revision, 'batch', batch, 'profile', profile,
	'reviewer', reviewer, 'login', login, 'override', override,
	'ready_at', to_char(ready_at at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'),
	'delivery_key', delivery_key) end, job_no, to_json(id)
from v_output join v_output_integrity using (job_no)
where ($1::text is null or batch = $1) and ready_at >= $2 and ready_at < $3
order by ready_at, job_no;

-- name: export_missing
-- A job is omitted if a later revision has an output or is listed instead. A dead letter may not be
-- valid JSON, so its batch is found by searching its bytes.
select r.id, case when j.salt is null then 'erased' else r.state end,
	case when j.salt is null then 'erased' else r.reason end,
	case when j.salt is null then null
		when r.state = 'withdrawn'
			then 'withdrawn, because ' || withdrawal_message(r.reason)
		when r.state = 'held' then coalesce('it will never be released, because ' || (
			select withdrawal_message(blocker) from v_held_output
			where job_no = r.job_no), 'the output is on hold')
		when r.reason = 'defect' then 'it needs review: ' || withdrawal_message(r.reason)
		else 'the job is parked: ' || t.parked_for end,
	r.source, r.revision, r.batch,
	coalesce(coalesce(message -> 'data', message) -> 'variables', '{}'),
	exists (select from job e join release using (job_no)
		where (e.source, e.id) = (r.source, r.id) and e.revision < r.revision), r.job_no
from v_job_status r join job j using (job_no)
	left join queue t on t.job_no = r.job_no and t.kind = 'run',
	lateral (select ltrim(convert_from(j.payload, 'UTF8'), chr(65279))::json as message) m
where ($1::text is null or r.batch = $1) and j.at >= $2 and j.at < $3
	and (r.state <> 'released' or j.salt is null)
	and not exists (select from job n left join release using (job_no)
		where (n.source, n.id) = (r.source, r.id) and n.revision > r.revision
			and (ready_at is not null or (($1 is null or n.batch = $1) and n.at < $3)))
union all (
	select distinct on (source, id) id, 'dead_letter', reason, detail, source,
		coalesce(revision, 0), $1, '{}'::json, false, dead_letter_no
	from dead_letter d where id is not null and at >= $2 and at < $3
		and not exists (select from job j where (j.source, j.id) = (d.source, d.id))
		and ($1 is null or strpos(regexp_replace(encode(value, 'escape'),
				'"batch"\s*:\s*', '"batch":', 'g'),
			encode(convert_to('"batch":' || to_json($1), 'UTF8'), 'escape')) > 0)
	order by source, id, dead_letter_no desc)
order by job_no;
