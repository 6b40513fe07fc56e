/*
 * tests/unit/core/check/test_similarity.c - the trigram similarity of two texts, and their word
 * diff.
 */
#include "core/check/text/similarity.h"

#include "base/core/buf.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static int64_t alike(const char *x, const char *y)
{
	return similarity_permille(str_c(x), str_c(y));
}

static void cosine_of_counts(void **state)
{
	assert_int_equal(alike("abc", "abc"), 1000);
	assert_int_equal(alike("abc", "xyz"), 0);
	/* {abc bcd} and {abc bce}: 1 / (sqrt 2 * sqrt 2) */
	assert_int_equal(alike("abcd", "abce"), 500);
	/* {aaa:2} and {aaa:1 aab:1}: 2 / (2 * sqrt 2) = 0.7071 */
	assert_int_equal(alike("aaaa", "aaab"), 707);
	/* {aaa:2} and {aaa:3}: same direction */
	assert_int_equal(alike("aaaa", "aaaaa"), 1000);
	/* {wor ord rds} and {wor ord rds dsm}: 3 / sqrt 12 = 0.8660 */
	assert_int_equal(alike("words", "wordsm"), 866);
}

static void grams_are_of_code_points(void **state)
{
	/* {お価格 価格が} and {お価格 価格は} */
	assert_int_equal(alike("お価格が", "お価格は"), 500);
	/* 価 and 侠 share two of three bytes, and nothing else. */
	assert_int_equal(alike("価価価", "侠侠侠"), 0);
	assert_int_equal(alike("\xF4\x8F\xBF\xBF"
			       "ab",
			       "\xF4\x8F\xBF\xBF"
			       "ab"),
			 1000);
}

static void too_short_for_a_gram(void **state)
{
	assert_int_equal(alike("ab", "ab"), 0);
	assert_int_equal(alike("", ""), 0);
	assert_int_equal(alike("", "abc"), 0);
}

/* @expected shows kept text as is, deletions as [-text-] and insertions as {+text+}. */
static void assert_diff(const char *before, const char *after, const char *expected)
{
	struct arena *a = arena_new();
	struct buf shown = BUF(1000);
	int n;
	const struct diff *run = diff_words(a, str_c(before), str_c(after), &n);

	for (int i = 0; i < n; i++) {
		static const char *const mark[][2] = {{"", ""}, {"[-", "-]"}, {"{+", "+}"}};
		buf_puts(&shown, mark[run[i].kind][0]);
		buf_str(&shown, run[i].text);
		buf_puts(&shown, mark[run[i].kind][1]);
	}
	buf_putc(&shown, '\0');
	assert_string_equal(shown.p, expected);
	buf_release(&shown);
	arena_free(a);
}

static void diff_by_words(void **state)
{
	assert_diff("ships on Friday.", "ships on Monday.", "ships on [-Friday-]{+Monday+}.");
	assert_diff("a b c", "a c", "a [-b -]c");
	assert_diff("a c", "a b c", "a {+b +}c");
	assert_diff("same", "same", "same");
	assert_diff("", "new", "{+new+}");
	assert_diff("old", "", "[-old-]");
	assert_diff("", "", "");
	assert_diff("prix: 30€", "prix: 29€", "prix: [-30-]{+29+}€");
}

static void diff_by_graphemes_where_words_have_no_spaces(void **state)
{
	assert_diff("月曜に発送します。", "火曜に発送します。", "[-月-]{+火+}曜に発送します。");
	/* か + combining voiced mark is one grapheme: it is not split from か. */
	assert_diff("か", "か\u3099", "[-か-]{+か\u3099+}");
	assert_diff("👨‍👩‍👧!", "👨!", "[-👨‍👩‍👧-]{+👨+}!");
	assert_diff("a\r\n\r\nb", "a\nb", "a[-\r\n\r\n-]{+\n+}b");
}

/* Classic dynamic programming: the oracle for how many one-letter tokens a diff must keep. */
static int lcs(const char *x, const char *y)
{
	static int length[101][101];
	int n_x = (int)strlen(x), n_y = (int)strlen(y);

	for (int i = 1; i <= n_x; i++) {
		for (int j = 1; j <= n_y; j++) {
			int up = length[i - 1][j], left = length[i][j - 1];
			length[i][j] = x[i - 1] == y[j - 1] ? length[i - 1][j - 1] + 1
				       : up > left	    ? up
							    : left;
		}
	}
	return length[n_x][n_y];
}

static unsigned next_random(unsigned *seed)
{
	*seed = *seed * 1103515245u + 12345u;
	return *seed >> 16 & 0x7FFF;
}

/*
 * Asserts that the diff reproduces both texts, and that adjacent runs differ in kind. Returns the
 * number of bytes kept.
 */
static size_t assert_whole(struct str before, struct str after)
{
	struct arena *a = arena_new();
	struct buf old = BUF(4 << 20), new = BUF(4 << 20);
	size_t n_kept = 0;
	int n;
	const struct diff *run = diff_words(a, before, after, &n);

	for (int i = 0; i < n; i++) {
		assert_true(run[i].text.n > 0);
		assert_true(i == 0 || run[i].kind != run[i - 1].kind);
		if (run[i].kind != DIFF_INSERTED)
			buf_str(&old, run[i].text);
		if (run[i].kind != DIFF_DELETED)
			buf_str(&new, run[i].text);
		n_kept += run[i].kind == DIFF_KEPT ? run[i].text.n : 0;
	}
	assert_true(str_eq(buf_view(&old), before));
	assert_true(str_eq(buf_view(&new), after));
	buf_release(&old);
	buf_release(&new);
	arena_free(a);
	return n_kept;
}

static void random_texts_come_back_whole(void **state)
{
	static const char *const piece[] = {"word", " ",       "\n", "\r\n", "価",     "格",
					    "。",   "e\u0301", "12", ",",    "\u200D", "👨"};
	unsigned seed = 1;

	for (int round = 0; round < 400; round++) {
		struct buf text[2] = {BUF(4000), BUF(4000)};
		for (int k = 0; k < 2; k++) {
			buf_puts(&text[k], ""); /* never absent */
			for (unsigned n = next_random(&seed) % 200; n > 0; n--)
				buf_puts(&text[k], piece[next_random(&seed) % 12]);
		}
		assert_whole(buf_view(&text[0]), buf_view(&text[1]));
		buf_release(&text[0]);
		buf_release(&text[1]);
	}
}

static void random_texts_keep_the_most(void **state)
{
	unsigned seed = 7;

	for (int round = 0; round < 400; round++) {
		char text[2][101] = {"", ""};
		for (int k = 0; k < 2; k++) {
			int n = (int)(next_random(&seed) % 101);
			for (int i = 0; i < n; i++)
				text[k][i] = "+-*/=<"[next_random(&seed) % 6];
		}
		assert_int_equal(assert_whole(str_c(text[0]), str_c(text[1])),
				 lcs(text[0], text[1]));
	}
}

/* Appends @n lines "LETTER i\n". */
static struct str lines(struct buf *out, const char *letter, int n)
{
	for (int i = 0; i < n; i++)
		buf_printf(out, "%s %d\n", letter, i);
	return buf_view(out);
}

static void large_texts_are_compared_by_lines(void **state)
{
	struct buf before = BUF(1 << 20), after = BUF(1 << 20);

	/* Each text has 3,000 lines of 4 tokens. They share one line in the middle. */
	lines(&before, "a", 1500);
	lines(&after, "b", 1500);
	buf_puts(&before, "the same\n");
	buf_puts(&after, "the same\n");
	lines(&before, "c", 1500);
	lines(&after, "d", 1500);
	assert_int_equal(assert_whole(buf_view(&before), buf_view(&after)),
			 strlen("the same\n") + strlen(" 1499\n")); /* the end */
	buf_release(&before);
	buf_release(&after);
}

static void hopelessly_large_texts_are_replaced(void **state)
{
	struct buf before = BUF(1 << 20), after = BUF(1 << 20);

	buf_puts(&before, "head\n");
	buf_puts(&after, "head\n");
	lines(&before, "a", 4001);
	lines(&after, "b", 4001);
	buf_puts(&before, "same\nend a");
	buf_puts(&after, "same\nend b");
	assert_int_equal(assert_whole(buf_view(&before), buf_view(&after)), strlen("head\n"));
	buf_release(&before);
	buf_release(&after);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cosine_of_counts),
		cmocka_unit_test(grams_are_of_code_points),
		cmocka_unit_test(too_short_for_a_gram),
		cmocka_unit_test(diff_by_words),
		cmocka_unit_test(diff_by_graphemes_where_words_have_no_spaces),
		cmocka_unit_test(random_texts_come_back_whole),
		cmocka_unit_test(random_texts_keep_the_most),
		cmocka_unit_test(large_texts_are_compared_by_lines),
		cmocka_unit_test(hopelessly_large_texts_are_replaced),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
