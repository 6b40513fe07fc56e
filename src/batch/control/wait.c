/*
 * batch/control/wait.c - polls v_batch_wait for one batch, and explains its rows.
 *
 * The causes are printed after ten seconds without progress, and then less and less often. Waiting
 * hours for a provider batch is normal, so that is announced once, and then shown as progress.
 */
#include "batch/control/wait.h"

#include "base/os/clock.h"
#include "base/os/speedup.h"
#include "batch/control/provider_wait.h"

#include <poll.h>
#include <sys/param.h>

enum { POLL_MS = 250, STALL_MS = 10000, LONG_STALL_MS = 60000 };
enum { REST_PER_QUERY = 4 };  /* a large batch is polled for at most a fifth of the time */
enum { REST_MS_MAX = 10000 }; /* because a query also takes long if the database stalls */
enum { RECOVERY_MS = 30000 }; /* for workers to renew their leases after an outage */

/* clang-format off */
static const struct goal {
	const char *stages, *progress;
} goals[] = {
	[UNTIL_STORED] = {"{intake}", "submitted jobs stored"},
	[UNTIL_FINISHED] = {"{intake,run}", "jobs finished"},
	[UNTIL_RELEASED] = {"{release}", "outputs released"},
};

/* The `cause` of each row of wait_causes, with a template for terminal_fill(). */
static const struct explanation {
	const char *cause, *what, *why;
} explanations[] = {
	{"sending", "waiting", "`submit` is still sending {n_jobs#job}"},
	{"unread", "waiting", "{n_jobs#job} still in Kafka; the workers are busy or consume "
			      "another topic"},
	{"interrupted", "incomplete", "`submit` was interrupted, and the batch lacks "
				      "{n_jobs#job}; submit the same rows again"},
	{"dead_letter", "incomplete",
	 "workers rejected {n_jobs#job}[ ({detail})]; "
	 "fix the cause, and submit the same rows again"},
	{"no_worker", "waiting", "no worker is running; start one with `draftmill worker`"},
	{"no_worker read_only", "waiting",
	 "the database is read-only, and workers need one that accepts writes"},
	{"paused manual", "paused", "the batch was paused manually; to continue: "
				    "draftmill batch resume '{batch}'"},
	{"paused budget", "paused", "the budget cannot cover the worst case of the next call; to "
				    "finish: draftmill batch budget '{batch}' {budget_to_finish}"},
	{"paused lost_commits", "paused",
	 "the database may have lost commits in a failover or restore; check the budget and "
	 "`draftmill verify --results`, then: draftmill batch resume '{batch}'"},
	{"paused rows_missing", "paused",
	 "a newer file had no usable rows, or dropped or changed nearly all released ones; submit "
	 "a file that has them, or keep them with: draftmill batch resume '{batch}'"},
	{"paused failing", "paused", "the model fails this batch's requests[ ({detail})] "
				     "and serves other batches; for details: draftmill batch"},
	{"paused escalations", "paused",
	 "too many jobs need review[ (mostly {detail})]; fix the profile, then: "
	 "draftmill rerun --batch '{batch}'"},
	{"budget", "waiting", "the budget cannot cover the worst case of the next call"},
	{"day", "waiting", "spend.daily_cap_usd is reached; jobs resume at midnight, or when it is "
			   "raised on all workers"},
	{"daily_cap", "waiting", "spend.daily_cap_usd is reached, unless open calls cost less than "
				 "they have reserved"},
	{"flex", "waiting", "the flex tier has no capacity; jobs will retry later"},
	{"model", "waiting", "{detail|jobs are parked until their model answers a probe}"},
	{"retry", "waiting", "calls have failed; jobs will retry later"},
	{"settings", "waiting",
	 "the workers lack a model or a tool; see profile_cannot_run in their log"},
	{"api_key", "waiting",
	 "the worker has no API key; set {detail}, and restart `draftmill local` or the worker"},
	{"running", "waiting", "jobs are waiting for a model's response or rate limit"},
	{"rerun", "waiting", "a rerun has yet to examine {n_jobs#job}"},
	{"releasing", "waiting", "workers have yet to publish {n_jobs#output}"},
	{nullptr, "waiting", "jobs are queued behind other work"},
};
/* clang-format on */

/* ---- the causes ---- */

static bool is_waiting_for(const struct json *row, struct str word)
{
	return str_eq(member_str(row, "waiting_for"), word);
}

static const struct json *find_row(const struct json *rows, struct str waiting_for)
{
	for (size_t i = 0; i < json_size(rows); i++)
		if (is_waiting_for(json_item(rows, i), waiting_for))
			return json_item(rows, i);
	return nullptr;
}

int64_t wait_count(const struct wait *wait, const char *waiting_for)
{
	const struct json *row = find_row(wait->causes, str_c(waiting_for));

	return row ? member_int(row, "n_jobs") : 0;
}

static const struct json *provider_waits(const struct json *causes)
{
	return json_size(causes) ? json_get(json_item(causes, 0), "provider_waits") : nullptr;
}

void wait_explain(const struct wait *wait)
{
	for (size_t i = 0; i < json_size(wait->causes); i++) {
		const struct json *row = json_item(wait->causes, i);
		const struct explanation *e = explanations;
		struct terminal term = TERMINAL(false);

		if (is_waiting_for(row, STR_OF("batch_api")))
			continue;
		while (e->cause && !str_is(member_str(row, "cause"), e->cause))
			e++;
		terminal_fill(&term, row, e->why);
		terminal_error(nullptr, 0, e->what, term.text.p);
		buf_release(&term.text);
	}
}

static void announce_new_waits(const struct json *before, const struct json *now,
			       struct progress *progress)
{
	for (size_t i = 0; i < json_size(now); i++) {
		struct terminal term = TERMINAL(false);

		if (find_row(before, member_str(json_item(now, i), "waiting_for")))
			continue;
		provider_wait_put(&term, json_item(now, i));
		progress_clear(progress);
		terminal_error(nullptr, 0, "waiting", term.text.p);
		buf_release(&term.text);
	}
}

/* ---- the wait ---- */

/* Replaces *@kept and the result in @wait, which stay as they were after an error. */
static enum status query_causes(struct context *ctx, struct wait *wait, struct json **kept)
{
	struct json *causes;
	enum status status = ctx->pg ? ST_OK
				     : pg_connect(ctx->settings.database_conninfo, "draftmill",
						  &ctx->pg, &ctx->err);

	if (status == ST_OK)
		status = query_json(ctx->pg, SQL(wait_causes),
				    QUERY_PARAMS(wait->batch, goals[wait->goal].stages), &causes,
				    &ctx->err);
	if (status != ST_OK && !ctx->is_served) {
		pg_free(ctx->pg);
		ctx->pg = nullptr;
	}
	if (status != ST_OK)
		return status;
	if (!ctx->is_served)
		announce_new_waits(provider_waits(*kept), provider_waits(causes), &ctx->progress);
	json_free(*kept);
	wait->causes = *kept = causes;
	wait->n_left = 0;
	for (size_t i = 0; i < json_size(causes); i++)
		wait->n_left += member_int(json_item(causes, i), "n_jobs");
	return ST_OK;
}

static bool has_only_obstacles(const struct wait *wait)
{
	int64_t n_blocked = 0;

	for (const char *const *obstacle = wait->obstacles; *obstacle; obstacle++)
		n_blocked += wait_count(wait, *obstacle);
	return n_blocked == wait->n_left;
}

static void show_progress(struct progress *progress, const struct wait *wait, int64_t n_all)
{
	const struct json *waits = provider_waits(wait->causes);
	const int64_t n_done = n_all - wait->n_left;

	if (json_size(waits))
		progress_show(progress, n_done, n_all, "%lld of %lld, waiting for %s",
			      (long long)n_done, (long long)n_all,
			      provider_wait_cause(json_item(waits, 0)));
	else
		progress_show_count(progress, n_done, n_all, goals[wait->goal].progress);
}

static void rest(int64_t query_ms, int64_t until_mono_ms)
{
	const int64_t ms = MIN(REST_PER_QUERY * query_ms, speedup_ms(REST_MS_MAX));
	const int64_t left_ms = until_mono_ms - clock_mono_ms();

	poll(nullptr, 0, (int)MAX(POLL_MS, MIN(ms, left_ms)));
}

void wait_for_batch(struct context *ctx, struct wait *wait)
{
	const int64_t until_mono_ms =
		wait->timeout_ms ? clock_mono_ms() + wait->timeout_ms : INT64_MAX;
	int64_t quiet_since_mono_ms = clock_mono_ms(), stall_ms = STALL_MS, n_all = 0;
	int64_t last_query_ms = 0, recovered_mono_ms = 0;
	struct json *causes = nullptr;
	enum status status;

	ctx->progress = progress_start();
	for (;;) {
		const int64_t began_mono_ms = clock_mono_ms(), n_before = wait->n_left;

		status = query_causes(ctx, wait, &causes);
		const int64_t now_mono_ms = clock_mono_ms(), query_ms = now_mono_ms - began_mono_ms;
		const bool has_moved = wait->n_left != n_before;

		/* Leases expire during an outage, so running workers seem to be gone after it. */
		if (status != ST_OK || query_ms > last_query_ms + STALL_MS)
			recovered_mono_ms = now_mono_ms + speedup_ms(RECOVERY_MS);
		last_query_ms = query_ms;
		const bool may_recover =
			now_mono_ms < recovered_mono_ms && wait_count(wait, "no_worker");

		n_all = MAX(n_all, wait->n_left);
		if (n_all > 0 && !ctx->is_served)
			show_progress(&ctx->progress, wait, n_all);
		/* Jobs may still be finishing or arriving when an obstacle first appears. */
		if (status == ST_OK &&
		    (!wait->n_left || (!has_moved && !may_recover && has_only_obstacles(wait))))
			break;
		if (status == ST_INVALID || (status != ST_OK && ctx->is_served) ||
		    now_mono_ms >= until_mono_ms)
			break;
		if (has_moved || ctx->is_served) {
			quiet_since_mono_ms = now_mono_ms;
			stall_ms = STALL_MS;
		} else if (now_mono_ms - quiet_since_mono_ms >= speedup_ms(stall_ms)) {
			progress_clear(&ctx->progress);
			if (status == ST_OK)
				wait_explain(wait);
			else
				terminal_error(nullptr, 0, "waiting for the database",
					       ctx->err.text);
			quiet_since_mono_ms = now_mono_ms;
			stall_ms = MIN(2 * stall_ms, LONG_STALL_MS);
		}
		rest(query_ms, until_mono_ms);
	}
	progress_clear(&ctx->progress);
	context_keep(ctx, causes);
	context_check(ctx, status);
}

struct wait wait_for_intake(struct context *ctx, const char *batch)
{
	static const char *const obstacles[] = {"no_worker", "interrupted", "dead_letter", nullptr};
	struct wait wait = {.batch = batch, .goal = UNTIL_STORED, .obstacles = obstacles};

	wait_for_batch(ctx, &wait);
	if (!ctx->is_served)
		wait_explain(&wait);
	return wait;
}
