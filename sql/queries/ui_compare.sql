-- The queries of the web UI's compare page.

-- name: ui_compare_metrics
-- Lays out the chart of confidence intervals on the compare page. $1 is the JSON from the query
-- comparison_result. All rates are drawn on one axis, and `x` is a position on it from 0 to 1. The
-- cost is not drawn.
with metrics as (
	select *, case when not is_cost then 2.1 * max(greatest(abs(difference_low),
		abs(difference_high), abs(difference), 0.01)) over (partition by is_cost)
		end as width
	from json_array_elements($1::json -> 'findings') with ordinality as e (item, place),
		json_to_record(item) as m (metric text, difference float8,
			difference_low float8, difference_high float8),
		lateral (select metric = 'cost_per_1000_jobs' as is_cost) c)
select json_build_object(
	'lacks_required', $1::jsonb @? '$.missing_variables[*] ? (@.is_required == true)',
	'untested', (select string_agg(v ->> 'name', ', ')
		from json_array_elements($1::json -> 'missing_variables') v
		where v ->> 'is_required' = 'false'),
	'has_changes', json_array_length($1::json -> 'changes') > 0,
	'baseline_version', left($1::json #>> '{baseline,version}', 7),
	'candidate_version', left($1::json #>> '{candidate,version}', 7),
	'n_left_out', (select sum(value::int) from json_each_text($1::json -> 'left_out')),
	'rows', json_agg(item::jsonb || jsonb_build_object('x', 0.5 + difference / width,
		'x_low', 0.5 + difference_low / width, 'x_high', 0.5 + difference_high / width,
		'is_cost', is_cost, 'has_range', difference_low is not null,
		'sides', array(select json_build_object('side', side, 'value', item -> side,
				'low', item -> (side || '_low'), 'high', item -> (side || '_high'))
			from unnest(array['baseline', 'candidate']) side)) order by place))
from metrics;

-- fragment: compared_page
-- Selects the pairs of a baseline job and a candidate job that the compare page shows:
--   pairs   all pairs of evaluation $1 that can be compared
--   listed  the pairs that belong on tab $2
--   page    ten of the listed pairs, starting at the one with the baseline job $3
pairs as materialized (
	select *,
		array['all', judged, case when baseline_is_ok and not candidate_is_ok
			then 'newly-needs-review' end] as tabs,
		(select body from draft
			where job_no = baseline_no and draft_no = baseline_draft_no)
		= (select body from draft
			where job_no = pair.job_no and draft_no = candidate_draft_no)
			as is_identical
	from v_evaluation_pair pair
	cross join lateral (
		select baseline_passed or baseline_high_stakes as baseline_is_ok,
			candidate_passed or candidate_high_stakes as candidate_is_ok
	) results
	where batch = $1 and left_out is null
),
-- Pairs with different outcomes come first, and then those with different texts.
listed as (
	select *, row_number() over (order by
		(baseline_passed, baseline_high_stakes)
			= (candidate_passed, candidate_high_stakes),
		is_identical is true,
		baseline_no) as place
	from pairs
	where $2 = any(tabs)
),
page as (
	select * from listed
	where place >= coalesce(
		(select min(place) from listed where baseline_no = $3::bigint), 0)
	order by place
	limit 10
),

-- fragment: compared_sides
-- The two final drafts of each compared pair of jobs, with their flagged passages. The page shows
-- drafts rather than outputs, because outputs can contain the values of private variables.
sides as (
	select place, side, number::text as job_no, passed,
		micro_usd / 1e6 as usd,
		job.language,
		is_erased(job.salt) as is_erased,
		(select count(*) from draft
			where job_no = number and draft_no <= final_no
				and origin = 'repaired') as n_repairs,
		(select count(*) from draft
			where job_no = number and draft_no <= final_no
				and origin = 'refined') as n_refinements,
		(select body from draft
			where job_no = number and draft_no = final_no) as body,
		(select fields = '{}' from draft
			where job_no = number and draft_no = final_no) as is_typed,
		exists (select from profile
			where profile_sha = job.profile_sha
				and body::jsonb ->> 'format' = 'markdown') as is_markdown,
		array(select json_build_object('at', at, 'length', length,
				'no', null, 'is_serious', source = 'check')
			from job_issues(number, number)
			where draft_no = final_no and at >= 0 and length > 0
			order by at, source <> 'check') as marks
	from page
	cross join lateral (values
		('baseline', baseline_no, baseline_draft_no,
			baseline_is_ok, baseline_micro_usd),
		('candidate', job_no, candidate_draft_no,
			candidate_is_ok, candidate_micro_usd)
	) shown (side, number, final_no, passed, micro_usd)
	cross join lateral (
		select language, salt, profile_sha from job
		where job_no = number limit 1
	) job
),

-- name: ui_compare_pairs
-- One page of an evaluation's pairs of drafts, with its tabs and the links to other pages. $1 is
-- the evaluation, $2 the tab, and $3 the baseline job with which the page begins.
with
:compared_page
:compared_sides
-- The profile versions in which a variable of type `name` is private. If either job of a compared
-- pair uses such a version, the page hides the customer's name.
private_names as materialized (
	select profile_sha from profile
	where profile_sha in (
			select unnest(array[baseline_profile_sha, candidate_profile_sha])
			from page)
		and body::jsonb @? '$.variables.** ? (@.type == "name" && @.private == true)'
),
shown_pairs as (
	select id, baseline_no::text, judged, is_identical,
		(select customer from v_job_label
			where job_no = baseline_no and not exists (
				select from private_names where profile_sha
					in (baseline_profile_sha, candidate_profile_sha))),
		array(select to_json(sides) from sides
			where sides.place = page.place order by side) as sides
	from page
	order by place
),
-- The tabs that filter by the judge's verdict are hidden until the judge has rated a pair of texts.
shown_tabs as (
	select tab, tab = $2 as is_current,
		(select count(*) from pairs where tab = any(tabs)) as n
	from unnest(array['all', 'win', 'loss', 'tie', 'newly-needs-review']) tab
	where tab not in ('win', 'loss', 'tie')
		or exists (select from pairs where judged is not null)
)
select json_build_object(
	'show', $2::text,
	'tabs', array(select to_json(shown_tabs) from shown_tabs),
	'first', first,
	'last', last,
	'n_listed', (select count(*) from listed),
	'previous', (select baseline_no::text from listed
		where place = greatest(first - 10, 1) and first > 1),
	'next', (select baseline_no::text from listed where place = last + 1),
	'pairs', array(select to_json(shown_pairs) from shown_pairs))
from (select min(place) as first, max(place) as last from page) bounds;
