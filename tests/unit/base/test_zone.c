/*
 * tests/unit/base/test_zone.c - compares the offsets with the C library's, in every zone.
 */
#include "base/time/zone.h"

#include "base/time/duration.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

enum { YEAR_S = 365 * DAY_S, STEP_S = 23 * DAY_S, ZONES_MIN = 300 };
static const int64_t LAST_SECOND_S = 253402300799;

static void assert_same_offset(const char *name, int64_t unix_s)
{
	const int offset = zone_offset(zone_find(str_c(name)), unix_s);
	struct tm t;

	localtime_r(&(time_t){unix_s}, &t);
	if (offset != t.tm_gmtoff)
		fail_msg("%s at %lld: %d, not %ld", name, (long long)unix_s, offset, t.tm_gmtoff);
}

/* Finds the second at which the offset changes, and compares both sides. */
static void assert_same_change(const char *name, int64_t before, int64_t after)
{
	const struct zone *zone = zone_find(str_c(name));

	while (after - before > 1) {
		const int64_t middle = before + (after - before) / 2;

		*(zone_offset(zone, middle) == zone_offset(zone, before) ? &before : &after) =
			middle;
	}
	assert_same_offset(name, before);
	assert_same_offset(name, after);
}

/* The files list transitions up to 2037 at most. The years after that test the rule. */
static void every_zone_agrees_with_the_c_library(void **state)
{
	FILE *table = fopen("/usr/share/zoneinfo/zone.tab", "r");
	char line[512], name[128];
	int n_zone = 0;

	assert_non_null(table);
	while (fgets(line, sizeof(line), table)) {
		if (line[0] == '#' || sscanf(line, "%*s %*s %127s", name) != 1)
			continue;
		const struct zone *zone = zone_find(str_c(name));

		if (!zone)
			fail_msg("%s is unknown", name);
		setenv("TZ", name, 1);
		tzset();
		assert_same_offset(name, -170LL * YEAR_S);
		for (int64_t t = 50LL * YEAR_S; t < 75LL * YEAR_S; t += STEP_S) {
			assert_same_offset(name, t);
			if (zone_offset(zone, t) != zone_offset(zone, t + STEP_S))
				assert_same_change(name, t, t + STEP_S);
		}
		/* Winter and summer of the year 9999, which exports use for "never". */
		assert_same_offset(name, LAST_SECOND_S);
		assert_same_offset(name, LAST_SECOND_S - YEAR_S / 2);
		n_zone++;
	}
	fclose(table);
	assert_true(n_zone > ZONES_MIN);
}

static void a_name_cannot_leave_the_database(void **state)
{
	struct str rest =
		STR("|/|Europe|Europe/|America/Indiana|Europe//Berlin|Europe/./Berlin|"
		    "Europe/../UTC|../zoneinfo/UTC|/etc/localtime|right/UTC|localtime|"
		    "europe/berlin|Europe/Berlin\0|EST|Europe/Atlantis|GMT+2|UTC+2|+02:00|"
		    "EST5EDT|CET-1CEST|CET-1CEST,M3.5.0,M10.5.0/3|utc|Z|posix/UTC|Etc/GMT+20");

	for (struct str name; str_part(&rest, "|", &name);)
		if (zone_find(name))
			fail_msg("%.*s is known", STR_ARG(name));
	assert_int_equal(zone_offset(zone_find(STR_OF("Etc/GMT+5")), 0), -5 * HOUR_S);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_zone_agrees_with_the_c_library),
		cmocka_unit_test(a_name_cannot_leave_the_database),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
