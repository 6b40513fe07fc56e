-- The queries of the web UI's review page.

-- name: review_counts
-- The open reviews and the decisions of today, by batch and language.
select coalesce(json_agg(t), '[]') from (
	select batch, language, count(*) as n_open, 0 as n_decided
	from v_review group by 1, 2
	union all
	select batch, coalesce(language, 'en'), 0, count(*)
	from job where job_no = any(array(
		select job_no from decision d where at >= current_date and not exists (
			select from revocation r where (r.job_no, r.n) = (d.job_no, d.n))))
	group by 1, 2) t;

-- name: review_next
-- In this query and the next two, $1 is the reviewer, $2 their languages, $3 the batch filter and
-- $4 the current job.
select to_json(job_no::text) from reviews_between($1, $2, $3,
	coalesce(job_position($1, $4), -1), 1::bigint << 62, 1) as job_no;

-- name: review_has_higher_priority
-- $5 is a Unix time in milliseconds.
select 1 where has_higher_priority_review($1, $2, $3, $4, to_timestamp($5 / 1000.0));

-- name: review_count_skipped
-- Count at most 200 skipped reviews, because a direct link can skip very many.
select count(*) from reviews_between($1, $2, $3, -1, job_position($1, $4), 200);

-- name: review_last_decision
-- The last decision of reviewer $1 today, with the seconds left to undo it.
select to_json(t) from (
	select job_no::text, verdict, login = session_user as is_ours,
		(select reason from revocation r where (r.job_no, r.n) = (d.job_no, d.n)),
		floor(extract(epoch from due_at - now()))::bigint as seconds
	from decision d
	where reviewer = $1 and at > now() - interval '24 hours' and due_at >= current_date
	order by at desc) t
where reason is distinct from 'undone' limit 1;

-- name: review_count_decided
select count(*) from v_decision
where reviewer = $1 and at >= current_date and state in ('pending', 'final');

-- name: review_history
-- How job $1 arrived at the draft under review.
select to_json(t) from (select n_calls, input_tokens + output_tokens as tokens, cost_micro_usd,
	to_char(at, 'YYYY-MM-DD HH24:MI "UTC"') as ended,
	(select body from draft where job_no = $1 and draft_no < o.draft_no
		and draft_no = (select coalesce(max(chosen_draft_no), 0) from step
			where job_no = $1)) as first_text,
	exists (select from critique join step using (job_no, step_no)
		where job_no = $1 and draft_no = o.draft_no and valid
			and (role = 'critic' or n_issue > 0)) as is_judged,
	-- The last critique of the displayed draft, and each tool's findings.
	(select coalesce(json_agg(json_build_object('at', i.at, 'length', length,
			'ambiguous', case when is_ambiguous then snippet end,
			'advice', suggestion) order by severity desc, step_no, n), '[]')
		from issue i where job_no = $1 and step_no in (
			select max(step_no) from critique join step using (job_no, step_no)
			where job_no = $1 and draft_no = o.draft_no and valid
			group by case when role = 'tool' then requested_model end)) as issues,
	(select json_agg(f order by supported, figure) from (
		select distinct on (figure) figure, text, derivation, supported from v_figure
		where job_no = $1 and draft_no = o.draft_no and figure is not null
		order by figure, at) f) as figures,
	(select json_agg(r order by step_no, n_failed is null) from (
		select step_no, draft_no, n_failed, null as valid, null as score, null as said
		from draft where job_no = $1
		union all
		select step_no, draft_no, null, valid, score, coalesce(
			(select string_agg(suggestion, ' ' order by n) from issue
				where job_no = $1 and step_no = c.step_no), reasons)
		from critique c where job_no = $1) r) as rounds
from outcome o where job_no = $1) t;

-- name: review_change_request
-- The decision or the score that started round $1.
with own as (select parent_no, failed_spot_check from job where job_no = $1)
select to_json(t) from (
	select reviewer, note, null as score from own, decision join review_end using (job_no, n)
	where job_no = parent_no and not failed_spot_check
	union all
	select actor, note, (select min(score) from v_score s
		where s.job_no = w.job_no and s.reviewer = w.actor)
	from own, withdrawal w where job_no = parent_no and failed_spot_check) t;

-- name: review_decide
-- Returns no row if the reviewer has just decided another review.
select to_json(decide($1, $2, $3, reviewer => $4, note => $5, text => $6,
	fields => $7, override => string_to_array($8, ','), decision_id => $9))
where not is_double_submit($4, $9);

-- name: review_undo
-- Undoes the last decision of reviewer $2 on job $1.
select to_json(undo(decision_id, reviewer)) from (
	select decision_id, reviewer from decision
	where job_no = $1 and reviewer = $2 order by n desc limit 1) last;
