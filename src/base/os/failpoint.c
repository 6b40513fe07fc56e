/*
 * base/os/failpoint.c - aborts or stalls the test build where DRAFTMILL_FAILPOINT says.
 */
#include "base/os/failpoint.h"

#ifdef DRAFTMILL_FAILPOINTS
#include <signal.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static int64_t cpu_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
	return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void fail(void)
{
	const char *action = getenv("TEST_FAILPOINT_ACTION");

	if (!action)
		abort();
	if (strcmp(action, "stop") == 0)
		raise(SIGSTOP);
	while (strcmp(action, "hang") == 0)
		pause();
	for (const int64_t end_ms = cpu_ms() + atoll(action); cpu_ms() < end_ms;)
		;
}

void failpoint(const char *name, struct str subject)
{
	const char *spec = getenv("DRAFTMILL_FAILPOINT");
	const size_t n = strlen(name);

	if (spec && strncmp(spec, name, n) == 0 && spec[n] == ':' &&
	    str_find(subject, str_c(spec + n + 1), 0) >= 0)
		fail();
}
#else
typedef int no_failpoints; /* ISO C forbids an empty file */
#endif
