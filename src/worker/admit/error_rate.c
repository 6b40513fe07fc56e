/*
 * worker/admit/error_rate.c - counts errors and results, and gives older ones less weight.
 */
#include "error_rate.h"

#include "base/os/clock.h"
#include "base/os/speedup.h"

#include <sys/param.h>

enum { RECENT_CALLS = 256 }; /* both counts are halved at this many results */

static void count_results(struct error_rate *rate, int n)
{
	rate->n_results += n;
	if (rate->n_results < RECENT_CALLS)
		return;
	rate->n_errors /= 2;
	rate->n_results /= 2;
}

void error_rate_add_success(struct error_rate *rate)
{
	count_results(rate, 1);
}

void error_rate_add_errors(struct error_rate *rate, int n, int64_t remember_ms)
{
	const int64_t now_ms = clock_mono_ms();

	if (now_ms >= rate->until_mono_ms)
		rate->n_errors = rate->n_results = 0;
	rate->until_mono_ms = MAX(rate->until_mono_ms, now_ms + speedup_ms(remember_ms));
	rate->n_errors += n;
	count_results(rate, n);
}

double error_rate_of(const struct error_rate *rate)
{
	if (clock_mono_ms() >= rate->until_mono_ms || rate->n_errors <= 1)
		return 0;
	return (rate->n_errors - 1) / rate->n_results;
}
