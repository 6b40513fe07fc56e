/* tests/unit/core/check/test_language.c - language detection. */
#include "base/os/file.h"
#include "core/check/text/language.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static struct arena *arena;

static int new_arena(void **state)
{
	arena = arena_new();
	return 0;
}

static int free_arena(void **state)
{
	arena_free(arena);
	return 0;
}

static const char *detected(struct str text)
{
	const char *code = language_of(arena, text);
	return code ? code : "-";
}

/* Appends copies of @unit until at least @n bytes are added. */
static void put_times(struct buf *out, const char *unit, size_t n)
{
	for (size_t end = out->n + n; out->n < end;)
		buf_puts(out, unit);
}

/*
 * Each line of tests/data/language/detected.tsv has a language and a text. langdetect 1.0.9 detects
 * that language with each of 40 seeds. "-" marks a text without letters.
 */
static void detection_agrees_with_langdetect(void **state)
{
	struct str all;
	struct err err;
	int n_text = 0;

	if (file_read(arena, "tests/data/language/detected.tsv", &all, &err) != ST_OK)
		fail_msg("%s", err.text);
	for (size_t at = 0; at < all.n; n_text++) {
		size_t tab = (size_t)str_find(all, STR_OF("\t"), at);
		size_t end = (size_t)str_find(all, STR_OF("\n"), at);
		struct str text = str_sub(all, tab + 1, end - tab - 1);
		if (!str_is(str_sub(all, at, tab - at), detected(text)))
			fail_msg("%.*s, not %s: %.*s", STR_ARG(str_sub(all, at, tab - at)),
				 detected(text), STR_ARG(text));
		at = end + 1;
	}
	assert_true(n_text > 90);
}

static void there_are_55_languages(void **state)
{
	size_t n = 0;

	for (; language_at(n); n++)
		assert_true(n == 0 || strcmp(language_at(n - 1), language_at(n)) < 0);
	assert_int_equal(n, 55);
	assert_string_equal(language_at(0), "af");
	assert_string_equal(language_at(54), "zh-tw");
	assert_null(language_at(n + 1));
}

static void only_the_first_characters_count(void **state)
{
	struct buf text = BUF(100000);

	put_times(&text, "ü und der ", LANGUAGE_CHARACTERS_MAX + LANGUAGE_CHARACTERS_MAX / 10);
	put_times(&text, "and the next one ", 80000);
	assert_string_equal(detected(buf_view(&text)), "de");
	buf_release(&text);
}

static void an_address_does_not_count(void **state)
{
	struct buf text = BUF(100000);

	put_times(&text, "https://example.org/und/der/die/das ", 40000);
	put_times(&text, "der.und.die@example.org ", 40000);
	buf_puts(&text, "Where is the next one?");
	assert_string_equal(detected(buf_view(&text)), "en");
	buf_release(&text);
}

static void ill_formed_bytes_do_no_harm(void **state)
{
	assert_string_equal(detected(STR_OF("")), "-");
	assert_string_equal(detected(STR_OF("\0\0")), "-");
	assert_string_equal(detected(STR_OF("\xFFthe next\0 one is \xF0\x9Fthere@")), "en");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(detection_agrees_with_langdetect),
		cmocka_unit_test(there_are_55_languages),
		cmocka_unit_test(only_the_first_characters_count),
		cmocka_unit_test(an_address_does_not_count),
		cmocka_unit_test(ill_formed_bytes_do_no_harm),
	};

	return cmocka_run_group_tests(tests, new_arena, free_arena);
}
