/* tests/unit/cpu_time.c - measures CPU time, and how it grows with the size of an input. */
#include "cpu_time.h"

#include <setjmp.h>
#include <stdarg.h>
#include <time.h>

#include <cmocka.h>

/* An input that is 32 times as large takes 32 times as long in linear time, and 1,024 times as long
 * in quadratic time. The limit between them leaves room for caches and for sorting. */
enum { SIZE_RATIO = 32, TIME_RATIO_MAX = 5 * SIZE_RATIO, N_ATTEMPTS = 3 };

/* Some systems count CPU time in steps of 10 ms, so quick work is repeated. */
static constexpr clock_t MEASURED_MIN = CLOCKS_PER_SEC / 50;

double cpu_time_of(sized_work *work, const void *pattern, size_t size)
{
	const clock_t begin = clock();
	clock_t spent = 0;
	int n_runs = 0;

	for (; spent < MEASURED_MIN; spent = clock() - begin, n_runs++)
		work(pattern, size);
	return (double)spent / CLOCKS_PER_SEC / n_runs;
}

/* A busy machine can distort one measurement, but quadratic time shows in all of them. */
void assert_linear_time(const char *what, sized_work *work, const void *pattern, size_t size)
{
	double ratio = 0;

	for (int i = 0; i < N_ATTEMPTS; i++) {
		const double large = cpu_time_of(work, pattern, size);

		ratio = large / cpu_time_of(work, pattern, size / SIZE_RATIO);
		if (ratio <= TIME_RATIO_MAX)
			return;
	}
	fail_msg("%s: %d times the input takes %.0f times as long", what, SIZE_RATIO, ratio);
}
