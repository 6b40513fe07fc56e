-- `draftmill migrate` runs this file first, if it has a migration or a routine file to apply. It
-- fails if a worker or a sender is alive, and otherwise keeps them out until `migrate` commits.
--
-- A process is alive if it renews its lease, which it does at least once a second. The lease of a
-- killed process is waited out. The tables are locked only after that, because the lock would also
-- stop the renewals. It is a table lock, because every release registers by writing to these
-- tables. After the commit, the trigger `require_schema` refuses the programs of older releases.
--
-- This runs on the schema of any release, so it may use no routine. Senders have a table since
-- 0.3.0, and a host and a pid since 0.7.0.
do $$
declare
	has_senders constant boolean := exists (select from pg_tables
		where schemaname = 'draftmill' and tablename = 'sender');
	workers constant text := $sql$
		select format('worker %s (host %s, pid %s)', worker_id, host, pid), lease_until
		from worker join worker_lease using (worker_id) $sql$;
	senders constant text := $sql$
		select concat('sender ', sender_id, ' (host ' || host || ', pid ' || pid || ')'),
			lease_until
		from (select sender_id, lease_until, to_jsonb(s) as columns from sender s) s,
			jsonb_to_record(columns) as process (host text, pid int) $sql$;
	-- Maps the name of each process to the end of its lease.
	read_leases constant text := format('select jsonb_object_agg(name, lease_until)
		from (%s) lease (name, lease_until) where lease_until > clock_timestamp()',
		concat_ws(' union all ', workers, case when has_senders then senders end));
	-- No lease is longer, unless the clock was set back.
	give_up_at constant timestamptz := clock_timestamp() + interval '10 minutes';
	at_first jsonb;
	leases jsonb;
	is_locked boolean := false;
	has_said_so boolean := false;
	alive text;
begin
	execute read_leases into at_first;
	leases := at_first;
	while not is_locked loop
		if leases is not null and clock_timestamp() < give_up_at then
			perform pg_sleep(1.2);
		else
			lock table worker, worker_lease;
			if has_senders then
				lock table sender;
			end if;
			is_locked := true;
		end if;
		execute read_leases into leases;
		alive := (select string_agg(key, ', ' order by key) from jsonb_each(leases)
			where value is distinct from at_first -> key);
		if alive is not null then
			raise object_in_use using message = 'nothing was changed, because '
				'workers or senders are running. Stop them, and migrate again: '
				|| alive;
		elsif leases is not null and not has_said_so then
			raise info sqlstate 'DM100' using message = (
				select format('Waiting up to %s s for the lease of %s to expire.',
					ceil(extract(epoch
						from max(value::timestamptz) - clock_timestamp())),
					string_agg(key, ', ' order by key))
				from jsonb_each_text(leases));
			has_said_so := true;
		end if;
	end loop;

	-- A process that was only suspended must not continue when it wakes up.
	update worker set ended_at = clock_timestamp(), end_reason = 'lease'
		where ended_at is null and worker_id in (select worker_id from worker_lease);
	update worker_lease set lease_until = '-infinity';
	if has_senders then
		update sender set lease_until = '-infinity' where lease_until > '-infinity';
	end if;
end $$;
