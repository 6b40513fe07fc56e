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

-- ---- for `submit` ----

-- Records that `submit --again` began to read an input for a batch @reading_ms ago.
create or replace function begin_again(name text, reading_ms bigint) returns void
language sql security definer set search_path = draftmill, pg_temp as $$
	select lock_batch(name);
	update batch set again_at = clock_timestamp() - reading_ms * interval '1 ms'
	where batch = name and again_at is null;
$$;

-- For each of these ids, the state of its job, and whether any revision gave its recipient an
-- output or is about to. An email that has failed or was canceled reached nobody.
create or replace function outputs_of(identities uuid[])
returns table (first_key uuid, state text, has_output boolean)
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select first_key, (array_agg(state order by revision desc))[1], bool_or(coalesce(
		(select e.state not in ('failed', 'canceled') from v_email_state e
			where e.job_no = k.job_no), state in ('pending', 'released')))
	from revisions_of(identities) k where state is not null group by 1
$$;

-- The jobs that other sources have for these @ids, which are about to get a job. Returns the
-- position of each id, once for each of these causes. The first two reveal accidents.
--   campaign  One of the profile's @other_versions, which had another campaign, has written it.
--             Under `once_per: batch`, that counts only in the same batch.
--   batch     Only under `once_per: batch`: another batch has a job with the same content.
--   output    It has an output from that campaign, or from any other batch of this one.
--   declined  A person rejected or withdrew the newest of those jobs.
create or replace function earlier_jobs(ids text[], shas bytea[], sources text[], batches text[],
	other_versions bytea[], is_once_per_batch boolean)
returns table (n bigint, cause text, job_batch text)
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return query with found as materialized (
		select r.n, e.*, is_once_per_batch and e.sha = r.sha as is_same,
			e.profile_sha = any(other_versions)
				and (not is_once_per_batch or e.batch = r.batch)
				as is_of_other_campaign,
			is_once_per_batch and e.source = left(r.source,
				-length(corrected_batch(r.batch))) || corrected_batch(e.batch)
				as is_of_other_batch
		from unnest(ids, shas, sources, batches)
			with ordinality as r (id, sha, source, batch, n),
		lateral (
			select k.first_key, k.sha::bytea, j.source, j.batch, j.profile_sha, j.job_no
			from job j, lateral (
				select * from job_key where job_no = j.job_no offset 0) k
			where j.id = r.id and j.round = 0 and j.baseline_no is null
			union all
			select x.first_key, x.sha, x.source, nullif(x.batch, ''), x.profile_sha,
				null
			from expected_job x where x.id = r.id offset 0) e
		where e.source <> r.source),
	related as materialized (
		select f.*,
			row_number() over (partition by f.n order by job_no desc) = 1 as is_newest
		from found f where is_of_other_campaign or is_of_other_batch or is_same),
	-- The newest job usually has an output, so that older batches need not be read.
	newest as materialized (select * from outputs_of(array(
		select distinct first_key from related where is_newest or is_of_other_campaign))),
	served as materialized (select f.n from related f
		where (first_key in (select first_key from newest where has_output)) is true),
	older as materialized (select * from outputs_of(array(select distinct first_key
		from related f where not is_newest and f.n not in (table served))))
	select f.n, 'campaign', null from related f
	where is_of_other_campaign and (first_key in (select first_key from newest)) is true
	union
	select f.n, 'batch', f.batch from related f
	where is_same and f.batch not in (select b.batch from batch b where state = 'canceled')
	union
	select f.n, 'output', null from related f where f.n in (table served)
		or first_key in (select first_key from older where has_output)
	union
	select f.n, 'declined', null from related f where is_newest and (first_key in (
		select first_key from newest where state in ('rejected', 'withdrawn'))) is true;
end $$;

-- Has a batch remember the invalid and filtered rows that are @added, whose `subject_sha` is not
-- hashed yet. It forgets those whose id is among @corrected, and those without an id that came from
-- one of these @files, or all if that is null. A corrected file often has another name, so it also
-- forgets those that are added once more. It keeps what its own transaction has added, so a large
-- input can come in chunks.
create or replace function store_invalid_rows(name text, added invalid_row[], corrected uuid[],
	files text[]) returns void
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	perform lock_batch(name);
	delete from invalid_row where xmin <> pg_current_xact_id()::xid and ctid = any(array(
		select ctid from invalid_row where batch = name and files is null
		union all
		select ctid from invalid_row where first_key is null and batch collate "C" = name
			and files <> '{}' and file = any(files)
		union all
		select r.* from unnest(corrected) as key, lateral (select ctid from invalid_row
			where first_key = key and batch collate "C" = name offset 0) r
		union all
		select place from unnest(added) a, lateral (select * from v_skipped_row
			where (batch, row_no, reason) = (name, a.row_no, a.reason)
				and state in ('invalid', 'filtered') offset 0) r
		where a.first_key is null and r.first_key is null));
	insert into invalid_row (batch, file, row_no, reason, code, column_name, first_key, id,
		subject_sha)
	select name, file, row_no, reason, code, column_name, first_key, id,
		pruned_subject(subject_sha) from unnest(added);
end $$;

-- Says which row is invalid or filtered out, and why.
create or replace function invalid_row_message(r invalid_row) returns text
language sql immutable as $$
	select format('%s, row %s: ', r.file, r.row_no) || case
		when r.reason = 'filtered' then concat_ws(' by ', 'filtered out', r.column_name)
		when r.code = 'same_id' then 'an earlier row has the same id'
		when r.code = 'no_value' then coalesce(r.column_name, 'a cell') || ' has no value'
		when r.code = 'rows_disagree'
			then 'the rows of its id disagree on ' || r.column_name
		when r.column_name is not null then r.column_name || ' is not valid'
		else replace(coalesce(r.code, r.reason), '_', ' ') end
$$;

-- The rows that batches remember. `state` must match the index invalid_row_state.
create or replace view v_skipped_row as
select case when reason = 'filtered' then reason else 'invalid' end as state,
	invalid_row_message(r) as detail, ctid as place, *
from invalid_row r;

-- ---- privileges ----

grant execute on routine unsettled_ids, plan_rows, apply_rows, begin_again, earlier_jobs,
	store_invalid_rows, revisions_of, outputs_of to draftmill_worker, draftmill_operator;
grant select on v_skipped_row to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine invalid_row_message
	to draftmill_worker, draftmill_operator, draftmill_reader;
