/*
 * worker/admit/capacity.h - computes how many more jobs fit into a worker's memory, by count and by
 * bytes.
 */
#ifndef WORKER_ADMIT_CAPACITY_H
#define WORKER_ADMIT_CAPACITY_H

#include "worker/message/publish.h"
#include "worker/review/reviews.h"
#include "worker/run/run.h"

/* The parts of a worker that use memory. All are borrowed. */
struct memory_users {
	const struct settings *settings;
	const struct runs *runs;
	const struct reviews *reviews;
	const struct publisher *publisher;
	const struct coordinator *coordinator;
};

bool capacity_lacks_bytes(const struct memory_users *);
/* If false, accept no job, not even to park it or end it. */
bool capacity_allows_intake(const struct memory_users *);
/* Returns how many orphaned and parked jobs to take over now. */
int capacity_for_orphans(const struct memory_users *);
struct capacity capacity_for_new_jobs(const struct memory_users *);

#endif
