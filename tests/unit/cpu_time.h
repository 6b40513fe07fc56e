/*
 * tests/unit/cpu_time.h - compares the CPU time of two pieces of work. A limit in seconds would
 * depend on the machine, but a ratio does not.
 */
#ifndef TESTS_CPU_TIME_H
#define TESTS_CPU_TIME_H

#include <stddef.h>

/* Does some work on an input of about @size bytes, which it makes from @pattern. */
typedef void sized_work(const void *pattern, size_t size);

/* Returns the CPU seconds that one run of @work takes. */
double cpu_time_of(sized_work *work, const void *pattern, size_t size);

/* Fails the test, and names @what, if the time of @work grows much faster than its input. */
void assert_linear_time(const char *what, sized_work *work, const void *pattern, size_t size);

#endif
