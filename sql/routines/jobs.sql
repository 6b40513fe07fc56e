-- Job numbers, profile versions, and the baseline of the critic's input size.

-- A job_no is the milliseconds since 2025-01-01 UTC, shifted left by 20 bits, plus a sequence
-- number. It is also the partition key, so all rows of a job are in the same month's partitions,
-- regardless of when they were written. Dead letters are numbered in the same way.
create or replace function job_no_at(t timestamptz)
returns bigint language sql immutable parallel safe as
$$ select ((extract(epoch from t) * 1000)::bigint - 1735689600000) << 20 $$;

create or replace function job_time(n bigint)
returns timestamptz language sql immutable parallel safe as
$$ select to_timestamp(((n >> 20) + 1735689600000) / 1000.0) $$;

-- Returns the first of 4096 new job numbers, based on the server's clock. The mask 1044480 is
-- 255 * 4096, because 256 blocks fit into one millisecond.
create or replace function allocate_job_numbers() returns bigint language sql volatile as
$$ select draftmill.job_no_at(clock_timestamp()) | (nextval('draftmill.job_no_block') & 1044480) $$;

-- Stores a profile version for `submit`. It validates the members that views cast, because one bad
-- row would break those views for everyone.
create or replace function store_profile(body text) returns void
language plpgsql strict security definer set search_path = draftmill, pg_temp as $$
declare
	given constant json := body::json;
begin
	if octet_length(body) > 4 << 20 or num_nulls(body::jsonb, (given ->> 'pass_score')::int,
		(given ->> 'severity_threshold')::int,
		(given #>> '{limits,max_refinements}')::int) > 0
	then
		raise exception 'invalid profile version' using hint = 'use `draftmill submit`';
	end if;
	perform limit_idle_time();
	insert into profile values (sha256(convert_to(body, 'UTF8')), given ->> 'name', body)
		on conflict do nothing;
end $$;

-- Stores a profile version in a worker's commit. If an open transaction is storing the same
-- version, it raises DM002 with the version's hash as the message. An insert has no NOWAIT, so the
-- timeout takes its place.
create or replace function store_profile_nowait(sha bytea, name text, body text) returns void
language plpgsql set lock_timeout = '10ms' as $$
begin
	insert into draftmill.profile (profile_sha, name, body) values (sha, name, body)
		on conflict do nothing;
exception when lock_not_available then
	raise sqlstate 'DM002' using message = encode(sha, 'hex');
end $$;

-- The mean input tokens of a version's first critic calls. n_call is their number, at most 20.
create or replace function first_critic_input(version bytea, out n_call int,
	out input_tokens bigint)
language sql stable as $$
	select count(*)::int, round(avg(c.input_tokens))::bigint from (
		select s.input_tokens from draftmill.step s
		-- With `=` instead of `between`, the planner may scan all steps.
		where s.profile_sha between version and version
			and s.role = 'critic' and s.input_tokens is not null
			and (select baseline_no from draftmill.job where job_no = s.job_no) is null
		order by s.profile_sha, s.job_no, s.step_no limit 20) c
$$;

-- Stores the baseline of each version that has had 20 critic calls, and returns their number.
-- Workers call it daily, so it runs before the partitions with those calls can be dropped.
create or replace function record_baselines() returns bigint language sql volatile as $$
	with noted as (
		insert into draftmill.critic_input_baseline (profile_sha, n_call, input_tokens)
		select p.profile_sha, f.n_call, f.input_tokens
		from draftmill.profile p, draftmill.first_critic_input(p.profile_sha) f
		where f.n_call = 20 and not exists (select from draftmill.critic_input_baseline b
			where b.profile_sha = p.profile_sha)
		on conflict do nothing returning 1)
	select count(*) from noted
$$;

-- ---- privileges ----

grant execute on routine allocate_job_numbers, store_profile_nowait, record_baselines
	to draftmill_worker;
grant execute on routine store_profile to draftmill_worker, draftmill_operator;
grant execute on routine job_no_at, job_time, first_critic_input
	to draftmill_worker, draftmill_operator, draftmill_reader;
