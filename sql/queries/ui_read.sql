-- The queries of the web UI's page on which people read and score the texts of a spot check.

-- name: read_batch
-- Whether batch $1 is on hold, or no row for an unknown batch. If $2 is null, it also checks
-- whether the batch's spot check is outdated, which can require a slow scan.
select json_build_object('batch', $1::text, 'status', hold_of($1), 'is_outdated', $2::text is null
	and exists (select from v_spot_check where batch = $1 and state = 'outdated'))
where exists (select from batch where batch = $1) or hold_of($1) is not null
	or exists (select from spot_check where batch = $1);

-- name: read_progress
-- The progress of the spot check of batch $2. `waiting` lists the next jobs for reviewer $1 to
-- score, with job $3 first. Each reviewer gets a different order, so that they can share the work.
select to_json(t) from (select counts.*, counts.n_checked + 1 as position, is_exact,
	is_model_only, is_full_reading, c.n_planned - c.n_checked as n_remaining,
	target_percent::text, n_standard, n_standard_checked + 1 as standard_position,
	n_outputs - c.n_planned as n_beyond, beyond.*, last.*,
	array(select json_build_object('job_no', job_no::text, 'n_jobs', n_jobs)
		from v_spot_check_sample s
		where s.batch = $2 and s.check_no = c.check_no
			and (s.state = 'unscored' or is_standard and job_no = $3)
		order by job_no = $3 desc, is_standard desc, hashtextextended($1, job_no)
		limit 10) as waiting
from v_spot_check c cross join lateral (
	select n_planned, n_checked, n_defects where not is_full_reading union all
	select n_total_planned, n_total_checked, n_total_defects where is_full_reading) counts
cross join lateral (
	select count(*) + 1 as beyond_position, coalesce(max(job_no), 0)::text as beyond_no
	from spot_check k join sample d using (draw_no)
	where k.batch = $2 and k.check_no = c.check_no and position is null and wording is null
		and exists (select from v_score where job_no = d.job_no offset 0)) beyond
left join lateral (
	select job_no::text as last_job_no, own.score <= 2 as is_last_defect
	from spot_check k join sample d using (draw_no), lateral (
		select score, at from score where job_no = d.job_no and reviewer = $1
		order by at desc limit 1) own
	where k.batch = $2 and k.check_no = c.check_no and own.score is not null
		and own.at > now() - interval '1 hour'
	order by own.at desc limit 1) last on true
where batch = $2) t;

-- name: read_beyond
-- For a person who wants to read more than the spot check's sample: the next two jobs of batch $1
-- after job $2 whose text was written by a model.
select json_agg(json_build_object('job_no', n::text, 'is_beyond', true))
from model_outputs($1, 2, $2) n;

-- name: read_text
-- Job $1 may have been revised since it was sampled for a spot check, so this finds which job's
-- output to show for scoring. `is_gone` is true if that output has been withdrawn or replaced.
select json_build_object('shown_no', shown::text, 'newest_no', newest::text,
	'is_gone', shown <> newest or exists (select from withdrawal where job_no = shown))
from current_output_of($1) shown, newest_job_of($1) newest;

-- name: read_add
select null::json from add_to_spot_check($1);
