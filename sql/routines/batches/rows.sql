-- Outputs follow their data: what a row of an export or of a mapped topic does to the jobs of its
-- id. Until an output is released, the newest data wins. After that, nobody is written to again
-- unless a person asks. row_action() is the whole rule, except that a row of a past day leaves the
-- jobs of later days alone.
--
-- A job is replaced by recording its next revision in expected_job, and canceled by a row of
-- `cancellation`. Either gives it a review_blocker(). Both happen under the job's lock, and every
-- path to a release checks the blocker under the same lock: an outcome (release_passed), a decision
-- (settle_decision), and the end of a hold (claim_outputs). A job that is still in Kafka is locked
-- through its row of expected_job, which intake needs too (place_jobs).

-- ---- the jobs of an id ----

-- The ids of a source whose job may be pending. It reads the queues, not all jobs. @of_batch and
-- @of_profile may be null.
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
				where of_batch is null or batch = of_batch) unsettled,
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
	-- A campaign's id may have kept the empty source; see campaigns.sql.
	campaigns as materialized (select * from campaigns_of(array(
		select distinct profile_sha from candidates where source <> of_source)))
	select id from candidates left join campaigns using (profile_sha)
	where of_source in (source, campaign_source(campaign, once_per, batch));
end $$;

-- ---- the rule ----

-- @job_state is that of the id's newest revision that was neither canceled nor replaced.
create or replace function row_action(kind text, is_changed boolean, job_state text,
	is_asked_for boolean) returns text language sql immutable as $$
	select case
		when kind <> 'valid' then
			case when job_state = 'pending' then 'cancel' else 'none' end
		when job_state is null then 'write'
		when job_state = 'pending' then case when is_changed then 'replace' else 'keep' end
		when is_asked_for then 'write'
		else 'skip' end
$$;

-- What each of @rows would do. It takes no locks, and changes nothing. A row has:
--   first_key   Its id, as in job_key.
--   kind        `valid`, or a reason of table `cancellation`.
--   sha         The hash of its content, if it is valid.
--   batch       Where a new job would go, and whether that batch `is_held` or `has_budget` by the
--               end of the caller's transaction even if it has none now.
--   profile     It may replace and cancel only this profile's jobs. Null: those of any.
--   has_time    It has no deadline, or one in the future.
--   revision    Null, unless it is a job message that names one.
--   recipients  Of its email, if any. Correcting the address of a failed email asks for another.
--   asks_again  @again applies to this row.
-- @again is `submit --again`, which would write the rows that are marked `needs_again`. @past_day
-- is the day of the rows, or null for today, because no job is later. The result has the
-- position `n` of each row, its id's job, and an action of row_action() or one of these:
--   later_day       It would change something, but its id has a job of a later day.
--   resend          Kafka may lack the job's message, so record and send that revision again.
--   repeat          Like `keep`, but no worker has read the job yet.
--   batch_canceled  The row needs a job, but its batch is canceled.
--   escapes_budget  Its replacement would have to leave either a budget or a hold.
-- `revision`, `batch` and `is_held` are those of the message to send.
drop function if exists plan_rows(input_row[], boolean);
create or replace function plan_rows(rows input_row[], again boolean, past_day date default null)
returns setof row_plan
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return query with r as (select *, ordinality::int as n from unnest(rows) with ordinality),
	known as materialized (select * from revisions_of(array(select distinct first_key from r))),
	batches as materialized (
		select name, hold_of(name) = 'held' as is_held, budget, state, again_at
		from (select batch from r union select batch from known) named (name)
		left join lateral (select * from batch where batch = name offset 0) b on true
		where name is not null),
	-- An expired job counts as canceled once its row has a later deadline.
	matched as (
		select distinct on (n) n, r.kind, r.batch, r.is_held, r.has_budget, r.profile,
			r.revision, k.revision as job_revision, k.job_no, k.batch as job_batch,
			k.profile as job_profile, k.settled_at, k.arrival,
			-- Only a job that is on its way already can follow an erasure.
			case when s.state = 'pending' and coalesce(k.arrival, 'unread') = 'unread'
					then s.state
				when bool_or(k.state = 'erased') over id then 'erased'
				else s.state end as job_state,
			r.sha = k.sha as is_same, r.recipients, r.asks_again,
			-- A message that repeats an older revision is no correction.
			bool_or((k.revision, k.sha) = (r.revision, r.sha)) over id as is_repeated,
			max(k.revision) over id as newest,
			past_day is not null and k.revision is not null
				and has_later_job(first_key, past_day) as has_later_job
		from r left join known k using (first_key), lateral (
			select case when k.state <> 'expired' or not has_time then k.state end
			) s (state)
		window id as (partition by n)
		order by n, s.state is null, k.revision desc),
	judged as (
		select m.*, is_changed, own.state = 'canceled' as is_batch_canceled,
			(m.is_held or own.is_held) is true as goes_on_hold,
			other.is_held is true as job_is_held,
			job_state = 'pending' and is_elsewhere and other.budget is not null
				and own.budget is null and not has_budget as would_leave_budget,
			job_state not in ('pending', 'expired', 'erased') and case
				-- A repeated command skips what was settled in the meantime.
				when is_elsewhere then (settled_at < own.again_at) is not false
				-- Without a hold, repeating it would send what was stopped.
				else (is_changed or asks_again and own.is_held)
					and job_state in ('rejected', 'withdrawn')
				end as may_again,
			case when job_state = 'released' and recipients is not null
				and is_repeated is not true and (profile <> job_profile) is not true
				then corrects_address(job_no, recipients) end as is_readdressed
		from matched m left join batches own on own.name = m.batch
		left join batches other on other.name = job_batch,
		lateral (select job_batch is distinct from m.batch,
			(job_state <> 'erased' and not is_same and is_repeated is not true) is true
			) facts (is_elsewhere, is_changed)),
	ruled as (
		select j.*, case
			when job_state = 'erased'
				or job_state = 'pending' and profile <> job_profile
				then case kind when 'valid' then 'skip' else 'none' end
			when revision > newest then
				case job_state when 'pending' then 'replace' else 'write' end
			else row_action(kind, is_changed, job_state,
				(again or asks_again) and may_again or is_readdressed)
			end as rule,
			case when job_state = 'pending' and (job_is_held or would_leave_budget)
				then job_batch else batch end as home
		from judged j),
	-- The message of a job that is not stored may have to be sent again.
	planned as (
		select p.*, case
			when has_later_job and rule not in ('none', 'skip') then
				case when rule = 'keep' and coalesce(arrival, 'unread') = 'unread'
					then rule else 'later_day' end
			when arrival is null or revision > newest then rule
			when rule = 'keep' and is_same then case
				when arrival = 'unread' then 'repeat'
				when home is distinct from job_batch then 'write' else 'resend' end
			when rule = 'skip' and job_state = 'released' and is_same
				and arrival = 'unread' then 'repeat' -- after lost commits
			when rule = 'replace' and arrival = 'dead_letter'
				and home is not distinct from job_batch then 'resend'
			else rule end as action
		from ruled p)
	select n, case
			when action not in ('write', 'replace', 'resend') then action
			when is_batch_canceled and home = batch then 'batch_canceled'
			when would_leave_budget and goes_on_hold and not job_is_held
				then 'escapes_budget'
			else action end,
		case when action in ('resend', 'repeat') then job_revision
			else greatest(revision, newest + 1, 0) end,
		case when action = 'repeat' then job_batch else home end,
		case when action = 'repeat' or home is distinct from batch
			then job_is_held else goes_on_hold end,
		job_state, is_changed, j.*,
		(action = 'skip' and may_again and not has_later_job) is true,
		case when job_state = 'released' and (recipients is not null or kind = 'filtered')
			then (select state = 'failed' or state = 'queued' and kind = 'filtered'
				from v_email_state where job_no = number) end
	from planned left join lateral (
		select job_no, job_batch, job_profile where job_state is not null
		) j (number, batch_name, profile_name) on true
	order by n;
end $$;

-- ---- acting on it ----

-- Locks the unreleased jobs of these ids and those with a failed email, after their batches and
-- @batches, which is the order of `rerun`. Unless it @may_wait, it returns the ids that another
-- transaction has locked.
create or replace function lock_ids(identities uuid[], batches text[], may_wait boolean)
returns uuid[] language plpgsql set search_path = draftmill, pg_temp as $$
declare
	wanted record;
	own_batches text[] := '{}';
	own_keys uuid[] := '{}';
	own_jobs bigint[] := '{}';
	is_last boolean := false;
begin
	loop -- until no job was stored and no round was added while it waited
		select array_agg(distinct identity) as identities, array_agg(key) as keys,
			array_agg(job_no) as jobs, array_agg(distinct name) as batches into wanted
		from unnest(identities, batches) as i (identity, own_batch), lateral (
			select null::uuid, null::bigint, own_batch
			union all
			select key, null, nullif(batch, '') from expected_job
			where key = identity or (first_key = identity and revision > 0)
			union all
			select null, job_no, batch from (
				select job_no from job_key where key = identity
				union all select job_no from job_key
				where first_key = identity and (revision > 0 or round > 0)) k,
				lateral (select batch from job where job_no = k.job_no offset 0) j
			where (select true from release r where r.job_no = k.job_no) is null
				or (select true from email e where e.job_no = k.job_no)
					and unsent_state(job_no) = 'failed'
			offset 0) held (key, job_no, name)
		where name not in (select unnest(own_batches)) and name is not null
			or key not in (select unnest(own_keys)) and key is not null
			or job_no not in (select unnest(own_jobs)) and job_no is not null;
		if wanted.identities is null or is_last then
			return coalesce(wanted.identities, '{}');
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

-- Like plan_rows(), but the plan holds until commit, and its cancellations are made. The caller
-- must pass each `write`, `replace` and `resend` to expect_jobs() in the same transaction. Unless
-- it @may_wait, a row whose job or batch is locked gets the action `later`.
drop function if exists apply_rows(input_row[], boolean, text, boolean);
create or replace function apply_rows(rows input_row[], again boolean, person text,
	may_wait boolean, past_day date default null) returns setof row_plan
language plpgsql security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
declare
	busy uuid[];
	plans row_plan[];
begin
	perform require_read_committed(), limit_idle_time();
	select lock_ids(array_agg(first_key), array_agg(batch), may_wait) into busy
		from unnest(rows);
	plans := array(select p from plan_rows(rows, again, past_day) p);
	for i in 1..cardinality(busy) loop
		plans[array_position(array(select first_key from unnest(rows)), busy[i])].action :=
			'later';
	end loop;
	perform cancel_jobs(array_agg(row(p.job_no, e.key, p.job_batch, r.kind, person, null, null,
			null, coalesce(past_day, local_day()))::cancellation))
		from unnest(plans) p join unnest(rows) with ordinality r on r.ordinality = p.n
		left join lateral (select key from expected_job where p.job_no is null
			and (key = r.first_key or (first_key = r.first_key and revision > 0))
			order by revision desc limit 1) e on true
		where p.action = 'cancel' having count(*) > 0;
	insert into rewrite_request
		select r.first_key, p.revision, p.batch
		from unnest(plans) p join unnest(rows) with ordinality r on r.ordinality = p.n
		where p.action = 'write' and (again or r.asks_again)
			and rejection_to_keep(r.first_key, p.revision) is not null
		on conflict do nothing;
	return query select * from unnest(plans);
end $$;

-- ---- privileges ----

grant execute on routine unsettled_ids, plan_rows, apply_rows
	to draftmill_worker, draftmill_operator;
