/*
 * tests/unit/cpu_time.h - for a test program whose work comes near its limit on CPU time.
 *
 * On Debian 13, AddressSanitizer moves stack frames to the heap by default, which can double the
 * time. This selects Debian 12's default, so that a limit means the same on both.
 */
#ifndef TESTS_CPU_TIME_H
#define TESTS_CPU_TIME_H

#include <time.h>

const char *__asan_default_options(void);

const char *__asan_default_options(void)
{
	return "detect_stack_use_after_return=0";
}

#endif
