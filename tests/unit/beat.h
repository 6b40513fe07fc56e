/* tests/unit/beat.h - whether a loop was ever held up: a timer on it, and the longest wait between two of its beats. */
#ifndef TESTS_BEAT_H
#define TESTS_BEAT_H

#include "base/os/reactor.h"

enum { BEAT_MS = 20, HELD_UP_MS = 3000 }; /* a busy machine may take a second off, or two */

struct beat {
	struct timer *timer;
	int64_t last_ms, longest_ms;
};

void beat_start(struct beat *, struct reactor *);
/* Fails the test if the loop was held up since the start. */
void beat_end(struct beat *);

#endif
