-- The queries of the web UI's review page.

-- name: review_counts
-- For the review page, as JSON. `groups` counts the open reviews and today's decisions, by batch,
-- language and stop reason. `languages`, `reasons` and `batches` fill the page's filter menus.
with counts as (
	select batch, language, stop_reason as reason, count(*) as n_open, 0 as n_decided
	from v_review group by 1, 2, 3
	union all
	select batch, coalesce(language, 'en'),
		(select stop_reason from outcome where job_no = j.job_no), 0, count(*)
	from job j where job_no = any(array(
		select job_no from decision d where at >= current_date and not exists (
			select from revocation r where (r.job_no, r.n) = (d.job_no, d.n))))
	group by 1, 2, 3)
select json_build_object('groups', (select json_agg(counts) from counts),
	'languages', (select json_agg(t) from (
		select language as value from counts where n_open > 0
		group by 1 order by sum(n_open) desc, 1 limit 200) t),
	'reasons', (select json_agg(t) from (
		select reason as value from counts where n_open > 0 and reason is not null
		group by 1 order by sum(n_open) desc, 1) t),
	'batches', (select json_agg(t order by value) from (
		select batch as value from counts where n_open > 0 and batch is not null
		group by 1 order by sum(n_open) desc, 1 limit 200) t));

-- name: review_next
-- The next open review after the current job. In this query and the next two, $1 is the reviewer,
-- $2 the language filter, $3 the batch filter, $4 the current job and $5 the reason filter.
select to_json(job_no::text) from reviews_between($1, $2, $3,
	coalesce(job_position($1, $4), -1), 1::bigint << 62, 1, $5) as job_no;

-- name: review_has_higher_priority
-- Returns a row if a more urgent review has appeared since $6, a Unix time in milliseconds.
select 1 where has_higher_priority_review($1, $2, $3, $4, to_timestamp($6 / 1000.0), $5);

-- name: review_count_skipped
-- For the "N of M" label: counts the open reviews that come before job $4 in the review queue. It
-- stops at 200 to stay fast, because a reviewer can follow a link to a job far down the queue.
select count(*) from reviews_between($1, $2, $3, -1, job_position($1, $4), 200, $5);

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

-- name: ui_unsaved
-- What people have done with job $1, for which a browser keeps text from a form with the action $3.
-- $2 is the author if they submitted that page, and $4 the job that a spot check drew. Their own
-- act is final a minute after it took effect, so that an undo or a refusal still finds the text.
with acts as (
	select 'decided' as act, reviewer as name, login, due_at as at from decision
	where $3 = 'decide' and job_no = $1
		and n > (select coalesce(max(n), -1) from revocation where job_no = $1)
	union all
	select reason, actor, login, at from withdrawal
	where $3 <> 'decide' and job_no = $1 and reason in ('withdrawn', 'defect')
	union all
	select 'scored', reviewer, login, at from v_score
	where job_no = case $3 when 'score' then $1 else $4 end)
select json_build_object('has_acted', bool_or(name = $2),
	'is_final', bool_or(name = $2 and at < now() - interval '1 minute'),
	'withdrawal', min(act) filter (where act in ('withdrawn', 'defect')),
	'withdrawn_by', min(with_login(name, login)) filter (where act in ('withdrawn', 'defect')),
	'read_by', min(with_login(name, login)) filter (where act = 'scored' and $3 <> 'score'))
from acts;

-- name: review_count_decided
select count(*) from v_decision
where reviewer = $1 and at >= current_date and state in ('pending', 'final');

-- name: review_issues
-- The issues in job $1's draft: those still open, and those that the critic has since cleared.
-- `is_list_full` means that the critic listed as many issues as it may, so there could be more.
with overrulings as (select * from earlier_overrulings($1)),
issues as (
	select rank, is_cleared, shown || jsonb_build_object('is_overruled',
		exists (select from overrulings where rank = any(ranks))) as shown
	from standing_issues($1))
select json_build_object('open', json_agg(shown order by rank) filter (where not is_cleared),
	'cleared', json_agg(shown order by rank) filter (where is_cleared),
	'n_cleared', count(*) filter (where is_cleared),
	'overrulings', (select json_agg(shown order by at desc) from overrulings),
	'is_list_full', exists (select from standing_critiques($1), lateral (
		select from critique where job_no = critique_no and step_no = critique_step_no
			and (is_list_full or n_cut > 0) offset 0) c))
from issues;

-- name: review_rejected_edit
-- The last edit of job $1 that the profile's tools have rejected, with their `findings`.
-- `is_serious` is false if the tools have only failed to run.
select json_build_object('text', body, 'findings', edit_findings,
	'is_serious', edit_findings::jsonb @? '$[*].severity')
from v_review, decision
where v_review.job_no = $1 and decision.job_no = $1
	and n = (select max(n) from revocation where job_no = $1 and seal is not null);

-- name: review_returned_edit
-- An open review, other than job $2's, to which the tools have returned an edit by reviewer $1.
-- That happens soon after the decision, so only their last decisions are searched.
select to_json(job_no::text)
from (select job_no, n from decision where reviewer = $1 order by at desc limit 20) d
where job_no is distinct from $2::bigint
	and (select n = d.n and seal is not null from revocation r where r.job_no = d.job_no
		order by n desc limit 1)
	and (select true from v_review r where r.job_no = d.job_no)
limit 1;

-- name: review_last_error
select error from last_error($1) error where error is not null;

-- name: review_earlier
-- When job $1 is reviewed, the page may show an earlier job's text for comparison. This returns the
-- earlier job, who approved its text, and who last edited that text.
select json_build_object('job_no', earlier_no::text,
	'approved_by', case when (decided).verdict in ('approve', 'edit') then decider else (
		select with_login(reviewer, login) from v_approval where job_no = earlier_no) end,
	'editor', coalesce(with_login(editor, editor_login),
		case (decided).verdict when 'edit' then decider end),
	'is_replacement', is_replacement)
from compared_job($1) earlier_no cross join final_text(earlier_no)
	cross join with_login((decided).reviewer, (decided).login) decider
	left join last_edit($1) on true;

-- name: review_requester
-- Whether the `critic` or a `reviewer` asked for job $1's last refinement. No row if neither did.
select to_json(requester) from (select case
	when exists (select from critique join step using (job_no, step_no)
		where job_no = $1 and role = 'critic') then 'critic'
	when round > 0 and not exists (select from critique where job_no = $1) then 'reviewer'
	end as requester from job where job_no = $1) t
where requester is not null;

-- name: review_later_batches
select json_agg(later) from later_batches($1) later having count(*) > 0;

-- name: review_rejection
select earlier_rejection($1);

-- name: review_sent_by
-- A label for the person who sent job $1 to review: their name, which is $2, and database login.
select to_json(with_login($2, sent_by_login($1)));

-- name: review_change_request
-- If job $1 exists because an earlier job's text was sent back, this returns who sent it back and
-- why: a request for changes, a low score, or an approval that is out of date. For a request,
-- `revised_no` is that earlier job.
with own as (select parent_no, failed_spot_check from job where job_no = $1)
select to_json(t) from (
	select with_login(reviewer, login) as reviewer, note, null as score,
		false as is_stale_approval, parent_no::text as revised_no
	from own, decision join review_end using (job_no, n)
	where job_no = parent_no and not failed_spot_check
	union all
	select with_login(actor, login), note, (select min(score) from v_score s
		where s.job_no = w.job_no and s.reviewer = w.actor), actor = 'draftmill', null
	from own, withdrawal w
	where job_no = parent_no and failed_spot_check and reason = 'defect') t;

-- name: review_revoked
-- Returns a row if the last decision on job $1 was revoked, either by a doubt after reviewer $2 had
-- made it, or by the tools. If it was an edit, the row has its `text`, and its `fields` if the
-- profile has any. `reason` is the doubt's, until that ends. Only the tools set `editor`.
select json_build_object('text', body, 'fields', split_fields(body, fields),
	'editor', case when seal is not null then with_login(reviewer, login) end, 'reason',
	(select reason from describe_doubts($1) open where open.reason = revocation.reason limit 1))
from (select job_no, n, reviewer, login, body, fields from decision
	where job_no = $1 order by n desc limit 1) last
join revocation using (job_no, n)
where reviewer = $2 and is_doubt(reason) or seal is not null;

-- name: review_decide
-- Records a decision from the review page. To ignore a double click, it does nothing and returns no
-- row if the reviewer has just decided another review.
select to_json(decide($1, $2, $3, reviewer => $4, note => $5, text => $6,
	fields => $7, override => array(select json_array_elements_text($8)), decision_id => $9))
where not is_double_submit($4, $9);

-- name: review_undo
-- Undoes the last decision of reviewer $2 on job $1.
select to_json(undo(decision_id, reviewer)) from (
	select decision_id, reviewer from decision
	where job_no = $1 and reviewer = $2 order by n desc limit 1) last;
