-- Limits a reviewer's database login to the jobs that are in review or were sampled for scoring.
--
-- The reviewer role cannot read the job tables. Instead, the schema draftmill_reviewer has
-- filtered views with the same names, so one query serves both reviewers and operators, depending
-- on search_path.
--
-- Row-level security is not used, because it would affect the queries of every role. Also,
-- `draftmill verify` deliberately fails if a policy applies to it, since policies can hide rows.

-- Whether reviewers may read job @number. They may if it:
--   * is in review, or left review in the last 24 hours (so its page can say who decided it);
--   * is in a spot check, or in the daily sample of today or yesterday;
--   * is an earlier round of a readable job;
--   * has replaced a job that was sampled for a spot check; or
--   * is an earlier revision whose text or issues appear on the page of an open review.
create or replace function is_open_to_reviewers(number bigint) returns boolean
language plpgsql stable strict security definer set search_path = draftmill, pg_temp as $$
begin
	return exists (select from open_review where job_no = number)
		or exists (select from review_end
			where job_no = number and at > now() - interval '24 hours')
		or exists (select from sample where job_no = number
			and (draw_no is not null or day >= (now() at time zone 'UTC')::date - 1))
		or exists (select from job
			where parent_no = number and is_open_to_reviewers(job_no))
		or exists (select from job_key own, jobs_of_id(own.first_key) k, sample s
			where own.job_no = number and s.job_no = k.job_no and draw_no is not null
				and current_output_of(s.job_no) = number)
		or exists (select from job_key own, lateral (
				select job_no from newer_revisions(own.first_key, own.revision)
				join open_review using (job_no) offset 0) later
			where own.job_no = number and number in (
				select compared_job(later.job_no) union all
				select critique_no from standing_critiques(later.job_no)));
end $$;

-- The state of a job's email, which tells a reviewer whether a defect can still stop it.
create or replace function sampled_email_state(number bigint) returns text
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
begin
	return (select state from v_email_state
		where job_no = number and is_open_to_reviewers(number));
end $$;

-- In these views, `offset 0` protects hidden rows: it keeps a reviewer's WHERE conditions from
-- being evaluated before the access check. A security_barrier view is not enough, because it still
-- pushes down simple comparisons, and EXPLAIN ANALYZE would show how many hidden rows they match.
--
-- As a result, only conditions on job_no can use an index, so always filter or join by job_no.
create or replace view draftmill_reviewer.job as
select j.job_no, visible.* from job j, lateral (
	select source, id, revision, batch, tenant, data_subject, profile, profile_sha, arm,
		stakes, stakes_source, not_after, at, payload, formatted_values, round, parent_no,
		has_initial_draft, language, baseline_no, held, failed_spot_check, stakes_cause,
		kept, standard, today
	from job where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.step as
select j.job_no, visible.* from job j, lateral (
	select step_no, input, call_no, at, role, requested_model, model, input_tokens,
		output_tokens, cost_micro_usd, latency_ms, n_spans, n_edits, chosen_draft_no
	from step where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.draft as
select j.job_no, visible.* from job j, lateral (
	select draft_no, step_no, from_draft_no, body, checks, figures, n_hard_failed,
		n_failed, confidence_permille, fields, origin
	from draft where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.critique as
select j.job_no, visible.* from job j, lateral (
	select step_no, draft_no, valid, score, verdict, reasons, figures, n_issue, n_cut,
		is_list_full
	from critique where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.issue as
select j.job_no, visible.* from job j, lateral (
	select step_no, n, category, severity, at, length, snippet, suggestion, source,
		is_ambiguous
	from issue where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.outcome as
select j.job_no, visible.* from job j, lateral (
	select outcome, stop_reason, draft_no, score, n_iterations, n_calls, input_tokens,
		output_tokens, cost_micro_usd, active_ms, at, cap, stakes_rule, stakes_cause,
		excerpts
	from outcome where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.output as
select j.job_no, visible.* from job j, lateral (
	select body, fields, figures
	from output where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.release as
select j.job_no, visible.* from job j, lateral (
	select ready_at
	from release where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.withdrawal as
select j.job_no, visible.* from job j, lateral (
	select reason, actor, note, at, login
	from withdrawal
	where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.v_figure as
select j.job_no, visible.* from job j, lateral (
	select draft_no, at, length, text, source, figure, derivation, supported, origin, formula,
		field, flat_at
	from v_figure where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.v_score as
select j.job_no, visible.* from job j, lateral (
	select batch, profile, reviewer, score, note, at, login
	from v_score where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.v_approval as
select j.job_no, visible.* from job j, lateral (
	select approval_no, verdict, reviewer, login
	from v_approval
	where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.v_referral as
select j.job_no, visible.* from job j, lateral (
	select referral
	from v_referral
	where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace view draftmill_reviewer.v_rejected_response as
select j.job_no, visible.* from job j, lateral (
	select role, rejected, rejected_reason
	from v_rejected_response
	where job_no = j.job_no and is_open_to_reviewers(j.job_no) offset 0) visible;

create or replace function draftmill_reviewer.final_text(number bigint)
returns table (body text, fields text, decided decision)
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select body, fields, decided from final_text(number) where is_open_to_reviewers(number)
$$;

create or replace function draftmill_reviewer.standing_issues(number bigint)
returns table (from_no bigint, rank bigint, is_cleared boolean, shown jsonb)
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select * from standing_issues(number)
	where is_open_to_reviewers(number) and (from_no = number or is_open_to_reviewers(from_no))
$$;

create or replace function draftmill_reviewer.last_error(number bigint) returns json
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select last_error(number) where is_open_to_reviewers(number)
$$;

-- These two show the history of a text that reviewers may read, without opening the earlier jobs.
create or replace function draftmill_reviewer.loop_changes(number bigint)
returns table (age int, from_no bigint, before text, after text, reasons jsonb, request jsonb)
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select * from loop_changes(number) where is_open_to_reviewers(number)
$$;

create or replace function draftmill_reviewer.earlier_overrulings(number bigint)
returns table (at timestamptz, ranks bigint[], shown jsonb)
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select * from earlier_overrulings(number) where is_open_to_reviewers(number)
$$;

-- A review shows the rows that conflict with its own, without opening their jobs.
create or replace function draftmill_reviewer.describe_doubts(number bigint)
returns table (place bigint, reason text, cause text, other_id text, other_no bigint,
	other_row text, other_job jsonb)
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select * from describe_doubts(number)
	where exists (select from open_review where job_no = number)
$$;

-- Reviewers can see who decided or scored any job. They see the edited text and the notes only if
-- is_open_to_reviewers() allows it.
create or replace view draftmill_reviewer.decision as
select job_no, n, decision_id, verdict, reviewer, login, at, due_at, fields, override,
	case when is_open_to_reviewers(job_no) then body end as body,
	case when is_open_to_reviewers(job_no) then note end as note
from decision;

create or replace view draftmill_reviewer.score as
select job_no, score_id, reviewer, login, score, at,
	case when is_open_to_reviewers(job_no) then note end as note
from score;

-- Spot checks, without the column that lists all outputs from which the sample was drawn.
create or replace view draftmill_reviewer.spot_check as
select draw_no, batch, check_no, target_percent, n_jobs, n_outputs, n_planned, actor, login, at
from spot_check;

-- ---- privileges ----

grant execute on routine is_open_to_reviewers, draftmill_reviewer.final_text,
	draftmill_reviewer.standing_issues, draftmill_reviewer.loop_changes,
	draftmill_reviewer.earlier_overrulings, draftmill_reviewer.describe_doubts,
	draftmill_reviewer.last_error to draftmill_reviewer;
grant execute on routine sampled_email_state to draftmill_operator, draftmill_reviewer;
grant select on all tables in schema draftmill_reviewer to draftmill_reviewer;
