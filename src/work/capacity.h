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

bool room_lacks_bytes(const struct holders *);
/* False: take nothing in, not even in order to park or to end it. */
bool room_to_pass(const struct holders *);
/* How many orphans and parked jobs to take over now. */
int room_for_orphans(const struct holders *);
struct room room_for_new_jobs(const struct holders *);

#endif
