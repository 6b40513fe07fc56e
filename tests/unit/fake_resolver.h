/*
 * tests/unit/fake_resolver.h - replaces getaddrinfo(), also for libraries. It behaves like libc's,
 * except for one host, whose name server never replies.
 */
#ifndef TESTS_FAKE_RESOLVER_H
#define TESTS_FAKE_RESOLVER_H

#include <stdatomic.h>

#define SILENT_HOST "silent.invalid"
enum { SILENT_S = 3 };			/* after this time the lookup fails temporarily */
extern atomic_bool fake_resolver_hangs; /* while it is set, that time starts over */

#endif
