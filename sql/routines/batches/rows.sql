-- Carries out what row_rules.sql decides for input rows, under locks.
--
-- A job is replaced by adding its next revision to expected_job, and canceled by an insert into
-- `cancellation`. Both happen under the job's lock. Every path to a release checks for both under
-- the same lock: release_passed(), settle_decision() and claim_outputs(). For a job that is still
-- in Kafka, the lock is on its expected_job entry, which place_jobs() also locks at intake. The
-- sender needs the job's lock too, in order to mark an email as `sending`.

-- Lists the jobs of an id that must be locked before an input row is applied, with their batches:
--   * jobs that were submitted but are not stored yet, identified by expected_job.key;
--   * stored jobs that are unreleased or whose email is unsent, identified by job_no. No row
--     can affect an archived one.
create or replace function lock_targets(identity uuid)
returns table (key uuid, job_no bigint, batch text) language sql stable as $$
	select key, null::bigint, nullif(batch, '')
	from draftmill.relevant_expected(identity)
	union all
	select null, job_no, batch
	from draftmill.unarchived_jobs(identity) stored
	cross join lateral (
		select batch from draftmill.job where job_no = stored.job_no offset 0
	) job
	where (select true from draftmill.release where job_no = stored.job_no) is null
		or (select state in ('queued', 'sending', 'failed') or draftmill.is_doubt(reason)
			from draftmill.email where job_no = stored.job_no)
$$;

-- Locks @batches and the lock_targets() of these ids, and delays their erasure. Batches are locked
-- before jobs, as in `rerun`, to avoid deadlocks. If @may_wait is false, it skips what another
-- transaction has locked, and returns the ids that it could not lock.
create or replace function lock_ids(identities uuid[], batches text[], may_wait boolean)
returns uuid[] language plpgsql set search_path = draftmill, pg_temp as $$
declare
	wanted record;
	own_batches text[] := '{}';
	own_keys uuid[] := '{}';
	own_jobs bigint[] := '{}';
	is_last boolean := false;
begin
	-- A worker may store a new job while we wait for a lock, so repeat until there is nothing
	-- left to lock.
	loop
		select array_agg(distinct identity) as identities,
			array_agg(key) as keys,
			array_agg(job_no) as jobs,
			array_agg(distinct name) as batches
		into wanted
		from unnest(identities, batches) as input (identity, requested_batch)
		cross join lateral (
			select null::uuid, null::bigint, requested_batch
			union all
			select * from lock_targets(identity)
			offset 0
		) target (key, job_no, name)
		where (name not in (select unnest(own_batches)) and name is not null)
			or (key not in (select unnest(own_keys)) and key is not null)
			or (job_no not in (select unnest(own_jobs)) and job_no is not null);

		if wanted.identities is null or is_last then
			return wanted.identities || delay_erasure(identities, may_wait);
		elsif may_wait then
			perform lock_batch(name) from unnest(wanted.batches) as name
				where name is not null;
			perform from expected_job where key = any(wanted.keys) for update;
			perform from job where job_no = any(wanted.jobs) order by job_no for update;
			own_batches := array_remove(own_batches || wanted.batches, null);
			own_keys := array_remove(own_keys || wanted.keys, null);
			own_jobs := array_remove(own_jobs || wanted.jobs, null);
		else
			own_batches := array(select name from unnest(wanted.batches) as name
				where name is not null and try_share_batch(name));
			own_keys := array(select key from expected_job where key = any(wanted.keys)
				for update skip locked);
			own_jobs := array(select job_no from job where job_no = any(wanted.jobs)
				for update skip locked);
			is_last := true;
		end if;
	end loop;
end $$;

-- Builds the cancellation of the job that @plan describes. A job that is still in Kafka has no
-- job_no yet, so it is named by its idempotency @key.
create or replace function cancellation_of(plan row_plan, key uuid, reason text, actor text,
	day date) returns cancellation language plpgsql immutable as $$
declare
	result cancellation;
begin
	result.job_no := plan.job_no;
	result.key := key;
	result.batch := plan.job_batch;
	result.reason := reason;
	result.actor := actor;
	result.submission_day := day;
	return result;
end $$;

-- Locks the jobs and batches of these input rows, and returns the result of plan_rows(), which the
-- locks keep valid until commit. If @may_wait is false, a row whose job or batch is already locked
-- gets the action `later`.
--
-- Only `cancel` and `stop` are carried out here. For `write`, `replace`, `resend` and `retry`, the
-- caller must call expect_jobs() in the same transaction.
create or replace function apply_rows(rows input_row[], again boolean, person text,
	may_wait boolean, past_day date default null, retries boolean default false)
returns setof row_plan
language plpgsql security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
declare
	busy uuid[];
	plans row_plan[];
begin
	perform require_read_committed(), limit_idle_time();
	select lock_ids(array_agg(first_key), array_agg(batch), may_wait) into busy
		from unnest(rows);
	plans := array(select p from plan_rows(rows, again, past_day, retries) p);
	for i in 1..cardinality(busy) loop
		plans[array_position(array(select first_key from unnest(rows)), busy[i])].action :=
			'later';
	end loop;

	perform cancel_jobs(array_agg(cancellation_of(p, e.key, reason => r.kind, actor => person,
			day => coalesce(past_day, local_day()))))
		from unnest(plans) p join unnest(rows) with ordinality r on r.ordinality = p.n
		left join lateral (
			select key from newest_expected(r.first_key) where p.job_no is null
		) e on true
		where p.action = 'cancel' having count(*) > 0;
	perform stop_emails(array_agg(p.job_no),
			array_agg(case r.kind when 'valid' then 'changed' else r.kind end),
			coalesce(past_day, local_day()))
		from unnest(plans) p join unnest(rows) with ordinality r on r.ordinality = p.n
		where p.action = 'stop';
	perform open_corrections(batch, job_batch) from (
		select distinct p.batch, p.job_batch
		from unnest(plans) p join unnest(rows) with ordinality r on r.ordinality = p.n
		where p.action in ('write', 'replace') and p.email_state is not null and p.is_held
			and (p.batch <> r.batch or not r.is_held) is not false
		order by 1) corrections;

	-- An earlier rejection normally forces a new revision into review. Record the revisions
	-- that are exempt because a person asked for them, as with `submit --again`. Under
	-- `once_per: change`, none is, because rewriting a catalog must not undo people's work.
	insert into rewrite_request
		select r.first_key, p.revision, p.batch
		from unnest(plans) p join unnest(rows) with ordinality r on r.ordinality = p.n
		where p.action = 'write' and (again or r.asks_again)
			and r.follows_changes is not true
			and rejection_to_keep(r.first_key, p.revision) is not null
		on conflict do nothing;
	perform record_submitted_rows(rows, plans) where retries;
	return query select * from unnest(plans);
end $$;

-- Lists the ids in campaign @of_source that may have a pending job or an unsent email, so that
-- `submit` can find those that its input lacks. @of_batch and @of_profile are optional filters.
-- Jobs are found through the queue tables, so settled ones are never read.
create or replace function unsettled_ids(of_source text, of_batch text, of_profile text)
returns setof text language plpgsql stable security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on as $$
begin
	return query with candidates as materialized (
		select id, source, batch, profile_sha
		from (select job_no from queue where kind = 'run'
			union all select job_no from open_review
				where of_batch is null or batch = of_batch
			union all select job_no from output_queue
				where of_batch is null or batch = of_batch
			union all select job_no from email
				where state <> 'sent' and state in ('queued', 'sending', 'failed')
					and (of_batch is null or batch = of_batch)) unsettled,
			lateral (select * from job where job_no = unsettled.job_no offset 0) j
		where source in (of_source, '') and id is not null
			and (of_batch is null or batch = of_batch)
			and (of_profile is null or profile = of_profile)
		union all
		select id, source, batch, profile_sha from expected_job
		where source in (of_source, '')
			and (of_batch is null or batch = of_batch)
			and (of_profile is null or profile_sha in (
				select profile_sha from profile where name = of_profile))),
	-- A job's `source` normally names its campaign, but could be '' up to draftmill 0.4.0. For
	-- those jobs, get the campaign from the profile; see core/campaigns.sql.
	campaigns as materialized (select * from campaigns_of(array(
		select distinct profile_sha from candidates where source <> of_source)))
	select id from candidates left join campaigns using (profile_sha)
	where of_source in (source, campaign_source(campaign, once_per, batch));
end $$;

-- Whether any job or email may still be canceled.
create or replace function has_pending_jobs() returns boolean
language sql stable security definer set search_path = draftmill, pg_temp
return exists (select from queue) or exists (select from open_review)
	or exists (select from output_queue) or exists (select from expected_job)
	or exists (select from email where state <> 'sent' and state <> 'canceled');

-- ---- privileges ----

grant execute on routine has_pending_jobs, unsettled_ids, apply_rows
	to draftmill_worker, draftmill_operator;
