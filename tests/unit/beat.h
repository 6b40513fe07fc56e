/*
 * tests/unit/beat.h - shows whether an event loop was blocked. A timer beats on the loop and
 * records the longest gap between two beats.
 */
#ifndef TESTS_BEAT_H
#define TESTS_BEAT_H

#include "base/os/reactor.h"

enum { BEAT_MS = 20, HELD_UP_MS = 3000 }; /* a busy machine may stall for a second or two */

struct beat {
	struct timer *timer;
	int64_t last_ms, longest_ms;
};

void beat_start(struct beat *, struct reactor *);
/* Fails the test if the loop was blocked since the start. */
void beat_end(struct beat *);

#endif
