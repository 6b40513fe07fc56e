-- Keeps an input that is repeated, for example by a scheduler, from undoing a later one.
--
-- Each input of a campaign that sends emails has a number, and each id remembers the number of the
-- last input that changed or filtered its row. `submit` refuses a repeat that would act on an id
-- with a higher number than its own. See src/batch/submit/input_history.c.

-- Returns the number of an input that was submitted before, unless it is still the newest.
create or replace function older_input_no(of_campaign text, of_sha bytea) returns bigint
language sql stable security definer set search_path = draftmill, pg_temp
return (select input_no from submitted_input own
	where (campaign, sha) = (of_campaign, of_sha) and exists (
		select from submitted_input
		where campaign = of_campaign and input_no > own.input_no));

-- Counts the ids among @keys whose rows have changed since input @number.
create or replace function count_changed_since(keys uuid[], number bigint) returns bigint
language sql stable security definer set search_path = draftmill, pg_temp
return (select count(*) from row_change where campaign_key = any(keys) and input_no > number);

-- Makes an input the newest of its campaign.
create or replace function record_input(of_campaign text, of_sha bytea, number bigint) returns void
language sql security definer set search_path = draftmill, pg_temp as $$
	insert into submitted_input values (of_campaign, of_sha, number)
	on conflict (campaign, sha) do update set input_no = number
$$;

-- Records what input @number says about some ids. One whose `input_no` is null has changed no job,
-- and counts only if the filter drops it for a new reason. A row that stays filtered night after
-- night is therefore read, but not written.
create or replace function record_row_changes(changes row_change[], number bigint) returns void
language sql security definer set search_path = draftmill, pg_temp as $$
	insert into row_change
	select distinct on (campaign_key) campaign_key, filtered_by, number
	from unnest(changes) new
	where input_no is not null or filtered_by is distinct from (
		select filtered_by from row_change where campaign_key = new.campaign_key)
	order by campaign_key, filtered_by
	on conflict (campaign_key) do update
		set filtered_by = excluded.filtered_by, input_no = number
$$;

-- ---- privileges ----

grant execute on routine older_input_no, count_changed_since, record_input, record_row_changes
	to draftmill_worker, draftmill_operator;
