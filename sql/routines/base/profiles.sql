-- Stores and retires profile versions, and records baselines for detecting prompt growth.

-- Raises an error that says who retired the profile version, if it is retired.
create or replace function require_active_profile(version bytea) returns void
language plpgsql stable as $$
declare
	r record;
begin
	select p.name, t.actor, t.login into r
	from draftmill.profile_retirement t join draftmill.profile p using (profile_sha)
	where profile_sha = version;
	if found then
		raise exception 'version % of the profile % was retired by % (%); '
			'update or change the profile''s files',
			left(encode(version, 'hex'), 12), r.name, r.actor, r.login;
	end if;
end $$;

-- Keeps a worker from storing new jobs of a retired profile version. If any of @versions is
-- retired, it raises DM003 with that version's hash as the message.
create or replace function refuse_retired_profiles(versions bytea[]) returns void
language plpgsql stable as $$
declare
	retired constant bytea := (select profile_sha from draftmill.profile_retirement
		where profile_sha = any(versions) limit 1);
begin
	if retired is not null then
		raise sqlstate 'DM003' using message = encode(retired, 'hex');
	end if;
end $$;

-- Retires a profile version, so that new jobs cannot use it. Returns false if already retired.
create or replace function retire_profile(version bytea, actor text default null) returns boolean
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	person constant text := coalesce(actor, session_user);
begin
	if not is_name(person) then
		raise exception 'a name must be one line of 1 to 200 characters'
			using constraint = 'invalid_name';
	elsif not exists (select from profile where profile_sha = version) then
		raise exception 'no such profile version; `draftmill profile list` lists them';
	end if;
	perform limit_idle_time();
	insert into profile_retirement values (version, person) on conflict do nothing;
	return found;
end $$;

-- Stores a profile version for a command such as `draftmill submit`, or raises an error if that
-- version is retired. It checks that settings such as pass_score are integers, because views cast
-- them, and would fail on a single bad profile.
create or replace function store_profile(body text, actor text default null) returns void
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	given constant json := body::json;
	version constant bytea := sha256(convert_to(body, 'UTF8'));
	person constant text := coalesce(actor, session_user);
begin
	if octet_length(body) > 4 << 20 or num_nulls(body::jsonb, (given ->> 'pass_score')::int,
		(given ->> 'severity_threshold')::int,
		(given #>> '{limits,max_refinements}')::int) > 0
	then
		raise exception 'invalid profile version' using hint = 'use `draftmill submit`';
	end if;
	perform require_active_profile(version), limit_idle_time();
	insert into profile (profile_sha, name, body, actor)
	values (version, given ->> 'name', body, person) on conflict do nothing;
end $$;

-- Stores a profile version for a worker, which must not block. If another open transaction is
-- inserting the same version, this raises DM002 with the version's hash as the error message. The
-- short lock_timeout stands in for NOWAIT, which INSERT lacks.
create or replace function store_profile_nowait(sha bytea, name text, body text) returns void
language plpgsql set lock_timeout = '10ms' as $$
begin
	insert into draftmill.profile (profile_sha, name, body) values (sha, name, body)
		on conflict do nothing;
exception when lock_not_available then
	raise sqlstate 'DM002' using message = encode(sha, 'hex');
end $$;

-- Returns the mean input tokens of a profile version's first 20 critic calls, and how many of those
-- calls exist. Evaluation jobs and jobs that reused an earlier text are left out.
create or replace function first_critic_input(version bytea, out n_calls int,
	out input_tokens bigint)
language sql stable set search_path = draftmill, pg_temp as $$
	select count(*)::int, round(avg(c.input_tokens))::bigint from (
		select s.input_tokens from draftmill.step s
		-- With `=` instead of `between`, the planner may scan all steps.
		where s.profile_sha between version and version
			and s.role = 'critic' and s.input_tokens is not null
			and (select baseline_no is null and not draftmill.has_kept_text(kept, round)
				from draftmill.job where job_no = s.job_no)
		order by s.profile_sha, s.job_no, s.step_no limit 20) c
$$;

-- Saves the mean input tokens of each profile version's first 20 critic calls, as the baseline for
-- detecting prompt growth. Returns how many baselines were added. Workers call this daily, so that
-- a baseline is saved before retention deletes those calls.
create or replace function record_baselines() returns bigint language sql volatile
set search_path = draftmill, pg_temp as $$
	with noted as (
		insert into draftmill.critic_input_baseline (profile_sha, input_tokens)
		select p.profile_sha, f.input_tokens
		from draftmill.profile p, draftmill.first_critic_input(p.profile_sha) f
		where f.n_calls = 20 and not exists (select from draftmill.critic_input_baseline b
			where b.profile_sha = p.profile_sha)
		on conflict do nothing returning 1)
	select count(*) from noted
$$;

-- ---- privileges ----

grant execute on routine store_profile_nowait, refuse_retired_profiles, record_baselines
	to draftmill_worker;
grant execute on routine store_profile, require_active_profile, retire_profile
	to draftmill_worker, draftmill_operator;
grant execute on routine first_critic_input
	to draftmill_worker, draftmill_operator, draftmill_reader;
