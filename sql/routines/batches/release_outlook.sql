-- The summary that a person sees before releasing a batch: who will get emails, and what has
-- changed since the spot check.
--
-- A batch can hold a million outputs, so these functions take arrays of jobs. Their conditions
-- `job_no between first_no and last_no` let PostgreSQL skip the partitions of other months.

-- Counts the emails of @jobs and their distinct recipient addresses, ignoring case. It also lists
-- up to ten addresses that would get more than one email from @jobs and @other_jobs combined.
-- include/batch/control/addresses.h describes the JSON result.
create or replace function count_addresses(jobs bigint[], other_jobs bigint[]) returns json
language sql stable as $$
	with emails as materialized (
		select job_no, address, false as is_other from draftmill.recipients_of(jobs)
		union all
		select job_no, address, true from draftmill.recipients_of(other_jobs)),
	addresses as materialized (
		select max(address collate "C") as address, count(*) as n,
			count(*) filter (where is_other) as n_other
		from emails group by draftmill.fold_case(address) collate "C")
	select json_build_object(
		'n_emails', (select count(distinct job_no) from emails where not is_other),
		'n_addresses', count(*) filter (where n > n_other),
		'n_several', count(*) filter (where n > 1),
		'several', array(select to_json(a) from addresses a where n > 1
			order by n desc, address limit 10),
		'n_unnamed', greatest(count(*) filter (where n > 1) - 10, 0))
	from addresses
$$;

-- Counts the @held outputs of batch @name that have changed since its latest spot check began. It
-- compares the text, the recipients, the profile's `send` settings and the variables that those
-- settings use. An edit that fixed a defect found in a spot check is not counted.
create or replace function count_changed_since_check(name text, held bigint[]) returns bigint
language plpgsql stable set search_path = draftmill, pg_temp set enable_nestloop = off as $$
#variable_conflict use_column
declare
	drawn constant bigint[] := (select outputs || other_outputs from spot_check
		where batch = count_changed_since_check.name
		order by check_no desc, draw_no limit 1);
	revised constant bigint[] := array(select unnest(held) where drawn is not null
		except select unnest(drawn)
		except select job_no from v_kept where cause = 'edit' and job_no = any(array(
			select newest_job_of(job_no) from sample d
			where (select min(score) from score s where s.job_no = d.job_no) <= 2
				and draw_no = any(array(
					select draw_no from spot_check where batch = name)))));
	paired bigint[]; -- the drawn and the held revision of each id that has both
	first_no bigint;
	last_no bigint;
begin
	if revised = '{}' then
		return 0;
	end if;
	select array_agg(n), min(n), max(n) into paired, first_no, last_no
	from (select unnest(array[min(job_no), max(job_no)]) from job_key
		where job_no = any(drawn || revised) group by first_key having count(*) = 2) p (n);
	return (with own as not materialized (select * from job
			where job_no = any(paired) and job_no between first_no and last_no),
		versions as materialized (
			select profile_sha, sha256(hash_field(send)) as send_sha, array(
				select lower(v ->> 'name')
				from json_array_elements(body::json -> 'variables') v
				where strpos(replace((send::jsonb - 'to')::text, '{{ ', '{{'),
					'{{' || (v ->> 'name')) > 0) as printed
			from profile where profile_sha in (select distinct profile_sha from own)),
		parts (job_no, part) as (
			select job_no, sha256(hash_field(body)) from output
			where job_no = any(paired) and job_no between first_no and last_no
			union all
			select job_no, hash_field(fold_case(address)) from recipients_of(paired)
			union all
			select job_no, case when printed = '{}' then send_sha
				else sha256(send_sha || hash_field(array(
					-- formatted_values supplies the computed variables.
					select value from unnest(array[variables_of(payload),
						formatted_values::json]) v, json_each_text(v)
					where lower(key) = any(printed)
					order by lower(key), value)::text))
				end
			from own join versions using (profile_sha))
		select count(distinct first_key) from (
			select first_key from parts join job_key k using (job_no)
			where k.job_no = any(paired)
			group by first_key, part having count(*) = 1) unmatched);
end $$;

-- The jobs of a batch that may still pass, because they are running or in review.
create or replace function undecided_jobs(name text) returns bigint[]
language plpgsql stable set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set enable_seqscan = on as $$
declare
	jobs constant bigint[] := array(
		select job_no from open_review
		where batch = name and state <> 'closing'
		union
		select job_no from queue join job using (job_no)
		where batch = name and kind = 'run');
begin
	return array(select unnest(jobs) except select dropped_jobs(jobs));
end $$;

-- Returns one row for each profile version that a batch's pending jobs use:
--   n          how many held outputs use the version
--   n_later    how many jobs that are running or in review use it
--   has_newer  whether a newer version of the profile is stored
create or replace function pending_versions(of_batch text)
returns table (profile text, profile_sha text, n bigint, n_later bigint,
	has_newer boolean)
language plpgsql stable security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan set work_mem = '32MB'
set enable_nestloop = off as $$ -- stale statistics would make it look up each job
#variable_conflict use_column
declare
	later_jobs constant bigint[] := undecided_jobs(of_batch);
	first_no bigint; -- skips the jobs that a rerun has replaced
begin
	if exists (select from batch where batch = of_batch and state = 'canceled') then
		return;
	end if;
	select job_no into first_no from output_queue
	where batch >= of_batch
	order by batch, job_no limit 1;

	return query with pending as (
		select profile_sha, arm, true as is_held
		from job
		join output_queue using (batch, job_no)
		where batch = of_batch
			and job_no >= first_no
			and job_no not in (select blocked_outputs(of_batch))
			and not is_erased(salt)
		union all
		select profile_sha, arm, false
		from job
		where job_no = any(later_jobs)
			and not is_erased(salt)
	), counts as (
		select profile_sha, arm,
			count(*) filter (where is_held) as n,
			count(*) filter (where not is_held) as n_later
		from pending
		group by profile_sha, arm
	)
	select name, encode(profile_sha, 'hex'), n, n_later, at < case
		when arm is not null then max(at) over (partition by name, arm)
		else (select max(at) from profile where name = version.name)
	end
	from counts
	join profile version using (profile_sha);
end $$;

-- Describes, as JSON, what releasing a batch will send. Call it while the outputs are still held.
--   addresses      counts of emails and recipients; see count_addresses()
--   senders        [{from, n}]: how many held outputs will be emailed from each From address
--   sole_sender    the From address, if all held outputs have the same one
--   n_unsent       how many held outputs will not be emailed, because their profile has no `send`
--   n_later        how many jobs are running or in review, and will be emailed if they pass
--   n_since_check  how many held outputs have changed since the spot check
--   has_sender     whether a `draftmill send` process is running and not paused
--   pause_detail   the reason for the pause, if all those processes are paused
--   versions       the profile versions in use; see pending_versions()
create or replace function release_outlook(name text) returns json language plpgsql stable
security definer set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set work_mem = '32MB' set enable_seqscan = on as $$
#variable_conflict use_column
declare
	own constant text := clean_batch_name(release_outlook.name);
	held_jobs bigint[] := '{}';
	later_jobs bigint[] := '{}';
begin
	if not exists (select from batch where batch = own and state = 'canceled') then
		held_jobs := array(select job_no from output_queue where batch = own
			except select blocked_outputs(own));
		later_jobs := undecided_jobs(own);
	end if;
	return (with versions as (
		select n, n_later, send, send::json ->> 'from' as sender, counts
		from pending_versions(own) counts
		join profile on profile.profile_sha = decode(counts.profile_sha, 'hex'))
	select json_build_object('addresses', count_addresses(held_jobs, later_jobs),
		'senders', (select coalesce(json_agg(s order by n desc, "from"), '[]') from (
			select sender as "from", sum(n) as n from versions
			where send is not null and n > 0 group by 1) s),
		'sole_sender', (select max(sender) from versions where n > 0
			having count(distinct coalesce(sender, '')) = 1),
		'n_unsent', coalesce(sum(n) filter (where send is null), 0),
		'n_later', coalesce(sum(n_later) filter (where send is not null), 0),
		'n_since_check', count_changed_since_check(own, held_jobs),
		'has_sender', exists (select from v_sender where paused_at is null),
		'pause_detail', (select max(pause_detail) from v_sender
			having count(*) = count(paused_at)),
		'versions', coalesce(json_agg(counts), '[]'))
	from versions);
end $$;

-- ---- privileges ----

grant execute on routine pending_versions to draftmill_operator;
grant execute on routine release_outlook to draftmill_worker, draftmill_operator, draftmill_reader;
