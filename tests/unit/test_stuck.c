/*
 * tests/unit/test_stuck.c - a critic flags a span, the refiner edits it, and the critic runs again.
 * The second critique may contradict the first, repeat it, or be about something else.
 */
#include "loop/refinement.h"
#include "loop/stuck.h"

#include "history_fixture.h"

struct row {
	struct remark first, second;
	enum stop_reason why;
};

static void refine(struct remark remark, const char *edit)
{
	struct refinement_result made;

	add_critique((struct remark[REMARKS_MAX]){remark});
	plan_refinement();
	assert_int_equal(answer_refinement(edit, &made).kinds, 0);
	history_add_draft(&history, history.refinement->result);
}

static enum stop_reason judge(struct remark remark)
{
	return stuck_critique(&history, add_critique((struct remark[REMARKS_MAX]){remark}));
}

static void check(const char *draft, const char *edit, const struct row *rows, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		start_job("{}", "{}");
		add_draft(draft);
		refine(rows[i].first, edit);
		if (judge(rows[i].second) != rows[i].why)
			fail_msg("\"%s\": row %zu ends otherwise", draft, i + 1);
	}
}

static void the_same_category_at_an_edit_is_a_repetition(void **state)
{
	static const struct row rows[] = {
		{{"is red"}, {"blue", "No."}, STOP_repeated_critique},
		{{"is red"}, {"The car is", "No."}, STOP_repeated_critique},
		{{"is red"}, {"blue", "No.", "tone"}, STOP_NONE},
		{{"is red"}, {"blue", "No.", .severity = 2}, STOP_NONE},
		{{"is red"}, {"The car", "No."}, STOP_NONE},
		{{"is red"}, {"", "No."}, STOP_NONE},
		{{"is red"}, {"Thanks. The car is blue.", "No."}, STOP_NONE},
	};

	check("Thanks. The car is red.", "is blue", rows, COUNT(rows));
}

static void wanting_the_old_words_back_is_a_contradiction(void **state)
{
	static const struct row rows[] = {
		{{"red", "Say blue"}, {"blue", "Say red"}, STOP_contradiction},
		{{"red", "Blue!"}, {"car is blue", "RED it is", "tone"}, STOP_contradiction},
		{{"red", "Replace red by blue"},
		 {"blue", "Replace blue by red"},
		 STOP_contradiction},
		{{"red", "Say blue"}, {"blue", "Say green", "tone"}, STOP_NONE},
		{{"red", "Say blue"}, {"blue", "Reduce it", "tone"}, STOP_NONE},
		{{"red", "Say blue"}, {"Thanks", "Say red"}, STOP_NONE},
		/* The critic quotes the old words, but never asked for them. */
		{{"red", "Green, not red"}, {"blue", "Neither red nor blue", "tone"}, STOP_NONE},
		{{"red", "Blue, not red"}, {"car is blue", "Blue, not red", "tone"}, STOP_NONE},
	};

	check("Thanks. The car is red.", "blue", rows, COUNT(rows));
}

static void deleted_words_can_be_wanted_back(void **state)
{
	static const struct row rows[] = {
		{{", dear friend"}, {"Thanks", "Say \"Thanks, dear friend\""}, STOP_contradiction},
		{{", dear friend"}, {"Thanks", "Say \"Thank you\""}, STOP_NONE},
		{{", dear friend"}, {"It comes", "Thanks, dear friend"}, STOP_NONE},
	};

	check("Thanks, dear friend. It comes.", "", rows, COUNT(rows));
}

static void one_japanese_character_counts_with_its_neighbour(void **state)
{
	static const struct row at_start[] = {
		{{"月曜", "火曜です"}, {"火曜", "月曜にしてください", "tone"}, STOP_contradiction},
		{{"月曜", "火曜です"}, {"火曜", "来月と書いてください", "tone"}, STOP_NONE},
	};
	static const struct row at_end[] = {
		{{"今日", "今週です"}, {"今週", "今日が正しい", "tone"}, STOP_contradiction},
		{{"今日", "今週です"}, {"今週", "日を書いてください", "tone"}, STOP_NONE},
	};

	check("月曜に届く", "火曜", at_start, COUNT(at_start));
	check("届くのは今日", "今週", at_end, COUNT(at_end));
}

static void a_span_is_followed_through_later_edits(void **state)
{
	start_job("{}", "{}");
	add_draft("Thanks. The car is red.");
	refine((struct remark){"red", "Say blue"}, "blue");
	refine((struct remark){"Thanks", "Be warm"}, "Thank you very much for your order");
	assert_int_equal(judge((struct remark){"blue", "Say red"}), STOP_contradiction);
	assert_int_equal(judge((struct remark){"much for", "Say red", "tone"}), STOP_NONE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_same_category_at_an_edit_is_a_repetition),
		cmocka_unit_test(wanting_the_old_words_back_is_a_contradiction),
		cmocka_unit_test(deleted_words_can_be_wanted_back),
		cmocka_unit_test(one_japanese_character_counts_with_its_neighbour),
		cmocka_unit_test(a_span_is_followed_through_later_edits),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
