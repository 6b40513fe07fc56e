/*
 * tests/unit/stall_detector.h - shows whether an event loop was blocked. A timer ticks on the loop
 * and records the longest gap between two ticks.
 */
#ifndef TESTS_STALL_DETECTOR_H
#define TESTS_STALL_DETECTOR_H

#include "base/os/reactor.h"

enum { STALL_TICK_MS = 20, STALL_MS = 3000 }; /* a busy machine may stall for a second or two */

struct stall_detector {
	struct timer *timer;
	int64_t last_ms, longest_ms;
};

void stall_detector_start(struct stall_detector *, struct reactor *);
/* Fails the test if the loop was blocked since the start. */
void stall_detector_end(struct stall_detector *);

#endif
