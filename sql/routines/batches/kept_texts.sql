-- Kept texts. After a correction or a rerun, a job's new revision starts from the text of an
-- earlier revision, so that correct text and people's edits are not lost.
--
-- text_sources() finds the job that has the text, and current_texts() returns the text with the
-- critic's verdict and any approval. src/revision/plan.c then plans the new revision. That revision
-- stores the plan in `job.kept` and has a copy of the text, so it depends on no earlier job.
--
-- The text and its approval cannot change while the new revision is being planned. A reviewer's
-- decision needs the job's lock, and is refused once there is a newer revision. `rerun` takes that
-- lock before it reads the text, and at intake place_jobs() checks again which job has the text.

-- Whether this revision of an id repeats a job whose request failed; see retries.sql.
create or replace function is_retry(identity uuid, new_revision bigint) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return exists (select from submitted_row
		where first_key = identity and revision = new_revision and is_retry);
end $$;

-- For each new revision, finds the earlier job whose text it can reuse (`source_no`), if any. That
-- is normally the id's newest job with a text. The arguments are parallel arrays, and the result
-- column `n` is an index into them.
create or replace function text_sources(identities uuid[], new_revisions bigint[],
	new_shas bytea[] default null) returns table (n bigint, source_no bigint)
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
begin
	return query
	with earlier as materialized (
		select n, new_revision, new_sha, known.*,
			known.revision = max(known.revision) over (partition by n) as is_newest
		from unnest(identities, new_revisions, new_shas)
			with ordinality as wanted (first_key, new_revision, new_sha, n)
		join revisions_of(array(select distinct unnest(identities))) known
			using (first_key)
		where known.revision < new_revision
	),
	-- A source_no of 0 means "write from scratch", and null "try the previous revision".
	examined as materialized (
		select n, revision, case
			when state not in ('pending', 'expired') then 0
			when job_no is null then null -- not stored yet
			when is_erased(salt) then 0
			when (select state = 'canceled' from batch
				where batch = earlier.batch) then 0
			-- Resubmitting a pending job with unchanged content is taken as a request
			-- for a fresh text, so nothing is reused.
			when is_newest and sha = new_sha
				and not is_retry(first_key, new_revision)
				and cancellation_reason(job_no) is null
				and not exists (select from email where job_no = earlier.job_no)
				and (not_after <= now()) is not true then 0
			else coalesce(
				(select max(round_no)
				from rounds_of(array[job_no]) as round_no
				cross join lateral (
					select from final_text(round_no)
					where body is not null or (ended).stop_reason = 'referred'
					offset 0
				) with_text),
				-- If a person created this revision, for example by editing, it
				-- already contains a text before any worker has run it. So does
				-- one that repairs a released output.
				case when kept::json ->> 'cause' not in ('rerun', 'row')
					or (select true from release
						where job_no = (kept::json ->> 'from_no')::bigint
							and kept::json ->> 'cause' = 'rerun')
					then first_round(job_no) end)
			end as source_no
		from earlier
		left join lateral (
			select salt, not_after, kept from job
			where job_no = earlier.job_no offset 0
		) stored on true
	),
	newest as (
		select distinct on (n) n, source_no
		from examined
		where source_no is not null
		order by n, revision desc
	)
	select n, source_no from newest where source_no <> 0;
end $$;

-- The job whose text one new revision starts from, or null; see text_sources().
create or replace function text_source(identity uuid, new_revision bigint,
	new_sha bytea default null) returns bigint language sql stable
return (select source_no from text_sources(array[identity], array[new_revision], array[new_sha]));

-- Returns the last reviewer who rejected job @number, requested changes or reported a defect, and
-- their note. Earlier rounds of the job count too. `reviewer` is null if there is none.
create or replace function review_request(number bigint, out reviewer text, out note text)
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	select * into reviewer, note from defect_of(number);
	if reviewer is null then
		select (decided).reviewer, (decided).note into reviewer, note
			from final_text(number) where (decided).verdict in ('revise', 'reject');
	end if;
	if reviewer is null then
		select r.reviewer, r.note into reviewer, note
			from job, review_request(parent_no) r
			where job_no = number and parent_no is not null;
	end if;
end $$;

-- Counts the refiner's unresolved objections in job @number. Use this for a job that was
-- interrupted, because a finished job lists them in outcome.open_objections.
create or replace function count_open_objections(number bigint) returns bigint language sql stable
set search_path = draftmill, pg_temp
return (select sum(n_disputes + n_questions) from step where job_no = number)
	- (select coalesce(sum(n_cleared), 0) from critique where job_no = number);

-- Finds the later revisions that reused the text of job @number, and were interrupted while an
-- objection from the refiner was still unresolved.
create or replace function interrupted_objections(number bigint) returns table (job_no bigint)
language sql stable as $$
	select later.job_no
	from draftmill.job_key own, draftmill.newer_revisions(own.first_key, own.revision) later,
		lateral (select from draftmill.v_kept k where k.job_no = later.job_no
			and from_no = number and plan <> 'write' offset 0) kept
	where own.job_no = number and draftmill.count_open_objections(later.job_no) > 0
		and not exists (select from draftmill.final_text(later.job_no) offset 0)
$$;

-- Returns job @first_no, a first round, as JSON for revision_read() in C. The JSON includes the
-- job's profile, unless the caller already has it and lists its hash in @known_versions.
create or replace function stored_job(first_no bigint, known_versions bytea[])
returns table (job json) language sql stable as $$
	select to_json(draftmill.job_json(j) || jsonb_build_object(
		'today', coalesce(j.today, to_char(draftmill.local_day(j.at), 'YYYY-MM-DD')),
		'version', case when (j.profile_sha = any(known_versions)) is not true
			then (select body from draftmill.profile
				where profile_sha = j.profile_sha) end))
	from draftmill.job j where job_no = first_no
$$;

-- Returns the first round of job @number as JSON; see stored_job(). Returns {} if the job no longer
-- exists because its table partition was dropped.
create or replace function job_to_load(number bigint, known_versions bytea[] default '{}')
returns json language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	first_no constant bigint := first_round(number);
begin
	return coalesce((select job from stored_job(first_no, known_versions)), '{}');
end $$;

-- Returns the earlier revisions of job @number as a JSON array, so that checks can spot outdated
-- values in an edited text. Revisions with the same data are listed only once.
create or replace function revisions_to_load(number bigint, known_versions bytea[] default '{}')
returns json language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return (select json_agg(job_to_load(earlier_no, known_versions)) from (
		select min(r.job_no) as earlier_no
		from job_key own cross join revisions_of(array[own.first_key]) r
		left join lateral (
			select payload, formatted_values from job where job_no = r.job_no offset 0
			) j on true
		where own.job_no = number and r.revision <= own.revision and r.job_no is not null
		group by variables_of(j.payload)::text, j.formatted_values
		having min(r.revision) < min(own.revision)) different);
end $$;

-- Returns job @number as JSON for C, with the `body` and `fields` of the text that it ended with,
-- and the `formulas` of its derived figures.
create or replace function text_to_load(number bigint, known_versions bytea[] default '{}')
returns jsonb language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return job_to_load(number, known_versions)::jsonb || coalesce((
		select jsonb_build_object('body', body, 'fields', fields, 'formulas', (
			select string_agg(figure ->> 'formula', E' ;\n')
			from json_array_elements(case when (decided).body is null
				then (final_draft).figures
				else (select figures from output where job_no = number)
				end::json) figure))
		from final_text(number)), '{}');
end $$;

-- Checks that nobody has tampered with @output_body, the stored output of job @number. The output
-- must have valid hashes, and must contain the job's final text (@body and @fields).
create or replace function output_matches_text(number bigint, output_body text,
	body text, fields text)
returns table (matches boolean) language sql stable as $$
	with parts (is_in_output) as (
		select strpos(output_body, value) > 0
		from json_each_text(draftmill.split_fields(body, nullif(fields, '{}')))
		union all
		select strpos(output_body, body) > 0 where fields is null
		union all
		select draftmill.output_has_values(output_body, body, (
			select p.body::jsonb from draftmill.profile p where profile_sha = (
				select profile_sha from draftmill.job where job_no = number)))
		where draftmill.is_typed(fields)
	)
	select bool_and(is_in_output) and (
		select is_intact from draftmill.v_output_integrity
		where job_no = number) is true
	from parts
	having count(*) > 0
$$;

-- Gathers the facts that current_texts() needs about the text of job @number. Returns nothing for
-- an erased job. The less obvious columns are:
--   is_edit         the text is a reviewer's edit
--   is_unchanged    the text was kept from an earlier revision, and nothing has changed it
--   is_trusted      no person has reported a defect, and the output was not altered in the database
--   last_edit_no    the last round in which a reviewer edited the text
--   last_seen_no    the last round in which a reviewer edited or approved it
--   open_objection  a dispute or question from the refiner is still unresolved
-- Each `offset 0` makes its subquery run as an index lookup for each job, instead of as a join.
create or replace function text_facts(number bigint)
returns table (first_no bigint, rounds bigint[], standard text,
	first_payload bytea, has_plan boolean,
	body text, fields text, final_draft draft, ended outcome, decided decision,
	is_edit boolean, is_unchanged boolean, had_review boolean,
	is_approved boolean, has_defect boolean, is_trusted boolean,
	last_edit_no bigint, last_seen_no bigint, figures text, open_objection boolean)
language sql stable as $$
	select own.*, first.payload, first.kept is not null,
		final.*, flags.*, is_trusted, reviews.*,
		case when is_approved and is_edit then output.figures
			else (final_draft).figures end,
		was_interrupted or (ended_with_objection and not is_approved and not is_edit)
	from (
		select case round when 0 then number
				else draftmill.first_round(number) end as first_no,
			array(select * from draftmill.rounds_of(array[number])) as rounds,
			standard
		from draftmill.job where job_no = number offset 0
	) own
	cross join lateral (
		select payload, kept from draftmill.job
		where job_no = first_no and payload is not null offset 0
	) first
	left join (select * from draftmill.final_text(number) offset 0) final on true
	left join (
		select job_no, body, figures from draftmill.output
		where job_no = number offset 0
	) output on true
	cross join lateral (
		select (decided).body is not null as is_edit,
			(final_draft).origin = 'kept' and (decided).body is null as is_unchanged,
			(ended).outcome = 'escalated' or cardinality(rounds) > 1 as had_review,
			(select reason in ('approve', 'edit') from draftmill.review_end
				where job_no = number) is true as is_approved,
			(select true from draftmill.defect_of(number)) is true as has_defect
		offset 0
	) flags
	cross join lateral (
		select case
			when has_defect then false
			when output.job_no is null then true
			else (select matches from draftmill.output_matches_text(
				number, output.body, final.body, final.fields)) is not false
			end as is_trusted
		offset 0
	) trust
	cross join lateral (
		select max(round_no) filter (where verdict = 'edit'),
			max(round_no) filter (where verdict in ('approve', 'edit'))
		from unnest(rounds) as round_no
		cross join lateral (
			select (decided).verdict from draftmill.final_text(round_no) offset 0
		) decision
		where had_review
	) reviews (last_edit_no, last_seen_no)
	cross join lateral (
		select (select count(*) from draftmill.interrupted_objections(number)) > 0,
			(ended).open_objections is not null
			or (is_unchanged and (first.kept::json ->> 'open_objection')::boolean)
			or ((ended).stop_reason = 'diverged'
				and draftmill.count_open_objections(number) > 0)
	) objections (was_interrupted, ended_with_objection)
$$;

-- Returns what the next revision can reuse from each of these jobs: the text, the critic's verdict
-- and any approval. Erased jobs are left out. The result is JSON for current_text_read() in C. Its
-- keys are named after the columns of v_kept, with these additions:
--   body, fields, checks, figures  the text, as in table `draft`; null if there is none
--   review_reason                  why the text needs a review, unless it passed or was approved
--   is_standard                    the text is the profile's standard text, unchanged by any model
--   note                           the note of the person who sent the text to review
--   requests                       the changes that reviewers requested in each round
--   referral                       why the generator asked for a review; null once approved
--   open_objection                 a dispute or question from the refiner is still unresolved
--   excerpts                       of its long sources, as in table `outcome`
--   job                            the job itself
--   approved_job                   the earlier revision that was approved, with its text
--   earlier_jobs                   the earlier revisions, if a person has edited the text
create or replace function current_texts(numbers bigint[], known_versions bytea[] default '{}')
returns table (number bigint, text json)
language plpgsql stable security definer set search_path = draftmill, pg_temp
set enable_hashjoin = off as $$
#variable_conflict use_column
begin
	return query
	select number, json_strip_nulls(json_build_object(
		'from_no', number::text,
		'has_ended', body is not null,
		'body', body,
		'fields', fields,
		'is_standard', standard = 'used' and (final_draft).from_draft_no is null,
		'checks', (final_draft).checks,
		'figures', figures,
		'verdict_no', case
			when not is_trusted or is_edit then null
			when is_unchanged and kept.plan <> 'critique' and (ended).n_calls = 0
				then kept.verdict_no::text
			when has_passed((ended).outcome, (ended).stop_reason)
				then number::text end,
		'edit_no', coalesce(last_edit_no, kept.edit_no)::text,
		'seen_no', coalesce(last_seen_no, kept.seen_no)::text,
		'approval_no', approval.job_no::text,
		'approved_by', approval.reviewer,
		'approved_login', approval.login,
		'override', approval.override,
		'unread', approval.unread,
		'has_private', kept.has_private and not is_edit,
		'sent_by', case when approval.job_no is null
			then coalesce(request.reviewer, kept.sent_by) end,
		'note', case
			when approval.job_no is not null then null
			when request.reviewer is not null then request.note
			when has_plan then message_of(first_payload) #>> '{kept,note}' end,
		'referral', case when not is_approved
			then (select referral from v_referral where job_no = number) end,
		'open_objection', open_objection,
		'excerpts', (select excerpts from outcome where job_no = number),
		'review_reason', case
			when has_defect then 'spot_check_failed'
			when (ended).outcome = 'escalated' and not is_approved
				then (ended).stop_reason end,
		'requests', array(
			select note from job cross join review_request(parent_no)
			where cardinality(rounds) > 1 and job_no = any(rounds)
				and round > 0 and note is not null
			order by round),
		'job', (select job from stored_job(first_no, known_versions)),
		'approved_job', case when approved_no <> all(rounds)
			then text_to_load(approved_no, known_versions) end,
		'earlier_jobs', case when coalesce(last_edit_no, kept.edit_no) is not null
			then revisions_to_load(number, known_versions) end))
	from (select distinct unnest(numbers)) wanted (number)
	cross join text_facts(number)
	left join lateral (
		select * from v_kept where has_plan and job_no = first_no offset 0
	) kept on true
	left join lateral (
		select * from review_request(number) where had_review or has_defect offset 0
	) request on true
	-- Use the job's own approval, or else one inherited from an earlier revision with the same
	-- text. An inherited approval stays valid even if the critic now fails the text.
	left join lateral (
		select number, (decided).reviewer, (decided).login, (decided).override::json, false
		where is_trusted and is_approved
		union all
		select kept.approval_no, approved_by, approved_login, kept.override, kept.unread
		where is_trusted and is_unchanged and (decided).n is null
			and ((ended).outcome <> 'escalated'
				or (plan = 'critique' and (ended).stop_reason <> 'needs_approval'))
		limit 1
	) approval (job_no, reviewer, login, override, unread) on true
	-- If no approval was found above, use an earlier revision's, as recorded in `job.kept`.
	cross join lateral (
		select coalesce(approval.job_no, kept.approval_no) as approved_no
	) approved;
end $$;

-- What the next revision can keep from one job, or null; see current_texts().
create or replace function current_text(number bigint) returns json language sql stable
return (select t.text from current_texts(array[number]) t);

-- ---- at intake ----

-- Returns the earlier job whose text an incoming revision must reuse, or null to write a new text.
-- A correction from `draftmill submit` (@is_row) always reuses the text of the job it corrects
-- (@corrected_no). Other revisions reuse a text only if it was reviewed or needs a review.
create or replace function source_to_keep(identity uuid, new_revision bigint, corrected_no bigint,
	is_row boolean) returns bigint
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	if is_row and corrected_no is not null then
		return corrected_no;
	end if;
	return (select source_no from text_source(identity, new_revision) as source_no,
			current_text(source_no) as text
		where num_nonnulls(text -> 'seen_no', text -> 'sent_by', text -> 'referral') > 0
			or source_no = corrected_no and text -> 'review_reason' is not null);
end $$;

-- At intake, finds the new revisions among @jobs that must inherit a text or a rejection from an
-- earlier revision. The `verdict` tells the worker what to do before it can store the job:
--   keeps              Rebuild the job from the text in `kept`, or from scratch if that is null.
--                      It comes with its open `issues`, from issues_to_inherit(), and `is_retry`.
--   follows_rejection  Mark the job for review, because of the earlier rejection in `kept`.
--   later              Try again, because the earlier job is locked.
create or replace function texts_to_keep(jobs new_job[], are_rows boolean[], versions bytea[])
returns table (number bigint, verdict text, kept json)
language plpgsql set search_path = draftmill, pg_temp set enable_nestloop = off as $$
declare
	j record;
	rejection json;
	keeping int[] := '{}'; -- indexes into @jobs
	sources bigint[] := '{}';
begin
	for j in
		select t.*, source_to_keep(first_key, revision, corrected_no, are_rows[ordinality])
			as source_no
		from unnest(jobs) with ordinality t
		left join text_sources(array(select first_key from unnest(jobs)),
			array(select revision from unnest(jobs)),
			array(select sha from unnest(jobs))) as s (n, corrected_no)
			on n = ordinality
	loop
		rejection := case when j.source_no is null
			then rejection_to_keep(j.first_key, j.revision) end;
		if rejection is not null then
			return query select j.job_no, 'follows_rejection', rejection
				where not j.knows_rejection;
			continue;
		end if;
		-- Lock the job whose text is being copied, so that a concurrent erase() of that job
		-- cannot miss the new copy.
		perform from job where job_no = j.source_no and not is_erased(salt)
			for key share skip locked;
		if j.source_no is not null and not found then
			return query values (j.job_no, 'later', null::json);
		elsif coalesce(j.source_no, 0) <> j.kept_no then
			keeping := keeping || j.ordinality::int;
			sources := sources || j.source_no;
		end if;
	end loop;
	if keeping <> '{}' then
		return query select own.job_no, 'keeps', to_json(
			with_withdrawal(t.text, first_key, revision)::jsonb
			|| jsonb_build_object('issues', issues_to_inherit(from_no)::text,
				'is_retry', is_retry(first_key, revision)))
		from unnest(keeping, sources) as k (n, from_no)
		join unnest(jobs) with ordinality own on own.ordinality = k.n
		left join current_texts(sources, versions) t on t.number = from_no;
	end if;
end $$;

-- ---- privileges ----

grant execute on routine text_sources, text_source, current_texts, current_text, revisions_to_load
	to draftmill_worker, draftmill_operator;
grant execute on routine job_to_load, text_to_load
	to draftmill_worker, draftmill_operator, draftmill_reader;
