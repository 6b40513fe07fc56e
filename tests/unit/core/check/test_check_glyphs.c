/*
 * tests/unit/core/check/test_check_glyphs.c - the check for characters that are foreign to a
 * language.
 */
#include "check_fixture.h"

#include <iconv.h>

#define GLYPHS "\"type\": \"glyphs\""

/* The text comes from a bug report. The correct ones would be 審問検証. */
static void characters_of_no_japanese_set_are_named_with_their_spans(void **state)
{
	job_spec.language = LANG_JA;
	assert_check_fails(GLYPHS, "内容は审问官が検证いたします。", MSG_foreign_character, "审");
	assert_check_passes(GLYPHS, "内容は審問官が検証いたします。");
	assert_check_fails(GLYPHS, "一行目。\n二行目は한국어です。", MSG_foreign_character, "한");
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
		{"髙橋・﨑山・德川・鷗外・剝ぐ・𠮟る・葛󠄀城・㈱・㍿・㎡・〆切・々", true, false},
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
		{"Payez 1\u202F234,50\u00A0€ at 9:30\u202FAM.", true, true},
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
	assert_check_fails(GLYPHS, "Dear 様", MSG_foreign_character, "様");
	job_spec.language = LANG_JA;
	assert_check_fails(GLYPHS, "𠮷田様", MSG_foreign_character, "𠮷");
	assert_check_passes(GLYPHS ", \"allow\": \"习𠮷\"", "习氏と𠮷田氏");
	job_spec.variable = &variable;
	job_spec.n_variable = 1;
	assert_check_passes(GLYPHS, "𠮷田様");

	static const struct source source = {STR("s"),
					     .text = STR("Офис в городе Лодзь. 東京、大阪。")};

	job_spec =
		(struct job_spec){.task = STR("Mention Αθήνα."), .sources = &source, .n_source = 1};
	assert_check_passes(GLYPHS, "Лодзь's office, Αθήνα and 東京.");
	assert_check_fails(GLYPHS, "Our shоp", MSG_foreign_character, "о");
	assert_check_fails(GLYPHS, "Tokyo、Osaka", MSG_foreign_character, "、");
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
	/* The message lists the first ones, and counts the rest. */
	const struct str more = arena_printf(arena, "\"more\":%d,", n - CHECK_SPANS_MAX);
	assert_true(str_has(result_of(GLYPHS, others.p).message[0].arguments, more.p));
	buf_release(&held);
	buf_release(&others);
	for (int i = 0; i < 2; i++)
		iconv_close(to[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(characters_of_no_japanese_set_are_named_with_their_spans),
		T(a_languages_own_characters_are_not_foreign),
		T(foreign_characters_may_be_allowed),
		T(the_table_is_what_iconv_says),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
