/* tests/unit/error_rate.c - runs a heuristic on a corpus, and counts its errors. */
#include "error_rate.h"

#include "base/os/file.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

void assert_error_rates(const char *corpus, heuristic_fn *heuristic, struct error_rates limits)
{
	struct arena *a = arena_new();
	const char *path = arena_printf(a, "tests/data/heuristics/%s.jsonl", corpus).p;
	struct buf errors = BUF(FILE_BYTES_MAX);
	int n = 0, n_expected = 0, n_missed = 0, n_mistaken = 0;
	struct str rest, line;
	struct err err;

	if (file_read(a, path, &rest, &err) != ST_OK)
		fail_msg("%s", err.text);
	for (rest = str_trim(rest); str_part(&rest, "\n", &line); n++) {
		struct json *example;
		struct str expected = {0};

		if (json_read(line, &example, &err) != JSON_OK)
			fail_msg("%s:%d: %s", path, n + 1, err.text);
		n_expected += json_get_str(example, "expected", &expected);

		const char *answer = heuristic(example);

		if (!str_is(expected, answer)) {
			n_missed += !answer;
			n_mistaken += !!answer;
			buf_printf(&errors, "%.*s: %s\n", STR_ARG(line),
				   answer ? answer : "missed");
		}
		json_free(example);
	}
	print_message("# %s: %d of %d missed, %d of %d mistaken\n", corpus, n_missed, n_expected,
		      n_mistaken, n);

	const bool is_within_limits = n_missed * 100 <= limits.missed_max * n_expected &&
				      n_mistaken * 100 <= limits.mistaken_max * n;

	if (!is_within_limits)
		fputs(errors.p, stdout);
	buf_release(&errors);
	arena_free(a);
	assert_true(is_within_limits);
}
