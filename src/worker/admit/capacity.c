/*
 * worker/admit/capacity.c - computes a worker's free capacity. When memory is full, a small reserve
 * remains for small batches, and a second one for jobs that are only read and parked.
 */
#include "capacity.h"

#include <sys/param.h>

enum {
	UNADMITTED_MAX = 256, /* messages and jobs in memory that are not admitted */
	ADOPTED_MAX = 256,    /* per takeover, so that a new lane does not wait long */
	JOBS_PER_PENDING_EVENT = 8,
	BYTES_SPARE = BYTES_IN_MEMORY / 16,
};

static size_t bytes_used(const struct memory_users *users)
{
	return runs_bytes(users->runs) + reviews_bytes(users->reviews) +
	       publisher_bytes(users->publisher);
}

bool capacity_lacks_bytes(const struct memory_users *users)
{
	return bytes_used(users) >= BYTES_IN_MEMORY;
}

/* A few events are always in flight to the broker, and new jobs need not wait for them. Each event
 * beyond those counts as a job, so a broker outage stops intake. */
static int64_t n_free(const struct memory_users *users)
{
	const int64_t n_expected = users->settings->max_in_flight / JOBS_PER_PENDING_EVENT;
	const int64_t n_backlog = MAX(publisher_count(users->publisher) - n_expected, 0);
	const int64_t n_used = runs_admitted(users->runs) + n_backlog;

	return capacity_lacks_bytes(users) ? 0 : MAX(users->settings->max_in_flight - n_used, 0);
}

bool capacity_allows_intake(const struct memory_users *users)
{
	const int n_unadmitted = runs_count(users->runs) - runs_admitted(users->runs) +
				 reviews_n_waiting(users->reviews);

	return n_unadmitted < UNADMITTED_MAX &&
	       bytes_used(users) < BYTES_IN_MEMORY + 2 * BYTES_SPARE &&
	       publisher_count(users->publisher) < users->settings->max_in_flight;
}

int capacity_for_orphans(const struct memory_users *users)
{
	return (int)MIN(n_free(users), ADOPTED_MAX);
}

struct capacity capacity_for_new_jobs(const struct memory_users *users)
{
	const int64_t n_over = MAX(runs_admitted(users->runs) - users->settings->max_in_flight, 0);
	const bool has_bytes = bytes_used(users) < BYTES_IN_MEMORY + BYTES_SPARE;

	return (struct capacity){
		.n_free = n_free(users) - coordinator_n_orphans(users->coordinator),
		.n_spare = has_bytes ? spare_capacity(users->settings) - n_over : 0};
}
