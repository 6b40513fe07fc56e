-- The queries of `draftmill profile list` and `draftmill profile retire`.

-- fragment: profile_versions
select encode(profile_sha, 'hex') as version, name as profile, p.at as stored_at,
	p.actor as author, p.login, r.at as retired_at, r.actor as retired_by,
	r.login as retired_login
from draftmill.profile p left join draftmill.profile_retirement r using (profile_sha)

-- name: profile_list
-- The versions of the profile $1, or of all profiles if it is null.
select coalesce(json_agg(v order by profile, stored_at desc), '[]') from (
	:profile_versions
	where $1::text is null or name = $1) v;

-- name: profile_find
-- The profile versions whose hash, in hex, begins with $1.
select encode(profile_sha, 'hex') from draftmill.profile
where starts_with(encode(profile_sha, 'hex'), $1);

-- name: profile_retire
-- Retires the profile version with the hash $1, in the name of the person $2.
select draftmill.retire_profile(decode($1, 'hex'), $2);

-- name: profile_retired
-- For the output of `profile retire`: describes profile version $1, and counts its unfinished jobs.
-- The caller says whether it was already retired ($2), and whether a profile file has it ($3).
select to_json(v) from (
	select *, $2::boolean as was_retired, $3::boolean as is_in_files,
		(select count(*) from draftmill.queue join draftmill.job using (job_no)
			where kind = 'run' and profile_sha = decode($1, 'hex')) as n_unfinished
	from (
		:profile_versions
		where profile_sha = decode($1, 'hex')) found) v;
