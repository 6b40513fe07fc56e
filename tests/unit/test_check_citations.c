/*
 * tests/unit/test_check_citations.c - the `citations` check: what counts as a citation or a
 * quotation, and what only looks like one.
 */
#include "check_fixture.h"

#define PROSE "\"type\": \"citations\""
#define CODE PROSE ", \"code\": true"

static const struct source numbered[] = {
	{STR("S1"), STR("The board said: \"We don't expect the night\n  train to make a pro-\nfit "
			"before 2028, although demand rose by 1.5 percent.\"")},
	{STR("S2"), STR("Sleep is the weak point. 夜行列車の利用者は前年より大きく増えました。")},
};
static const struct source named[] = {
	{STR("code"),
	 STR("def find(db, name):\n    query = \"SELECT id FROM account WHERE name = '\" "
	     "+ name + \"'\"\n    if user.role != 'admin':\n        return db.execute(query)")},
};
static const struct source footnotes[] = {{STR("1"), STR("")}, {STR("2"), STR("")}};
static const struct variable title = {STR("title"), .value = STR("A year of night trains")};

static const struct job_spec report = {.task = STR("Answer: is the service worth keeping?"),
				       .variable = &title,
				       .n_variable = 1,
				       .sources = numbered,
				       .n_source = 2};
static const struct job_spec finding = {.sources = named, .n_source = 1};
static const struct job_spec paper = {.sources = footnotes, .n_source = 2};

struct example {
	const char *text;
	const char *flagged; /* the text of all spans, separated by "|" */
};

static struct check_result run(const char *arguments, const struct job_spec *spec, struct str text)
{
	const struct check check = check_of(arguments);
	struct checked checked = {.scratch = arena, .text = text};
	struct check_result result;

	check_run(arena, &check, spec, &checked, &result);
	assert_true(checked.work <= CHECK_WORK_MAX);
	return result;
}

static void assert_flagged(const char *arguments, const struct job_spec *spec,
			   const struct example *example)
{
	for (; example->text; example++) {
		const struct check_result r = run(arguments, spec, str_c(example->text));
		struct str flagged = STR("");

		for (int i = 0; i < r.n_span; i++)
			flagged = arena_printf(arena, "%s%s%.*s", flagged.p, i ? "|" : "",
					       STR_ARG(span_text(str_c(example->text), r.span[i])));
		if (!str_is(flagged, example->flagged))
			fail_msg("%s: flagged '%s', not '%s'", example->text, flagged.p,
				 example->flagged);
		assert_int_equal(r.status, flagged.n ? CHECK_FAILED : CHECK_PASSED);
	}
}

static void a_cited_id_must_exist(void **state)
{
	static const struct example examples[] = {
		{"It grew [S1][S2], [S1, S2] and [S1, p. 4].", ""},
		{"It grew [S99].", "S99"},
		{"It grew[S3] [S1][S4] [S1; S5] [see S1–S6] [^S7].", "S3|S4|S5|S6|S7"},
		{"増えました【S9】［S8］。", "S9|S8"},
		{"- [x] a[i], [Q3], [1], [CWE-78], [sic], [S9](https://a.example), `[S9]` [", ""},
		{0},
	};

	assert_flagged(PROSE, &report, examples);
}

static void ids_may_be_numbers_or_names(void **state)
{
	static const struct example numbers[] = {
		{"It grew [1][3], [2, 4].", "3|4"},
		{"It grew [1, p. 45], as a[7][8] and f(x)[9] show.", ""},
		{0},
	};
	static const struct example names[] = {
		{"It is bound [code]. It is escaped [wiki]. It is safe [S1].", "wiki|S1"},
		{"Read args[name], [the manual][docs], [manual][docs].\n| [x] | [sic].", ""},
		{0},
	};

	assert_flagged(PROSE, &paper, numbers);
	assert_flagged(PROSE, &finding, names);
}

static void a_quotation_may_differ_in_form_but_not_in_words(void **state)
{
	static const struct example examples[] = {
		{"“we don’t expect the **night train** to make a profit,” it said.", ""},
		{"\"We don't expect … a profit [...] although . . . rose by 1.5 percent\"", ""},
		{"\"[They] don't expect the night train\"", ""},
		{"「利用者は前年より大きく増えました」", ""},
		{"\"We do expect the night train\"", "We do expect the night train"},
		{"\"demand rose by 15 percent\"", "demand rose by 15 percent"},
		{"\"a profit ... the night train\"", "a profit ... the night train"},
		{"\"the night train ... the weak point\"", "the night train ... the weak point"},
		{"„a b c“ « d e f » »g h i« ‘it’s j k’ 'l m n'",
		 "a b c|d e f|g h i|it’s j k|l m n"},
		{"S2は「利用者は前年より大きく減りました」とする。",
		 "利用者は前年より大きく減りました"},
		{0},
	};

	assert_flagged(PROSE, &report, examples);
}

static void a_block_quote_is_a_quotation_unless_it_is_a_callout(void **state)
{
	static const struct example examples[] = {
		{"> We don't expect the night\n> train to make a profit. [S1]\n>\n> — The whole board",
		 ""},
		{"> \"We don't expect the night\n> train to make a profit\", said the board.", ""},
		{"> Sleep is the weak point (survey of passengers).", ""},
		{"> [!NOTE]\n> These are estimates.\n\n> **Note:** so are\n> all of these.", ""},
		{"Text.\n\n> Sleep is no problem. [S2]", "Sleep is no problem. [S2]"},
		{0},
	};

	assert_flagged(PROSE, &report, examples);
}

static void other_uses_of_quotation_marks_pass(void **state)
{
	static const struct example examples[] = {
		{"The \"sleeper\" is a \"state-of-the-art product\", a 「動くホテル」.", ""},
		{"\"A year of night trains\" asks \"Is the service worth keeping?\"", ""},
		{"See \"Risks and open questions\".\n\n## Risks and open questions\n", ""},
		{"A 15\" screen and a 17\" one, the '90s and the riders' wish: it's theirs.", ""},
		{"An \"unclosed mark in one\n\nparagraph does not reach\" the next.", ""},
		{"[Map](https://a.example \"Map of the line\") <img alt=\"Map of the line\">", ""},
		{"Run:\n\n    grep \"no such words\" log\n\n\"All is well\"", "All is well"},
		{"Run `grep \"no such words\" log` if x > 3 or more.", ""},
		{0},
	};

	assert_flagged(PROSE, &report, examples);
}

static void quoted_code_must_match_in_every_symbol(void **state)
{
	static const struct example examples[] = {
		{"`db.execute( query )` runs if `user.role != \"admin\"`, in `find(db, ...)`.", ""},
		{"```python\ndef find(db, name):\n    return db.execute(query)\n```", ""},
		{"Use `shlex.quote()`:\n```suggestion\ndb.execute(query, (name,))\n```", ""},
		{"Use db.execute(\"SELECT id FROM account WHERE id = %s\", (id,)).", ""},
		{"`db.execute(query, (name,))` binds it.", "db.execute(query, (name,))"},
		{"It needs `user.role == 'admin'`.", "user.role == 'admin'"},
		{"It calls \"escape(name)\" first.", "escape(name)"},
		{"It does:\n```python\nname = escape(name)\n```", "name = escape(name)"},
		{0},
	};

	assert_flagged(CODE, &finding, examples);
}

static void the_detail_names_both_kinds_of_finding(void **state)
{
	assert_string_equal(run(PROSE, &report, STR_OF("\"All is well\" [S9] [S9].")).detail.p,
			    "No source has the id \"S9\". "
			    "No source contains the quotation \"All is well\".");
}

static struct str repeated(const char *part, int n)
{
	struct buf text = BUF(1 << 20);

	while (n-- > 0)
		buf_puts(&text, part);
	return arena_take(arena, &text);
}

static void a_long_report_fits_the_budget_but_a_hostile_text_does_not(void **state)
{
	const struct source sources[] = {{STR("S0"), repeated("Nothing to see here. ", 10000)},
					 numbered[1]};
	const struct job_spec spec = {.sources = sources, .n_source = 2};
	static const char quoted[] = "\"Sleep is the weak point\" [S2].\n\n";

	assert_int_equal(run(PROSE, &spec, repeated(quoted, 100)).status, CHECK_PASSED);
	assert_true(str_starts(run(PROSE, &spec, repeated(quoted, 1000)).detail, "could not be"));
	assert_true(str_starts(run(PROSE, &spec, repeated("「", 20000)).detail, "could not be"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_cited_id_must_exist),
		T(ids_may_be_numbers_or_names),
		T(a_quotation_may_differ_in_form_but_not_in_words),
		T(a_block_quote_is_a_quotation_unless_it_is_a_callout),
		T(other_uses_of_quotation_marks_pass),
		T(quoted_code_must_match_in_every_symbol),
		T(the_detail_names_both_kinds_of_finding),
		T(a_long_report_fits_the_budget_but_a_hostile_text_does_not),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
