/* tests/unit/stall_detector.c - compares the progress of an event loop with that of a thread. */
#include "stall_detector.h"

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { NAP_MS = 20, NAPS_MAX = 125 };

static void on_tick(void *owner)
{
	struct stall_detector *d = owner;

	d->n_naps = 0;
}

static void *count_naps(void *owner)
{
	struct stall_detector *d = owner;

	while (!d->is_over) {
		poll(NULL, 0, NAP_MS);
		if (++d->n_naps > NAPS_MAX)
			d->was_blocked = true;
	}
	return NULL;
}

void stall_detector_start(struct stall_detector *d, struct reactor *r)
{
	*d = (struct stall_detector){.timer = timer_new(r, on_tick, d)};
	timer_start(d->timer, NAP_MS, NAP_MS);
	assert_int_equal(pthread_create(&d->thread, NULL, count_naps, d), 0);
}

void stall_detector_end(struct stall_detector *d)
{
	d->is_over = true;
	pthread_join(d->thread, NULL);
	timer_close(d->timer);
	if (d->was_blocked)
		fail_msg("the loop was blocked for more than %d ms", NAPS_MAX * NAP_MS);
}
