/*
 * mailing/submit/tally.c - accounts for every row of the input and every job that it affects.
 */
#include "submit.h"

#include "core/job/variables.h"

#include <sys/param.h>

enum { CHANGED_NAMED_MAX = 100 };

#define X(name) #name,
static const char *const tally_names[] = {TALLIES(X)};
#undef X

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

void tally_add(struct submit *s, enum tally tally, const struct item *item)
{
	s->counts->n[tally]++;
	if (s->config->preview)
		preview_list(s->config->preview, tally_names[tally], s->counts->n[tally], item);
}

/* An output in each batch is what `once_per: batch` asks for, unless the file is an old one. */
static bool is_second(const struct submit *s, const struct item *item)
{
	if (item_follows_changes(item) && !item->has_other_output) /* it replaces the first */
		return false;
	return item_has_output(item) || (item->has_other_output && s->repeats_mailing);
}

/* Whether to suggest `once_per: change`. Users may email a letter themselves, without `send`. */
static bool could_follow_changes(const struct item *item)
{
	const struct profile *p = item->profile;

	return p->once_per == ONCE_PER_CAMPAIGN && !p->send && !item->has_revision &&
	       (p->format == OUTPUT_MARKDOWN || !declarations_have_person(p));
}

static void report_look_alike(struct submit *s, const struct item *item)
{
	struct err why;

	if (s->counts->n[TALLY_look_alike] > CHANGED_NAMED_MAX)
		return;
	(void)err_set(&why, ST_INVALID,
		      "skipped, because %s looks like %s, whose job for the same recipient %s; if "
		      "these are two different rows, add `--again-id %s`",
		      item->own_id, item->id, skipped[item->job_state].job, item->own_id);
	submit_log(s, item, "look-alike", why.text);
}

static void count_skipped(struct submit *s, const struct item *item)
{
	int64_t *n = s->counts->n;
	struct err why;

	tally_add(s, skipped[item->job_state].tally, item);
	n[TALLY_needs_again] += item->needs_again;
	n[TALLY_needs_again_released] += item->needs_again && is_second(s, item);
	n[TALLY_released_email_failed] += item->email_state == EMAIL_failed;
	n[TALLY_up_to_date] += item_follows_changes(item) && !item->is_changed;
	if (item->own_id)
		report_look_alike(s, item);
	if (!item->is_changed || item->own_id)
		return;
	n[TALLY_outdated] += item->job_state == JOB_released && could_follow_changes(item);
	if (item_has_unsent_email(item) && !item->stops_email) /* it prints no changed value */
		return;
	if (item->job_state == JOB_released)
		tally_add(s, TALLY_released_changed, item);
	if (n[TALLY_changed]++ >= CHANGED_NAMED_MAX)
		return;
	(void)err_set(&why, ST_INVALID, "skipped, because the job of %s %s",
		      item->id ? item->id : "this id", skipped[item->job_state].job);
	submit_log(s, item, "changed", why.text);
}

static void count_valid(struct submit *s, const struct item *item)
{
	int64_t *n = s->counts->n;
	const bool is_skipped = item->action == ACTION_skip || item->action == ACTION_stop;

	if (item->own_id)
		tally_add(s, TALLY_look_alike, item);
	if (item->is_conflicting)
		tally_add(s, TALLY_conflicting, item);
	if (is_skipped)
		count_skipped(s, item);
	else if (!item_is_new_job(item))
		tally_add(s, TALLY_unchanged, item);
	else if (item->action == ACTION_replace)
		tally_add(s, TALLY_replacing, item);
	else if (item->action == ACTION_retry)
		tally_add(s, TALLY_retried, item);
	else if (item_is_update(item))
		tally_add(s, TALLY_updated, item);
	else
		tally_add(s, item->job_state > JOB_pending ? TALLY_again : TALLY_new, item);
	if (s->config->is_dry_run && !is_skipped)
		addresses_add(&s->counts->addresses, item->recipients, false);
	n[TALLY_second] +=
		(item->action == ACTION_write || item->needs_again) && is_second(s, item);
	if (!item_is_new_job(item))
		return;
	if (item->was_declined && n[TALLY_declined_last_time]++ < DECLINED_NAMED_MAX)
		s->counts->declined_id[n[TALLY_declined_last_time] - 1] = str_c(item->id);
	if (doubts_has_refusal(s, item))
		tally_add(s, TALLY_opted_out, item);
	n[TALLY_revised] += item->revision != item->named_revision;
	if (item->batch != item->given_batch)
		s->counts->replacement_batch = str_c(item->batch);
}

/* This is no error, because a repeated command finds the jobs that it has made. */
static void report_not_again(struct submit *s, const struct item *item)
{
	const char *reason = item->action == ACTION_skip	? skipped[item->job_state].job
			     : item->action == ACTION_later_day ? "is for a later day"
								: "is still pending";
	const bool needs_batch = item->is_in_given_batch && item->job_state >= JOB_released &&
				 item->job_state <= JOB_failed;
	struct err why;

	tally_add(s, TALLY_not_again, item);
	(void)err_set(&why, ST_INVALID, "the job of %s %s%s", item->id, reason,
		      needs_batch ? " in this batch; another output needs a new --batch" : "");
	submit_log(s, item, "not written again", why.text);
}

static void count_earlier_reviews(struct submit *s)
{
	for (const struct item *review = s->earlier_reviews; review; review = review->next)
		tally_add(s,
			  review->action == ACTION_cancel ? TALLY_canceled_earlier
							  : TALLY_earlier_reviews,
			  review);
}

/* A relay may already have an email that is in flight, so that one does not count as stopped. */
static bool stops_email(const struct item *item)
{
	return (item->action == ACTION_stop || item->action == ACTION_replace) &&
	       (item->email_state == EMAIL_queued || item->email_state == EMAIL_failed);
}

/* Counts what a row that is not valid, or is absent, does to its job. */
static void count_unwanted(struct submit *s, const struct item *item)
{
	static const enum tally canceled[] = {[KIND_filtered] = TALLY_canceled_filtered,
					      [KIND_invalid] = TALLY_canceled_invalid,
					      [KIND_absent] = TALLY_canceled_absent};
	static const enum tally released[] = {
		[KIND_filtered] = TALLY_filtered_released, [KIND_invalid] = TALLY_invalid_released};

	if (item->action == ACTION_cancel || stops_email(item)) {
		tally_add(s, canceled[item->kind], item);
		batches_count(s, item, EFFECT_CANCELED);
	} else if (item->is_missing && item->doubt != DOUBT_CONFIRMED) {
		tally_add(s, TALLY_waiting, item);
		batches_count(s, item, EFFECT_WAITING);
		s->counts->has_paused_emails |= item->job_batch != NULL;
	} else if (item->job_state == JOB_released && item->kind < KIND_absent) {
		tally_add(s, released[item->kind], item);
	}
}

void tally_items(struct submit *s)
{
	int64_t *n = s->counts->n;
	long long n_emailed = 0;

	for (struct item *item = s->first; item; item = item->next) {
		item->needs_again_id =
			item->kind == KIND_valid && item->action == ACTION_skip &&
			item->is_in_given_batch && hold_covers(s, item->batch) &&
			(item->job_state == JOB_rejected || item->job_state == JOB_withdrawn);
		n_emailed += item_is_new_job(item) && item->profile->send &&
			     !hold_covers(s, item->batch);
		if (item->action == ACTION_later_day)
			tally_add(s, item->kind == KIND_valid ? TALLY_later_day : TALLY_spared,
				  item);
		else if (item->kind == KIND_valid)
			count_valid(s, item);
		else if (item->kind != KIND_ignored)
			count_unwanted(s, item);
		if (item->asks_again && item->kind == KIND_valid && !item_is_new_job(item))
			report_not_again(s, item);
		if (stops_email(item))
			tally_add(s, TALLY_stopped_emails, item);
		if (item->action == ACTION_replace)
			batches_count(s, item, EFFECT_REPLACED);
	}
	count_earlier_reviews(s);
	if (n_emailed && !s->ctx->settings.simulator_url)
		submit_log(s, NULL, "no hold",
			   arena_printf(s->arena, "%lld email%s %s be sent as soon as %s",
					n_emailed, plural(n_emailed),
					s->config->is_dry_run ? "would" : "will",
					n_emailed == 1 ? "its job passes" : "their jobs pass")
				   .p);
	if (n[TALLY_changed] > CHANGED_NAMED_MAX)
		submit_log(s, NULL, "changed",
			   arena_printf(s->arena, "%lld more rows are skipped",
					(long long)n[TALLY_changed] - CHANGED_NAMED_MAX)
				   .p);
}

void tally_put(const struct submit_counts *counts, struct json_out *o)
{
	const int64_t *n = counts->n;
	int64_t n_known = 0;

	for (int i = 0; i < N_TALLIES; i++) {
		json_put_int(o, tally_names[i], n[i]);
		n_known += i >= TALLY_unchanged && i <= TALLY_repeated ? n[i] : 0;
	}
	json_put_int(o, "duplicates", n_known - n[TALLY_changed]);
	json_put_int(o, "canceled",
		     n[TALLY_canceled_filtered] + n[TALLY_canceled_invalid] +
			     n[TALLY_canceled_absent] + n[TALLY_canceled_earlier]);
	json_put_optional(o, "other_profile", counts->other_profile);
	json_put_optional(o, "changed_column", counts->changed_column);
	json_put_optional(o, "replacement_batch", counts->replacement_batch);
	batches_put(counts, o);
	if (counts->filtered_by.p)
		json_put_raw(o, "filtered_by", counts->filtered_by);
	if (n[TALLY_declined_last_time])
		json_put_strs(o, "declined_ids", counts->declined_id,
			      (int)MIN(n[TALLY_declined_last_time], DECLINED_NAMED_MAX));
	if (n[TALLY_declined_last_time] > DECLINED_NAMED_MAX)
		json_put_int(o, "declined_unnamed",
			     n[TALLY_declined_last_time] - DECLINED_NAMED_MAX);
	if (!counts->accident.n_rows)
		return;
	json_open(o, "accident", '{');
	json_put_str(o, "code", str_c(counts->accident.why.code));
	json_put_int(o, "rows", counts->accident.n_rows);
	json_put_optional(o, "batch", counts->accident.batch);
	json_close(o, '}');
}

/* ---- as text ---- */

struct part {
	const char *key, *text; /* the text follows the count, unless that is 0 */
};

static void put_parts(const struct json *counts, const struct part *part, struct terminal *term)
{
	const char *separator = ": ";

	for (; part->key; part++) {
		if (!member_int(counts, part->key))
			continue;
		terminal_printf(term, "%s", separator);
		terminal_fill(term, json_get(counts, part->key), "{,} ");
		terminal_fill(term, counts, part->text);
		separator = ", ";
	}
	terminal_printf(term, "\n");
}

static void put_filtered_by(const struct json *columns, struct terminal *term)
{
	for (size_t i = 0; i < json_size(columns); i++) {
		const struct json *column = json_item(columns, i),
				  *values = json_get(column, "values");

		terminal_fill(term, column, "Filtered out by {column}: ");
		for (size_t k = 0; k < json_size(values); k++) {
			terminal_printf(term, "%s", k ? ", " : "");
			terminal_fill(term, json_item(values, k), "{value|empty} ({rows,})");
		}
		terminal_fill(term, column,
			      json_size(values) ? "[, others ({others,})]\n" : "{rows,#row}\n");
	}
}

/* Says who is written to although they have an output, or although a person stopped their last. */
static void put_recipients(const struct json *counts, bool is_forecast, struct terminal *term)
{
	const int64_t n_skipped = member_int(counts, "needs_again_released"),
		      n_second = member_int(counts, "second") - n_skipped;
	const struct json *ids = json_get(counts, "declined_ids");

	if (n_second)
		terminal_printf(term, "%lld row%s %s get a second output.\n", (long long)n_second,
				plural(n_second), is_forecast ? "would" : "will");
	if (!ids)
		return;
	terminal_fill(term, counts,
		      "New, but rejected or withdrawn last time: {declined_last_time,#row} (");
	for (size_t i = 0; i < json_size(ids); i++)
		terminal_fill(term, json_item(ids, i), i ? ", {}" : "{}");
	terminal_fill(term, counts, "[ and {declined_unnamed,} more])\n");
}

/* Names each batch, unless the input reaches only the one that it was submitted to. */
static void put_batches(const struct json *batches, struct terminal *term)
{
	static const struct part effects[] = {{"replaced", "replaced"},
					      {"canceled", "canceled"},
					      {"absent", "not in the input, and kept"},
					      {"waiting", "waiting"},
					      {NULL, NULL}};

	for (size_t i = 0; i < json_size(batches); i++) {
		const struct json *batch = json_item(batches, i);

		if (json_size(batches) == 1 && member_bool(batch, "is_own"))
			break;
		terminal_fill(term, batch, "In batch {batch}");
		put_parts(batch, effects, term);
	}
}

static void put_doubts(const struct json *counts, struct terminal *term)
{
	const struct json *batches = json_get(counts, "batches");

	terminal_fill(
		term, counts,
		"[For review, because another row for the address has opted out: "
		"{opted_out,#row}\n]"
		"[For review, because the input has another version: {conflicting,#row}\n]"
		"[Taken for a known id that is spelled differently: {look_alike,#row}\n]"
		"[Waiting for a person: {waiting,#unsent email}. The input drops or lacks "
		"nearly all released rows, which may only mean that the export omits them.\n]");
	for (size_t i = 0; i < json_size(batches); i++)
		if (member_int(json_item(batches, i), "waiting"))
			terminal_fill(term, json_item(batches, i),
				      "  draftmill batch resume '{batch}'    # sends them\n"
				      "  draftmill batch cancel '{batch}'    # stops them\n");
}

static void put_advice(const struct json *counts, struct terminal *term)
{
	const int64_t n_changed = member_int(counts, "replacing") + member_int(counts, "updated");
	const int64_t n_unchanged =
		member_int(counts, "unchanged") + member_int(counts, "up_to_date");

	terminal_fill(term, counts, "[Replacements stay in batch {replacement_batch}.\n]");
	if (n_changed)
		terminal_fill(
			term, counts,
			n_changed > 1 && n_changed > n_unchanged
				? "[Most changed rows have a new \"{changed_column}\". If "
				  "that changes in every export, each one is paid for again.\n]"
				: "[Most changed rows have a new \"{changed_column}\".\n]");
	terminal_fill(term, counts,
		      "[Some rows are skipped because the profile {other_profile} wrote them. If "
		      "these are different outputs, give this profile a `campaign` of its own.\n]");
	terminal_fill(term, counts,
		      "[Skipped although their email failed: {released_email_failed,#row}. Correct "
		      "the address, or use `draftmill send retry`.\n]");
	if (member_int(counts, "outdated"))
		terminal_printf(term, "To write a new output whenever a row changes, set "
				      "`once_per: change` in the profile.\n");
	else if (member_int(counts, "needs_again") && !member_int(counts, "up_to_date") &&
		 !member_int(counts, "new") && !n_changed && !member_int(counts, "again") &&
		 !member_int(counts, "not_again"))
		terminal_printf(term, "To write the same rows again, add --again.\n");
}

void tally_put_text(const struct json *counts, bool is_forecast, struct terminal *term)
{
	const struct part rows[] = {
		{"new", "new"},
		{"updated", "changed"},
		{"replacing", member_int(counts, "replacing") == 1 ? "replaces a pending output"
								   : "replace a pending output"},
		{"retried", "retried after a failed request"},
		{"again", "written again"},
		{"unchanged", "pending and unchanged"},
		{"released", "already released[ ({released_changed,} changed since)]"},
		{"rejected", "rejected before"},
		{"withdrawn", "withdrawn before"},
		{"failed", "failed before"},
		{"expired", "expired"},
		{"erased", "erased"},
		{"foreign", "pending under another profile"},
		{"repeated", "repeated in the input"},
		{"later_day", "left alone for a job of a later day"},
		{"filtered", "filtered out[ ({filtered_released,} already released)]"},
		{"invalid", "invalid[ ({invalid_released,} already released)]"},
		{NULL, NULL}};
	static const struct part canceled[] = {
		{"canceled_filtered", "filtered out"},
		{"canceled_invalid", "invalid"},
		{"canceled_absent", "no longer in the input"},
		{"canceled_earlier", "in review in an earlier batch and now filtered out"},
		{NULL, NULL}};
	const int64_t n_read = member_int(counts, "read"),
		      n_canceled = member_int(counts, "canceled");

	terminal_fill(term, counts, "[{grouped_rows,} rows in ]{read,} ");
	terminal_printf(term, "%s%s", json_get(counts, "grouped_rows") ? "group" : "row",
			plural(n_read));
	put_parts(counts, rows, term);
	if (json_get(counts, "kinds"))
		kinds_put_counts(member_int(json_get(counts, "kinds"), "standard"),
				 member_int(json_get(counts, "kinds"), "model"), term);
	terminal_fill(term, counts,
		      "[Filtered out of the other groups: {filtered_in_groups#row}\n]");
	put_filtered_by(json_get(counts, "filtered_by"), term);
	if (n_canceled) {
		terminal_fill(term, counts, "{canceled,} pending output");
		terminal_printf(term, "%s %s canceled", plural(n_canceled),
				is_forecast	  ? "would be"
				: n_canceled == 1 ? "is"
						  : "are");
		put_parts(counts, canceled, term);
	}
	terminal_fill(term, counts,
		      is_forecast ? "[Unsent emails that would be stopped: {stopped_emails,}\n]"
				  : "[Unsent emails that are stopped: {stopped_emails,}\n]");
	put_batches(json_get(counts, "batches"), term);
	put_doubts(counts, term);
	terminal_fill(term, counts, "[Not canceled: {spared,#pending output} of a later day\n]");
	terminal_fill(term, counts,
		      "[Still open in earlier batches: {earlier_reviews,#review}. Reject any "
		      "that are out of date.\n]");
	put_recipients(counts, is_forecast, term);
	put_advice(counts, term);
}
