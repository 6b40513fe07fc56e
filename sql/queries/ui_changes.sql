-- The query of the web UI's list of changed texts.

-- name: ui_changes
-- A page of up to 20 jobs of batch $1 whose text has changed since an earlier revision. It lists
-- the newest first, starting below job_no $2. No index can find such jobs, so the query examines at
-- most $3 jobs, and returns where to continue in `next`. Returns no row for an unknown batch.
with examined as not materialized (
	select job_no, round, kept from job
	where batch = $1 and job_no < coalesce($2::bigint, 1::bigint << 62)
	order by job_no desc limit $3::int
),
-- The jobs whose text may have changed. This cheap test avoids loading the texts of most jobs.
candidates as (
	select * from examined
	where kept is not null and case
		when exists (select from replacement where job_no = examined.job_no offset 0)
			then false
		when round > 0
			or kept::json ->> 'plan' = 'write'
			or kept::json ->> 'cause' in ('edit', 'replace') then true
		else (select draft_no > 0 from outcome where job_no = examined.job_no)
			or exists (select from decision
				where job_no = examined.job_no and verdict = 'edit' offset 0)
		end
	offset 0
),
changed as (
	select job_no, kept::json as kept, before, after
	from candidates
	cross join lateral (
		select (select body from final_text(job_no)) as after,
			(select body from final_text(
				nearest_text((kept::json ->> 'from_no')::bigint, false))) as before
		offset 0
	) texts
	where before <> after
		and not exists (select from job where parent_no = candidates.job_no offset 0)
	limit 21
),
page as (select * from changed order by job_no desc limit 20),
shown as (
	select page.job_no, to_json(details) as entry
	from page
	cross join lateral (
		select page.job_no::text, job.id, label.customer, job.language,
			status.state, before, after,
			page.kept ->> 'cause' as cause,
			page.kept ->> 'actor' as actor,
			page.kept ->> 'login' as login,
			(select body::json ->> 'format' = 'markdown' from profile
				where profile_sha = job.profile_sha) as is_markdown,
			(select fields = '{}' from final_text(page.job_no)) as is_typed
		from job
		join v_job_label label using (job_no)
		join v_job_state status using (job_no)
		where job_no = page.job_no offset 0
	) details
)
select json_build_object(
	'batch', batch,
	'n_running', n_jobs - n_done,
	'is_live', state = 'running' and n_done < n_jobs,
	'next', case when (select count(*) from changed) > 20
		then (select min(job_no)::text from page)
		else (select job_no::text from examined offset $3 - 1) end,
	'jobs', array(select entry from shown order by job_no desc))
from v_batch where batch = $1;
