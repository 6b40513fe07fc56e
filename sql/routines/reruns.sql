-- Reruns replace the unreleased jobs of a batch with their next revisions.
--
-- A client calls lock_for_rerun(). It then reads each job's text with text_to_revise(), binds the
-- job to the current profile, and passes the result to rerun_job(), all in one transaction. The new
-- jobs never pass through Kafka. The batch's lock keeps out releases, submissions and other
-- revisions of its jobs until the commit. A person's change of one text takes the same path.

-- Locks the batch, and returns the first of 4096 new job numbers. Call it again for more.
create or replace function lock_for_rerun(name text) returns bigint
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	perform require_read_committed();
	if (lock_batch(name)).state = 'canceled' then
		raise exception 'batch % is canceled; submit its rows under another name', name
			using constraint = 'rerun_of_canceled_batch';
	end if;
	return allocate_job_numbers();
end $$;

-- The current_text() that the next revision after job @number starts from, or null. If it @locks
-- the job, that holds until commit.
create or replace function text_to_revise(number bigint, locks boolean,
	known_version bytea default null) returns json
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	if locks then
		perform lock_batch(batch) from job where job_no = number;
		perform lock_job(first_round(number));
		perform lock_job(last_round(number));
	end if;
	return (select current_text(text_source(first_key, revision + 1), known_version)
		from job_key where job_no = number);
end $$;

-- The same for a person who wants to change the text of job @number. Returns no row unless that is
-- held, or is in a review that nobody has decided. `first_no` is its first round.
create or replace function pending_text(number bigint, locks boolean)
returns table (first_no bigint, is_held boolean, text json)
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	perform from job where job_no = number and batch is not null;
	text := case when found then text_to_revise(number, locks) end;
	first_no := first_round(number);
	is_held := exists (select from v_held_output where job_no = number and blocker is null
		and hold_of(batch) = 'held' and not has_lost_commits(batch));
	if text ->> 'from_no' = number::text and (is_held or review_blocker(number) is null
		and exists (select from v_review where job_no = number))
	then -- the person may type a value of an earlier revision
		text := text::jsonb
			|| jsonb_build_object('earlier_jobs', revisions_to_load(number));
		return next;
	end if;
end $$;

drop function if exists end_held_output(bigint);

-- Ends the held output of job @number, or the review that it is on its way to. The caller must hold
-- the job's lock. Returns false if there is neither, or if its batch was released or may have been:
-- after lost commits, its outputs may be out although the database has forgotten that.
create or replace function end_held_output(number bigint, reason text) returns boolean
language plpgsql as $$
begin
	perform from output_queue q left join batch b using (batch)
	where job_no = number and hold is distinct from 'released' and not has_lost_commits(batch)
		and not exists (select from release where job_no = number);
	if not found then
		return false;
	end if;
	perform add_withdrawal(number, end_held_output.reason, 'draftmill', null);
	return true;
end $$;

-- Replaces job @number with @j, whose message has the hash @content_sha, and parks @j in a lane of
-- the topic rank @rank. At most one of the two jobs can ever be released. Returns what was
-- replaced: a `review`, a `held` output or a `waiting` job. Null means that a reviewer, a worker, a
-- correction or an erasure got there first.
create or replace function rerun_job(number bigint, j job, content_sha bytea, rank int) returns text
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	kept constant json := j.kept;
	is_by_person constant boolean := kept ->> 'cause' in ('edit', 'replace', 'review');
	why constant text := case when is_by_person then 'superseded' else 'rerun' end;
	old job;
	last_no bigint;
	replaced text;
begin
	perform lock_batch(j.batch), lock_job(number);
	select * into old from job where job_no = number and round = 0;
	last_no := last_round(number);
	perform lock_job(last_no);
	if review_blocker(last_no) in ('erased', 'canceled', 'superseded', 'evaluation') then
		return null;
	elsif (j.source, j.id, j.revision - 1, j.round, j.batch, j.profile) is distinct from
			(old.source, old.id, old.revision, 0::smallint, old.batch, old.profile)
		or (hold_of(old.batch) = 'held' and not j.held)
		or (is_by_person and (is_name(kept ->> 'actor')
			and kept ->> 'login' = session_user) is not true)
		or (kept ->> 'approval_no' = j.job_no::text and (is_by_person
			and (kept ->> 'approved_by', kept ->> 'approved_login')
				= (kept ->> 'actor', session_user::text)) is not true)
		or num_nonnulls(j.parent_no, j.baseline_no) > 0 or j.salt is null
		or (j.profile_sha, j.profile) not in (select profile_sha, name from profile
			where profile_sha = j.profile_sha)
	then
		raise exception 'this is not the next revision of job %', number
			using hint = 'use `draftmill rerun`';
	end if;

	if close_review(last_no, why) then
		replaced := 'review';
	elsif end_held_output(last_no, why) then
		replaced := 'held';
	else
		perform from queue where job_no = number and kind = 'run' and worker_id is null
			for update;
		if not found then
			return null;
		end if;
		replaced := 'waiting';
	end if;
	insert into job_key (key, sha, job_no, data_subject, is_content_id, revision, first_key)
	select delivery_key(j.source, j.id, j.revision), content_sha, j.job_no, j.data_subject,
		is_content_id, j.revision, first_key
	from job_key where job_no = number;
	insert into job select (j).*;
	insert into queue (job_no, kind, parked_for, parked_batch, parked_name, parked_variant,
			parked_rank, parked_until, not_after, job_batch)
		values (j.job_no, 'run', 'turn', j.batch, '', 0, rank, now(), j.not_after, j.batch);
	return replaced;
end $$;

-- For the workers of 0.1.0, which store a job that @replaces another only if this has ended that
-- one. It never does, and the trigger `supersede` does the rest of its former work.
create or replace function replace_job(new_no bigint, identity uuid, new_revision bigint,
	replaces bigint) returns boolean language sql return true;

-- ---- privileges ----

grant execute on routine replace_job to draftmill_worker;
grant execute on routine lock_for_rerun, text_to_revise, pending_text, rerun_job
	to draftmill_worker, draftmill_operator;
