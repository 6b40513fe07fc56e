-- Reviews. Each escalated job opens one.
--
--   open --decide()--> pending --a worker, after the undo period--> ended, with its events
--    | ^                  |
--    | +------------------+  undo(), or a check or a tool rejects the edit
--    +--> ended without a decision: see review_blocker()
--
-- Only the functions here and in core/decisions.sql write to the review tables. Each one locks
-- the job's row before it reads the state of the review.

-- ---- the state of a review ----

-- The pending or final decision, or a row of nulls if there is none.
create or replace function current_decision(number bigint)
returns decision language plpgsql stable as $$
begin
	return (select d from decision d where job_no = number
		and n > (select coalesce(max(n), -1) from revocation where job_no = number));
end $$;

-- The audit records of a review form a hash chain. Returns the latest hash for the unfinished
-- review of job @number, which the next record must link to.
create or replace function review_chain_head(number bigint) returns bytea
language plpgsql stable as $$
begin
	return coalesce((current_decision(number)).hash,
		(select hash from revocation where job_no = number order by n desc limit 1),
		(select head from outcome where job_no = number));
end $$;

-- One row for each job. `blocker` says why the job can no longer be released, and is null if
-- nothing prevents a release.
create or replace view v_review_blocker as
select job_no, batch, language, not_after, round, parent_no, case
	when baseline_no is not null then 'evaluation'
	when is_erased(salt) or (select true from erasure_request r where r.job_no = j.job_no)
		then 'erased'
	when (select state from batch b where b.batch = j.batch) = 'canceled'
		or (select true from cancellation c where c.job_no = j.job_no limit 1)
		then 'canceled'
	-- Without the inner `offset 0`, the planner may scan job_key, hoping for an early match.
	when exists (select from (select * from job_key where job_no = j.job_no offset 0) own,
		newer_revisions(own.first_key, own.revision) offset 0) then 'superseded'
	when not_after <= clock_timestamp() then 'expired' end as blocker, profile
from job j;

create or replace function review_blocker(number bigint) returns text language plpgsql as $$
begin
	return (select blocker from v_review_blocker where job_no = number);
end $$;

-- Returns the reviewer who sent job @parent_no back for changes, or null.
create or replace function requester_of(parent_no bigint) returns text language plpgsql stable as $$
begin
	return (select reviewer from current_decision(parent_no) where verdict = 'revise');
end $$;

create or replace function closed_message(reason text) returns text language sql immutable as $$
	select 'The review is closed: ' || case reason
		when 'erased' then 'the person''s data were erased.'
		when 'canceled' then 'the job was canceled.'
		when 'expired' then 'its not_after has passed.'
		else 'a newer revision exists.' end
$$;

-- Returns when a worker should next check whether an open review is obsolete. These checks catch a
-- race, in which a newer revision commits just as the review opens or while its job is locked, and
-- so fails to close it. A review is checked at the ages of 1 minute, 16 minutes, 4 hours and 28
-- hours, and then whenever its age has doubled.
create or replace function next_check_at(opened_at timestamptz)
returns timestamptz language sql stable as $$
	select now() + case
		when now() - opened_at < '1 minute' then '1 minute'
		when now() - opened_at < '1 day' then least(15 * (now() - opened_at), '1 day')
		else now() - opened_at end
$$;

-- Recomputes a job's open_review row from the audit trail.
create or replace function refresh_review(number bigint) returns void language plpgsql as $$
declare
	ended outcome;
	pending_until timestamptz;
	is_closing boolean;
begin
	select * into ended from outcome where job_no = number and outcome = 'escalated';
	if not found or review_blocker(number) = 'evaluation'
		or exists (select from outbox where job_no = number and kind = 'closed')
	then
		delete from open_review where job_no = number;
		return;
	end if;
	pending_until := (current_decision(number)).due_at;
	is_closing := exists (select from review_end where job_no = number)
		or review_blocker(number) is not null;
	insert into open_review
	select number,
		case when is_closing then 'closing' when pending_until is null then 'open'
			else 'pending' end,
		case when is_closing then now()
			else least(not_after, coalesce(pending_until, next_check_at(ended.at))) end,
		batch, coalesce(language, 'en'), not_after, ended.draft_no,
		case when round > 0 then requester_of(parent_no) end, ended.at, profile,
		ended.stop_reason
	from job where job_no = number
	on conflict (job_no) do update set state = excluded.state, wake_at = excluded.wake_at;
end $$;

-- Opens a review for each escalated job that a statement has inserted into `outcome`. This is a
-- faster, bulk form of refresh_review(), and must produce the same open_review rows.
create or replace function open_reviews() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp
set enable_nestloop = off as $$
declare
	numbers constant bigint[] := array(select job_no from ended where outcome = 'escalated');
begin
	if numbers = '{}' then
		return null;
	end if;
	insert into open_review
	select job_no, case when blocker is null then 'open' else 'closing' end,
		-- After an outage, `at` is long before the commit that opens the review.
		case when blocker is null then least(not_after, next_check_at(now()))
			else now() end,
		batch, coalesce(language, 'en'), not_after, draft_no,
		case when round > 0 then requester_of(parent_no) end, at, profile, ended.stop_reason
	from (select * from v_review_blocker where job_no = any(numbers) offset 0) j join ended
		using (job_no)
	where blocker is distinct from 'evaluation'
	on conflict do nothing;
	return null;
end $$;

create or replace function on_review_changed() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	perform refresh_review(new.job_no);
	return null;
end $$;

-- Revokes the pending decision @d. The caller must hold the job's lock.
create or replace function add_revocation(d decision, reason text, detail text,
	findings text default null)
returns void language plpgsql as $$
declare
	at constant timestamptz(3) := clock_timestamp();
	seal constant bytea := (select hash_of('seal', salt, hash_field(findings)) from job
		where job_no = d.job_no and findings is not null);
begin
	insert into revocation values (d.job_no, d.n, reason, detail, at,
		hash_of('revocation', variadic array[d.hash, hash_field(d.job_no), hash_field(d.n),
				hash_field(reason), hash_field(detail), hash_field(at)]
			|| case when seal is not null
				then array[hash_field(text 'seal'), seal] end),
		findings, seal);
end $$;

-- Ends a review with decision @n, or without one if @n is null. The caller must hold the job's
-- lock.
create or replace function add_review_end(number bigint, reason text, n int)
returns void language plpgsql as $$
declare
	at constant timestamptz(3) := clock_timestamp();
begin
	insert into review_end values (number, reason, n, at,
		hash_of('review_end', review_chain_head(number),
		hash_field(number), hash_field(reason), hash_field(n), hash_field(at)));
end $$;

-- Ends a review without a decision; a worker then creates the `closed` event. Returns false if the
-- job was not escalated, the review has already ended, or a decision is pending.
create or replace function close_review(number bigint, reason text) returns boolean
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	perform lock_job(number);
	if not exists (select from outcome where job_no = number and outcome = 'escalated')
		or exists (select from review_end where job_no = number)
		or (current_decision(number)).n is not null then
		return false;
	end if;
	perform add_review_end(number, reason, null);
	return true;
end $$;

-- Ends a review if its job can no longer be released, and revokes any pending decision. The caller
-- must hold the job's lock.
create or replace function end_blocked_review(number bigint) returns void language plpgsql as $$
declare
	pending constant decision := current_decision(number);
	blocker constant text := review_blocker(number);
begin
	if blocker is null or exists (select from review_end where job_no = number) then
		return;
	elsif pending.n is not null then
		perform add_revocation(pending, blocker, closed_message(blocker));
	end if;
	perform add_review_end(number, blocker, null);
end $$;

-- Revokes a pending approval if a doubt has come since. The caller must hold the job's lock.
create or replace function revoke_for_new_doubt(number bigint) returns void language plpgsql as $$
declare
	pending constant decision := current_decision(number);
begin
	if pending.verdict in ('approve', 'edit')
		and not exists (select from review_end where job_no = number)
	then
		perform add_revocation(pending, reason, new_doubt_message(reason))
		from show_doubts(number) as reason where reason is not null;
	end if;
end $$;

-- One row for each job whose generator model asked for human review. `referral` is the reason that
-- the model gave. If a reviewer sends the job back for changes, the new round shows that reason
-- too. Always filter this view by job_no, because it does several lookups for each job.
create or replace view v_referral as
select j.job_no, r.referral from job j, lateral (
	with recursive rounds as (select j.job_no, j.parent_no, j.failed_spot_check
		union all
		select p.* from rounds, lateral (select job_no, parent_no, failed_spot_check
			from job where job_no = rounds.parent_no offset 0) p
		where not rounds.failed_spot_check)
	select referral::text from rounds, lateral (select referral from step
		where job_no = rounds.job_no and referral is not null offset 0) s
	order by rounds.job_no desc limit 1) r;

-- One row for each escalated job that ended on a rejected response. Always filter it by job_no.
create or replace view v_rejected_response as
select o.job_no, s.role, s.rejected, s.rejected_reason::text
from outcome o, lateral (
	select role, rejected, rejected_reason from step
	where job_no = o.job_no order by step_no desc limit 1) s
where o.outcome = 'escalated' and s.rejected is not null;

-- One row for each decision id. state: pending, final, undone or refused.
create or replace view v_decision as
select d.decision_id, d.job_no,
	case when r.reason = 'undone' then 'undone' when r.reason is not null then 'refused'
		when e.n is not null then 'final' else 'pending' end as state,
	nullif(r.reason, 'undone') as reason, r.detail,
	d.n, d.verdict, d.reviewer, d.login, d.at, d.due_at
from decision d left join revocation r using (job_no, n) left join review_end e using (job_no, n)
union all
select decision_id, job_no, 'refused', reason, detail, null, null, null, login, at, null
from refusal;

-- One row for each open review. The subqueries run only for the columns that a query selects.
-- `edit_findings` are those of the last edit that the profile's tools have rejected.
create or replace view v_review as
select c.job_no, (select j.id from job j where j.job_no = c.job_no) as id,
	c.batch, c.language, c.not_after, c.changes_requested_by, c.opened_at, c.draft_no,
	c.stop_reason,
	(select d.body::text from draft d
		where (d.job_no, d.draft_no) = (c.job_no, c.draft_no)) as text,
	(select split_fields(d.body, d.fields) from draft d
		where (d.job_no, d.draft_no) = (c.job_no, c.draft_no)) as fields,
	encode(sha256(convert_to(coalesce((select d.body::text from draft d
		where (d.job_no, d.draft_no) = (c.job_no, c.draft_no)), ''), 'UTF8')), 'hex')
		as draft_sha256,
	c.profile, (select referral from v_referral r where r.job_no = c.job_no) as referral,
	(select findings::json from revocation r where r.job_no = c.job_no and seal is not null
		order by n desc limit 1) as edit_findings
from open_review c
where c.state = 'open' and (c.not_after is null or c.not_after > now())
	and (c.batch is null or c.batch not in (select batch from batch where state = 'canceled'));

-- ---- for workers ----

-- Returns the job numbers of the reviews that need a worker now: first those with a decision to
-- finalize, then those to close, and then open ones to recheck. @max_rows limits each of these
-- groups separately, and null means no limit.
create or replace function due_reviews(max_rows int) returns setof bigint
language plpgsql stable set enable_bitmapscan = off as $$
begin
	return query
	(select job_no from draftmill.open_review where state = 'pending' and wake_at <= now()
		order by wake_at limit max_rows)
	union all
	(select job_no from draftmill.open_review where state = 'closing' and wake_at <= now()
		order by wake_at limit max_rows)
	union all
	(select job_no from draftmill.open_review where state = 'open' and wake_at <= now()
		order by wake_at limit max_rows)
	union all
	-- Add the reviews of canceled batches, so that they are closed right away. Do not simplify
	-- the subtraction to `wake_at > now()`, or the planner may use the index on wake_at instead
	-- of the one on batch.
	(select job_no from draftmill.open_review
		where batch = any(array(
				select batch from draftmill.batch where sweep_at is not null))
			and state <> 'closing' and wake_at - now() > '0'
		limit max_rows);
end $$;

-- Locks and returns up to @max_rows reviews for a worker to check, and ends those whose job can no
-- longer be released. `is_due` is true if a review is ready to be finalized. The caller must then
-- finalize it and create its Kafka events in the same transaction, or else start the tools on its
-- edit. @busy has the jobs whose tools the caller is already running.
create or replace function claim_reviews(max_rows int, busy bigint[] default '{}')
returns table (number bigint, is_due boolean)
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	-- Fetch all due reviews, because any number of them may be locked and skipped.
	for number in select * from due_reviews(null) loop
		continue when number = any(busy);
		-- Wait until the job's earlier events are published, so that `closed` comes last.
		continue when exists (select from queue where job_no = number);
		perform from job where job_no = number for update skip locked;
		continue when not found and exists (select from job where job_no = number);
		perform end_blocked_review(number);
		perform revoke_for_new_doubt(number);
		continue when exists (select from held_back_by_rerun(array[number]))
			and (current_decision(number)).verdict in ('approve', 'edit');
		perform refresh_review(number);
		is_due := exists (select from open_review where job_no = number
			and wake_at <= now());
		return next;
		max_rows := max_rows - 1;
		exit when max_rows = 0;
	end loop;
end $$;

-- Postpones a review that the worker could not finalize, so that it does not block the others.
create or replace function postpone_review(number bigint) returns void
language sql security definer set search_path = draftmill, pg_temp as $$
	update open_review set wake_at = now() + '1 minute',
		state = case when review_blocker(number) is null then state else 'closing' end
	where job_no = (select job_no from job where job_no = number for update skip locked)
$$;

-- ---- privileges ----

grant execute on routine due_reviews, claim_reviews, postpone_review to draftmill_worker;
grant execute on routine closed_message
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_review_blocker to draftmill_reader;
grant select on v_review
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_referral, v_rejected_response
	to draftmill_worker, draftmill_operator, draftmill_reader;
