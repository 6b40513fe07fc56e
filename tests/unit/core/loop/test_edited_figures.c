/*
 * tests/unit/core/loop/test_edited_figures.c - which figures of a person's edit need their
 * confirmation.
 */
#include "common.h"
#include "history_fixture.h"

#include "core/job/excerpts.h"
#include "core/job/kept.h"
#include "core/job/output.h"
#include "core/loop/failed_checks.h"

#include <stdlib.h>

#define EN "Please pay $540.00 by Friday. We sold 356,000 units in 12 stores. Thanks."
#define DE "Bitte zahlen Sie 540,00 € bis Freitag. Wir haben 356.000 Stück in 12 Läden verkauft."
#define JA "ご請求額は54,000円です。販売数は356,000個、店舗は12か所です。"
#define TERMS "Pay in 30 days, quoting INV-2041. We open at 10:00."
#define TABLE "| Size | Left |\n|---|---|\n| 5 | 12 |\n| 7 | 30 |"

/* The rule is the same with and without `grounding`, and with and without a critic. */
static const char *const profiles[] = {
	"{'checks': []}",
	"{'checks': [{'name': 'g', 'type': 'grounding'}]}",
	"{'mode': 'oneshot', 'checks': [{'name': 'g', 'type': 'grounding'}]}",
	"{'mode': 'repair', 'checks': [{'name': 'g', 'type': 'grounding', 'lenient': true}]}",
};

static struct answer answer_of(struct str text)
{
	struct answer answer = {.n_field = 0};

	if (text.p)
		answer_join(arena, &profile, &text, &answer);
	return answer;
}

/* Returns the figures that need confirmation, separated by bars, and whether a check fails. */
static struct str asked(const char *draft, struct str edit)
{
	const struct answer before = answer_of(str_c(draft)), after = answer_of(edit);
	const struct failed_checks all =
		failed_checks_of_edit(arena, &profile, &job, &before, &after);
	struct buf list = BUF(1000);

	for (const struct draft_figure *f = all.figures.figure;
	     f < all.figures.figure + all.figures.n; f++)
		if (f->needs_confirmation)
			buf_printf(&list, "%s%.*s", list.n ? "|" : "",
				   STR_ARG(span_text(after.text, f->span)));
	if (all.n > 0)
		buf_puts(&list, "a check fails");
	return arena_take(arena, &list);
}

static void start(const char *profile_patch, const char *language, const char *source)
{
	start_job(profile_patch,
		  arena_printf(arena, "{'language': '%s', 'sources': [{'id': 's', 'text': '%s'}]}",
			       language, source)
			  .p);
}

static struct str replaced(const char *text, const char *old, const char *new)
{
	const char *at = strstr(text, old);

	return arena_printf(arena, "%.*s%s%s", (int)(at - text), text, new, at + strlen(old));
}

static const struct {
	const char *language, *draft, *old, *new, *asked;
} edits[] = {
	/* cents or grouping */
	{"en", EN, "$540.00", "the 450.00", "450.00"},
	{"en", EN, "Thanks.", "That is 5,400.00, or 5 400.", "5,400.00|5 400"},
	{"en", EN, "Thanks.", "Add 0.50 by 5 pm, or 1.2 million.", "0.50|1.2 million"},
	{"en", EN, "356,000", "365,000", "365,000"},
	{"de", DE, "verkauft.", "verkauft, für 450,00 oder 5.400.", "450,00|5.400"},
	{"ja", JA, "です。", "です。合計は４５，０００、前回は36万5千です。",
	 "４５，０００|36万5千"},
	/* malformed */
	{"en", EN, "$540.00", "$540,00,0", "$540,00,0"},
	{"en", EN, "$540.00", "$540.00.00", "$540.00.00"},
	{"en", EN, "$540.00", "$540..00", "$540..00"},
	{"en", EN, "$540.00", "$5,40.00", "$5,40.00"},
	{"en", EN, "$540.00", "$540,00", "$540,00"},
	{"en", EN, "$540.00", "$540.000", "$540.000"},
	{"en", EN, "$540.00", "$.540", "$.540"},
	{"en", EN, "$540.00", "USD 540,0,0", "USD 540,0,0"},
	{"en", EN, "$540.00", "540,00,0", "540,00,0"},
	{"de", DE, "540,00 €", "540,00,0 €", "540,00,0 €"},
	{"de", DE, "540,00 €", "540,000 €", "540,000 €"},
	{"ja", JA, "54,000円", "54,000,0円", "54,000,0円"},
	{"ja", JA, "54,000円", "￥５４，０００，０", "￥５４，０００，０"},
	/* in the place of one of the job's figures */
	{"en", EN, "$540.00", "450", "450"},
	{"en", EN, "$540.00", "54", "54"},
	{"en", EN, "Please pay $540.00 by Friday", "The total is 450", "450"},
	{"en", EN, "356,000", "365000", "365000"},
	{"en", EN, "356,000", "365k", "365k"},
	{"en", EN, "in 12 stores", "across 9 stores", "9"},
	{"en", EN, "12", "21", "21"},
	{"en", TERMS, "in 30 days", "within 3 weeks", "3"},
	{"en", TERMS, "10:00", "11:00", "11:00"},
	{"en", TABLE, "12", "21", "21"},
	{"de", DE, "540,00 €", "450", "450"},
	{"de", DE, "12", "13", "13"},
	{"ja", JA, "356,000", "365000", "365000"},
	{"ja", JA, "12", "２１", "２１"},
	/* near a word for money */
	{"en", EN, "Thanks.", "A late fee of 25 applies.", "25"},
	{"en", EN, "Thanks.", "Pay 250 now.", "250"},
	{"en", EN, "Thanks.", "The refund will be **40**. Pay approx. 2.5 monthly.", "40|2.5"},
	{"en", EN, "Thanks.", "Another 75 is due. Deposit: 300", "75|300"},
	{"en", EN, "Thanks.", "It costs 20 to 35 a month.", "20|35"},
	{"en", TERMS, "We open", "A fee of 30 applies. We open", "30"},
	{"de", DE, "verkauft.", "verkauft. Eine Mahngebühr von 25 kommt hinzu.", "25"},
	{"de", DE, "verkauft.", "verkauft. Überweisen Sie 250 sofort, plus 5 Gebühr.", "250|5"},
	{"ja", JA, "です。", "です。延滞料金は２５００です。", "２５００"},
	{"ja", JA, "です。", "です。別途800をお支払いください。", "800"},
	/* phone numbers */
	{"en", EN, "Thanks.", "Call 555-0100, or 5550123456.", "555-0100|5550123456"},
	{"en", EN, "Thanks.", "Call 415.555.0134 or 415 555 0199.", "415.555.0134|415 555 0199"},
	/* in words */
	{"en", EN, "$540.00", "four hundred fifty dollars", "four hundred fifty dollars"},
	{"en", EN, "Thanks.", "Save twenty-five percent, or 7.50.", "twenty-five percent|7.50"},
	{"de", DE, "540,00 €", "vierhundertfünfzig Euro", "vierhundertfünfzig Euro"},
	{"ja", JA, "54,000円", "四万五千円", "四万五千円"},
	/* harmless */
	{"en", EN, "$540.00", "five hundred forty dollars", ""},
	{"en", EN, "Thanks.", "No one pays twice. One more thing, in two weeks.", ""},
	{"en", "It costs ten dollars.", "It costs", "We ask", ""},
	{"de", DE, "540,00 €", "fünfhundertvierzig Euro", ""},
	{"ja", JA, "54,000円", "五万四千円", ""},
	{"ja", JA, "です。", "です。一度、十分にご確認ください。", ""},
	{"en", EN, "by Friday", "within 14 days", ""},
	{"en", EN, "$540.00 by Friday", "within 14 days", ""},
	{"en", EN, "Thanks.", "Call 9 to 5, or at 9.30 am, or 9.30 to 5.30 pm.", ""},
	{"en", EN, "Please pay $540.00 by Friday", "We work from 9 to 5", ""},
	{"en", EN, "Thanks.", "See 3 tips in room 204, in 4K, for 1.5 hours.", ""},
	{"en", EN, "Thanks.", "Pay within 14 days, or pay in 10 business days.", ""},
	{"en", EN, "Thanks.", "Pay within 10-14 days. We refund within 1 week.", ""},
	{"en", EN, "Thanks.", "Pay in 3 equal installments. The price covers 5 kg.", ""},
	{"en", EN, "Thanks.", "Pay by 5 pm. A 7-day refund is due on the 15th.", ""},
	{"en", EN, "Thanks.", "Thanks for your payment. Room 4 is ready.", ""},
	{"en", EN, "Thanks.", "Pay 540 now.", ""},
	{"en", "We ask $25.00.", "We ask", "The fee of 25 is", ""},
	{"en", "A fee of 25 applies.", "applies", "applies now", ""},
	{"en", "Call (415) 555-0134.", "(415) 555-0134", "415.555.0134", ""},
	{"de", DE, "verkauft.", "verkauft. Zahlen Sie in 3 Raten, der Preis für 2 Plätze gilt.",
	 ""},
	{"ja", JA, "です。", "です。お支払いは3回、送料は2つで、返金は5営業日です。", ""},
	{"en", EN, "$540.00", "$540", ""},
	{"en", EN, "$540.00", "540.00", ""},
	{"en", EN, "$540.00", "USD 540.00, in 2 parts,", ""},
	{"en", EN, "356,000", "356000", ""},
	{"en-IN", "Pay ₹154,725.", "154,725", "1,54,725", ""},
	{"en", "It is $1.5 million, or $0.125 each.", "It is", "We ask", ""},
	{"de", DE, "€ bis", "€,14 Tage bis", ""},
	{"de", DE, "bis Freitag", "innerhalb von 14 Tagen, von 9 bis 5, ab 9.30 Uhr", ""},
	{"de", DE, "bis Freitag", "von 9.30 bis 17.00 Uhr oder 8.15–12.45 Uhr", ""},
	{"de", DE, "540,00 €", "540,- €", ""},
	{"ja", JA, "です。", "です。14日以内に、9時から17時、または午前9時30分にどうぞ。", ""},
	{"ja", JA, "54,000円です。", "¥54,000、3営業日以内です。", ""},
	{"ja", JA, "54,000円", "5万4000円", ""},
};

static void each_edit_asks_for_its_doubtful_figures(void **state)
{
	int n_wrong = 0;

	for (size_t p = 0; p < COUNT(profiles); p++) {
		for (size_t i = 0; i < COUNT(edits); i++) {
			const struct str edit =
				replaced(edits[i].draft, edits[i].old, edits[i].new);

			start(profiles[p], edits[i].language,
			      strchr(edits[i].draft, '\n') ? "| 5 | 12 |\\n| 7 | 30 |"
							   : edits[i].draft);

			const struct str found = asked(edits[i].draft, edit);

			if (str_is(found, edits[i].asked))
				continue;
			print_error("%s: %s: \"%s\"\n", profiles[p], edit.p, found.p);
			n_wrong++;
		}
	}
	assert_int_equal(n_wrong, 0);
}

static void a_code_is_guarded_without_grounding(void **state)
{
	start(profiles[0], "en", TERMS);
	assert_string_equal(asked(TERMS, replaced(TERMS, "2041", "2014")).p, "INV-2014");
}

static void a_phone_number_is_guarded_without_grounding(void **state)
{
	static const char *const phones[] = {"+1 415 555 0134", "(415) 555-0134", "030/1234567",
					     "03-1234-5678", "1-800-555-0199"};

	start(profiles[0], "en", EN);
	for (size_t i = 0; i < COUNT(phones); i++)
		assert_string_equal(asked(EN, replaced(EN, "Thanks", phones[i])).p, phones[i]);
}

static void any_new_number_is_asked_for_as_a_fee_but_not_as_a_period(void **state)
{
	unsigned seed = 1;

	start(profiles[0], "en", "Thanks.");
	for (int i = 0; i < 100; i++) {
		const struct str number = arena_printf(arena, "%d", 1 + rand_r(&seed) % 999);

		assert_string_equal(
			asked("Thanks.", arena_printf(arena, "A fee of %s applies.", number.p)).p,
			number.p);
		assert_int_equal(
			asked("Thanks.", arena_printf(arena, "Pay within %s days.", number.p)).n,
			0);
	}
}

static void a_figure_beyond_the_excerpts_is_copied_from_its_source(void **state)
{
	start(profiles[1], "en", "Read. The loss is -$8,952.");
	assert_true(excerpts_apply(arena, &job.spec,
				   (struct excerpts){.span = &(struct span){0, 5}, .n = 1}));

	const struct answer draft = answer_of(STR_OF("Read."));
	const struct answer edit = answer_of(STR_OF("We made -$8,952."));
	const struct draft_figures all =
		failed_checks_of_edit(arena, &profile, &job, &draft, &edit).figures;

	assert_int_equal(all.n, 1);
	assert_string_equal(figure_origin(&all, 0, NULL), "copied");
	assert_true(str_is(all.figure->source, "sources.s"));

	/* It still is in a later revision, unless only a model has written it. */
	for (int edit_no = 0; edit_no < 2; edit_no++) {
		job.kept = &(struct kept){
			.plan = PLAN_check, .edit_no = edit_no, .parts = {&edit.text, 1}};
		assert_int_equal(
			failed_checks_of(arena, &profile, &job, &edit).figures.figure->source.n > 0,
			edit_no);
	}
	job.kept = NULL;
}

static void what_the_model_made_up_may_stay_or_change(void **state)
{
	static const char draft[] = "Pay $540.00, or 1,250.50. We reply in 48 hours.";

	start(profiles[0], "en", EN);
	assert_int_equal(asked(draft, replaced(draft, "48", "24")).n, 0);
}

static void a_number_that_failed_in_the_draft_is_asked_for(void **state)
{
	static const char draft[] = "We sold 365000 units. Here are 3 tips.";

	start("{'checks': [{'name': 'g', 'type': 'grounding', 'derived': 'never'}]}", "en", EN);
	assert_string_equal(asked(draft, replaced(draft, "Here", "These")).p, "365000");
}

static void without_a_draft_a_large_number_is_asked_for(void **state)
{
	start(profiles[0], "en", EN);
	assert_string_equal(asked(NULL, STR_OF("Pay 450 within 14 days, not 540.")).p, "450");
}

/* Whichever key slips into an amount, or is left out of it, the value stays or is asked for. */
static void no_slip_of_one_key_passes(void **state)
{
	static const struct {
		const char *language, *draft, *amount;
	} jobs[] = {{"en", "Pay $1,547.25 now.", "1,547.25"},
		    {"de", "Zahlen Sie 1.547,25 € heute.", "1.547,25"},
		    {"ja", "ご請求額は154,725円です。", "154,725"}};

	for (size_t j = 0; j < COUNT(jobs); j++) {
		const char *amount = jobs[j].amount;

		start(profiles[1], jobs[j].language, jobs[j].draft);
		for (int at = 1; amount[at]; at++) {
			for (const char *key = "019.,-"; *key; key++) {
				const bool is_left_out = *key == '-';
				const struct str typed =
					arena_printf(arena, "%.*s%.*s%s", at, amount, !is_left_out,
						     key, amount + at + is_left_out);
				const bool only_ungroups =
					is_left_out && strspn(amount + at + 1, "0123456789") == 3 &&
					strchr(".,", amount[at]);

				if (!only_ungroups &&
				    !asked(jobs[j].draft, replaced(jobs[j].draft, amount, typed.p))
					     .n)
					fail_msg("%s passes in %s", typed.p, jobs[j].language);
			}
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_edit_asks_for_its_doubtful_figures),
		cmocka_unit_test(a_code_is_guarded_without_grounding),
		cmocka_unit_test(a_phone_number_is_guarded_without_grounding),
		cmocka_unit_test(any_new_number_is_asked_for_as_a_fee_but_not_as_a_period),
		cmocka_unit_test(a_figure_beyond_the_excerpts_is_copied_from_its_source),
		cmocka_unit_test(what_the_model_made_up_may_stay_or_change),
		cmocka_unit_test(a_number_that_failed_in_the_draft_is_asked_for),
		cmocka_unit_test(without_a_draft_a_large_number_is_asked_for),
		cmocka_unit_test(no_slip_of_one_key_passes),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
