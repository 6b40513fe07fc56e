/*
 * tests/unit/fake_resolver.h - replaces getaddrinfo(), also for libraries. It behaves like libc's,
 * except for one host, whose name server never replies.
 */
#ifndef TESTS_FAKE_RESOLVER_H
#define TESTS_FAKE_RESOLVER_H

#define SILENT_HOST "silent.invalid"
enum { SILENT_S = 3 }; /* after this time the lookup fails temporarily */

#endif
