-- Sums by day, so that reports need not read millions of jobs.
--
-- The commit that ends a job or a case also queues it in `unsummed`. A worker moves queued jobs
-- into `day_sum`, in one transaction. A reader adds the queued jobs to the stored sums. So each
-- snapshot counts each job exactly once, whether a worker runs or not.
set role draftmill_owner;
set search_path = draftmill;

create table unsummed (
	job_no bigint,
	ended  text,                                   -- the table with the new row: outcome, case_end
	primary key (job_no, ended)
);

create function queue_for_sums() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
begin
	insert into unsummed select job_no, tg_table_name from added on conflict do nothing;
	return null;
end $$;
create trigger queue_for_sums after insert on outcome referencing new table as added
	for each statement execute function queue_for_sums();
create trigger queue_for_sums after insert on case_end referencing new table as added
	for each statement execute function queue_for_sums();

-- It holds no personal data, and it outlives the months of the trail.
create table day_sum (
	batch       text collate "C",                  -- '': all jobs, with a batch or without
	measure     text collate "C",                  -- these three: see job_measures()
	kind        text collate "C",
	item        text collate "C",
	day         date,                              -- UTC; when the job or the case ended
	profile     text collate "C",
	profile_sha bytea,
	arm         text collate "C",                  -- '': none
	bin         int,                               -- times fall into bins that are 2 % wide
	n           bigint not null,                   -- these four describe the values
	total       bigint not null,
	squares     float8 not null,
	largest     bigint not null,
	primary key (measure, batch, kind, day, profile_sha, bin, item, profile, arm)
) with (fillfactor = 90);

-- The Monday of a day's week.
create function week_of(day date) returns date language sql immutable parallel safe as
$$ select day - (day - date '1970-01-05') % 7 $$;

-- Jobs that their owner took back say nothing about the loop.
create function is_withdrawn(stop_reason text) returns boolean
language sql immutable parallel safe as $$ select stop_reason in ('cancelled', 'superseded') $$;

-- The values that an ended job adds to the sums. A null value is not counted. A round after `back`
-- adds its money, calls and critiques, but it is no further text. Neither is a withdrawn job.
-- @wanted is a measure, or %.
create function job_measures(wanted text, number bigint, job_round int, taken_at timestamptz,
	o outcome) returns table (measure text, kind text, item text, value bigint)
language sql stable as $$
	select 'end', o.outcome, o.stop_reason, 0::bigint
	where 'end' like wanted and job_round = 0
	union all
	-- How long before the start of its last day the job came, in ms. It gives a batch's beginning.
	select 'age', '', '',
		(extract(epoch from date_trunc('day', o.at, 'UTC') - taken_at) * 1000)::bigint
	where 'age' like wanted
	union all
	select 'usage', v.kind,
		case when draftmill.is_withdrawn(o.stop_reason) then o.stop_reason else '' end, v.value
	from (values ('tokens_in', o.tokens_in), ('tokens_cached', o.tokens_cached),
		('tokens_out', o.tokens_out), ('cost', o.cost_micro_usd)) v (kind, value)
	where 'usage' like wanted
	union all
	-- The checks of the first draft and of the final text. The value is 1 if it was refined.
	select 'checks', case when first.n_failed > 0 then 'red' else 'green' end,
		case when final.n_failed > 0 then 'red' else 'green' end,
		(final.from_draft_no is not null)::int
	from (select n_failed from draftmill.draft where job_no = number and draft_no = (
			select coalesce(sum(chosen_draft_no), 0) from draftmill.step
			where job_no = number)) first,
		(select n_failed, from_draft_no from draftmill.draft
			where job_no = number and draft_no = coalesce(o.draft_no, draft_no)
			order by draft_no desc limit 1) final
	where 'checks' like wanted and job_round = 0 and not draftmill.is_withdrawn(o.stop_reason)
	union all
	-- One shot is what the generator cost up to its first draft. A job that never asked the
	-- generator has nothing to compare.
	select 'cost', v.kind, '', v.value
	from (select sum(cost_micro_usd)::bigint as one_shot from draftmill.step
		where job_no = number and job_round = 0 and role = 'generator'
			and step_no <= coalesce((select step_no from draftmill.draft
				where job_no = number and draft_no = 0), step_no)) s,
		lateral (values ('one_shot', s.one_shot),
			('job', case when s.one_shot is not null then o.cost_micro_usd end),
			('later_round', case when job_round > 0 then o.cost_micro_usd end)) v (kind, value)
	where 'cost' like wanted and not draftmill.is_withdrawn(o.stop_reason)
	union all
	-- Times fill many bins, so `time` and `wall_time` are summed by week. Alarms need `day_time`.
	select m.measure, t.stage, '', t.ms
	from (select role, latency_ms from draftmill.step where job_no = number and call_no is not null
		union all select 'job', o.active_ms where job_round = 0 and o.n_calls > 0
			and not draftmill.is_withdrawn(o.stop_reason)) t (stage, ms),
		(values ('time'), ('day_time')) m (measure)
	where wanted in ('%', 'time', 'day_time') and m.measure like wanted
	union all
	-- As elapsed_ms and own_ms of v_job.
	select 'wall_time', v.kind, '', greatest(v.value, 0)
	from cast(extract(epoch from o.at - taken_at) * 1000 as bigint) as elapsed,
		(select coalesce(sum(latency_ms), 0)::bigint as ms from draftmill.step
			where job_no = number and fact = 'replied') replies,
		(select coalesce(sum(latency_ms), 0)::bigint as ms from draftmill.attempt
			where job_no = number) attempts,
		lateral (values ('elapsed', elapsed),
			('own', elapsed - replies.ms - attempts.ms)) v (kind, value)
	where 'wall_time' like wanted and job_round = 0
	union all
	select 'call', role, v.item, v.value
	from draftmill.step, lateral (values ('cost', coalesce(cost_micro_usd, 0)),
		('tokens_in', tokens_in), ('tokens_out', tokens_out),
		('failed', case when fact <> 'replied' then 1 end),
		('places', n_places), ('edits', n_edits),
		('rewrites_taken', case when n_places = 0 then (rejected is null)::int end)) v (item, value)
	where 'call' like wanted and job_no = number and call_no is not null
	union all
	select 'critic_input',
		case row_number() over (order by step_no) when 1 then 'first' else 'later' end, '',
		tokens_in
	from draftmill.step
	where 'critic_input' like wanted and job_no = number and tokens_in is not null
		and role || '' = 'critic' -- keeps the planner off the index step_critic
	union all
	select 'critique', v.kind, '', v.value
	from draftmill.critique, lateral (values
		(case when valid then 'valid' else 'invalid' end, 0),
		('score', case when valid then score end), (nullif(shape, 'whole'), 0),
		('cut', nullif(n_cut, 0)), ('unlisted', nullif(n_unlisted, 0))) v (kind, value)
	where 'critique' like wanted and job_no = number and v.kind is not null
	union all
	select 'issue', v.kind, v.item, 0
	from draftmill.issue i, lateral (select role = 'critic' as by_critic from draftmill.step
			where job_no = number and step_no = i.step_no limit 1) s,
		lateral (values ('severity', severity::text, by_critic), ('category', category, by_critic),
			('unanchored', '', i.at is null and snippet ~ '\S'),
			('miscited', '', miscited is not null)) v (kind, item, counts)
	where 'issue' like wanted and i.job_no = number and v.counts
	union all
	select 'edits', v.kind, '', v.value
	from draftmill.v_edit_share,
		lateral (values ('bytes', n_bytes), ('changed', n_changed)) v (kind, value)
	where 'edits' like wanted and job_no = number and n_bytes > 0
		and not draftmill.is_withdrawn(o.stop_reason)
	union all
	select 'failure', coalesce(model_asked, role), class, 0 from draftmill.v_failure
	where 'failure' like wanted and job_no = number
		and exists (select from draftmill.attempt where job_no = number)
$$;

-- The sums of these jobs and cases by batch; null means any measure, batch or profile. The settings
-- pin the plan: it looks each job up by its number, however small the tables were when it was made.
create function sums_of(queued unsummed[], of_measure text, of_batch text, of_profile text)
returns setof day_sum language plpgsql stable security definer
set search_path = draftmill, pg_temp set plan_cache_mode = force_generic_plan set jit = off
set enable_seqscan = off set enable_bitmapscan = off set enable_nestloop = on
set enable_hashjoin = off set enable_mergejoin = off set enable_sort = off
set work_mem = '32MB' as $$
begin
	return query
	with jobs as (
		select * from unnest(queued) q, lateral (
			select batch, profile, profile_sha, arm, round, at as taken_at from job
			where job_no = q.job_no limit 1) j
		where (of_batch is null or batch = of_batch)
			and (of_profile is null or profile = of_profile)),
	measured as (
		select j.batch, j.profile, j.profile_sha, j.arm,
			case when m.measure in ('time', 'wall_time') then week_of(e.day) else e.day end as day,
			m.*
		from jobs j, lateral (select o, (o.at at time zone 'UTC')::date as day from outcome o
				where o.job_no = j.job_no limit 1) e,
			job_measures(coalesce(of_measure, '%'), j.job_no, j.round, j.taken_at, e.o) m
		where j.ended = 'outcome'
		union all
		select j.batch, j.profile, j.profile_sha, j.arm, (c.at at time zone 'UTC')::date,
			'case', case when c.n is not null then 'decided' when c.why = 'again' then 'replaced'
				else 'closed undecided' end, c.why, 0
		from jobs j, lateral (select * from case_end where job_no = j.job_no limit 1) c
		where j.ended = 'case_end' and coalesce(of_measure, 'case') = 'case')
	select batch, measure, coalesce(kind, ''),
		-- A category that the critic made up may quote the text, so it is not kept.
		case when (measure, kind) <> ('issue', 'category') or exists (select from profile p
			where p.profile_sha = m.profile_sha and p.body::jsonb -> 'categories' ? item)
			then item else '' end,
		day, profile, profile_sha, coalesce(arm, ''),
		case when measure in ('time', 'day_time', 'wall_time')
			then floor(ln(greatest(value, 0.5::float8)) / ln(1.02::float8))::int else 0 end as bin,
		count(*), sum(value)::bigint, sum(value::float8 * value), max(value)
	from measured m where value is not null
	group by batch, measure, kind, item, day, profile, profile_sha, arm, bin;
end $$;

-- The sums of one measure as they are now, for a batch and a profile; null means all. Several rows
-- may have the same key.
create function sums(of_measure text, of_batch text, of_profile text) returns setof day_sum
language sql stable as $$
	select * from draftmill.day_sum
	where batch = coalesce(of_batch, '') and measure = of_measure
		and (of_profile is null or profile = of_profile)
	union all
	select * from draftmill.sums_of(array(select q from draftmill.unsummed q),
		of_measure, of_batch, of_profile)
$$;

-- The same for each batch by itself.
create function batch_sums(of_measure text) returns setof day_sum language sql stable as $$
	select * from (
		select * from draftmill.day_sum where measure = of_measure
		union all
		select * from draftmill.sums_of(array(select q from draftmill.unsummed q),
			of_measure, null, null)) s
	where batch <> ''
$$;

-- Whether so many jobs are queued that readers would feel it, or one is over a day old. A job that
-- is still queued when its month is dropped would be missing from the sums.
create function sums_are_due() returns boolean language sql stable as $$
	select exists (select from draftmill.unsummed order by job_no offset 500)
		or coalesce(min(job_no) < draftmill.job_no_at(now() - interval '24 hours'), false)
	from draftmill.unsummed
$$;

-- Moves up to @most queued jobs into the sums, and returns their number. Several sessions may call
-- it at once: each takes other jobs, and all lock the sums in the same order.
create function add_to_sums(most int default 2000) returns int
language plpgsql security definer set search_path = draftmill, pg_temp
set enable_nestloop = on set jit = off as $$
declare
	taken unsummed[];
begin
	lock table day_sum in row exclusive mode; -- waits for reset_sums()
	with gone as (
		delete from unsummed q where ctid = any(array(
			select ctid from unsummed order by job_no limit most for update skip locked))
		returning q)
	select array(select q from gone) into taken;

	insert into day_sum as old
	select scope, measure, kind, item, day, profile, profile_sha, arm, bin,
		sum(n), sum(total), sum(squares), max(largest)
	from sums_of(taken, null, null, null), unnest(array['', nullif(batch, '')]) as scope
	where scope = '' or (scope is not null and measure <> 'day_time')
	group by 1, 2, 3, 4, 5, 6, 7, 8, 9 order by 1, 2, 3, 4, 5, 6, 7, 8, 9
	on conflict on constraint day_sum_pkey do update
	set n = old.n + excluded.n, total = old.total + excluded.total,
		squares = old.squares + excluded.squares, largest = greatest(old.largest, excluded.largest);
	return cardinality(taken);
end $$;

-- Does the workers' summing by hand, as after a bulk load.
create procedure add_all_to_sums() language plpgsql as $$
begin
	while draftmill.add_to_sums(10000) > 0 loop
		commit;
	end loop;
end $$;

-- Forgets the sums and queues the whole trail again. Workers may go on. Only the owner may call it.
create function reset_sums() returns void language sql set search_path = draftmill, pg_temp as $$
	lock table day_sum in exclusive mode;
	delete from day_sum;
	insert into unsummed
		select job_no, 'outcome' from outcome union all select job_no, 'case_end' from case_end
		on conflict do nothing;
$$;

-- One row a job that has not ended. It reads the queue and not all jobs.
create view v_running as
select job_no, batch, profile, profile_sha, arm, round, at from todo join job using (job_no)
where what = 'run';

-- One row a batch that has a job or was changed. A job that another has replaced does not count.
-- Money is in micro-USD; `spent` is what counts against the budget.
create view v_batch as
with parts (batch, n_running, n_done, n_for_person, cost, began_at) as (
	select batch, count(*), 0, 0, 0, min(at) from v_running r
	where batch is not null and round = 0
		and not exists (select from replacement where job_no = r.job_no)
	group by batch
	union all
	select batch, 0, n, n * (kind = 'escalated')::int, 0, null from batch_sums('end')
	where item <> 'superseded'
	union all
	select batch, 0, -n, -n, 0, null from batch_sums('case') where kind = 'replaced'
	union all
	select batch, 0, 0, 0, total, null from batch_sums('usage') where kind = 'cost'
	union all
	select batch, 0, 0, 0, 0, day::timestamp at time zone 'UTC' - largest * interval '1 ms'
	from batch_sums('age')
	union all
	select batch, 0, 0, 0, 0, null from batch)
select batch, coalesce(b.state, 'running') as state, b.why, b.detail, n_jobs, n_done, n_for_person,
	greatest(cost, s.spent) as spent, b.budget, coalesce(began_at, b.changed_at) as began_at,
	b.changed_at
from (select batch collate "default" as batch, sum(n_running + n_done)::bigint as n_jobs,
		sum(n_done)::bigint as n_done, sum(n_for_person)::bigint as n_for_person,
		sum(cost)::bigint as cost, min(began_at) as began_at
	from parts group by 1) summed
left join batch b using (batch) left join v_spend s using (batch);

revoke all on routine queue_for_sums, job_measures, sums_of, sums, batch_sums, sums_are_due,
	add_to_sums, add_all_to_sums, reset_sums, week_of from public;
grant select on unsummed, day_sum, v_running, v_batch
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant execute on function sums_of, sums, batch_sums, week_of
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant execute on routine sums_are_due, add_to_sums, add_all_to_sums
	to draftmill_worker, draftmill_operator;

reset search_path;
reset role;
