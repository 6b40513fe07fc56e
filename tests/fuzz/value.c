/*
 * tests/fuzz/value.c - mutated cells, date patterns and language names are rejected with a reason,
 * or give a value whose exact form parses to itself.
 */
#include "../lib/fuzz.h"

#include "base/locale/locale.h"
#include "core/check/value.h"

#define COUNT(array) (int)(sizeof(array) / sizeof(*(array)))

static const struct str cells[] = {
	STR("-1,249.50"),
	STR("(1.234,56 €)"),
	STR("59.970000000000006"),
	STR("1.2345E+3"),
	STR("12.5 %"),
	STR("2027-03-04"),
	STR("Monday, November 16, 2026, 9:30 PM"),
	STR("16.11.2026 09:30"),
	STR("2027-07-05 07:30:00.123+05:30"),
	STR("1814772600"),
	STR("2027-10-31T02:30"),
	STR("04/03/2027 7:30 PM +01"),
	STR("Smith & Sons (UK) Ltd."),
	STR("a@example.com"),
	STR("https://example.com:8080/pay?id=7"),
};

/* Without its input options, a declaration must read its own exact form. */
static void check_value(struct fuzz *f, struct value_spec spec, struct str cell)
{
	static const struct str locales[] = {STR("en"), STR("de"), STR("ar-EG"), STR("fa"),
					     STR("th")};
	const struct value_context context = {.locale = FUZZ_PICK(f, locales),
					      .date_order = (enum day_order)fuzz_draw(f, 3)};
	struct variable first = {0}, second = {0};
	struct err err = {0};

	if (!value_read(f->a, &spec, cell, &context, &first, &err)) {
		FUZZ_TRUE(f, err.text[0] && text_is_utf8(str_c(err.text)));
		return;
	}
	FUZZ_TRUE(f, text_is_utf8(first.value));
	if (!first.exact.p)
		return;
	spec.is_minor_units = false;
	spec.format = spec.type == VARIABLE_PERCENT ? STR_OF("percent")
		      : spec.type == VARIABLE_MONEY || spec.type == VARIABLE_NUMBER
			      ? STR_OF("1234.56")
			      : str_c(NULL);
	/* A zone can move a date out of the range, and old offsets have seconds. */
	if (first.zone.p || spec.zone.p)
		if (str_cmp(first.exact, STR_OF("1900")) < 0 || str_starts(first.exact, "3"))
			return;
	FUZZ_TRUE(f, value_read(f->a, &spec, first.exact, &context, &second, &err));
	FUZZ_TRUE(f, str_eq(first.exact, second.exact) && str_eq(first.value, second.value));
}

static void any_cell(struct fuzz *f)
{
	static const struct value_spec specs[] = {
		{.type = VARIABLE_NAME},
		{.type = VARIABLE_EMAIL},
		{.type = VARIABLE_URL},
		{.type = VARIABLE_NUMBER},
		{.type = VARIABLE_PERCENT, .format = STR("fraction")},
		{.type = VARIABLE_MONEY, .currency = STR("EUR"), .format = STR("1.234,56")},
		{.type = VARIABLE_MONEY, .currency = STR("KWD"), .is_minor_units = true},
		{.type = VARIABLE_DATE},
		{.type = VARIABLE_DATETIME,
		 .zone = STR("Europe/Berlin"),
		 .input_zone = STR("local")},
		{.type = VARIABLE_DATETIME,
		 .zone = STR("Africa/Cairo"),
		 .format = STR("d/M/y h:mm a X")},
	};
	const struct str cell = text_to_utf8(f->a, fuzz_mutate(f, cells, COUNT(cells)));

	for (int i = 0; i < COUNT(specs); i++)
		check_value(f, specs[i], cell);
}

static void any_pattern(struct fuzz *f)
{
	static const struct str patterns[] = {STR("dd/MM/yyyy h:mm a X"), STR("y-M-d'T'HH:mm"),
					      STR("yyyyMMdd"), STR("EEE, d MMM yy H:m:s.SSS Z")};
	const struct value_spec spec = {
		.type = VARIABLE_DATE,
		.format = text_to_utf8(f->a, fuzz_mutate(f, patterns, COUNT(patterns)))};
	const char *key;

	for (int i = 0; i < COUNT(cells) && value_spec_validate(&spec, &key, NULL); i++)
		check_value(f, spec, cells[i]);
}

static void any_language(struct fuzz *f)
{
	static const struct str names[] = {STR("zh_Hant_TW.UTF-8@euro"), STR("es-419"), STR("deu"),
					   STR("Português (Brasil)"), STR("日本語")};
	struct locale first, second;

	if (!locale_read(f->a, text_to_utf8(f->a, fuzz_mutate(f, names, COUNT(names))), &first))
		return;
	FUZZ_TRUE(f, locale_number(f->a, first.tag, STR_OF("1")).n > 0);
	/* Only the codes that look like a country are rejected on their own. */
	FUZZ_TRUE(f, locale_read(f->a, first.tag, &second) ? str_eq(first.name, second.name)
							   : first.tag.n == 2);
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"any cell", any_cell, 10000},
		{"any pattern", any_pattern, 2000},
		{"any language", any_language, 5000},
	};

	return FUZZ_MAIN(tests);
}
