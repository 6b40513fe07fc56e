-- Under `once_per: change`, a later batch retries an unchanged row whose request has failed.
--
-- plan_rows() gives such a row the action `retry`. Its new job replaces the one in review, as a
-- correction does, and starts from that job's draft. A retry takes the id's next revision, so it is
-- only for jobs that `submit` itself has numbered. Otherwise, it could take a producer's number.

-- Whether the final draft of job @number has a serious issue of the critic that was neither fixed
-- nor cleared. A job ends with its best draft, which may be older than its last critique.
create or replace function has_serious_issue(number bigint) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	threshold constant int := serious_severity(number);
	best constant draft := (select final_draft from final_text(number));
begin
	return exists (
		select from standing_issues(number)
		where not is_cleared and shown ->> 'tool' is null
			and (shown ->> 'severity')::int >= threshold
	) or exists (
		select from critique join issues_of(number) using (step_no)
		where job_no = number and draft_no > best.draft_no and verdict is not null
			and shown -> 'is_cleared' = 'false' and severity >= threshold
			and strpos(flat_text(best.body, best.fields),
				coalesce(shown ->> 'snippet', '')) > 0);
end $$;

-- Whether an unchanged row that is submitted to @new_batch retries its pending job, @number.
create or replace function may_retry(number bigint, new_batch text) returns boolean
language plpgsql stable strict set search_path = draftmill, pg_temp as $$
declare
	review open_review;
	is_first_try boolean;
	is_later_batch boolean;
begin
	select * into review from open_review where job_no = number;
	if review.stop_reason is distinct from 'request_failed' then
		return false;
	end if;

	is_first_try := (
		select round = 0 and (
			select revision = own.revision and not is_retry
			from submitted_row where first_key = own.first_key)
		from job_key own where job_no = number);

	-- The batch must be newer than the failure, and than the end of any pause. Otherwise,
	-- repeating a `submit` could retry a job that its first run had left alone.
	is_later_batch := new_batch is distinct from review.batch and not exists (
		select from batch
		where batch = new_batch and created_at < greatest(
			(select at from outcome where job_no = number),
			(select changed_at from batch where batch = review.batch)));

	return is_first_try is true
		and is_later_batch
		-- A person has taken over, even if their decision was undone.
		and not exists (select from decision where job_no = number)
		and not exists (select from paused_batches(array[review.batch]))
		and not exists (
			select from rerun_progress where batch = review.batch and ended is null)
		-- A text with an open objection would only return to its review.
		and (current_text(number) ->> 'open_objection')::boolean is not true
		-- The critic would read the draft afresh, and could miss the issue this time.
		and not has_serious_issue(number);
end $$;

-- Records the revisions that `submit` has chosen for these input rows, given their @plans.
create or replace function record_submitted_rows(rows input_row[], plans row_plan[]) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	insert into submitted_row
	select (input).first_key, (plan).revision, case
		when (plan).action = 'retry' then true
		-- A retry is still one if it is sent again because its message was lost.
		when (plan).job_state = 'pending' and not (plan).is_changed then (
			select is_retry from submitted_row
			where first_key = (input).first_key) is true
		else false end
	from (select unnest(rows) as input, unnest(plans) as plan) planned
	where (input).follows_changes
		and (input).revision is null
		and (plan).action in ('write', 'replace', 'resend', 'retry')
	on conflict (first_key) do update
		set revision = excluded.revision, is_retry = excluded.is_retry;
end $$;
