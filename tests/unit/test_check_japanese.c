/*
 * tests/unit/test_check_japanese.c - the checks `register` (polite or plain Japanese) and `glyphs`
 * (characters that are foreign to a language).
 */
#include "check_fixture.h"

#include <iconv.h>

/* ---- register ---- */

#define REGISTER "\"type\": \"register\""
#define POLITE REGISTER ", \"style\": \"polite\""
#define PLAIN REGISTER ", \"style\": \"plain\""

enum { POLITE_END = 1, PLAIN_END = 2, NO_END = 0 };

static const struct {
	const char *sentence;
	int end;
} sentences[] = {
	{"ご利用ありがとうございます。", POLITE_END},
	{"これは本です。", POLITE_END},
	{"送りました。", POLITE_END},
	{"できません！", POLITE_END},
	{"ありませんでした。", POLITE_END},
	{"よろしいでしょうか？", POLITE_END},
	{"行きましょうね。", POLITE_END},
	{"ご確認ください。", POLITE_END},
	{"お待ち下さい。", POLITE_END},
	{"いらっしゃいませ。", POLITE_END},
	{"本日は休みですので。", POLITE_END},
	{"来ますけれども。", POLITE_END},
	{"よろしくお願いします😊", POLITE_END},
	{"よろしくお願いいたします", POLITE_END}, /* a polite ending counts without a period */
	{"楽しいです（笑）。", POLITE_END},
	{"「そうだ」と思います。", POLITE_END},
	{"これは本だ。", PLAIN_END},
	{"吾輩は猫である。", PLAIN_END},
	{"名前はまだ無い。", PLAIN_END},
	{"確認する。", PLAIN_END},
	{"確認した。", PLAIN_END},
	{"料金は変わらない。", PLAIN_END},
	{"料金は変わらなかった。", PLAIN_END},
	{"本を読んだ。", PLAIN_END},
	{"海で泳いだ。", PLAIN_END},
	{"手紙を書く。", PLAIN_END},
	{"資料を見た。", PLAIN_END},
	{"明日に行う。", PLAIN_END},
	{"彼は死ぬ。", PLAIN_END},
	{"荷物を持つ。", PLAIN_END},
	{"友と遊ぶ。", PLAIN_END},
	{"本を読む。", PLAIN_END},
	{"道を急ぐ。", PLAIN_END},
	{"意見を話す。", PLAIN_END},
	{"値段が高い。", PLAIN_END},
	{"とても美しい。", PLAIN_END},
	{"そうだろう。", PLAIN_END},
	{"変更しよう。", PLAIN_END},
	{"行くのか？", PLAIN_END},
	{"そうだよね。", PLAIN_END},
	{"雨だから。", PLAIN_END},
	{"彼は「行きます」と言った。", PLAIN_END},
	{"社員を励ます。", PLAIN_END},
	{"役目を果たす。", PLAIN_END},
	{"夏をここで過ごす。", PLAIN_END},
	{"部屋が小さい。", PLAIN_END},
	{"もう怒るでしょ。", POLITE_END},
	{"おやすみなさい。", NO_END},
	{"以上。", NO_END},
	{"拝啓", NO_END},
	{"ありがとう。", NO_END},
	{"どうぞよろしく。", NO_END},
	{"取り急ぎお知らせまで。", NO_END},
	{"お願い。", NO_END},
	{"早く。", NO_END},
	{"まだ。", NO_END},
	{"とても静か。", NO_END},
	{"一つ。", NO_END},
	{"また。", NO_END},
	{"あなた。", NO_END},
	{"料金改定のお知らせ。", NO_END},
	{"変更は不要とのこと。", NO_END},
	{"しかし。", NO_END},
	{"新たな。", NO_END},
	{"「そうだ。」", NO_END},
	{"『これは本です。』", NO_END},
	{"（これは本です。）", NO_END},
	{"料金を改定する", NO_END}, /* no period: a heading, or a wrapped line */
	{"Thank you. This is it!", NO_END},
	{"", NO_END},
};

/*
 * A polite sentence fails when plain style is required, and vice versa. A neutral sentence passes
 * either way.
 */
static void sentence_ends_tell_the_register(void **state)
{
	for (size_t i = 0; i < sizeof(sentences) / sizeof(sentences[0]); i++) {
		bool polite = result_of(PLAIN, sentences[i].sentence).status == CHECK_FAILED;
		bool plain = result_of(POLITE, sentences[i].sentence).status == CHECK_FAILED;
		if (polite != (sentences[i].end == POLITE_END) ||
		    plain != (sentences[i].end == PLAIN_END))
			fail_msg("%s polite %d plain %d", sentences[i].sentence, polite, plain);
		assert_int_not_equal(result_of(REGISTER, sentences[i].sentence).status,
				     CHECK_FAILED);
	}
}

static void mixed_registers_fail_and_the_rarer_one_is_shown(void **state)
{
	assert_check_fails(REGISTER, "料金を改定します。\n詳細は次の通りである。ご確認ください。",
			   "1 in plain style (常体) among 2 in polite style (敬体): "
			   "line 2 \"詳細は次の通りである。\"",
			   "詳細は次の通りである。");
	assert_check_fails(REGISTER, "猫である。名前はない。\n\nよろしくお願いします",
			   "1 in polite style (敬体) among 2 in plain style (常体): "
			   "line 3 \"よろしくお願いします\"",
			   "よろしくお願いします");
	assert_check_passes(REGISTER, "料金を改定します。ご確認ください。");
	assert_check_passes(REGISTER, "料金を改定する。確認すること。");
}

static void one_register_may_be_wanted(void **state)
{
	assert_check_fails(
		POLITE, "確認した。返金する。",
		"2 in plain style (常体) among 0 in polite style (敬体): line 1 \"確認した。\", "
		"line 1 \"返金する。\"",
		"確認した。");
	assert_check_fails(PLAIN, "確認しました。",
			   "1 in polite style (敬体) among 0 in plain style (常体): line 1 "
			   "\"確認しました。\"",
			   "確認しました。");
}

static void only_running_text_counts(void **state)
{
	static const char *const apart[] = {
		"# 料金を改定する。", "> 料金を改定した。",
		"| 改定する。 | 1 |", "```\n改定する。\n改定した。\n```",
		"- 料金を改定する",   "1. 料金を改定する",
		"・料金を改定する",   "■ご案内する",
		"  * 変更なし",	      "「料金を改定する。\n来月からだ。」",
		"① 改定する",
	};

	for (size_t i = 0; i < sizeof(apart) / sizeof(apart[0]); i++)
		assert_check_passes(
			POLITE,
			arena_printf(arena, "お知らせです。\n\n%s\n\n以上です。", apart[i]).p);
	assert_check_fails(POLITE, "- 料金を改定する。",
			   "1 in plain style (常体) among 0 in polite style (敬体): line 1 "
			   "\"料金を改定する。\"",
			   "料金を改定する。");
	/* An unclosed quotation ends with its paragraph. An unclosed bracket ends with its line. */
	assert_int_equal(result_of(POLITE, "「それは\n改定です\n\n改定する。").status,
			 CHECK_FAILED);
	assert_int_equal(result_of(POLITE, "(注\n改定する。").status, CHECK_FAILED);
	/* A wrapped line is not a sentence. */
	assert_check_passes(POLITE, "昨日ご連絡いただいた\n内容を確認しました。");
}

static void register_is_phrased(void **state)
{
	assert_phrase(REGISTER,
		      "Japanese sentences must be all polite (です・ます) or all plain "
		      "(だ・である), not mixed.",
		      "敬体(です・ます)と常体(だ・である)を混ぜないこと。");
	assert_phrase(POLITE, "Japanese sentences must be in polite style (です・ます).",
		      "敬体(です・ます)で書くこと。");
	assert_refused("{\"name\": \"c\", \"type\": \"register\", \"style\": \"formal\"}",
		       "style: \"formal\" is not valid; expected one of: either, polite, plain");
}

/* ---- glyphs ---- */

#define GLYPHS "\"type\": \"glyphs\""

/* The text comes from a bug report. The correct ones would be 審問検証. */
static void characters_of_no_japanese_set_are_named_with_their_spans(void **state)
{
	job_spec.language = LANG_JA;
	assert_check_fails(
		GLYPHS, "内容は审问官が検证いたします。",
		"foreign to Japanese: \"审\" (U+5BA1) in line 1, character 4, "
		"\"问\" (U+95EE) in line 1, character 5, \"证\" (U+8BC1) in line 1, character 9",
		"审");
	assert_check_passes(GLYPHS, "内容は審問官が検証いたします。");
	assert_check_fails(
		GLYPHS, "一行目。\n二行目は한국어です。",
		"foreign to Japanese: \"한\" (U+D55C) in line 2, character 5, "
		"\"국\" (U+AD6D) in line 2, character 6, \"어\" (U+C5B4) in line 2, character 7",
		"한");
}

static void a_languages_own_characters_are_not_foreign(void **state)
{
	static const struct {
		const char *text;
		bool ja, en;
	} cases[] = {
		{"Dear Zoë, “naïve” café – £5, 50 °C, µ, x² ≤ ½ … ™ → ✓", true, true},
		{"e\u0301 ﬁ 𝐛𝐨𝐥𝐝 👍🏽👨‍👩‍👧 🇯🇵 ①Ⅳ☎", true,
		 true},
		{"漢字、ひらがな、カタカナ、ｶﾅ、ＡＢＣ１２３！〒「」～〜", true, false},
		{"髙橋・﨑山・德川・鷗外・剝ぐ・𠮟る・葛󠄀城・㈱・㍿・㎡・〆切・々",
		 true, false},
		{"か\u3099 ヷ 〱 𛀂", true, false},
		{"α線、β版、Я", true, false},
		{"这个说明书", false, false},
		{"pаypal", true, false}, /* the second letter is Cyrillic */
		{"ไทย", false, false},
		{"שלום", false, false},
		{"٣", false, false},
		{"ㄅ", false, false},
		{"\uFFFD", false, false},
		{"\uE000", false, false},
		{"a\x01z", false, false},
		{"a\xC2\x85z", false, false},
		{"\tline\r\nline ~", true, true},
		{"", true, true},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		job_spec.language = LANG_JA;
		const bool ja = result_of(GLYPHS, cases[i].text).status == CHECK_PASSED;
		job_spec.language = LANG_EN;
		const bool en = result_of(GLYPHS, cases[i].text).status == CHECK_PASSED;

		if (ja != cases[i].ja || en != cases[i].en)
			fail_msg("%s", cases[i].text);
	}
}

static void foreign_characters_may_be_allowed(void **state)
{
	static const struct variable variable = {STR("name"), .value = STR("𠮷田")};

	/* A job that specifies no language is in English. */
	assert_check_fails(GLYPHS, "Dear 様",
			   "foreign to English: \"様\" (U+69D8) in line 1, character 6", "様");
	job_spec.language = LANG_JA;
	assert_check_fails(GLYPHS, "𠮷田様",
			   "foreign to Japanese: \"𠮷\" (U+20BB7) in line 1, character 1", "𠮷");
	assert_check_passes(GLYPHS ", \"allow\": \"习𠮷\"", "习氏と𠮷田氏");
	job_spec.variable = &variable;
	job_spec.n_variable = 1;
	assert_check_passes(GLYPHS, "𠮷田様");
}

static void many_foreign_characters_are_counted(void **state)
{
	job_spec.language = LANG_JA;
	struct check_result r = result_of(GLYPHS, "说说说说说说说说说说说说");

	assert_true(str_find(r.detail, STR_OF("character 10, and 2 more"), 0) > 0);
}

/* A Han character is in our table if and only if iconv can encode it in either set. */
static void the_table_is_what_iconv_says(void **state)
{
	const char *const sets[] = {"EUC-JISX0213", "CP932"};
	iconv_t to[2];
	struct buf held = BUF(1 << 20), others = BUF(1 << 20);
	int n = 0;

	for (int i = 0; i < 2; i++)
		to[i] = iconv_open(sets[i], "UCS-4LE");
	/* The steps skip what lies between the Han blocks. */
	for (uint32_t c = 0x3400; c < 0x2A6E0; c = c == 0x4DBF	 ? 0x4E00
						   : c == 0x9FFF ? 0xF900
						   : c == 0xFAFF ? 0x20000
								 : c + 1) {
		bool is_held = false;
		char sign[5] = {0};
		for (int i = 0; i < 2; i++) {
			char from[4], out[8], *in = from, *end = out;
			size_t n_in = 4, n_out = 8;
			memcpy(from, &c, 4);
			is_held |= iconv(to[i], &in, &n_in, &end, &n_out) != (size_t)-1 &&
				   iconv(to[i], NULL, NULL, &end, &n_out) != (size_t)-1;
		}
		if (c < 0x10000)
			snprintf(sign, sizeof(sign), "%c%c%c", 0xE0 | c >> 12,
				 0x80 | (c >> 6 & 0x3F), 0x80 | (c & 0x3F));
		else
			snprintf(sign, sizeof(sign), "%c%c%c%c", 0xF0 | c >> 18,
				 0x80 | (c >> 12 & 0x3F), 0x80 | (c >> 6 & 0x3F),
				 0x80 | (c & 0x3F));
		buf_puts(is_held ? &held : &others, sign);
		n += !is_held;
	}
	job_spec.language = LANG_JA;
	assert_check_passes(GLYPHS, held.p);
	struct str more = arena_printf(arena, ", and %d more", n - 10);
	assert_true(str_find(result_of(GLYPHS, others.p).detail, more, 0) > 0);
	buf_release(&held);
	buf_release(&others);
	for (int i = 0; i < 2; i++)
		iconv_close(to[i]);
}

static void glyphs_are_phrased(void **state)
{
	assert_phrase(GLYPHS, "Use only Latin letters, and no Chinese or Japanese punctuation.",
		      "ラテン文字以外の文字や全角の約物を使わないこと。");
	job_spec.language = LANG_JA;
	assert_phrase(
		GLYPHS,
		"Use only characters that are used in Japanese, with no Simplified Chinese or "
		"other foreign characters.",
		"日本語で使わない文字(簡体字やハングルなど)を使わないこと。");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(sentence_ends_tell_the_register),
		T(mixed_registers_fail_and_the_rarer_one_is_shown),
		T(one_register_may_be_wanted),
		T(only_running_text_counts),
		T(register_is_phrased),
		T(characters_of_no_japanese_set_are_named_with_their_spans),
		T(a_languages_own_characters_are_not_foreign),
		T(foreign_characters_may_be_allowed),
		T(many_foreign_characters_are_counted),
		T(the_table_is_what_iconv_says),
		T(glyphs_are_phrased),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
