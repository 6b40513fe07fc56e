/*
 * work/capacity.h - how much more a worker's memory takes, in jobs and in bytes.
 */
#ifndef WORK_CAPACITY_H
#define WORK_CAPACITY_H

#include "cases.h"
#include "publish.h"
#include "work/run/run.h"

struct holders { /* of memory; all borrowed */
	const struct settings *settings;
	const struct runs *runs;
	const struct cases *cases;
	const struct publisher *publisher;
	const struct fleet *fleet;
};

bool capacity_lacks_bytes(const struct holders *);
/* False: take nothing in, not even in order to park or to end it. */
bool capacity_allows_intake(const struct holders *);
/* How many orphans and parked jobs to take over now. */
int capacity_for_orphans(const struct holders *);
struct capacity capacity_for_new_jobs(const struct holders *);

#endif
