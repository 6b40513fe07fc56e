/*
 * tests/unit/core/loop/test_stuck.c - a critic flags a span, the refiner edits it, and the critic
 * runs again. The second critique may repeat the first, or be about something else.
 */
#include "core/loop/refinement.h"
#include "core/loop/stuck.h"

#include "history_fixture.h"

struct row {
	struct remark first, second;
	bool is_stuck;
};

static void refine(struct remark remark, const char *edit)
{
	struct refinement_result made;

	add_critique((struct remark[REMARKS_MAX]){remark});
	plan_refinement();
	assert_int_equal(answer_refinement(edit, &made).kinds, 0);
	history_add_draft(&history, history.refinement->result);
}

static bool judge(struct remark remark)
{
	return stuck_critique(&history, add_critique((struct remark[REMARKS_MAX]){remark}));
}

static void check(const char *draft, const char *edit, const struct row *rows, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		start_job("{}", "{}");
		add_draft(draft);
		refine(rows[i].first, edit);
		if (judge(rows[i].second) != rows[i].is_stuck)
			fail_msg("\"%s\": row %zu ends otherwise", draft, i + 1);
	}
}

static void the_same_category_at_an_edit_is_a_repetition(void **state)
{
	static const struct row rows[] = {
		{{"is red"}, {"blue", "No."}, true},
		{{"is red"}, {"The car is", "No."}, true},
		{{"is red"}, {"blue", "No.", "tone"}, false},
		{{"is red"}, {"blue", "No.", .severity = 2}, false},
		{{"is red"}, {"The car", "No."}, false},
		{{"is red"}, {"", "No."}, false},
		{{"is red"}, {"Thanks. The car is blue.", "No."}, false},
	};

	check("Thanks. The car is red.", "is blue", rows, COUNT(rows));
}

static void a_deletion_cannot_be_flagged_again(void **state)
{
	static const struct row rows[] = {{{", dear friend"}, {"Thanks. It", "No."}, false}};

	check("Thanks, dear friend. It comes.", "", rows, COUNT(rows));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_same_category_at_an_edit_is_a_repetition),
		cmocka_unit_test(a_deletion_cannot_be_flagged_again),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
