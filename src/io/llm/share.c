/*
 * io/llm/share.c - divides a model's rate limits among the workers, by demand.
 *
 * If the limit covers all demands, it is divided in proportion to them. Otherwise the division is
 * max-min fair: small demands are met in full, and the other workers get equal parts of the rest.
 */
#include "share.h"

#include <sys/param.h>

/* Every worker counts as demanding its part of this, so that a first job can start at once. */
enum { IDLE_DEMAND = SHARE_WHOLE / 20 };

static int64_t granted(int64_t demand, int n_workers, int64_t ceiling)
{
	return MIN(MAX(demand, 1 + IDLE_DEMAND / n_workers), ceiling);
}

static int64_t total_granted(const int64_t *demand, int n_workers, int64_t ceiling)
{
	int64_t total = 0;

	for (int i = 0; i < n_workers; i++)
		total += granted(demand[i], n_workers, ceiling);
	return total;
}

int64_t share_of_first(const int64_t *demand, int n_workers)
{
	int64_t ceiling = 1, too_high = SHARE_WHOLE + 1;

	/* Finds the highest ceiling under which all demands fit. */
	while (too_high - ceiling > 1) {
		const int64_t middle = (ceiling + too_high) / 2;

		if (total_granted(demand, n_workers, middle) <= SHARE_WHOLE)
			ceiling = middle;
		else
			too_high = middle;
	}
	return granted(demand[0], n_workers, ceiling) * SHARE_WHOLE /
	       total_granted(demand, n_workers, ceiling);
}
