/*
 * cmd/submit/wait_reasons.c - explains why the jobs of `submit --wait` do not finish.
 *
 * Waiting hours for a provider batch is normal, so it is announced once, and then shown in the
 * progress line.
 */
#include "submit.h"

#include "base/os/clock.h"
#include "base/os/speedup.h"
#include "cmd/shared/provider_wait.h"
#include "db/parking.h"

enum { PROVIDER_POLL_MS = 5000 };

/* ---- provider batches ---- */

static bool has_wait(const struct json *waits, const struct json *wait)
{
	for (size_t i = 0; i < json_size(waits); i++) {
		const struct json *other = json_item(waits, i);

		if (str_eq(member_str(other, "waiting_for"), member_str(wait, "waiting_for")))
			return true;
	}
	return false;
}

/* Announces each wait that has begun since the last query. */
static void watch_provider(struct submit *s, struct provider_watch *watch, const char *batch)
{
	struct json *waits;
	struct err err;

	if (clock_mono_ms() < watch->due_mono_ms)
		return;
	watch->due_mono_ms = clock_mono_ms() + speedup_ms(PROVIDER_POLL_MS);
	if (query_json(s->pg, SQL(submit_provider_waits), &batch, 1, &waits, &err) != ST_OK) {
		submit_log(s, NULL, "waiting", err.text);
		return;
	}
	for (size_t i = 0; i < json_size(waits); i++) {
		struct terminal term = TERMINAL(false);

		if (has_wait(watch->waits, json_item(waits, i)))
			continue;
		provider_wait_put(&term, json_item(waits, i));
		submit_log(s, NULL, "waiting", term.text.p);
		buf_release(&term.text);
	}
	json_free(watch->waits);
	watch->waits = waits;
}

static bool waits_for_provider(const struct pg_rows *jobs, int row)
{
	return str_is(pg_text(jobs, row, 0), park_reason_names[PARK_batch_api]);
}

/* Follows the first batch among the rows of submit_wait_reasons that waits for the provider. */
static void update_watch(struct submit *s, struct provider_watch *watch, const struct pg_rows *jobs)
{
	for (int i = 0; i < pg_n(jobs); i++) {
		if (waits_for_provider(jobs, i)) {
			watch_provider(s, watch, pg_text(jobs, i, 1).p);
			return;
		}
	}
	json_free(watch->waits);
	watch->waits = NULL;
}

/* ---- why jobs are waiting ---- */

/* The words that submit_wait_reasons returns. */
/* clang-format off */
static const struct reason {
	const char *word, *what, *why;
} reasons[] = {
	{"paused manual", "paused", "it was paused manually; to continue: draftmill batch resume"},
	{"paused budget", "paused",
	 "it has reached its budget; to raise it: draftmill batch budget"},
	{"paused lost_commits", "paused",
	 "the database may have lost commits in a failover or restore; check its budget and "
	 "`draftmill verify --results`, then: draftmill batch resume"},
	{"paused failing", "paused",
	 "the model fails its requests and serves other batches; for details: draftmill batch"},
	{"paused escalations", "paused",
	 "too many jobs need review; fix the profile, then: draftmill rerun --batch"},
	{"budget", "waiting", "cap: the batch has reached its budget"},
	{"day", "waiting",
	 "cap: spend.daily_cap_usd is reached; jobs resume at midnight, or when it is raised on "
	 "all workers"},
	{"flex", "waiting", "the flex tier has no capacity; jobs will retry later"},
	{"model", "waiting", "jobs are parked until their model answers a probe"},
	{"retry", "waiting", "calls have failed; jobs will retry later"},
	{"settings", "waiting",
	 "the workers lack a model or a tool; see profile_cannot_run in their log"},
	{"unread", "waiting",
	 "jobs are still on the topic; the workers are busy or consume another topic"},
	{"running", "waiting", "jobs are waiting for a model's response or rate limit"},
	{NULL, "waiting", "jobs are queued behind other work"},
};
/* clang-format on */

static enum status query_jobs(struct submit *s, struct item *const *item, int n,
			      struct pg_rows **rows, struct err *err)
{
	struct buf text = BUF(PARAM_BYTES_MAX);
	struct json_out o = {.buf = &text};
	char key[UUID_TEXT + 1];

	json_open(&o, NULL, '{');
	for (int i = 0; i < n; i++) {
		uuid_text(item[i]->key, key);
		json_put_str(&o, key, item[i]->batch);
	}
	json_close(&o, '}');
	const enum status status =
		pg_query(s->pg, SQL(submit_wait_reasons), (const char *[]){text.p}, 1, rows, err);
	buf_release(&text);
	return status;
}

static bool are_all_paused(const struct pg_rows *jobs)
{
	for (int i = 0; i < pg_n(jobs); i++)
		if (!str_starts(pg_text(jobs, i, 0), "paused "))
			return false;
	return true;
}

static void log_reason(struct submit *s, const struct pg_rows *jobs, int row)
{
	const struct str word = pg_text(jobs, row, 0), batch = pg_text(jobs, row, 1),
			 detail = pg_text(jobs, row, 2);
	const struct reason *reason = reasons;
	struct terminal term = TERMINAL(false);

	while (reason->word && !str_is(word, reason->word))
		reason++;
	if (!str_starts(word, "paused ")) {
		submit_log(s, NULL, reason->what, reason->why);
		return;
	}
	terminal_say(&term, detail.p ? "batch {} (mostly {})" : "batch {}", batch, detail);
	terminal_say(&term, ": {} {}{}", str_c(reason->why), batch,
		     str_c(str_is(word, "paused budget") ? " DOLLARS" : ""));
	submit_log(s, NULL, reason->what, term.text.p);
	buf_release(&term.text);
}

static void log_reasons(struct submit *s, const struct pg_rows *jobs)
{
	struct pg_rows *unavailable_models;
	struct err err;

	if (pg_query(s->pg, SQL(submit_unavailable_models), NULL, 0, &unavailable_models, &err) !=
	    ST_OK) {
		submit_log(s, NULL, "waiting", err.text);
		return;
	}
	if (!pg_n(unavailable_models))
		submit_log(s, NULL, "waiting",
			   "no worker is running; start one with `draftmill worker`");
	for (int i = 0; pg_n(unavailable_models) && i < pg_n(jobs); i++) {
		if (waits_for_provider(jobs, i))
			continue;
		if (!str_is(pg_text(jobs, i, 0), park_reason_names[PARK_model]) ||
		    !pg_text(unavailable_models, 0, 0).p) {
			log_reason(s, jobs, i);
			continue;
		}
		for (int k = 0; k < pg_n(unavailable_models) && pg_text(unavailable_models, k, 0).p;
		     k++)
			submit_log(s, NULL, "waiting", pg_text(unavailable_models, k, 0).p);
	}
	pg_rows_free(unavailable_models);
}

bool wait_is_all_paused(struct submit *s, struct provider_watch *watch, bool prints_reasons)
{
	struct item *chunk[QUERY_ITEMS], *from = s->first;
	struct pg_rows *jobs = NULL;
	struct err err;
	int n;

	while (are_all_paused(jobs) && (n = wait_next_items(&from, chunk))) {
		pg_rows_free(jobs);
		if (query_jobs(s, chunk, n, &jobs, &err) != ST_OK) {
			submit_log(s, NULL, "waiting", err.text);
			return false;
		}
	}
	update_watch(s, watch, jobs);
	const bool is_paused = jobs && are_all_paused(jobs);
	for (int i = 0; is_paused && i < pg_n(jobs); i++)
		log_reason(s, jobs, i);
	if (!is_paused && prints_reasons)
		log_reasons(s, jobs);
	pg_rows_free(jobs);
	return is_paused;
}
