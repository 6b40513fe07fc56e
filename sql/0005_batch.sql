-- Batches: how people and workers pause, resume and cancel them.
set role draftmill_owner;
set search_path = draftmill;

-- Locks the row of a batch until the commit, and makes the row if it is missing.
create function lock_batch(name text) returns batch
language sql set search_path = draftmill, pg_temp as $$
	insert into batch (batch) values (name) on conflict do nothing;
	select * from batch where batch = name for update;
$$;

-- Stores the new row of a locked batch. If it differs from the old one, the trail gets a row too.
create function store_batch(b batch, person text) returns void
language sql set search_path = draftmill, pg_temp as $$
	with changed as (
		update batch set state = b.state, why = b.why, detail = b.detail, budget = b.budget,
			changed_at = clock_timestamp()
		where batch = b.batch and (state, why, budget) is distinct from (b.state, b.why, b.budget)
		returning *)
	insert into batch_change (batch, state, why, detail, budget, who, at)
	select batch, state, why, detail, budget, coalesce(person, session_user), changed_at from changed
$$;

-- A person sets the state of a batch, its budget in micro-USD, or both. Null changes nothing.
-- Returns the state afterwards. A higher budget resumes a batch that its budget has paused.
-- A cancelled batch never changes again.
create function change_batch(name text, new_state text default null, new_budget bigint default null,
	who text default null) returns text
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	b batch;
begin
	if new_state not in ('running', 'paused', 'cancelled') then
		raise exception 'the state of a batch is running, paused or cancelled, not %', new_state;
	elsif new_budget < 0 then
		raise exception 'the budget of a batch cannot be negative';
	elsif coalesce(length(name), 0) not between 1 and 256 then
		raise exception 'the name of a batch has 1 to 256 characters';
	end if;
	b := lock_batch(name);
	if b.state = 'cancelled' then
		return b.state;
	end if;
	if new_state is not null or (b.why = 'budget' and new_budget > b.budget) then
		b.state := coalesce(new_state, 'running');
		b.why := case when b.state <> 'running' then 'person' end;
		b.detail := null;
	end if;
	b.budget := coalesce(new_budget, b.budget);
	perform store_batch(b, who);
	return b.state;
end $$;

-- A batch pauses itself, for `budget` or `escalations`. Returns whether this call has paused it.
-- Escalations win over the budget, so that more money does not resume a wrong profile.
create function pause_batch(name text, why text, detail text default null) returns boolean
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	b batch := lock_batch(name);
begin
	if b.state <> 'running' and (b.why, why) <> ('budget', 'escalations') then
		return false;
	end if;
	b.state := 'paused';
	b.why := why;
	b.detail := detail;
	perform store_batch(b, 'draftmill');
	return true;
end $$;

-- One row a batch that has a job or was changed. Money is in micro-USD.
create view v_batch as
select batch, coalesce(b.state, 'running') as state, b.why, b.detail,
	coalesce(j.n_jobs, 0) as n_jobs, coalesce(j.n_done, 0) as n_done,
	coalesce(j.n_for_person, 0) as n_for_person, coalesce(j.spent, 0) as spent, b.budget,
	coalesce(j.began_at, b.changed_at) as began_at, b.changed_at
from batch b full join (
	select batch, count(*) filter (where round = 0) as n_jobs,
		count(outcome) filter (where round = 0) as n_done,
		count(*) filter (where round = 0 and outcome = 'escalated') as n_for_person,
		sum(cost_micro_usd)::bigint as spent, min(job.at) as began_at
	from job left join outcome using (job_no) where batch is not null group by batch) j using (batch);

revoke all on function lock_batch, store_batch, change_batch, pause_batch from public;
grant execute on function change_batch to draftmill_worker, draftmill_operator;
grant execute on function pause_batch to draftmill_worker;
grant select on batch, batch_change, v_batch
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;

reset search_path;
reset role;
