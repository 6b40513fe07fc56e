/*
 * tests/unit/fake_clock.h - lets a test skip time. It replaces clock_gettime(), also for libuv and
 * libcurl, so their timeouts expire when the test is ready for them. Unlike fake_time.h, it leaves
 * the event loop real.
 */
#ifndef TESTS_FAKE_CLOCK_H
#define TESTS_FAKE_CLOCK_H

#include <stdint.h>

/* Moves the monotonic clocks forward. An event loop notices when it next wakes up. */
void fake_clock_skip(int64_t ms);

#endif
