/* tests/unit/fake_clock.c - replaces clock_gettime() with one that can skip time. */
#include "fake_clock.h"

#include <stdatomic.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { NS_PER_MS = 1000000, NS_PER_S = 1000000000 };

static _Atomic int64_t skipped_ms;

void fake_clock_skip(int64_t ms)
{
	skipped_ms += ms;
}

int clock_gettime(clockid_t id, struct timespec *now)
{
	if (syscall(SYS_clock_gettime, id, now) != 0)
		return -1;
	if (id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_RAW || id == CLOCK_MONOTONIC_COARSE ||
	    id == CLOCK_BOOTTIME) {
		const int64_t ns = now->tv_nsec + skipped_ms * NS_PER_MS;

		now->tv_sec += ns / NS_PER_S;
		now->tv_nsec = ns % NS_PER_S;
	}
	return 0;
}
