-- What earlier releases have left behind. The current program uses nothing in this file.

-- ---- kept for the programs of earlier releases, during an upgrade ----

drop function if exists place_jobs(uuid[], bytea[], bigint[], bigint[], uuid[], text[], boolean[],
	boolean[]);
drop function if exists place_jobs(uuid[], bytea[], bigint[], bigint[], uuid[], text[], boolean[],
	boolean[], bigint[]);

-- The old signature of place_jobs(), for workers of 0.3.0 and 0.4.0. Workers of 0.3.0, which omit
-- @need_holds, do not know the newer reasons for refusing a job. They get the older verdict
-- `reserved` instead.
create or replace function place_jobs(keys uuid[], shas bytea[], numbers bigint[],
	revisions bigint[], first_keys uuid[], batches text[], holds boolean[],
	have_ended boolean[], kept_from bigint[] default null, need_holds boolean[] default null,
	profiles text[] default null)
returns table (number bigint, verdict text, home text, is_held boolean, kept json)
language sql security definer set search_path = draftmill, pg_temp as $$
	select number, case when need_holds is null
			and verdict in ('batch_canceled', 'escapes_hold', 'escapes_budget')
		then 'reserved' else verdict end, home, is_held, kept
	from place_jobs(array(select row(t.*, false, null, null, null, null, null, null)::new_job
		from unnest(keys, shas, numbers, revisions, first_keys, batches, holds, have_ended,
			kept_from, coalesce(need_holds, holds), profiles) t))
$$;

-- For `submit` of 0.4.0.
create or replace function begin_again(name text, reading_ms bigint) returns void
language sql as $$
	select draftmill.record_submit_again(name, reading_ms)
$$;

-- For the web UI of 0.4.0.
create or replace function add_to_reading(number bigint) returns void
language sql as $$
	select draftmill.add_to_spot_check(number)
$$;

-- For the dashboard and `report` of 0.4.0, which then leave out what checking caught.
drop function if exists loop_worth(numeric, text, text, date);
create or replace function loop_worth(of_batch text, since date) returns json
language sql return null::json;

-- For the workers of 0.3.0: load_outputs() for one output.
create or replace function load_output(number bigint, action text, out outcome_head bytea,
	out output_hash bytea, out body text, out fields text, out people text, out remark text,
	out round_no bigint, out is_withdrawal boolean)
language sql as $$
	select outcome_head, output_hash, body, fields, people, remark, round_no, is_withdrawal
	from draftmill.load_outputs(array[number], array[action])
$$;

-- Workers of 0.2.0 call this for a duplicate job. It always returns null, so they skip the job.
create or replace function canceled_in(number bigint) returns text language sql return null::text;

-- ---- removed or renamed ----

-- Objects that were removed or renamed in 0.4.0 or earlier.
drop view if exists v_counted_hold;
drop function if exists alerts_for, corrected_job,
	dashboard_alerts(json, boolean), dashboard_days(text, date),
	dashboard_first_days(text, date), dashboard_latency(text, date),
	dashboard_open_reviews(text), dashboard_paused(text),
	dashboard_profiles(text), dashboard_scores(text, date),
	dashboard_stop_reasons(text, date), dashboard_wins(text, date, boolean),
	dashboard_worth(text, date, numeric), end_held_output, flagged_by_tools,
	hard_failures_in, high_stakes_in, is_canceled_on_hold,
	is_output_blocked, lane_of(bigint), lane_start(text, bigint, int),
	metric_change, missing_output_reason, named_values, quality_days,
	quality_first_days, quality_latency, quality_open_reviews,
	quality_scores, quality_stop_reasons, quality_wins, rerun_job,
	settle_output, text_to_revise, ui_dashboard(text, numeric),
	withdrawals_at_risk;

-- Objects that were removed or renamed after 0.4.0.
drop function if exists refuse_revision, row_action(text, boolean, text, boolean);
drop function if exists apply_report, count_failure, discard_guess, family_of,
	first_event, fits_day, gather, has_job, has_upload, is_gone, is_out,
	is_time_to_gather, lacks_results, may_send, may_write, moved_place,
	n_uncleared, numbers_of, read_job_of, release_claim, row_limit, tier_of,
	valid_results, waiting_groups, is_stopped_by_checking;

-- ---- privileges ----

grant execute on routine place_jobs(uuid[], bytea[], bigint[], bigint[], uuid[], text[], boolean[],
	boolean[], bigint[], boolean[], text[]) to draftmill_worker;
grant execute on routine load_output, canceled_in to draftmill_worker;
grant execute on routine begin_again to draftmill_worker, draftmill_operator;
grant execute on routine loop_worth to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine add_to_reading to draftmill_operator;
