/*
 * base/os/speedup.h - lets tests shorten long waits. In the test build, TEST_SPEEDUP=N in the
 * environment makes retry backoff and probe intervals N times shorter. Other builds ignore it.
 */
#ifndef BASE_OS_SPEEDUP_H
#define BASE_OS_SPEEDUP_H

#include <stdint.h>
#include <stdlib.h>

/* Rounds up, so that no wait becomes zero. */
static inline int64_t speedup_ms(int64_t ms)
{
#ifdef DRAFTMILL_FAILPOINTS
	const char *given = getenv("TEST_SPEEDUP");
	const int factor = given ? atoi(given) : 1;

	if (factor > 1)
		return (ms + factor - 1) / factor;
#endif
	return ms;
}

#endif
