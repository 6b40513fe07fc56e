-- Gathers the facts from which row_rules.sql decides what an input row does. `submit` or a worker
-- supplies those that only it can know, as an input_row, and row_facts() adds the stored ones.
--
-- An input_row has these columns:
--   first_key   The row's id, as in job_key.
--   kind        `valid`, or the reason to cancel its job, as in the table `cancellation`.
--   sha         The hash of its content, if it is valid. For `meaning_sha`, see core/meanings.sql.
--   batch       The batch for a new job. `is_held` and `has_budget` are true if the caller is about
--               to give that batch a hold or a budget.
--   profile     The profile whose jobs the row may replace or cancel, or null for any profile.
--   has_time    The row has no deadline, or one in the future.
--   revision    Null, unless the row is a job message that names its revision.
--   recipients  The addresses of its email, one per line, or else its data subject.
--   asks_again  A person asks for a new output for this row, as with `submit --again`.
--   follows_changes  Its profile has `once_per: change`.
--   stops_email  An unsent email of its id is now wrong, as src/revision/unsent.c decides. For a
--               valid row, this applies only if it has changed.
--   campaign    Set if the row has passed an opt-out condition, and so may end an opt-out there.
--   twin_is_present  Null unless the row's id is new, and is another spelling of a known id, its
--               *twin*; see look_alikes.sql. It is true if the input has a row for the twin too.
--   equals_twin  That row is valid, and has the same values as this one.

-- Pairs each input row with the current job of its id: the newest revision that was neither
-- canceled nor replaced.
--   n          The row's position in @rows.
--   job_state  Null if there is no current job. The other columns then describe the id's newest
--              revision, if it has one.
--   is_replay  The row has the same revision number and content as an existing revision.
create or replace function jobs_of_rows(rows input_row[])
returns table (n int, input input_row, job_no bigint, job_revision bigint, job_batch text,
	job_profile text, job_state text, settled_at timestamptz, arrival text,
	newest_revision bigint, is_same boolean, is_replay boolean)
language sql stable as $$
	with numbered as (
		select generate_subscripts(rows, 1) as n, unnest(rows) as input
	),
	known as materialized (
		select * from draftmill.revisions_of(array(select first_key from unnest(rows)),
			skips_history => true, named => array(select revision from unnest(rows)))
	),
	-- If a job missed its deadline and the input row now allows more time, ignore that job, so
	-- that the row gets a new one.
	paired as (
		select *,
			case when state <> 'expired' or not (input).has_time
				then state
			end as live_state,
			sha = (input).sha
				or draftmill.has_meaning(first_key, revision, (input).meaning_sha)
				as is_same
		from numbered
		left join known on known.first_key = (input).first_key
	)
	select distinct on (n) n, input, job_no, revision, batch, profile,
		-- An id counts as erased if any of its revisions was erased.
		case when bool_or(state = 'erased') over id then 'erased' else live_state end,
		settled_at, arrival,
		max(revision) over id,
		is_same,
		bool_or(revision = (input).revision and is_same) over id is true
	from paired
	window id as (partition by n)
	order by n, live_state is null, revision desc
$$;

-- Tells whether a doubt is recorded that an input row may end; see core/doubts.sql. If the row was
-- missing, it is `missing`, or `confirmed` once a person has resumed its batch. Others are `open`.
create or replace function doubt_of_row(input input_row) returns table (doubt text)
language sql stable as $$
	select coalesce(
		(select min(case when is_confirmed then 'confirmed'
			when cause = 'row_missing' then 'missing' else 'open' end)
		from draftmill.row_doubt
		where first_key = (input).first_key and draftmill.ends_with_next_row(cause)),
		(select 'open' from string_to_table((input).recipients, E'\n') as line
		where (input).campaign is not null and exists (
			select from draftmill.opt_out
			where address = draftmill.address_key(line) and campaign = (input).campaign
			offset 0)
		limit 1))
$$;

-- Of the ids @identities, returns those whose newest job is known to be for someone other than
-- @people, which are as in input_row.recipients. Nothing is known of a job that was pruned.
create or replace function ids_of_other_people(identities uuid[], people text[])
returns setof uuid language sql stable set search_path = draftmill, pg_temp
set enable_nestloop = off as $$
	select first_key
	from unnest(identities, people) as asked (first_key, lines)
	join people_of(identities) using (first_key)
	group by first_key
	having not bool_or(person = any(string_to_array(address_keys(lines), E'\n')))
$$;

-- Returns the facts about each input row. Most are explained at jobs_of_rows(). The others are:
--   is_changed         The row's values differ from those of its id's job.
--   batch_is_canceled, batch_is_held  These describe the batch that the row is submitted to.
--   job_is_held        The batch of the id's job is on hold.
--   leaves_budget      A pending job would move from a batch with a budget to one without.
--   predates_again     The job was settled before `submit --again` first ran on the row's batch.
--   email_state        See unsent_email(). For a filtered row, it is `stopped` if the recipient is
--                      still owed last_stopped_email().
--   doubt              See doubt_of_row().
--   is_other_person    See ids_of_other_people().
--   is_refused         The id's email could not go to the row's addresses; see
--                      has_refused_address(). Its job then stays `released`, even once a row has
--                      stopped that email, and the `email_state` of such a one is `refused`.
create or replace function row_facts(rows input_row[])
returns setof row_fact
language plpgsql stable set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
declare
	has_doubts constant boolean :=
		exists (select from row_doubt) or exists (select from opt_out);
begin
	return query
	with matched as materialized (
		select * from jobs_of_rows(rows)
	),
	other_people as materialized (
		select ids_of_other_people(array_agg((input).first_key),
			array_agg((input).recipients)) as first_key
		from matched m
		where (input).profile <> job_profile and (input).recipients is not null
			and job_state <> 'erased'
			and (select true from erasure where job_no = m.job_no) is null
		having count(*) > 0
	),
	names (name) as (
		select (input).batch from matched
		union
		select job_batch from matched
	),
	batches as materialized (
		select name, hold_of(name) as hold, budget, state, again_at
		from names
		left join lateral (select * from batch where batch = name offset 0) b on true
		where name is not null
	)
	select n, input, job_no, job_revision, job_batch, job_profile,
		case when is_refused then 'released' else job_state end,
		arrival, newest_revision, is_same,
		((job_state <> 'erased' or is_refused) and not is_same and not is_replay) is true
			as is_changed,
		requested.state = 'canceled' as batch_is_canceled,
		(requested.hold = 'held') is true as batch_is_held,
		(previous.hold = 'held') is true as job_is_held,
		job_state = 'pending'
			and previous.budget is not null
			and requested.budget is null
			and not (input).has_budget as leaves_budget,
		(settled_at < requested.again_at) is not false as predates_again,
		case when is_refused and email_state = 'canceled' then 'refused'
			else email_state end,
		case when has_doubts then (select doubt from doubt_of_row(input)) end,
		(input).first_key in (select first_key from other_people) as is_other_person,
		is_refused
	from matched
	cross join lateral (
		select case
			when (input).kind = 'filtered' and job_revision is not null
				and coalesce(job_state, 'pending') = 'pending'
				and (select state from batches where name = job_batch)
					is distinct from 'canceled'
				and last_stopped_email((input).first_key) is not null
				then 'stopped'
			when coalesce(job_state, 'released') = 'released'
				then (select email_state from unsent_email(matched.job_no))
		end as email_state
		offset 0
	) unsent
	cross join lateral (
		select (case when email_state = 'failed' or email_state = 'canceled' and (
				select stopped_for is not null from email
				where job_no = matched.job_no)
			then has_refused_address(job_no, (input).recipients)
		end) is true as is_refused
		offset 0
	) relay
	left join batches requested on requested.name = (input).batch
	left join batches previous on previous.name = job_batch
	order by n;
end $$;
