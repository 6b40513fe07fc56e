/*
 * tests/unit/base/test_delta.c - a delta decodes to its target, and stores repeated text only once.
 */
#include "../../lib/delta.h"
#include "base/format/delta.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

enum { TEXT_BYTES_MAX = 1 << 20 };

/* Returns the size of the delta. */
static size_t round_trip(const struct delta_source *source, int n, struct str target)
{
	struct arena *a = arena_new();
	const struct delta delta = delta_encode(a, source, n, target);
	struct buf all = BUF(TEXT_BYTES_MAX);

	for (int i = 0; i < n; i++)
		buf_str(&all, source[i].bytes);
	buf_str(&all, delta.additions);
	assert_non_null(delta.additions.p);
	assert_true(delta_decodes_to(buf_view(&all), delta.ranges, target));
	buf_release(&all);
	arena_free(a);
	return delta.additions.n + delta.ranges.n;
}

static size_t below(size_t n)
{
	return (size_t)random() % n;
}

static struct str noise(struct arena *a, size_t n, size_t n_symbols)
{
	char *bytes = arena_alloc(a, n + 1);

	for (size_t i = 0; i < n; i++)
		bytes[i] = (char)below(n_symbols);
	return (struct str){bytes, n};
}

static void any_mix_of_copies_and_noise_decodes_to_itself(void **state)
{
	srandom(1);
	for (int round = 0; round < 3000; round++) {
		struct arena *a = arena_new();
		const size_t n_symbols = (size_t[]){1, 2, 256}[below(3)];
		struct delta_source source[3];
		struct buf target = BUF(TEXT_BYTES_MAX);

		for (int i = 0; i < 3; i++)
			source[i] = (struct delta_source){.bytes = noise(a, below(300), n_symbols),
							  .min_match = below(2) * 100};
		for (size_t n = below(6); n > 0; n--) {
			const struct str from = source[below(3)].bytes;

			buf_str(&target, str_sub(from, below(2) * below(from.n + 1), below(400)));
			buf_str(&target, noise(a, below(2) * below(40), n_symbols));
		}
		round_trip(source, (int)below(4), arena_take(a, &target));
		arena_free(a);
	}
}

/* Lines that are much alike match in many places, of which only one has the rest of the text. */
static void a_long_text_is_not_stored_again_however_repetitive_it_is(void **state)
{
	static const char *const lines[] = {
		"", "\n", ",yes\n", " was shipped to the customer without any damage. Order ",
		(" is a number, and this sentence about it is so long that several whole blocks of it "
		 "are the same in every line, which a generated report does all the time. The next: ")};

	for (size_t i = 0; i < sizeof(lines) / sizeof(*lines); i++) {
		for (int n_kinds = 1; n_kinds <= 10000; n_kinds *= 10) {
			struct buf text = BUF(TEXT_BYTES_MAX);

			srandom(2);
			while (text.n < 60000)
				buf_printf(&text, "%zu%s", below((size_t)n_kinds), lines[i]);

			const struct delta_source source = {.bytes = buf_view(&text)};

			assert_in_range(round_trip(&source, 1, str_sub(source.bytes, 777, text.n)),
					1, text.n / 10);
			buf_release(&text);
		}
	}
}

static void a_match_below_the_minimum_is_added_instead(void **state)
{
	struct arena *a = arena_new();
	const struct delta_source source = {noise(a, 2000, 256), .min_match = 1000};

	assert_string_equal(delta_encode(a, &source, 1, str_sub(source.bytes, 7, 1000)).ranges.p,
			    "[[7,1000]]");
	assert_string_equal(delta_encode(a, &source, 1, str_sub(source.bytes, 7, 999)).ranges.p,
			    "[[2000,999]]");
	arena_free(a);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_mix_of_copies_and_noise_decodes_to_itself),
		cmocka_unit_test(a_long_text_is_not_stored_again_however_repetitive_it_is),
		cmocka_unit_test(a_match_below_the_minimum_is_added_instead),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
