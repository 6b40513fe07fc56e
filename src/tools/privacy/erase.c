/*
 * tools/privacy/erase.c - erases a person's data, and waits until no worker has it.
 *
 * The work is done by request_erasure() in sql/routines/privacy/erasure.sql, which is called until
 * no worker can write or send the data anymore.
 */
#include "tools/privacy/erase.h"

#include "base/os/clock.h"

#include <poll.h>

enum { POLL_MS = 200, QUIET_MS = 3000 };

static void show_progress(void *progress, int percent, const char *text)
{
	progress_show(progress, percent, 100, "%s", text);
}

/* Returns the result of request_erasure(). Either @key or @job is NULL. */
static const char *request(struct context *ctx, const char *key, const char *job,
			   int64_t timeout_ms)
{
	int64_t begin_ms = 0; /* after the first attempt, whose search may be long */
	bool is_quiet = true;

	for (;; poll(nullptr, 0, POLL_MS)) {
		const struct pg_rows *rows = context_loop_rows(ctx, SQL(erase_request), key, job);

		if (pg_n(rows))
			return arena_str(ctx->a, pg_text(rows, 0, 0)).p;
		if (!begin_ms)
			begin_ms = clock_mono_ms();
		const int64_t waited_ms = clock_mono_ms() - begin_ms;

		if (waited_ms >= timeout_ms)
			context_fail(
				ctx, EXIT_TEMPORARY,
				"not erased yet, because a worker or an open transaction still "
				"has one of the jobs, no worker has read their newest row, or "
				"Kafka has not acknowledged one of their events; "
				"run this command again, and check the workers' logs "
				"and the brokers if it keeps failing; if a `submit` of that row "
				"was interrupted, repeat it first");
		if (is_quiet && waited_ms >= QUIET_MS) {
			context_note(ctx, "Waiting for workers to let go of the jobs...");
			is_quiet = false;
		}
	}
}

/* A consumer learns of a withdrawal only from its event. Returns false if a running worker has not
 * published all of them in time. */
static bool await_withdrawals(struct context *ctx, int64_t timeout_ms)
{
	const int64_t until_ms = clock_mono_ms() + timeout_ms;

	for (; pg_n(context_loop_rows(ctx, SQL(erase_is_announcing))); poll(nullptr, 0, POLL_MS))
		if (clock_mono_ms() >= until_ms)
			return false;
	return true;
}

const struct json *erase(struct context *ctx, const char *key, const char *job, int64_t timeout_ms,
			 bool *is_announced)
{
	struct pg_progress *listener = arena_array(ctx->a, struct pg_progress, 1);

	*listener = (struct pg_progress){show_progress, &ctx->progress};
	ctx->activity = ACTIVITY_ERASE;
	pg_on_progress(context_connect(ctx), listener);
	if (key)
		context_execute(ctx, SQL(erase_remember), key);
	const char *erased = request(ctx, key, job, timeout_ms);

	*is_announced = await_withdrawals(ctx, timeout_ms);
	const struct json *result = context_query(ctx, SQL(erase_result), erased, key);

	progress_clear(&ctx->progress);
	return result;
}
