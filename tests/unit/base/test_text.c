/* tests/unit/base/test_text.c - Unicode text: UTF-8, graphemes, words, folding and whitespace. */
#include "base/text/text.h"
#include "common.h"
#include "cpu_time.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <unicode/ubrk.h>
#include <unicode/uchar.h>
#include <unicode/unorm2.h>
#include <unicode/ustring.h>

/* The boundary cases of table 3-7 of the Unicode standard. */
static void utf8_is_strict(void **state)
{
	static const char *const fine[] = {
		"",
		"a",
		"\x7F",
		"\xC2\x80",
		"\xDF\xBF",
		"\xE0\xA0\x80",
		"\xED\x9F\xBF",
		"\xEE\x80\x80",
		"\xEF\xBF\xBF",
		"\xF0\x90\x80\x80",
		"\xF4\x8F\xBF\xBF",
		"eight ascii bytes, then 敬具",
	};
	static const char *const bad[] = {
		"\x80",
		"\xBF",
		"\xC0\x80",
		"\xC1\xBF",
		"\xC2",
		"\xC2\x7F",
		"\xC2\xC0",
		"\xE0\x9F\xBF",
		"\xED\xA0\x80",
		"\xED\xBF\xBF",
		"\xE6\x95",
		"\xE6\x95 ",
		"\xF0\x8F\xBF\xBF",
		"\xF4\x90\x80\x80",
		"\xF5\x80\x80\x80",
		"\xF0\x9F\x98",
		"\xF8\x88\x80\x80\x80",
		"\xFE",
		"\xFF",
		"12345678\xFF",
		"1234567\xC2",
	};

	for (size_t i = 0; i < sizeof(fine) / sizeof(fine[0]); i++)
		assert_true(text_is_utf8(str_c(fine[i])));
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_false(text_is_utf8(str_c(bad[i])));
	assert_true(text_is_utf8(STR_OF("a\0b")));
	assert_true(text_is_utf8(str_c(NULL)));
	assert_false(text_is_utf8((struct str){"\xE6\x95\xAC", 2}));
}

static void ill_formed_bytes_are_replaced_one_by_one(void **state)
{
	struct str fine = STR("敬具");

	assert_ptr_equal(text_to_utf8(*state, fine).p, fine.p);
	assert_str(text_to_utf8(*state, str_c("a\xFF\xFE"
					      "b")),
		   "a\xEF\xBF\xBD\xEF\xBF\xBD"
		   "b");
	assert_str(text_to_utf8(*state, str_c("敬\xE6\x95")), "敬\xEF\xBF\xBD\xEF\xBF\xBD");
	assert_str(text_to_utf8(*state, str_c("\xED\xA0\x80")),
		   "\xEF\xBF\xBD\xEF\xBF\xBD\xEF\xBF\xBD");
}

static void only_unreserved_bytes_escape_percent_encoding(void **state)
{
	assert_str(text_percent_encode(*state, STR_OF("aZ9-._~ /:%é\0"), ":"),
		   "aZ9-._~%20%2F:%25%C3%A9%00");
	assert_str(text_percent_encode(*state, STR_OF(""), ""), "");
}

static void code_points_come_one_after_another(void **state)
{
	struct str s = STR("a敬\xF0\x9F\x98\x80\xFF");
	size_t at = 0;

	assert_int_equal(text_next(s, &at), 'a');
	assert_int_equal(text_next(s, &at), 0x656C);
	assert_int_equal(at, 4);
	assert_int_equal(text_next(s, &at), 0x1F600);
	assert_int_equal(text_next(s, &at), 0xFFFD);
	assert_int_equal(text_next(s, &at), -1);
	assert_int_equal(at, s.n);
}

/* Cases of UAX #29, table 1a and rules GB3 to GB13. */
static void graphemes_are_what_people_count(void **state)
{
	static const struct {
		const char *text;
		int64_t n;
	} cases[] = {
		{"", 0},
		{"abc", 3},
		{"敬具。", 3},
		{"a\r\nb", 3},
		{"\n\r", 2},
		{"e\xCC\x81", 1},			     /* e, combining acute */
		{"\xE3\x81\x8B\xE3\x82\x99", 1},	     /* ka, combining voiced mark */
		{"\xEF\xBD\xB6\xEF\xBE\x9E", 1},	     /* the same in half width */
		{"\xE1\x84\x92\xE1\x85\xA1\xE1\x86\xAB", 1}, /* Hangul syllable of three jamo */
		{"\xED\x95\x9C\xEA\xB5\xAD", 2},	     /* two precomposed ones */
		{"\xE0\xB8\x81\xE0\xB8\xB3", 1},	     /* Thai ko kai, sara am */
		{"\xE0\xA4\xA8\xE0\xA4\xBF", 1},	     /* Devanagari na, vowel sign i */
		{"\xF0\x9F\x87\xAF\xF0\x9F\x87\xB5\xF0\x9F\x87\xAB\xF0\x9F\x87\xB7",
		 2},							 /* two flags */
		{"\xF0\x9F\x87\xAF\xF0\x9F\x87\xB5\xF0\x9F\x87\xAB", 2}, /* one and a half */
		{"\xF0\x9F\x91\x8D\xF0\x9F\x8F\xBD", 1},		 /* thumb, skin tone */
		{"\xF0\x9F\x91\xA8\xE2\x80\x8D\xF0\x9F\x91\xA9\xE2\x80\x8D\xF0\x9F\x91\xA7",
		 1},				 /* family */
		{"\xE2\x9D\xA4\xEF\xB8\x8F", 1}, /* heart, variation selector */
		{"a\xE2\x80\x8D"
		 "b",
		 2}, /* ZWJ attaches to the preceding character */
		{"\xCC\x81"
		 "a",
		 2}, /* a mark alone */
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		if (text_graphemes(str_c(cases[i].text)) != cases[i].n)
			fail_msg("case %zu: '%s'", i, cases[i].text);
	}
}

static void words_are_counted_in_every_script(void **state)
{
	static const struct {
		const char *text;
		int64_t n;
	} cases[] = {
		{"", 0},
		{" \n.,!? -- ' ", 0},
		{"one", 1},
		{"One, two;three", 3},
		{"don't e-mail the Smiths' dog-", 5},
		{"don\xE2\x80\x99t", 1},
		{"'quoted' -5", 2},
		{"well--known", 2},
		{"a-'b", 2},
		{"3 items in 2026", 4},
		{"1,000", 1},
		{"na\xC3\xAFve nai\xCC\x88ve", 2},
		{"Привет, мир", 2},
		{"\xED\x95\x9C\xEA\xB5\xAD \xEC\x96\xB4", 2}, /* Korean has spaces */
		{"敬具", 1},
		{"東京の天気です。", 4},
		{"サービス", 1},
		{"ABC株式会社の3名", 5},
		{"東京-大阪", 2},
		{"AI-東京", 2},
		{"我们很抱歉", 3},
		{"สวัสดีครับลูกค้า", 3},
		{"\xF0\x9F\x98\x80 hi", 1},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		if (text_words(str_c(cases[i].text)) != cases[i].n)
			fail_msg("'%s': %d, not %d", cases[i].text,
				 (int)text_words(str_c(cases[i].text)), (int)cases[i].n);
	}
}

static void folding_makes_spellings_of_a_term_equal(void **state)
{
	static const struct {
		const char *text, *folded;
	} cases[] = {
		{"FREE Offer", "free offer"},
		{"Straße STRASSE", "strasse strasse"},
		{"ＦＲＥＥ　１２３", "free 123"},		  /* full width */
		{"\xEF\xBD\xB6\xEF\xBE\x9E\xEF\xBD\xB0", "ガー"}, /* half width ga, long mark */
		{"\xE3\x81\x8B\xE3\x82\x99", "が"},		  /* composed */
		{"e\xCC\x81 \xC3\x89", "é é"},
		{"fr\xE2\x80\x8B"
		 "e\xC2\xAD"
		 "e\xEF\xBB\xBF\xE2\x81\xA0",
		 "free"}, /* ZWSP, soft hyphen, BOM, WJ */
		{"\xE2\x80\x8E"
		 "a\xE2\x80\x8D",
		 "a"}, /* LRM, ZWJ */
		{"①㈱™", "1(株)tm"},
		{"10〜20 10～20 10~20 10∼20 10〰20", "10~20 10~20 10~20 10~20 10~20"},
		{"f\u202Er\u2066e\u200De\uFE0F \uFFF9x\uFFFB",
		 "free x"}, /* bidi, joiner, selector */
		{"ﬁ Σς", "fi σσ"},
		{"O’Brien ‘a’ risk‑free\nof\tit", "o'brien 'a' risk-free of it"},
		{"", ""},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct str once = text_fold(*state, str_c(cases[i].text));
		assert_str(once, cases[i].folded);
		assert_str(text_fold(*state, once), cases[i].folded);
	}
	assert_null(text_fold(*state, str_c(NULL)).p);
}

static void normalizing_changes_only_white_space_and_composition(void **state)
{
	assert_str(text_normalize(*state, str_c(" \n a \t\r\n b  ")), "a b");
	assert_str(
		text_normalize(*state, str_c("\xE3\x80\x80拝啓\xE3\x80\x80\xC2\xA0様\xE2\x80\xA8")),
		"拝啓 様");
	assert_str(text_normalize(*state, str_c("e\xCC\x81")), "\xC3\xA9");
	assert_str(text_normalize(*state, str_c("Ａ ﬁ \xE2\x80\x8B")), "Ａ ﬁ \xE2\x80\x8B");
	assert_str(text_normalize(*state, str_c(" \n")), "");
	assert_null(text_normalize(*state, str_c(NULL)).p);
}

static void compact_text_has_no_white_space(void **state)
{
	assert_str(text_fold_compact(*state, str_c(" Ａ B\n\xE3\x80\x80ｃ ")), "abc");
	assert_str(text_fold_compact(*state, str_c("")), "");
}

static void white_space_inside_japanese_is_closed(void **state)
{
	static const char *const cases[][2] = {
		{"山田 太郎", "山田太郎"},
		{"山田\u3000 \n太郎様", "山田太郎様"},
		{" 東 京 ", " 東京 "},
		{"プラン A 1 2", "プランA 1 2"},
		{"2026 年 5 月 1 日", "2026年5月1日"},
		{"カ ー ド", "カード"},
		{"Taro  Yamada", "Taro  Yamada"},
		{"한국 말", "한국 말"},
		{"。 次", "。次"},
		{"", ""},
		{" ", " "},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_str(text_remove_cjk_spaces(*state, str_c(cases[i][0])), cases[i][1]);
}

static void trimming_knows_all_white_space(void **state)
{
	assert_str(text_trim(str_c(" \n\xE3\x80\x80拝啓 様\xC2\xA0\t")), "拝啓 様");
	assert_str(text_trim(str_c("a")), "a");
	assert_str(text_trim(str_c("\xE3\x80\x80 ")), "");
	assert_null(text_trim(str_c(NULL)).p);
}

static void a_text_is_walked_backwards_too(void **state)
{
	struct str s = STR("aé\xF0\x9F\x98\x80");
	size_t at = s.n;

	assert_int_equal(text_before(s, &at), 0x1F600);
	assert_int_equal(text_before(s, &at), 0xE9);
	assert_int_equal(text_before(s, &at), 'a');
	assert_int_equal(text_before(s, &at), -1);
	assert_int_equal(at, 0);
}

/* The two @marks alternate, except that all acute accents come first, which sorts slowest. */
static void fold_marks(const void *marks, size_t n_marks)
{
	const char *const *pair = marks;
	const bool is_grouped = strcmp(pair[0], "\xCC\x81") == 0;
	struct arena *a = arena_new();
	struct buf heap = BUF(1 << 20);

	for (size_t k = 0; k < n_marks; k++)
		buf_puts(&heap, pair[is_grouped ? 2 * k / n_marks : k % 2]);
	assert_true(text_fold(a, buf_view(&heap)).n >= heap.n / 2);
	assert_int_equal(text_graphemes(buf_view(&heap)), 1);
	buf_release(&heap);
	arena_free(a);
}

/*
 * Sorting one long run of combining marks would take minutes. Characters that decompose into such
 * marks count too: U+0F73, and U+FF9E in its compatibility form.
 */
static void a_long_run_of_combining_marks_is_not_slow(void **state)
{
	static const char *const marks[][2] = {
		{"\xCC\x81", "\xCC\xA3"},
		{"\xE0\xBD\xB3", "\xCC\xB8"},
		{"\xEF\xBE\x9E", "\xCC\x81"},
		{"\xE2\x80\x8D\xCC\x81\xCC\x81",
		 "\xCC\xA3"}, /* a character that folding drops does not end the run */
	};

	for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++)
		assert_linear_time(marks[i][0], fold_marks, marks[i], 200000);
}

static void invisible_characters_do_not_keep_a_mark_from_its_letter(void **state)
{
	struct buf text = BUF(1000);

	buf_putc(&text, 'E');
	for (int i = 0; i < 100; i++)
		buf_puts(&text, "\u200B\uFFF9");
	buf_puts(&text, "\u0301");
	assert_str(text_fold(*state, buf_view(&text)), "é");
	buf_release(&text);
}

static void *count_words(void *n)
{
	for (int i = 0; i < 1000; i++)
		*(int64_t *)n += text_words(STR_OF("東京の天気 is fine"));
	return NULL;
}

/* LeakSanitizer also sees whether a thread that ends frees its iterators. */
static void threads_do_not_share_an_iterator(void **state)
{
	pthread_t thread[4];
	int64_t n[4] = {0};

	for (int i = 0; i < 4; i++)
		assert_int_equal(pthread_create(&thread[i], NULL, count_words, &n[i]), 0);
	for (int i = 0; i < 4; i++) {
		assert_int_equal(pthread_join(thread[i], NULL), 0);
		assert_int_equal(n[i], 5000);
	}
}

static void encoded_words_are_found(void **state)
{
	static const char *const cases[][2] = {
		{"Hi =?utf-8?q?=0D=0ABcc:_x?= there", "=?utf-8?q?=0D=0ABcc:_x?="},
		{"a=?=?ISO-2022-JP*ja?B?GyRC?=", "=?ISO-2022-JP*ja?B?GyRC?="},
		{"=?utf-8?Q?=0A", "=?utf-8?Q?"},
		{"2+2=? Really? Yes?=", ""},
		{"=?a?q", ""},
		{"", ""},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct str text = str_c(cases[i][0]);

		assert_str(span_text(text, text_encoded_word(text)), cases[i][1]);
	}
}

/* ---- against ICU on the whole text, without pieces and fast paths ---- */

enum { UNITS_MAX = 400 };

static UChar fold_unit(UChar c)
{
	if (c == 0x223C || c == 0x301C || c == 0x3030)
		return '~';
	if (c == 0x2018 || c == 0x2019 || c == 0x2BC)
		return '\'';
	if (c == 0x2010)
		return '-';
	return c >= 9 && c <= 13 ? ' ' : c;
}

static void assert_mapped(struct str s, struct str got, bool folds)
{
	UErrorCode error = U_ZERO_ERROR;
	UChar given[UNITS_MAX], normal[UNITS_MAX];
	char want[3 * UNITS_MAX];
	int32_t n;

	u_strFromUTF8(given, UNITS_MAX, &n, s.p, (int32_t)s.n, &error);
	for (int i = 0; folds && i < n; i++)
		given[i] = given[i] >= 0xFFF9 && given[i] <= 0xFFFB ? 0x200B : given[i];
	n = unorm2_normalize(folds ? unorm2_getNFKCCasefoldInstance(&error)
				   : unorm2_getNFCInstance(&error),
			     given, n, normal, UNITS_MAX, &error);
	for (int i = 0; folds && i < n; i++)
		normal[i] = fold_unit(normal[i]);
	u_strToUTF8(want, sizeof(want), NULL, normal, n, &error);
	assert_true(U_SUCCESS(error));
	assert_str(got, want);
}

static void assert_graphemes(UBreakIterator *graphemes, struct str s)
{
	UErrorCode error = U_ZERO_ERROR;
	UText *text = utext_openUTF8(NULL, s.p, (int64_t)s.n, &error);
	int64_t n = 0;

	ubrk_setUText(graphemes, text, &error);
	for (int32_t at = 0, end; (end = ubrk_next(graphemes)) != UBRK_DONE; at = end, n++)
		assert_int_equal(text_grapheme_end(s, (size_t)at), end);
	assert_int_equal(text_graphemes(s), n);
	utext_close(text);
}

/* Ideographs, Hangul syllables, and private and unassigned code points come in long runs with the
 * same properties, so a sample of them is enough. */
static bool is_tested(int32_t c)
{
	const bool is_in_run = u_hasBinaryProperty(c, UCHAR_UNIFIED_IDEOGRAPH) ||
			       ublock_getCode(c) == UBLOCK_HANGUL_SYLLABLES ||
			       u_charType(c) == U_PRIVATE_USE_CHAR || u_charType(c) == U_UNASSIGNED;

	return !is_in_run || c % 101 == 0;
}

/*
 * Each code point is tested alone, doubled, before and after joining characters, and between
 * letters. The fast path may skip only what ICU leaves unchanged.
 */
static void every_code_point_is_mapped_as_icu_does(void **state)
{
	static const char *const beside[] = {
		"\xE3\x81\x8B",		    /* ka */
		"\xE3\x82\x99",		    /* its voiced mark */
		"A\xCC\x81",		    /* A, acute */
		"\xE2\x80\x8D",		    /* joiner, ignorable */
		"\xE1\x85\xA1\xE1\x86\xA8", /* Hangul vowel and final */
	};
	struct arena *a = *state;
	UErrorCode error = U_ZERO_ERROR;
	UBreakIterator *graphemes = ubrk_open(UBRK_CHARACTER, "", NULL, 0, &error);

	for (int32_t c = 1; c < 0x110000; c++) {
		char sign[4], text[100];
		if (U_IS_SURROGATE(c) || !is_tested(c))
			continue;
		int n = 0;
		U8_APPEND_UNSAFE(sign, n, c);
		char *end = text;
		for (size_t i = 0; i < sizeof(beside) / sizeof(beside[0]); i++)
			end += sprintf(end, "%.*s%s", n, sign, beside[i]);
		end += sprintf(end, "%.*s%.*s", n, sign, n, sign);
		struct str s = {text, (size_t)(end - text)};
		assert_mapped(s, text_fold(a, s), true);
		if (!text_is_space(c))
			assert_mapped(s, text_normalize(a, s), false);
		assert_graphemes(graphemes, s);
	}
	ubrk_close(graphemes);
}

static void a_code_point_has_a_class(void **state)
{
	static const struct {
		int32_t c;
		bool space, word, digit, upper;
	} cases[] = {
		{-1, 0, 0, 0, 0},     {0, 0, 0, 0, 0},	    {'_', 0, 1, 0, 0},
		{'7', 0, 1, 1, 0},    {'Q', 0, 1, 0, 1},    {'q', 0, 1, 0, 0},
		{'\n', 1, 0, 0, 0},   {0xA0, 1, 0, 0, 0},   {0x3000, 1, 0, 0, 0},
		{0x200B, 0, 0, 0, 0}, {0x665, 0, 1, 1, 0},  {0xFF15, 0, 1, 1, 0},
		{0xBD, 0, 1, 0, 0},   {0x2167, 0, 1, 0, 1}, {0x24D0, 0, 0, 0, 0},
		{0xBA, 0, 1, 0, 0},   {0xDC, 0, 1, 0, 1},   {0x3A9, 0, 1, 0, 1},
		{0x65E5, 0, 1, 0, 0}, {0x301, 0, 0, 0, 0},  {0x1F130, 0, 0, 0, 1},
		{0x3001, 0, 0, 0, 0}, {0x1C5, 0, 1, 0, 0},  {0x10FFFF, 0, 0, 0, 0},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_int_equal(text_is_space(cases[i].c), cases[i].space);
		assert_int_equal(text_is_word(cases[i].c), cases[i].word);
		assert_int_equal(text_is_digit(cases[i].c), cases[i].digit);
		assert_int_equal(text_is_upper(cases[i].c), cases[i].upper);
	}
	assert_true(text_is_lower('q') && text_is_lower(0xFC) && text_is_lower(0x3C9));
	assert_false(text_is_lower(-1) || text_is_lower('Q') || text_is_lower(0x65E5));
}

static void case_is_forgotten_code_point_by_code_point(void **state)
{
	assert_str(text_lower(*state, STR_OF("AbÜ\u0130\u0131\u212AΣ日\u2C62")),
		   "abüi\u0131kσ日\u026B");
	assert_str(text_lower(*state, STR_OF("")), "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(utf8_is_strict),
		ARENA_TEST(ill_formed_bytes_are_replaced_one_by_one),
		ARENA_TEST(only_unreserved_bytes_escape_percent_encoding),
		cmocka_unit_test(code_points_come_one_after_another),
		cmocka_unit_test(graphemes_are_what_people_count),
		cmocka_unit_test(words_are_counted_in_every_script),
		ARENA_TEST(folding_makes_spellings_of_a_term_equal),
		ARENA_TEST(normalizing_changes_only_white_space_and_composition),
		ARENA_TEST(compact_text_has_no_white_space),
		ARENA_TEST(white_space_inside_japanese_is_closed),
		cmocka_unit_test(trimming_knows_all_white_space),
		cmocka_unit_test(a_text_is_walked_backwards_too),
		ARENA_TEST(invisible_characters_do_not_keep_a_mark_from_its_letter),
		cmocka_unit_test(threads_do_not_share_an_iterator),
		cmocka_unit_test(encoded_words_are_found),
		ARENA_TEST(every_code_point_is_mapped_as_icu_does),
		cmocka_unit_test(a_code_point_has_a_class),
		ARENA_TEST(case_is_forgotten_code_point_by_code_point),
		ARENA_TEST(a_long_run_of_combining_marks_is_not_slow),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
