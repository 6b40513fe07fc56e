-- The scores from 1 to 5 that people give to outputs.

-- A later revision or round can reuse the text of job @number. Returns the job with the id's newest
-- text if that text is still the same, and @number if it is not.
create or replace function current_job_of(number bigint) returns bigint language plpgsql stable
set search_path = draftmill, pg_temp as $$
begin
	return coalesce((
		select case when (select body from final_text(number)) in (t.body, case
			when not exists (select from review_end e where e.job_no = k.job_no)
			then (t.final_draft).body end) then k.job_no end
		from job_key own, jobs_of_id(own.first_key) k, final_text(k.job_no) t
		where own.job_no = number and t.body is not null
			and (k.revision, k.round) > (own.revision, own.round)
		order by k.revision desc, k.round desc limit 1), number);
end $$;

-- A sampled job can be replaced by a revision with the same text before people score it. Returns
-- the job whose output to show them: that revision, or else the sampled job, @number.
create or replace function current_output_of(number bigint) returns bigint
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	current_no constant bigint := current_job_of(number);
begin
	return case when exists (select from output where job_no = current_no)
		and not exists (select from release where job_no = number)
		then current_no else number end;
end $$;

-- Before a defect is recorded for job @number, locks and returns the latest job with the same text,
-- so that no new revision can copy the defective text. Raises object_in_use if an unfinished
-- revision may already have copied it.
create or replace function lock_current_job(number bigint) returns bigint
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	identity constant uuid := (select first_key from job_key where job_no = number);
	current_no bigint;
begin
	loop -- again if a newer revision finished during the wait for the lock
		current_no := current_job_of(number);
		perform lock_job(current_no);
		if not exists (select from release where job_no = number) and exists (
			select from jobs_of_id(identity) join queue using (job_no)
			where kind = 'run' and (select cause from v_kept k
				where k.job_no = queue.job_no) is distinct from 'edit'
			union all
			select from v_expected_job where first_key = identity and revision > 0
				and state in ('sending', 'unread', 'interrupted'))
		then
			raise object_in_use using constraint = 'revision_not_finished', message =
				'the score was not saved, because a newer revision of this output '
				'is not finished; try again in a moment';
		end if;
		exit when current_job_of(number) = current_no;
	end loop;
	return current_no;
end $$;

-- Each reviewer's latest score for each job, unless it was retracted.
create or replace view v_score as
select job_no, j.batch, j.profile, s.reviewer, s.score, s.note::text, s.at,
	j.standard is not distinct from 'used' as is_standard, s.login
from (select distinct on (job_no, reviewer) * from score order by job_no, reviewer, at desc) s
join job j using (job_no)
where s.score is not null;

-- Records a reviewer's @score for a sampled output, or retracts it if @score is null. @score_id
-- makes the call idempotent.
--
-- A score of 1 or 2 reports a defect: it is final, and withdraws the output. Neither applies to an
-- output sampled as an example of a standard text, because the defect is then in the template.
--
-- Returns false, and stores nothing, if:
--   * the output was erased, or is in no current sample;
--   * this reviewer has already reported a defect in it; or
--   * another database login has scored it under the same reviewer name.
create or replace function add_score(job_no bigint, score_id uuid, reviewer text, score int,
	note text)
returns boolean language plpgsql security definer set search_path = draftmill, pg_temp as $$
#variable_conflict use_variable
declare
	is_example constant boolean :=
		exists (select from sample s where s.job_no = job_no and s.wording is not null);
	current_no bigint;
begin
	perform require_name_and_note(reviewer, note);
	perform lock_job(job_no);
	perform from job j join sample s on s.job_no = j.job_no
	where j.job_no = job_no and not is_erased(j.salt)
		and (s.draw_no is not null or s.day >= (now() at time zone 'UTC')::date - 1);
	if not found then
		return false;
	elsif exists (select from score s where s.job_no = job_no and s.score_id = score_id) then
		return true;
	elsif exists (select from score s where s.job_no = job_no and s.reviewer = reviewer
			and (s.score <= 2 and not is_example or s.login <> session_user)) then
		return false;
	elsif score <= 2 and not is_example and not exists (select from score s
			where s.job_no = job_no and s.score <= 2) then
		current_no := lock_current_job(job_no);
	end if;
	insert into score (job_no, score_id, reviewer, score, note, current_no)
		values (job_no, score_id, reviewer, score, note, current_no);
	if score <= 2 and not is_example then
		perform add_withdrawal(t.job_no, 'defect', reviewer, note) from output t
			where t.job_no in (job_no, current_no);
	end if;
	return true;
end $$;

-- ---- privileges ----

grant execute on routine add_score to draftmill_worker, draftmill_operator, draftmill_reviewer;
grant execute on routine current_output_of
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_score to draftmill_worker, draftmill_operator, draftmill_reader;
