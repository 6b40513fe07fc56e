-- Reads a job's issues together with the refiner's objections and the critic's rulings on them. An
-- objection either disputes an issue, or questions a passage that the critic has not flagged.
-- 0030_objections.sql describes the columns. An erased job has no objections.

-- Returns the objections that the refiner has raised against the critiques of job @number.
--   shown            The objection and the critic's ruling on it, as JSON for display.
--   open_place       For an unresolved objection, the position of its passage in the final draft.
--   disputed_issues  The numbers (issue.n) of the issues that the objection disputes.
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

-- Whether the text that @issue quotes overlaps @passage, an {at, length, text} in the same draft.
create or replace function quotes_passage(issue jsonb, passage jsonb) returns boolean
language sql immutable as $$
	select case when (issue -> 'is_ambiguous')::boolean
		then strpos(passage ->> 'text', issue ->> 'snippet') > 0
		else (issue ->> 'at')::int >= 0 and (issue ->> 'at')::int - (passage ->> 'at')::int
			between 1 - (issue ->> 'length')::int and (passage ->> 'length')::int - 1
	end
$$;

-- Returns the issues that the critic and external tools have raised in job @number.
--   shown             The issue and the refiner's objections to it, as JSON for display.
--   is_ruling         The issue only restates the critic's ruling that a passage is wrong.
--   standing_step_no  The critique under which to display the issue. Null hides the issue.
create or replace function issues_of(number bigint)
returns table (step_no int, n smallint, severity smallint, shown jsonb, is_ruling boolean,
	standing_step_no int)
language plpgsql stable security definer rows 5 set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
begin
	return query
	with objections as materialized (select * from objections_of(number)),
	critiques as materialized (
		select step_no, draft_no, rulings,
			max(step_no) over same_list as last_step_no,
			max(step_no) filter (where not is_rulings_only) over same_list
				as last_full_step_no
		from critique
		where job_no = number and valid
		-- Group the critic's critiques by draft. A critique from a tool, recognized by its
		-- null verdict, is never grouped with others.
		window same_list as (
			partition by draft_no, case when verdict is null then step_no end)
	),
	-- Links each of the refiner's objections to two kinds of issues: those that it disputes,
	-- and those that the critic raised when ruling on it.
	links (step_no, n, objection, is_disputed, is_cleared, shown) as materialized (
		select disputed_step_no, n, objection, true, n = any(cleared_issues), shown
		from objections
		cross join lateral unnest(disputed_issues) n
		union all
		select critiques.step_no, n, objection, false, false,
			shown || jsonb_build_object(
				'draft_no', critiques.draft_no, 'at', at, 'length', length,
				'ruling', ruling, 'ruling_reason', reason)
		from critiques
		cross join lateral jsonb_to_recordset(rulings::jsonb) as ruled (
			objection int, at int, length int, ruling text, reason text, issues int[])
		join objections using (objection)
		cross join lateral unnest(ruled.issues) n
	),
	issues as materialized (
		select issue.step_no, issue.n, severity, last_step_no, last_full_step_no,
			objection_nos, is_disputed,
			(category = 'ruling' and suggestion = any(reasons)) is true as is_ruling,
			(to_jsonb(issue) - '{job_no, step_no, seal}'::text[]) || jsonb_build_object(
				'objections', coalesce(linked.objections, '[]'),
				'is_disputed', is_disputed,
				'is_cleared', is_cleared) as shown
		from issue
		left join critiques using (step_no)
		cross join lateral (
			select jsonb_agg(shown order by objection) as objections,
				array_agg(objection) as objection_nos,
				array_agg(shown ->> 'ruling_reason') as reasons,
				bool_or(is_disputed) is true as is_disputed,
				bool_or(is_cleared) is true as is_cleared
			from links
			where (links.step_no, links.n) = (issue.step_no, issue.n)
		) linked
		where job_no = number
	)
	select step_no, n, severity, shown, is_ruling, case
		-- Omit a ruling that is already shown beside the disputed issue.
		when is_ruling and exists (
			select from issues disputed
			where disputed.is_disputed
				and disputed.last_step_no = own.last_step_no
				and disputed.objection_nos && own.objection_nos
		) then null
		-- Omit a disputed issue if the last critique has a new issue on the same passage.
		when is_disputed and exists (
			select from issues again
			where again.step_no = own.last_step_no
				and again.step_no > own.step_no
				and not again.is_ruling
				and again.objection_nos @> own.objection_nos
		) then null
		when is_disputed or step_no >= last_full_step_no then last_step_no
	end
	from issues own;
end $$;

-- ---- privileges ----

grant execute on routine objections_of, issues_of
	to draftmill_worker, draftmill_operator, draftmill_reader;
