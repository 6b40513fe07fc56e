-- Drops the functions and views that earlier releases have left behind.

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

-- Objects that were removed or renamed after 0.6.6.
drop function if exists add_to_reading, begin_again, canceled_in, load_output, replace_job,
	begin_output_chunk,
	describe_erasure(bigint[]), loop_worth(text, date), loop_worth(numeric, text, text, date),
	place_jobs(uuid[], bytea[], bigint[], bigint[], uuid[], text[], boolean[], boolean[]),
	place_jobs(uuid[], bytea[], bigint[], bigint[], uuid[], text[], boolean[], boolean[],
		bigint[]),
	place_jobs(uuid[], bytea[], bigint[], bigint[], uuid[], text[], boolean[], boolean[],
		bigint[], boolean[], text[]);
