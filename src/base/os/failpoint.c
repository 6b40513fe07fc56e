/*
 * base/os/failpoint.c - aborts the test build at the point that DRAFTMILL_FAILPOINT names.
 */
#include "base/os/failpoint.h"

#ifdef DRAFTMILL_FAILPOINTS
#include <stdlib.h>

void failpoint(const char *name, struct str subject)
{
	const char *spec = getenv("DRAFTMILL_FAILPOINT");
	const size_t n = strlen(name);

	if (spec && strncmp(spec, name, n) == 0 && spec[n] == ':' &&
	    str_find(subject, str_c(spec + n + 1), 0) >= 0)
		abort();
}
#else
typedef int no_failpoints; /* ISO C forbids an empty file */
#endif
