/*
 * tests/unit/core/loop/test_compare.c - what counts as a comparison, and which candidate it
 * selects.
 */
#include "core/loop/compare.h"

#include "../../../lib/loop_case.h"

#include <setjmp.h>

#include <cmocka.h>

#define NONCE "c0ffee123abc"
#define WITH_NONCE "{\"nonce\":\"" NONCE "\","

static const struct nonce call_nonce = {NONCE};
static const struct draft drafts[] = {
	{.no = 0, .from = -1, .text = STR("Thank you.")},
	{.no = 1, .from = -1, .text = STR("Many thanks.")},
};

static enum better read(const char *response)
{
	struct arena *a = arena_new();
	struct comparison c = {.first_no = 0};
	const bool valid = compare_read(a, str_c(response), &call_nonce, &c);

	assert_int_equal(valid, c.better != BETTER_invalid);
	assert_int_equal(valid, !c.invalid_reason.p);
	arena_free(a);
	return c.better;
}

static void a_comparison_is_read_strictly(void **state)
{
	static const struct {
		const char *response;
		enum better better;
	} cases[] = {
		{WITH_NONCE "\"reasons\":\"x\",\"better\":\"first\"}", BETTER_first},
		{" " WITH_NONCE "\"better\":\"second\"} ", BETTER_second},
		{"```json\n" WITH_NONCE "\"better\":\"second\"}\n```", BETTER_second},
		{WITH_NONCE "\"better\":\"second\",\"winner\":\"first\"}", BETTER_invalid},
		{WITH_NONCE "\"better\":\"second\"} No, the first.", BETTER_invalid},
		{"<think>first?</think>" WITH_NONCE "\"reasons\":\"\",\"better\":\"tie\"}",
		 BETTER_tie},
		{WITH_NONCE "\"better\":\"First\"}", BETTER_first},
		{WITH_NONCE "\"better\":\"TIE\"}", BETTER_tie},
		{WITH_NONCE "\"better\":\"Invalid\"}", BETTER_invalid},
		{WITH_NONCE "\"better\":\"first \"}", BETTER_invalid},
		{WITH_NONCE "\"better\":1}", BETTER_invalid},
		{WITH_NONCE "\"better\":\"invalid\"}", BETTER_invalid},
		{WITH_NONCE "\"better\":[\"first\"]}", BETTER_invalid},
		{WITH_NONCE "\"reasons\":[],\"better\":\"first\"}", BETTER_invalid},
		{WITH_NONCE "\"better\":\"first\"} " WITH_NONCE "\"better\":\"second\"}",
		 BETTER_invalid},
		{WITH_NONCE "\"better\":\"first\",\"better\":\"second\"}", BETTER_invalid},
		{WITH_NONCE "\"better\":\"first\"", BETTER_invalid},
		{"first", BETTER_invalid},
		{"", BETTER_invalid},
		{"{\"better\":\"first\"}", BETTER_invalid},
		{"{\"nonce\":\"c0ffee000000\",\"better\":\"first\"}", BETTER_invalid},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		if (read(cases[i].response) != cases[i].better)
			fail_msg("%s: not %s", cases[i].response, better_names[cases[i].better]);
}

/* Draft 0 comes first in the first comparison, draft 1 in the second. */
static void the_choice_follows_both_orders(void **state)
{
	static const struct {
		enum better in_order[2];
		int draft_no;
		const char *why;
	} cases[] = {
		{{BETTER_first, BETTER_second}, 0, "both_orders"},
		{{BETTER_second, BETTER_first}, 1, "both_orders"},
		{{BETTER_first, BETTER_first}, 1, "tie_rule"},
		{{BETTER_second, BETTER_second}, 1, "tie_rule"},
		{{BETTER_tie, BETTER_tie}, 1, "tie_rule"},
		{{BETTER_first, BETTER_tie}, 0, "one_order"},
		{{BETTER_second, BETTER_tie}, 1, "one_order"},
		{{BETTER_tie, BETTER_first}, 1, "one_order"},
		{{BETTER_tie, BETTER_second}, 0, "one_order"},
		{{BETTER_first, BETTER_invalid}, 1, "tie_rule"},
		{{BETTER_invalid, BETTER_second}, 1, "tie_rule"},
	};
	struct history h = {.draft = {drafts[0], drafts[1]}, .n_draft = 2, .n_comparison = 2};
	struct choice choice;

	h.draft[0].n_failed = 1; /* the tiebreak picks the other */
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		for (int k = 0; k < 2; k++)
			h.comparison[k] =
				(struct comparison){.first_no = k, .better = cases[i].in_order[k]};
		assert_true(compare_choose(&h, true, &choice));
		if (choice.draft_no != cases[i].draft_no || !str_is(choice.reason, cases[i].why))
			fail_msg("case %zu: draft %d, %s", i, choice.draft_no, choice.reason.p);
		assert_non_null(compare_explain(choice.reason));
	}
}

/* The traces cover candidates that fail a hard check. */
static void an_obvious_choice_needs_no_comparison(void **state)
{
	struct history h = {.draft = {drafts[0], drafts[1]}, .n_draft = 2};
	struct choice choice;

	assert_false(compare_choose(&h, true, &choice));
	assert_true(compare_choose(&h, false, &choice));
	assert_string_equal(choice.reason.p, "tie_rule");
	assert_int_equal(choice.draft_no, 0);
	h.draft[1].text = STR_OF("Thank\n you. ");
	assert_true(compare_choose(&h, true, &choice));
	assert_string_equal(choice.reason.p, "equal");
	h.n_draft = 1;
	assert_true(compare_choose(&h, true, &choice));
	assert_string_equal(choice.reason.p, "only_candidate");
	assert_null(compare_explain(STR_OF("by_lot")));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_comparison_is_read_strictly),
		cmocka_unit_test(the_choice_follows_both_orders),
		cmocka_unit_test(an_obvious_choice_needs_no_comparison),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
