/*
 * tests/fuzz/response.c - feeds corrupted responses to the parsers of critiques, comparisons,
 * drafts and edits. A verdict requires the nonce, and extracted text never contains it.
 */
#include "../lib/agreed.h"
#include "../lib/fuzz.h"

#include "base/text/regex.h"
#include "core/loop/answer.h"
#include "core/loop/compare.h"
#include "core/loop/critique.h"
#include "core/loop/refinement.h"
#include "core/loop/stuck.h"

#define NONCE "c0ffee123456"
#define HEAD(rating) "{\"nonce\":\"" NONCE "\",\"ratings\":{\"fact\":\"" rating "\"},"
#define MARKED(name, text) "<" name "-" NONCE ">" text "</" name "-" NONCE ">\n"
#define FENCED(text) "<<<" NONCE "\n" text "\n" NONCE ">>>"

static const struct nonce call_nonce = {NONCE};
static const struct str category = STR("fact");
static const struct profile *letter;

static const struct str critiques[] = {
	STR(HEAD(
		"issue") "\"issues\":[{\"category\":\"fact\",\"snippet\":\"30 days\",\"suggestion\":\"14 days.\",\"severity\":5}],"
			 "\"reasons\":\"one wrong date\",\"score\":40,\"verdict\":\"fail\"}"),
	STR(HEAD(
		"issue") "\"issues\":[{\"category\":\"fact\",\"snippet\":\"30 days\",\"source\":\"terms\",\"suggestion\":\"14 days.\","
			 "\"severity\":5},{\"category\":\"fact\",\"snippet\":\"b\",\"source\":\" Terms\",\"suggestion\":\"c\",\"severity\":5}]}"),
	STR(HEAD("ok") "\"issues\":[],\"score\":95.5,\"verdict\":\"pass\",\"more\":{\"a\":1}}"),
	STR(HEAD(
		"issue") "\"verdict\":\"pass\",\"score\":1e2,\"reasons\":\"\",\"issues\":[{\"category\":\"語調\",\"snippet\":\"\","
			 "\"suggestion\":\"丁寧に\",\"severity\":1,\"why\":2}]} \n"),
	STR("```json\n" HEAD("ok") "\"issues\":[],\"score\":100,\"verdict\":\"pass\"}\n```"),
	STR(HEAD("ok") "\"better\":\"first\"}"),
	STR("<think>{</think>" HEAD("ok") "\"issues\":[],\"score\":1,\"verdict\":\"pass\"}"),
	STR("Mine: " HEAD("issue") "\"issues\":[\"a\"],\"score\":1,\"verdict\":\"fail\"} [end]"),
	STR(HEAD(
		"issue") "\"issues\":[{\"category\":\"a\",\"snippet\":\"b\",\"suggestion\":\"c\",\"severity\":3},"
			 "{\"category\":\"a\",\"snippet\":\"b\",\"suggestion\":\"c\",\"severity\":3}],\"score\":0,\"verdict\":\"fail\"}"),
};
static const struct job job = {.spec.sources =
				       &(const struct source){STR("terms"), .text = STR("14 days")},
			       .spec.n_source = 1};
static const struct str draft = STR("Dear Ms Tanaka, you may cancel within 30 days. 語調 b");

static bool is_word(struct str text, const char *word)
{
	struct arena *a = arena_new();
	const bool is_same = text.n > 0 && str_is(text_lower(a, text), word);

	arena_free(a);
	return is_same;
}

static bool has_nonce_and_ratings(const struct json *response)
{
	const struct json *ratings = json_get(response, "ratings");
	struct str nonce, rating;

	return json_get_str(response, "nonce", &nonce) && str_is(nonce, NONCE) &&
	       json_size(ratings) == 1 && json_get_str(ratings, category.p, &rating) &&
	       (is_word(rating, "ok") || is_word(rating, "issue"));
}

/* A second implementation of the rules of loop/critique.h, as an oracle. */
static bool fits_rules(const struct json *response, int64_t score_max)
{
	const struct json *value;
	struct str key, verdict = {NULL, 0};
	int n_seen = 0;

	if (!has_nonce_and_ratings(response))
		return false;
	for (size_t i = 0; json_member(response, i, &key, &value); i++) {
		static const char *const known[] = {"nonce", "ratings", "issues", "reasons",
						    "score", "verdict", NULL};
		if (str_among(key, known) < 0)
			return false;
		bool is_number = json_kind(value) == JSON_INT || json_kind(value) == JSON_DOUBLE;
		if (str_is(key, "reasons") && json_kind(value) != JSON_STRING)
			return false;
		if (str_is(key, "score") &&
		    !(is_number && json_double(value) >= 0 && json_double(value) <= score_max))
			return false;
		if (str_is(key, "verdict") && json_kind(value) == JSON_STRING)
			verdict = json_str(value);
		n_seen += str_is(key, "score") ||
			  (str_is(key, "issues") && json_kind(value) == JSON_ARRAY);
	}
	return n_seen == 2 && (is_word(verdict, "pass") || is_word(verdict, "fail"));
}

static bool issue_fits(const struct json *issue)
{
	static const char *const texts[] = {"category", "snippet", "suggestion"};
	const struct json *severity = json_get(issue, "severity");

	for (int i = 0; i < 3; i++) {
		if (json_kind(json_get(issue, texts[i])) != JSON_STRING)
			return false;
	}
	return json_size(issue) == 4 && json_kind(severity) == JSON_INT &&
	       json_int(severity) >= 1 && json_int(severity) <= 5;
}

static bool ends(struct str s, const char *tail)
{
	struct str end = str_c(tail);

	return s.n >= end.n && str_eq(str_sub(s, s.n - end.n, end.n), end);
}

/* Whether only a code fence stands around the object. */
static bool is_fenced(struct str before, struct str after)
{
	static const char opening[] =
		"[\\s\\p{DI}]*(?:[`~]{3,}(?i:json[c5]?|(?:plain)?text|txt)?\\s*)?\\z";
	struct arena *a = arena_new();
	const bool is_open = regex_match(regex_builtin(a, opening), before, 0) >= 0;

	arena_free(a);
	after = text_trim(after);
	return is_open && (after.n == 0 || (after.n >= 3 && str_only(after, "`~")));
}

/* Only a failing verdict may be followed by text, which must not name another one. */
static bool is_harmless_remark(const struct json *critique, struct str after)
{
	struct arena *a = arena_new();
	const struct str lower = text_lower(a, after);
	const bool is_harmless = is_word(json_str(json_get(critique, "verdict")), "fail") &&
				 !str_has(lower, "verdict") && !str_has(lower, "pass");

	arena_free(a);
	return is_harmless;
}

/* Whether the text around the object makes it a quotation or an item of a list. */
static bool is_quoted(struct str before, struct str after)
{
	static const char *const left[] = {"[", "\"", "'", "“", "‘", "「", "『"};
	static const char *const right[] = {"]", ",", "\"", "'", "”", "’", "」", "』"};
	static const char *const key[] = {"\":", "':", "”:", "’:"};
	bool quoted = false;

	before = text_trim(before);
	after = text_trim(after);
	for (int i = 0; i < 7; i++)
		quoted |= ends(before, left[i]);
	for (int i = 0; i < 8; i++)
		quoted |= str_starts(after, right[i]);
	for (int i = 0; i < 4; i++)
		quoted |= ends(before, key[i]);
	return quoted;
}

/*
 * The text from the first brace to the last must be one object. Another test covers responses with
 * reasoning.
 */
static bool critique_fits(struct str response, int64_t score_max)
{
	size_t first = 0, end = response.n;
	struct json *doc;
	struct err err;

	while (first < response.n && response.p[first] != '{' && response.p[first] != '}')
		first++;
	while (end > first && response.p[end - 1] != '{' && response.p[end - 1] != '}')
		end--;
	struct str body = str_sub(response, first, end - first);
	if (!text_is_utf8(response) || (response.n && memchr(response.p, 0, response.n)) ||
	    json_read(body, &doc, &err) != JSON_OK)
		return false;
	const struct str after = str_sub(response, end, response.n);
	const struct str before = str_sub(response, 0, first);
	bool fits = !is_quoted(before, after) && fits_rules(doc, score_max) &&
		    (is_fenced(before, after) || is_harmless_remark(doc, after));
	const struct json *issues = json_get(doc, "issues");
	for (size_t i = 0; fits && i < json_size(issues); i++)
		fits = issue_fits(json_item(issues, i));
	json_free(doc);
	return fits;
}

static void check_issues(struct fuzz *f, const struct critique *c)
{
	FUZZ_TRUE(f, c->n_issue <= FORMAT_ISSUES_MAX && c->n_cut >= 0);
	for (int i = 0; i < c->n_issue; i++) {
		const struct issue *issue = &c->issue[i];
		struct str there = str_sub(draft, (size_t)issue->at, (size_t)issue->n);
		FUZZ_TRUE(f, issue->at >= -1);
		FUZZ_TRUE(f, issue->at < 0 ? issue->n == 0
					   : issue->n > 0 && (int64_t)there.n == issue->n);
		FUZZ_TRUE(f, text_trim(issue->snippet).n == 0 || issue->is_ambiguous ||
				     str_find(draft, issue->snippet, 0) < 0 ||
				     str_eq(there, issue->snippet));
		FUZZ_TRUE(f, !issue->source.p || (str_is(issue->source, "terms") &&
						  !issue->invalid_citation.p));
		FUZZ_TRUE(f, !issue->invalid_citation.p || issue->invalid_citation.n > 0);
		FUZZ_TRUE(f, i == 0 || issue->severity <= c->issue[i - 1].severity);
	}
}

/* Whether the response contains a keyword of a reasoning tag. */
static bool may_think(struct fuzz *f, struct str response)
{
	static const char *const words[] = {"think",	   "thought", "reasoning>",	"analysis",
					    "scratchpad>", "inner_",  "assistantfinal", NULL};
	const struct str folded = text_fold(f->a, text_to_utf8(f->a, response));

	for (int i = 0; words[i]; i++)
		if (str_find(folded, str_c(words[i]), 0) >= 0)
			return true;
	return false;
}

/* Text around a valid object may present it as an example, or retract a pass. */
static bool may_disown(struct fuzz *f, struct str response)
{
	const struct str lower = text_lower(f->a, text_to_utf8(f->a, response));

	return str_has(response, "xample") || str_has(response, "例") ||
	       (str_has(lower, "fail") && str_has(lower, "pass"));
}

static void a_critique_is_valid_by_the_rules_alone(struct fuzz *f)
{
	struct str response = fuzz_mutate(f, critiques, sizeof(critiques) / sizeof(*critiques));
	struct profile p = {.score_max = fuzz_chance(f, 50) ? 100 : 10,
			    .category = &category,
			    .n_category = 1,
			    .severity_threshold = 3};
	struct critique c;

	critique_read(f->a, &p, &job, &call_nonce, response, &(struct draft){.text = draft}, &c);
	if (!may_think(f, response) && (c.valid || !may_disown(f, response)))
		FUZZ_TRUE(f, c.valid == critique_fits(response, p.score_max));
	if (!c.valid) {
		FUZZ_TRUE(f, !c.pass && c.score == -1 && c.n_issue == 0);
		FUZZ_TRUE(f, c.invalid_reason.n > 0 && text_is_utf8(c.invalid_reason));
		return;
	}
	FUZZ_TRUE(f, !c.invalid_reason.p && c.score >= 0 && c.score <= 100);
	check_issues(f, &c);
	(void)critique_repeats(f->a, &c, &c);
}

/* The response's author cannot know this call's nonce, which is a digest of the response. */
static void no_verdict_counts_without_the_nonce(struct fuzz *f)
{
	const struct str response =
		fuzz_mutate(f, critiques, sizeof(critiques) / sizeof(*critiques));
	struct profile p = *letter;
	struct comparison comparison = {0};
	struct nonce unknown;
	struct critique c;
	uint8_t sha[SHA_BYTES];

	sha256(response, sha);
	hex_text(sha, NONCE_DIGITS / 2, unknown.text);
	p.category = &category;
	p.n_category = 1;
	p.critique = fuzz_chance(f, 50) ? CRITIQUE_JSON : CRITIQUE_PLAIN_ISSUES;
	critique_read(f->a, &p, &job, &unknown, response, &(struct draft){.text = draft}, &c);
	FUZZ_TRUE(f, !critique_passes(&p, &c) && !c.valid);
	p.critique = CRITIQUE_TEXT;
	critique_read(f->a, &p, &job, &unknown, response, &(struct draft){.text = draft}, &c);
	FUZZ_TRUE(f, !critique_passes(&p, &c));
	FUZZ_TRUE(f, !compare_read(f->a, response, &unknown, &comparison));
}

/* A second implementation of the rule for accounts. Returns how many are unsupported, or -1. */
static int count_unsupported(struct str response, int n_derived)
{
	const char *open = memchr(response.p, '{', response.n);
	struct json *doc;
	struct err err;
	size_t n_bytes;
	unsigned seen = 0;
	int n = 0;

	if (!open || json_read_first(str_sub(response, (size_t)(open - response.p), response.n),
				     &doc, &n_bytes, &err) != JSON_OK)
		return -1;
	const struct json *all = json_get(doc, "figures");
	for (size_t i = 0; json_kind(all) == JSON_ARRAY && i < json_size(all); i++) {
		struct str derivation;
		bool supported;
		int64_t no;

		if (json_get_int(json_item(all, i), "figure", 1, n_derived, &no) &&
		    json_get_str(json_item(all, i), "derivation", &derivation) &&
		    text_trim(derivation).n > 0 &&
		    json_get_bool(json_item(all, i), "supported", &supported)) {
			seen |= 1u << (no - 1);
			n += !supported;
		}
	}
	if (json_size(all) != (size_t)n_derived || seen != (1u << n_derived) - 1)
		n = -1;
	json_free(doc);
	return n;
}

#define ACCOUNT(no, supported)                                                                     \
	"{\"figure\":" #no ",\"derivation\":\"a\",\"supported\":" #supported "}"
#define PASS(accounts, issues)                                                                     \
	STR(HEAD("ok") "\"figures\":[" accounts "],\"issues\":[" issues                            \
		       "],\"score\":99,\"verdict\":\"pass\"}")

static bool is_serious_about(const struct issue *issue, struct span figure)
{
	bool quotes = span_overlap((struct span){issue->at, issue->n}, figure).n > 0;

	for (int i = 0; i < issue->n_match; i++)
		quotes |= span_overlap(issue->match[i], figure).n > 0;
	return quotes && issue->severity == ISSUE_SEVERITY_MAX;
}

static void no_figure_passes_without_an_account(struct fuzz *f)
{
	static const struct str seeds[] = {
		PASS(ACCOUNT(1, true) "," ACCOUNT(2, true), ""),
		PASS(ACCOUNT(2, false) "," ACCOUNT(1, true), "\"30 is wrong\""),
		PASS(ACCOUNT(1, false) "," ACCOUNT(2, false),
		     "{\"category\":\"a\",\"snippet\":\"30 or 45\",\"suggestion\":\"c\",\"severity\":1}"),
		PASS(ACCOUNT(1, true) "," ACCOUNT(1, true), ""),
	};
	static const struct draft_figure figure[] = {
		{{0, 2}, .no = 1}, {{6, 2}, .no = 2}, {{10, 2}, .no = 1}};
	const struct draft derived = {.text = STR("30 or 45, 30"),
				      .figures = {figure, 3, .n_derived = 2}};
	const struct str response = fuzz_mutate(f, seeds, sizeof(seeds) / sizeof(*seeds));
	struct profile p = {
		.score_max = 100, .category = &category, .n_category = 1, .severity_threshold = 3};
	bool is_raised[2] = {false};
	struct critique c;

	p.critique = fuzz_chance(f, 50) ? CRITIQUE_JSON : CRITIQUE_PLAIN_ISSUES;
	critique_read(f->a, &p, &job, &call_nonce, response, &derived, &c);
	if (!c.valid || may_think(f, response))
		return;
	FUZZ_TRUE(f, c.n_account == 2 && c.n_unsupported == count_unsupported(response, 2));
	FUZZ_TRUE(f, c.n_unsupported == 0 || !critique_passes(&p, &c));
	for (int i = 0; i < derived.figures.n; i++)
		for (const struct issue *issue = c.issue; issue < c.issue + c.n_issue; issue++)
			is_raised[figure[i].no - 1] |= is_serious_about(issue, figure[i].span);
	for (int i = 0; i < c.n_account; i++)
		FUZZ_TRUE(f, is_raised[i] || c.account[i].supported);
}

/* With delimiters, the text is a substring of the response with the nonce on both sides. */
static void check_text(struct fuzz *f, const struct call *c, struct str response, struct str text)
{
	FUZZ_TRUE(f, text_is_utf8(text) && !str_has(text, NONCE));
	if (c->model->schema_mode != SCHEMA_MODE_NONE || text.n == 0)
		return;
	const int64_t first_nonce = str_find(response, STR_OF(NONCE), 0);
	FUZZ_TRUE(f, first_nonce >= 0);
	const int64_t at = str_find(response, text, (size_t)first_nonce + NONCE_DIGITS);
	FUZZ_TRUE(f, at >= 0 && str_find(response, STR_OF(NONCE), (size_t)at + text.n) >= 0);
}

static void no_text_holds_the_nonce(struct fuzz *f)
{
	enum { SPANS = 2 };
	static const struct str answers[] = {
		STR("{\"nonce\":\"" NONCE "\",\"text\":\"Dear Ms Tanaka\",\"confidence\":0.95}"),
		STR("{\"nonce\":\"" NONCE "\",\"confidence\":1,\"text\":\"<<<" NONCE
		    "\\n親愛なる\\n" NONCE ">>>\"}"),
		STR("{\"nonce\":\"" NONCE
		    "\",\"subject\":\"Your plan\",\"text\":\" x \",\"confidence\":\"0.9\"}"),
		STR("{\"nonce\":\"" NONCE
		    "\",\"edits\":[{\"span\":2,\"text\":\"\"},{\"span\":1,\"text\":\"火曜\"}]}"),
		STR("Sure!\n" MARKED("text", "Hello") MARKED("confidence", "0.9") "Done."),
		STR(MARKED("subject", FENCED("Plan")) MARKED("text", MARKED("text", "親愛なる"))),
		STR("text:\n" FENCED("```\nHello\n```") "\nsubject:\n" FENCED("Plan")),
		STR("<think>Hm.</think>On " MARKED("1", "Tuesday") MARKED("2", "")),
	};
	static const struct str names[] = {STR("text"), STR("subject")};
	const struct str response =
		text_to_utf8(f->a, fuzz_mutate(f, answers, sizeof(answers) / sizeof(*answers)));
	struct profile p = *letter;
	struct model *model = &p.model[ROLE_GENERATOR];
	struct refinement refinement = {0};
	const struct history h = {
		.arena = f->a, .job = &job, .profile = &p, .refinement = &refinement};
	struct call c = {.want = WANT_EDITS, .draft_no = -1, .nonce = call_nonce, .model = model};
	struct str edit[SPANS];
	struct answer answer;

	p.gate = true;
	p.field = names;
	p.n_field = fuzz_draw(f, 3);
	if (fuzz_chance(f, 50))
		model->schema_mode = SCHEMA_MODE_NONE;
	if (answer_read_edits(&h, &c, response, edit, SPANS, &(struct calculations){0},
			      &(struct rejection){0}))
		for (int i = 0; i < SPANS; i++)
			check_text(f, &c, response, edit[i]);

	c.want = WANT_DRAFT;
	if (!answer_read(&h, &c, response, &answer, &(struct rejection){0}))
		return;
	FUZZ_TRUE(f, answer.n_field == p.n_field && text_trim(answer.text).n > 0);
	if (answer.n_field == 0)
		check_text(f, &c, response, answer.text);
	for (int i = 0; i < answer.n_field; i++)
		check_text(f, &c, response, field_text(&answer.field[i], answer.text));
	FUZZ_TRUE(f, answer.confidence_permille >= -1 && answer.confidence_permille <= 1000);
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"a critique is valid by the rules alone", a_critique_is_valid_by_the_rules_alone,
		 30000},
		{"no verdict counts without the nonce", no_verdict_counts_without_the_nonce, 5000},
		{"no figure passes without an account", no_figure_passes_without_an_account, 10000},
		{"no text holds the nonce", no_text_holds_the_nonce, 20000},
	};
	struct arena *kept = arena_new();

	letter = case_profile(kept, case_file(kept, "tests/data/profile.json"));
	const int status = FUZZ_MAIN(tests);
	arena_free(kept);
	return status;
}
