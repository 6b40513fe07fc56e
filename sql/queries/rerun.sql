-- The queries of src/batch/rerun.

-- name: rerun_batch_state
-- Whether batch $1 has jobs, whether it is paused, and the state of its hold.
select exists (select from draftmill.job where batch = $1), state = 'paused', draftmill.hold_of($1)
from (select) one left join draftmill.batch on batch = $1;

-- name: rerun_budget
-- The budget of batch $1, and what the batch needs without a rerun, in micro-USD. That is what it
-- has spent, or the amount that would finish it if its budget has paused it.
select budget, (1e6 * coalesce(draftmill.budget_to_finish($1),
	(select spent_usd from draftmill.v_spend where batch = $1), 0))::bigint
from draftmill.batch where batch = $1 and budget is not null;

-- name: rerun_source_of_batch
-- The source of batch $1 as JSON, if its profile has `once_per: change`.
select to_json(source) from (select source, profile from draftmill.job
	where batch between $1 and $1 order by batch, job_no limit 1) first
where draftmill.follows_changes(profile);

-- name: rerun_has_outputs
select from draftmill.job where source = $1 and profile in (table draftmill.v_backfill_profile)
	and draftmill.is_live_output(job_no) limit 1;

-- name: rerun_unfinished
-- Returns a row if a rerun keeps batch $1 from being released.
select from draftmill.unfinished_rerun($1) where draftmill.hold_of($1) = 'held';

-- name: rerun_skipped_batches
-- The batches with open reviews for stop reason $1 that a rerun must name, as a JSON array.
select coalesce(json_agg(counted order by batch), '[]')
from (select batch, stop_reason as reason, count(*) as reviews from draftmill.v_review
	where stop_reason = $1 group by 1, 2 offset 0) counted
where draftmill.needs_own_rerun(batch);

-- fragment: rerun_candidates
-- The pending jobs of batch $1, or if that is null, the open reviews with stop reason $2. The fence
-- ensures that each batch is tested only once. With a source $3, they are its current outputs.
select job_no as number, profile as profile_name from draftmill.job
where $3::text is not null and source = $3 and profile in (table draftmill.v_backfill_profile)
	and draftmill.is_live_output(job_no)
union all
select number, profile_name from draftmill.queued_jobs($1) where $1 is not null
union all
select unnest(numbers), profile
from (select batch, profile, array_agg(job_no) as numbers from draftmill.v_review
	where $1 is null and stop_reason = $2 group by 1, 2 offset 0) reviews
where not draftmill.needs_own_rerun(batch)

-- name: rerun_profiles
-- The profiles of the rerun_candidates, and the number of jobs of each.
select profile_name, count(*) from (
	:rerun_candidates
) queued group by 1 order by 1;

-- name: rerun_open_batch
select draftmill.open_output_batch($1, $2, $3, $4);

-- name: rerun_request
-- Requests a rerun of a batch that has $2 pending jobs. $1 is the row for table `rerun`, as JSON.
-- $3 is the program's schema version.
select draftmill.request_rerun(json_populate_record(null::draftmill.rerun, $1), $2, $3);

-- name: rerun_sample
-- For the preview of a rerun: a repeatable sample of up to $4 of the rerun_candidates, as arrays
-- of up to 200 job numbers. The other columns serve to estimate the cost of the whole rerun.
with queued as materialized (
	:rerun_candidates
),
sample as (
	select draftmill.first_round(number) as number, (row_number() over () - 1) / 200 as part
	from (select number from queued order by hashint8(number) limit $4) drawn)
select array_agg(number), (select count(*) from sample), (select count(*) from queued),
	(select draftmill.usual_calls($1)), (select draftmill.hold_of($1))
from sample group by part;

-- name: rerun_worker_session
-- Timeouts for the connection on which a worker processes reruns. Without them, a stuck statement
-- would keep its batch locked, and hold up the other reruns.
set lock_timeout = '5s'; set statement_timeout = '30s';

-- name: rerun_claim
select draftmill.claim_rerun();

-- name: rerun_begin_chunk
select * from draftmill.begin_rerun_chunk($1);

-- name: rerun_read
-- The options and the progress of rerun $1, as JSON. `state` is an enum rerun_state in C.
select json_build_object('request', to_json(r)::text, 'from_scratch', cause = 'from_scratch',
	'batch', r.batch, 'names_source', source is not null,
	'n_examined', n_examined, 'n_jobs', n_jobs, 'counts', counts,
	'usual_calls', usual_calls::text, 'state', case
		when ended is not null then ended
		when draftmill.has_lost_commits(r.batch) then 'blocked'
		when not is_waiting then 'advancing'
		when exists (select from draftmill.v_worker) then 'waiting'
		else 'blocked' end)
from draftmill.rerun r join draftmill.rerun_progress using (rerun_no) where rerun_no = $1;

-- name: rerun_versions
-- The profile versions that rerun $1 uses. An A/B test has one row for each arm, in order.
select (select body from draftmill.profile where profile_sha = decode(sha, 'hex')), arm, share
from draftmill.rerun, json_to_recordset(versions::json) as v (sha text, arm text, share bigint)
where rerun_no = $1;

-- name: rerun_targets
-- Selects which of the jobs $2 a rerun applies to. $1 is a row of table `rerun`, as JSON. The `@`
-- is a placeholder, which query_jobs() in C replaces with the columns of `job`.
select @, state, is_first_review, has_new_edit, version, text, revision + 1
from draftmill.rerun_targets(json_populate_record(null::draftmill.rerun, $1), $2) t,
	lateral (select (t.old).*) job;

-- name: rerun_output_targets
-- The same for the released jobs $1.
select @, state, false, false, version, text, next_revision
from draftmill.output_targets($1) t, lateral (select (t.old).*) job;

-- fragment: new_revisions
-- The rest of a call that stores new revisions. rerun_put_revision() in C builds the JSON in $1.
-- It is read as jsonb, so that the nested jobs are parsed only once. $2 is the program's schema
-- version.
(array_agg(old_no), array_agg(job), array_agg(decode(sha, 'hex')), array_agg(rank), $2,
	array_agg(decode(meaning_sha, 'hex')))
from jsonb_to_recordset($1) as (old_no bigint, job draftmill.job, sha text, meaning_sha text,
	rank int)
having count(*) > 0

-- name: rerun_jobs
select draftmill.rerun_jobs
:new_revisions
;

-- name: rerun_outputs
select draftmill.rerun_outputs
:new_revisions
;

-- name: rerun_end_chunk
select draftmill.end_rerun_chunk($1, $2,
	array(select json_array_elements_text($3)::bigint), $4, $5);

-- name: rerun_lock
select draftmill.lock_for_rerun($1);

-- name: rerun_pending_text
select *, session_user from draftmill.pending_text($1, $2);
