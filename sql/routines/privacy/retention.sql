-- Data retention, for `draftmill prune`. It has two stages:
--
--   1. prune_jobs() erases the content of old jobs and dead letters. Their metrics remain.
--   2. drop_month() drops the partitions of a month in which everything has been pruned.
--
-- The idempotency keys and the rollups outlive both stages, so resubmitting an old input row
-- creates no job, and totals do not change. Unlike erasure, pruning also keeps the hash of each
-- job's input.

-- ---- pruning ----

-- The jobs and dead letters that still have their content, were received more than @days ago, and
-- belong to a month before @before. A null argument sets no limit.
create or replace function expired_numbers(days int, before date) returns setof bigint
language sql stable as $$
	select job_no
	from (select job_no, at from draftmill.job where not draftmill.is_erased(salt)
		union all
		select dead_letter_no, at from draftmill.dead_letter
		where not draftmill.is_erased(salt)) stored
	where at < now() - coalesce(days, 0) * interval '24 hours'
		and job_no < draftmill.job_no_at(least(now() - days * interval '24 hours',
			before::timestamp at time zone 'UTC'))
$$;

create or replace function count_expired(days int, before date) returns bigint
language sql stable security definer set search_path = draftmill, pg_temp
set enable_seqscan = on as $$
	select count(*) from expired_numbers(days, before)
$$;

-- The jobs and dead letters whose rows are still needed: they are unfinished, held or under review,
-- have an unpublished event or a queued email, or are not in the rollups yet.
create or replace view v_in_use as
select job_no from queue
union all select job_no from output_queue
union all select job_no from open_review
union all select job_no from email where state = 'queued' and expires_at > now()
union all select job_no from email where sender_id in (select sender_id from v_sender)
union all select unnest(jobs) from rollup_queue;

-- For each of the jobs @numbers, returns the `family` of job numbers that must be pruned together,
-- because they share content: the job, its other rounds, and any copies made for evaluations.
create or replace function families_to_prune(numbers bigint[])
returns table (number bigint, family bigint[])
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return query
	select n, rounds || array(select job_no from job where baseline_no = any(rounds))
	from unnest(numbers) as n
	cross join lateral (
		select n || array(select * from rounds_of(array[n])) as rounds offset 0
	) own;
end $$;

-- Whether a job of the id @identity still has its content.
create or replace function has_unpruned_job(identity uuid) returns boolean
language sql stable set search_path = draftmill, pg_temp as $$
	select exists (select from jobs_of_id(identity) known
		where (select not is_erased(salt) from job where job_no = known.job_no))
$$;

-- Erases the content of the next 200 jobs and dead letters that are past their retention period. To
-- continue, pass the returned last_no as @after, until last_no is null.
--
-- Jobs that share content are pruned as a group (see families_to_prune()). The whole group is
-- skipped if any of its jobs is in use, locked or too recent. This never waits for a job's lock.
create or replace function prune_jobs(days int, before date, after bigint, out last_no bigint,
	out n_examined int, out n_jobs int, out n_dead_letters int)
language plpgsql security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
declare
	cutoff constant timestamptz := now() - coalesce(days, 0) * interval '24 hours';
	examined bigint[];
	members bigint[];
	locked bigint[];
	needed bigint[];
	numbers bigint[];
begin
	perform require_read_committed(), limit_idle_time();
	if days < 0 or num_nonnulls(days, before) = 0 then
		raise exception 'expected a retention period of 0 or more days, or a month';
	end if;
	select array_agg(n), max(n), count(*) into examined, last_no, n_examined
	from (select n from expired_numbers(days, before) n
		where n > after order by n limit 200) page;
	members := array(select distinct unnest(family) from families_to_prune(examined));
	locked := array(select job_no from job where job_no = any(members) for update skip locked)
		|| array(select dead_letter_no from dead_letter
			where dead_letter_no = any(members) for update skip locked);

	-- Look up the related jobs again, because a review decision or an evaluation may have added
	-- one before we took the locks.
	members := array(select distinct unnest(family) from families_to_prune(examined));
	needed := array(select job_no from v_in_use where job_no = any(members)
		union all
		select job_no from job where job_no = any(members)
			and (job_no <> all(locked) or at >= cutoff and baseline_no is null)
		union all
		select job_no from release where job_no = any(members) and ready_at >= cutoff);
	numbers := array(select distinct member
		from families_to_prune(examined), unnest(family) member
		where number = any(locked) and not family && needed and member = any(locked)
			and not exists (select from erasure where job_no = member));

	insert into erasure (job_no, is_pruned) select unnest(numbers), true;
	update job_key set data_subject = pruned_subject(data_subject)
		where job_no = any(numbers) and data_subject is not null;
	perform null_personal_columns(numbers);
	update row_doubt set other_row = null, other_person = null
	where first_key = any(array(select first_key from job_key where job_no = any(numbers)))
		and other_row is not null and not has_unpruned_job(first_key);
	perform refresh_emails(numbers);
	n_dead_letters := (select count(*) from dead_letter where dead_letter_no = any(numbers));
	n_jobs := cardinality(numbers) - n_dead_letters;
end $$;

-- Prunes the doubts from before @cutoff whose ids have no job with content. Their other rows are
-- erased, and they are deleted once the id has no job at all, stored or expected.
create or replace function prune_doubts(cutoff timestamptz) returns void
language sql set search_path = draftmill, pg_temp set enable_seqscan = on as $$
	update row_doubt set other_row = null, other_person = null
	where at < cutoff and other_row is not null and not has_unpruned_job(first_key);

	with pruned as (
		delete from row_doubt
		where at < cutoff and not exists (select from known_revisions(first_key) known
			where known.job_no is null
				or exists (select from job where job_no = known.job_no))
		returning sha256(uuid_send(first_key) || sha) as key)
	delete from shown_doubt
	where key in (table pruned)
		-- The approval of an opt-out also covers the id's later jobs.
		or not is_approved
			and not exists (select from job where job_no = shown_doubt.job_no)
$$;

-- Deletes up to 10,000 records of invalid or filtered input rows, and returns how many it deleted.
-- A record must be more than @days days old, and date from before @before. So must a doubt.
create or replace function prune_skipped_rows(days int, before date) returns bigint
language sql security definer set search_path = draftmill, pg_temp as $$
	select prune_doubts(
		least(now() - days * interval '24 hours', before::timestamp at time zone 'UTC'));

	with pruned as (delete from invalid_row where ctid = any(array(select ctid from invalid_row
		where at < least(now() - days * interval '24 hours',
			before::timestamp at time zone 'UTC')
		limit 10000 for update skip locked)) returning true)
	select count(*) from pruned
$$;

-- Forgets the people who were erased over 30 days ago. By then, Kafka has deleted their records,
-- unless a topic keeps them for longer than usual.
create or replace function prune_erased_subjects() returns void
language sql security definer set search_path = draftmill, pg_temp as $$
	delete from erased_subject where at < now() - interval '30 days'
$$;

-- ---- dropping months ----

-- The months that have partitions.
create or replace view v_month as
select month, job_no_at(month::timestamp at time zone 'UTC') as low,
	job_no_at((month + interval '1 month') at time zone 'UTC') as high
from pg_inherits, to_date(right(inhrelid::regclass::text, 7), 'YYYY_MM') as month
where inhparent = 'draftmill.job'::regclass;

-- Raises an error if month @m's partitions are still needed, or may still receive new rows.
create or replace function require_droppable(m v_month) returns void language plpgsql
set plan_cache_mode = force_custom_plan set enable_seqscan = on as $$
declare
	name constant text := to_char(m.month, 'YYYY-MM');
	month_end constant timestamptz := draftmill.job_time(m.high);
	n_kept bigint;
	first_no bigint;
begin
	if month_end > now() then
		raise exception '% was not dropped, because it is not over', name;
	end if;
	-- The job_no determines a job's partition, and workers allocate job numbers up to a day in
	-- advance. So a running worker can still add jobs to a month that has just ended.
	if month_end > now() - interval '2 days' and exists (select from draftmill.worker
		where ended_at is null and started_at < month_end)
	then
		raise exception '% was not dropped, because a worker may still add jobs to it; '
			'try again two days after its end', name;
	end if;
	select count(*), min(job_no) into n_kept, first_no
	from (select job_no from draftmill.v_in_use
		union select job_no from draftmill.job where not draftmill.is_erased(salt)
		union select dead_letter_no from draftmill.dead_letter
		where not draftmill.is_erased(salt)) kept
	where job_no >= m.low and job_no < m.high;
	if n_kept > 0 then
		raise exception '% was not dropped, because % open, held, under review or within '
			'retention_days; see `draftmill show %`', name,
			n_kept || case n_kept when 1 then ' job is' else ' jobs are' end, first_no;
	end if;
end $$;

-- Reports normally count withdrawals and review scores directly in their tables. Before a month's
-- partitions are dropped, this saves those counts in the rollups, so that totals do not change.
create or replace function roll_up_actions(m v_month) returns void
language sql set search_path = draftmill, pg_temp set enable_seqscan = on as $$
	insert into daily_rollup as old
	select scope, measure, kind, '', day, profile, profile_sha, coalesce(arm, ''), 0,
		count(*), sum(total)
	from (select job_no, 'withdrawal', coalesce(outcome, ''), coalesce(day, '-infinity'), 0
		from v_withdrawn_output left join output_outcome(job_no) on true
		union all
		select job_no, 'score', case when score < 3 then 'defect' else 'acceptable' end,
			(at at time zone 'UTC')::date, score
		from v_score where not is_standard
		union all
		select job_no, 'flags', figure, day, 0
		from read_outputs(null, null), unnest('{read, defective}'::text[]) figure
		where is_defective or figure = 'read') action (job_no, measure, kind, day, total)
	join job using (job_no), unnest(array['', nullif(batch, '')]) as scope
	where job_no >= m.low and job_no < m.high and scope is not null
	group by 1, 2, 3, 5, 6, 7, 8
	on conflict on constraint daily_rollup_pkey do update
	set n = old.n + excluded.n, total = old.total + excluded.total
$$;

-- Drops @partitions, or raises lock_not_available after about 5 seconds. The drop needs exclusive
-- locks on the parent tables, and waiting for those locks blocks the workers. So it retries with a
-- short lock_timeout, and does not even try while a long transaction is using the tables.
create or replace function drop_partitions(partitions text) returns void
language plpgsql set lock_timeout = '50ms' set search_path = draftmill, pg_temp as $$
declare
	parents constant regclass[] := array(select oid from pg_class
		where relnamespace = 'draftmill'::regnamespace and relkind = 'p' order by relname);
	blocker text;
begin
	for attempt in 1..20 loop
		perform pg_stat_clear_snapshot();
		select format('process %s (%s)', pid, concat_ws(', ', usename,
			nullif(application_name, ''))) into blocker
		from pg_locks join pg_stat_activity using (pid)
		where relation = any(parents) and database = datid and pid <> pg_backend_pid()
			and xact_start < clock_timestamp() - interval '1 second'
		order by xact_start limit 1;
		if blocker is null then
			begin
				execute 'lock table only ' || array_to_string(parents, ', only ');
				execute 'drop table ' || partitions;
				return;
			exception when lock_not_available then
				null;
			end;
		end if;
		perform pg_sleep(0.25);
	end loop;
	raise lock_not_available using
		message = coalesce(blocker, 'another session') || ' has an open transaction';
end $$;

-- Atomically drops the partitions of the oldest month before @before, and logs the drop in
-- dropped_month. Returns the month and its size, or no row if there is no such month. If the locks
-- are unavailable, nothing is dropped, `blocker` says why, and the caller may try again.
create or replace function drop_month(before date)
returns table (month text, n_jobs bigint, n_bytes bigint, blocker text)
language plpgsql strict security definer set search_path = draftmill, pg_temp
set lock_timeout = '5s' as $$
declare
	m v_month;
	partitions text;
begin
	perform require_read_committed(), limit_idle_time();
	select * into m from v_month v where v.month < date_trunc('month', before)
		order by v.month limit 1;
	if not found then
		return;
	end if;
	month := to_char(m.month, 'YYYY-MM');
	perform require_droppable(m);
	select string_agg(c.oid::regclass::text, ', ' order by relname),
		sum(pg_total_relation_size(c.oid)) into partitions, n_bytes
	from pg_class c
	where relnamespace = 'draftmill'::regnamespace and relkind = 'r' and relispartition
		and right(relname, 8) = to_char(m.month, '_YYYY_MM');
	-- Block writes to this month's partitions only. If autovacuum holds a lock, PostgreSQL
	-- cancels it after deadlock_timeout, so our lock_timeout must be longer than that.
	execute 'lock table ' || partitions || ' in share row exclusive mode';
	perform require_droppable(m);
	n_jobs := (select count(*) from job where job_no >= m.low and job_no < m.high);
	perform record_baselines(), roll_up_actions(m);
	insert into dropped_month values (m.month, n_jobs) on conflict do nothing;
	perform unarchive_jobs(array(select job_no from job_key
		where job_no >= m.low and job_no < m.high and traits is not null),
		may_wait => true);
	perform drop_partitions(partitions);
	return next;
exception when lock_not_available or deadlock_detected then
	blocker := sqlerrm;
	return next;
end $$;

-- ---- privileges ----

grant execute on routine count_expired, prune_jobs, drop_month, prune_skipped_rows,
	prune_erased_subjects to draftmill_privacy;
grant select on v_month to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_in_use to draftmill_reader;
