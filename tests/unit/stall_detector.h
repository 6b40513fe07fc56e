/*
 * tests/unit/stall_detector.h - shows whether an event loop was blocked. A thread counts its own
 * naps, and a timer on the loop resets the count. A busy machine delays both, so it raises no false
 * alarm.
 */
#ifndef TESTS_STALL_DETECTOR_H
#define TESTS_STALL_DETECTOR_H

#include "base/os/reactor.h"

#include <pthread.h>
#include <stdatomic.h>

struct stall_detector {
	struct timer *timer;
	pthread_t thread;
	atomic_int n_naps; /* since the timer last fired */
	atomic_bool was_blocked, is_over;
};

void stall_detector_start(struct stall_detector *, struct reactor *);

/* Fails the test if the loop was blocked since the start. */
void stall_detector_end(struct stall_detector *);

#endif
