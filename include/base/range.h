/*
 * base/range.h - sets of code points, written as sorted arrays of ranges.
 */
#ifndef BASE_RANGE_H
#define BASE_RANGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct range {
	int32_t first, last; /* both are inclusive */
};

/* @range must be an array, not a pointer, and in ascending order. */
#define IS_IN(c, range) range_contains((c), (range), sizeof(range) / sizeof((range)[0]))

static inline bool range_contains(int32_t c, const struct range *range, size_t n)
{
	for (size_t i = 0; i < n && c >= range[i].first; i++) {
		if (c <= range[i].last)
			return true;
	}
	return false;
}

#endif
