/*
 * worker/admit/streak.c - keeps the failure streaks of one model in one role, and times their
 * trials.
 */
#include "streak.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "io/llm/retry.h"

#include <search.h>
#include <sys/param.h>

enum {
	LONG_STREAK = 10,
	UNTRIED_PAUSE_MAX_MS = 60 * 1000,     /* between trials of untried jobs */
	REPEAT_PAUSE_MAX_MS = 15 * 60 * 1000, /* between trials of jobs that have failed before */
	IDLE_MS = 60 * 1000,		      /* an empty streak is freed after this time */
	SHORT_IDLE_MS = 60 * 60 * 1000,	      /* and one that is not long after this time */
};

/* The longest pauses while a filter blocks. retry_pause_ms() quadruples them, because a blocked
 * call may be billed. Each blocked trial opens a review, so trials are rare, unless a guardrail
 * keeps the probes from showing a recovery. */
static const struct {
	int64_t trial_ms, probe_ms;
} blocked_pause_max[] = {
	[false] = {.trial_ms = 4 * 60 * 1000, .probe_ms = 60 * 1000},
	[true] = {.trial_ms = 15 * 1000, .probe_ms = 15 * 60 * 1000},
};

static int by_batch(const void *a, const void *b)
{
	return str_cmp(((const struct streak *)a)->batch, ((const struct streak *)b)->batch);
}

static struct streak *find(struct streaks *streaks, struct str batch)
{
	const struct streak wanted = {.batch = batch.p ? batch : STR_OF("")};
	struct streak *const *found = tfind(&wanted, &streaks->by_batch, by_batch);

	return found ? *found : nullptr;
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
	return !streak->n_in_flight && !streak->failures.long_since_ms && !streak->is_blocked &&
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
	streaks->blocked.n_in_flight++;
}

void streaks_ended(struct streaks *streaks, const struct request *request)
{
	streak_of(streaks, request->batch)->n_in_flight--;
	streaks->of_batches.n_in_flight--;
	streaks->blocked.n_in_flight--;
}

void streaks_answered(struct streaks *streaks, const struct request *request)
{
	struct streak *streak = streak_of(streaks, request->batch);

	streak->answered_no = MAX(streak->answered_no, request->health.sent_no);
	streak->failures = streaks->of_batches.failures = (struct failures){0};
	streak->answered_ms = streaks->of_batches.answered_ms = streak->used_ms;
}

static void end_blocked_streak(struct streaks *streaks)
{
	struct streak *streak;

	if (!streaks->blocked.failures.n)
		return;
	streaks->blocked.failures = (struct failures){0};
	LIST_FOREACH(streak, &streaks->all, link)
		streak->is_blocked = false;
}

static bool has_blocked_batch(const struct streaks *streaks)
{
	const struct streak *streak;

	LIST_FOREACH(streak, &streaks->all, link)
		if (streak->is_blocked)
			return true;
	return false;
}

void streaks_forget(struct streaks *streaks, struct str batch)
{
	struct streak *streak = find(streaks, batch);

	if (!streak)
		return;
	streak->failures = (struct failures){0};
	streak->answered_ms = streak->used_ms = clock_unix_ms();
	streak->is_blocked = false;
	if (!has_blocked_batch(streaks))
		end_blocked_streak(streaks);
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

static void add_failure(const struct streaks *streaks, struct streak *streak,
			const struct response *response, int http_status)
{
	struct failures *failures = &streak->failures;

	failures->class = response->class;
	failures->http_status = http_status;
	if (++failures->n != LONG_STREAK)
		return;
	failures->long_since_ms = clock_unix_ms();
	failures->awaits_probe = true;
	streak_schedule_trial(streaks, streak, TRIAL_UNTRIED);
	streak_schedule_trial(streaks, streak, TRIAL_REPEAT);
}

void streaks_failed(struct streaks *streaks, struct request *request,
		    const struct response *response, int http_status)
{
	struct streak *holding = streaks_holding(streaks, request->batch);
	struct streak *streak = streak_of(streaks, request->batch);
	struct call_health *own = &request->health;
	const bool is_timeout = response->class == RESPONSE_broken_off;

	if (holding == &streaks->blocked) {
		/* It got past the filter. Otherwise a bad request would stay parked for good. */
		if (own->is_trial && !retry_is_server_error(response->class))
			end_blocked_streak(streaks);
	} else if (holding) {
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
	add_failure(streaks, streak, response, http_status);
	if (streak->joined_ms > streaks->of_batches.answered_ms)
		return;
	streak->joined_ms = streak->used_ms;
	add_failure(streaks, &streaks->of_batches, response, http_status);
}

bool streaks_count_block(struct streaks *streaks, struct request *request,
			 const struct response *response, int http_status)
{
	request->was_blocked_in_streak = streaks_are_blocked(streaks);
	if (request->was_blocked)
		return false;
	request->was_blocked = true;
	streak_of(streaks, request->batch)->is_blocked = true;
	if (request->was_blocked_in_streak)
		return false;
	if (!streaks->blocked.failures.n)
		streaks->blocked.failures.first_blocked_no = request->health.sent_no;
	add_failure(streaks, &streaks->blocked, response, http_status);
	return streaks_are_blocked(streaks);
}

/* Responses take longer than blocks, so many of them arrive after a filter has begun to block. */
bool streaks_passed_filter(struct streaks *streaks, const struct request *request)
{
	const struct failures failures = streaks->blocked.failures;

	if (request->health.sent_no <= failures.first_blocked_no)
		return false;
	end_blocked_streak(streaks);
	return failures.n_probes > 0;
}

void streaks_probe_answered(struct streaks *streaks, bool is_blocked)
{
	struct failures *failures = &streaks->blocked.failures;

	if (is_blocked && streaks_are_blocked(streaks)) {
		const int64_t max_ms = blocked_pause_max[streaks->has_guardrail].probe_ms;

		failures->awaits_probe = false;
		failures->probe_mono_ms = clock_mono_ms() + retry_pause_ms(++failures->n_probes,
									   failures->class, max_ms);
		return;
	}
	streaks->has_guardrail = is_blocked;
	if (!is_blocked)
		end_blocked_streak(streaks);
}

bool streaks_are_blocked(const struct streaks *streaks)
{
	return streaks->blocked.failures.long_since_ms != 0;
}

struct streak *streaks_holding(struct streaks *streaks, struct str batch)
{
	if (streaks->of_batches.failures.long_since_ms)
		return &streaks->of_batches;
	struct streak *streak = find(streaks, batch);
	if (streak && streak->failures.long_since_ms)
		return streak;
	return streaks_are_blocked(streaks) ? &streaks->blocked : nullptr;
}

bool streak_suspects_model(const struct streaks *streaks, const struct streak *streak)
{
	return streak->failures.long_since_ms &&
	       streak->failures.long_since_ms >= streaks->of_batches.answered_ms;
}

enum trial_kind streak_trial_kind(struct streaks *streaks, const struct streak *holding,
				  const struct request *request)
{
	const struct streak *own = find(streaks, request->batch);

	if (holding == &streaks->blocked)
		return own && own->is_blocked ? TRIAL_REPEAT : TRIAL_UNTRIED;
	return request->health.suspect_since_ms ? TRIAL_REPEAT : TRIAL_UNTRIED;
}

/* A call in flight may still succeed, because errors arrive faster than responses. */
bool streak_trial_is_due(const struct streak *streak, enum trial_kind kind)
{
	return !streak->n_in_flight && clock_mono_ms() >= streak->failures.trial_mono_ms[kind];
}

void streak_schedule_trial(const struct streaks *streaks, struct streak *streak,
			   enum trial_kind kind)
{
	struct failures *failures = &streak->failures;
	int64_t max_ms = kind == TRIAL_REPEAT ? REPEAT_PAUSE_MAX_MS : UNTRIED_PAUSE_MAX_MS;

	if (streak == &streaks->blocked)
		max_ms = blocked_pause_max[streaks->has_guardrail].trial_ms;
	failures->trial_mono_ms[kind] = clock_mono_ms() + retry_pause_ms(++failures->n_trials[kind],
									 failures->class, max_ms);
}
