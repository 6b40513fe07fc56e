-- Records the doubts that doubts.sql describes, and takes their outputs to review.
--
-- Missing rows come by the thousand, so their batch is paused instead. Resuming it confirms them
-- all. Only an output that is about to leave anyway goes to review for a missing row.

-- Whether job @number has an output that is on hold, or whose email no relay has yet.
create or replace function can_stop_output(number bigint) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
begin
	return review_blocker(number) is null and exists (select from output where job_no = number)
		and (not exists (select from release where job_no = number)
			or exists (select from email where job_no = number
				and state in ('queued', 'failed') and stopped_for is null
				and not is_partly_sent));
end $$;

-- Withdraws those outputs of @jobs that are in doubt and can still be stopped, so that a worker
-- takes them to review. Returns their jobs, and also the ones that it has skipped for a lock.
create or replace function return_doubtful_outputs(jobs bigint[], is_leaving boolean)
returns bigint[] language plpgsql set search_path = draftmill, pg_temp as $$
declare
	doubt record;
	doubtful bigint[] := '{}';
begin
	for doubt in
		select distinct on (job_no) job_no, reason from doubts_of(jobs)
		where is_leaving or reason <> 'row_missing'
		order by job_no, reason <> 'opted_out'
	loop
		doubtful := doubtful || doubt.job_no;
		perform from job where job_no = doubt.job_no for update skip locked;
		continue when not found or not can_stop_output(doubt.job_no);
		if add_withdrawal(doubt.job_no, doubt.reason, 'draftmill', null) then
			perform show_doubts(doubt.job_no);
		end if;
	end loop;
	return doubtful;
end $$;

-- Records that the rows @refusals have opted out, and sends the other outputs for their addresses
-- to review. A row among @consents ends its own earlier opt-out, unless its `cell` is -1, which
-- stands for a blank. Any consent ends an opt-out that a person has overruled, because the row that
-- had it may never be exported again. In both arguments, `address` has the row's addresses
-- themselves, one per line. Returns how many outputs it has taken back.
create or replace function record_opt_outs(refusals opt_out[], consents opt_out[]) returns bigint
language plpgsql security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
declare
	newly_refusing text[];
	doubtful bigint[];
begin
	with refused as materialized (
		select line, address_key(line) as address, campaign, id_key, cell
		from unnest(refusals), string_to_table(address, E'\n') as line
	),
	consenting as (
		select address_key(line) as address, campaign, id_key, cell < 0 as is_blank
		from unnest(consents), string_to_table(address, E'\n') as line
	),
	ended as (
		delete from opt_out old using consenting new
		where (old.address, old.campaign) = (new.address, new.campaign)
			and ((old.id_key = new.id_key and not is_blank) or is_overruled)
			and (new.address, new.campaign) not in (
				select address, campaign from refused)
	),
	one_each as (
		select distinct on (address, campaign, id_key) * from refused
		order by address, campaign, id_key, cell
	),
	stored as (
		insert into opt_out (address, campaign, id_key, cell)
		select address, campaign, id_key, cell from one_each new
		where cell is distinct from (
			select cell from opt_out
			where (address, campaign, id_key) = (new.address, new.campaign, new.id_key))
		on conflict (address, campaign, id_key) do update
			set cell = excluded.cell, at = now(), is_overruled = false
		returning address
	)
	select array_agg(distinct line) into newly_refusing
	from refused join stored using (address);

	select return_doubtful_outputs(array(select jobs_near_addresses(newly_refusing)), false)
	into doubtful where newly_refusing is not null;
	return (select count(*) from withdrawal
		where job_no = any(doubtful) and reason = 'opted_out'
			and at >= date_trunc('milliseconds', now()));
end $$;

-- For a dry run: how many outputs record_opt_outs() would take back, once the ids with the first
-- keys @changed have lost theirs.
create or replace function count_opted_out(refusals opt_out[], changed uuid[]) returns bigint
language plpgsql stable security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
begin
	return (with refused as materialized (
		select line, address_key(line) as address, campaign
		from unnest(refusals) new, string_to_table(address, E'\n') as line
		where not exists (select from opt_out where (address, campaign, cell)
			= (address_key(line), new.campaign, new.cell) offset 0))
	select count(distinct job_no)
	from recipients_of(array(select jobs_near_addresses(array(select line from refused)))) r
	cross join lateral (select campaign_of(profile_sha, source, profile) as campaign
		from job where job_no = r.job_no offset 0) j
	where (address_key(r.address), j.campaign) in (select address, campaign from refused)
		and (select first_key from job_key where job_no = r.job_no)
			not in (select unnest(changed))
		and not exists (select from withdrawal where job_no = r.job_no offset 0)
		and can_stop_output(job_no));
end $$;

-- Returns the first keys for which a person has already approved all of @doubts.
create or replace function approved_doubts(doubts row_doubt[]) returns setof uuid
language sql stable security definer set search_path = draftmill, pg_temp as $$
	select first_key from unnest(doubts) group by first_key
	having bool_and(exists (select from shown_doubt
		where key = sha256(uuid_send(first_key) || sha) and is_approved))
$$;

-- Pauses a batch for its missing rows, whatever else it is paused for, and keeps that in `detail`.
-- Its queued emails then expire only at their deadlines.
create or replace function pause_for_missing_rows(name text) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	b batch := lock_batch(name);
begin
	update email set expires_at = coalesce(
		(select not_after from job where job_no = email.job_no), 'infinity')
	where batch = name and state = 'queued' and expires_at > now();
	if b.state = 'canceled' or b.reason in ('lost_commits', 'rows_missing') then
		return;
	end if;
	b.detail := b.reason;
	b.reason := 'rows_missing';
	b.state := 'paused';
	perform store_batch(b, 'draftmill');
end $$;

-- Whether batch @name has missing rows that nobody has confirmed.
create or replace function has_missing_rows(name text) returns boolean language plpgsql stable as $$
begin
	return exists (select from draftmill.row_doubt where batch = name and not is_confirmed);
end $$;

create or replace function require_no_missing_rows(name text) returns void
language plpgsql stable as $$
begin
	if draftmill.has_missing_rows(name) then
		raise exception 'a newer file has none of the rows of batch %, or has them '
			'with unreadable cells; submit a file that has them, or confirm them with '
			'`draftmill batch resume`', name
			using constraint = 'rows_missing';
	end if;
end $$;

-- Undoes pause_for_missing_rows() if none is missing any more.
create or replace function resume_if_complete(name text, may_wait boolean) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	b batch := case when may_wait then lock_batch(name) else try_lock_batch(name) end;
begin
	if b.reason = 'rows_missing' and not has_missing_rows(name) then
		b.state := case when b.detail is null then 'running' else 'paused' end;
		b.reason := b.detail;
		b.detail := null;
		perform store_batch(b, 'draftmill');
	end if;
end $$;

-- Runs when a batch is resumed, which confirms the jobs whose rows are still missing.
create or replace function on_batch_resumed() returns trigger
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	latest constant timestamptz := now() + interval '72 hours';
begin
	update row_doubt set is_confirmed = true where batch = new.batch and not is_confirmed;
	update email set expires_at = latest
	where batch = new.batch and state = 'queued' and expires_at > latest;
	return null;
end $$;

-- Whether a doubt with this row_doubt.cause lasts only until an input has a single row for its id.
-- The others compare the id with another one, and last until a person decides.
create or replace function ends_with_next_row(cause text) returns boolean language sql immutable
return cause in ('same_id', 'filtered_row', 'row_missing');

-- Records @doubts, and sends their outputs to review, or pauses their batches. For the ids in
-- @answered, the input now has one row, so their earlier doubts about that row end.
create or replace function record_row_doubts(doubts row_doubt[], answered uuid[], may_wait boolean)
returns void language plpgsql security definer set search_path = draftmill, pg_temp
set plan_cache_mode = force_custom_plan as $$
declare
	batches text[];
begin
	with ended as (
		delete from row_doubt
		where first_key = any(answered) and ends_with_next_row(cause)
			and (first_key, sha) not in (select first_key, sha from unnest(doubts))
		returning batch
	)
	select array_agg(distinct batch) into batches from ended where batch is not null;

	insert into row_doubt
	select first_key, cause, sha, batch, false, other_key, other_row,
		pruned_subject(other_person)
	from unnest(doubts)
	on conflict do nothing;

	perform resume_if_complete(name, may_wait) from unnest(batches) as name;
	perform pause_for_missing_rows(batch)
	from (select distinct batch from unnest(doubts) where batch is not null order by 1) waiting
	where has_missing_rows(batch);
	perform return_doubtful_outputs(array(
		select job_no from unnest(doubts) doubt
		cross join lateral (
			select job_no from unarchived_jobs(doubt.first_key) offset 0) own
		where batch is null), is_leaving => true);
end $$;

-- Ends the doubts of a followed row that matches its mapping's filter again. Their approvals end
-- too, so that they do not cover the row's next email.
create or replace function end_mismatch(identity uuid) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
begin
	with ended as (
		delete from row_doubt where first_key = identity and cause = 'filter_mismatch'
		returning sha256(uuid_send(first_key) || sha) as key)
	delete from shown_doubt where key = any(array(table ended));
end $$;

-- ---- privileges ----

grant execute on routine record_opt_outs, count_opted_out, approved_doubts, record_row_doubts
	to draftmill_worker, draftmill_operator;
