/*
 * worker/admit/streak.c - keeps the failure streaks of one model in one role, and times their
 * trials.
 */
#include "streak.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "llm/retry.h"

#include <search.h>
#include <sys/param.h>

enum {
	LONG_STREAK = 10,
	UNTRIED_PAUSE_MAX_MS = 60 * 1000,     /* between trials of untried jobs */
	REPEAT_PAUSE_MAX_MS = 15 * 60 * 1000, /* between trials of jobs that have failed before */
	IDLE_MS = 60 * 1000,		      /* an empty streak is freed after this time */
	SHORT_IDLE_MS = 60 * 60 * 1000,	      /* and one that is not long after this time */
};

static int by_batch(const void *a, const void *b)
{
	return str_cmp(((const struct streak *)a)->batch, ((const struct streak *)b)->batch);
}

static struct streak *find(struct streaks *streaks, struct str batch)
{
	const struct streak wanted = {.batch = batch.p ? batch : STR_OF("")};
	struct streak *const *found = tfind(&wanted, &streaks->by_batch, by_batch);

	return found ? *found : NULL;
}

/* Creates the streak if it does not exist. */
static struct streak *streak_of(struct streaks *streaks, struct str batch)
{
	struct streak *streak = find(streaks, batch);

	if (!streak) {
		streak = mem_must(calloc(1, sizeof(*streak) + batch.n));
		streak->batch = (struct str){(const char *)(streak + 1), batch.n};
		if (batch.n)
			memcpy(streak + 1, batch.p, batch.n);
		LIST_INSERT_HEAD(&streaks->all, streak, link);
		mem_must(tsearch(streak, &streaks->by_batch, by_batch));
	}
	streak->used_ms = clock_unix_ms();
	return streak;
}

void streaks_init(struct streaks *streaks)
{
	*streaks = (struct streaks){0};
	LIST_INSERT_HEAD(&streaks->all, &streaks->of_batches, link);
}

static bool is_idle(const struct streak *streak, int64_t now_ms)
{
	return !streak->n_in_flight && !streak->failures.long_since_ms &&
	       now_ms - streak->used_ms > (streak->failures.n ? SHORT_IDLE_MS : IDLE_MS);
}

void streaks_sweep(struct streaks *streaks, bool is_final)
{
	const int64_t now_ms = clock_unix_ms();

	for (struct streak *streak = LIST_FIRST(&streaks->all), *next; streak; streak = next) {
		next = LIST_NEXT(streak, link);
		if (streak == &streaks->of_batches || !(is_final || is_idle(streak, now_ms)))
			continue;
		LIST_REMOVE(streak, link);
		tdelete(streak, &streaks->by_batch, by_batch);
		free(streak);
	}
}

void streaks_sent(struct streaks *streaks, struct request *request)
{
	request->health.sent_no = ++streaks->n_sent;
	streak_of(streaks, request->batch)->n_in_flight++;
	streaks->of_batches.n_in_flight++;
}

void streaks_ended(struct streaks *streaks, const struct request *request)
{
	streak_of(streaks, request->batch)->n_in_flight--;
	streaks->of_batches.n_in_flight--;
}

void streaks_answered(struct streaks *streaks, const struct request *request)
{
	struct streak *streak = streak_of(streaks, request->batch);

	streak->answered_no = MAX(streak->answered_no, request->health.sent_no);
	streak->failures = streaks->of_batches.failures = (struct failures){0};
	streak->answered_ms = streaks->of_batches.answered_ms = streak->used_ms;
}

void streaks_forget(struct streaks *streaks, struct str batch)
{
	struct streak *streak = find(streaks, batch);

	if (!streak)
		return;
	streak->failures = (struct failures){0};
	streak->answered_ms = streak->used_ms = clock_unix_ms();
}

void streaks_dismiss(struct streaks *streaks, struct streak *streak)
{
	streak->failures = (struct failures){0};
	streaks->dismissed_ms = clock_unix_ms();
}

static void add_failed_trial(struct failures *failures, bool is_timeout)
{
	failures->n_failed_trials++;
	failures->n_timeouts += is_timeout;
	failures->has_timed_out = is_timeout;
	failures->awaits_probe = true;
}

static void add_failure(struct streak *streak, const struct response *response, int http_status)
{
	struct failures *failures = &streak->failures;

	failures->class = response->class;
	failures->http_status = http_status;
	if (++failures->n != LONG_STREAK)
		return;
	failures->long_since_ms = clock_unix_ms();
	failures->awaits_probe = true;
	streak_schedule_trial(streak, TRIAL_UNTRIED);
	streak_schedule_trial(streak, TRIAL_REPEAT);
}

void streaks_failed(struct streaks *streaks, struct request *request,
		    const struct response *response, int http_status)
{
	struct streak *holding = streaks_holding(streaks, request->batch);
	struct streak *streak = streak_of(streaks, request->batch);
	struct call_health *own = &request->health;
	const bool is_timeout = response->class == RESPONSE_broken_off;

	if (holding) {
		if (own->is_trial)
			add_failed_trial(&holding->failures, is_timeout);
		return;
	}
	/* The streak of the job's first failure has ended if the batch has had a real response
	 * since then, if someone has resumed it, or if the streak was dismissed. */
	if (own->is_counted || own->suspect_since_ms <= streaks->dismissed_ms ||
	    own->suspect_since_ms <= MAX(streak->answered_ms, request->batch_changed_ms))
		return;
	own->is_counted = true;
	if (is_timeout && own->sent_no < streak->answered_no)
		return;
	add_failure(streak, response, http_status);
	if (streak->joined_ms > streaks->of_batches.answered_ms)
		return;
	streak->joined_ms = streak->used_ms;
	add_failure(&streaks->of_batches, response, http_status);
}

struct streak *streaks_holding(struct streaks *streaks, struct str batch)
{
	if (streaks->of_batches.failures.long_since_ms)
		return &streaks->of_batches;
	struct streak *streak = find(streaks, batch);
	return streak && streak->failures.long_since_ms ? streak : NULL;
}

bool streak_suspects_model(const struct streaks *streaks, const struct streak *streak)
{
	return streak->failures.long_since_ms &&
	       streak->failures.long_since_ms >= streaks->of_batches.answered_ms;
}

/* A call in flight may still succeed, because errors arrive faster than responses. */
bool streak_trial_is_due(const struct streak *streak, enum trial_kind kind)
{
	return !streak->n_in_flight && clock_mono_ms() >= streak->failures.trial_mono_ms[kind];
}

void streak_schedule_trial(struct streak *streak, enum trial_kind kind)
{
	struct failures *failures = &streak->failures;
	const int64_t max_ms = kind == TRIAL_REPEAT ? REPEAT_PAUSE_MAX_MS : UNTRIED_PAUSE_MAX_MS;

	failures->trial_mono_ms[kind] = clock_mono_ms() + retry_pause_ms(++failures->n_trials[kind],
									 failures->class, max_ms);
}
