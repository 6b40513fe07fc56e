-- The queries of the web UI's pages for scoring spot checks and the daily sample. The first two
-- return the same members. `state` is scoring, done, empty, outdated or out_of_reach, and `waiting`
-- lists the jobs to score.

-- name: sample_today
-- The progress of reviewer $1. Job $3 is offered first, and then the jobs in the languages $2.
select to_json(t) from (select count(*) as n_planned, count(score) as n_checked,
	count(score) + 1 as position, count(*) filter (where score <= 2) as n_defects,
	case when count(*) = 0 then 'empty' else 'done' end as state,
	array_agg(job_no::text order by job_no = $3 desc, language = any($2) desc,
		hashint8(job_no)) filter (where score is null) as waiting,
	(array_agg(job_no::text order by at desc) filter (where score > 0))[1] as last_job_no,
	(array_agg(score order by at desc) filter (where score > 0))[1] <= 2 as is_last_defect
from sample_of($1)) t;

-- name: sample_spot_check
-- The spot check of batch $2. Each reviewer $1 has their own order, so several can share the work.
select to_json(t) from (select n_planned, n_checked, n_checked + 1 as position, n_defects,
	n_planned - n_checked as n_remaining, is_exact, last.*,
	case when n_defects = 0 then target_percent else best_bound_percent end::text as best_bound,
	case when is_out_of_reach then 'out_of_reach' when state = 'met' then 'done' else state end
		as state, target_percent::text, hold_of($2) = 'held' as is_on_hold,
	array(select job_no::text from v_spot_check_sample s
		where s.batch = $2 and s.check_no = c.check_no
			and s.state = 'unscored' and c.state = 'scoring' and not is_out_of_reach
		order by hashtextextended($1, job_no) limit 10) as waiting
from v_spot_check c left join lateral (
	select job_no::text as last_job_no, own.score <= 2 as is_last_defect
	from spot_check k join sample d using (draw_no), lateral (
		select score, at from score where job_no = d.job_no and reviewer = $1
		order by at desc limit 1) own
	where k.batch = $2 and k.check_no = c.check_no and own.score is not null
		and own.at > now() - interval '1 hour'
	order by own.at desc limit 1) last on true
where batch = $2) t;

-- name: sample_open_spot_checks
-- v_spot_check counts the jobs of a batch, so it is read only for batches with unscored outputs.
select json_agg(c order by c.at) from (
	select distinct batch from spot_check join sample d using (draw_no)
	where (select score from score where job_no = d.job_no order by at desc limit 1) is null) b,
lateral (select batch, n_planned, n_checked, n_defects, at from v_spot_check
	where batch = b.batch and state = 'scoring' and not is_out_of_reach offset 0) c;

-- name: sample_current_output
select to_json(current_output_of($1)::text);

-- name: sample_score
-- Returns no row if job $1 is not in the sample, or if reviewer $3 has scored it as a defect.
select 1 where add_score($1, $2, $3, $4, $5);

-- name: sample_undo
select 1 where add_score($1, gen_random_uuid(), $2, null, null);
