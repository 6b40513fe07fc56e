/* tests/unit/common.h - an arena for each test, and helpers that many test files need. */
#ifndef TESTS_COMMON_H
#define TESTS_COMMON_H

#include "base/core/arena.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

/* The test's *state is an arena. */
#define ARENA_TEST(test) cmocka_unit_test_setup_teardown(test, new_test_arena, free_test_arena)

static inline int new_test_arena(void **state)
{
	*state = arena_new();
	return 0;
}

static inline int free_test_arena(void **state)
{
	arena_free(*state);
	return 0;
}

/* Unlike str_is(), it tells an absent string from an empty one. */
#define assert_str(got, want) assert_str_at((got), (want), __FILE__, __LINE__)

static inline void assert_str_at(struct str got, const char *want, const char *file, int line)
{
	if (!got.p || !str_is(got, want))
		fail_msg("%s:%d: '%.*s', not '%s'", file, line, STR_ARG(got), want);
}

/* Returns a copy with " for each ', so that tests can write JSON without backslashes. */
static inline char *with_double_quotes(struct arena *a, const char *text)
{
	char *copy = strcpy(arena_alloc(a, strlen(text) + 1), text);

	for (char *quote = copy; (quote = strchr(quote, '\''));)
		*quote = '"';
	return copy;
}

#endif
