/*
 * tests/unit/core/loop/test_derived.c - the bounds and the cost of derived figures. The traces
 * named figure-* cover the loop's decisions about them.
 */
#include "core/loop/charge.h"
#include "core/loop/refinement.h"

#include "../../../lib/agreed.h"
#include "history_fixture.h"

#define GROUNDED "{'checks': [{'name': 'g', 'type': 'grounding', 'hard': false}]}"
#define TASK "{'task': 'Write.'}"

/* Returns @n lines whose figures start at 1001 and grow by @step. */
static const char *lines(int n, int step)
{
	struct buf text = BUF(CASE_BYTES_MAX);

	for (int i = 0; i < n; i++)
		buf_printf(&text, "Team %c has %d points.\n", 'a' + i % 26, 1001 + i * step);
	return arena_take(arena, &text).p;
}

static struct call critic_call(void)
{
	return call_of(ROLE_CRITIC, WANT_CRITIQUE, SCHEMA_MODE_JSON_SCHEMA);
}

/* Adds a passing critique of the last draft that gives every figure the same answer. */
static const struct critique *account_for_all(bool supported)
{
	const struct call call = critic_call();
	const struct draft *draft = &history.draft[call.draft_no];
	struct account *account = arena_array(arena, struct account, draft->figures.n_derived);
	struct critique *critique = history_add_critique(&history, &(struct critique){0});

	for (int i = 0; i < draft->figures.n_derived; i++)
		account[i] = (struct account){STR_OF("sum"), supported};

	const struct str verdict = arena_printf(
		arena, "{\"figures\":%s,\"issues\":[],\"score\":99,\"verdict\":\"pass\"}",
		accounts_json(arena, account, draft->figures.n_derived).p);

	critique_read(arena, &profile, &job, &call.nonce,
		      agreed_verdict(arena, &profile, &call, verdict), draft, critique);
	critique->draft_no = draft->no;
	assert_true(critique->valid);
	return critique;
}

static void an_account_counts_only_for_its_own_draft(void **state)
{
	start_job(GROUNDED, TASK);
	add_draft(lines(1, 0));
	assert_false(history_is_accounted(&history, &history.draft[0]));
	account_for_all(true);
	add_draft(lines(1, 0));
	assert_true(history_is_accounted(&history, &history.draft[0]));
	assert_false(history_is_accounted(&history, &history.draft[1]));
}

static void figures_beyond_the_limit_are_never_accounted_for(void **state)
{
	start_job(GROUNDED, TASK);
	add_draft(lines(DERIVED_FIGURES_MAX, 1));
	account_for_all(true);
	assert_true(history_is_accounted(&history, &history.draft[0]));
	add_draft(lines(DERIVED_FIGURES_MAX + 1, 1));
	assert_int_equal(account_for_all(true)->n_account, DERIVED_FIGURES_MAX);
	assert_false(history_is_accounted(&history, &history.draft[1]));
}

static void many_occurrences_make_a_bounded_prompt_and_critique(void **state)
{
	start_job(GROUNDED, TASK);
	add_draft(lines(500, 0));

	const struct str prompt = messages_of(critic_call()).user;
	int n_quoted = 0;

	for (int64_t at = 0; (at = str_find(prompt, STR_OF("Team "), (size_t)at)) >= 0; at++)
		n_quoted++;
	assert_int_equal(n_quoted, 500 + 3); /* the draft, and three examples */
	assert_int_equal(account_for_all(false)->n_issue, FLAGS_MAX);
}

static void the_critic_sees_the_variable_of_each_copied_figure(void **state)
{
	static const char *const languages[] = {"en", "ja"};

	for (size_t i = 0; i < COUNT(languages); i++) {
		start_job(
			GROUNDED,
			arena_printf(
				arena,
				"{'task': 'Allow 14 days.', 'language': '%s', 'variables': {'old': '$80', 'new': '$60', "
				"'total': '$60', 'due': '2027-05-03', 'no': 'INV-2041'}}",
				languages[i])
				.p);
		add_draft("INV-2041 falls from $60.00 to $80.00 on May 3. Pay $60.00 in 14 days.");
		assert_true(str_has(messages_of(critic_call()).user,
				    FENCED("$60.00 = new, total\n$80.00 = old\nMay 3 = due")));
	}
}

static void the_critic_sees_each_variable_that_has_a_figure(void **state)
{
#define TIME "'type': 'datetime', 'zone': 'UTC'"
#define DATE "'type': 'date'"
#define USD "'type': 'money', 'currency': 'USD'"
	static const struct {
		const char *a, *b, *values, *draft, *lines;
	} cases[] = {
		{TIME, TIME, "'a': '2027-01-07T20:30:00Z', 'b': '2027-01-07T23:30:00Z'",
		 "It leaves on January 7, 2027 at 11:30 PM.",
		 "January 7, 2027 = a, b\n11:30 PM = b"},
		{TIME, TIME, "'a': '2027-01-07T20:30:00Z', 'b': '2027-01-08T20:30:00Z'",
		 "It leaves on January 8 at 8:30 PM.", "January 8 = b\n8:30 PM = a, b"},
		{DATE, TIME, "'a': '2027-01-07', 'b': '2027-01-07T23:30:00Z'", "On January 7.",
		 "January 7 = a, b"},
		{TIME, DATE, "'a': '2027-01-04T20:30:00Z', 'b': '2028-01-04'",
		 "On January 4, 2027.", "January 4, 2027 = a, today"},
		{DATE, TIME,
		 "'a': '2026-01-04', 'b': '2027-01-04T20:30:00Z', 'c': 'from January 4'",
		 "On January 4.", "January 4 = a, b, c, …"},
		{USD, "'type': 'money', 'currency': 'EUR'", "'a': 60, 'b': 60, 'c': 'up to $60'",
		 "Pay $60.00.", "$60.00 = a, c"},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		start_job(arena_printf(
				  arena,
				  "{'checks': [{'name': 'g', 'type': 'grounding'}], 'variables': ["
				  "{'name': 'a', %s}, {'name': 'b', %s},"
				  " {'name': 'c', 'type': 'string', 'optional': true}]}",
				  cases[i].a, cases[i].b)
				  .p,
			  arena_printf(arena, "{'submission_day': '2027-01-04', 'variables': {%s}}",
				       cases[i].values)
				  .p);
		add_draft(cases[i].draft);

		const struct str prompt = messages_of(critic_call()).user;

		if (!str_has(prompt, arena_printf(arena, FENCED("%s"), cases[i].lines).p))
			fail_msg("%s is not in %s", cases[i].lines, prompt.p);
	}
}

static void the_list_of_copied_figures_is_bounded(void **state)
{
	struct str values = STR("1001");

	for (int i = 1002; i <= 1100; i++)
		values = arena_printf(arena, "%s; %d", values.p, i);
	start_job(
		GROUNDED,
		arena_printf(arena, "{'task': 'Write.', 'variables': {'all': '%s'}}", values.p).p);
	add_draft(lines(100, 1));
	assert_true(str_has(messages_of(critic_call()).user, "\n1040 = all\n(and more)\n"));
}

static void a_copied_figure_does_not_hide_a_derived_one(void **state)
{
	const struct figure copied = {{4, 2}, STR("30"), STR("profile")},
			    derived = {{4, 2}, STR("30")};
	const struct check_result result[] = {{.figures = {&copied, 1}},
					      {.figures = {&derived, 1}}};
	const struct draft_figures all = figures_gather(arena, result, COUNT(result));

	assert_int_equal(all.n, 1);
	assert_int_equal(all.figure[0].no, 1);
}

static void derived_figures_raise_the_critics_output_limit(void **state)
{
	start_job(GROUNDED, TASK);
	add_draft(lines(3, 1));

	struct call call = critic_call();

	charge_ahead(&history, 0, &call, NULL);
	assert_int_equal(call.max_output_tokens, 500 + 3 * 80);
}

static void a_comparison_reserves_for_the_candidate_with_more_figures(void **state)
{
	start_job(GROUNDED, TASK);
	add_draft(lines(10, 1));

	struct call critique = critic_call();

	add_draft(lines(12, 0)); /* longer, but cheaper to critique */

	struct call comparison = call_of(ROLE_CRITIC, WANT_COMPARISON, SCHEMA_MODE_JSON_SCHEMA);

	charge_ahead(&history, 0, &critique, NULL);
	charge_ahead(&history, 0, &comparison, NULL);
	assert_int_equal(comparison.ahead_tokens, critique.reserve_tokens);
	assert_int_equal(comparison.ahead_micro_usd, critique.reserve_micro_usd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_account_counts_only_for_its_own_draft),
		cmocka_unit_test(figures_beyond_the_limit_are_never_accounted_for),
		cmocka_unit_test(many_occurrences_make_a_bounded_prompt_and_critique),
		cmocka_unit_test(the_critic_sees_the_variable_of_each_copied_figure),
		cmocka_unit_test(the_critic_sees_each_variable_that_has_a_figure),
		cmocka_unit_test(the_list_of_copied_figures_is_bounded),
		cmocka_unit_test(a_copied_figure_does_not_hide_a_derived_one),
		cmocka_unit_test(derived_figures_raise_the_critics_output_limit),
		cmocka_unit_test(a_comparison_reserves_for_the_candidate_with_more_figures),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
