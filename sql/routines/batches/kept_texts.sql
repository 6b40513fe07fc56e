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

-- Returns the last rounds of an id's archived revisions that had no text, but may decide about the
-- next one's after all: by finishing with a text, or because their batch is canceled.
create or replace function undecided_texts(identity uuid)
returns table (revision bigint, job_no bigint) language sql stable as $$
	with archived as (
		select * from draftmill.archived_traits(identity)
	),
	last_text as (
		select coalesce(max(revision), -1) from archived where 'text' = any(traits)
	)
	select distinct on (revision) revision, job_no
	from (
		select * from draftmill.unfinished_jobs_of(identity) own
		where revision > (table last_text)
			and ((select true from draftmill.outcome where job_no = own.job_no)
				or (select batch from draftmill.job where job_no = own.job_no) in (
					select batch from draftmill.batch where state = 'canceled'))
		union all
		select job.*
		from archived
		cross join lateral (
			select * from draftmill.job_key
			where first_key = identity and traits <> '{unfinished}'
				and traits = archived.traits
				and revision > (table last_text)
			offset 0
		) job
		where 'ends_batch' = any(archived.traits)
	) undecided
	order by revision, round desc
$$;

-- For each new revision, finds the earlier job whose text it can reuse (`source_no`), if any. That
-- is normally the id's newest job with a text. The arguments are parallel arrays, and the result
-- column `n` is an index into them.
create or replace function text_sources(identities uuid[], new_revisions bigint[])
returns table (n bigint, source_no bigint)
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
declare
	ids constant uuid[] := array(select distinct unnest(identities));
	are_latest constant boolean := not exists (
		select from unnest(identities, new_revisions) as wanted (identity, new_revision)
		where new_revision <= (select revision from newest_job(identity)));
begin
	return query
	with known as (
		select first_key, revision, job_no, state
		from revisions_of(ids, skips_history => are_latest)
		union all
		select identity, revision, job_no, null
		from (
			select identity from unnest(ids) as identity, history_of(identity)
			where are_latest and is_long offset 0
		) long
		cross join undecided_texts(identity)
	),
	examined as materialized (
		select first_key, revision, source_no
		from known
		cross join lateral (select * from text_left_by(job_no, state) offset 0) text
		where source_no is not null
	),
	newest as (
		select distinct on (n) n, source_no
		from unnest(identities, new_revisions)
			with ordinality as wanted (first_key, new_revision, n)
		join examined using (first_key)
		where revision < new_revision
		order by n, revision desc
	)
	select n, source_no from newest where source_no <> 0;
end $$;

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
	from draftmill.job_key own,
		lateral (select job_no from draftmill.unarchived_jobs(own.first_key)
				where revision > own.revision
			union all
			select job_no from draftmill.unfinished_jobs_of(own.first_key)
				where revision > own.revision
			offset 0) later,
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
-- values in an edited text. Revisions with the same data are listed only once. If the text has been
-- checked up to @checked_revision, it leaves out most of the archived revisions until then.
create or replace function revisions_to_load(number bigint, known_versions bytea[] default '{}',
	checked_revision bigint default null)
returns json language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return (select json_agg(job_to_load(earlier_no, known_versions)) from (
		select min(r.job_no) as earlier_no
		from job_key own
		cross join lateral (
			select revision, job_no from stored_revisions(array[own.first_key], false)
			where checked_revision is null
			union all
			select revision, job_no from relevant_jobs(own.first_key)
			where checked_revision is not null and round = 0
			union all
			select revision, job_no
			from newer_revisions(own.first_key, checked_revision) where round = 0
		) r
		left join lateral (
			select payload, formatted_values from job where job_no = r.job_no offset 0
			) j on true
		where own.job_no = number and r.revision <= own.revision and r.job_no is not null
		group by variables_of(j.payload)::text, j.formatted_values
		having min(r.revision) < min(own.revision)) different);
end $$;

-- If job @number has only copied its text under the same profile version, then its `has_private`
-- covers the revisions up to the one that it has copied. Returns that revision, or else null.
create or replace function checked_revision(number bigint) returns bigint
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	copied_no constant bigint := (select from_no from v_kept
		where job_no = number and cause in ('row', 'rerun') and has_only_copied(number));
begin
	return (select revision from job
		where job_no = copied_no
			and profile_sha = (select profile_sha from job where job_no = number));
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
		select strpos(output_body, content) > 0 from draftmill.fields_of(body, fields)
		where body is not null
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

-- Whether the response with this draft was rejected because one of its strings breaks off.
create or replace function breaks_off(written draft) returns boolean language sql stable
set search_path = draftmill, pg_temp
return (select rejected = 'cut_string' from step
	where job_no = (written).job_no and step_no = (written).step_no);

-- Returns what the next revision can reuse from each of these jobs: the text, the critic's verdict
-- and any approval. Erased jobs are left out. The result is JSON for current_text_read() in C. Its
-- keys are named after the columns of v_kept, with these additions:
--   body, fields, checks, figures  the text, as in table `draft`; null if there is none
--   review_reason                  why the text needs a review, unless it passed or was approved
--   is_standard                    the text is the profile's standard text, unchanged by any model
--   is_cut                         the text seems to break off, and nobody has approved it
--   note                           the note of the person who sent the text to review
--   requests                       the changes that reviewers requested in each round
--   referral                       why the generator asked for a review; null once approved
--   open_objection                 a dispute or question from the refiner is still unresolved
--   excerpts                       of its long sources, as in table `outcome`
--   job                            the job itself
--   approved_job                   the earlier revision that was approved, with its text
--   earlier_jobs                   the earlier revisions, if a person has edited the text
-- With @keeps_text, the caller will not change the text, and so needs fewer `earlier_jobs`.
create or replace function current_texts(numbers bigint[], known_versions bytea[] default '{}',
	keeps_text boolean default false)
returns table (number bigint, text json)
language plpgsql stable security definer set search_path = draftmill, pg_temp
set enable_hashjoin = off as $$
#variable_conflict use_column
begin
	return query
	select number, json_strip_nulls(json_build_object(
		'from_no', number::text,
		'has_ended', body is not null,
		'body', body, 'fields', fields,
		'is_standard', standard = 'used' and (final_draft).from_draft_no is null,
		'is_cut', had_review and not is_approved and breaks_off(final_draft),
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
			then revisions_to_load(number, known_versions,
				case when keeps_text then checked_revision(number) end) end))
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

-- Whether @job repeats the content of the pending job before it. That is taken as a request for a
-- fresh text.
create or replace function repeats_pending_job(job new_job) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	number bigint := (select job_no from revision_up_to(job.first_key, job.revision - 1));
begin
	if (select sha = job.sha from job_key where job_no = number) is not true then
		return false;
	end if;
	number := last_round(number);
	return not is_retry(job.first_key, job.revision)
		and cancellation_reason(number) is null
		and not exists (select from email where job_no = number)
		and (select not_after <= now() from job j where job_no = number) is not true;
end $$;

-- Finds the earlier job whose text each of the incoming @jobs must reuse, if any. A correction from
-- `draftmill submit` (@are_rows) always reuses the text of the job it corrects. Other revisions
-- reuse a text only if it was reviewed or needs a review.
create or replace function sources_to_keep(jobs new_job[], are_rows boolean[])
returns table (n bigint, source_no bigint)
language plpgsql stable set search_path = draftmill, pg_temp set enable_nestloop = off as $$
#variable_conflict use_column
begin
	return query
	with sources as materialized (
		select n, source_no, are_rows[n] is true as is_row,
			not repeats_pending_job(jobs[n]) as is_correction
		from text_sources(array(select first_key from unnest(jobs)),
			array(select revision from unnest(jobs)))
	)
	select n, source_no
	from sources
	left join current_texts(array(
		select source_no from sources where not (is_row and is_correction)),
		keeps_text => true) t
		on t.number = source_no
	where is_correction and (is_row or t.text -> 'review_reason' is not null)
		or num_nonnulls(t.text -> 'seen_no', t.text -> 'sent_by', t.text -> 'referral') > 0;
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
		select t.*, source_no
		from unnest(jobs) with ordinality t
		left join sources_to_keep(jobs, are_rows) on n = ordinality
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
		left join current_texts(sources, versions, keeps_text => true) t
			on t.number = from_no;
	end if;
end $$;

-- ---- privileges ----

grant execute on routine text_sources, current_texts, current_text, revisions_to_load
	to draftmill_worker, draftmill_operator;
grant execute on routine job_to_load, text_to_load
	to draftmill_worker, draftmill_operator, draftmill_reader;
