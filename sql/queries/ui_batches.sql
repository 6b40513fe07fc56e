-- The queries of the web UI's batches page and batch page.

-- fragment: batch_details
-- Joins that add details to batch `b`. They are costly, so use them only for the batches on screen.
-- The first join has `order by batch` to make the planner use the index on job.batch.
left join lateral (select profile, left(encode(profile_sha, 'hex'), 7) as version from job j
	where j.batch >= b.batch and j.batch <= b.batch
	order by j.batch desc, job_no desc limit 1) newest_job on true
cross join lateral (select sum(n) as n_canceled from counted_rollups('end', b.batch, null)
	where item = 'canceled' and b.state = 'canceled') canceled
cross join text_counts(b.batch) kinds
cross join lateral (select n_done - coalesce(n_canceled, 0) as n_finished,
	n_jobs - n_done as n_left, is_sending and status <> 'releasing' as is_only_sending,
	case when hold = 'held' or status = 'releasing' then count_held_outputs(b.batch) else 0 end
		as n_held,
	(select count(*) from open_review r where r.batch = b.batch and r.state = 'open')
		as n_reviews,
	(select with_login(actor, login) from batch_change c
		where c.batch = b.batch and at <= started_at order by change_no limit 1) as creator,
	(select to_jsonb(r) || jsonb_build_object('actor', with_login(actor, login))
		from batch_release r where r.batch = b.batch) as release,
	budget_to_finish(b.batch) as enough_usd,
	(select waiting_for from v_batch_wait w, array_position('{no_worker, api_key, model, day,
			daily_cap, settings, sending}'::text[], waiting_for) as urgency
		where status in ('running', 'incomplete') and w.batch = b.batch and urgency > 0
		order by urgency limit 1) as obstacle,
	-- Why jobs are waiting on a provider's batch API. Problems, such as errors, come first.
	(select json_agg(w order by waiting_for in ('provider', 'gathering'), since)
		from v_provider_wait w where w.batch = b.batch and n_done < b.n_jobs)
		as provider_waits,
	-- Estimate the time left from the pace so far, unless a pause has distorted that pace.
	case when n_done - n_standard >= 10 and not exists (select from batch_change c
			where c.batch = b.batch and c.state = 'paused')
		then greatest(60, extract(epoch from now() - started_at) / (n_done - n_standard)
			* (n_jobs - n_done)) end as seconds_left offset 0) details
cross join lateral (select case obstacle when 'api_key' then (select max(missing_keys)
		from v_batch_wait w where w.batch = b.batch) end as missing_keys,
	case obstacle when 'model' then (select string_agg(distinct setting, ', ')
		from v_worker w, unnest(w.rejected_keys) setting) end as rejected_keys) keys
cross join lateral (select case when rejected_keys is null then obstacle else 'rejected_key' end
	as waits_for) wait

-- fragment: is_sending
-- Whether all jobs of batch `b` have finished, and emails are still waiting to go out.
(status in ('releasing', 'released', 'finished') and exists (select from email e
	where e.batch = b.batch and e.state in ('queued', 'sending') offset 0)) as is_sending

-- fragment: is_revising
-- Whether a job of batch `b` is being changed as a reviewer has requested.
b.batch in (select batch from job where parent_no is not null and batch is not null
	and (select true from queue where job_no = job.job_no and kind = 'run'))

-- fragment: is_live
-- Whether a batch is still progressing on its own. If so, its web pages refresh automatically.
-- Workers also apply decisions, write requested changes, and end what was withdrawn or canceled.
(status in ('running', 'incomplete', 'empty', 'releasing') or is_sending
	or status = 'canceled' and (n_done < n_jobs or batch = (
		select min(q.batch) from output_queue q where q.batch >= b.batch))
	or batch in (select batch from open_review where state in ('pending', 'closing'))
	or batch in (select batch from output_queue q where due_at <= now()
		and not exists (select from release where job_no = q.job_no offset 0))
	or
		:is_revising
	)

-- fragment: batch_needs
-- `needs` has those of `batches` that need a person's attention, because they are stuck, are on
-- hold, or have undelivered emails. The dashboard lists them.
unsent_emails as materialized (
	select shown.batch, shown.state, count(*) as n, max(queued_at) as at
	from v_email_state shown
	join email using (job_no)
	where shown.stored_state in ('queued', 'sending', 'failed', 'unknown')
		and email.state <> 'sent'
		and shown.state <> 'canceled'
		and case when shown.stored_state = 'unknown'
			then exists (select from v_current_job job
				where job.job_no = shown.job_no offset 0)
			else true end
	group by shown.batch, shown.state
),
queued_emails as (
	select coalesce(sum(n), 0) as n_queued
	from unsent_emails
	where state = 'queued'
),
sending as (
	select n_queued, sender,
		n_queued > 0 and (sender ->> 'n_running' = '0'
			or sender ->> 'pause' is not null) as is_sender_down
	from queued_emails
	cross join
		:sender_status
),
stalled as (
	select distinct on (batch) batch, started_at,
		batches.n_jobs - n_done as n_left,
		case when waiting_for = 'model'
				and exists (select from v_worker where rejected_keys <> '{}')
			then 'rejected_key' else waiting_for end as cause
	from v_batch_wait
	join batches using (batch)
	cross join lateral array_position(
		'{no_worker, api_key, model, day, settings}'::text[],
		waiting_for) as urgency
	-- The first condition avoids reading v_batch_wait when no batch is running.
	where (select bool_or(status = 'running') from batches)
		and status = 'running'
		and urgency > 0
	order by batch, urgency
),
needs (need, batch, n, at, cause) as (
	select 'stalled', batch, n_left, started_at, cause
	from stalled
	union all
	select 'paused', batch, n_jobs - n_done, started_at, reason
	from batches
	where status = 'paused'
	union all
	select 'incomplete', batch, n_missing, started_at, reason
	from batches
	where status = 'incomplete'
	union all
	-- A held batch needs a person once it has an output. The subquery is written so that
	-- it takes a single index lookup.
	select 'ready', batch, null, started_at, reason
	from batches
	where status = 'held' and batch = (
		select queued.batch from output_queue queued
		where queued.batch >= batches.batch
		order by queued.batch limit 1)
	union all
	select 'email_' || state, batch, n, at, null
	from unsent_emails
	where state = 'unknown' or (state = 'failed' and at >= current_date - 29)
),

-- fragment: batch_tabs
-- Adds the tabs that list each batch. `needs-attention` covers all that the dashboard asks for.
needy as (
	select batch from needs
	union
	select batch from open_review where state = 'open'
	union
	select batch from unsent_emails, sending where state = 'queued' and is_sender_down
),
tabbed as materialized (
	select *,
		array['all',
			case when status in ('running', 'empty', 'releasing') or is_sending
				then 'active' end,
			case when status = 'held' or batch in (table needy)
				then 'needs-attention' end,
			case when is_evaluation then 'evaluations' end] as tabs
	from batches
),

-- name: ui_batches
-- One page of the list of batches in tab $1, newest first. It begins with batch $2.
with statuses as (
	select *,
		:is_sending
	from v_batch_status b offset 0
),
batches as materialized (
	select *, row_number() over (order by started_at desc, batch) as rank
	from statuses
),
:batch_needs
:batch_tabs
tab_counts as (
	select tab,
		tab = $1 as is_current,
		(select count(*) from tabbed where tab = any(tabs)) as n
	from unnest(array['all', 'active', 'needs-attention', 'evaluations']) as tab
),
in_tab as (
	select *, row_number() over (order by rank) as place
	from tabbed
	where $1 = any(tabs)
),
page as (
	select * from in_tab
	where rank >= coalesce((select rank from batches where batch = $2), 0)
	order by rank limit 10
),
detailed as (
	select *,
		provider_waits -> 0 as provider_wait,
		case when status in ('released', 'finished', 'canceled')
			then count_released_outputs(batch) end as n_released,
		(select to_json(counts)
		from (
			select *, queued + sent + failed + unknown + canceled as n
			from count_emails(batch)
		) counts
		where n > 0) as emails
	from page b
	:batch_details
	order by rank
)
select json_build_object(
	'show', $1::text,
	'n_batches', (select count(*) from batches),
	'tabs', array(select to_json(tab_counts) from tab_counts),
	'is_live', exists (select from batches b where
		:is_live
	),
	'first', first,
	'last', last,
	'n_listed', (select count(*) from in_tab),
	'previous', (select batch from in_tab
		where place = greatest(first - 10, 1) and first > 1),
	'next', (select batch from in_tab where place = last + 1),
	'batches', array(select to_json(detailed) from detailed))
from (select min(place) as first, max(place) as last from page) bounds;

-- name: ui_batch
-- The main data for the page of batch $1, or no row if the batch is unknown. `changed_by` says who
-- put the batch in its current state, for example by pausing it, and when.
select to_json(x) from (
	select *, spent_usd / nullif(n_written, 0) as job_usd,
		(select sum(total) / 1e6 from rollups('call', $1, null) where item = 'saved')
			as saved_usd,
		(select count(*) from open_review where batch = $1 and state = 'pending')
			as n_pending,
		case when n_left = 0 then count_revisions($1)::text end as n_revisions,
		(select count(*) from v_skipped_row r where batch = $1 and r.state = 'invalid')
			as n_invalid,
		(select json_build_object('n', count(*), 'has_more', count(*) = 10000)
			from (select from v_skipped_row r where batch = $1 and r.state = 'filtered'
				limit 10000) r) as drops,
		provider_waits -> 0 as provider_wait,
		least(200, n_written) as n_sample,
		least(200, n_written) * spent_usd / nullif(n_written, 0) as sample_usd,
		greatest(1, ceil(400 * spent_usd / greatest(200, n_written))) as sample_budget,
		state = 'running' and n_done = n_jobs and n_jobs > 0 and rerun is null
			as is_complete,
		hold = 'held' and state <> 'canceled' as is_on_hold,
		(hold = 'held' or n_left > 0) and state <> 'canceled' as is_unfinished,
		status = 'held' and is_fully_approved($1) as is_fully_approved,
		can_rerun or has_revisions as has_fixes,
		:is_revising
			as is_revising,
		status = 'held' or exists (select from spot_check where batch = $1)
			as has_panel_actions,
		status in ('running', 'incomplete', 'empty', 'paused', 'held', 'releasing')
			or is_sending as is_open,
		status in ('running', 'incomplete', 'empty', 'held') or is_sending as may_pause,
		:is_live
			or rerun is not null as is_live,
		coalesce(enough_usd, round(greatest(1, 1.5 * budget_usd, 1.2 * spent_usd), 2))::text
			as suggested_budget,
		(select json_build_object('actor', with_login(actor, login), 'at', at) from (
			:last_change
		) c) as changed_by,
		(select e.batch from evaluation e where baseline = $1 order by at desc limit 1)
			as latest_evaluation,
		:may_resend
	from (select *,
		:is_sending
		from v_batch_status b where batch = $1 offset 0) b
	:batch_details
	cross join lateral (select n_finished - n_standard as n_written,
		state <> 'canceled' and (n_reviews > 0 or (hold = 'held' and n_held > 0))
			as can_rerun,
		exists (select from rollups('replaced', $1, null)) as has_revisions,
		(select to_json(r) from unfinished_rerun($1) r where state <> 'canceled') as rerun
		) fixes
) x;

-- name: ui_batch_texts
-- Previews of five texts of batch $1, for job_view_put_heading().
-- They normally come from the batch's first jobs. A rerun may have replaced all of those, so the
-- query also considers the newest jobs, held outputs and open reviews.
select json_agg(x) from (
	select job_no::text as no, id, state, customer, subject, opening, is_markdown,
		lacks_fixed_subject,
		(select language from job where job_no = j.job_no),
		(select state from v_email_state where job_no = j.job_no) as email_state
	from ((select job_no from job where batch = $1 order by batch, job_no limit 1000)
		union (select job_no from job where batch = $1
			order by batch desc, job_no desc limit 100)
		union (select job_no from output_queue where batch = $1
			order by batch, job_no limit 100)
		union (select job_no from open_review where batch = $1 limit 100) order by 1) j,
		lateral (select id, state from v_current_job where job_no = j.job_no offset 0) s,
		lateral (select customer from v_job_label where job_no = j.job_no offset 0) l,
		shown_text(j.job_no), lacks_fixed_subject(j.job_no)
	where state in ('held', 'released', 'needs_review')
	order by j.job_no limit 5) x;

-- ---- the outcomes ----
-- These queries lay out the result of report_outcomes for the batch page.

-- fragment: output_kinds
-- Counts the released and held outputs of batch $1 by how they came about. A kind can be null, or
-- appear in several rows.
select case kind
	when 'standard' then 'standard'
	when 'first' then 'first_draft'
	when 'kept' then 'kept'
	when 'refined' then 'refined'
	when 'kept_approved' then 'approved'
end, n
from counted_rollups('result', $1, null)
union all
select 'approved', n_approved from jobs
union all
-- Move each unchanged text from `kept` to the outcome that it had before.
select moved.*
from (select kind, greatest(sum(n), 0) as n from rollups('kept_outcome', $1, null)
	where kind <> 'escalated' group by kind) unchanged
cross join lateral (values (kind, n), ('kept', -n)) moved
union all
select outcome, -1 from withdrawn_outputs($1), output_outcome(job_no)
union all
-- These withdrawals were pruned. Versions before 0.7.0 did not record their outcomes.
select coalesce(nullif(kind, ''), 'first_draft'), -n from rollups('withdrawal', $1, null)

-- name: ui_batch_outcomes
-- The rates and the stacked bar chart of batch $1, whose outcomes are $2. Each segment has a color
-- (`series`), a URL query that lists its jobs (`filter`), and an `x` and `width` from 0 to 1.
with legend (place, outcome, series, filter) as (values
	(0, 'standard', 's2', 'kind=standard&decision=not_needed'),
	(1, 'first_draft', 's1', 'passed=first&decision=not_needed'),
	(1, 'kept', 's1', 'decision=kept'),
	(2, 'refined', 's2', 'passed=refined&decision=not_needed'),
	(3, 'approved', 's4', 'decision=approved'),
	(4, 'needs_review', 's3', 'status=needs_review'),
	(4, 'revising', 's3', 'status=unfinished'),
	(5, 'rejected', 's5', 'status=rejected'),
	(6, 'closed', 's5', 'status=closed'),
	(7, 'canceled', 's5', 'status=canceled'),
	(7, 'failed', 's5', 'status=failed'),
	(8, 'absent', 's5', 'status=canceled'),
	(8, 'deleted', 's5', 'status=canceled'),
	(8, 'filtered', 's5', 'status=canceled'),
	(8, 'invalid', 's5', 'status=canceled'),
	(8, 'withdrawn', 's5', 'status=withdrawn')
),
jobs as (
	select * from json_to_record($2) as outcomes (n_released bigint, n_held bigint,
		n_approved bigint, n_needs_review bigint, n_revising bigint, n_rejected bigint,
		n_closed bigint, n_aborted bigint, n_failed bigint, n_withdrawn bigint)
),
-- The rollups have only first rounds, and a batch can be canceled during a later one.
later as (
	select count(*) as n_aborted_later
	from (select job_no, batch from job where parent_no is not null offset 0) round
	where batch = $1 and (select public_state = 'failed' from v_current_job
		where job_no = round.job_no)
),
counts (outcome, n) as (
	select * from (
		:output_kinds
	) outputs where (select n_released + n_held > 0 from jobs)
	union all
	select state.* from jobs, later, lateral (values
		('needs_review', n_needs_review), ('revising', n_revising),
		('rejected', n_rejected), ('closed', n_closed), ('failed', n_failed),
		('canceled', n_aborted + n_aborted_later),
		('withdrawn', n_withdrawn - n_closed - n_aborted - n_aborted_later)) state
	union all
	select * from json_to_recordset($2 -> 'cancellations') as canceled (reason text, n bigint)
),
part as (
	select place, outcome, series, filter, n,
		n / sum(n) over () as width,
		(sum(n) over (order by place, outcome) - n) / sum(n) over () as x
	from (select outcome, sum(n) as n from counts group by outcome) totals
	join legend using (outcome)
	where n > 0
)
select json_build_object(
	'has_rates', n_ended > 0,
	'first_rate', first_rate,
	'final_rate', n_passed / nullif(n_ended, 0),
	'n_high_stakes', n_high_stakes,
	'n_first', n_first,
	'n_ended', n_ended,
	'has_old_rollups', n_first is null,
	'people', $2 -> 'needed_person',
	'has_parts', exists (select from part),
	'parts', array(select to_json(part) from part order by place, outcome))
from json_to_record($2 -> 'passed') as passed (n_ended numeric, n_passed numeric, n_first numeric,
	n_high_stakes numeric, first_rate numeric);

-- fragment: issue_labels
-- How pages present a row of issue_counts().
upper(left(name, 1)) || translate(substr(name, 2), '_-', '  ') as label,
case source when 'check' then 'check' else 'category' end as filter,
left(overruling_note, 300) as overruling_note

-- name: ui_batch_issues
-- The top issues of the outcomes $1. `before` and `after` are the rest of the sentence of the
-- flagged passage, up to 60 characters each.
select json_build_object('rows', json_agg(x order by place))
from (select place, source, name, n_jobs, n_not_passed, n_overruled, overruled_by,
		left(passage, 200) as passage, left(note, 200) as note,
		n_jobs::float8 / max(n_jobs) over () as share,
		(select language from job where job_no = t.job_no) as language,
		ltrim(substring(right(before, 60) from '[^.!?。\n]*$')) as before,
		case when passage !~ '[.!?。]$'
			then substring(left(after, 60) from '^[^.!?。\n]*[.!?。]?') end as after,
		:issue_labels
	from json_array_elements($1::json -> 'top_issues') with ordinality as listed (issue, place)
	cross join json_to_record(issue) as t (source text, name text, n_jobs bigint,
		job_no bigint, draft_no smallint, at int, length int, passage text, note text,
		n_not_passed bigint, n_overruled bigint, overruled_by text, overruling_note text)
	left join lateral (
		select convert_from(substr(bytes, 1, t.at), 'UTF8') as before,
			convert_from(substr(bytes, t.at + t.length + 1), 'UTF8') as after
		from draft d, convert_to(flat_text(body, fields), 'UTF8') as bytes
		where (d.job_no, d.draft_no) = (t.job_no, t.draft_no) and passage is not null
		limit 1) around on true) x
having count(*) > 0;

-- name: ui_batch_review_causes
-- The review causes of the outcomes $1. People count rules from 1.
select jsonb_agg(cause || jsonb_build_object('rule', (cause ->> 'rule_no')::int + 1))
from jsonb_array_elements($1::jsonb -> 'review_causes') cause;

-- ---- spot checks and actions ----

-- name: ui_batch_spot_check
-- The latest spot check of batch $1, for the batch page. `sample` normally lists only the outputs
-- with a defect. If $2 is set, it also lists the other outputs of the spot check.
with listed as (
	select job_no, id, is_standard, state, score, reviewer, login, note, position,
		false as is_outside
	from v_spot_check_sample
	where batch = $1 and check_no = (select max(check_no) from spot_check where batch = $1)
	union all
	select *, null, true from read_outside_sample($1))
select to_json(x) from (
	select c.*, e.*, to_json(counts) as counts,
		c.n_checked >= c.n_planned as is_complete,
		n_total_checked > counts.n_checked as has_other_totals,
		trim_scale(bound_percent)::text as shown_bound,
		is_bound_obsolete($1, check_no, max_defective - c.n_defects) as is_bound_obsolete,
		n_total_defects <= max_defective as shows_max_defective,
		needs_other_examples or is_full_reading and state = 'outdated' as has_changes,
		n_standard_defects > 0 and not needs_other_examples and state <> 'outdated'
			as has_standard_defect,
		case when is_out_of_reach then 'missed'
			when state = 'scoring' and n_unfixed > 0 and c.n_checked >= c.n_planned
				and n_standard_checked = n_standard and not needs_other_examples
				then 'fixing'
			else state end as shown_state,
		array(select json_build_object('job_no', job_no::text, 'id', id, 'state', d.state)
			from unfixed_defects($1) d where is_full_reading order by id) as unfixed,
		n_total_defects + n_total_standard_defects > 0 or $2::text is not null
			as has_sample,
		(select string_agg(distinct with_login(reviewer, login), ', ') from listed
			where is_full_reading or not is_outside) as reviewers,
		stricter_spot_check(c) as stricter, $2 is not null as shows_all,
		array(select json_build_object('job_no', current_output_of(job_no)::text, 'id', id,
				'state', s.state, 'score', score, 'note', note,
				'is_standard', is_standard, 'drawn_no', job_no::text,
				'reviewer', with_login(reviewer, login), 'is_outside', is_outside)
			from listed s where s.state = 'defect' or $2 is not null
			order by is_outside, position, job_no) as sample
	from v_spot_check c, lateral (select state = 'scoring' and needs_other_examples(draw_no)
		as needs_other_examples offset 0) e,
	lateral (select *, n_checked - n_defects as n_acceptable from (
		select n_planned, n_checked, n_defects where not is_full_reading union all
		select n_total_planned, n_total_checked, n_total_defects where is_full_reading) n
		) counts
	where batch = $1) x;

-- name: ui_batch_targets
-- For the form that starts a spot check of batch $1: how many outputs people would have to score
-- for a target defect rate of 5%, 2% and 1%.
select json_build_object('n_model', n_model, 'is_all', n_model <= spot_check_size(5), 'targets',
	array(select json_build_object('target', max(target), 'n', n, 'is_all', n = n_model,
			'is_chosen', n = n_model and n <= 2 * spot_check_size(5))
		from unnest(array[5, 2, 1]) target, least(spot_check_size(target), n_model) n
		group by n order by n))
from (select count(*) as n_model from model_outputs($1, spot_check_size(1) + 1)) m;

-- name: ui_batch_target
-- The facts that the web UI looks up before it acts on batch $1, for example to pause or release
-- it. Returns no row if the batch is unknown.
select json_build_object('is_evaluation', exists (select from evaluation where batch = $1))
where exists (select from batch where batch = $1) or exists (select from v_batch where batch = $1);

-- name: ui_batch_abandon
-- Stops waiting for the missing jobs of batch $1. Returns no row if there are more than $3.
select to_json(abandon_submissions($1, $2, only_failed => true))
where not exists (select from v_batch_status where batch = $1 and n_missing > $3);
