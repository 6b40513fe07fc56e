/*
 * tests/unit/core/check/test_check_catalog.c - the catalogs have the same keys, and a wording for
 * every message. The golden files tests/data/checks/wording-*.txt show that wording.
 */
#include "base/core/array.h"
#include "core/check/evidence_members.h"
#include "core/job/profile.h"

#include "check_fixture.h"
#include "golden.h"

#define TYPE(name, more) "\"type\": \"" name "\"" more
#define IN_BODY ", \"field\": \"body\""
#define EVIDENCE                                                                                   \
	TYPE("citations", ", \"quote\": \"quote\", \"page\": \"page\", \"source\": \"source\"")
#define TEN_WORDS "aaa aaa aaa aaa aaa aaa aaa aaa aaa aaaa" /* 40 characters */
#define GERMAN                                                                                     \
	"Vielen Dank für Ihre Nachricht. Wir haben die Rechnung noch einmal geprüft und schicken " \
	"Ihnen in den nächsten Tagen eine neue, auf der auch die richtige Anschrift steht."

/* Each check is run on a text that fails it. */
static const struct example {
	const char *check, *text;
} examples[] = {
	/* The target keeps a margin from the limit, but stays within the range. */
	{TYPE("words", ", \"max\": 8"), TEN_WORDS},
	{TYPE("words", ", \"max\": 9"), TEN_WORDS},
	{TYPE("words", ", \"max\": 1" IN_BODY), TEN_WORDS},
	{TYPE("words", ", \"min\": 20, \"max\": 22"), TEN_WORDS},
	{TYPE("words", ", \"min\": 1000"), "a"},
	/* Characters are converted to words if spaces separate them. */
	{TYPE("characters", ", \"max\": 32"), TEN_WORDS},
	{TYPE("characters", ", \"min\": 80"), TEN_WORDS},
	{TYPE("characters", ", \"min\": 200, \"max\": 300"), ""},
	{TYPE("characters", ", \"min\": 8, \"max\": 8"), "あいうえおかきくけこ"},
	{TYPE("must_include", ", \"values\": [\"red\", \"blue\"]" IN_BODY), "green"},
	{TYPE("must_include", ", \"variables\": [\"name\", \"due\", \"coupon\"]"), "Hello"},
	{TYPE("must_include", ", \"variables\": [\"due\"]"), "Pay by the 5."},
	{TYPE("must_include", ", \"variables\": [\"credit\"]"), "You owe $588."},
	{TYPE("forbidden", ", \"terms\": [\"red\", \"絶対\"], \"variables\": [\"name\"]"),
	 "Red, Ann Lee"},
	{TYPE("regex", ", \"pattern\": \"x+\""), "a"},
	{TYPE("regex", ", \"pattern\": \"x\", \"describe\": \"Sign it.\"" IN_BODY), "a"},
	{TYPE("regex", ", \"pattern\": \"a\", \"match\": false"), "a"},
	{TYPE("regex", ", \"pattern\": \"(?=(a+)+[bc])\""),
	 "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"},
	{TYPE("json", IN_BODY), "{"},
	{TYPE("json", ""), "[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[["},
	{TYPE("register", ""), "改定します。次の通りである。"},
	{TYPE("register", ", \"style\": \"plain\""), "改定します。次の通りです。"},
	{TYPE("glyphs", ""), "한국"},
	{TYPE("markdown", ""),
	 "# a\n### b\n\n##c []()\n\n|a|b|\n|-|\n\n|a|b|\n|-|-|\n|1|2|3|\n\n```\nd"},
	{TYPE("urls", ""), "a.com https://a.com@b.com [x](javascript:x)"},
	{TYPE("urls", ", \"hosts\": [\"A.example\", \"b.example\"]"), "a.com"},
	{TYPE("urls", ", \"from_job\": true, \"hosts\": [\"a.example\"]"), "bit.ly/pay"},
	{TYPE("no_placeholders", ""), "{{a}} and [Your Name]"},
	{TYPE("no_placeholders", ""), "$X (insert date)"},
	{TYPE("no_placeholders", ""), "Re: [Ticket #4521] Printer"},
	{TYPE("no_placeholders", ""), "Click [Text] for {{a}} and [Discount Code]."},
	{TYPE("grounding", ""), "Monday, 5 January 2027 or 30 February 2027, at bit.ly/pay"},
	{TYPE("grounding", ", \"derived\": \"never\""), "We have 90 shops and 800 cars."},
	{TYPE("citations", ""), "It says \"all is well\" [S9]."},
	{TYPE("citations", ""), "It says \"this is text\" [S1, p. 9]."},
	{TYPE("citations", ", \"code\": true"), "`a = b`"},
	{EVIDENCE, "{\"quote\": \"All is well.\", \"page\": 9, \"source\": \"S1\"}"},
	{EVIDENCE, "{\"quote\": \"Text.\", \"page\": 1, \"source\": \"S9\"}"},
	{EVIDENCE, "{\"quote\": \"Text.\"}"},
	{TYPE("plain_text", ", \"field\": \"subject\""), "**a** <br> S\u0410VE20 b\u200B"},
	{TYPE("plain_text", ", \"field\": \"subject\""), "=?utf-8?q?x?=\nb"},
	{TYPE("plain_text", ""), "We\\u2019re glad"},
	{TYPE("subject_line", ""), "Subject: Hello\n\nPay now"},
	{TYPE("subject_line", ", \"field\": \"subject\""), "Subject: Hello"},
	{TYPE("language", ""), GERMAN},
};

static const struct variable variables[] = {
	{STR("name"), STR("Ann Lee"), .type = VARIABLE_NAME},
	{STR("due"), STR("January 5, 2027"), VARIABLE_DATE, .exact = STR("2027-01-05")},
	{STR("credit"), STR("-$588.00"), VARIABLE_MONEY, STR("-588"), .currency = STR("USD")},
	{STR("note"), .value = STR("bit.ly/pay")},
};
static const struct source source = {STR("S1"), .text = STR("This is\fText.")};

static void put_example(const struct example *example, enum language language, struct buf *out,
			bool is_shown[N_MESSAGE_IDS])
{
	const struct job_spec spec = {.language = language,
				      .variable = variables,
				      .n_variable = ARRAY_LEN(variables),
				      .sources = &source,
				      .n_source = 1};
	const struct check check = check_of(example->check);
	const struct rule_context writer = {&spec, .derived = DERIVED_TO_CRITIC};
	struct checked checked = {
		.scratch = arena, .text = str_c(example->text), .derived = DERIVED_TO_CRITIC};
	struct check_result r;
	struct json_tree tree;

	if (evidence_members_of(&check)) {
		assert_true(json_tree_read(arena, checked.text, &tree, &(struct err){0}));
		checked.root = tree.root;
		checked.text = tree.text;
	}
	check_run(arena, &check, &spec, &checked, &r);
	if (r.status != CHECK_FAILED)
		fail_msg("%s does not fail", example->check);
	for (int i = 0; i < r.n_message; i++)
		is_shown[r.message[i].id] = true;

	buf_printf(out, "{%s} on %s\n  writer: [", example->check,
		   json_quote(arena, str_c(example->text)).p);
	check_rule(&check, &writer, out);
	buf_puts(out, "]\n  critic: [");
	check_rule(&check, &(struct rule_context){&spec, .for_critic = true}, out);
	if (language == LANG_EN) {
		buf_puts(out, "]\n  in full: [");
		check_describe(&check, &spec, out);
		buf_printf(out, "]\n  detail: [%s", r.detail.p);
	}
	buf_printf(out, "]\n  reviewer: [%s]\n  repair: [%s]\n\n",
		   check_explain(arena, &r, language).p, r.instruction.p);
}

static void the_wording_is_as_in_the_golden_files(void **state)
{
	for (enum language language = 0; language < N_LANGUAGES; language++) {
		struct buf out = BUF(1 << 20);
		bool is_shown[N_MESSAGE_IDS] = {false};

		for (size_t i = 0; i < ARRAY_LEN(examples); i++)
			put_example(&examples[i], language, &out, is_shown);
		for (enum message_id id = MSG_wrong_value; id <= MSG_ambiguous_value; id++)
			is_shown[id] = true; /* by test_schema.c */
		/* The remaining messages are shown without their arguments. */
		for (enum message_id id = MSG_NONE + 1; id < N_MESSAGE_IDS; id++)
			if (!is_shown[id] && !str_starts(str_c(message_id_names[id]), "rule_"))
				buf_printf(&out, "%s: [%s]\n", message_id_names[id],
					   catalog_text(arena, language,
							(struct check_message){.id = id})
						   .p);
		assert_golden_file(arena_printf(arena, "tests/data/checks/wording-%s.txt",
						language_names[language])
					   .p,
				   arena_take(arena, &out));
	}
}

static bool is_message(struct str key)
{
	for (enum message_id id = MSG_NONE + 1; id < N_MESSAGE_IDS; id++)
		if (str_is(key, message_id_names[id]))
			return true;
	return false;
}

static bool is_type(struct str key)
{
	for (size_t i = 0; check_type_at(i); i++)
		if (str_is(key, check_type_at(i)->name))
			return true;
	return false;
}

static void both_catalogs_have_every_message(void **state)
{
	for (enum language language = 0; language < N_LANGUAGES; language++)
		for (enum message_id id = MSG_NONE + 1; id < N_MESSAGE_IDS; id++)
			if (!catalog_entry(language, message_id_names[id], "").p)
				fail_msg("%s lacks %s", language_names[language],
					 message_id_names[id]);
}

/* Only partials are a language's own affair. */
static void every_key_is_used_and_is_in_both_catalogs(void **state)
{
	for (enum language language = 0; language < N_LANGUAGES; language++) {
		const char *path = arena_printf(arena, "src/core/check/catalog/%s.txt",
						language_names[language])
					   .p;
		struct str all;
		struct err err;

		assert_int_equal(file_read(arena, path, &all, &err), ST_OK);
		for (struct str rest = all, line, key, stem; str_part(&rest, "\n", &line);) {
			if (line.n == 0 || line.p[0] == '#')
				continue;
			str_part(&line, " = ", &key);
			const char *name = arena_str(arena, key).p;

			str_part(&key, ".", &stem);
			const bool is_read_by_code =
				str_is(key, "remedy")
					? is_type(stem)
					: is_message(stem) && (!key.p || str_is(key, "fix") ||
							       str_is(key, "advice") ||
							       str_is(key, "reviewer"));

			if (is_read_by_code && !catalog_entry(!language, name, "").p)
				fail_msg("only %s has %s", path, name);
			if (!is_read_by_code &&
			    !str_has(all, arena_printf(arena, "{{>%s}}", name).p))
				fail_msg("%s: nothing uses %s", path, name);
		}
	}
}

static void a_long_detail_is_cut_between_characters(void **state)
{
	const struct str term = repeated("あ", 3 * CHECK_DETAIL_BYTES_MAX);
	const struct str detail =
		result_of(
			arena_printf(arena, TYPE("must_include", ", \"values\": [\"%s\"]"), term.p)
				.p,
			"")
			.detail;

	assert_in_range(detail.n, CHECK_DETAIL_BYTES_MAX - 2, CHECK_DETAIL_BYTES_MAX);
	assert_true(str_ends(detail, STR_OF("あ...")));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(the_wording_is_as_in_the_golden_files),
		T(both_catalogs_have_every_message),
		T(every_key_is_used_and_is_in_both_catalogs),
		T(a_long_detail_is_cut_between_characters),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
