-- What there is to read in a batch. A text that a person has approved needs no second reader. A
-- standard text needs one for each language, so one output is its example. Every other text is a
-- model's, and those are the population of a spot check; see spot_checks.sql.

-- Who answers for the text of each job that has an output: a `person`, the `standard` text or a
-- `model`. Replacing words approves a text without reading it, which does not count here.
create or replace view v_output_author as
select job_no, batch, case
	when outcome = 'escalated' or strpos(kept, 'approval_no') > 0 and draft_no = 0
		and kept::jsonb @? '$ ? (exists(@.approval_no) && !exists(@.unread ? (@ == true)))'
		then 'person'
	when standard = 'used' and draft_no = 0 then 'standard'
	else 'model' end as author, profile_sha, coalesce(language, 'en') as language, kept, payload
from job join outcome using (job_no);

-- The outputs of a batch that are released, or ready to be released.
create or replace function live_outputs(name text) returns setof bigint
language sql stable set search_path = draftmill, pg_temp as $$
	select job_no from output_queue where batch = name
		and not exists (select from batch where batch = name and state = 'canceled')
	except select blocked_outputs(name)
	union all
	select job_no from job j, lateral (select from release r where r.job_no = j.job_no
		and not exists (select from withdrawal w where w.job_no = j.job_no) offset 0) r
	where batch = name
$$;

-- The newest revision and round of the id of job @number.
create or replace function newest_job_of(number bigint) returns bigint language plpgsql stable
security definer set search_path = draftmill, pg_temp as $$
begin
	return coalesce((select k.job_no from job_key own, jobs_of_id(own.first_key) k
		where own.job_no = number order by k.revision desc, k.round desc limit 1), number);
end $$;

-- The job in which people have read the text of job @number and found no defect, or null. That is
-- the job itself, or an earlier revision from which it has kept the text.
create or replace function spot_checked_job(number bigint) returns bigint language plpgsql stable
set search_path = draftmill, pg_temp as $$
begin
	return (select max(n) from (select number union
			select k.job_no from job_key own, jobs_of_id(own.first_key) k
			where own.job_no = number) revisions (n)
		where case when (select min(score) from v_score where job_no = n) > 2
			then current_job_of(n) = number and not exists (
				select from job_key own, jobs_of_id(own.first_key) k, lateral (
					select kept from job where job_no = k.job_no offset 0) j
				where own.job_no = n and k.revision > own.revision and k.round = 0
					and coalesce(kept::json ->> 'plan', 'write') = 'write')
			end);
end $$;

-- The first @max_rows outputs of a batch that a model wrote and nobody has approved. With @after,
-- only those that follow that job and have not been read. It stops at the last one that it returns.
create or replace function model_outputs(name text, max_rows int, after bigint default null)
returns setof bigint language plpgsql stable security definer set search_path = draftmill, pg_temp
set enable_sort = off set enable_hashjoin = off as $$
begin
	return query select j.job_no from job j
	where (batch, j.job_no) > (name, coalesce(after, 0)) and batch <= name and case
		when standard = 'used'
			and (select draft_no from outcome where job_no = j.job_no) = 0 then false
		when (select state from v_job_state where job_no = j.job_no)
			not in ('held', 'released') then false
		when (select author from v_output_author where job_no = j.job_no) = 'model'
			then after is null or spot_checked_job(j.job_no) is null end
	order by batch, j.job_no limit max_rows;
end $$;

-- The standard texts among these @outputs of a batch, each with the first job that gets it. A
-- `wording` stands for one language's words in the profile, so it outlasts any other change of
-- that. A region has its own if the profile has a text for one. A text that people have changed
-- is known by its `changes` since it was written: it shares them only with texts of the same
-- profile in which the same words were replaced alike, and an edit is unlike any other.
create or replace function standard_texts(name text, outputs bigint[])
returns table (wording bytea, example_no bigint, n_jobs int) language plpgsql stable
set search_path = draftmill, pg_temp set plan_cache_mode = force_custom_plan
set enable_seqscan = on as $$
begin
	return query with versions as materialized (
		select profile_sha, language, words::text, words @? '$[*].keyvalue().key
			? (@ like_regex "-")' as has_regions
		from (select distinct profile_sha, coalesce(language, 'en') as language from job
			where batch = name and standard = 'used') used
		join profile using (profile_sha), lateral (
			select jsonb_agg(case jsonb_typeof(t) when 'object' then coalesce((
					select jsonb_object_agg(key, value) from jsonb_each(t)
					where split_part(key, '-', 1) = language),
					jsonb_build_object(language, t -> 'default'))
				else jsonb_build_object(language, t) end order by field) as words
			from jsonb_each(body::jsonb #> '{standard_text,draft}') f (field, t)) w),
	kinds as (
		select language, words, min(job_no) as first_no, count(*) as n,
			case when has_regions then lower(message_of(payload) ->> 'language')
				end as region,
			case when strpos(kept, 'edit_no') > 0 then (
				with recursive earlier (n) as (select a.job_no union all
					select (select from_no from v_kept
						where job_no = n and plan <> 'write')
					from earlier where n is not null)
				select array_agg(case when cause = 'replace' and unread
					then concat(j.profile_sha,
						message_of(j.payload) #>> '{kept,note}')
					else n::text end order by revision)
				from earlier, lateral (select * from job left join v_kept
					using (job_no) where job_no = n offset 0) j
				where cause in ('edit', 'replace') or round > 0 or (select true
					from decision where job_no = n and verdict = 'edit' limit 1)
				) end as changes
		from v_output_author a join versions using (profile_sha, language)
		-- Without the sum, the planner looks up each of the outputs in both tables.
		where batch = name and job_no + 0 = any(outputs) and author = 'standard'
		group by language, words, region, changes)
	select sha256(convert_to(row(language, coalesce(changes::text, words), region)::text,
		'UTF8')), min(first_no), sum(n)::int from kinds group by 1;
end $$;

-- Whether the examples of draw @number no longer show the standard texts of its batch: one is new,
-- or no job gets one that has a defect. That defect may also have been in the example's template or
-- row, so it ends with the example's job.
create or replace function needs_other_examples(number bigint) returns boolean
language plpgsql stable security definer set search_path = draftmill, pg_temp as $$
declare
	name text;
	has_new_jobs boolean;
	shown bytea[];
	defective bytea[];
	is_replaced boolean;
begin
	select batch, n_jobs <> count_batch_jobs(batch) into name, has_new_jobs from spot_check
		where draw_no = number and other_outputs is not null;
	select coalesce(array_agg(wording), '{}'), array_agg(wording) filter (where worst <= 2),
			bool_or(worst <= 2 and newest_job_of(d.job_no) <> d.job_no)
		into shown, defective, is_replaced
		from sample d, lateral (
			select min(score) as worst from v_score where job_no = d.job_no) s
		where draw_no = number and wording is not null;
	if is_replaced then
		return true;
	elsif name is null or not has_new_jobs and defective is null
		or not exists (select from job where batch = name and standard = 'used')
	then
		return false;
	end if;
	return (select (array_agg(wording) <@ shown) is false
			or not coalesce(array_agg(wording), '{}') @> coalesce(defective, '{}')
		from standard_texts(name, array(select live_outputs(name))));
end $$;

-- Lets job @number be scored although it was not drawn, if a model wrote it and its batch has a
-- spot check. The score is no part of the bound.
create or replace function add_to_spot_check(number bigint) returns void
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	insert into sample (job_no, draw_no)
	select number, max(draw_no) from spot_check where batch = (
		select batch from v_output_author join output using (job_no)
		where job_no = number and author = 'model')
	having count(*) > 0 on conflict do nothing;
end $$;

-- The outputs of a batch that people have read, but that v_spot_check_sample does not list for its
-- latest check: those of earlier checks, earlier examples, and those that were not drawn. The
-- columns are as in that view.
create or replace function read_outside_sample(name text)
returns table (job_no bigint, id text, is_standard boolean, state text, score smallint,
	reviewer text, login text, note text) language plpgsql stable
security definer set search_path = draftmill, pg_temp as $$
declare
	last_check int;
	last_draw bigint;
begin
	select max(check_no), max(draw_no) into last_check, last_draw
		from spot_check where batch = name;
	return query with outside as (
		select d.job_no, bool_or(wording is not null) as is_example
		from spot_check c, lateral (
			select * from sample where draw_no = c.draw_no offset 0) d
		where c.batch = name group by d.job_no
		having not bool_or(position is not null and check_no = last_check
			or wording is not null and c.draw_no = last_draw))
	select o.job_no, (select j.id::text from job j where j.job_no = o.job_no), is_example,
		case when s.score <= 2 then 'defect' else 'acceptable' end,
		s.score, s.reviewer, s.login, s.note
	from outside o, lateral (select * from v_score v where v.job_no = o.job_no
		order by v.score, v.at limit 1) s;
end $$;

-- The newest job of each id in which a reading of the batch has found a defect that is neither
-- fixed nor withdrawn. An approval of the very same output fixes nothing until its draft changes.
create or replace function unfixed_defects(name text)
returns table (job_no bigint, id text, state text) language plpgsql stable
security definer set search_path = draftmill, pg_temp as $$
begin
	return query select distinct n.job_no, n.id::text, public_state
	from spot_check c join sample d using (draw_no),
		lateral (select s.job_no, s.current_no from score s
			where s.job_no = d.job_no and score <= 2 offset 0) defect,
		lateral (select v.job_no, v.id, public_state from v_job_state v
			where v.job_no = (select newest_job_of(defect.job_no)) offset 0) n
	where c.batch = name and wording is null and (public_state in ('running', 'needs_review')
		or public_state in ('held', 'released') and current_job_of(d.job_no) = n.job_no
			and (select body from output o where o.job_no = coalesce((select approval_no
				from v_approval a where a.job_no = n.job_no), n.job_no)) in (
				select body from output o
				where o.job_no in (d.job_no, current_no)));
end $$;

-- ---- privileges ----

grant execute on routine model_outputs, add_to_spot_check to draftmill_operator;
grant execute on routine newest_job_of, needs_other_examples, read_outside_sample, unfixed_defects
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant select on v_output_author to draftmill_reader;
