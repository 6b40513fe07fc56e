/*
 * batch/submit/await.c - waits until the batches of a submission have finished or cannot go on.
 */
#include "await.h"

#include "base/os/clock.h"
#include "batch/control/wait.h"
#include "core/loop/stop_reason.h"

#include <sys/param.h>

struct ending {
	const struct json *batch; /* the result of submit_result, for the submitted batch */
	int64_t n_open;		  /* jobs with neither an outcome nor a dead letter */
	int64_t n_paused, n_dead;
};

static void count_ends(struct run *run, const char *number, struct ending *ending)
{
	const struct profile *profile = run->profile;
	const char *backfill = profile->once_per == ONCE_PER_CHANGE ? profile->name.p : nullptr;
	const char *batch = run->options->batch;

	ending->batch = context_query(run->ctx, SQL(submit_result), batch, number, backfill);
	if (member_bool(ending->batch, "is_canceled"))
		run_log(run, batch, "this batch was canceled");
	else if ((ending->n_open = member_int(ending->batch, "abandoned")) > 0)
		run_log(run, batch, "this batch was released before these jobs arrived");
}

static void put_if_any(struct json_out *o, const char *key, int64_t n)
{
	if (n > 0)
		json_put_int(o, key, n);
}

static void put_ending(const struct ending *ending, struct json_out *o)
{
	const struct json *batch = ending->batch, *ended = json_get(batch, "ended");

	json_open(o, "ended", '{');
	for (int i = 0; i < N_OUTCOMES; i++)
		json_put_int(o, outcome_names[i], MAX(0, member_int(ended, outcome_names[i])));
	json_put_int(o, "dead_letters", ending->n_dead);
	json_close(o, '}');
	put_if_any(o, "passed_standard", member_int(batch, "standard"));
	put_if_any(o, "failed_requests", member_int(batch, "failed_requests"));
	put_if_any(o, "earlier_failed_requests", member_int(batch, "earlier_failed_requests"));
	json_put_int(o, "open", ending->n_open);
	json_put_int(o, "ready", member_int(batch, "released"));
	put_if_any(o, "held", member_int(batch, "held"));
}

int await_jobs(struct run *run, const char *number, const char *const *other, struct json_out *o)
{
	static const char *const obstacles[] = {"paused", "interrupted", "dead_letter", nullptr};
	struct wait wait = {.batch = run->options->batch,
			    .goal = UNTIL_FINISHED,
			    .obstacles = obstacles,
			    .timeout_ms = run->options->timeout_ms};
	const int64_t deadline_mono_ms = clock_mono_ms() + wait.timeout_ms;
	struct ending ending = {0};

	progress_clear(&run->ctx->progress);
	for (; wait.batch; wait.batch = *other++) {
		wait_for_batch(run->ctx, &wait);
		if (!ending.batch)
			count_ends(run, number, &ending);
		wait_explain(&wait);
		ending.n_dead += wait_count(&wait, "dead_letter");
		ending.n_open += wait.n_left - wait_count(&wait, "dead_letter");
		ending.n_paused += wait_count(&wait, "paused");
		if (wait.timeout_ms)
			wait.timeout_ms = MAX(1, deadline_mono_ms - clock_mono_ms());
	}
	put_ending(&ending, o);
	if (ending.n_open)
		return ending.n_open == ending.n_paused ? EXIT_PAUSED : EXIT_TEMPORARY;
	return ending.n_dead || member_bool(ending.batch, "is_canceled") ? EXIT_DATA : EXIT_DONE;
}
