-- Which revisions count. A batch is the latest revision of each of its ids, so a job is replaced
-- as soon as a newer revision is submitted or stored, if
--
--   * that revision is in the same batch, or
--   * the job is still pending, and so will never have an output.
--
-- An output that is released and not withdrawn is never replaced. Only replace_older_revisions()
-- decides this, and it records all rounds of such a job in the table `replacement`. Lists leave
-- those out through v_current_job, and totals through counted_rollups() and v_unfinished_job. What
-- a replaced job has cost stays in its batch.

-- `by_job_no` is null until a worker has stored the newer revision.
create or replace view v_replacement as
select job_no, coalesce(by_job_no, (select job_no from job_key where key = by_key)) as by_job_no, at
from replacement;

-- Applies the rule to the ids with these first keys, and is safe to repeat. It also closes the
-- reviews of their older revisions, and wakes those that no worker owns, so that they end as
-- `superseded`, and cancels their unsent emails. Intake must not wait for a person, so it skips the
-- rows that are locked.
create or replace function replace_older_revisions(first_keys uuid[]) returns void
language plpgsql set search_path = draftmill, pg_temp set enable_hashjoin = off as $$
declare
	pending bigint[];
begin
	perform cancel_overtaken_emails(first_keys);
	update expected_job set is_replaced = true where ctid = any(array(
		select e.ctid from unnest(first_keys) as identity, lateral (
			select ctid from expected_job x
			where (key = identity or (first_key = identity and revision > 0))
				and not is_replaced
				and exists (select from newer_revisions(identity, x.revision))
			for update skip locked) e));
	with older as materialized (
		select identity, o.*
		from (select distinct unnest(first_keys)) i (identity), lateral (
			with known as materialized (
				select key, revision, job_no, coalesce(
					(select batch from job j where j.job_no = k.job_no),
					nullif(expected_in, '')) as batch
				from (select key, revision, round, job_no, null as expected_in
					from job_key where key = identity
					union all select * from newer_revisions(identity, 0)) k
				where round = 0)
			select k.job_no, own.*, newer.*
			from known k, lateral (
				select key as by_key, job_no as by_job_no,
					batch = k.batch as is_same
				from known where revision > k.revision
				order by batch = k.batch is not true, revision, job_no
				limit 1) newer,
			lateral (select array_agg(r) as rounds, case count(*) when 1 then k.job_no
					else last_round(k.job_no) end as last_no
				from rounds_of(array[k.job_no]) r) own
			where k.job_no is not null) o),
	judged as materialized (
		select *, (public_state in ('running', 'needs_review', 'held')
				or reason in ('superseded', 'rerun'))
			and not exists (select from batch b
				where b.batch = s.batch and b.state = 'canceled') as is_pending,
			(select true from replacement x where x.job_no = older.job_no) is null
				as is_new
		from older, lateral (select public_state, reason, batch from v_job_state
			where job_no = last_no offset 0) s
		where public_state <> 'released'),
	added as (
		insert into replacement (job_no, by_job_no, by_key)
		select unnest(rounds), by_job_no, by_key from judged
		where is_new and (is_same or is_pending) on conflict do nothing),
	reviews as (
		insert into replaced_review
		select identity, opened_at from judged, lateral (
			select opened_at from open_review where job_no = last_no offset 0) r
		where is_new and is_pending and public_state in ('needs_review', 'closed')
		on conflict do nothing)
	select array_agg(last_no) into pending from judged
	where public_state in ('running', 'needs_review');

	perform refresh_review(job_no) from (select job_no from job
		where job_no = any(array(
			select job_no from open_review where job_no = any(pending)))
		for update skip locked) free;
	update queue set not_after = date_trunc('second', now())
	where kind = 'run' and worker_id is null and job_no = any(array(
		select job_no from job where job_no = any(pending) and round = 0
		for key share skip locked)); -- an open erasure also holds the queue row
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

-- An output that is taken back after its release may already have a newer revision in its batch.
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

-- When the latest revision of an id ends, its review continues the one that was replaced.
create or replace function resume_reviews() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp
set enable_hashjoin = off as $$
begin
	if (select min(opened_at) from replaced_review) is null then
		return null;
	end if;
	-- Inside the subquery, the test of the revision could choose the index of all revisions.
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

-- For the workers' metrics. Above 10,000, the number is the estimate that autovacuum keeps. The age
-- includes the replaced reviews whose next revision is on its way.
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
