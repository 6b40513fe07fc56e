-- Records and applies reviewers' decisions. See core/reviews.sql for review states and locking.
--
-- decide() validates a decision and stores it as pending. During the undo period, undo() can revoke
-- it. A worker then runs the checks and tools on an edit, and calls settle_decision() or
-- refuse_decision(). An invalid decision raises no SQL error: the reason is stored in `refusal` and
-- returned to the caller.

create or replace function decision_by_id(id uuid) returns v_decision
language plpgsql as $$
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

-- Converts a reviewer's edit to the format of a draft: one `body`, with each field's
-- byte `offsets`.
--   @names  The profile's field names, such as subject and body.
--   @whole  The edited text, if the profile has no fields.
--   @parts  The edited fields as a JSON object, if the profile has fields.
-- The returned `body` is null if a field is missing, extra or blank.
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

-- The same for a profile with `output_schema`. The edit is either @whole, which holds JSON, or
-- @value. A worker arranges and validates it. The returned `body` is null unless there is one JSON.
create or replace function typed_edit(whole text, value jsonb, out body text, out offsets text)
language plpgsql immutable as $$
begin
	if num_nonnulls(whole::jsonb, value) = 1 then
		body := coalesce(whole, value::text);
		offsets := '{}';
	end if;
exception when data_exception or statement_too_complex then
	return;
end $$;

-- Returns the names of the checks that a reviewer may not override for job @number. These checks
-- can be defined in the profile or in the job's Kafka message.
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

-- Lists the hard checks that a draft fails, except those that the reviewer overrides in @override.
-- Returns their names separated by commas, or null if there are none.
create or replace function failed_hard_checks(reviewed draft, override text) returns text
language sql stable as $$
	select string_agg(c ->> 'name', ', ') from json_array_elements(reviewed.checks::json) c
	where c ->> 'hard' = 'true' and c ->> 'status' = 'failed'
		and not coalesce(override, '[]')::jsonb ? (c ->> 'name')
$$;

create or replace function failed_checks_message(checks text) returns text
language sql immutable as $$
	select 'These hard checks fail: ' || checks
		|| '. Fix the draft, or name them in `override` if they allow it.'
$$;

-- Checks that @d is the first decision on an open review, and is about the draft under review.
-- Returns {reason, message} if the decision must be refused, and otherwise null.
create or replace function validate_review(d decision, reviewed draft) returns text[]
language plpgsql as $$
declare
	first constant decision := current_decision(d.job_no);
	closed constant text := coalesce((select reason from review_end where job_no = d.job_no),
		review_blocker(d.job_no));
begin
	return case
	when coalesce(d.verdict, '') not in ('approve', 'edit', 'reject', 'revise') then
		array['no_verdict', 'The verdict must be approve, edit, reject or revise.']
	when not is_name(d.reviewer) then
		array['invalid', 'The reviewer must be a name of 1 to 200 characters on one line.']
	when (select outcome from outcome where job_no = d.job_no) is distinct from 'escalated'
		or closed = 'evaluation' then
		array['no_review', 'This job_no is not the number of an escalated job.']
	when first.n is not null then
		array['already_decided',
			format('%s decided first: %s.', first.reviewer, first.verdict)]
	when closed is not null then array[closed, closed_message(closed)]
	when d.draft_sha is distinct from sha256(hash_field(coalesce(reviewed.body::text, ''))) then
		array['text_mismatch',
			'`draft_sha256` does not match the draft. Load the review again.']
	end;
end $$;

-- Checks that decision @d has what its verdict needs, such as a text for `edit` or a note for
-- `revise`. Returns {reason, message} if the decision must be refused, and otherwise null.
-- @field_names is null if the job is typed.
create or replace function validate_verdict(d decision, reviewed draft, has_edit boolean,
	field_names text[])
returns text[] language plpgsql as $$
declare
	failed constant text := failed_hard_checks(reviewed, d.override);
	forbidden text;
begin
	if d.override is not null then
		select string_agg(distinct name, ', ') into forbidden
		from checks_without_override(d.job_no) as name where d.override::jsonb ? name;
	end if;
	return case
	when d.verdict <> 'edit' and has_edit then
		array['text_mismatch', 'Only the verdict edit brings a text.']
	when d.verdict = 'edit' and d.body is null and field_names is null then
		array['no_text',
			'An edit needs either `fields` with the value, or `text` with its JSON.']
	when d.verdict = 'edit' and d.body is null and field_names = '{}' then
		array['no_text', 'An edit needs `text`, not blank, and no `fields`.']
	when d.verdict = 'edit' and d.body is null then
		array['no_text',
			format('An edit needs `fields` with a value for %s, and no `text`.',
			array_to_string(field_names, ', '))]
	when d.verdict = 'approve' and reviewed.body is null then
		array['no_text',
			'The review has no draft to approve. Write one with the verdict edit.']
	when octet_length(d.body) > 2000000 or length(d.note) > 10000 then
		array['invalid', 'A text may have 2,000,000 bytes, and a note 10,000 characters.']
	when d.override !~ '^\[("([a-z0-9_-]{1,40}|confirmed:figures|except:tools)",?)+\]$'
		or length(d.override) > 10000 then
		array['invalid', '`override` must be a list of names of checks.']
	when forbidden is not null then array['override_forbidden',
		format('These checks cannot be overridden: %s. The draft must pass them.',
			forbidden)]
	when d.verdict = 'approve' and failed is not null then array['failed_check',
		failed_checks_message(failed)]
	when d.verdict = 'revise' and is_blank(d.note) then
		array['no_note', 'The verdict revise needs a note that says what to change.']
	when d.verdict = 'revise' and (select count(*) from review_end where reason = 'revise'
		and job_no = any(array(select * from rounds_of(array[d.job_no])))) >= 2 then
		array['max_rounds',
			'This job was already revised twice. Approve, edit or reject it.']
	-- `revise` creates a job that includes the draft and the note. Without its sources, it must
	-- fit in 1 MiB.
	when d.verdict = 'revise' and octet_length(json_build_array(reviewed.body, d.note)::text)
		+ (select least(octet_length(payload), octet_length((convert_from(payload,
			'UTF8')::jsonb - 'sources' #- '{data,sources}')::text))
			from job where job_no = d.job_no) > 1040000 then
		array['invalid',
			'This review is too large to send back. Approve, edit or reject it.']
	end;
end $$;

-- Returns {reason, message} if decision @d would approve a draft over a tool's open finding without
-- an override, and otherwise null. An edit may have fixed the finding, so a worker checks that.
create or replace function validate_findings(d decision) returns text[] language plpgsql as $$
begin
	if d.verdict <> 'approve'
		or d.override::jsonb ? 'serious-issues' and not d.override::jsonb ? 'except:tools'
	then
		return null;
	end if;
	return (select array['failed_check', format('These tools have an open finding: %s. Edit '
			'the draft, or add `serious-issues` to `override`.', tools)]
		from draftmill.flagging_tools(d.job_no) as tools where tools is not null);
end $$;

-- An approval covers only what its approver saw, so the first one after a doubt is refused. Returns
-- {reason, message} in that case, and otherwise null.
create or replace function validate_doubts(d decision) returns text[] language sql as $$
	select array[reason, draftmill.new_doubt_message(reason)]
	from (
		select draftmill.show_doubts(d.job_no) as reason
		where d.verdict in ('approve', 'edit')
	) shown
	where reason is not null
$$;

-- Whether a @retry has the same content as the @stored decision. Their texts and notes are compared
-- by `seal`, a salted hash. That comparison is skipped for an erased job, whose salt is gone.
create or replace function is_same_decision(stored decision, retry decision, job_salt bytea)
returns boolean language sql immutable as $$
	select (stored.job_no, stored.verdict, stored.reviewer, stored.override)
		is not distinct from (retry.job_no, retry.verdict, retry.reviewer, retry.override)
		and (stored.seal = retry.seal or draftmill.is_erased(job_salt))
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
	has_edit constant boolean := num_nonnulls(decide.text, fields) > 0;
	new decision;
	earlier decision;
	job_salt bytea;
	job_profile json;
	field_names text[];
	reviewed draft;
	problem text[]; -- {reason, message}
begin
	new.job_no := job_no;
	new.decision_id := coalesce(decision_id, gen_random_uuid());
	new.verdict := verdict;
	new.reviewer := coalesce(reviewer, session_user);
	new.login := session_user;
	new.note := nullif(note, '');
	new.override := to_json(nullif(override, '{}'));
	new.draft_sha := decode(substring(lower(draft_sha256), '^[0-9a-f]{64}$'), 'hex');

	perform lock_job(new.job_no);
	-- decision_id has no unique index, so a lock prevents concurrent duplicates. Lock only ids
	-- that the caller supplied: generated ones cannot collide, and could fill the lock table.
	if decide.decision_id is not null then
		perform pg_advisory_xact_lock(uuid_hash_extended(new.decision_id, 0));
	end if;

	-- Join the edited fields in the profile's order, and hash the texts with the job's salt.
	select salt, (select body::json from profile where profile_sha = job.profile_sha)
	into job_salt, job_profile
	from job where job_no = new.job_no;
	if job_profile -> 'output_schema' is null then
		field_names := array(select json_array_elements_text(job_profile -> 'fields'));
		select * into new.body, new.fields from join_edit(field_names, decide.text, fields);
	else
		select * into new.body, new.fields from typed_edit(decide.text, fields);
	end if;
	new.seal := hash_of('seal', job_salt, new.draft_sha,
		hash_field(new.body), hash_field(new.note));

	-- If this decision_id is known, store nothing. A retry gets the decision's current state.
	select * into earlier from decision where decision_id = new.decision_id;
	if found and not is_same_decision(earlier, new, job_salt) then
		return refusal_result(new.decision_id, new.job_no, 'id_in_use',
			'Another decision has this decision_id. Choose a new one.');
	elsif found or exists (select from refusal where decision_id = new.decision_id) then
		return decision_by_id(new.decision_id);
	end if;

	-- An invalid decision is stored as a refusal.
	select draft.* into reviewed
	from draft join outcome using (job_no, draft_no)
	where job_no = new.job_no;
	problem := coalesce(
		validate_review(new, reviewed),
		validate_verdict(new, reviewed, has_edit, field_names),
		validate_findings(new),
		validate_doubts(new));
	if problem is not null then
		insert into refusal values (new.decision_id, new.job_no, problem[1], problem[2])
		on conflict do nothing;
		perform refresh_review(new.job_no); -- a blocked review may still be listed as open
		return decision_by_id(new.decision_id);
	end if;

	-- A valid decision is pending until its undo period ends.
	new.n := (select count(*) from decision where job_no = new.job_no);
	new.at := clock_timestamp();
	new.due_at := new.at + make_interval(secs => coalesce(
		(select seconds from undo_window), (job_profile ->> 'undo_seconds')::int, 30));
	new.hash := decision_hash(new, review_chain_head(new.job_no));
	insert into decision values (new.*);
	return decision_by_id(new.decision_id);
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
-- Only the job says how its `fields` must be read, so the worker adds both readings:
--   typed_fields  their JSON as a string, because jsonb would reorder it
--   fields_error  {reason, detail} if they are not a string for each field
create or replace function decide_message(m jsonb) returns v_decision language plpgsql as $$
declare
	id constant uuid := m ->> 'decision_id';
begin
	if m ? 'typed_fields' and (select p.body::json -> 'output_schema' is not null
			from draftmill.job join draftmill.profile p using (profile_sha)
			where job_no = (m ->> 'job_no')::bigint)
	then
		if m ->> 'verdict' = 'edit' and not m ? 'text' then
			m := m - 'fields' || jsonb_build_object('text', m -> 'typed_fields');
		end if;
	elsif m ? 'fields_error' then
		return draftmill.refusal_result(id, (m ->> 'job_no')::bigint,
			m #>> '{fields_error,reason}', m #>> '{fields_error,detail}');
	end if;
	if m ->> 'verdict' = 'undo' then
		return draftmill.undo(id, m ->> 'reviewer');
	end if;
	return draftmill.decide((m ->> 'job_no')::bigint, m ->> 'verdict', m ->> 'draft_sha256',
		m ->> 'reviewer', m ->> 'note', m ->> 'text', m -> 'fields',
		array(select jsonb_array_elements_text(m -> 'override')), id);
end $$;

-- Makes a reviewer's pending decision final. The calling worker must have run the checks on the
-- text, and must store the output and the Kafka events in the same transaction.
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
		perform approve_doubts(number);
		perform release_or_hold(number);
		-- During the review, someone may have scored an earlier revision with the same text
		-- as defective. The reviewer did not see that score, so withdraw the output.
		perform add_withdrawal(number, 'defect', reviewer, note) from defect_of(number);
	end if;
end $$;

-- Revokes a pending decision that the worker cannot accept. @reason is one of:
--   failed_check         The text fails hard checks, or tools with @findings. @detail names them.
--   invalid              The decision is invalid. @detail is the error message.
--   unconfirmed_figures  The edit has figures that the job's data lacks. @detail says where.
--   unchecked            The worker could not run the checks or render the text.
create or replace function refuse_decision(number bigint, decision_n int, reason text, detail text,
	findings text default null)
returns v_decision language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	d decision;
begin
	perform lock_job(number);
	d := current_decision(number);
	if d.n = decision_n and not exists (select from review_end where job_no = number) then
		perform add_revocation(d, reason, case reason
			when 'failed_check' then case when findings is null
				then failed_checks_message(detail)
				else 'These tools have not passed the edit: ' || detail
					|| '. Correct it, or add `serious-issues` to `override`.'
				end
			when 'invalid' then detail
			when 'unconfirmed_figures' then
				'The edit has a figure that the job''s data does not support'
				|| coalesce(detail, '') || '. Correct it, or '
				'add `confirmed:figures` to `override`.'
			else 'The worker could not check or render the draft. Its log says why.'
			end, findings);
	end if;
	return decision_by_id(d.decision_id);
end $$;

-- ---- privileges ----

grant execute on routine decide_message, refusal_result, settle_decision, refuse_decision
	to draftmill_worker;
grant execute on routine decide, undo to draftmill_worker, draftmill_operator, draftmill_reviewer;
grant select on v_decision
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
