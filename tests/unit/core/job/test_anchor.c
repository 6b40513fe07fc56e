/*
 * tests/unit/core/job/test_anchor.c - finding the snippet of an issue in its draft.
 * tests/fuzz/edit.c checks the same code with arbitrary texts.
 */
#include "core/job/anchor.h"
#include "core/loop/critique.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static struct arena *arena;

static const struct anchored {
	const char *draft, *snippet;
	int64_t at; /* -1: not found, or about the whole text */
	const char *there;
} found[] = {
	{"It comes on Monday.", "on Monday", 9, "on Monday"},
	{"15 EUR or 5 EUR", "5 EUR", 10, "5 EUR"},
	{"ご注文の品は12月1日に届きます。", "12月1日", 18, "12月1日"},
	/* A later exact match wins over an earlier approximate one. */
	{"say “no” or \"no\"", "\"no\"", 16, "\"no\""},
	/* Whitespace and line endings may vary. */
	{"arrives on\r\n Monday, you pay", "arrives on Monday", 0, "arrives on\r\n Monday"},
	{"届き ます。代金", "届きます", 0, "届き ます"},
	/* Quotation marks may differ, and the critic may wrap the snippet in quotes. */
	{"it’s “as agreed”.", "it's \"as agreed\"", 0, "it’s “as agreed”"},
	{"Order 4711‑0815 — sent", "4711-0815 - sent", 6, "4711‑0815 — sent"},
	{"It comes on Monday.", "“on Monday”", 9, "on Monday"},
	{"「明日」に届く", "『明日』に", 0, "「明日」に"},
	/* Either side may be decomposed. The span ends after the whole character. */
	{"a cafe\xCC\x81 at noon", "café", 2, "cafe\xCC\x81"},
	{"a café at noon", "cafe\xCC\x81 at", 2, "café at"},
	/* Either side may have marks. A span has both marks of a pair, or neither. */
	{"The **North depot** is closed", "The North depot is", 0, "The **North depot** is"},
	{"The **North depot** is closed", "depot is", 4, "**North depot** is"},
	{"The __North depot__ is closed", "The North", 0, "The __North depot__"},
	{"The **North depot** is closed", "_North depot_", 4, "**North depot**"},
	{"The North depot is closed", "**North** `depot`", 4, "North depot"},
	{"a ***b** c* ~~d e~~ f", "c d", 2, "***b** c* ~~d e~~"},
	{"Set `*max_age` to *5* now", "Set *max_age to", 0, "Set `*max_age` to"},
	{"*Note\n\nA **low** fee* applies", "low fee applies", 9, "**low** fee* applies"},
	{"**北の*新*倉庫**は休み", "倉庫は", 0, "**北の*新*倉庫**は"},
	{"**서울**은 크다", "서울은", 0, "**서울**은"},
	/* The critic may end its snippet with a period. A match that has it wins. */
	{"unhappy with the plan [S1].", "the plan.", 13, "the plan"},
	{"unhappy with the plan [S1].", "“the **plan.**”", 13, "the plan"},
	{"明日届きますが、", "届きます。", 6, "届きます"},
	{"a plan, a *plan*.", "a plan.", 8, "a *plan*."},
	{"is 50, is 5,000, is 5 now", "is 5.", 17, "is 5"},
};

static void a_snippet_is_found_as_it_is_or_nearly(void **state)
{
	for (size_t i = 0; i < sizeof(found) / sizeof(*found); i++) {
		const struct anchored *t = &found[i];
		struct issue issue = {.snippet = str_c(t->snippet)};
		anchor_issues(arena, str_c(t->draft), &issue, 1);
		if (issue.at != t->at ||
		    !str_is(str_sub(str_c(t->draft), (size_t)issue.at, (size_t)issue.n), t->there))
			fail_msg("\"%s\" in \"%s\": at %lld, %lld bytes", t->snippet, t->draft,
				 (long long)issue.at, (long long)issue.n);
		assert_false(issue_is_unanchored(&issue));
	}
}

static void a_snippet_that_occurs_twice_has_no_span(void **state)
{
	static const struct {
		const char *draft, *snippet;
		struct span match[2];
	} twice[] = {
		{"one two one, none", "one", {{0, 3}, {8, 3}}},
		{"15 EUR, 25 EUR", "5 EUR", {{1, 5}, {9, 5}}},
		{"no no no", "no no", {{0, 5}, {3, 5}}},
		{"a  b, a\nb", "a b", {{0, 4}, {6, 3}}},
		{"a *b*, _a_ b", "a b.", {{0, 5}, {7, 5}}},
		/* A replay needs the matches that were found before marks were ignored. */
		{"a  b, a\nb, a *b*", "a b", {{0, 4}, {6, 3}}},
	};

	for (size_t i = 0; i < sizeof(twice) / sizeof(*twice); i++) {
		struct issue issue[] = {{.snippet = str_c(twice[i].snippet)},
					{.snippet = str_c(twice[i].snippet)}};

		anchor_issues(arena, str_c(twice[i].draft), issue, 2);
		assert_true(issue[1].is_ambiguous && !issue_is_unanchored(&issue[1]));
		assert_int_equal(issue[1].at, -1);
		assert_int_equal(issue[1].n_match, 2);
		assert_memory_equal(issue[1].match, twice[i].match, sizeof(twice[i].match));
	}
}

static struct issue anchored_in_copies(const char *first, const char *words, int n,
				       const char *snippet)
{
	struct issue issue = {.snippet = str_c(snippet)};
	struct str draft = str_c(first);

	while (n-- > 0)
		draft = arena_printf(arena, "%s %s", draft.p, words);
	anchor_issues(arena, arena_printf(arena, "%s %s", draft.p, first), &issue, 1);
	return issue;
}

static void a_snippet_that_occurs_too_often_is_unanchored(void **state)
{
	const struct issue too_many[] = {
		anchored_in_copies("", "n/a", ANCHOR_MATCHES_MAX + 1, "n/a"),
		anchored_in_copies("", "n/a", ANCHOR_MATCHES_MAX + 1, "n / a"),
		anchored_in_copies("5", "15", 1000, "5"), /* the second "5" is never reached */
	};

	assert_int_equal(anchored_in_copies("", "n/a", ANCHOR_MATCHES_MAX, "n/a").n_match,
			 ANCHOR_MATCHES_MAX);
	for (size_t i = 0; i < sizeof(too_many) / sizeof(*too_many); i++)
		assert_true(too_many[i].is_ambiguous && issue_is_unanchored(&too_many[i]));
}

static void a_snippet_that_is_not_found_is_unanchored(void **state)
{
	static const char *const nowhere[][2] = {
		{"It comes on Monday.", "on Tuesday"},
		{"It comes on Monday.", "monday"}, /* case matters */
		{"5.25 USD", "525 USD"},
		{"It is **5.5** now", "is 5."},
		{"It is 5 000 now", "is 5."},
		{"It is 1.5 kg", "**5 kg**"},
		{"代金は５０円", "代金は５。"},
		{"the planet", "the plan."},
		{"a user_id_no", "useridno"},
		{"a user_id", "a user."},
		{"2 * 3 * 4, 2*3*4, 2**3**4", "234"},
		{"in ~5 days", "in 5 days"},
		{"any", "**.**"},
		{"", "x"},
		{"届きます", "届いた"},
	};

	for (size_t i = 0; i < sizeof(nowhere) / sizeof(*nowhere); i++) {
		struct issue issue = {.snippet = str_c(nowhere[i][1])};
		anchor_issues(arena, str_c(nowhere[i][0]), &issue, 1);
		assert_int_equal(issue.at, -1);
		assert_true(issue_is_unanchored(&issue));
	}
}

static void an_empty_snippet_is_about_the_whole(void **state)
{
	static const char *const empty[] = {"", " ", "\n\t"};

	for (size_t i = 0; i < sizeof(empty) / sizeof(*empty); i++) {
		struct issue issue = {.snippet = str_c(empty[i])};
		anchor_issues(arena, STR_OF("any"), &issue, 1);
		assert_int_equal(issue.at, -1);
		assert_false(issue_is_unanchored(&issue));
	}
}

static void unanchored_ones_are_counted_by_their_severity(void **state)
{
	struct issue issue[] = {{.snippet = STR("x"), .severity = 5},
				{.snippet = STR("z"), .severity = 2},
				{.snippet = STR("any"), .severity = 5}};
	struct critique critique = {.valid = true, .issue = issue, .n_issue = 3};

	anchor_issues(arena, STR_OF("any"), issue, 3);
	assert_int_equal(critique_unanchored(&critique, 3), 1);
	assert_int_equal(critique_unanchored(&critique, 2), 2);
}

static void the_fix_of_a_word_is_about_its_sentence(void **state)
{
	const struct str text = STR("One. We guarantee it! Two.\n明日届きます。必ず届く。");
	const struct span english = anchor_sentence(text, (struct span){8, 9});
	const struct span japanese =
		anchor_sentence(text, (struct span){str_find(text, STR_OF("必ず"), 0), 6});

	assert_true(
		str_is(str_sub(text, (size_t)english.at, (size_t)english.n), "We guarantee it!"));
	assert_true(str_is(str_sub(text, (size_t)japanese.at, (size_t)japanese.n), "必ず届く。"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_snippet_is_found_as_it_is_or_nearly),
		cmocka_unit_test(a_snippet_that_occurs_twice_has_no_span),
		cmocka_unit_test(a_snippet_that_occurs_too_often_is_unanchored),
		cmocka_unit_test(a_snippet_that_is_not_found_is_unanchored),
		cmocka_unit_test(an_empty_snippet_is_about_the_whole),
		cmocka_unit_test(unanchored_ones_are_counted_by_their_severity),
		cmocka_unit_test(the_fix_of_a_word_is_about_its_sentence),
	};

	arena = arena_new();
	const int n_failed = cmocka_run_group_tests(tests, NULL, NULL);

	arena_free(arena);
	return n_failed;
}
