/*
 * tests/unit/fake_time.h - lets a test simulate hours in a moment. It replaces the clocks of
 * base/os/clock.h and the timers of base/os/reactor.h.
 */
#ifndef FAKE_TIME_H
#define FAKE_TIME_H

#include "base/os/reactor.h"

/* Fires the timers in order until the clock reaches @until_mono_ms. The clock starts at 1. */
void fake_time_run(int64_t until_mono_ms);

#endif
