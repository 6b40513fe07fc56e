-- The queries of `draftmill withdraw`.

-- fragment: select_revisions
-- The last round of each revision. It is live if it has an output or may still get one.
select j.job_no, j.source, j.id, j.revision, j.batch, coalesce(s.state, 'replaced') as state,
	coalesce(s.state in ('running', 'needs_review', 'held', 'released'), false)
		and not exists (select from draftmill.v_held_output h
			where h.job_no = j.job_no and blocker is not null) as is_live
from draftmill.job j
left join lateral (select state from draftmill.v_job_status where job_no = j.job_no offset 0) s
	on true
where j.baseline_no is null and not exists (select from draftmill.job where parent_no = j.job_no)

-- name: withdraw_find
-- $1 is the name if it is a number, $2 is the name, and $3 is the source or null. An id refers to
-- its live revisions, or else to its latest one.
select coalesce(json_agg(x), '[]') from (
	select job_no::text, source, id, revision, batch, state from (
		select *, bool_or(is_live) over revisions as has_live,
			max(revision) over revisions as latest
		from (
			:select_revisions
			and (j.job_no = (select draftmill.last_round($1::bigint)) or j.id = $2)
			and ($3::text is null or j.source = $3)) r
		window revisions as (partition by source, id)) ranked
	where is_live or (revision = latest and not has_live)
	order by ranked.job_no limit 100) x;

-- name: withdraw_output
-- $1 is the job's number, $2 the actor and $3 the note.
select draftmill.withdraw($1, $2, $3);

-- name: withdraw_result
-- $1 is the job's number, and $2 is what withdraw() returned. A cancellation that committed during
-- withdraw() may have let `submit` send the row again before it could see the withdrawal.
select to_json(x) from (
	select case when $2::text = 'held' and own.batch in (select batch from draftmill.batch
			where state = 'canceled') then 'canceled' else $2 end as result,
		job_no::text, source, id, revision, w.reason,
		draftmill.withdrawal_message(w.reason) as detail, w.actor, w.at,
		ready_at as released_at, by_job_no::text as replaced_by,
		(select coalesce(json_agg(o), '[]') from (
			select job_no::text, revision, batch, state from (
				:select_revisions
				and (j.source, j.id) = (own.source, own.id)) r
			where is_live and revision <> own.revision order by revision) o)
			as other_revisions
	from draftmill.job own left join draftmill.withdrawal w using (job_no)
	left join draftmill.release using (job_no) left join draftmill.replacement using (job_no)
	where job_no = (select draftmill.last_round($1))) x;
