-- The queries of `draftmill rerun`.

-- name: rerun_batch_state
-- Workers need up to 2 seconds to park the jobs of a batch that was paused.
select state, pg_sleep_until(changed_at + '2 seconds')
from draftmill.batch where batch = $1;

-- name: rerun_has_jobs
select from draftmill.job where batch = $1 limit 1;

-- name: rerun_intake_offsets
select topic, partition, next_offset from draftmill.intake_offset where cluster = $1;

-- name: rerun_find
-- $1 is the batch, $2 a stop reason or null. Rounds requested by a reviewer are skipped.
select job_no from draftmill.job where batch = $1 and round = 0 and job_no in (
	select job_no from draftmill.v_review
		where batch = $1 and ($2::text is null or stop_reason = $2)
	union select job_no from draftmill.queue where kind = 'run'
	except select job_no from draftmill.replacement)
order by job_no;

-- name: rerun_load
-- $1 lists job numbers. Erased jobs lack payloads.
select to_json(j.job_no::text), revision + 1, to_json(id), to_json(source), payload,
	profile_sha, attributes, traceparent, topic, t.job_no is null, t.worker_id is not null,
	(select count(*) > 0 from draftmill.step s
		where s.job_no = j.job_no and input = 'responded'),
	j.job_no, id, formatted_values,
	(select body from draftmill.profile p where p.profile_sha = j.profile_sha)
from draftmill.job j left join draftmill.queue t on t.job_no = j.job_no and kind = 'run'
where j.job_no = any(string_to_array($1, ',')::bigint[]) and payload is not null
order by j.job_no;

-- name: rerun_count_replaced
-- Counts the replaced jobs among the numbers in $1, and those of them that were reviews.
select count(*), count(e.job_no) from draftmill.replacement
left join draftmill.review_end e using (job_no)
where job_no in (select string_to_table($1, ',')::bigint);
