-- The revisions of an id, and whether each is pending or settled. The rules at the end decide
-- whether an id may get another revision. They apply to messages (place_message) and to the rows of
-- files and mapped topics (plan_rows), which each gather their own facts for them.

-- ---- the revisions of an id ----

-- One row for each stored revision of the ids with these first keys. `key` and `sha` are those of
-- its first round, and `job_no` is its last round.
create or replace function stored_revisions(identities uuid[])
returns table (first_key uuid, revision bigint, key uuid, sha bytea, job_no bigint)
language sql stable as $$
	select distinct on (first_key, revision)
		first_key,
		revision,
		first_value(key) over rounds,
		(first_value(sha) over rounds)::bytea,
		job_no
	from unnest(identities) as identity
	cross join lateral (select * from draftmill.jobs_of_id(identity) offset 0) stored
	window rounds as (partition by first_key, revision order by round)
	order by first_key, revision, round desc
$$;

-- One row for each revision of the ids with these first keys, whether it is stored or only
-- submitted. `arrival` is null for a stored job, and otherwise its state in v_expected_job.
-- `is_dropped` means that `prune` has dropped the job's partition, so only its key is left.
create or replace function revision_facts(identities uuid[])
returns table (first_key uuid, revision bigint, key uuid, sha bytea, job_no bigint,
	batch text, profile text, not_after timestamptz, arrival text, is_dropped boolean)
language sql stable as $$
	with expected as (
		select distinct on (job.key) job.*
		from unnest(identities) as identity
		-- The table is often empty, with large indexes. With `or` instead of
		-- `union all`, the planner would then scan a whole index.
		cross join lateral (
			select key from draftmill.expected_job where key = identity
			union all
			select key from draftmill.expected_job
			where first_key = identity and revision > 0
			offset 0
		) found
		cross join lateral (
			select * from draftmill.v_expected_job
			where key = found.key offset 0
		) job
		where not exists (
			select from draftmill.job_key where key = job.key offset 0)
		order by job.key, submission_no desc
	)
	select stored.*, batch, profile, not_after,
		null as arrival,
		profile is null as is_dropped
	from draftmill.stored_revisions(identities) stored
	left join lateral (
		select batch, profile, not_after::timestamptz from draftmill.job
		where job_no = stored.job_no offset 0
	) job on true
	union all
	select first_key, revision, key, sha,
		null as job_no,
		nullif(batch, ''),
		(select name from draftmill.profile
			where profile_sha = expected.profile_sha),
		null as not_after,
		state as arrival,
		false as is_dropped
	from expected
$$;

-- How and when job @number ended, in exactly one row. @own_key finds a cancellation from before the
-- job was stored. `end_reason` comes from its withdrawal, its review or its outcome, in that order.
-- For a released job, only the withdrawal is looked up.
create or replace function ending_of(number bigint, own_key uuid)
returns table (is_released boolean, withdrawal_reason text, end_reason text,
	is_canceled boolean, is_canceled_by_person boolean, settled_at timestamptz)
language sql stable as $$
	select ready_at is not null,
		withdrawn.reason,
		ended.reason,
		canceled.at is not null,
		canceled.is_by_person,
		coalesce(ready_at, greatest(ended.at, canceled.at))::timestamptz
	from (
		select (select ready_at from draftmill.release where job_no = number)
		offset 0
	) released
	left join (
		select reason, at from draftmill.withdrawal
		where job_no = number offset 0
	) withdrawn on true
	left join lateral (
		select * from (
			select withdrawn.* where withdrawn.reason is not null
			union all
			select reason, at from draftmill.review_end where job_no = number
			union all
			select stop_reason, at from draftmill.outcome where job_no = number
		) ends
		where ready_at is null
		limit 1
	) ended on true
	left join lateral (
		select bool_or(reason = 'withdrawn') as is_by_person, max(at) as at
		from (
			select reason, at from draftmill.cancellation where job_no = number
			union all
			select reason, at from draftmill.cancellation where key = own_key
		) cancellations
		where ready_at is null
	) canceled on true
$$;

-- The state of each revision of the ids with these first keys. revision_facts() describes the other
-- columns. `state` is one of these:
--   null      The revision was canceled or replaced, so the id can be written again.
--   pending   It may still get a released output.
--   released  Its output was released, or may have been.
--   rejected, withdrawn, failed, expired, erased
create or replace function revisions_of(identities uuid[])
returns table (first_key uuid, revision bigint, sha bytea, job_no bigint, batch text, profile text,
	state text, settled_at timestamptz, arrival text)
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
declare
	with_lost_commits constant text[] := array(
		select batch from batch
		where state <> 'running' and reason = 'lost_commits'
		union
		select batch from pending_pause);
	canceled_batches constant text[] := array(
		select batch from batch where state = 'canceled');
begin
	return query
	with known as (
		select *,
			not exists (select from newer_revisions(first_key, revision))
				as is_newest
		from revision_facts(identities)
		offset 0
	),
	-- Each of these subqueries runs only for the rows that reach its rule below.
	facts as (
		select *,
			sha is null or job_no in (select job_no from erasure_request)
				as is_erased,
			(select true from email where job_no = known.job_no)
				as has_email,
			(select true from replacement where job_no = known.job_no) is true
				as is_replaced
		from known
		cross join lateral (select * from ending_of(job_no, key) offset 0) ending
	)
	select first_key, revision, sha, job_no, batch, profile,
		case
			when is_erased then 'erased'

			-- A canceled email reached nobody, although its output was released.
			when is_released and withdrawal_reason is not null then 'withdrawn'
			when is_released and has_email
				and unsent_state(job_no) = 'canceled' then null
			when is_released then 'released'

			-- A person's decision outlasts a later cancellation or revision.
			when end_reason = 'reject' then 'rejected'
			when withdrawal_reason = 'withdrawn' then 'withdrawn'
			when is_canceled_by_person then 'withdrawn'
			when is_canceled or end_reason in ('superseded', 'rerun') then null

			-- If the audit trail may be incomplete, assume a release, so that
			-- nobody gets a second email.
			when is_dropped and (is_newest or not is_replaced) then 'released'
			when is_dropped then null
			when is_newest and batch = any(with_lost_commits) then 'released'

			when end_reason in ('poison', 'altered') and not is_replaced
				then 'failed'
			when end_reason = 'canceled' or batch = any(canceled_batches) then null
			when not is_newest then null
			when not_after <= now() then 'expired'
			else 'pending'
		end,
		settled_at, arrival
	from facts;
end $$;

-- Finds the latest revision of an id up to @max_revision, whether stored or only submitted. Returns
-- the `name` of its batch, and in `is_open` whether it may still get a released output. Both are
-- null if there is no such revision, or if it has no batch or a canceled one.
create or replace function latest_revision(identity uuid, max_revision bigint, out name text,
	out is_open boolean)
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	number bigint;
begin
	select job_no, nullif(batch, '') into number, name from (
		select revision, job_no, null as batch, null as submission_no from job_key
		where round = 0 and (key = identity or (first_key = identity and revision > 0))
		union all
		select revision, null, batch, submission_no from expected_job
		where key = identity or (first_key = identity and revision > 0)) known
	where revision <= max_revision order by revision desc, submission_no desc limit 1;
	is_open := true;
	if number is not null then
		number := last_round(number);
		select batch, state in ('running', 'needs_review', 'held') into name, is_open
			from v_job_status where job_no = number;
	end if;
	if name is null or (select state from batch where batch = name) = 'canceled' then
		name := null;
		is_open := null;
	end if;
end $$;

-- ---- the rules for a new revision ----

-- Old data must not replace newer data. Returns whether an id has a revision that was submitted or
-- canceled for a day after @day, ignoring canceled batches. Returns null if @day is null.
create or replace function has_later_job(identity uuid, day date) returns boolean
language plpgsql stable strict set search_path = draftmill, pg_temp as $$
begin
	return exists (
		select from known_revisions(identity) known
		cross join lateral (
			-- A correction that keeps an earlier text also keeps its `today`,
			-- so the day of the correction is only in its message.
			select batch, coalesce(
				case when kept::json ->> 'cause' = 'row'
					then message_of(payload) ->> 'submission_day'
					else today
				end::date,
				local_day(at)) as submission_day
			from job where job_no = known.job_no and known.round = 0
			union all
			select batch, submission_day from expected_job where key = known.key
			union all
			select batch, submission_day from cancellation where key = known.key
			union all
			select batch, submission_day from cancellation
			where job_no = known.job_no
			offset 0
		) dated
		where submission_day > day
			and (select state from batch where batch = dated.batch)
				is distinct from 'canceled');
end $$;

-- Returns the reason why an id may not get a new revision, or null if it may. @job_state is that of
-- its current job, as in revisions_of(). Nothing follows an erased job, and a pending job is
-- replaced only by a job of the same profile. A null @new_profile may replace the job of any
-- profile.
create or replace function id_refusal(job_state text, job_profile text, new_profile text)
returns text language sql immutable
return case
	when job_state = 'erased' then 'erased'
	when job_state = 'pending' and job_profile <> new_profile then 'other_profile'
end;

-- Returns the batch for a new revision. It stays in the batch of the @previous revision if moving
-- to the @requested batch would take the job out of a hold, a budget or a pause.
create or replace function revision_batch(requested text, previous text,
	leaves_hold boolean, leaves_budget boolean, leaves_pause boolean default false)
returns text language sql immutable
return case when leaves_hold or leaves_budget or leaves_pause then previous else requested end;

-- Returns the reason why no batch can take a new revision, or null if its batch can:
--   batch_canceled  The batch is canceled, so the revision would never run.
--   escapes_hold    The revision must be held, but its batch is released or it has none.
--   escapes_budget  It could be held only by leaving the budget of the previous revision.
create or replace function batch_refusal(is_canceled boolean, escapes_budget boolean,
	escapes_hold boolean default false)
returns text language sql immutable
return case
	when is_canceled then 'batch_canceled'
	when escapes_hold then 'escapes_hold'
	when escapes_budget then 'escapes_budget'
end;

-- ---- privileges ----

grant execute on routine revisions_of to draftmill_worker, draftmill_operator;
