-- The queries of the web UI's daily sample, and of its list of spot checks.

-- name: sample_today
-- The progress of reviewer $1 in scoring today's sample. `waiting` lists the unscored jobs: first
-- job $3, then the jobs in the languages $2, and then the rest.
select to_json(t) from (select count(*) as n_planned, count(score) as n_checked,
	count(score) + 1 as position, count(*) filter (where score <= 2) as n_defects,
	case when count(*) = 0 then 'empty' else 'done' end as state,
	array_agg(job_no::text order by job_no = $3 desc, language = any($2) desc,
		hashint8(job_no)) filter (where score is null) as waiting,
	(array_agg(job_no::text order by at desc) filter (where score > 0))[1] as last_job_no,
	(array_agg(score order by at desc) filter (where score > 0))[1] <= 2 as is_last_defect
from sample_of($1)) t;

-- name: sample_open_spot_checks
-- The spot checks that still need scores. v_spot_check is expensive, so it is read only for batches
-- with unscored outputs.
select json_agg(c order by c.at) from (
	select distinct batch from spot_check join sample d using (draw_no)
	where (select score from score where job_no = d.job_no order by at desc limit 1) is null) b,
lateral (select batch, n_total_planned + n_standard as n_planned, n_total_defects as n_defects, at,
		n_total_checked + n_standard_checked as n_checked from v_spot_check
	where batch = b.batch and state = 'scoring' and not is_out_of_reach offset 0) c;

-- name: sample_email
select to_json(sampled_email_state($1));

-- name: sample_score
-- Saves the score $4 of reviewer $3 for job $1. Returns no row if add_score() refuses it.
select 1 where add_score($1, $2, $3, $4, $5);

-- name: sample_undo
select 1 where add_score($1, gen_random_uuid(), $2, null, null);
