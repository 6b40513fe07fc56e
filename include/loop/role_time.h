/*
 * loop/role_time.h - how much of a job's active time a call may take.
 *
 * A late call is broken off while the calls that must follow it still fit. A draft, or a comparison
 * of two drafts, needs a critique. If the job has a second iteration, it also needs a fix and that
 * one's critique. A fix needs its critique. For each such call, half of an equal share of the job's
 * time is held back: active_ms / (4 * iterations).
 */
#ifndef LOOP_ROLE_TIME_H
#define LOOP_ROLE_TIME_H

#include "loop/profile.h"

/* The job's active time, in ms, at which a call of this role is too late. */
int64_t role_time_end_ms(const struct profile *, const struct limits *job, enum role,
			 bool compares);

#endif
