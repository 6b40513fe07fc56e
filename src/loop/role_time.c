/*
 * loop/role_time.c - holds back active time for the calls that must follow a call.
 */
#include "loop/role_time.h"

enum { CALLS_PER_ITERATION = 2 };

/* How many calls must still fit after this one. */
static int calls_after(const struct limits *job, enum role role, bool compares)
{
	if (role == ROLE_REFINER)
		return 1; /* its critique */
	if (role != ROLE_GENERATOR && !compares)
		return 0;
	return job->iterations > 1 ? 3 : 1; /* a critique; then a fix and its critique */
}

int64_t role_time_end_ms(const struct profile *p, const struct limits *job, enum role role,
			 bool compares)
{
	const int64_t held_ms = job->active_ms / (CALLS_PER_ITERATION * job->iterations) / 2;

	if (p->mode == MODE_ONESHOT)
		return job->active_ms;
	return job->active_ms - calls_after(job, role, compares) * held_ms;
}
