-- The queries of the jobs page. $1 is a filter, which sql/routines/ui/search.sql describes.

-- fragment: listed_jobs
-- What the jobs page shows for each job_no in `found.page`. In a text search, this includes the
-- job's text as `body`, and the positions of the matches as `marks`.
listed as (
	select job_no::text as no, job_no, l.*, customer, email, is_erased, cost_usd, finished_at,
		subject, opening, is_markdown, pattern,
		(select fields = '{}' from final_text(job_no) where pattern is not null)
			as is_typed,
		case when pattern is not null then body end as body,
		find_words(body, pattern) as marks, lacks_fixed_subject(job_no),
		(select state from v_email_state e where e.job_no = job_no.job_no) as email_state,
		(select json_build_object('reason', reason,
				'reply', coalesce(reply, reply_code::text))
			from v_email e
			where e.job_no = job_no.job_no and e.state in ('failed', 'unknown')
		) as email_failure,
		(select referral from v_referral r
			where r.job_no = job_no.job_no and l.state = 'needs_review')
	from found, words_pattern($1::jsonb ->> 'text') pattern, unnest(page) as job_no
	left join lateral shown_text(job_no) on true, lateral (
		select id, batch, state, reason, language, canceled_for
		from v_job_list l where l.job_no = job_no.job_no
		union all -- a replaced job, in the list of a figure
		select id, batch, state,
			(select stop_reason from outcome o where o.job_no = s.job_no),
			(select coalesce(language, 'en') from job j where j.job_no = s.job_no), null
		from v_job_state s where s.job_no = job_no.job_no and $1::jsonb ? 'figure'
		limit 1) l, lateral (
		select customer, email,
			exists (select from erasure z where z.job_no = j.job_no) as is_erased,
			(cost_micro_usd + kept_cost(j.job_no)) / 1e6 as cost_usd,
			o.at as finished_at
		from v_job_label j left join outcome o using (job_no)
		where j.job_no = job_no.job_no offset 0) more)

-- name: ui_jobs
-- One page of 20 jobs that match filter $1.
--   $2  when paging forward: list the jobs older than this job_no
--   $3  when paging back: list the jobs newer than this job_no
--   $4  how many jobs are on the preceding pages
-- If counting all matches is too much work, `total` is null, and `at_least` is a lower bound.
with newer as (
	select * from find_jobs($1, $3, true, 20) where $3::bigint is not null),
start as materialized (
	select after, case when after is null then 0 else coalesce($4::int, 0) end as n_before
	from (select coalesce($2::bigint, (select stopped_at + 1 from newer)) as after) s),
found as materialized (
	select *, jobs[:20] as page, n_before + cardinality(jobs) as n
	from start, find_jobs($1, after, false, 2000)),
:listed_jobs
select json_build_object(
	'jobs', (select json_agg(to_jsonb(listed) - 'job_no' order by
		case any_case(id) when any_case($1::jsonb ->> 'q')
			then coalesce(finished_at, now()) end desc nulls last,
		job_no desc) from listed),
	'has_jobs', page <> '{}',
	'exact', case when after is null then coalesce(
		(select min(no) from listed where id = $1::jsonb ->> 'q' having count(*) = 1),
		(select min(no) from listed
			where any_case(id) = any_case($1::jsonb ->> 'q') having count(*) = 1),
		-- A number also opens an earlier round or a replaced job, which no list has.
		(select job_no::text from job where job_no = substring(
			normalize($1::jsonb ->> 'q', nfkc) from '^#?([0-9]{1,18})$')::bigint)) end,
	'first', n_before + 1, 'last', n_before + cardinality(page),
	'total', case when stopped_at is null then n end,
	'at_least', case when n >= 1000 then n / 1000 * 1000 else n end,
	'previous', case when after is not null then json_build_object(
		'before', (after - 1)::text, 'skipped', greatest(n_before - 20, 0)) end,
	'next', case when cardinality(jobs) > 20 or stopped_at is not null then json_build_object(
		'after', coalesce(page[20], stopped_at)::text,
		'skipped', n_before + cardinality(page)) end)
from found;

-- name: ui_jobs_by_text
-- One page of 20 results of a text search, at offset $2, and the total number of matching jobs.
with found as materialized (
	select coalesce($2::int, 0) as n_before, count(*) as n,
		count(*) filter (where status = 'held') as n_held,
		count(*) filter (where status = 'needs_review') as n_reviews,
		count(*) filter (where status = 'released') as n_released,
		(array_agg(job_no order by job_no desc))
			[coalesce($2::int, 0) + 1 : coalesce($2::int, 0) + 20] as page
	from matching_texts($1)),
:listed_jobs
select json_build_object(
	'jobs', (select json_agg(to_jsonb(listed) - 'job_no' order by job_no desc) from listed),
	'has_jobs', page <> '{}', 'first', n_before + 1, 'last', n_before + cardinality(page),
	'total', n, 'n_held', n_held, 'n_reviews', n_reviews, 'n_released', n_released,
	'n_pending', n_held + n_reviews,
	'n_running', (select count(*) from queue join job using (job_no)
		where kind = 'run' and batch = $1::jsonb ->> 'batch'),
	'previous', case when n_before > 0
		then json_build_object('skipped', greatest(n_before - 20, 0)) end,
	'next', case when n > n_before + 20 then json_build_object('skipped', n_before + 20) end)
from found;

-- name: ui_jobs_skipped_rows
-- Up to 100 input rows that were skipped as invalid or filtered out. The JSON filter $1 selects
-- them by its search term `q` or, if it has none, by its `batch` and `status`.
select coalesce(skipped_rows_named($1::jsonb ->> 'q'), (select json_agg(r) from (
	select * from v_skipped_row
	where (batch, state) = ($1::jsonb ->> 'batch', $1::jsonb ->> 'status')
		and not $1::jsonb ? 'q'
	order by row_no limit 100) r));

-- name: ui_jobs_options
-- The options of each filter's drop-down menu. The selected value is always among them.
with options as (
	select member, value, min(place) as place from (
		select * from filter_values()
		union all
		select 'status', * from unnest('{parked, running, needs_review, held, released,
			withdrawn, rejected, closed, canceled, failed}'::text[])
			with ordinality
		union all
		select 'email', * from unnest('{queued, sent, failed, unknown, canceled}'::text[])
			with ordinality
		where exists (select from email)
		union all
		select 'kind', * from unnest('{standard, model}'::text[]) with ordinality
		where $1::jsonb ? 'kind'
			or exists (select from profile where strpos(body, '"standard_text":{') > 0)
		union all
		select key, value, null from jsonb_each_text($1)) o
	group by 1, 2)
select json_object_agg(member, menu) from (
	select member, json_agg(json_build_object('value', value,
		'is_chosen', value = $1::jsonb ->> member) order by place, value) as menu
	from options group by 1) menus;
