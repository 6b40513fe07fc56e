/*
 * tests/unit/core/check/test_figures_in_words.c - figures that a source or a draft has in words,
 * or a source with the year first.
 */
#include "history_fixture.h"

#define PROFILE(more) "{'checks': [{'name': 'g', 'type': 'grounding'" more "}]}"

enum verdict { FAILS, TO_CRITIC, COPIED };

struct example {
	const char *language, *source, *right, *wrong;
};

static void start(const char *patch, const char *language, const char *source)
{
	start_job(patch, arena_printf(arena,
				      "{'task': 'Sum up.', 'language': '%s', "
				      "'sources': [{'id': 's', 'text': '%s'}]}",
				      language, source)
				 .p);
}

static enum verdict verdict_on(const char *text, const char *formula)
{
	const struct calculation item = {str_c(text), str_c(formula)};
	struct draft draft = {.text = str_c(text), .calculations = {true, &item, formula != NULL}};

	history_check_draft(&history, &draft);
	if (draft.n_hard_failed)
		return FAILS;
	return draft.figures.n_derived ? TO_CRITIC : COPIED;
}

static void assert_all(const struct example *example, size_t n, enum verdict expected)
{
	int n_wrong = 0;

	for (const struct example *e = example; e < example + n; e++) {
		start(PROFILE(""), e->language, e->source);
		const enum verdict right = verdict_on(e->right, NULL),
				   wrong = verdict_on(e->wrong, NULL);

		if (right != expected || wrong != FAILS) {
			print_error("%s: verdicts %d and %d\n", e->source, right, wrong);
			n_wrong++;
		}
	}
	assert_int_equal(n_wrong, 0);
}

static void a_figure_in_words_is_left_to_the_critic(void **state)
{
	static const struct example examples[] = {
		{"en", "Sales grew by twelve percent.", "12%", "98%"},
		{"en", "forty five dollars", "$45", "$40"},
		{"en", "FORTY-FIVE DOLLARS", "$45", "€45"},
		{"en", "forty\\nfive\\nper cent", "45%", "5%"},
		{"en", "two million euros", "€2 million", "€2"},
		{"en", "a million dollars", "$1,000,000", "$1,000"},
		{"en", "2 million euros, or ten percent", "10%", "€1 million"},
		{"en", "a hundred and twenty dollars", "$120", "$20"},
		{"en", "twelve hundred dollars", "$1,200", "$100"},
		{"en", "two thousand five hundred dollars", "$2,500", "$2,005"},
		{"en", "three hundred one thousand and six dollars", "$301,006", "$1,006"},
		{"en", "two point five percent", "2.5%", "5%"},
		{"en", "one point two five million dollars", "$1.25 million", "$1.25"},
		{"en", "two million and three million dollars", "$3 million", "$5 million"},
		{"en", "from ten to twelve percent", "10%", "11%"},
		{"en", "minus four percent", "-4%", "$4"},
		{"en", "Two of us paid forty five.", "$45", "2%"},
		{"en", "It was twenty. Five percent left.", "5%", "25%"},
		{"en", "two hundred tenants", "$200", "$210"},
		{"en", "it costs fifty nine ninety nine", "$59.99", "$59.90"},
		{"en", "forty dollars and five cents", "$40.05", "$40.50"},
		{"en", "sixty four cents a share", "$0.64", "$6.40"},
		{"en", "eight and a half percent", "8.5%", "8.7%"},
		{"en", "eight percent and twelve dollars", "8%", "8.5%"},
		{"en", "twelve dollars", "$12", "$0.12"},
		{"de", "zwölf Euro fünfzig", "12,50 €", "12,15 €"},
		{"en", "March third", "March 3", "March 4"},
		{"en", "the twenty-first of March", "March 21", "March 20"},
		{"en", "March third, twenty twenty-six", "March 3, 2026", "March 3, 2025"},
		{"en", "June nineteen ninety-nine", "June 1999", "June 19"},
		{"en-GB", "twenty five Euro", "€25", "€20"},
		{"de", "zwölf Prozent", "12 %", "2 %"},
		{"de", "zweitausenddreihundertfünfundvierzig Euro", "2.345 €", "345 €"},
		{"de", "hundertdreißig Euro", "130 €", "30 €"},
		{"de", "zwei Komma fünf Millionen Euro", "2,5 Mio. €", "5 Mio. €"},
		{"de", "am dritten März", "3. März", "4. März"},
		{"de", "two point five percent", "2,5 %", "25 %"},
		{"fr", "quatre-vingt-dix-huit pour cent", "98 %", "18 %"},
		{"fr", "deux cent soixante et onze euros", "271 €", "200 €"},
		{"fr", "deux millions d’euros", "2 000 000 €", "2 €"},
		{"fr", "le trois mars", "3 mars", "4 mars"},
		{"es", "doce por ciento", "12 %", "12 €"},
		{"es", "mil ciento cuarenta y cinco euros", "1145 €", "145 €"},
		{"es", "quinientos mil euros", "500.000 €", "500 €"},
		{"es", "el tres de marzo", "3 de marzo", "4 de marzo"},
		{"ja", "売上は十二パーセント増えた", "12%", "2%"},
		{"ja", "予算は二百三十万五千円です", "2,305,000円", "5,000円"},
		{"ja", "二〇二六年三月三日に", "2026年3月3日", "2025年3月3日"},
	};

	assert_all(examples, COUNT(examples), TO_CRITIC);
}

static void it_can_be_an_operand(void **state)
{
	start(PROFILE(""), "en",
	      "Two million euros, plus twelve percent, ten days after March third, 2027.");
	assert_int_equal(verdict_on("€240,000", "2000000 * 12%"), TO_CRITIC);
	assert_int_equal(verdict_on("€360,000", "3000000 * 12%"), FAILS);
	assert_int_equal(verdict_on("March 13", "2027-03-03 + 10 days"), TO_CRITIC);
	assert_int_equal(verdict_on("12%", "twelve percent"), TO_CRITIC);
}

static void it_fails_where_only_copies_pass(void **state)
{
	start(PROFILE(", 'derived': 'never'"), "en", "twelve percent");
	assert_int_equal(verdict_on("12%", NULL), FAILS);
	start(PROFILE(""), "en", "twelve percent");
	profile.mode = MODE_REPAIR;
	assert_int_equal(verdict_on("12%", NULL), FAILS);
}

static void a_draft_s_wrong_amount_in_words_fails_without_a_critic(void **state)
{
	static const struct example examples[] = {
		{"en", "$400", "four hundred dollars", "five hundred dollars"},
		{"en", "$400", "a Four-Hundred-Dollar credit", "four hundred euros"},
		{"en", "$120", "a hundred and twenty dollars", "one hundred dollars"},
		{"en", "$12.50", "twelve dollars and fifty cents", "twelve dollars and five cents"},
		{"en", "$12.05", "twelve dollars and five cents", "twelve dollars"},
		{"en", "12%, for 30 days", "twelve percent", "thirty percent"},
		{"en", "a balance of -$40", "a credit of forty dollars", "fifty dollars"},
		{"en", "forty dollars", "forty dollars", "fourteen dollars"},
		{"en", "$2,500,000", "two point five million dollars", "two million dollars"},
		{"en-GB", "£40", "forty pounds", "fifty pounds"},
		{"de", "450 €", "vierhundertfünfzig Euro", "fünfhundertvierzig Euro"},
		{"fr", "98 €", "quatre-vingt-dix-huit euros", "quatre-vingts euros"},
		{"es", "12 %", "doce por ciento", "trece por ciento"},
		{"ja", "400円", "四百円です", "五百円です"},
	};

	for (const struct example *e = examples; e < examples + COUNT(examples); e++) {
		start(PROFILE(""), e->language, e->source);
		const bool asks_critic = verdict_on(e->wrong, NULL) != COPIED;

		profile.mode = MODE_ONESHOT;
		if (!asks_critic || verdict_on(e->right, NULL) != COPIED ||
		    verdict_on(e->wrong, NULL) != FAILS)
			fail_msg("%s, %s", e->right, e->wrong);
	}
	/* A derived figure also keeps a confident draft from skipping the critic. */
	start(PROFILE(", 'derived': 'never'"), "en", "$400");
	assert_int_equal(verdict_on("five hundred dollars", NULL), TO_CRITIC);
}

static void words_that_are_no_exact_amount_pass(void **state)
{
	static const char *const texts[] = {
		"a multi-billion dollar industry",
		"a few hundred dollars",
		"half a million dollars",
		"one real reason",
		"three real reasons",
		"Those two won.",
		"I am one hundred percent sure.",
		"two $400 vouchers",
		"ten pounds of apples",
		"the three Rs",
		"https://example.com/five-dollars",
		"the Five Dollar Club",
	};

	start(PROFILE(", 'allow': ['Five Dollar Club']"), "en",
	      "$400 at https://example.com/five-dollars");
	profile.mode = MODE_ONESHOT;
	for (size_t i = 0; i < COUNT(texts); i++)
		if (verdict_on(texts[i], NULL) != COPIED)
			fail_msg("%s", texts[i]);
}

static void a_source_may_put_the_year_first(void **state)
{
	static const struct example examples[] = {
		{"en", "2015, April. Sold 2020-01-05", "April 2015", "April 2016"},
		{"en", "Announced: 2015, March\\nReleased: 2015, April\\nSold: May 2020",
		 "April 2015", "May 2015"},
		{"en", "Released 2015, April 12", "April 2015", "May 2015"},
		{"en", "2015 Apr 12", "April 12, 2015", "April 13, 2015"},
		{"en", "Room 2015, April 2020", "April 2020", "April 2015"},
		{"de", "2015, October", "Oktober 2015", "November 2015"},
	};

	assert_all(examples, COUNT(examples), COPIED);
	start(PROFILE(""), "en", "Room 2015, April 3");
	assert_int_equal(verdict_on("April 3, 2027", NULL), TO_CRITIC);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_figure_in_words_is_left_to_the_critic),
		cmocka_unit_test(it_can_be_an_operand),
		cmocka_unit_test(it_fails_where_only_copies_pass),
		cmocka_unit_test(a_draft_s_wrong_amount_in_words_fails_without_a_critic),
		cmocka_unit_test(words_that_are_no_exact_amount_pass),
		cmocka_unit_test(a_source_may_put_the_year_first),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
