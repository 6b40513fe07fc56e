-- The queries of `draftmill profile test --batch`, which takes its cases from people's decisions.

-- name: profile_test_ids
-- For each profile of batch $1, up to $2 ids whose texts people have judged, as their first keys.
-- The order is pseudorandom but fixed. The kinds of decisions take turns, so that one replacement
-- in a million texts does not crowd out the reviews. No critic reads a standard text.
with bounds as (select min(job_no) as low, max(job_no) as high from job where batch = $1),
judged (job_no, kind) as (
	select job_no, reason from review_end where reason in ('approve', 'edit')
	union all
	select job_no, 'read' from score where score >= 3
	union all
	select job_no, kept::json ->> 'cause' from job
	where kept is not null and batch = $1 and kept::json ->> 'cause' in ('edit', 'replace')
),
ranked as (
	select profile, job_no,
		row_number() over (partition by profile, kind order by hashint8(job_no), job_no)
			as turn
	from judged
	cross join lateral (
		select profile from job
		where job_no = judged.job_no and batch = $1 and not is_erased(salt)
			and standard is distinct from 'used'
		offset 0 -- or the planner may read the whole batch to find a few jobs
	) own
	where job_no between (select low from bounds) and (select high from bounds)
),
ids as (
	select profile, (select first_key from job_key where job_no = ranked.job_no) as first_key,
		min(turn) as turn
	from ranked where turn <= $2::int
	group by 1, 2
)
select json_build_object('is_known', (select low is not null from bounds), 'profiles', array(
	select json_build_object('name', profile,
		'ids', (array_agg(first_key order by turn, first_key))[1:$2])
	from ids where first_key is not null group by profile order by profile));

-- fragment: with_opinions
-- `opinions` has all that people have finally said about the texts of the id with the first key $1.
-- An edit is two of them: one text was `corrected`, and another was `written`.
with jobs as materialized (
	select j.*, message_of(j.payload) -> 'kept' as plan, t.final_draft, t.decided,
		(select reason from review_end where job_no = k.job_no) as verdict,
		-- A person's edit counts before a worker gets to it.
		coalesce(t.body, array_to_string(array(select json_array_elements_text(
			message_of(j.payload) #> '{kept,parts}')), E'\n\n')) as body
	from jobs_of_id($1) k
	cross join lateral (select * from job where job_no = k.job_no offset 0) j
	left join lateral (select * from final_text(k.job_no) offset 0) t on true
),
said (job_no, at, opinion, body, from_no) as (
	select job_no, (decided).at, case
			when verdict in ('reject', 'revise') then 'doubted'
			when regexp_replace(body, '\s', '', 'g')
				= regexp_replace((final_draft).body, '\s', '', 'g') then 'approved'
			else 'corrected' end,
		(final_draft).body::text, null::bigint
	from jobs where verdict in ('approve', 'edit', 'reject', 'revise')
	union all
	select job_no, (decided).at, 'written', body, null from jobs where verdict = 'edit'
	union all
	select job_no, s.at, case when score >= 3 then 'read' else 'defect' end, body, null
	from jobs, lateral (select score, at from v_score where job_no = jobs.job_no offset 0) s
	union all
	select later.job_no, '-infinity',
		case later.plan ->> 'cause' when 'review' then 'doubted' else 'corrected' end,
		earlier.body, earlier.job_no
	from jobs later join jobs earlier on earlier.job_no = (later.plan ->> 'from_no')::bigint
	where later.round = 0 and later.plan ->> 'cause' in ('edit', 'replace', 'review')
	union all
	select job_no, '-infinity', 'written', coalesce((final_draft).body, body), null
	from jobs where round = 0 and plan ->> 'cause' in ('edit', 'replace')
),
opinions as (
	select said.*, rank() over (order by revision, round, said.at) as n
	from said join jobs using (job_no)
	where said.body <> ''
)

-- name: profile_test_decisions
-- The decisions that stand on the texts of the id with the first key $1, in batch $2 and under the
-- profile $3. The last opinion on a text counts, so a text that a rerun has kept appears once. A
-- text in which anybody has found a defect is never clean.
:with_opinions
, standing as (
	select distinct on (body) * from opinions
	where opinion <> 'defect'
	order by body, n desc, opinion
)
select id, opinion, from_no is not null and plan ->> 'cause' = 'replace' as is_replacement,
	current_text(job_no), case when from_no is not null then current_text(from_no) end,
	(final_draft).body, (final_draft).fields,
	to_json(array(select (decided).note from jobs
		where revision = own.revision and round < own.round and verdict = 'revise'
		order by round)) as requests
from standing join jobs own using (job_no)
where batch = $2 and profile = $3 and standard is distinct from 'used'
	and (opinion = 'corrected' or opinion in ('approved', 'read') and not exists (
		select from opinions where body = standing.body and opinion = 'defect'))
	and not exists (select from jobs
		where is_erased(salt) and revision >= own.revision
			or (select true from erasure_request where job_no = jobs.job_no))
order by n;
