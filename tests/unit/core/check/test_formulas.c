/*
 * tests/unit/core/check/test_formulas.c - what `grounding` makes of a figure and its formula. The
 * traces named formula-* cover the loop's decisions.
 */
#include "../../../lib/loop_case.h"
#include "history_fixture.h"

#include "cpu_time.h"

#define PROFILE                                                                                    \
	"{'checks': [{'name': 'g', 'type': 'grounding'}], 'variables': ["                          \
	"{'name': 'list', 'type': 'money', 'currency': 'USD'},"                                    \
	"{'name': 'offer', 'type': 'money', 'currency': 'USD'},"                                   \
	"{'name': 'seat', 'type': 'money', 'currency': 'USD'},"                                    \
	"{'name': 'fee', 'type': 'money', 'currency': 'EUR'},"                                     \
	"{'name': 'vat', 'type': 'percent'}, {'name': 'old_vat', 'type': 'percent'},"              \
	"{'name': 'sent', 'type': 'date'}, {'name': 'renewal', 'type': 'date'},"                   \
	"{'name': 'seats', 'type': 'number'}, {'name': 'peso_kg', 'type': 'number'},"              \
	" {'name': 'terms', 'type': 'string'},"                                                    \
	"{'name': 'area', 'type': 'string'}, {'name': 'yearly', 'type': 'string'},"                \
	"{'name': 'visits', 'type': 'list', 'items': [{'name': 'n', 'type': 'number'}]}]}"
#define JOB                                                                                          \
	"{'language': '%s', 'task': 'Allow 10 days, or 3 months. Add eight guests.', 'variables': {" \
	"'list': 118500, 'offer': 112575, 'seat': 49.99, 'fee': 100, 'seats': 35, 'vat': 19,"        \
	"'old_vat': 16, 'sent': '2026-12-28', 'renewal': '2027-01-31', 'terms': '45 days',"          \
	"'peso_kg': 313, 'area': '72 m²', 'yearly': '316,810円（税込）',"                            \
	"'visits': [{'n': 310}, {'n': 420}, {'n': 530}, {'n': 640}, {'n': 750}]},"                   \
	"'sources': [{'id': 'q', 'text': 'Revenue was $1,234,567. Sold: 4200. Rates: 12.5 and 10.1.'}]}"

/* `calculations` has "figure=formula" items, separated by semicolons. Those after a bar are
 * older. */
struct example {
	const char *text, *calculations;
	const char *
		expected; /* the last figure's formula as shown, another outcome, or a message id */
	const char *language;
};
#define TO_CRITIC "critic"
#define COPIED "copied"

static struct draft check_started(const char *text, struct str list)
{
	struct calculation *item = arena_array(arena, struct calculation, list.n);
	struct draft draft = {.text = str_c(text), .calculations = {true, item}};
	struct str group, one, figure;

	for (int age = 0; str_part(&list, "|", &group); age++)
		while (str_part(&group, ";", &one) && one.n && str_part(&one, "=", &figure))
			item[draft.calculations.n++] =
				(struct calculation){figure, one, .age = age};
	history_check_draft(&history, &draft);
	return draft;
}

static struct draft check(const char *language, const char *text, struct str list)
{
	start_job(PROFILE, arena_printf(arena, JOB, language ? language : "en-US").p);
	return check_started(text, list);
}

static struct str outcome_of(const struct example *e)
{
	const struct draft draft = check(e->language, e->text, str_c(e->calculations));
	const struct draft_figure *last = &draft.figures.figure[draft.figures.n - 1];

	if (draft.n_failed)
		return str_c(message_id_names[draft.result[0].message[0].id]);
	return last->formula.p ? last->formula : str_c(last->source.p ? COPIED : TO_CRITIC);
}

static void assert_all(const struct example *example, size_t n)
{
	int n_wrong = 0;

	for (const struct example *e = example; e < example + n; e++) {
		const struct str outcome = outcome_of(e);

		if (!str_is(outcome, e->expected)) {
			print_error("%s with %s: %.*s instead of %s\n", e->text, e->calculations,
				    STR_ARG(outcome), e->expected);
			n_wrong++;
		}
	}
	assert_int_equal(n_wrong, 0);
}

/* The writer has no name for the day on which it writes, so it copies the date. */
static void a_date_may_be_written_as_the_prompt_has_it(void **state)
{
	static const char *const languages[] = {"en", "de", "ja", "ru", "uk",
						"hu", "hr", "lt", "fa"};

	for (size_t i = 0; i < COUNT(languages); i++) {
		start_job(PROFILE, arena_printf(arena, JOB, languages[i]).p);
		const struct str sent = job_spec_variable(&job.spec, STR_OF("sent"));
		const struct draft draft = check_started(
			"2027-01-07", arena_printf(arena, "2027-01-07=%s + 10 days", sent.p));

		assert_int_equal(draft.n_failed, 0);
		assert_non_null(draft.figures.figure[0].formula.p);
	}
}

static void operands_are_read_as_the_job_shows_them(void **state)
{
	static const struct example examples[] = {
		{"$5,925.00", "$5,925.00=118500 - 112575", "list - offer"},
		{"$5,925.00", "5925=$118,500.00 − $112,575.00 = $5,925.00", "list - offer"},
		{"$5,925", "$5,925.00=list-offer", "list - offer"},
		{"5.925,00 $", "5.925,00 $=118.500,00 $ - 112.575", "list - offer", "de"},
		{"5 925,00 $US", "5925=118 500,00 $US - offer", "list - offer", "fr"},
		{"差額は$5,925です", "$5,925=（list－offer）", "(list - offer)", "ja"},
		{"$1,749.65", "$1,749.65=35 seats x $49.99", "35 * seat"},
		{"$599.88", "$599.88=seat * 12 months", "seat * 12 months"},
		{"$399.92", "$399.92=8 * seat", "8 * seat"},
		{"$3,599.28", "$3,599.28=area * seat", "area * seat"},
		{"$3,599.28", "$3,599.28=72 m² * seat", "72 * seat"},
		{"26,401円", "26,401円=yearly / 12", "yearly / 12", "ja"},
		{"$16.13", "$16.13=seat * 10 / 31", "seat * 10 / 31"},
		{"1.252 kg", "1.252 kg=4 * peso_kg", "4 * peso_kg", "pt-BR"},
		{"$249.95", "$249.95=5 * seat", "5 * seat"},
		{"730 visits", "730=visits[0].n + 420", "visits[0].n + visits[1].n"},
		{"447.5 each", "447.5=(310+420+530+640+750+35) / 6",
		 "(visits[0].n + visits[1].n + visits[2].n + visits[3].n + visits[4].n + 35) / 6"},
		{"Change: –5 %", "–5 %=(offer - list) / list", "(offer - list) / list"},
		{"Change: -$5,925", "-$5,925=list - offer", "list - offer"},
		{"-$5,925", "-$5,925=offer - list", "offer - list"},
		{"$1,238,767", "$1,238,767=1234567 + 4200", "1234567 + 4200"},
	};

	assert_all(examples, COUNT(examples));
}

static void a_figure_must_equal_the_result_at_its_own_precision(void **state)
{
	static const struct example examples[] = {
		{"$5,975.00", "$5,975.00=list - offer", "wrong_result"},
		{"$5,900", "$5,900=list - offer", "wrong_result"},
		{"$5.9K", "$5.9K=list - offer", "list - offer"},
		{"$5,925", "$5,925=offer - list", "offer - list"},
		{"$9.50", "$9.50=seat * vat", "seat * vat"},
		{"$9.49", "$9.49=seat * vat", "seat * vat"},
		{"$9", "$9=seat * vat", "seat * vat"},
		{"$9 or $9.00", "$9=seat * vat", "seat * vat"},
		{"$24.99", "$24.99=seat / 2", "seat / 2"},
		{"$25.00", "$25.00=seat / 2", "seat / 2"},
		{"about $1.2 million", "$1.2 million=1,234,567", "1,234,567"},
		{"about $1.3 million", "$1.3 million=1234567 / 1000000", "wrong_result"},
		{"about $1.2 million", "$1.2 million=1234567 / 1000000", "1234567"},
		{"about $1.2 billion", "$1.2 billion=1234567 / 1000000", "wrong_result"},
		{"$22.6 million", "$22.6 million=12.5 + 10.1", "12.5 + 10.1"},
		{"$22.7 million", "$22.7 million=12.5 + 10.1", "wrong_result"},
		{"about $1,200,000", "$1,200,000=1234567", "1234567"},
		{"about $1,200,000.00", "$1,200,000.00=1234567", "wrong_result"},
		{"約123万ドル", "123万ドル=1234567", "1234567", "ja"},
		{"約124万ドル", "124万ドル=1234567", "wrong_result", "ja"},
		{"26,400円", "26,400円=yearly / 12", "yearly / 12", "ja"},
		{"26,402円", "26,402円=yearly / 12", "wrong_result", "ja"},
		{"2,370 seats", "2,370=list / seat", "list / seat"},
		{"2,371 seats", "2,371=list / seat", "list / seat"},
		{"2,369 seats", "2,369=list / seat", "wrong_result"},
		{"$16", "$16=seat / 3", "seat / 3"},
		{"44 people", "44=seats + 10", "wrong_result"},
	};

	assert_all(examples, COUNT(examples));
}

static void one_formula_covers_the_forms_of_its_figure(void **state)
{
	static const struct example examples[] = {
		{"| -5.0% |\nIt fell by 5%", "−5.0%=(offer - list) / list",
		 "(offer - list) / list"},
		{"~$5,925", "~$5,925=list - offer", "list - offer"},
		{"Discount: −$5,925", "$5,925=list - offer", "list - offer"},
		{"| +5% |", "−5%=(offer - list) / list", "no_formula"},
		{"| 2.4 |\nIt grew by $2.4 million", "+2.4=12.5 - 10.1", "12.5 - 10.1"},
		{"$2.4 million, or 23.8%", "$2.4 million=12.5 - 10.1;23.8%=2.4 / 10.1",
		 "2.4 / 10.1"},
		{"$5,925 million", "5,925=list - offer", "wrong_result"},
		{"$49.99 rounds to $50", "$50=seat", "seat"},
	};

	assert_all(examples, COUNT(examples));
}

static void percentages_are_points_or_fractions(void **state)
{
	static const struct example examples[] = {
		{"5%", "5%=(list - offer) / list * 100", "(list - offer) / list * 100"},
		{"5%", "5%=(list - offer) / list", "(list - offer) / list"},
		{"5%", "5%=1 - offer / list", "1 - offer / list"},
		{"500%", "500%=(list - offer) / list * 100", "wrong_result"},
		{"0.05%", "0.05%=(list - offer) / list", "wrong_result"},
		{"105%", "105%=list / offer", "list / offer"},
		{"3%", "3%=vat - old_vat", "vat - old_vat"},
		{"81%", "81%=100% - 19%", "100% - vat"},
		{"11.3%", "11.3%=(12.5 + 10.1) / 2", "(12.5 + 10.1) / 2"},
		{"$22,515", "$22,515=list * 19 / 100", "list * 19 / 100"},
		{"$22,515", "$22,515=list * 19%", "list * vat"},
		{"$22,515", "$22,515=list * 0.19", "list * 0.19"},
		{"$141,015", "$141,015=list * 1.19", "list * 1.19"},
		{"$141,015", "$141,015=list * (1 + vat)", "list * (1 + vat)"},
		{"$141,015", "$141,015=list * (100 + vat) / 100", "list * (100 + vat) / 100"},
		{"$50.18", "$50.18=seat + 19%", "no_formula"},
		{"$949.81", "$949.81=seat * 100 * 19%", "seat * 100 * vat"},
		{"$94,981", "$94,981=seat * 100 * 19%", "wrong_result"},
		{"1.05%", "1.05%=list / offer", "wrong_result"},
		{"18.75%", "18.75%=(vat - old_vat) / old_vat", "(vat - old_vat) / old_vat"},
		{"95%", "95%=100 * offer / list", "100 * offer / list"},
		{"$18,920.17", "$18,920.17=list * 19 / 119", "list * 19 / 119"},
		{"$95,985", "$95,985=list * 81%", "list * 81%"},
		{"$2,251,500", "$2,251,500=list * vat", "wrong_result"},
	};

	assert_all(examples, COUNT(examples));
}

static void time_is_added_to_dates(void **state)
{
	static const struct example examples[] = {
		{"January 7, 2027", "January 7, 2027=2026-12-28 + 10 days", "sent + 10 days"},
		{"January 8, 2027", "January 8, 2027=sent + 10 days", "wrong_result"},
		{"January 7, 2026", "January 7, 2026=sent + 10 days", "wrong_result"},
		{"Thursday, January 7", "2027-01-07=December 28, 2026 + 10 days", "sent + 10 days"},
		{"Friday, January 7", "January 7=sent + 10 days", "wrong_weekday"},
		{"January 8", "January 7=sent + 10 days", "no_formula"},
		{"07.01.2027", "07.01.2027=28.12.2026 + 10 days", "sent + 10 days", "de"},
		{"2027年1月7日", "2027年1月7日=2026年12月28日 + 10 days", "sent + 10 days", "ja"},
		{"30.04.2027", "30.04.2027=renewal + 3 Monate", "renewal + 3 Monate", "de"},
		{"February 11, 2027", "February 11, 2027=sent + terms", "sent + terms"},
		{"February 28, 2027", "February 28, 2027=renewal + 1 month", "no_formula"},
		{"April 2027", "April 2027=renewal + 3 months", "renewal + 3 months"},
		{"January 21, 2027", "January 21=renewal - (2 * 5) days", "renewal - (2 * 5) days"},
		{"March 31", "March 31=end of month(2026-12-28 + 3 months)", "no_formula"},
		{"34 days", "34=renewal - sent", "renewal - sent"},
		{"33 days", "33 days=renewal - sent", "wrong_result"},
		{"January 12", "January 12=sent + 10 business days", "no_formula"},
		{"January 8", "January 8=sent + 10 calendar days", "wrong_result"},
		{"8. Januar", "8. Januar=sent + 10 Tage", "wrong_result", "de"},
		{"1月8日", "1月8日=sent + 10日", "wrong_result", "ja"},
		{"January 9", "|January 8=sent + 10 days", "no_formula"},
		{"January 7", "January 7=sent + 11 days", "no_formula"},
		{"January 7", "January 7=DATEADD(sent, 10)", "no_formula"},
		{"January 7", "", "no_formula"},
		{"January 7", "January 7=renewal - 24 days", "no_formula"},
		{"January 13", "January 13=sent + 15 days", "no_formula"},
		{"January 12", "January 12=sent + 15 days", "no_formula"},
	};

	assert_all(examples, COUNT(examples));
}

static void a_repair_is_not_led_to_the_result_of_an_invented_period(void **state)
{
	const struct draft draft = check(NULL, "January 9", STR_OF("January 9=sent + 11 days"));

	assert_int_equal(draft.n_failed, 1);
	assert_true(str_has(draft.result[0].detail, "\"11 days\""));
	assert_false(str_has(draft.result[0].detail, "2027-01-08"));
}

static void the_year_of_a_date_is_not_an_amount(void **state)
{
	assert_int_equal(check(NULL, "A fee of $2,026 applies.", STR_OF("")).n_failed, 1);
}

static void results_are_operands_of_other_formulas(void **state)
{
	static const struct example examples[] = {
		{"$5,925, or 5%", "5%=5925 / 118500 * 100;$5,925=list - offer",
		 "5925 / list * 100"},
		{"5%", "5925=list - offer;5%=5925 / list * 100", "(list - offer) / list * 100"},
		{"$9.50 and $59.49", "$9.50=seat * vat;$59.49=seat + 9.50", "seat + 9.50"},
		{"$9.50 and $58.99", "$9.50=seat * vat;$58.99=seat + 9", "no_formula"},
		{"5.04%", "5975=list - offer;5.04%=5975 / list * 100", "no_formula"},
		{"$58.99", "9=seat * vat;$58.99=seat + 9", "no_formula"},
		{"$10,000", "5925=list - offer;$10,000=5925", "wrong_result"},
		{"$77 and $154", "$77=154 / 2;$154=77 * 2", "no_formula"},
	};

	assert_all(examples, COUNT(examples));
}

static void an_amount_without_a_valid_formula_fails(void **state)
{
	static const struct example examples[] = {
		{"$5,925", "", "no_formula"},
		{"5%", "", "no_formula"},
		{"$5,975", "$5,925=list - offer", "no_formula"},
		{"$5,975", "$5,975=5975", "no_formula"},
		{"$17,775", "$17,775=list * 15 / 100", "no_formula"},
		{"$1,200", "$1,200=12 * 1000 / 10 + 0", "no_formula"},
		{"$12,000", "$12,000=12 * 1000", "no_formula"},
		{"$5,977", "$5,977=list - offer + 52", "no_formula"},
		{"$4,252", "$4,252=4200 + 52", "no_formula"},
		{"$5,925", "$5,925=list / (seat - seat)", "no_formula"},
		{"$5,925", "$5,925=(list - offer", "no_formula"},
		{"$5,925", "$5,925=list - offer)", "no_formula"},
		{"$5,925", "$5,925=list - offer -", "no_formula"},
		{"$5,925", "$5,925=abs(list - offer)", "no_formula"},
		{"$5,925", "$5,925=sent + 10 days", "no_formula"},
		{"$149.99", "$149.99=seat + fee", "mixed_currencies"},
		{"$149.99", "$149.99=49.99 + 100", "mixed_currencies"},
		{"$3,500", "$3,500=seats * 100", "mixed_currencies"},
		{"€5,925", "€5,925=list - offer", "mixed_currencies"},
		{"49.99%", "49.99%=seat / fee", "mixed_currencies"},
		{"$0", "", TO_CRITIC},
		{"100%", "", TO_CRITIC},
		{"$4,200", "", TO_CRITIC},
		{"$12.5 million", "", TO_CRITIC},
		{"730 visits", "", TO_CRITIC},
		{"$49.99", "$49.99=the price;nothing=1 +;$49.99=4999", COPIED},
	};

	assert_all(examples, COUNT(examples));
}

static void a_contradiction_lasts_until_it_is_corrected(void **state)
{
	static const struct example examples[] = {
		{"$112,575", "$112,575=list - offer", "wrong_result"},
		{"$5,925 of $112,575", "$112,575=list - offer", "wrong_result"},
		{"$5,925 of $112,575", "|$112,575=list - offer", COPIED},
		{"$112,575", "|$112,575=list - offer", "wrong_result"},
		{"$112,575", "$112,575=offer|$112,575=list - offer", COPIED},
		{"$5,925", "|$5,975=list - offer", "list - offer"},
		{"$5,925 or $5,975", "|$5,975=list - offer", "wrong_result"},
		{"$5,925", "$5,925=list - offer;$5,925=list + offer", "wrong_result"},
		{"$5,925", "$5,925=list + offer|$5,925=list - offer", "wrong_result"},
		{"44 people", "44=44|44=seats + 10", "wrong_result"},
	};

	assert_all(examples, COUNT(examples));
}

/* Each has a task, a correct figure with its formula, what the critic is told beside the formula,
 * and wrong figures. */
static const struct {
	const char *language, *task, *figure, *formula, *exact, *wrong;
} correct[] = {
	{"en", "A twelfth of $1,250, rounded up", "$105", "1250 / 12", "104.1667",
	 "$106;$103;$110;$105.17"},
	{"en", "A twelfth of $1,250, rounded", "$104.00", "1250 / 12", "104.1667",
	 "$104.10;$104.18;$100.00"},
	{"de", "Ein Drittel von 200 €", "66,66 €", "200 / 3", "66.6667", "66,65 €;66,68 €;66,66 $"},
	{"ja", "10,000円の七分の一", "1,429円", "10000 / 7", "1428.5714", "1,430円;1,427円"},
	{"de-CH", "7 Monate von CHF 1387.40", "CHF 809.30", "1387.40 * 7 / 12 ~ 0.05", "809.3167",
	 "CHF 809.25;CHF 809.34"},
	{"ja", "598,000円を24回", "24,900円", "598000 / 24 ~ 100", "24916.6667",
	 "24,800円;24,950円"},
	{"pt-BR", "1% ao mês de R$ 948,00", "R$ 0,32", "948 * 1 / 100 / 30", "0.316", "R$ 0,33"},
	{"en", "From $80 to $60", "25%", "(60 - 80) / 80 * 100", "-25", "+25%;24%;26%;25.5%"},
	{"en", "The deposit is $150.", "-$150.00", "", "150", "-$151.00;-€150.00;-150%"},
	{"fr", "Solde : -18,40 €", "18,40 €", "", "-18.4", "18,00 €;18,40 $"},
	{"es", "Variación: -4,5 %", "4,5 %", "", "-4.5", "4,6 %;4,5 €"},
	{"en", "From $2.5 million to $3.1 million", "24%", "(3.1 - 2.5) / 2.5 * 100", NULL,
	 "25%;23%"},
	{"en", "From $2.5 million to $3.1 million", "$600,000", "3.1 - 2.5", NULL,
	 "$0.60;$0.6 billion;$60,000;€600,000"},
	{"en", "From $2 million to $3 million", "50%", "(3 - 2) / 2 * 100", NULL, "51%"},
	{"en", "$1.2 billion, less $800 million", "$400 million", "1.2 * 1000 - 800", NULL,
	 "$400 billion;$400"},
	{"en", "$3.1 million from 2.5 million users", "$1.24", "3.1 / 2.5", NULL, "$1.24 million"},
	{"de", "Von 12,4 Mio. € auf 15,5 Mio. €", "3,1 Mio. €", "15,5 - 12,4", NULL,
	 "3,1 Mrd. €;3,2 Mio. €;3,10 €"},
	{"fr", "De 2,5 M€ à 4,1 M€", "1,6 million d’euros", "4,1 - 2,5", NULL,
	 "1,7 million d’euros"},
	{"es", "8,4 millones de euros", "2,8 millones de euros", "8,4 / 3", NULL,
	 "2,9 millones de euros"},
	{"pt-BR", "De R$ 4,8 milhões para R$ 6 milhões", "25%", "(6 - 4,8) / 4,8", NULL, "20%"},
	{"ja", "250万円から310万円に", "24%", "(310 - 250) / 250 * 100", NULL, "19%"},
	{"ja", "年額360万円", "300,000円", "360 * 10000 / 12", NULL, "30,000円;30円"},
	{"ja", "年額360万円", "30万円", "360 / 12", NULL, "31万円;30億円"},
	{"en", "$35 a month", "$105.00", "35 * 3", NULL, "$104.00;$106.00;$105.01"},
	{"es", "45 € al mes", "810 €", "18 * 45", NULL, "811 €"},
	{"fr", "40 € par mois, TVA de 20 %", "288 €", "40 * 6 * (1 + 20 / 100)", NULL, "289 €"},
};

static struct draft check_figure(struct str figure, const char *formula)
{
	return check_started(arena_printf(arena, "Total: %.*s", STR_ARG(figure)).p,
			     *formula ? arena_printf(arena, "%.*s=%s", STR_ARG(figure), formula)
				      : STR_OF(""));
}

#define UNTYPED "{'checks': [{'name': 'g', 'type': 'grounding'}]}"

static void rounding_signs_scales_and_factors_reach_the_critic(void **state)
{
	for (size_t i = 0; i < COUNT(correct); i++) {
		start_job(UNTYPED, arena_printf(arena, "{'language': '%s', 'task': '%s'}",
						correct[i].language, correct[i].task)
					   .p);

		const struct draft draft =
			check_figure(str_c(correct[i].figure), correct[i].formula);

		if (draft.n_failed)
			fail_msg("%s", draft.result[0].detail.p);
		assert_int_equal(draft.figures.n_derived, 1);
		if (!str_eq(draft.figures.figure[0].exact, str_c(correct[i].exact)))
			fail_msg("%s stands for %s", correct[i].figure,
				 draft.figures.figure[0].exact.p);
		for (struct str rest = str_c(correct[i].wrong), one; str_part(&rest, ";", &one);)
			if (!check_figure(one, correct[i].formula).n_failed ||
			    !check_figure(one, "").n_failed)
				fail_msg("%.*s passes for %s", STR_ARG(one), correct[i].figure);
	}
}

static void factors_cannot_invent_an_amount(void **state)
{
	static const struct example examples[] = {
		{"$187", "$187=11 * 17", "no_formula"},
		{"$66.99", "$66.99=seat + 17", "no_formula"},
		{"$66.99", "$66.99=seat + 17 * 1", "no_formula"},
		{"$66.99", "$66.99=seat + seat / seat * 17", "no_formula"},
		{"$187", "$187=seat / seat * 11 * 17", "no_formula"},
		{"$999", "$999=seat ~ 999", "wrong_result"},
		{"$61.48", "$61.48=seat ~ 15.37", "wrong_result"},
		{"$60", "$60=seat ~ 15", "wrong_result"},
		{"$3,115", "$3,115=seats * 89", "no_formula"},
		{"$54.99", "$54.99=seat * 1.13", "wrong_result"},
		{"$13,747.25", "$13,747.25=25 * 11 * seat", "no_formula"},
		{"$13,747.25", "$13,747.25=(25 * seat) * 11", "no_formula"},
		{"$1,799.64", "$1,799.64=25 * seat + 11 * seat", "25 * seat + 11 * seat"},
		{"$6,598.68", "$6,598.68=11 * 12 * seat", "11 * 12 * seat"},
	};

	assert_all(examples, COUNT(examples));
}

#define PROPOSING "{'checks': [{'name': 'g', 'type': 'grounding', 'proposals': true}]}"
#define REPORT                                                                                      \
	"{'task': 'Scanners cost $450. Churn is 6.2%. Sales went from 1,800 to 1,890 in 20 stores," \
	" with a fee of 6%.', 'variables': {'sent': '2026-12-28'}}"

/* Returns the origin of each figure before the critic has seen it, and any unstated results. */
static const char *origins_of(const struct example *e)
{
	const struct draft draft = check_started(e->text, str_c(e->calculations));
	const char *all = "";

	for (int i = 0; i < draft.figures.n; i++)
		all = arena_printf(arena, "%s %s", all, figure_origin(&draft.figures, i, NULL)).p;
	for (int i = 0; i < draft.calculations.n; i++)
		if (draft.calculations.item[i].is_unstated)
			all = arena_printf(arena, "%s, without %.*s", all,
					   STR_ARG(draft.calculations.item[i].figure))
				      .p;
	return all + 1;
}

static void assert_origins(const char *checks, const struct example *example, size_t n)
{
	int n_wrong = 0;

	start_job(checks, REPORT);
	for (const struct example *e = example; e < example + n; e++) {
		if (strcmp(origins_of(e), e->expected) != 0) {
			print_error("%s with %s: %s\n", e->text, e->calculations, origins_of(e));
			n_wrong++;
		}
	}
	assert_int_equal(n_wrong, 0);
}

static void a_proposal_and_what_follows_from_it_are_proposed(void **state)
{
	static const struct example examples[] = {
		{"a target of 5%", "5%=proposed", "proposed"},
		{"a target of 5%", "5%=Proposed|5%=6.2 - 1.2", "proposed"},
		{"目標は5%", "5%=提案", "proposed"},
		{"a target of 5%", "", "failed"},
		{"by March 31, 2027", "March 31, 2027=proposed", "proposed"},
		{"250 scanners, for $112,500", "$112,500=250 * 450;250=proposed",
		 "proposed proposed"},
		{"250 scanners, for $112,500", "$112,500=25 * 10 * 450", "unverified failed"},
		{"250 scanners, for $112,500", "$11,250=25 * 450;$112,500=11250 * 10",
		 "unverified failed"},
		{"250 scanners, for $113,500", "$113,500=250 * 450;250=proposed",
		 "proposed failed, without $113,500"},
		{"250 scanners, for $113,500", "$113,500=proposed|$113,500=250 * 450;250=proposed",
		 "proposed failed"},
		{"300 scanners, for $112,500", "300=proposed|$112,500=250 * 450;250=proposed",
		 "proposed failed"},
		{"250 scanners, and $250", "250=proposed", "proposed failed"},
		{"250 scanners, for $9,375 a month",
		 "250=proposed;$112,500=250 * 450;$9,375=112500 / 12", "proposed proposed"},
		{"5% off is $427.50", "5%=proposed;$427.50=450 * 0.95", "proposed proposed"},
		{"$1.5 million, or $75,000 each", "$1.5 million=proposed;$75,000=1.5 / 20",
		 "proposed proposed"},
		/* The job has these values by chance, or they are constants. */
		{"a target of 6%", "6%=proposed", "proposed"},
		{"20 scanners in 20 stores, for $9,000", "20 scanners=proposed;$9,000=20 * 450",
		 "proposed copied proposed"},
		{"100 scanners, for $45,000. Sales grew by 5%",
		 "100=proposed;$45,000=450 * 100;5%=(1890 - 1800) / 1800 * 100",
		 "proposed proposed computed"},
	};

	assert_origins(PROPOSING, examples, COUNT(examples));
}

static void only_a_profile_can_allow_proposals(void **state)
{
	static const struct example examples[] = {
		{"a target of 5%", "5%=proposed", "failed"},
		{"250 scanners, for $112,500", "250=proposed;$112,500=250 * 450",
		 "unverified failed"},
		{"by March 31, 2027", "March 31, 2027=proposed", "failed"},
	};

	assert_origins(UNTYPED, examples, COUNT(examples));
}

#define GROWTH "5%=(1890 - 1800) / 1800 * 100"

static void a_result_that_the_text_lacks_is_marked(void **state)
{
	static const struct example examples[] = {
		{"grew by 6%", GROWTH, "copied, without 5%"},
		{"grew by 6% in 5 weeks", GROWTH, "copied computed, without 5%"},
		{"grew by 5%", GROWTH, "computed"},
		{"grew by 5%", "90=1890 - 1800;5%=90 / 1800 * 100", "computed"},
		{"a fee of 6%", "|" GROWTH, "copied"},
		{"a fee of 6%", "$450=450;7%=7 * x", "copied"},
	};

	assert_origins(UNTYPED, examples, COUNT(examples));
}

static void a_duration_is_not_an_amount_without_its_unit(void **state)
{
	start_job(UNTYPED, "{'task': 'The fee is 25. Pay within 30 days.'}");
	assert_int_equal(check_started("A fee of $25.00 applies.", STR_OF("")).n_failed, 0);
	assert_int_equal(check_started("A fee of $30.00 applies.", STR_OF("")).n_failed, 1);
	assert_int_equal(check_started("A fee of 30% applies.", STR_OF("")).n_failed, 1);
}

static void the_cells_of_a_source_are_copied_with_their_unit(void **state)
{
	struct str csv = STR("store,cost,sales,margin,staff"), table = STR("");

	for (int i = 1; i <= 60; i++) {
		csv = arena_printf(arena, "%s\\nShop,%d.50,1%03d,-%d.2,%d", csv.p, i, i, i, i);
		table = arena_printf(arena, "%s| Shop | $%d.50 | $1,%03d | -%d.2%% | %d |\n",
				     table.p, i, i, i, i);
	}
	start_job(UNTYPED,
		  arena_printf(arena, "{'sources': [{'id': 'csv', 'text': '%s'}]}", csv.p).p);

	const struct draft draft = check_started(table.p, STR_OF(""));

	assert_int_equal(draft.figures.n, 240);
	assert_int_equal(draft.n_failed, 0);
	assert_int_equal(draft.figures.n_derived, 3);
	assert_int_equal(check_started("A fee of $25 applies.", STR_OF("")).figures.n_derived, 1);
	assert_int_equal(check_started("| Shop | $1,061 |", STR_OF("")).n_failed, 1);
}

static struct str repeated(const char *head, const char *part, size_t n_bytes)
{
	struct buf all = BUF(CASE_BYTES_MAX);

	for (buf_puts(&all, head); all.n < n_bytes;)
		buf_puts(&all, part);
	return arena_take(arena, &all);
}

/* The formulas have @bytes in all. Their length grows with that, and their number does not. */
static void check_hostile_formulas(const void *part, size_t bytes)
{
	const size_t each = bytes * CALCULATION_BYTES_MAX / CALCULATIONS_BYTES_MAX;
	const char *item = arena_printf(arena, "%s;", repeated("$7=list-", part, each).p).p;

	assert_int_equal(check(NULL, "$7", repeated("", item, bytes)).n_failed, 1);
}

static void hostile_formulas_fail_quickly(void **state)
{
	static const char *const parts[] = {"(", "-",	  "*list",  "/list",
					    "9", "+sent", "-1-1/1", "+next Friday("};

	for (size_t i = 0; i < COUNT(parts); i++)
		assert_linear_time(parts[i], check_hostile_formulas, parts[i],
				   CALCULATIONS_BYTES_MAX);
}

/* The job gives January 15 without a year, so that date is no certain copy. */
static void the_formula_of_a_corrected_date_does_not_fail_another(void **state)
{
	start_job("{'checks': [{'name': 'g', 'type': 'grounding'}]}",
		  "{'task': '3 payments, the first on 15 Jan and then monthly.',"
		  " 'variables': {'sent': '2026-12-28'}}");

	const struct draft draft =
		check_started("Pay on January 15, 2027, and last on March 15, 2027.",
			      STR_OF("March 15, 2027=January 15, 2027 + 2 months|"
				     "April 15, 2027=January 15, 2027 + 3 months"));

	assert_int_equal(draft.n_failed, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(operands_are_read_as_the_job_shows_them),
		cmocka_unit_test(a_date_may_be_written_as_the_prompt_has_it),
		cmocka_unit_test(a_figure_must_equal_the_result_at_its_own_precision),
		cmocka_unit_test(one_formula_covers_the_forms_of_its_figure),
		cmocka_unit_test(percentages_are_points_or_fractions),
		cmocka_unit_test(time_is_added_to_dates),
		cmocka_unit_test(a_repair_is_not_led_to_the_result_of_an_invented_period),
		cmocka_unit_test(the_formula_of_a_corrected_date_does_not_fail_another),
		cmocka_unit_test(the_year_of_a_date_is_not_an_amount),
		cmocka_unit_test(results_are_operands_of_other_formulas),
		cmocka_unit_test(an_amount_without_a_valid_formula_fails),
		cmocka_unit_test(a_contradiction_lasts_until_it_is_corrected),
		cmocka_unit_test(rounding_signs_scales_and_factors_reach_the_critic),
		cmocka_unit_test(factors_cannot_invent_an_amount),
		cmocka_unit_test(a_proposal_and_what_follows_from_it_are_proposed),
		cmocka_unit_test(only_a_profile_can_allow_proposals),
		cmocka_unit_test(a_result_that_the_text_lacks_is_marked),
		cmocka_unit_test(a_duration_is_not_an_amount_without_its_unit),
		cmocka_unit_test(the_cells_of_a_source_are_copied_with_their_unit),
		cmocka_unit_test(hostile_formulas_fail_quickly),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
