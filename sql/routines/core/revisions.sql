-- The revisions of an id, and whether each is pending or settled.

-- All revisions of these ids, stored or expected. `job_no` is the last round. `state` is null for
-- one that was canceled or replaced, `pending`, or how it was settled at `settled_at`:
--   released   Or it may have been: the database has lost commits, or its month was dropped.
--              A job whose email was overtaken, or canceled with its batch, counts as canceled.
--   rejected, withdrawn, failed, expired, erased
-- `arrival` is null for a stored job, and otherwise its state in v_expected_job.
create or replace function revisions_of(identities uuid[])
returns table (first_key uuid, revision bigint, sha bytea, job_no bigint, batch text, profile text,
	state text, settled_at timestamptz, arrival text)
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
declare
	lost constant text[] := array(select batch from batch
		where state <> 'running' and reason = 'lost_commits' union table pending_pause);
	canceled constant text[] := array(select batch from batch where state = 'canceled');
begin
	return query with keys as (
		select k.* from unnest(identities) as identity, lateral (
			select * from job_key where key = identity
			union all
			select * from job_key
			where first_key = identity and (revision > 0 or round > 0) offset 0) k),
	stored as (
		select distinct on (first_key, revision) first_key, revision, job_no,
			first_value(key) over rounds as key, first_value(sha) over rounds as sha
		from keys window rounds as (partition by first_key, revision order by round)
		order by first_key, revision, round desc),
	expected as (
		select distinct on (e.key) e.* from unnest(identities) as identity, lateral (
			-- The table is often empty, with large indexes. Asked for both keys
			-- at once, the planner would then scan one of them whole.
			select key from expected_job where key = identity
			union all select key from expected_job
			where first_key = identity and revision > 0 offset 0) x,
			lateral (select * from v_expected_job where key = x.key offset 0) e
		where not exists (select from job_key k where k.key = e.key offset 0)
		order by e.key, submission_no desc),
	known as (
		select first_key, revision, key, sha::bytea, job_no, j.batch, j.profile,
			j.not_after, null as arrival, j.profile is null as is_dropped
		from stored s left join lateral (select batch, profile, not_after from job
			where job_no = s.job_no offset 0) j on true
		union all
		select first_key, revision, key, sha, null, nullif(batch, ''),
			(select name from profile p where p.profile_sha = e.profile_sha), null,
			state, false
		from expected e)
	select first_key, revision, sha, job_no, batch, profile, case
			when sha is null or job_no in (select job_no from erasure_request)
				then 'erased'
			when ready_at is not null then case
				when w.reason is not null then 'withdrawn'
				when (select true from email e where e.job_no = k.job_no)
					and unsent_state(job_no) = 'canceled' then null
				else 'released' end
			when ended.reason = 'reject' then 'rejected'
			when w.reason = 'withdrawn' or c.is_by_person then 'withdrawn'
			when c.at is not null or ended.reason in ('superseded', 'rerun') then null
			when is_dropped then case when is_newest then 'released'
				when (select true from replacement x where x.job_no = k.job_no)
					then null else 'released' end
			when batch = any(lost) and is_newest then 'released'
			when ended.reason in ('poison', 'altered') and not exists (
				select from replacement x where x.job_no = k.job_no offset 0)
				then 'failed'
			when ended.reason = 'canceled' or batch = any(canceled) or not is_newest
				then null
			when not_after <= now() then 'expired'
			else 'pending' end,
		coalesce(ready_at, greatest(ended.at, c.at)), arrival
	from (select *, not exists (select from newer_revisions(first_key, revision)) as is_newest
		from known offset 0) k
	left join lateral (select ready_at from release where job_no = k.job_no offset 0) r on true
	left join lateral (select reason, at from withdrawal where job_no = k.job_no offset 0) w
		on true
	left join lateral (select * from (
			select w.reason, w.at where w.reason is not null
			union all select reason, at from review_end where job_no = k.job_no
			union all select stop_reason, at from outcome where job_no = k.job_no) ends
		where ready_at is null limit 1) ended on true
	left join lateral (select bool_or(reason = 'withdrawn') as is_by_person, max(at) as at
		from (select reason, at from cancellation where job_no = k.job_no
			union all select reason, at from cancellation where key = k.key) either
		where ready_at is null) c on true;
end $$;

-- The latest revision of an id up to @max_revision, stored or expected: its batch, and whether it
-- may still get a released output. Both are null if there is none, or if its batch is canceled.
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

-- Whether an id has a revision that was submitted or canceled for a day after @day, so that older
-- data must neither replace it nor bring it back. One of a canceled batch does not count. A
-- corrected row may have kept the `today` of its text, so its own day is that of its message.
create or replace function has_later_job(identity uuid, day date) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return exists (select from (
			select key, job_no, round from job_key where key = identity
			union all select key, null, null from expected_job where key = identity
			union all select key, job_no, round from job_key
			where first_key = identity and (revision > 0 or round > 0)
			union all select key, null, null from expected_job
			where first_key = identity and revision > 0 offset 0) k, lateral (
			select batch, coalesce(case when kept::json ->> 'cause' = 'row'
				then message_of(payload) ->> 'submission_day' else today end::date,
				local_day(at)) as submission_day
			from job where job_no = k.job_no and k.round = 0
			union all select batch, submission_day from expected_job where key = k.key
			union all select batch, submission_day from cancellation where key = k.key
			union all select batch, submission_day from cancellation
			where job_no = k.job_no offset 0) r
		where submission_day > day
			and (select state from batch b where b.batch = r.batch)
				is distinct from 'canceled');
end $$;

-- ---- privileges ----

grant execute on routine revisions_of to draftmill_worker, draftmill_operator;
