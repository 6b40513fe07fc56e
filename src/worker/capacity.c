/*
 * worker/capacity.c - counts the free memory of a worker. When memory is full, a little is still
 * spare for small batches, and a little more for jobs that are only read and parked.
 */
#include "capacity.h"

#include <sys/param.h>

enum {
	UNADMITTED_MAX = 256, /* messages and jobs in memory that are not admitted */
	ADOPTED_MAX = 256,    /* jobs at a time, so a late lane does not wait long */
	JOBS_PER_USUAL_EVENT = 8,
	BYTES_SPARE = BYTES_IN_MEMORY / 16,
};

static size_t bytes_held(const struct memory_users *h)
{
	return runs_bytes(h->runs) + reviews_bytes(h->reviews) + publisher_bytes(h->publisher);
}

bool capacity_lacks_bytes(const struct memory_users *h)
{
	return bytes_held(h) >= BYTES_IN_MEMORY;
}

/* Some events are always on their way to the broker, and new jobs need not wait for them. Each
 * further event counts like a job, so a broker that is down stops intake. */
static int64_t n_free(const struct memory_users *h)
{
	const int64_t n_usual = h->settings->max_in_flight / JOBS_PER_USUAL_EVENT;
	const int64_t n_backlog = MAX(publisher_count(h->publisher) - n_usual, 0);
	const int64_t n_held = runs_admitted(h->runs) + n_backlog;

	return capacity_lacks_bytes(h) ? 0 : MAX(h->settings->max_in_flight - n_held, 0);
}

bool capacity_allows_intake(const struct memory_users *h)
{
	const int n_unadmitted =
		runs_count(h->runs) - runs_admitted(h->runs) + reviews_n_waiting(h->reviews);

	return n_unadmitted < UNADMITTED_MAX && bytes_held(h) < BYTES_IN_MEMORY + 2 * BYTES_SPARE &&
	       publisher_count(h->publisher) < h->settings->max_in_flight;
}

int capacity_for_orphans(const struct memory_users *h)
{
	return (int)MIN(n_free(h), ADOPTED_MAX);
}

struct capacity capacity_for_new_jobs(const struct memory_users *h)
{
	const int64_t n_over = MAX(runs_admitted(h->runs) - h->settings->max_in_flight, 0);
	const bool has_bytes = bytes_held(h) < BYTES_IN_MEMORY + BYTES_SPARE;

	return (struct capacity){.n_free = n_free(h) - fleet_n_orphans(h->fleet),
				 .n_spare =
					 has_bytes ? runs_spare_capacity(h->settings) - n_over : 0};
}
