-- The schema that a process was built for, as in schema_version(). Null: 0.6.6 or earlier.
alter table worker add column schema_version int;
grant insert (schema_version) on worker to draftmill_worker;

-- `migrate` names a sender that is in its way.
alter table sender add column schema_version int, add column host text, add column pid int;

-- ---- what earlier releases have left behind ----

drop view if exists v_counted_hold;
drop trigger if exists supersede on job_key;

-- Up to 0.3.0, the trigger `chain` called this for each row. The triggers go with it.
drop function if exists append_link cascade;

-- These functions are gone, or their parameters or results have changed.
drop function if exists add_to_reading, alerts_for, apply_report,
	apply_rows(input_row[], boolean, text, boolean),
	apply_rows(input_row[], boolean, text, boolean, date), arms(text), begin_again,
	begin_output_chunk, begin_submission(), canceled_in, change_email(bigint, text, text, text),
	change_email(email_result, text), check_sender_epoch,
	claim_emails(bigint, int, boolean, bigint), corrected_job, corrects_address, count_failure,
	count_jobs_without_subject(), current_text(bigint, bytea), dashboard_alerts(json, boolean),
	dashboard_days(text, date), dashboard_first_days(text, date), dashboard_latency(text, date),
	dashboard_open_reviews(text), dashboard_paused(text), dashboard_profiles(text),
	dashboard_scores(text, date), dashboard_stop_reasons(text, date),
	dashboard_wins(text, date, boolean), dashboard_worth(text, date, numeric), defer_email,
	describe_erasure(bigint[]), discard_guess, draw_spot_check(spot_check, bigint[], text),
	email_blocker, email_reason_message(text), end_held_output,
	expect_jobs(bigint, expected_job[], bigint, text), expected_links, family_of,
	first_critiques, first_event, fits_day, flagged_by_tools, gather, hard_failures_in,
	has_higher_priority_review(text, text[], text, bigint, timestamptz), has_job, has_upload,
	hash_action, high_stakes_in, is_canceled_on_hold, is_gone, is_out, is_stopped_by_checking,
	is_text_of_output, is_time_to_gather, job_counts(text), job_counts(text, boolean),
	job_issues, job_to_load(bigint, bytea), lacks_results, last_edit, load_output, load_outputs,
	loop_worth(numeric, text, text, date), loop_worth(text, date), may_send, may_write,
	metric_change, missing_output_reason, moved_place, n_uncleared, named_values, numbers_of,
	offered_reviews(text[], text), overruled_counts, pass_counts(text), pass_counts(text, date),
	pause_after_loss(int, json),
	place_jobs(uuid[], bytea[], bigint[], bigint[], uuid[], text[], boolean[], boolean[]),
	place_jobs(uuid[], bytea[], bigint[], bigint[], uuid[], text[], boolean[], boolean[],
	bigint[]), place_jobs(uuid[], bytea[], bigint[], bigint[], uuid[], text[], boolean[],
	boolean[], bigint[], boolean[], text[]), plan_rows(input_row[], boolean),
	plan_rows(input_row[], boolean, date), quality_advice, quality_days, quality_first_days,
	quality_latency, quality_open_reviews, quality_scores, quality_stop_reasons, quality_wins,
	read_job_of, refresh_email, refuse_revision, register_sender(),
	release_batch(text, text, boolean), release_claim, replace_job,
	require_next_revisions(text, bigint[], job[]), rerun_job, resample_costs(text),
	reviews_between(text, text[], text, bigint, bigint, int), revisions_of(uuid[]),
	revisions_to_load(bigint, bytea), row_action(text, boolean, text, boolean), row_facts,
	row_limit, settle_output, shown_text(bigint), source_to_keep(uuid, bigint, bytea, boolean),
	spending_purposes, store_intent, store_result, text_to_revise, top_issues_shown(text),
	try_lock_email, ui_dashboard(text, numeric), ui_quality(text), ui_quality(text, numeric),
	unsent_state, valid_results, withdrawals_at_risk;
