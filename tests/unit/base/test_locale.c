/*
 * tests/unit/base/test_locale.c - formatted values in many locales: a model can copy them without
 * failing a check, and they depend neither on other threads nor on the locale of the process.
 */
#include "check_fixture.h"

#include "base/core/array.h"
#include "base/locale/locale.h"

#include <pthread.h>
#include <stdlib.h>

#define TAGS                                                                                         \
	"en en-GB en-IN de de-CH fr fr-CA es pt-BR it nl pl cs sv fi tr ru uk el ar ar-EG ar-MA he " \
	"fa ur hi bn th vi id my ja ko zh zh-Hant"

enum { N_THREADS = 4, MONDAY = 1814779800 };

static struct str sentence_for(struct arena *a, struct str tag)
{
	const struct str amount = STR("-118500.5");

	return arena_printf(
		a, "%s, %s, %s, %s, %s; %s; %s; %s.", locale_number(a, tag, amount).p,
		locale_percent(a, tag, STR_OF("-12.5")).p,
		locale_money(a, tag, amount, STR_OF("USD"), 2).p,
		locale_money(a, tag, amount, STR_OF("ILS"), 2).p,
		locale_money(a, tag, amount, STR_OF("EGP"), 2).p, locale_date(a, tag, MONDAY).p,
		locale_datetime(a, tag, MONDAY, 7200, STR_OF("Europe/Berlin")).p,
		locale_datetime(a, tag, MONDAY, -21600, STR_OF("America/Mexico_City")).p);
}

static void a_copied_value_passes_the_checks(void **state)
{
	const struct check checks[] = {check_of("\"type\":\"plain_text\""),
				       check_of("\"type\":\"glyphs\"")};

	for (struct str rest = STR(TAGS), tag; str_part(&rest, " ", &tag);) {
		const struct variable variable = {.value = sentence_for(arena, tag)};
		struct locale locale;

		assert_true(locale_read(arena, tag, &locale));
		const struct job_spec spec = {.language = str_is(tag, "ja") ? LANG_JA : LANG_EN,
					      .language_code = locale.code,
					      .variable = &variable,
					      .n_variable = 1};

		for (size_t i = 0; i < sizeof(checks) / sizeof(*checks); i++) {
			struct checked checked = {.scratch = arena, .text = variable.value};
			struct check_result result;

			check_run(arena, &checks[i], &spec, &checked, &result);
			if (result.status == CHECK_FAILED)
				fail_msg("%s: %s", variable.value.p, result.detail.p);
		}
	}
}

/* Uses more formatters than the cache holds. Appends the text to the buffer @result. */
static void *format_all(void *result)
{
	struct arena *a = arena_new();

	for (struct str rest = STR(TAGS), tag; str_part(&rest, " ", &tag);) {
		buf_str(result, sentence_for(a, tag));
		for (struct str codes = STR("EUR GBP JPY KWD"), code; str_part(&codes, " ", &code);)
			buf_str(result, locale_money(a, tag, STR_OF("5"), code, 0));
	}
	arena_free(a);
	return NULL;
}

static void threads_get_the_same_text(void **state)
{
	struct buf alone = BUF(1 << 20), together[N_THREADS];
	pthread_t thread[N_THREADS];

	format_all(&alone);
	for (int i = 0; i < N_THREADS; i++) {
		buf_init(&together[i], alone.max);
		assert_int_equal(pthread_create(&thread[i], NULL, format_all, &together[i]), 0);
	}
	for (int i = 0; i < N_THREADS; i++) {
		pthread_join(thread[i], NULL);
		assert_string_equal(together[i].p, alone.p);
		buf_release(&together[i]);
	}
	buf_release(&alone);
}

/* main() makes German the locale of the process. */
static void a_language_without_data_gets_english_formats(void **state)
{
	assert_string_equal(locale_date(arena, STR_OF("ae"), MONDAY).p, "July 5, 2027");
	assert_string_equal(locale_number(arena, STR_OF("ae-DE"), STR_OF("0.5")).p, "0.5");
}

static void a_remembered_date_is_not_given_for_another_day(void **state)
{
	for (int round = 0; round < 2; round++)
		for (int day = 1; day <= 31; day++)
			assert_string_equal(
				locale_date(arena, STR_OF("en"), MONDAY + (day - 5) * 86400).p,
				arena_printf(arena, "July %d, 2027", day).p);
}

static void a_weekday_is_right_in_any_year(void **state)
{
	static const char *const cases[][3] = {
		{"en", "2027-07-05", "Monday"}, {"en", "2027-07-11", "Sunday"},
		{"de", "2027-07-12", "Montag"}, {"en", "1969-12-31", "Wednesday"},
		{"en", "1941-12-07", "Sunday"}, {"ja", "2028-02-29", "火曜日"},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		assert_string_equal(locale_weekday(arena, str_c(cases[i][0]), str_c(cases[i][1])).p,
				    cases[i][2]);
	assert_null(locale_weekday(arena, STR_OF("en"), STR_OF("2027-02-29")).p);
	assert_null(locale_weekday(arena, STR_OF("en"), STR_OF("2027-07-05T09:00")).p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_copied_value_passes_the_checks),
		T(threads_get_the_same_text),
		T(a_language_without_data_gets_english_formats),
		T(a_remembered_date_is_not_given_for_another_day),
		T(a_weekday_is_right_in_any_year),
	};

	setenv("LC_ALL", "de_DE", 1);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
