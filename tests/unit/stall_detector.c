/* tests/unit/stall_detector.c - a heartbeat timer that shows whether the event loop was blocked. */
#include "stall_detector.h"
#include "base/os/clock.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void on_tick(void *owner)
{
	struct stall_detector *b = owner;
	int64_t now_ms = clock_mono_ms();

	if (now_ms - b->last_ms > b->longest_ms)
		b->longest_ms = now_ms - b->last_ms;
	b->last_ms = now_ms;
}

void stall_detector_start(struct stall_detector *b, struct reactor *r)
{
	*b = (struct stall_detector){.timer = timer_new(r, on_tick, b), .last_ms = clock_mono_ms()};
	timer_start(b->timer, STALL_TICK_MS, STALL_TICK_MS);
}

void stall_detector_end(struct stall_detector *b)
{
	on_tick(b);
	timer_close(b->timer);
	if (b->longest_ms >= STALL_MS)
		fail_msg("the loop was held up for %lld ms", (long long)b->longest_ms);
}
