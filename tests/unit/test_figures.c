/*
 * tests/unit/test_figures.c - what `grounding` and `must_include` say about single figures.
 * test_grounding.c measures them on whole emails.
 */
#include "check_fixture.h"

#include "check/value.h"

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

struct row {
	const char *locale, *data;
	const char *texts; /* separated by ¦ */
};

/* Returns the text with «derived» and ⟦failed⟧ figures marked. */
static struct str marked(struct str text, const struct check_result *r)
{
	struct buf out = BUF(TEXT_BYTES_MAX);

	for (int64_t at = 0; at <= (int64_t)text.n; at++) {
		for (int i = 0; i < r->n_span; i++)
			buf_puts(&out, at == r->span[i].at	    ? "⟦"
				       : at == span_end(r->span[i]) ? "⟧"
								    : "");
		for (int i = 0; i < r->figures.n; i++) {
			const struct figure *f = &r->figures.figure[i];

			if (!f->source.p)
				buf_puts(&out, at == f->span.at		 ? "«"
					       : at == span_end(f->span) ? "»"
									 : "");
		}
		buf_str(&out, str_sub(text, (size_t)at, 1));
	}
	return arena_take(arena, &out);
}

static struct str unmarked(struct str text)
{
	static const char *const marks[] = {"«", "»", "⟦", "⟧"};

	for (size_t i = 0; i < COUNT(marks); i++) {
		struct buf out = BUF(TEXT_BYTES_MAX);

		for (struct str part; str_part(&text, marks[i], &part);)
			buf_str(&out, part);
		text = arena_take(arena, &out);
	}
	return text;
}

/* Under `derived: never`, exactly the texts with a mark must fail. */
static void assert_grounds(const struct row *rows, size_t n)
{
	int n_wrong = 0;

	for (const struct row *row = rows; row < rows + n; row++) {
		const struct job_spec spec = spec_of(row->locale, row->data);

		for (struct str rest = str_c(row->texts), wanted; str_part(&rest, "¦", &wanted);) {
			const struct str text = unmarked(wanted);
			const struct check_result r =
				run(GROUNDING, &spec, text, DERIVED_TO_CRITIC);
			const struct check_result never = run(GROUNDING ", \"derived\": \"never\"",
							      &spec, text, DERIVED_TO_CRITIC);

			if (str_eq(marked(text, &r), wanted) &&
			    (never.status == CHECK_FAILED) == (text.n < wanted.n))
				continue;
			print_error("%s: wanted %.*s, got %s\n", row->locale, STR_ARG(wanted),
				    marked(text, &r).p);
			n_wrong++;
		}
	}
	assert_int_equal(n_wrong, 0);
}

static void amounts_are_copied_by_value(void **state)
{
	static const struct row rows[] = {
		{"en", "string 120 EUR; string 80 EUR",
		 "You still owe «200 EUR»¦€120.00 and EUR80"},
		{"en", "string 12 MP", "a 12MP camera¦«12» months"},
		{"en", "cents/USD 4900",
		 "$49.00¦49 US dollars¦«$4,900.00»¦«4900»¦«€49»¦«CA$49»¦«49%»"},
		{"en", "money/USD 59.970000000000006; number 1.2345E+3", "$59.97 for 1,234.5"},
		{"pl", "cents/PLN 203252", "2 032,52 zł¦2032,52\u00a0PLN¦«2 032,52 €»"},
		{"ru", "money/RUB 1500", "1 500 р.¦1,5 тыс. руб."},
		{"id", "money/IDR 400000", "Rp400.000¦Rp 400 ribu¦«Rp400»"},
		{"en-IN", "money/INR 118500.50", "₹1,18,500.50¦Rs. 1,18,500.5"},
		{"de-CH", "money/CHF 1249", "CHF 1’249.–¦1249 Franken"},
		{"de", "money/EUR 49; task It has 1,250 parts.", "49,- €¦1.250 Teile¦um «-49 €»"},
		{"ar", "money/EGP 2750", "\u200f٢٬٧٥٠ ج.م.\u200f"},
		{"ja", "money/JPY 12000; number 5", "1万2千円¦１２，０００円¦«5万»¦5個"},
		{"en", "number 5; percent 20", "«5 million»¦20 percent¦«20» days¦«10»–20%"},
		{"fr", "string 14", "«14» mois"},
		{"en", "number 5", "## «9.99 EUR» a month¦## «2.1» "},
		{"en", "task Room 4. It takes 3-5 days.", "Room 4¦«4» days¦3 to 5 days¦«5» weeks"},
		{"en", "date 2027-03-04",
		 "«4» seats since «2027»¦1. Go [S1]\n2) See [12]\n## 2.1 Plan"},
	};

	assert_grounds(rows, COUNT(rows));
}

static void a_huge_number_after_a_multiplier_is_a_figure_of_its_own(void **state)
{
	const struct job_spec spec = spec_of("ja", "number 5");
	const struct check_result r =
		run(GROUNDING, &spec, arena_printf(arena, "1兆1%0400d", 0), DERIVED_TO_CRITIC);

	assert_int_equal(r.figures.n, 2);
	assert_string_equal(r.figures.figure[0].value.p, "1000000000000");
}

static void dates_are_whole_figures(void **state)
{
	static const struct row rows[] = {
		{"fr", "date 2026-12-28", "au plus tard le «7 janvier 2027»¦en décembre 2026"},
		{"fr", "date 2027-03-01", "lundi 1er mars¦le «1er mai 2027»¦⟦mardi 1er mars⟧"},
		{"en-US", "date 2027-03-04",
		 "03/04/2027¦«04/03/2027»¦4th of March¦⟦February 30, 2027⟧"},
		{"en-GB", "date 2027-03-04", "04/03/2027¦«03/04/2027»¦2027-03-04¦⟦Wed 4 Mar⟧"},
		{"en", "date/UTC 1805112000",
		 "March 15, 2027¦«March 15, 2028»¦in The «Sun, March 15»"},
		{"en", "date 2027-03-04", "Monday to Friday, March 4¦From March 4, Sunday is free"},
		{"de", "date 2027-03-04", "Do., 4.3.¦⟦Montag, den 4. März⟧¦«Montag bis 4. März»"},
		{"es", "date 2027-03-04", "jueves, 4 de marzo de 2027¦⟦lunes 4 de marzo⟧"},
		{"pl", "date 2027-03-04", "w czwartek 4 marca¦w ⟦środę 4 marca⟧"},
		{"cs", "date 2027-03-04", "4. 3. 2027¦«po 4. březnu»"},
		{"tr", "date 2027-03-04", "4 Mart Perşembe¦⟦4 Mart Salı⟧"},
		{"vi", "date 2027-03-04", "ngày 4 tháng 3 năm 2027¦«4 tháng 4»"},
		{"th", "date 2027-03-04", "4 มีนาคม พ.ศ. 2570¦«4 มี.ค. 2569»"},
		{"hi", "date 2027-10-04", "४ अक्तूबर 2027¦4 अक्तूबर"},
		{"ja", "date 2027-03-04", "令和9年3月4日（木）¦⟦3月4日(金)⟧¦3月4日 金額"},
		{"ko", "date 2027-03-04", "2027년 3월 4일 목요일¦⟦3월 4일(월)⟧¦⟦3월 4일 금요일⟧"},
		{"zh", "date 2027-03-04", "3月4号（周四）¦⟦3月4日星期五⟧"},
		{"sv", "date 2027-03-04", "den 4/3¦«3/4»"},
		{"ar", "date 2027-03-04", "4 من مارس"},
	};

	assert_grounds(rows, COUNT(rows));
}

static void times_are_the_readers(void **state)
{
	static const struct row rows[] = {
		{"en", "datetime/America/New_York 2027-01-17T06:00:00Z",
		 "from 1:00 AM to «2:30 AM New York» time¦«6:00 AM»¦1 a.m. EST¦«1:00 AM PST»"},
		{"en", "datetime/Europe/Berlin 2027-07-05 07:30:00+00",
		 "on 5 July 2027 at 9:30¦«7:30»¦9:30 CEST¦9:30 GMT+2¦«9:30 UTC»¦«9:30 PM»"},
		{"en", "string 2027-07-05T17:00:00Z", "«5:00 PM EDT»¦«5:00 PM»¦17:00 UTC"},
		{"de", "datetime/Europe/Berlin 2027-07-05T07:30:00Z", "9.30 Uhr MESZ¦«7.30 Uhr»"},
		{"fr", "datetime/Europe/Paris 2027-07-05T07:30:00Z", "9h30¦9 h 30¦«9h»"},
		{"ja", "datetime/Asia/Tokyo 2027-07-05T06:00:00Z", "午後3時¦15時¦«午前3時»"},
	};

	assert_grounds(rows, COUNT(rows));
}

static void only_certain_codes_fail(void **state)
{
	static const struct row rows[] = {
		{"nl", "string BK-77310",
		 "GEEN code¦bk «77310»¦BK77310¦⟦BK-77130⟧¦⟦SAVE20⟧¦⟦FX7Q29⟧"},
		{"fr", "task Hi",
		 "votre code est PERSONNEL¦«PHP8»¦«2»FA¦«COVID-19»¦«ISO-27001»¦«EUR49»"},
		{"de", "task IBAN DE89370400440532013000",
		 "DE89 3704 0044 0532 0130 00¦⟦DE89 3704 0044 0532 0310 00⟧"},
		{"de", "task Call +41 44 555 01 23.",
		 "044 555 01 23¦+41 (0)44 5550123¦⟦044 555 01 32⟧"},
		{"en", "url https://a.example/p/42; string see evil.example/pay",
		 "www.a.example/p/42¦⟦https://a.example/p/43⟧¦⟦evil.example/pay⟧¦⟦b@a.example⟧"},
	};

	assert_grounds(rows, COUNT(rows));
}

/* A text that starts with ! lacks a value. */
static void must_include_compares_by_value(void **state)
{
	static const struct row rows[] = {
		{"en", "string 1249.00; string 2026-12-09",
		 "€1,249.00 by 9 December 2026¦!€1,249.00 by 12 September"},
		{"de", "money/EUR 49", "49 Euro¦EUR 49,00¦!49,00 $¦!1.049,00 €"},
		{"en", "number 3; percent 20", "three at 20 per cent¦!3 for 20 days¦!20% of 3.5"},
		{"en", "datetime/UTC 2027-03-04T15:00:00Z",
		 "March 4 at 3¦Thursday, 3-4 pm¦!March 4¦!March 5 at 3 pm"},
		{"ko", "money/KRW 125000000; date 2027-09-17", "1억 2,500만 원, 27년 9월 17일"},
		{"de", "date 2027-05-12", "am 12.05. an¦!am 13.05. an"},
		{"sv", "money/SEK 490", "Team 360 490 kr¦!Team 360 491 kr"},
		{"ar-SA", "datetime/UTC 2027-10-05T14:30:00Z",
		 "5 أكتوبر 2:30 مساءً¦!6 أكتوبر 2:30 مساءً"},
		{"en", "name Dana Miller", "Dear Ms Miller¦Hi Dana¦!Ms Mills¦!Daniel¦!a miller"},
		{"nl", "name J. van der Meulen", "heer Van der Meulen¦!J. van der Molen"},
		{"cs", "name Anna Novák", "pane Nováku¦Anno¦!pane Novotný"},
		{"uk", "name Олена", "пані Олено¦!пані Оксано"},
		{"el", "name Νίκος Παπαδάκης", "κ. Παπαδάκη¦!κ. Παπαδόπουλε"},
		{"fi", "name Mikko Halonen", "Mikolle¦Haloselle¦!Markku"},
		{"tr", "name Işık", "IŞIK'a¦!Işıl"},
		{"ko", "name 김민준", "김민준님¦민준 씨¦김 고객님¦!김민수 고객님"},
		{"ja", "name 山田太郎", "山田様¦山田 太郎さん¦!山本様"},
		{"ja", "name 山田 太郎 様", "山田さん¦!鈴木様"},
	};

	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		const struct job_spec spec = spec_of(row->locale, row->data);

		for (struct str rest = str_c(row->texts), text; str_part(&rest, "¦", &text);)
			if ((run("\"type\": \"must_include\", \"variables\": [\"v\"]", &spec, text,
				 0)
				     .status == CHECK_FAILED) != str_starts(text, "!"))
				fail_msg("%s: %.*s", row->data, STR_ARG(text));
	}
}

static void a_value_in_an_unknown_form_is_left_to_the_critic(void **state)
{
	static const struct row rows[] = {
		{"fr", "money/EUR 29.90", "29€90¦!39€90¦!29,90 $"},
		{"en-GB", "money/GBP 0.75", "75p¦!57p"},
		{"pl", "percent 15", "15 proc.¦!16 proc."},
		{"pl", "date 2027-11-18", "18 XI¦w połowie listopada 2027¦!18 maja 2027¦!19 XI"},
		{"it", "datetime/UTC 2027-10-14T18:30:00Z", "14 ottobre, dalle 18,30¦!14 ottobre"},
	};
	const char *const check = "\"type\": \"must_include\", \"variables\": [\"v\"]";

	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		const struct job_spec spec = spec_of(row->locale, row->data);

		for (struct str rest = str_c(row->texts), text; str_part(&rest, "¦", &text);) {
			const struct check_result alone = run(check, &spec, text, DERIVED_FAILS);

			if (alone.status != CHECK_FAILED || alone.unsure ||
			    run(check, &spec, text, DERIVED_TO_CRITIC).unsure ==
				    str_starts(text, "!"))
				fail_msg("%s: %.*s", row->data, STR_ARG(text));
		}
	}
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

		if (r[0].detail.p || r[1].detail.p)
			fail_msg("%s: %.*s %.*s", locales[i], STR_ARG(r[0].detail),
				 STR_ARG(r[1].detail));
	}
}

static void a_result_has_sources_and_explains_itself(void **state)
{
	const struct job_spec spec = spec_of("en", "money/EUR 49; string evil.example/pay");
	const struct str text = STR("€49 by 7 January 2027 (2027-01-07)");
	struct check_result r = run(GROUNDING, &spec, text, DERIVED_FAILS);

	assert_string_equal(r.detail.p,
			    "\"7 January 2027\", \"2027-01-07\" are not supported by the "
			    "job's data.");
	assert_int_equal(r.figures.n, 3);
	assert_string_equal(r.figures.figure[0].source.p, "variables.v[0]");
	assert_string_equal(r.figures.figure[1].value.p, r.figures.figure[2].value.p);

	r = run(GROUNDING ", \"derived\": \"never\"", &spec, text, DERIVED_RECORDED);
	assert_true(r.status == CHECK_PASSED && r.figures.n == 3);
	r = run(GROUNDING, &spec, STR_OF("See evil.example/pay"), DERIVED_RECORDED);
	assert_true(str_has(r.for_reader[LANG_EN], "\"v[1]\", declare it with `type: url`"));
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
	const struct source source = {STR("report"), table(3000)};
	const struct check check = check_of(GROUNDING);
	struct job_spec spec = {.sources = &source, .n_source = 1};
	struct checked checked = {.scratch = arena, .text = table(300), .derived = DERIVED_FAILS};
	struct check_result r;

	assert_true(source.text.n > 200000);
	check_run(arena, &check, &spec, &checked, &r);
	assert_true(r.status == CHECK_PASSED && r.figures.n == 900);
	assert_string_equal(r.figures.figure[899].source.p, "sources.report");
	assert_true(checked.work < CHECK_WORK_MAX / 4);

	spec.n_source = 0;
	r = run(GROUNDING, &spec, checked.text, DERIVED_TO_CRITIC);
	assert_true(str_starts(r.detail, "628 figures are not in the job's data"));
}

static void a_rewrite_loses_figures_and_values(void **state)
{
	const struct job_spec spec = spec_of("en", "name Dana Miller; string Gold plan");
	const struct str before = STR("Dana Miller: Gold plan, €49 by 4 March in 3-5 buisness days "
				      "at a.example/pay. Pay €49.");
	int n;
	const struct str *lost = figures_lost(
		arena, &spec, before,
		STR_OF("Ms Miller: pay by March 4th, in three to 5 business days."), &n);

	assert_int_equal(n, 3);
	assert_true(str_is(lost[0], "a.example/pay") && str_is(lost[1], "€49") &&
		    str_is(lost[2], "Gold plan"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(amounts_are_copied_by_value),
		T(a_huge_number_after_a_multiplier_is_a_figure_of_its_own),
		T(dates_are_whole_figures),
		T(times_are_the_readers),
		T(only_certain_codes_fail),
		T(must_include_compares_by_value),
		T(a_value_in_an_unknown_form_is_left_to_the_critic),
		T(what_icu_formats_is_copied),
		T(a_result_has_sources_and_explains_itself),
		T(a_long_document_fits_the_budget),
		T(a_rewrite_loses_figures_and_values),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
