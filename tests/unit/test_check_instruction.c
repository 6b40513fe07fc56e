/*
 * tests/unit/test_check_instruction.c - what a failed check tells the model that repairs the draft,
 * and how far the draft is from passing.
 */
#include "job/profile.h"

#include "check_fixture.h"

#define COUNT(array) (sizeof(array) / sizeof(*(array)))
#define TYPE(name, more) "\"type\": \"" name "\"" more
#define MIN_OF(n) ", \"min\": " #n
#define MAX_OF(n) ", \"max\": " #n
#define IN_BODY ", \"field\": \"body\""
#define VALUES ", \"values\": [\"red\", \"blue\"]"
#define TERMS ", \"terms\": [\"red\", \"blue\"]"

#define TEN_WORDS "aaa aaa aaa aaa aaa aaa aaa aaa aaa aaaa" /* 40 characters */
#define TEN_KANA "あいうえおかきくけこ"
#define GERMAN                                                                                       \
	"Vielen Dank für Ihre Nachricht. Wir haben die Rechnung noch einmal geprüft und schicken " \
	"Ihnen in den nächsten Tagen eine neue, auf der auch die richtige Anschrift steht."

enum { WORD = 6, PASSAGE = 40, WHOLE_TEXT = 10000 }; /* distances */

static struct job_spec spec_in(enum language language)
{
	struct job_spec spec = job_spec;

	spec.language = language;
	spec.language_code = str_c(language_names[language]);
	spec.language_name = language == LANG_JA ? STR_OF("Japanese") : STR_OF("English");
	return spec;
}

static struct check_result failure(const char *arguments, const char *text,
				   const struct job_spec *spec)
{
	struct check *check = arena_alloc(arena, sizeof(*check));
	struct checked checked = {.scratch = arena, .text = str_c(text)};
	struct check_result result;

	*check = check_of(arguments);
	check_run(arena, check, spec, &checked, &result);
	if (result.status != CHECK_FAILED)
		fail_msg("%s: \"%s\" does not fail", arguments, text);
	return result;
}

static void a_failure_has_an_instruction_and_a_distance(void **state)
{
	static const struct {
		const char *check, *text;
		enum language language;
		const char *instruction;
		int64_t distance;
		bool needs_data;
	} cases[] = {
		/* The target keeps a margin from the limit, but stays within the range. */
		{TYPE("words", MAX_OF(8)), TEN_WORDS, LANG_EN, "Shorten the text to about 7 words.",
		 2 * WORD, false},
		{TYPE("words", MIN_OF(20)), TEN_WORDS, LANG_EN,
		 "Lengthen the text to about 25 words. Write one more sentence of about 15 words.",
		 10 * WORD, true},
		{TYPE("words", MIN_OF(20) MAX_OF(22)), TEN_WORDS, LANG_EN,
		 "Lengthen the text to about 21 words. Write one more sentence of about 11 words.",
		 10 * WORD, true},
		{TYPE("words", MAX_OF(1) IN_BODY), TEN_WORDS, LANG_EN,
		 "Shorten the body to about 1 word.", 9 * WORD, false},
		{TYPE("words", MAX_OF(8)), TEN_WORDS, LANG_JA, "文章を7語程度に縮めてください。",
		 2 * WORD, false},
		/* A small cut is spelled out. */
		{TYPE("words", MAX_OF(9)), TEN_WORDS, LANG_EN,
		 "Shorten the text to about 8 words. Remove about 2 words, and keep the rest.",
		 WORD, false},
		{TYPE("words", MAX_OF(9)), TEN_WORDS, LANG_JA,
		 "文章を8語程度に縮めてください。2語ほど削り、ほかは残してください。", WORD, false},
		/* Characters are converted to words if spaces separate them. */
		{TYPE("characters", MAX_OF(32)), TEN_WORDS, LANG_EN,
		 "Shorten the text to about 7 words.", 8, false},
		{TYPE("characters", MIN_OF(80)), TEN_WORDS, LANG_EN,
		 "Lengthen the text to about 25 words. Write one more sentence of about 15 words.",
		 40, true},
		{TYPE("characters", MIN_OF(8)), "", LANG_EN,
		 "Lengthen the text to about 10 characters. Add about 10 characters, and keep the rest.",
		 8, true},
		{TYPE("characters", MAX_OF(8)), TEN_KANA, LANG_JA,
		 "文章を7文字程度に縮めてください。", 2, false},
		{TYPE("characters", MIN_OF(20) IN_BODY), TEN_KANA, LANG_JA,
		 "bodyを25文字程度に増やしてください。15文字ほど書き足し、ほかは残してください。",
		 10, true},

		{TYPE("must_include", VALUES), "green", LANG_EN,
		 "Mention \"red\", \"blue\" in the text.", 2 * PASSAGE, true},
		{TYPE("must_include", VALUES IN_BODY), "red", LANG_EN,
		 "Mention \"blue\" in the body.", PASSAGE, true},
		{TYPE("must_include", ", \"variables\": [\"name\"]"), "お客様", LANG_JA,
		 "文章に \"山田花子\" を入れてください。", PASSAGE, true},

		/* Each occurrence counts. */
		{TYPE("forbidden", TERMS), "red, blue, red", LANG_EN,
		 "Reword without \"red\", \"blue\".", 3 * PASSAGE, false},
		{TYPE("forbidden", TERMS), "red", LANG_JA, "\"red\" を使わずに言い換えてください。",
		 PASSAGE, false},
		{TYPE("no_placeholders", ""), "{{a}} and {{b}}", LANG_EN,
		 "Delete \"{{a}}\", \"{{b}}\", or write the real value if it is provided.",
		 2 * PASSAGE, false},
		{TYPE("no_placeholders", ""), "{{a}}", LANG_JA,
		 "\"{{a}}\" を削除するか、与えられた実際の値に置き換えてください。", PASSAGE,
		 false},

		{TYPE("language", ""), GERMAN, LANG_EN, "Translate the text into English.",
		 WHOLE_TEXT, false},
		{TYPE("language", ""), GERMAN, LANG_JA, "日本語に翻訳してください。", WHOLE_TEXT,
		 false},

		/* A type without a remedy repeats its rule. */
		{TYPE("regex", ", \"pattern\": \"x\", \"describe\": \"Sign it.\"" IN_BODY), "a",
		 LANG_EN, "body: Sign it.", WHOLE_TEXT, true},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct job_spec spec = spec_in(cases[i].language);
		struct check_result r = failure(cases[i].check, cases[i].text, &spec);
		const struct str text = str_c(cases[i].text);
		struct span span[CHECK_SPANS_MAX];
		int64_t work = 0;

		if (r.local && r.n_span == 0)
			r.n_span = check_find_spans(r.check, &spec, text, span_of(text, text),
						    &work, span);
		const int64_t distance = check_distance(&r);

		if (!str_is(r.instruction, cases[i].instruction) || distance != cases[i].distance ||
		    r.needs_data != cases[i].needs_data)
			fail_msg("case %zu: %s (distance %lld, needs_data %d)", i, r.instruction.p,
				 (long long)distance, r.needs_data);
	}
}

static void every_type_has_an_instruction_in_each_language(void **state)
{
	static const struct {
		const char *type, *arguments, *text;
	} cases[] = {
		{"characters", MAX_OF(1), "ab"},
		{"citations", "", "It says \"no source has any of these words\" [S9]."},
		{"forbidden", TERMS, "red"},
		{"glyphs", "", "한국어"},
		{"grounding", "", "https://a.example/x"},
		{"json", "", "{"},
		{"language", "", GERMAN},
		{"markdown", "", "```\na"},
		{"must_include", VALUES, "green"},
		{"no_placeholders", "", "{{a}}"},
		{"plain_text", "", "**a**"},
		{"regex", ", \"pattern\": \"x\"", "a"},
		{"register", "", "改定します。次の通りである。"},
		{"urls", "", "https://a.example"},
		{"words", MAX_OF(1), "a b"},
	};
	static const struct source source = {STR("S1"), STR("Text.")};
	const struct check_type *type;

	for (size_t i = 0; (type = check_type_at(i)); i++) {
		size_t k = 0;

		while (k < COUNT(cases) && strcmp(cases[k].type, type->name) != 0)
			k++;
		if (k == COUNT(cases))
			fail_msg("add a text that fails %s", type->name);

		const struct str json =
			arena_printf(arena, TYPE("%s", "%s"), type->name, cases[k].arguments);
		const struct check check = check_of(json.p);

		for (enum language lang = 0; lang < N_LANGUAGES; lang++) {
			struct job_spec spec = spec_in(lang);

			spec.sources = &source;
			spec.n_source = 1;
			if (lang == LANG_EN && check_skip_reason(&check, &spec))
				continue;
			if (failure(json.p, cases[k].text, &spec).instruction.n == 0)
				fail_msg("%s has no instruction in %s", type->name,
					 language_names[lang]);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_failure_has_an_instruction_and_a_distance),
		T(every_type_has_an_instruction_in_each_language),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
