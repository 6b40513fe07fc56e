-- The query of the web UI's list of changed texts.

-- name: ui_changes
-- Up to 20 jobs of batch $1 below the number $2, newest first, whose text differs from the one that
-- they started from. Returns no row if the batch is unknown.
--
-- No index knows these jobs, so a page looks at no more than $3, and rules out most of them without
-- reading a text. `next` is where the following page begins.
with examined as not materialized (
	select job_no, round, kept from job
	where batch = $1 and job_no < coalesce($2::bigint, 1::bigint << 62)
	order by job_no desc limit $3::int),
changed as (
	select job_no, kept::json as kept, before, after from (
		select * from examined j where kept is not null and case
			when exists (select from replacement where job_no = j.job_no offset 0)
				then false
			when round > 0 or kept::json ->> 'plan' = 'write'
				or kept::json ->> 'cause' in ('edit', 'replace') then true
			else (select draft_no > 0 from outcome where job_no = j.job_no)
				or exists (select from decision
					where job_no = j.job_no and verdict = 'edit' offset 0) end
		offset 0) j,
		lateral (select (select body from final_text(j.job_no)) as after, (select body
			from final_text(nearest_text((kept::json ->> 'from_no')::bigint, false)))
			as before offset 0) texts
	where before <> after and not exists (select from job where parent_no = j.job_no offset 0)
	limit 21),
page as (select * from changed order by job_no desc limit 20)
select json_build_object('batch', batch, 'n_running', n_jobs - n_done,
	'is_live', state = 'running' and n_done < n_jobs,
	'next', (case when (select count(*) from changed) > 20 then (select min(job_no) from page)
		else (select job_no from examined offset $3 - 1) end)::text,
	'jobs', array(select to_json(x) from page p, lateral (
		select p.job_no::text, j.id, l.customer, j.language, s.state, before, after,
			p.kept ->> 'cause' as cause, p.kept ->> 'actor' as actor,
			p.kept ->> 'login' as login,
			(select body::json ->> 'format' from profile
				where profile_sha = j.profile_sha) as format
		from job j, v_job_label l, v_job_state s
		where j.job_no = p.job_no and l.job_no = p.job_no and s.job_no = p.job_no
		offset 0) x order by p.job_no desc))
from v_batch where batch = $1;
