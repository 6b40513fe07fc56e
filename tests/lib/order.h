/*
 * tests/lib/order.h - which tests a C program runs, and in which order.
 *
 * ONLY=name runs one test; - may stand for a space. ORDER is `reverse` or a seed, as in order.py.
 * An empty variable counts as unset.
 */
#ifndef TESTS_LIB_ORDER_H
#define TESTS_LIB_ORDER_H

#include "base/core/str.h"

#include <stdio.h>
#include <stdlib.h>

static inline const char *order_setting(const char *variable)
{
	const char *value = getenv(variable);

	return value && *value ? value : NULL;
}

static inline bool order_is_wanted(const char *name)
{
	const char *only = order_setting("ONLY");

	while (only && *only && (*only == *name || (*only == '-' && *name == ' '))) {
		only++;
		name++;
	}
	return !only || (!*only && !*name);
}

/* Returns the index of the test that runs at @position among @n tests. */
static inline size_t order_index(size_t position, size_t n)
{
	const char *order = order_setting("ORDER");
	int64_t seed;

	if (!order)
		return position;
	if (strcmp(order, "reverse") == 0)
		return n - 1 - position;
	if (!str_to_int(str_c(order), 0, INT64_MAX, &seed)) {
		printf("not ok - ORDER=%s: expected reverse or a number\n", order);
		exit(1);
	}

	/* Follows one position through the swaps of a Fisher-Yates shuffle. */
	unsigned short random[3] = {(unsigned short)n, (unsigned short)(seed >> 16),
				    (unsigned short)seed};

	for (size_t i = 1; i < n; i++) {
		const size_t other = (size_t)(erand48(random) * (double)(i + 1));

		position = position == i ? other : position == other ? i : position;
	}
	return position;
}

/* Reports a failure if ONLY matched nothing. */
static inline bool order_has_matched(size_t n_run)
{
	if (n_run > 0 || !order_setting("ONLY"))
		return true;
	printf("not ok - has no test named %s\n", order_setting("ONLY"));
	return false;
}

#endif
