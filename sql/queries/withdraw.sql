-- The queries of `draftmill withdraw`, and of command_find_job().

-- fragment: select_revisions
-- The last round of each revision. It is live if it has an output or may still get one, unless its
-- email is canceled.
select j.job_no, j.source, j.id, j.revision, j.batch, coalesce(s.state, 'replaced') as state,
	coalesce(s.state = 'released' and draftmill.email_fate(j.job_no) is distinct from 'canceled'
		or s.state in ('running', 'needs_review', 'held') and exists (
		select from draftmill.revisions_of(array[
			draftmill.delivery_key(j.source, j.id, 0)]) r
		where r.job_no = j.job_no and r.state = 'pending'), false) as is_live
from draftmill.job j
left join lateral (select state from draftmill.v_job_status where job_no = j.job_no offset 0) s
	on true
where j.baseline_no is null and not exists (select from draftmill.job where parent_no = j.job_no)

-- name: withdraw_find
-- $1 is the name if it is a number, $2 is the name, and $3 is the source or null. An id refers to
-- its live revision that is still in Kafka, which has a `key` instead of a number; or else to its
-- live revisions; or else to its latest one.
select coalesce(json_agg(x), '[]') from (
	select job_no::text, key, source, id, revision, batch, state, other_revisions from (
		select *, bool_or(is_live) over revisions as has_live,
			max(revision) over revisions as latest,
			bool_or(is_live and key is not null) over revisions as is_in_kafka,
			json_agg(json_build_object('job_no', job_no::text, 'revision', revision,
					'batch', batch, 'state', state))
				filter (where is_live and key is null) over revisions
				as other_revisions
		from (select *, null::uuid as key from (
				:select_revisions
				and (j.job_no = (select draftmill.last_round($1::bigint))
					or j.id = $2)) stored
			union
			select null, source, id, revision, nullif(batch, ''), 'submitted',
				state not in ('canceled', 'replaced'), key
			from draftmill.v_expected_job where id = $2) r
		where $3::text is null or source = $3
		window revisions as (partition by source, id)) ranked
	where case when is_in_kafka then is_live and key is not null
		else is_live or (revision = latest and not has_live) end
	order by ranked.job_no limit 100) x;

-- name: withdraw_expected
-- $1 is the job's key, and $2 the actor.
select draftmill.withdraw_expected($1, $2);

-- name: withdraw_output
-- $1 is the job's number, $2 the actor and $3 the note.
select draftmill.withdraw($1, $2, $3);

-- name: withdraw_result
-- $1 is the job's number, and $2 is what withdraw() returned.
select to_json(x) from (
	select $2::text as result, job_no::text, source, id, revision,
		coalesce(c.actor, w.actor) as actor, coalesce(c.login, w.login) as login,
		coalesce(c.at, w.at) as at,
		ready_at as released_at, draftmill.next_revision(job_no) is not null as is_replaced,
		draftmill.email_fate(job_no) as email,
		(select coalesce(json_agg(o), '[]') from (
			select job_no::text, revision, batch, state from (
				:select_revisions
				and (j.source, j.id) = (own.source, own.id)) r
			where is_live and revision <> own.revision order by revision) o)
			as other_revisions
	from draftmill.job own left join draftmill.withdrawal w using (job_no)
	left join draftmill.release using (job_no)
	left join lateral (select actor, login, at from draftmill.cancellation c
		where reason = 'withdrawn' and (c.job_no = own.job_no
			or key = draftmill.delivery_key(source, id, revision))) c on true
	where job_no = (select draftmill.last_round($1))) x;
