/*
 * tests/fuzz/figure.c - runs the checks that read figures on mutated drafts and jobs.
 */
#include "../lib/fuzz.h"

#include "core/check/check.h"

static const struct str corpus[] = {
	STR("Dear Ms Lee,\n1. Order R-26 is due Tue, Jan. 5th, 2027, 9-11 a.m. EST: $4.2 million [S1]"),
	STR("田中様\n令和9年3月8日(月)〜12日の午後2時半です。代金は1万2千円、１４日以内、8折。"),
	STR("Call +49 (0)30 123-4567, see https://www.a.example/x or 2027-07-05T07:30:00+02:00."),
	STR("Bis Mo., 5.1. zahlen Sie -1.234,- € auf DE89 3704 0044 0532, 3 bis 5 % um 9.30 Uhr."),
	STR("٢٬٧٥٠ ج.م. ١٠ فبراير ٦:٣٠ مساءً; 15 มี.ค. 2570; ngày 16 tháng 10 năm 2027 18h30"),
};

static struct str some_text(struct fuzz *f)
{
	return text_to_utf8(f->a, fuzz_mutate(f, corpus, sizeof(corpus) / sizeof(*corpus)));
}

static struct job_spec some_spec(struct fuzz *f)
{
	static const char *const locales[] = {"en", "de", "ja", "ar", "th", "vi", "fi"};
	const struct str text = some_text(f);
	struct variable *v = arena_array(f->a, struct variable, 2);

	v[0] = (struct variable){STR("v[0]"), str_cut(text, 20), .type = VARIABLE_NAME};
	v[1] = (struct variable){STR("v[1]"), .value = some_text(f)};
	return (struct job_spec){
		.task = text,
		.locale = str_c(locales[text.n % (sizeof(locales) / sizeof(*locales))]),
		.variable = v,
		.n_variable = 2};
}

#define GROUNDING "{\"name\":\"c\",\"type\":\"grounding\"}"

static struct check_result run(struct fuzz *f, const char *json, const struct job_spec *spec,
			       struct str text, struct calculations calculations)
{
	struct checked checked = {.scratch = f->a,
				  .text = text,
				  .derived = DERIVED_TO_CRITIC,
				  .calculations = calculations};
	struct check *check = arena_array(f->a, struct check, 1);
	struct check_result result;
	struct json *doc;
	struct err err;

	FUZZ_TRUE(f, json_read(str_c(json), &doc, &err) == JSON_OK);
	FUZZ_TRUE(f, check_read(f->a, doc, check, &err) == ST_OK);
	check_run(f->a, check, spec, &checked, &result);
	json_free(doc);
	return result;
}

static void figures_are_ordered_spans_of_whole_characters(struct fuzz *f)
{
	const struct job_spec spec = some_spec(f);
	const struct str text = some_text(f);
	const struct check_result r = run(f, GROUNDING, &spec, text, (struct calculations){0});
	int64_t at = 0;

	FUZZ_TRUE(f, text_is_utf8(r.detail));
	for (int i = 0; i < r.figures.n; at = r.figures.figure[i++].span.at) {
		const struct figure *figure = &r.figures.figure[i];

		FUZZ_TRUE(f, figure->span.at >= at && figure->span.n > 0 &&
				     span_end(figure->span) <= (int64_t)text.n);
		FUZZ_TRUE(f, text_is_utf8(span_text(text, figure->span)));
		FUZZ_TRUE(f, figure->value.n > 0 && text_is_utf8(figure->value));
	}
}

/* No formula of the corpus, however it is mutated, can stand for this amount by accident. */
static void no_formula_proves_an_unreachable_amount(struct fuzz *f)
{
	static const struct str formulas[] = {
		STR("(v[0] - $4.2 million) * 12 / 100 + -1.234,- €"),
		STR("Tue, Jan. 5th, 2027 + (2 * 7) days - end of month(v[0] + 1 business day)"),
		STR("1万2千円×（1＋5 %）÷ 3 = 4200"),
	};
	const struct job_spec spec = some_spec(f);
	const struct calculation item[] = {
		{STR("$987,654,321.09"), text_to_utf8(f->a, fuzz_mutate(f, formulas, 3)), .age = 0},
		{some_text(f), text_to_utf8(f->a, fuzz_mutate(f, formulas, 3)), .age = 0}};
	const struct str text =
		arena_printf(f->a, "$987,654,321.09\n\n%.*s", STR_ARG(item[1].figure));
	const struct check_result r =
		run(f, GROUNDING, &spec, text,
		    (struct calculations){.are_required = true, .item = item, .n = 2});

	FUZZ_TRUE(f, r.status == CHECK_FAILED && r.at == 0 && text_is_utf8(r.instruction));
}

static void what_is_reported_missing_is_text(struct fuzz *f)
{
	const struct job_spec spec = some_spec(f);
	const struct str text = some_text(f);
	const struct check_result r =
		run(f, "{\"name\":\"c\",\"type\":\"must_include\",\"variables\":[\"v\"]}", &spec,
		    text, (struct calculations){0});
	int n;
	const struct str *lost = figures_lost(f->a, &spec, (struct figure_text){.text = spec.task},
					      (struct figure_text){.text = text}, &n);

	FUZZ_TRUE(f, text_is_utf8(r.detail));
	while (n-- > 0)
		FUZZ_TRUE(f, lost[n].n > 0 && text_is_utf8(lost[n]));
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"figures are ordered spans of whole characters",
		 figures_are_ordered_spans_of_whole_characters, 10000},
		{"no formula proves an unreachable amount", no_formula_proves_an_unreachable_amount,
		 10000},
		{"what is reported missing is text", what_is_reported_missing_is_text, 5000},
	};

	return FUZZ_MAIN(tests);
}
