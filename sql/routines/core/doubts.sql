-- Sends an output to review when the rest of the input puts it in doubt. The reason is also the
-- stop reason of that review:
--
--   opted_out         Another row of its recipient has opted out of the campaign.
--   conflicting_rows  Another row may be the right version of its own.
--   row_missing       A file lacked or dropped its row, but also nearly all the others.
--   filter_mismatch   Its followed row no longer matches the filter of its mapping.
--
-- A doubt is recorded for an address or an id, so it also applies to jobs that come later. Every
-- way out asks doubts_of(): a job that passes, an approval, a release and the sender. A doubtful
-- output is withdrawn, and its next round takes it to review, as after a defect (see holds.sql).
-- An approval covers the doubts that its reviewer was told of, and they do not return.

create or replace function is_doubt(reason text) returns boolean language sql immutable
return reason in ('opted_out', 'conflicting_rows', 'row_missing', 'filter_mismatch');

-- Whether an output that was withdrawn for @reason goes back to review.
create or replace function returns_to_review(reason text, is_released boolean) returns boolean
language sql immutable
return is_doubt(reason) or (reason = 'defect' and not is_released);

-- The campaign whose opt-outs apply to a job. It must match opt_out_campaign() in C.
create or replace function campaign_of(version bytea, source text, profile text) returns text
language sql stable
return (select coalesce(campaign,
		case when once_per is distinct from 'batch' then nullif(source, '') end, profile)
	from campaigns_of(array[version]));

-- ---- the doubts of a job ----

-- Returns the opt-outs that apply to @jobs. `key` changes with the refusing cell. It has the job's
-- id but not its source, so that an approval also holds in later batches under `once_per: batch`.
create or replace function opt_outs_of(jobs bigint[])
returns table (job_no bigint, key bytea, address text, campaign text)
language plpgsql stable set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
begin
	if not exists (select from opt_out) then
		return;
	end if;
	return query
	select distinct job_no, sha256(convert_to(concat_ws(' ',
			refusal.address, cell, extract(epoch from since), campaign, id), 'UTF8')),
		refusal.address, campaign
	from recipients_of(jobs) recipient
	cross join lateral (
		select address, campaign, cell, min(at) as since from opt_out
		where address = address_key(recipient.address)
		group by 1, 2, 3
	) refusal
	cross join lateral (
		select id from job
		where job_no = recipient.job_no
			and campaign = campaign_of(profile_sha, source, profile)
		offset 0
	) own;
end $$;

-- Returns the doubts about @jobs that no approval covers. `shown_in` is as shown_doubt.job_no.
create or replace function doubts_of(jobs bigint[])
returns table (job_no bigint, reason text, key bytea, shown_in bigint)
language plpgsql stable set search_path = draftmill, pg_temp as $$
#variable_conflict use_column
begin
	if not exists (select from opt_out) and not exists (select from row_doubt) then
		return;
	end if;
	return query
	with found as (
		select job_no, 'opted_out' as reason, key from opt_outs_of(jobs)
		union all
		select number,
			case when is_doubt(cause) then cause else 'conflicting_rows' end,
			sha256(uuid_send(first_key) || sha)
		from unnest(jobs) as number
		cross join lateral (
			select * from row_doubt
			where first_key = (select first_key from job_key where job_no = number)
				and not is_confirmed
			offset 0
		) doubt
	)
	select found.*, shown.job_no
	from found
	left join lateral (select * from shown_doubt where key = found.key offset 0) shown on true
	where is_approved is not true;
end $$;

-- Records that the review of job @number has been told of its doubts. Returns the reason for one
-- that was new to it, or null.
create or replace function show_doubts(number bigint) returns text
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	new_reason text;
begin
	with unshown as (
		select * from doubts_of(array[number])
		where shown_in is distinct from first_round(number)
	),
	shown as (
		insert into shown_doubt
		select distinct key, first_round(number) from unshown
		on conflict (key) do update set job_no = excluded.job_no
	)
	select reason into new_reason from unshown order by reason <> 'opted_out';
	return new_reason;
end $$;

-- Called when a person has approved job @number.
create or replace function approve_doubts(number bigint) returns void
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	keys constant bytea[] := array(
		select key from doubts_of(array[number]) where shown_in = first_round(number));
begin
	if keys = '{}' then
		return;
	end if;
	update shown_doubt set is_approved = true where key = any(keys);
	update opt_out set is_overruled = true where ctid = any(array(
		select ctid from opt_out
		where (address, campaign) in (
			select address, campaign from opt_outs_of(array[number])
			where key = any(keys))
		for update skip locked));
end $$;

-- Completes the sentence "It needs a review because ...", for a reason of is_doubt().
create or replace function doubt_message(reason text) returns text language sql immutable
return case reason
	when 'opted_out' then 'another row for its recipient has opted out'
	when 'conflicting_rows' then 'the input has another version of its row'
	when 'row_missing' then 'a newer file lacks or drops its row, and nearly all others'
	when 'filter_mismatch' then 'its row no longer matches the mapping''s filter'
end;

-- Why an approval that was given without knowing of a doubt is refused.
create or replace function new_doubt_message(reason text) returns text language sql immutable
return 'This job is in doubt, because ' || doubt_message(reason)
	|| '. If it should be released anyway, approve it again.';

-- ---- privileges ----

grant execute on routine is_doubt, returns_to_review, doubt_message
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
