/*
 * batch/submit/tally.c - accounts for every row of the input and every job that it affects.
 */
#include "tally.h"

#include "core/job/variables.h"

enum { CHANGED_NAMED_MAX = 100 };

/* A row that is skipped, by the state of its id's job, and what a message says of that job. */
static const struct {
	enum tally tally;
	const char *job;
} skipped[] = {
	[JOB_pending] = {TALLY_foreign, "belongs to another profile"},
	[JOB_released] = {TALLY_released, "was already released"},
	[JOB_rejected] = {TALLY_rejected, "was rejected"},
	[JOB_withdrawn] = {TALLY_withdrawn, "was withdrawn"},
	[JOB_failed] = {TALLY_failed, "has failed"},
	[JOB_expired] = {TALLY_expired, "has expired, and the row has no later deadline"},
	[JOB_erased] = {TALLY_erased, "was erased"},
};

/* An output in each batch is what `once_per: batch` asks for, unless the file is an old one. */
static bool is_second(const struct item *item)
{
	if (item_follows_changes(item) &&
	    item->plan.other_output == OTHER_OUTPUT_NONE) /* it replaces the first */
		return false;
	return item_has_output(item) || item->plan.other_output == OTHER_OUTPUT_REPEATED;
}

/* Whether to suggest `once_per: change`. Users may email a letter themselves, without `send`. */
static bool could_follow_changes(const struct item *item)
{
	const struct profile *p = item->row.profile;

	return p->once_per == ONCE_PER_CAMPAIGN && !p->send && !item->row.has_revision &&
	       (p->format == OUTPUT_MARKDOWN || !declarations_have_person(p));
}

static void report_look_alike(struct counts *counts, const struct item *item)
{
	struct err why;

	if (counts->n[TALLY_look_alike] > CHANGED_NAMED_MAX)
		return;
	(void)err_set(&why, ST_INVALID,
		      "skipped, because %s looks like %s, whose job for the same recipient %s; if "
		      "these are two different rows, add `--again-id %s`",
		      item->plan.own_id, item->row.id, skipped[item->plan.job_state].job,
		      item->plan.own_id);
	run_log_row(counts->run, item->row.file, item->row.row_no, "look-alike", why.text);
}

static void count_skipped(struct counts *counts, const struct item *item)
{
	int64_t *n = counts->n;
	const bool has_failed =
		item->plan.email_state == EMAIL_failed || item->plan.email_state == EMAIL_refused;
	struct err why;

	counts_add(counts, skipped[item->plan.job_state].tally, item);
	n[TALLY_needs_again] += item->plan.needs_again;
	n[TALLY_needs_again_released] += item->plan.needs_again && is_second(item);
	n[TALLY_released_email_failed] += has_failed;
	n[TALLY_up_to_date] += item_follows_changes(item) && !item->plan.is_changed;
	if (item->plan.own_id)
		report_look_alike(counts, item);
	if (!item->plan.is_changed || item->plan.own_id || has_failed)
		return;
	n[TALLY_outdated] += item->plan.job_state == JOB_released && could_follow_changes(item);
	if (item_has_unsent_email(item) &&
	    item->row.email_effect < STOPS_EMAIL) /* it prints no changed value */
		return;
	if (item->plan.job_state == JOB_released)
		counts_add(counts, TALLY_released_changed, item);
	if (n[TALLY_changed]++ >= CHANGED_NAMED_MAX)
		return;
	(void)err_set(&why, ST_INVALID, "skipped, because the job of %s %s",
		      item->row.id ? item->row.id : "this id", skipped[item->plan.job_state].job);
	run_log_row(counts->run, item->row.file, item->row.row_no, "changed", why.text);
}

static void count_valid(struct counts *counts, const struct item *item)
{
	int64_t *n = counts->n;
	const bool is_skipped =
		item->plan.action == ACTION_skip || item->plan.action == ACTION_stop;

	if (item->plan.own_id)
		counts_add(counts, TALLY_look_alike, item);
	if (item->plan.new_doubt == RAISES_CONFLICT)
		counts_add(counts, TALLY_conflicting, item);
	if (is_skipped)
		count_skipped(counts, item);
	else if (!item_is_new_job(item))
		counts_add(counts, TALLY_unchanged, item);
	else if (item->plan.action == ACTION_replace)
		counts_add(counts, TALLY_replacing, item);
	else if (item->plan.action == ACTION_retry)
		counts_add(counts, TALLY_retried, item);
	else if (item_is_update(item))
		counts_add(counts, TALLY_updated, item);
	else
		counts_add(counts, item->plan.job_state > JOB_pending ? TALLY_again : TALLY_new,
			   item);
	if (counts->run->options->is_dry_run && !is_skipped)
		addresses_add(&counts->addresses, item->row.recipients, false);
	n[TALLY_second] +=
		(item->plan.action == ACTION_write || item->plan.needs_again) && is_second(item);
	if (!item_is_new_job(item))
		return;
	if (item->plan.was_declined && n[TALLY_declined_last_time]++ < DECLINED_NAMED_MAX)
		counts->declined_id[n[TALLY_declined_last_time] - 1] = str_c(item->row.id);
	if (item->plan.has_refusal)
		counts_add(counts, TALLY_opted_out, item);
	n[TALLY_revised] += item->plan.revision != item->row.named_revision;
	if (item->plan.batch != item->row.given_batch)
		counts->replacement_batch = str_c(item->plan.batch);
}

/* This is no error, because a repeated command finds the jobs that it has made. */
static void report_not_again(struct counts *counts, const struct item *item)
{
	const char *reason = item->plan.action == ACTION_skip ? skipped[item->plan.job_state].job
			     : item->plan.action == ACTION_later_day ? "is for a later day"
								     : "is still pending";
	const bool needs_batch = item_is_in_given_batch(item) &&
				 item->plan.job_state >= JOB_released &&
				 item->plan.job_state <= JOB_failed;
	struct err why;

	counts_add(counts, TALLY_not_again, item);
	(void)err_set(&why, ST_INVALID, "the job of %s %s%s", item->row.id, reason,
		      needs_batch ? " in this batch; another output needs a new --batch" : "");
	run_log_row(counts->run, item->row.file, item->row.row_no, "not written again", why.text);
}

/* A relay may already have an email that is in flight, so that one does not count as stopped. */
static bool stops_email(const struct item *item)
{
	return (item->plan.action == ACTION_stop || item->plan.action == ACTION_replace) &&
	       (item->plan.email_state == EMAIL_queued || item->plan.email_state == EMAIL_failed);
}

/* A deferred recipient then gets neither this email nor a corrected one, so the id is named. */
static void report_stopped_retries(struct counts *counts, const struct item *item)
{
	struct err why;

	counts_add(counts, TALLY_stopped_retries, item);
	if (counts->n[TALLY_stopped_retries] > CHANGED_NAMED_MAX)
		return;
	(void)err_set(&why, ST_INVALID,
		      "the email of %s may have reached only some of its recipients; "
		      "`draftmill show` says who lacks it",
		      item->row.id ? item->row.id : "a row");
	run_log(counts->run, "no further attempt", why.text);
}

static bool waits(const struct item *item)
{
	return item->plan.new_doubt == RAISES_MISSING && item->plan.doubt != DOUBT_CONFIRMED;
}

/* Counts what a row does to its job if it is not valid, is absent, or makes that job wait. */
static void count_unwanted(struct counts *counts, const struct item *item)
{
	static const enum tally canceled[] = {[KIND_filtered] = TALLY_canceled_filtered,
					      [KIND_invalid] = TALLY_canceled_invalid,
					      [KIND_absent] = TALLY_canceled_absent};
	static const enum tally released[] = {[KIND_filtered] = TALLY_filtered_released,
					      [KIND_invalid] = TALLY_invalid_released};

	if (item->plan.action == ACTION_cancel || stops_email(item)) {
		counts_add(counts, canceled[item->row.kind], item);
		counts_add_effect(counts, item, EFFECT_CANCELED);
	} else if (waits(item)) {
		counts_add(counts, TALLY_waiting, item);
		counts_add_effect(counts, item, EFFECT_WAITING);
		counts->has_paused_emails |= item->plan.job_batch != nullptr;
	} else if (item->plan.job_state == JOB_released && item->row.kind < KIND_absent) {
		counts_add(counts, released[item->row.kind], item);
	}
}

void tally_items(struct items *items, struct counts *counts)
{
	int64_t *n = counts->n;
	long long n_emailed = 0;

	for (struct item *item = items->first; item; item = item->next) {
		n_emailed +=
			item_is_new_job(item) && item->row.profile->send && !item->progress.is_held;
		if (item->plan.action == ACTION_later_day)
			counts_add(counts,
				   item->row.kind == KIND_valid ? TALLY_later_day : TALLY_spared,
				   item);
		else if (item->row.kind == KIND_valid && !waits(item))
			count_valid(counts, item);
		else if (item->row.kind != KIND_ignored)
			count_unwanted(counts, item);
		if (item->row.asks_again && item->row.kind == KIND_valid && !item_is_new_job(item))
			report_not_again(counts, item);
		if (stops_email(item))
			counts_add(counts, TALLY_stopped_emails, item);
		if (item->plan.action == ACTION_stop && item->plan.email_state == EMAIL_in_flight)
			report_stopped_retries(counts, item);
		if (item->plan.action == ACTION_replace)
			counts_add_effect(counts, item, EFFECT_REPLACED);
	}
	for (const struct item *review = items->earlier_reviews; review; review = review->next)
		counts_add(counts,
			   review->plan.action == ACTION_cancel ? TALLY_canceled_earlier
								: TALLY_earlier_reviews,
			   review);
	counts->other_profile = items->other_profile;
	if (n_emailed && !counts->run->ctx->settings.simulator_url)
		run_log(counts->run, "no hold",
			arena_printf(counts->run->arena, "%lld email%s %s be sent as soon as %s",
				     n_emailed, plural(n_emailed),
				     counts->run->options->is_dry_run ? "would" : "will",
				     n_emailed == 1 ? "its job passes" : "their jobs pass")
				.p);
	if (n[TALLY_changed] > CHANGED_NAMED_MAX)
		run_log(counts->run, "changed",
			arena_printf(counts->run->arena, "%lld more rows are skipped",
				     (long long)n[TALLY_changed] - CHANGED_NAMED_MAX)
				.p);
}
