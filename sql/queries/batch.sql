-- The queries of src/batch/control that list, change and release batches.

-- fragment: sender_problem
-- Why queued emails are not being sent, or null.
(select case when exists (select from draftmill.simulation) then 'the model is simulated'
	when count(*) = 0 then 'no sender is running; name your relay under `smtp` in the '
		'settings, and then restart `draftmill local` or start `draftmill send`'
	when count(*) = count(paused_at) then concat('sending is paused', ': ' || max(pause_detail))
	end from draftmill.v_sender) as sender_problem

-- fragment: sender_status
-- How many email senders are running, for partials/email_senders.html. `pause` is set only if all
-- of them are paused.
(select json_build_object('n_running', count(*), 'pause', case when count(*) = count(paused_at)
	then json_agg(s order by paused_at desc) -> 0 end) as sender
from draftmill.v_sender s) senders

-- fragment: last_change
-- The row of batch_change that put batch `b` in its current state, for example by pausing it.
select actor, login, at from (
	select *, lag(state || coalesce(reason, '')) over (order by change_no) as before
	from draftmill.batch_change where batch = b.batch) changes
where before is distinct from state || coalesce(reason, '')
order by change_no desc limit 1

-- fragment: may_resend
-- Whether the database lost commits, so that the emails of batch `b` might be sent again.
case when reason = 'lost_commits' then exists (
	select from draftmill.profile where send is not null and (b.n_jobs = 0 or profile_sha in (
		select profile_sha from draftmill.job where batch = b.batch
		union all select profile_sha from draftmill.expected_job where batch = b.batch)))
else false end as may_resend

-- name: batch_list
-- The status of batch $1, or of all batches if $1 is null, with the newest last.
--   actor, since        Who last changed the batch's state, and when.
--   n_released          Null in the list of all batches, where it would cost too much.
--   n_escalated_before  Jobs that keep a text which was escalated, and then approved.
select coalesce(json_agg(listed order by started_at, batch), '[]') from (
	select batch, status, state, reason,
		case when reason <> 'rows_missing' then detail end as commonest_reason,
		n_jobs, n_done,
		n_escalated, spent_usd, budget_usd, started_at, c.actor, c.login,
		c.at::timestamptz(0) as since, hold,
		draftmill.budget_to_finish(batch)::text as budget_to_finish,
		greatest(kept.n, 0) as n_escalated_before,
		(select to_json(s) from (select state, target_percent::text, n_checked, n_planned,
				is_out_of_reach, n_total_checked, n_total_planned, n_total_defects,
				n_total_standard_defects, n_defects_outside
			from draftmill.v_spot_check s
			where s.batch = b.batch and b.hold = 'held') s) as spot_check,
		draftmill.count_held_outputs(batch) as n_held,
		case when $1::text is not null
			then draftmill.count_released_outputs($1) end as n_released,
		coalesce(provider_waits, '[]') as provider_waits, n_unread, n_missing,
		missing_keys,
		(select to_json(r) from draftmill.unfinished_rerun(batch) r) as rerun,
		(select to_json(e) from (select *,
				:sender_problem
			from draftmill.count_emails(batch)) e
			where queued + sent + failed + unknown + canceled > 0) as emails,
		:may_resend
	from draftmill.v_batch_status b left join lateral (
		:last_change
	) c on true
	left join (select batch, json_agg(to_jsonb(w) - 'batch' order by since) as provider_waits
		from draftmill.v_provider_wait w group by batch) w using (batch)
	left join (select batch, sum(n_jobs) filter (where stage = 'intake'
				and waiting_for not in ('interrupted', 'dead_letter')) as n_unread,
			max(missing_keys) filter (where waiting_for = 'api_key') as missing_keys
		from draftmill.v_batch_wait group by batch) i using (batch)
	left join (select batch collate "default", sum(n) as n
		from draftmill.batch_rollups('kept_outcome')
		where kind = 'escalated' group by 1) kept using (batch)
	where $1::text is null or batch = $1) listed;

-- name: batch_lost_commits
select from draftmill.batch where batch = $1 and state = 'paused' and reason = 'lost_commits';

-- name: batch_change
-- Sets the state of batch $1 to $2 and its budget to $3 micro-USD, on behalf of the person $4. If
-- $2 or $3 is null, that value stays as it is. Unless $5 is null, the batch must have that many
-- revisions. Returns its state.
select to_json(draftmill.change_batch($1, $2, $3, $4))
from draftmill.require_same_revisions($1, $5);

-- name: batch_followed_topic
-- A batch can get data changes from a Kafka topic, which workers must consume before the batch is
-- released. Returns two columns:
--   * that topic ($2 if given, or else the stored one), or null if batch $1 is not on hold;
--   * whether any worker is running.
select case when draftmill.hold_of($1) = 'held' and not exists (
		select from draftmill.batch where batch = $1 and state = 'canceled')
	then coalesce($2, (select topic from draftmill.followed_batch where batch = $1)) end,
	exists (select from draftmill.v_worker);

-- name: release_outlook
-- What releasing batch $1 would do, and whether it is held, paused or still waiting for jobs.
select outlook || to_jsonb(x) from to_jsonb(draftmill.release_outlook($1)) outlook, lateral (
	select draftmill.hold_of($1) = 'held' and state is distinct from 'canceled' as is_held,
		outlook -> 'senders' <> '[]' or outlook -> 'n_later' <> '0' as will_send, sender,
		exists (select from draftmill.v_batch_wait where batch = $1 and stage = 'intake')
			as is_incomplete,
		coalesce(state = 'paused', false) as is_paused,
		draftmill.count_revisions($1)::text as n_revisions,
		:sender_problem
	from
		:sender_status
	left join draftmill.batch on batch = $1) x;

-- name: release_versions
-- The profile versions that the pending jobs of batch $1 use.
select json_agg(version) from draftmill.pending_versions($1) version;

-- name: release_text_ages
select draftmill.held_text_ages($1);

-- name: release_past_dates
select draftmill.past_dates($1);

-- name: release_pass_approved
-- If people have approved every output of batch $1, records its empty spot check on behalf of $2.
select draftmill.start_spot_check($1, null, $2) where draftmill.is_fully_approved($1);

-- name: release_lacks_spot_check
select where draftmill.hold_of($1) = 'held'
	and not exists (select from draftmill.v_spot_check where batch = $1 and is_target_met);

-- name: release_batch
-- Releases batch $1 on behalf of the person $2. If $3 is true, it does so even if the batch's spot
-- check has not met its target. $4 and $5 are what the person has confirmed.
select draftmill.release_batch($1, $2, $3, n_revisions => $4, past_dates_until => $5);

-- name: release_lock
select draftmill.require_same_revisions($1, $2);

-- name: release_abandon
-- Stops waiting for the jobs of batch $1 that were submitted but never stored. $2 is the actor.
-- Returns how many jobs were abandoned, and the state of the batch's hold.
select draftmill.abandon_submissions($1, $2), draftmill.hold_of($1);

-- name: release_summary
-- For the summary after batch $1 is released: counts its jobs by state. An output that was released
-- and later withdrawn still counts as released. $3 is the outlook, and $4 the ages of the texts.
with counts as (
	select case when state = 'held' and h.blocker is not null then 'withdrawn'
			when state = 'withdrawn'
				and exists (select from draftmill.release where job_no = s.job_no)
			then 'released' else state end as state,
		coalesce(case state when 'held' then h.blocker end, reason) as reason,
		count(*) as n
	from draftmill.v_job_status s left join draftmill.v_held_output h using (job_no, batch)
	where batch = $1 group by 1, 2)
select to_json(x) from (
	select $1 as batch, coalesce(sum(n) filter (where state = 'released'), 0) as released,
		coalesce(sum(n) filter (where state = 'held'), 0) as queued,
		coalesce(sum(n) filter (where state = 'needs_review'), 0) as needs_review,
		coalesce(sum(n) filter (where state = 'running'), 0) as running,
		coalesce(json_agg(json_build_object('reason', reason, 'n', n,
				'detail', draftmill.withdrawal_message(reason))
			order by n desc, reason) filter (where state in ('withdrawn', 'canceled')),
			'[]') as never,
		$2::bigint as abandoned, exists (select from draftmill.v_worker) as has_worker,
		draftmill.has_lost_commits($1) as lost_commits,
		$3::jsonb - '{is_held, is_incomplete, n_revisions, will_send, sender}'::text[]
			as emails,
		$4::json as ages
	from counts) x;
