-- The queries of the web UI's forms for a new batch, a rerun and an evaluation.

-- name: ui_new_batch_costs
-- Maps profiles to their mean cost in USD, among the last $1 finished jobs.
select json_object_agg(profile, usd)
from (select profile, round(avg(cost_micro_usd) / 1e6, 6) as usd
	from (select job_no, cost_micro_usd from draftmill.outcome
		where outcome <> 'failed' and cost_micro_usd > 0
		order by job_no desc limit $1::int) o
	join draftmill.job j using (job_no)
	where j.round = 0 and j.baseline_no is null
	group by profile) recent;

-- name: ui_new_batch_name
-- Finds an unused batch name, by trying NAME, NAME-2, NAME-3 and so on, where NAME is $1.
with recursive candidate (n, name) as (
	select 1, $1::text
	union all
	select n + 1, $1 || '-' || n + 1 from candidate c
	where (select true from draftmill.batch b where b.batch = c.name)
		-- With `where batch = c.name`, PostgreSQL 17 may scan all jobs to find no match.
		or c.name = (select j.batch from draftmill.job j where j.batch >= c.name
			order by j.batch limit 1))
select to_json(name) from candidate order by n desc limit 1;

-- name: ui_new_batch_profile
-- The profile of batch $1, even if its jobs are still in Kafka. If $1 is null, it uses the batch
-- that was submitted last.
select json_build_object('name', coalesce(
	(select profile from draftmill.job where batch = wanted order by batch, job_no limit 1),
	(select name from draftmill.v_expected_job join draftmill.profile using (profile_sha)
		where batch = wanted limit 1)))
from coalesce($1::text, (select batch from draftmill.submission where batch <> ''
	order by submission_no desc limit 1)) as wanted;

-- name: ui_evaluate_lock
-- A double click must not start two evaluations, so this serializes the requests of user $1 with a
-- lock. It returns the time ten seconds ago, and the caller looks for a duplicate since then.
select to_json(now() - interval '10 seconds')
from pg_advisory_lock(hashtextextended(draftmill.ui_key() || $1, 1));

-- name: ui_evaluate_repeated
-- The evaluation of baseline $1 and profile $2 that user $3 has started since $4.
select to_json(batch) from draftmill.evaluation e
where (baseline, profile) = ($1, $2) and at > $4::timestamptz
	and exists (select from draftmill.batch_change c where c.batch = e.batch and actor = $3)
limit 1;

-- name: ui_evaluate_unlock
select to_json(pg_advisory_unlock(hashtextextended(draftmill.ui_key() || $1, 1)));
