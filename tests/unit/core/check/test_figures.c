/*
 * tests/unit/core/check/test_figures.c - what `grounding` and `must_include` do with the figures
 * they find. test_grounding.c measures how well they find them.
 */
#include "check_fixture.h"

#include "core/check/value.h"

#define GROUNDING "\"type\": \"grounding\""
#define COUNT(array) (sizeof(array) / sizeof(*(array)))

enum { VARIABLES_MAX = 8, TEXT_BYTES_MAX = 1 << 20 };

/* @data is a list such as "money/EUR 49; task Call us.", whose variables are all named "v". */
static struct job_spec spec_of(const char *locale, const char *data)
{
	struct variable *variable = arena_array(arena, struct variable, VARIABLES_MAX);
	struct job_spec spec = {.locale = str_c(locale), .variable = variable};
	struct str rest = str_c(data), value, with, type;
	struct err err;

	while (str_part(&rest, "; ", &value) && str_part(&value, " ", &with) &&
	       str_part(&with, "/", &type)) {
		const bool is_cents = str_is(type, "cents");
		struct value_spec declared = {is_cents ? VARIABLE_MONEY
						       : str_among(type, variable_type_names),
					      .is_minor_units = is_cents};
		struct variable *v = &variable[spec.n_variable];

		if (str_is(type, "task")) {
			spec.task = value;
			continue;
		}
		*(declared.type == VARIABLE_MONEY ? &declared.currency : &declared.zone) =
			arena_str(arena, with);
		if (!value_read(arena, &declared, value,
				&(struct value_context){.locale = spec.locale}, v, &err))
			fail_msg("%s: %s", data, err.text);
		v->name = arena_printf(arena, "v[%d]", spec.n_variable++);
	}
	return spec;
}

static struct check_result run(const char *arguments, const struct job_spec *spec, struct str text,
			       enum derived_policy policy)
{
	const struct check check = check_of(arguments);
	struct checked checked = {.scratch = arena, .text = text, .derived = policy};
	struct check_result result;

	check_run(arena, &check, spec, &checked, &result);
	return result;
}

static void a_derived_figure_fails_unless_someone_accounts_for_it(void **state)
{
	const char *const never = GROUNDING ", \"derived\": \"never\"";
	const struct job_spec spec = spec_of("en", "money/EUR 49");
	const struct str copied = STR("€49"), derived = STR("€98");

	assert_int_equal(run(never, &spec, copied, DERIVED_FAILS).status, CHECK_PASSED);
	assert_int_equal(run(GROUNDING, &spec, derived, DERIVED_FAILS).status, CHECK_FAILED);
	assert_int_equal(run(GROUNDING, &spec, derived, DERIVED_TO_CRITIC).status, CHECK_PASSED);
	assert_int_equal(run(never, &spec, derived, DERIVED_TO_CRITIC).status, CHECK_FAILED);
	assert_int_equal(run(never, &spec, derived, DERIVED_RECORDED).status, CHECK_PASSED);
}

static void a_huge_number_after_a_multiplier_is_a_figure_of_its_own(void **state)
{
	const struct job_spec spec = spec_of("ja", "number 5");
	const struct check_result r =
		run(GROUNDING, &spec, arena_printf(arena, "1兆1%0400d", 0), DERIVED_TO_CRITIC);

	assert_int_equal(r.figures.n, 2);
	assert_string_equal(r.figures.figure[0].value.p, "1000000000000");
}

static void a_value_in_an_unknown_form_is_left_to_the_critic(void **state)
{
	const char *const check = "\"type\": \"must_include\", \"variables\": [\"v\"]";
	const struct job_spec spec = spec_of("fr", "money/EUR 29.90");
	const struct check_result alone = run(check, &spec, STR_OF("29€90"), DERIVED_FAILS);

	assert_true(alone.status == CHECK_FAILED && !alone.unsure);
	assert_true(run(check, &spec, STR_OF("29€90"), DERIVED_TO_CRITIC).unsure);
	assert_false(run(check, &spec, STR_OF("39€90"), DERIVED_TO_CRITIC).unsure);
}

static void what_icu_formats_is_copied(void **state)
{
	static const char *const locales[] = {
		"en-IN", "de-AT", "fr-CA",   "es-MX", "pt-PT", "it", "nl", "pl",
		"cs",	 "sv",	  "fi",	     "tr",    "ru",    "uk", "el", "id",
		"vi",	 "th",	  "hi",	     "ar",    "ar-SA", "ja", "zh", "ko",
		"he",	 "fa",	  "zh-Hant", "hu",    "lt",    "bn", "my", "da"};

	for (size_t i = 0; i < COUNT(locales); i++) {
		const struct job_spec spec = spec_of(
			locales[i], "money/USD 118500.5; money/KWD -1.25; number 1234567.891; "
				    "percent 12.5; date 2027-03-04; "
				    "datetime/Asia/Kolkata 2027-07-05T19:30:00Z");
		struct str text = STR("");

		for (int k = 0; k < spec.n_variable; k++)
			text = arena_printf(arena, "%sx: %s\n", text.p, spec.variable[k].value.p);
		const struct check_result r[] = {
			run(GROUNDING, &spec, text, DERIVED_FAILS),
			run("\"type\": \"must_include\", \"variables\": [\"v\"]", &spec, text, 0)};

		if (r[0].status != CHECK_PASSED || r[1].status != CHECK_PASSED)
			fail_msg("%s: %s", locales[i], text.p);
	}
}

static void a_result_has_spans_values_and_sources(void **state)
{
	const struct job_spec spec = spec_of("en", "money/EUR 49");
	const struct str text = STR("€49 by 7 January 2027 (2027-01-07)");
	const struct check_result r = run(GROUNDING, &spec, text, DERIVED_FAILS);

	assert_int_equal(r.n_span, 2);
	assert_true(str_is(span_text(text, r.span[0]), "7 January 2027"));
	assert_int_equal(r.figures.n, 3);
	assert_string_equal(r.figures.figure[0].source.p, "variables.v[0]");
	assert_string_equal(r.figures.figure[1].value.p, r.figures.figure[2].value.p);
}

static void the_cells_of_a_row_are_numbers_of_their_own(void **state)
{
	/* A source, numbers that it has, and one that it lacks. */
	static const char *const cases[][3] = {
		{"March,4200", "4,200", "$4,200"},
		{"2026-03,4200,3900", "4,200 or 3,900", "3.42"},
		{"Jan,100,200", "100 or 200", "100,200"},
		{"Q1,100,200.50,-300", "100 or 200.5 or -300", "100,200.50"},
		{"A;4200,50;-3900", "4,200.5 or -3,900", "4,200"},
		{"A\t4200\t-390", "4,200 or -390", "4,200,390"},
		{"in,out\r\n100,200\r\n300,400\r\n", "100 or 200 or 400", "300,400"},
		{"item,price,n\nBig red chair,120,300", "120 or 300", "120,300"},
		{"Jan,\"1,200\",300", "1,200 or 300", "200"},
		{"month,sum\nJan,4,200", "4,200", "200"},
		{"Total,$1,118,500.00,250", "$1,118,500 or 250", "500"},
		{"The budget is $118,500.00", "$118,500", "118"},
		{"Hello,we sold 118,500 units", "118,500", "500"},
		{"a,b\nWe sold 118,500.", "118,500", "500"},
		{"118,500", "118,500", "500"},
		{"1,24,500", "124,500", "500"},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct source source = {STR("s"), .text = str_c(cases[i][0])};
		const struct job_spec spec = {.sources = &source, .n_source = 1};

		if (run(GROUNDING, &spec, str_c(cases[i][1]), DERIVED_FAILS).status !=
			    CHECK_PASSED ||
		    run(GROUNDING, &spec, str_c(cases[i][2]), DERIVED_FAILS).status != CHECK_FAILED)
			fail_msg("%s", cases[i][0]);
	}
}

static void a_small_integer_needs_its_word_only_in_a_source(void **state)
{
	const struct source source = {STR("s"), .text = STR("Room 4, floor 7, 10 desks, seats=12")};
	const struct str rule = STR("Offer 7 days.");
	struct job_spec spec = spec_of("de", "string level=10; task Allow 10 days.");

	spec.sources = &source, spec.n_source = 1;
	spec.constraint = &rule, spec.n_constraint = 1;

	const struct figures f =
		run(GROUNDING, &spec, STR_OF("10 Tagen, 10 days, 7 Tage, 12 seats, 4 Tage"),
		    DERIVED_TO_CRITIC)
			.figures;

	assert_int_equal(f.n, 5);
	assert_string_equal(f.figure[0].source.p, "variables.v[0]");
	assert_string_equal(f.figure[1].source.p, "task");
	assert_string_equal(f.figure[2].source.p, "constraints");
	assert_string_equal(f.figure[3].source.p, "sources.s");
	assert_true(!f.figure[3].is_loose && f.figure[4].is_loose);
}

static void a_citation_and_the_one_of_per_seat_are_not_figures(void **state)
{
	static const struct source sources[] = {{STR("notes-1"), .text = STR("")},
						{STR("2026-03"), .text = STR("")},
						{STR("議事録2"), .text = STR("")}};
	static const struct {
		const char *locale, *text;
		int n_figure;
	} cases[] = {
		{"en", "Yes [notes-1, 2026-03]. See notes-1. 【議事録2】", 0},
		{"en", "Yes [notes-12], in 2026-03.", 2},
		{"ja", "1シートあたり、1名様につき、1 GB当たり、1か月あたり", 0},
		{"ja", "2シートあたり、1件につきまして、1年で席あたり、1シート", 4},
		{"ko", "1인당 또는 1개당, 1등당첨", 1},
		{"zh", "每1个席位", 0},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct job_spec spec = {.locale = str_c(cases[i].locale),
					      .sources = sources,
					      .n_source = COUNT(sources)};
		const int n =
			run(GROUNDING, &spec, str_c(cases[i].text), DERIVED_TO_CRITIC).figures.n;

		if (n != cases[i].n_figure)
			fail_msg("%s: %d figures", cases[i].text, n);
	}
}

static void a_figure_may_be_copied_from_a_title(void **state)
{
	const struct source log = {STR("S1"), STR("It failed."),
				   .title = STR("Log, December 9, 2026 (UTC)")};
	const struct job_spec spec = {.sources = &log, .n_source = 1};
	const struct str text = STR("It failed on December 9, 2026.");

	assert_string_equal(
		run(GROUNDING, &spec, text, DERIVED_TO_CRITIC).figures.figure[0].source.p,
		"sources.S1");
}

static void a_figure_is_attributed_to_the_source_that_is_cited(void **state)
{
	static const struct source source[] = {
		{STR("S1"), .text = STR("It cost $1,931 and $70. See https://example.com/a")},
		{STR("S2"), .text = STR("We paid $1931.00 and $70. See https://example.com/a")},
		{STR("S3"), .text = STR("Nothing.")},
		{STR("S4"), .text = STR("item,cost\nrent,1931.00")},
	};
	/* A text, and the last letter of each figure's source. */
	static const char *const cases[][2] = {
		{"It cost $1,931.", "1"},
		{"It cost $1,931 [S2], or $1,931 [S1].", "21"},
		{"It cost $1,931. [S2] We paid $1,931. [S1]", "21"},
		{"It rose [S1]. It cost $1,931. That is much [S2].", "2"},
		{"It rose [S1], to $1,931 [S2] last year.", "2"},
		{"It cost $1,931 [S3, S2], or $1,931 [S3][S2], or $1,931 [S2-S3].", "222"},
		{"[S2] says $1,931, and [S1] says $1,931 too.", "21"},
		{"According to [S2], it cost $1,931. That is much [S3].", "2"},
		{"| $1,931 | [S2] |\n| [S1] | $1,931 |\n| [S2] | $1,931 |\n| 1,931 | [S4] |",
		 "2124"},
		{"- Rent [S2]: $1,931\n- Tax: $1,931 [S1]", "21"},
		{"From [S2]:\n\n- The rent for the office was $1,931\n\nSee [S1].", "2"},
		{"It rose [S1].\n\n| The rent for the office | $1,931 |\n\nSource: [S2]", "2"},
		{"費用は$1,931です。【S2】税は$1,931です［S1］。", "21"},
		{"See https://example.com/a [S2].", "2"},
		{"It cost $70 [S2].\nIt cost $70.", "2k"},
	};
	const struct job_spec spec = {STR("Explain the $70."), .sources = source,
				      .n_source = COUNT(source)};

	for (size_t i = 0; i < COUNT(cases); i++) {
		for (enum derived_policy policy = 0; policy <= DERIVED_RECORDED; policy++) {
			const struct figures all =
				run(GROUNDING, &spec, str_c(cases[i][0]), policy).figures;
			char *found = arena_array(arena, char, all.n + 1);

			for (int k = 0; k < all.n; k++) {
				const struct str name = all.figure[k].source;

				if (name.n)
					found[k] = name.p[name.n - 1];
			}
			if (strcmp(found, cases[i][1]) != 0)
				fail_msg("%s: %s", cases[i][0], found);
		}
	}
}

static struct str table(int n_row)
{
	struct buf out = BUF(TEXT_BYTES_MAX);

	for (int i = 0; i < n_row; i++)
		buf_printf(&out,
			   "| Sales of the northern region in | %d March 2027 | $%d,%03d.50 | "
			   "%d.5%% |\n",
			   i % 28 + 1, i / 1000 + 1, i % 1000, i);
	return arena_take(arena, &out);
}

static void a_long_document_fits_the_budget(void **state)
{
	const struct source source = {STR("report"), .text = table(3000)};
	const struct check check = check_of(GROUNDING);
	struct job_spec spec = {.sources = &source, .n_source = 1};
	struct checked checked = {.scratch = arena, .text = table(300), .derived = DERIVED_FAILS};
	struct check_result r;

	assert_true(source.text.n > 200000);
	check_run(arena, &check, &spec, &checked, &r);
	assert_true(r.status == CHECK_PASSED && r.figures.n == 900);
	assert_string_equal(r.figures.figure[899].source.p, "sources.report");

	spec.n_source = 0;
	r = run(GROUNDING, &spec, checked.text, DERIVED_TO_CRITIC);
	assert_true(r.status == CHECK_FAILED && r.n_span == 0); /* too many are derived */
}

static void a_rewrite_loses_figures_and_values(void **state)
{
	const struct job_spec spec = spec_of("en", "name Dana Miller; string Gold plan");
	const struct str before = STR("Dana Miller: Gold plan, €49 by 4 March in 3-5 buisness days "
				      "at a.example/pay. Pay €49.");
	int n;
	const struct str *lost = figures_lost(
		arena, &spec, (struct figure_text){.text = before},
		(struct figure_text){
			.text = STR("Ms Miller: pay by March 4th, in three to 5 business days.")},
		&n);

	assert_int_equal(n, 3);
	assert_true(str_is(lost[0], "a.example/pay") && str_is(lost[1], "€49") &&
		    str_is(lost[2], "Gold plan"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_derived_figure_fails_unless_someone_accounts_for_it),
		T(a_huge_number_after_a_multiplier_is_a_figure_of_its_own),
		T(a_value_in_an_unknown_form_is_left_to_the_critic),
		T(what_icu_formats_is_copied),
		T(a_result_has_spans_values_and_sources),
		T(the_cells_of_a_row_are_numbers_of_their_own),
		T(a_small_integer_needs_its_word_only_in_a_source),
		T(a_citation_and_the_one_of_per_seat_are_not_figures),
		T(a_figure_may_be_copied_from_a_title),
		T(a_figure_is_attributed_to_the_source_that_is_cited),
		T(a_long_document_fits_the_budget),
		T(a_rewrite_loses_figures_and_values),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
