-- Records which jobs were replaced, so that lists and totals show each id once. When a newer
-- revision is submitted or stored, it replaces an older job if:
--
--   * both are in the same batch, or
--   * the older job is still running, in review or on hold.
--
-- A released job is never replaced, unless its output was withdrawn, or a newer row or revision has
-- stopped its email. Such an email was still pending.
--
-- replace_older_revisions() applies these rules, and fills the table `replacement`. Replaced jobs
-- are left out of v_current_job, counted_rollups() and v_unfinished_job, but their cost still
-- counts toward their batch.

-- Each replaced job, with the revision that replaced it. `by_job_no` is null until a worker has
-- stored that revision.
create or replace view v_replacement as
select job_no, coalesce(by_job_no, (select job_no from job_key where key = by_key)) as by_job_no, at
from replacement;

-- Returns one row for each stored revision of an id, except the newest revision.
--   rounds             The job numbers of all rounds of the revision.
--   job_no, last_no    The job numbers of its first and last round.
--   by_key, by_job_no  The revision that supersedes it: the next one in the same batch if there is
--                      one, or else the next one in any batch.
create or replace function superseded_revisions(identity uuid)
returns table (job_no bigint, rounds bigint[], last_no bigint, by_key uuid, by_job_no bigint,
	is_same_batch boolean)
language sql stable as $$
	with keys as (
		select key, revision, round, job_no, null as expected_in
		from draftmill.job_key where key = identity
		union all
		select * from draftmill.newer_revisions(identity, 0)
	),
	revisions as materialized (
		select key, revision, job_no,
			coalesce(
				(select batch from draftmill.job where job_no = keys.job_no),
				nullif(expected_in, '')) as batch
		from keys
		where round = 0
	)
	select older.job_no, own.rounds, own.last_no, successor.*
	from revisions older
	cross join lateral (
		select key, job_no, batch = older.batch
		from revisions
		where revision > older.revision
		order by (batch = older.batch) is not true, revision, job_no
		limit 1
	) successor
	cross join lateral (
		select array_agg(round_no) as rounds,
			case when count(*) = 1 then older.job_no
				else draftmill.last_round(older.job_no)
			end as last_no
		from draftmill.rounds_of(array[older.job_no]) round_no
	) own
	where older.job_no is not null
$$;

-- Wakes the jobs @numbers, which a newer revision has made obsolete, so that a worker ends them. It
-- skips locked jobs, because intake must not wait for a person's transaction.
create or replace function wake_superseded_jobs(numbers bigint[]) returns void
language plpgsql strict set search_path = draftmill, pg_temp as $$
declare
	in_review constant bigint[] := array(
		select job_no from open_review where job_no = any(numbers));
begin
	perform refresh_review(job_no)
	from (
		select job_no from job where job_no = any(in_review)
		for update skip locked
	) locked;

	-- `erase` locks a job's rows in both `job` and `queue`. Skip the jobs that are locked in
	-- `job`, so that this update does not wait for `erase`.
	update queue set not_after = date_trunc('second', now())
	where kind = 'run' and worker_id is null and job_no = any(array(
		select job_no from job where job_no = any(numbers) and round = 0
		for key share skip locked));
end $$;

-- Called after new revisions are submitted or stored: marks the older revisions of the same ids as
-- replaced, and stops further work on them. @first_keys identifies the ids. It is safe to repeat.
create or replace function replace_older_revisions(first_keys uuid[]) returns void
language plpgsql set search_path = draftmill, pg_temp set enable_hashjoin = off as $$
declare
	unfinished bigint[];
begin
	-- 1. Cancel the emails of older revisions that have not been sent yet.
	perform cancel_overtaken_emails(first_keys);

	-- 2. Mark the older revisions that no worker has stored yet.
	with locked as (
		select older.ctid
		from unnest(first_keys) as identity
		cross join lateral (
			select ctid from expected_job job
			where (key = identity or (first_key = identity and revision > 0))
				and not is_replaced
				and exists (select from newer_revisions(identity, job.revision))
			for update skip locked
		) older
	)
	update expected_job set is_replaced = true
	where ctid = any(array(select ctid from locked));

	-- 3. Record the stored older revisions as replaced. This applies to unreleased jobs that
	-- are still pending, or that are in the same batch as the newer revision.
	with older as materialized (
		select *
		from (select distinct unnest(first_keys) as identity) ids
		cross join lateral superseded_revisions(identity)
	),
	unreleased as materialized (
		select *,
			(public_state in ('running', 'needs_review', 'held', 'released')
				or reason in ('superseded', 'rerun'))
			and not exists (
				select from batch
				where batch = job.batch and state = 'canceled'
			) as is_pending,
			(select true from replacement where job_no = older.job_no) is true
				as is_recorded
		from older
		cross join lateral (
			select public_state, reason, batch from v_job_state
			where job_no = last_no offset 0
		) job
		where public_state <> 'released'
			or (select state = 'canceled' and reason in ('superseded', stopped_for)
					and not exists (select from email_event
						where job_no = last_no and state = 'unknown')
				from email where job_no = last_no)
	),
	replaced as (
		insert into replacement (job_no, by_job_no, by_key)
		select unnest(rounds), by_job_no, by_key
		from unreleased
		where not is_recorded and (is_pending or is_same_batch)
		on conflict do nothing
	),
	-- Remember when each replaced job's review was opened. If the new revision is escalated
	-- too, its review gets the same opening time.
	replaced_reviews as (
		insert into replaced_review
		select identity, opened_at
		from unreleased
		cross join lateral (
			select opened_at from open_review where job_no = last_no offset 0
		) review
		where not is_recorded
			and is_pending
			and public_state in ('needs_review', 'closed')
		on conflict do nothing
	)
	select array_agg(last_no) into unfinished
	from unreleased
	where public_state in ('running', 'needs_review');

	-- 4. Have workers end the older revisions that are parked or in review.
	perform wake_superseded_jobs(unfinished);
end $$;

create or replace function on_new_revision() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	first_keys constant uuid[] := array(select delivery_key(source, id, 0) from stored
		where revision > 0 and round = 0 and baseline_no is null);
begin
	if first_keys <> '{}' then
		perform replace_older_revisions(first_keys);
	end if;
	return null;
end $$;

-- A newer revision cannot replace a job while the job's output is released. When the output is
-- withdrawn, this trigger checks again whether a newer revision replaces the job.
create or replace function on_withdrawal() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	perform replace_older_revisions(
		array_agg((select first_key from job_key k where k.job_no = w.job_no)))
	from added w where (select true from release r where r.job_no = w.job_no)
	having count(*) > 0;
	return null;
end $$;

-- ---- the age of reviews ----

-- A job in review can be replaced by a correction that is then escalated too. This trigger gives
-- the new review the opening time of the old one, so that its age shows the whole wait.
create or replace function resume_reviews() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp
set enable_hashjoin = off as $$
begin
	if (select min(opened_at) from replaced_review) is null then
		return null;
	end if;
	-- Keep `revision > 0` outside the subquery. Inside, it could make the planner scan the
	-- partial index with that condition, instead of looking up job_no.
	with revised as materialized (
		select e.job_no, k.first_key from ended e, lateral (select first_key, revision
			from job_key where job_no = e.job_no offset 0) k
		where k.revision > 0
			and (select true from replaced_review r where r.first_key = k.first_key)),
	resumed as (
		delete from replaced_review r using revised e
		where r.first_key = e.first_key and next_revision(e.job_no) is null
		returning e.job_no, r.opened_at)
	update open_review o set opened_at = r.opened_at from resumed r where o.job_no = r.job_no;
	return null;
end $$;

-- For the workers' metrics: returns the number of open reviews, and the age of the oldest. If there
-- are more than 10,000, the number is an estimate.
create or replace function review_backlog(out n_open bigint, out oldest_ms bigint)
language plpgsql stable security definer set search_path = draftmill, pg_temp
set enable_bitmapscan = off set enable_sort = off as $$
declare
	oldest timestamptz;
begin
	select count(*), min(opened_at) into n_open, oldest from (select opened_at from open_review
		where state = 'open' order by opened_at limit 10000) first_ones;
	if n_open = 10000 then
		n_open := greatest(n_open,
			(select reltuples from pg_class where oid = 'open_review_age'::regclass));
	end if;
	oldest := least(oldest, now(), (select opened_at from replaced_review r
		where not exists (select from v_expected_job e
			where e.first_key = r.first_key and revision > 0
				and state in ('interrupted', 'dead_letter', 'abandoned', 'canceled')
			offset 0)
		order by opened_at limit 1));
	oldest_ms := extract(epoch from now() - oldest) * 1000;
end $$;

-- ---- privileges ----

grant execute on routine review_backlog to draftmill_worker;
grant select on v_replacement to draftmill_worker, draftmill_operator, draftmill_reader;
