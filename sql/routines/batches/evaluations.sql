-- Evaluations run a sample of a batch's finished jobs again under another profile.
--
-- In one transaction, a client calls start_evaluation() to draw the sample, add_evaluation_job()
-- for each job that is valid under the profile, and note_rejected_jobs() to count the rest. The new
-- jobs bypass Kafka: they go straight into the queue, where any worker can claim them.
--
-- An evaluation job points to the original job through baseline_no. Its `source` and `batch` are
-- the evaluation's name, which real jobs may not use, so neither kind can replace the other. I17 in
-- sql/invariants.sql checks that evaluation jobs have no side effects.

-- Creates an evaluation and its batch, with a @budget in micro-USD. Returns a random sample of up
-- to @max_rows jobs from the batch @baseline:
--   sampled_no  The job to repeat. It stays locked against erase() until the transaction ends.
--   new_no      The job_no for its copy. These are assigned in random order, so the sample is
--               still random if the evaluation stops early.
-- Jobs that reused an earlier text or a standard text are not sampled.
create or replace function start_evaluation(baseline text, profile_name text, max_rows int,
	budget bigint, actor text default null)
returns table (name text, sampled_no bigint, new_no bigint)
language plpgsql security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on as $$
declare
	block_size constant int := 4096; -- how many numbers allocate_job_numbers() reserves
	drawn bigint[];
	n_drawn int := 0;
begin
	baseline := clean_batch_name(baseline);
	if budget is null then
		raise exception 'an evaluation needs a budget';
	end if;
	perform require_read_committed(), limit_idle_time();
	drawn := array(select job_no from job j join outcome using (job_no)
		where batch = baseline and round = 0 and baseline_no is null and not is_erased(salt)
			and stop_reason not in ('canceled', 'superseded', 'expired', 'poison')
			and not has_kept_text(kept, round) and standard is distinct from 'used'
			and not exists (select from job n where n.batch = baseline
				and (n.source, n.id) = (j.source, j.id) and n.revision > j.revision
				and n.round = 0 and not has_kept_text(n.kept, n.round))
		order by random() limit max_rows);
	drawn := array(select job_no from job where job_no = any(drawn) and not is_erased(salt)
		order by job_no for key share);
	if drawn = '{}' then
		return;
	end if;
	loop
		name := 'eval:' || nextval('evaluation_no');
		exit when not exists (select from batch where batch = name);
	end loop;
	insert into evaluation (batch, baseline, profile) values (name, baseline, profile_name);
	perform change_batch(name, null, budget, actor);
	for sampled_no in select unnest(drawn) order by random() loop
		new_no := case when n_drawn % block_size = 0 then allocate_job_numbers()
			else new_no + 1 end;
		n_drawn := n_drawn + 1;
		return next;
	end loop;
end $$;

-- Stores and queues the evaluation job @j, whose message has the hash @content_sha. It raises an
-- error for any other kind of job, because its callers may not create real ones.
create or replace function add_evaluation_job(j job, content_sha bytea) returns void
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	key constant uuid := delivery_key(j.source, j.id, j.revision);
begin
	perform require_read_committed(), limit_idle_time();
	perform from job b join evaluation e on e.baseline = b.batch
	where b.job_no = j.baseline_no and not is_erased(b.salt) and b.baseline_no is null
		and (j.batch, j.source, j.id, j.profile)
			= (e.batch, e.batch, e.batch || '/' || b.job_no, e.profile)
		and (j.revision, j.round, j.held) = (0, 0, false)
		and num_nonnulls(j.parent_no, j.not_after) = 0
		and j.data_subject is not distinct from b.data_subject and not is_erased(j.salt)
		and (j.profile_sha, j.profile) in (select profile_sha, name from profile)
	for key share of b;
	if not found then
		raise exception 'this is not a job of an evaluation, or its baseline job was erased'
			using hint = 'use `draftmill eval`';
	end if;
	insert into job_key (key, first_key, sha, meaning_sha, job_no, data_subject)
		values (key, key, content_sha, content_sha, j.job_no, j.data_subject);
	insert into job select (j).*;
	insert into queue (job_no, kind) values (j.job_no, 'run');
end $$;

-- Records that @n sampled jobs could not be evaluated, because they are invalid under the profile
-- being tested. Only the transaction that started the evaluation can record this, and only once.
create or replace function note_rejected_jobs(name text, n int) returns void
language sql security definer set search_path = draftmill, pg_temp as $$
	update evaluation set n_rejected = n
	where batch = name and n_rejected is null and xmin = pg_current_xact_id()::xid
$$;

-- ---- privileges ----

grant execute on routine start_evaluation, add_evaluation_job, note_rejected_jobs
	to draftmill_worker, draftmill_operator;
