-- How the refiner's objections and the critic's rulings are read: beside the issues that they are
-- about. 0030_objections.sql describes the columns. An erased job has no objections.

-- The objections of job @number. `shown` is one with its ruling, as in the review event: the
-- latest, except that a wrong passage was wrong even if it is amended and then cleared.
-- `open_place` is its {draft_no, at, length} in the job's final draft, if it is open there.
-- A dispute is about the `disputed_issues` of the critique in step `disputed_step_no`.
create or replace function objections_of(number bigint)
returns table (objection int, step_no int, draft_no int, kind text, shown jsonb, open_place jsonb,
	disputed_step_no int, disputed_issues int[], cleared_issues int[])
language plpgsql stable security definer rows 2 set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
begin
	return query
	with latest as materialized (
		select distinct on (objection) r.*
		from critique c, jsonb_to_recordset(c.rulings::jsonb)
			as r (objection int, ruling text, reason text, cleared_issues int[])
		where job_no = number
		order by objection, ruling = 'wrong' desc, c.step_no desc),
	places as materialized (
		select objection, jsonb_build_object('draft_no', draft_no,
			'at', p.at, 'length', length) as place
		from outcome, jsonb_to_recordset(open_objections::jsonb)
			as p (objection int, at int, length int)
		where job_no = number)
	select objection, s.step_no, o.draft_no, o.kind,
		(raised - 'issues')
			|| jsonb_build_object('ruling', ruling, 'ruling_reason', l.reason),
		place,
		(select max(c.step_no) from critique c where c.job_no = number
			and o.kind = 'dispute' and c.step_no < s.step_no and verdict is not null),
		o.issues, l.cleared_issues
	from step s, jsonb_array_elements(s.objections::jsonb) raised,
		jsonb_to_record(raised) as o (objection int, draft_no int, kind text, issues int[])
		left join latest l using (objection)
		left join places using (objection)
	where s.job_no = number
	order by objection;
end $$;

-- Whether an issue quotes a passage of its draft, which is given as {at, length, text}.
create or replace function quotes_passage(issue jsonb, passage jsonb) returns boolean
language sql immutable as $$
	select case when (issue -> 'is_ambiguous')::boolean
		then strpos(passage ->> 'text', issue ->> 'snippet') > 0
		else (issue ->> 'at')::int >= 0 and (issue ->> 'at')::int - (passage ->> 'at')::int
			between 1 - (issue ->> 'length')::int and (passage ->> 'length')::int - 1
	end
$$;

-- The issues of job @number, and the findings of its tools. `shown` has the columns of the table
-- issue, and `objections`: those by which it `is_disputed`, or whose adverse ruling it comes with.
-- An issue `is_ruling` if it was made from such a ruling, and has nothing else to say.
--
-- A dispute can give one draft several critiques. `standing_step_no` is the last of them if the
-- issue belongs in the draft's list, in which no passage is twice, and is null otherwise.
create or replace function issues_of(number bigint)
returns table (step_no int, n smallint, severity smallint, shown jsonb, is_ruling boolean,
	standing_step_no int)
language plpgsql stable security definer rows 5 set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
begin
	return query
	with objections as materialized (select * from objections_of(number)),
	critiques as materialized (
		select step_no, draft_no, rulings, max(step_no) over same_list as last_step_no,
			max(step_no) filter (where not is_rulings_only) over same_list
				as last_reading_step_no
		from critique where job_no = number and valid
		window same_list as (
			partition by draft_no, case when verdict is null then step_no end)),
	links as materialized (
		select disputed_step_no as step_no, n, objection, shown, true as is_disputed,
			n = any(cleared_issues) as is_cleared
		from objections, unnest(disputed_issues) n
		union all
		select c.step_no, n, objection, shown || jsonb_build_object('draft_no', c.draft_no,
				'at', at, 'length', length,
				'ruling', ruling, 'ruling_reason', reason),
			false, false
		from critiques c, jsonb_to_recordset(rulings::jsonb) as r (objection int, at int,
				length int, ruling text, reason text, issues int[])
			join objections using (objection), unnest(r.issues) n),
	issues as materialized (
		select i.step_no, i.n, severity, last_step_no, last_reading_step_no, numbers,
			is_disputed is true as is_disputed,
			(category = 'ruling' and suggestion = any(reasons)) is true as is_ruling,
			(to_jsonb(i) - '{job_no, step_no, seal}'::text[]) || jsonb_build_object(
				'objections', coalesce(listed, '[]'),
				'is_disputed', is_disputed is true,
				'is_cleared', is_cleared is true) as shown
		from issue i left join critiques using (step_no), lateral (
			select jsonb_agg(shown order by objection) as listed,
				array_agg(objection) as numbers,
				array_agg(shown ->> 'ruling_reason') as reasons,
				bool_or(is_disputed) as is_disputed,
				bool_or(is_cleared) as is_cleared
			from links l where (l.step_no, l.n) = (i.step_no, i.n)) own
		where job_no = number)
	select step_no, n, severity, shown, is_ruling, case
		-- The disputed issue already shows this ruling.
		when is_ruling and exists (select from issues d where d.is_disputed
			and d.last_step_no = i.last_step_no and d.numbers && i.numbers) then null
		-- The critic has flagged the disputed words again.
		when is_disputed and exists (select from issues again
			where again.step_no = i.last_step_no and again.step_no > i.step_no
				and not again.is_ruling and again.numbers @> i.numbers) then null
		when is_disputed or step_no >= last_reading_step_no then last_step_no end
	from issues i;
end $$;

-- ---- privileges ----

grant execute on routine objections_of, issues_of
	to draftmill_worker, draftmill_operator, draftmill_reader;
