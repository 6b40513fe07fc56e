-- Reviews and reviewers' decisions. Each escalated job opens a review.
--
--   open --decide()--> pending --a worker, after the undo period--> ended, with its events
--    | ^                  |
--    | +------------------+  undo(), or the worker finds a failed check
--    +--> ended without a decision: see review_blocker()
--
-- Only the functions in this file write to the review tables. Each one locks the job's row before
-- it reads the state of the review.

-- ---- the state of a review ----

-- The pending or final decision, or a row of nulls if there is none.
create or replace function current_decision(number bigint)
returns decision language plpgsql stable as $$
begin
	return (select d from decision d where job_no = number
		and n > (select coalesce(max(n), -1) from revocation where job_no = number));
end $$;

-- The newest hash of a review that has not ended.
create or replace function review_chain_head(number bigint) returns bytea
language plpgsql stable as $$
begin
	return coalesce((current_decision(number)).hash,
		(select hash from revocation where job_no = number order by n desc limit 1),
		(select head from outcome where job_no = number));
end $$;

-- One row for each job. If `blocker` is not null, the job's review can no longer release an output.
create or replace view v_review_blocker as
select job_no, batch, language, not_after, round, parent_no, case
	when baseline_no is not null then 'evaluation'
	when salt is null or (select true from erasure_request r where r.job_no = j.job_no)
		then 'erased'
	when (select state from batch b where b.batch = j.batch) = 'canceled' then 'canceled'
	when revision < (select max(k.revision) from job_key k where k.revision > 0
		and k.first_key = (select first_key from job_key where job_no = j.job_no))
		then 'superseded'
	when not_after <= clock_timestamp() then 'expired' end as blocker, profile
from job j;

create or replace function review_blocker(number bigint) returns text language plpgsql as $$
begin
	return (select blocker from v_review_blocker where job_no = number);
end $$;

-- The reviewer who requested a round, given its job's parent_no; null if there is none.
create or replace function requester_of(parent_no bigint) returns text language plpgsql stable as $$
begin
	return (select reviewer from current_decision(parent_no) where verdict = 'revise');
end $$;

create or replace function closed_message(reason text) returns text language sql immutable as $$
	select 'The review is closed: ' || case reason
		when 'erased' then 'the person''s data were erased.'
		when 'canceled' then 'its batch was canceled.'
		when 'expired' then 'its not_after has passed.'
		else 'a newer revision exists.' end
$$;

create or replace function lock_job(number bigint) returns void language plpgsql as $$
begin
	perform require_read_committed(), limit_idle_time();
	perform from job where job_no = number for update;
end $$;

-- A worker rechecks an open review whenever its age has doubled. This catches a newer revision that
-- was committed while the open_review row was being computed.
create or replace function next_check_at(opened_at timestamptz)
returns timestamptz language sql stable as
$$ select now() + greatest(now() - opened_at, '1 minute') $$;

-- Recomputes a job's open_review row from the audit trail.
create or replace function refresh_review(number bigint) returns void language plpgsql as $$
declare
	pending_until constant timestamptz := (current_decision(number)).due_at;
	is_closing constant boolean :=
		exists (select from review_end where job_no = number)
			or review_blocker(number) is not null;
	ended outcome;
begin
	select * into ended from outcome where job_no = number and outcome = 'escalated';
	if not found or review_blocker(number) = 'evaluation'
		or exists (select from outbox where job_no = number and kind = 'closed')
	then
		delete from open_review where job_no = number;
		return;
	end if;
	insert into open_review
	select number,
		case when is_closing then 'closing' when pending_until is null then 'open'
			else 'pending' end,
		case when is_closing then now()
			else least(not_after, coalesce(pending_until, next_check_at(ended.at))) end,
		batch, coalesce(language, 'en'), not_after, ended.draft_no,
		case when round > 0 then requester_of(parent_no) end, ended.at, profile
	from job where job_no = number
	on conflict (job_no) do update set state = excluded.state, wake_at = excluded.wake_at;
end $$;

-- Opens all reviews of one statement in bulk. The rows are the same as those of refresh_review(),
-- but a new review cannot have a decision or an end, so those lookups are skipped.
create or replace function open_reviews() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	numbers constant bigint[] := array(select job_no from ended where outcome = 'escalated');
begin
	if numbers = '{}' then
		return null;
	end if;
	insert into open_review
	select job_no, case when blocker is null then 'open' else 'closing' end,
		case when blocker is null then least(not_after, next_check_at(at)) else now() end,
		batch, coalesce(language, 'en'), not_after, draft_no,
		case when round > 0 then requester_of(parent_no) end, at, profile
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

-- Intake must not wait for a reviewer, so this skips a review whose job is locked.
create or replace function on_new_revision() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	older constant bigint[] := array(select job_no from job_key where revision < new.revision
		and (key = new.first_key
			or (first_key = new.first_key and (revision > 0 or round > 0))));
begin
	perform refresh_review(job_no) from (select job_no from job
		where job_no = any(array(select job_no from open_review where job_no = any(older)))
		for update skip locked) free;
	return null;
end $$;

-- The caller of the next two functions must hold the job's lock.
create or replace function add_revocation(d decision, reason text, detail text) returns void
language plpgsql as $$
declare
	at constant timestamptz(3) := clock_timestamp();
begin
	insert into revocation values (d.job_no, d.n, reason, detail, at,
		hash_of('revocation', d.hash, hash_field(d.job_no), hash_field(d.n),
			hash_field(reason), hash_field(detail), hash_field(at)));
end $$;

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

-- Ends a review that has a blocker, and revokes its pending decision. The caller must hold the
-- job's lock.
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

-- ---- views ----

-- One row for each open review. The subqueries run only for the columns that a query selects.
create or replace view v_review as
select c.job_no, (select j.id from job j where j.job_no = c.job_no) as id,
	c.batch, c.language, c.not_after, c.changes_requested_by, c.opened_at, c.draft_no,
	(select o.stop_reason from outcome o where o.job_no = c.job_no) as stop_reason,
	(select d.body::text from draft d
		where (d.job_no, d.draft_no) = (c.job_no, c.draft_no)) as text,
	(select split_fields(d.body, d.fields) from draft d
		where (d.job_no, d.draft_no) = (c.job_no, c.draft_no)) as fields,
	encode(sha256(convert_to(coalesce((select d.body::text from draft d
		where (d.job_no, d.draft_no) = (c.job_no, c.draft_no)), ''), 'UTF8')), 'hex')
		as draft_sha256,
	c.profile
from open_review c
where c.state = 'open' and (c.not_after is null or c.not_after > now())
	and (c.batch is null or c.batch not in (select batch from batch where state = 'canceled'));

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

-- ---- deciding ----

create or replace function decision_by_id(id uuid) returns v_decision
language plpgsql set enable_nestloop = on as $$
begin
	return (select v from v_decision v where decision_id = id order by at limit 1);
end $$;

-- Builds a refusal that is returned without being stored.
create or replace function refusal_result(id uuid, number bigint, reason text, detail text)
returns v_decision language plpgsql as $$
declare
	answer v_decision;
begin
	select id, number, 'refused', reason, detail
	into answer.decision_id, answer.job_no, answer.state, answer.reason, answer.detail;
	return answer;
end $$;

-- Joins the fields of an edit as the loop joins those of a draft. @names are the profile's fields.
-- `body` is null unless the edit has exactly those (or @whole, if there are none), none blank.
create or replace function join_edit(names text[], whole text, parts jsonb, out body text,
	out offsets text)
language plpgsql immutable as $$
declare
	gap constant text := E'\n\n';
	name text;
begin
	if names = '{}' then
		body := case when parts is null and not is_blank(whole) then whole end;
		return;
	elsif whole is not null or jsonb_typeof(parts) is distinct from 'object' then
		return;
	elsif parts - names <> '{}' or not parts ?& names or exists (select from jsonb_each(parts)
		where jsonb_typeof(value) <> 'string' or is_blank(parts ->> key)) then
		return;
	end if;
	foreach name in array names loop
		body := coalesce(body || gap, '');
		offsets := concat_ws(',', offsets,
			format('"%s":[%s,%s]', name,
				octet_length(body), octet_length(parts ->> name)));
		body := body || (parts ->> name);
	end loop;
	offsets := '{' || offsets || '}';
end $$;

-- The checks of a job that forbid overrides. The draft's results add the default names of the job's
-- own checks.
create or replace function checks_without_override(number bigint) returns setof text
language sql stable as $$
	select c ->> 'name'
	from job j join profile p using (profile_sha) join outcome o using (job_no)
	left join draft d using (job_no, draft_no),
	unnest(array[p.body::json -> 'checks', message_of(j.payload) -> 'checks',
		d.checks::json]) as list,
	json_array_elements(case when json_typeof(list) = 'array' then list end) c
	where job_no = number and c ->> 'overridable' = 'false'
$$;

-- Returns {reason, message} if @d must be refused, or null if it is valid.
create or replace function validate_decision(d decision, has_edit boolean, field_names text[])
returns text[] language plpgsql as $$
declare
	first constant decision := current_decision(d.job_no);
	closed constant text :=
		coalesce((select reason from review_end where job_no = d.job_no),
			review_blocker(d.job_no));
	ended outcome;
	reviewed draft;
	failed text;
	forbidden text;
begin
	select * into ended from outcome where job_no = d.job_no;
	select * into reviewed from draft where job_no = d.job_no and draft_no = ended.draft_no;
	select string_agg(c ->> 'name', ', ') into failed
	from json_array_elements(reviewed.checks::json) c
	where c ->> 'hard' = 'true' and c ->> 'status' = 'failed'
		and not coalesce(d.override, '[]')::jsonb ? (c ->> 'name');
	if d.override is not null then
		select string_agg(distinct name, ', ') into forbidden
		from checks_without_override(d.job_no) as name where d.override::jsonb ? name;
	end if;
	return case
	when coalesce(d.verdict, '') not in ('approve', 'edit', 'reject', 'revise') then
		array['no_verdict', 'The verdict must be approve, edit, reject or revise.']
	when not is_name(d.reviewer) then
		array['invalid', 'The reviewer must be a name of 1 to 200 characters on one line.']
	when ended.outcome is distinct from 'escalated' or closed = 'evaluation' then
		array['no_review', 'This job_no is not the number of an escalated job.']
	when first.n is not null then
		array['already_decided',
			format('%s decided first: %s.', first.reviewer, first.verdict)]
	when closed is not null then array[closed, closed_message(closed)]
	when d.draft_sha is distinct from sha256(hash_field(coalesce(reviewed.body::text, ''))) then
		array['text_mismatch',
			'`draft_sha256` does not match the draft. Load the review again.']
	when d.verdict <> 'edit' and has_edit then
		array['text_mismatch', 'Only the verdict edit brings a text.']
	when d.verdict = 'edit' and d.body is null and field_names = '{}' then
		array['no_text', 'An edit needs `text`, not blank, and no `fields`.']
	when d.verdict = 'edit' and d.body is null then
		array['no_text',
			format('An edit needs `fields` with %s, none blank, and no `text`.',
			array_to_string(field_names, ', '))]
	when d.verdict = 'approve' and reviewed.body is null then
		array['no_text',
			'The review has no text to approve. Write one with the verdict edit.']
	when octet_length(d.body) > 2000000 or length(d.note) > 10000 then
		array['invalid', 'A text may have 2,000,000 bytes, and a note 10,000 characters.']
	when d.override !~ '^\[("[a-z0-9_-]{1,40}",?)+\]$' or length(d.override) > 10000 then
		array['invalid', '`override` must be a list of names of checks.']
	when forbidden is not null then array['override_forbidden',
		format('These checks cannot be overridden: %s. The text must pass them.',
			forbidden)]
	when d.verdict = 'approve' and failed is not null then array['failed_check',
		failed_checks_message(failed)]
	when d.verdict = 'revise' and is_blank(d.note) then
		array['no_note', 'The verdict revise needs a note that says what to change.']
	when d.verdict = 'revise' and (select count(*) from review_end where reason = 'revise'
		and job_no = any(array(select rounds_of(array[d.job_no])))) >= 2 then
		array['max_rounds', 'This text went back twice. Approve, edit or reject it.']
	-- The new round is a job, and a job is limited to 1 MiB.
	when d.verdict = 'revise' and octet_length(json_build_array(reviewed.body, d.note)::text)
		+ (select octet_length(payload) from job where job_no = d.job_no) > 1040000 then
		array['invalid',
			'This review is too large to send back. Approve, edit or reject it.']
	end;
end $$;

create or replace function failed_checks_message(checks text) returns text
language sql immutable as $$
	select 'These hard checks fail: ' || checks
		|| '. Fix the text, or name them in `override` if they allow it.'
$$;

-- Records a decision from the web UI, Kafka or SQL. A refusal is returned, not raised.
-- @draft_sha256 is v_review.draft_sha256. The call is idempotent: repeating a @decision_id returns
-- the current state of that decision.
create or replace function decide(job_no bigint, verdict text, draft_sha256 text,
	reviewer text default null, note text default null,
	text text default null, fields jsonb default null,
	override text[] default null, decision_id uuid default null) returns v_decision
language plpgsql security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
declare
	d decision;
	earlier decision;
	job_salt bytea;
	rules json;
	field_names text[];
	fault text[];
begin
	d.job_no := job_no;
	d.decision_id := coalesce(decision_id, gen_random_uuid());
	d.verdict := verdict;
	d.reviewer := coalesce(reviewer, session_user);
	d.login := session_user;
	d.draft_sha := case when draft_sha256 ~* '^[0-9a-f]{64}$'
		then decode(draft_sha256, 'hex') end;
	d.note := nullif(note, '');
	d.override := to_json(nullif(override, '{}'));

	perform lock_job(d.job_no);
	-- No index keeps ids unique across jobs, so calls with the same id are serialized.
	-- Generated ids skip the lock, because bulk decisions would exhaust the lock table.
	if decide.decision_id is not null then
		perform pg_advisory_xact_lock(uuid_hash_extended(d.decision_id, 0));
	end if;
	select salt, (select body::json from profile p where p.profile_sha = j.profile_sha)
	into job_salt, rules from job j where job_no = d.job_no;
	field_names := array(select json_array_elements_text(rules -> 'fields'));
	select body, offsets into d.body, d.fields from join_edit(field_names, decide.text, fields);
	d.seal := hash_of('seal', job_salt, d.draft_sha, hash_field(d.body), hash_field(d.note));

	select * into earlier from decision where decision_id = d.decision_id;
	if found and ((earlier.job_no, earlier.verdict, earlier.reviewer, earlier.override)
			is distinct from (d.job_no, d.verdict, d.reviewer, d.override)
		or (earlier.seal <> d.seal and job_salt is not null)) then
		return refusal_result(d.decision_id, d.job_no, 'id_in_use',
			'Another decision has this decision_id. Choose a new one.');
	elsif found or exists (select from refusal where decision_id = d.decision_id) then
		return decision_by_id(d.decision_id);
	end if;

	fault := validate_decision(d, num_nonnulls(decide.text, fields) > 0, field_names);
	if fault is not null then
		insert into refusal values (d.decision_id, d.job_no, fault[1], fault[2])
			on conflict do nothing;
		perform refresh_review(d.job_no); -- a blocked review may still be listed as open
		return decision_by_id(d.decision_id);
	end if;

	d.n := (select count(*) from decision where job_no = d.job_no);
	d.at := clock_timestamp();
	d.due_at := d.at + make_interval(
		secs => coalesce((select seconds from undo_window),
			(rules ->> 'undo_seconds')::int, 30));
	d.hash := decision_hash(d, review_chain_head(d.job_no));
	insert into decision values (d.*);
	return decision_by_id(d.decision_id);
end $$;

-- Undoes a pending decision of the same login and reviewer, and reopens the review. The returned
-- state is `undone`, or `refused` if nothing was changed.
create or replace function undo(decision_id uuid, reviewer text default null) returns v_decision
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	d v_decision := decision_by_id(decision_id);
begin
	perform lock_job(d.job_no);
	d := decision_by_id(decision_id);
	if d.n is null then
		return refusal_result(decision_id, null, 'no_decision',
			'No decision has this decision_id.');
	elsif (d.login, d.reviewer) <> (session_user::text, coalesce(reviewer, session_user)) then
		return refusal_result(decision_id, d.job_no, 'not_owner',
			format('Only %s can undo this decision, with the login %s.',
				d.reviewer, d.login));
	elsif d.state in ('undone', 'refused') then
		return d;
	elsif d.state = 'final' or d.due_at <= clock_timestamp() then
		return refusal_result(decision_id, d.job_no, 'undo_expired',
			'The time to undo it has passed.');
	end if;
	perform add_revocation(current_decision(d.job_no), 'undone', 'The reviewer took it back.');
	return decision_by_id(decision_id);
end $$;

-- ---- for workers ----

-- Applies a decision message from Kafka. @m conforms to config/schema/decision.schema.json.
create or replace function decide_message(m jsonb) returns v_decision language plpgsql as $$
declare
	id constant uuid := m ->> 'decision_id';
begin
	if m ->> 'verdict' = 'undo' then
		return draftmill.undo(id, m ->> 'reviewer');
	end if;
	return draftmill.decide((m ->> 'job_no')::bigint, m ->> 'verdict', m ->> 'draft_sha256',
		m ->> 'reviewer', m ->> 'note', m ->> 'text', m -> 'fields',
		array(select jsonb_array_elements_text(m -> 'override')), id);
end $$;

-- The reviews that are due, decided ones first, with up to @max_rows of each kind.
-- Null means all.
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
	-- Those of canceled batches.
	-- This form of `wake_at > now()` makes the planner use the index on batch.
	(select job_no from draftmill.open_review
		where batch = any(array(
				select batch from draftmill.batch where sweep_at is not null))
			and state <> 'closing' and wake_at - now() > '0'
		limit max_rows);
end $$;

-- Locks up to @max_rows due reviews, and ends those that are blocked. If is_due is true, the caller
-- must finalize the review and create its events in this transaction.
create or replace function claim_reviews(max_rows int) returns table (number bigint, is_due boolean)
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	-- There is no limit, because a person may have locked any number of the first ones.
	for number in select * from due_reviews(null) loop
		-- `closed` must not overtake `opened`.
		continue when exists (select from queue where job_no = number);
		perform from job where job_no = number for update skip locked;
		continue when not found and exists (select from job where job_no = number);
		perform end_blocked_review(number);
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

-- Makes a decision final. The caller has run the checks, and adds the output and the events in this
-- transaction.
create or replace function settle_decision(number bigint, decision_n int) returns void
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	d decision;
begin
	perform lock_job(number);
	d := current_decision(number);
	if d.n is distinct from decision_n or d.due_at > clock_timestamp()
		or review_blocker(number) is not null then
		raise exception 'decision % of job % is not due', decision_n, number
			using errcode = 'serialization_failure';
	end if;
	perform add_review_end(number, d.verdict, d.n);
	if d.verdict in ('approve', 'edit') then
		perform release_or_hold(number);
	end if;
end $$;

-- Revokes a pending decision. @reason is `failed_check`, with the names of the checks in @detail;
-- `invalid`, with a message; or `unchecked`.
create or replace function refuse_decision(number bigint, decision_n int, reason text, detail text)
returns v_decision language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	d decision;
begin
	perform lock_job(number);
	d := current_decision(number);
	if d.n = decision_n and not exists (select from review_end where job_no = number) then
		perform add_revocation(d, reason, case reason
			when 'failed_check' then failed_checks_message(detail)
			when 'invalid' then detail
			else 'The worker could not check or render the text. Its log says why.'
			end);
	end if;
	return decision_by_id(d.decision_id);
end $$;

-- ---- privileges ----

grant execute on routine decide_message, due_reviews, claim_reviews, postpone_review,
	settle_decision, refuse_decision to draftmill_worker;
grant execute on routine closed_message
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant execute on routine decide, undo to draftmill_worker, draftmill_operator, draftmill_reviewer;
grant select on v_review_blocker to draftmill_reader;
grant select on v_review, v_decision
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
