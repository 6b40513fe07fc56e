-- The queries that tell a waiting command what it is waiting for.

-- name: wait_causes
-- What the jobs of batch $1 are waiting for, such as a missing API key. Only jobs in the processing
-- stages $2, such as `intake`, are counted.
select coalesce(json_agg(x order by cause), '[]') from (
	select batch, waiting_for, n_jobs, concat_ws(' ', waiting_for, case waiting_for
			when 'no_worker' then case
				when current_setting('transaction_read_only')::boolean
				then 'read_only' end
			when 'paused' then coalesce(b.reason, 'lost_commits') end) as cause,
		case waiting_for when 'paused' then b.detail
			when 'dead_letter' then (select concat_ws(': ', l.reason, l.detail)
				from draftmill.v_expected_job e
				join draftmill.dead_letter l using (dead_letter_no)
				where e.batch = $1 and e.state = 'dead_letter' limit 1)
			when 'api_key' then missing_keys
			when 'model' then (select string_agg(distinct line, '; ')
				from draftmill.v_worker,
				string_to_table(rtrim(unavailable_models, E'\n'), E'\n') as line)
			end as detail, draftmill.budget_to_finish(batch)::text as budget_to_finish,
		(select json_agg(p order by p.waiting_for in ('provider', 'gathering'), since)
			from draftmill.v_provider_wait p where p.batch = $1) as provider_waits
	from (select batch, waiting_for, sum(n_jobs) as n_jobs, max(missing_keys) as missing_keys
		from draftmill.v_batch_wait
		where batch = $1 and stage = any($2::text[]) group by 1, 2) w
	left join draftmill.batch b using (batch)) x;

-- name: wait_for_lock
-- The lock that the database process $1 is waiting for, or null.
select draftmill.describe_wait($1);
