-- The queries of `draftmill rerun`.

-- name: rerun_batch_state
-- Workers need up to 2 seconds to park the jobs of a batch that was paused.
select state, pg_sleep_until(changed_at + '2 seconds')
from draftmill.batch where batch = $1;

-- name: rerun_has_jobs
-- Returns the hold of batch $1 if it has jobs.
select draftmill.hold_of($1) from draftmill.job where batch = $1 limit 1;

-- name: rerun_intake_offsets
select topic, partition, next_offset from draftmill.intake_offset where cluster = $1;

-- name: rerun_find
-- $1 is the batch, $2 a stop reason or null. Returns the numbers of first rounds. A job with
-- later rounds is included only while it is on hold.
select job_no from draftmill.job where batch = $1 and round = 0 and job_no in (
	select job_no from draftmill.v_review
		where batch = $1 and ($2::text is null or stop_reason = $2)
	union select job_no from draftmill.queue where kind = 'run'
	except select job_no from draftmill.replacement)
union
select j.job_no from draftmill.job j,
	lateral (select draftmill.last_round(j.job_no) as last_no offset 0) l,
	lateral (select state, reason from draftmill.v_job_status where job_no = last_no offset 0) s
where (select draftmill.hold_of($1)) = 'held' and batch = $1 and held and round = 0
	and case when $2 is null then state in ('running', 'needs_review', 'held')
		else state = 'needs_review' and reason = $2 end
	and not exists (select from draftmill.v_held_output
		where job_no = last_no and blocker is not null)
order by job_no;

-- name: rerun_load
-- $1 lists job numbers. Erased jobs lack payloads.
select to_json(j.job_no::text), revision + 1, to_json(id), to_json(source), payload,
	profile_sha, attributes, traceparent, topic, t.job_no is null,
	t.worker_id is not null or t.job_no <> j.job_no,
	(select count(*) > 0 from draftmill.step s
		where s.job_no = j.job_no and input = 'responded'),
	j.job_no, id, formatted_values,
	(select body from draftmill.profile p where p.profile_sha = j.profile_sha),
	exists (select from draftmill.v_review r where r.job_no = j.job_no),
	case when held or draftmill.hold_of(batch) = 'held' then 'true' end
from draftmill.job j
cross join lateral (select draftmill.last_round(j.job_no) as last_no offset 0) l
left join draftmill.queue t on t.job_no = last_no and kind = 'run'
where j.job_no = any(string_to_array($1, ',')::bigint[]) and payload is not null
order by j.job_no;

-- name: rerun_count_replaced
-- Counts the replaced jobs among the numbers in $1, and those that were reviews and held outputs.
select count(*), count(e.job_no), count(w.job_no) from draftmill.replacement r
cross join lateral (select draftmill.last_round(r.job_no) as last_no offset 0) l
left join draftmill.review_end e on e.job_no = last_no and e.reason = 'rerun'
left join draftmill.withdrawal w on w.job_no = last_no
where r.job_no in (select string_to_table($1, ',')::bigint);
