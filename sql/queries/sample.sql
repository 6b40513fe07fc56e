-- The queries of the web UI's page for scoring the daily sample.

-- name: sample_count_waiting
select count(*) from sample_of($1) where score is null;

-- name: sample_today
-- The progress of reviewer $1. Job $3 is offered first, and then the jobs in the languages $2.
select to_json(t) from (select count(*) as n, count(score) as n_scored,
	round(avg(score), 1)::text as mean,
	array_agg(job_no::text order by job_no = $3 desc, language = any($2) desc,
		hashint8(job_no)) filter (where score is null) as waiting,
	(array_agg(job_no::text order by at desc) filter (where score > 0))[1] as last,
	(array_agg(score order by at desc) filter (where score > 0))[1] <= 2 as is_last_defect
from sample_of($1)) t;

-- name: sample_score
-- Returns no row if job $1 is not in the sample, or if reviewer $3 has scored it as a defect.
select 1 where add_score($1, $2, $3, $4, $5);

-- name: sample_undo
select 1 where add_score($1, gen_random_uuid(), $2, null, null);
