/*
 * tests/unit/core/loop/test_critique.c - reading a critic's response, and detecting whether it
 * repeats an earlier one.
 */
#include "core/loop/critique.h"
#include "core/loop/stuck.h"
#include "error_rate.h"
#include "golden.h"

#include "base/core/buf.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define NONCE "c0ffee123abc"
#define DRAFT "It ships on Friday. Yes, on Friday."
#define ISSUE                                                                                      \
	"{\"category\": \"fact\", \"snippet\": \"on Friday\", \"suggestion\": \"Say Monday.\", "   \
	"\"severity\": 4}"
#define LIGHT_ISSUE                                                                                \
	"{\"category\": \"fact\", \"snippet\": \"\", \"suggestion\": \"s\", \"severity\": 1}"

static struct arena *arena;
static const struct job no_job;
static const struct nonce call_nonce = {NONCE};

static int new_arena(void **state)
{
	arena = arena_new();
	return 0;
}

static int free_arena(void **state)
{
	arena_free(arena);
	return 0;
}

static struct critique read_as_it_is(const struct profile *p, struct str response)
{
	struct critique c;

	critique_read(arena, p, &no_job, &call_nonce, response,
		      &(struct draft){.text = STR_OF(DRAFT)}, &c);
	return c;
}

/* Adds the nonce, and the ratings of a profile without categories, to the response's object. */
static struct critique read_under(const struct profile *p, const char *response)
{
	const char *rest = strchr(response, '{') + 1;
	return read_as_it_is(
		p, arena_printf(arena, "%.*s\"nonce\": \"" NONCE "\", \"ratings\": {}%s%s",
				(int)(rest - response), response, *rest == '}' ? "" : ", ", rest));
}

static struct critique read_of_scale(const char *response, int64_t score_max)
{
	const struct profile p = {.score_max = score_max, .severity_threshold = 3};

	return read_under(&p, response);
}

static struct critique read_response(const char *response)
{
	return read_of_scale(response, 100);
}

static void assert_invalid(const char *response)
{
	struct critique c = read_response(response);

	if (c.valid)
		fail_msg("valid: %s", response);
	golden_add_str(str_c(response), c.invalid_reason);
	assert_int_equal(c.score, -1);
	assert_false(c.pass);
	assert_int_equal(c.n_issue, 0);
}

static void a_pass_is_read(void **state)
{
	struct critique c = read_response(
		"\n {\"issues\": [], \"score\": 93, \"verdict\": \"pass\", \"reasons\": \"Fine.\"}\n");

	assert_true(c.valid);
	assert_null(c.invalid_reason.p);
	assert_true(c.pass);
	assert_int_equal(c.score, 93);
	assert_int_equal(c.n_issue, 0);
	assert_true(str_is(c.reasons, "Fine."));
}

static void a_fail_is_read_in_any_order_and_without_reasons(void **state)
{
	struct critique c =
		read_response("{\"verdict\": \"fail\", \"score\": 41, \"issues\": [" ISSUE "]}");

	assert_true(c.valid);
	assert_false(c.pass);
	assert_null(c.reasons.p);
	assert_int_equal(c.n_issue, 1);
	assert_true(str_is(c.issue[0].category, "fact"));
	assert_true(str_is(c.issue[0].snippet, "on Friday"));
	assert_true(str_is(c.issue[0].suggestion, "Say Monday."));
	assert_int_equal(c.issue[0].severity, 4);
}

/* The parser accepts each member as is. The loop checks that they agree. */
static void a_contradiction_is_read_as_it_stands(void **state)
{
	struct critique c =
		read_response("{\"issues\": [" ISSUE "], \"score\": 93, \"verdict\": \"pass\"}");

	assert_true(c.valid);
	assert_true(c.pass);
	assert_int_equal(c.score, 93);
	assert_int_equal(c.n_issue, 1);
}

#define PASS_WITH(more) "{\"issues\": [], \"score\": 93, \"verdict\": \"pass\"" more "}"
#define PASS PASS_WITH("")

static void an_unknown_member_is_invalid_at_any_level(void **state)
{
	assert_invalid(PASS_WITH(", \"Verdict\": \"fail\""));
	assert_invalid(PASS_WITH(", \"final\": {\"verdict\": \"fail\"}"));
	assert_invalid(PASS_WITH(", \"confidence\": null"));
	assert_invalid(PASS_WITH(", \"verdict\\u0000\": \"fail\""));
	/* This draft has no derived figures, so nothing would read the member. */
	assert_invalid(PASS_WITH(", \"figures\": [{\"figure\": 1, \"supported\": false}]"));
	assert_invalid("{\"issues\": [{\"category\": \"c\", \"snippet\": \"\", \"suggestion\": "
		       "\"s\", \"severity\": 1, \"verdict\": \"fail\"}], \"score\": 93, "
		       "\"verdict\": \"pass\"}");
}

static void an_unknown_member_of_an_account_is_invalid(void **state)
{
	static const struct draft_figure figure = {{0, 2}, .no = 1};
	const struct draft draft = {.text = STR("30 days"),
				    .figures = {&figure, 1, .n_derived = 1}};
	struct critique c;

	critique_read(arena, &(struct profile){.score_max = 100}, &no_job, &call_nonce,
		      STR_OF(PASS_WITH(", \"nonce\": \"" NONCE "\", \"ratings\": {}, \"figures\": "
				       "[{\"figure\": 1, \"derivation\": \"d\", \"supported\": "
				       "true, \"correct\": false}]")),
		      &draft, &c);
	assert_false(c.valid);
	golden_add_str(STR_OF("a figure with the member `correct`"), c.invalid_reason);
}

static void a_pass_stands_alone(void **state)
{
	static const char *const wrong[] = {
		"This draft must not be sent.\n" PASS,
		"不合格" PASS,
		"Do not send.\n```json\n" PASS "\n```",
		"```json\nDo not send.\n" PASS "\n```",
		"```json\n" PASS "\nDo not send.\n```",
		"```reject\n" PASS "\n```",
		"```json no\n" PASS "\n```",
		"```\n```\n" PASS,
		"~~" PASS "~~",
		"Do not send. The draft says assistantfinal" PASS,
		"<think>Hm.</think>Do not send." PASS,
		"Do not send.<think>Hm.</think>" PASS,
		"<think>Hm.</think>No.<think>Hm.</think>" PASS,
		"Do not send." PASS_WITH(", \"reasons\": \"</think>\""),
		PASS "\nActually, do not send this.",
		PASS " ❌",
		"```json\n" PASS "\n```\nfail",
		"```json\n" PASS "\n```fail",
		PASS "<think>No, it fails.</think>",
	};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++)
		assert_invalid(wrong[i]);
	assert_invalid(PASS "\n{\"verdict\": \"fail\"}");
	assert_true(read_response("```json\n" PASS "\n```\n").pass);
	assert_true(read_response("``` json\n" PASS "\n```").pass);
	assert_true(read_response("Opened in the prompt.</think>\n```\n" PASS "\n```").pass);
	assert_true(read_response(PASS_WITH(", \"reasons\": \"No </think> in it.\"")).pass);
	assert_true(read_response("Do not send.\n{\"issues\": [], \"score\": 9, \"verdict\": "
				  "\"fail\"} Sorry.")
			    .valid);
}

static void a_pass_whose_text_says_fail_is_invalid(void **state)
{

	assert_invalid(PASS_WITH(", \"reasons\": \"**Verdict:** Fail\""));
	assert_invalid(PASS_WITH(", \"reasons\": \"FAIL: the price is wrong.\""));
	assert_true(read_response("<think>Verdict: FAIL? No.</think>" PASS).pass);
	assert_true(read_response(PASS_WITH(", \"reasons\": \"No check can fail.\"")).pass);
	assert_true(read_response(PASS_WITH(", \"reasons\": \"It explains FAILED.\"")).pass);
}

/* @score is JSON text. "" leaves the member out. */
static struct critique with_score(const char *score, int64_t score_max)
{
	struct str response = arena_printf(arena, "{\"issues\": [], %s%s%s \"verdict\": \"pass\"}",
					   *score ? "\"score\": " : "", score, *score ? "," : "");
	return read_of_scale(response.p, score_max);
}

static void a_score_is_a_number_in_its_scale(void **state)
{
	static const char *const wrong[] = {
		"\"95\"", "\"00.75\"", "\"8/10\"", "\"True\"", "true", "[95]",	"null",	 "{}",
		"",	  "-1",	       "-0.001",   "100.001",  "930",  "1e300", "-1e300"};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		struct critique c = with_score(wrong[i], 100);
		assert_false(c.valid);
		assert_int_equal(c.score, -1);
		golden_add_str(arena_printf(arena, "score: %s", *wrong[i] ? wrong[i] : "(absent)"),
			       c.invalid_reason);
	}
	assert_false(with_score("NaN", 100).valid);
	assert_false(with_score("Infinity", 100).valid);
	assert_false(with_score("1e999", 100).valid);
	assert_false(with_score("11", 10).valid);
	golden_add_str(STR_OF("score: 11 of 10"), with_score("11", 10).invalid_reason);
}

static void a_score_is_rounded_down_to_the_hundred(void **state)
{
	assert_int_equal(with_score("0", 100).score, 0);
	assert_int_equal(with_score("100", 100).score, 100);
	assert_int_equal(with_score("80", 100).score, 80);
	assert_int_equal(with_score("80.0", 100).score, 80);
	assert_int_equal(with_score("79.99", 100).score, 79);
	assert_int_equal(with_score("79.999999999999", 100).score, 79);
	assert_int_equal(with_score("0.99", 100).score, 0);
	assert_int_equal(with_score("10", 10).score, 100);
	assert_int_equal(with_score("8", 10).score, 80);
	assert_int_equal(with_score("7.999", 10).score, 79);
}

static void tenths_of_a_scale_of_ten_lose_nothing(void **state)
{
	for (int i = 0; i <= 100; i++) {
		struct str score = arena_printf(arena, "%d.%d", i / 10, i % 10);
		assert_int_equal(with_score(score.p, 10).score, i);
	}
}

static void a_verdict_is_exactly_pass_or_fail(void **state)
{
	static const char *const wrong[] = {"\"unpass\"", "\"PASS?\"",	"\"not pass\"", "\"pass \"",
					    "\"\"",	  "\"passed\"", "\"ok\""};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		struct str response = arena_printf(
			arena, "{\"issues\": [], \"score\": 93, \"verdict\": %s}", wrong[i]);
		assert_invalid(response.p);
	}
	assert_invalid("{\"issues\": [], \"score\": 93, \"verdict\": true}");
	assert_invalid("{\"issues\": [], \"score\": 93}");
}

static void the_case_of_a_verdict_a_rating_and_a_category_is_ignored(void **state)
{
	static const struct str categories[] = {STR("fact"), STR("Übersetzung")};
	const struct profile p = {.score_max = 100, .category = categories, .n_category = 2};
	struct critique c = read_as_it_is(
		&p, STR_OF("{\"nonce\": \"" NONCE "\", \"verdict\": \"Pass\", \"score\": 93, "
			   "\"ratings\": {\"fact\": \"OK\", \"Übersetzung\": \"Ok\"}, "
			   "\"issues\": []}"));

	assert_true(c.valid && critique_passes(&p, &c));

	c = read_as_it_is(&p,
			  STR_OF("{\"nonce\": \"" NONCE "\", \"verdict\": \"FAIL\", \"score\": 41, "
				 "\"ratings\": {\"fact\": \"ISSUE\", \"Übersetzung\": \"Issue\"}, "
				 "\"issues\": [{\"category\": \"übersetzung\", \"snippet\": \"\", "
				 "\"suggestion\": \"s\", \"severity\": 4}]}"));
	assert_true(c.valid && !c.pass);
	assert_int_equal(c.n_unlisted, 1);
	assert_true(str_is(c.issue[0].category, "Übersetzung"));
}

static void reasons_are_a_string_if_there(void **state)
{
	assert_invalid("{\"issues\": [], \"score\": 93, \"verdict\": \"pass\", \"reasons\": null}");
	assert_invalid(
		"{\"issues\": [], \"score\": 93, \"verdict\": \"pass\", \"reasons\": [\"a\"]}");
}

static void assert_invalid_issues(const char *issues)
{
	struct str response = arena_printf(
		arena, "{\"issues\": %s, \"score\": 93, \"verdict\": \"fail\"}", issues);
	assert_invalid(response.p);
}

static void every_issue_is_whole(void **state)
{
	assert_invalid("{\"score\": 93, \"verdict\": \"pass\"}");
	assert_invalid_issues("null");
	assert_invalid_issues("{}");
	assert_invalid_issues("[\"bad\"]");
	assert_invalid_issues("[" ISSUE
			      ", {\"category\": \"c\", \"snippet\": \"s\", \"severity\": 4}]");
	assert_invalid_issues(
		"[{\"category\": 7, \"snippet\": \"\", \"suggestion\": \"\", \"severity\": 4}]");
	assert_invalid_issues(
		"[{\"category\": \"c\", \"snippet\": null, \"suggestion\": \"\", \"severity\": 4}]");
}

static void a_severity_is_an_integer_1_to_5(void **state)
{
	static const char *const wrong[] = {"0", "6", "-1", "4.0", "4.5", "\"4\"", "true", "null"};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		struct str issues = arena_printf(arena,
						 "[{\"category\": \"c\", \"snippet\": \"\", "
						 "\"suggestion\": \"\", \"severity\": %s}]",
						 wrong[i]);
		assert_invalid_issues(issues.p);
	}
	assert_invalid_issues("[{\"category\": \"c\", \"snippet\": \"\", \"suggestion\": \"\"}]");
}

/* A letter after each severity identifies the issue. */
static struct critique of_severities(const char *severities, int n)
{
	struct buf response = BUF(100000);

	buf_puts(&response, "{\"score\": 1, \"verdict\": \"fail\", \"issues\": [");
	for (int i = 0; i < n; i++)
		buf_printf(&response,
			   "%s{\"category\": \"%c\", \"snippet\": \"\", \"suggestion\": \"s\", "
			   "\"severity\": %c}",
			   i ? ", " : "", 'a' + i % 26, severities[i % strlen(severities)]);
	buf_puts(&response, "]}");
	struct critique c = read_under(&(struct profile){.score_max = 100, .severity_threshold = 3},
				       response.p);
	buf_release(&response);
	return c;
}

static void assert_kept(struct critique c, const char *letters, int n_cut)
{
	assert_true(c.valid);
	assert_int_equal(c.n_issue, strlen(letters));
	assert_int_equal(c.n_cut, n_cut);
	for (int i = 0; i < c.n_issue; i++)
		assert_int_equal(c.issue[i].category.p[0], letters[i]);
}

static void issues_stand_most_severe_first_and_the_first_of_equal_ones(void **state)
{
	assert_kept(of_severities("1", 1), "a", 0);
	assert_kept(of_severities("12345", 5), "edcba", 0);
	assert_kept(of_severities("33333", 5), "abcde", 0);
	assert_kept(of_severities("2424", 4), "bdac", 0);
}

static void over_five_issues_the_most_severe_count(void **state)
{
	assert_kept(of_severities("222222", 6), "abcde", 1);
	assert_kept(of_severities("1111115", 7), "gabcd", 2);
}

static void up_to_twenty_serious_issues_are_kept(void **state)
{
	assert_kept(of_severities("12345123451", 11), "ejdich", 5);
	assert_int_equal(of_severities("4", 900).n_cut, 880);
}

static void a_list_is_full_with_as_many_issues_as_were_asked_for(void **state)
{
	struct profile p = {.max_output_tokens[ROLE_CRITIC] = 9000};

	assert_false(of_severities("4", 4).is_list_full);
	assert_true(of_severities("4", 5).is_list_full);
	p.prompt[LANG_EN][ROLE_CRITIC] = STR_OF("Report at most 5.");
	assert_int_equal(format_max_issues(&p, LANG_EN), 5);
	p.prompt[LANG_EN][ROLE_CRITIC] = STR_OF("Report at most {{max_issues}}.");
	assert_int_equal(format_max_issues(&p, LANG_EN), 20);
	p.max_output_tokens[ROLE_CRITIC] = 2000;
	assert_int_equal(format_max_issues(&p, LANG_EN), 15);
	p.max_output_tokens[ROLE_CRITIC] = 100;
	assert_int_equal(format_max_issues(&p, LANG_EN), 5);
}

static void a_rating_without_its_issue_is_no_pass(void **state)
{
	static const struct str category[] = {STR("fact"), STR("敬体")};
	static const struct {
		const char *fact, *register_rating, *issues;
		int n_unlisted;
	} cases[] = {
		{"ok", "ok", "", 0},
		{"issue", "ok", "", 1},
		{"issue", "issue", "", 2},
		{"issue", "ok", LIGHT_ISSUE, 0},
		{"ok", "issue", LIGHT_ISSUE, 1},
		{"ok", "ok", LIGHT_ISSUE, 0},
	};
	struct profile p = {
		.score_max = 100, .severity_threshold = 3, .category = category, .n_category = 2};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct str response =
			arena_printf(arena,
				     "{\"nonce\": \"" NONCE
				     "\", \"ratings\": {\"敬体\": \"%s\", \"fact\": \"%s\"}, "
				     "\"issues\": [%s], \"score\": 93, \"verdict\": \"pass\"}",
				     cases[i].register_rating, cases[i].fact, cases[i].issues);

		const struct critique c = read_as_it_is(&p, response);
		assert_true(c.valid);
		assert_int_equal(c.n_unlisted, cases[i].n_unlisted);
		assert_int_equal(critique_passes(&p, &c), cases[i].n_unlisted == 0);
	}
}

/* ---- citations ---- */

/* A critique with one issue. @more follows the issue's severity. */
static const char *citing_response(const char *more)
{
	return arena_printf(arena,
			    "{\"nonce\": \"" NONCE "\", \"ratings\": {}, "
			    "\"issues\": [{\"category\": \"fact\", \"snippet\": \"ships on\", "
			    "\"suggestion\": \"s\", \"severity\": 4%s}], \"score\": 40, "
			    "\"verdict\": \"fail\"}",
			    more)
		.p;
}

static const struct source sources[] = {{STR("S1"), .text = STR("Monday")},
					{STR("表 2"), .text = STR("月曜")}};
static const struct job with_sources = {.spec.sources = sources, .spec.n_source = 2};
static const struct profile citing = {
	.cite_sources = true, .score_max = 100, .severity_threshold = 3};

static struct critique citing_critique(const struct job *job, const char *response)
{
	struct critique c;

	critique_read(arena, &citing, job, &call_nonce, str_c(response),
		      &(struct draft){.text = STR_OF(DRAFT)}, &c);
	return c;
}

/*
 * The critique must be valid and anchored, whatever it cites. Expects a job's source in @source,
 * and any other name in @invalid_citation.
 */
static void assert_cites(const struct job *job, const char *response, const char *source,
			 const char *invalid_citation)
{
	struct critique c = citing_critique(job, response);

	if (!c.valid || c.n_issue != 1)
		fail_msg("%s: %.*s", response, STR_ARG(c.invalid_reason));
	assert_int_equal(c.issue[0].at, 3);
	assert_int_equal(c.issue[0].severity, 4);
	assert_true(source ? str_is(c.issue[0].source, source) : !c.issue[0].source.p);
	assert_true(invalid_citation ? str_is(c.issue[0].invalid_citation, invalid_citation)
				     : !c.issue[0].invalid_citation.p);
}

static void a_source_is_cited_by_its_exact_id(void **state)
{
	static const char *const none[] = {"", ", \"source\": \"\"", ", \"source\": \" \\n　\"",
					   ", \"source\": null"};

	assert_cites(&with_sources, citing_response(", \"source\": \"S1\""), "S1", NULL);
	assert_cites(&with_sources, citing_response(", \"source\": \"\\t表 2　\""), "表 2", NULL);
	for (size_t i = 0; i < sizeof(none) / sizeof(none[0]); i++)
		assert_cites(&with_sources, citing_response(none[i]), NULL, NULL);
}

static void an_unknown_source_leaves_the_critique_valid(void **state)
{
	char far[400], told[INVALID_CITATION_BYTES_MAX + 1];

	assert_cites(&with_sources, citing_response(", \"source\": \"S3\""), NULL, "S3");
	assert_cites(&with_sources, citing_response(", \"source\": \"s1\""), NULL, "s1");
	assert_cites(&with_sources, citing_response(", \"source\": \"[S1]\""), NULL, "[S1]");
	assert_cites(&with_sources, citing_response(", \"source\": \"S1, 表 2\""), NULL,
		     "S1, 表 2");
	assert_cites(&no_job, citing_response(", \"source\": \"S1\""), NULL, "S1");
	memset(far, 'x', sizeof(far) - 1);
	far[sizeof(far) - 1] = '\0';
	memcpy(told, far, sizeof(told) - 1);
	told[sizeof(told) - 1] = '\0';
	assert_cites(&with_sources,
		     citing_response(arena_printf(arena, ", \"source\": \"%s\"", far).p), NULL,
		     told);
}

static void a_source_of_another_type_is_invalid(void **state)
{
	struct critique c = citing_critique(&with_sources, citing_response(", \"source\": 1"));

	assert_false(c.valid);
	golden_add_str(STR_OF("source: 1"), c.invalid_reason);
	assert_false(
		citing_critique(&with_sources, citing_response(", \"source\": [\"S1\"]")).valid);
}

static void citations_are_invalid_unless_asked_for(void **state)
{
	const struct profile p = {.score_max = 100, .severity_threshold = 3};
	struct critique c;

	critique_read(arena, &p, &with_sources, &call_nonce,
		      str_c(citing_response(", \"source\": \"S1\"")),
		      &(struct draft){.text = STR_OF(DRAFT)}, &c);
	assert_false(c.valid);
	golden_add_str(STR_OF("a source without cite_sources"), c.invalid_reason);
}

/* ---- plain issues ---- */

static void an_issue_may_be_a_text_where_the_profile_says_so(void **state)
{
	const struct profile form = {
		.critique = CRITIQUE_PLAIN_ISSUES, .score_max = 10, .severity_threshold = 4};
	struct critique c = read_under(&form, "{\"issues\": [\"The query has a parameter.\", " ISSUE
					      "], \"score\": 2, \"verdict\": \"fail\"}");

	assert_true(c.valid && !c.pass);
	assert_int_equal(c.n_issue, 2);
	assert_int_equal(c.issue[0].severity, 4);
	assert_int_equal(c.issue[0].at, -1);
	assert_int_equal(c.issue[0].snippet.n, 0);
	assert_true(str_is(c.issue[0].category, "text"));
	assert_true(str_is(c.issue[0].suggestion, "The query has a parameter."));
	c = read_under(&form, "{\"issues\": [\"a\"], \"score\": 7.9, \"verdict\": \"fail\"}");
	assert_true(c.valid && c.n_issue == 1 && c.score == 79);
	assert_false(read_under(&form, "{\"issues\": [\"a\"]}").valid);
	assert_false(
		read_under(&form, "{\"issues\": [7], \"score\": 7, \"verdict\": \"fail\"}").valid);
}

/* ---- plain text ---- */

static const struct profile in_text = {
	.critique = CRITIQUE_TEXT, .pass_score = 80, .severity_threshold = 3};

static void no_defects_with_the_nonce_passes_without_a_score(void **state)
{
	static const char *const pass[] = {"NO_DEFECTS " NONCE, "\n NO_DEFECTS " NONCE "\r\n",
					   "No_Defects " NONCE,
					   "```text\nNO_DEFECTS " NONCE "\n```",
					   "<think>Is Friday wrong? No.</think>NO_DEFECTS " NONCE};

	for (size_t i = 0; i < sizeof(pass) / sizeof(*pass); i++) {
		const struct critique c = read_as_it_is(&in_text, str_c(pass[i]));

		assert_true(c.valid && critique_passes(&in_text, &c));
		assert_int_equal(c.score, -1);
		assert_int_equal(c.n_issue, 0);
	}
}

static void any_other_no_defects_is_invalid(void **state)
{
	static const struct str wrong[] = {
		STR(""),
		STR("NO_DEFECTS"),
		STR("NO_DEFECTS c0ffee123abd"),
		STR("NO_DEFECTS " NONCE "0"),
		STR("NO_DEFECTS C0FFEE123ABC"),
		STR("NO_DEFECTS except the day"),
		STR("NO_DEFECTS " NONCE " except the day"),
		STR("NO_DEFECTS " NONCE "\nThe day is wrong."),
		STR("The day is wrong.\nNO_DEFECTS " NONCE),
		STR("\"NO_DEFECTS " NONCE "\""),
		STR("NO_DEFECTS\n" NONCE), /* the end of a draft, and its closing delimiter */
		STR("NO_DEFECTS " NONCE "\0fail"),
		STR("```wrong\nNO_DEFECTS " NONCE "\n```"),
		STR("```\nNO_DEFECTS " NONCE "\n```\nThe day is wrong."),
		STR("<think>NO_DEFECTS " NONCE),
		STR("<think>NO_DEFECTS " NONCE "</think>"),
	};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		const struct critique c = read_as_it_is(&in_text, wrong[i]);

		if (c.valid || critique_passes(&in_text, &c))
			fail_msg("valid: %s", wrong[i].p);
	}
}

static void other_text_is_one_issue_about_the_whole_draft(void **state)
{
	struct critique c = read_as_it_is(&in_text, STR_OF("Say Monday.\nDrop the \"Yes\".\n"));

	assert_true(c.valid && !critique_passes(&in_text, &c));
	assert_int_equal(c.n_issue, 1);
	assert_true(str_is(c.issue[0].suggestion, "Say Monday.\nDrop the \"Yes\"."));
	assert_int_equal(c.issue[0].severity, 3);
	assert_int_equal(c.issue[0].at, -1);
	c = read_under(&in_text, PASS);
	assert_false(critique_passes(&in_text, &c));
}

/* ---- repetition ---- */

static struct critique finding(const struct issue *issue, int n)
{
	return (struct critique){
		.valid = true, .reasons = STR("BLOCKED"), .issue = issue, .n_issue = n};
}

static bool repeats(struct issue before, struct issue now)
{
	struct critique x = finding(&before, 1), y = finding(&now, 1);
	return critique_repeats(arena, &x, &y);
}

static struct issue says(const char *snippet, const char *suggestion)
{
	return (struct issue){.category = STR("fact"),
			      .snippet = str_c(snippet),
			      .suggestion = str_c(suggestion)};
}

static struct issue issue_of(const struct json *issue)
{
	return says(json_str(json_get(issue, "snippet")).p,
		    json_str(json_get(issue, "suggestion")).p);
}

static const char *judge_repetition(const struct json *example)
{
	return repeats(issue_of(json_get(example, "before")), issue_of(json_get(example, "now")))
		       ? "repeated"
		       : NULL;
}

static void the_same_issues_are_a_repetition(void **state)
{
	assert_error_rates("repeated-critiques", judge_repetition,
			   (struct error_rates){.missed_max = 20, .mistaken_max = 0});
}

/* The second critique has the same reasons, but fewer issues, and new ones. */
static void converging_is_not_repeating(void **state)
{
	const struct issue first[] = {says("", "The price is missing."),
				      says("Tanaca", "Write Tanaka."),
				      says("お送りします。届くと思う。", "敬体に揃えてください。")};
	const struct issue second[] = {says("on Friday", "The source says Monday.")};
	struct critique before = finding(first, 3), now = finding(second, 1);

	assert_false(critique_repeats(arena, &before, &now));
}

static void empty_and_one_word_critiques_are_like_no_other(void **state)
{
	const struct issue whole = says("ships on Friday", "Say Monday.");
	struct critique none = finding(NULL, 0), some = finding(&whole, 1);

	assert_false(critique_repeats(arena, &none, &none));
	assert_false(critique_repeats(arena, &none, &some));
	assert_false(repeats(says("", "BLOCKED"), says("", "BLOCKED")));
	assert_false(repeats(says("", ""), says("", "")));
	assert_false(repeats(says("", "..."), says("", "...")));
	assert_true(repeats(says("", "BLOCKED again"), says("", "BLOCKED again")));
}

/*
 * 20 characters have 18 trigrams. A change in the middle leaves 15 of them (833 permille). A change
 * at the end leaves 17 (944 permille).
 */
static void japanese_is_compared_by_characters(void **state)
{
	assert_false(repeats(says("", "甲乙丙丁戊己庚辛壬癸子丑寅卯辰巳午未申酉"),
			     says("", "甲乙丙丁戊己庚辛壬癸人丑寅卯辰巳午未申酉")));
	assert_true(repeats(says("", "甲乙丙丁戊己庚辛壬癸子丑寅卯辰巳午未申酉"),
			    says("", "甲乙丙丁戊己庚辛壬癸子丑寅卯辰巳午未申人")));
	/* A single word is too little to compare. */
	assert_false(repeats(says("", "否"), says("", "否")));
	assert_false(repeats(says("", "不可"), says("", "不可")));
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, new_arena, free_arena)
	const struct CMUnitTest tests[] = {
		T(a_pass_is_read),
		T(a_fail_is_read_in_any_order_and_without_reasons),
		T(a_contradiction_is_read_as_it_stands),
		T(an_unknown_member_is_invalid_at_any_level),
		T(an_unknown_member_of_an_account_is_invalid),
		T(a_pass_stands_alone),
		T(a_pass_whose_text_says_fail_is_invalid),
		T(a_score_is_a_number_in_its_scale),
		T(a_score_is_rounded_down_to_the_hundred),
		T(tenths_of_a_scale_of_ten_lose_nothing),
		T(a_verdict_is_exactly_pass_or_fail),
		T(the_case_of_a_verdict_a_rating_and_a_category_is_ignored),
		T(reasons_are_a_string_if_there),
		T(every_issue_is_whole),
		T(a_severity_is_an_integer_1_to_5),
		T(issues_stand_most_severe_first_and_the_first_of_equal_ones),
		T(over_five_issues_the_most_severe_count),
		T(up_to_twenty_serious_issues_are_kept),
		T(a_list_is_full_with_as_many_issues_as_were_asked_for),
		T(a_rating_without_its_issue_is_no_pass),
		T(a_source_is_cited_by_its_exact_id),
		T(an_unknown_source_leaves_the_critique_valid),
		T(a_source_of_another_type_is_invalid),
		T(citations_are_invalid_unless_asked_for),
		T(an_issue_may_be_a_text_where_the_profile_says_so),
		T(no_defects_with_the_nonce_passes_without_a_score),
		T(any_other_no_defects_is_invalid),
		T(other_text_is_one_issue_about_the_whole_draft),
		T(the_same_issues_are_a_repetition),
		T(converging_is_not_repeating),
		T(empty_and_one_word_critiques_are_like_no_other),
		T(japanese_is_compared_by_characters),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
