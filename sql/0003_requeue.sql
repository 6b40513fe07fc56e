-- Rebuilds the queues todo and open_case from the trail, for example after a restore without them.
-- Only the owner may call it, and only while no worker is alive:
--   set role draftmill_owner; select draftmill.requeue();
-- It returns the number of new rows in todo, and leaves existing rows alone. The new rows are
-- orphans, so the next workers take them over.
set role draftmill_owner;

create function draftmill.requeue() returns bigint
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	n_made bigint;
begin
	lock table todo in share row exclusive mode; -- This waits for the commits under way.
	if exists (select from worker join worker_lease using (worker_id)
		where died_at is null and lease_until > clock_timestamp()) then
		raise exception 'a worker is alive' using hint =
			'stop all workers first; a killed one counts until its lease has run out';
	end if;
	insert into todo (job_no, what)
	select j.job_no, 'run' from job j
		where not exists (select from outcome o where o.job_no = j.job_no)
	union all
	select e.job_no, e.kind from outbox e
		where not exists (select from outbox_sent s
			where s.job_no = e.job_no and s.kind = e.kind)
	on conflict do nothing;
	get diagnostics n_made = row_count;
	perform refresh_case(job_no)
	from (select job_no from outcome o where outcome = 'escalated' and not exists (
			select from outbox b where b.job_no = o.job_no and b.kind = 'closed')) c,
		lock_job(c.job_no);
	return n_made;
end $$;
revoke all on function draftmill.requeue() from public;

reset role;
