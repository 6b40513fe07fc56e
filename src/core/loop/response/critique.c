/*
 * core/loop/response/critique.c - parses a critic's response as specified in loop/critique.h. It
 * also converts failed checks to issues.
 */
#include "core/loop/critique.h"

#include "accounts.h"
#include "base/text/text.h"
#include "core/job/anchor.h"
#include "core/loop/response/reasoning.h"
#include "rulings.h"

#include <math.h>
#include <sys/param.h>

static const struct str text_category = STR("text"); /* default for plain-string issues */

/* Parser state. */
struct parser {
	struct arena *a;
	const struct profile *profile;
	const struct job *job;
	const struct nonce *nonce;
	const struct draft *draft;
	struct critique *out;
	struct err *err;
};

static bool read_str(const struct parser *r, const struct json *object, const char *key,
		     struct str *out)
{
	if (!json_get_str(object, key, out))
		return format_wrong_type(object, key, "a string", r->err);
	*out = arena_str(r->a, *out);
	return true;
}

/* Reads one of the words of an enum, in lower case. Even with a schema, its case may differ. */
static bool read_word(const struct parser *r, const struct json *object, const char *key,
		      struct str *out)
{
	if (!json_get_str(object, key, out))
		return false;
	*out = text_lower(r->a, *out);
	return true;
}

/* Returns the profile's spelling of a category, or @named if the profile has no such category. */
static struct str category_of(const struct parser *r, struct str named)
{
	const struct profile *p = r->profile;

	if (str_row(named, p->category, p->n_category))
		return named;

	const struct str lower = text_lower(r->a, named);

	for (int i = 0; i < p->n_category; i++)
		if (str_eq(lower, text_lower(r->a, p->category[i])))
			return p->category[i];
	return named;
}

/* A plain string applies to the whole text, and gets the lowest severity that must be fixed. */
static struct issue plain_issue(const struct parser *r, struct str text)
{
	return (struct issue){.category = text_category,
			      .suggestion = arena_str(r->a, text),
			      .severity = r->profile->severity_threshold,
			      .at = -1};
}

/* An unknown source does not invalidate the issue. It is stored separately for reviewers. */
static bool read_citation(const struct parser *r, const struct json *object, struct issue *out)
{
	const struct json *value = json_get(object, "source");
	const struct source *source;
	struct str id;

	if (!value || json_kind(value) == JSON_NULL)
		return true;
	if (json_kind(value) != JSON_STRING)
		return format_wrong_type(object, "source", "a string or absent", r->err);
	id = text_trim(json_str(value));
	source = str_row(id, r->job->spec.sources, r->job->spec.n_source);
	if (source)
		out->source = source->id;
	else if (id.n)
		out->invalid_citation = arena_str(r->a, str_cut(id, INVALID_CITATION_BYTES_MAX));
	return true;
}

static bool has_only_issue_members(const struct parser *r, const struct json *object)
{
	enum { N_ALWAYS = 4, N_SOMETIMES = 2 };
	const char *known[N_ALWAYS + N_SOMETIMES + 1] = {"category", "snippet", "suggestion",
							 "severity"};
	int n = N_ALWAYS;

	if (r->profile->cite_sources)
		known[n++] = "source";
	if (r->profile->schema)
		known[n] = "field";
	return format_has_only(object, known, r->err);
}

static bool read_issue(const struct parser *r, const struct json *object, struct issue *out)
{
	if (json_kind(object) != JSON_OBJECT)
		return ERR_CODE(r->err, false, BREAKS_SCHEMA, "is %s, must be an object",
				json_kind_names[json_kind(object)]);
	if (!read_str(r, object, "category", &out->category) ||
	    !read_str(r, object, "snippet", &out->snippet) ||
	    !read_str(r, object, "suggestion", &out->suggestion))
		return false;
	out->category = category_of(r, out->category);
	if (!json_get_int(object, "severity", ISSUE_SEVERITY_MIN, ISSUE_SEVERITY_MAX,
			  &out->severity))
		return ERR_CODE(r->err, false, BREAKS_SCHEMA,
				"severity must be an integer, %d to %d", ISSUE_SEVERITY_MIN,
				ISSUE_SEVERITY_MAX);
	if (json_get_str(object, "field", &out->field))
		out->field = arena_str(r->a, out->field);
	return has_only_issue_members(r, object) && read_citation(r, object, out);
}

/* Keeps the most severe issues. Those of equal severity keep their order. */
static void keep_issues(const struct parser *r, const struct issue *all, int n)
{
	const int n_asked = format_max_issues(r->profile, r->job->spec.language);
	struct issue *kept = arena_array(r->a, struct issue, MIN(n, FORMAT_ISSUES_MAX));
	int n_kept = 0;

	for (int64_t severity = ISSUE_SEVERITY_MAX; severity >= ISSUE_SEVERITY_MIN; severity--) {
		const int limit =
			severity >= r->profile->severity_threshold ? FORMAT_ISSUES_MAX : n_asked;

		for (int i = 0; i < n && n_kept < limit; i++)
			if (all[i].severity == severity)
				kept[n_kept++] = all[i];
	}
	anchor_issues(r->a, r->draft->text, kept, n_kept);
	for (int i = 0; i < n_kept; i++)
		anchor_issue_in_field(r->a, r->draft->text, draft_root(r->draft), &kept[i]);
	r->out->issue = kept;
	r->out->n_issue = n_kept;
	r->out->n_cut = n - n_kept;
	r->out->is_list_full = n >= n_asked;
}

static bool read_issues(const struct parser *r, const struct json *object)
{
	const bool plain = r->profile->critique == CRITIQUE_PLAIN_ISSUES;
	const struct json *array = json_get(object, "issues");
	int n = (int)json_size(array);
	struct issue *issue = arena_array(r->a, struct issue, n);

	if (json_kind(array) != JSON_ARRAY && (array || !r->draft->is_rulings_only))
		return format_wrong_type(object, "issues", "an array", r->err);
	for (int i = 0; i < n; i++) {
		const struct json *item = json_item(array, (size_t)i);
		if (plain && json_kind(item) == JSON_STRING) {
			issue[i] = plain_issue(r, json_str(item));
		} else if (!read_issue(r, item, &issue[i])) {
			err_at(r->err, "issue %d: ", i + 1);
			return false;
		}
	}
	keep_issues(r, issue, n);
	return true;
}

/* Scales the score to 0..100, rounding down so that a score just below pass_score still fails. */
static bool read_score(const struct parser *r, const struct json *object)
{
	const struct json *value = json_get(object, "score");
	const int64_t max = r->profile->score_max;
	enum json_kind kind = json_kind(value);

	if (kind != JSON_INT && kind != JSON_DOUBLE)
		return format_wrong_type(object, "score", "a number", r->err);
	double score = json_double(value);
	if (!(score >= 0 && score <= (double)max))
		return ERR_SET(r->err, false, "score is %g, must be 0 to %lld", score,
			       (long long)max);
	r->out->score = (int64_t)floor(score * (SCORE_SCALE / (double)max));
	return true;
}

static bool read_verdict(const struct parser *r, const struct json *object)
{
	struct str verdict;

	if (!read_word(r, object, "verdict", &verdict))
		return format_wrong_type(object, "verdict", "a string", r->err);
	r->out->pass = str_is(verdict, "pass");
	return r->out->pass || str_is(verdict, "fail") ||
	       ERR_CODE(r->err, false, BREAKS_SCHEMA, "verdict is neither \"pass\" nor \"fail\"");
}

/* Whether an issue has this category. A plain string has none, so it matches any. */
static bool is_listed(const struct parser *r, const struct json *issues, struct str category)
{
	struct str named;

	for (size_t i = 0; i < json_size(issues); i++)
		if (!json_get_str(json_item(issues, i), "category", &named) ||
		    str_eq(category_of(r, named), category))
			return true;
	return false;
}

static bool read_ratings(const struct parser *r, const struct json *object)
{
	const struct json *ratings = json_get(object, "ratings");
	const struct profile *p = r->profile;
	struct str rating;

	if (!ratings && r->draft->is_rulings_only)
		return true;
	if (json_kind(ratings) != JSON_OBJECT)
		return format_wrong_type(object, "ratings", "an object", r->err);
	for (int i = 0; i < p->n_category; i++) {
		if (!read_word(r, ratings, p->category[i].p, &rating) ||
		    !(str_is(rating, "ok") || str_is(rating, "issue")))
			return ERR_CODE(r->err, false, BREAKS_SCHEMA,
					"ratings: %s must be \"ok\" or \"issue\"",
					p->category[i].p);
		if (str_is(rating, "issue") &&
		    !is_listed(r, json_get(object, "issues"), p->category[i]))
			r->out->n_unlisted++;
	}
	return json_size(ratings) == (size_t)p->n_category ||
	       ERR_CODE(r->err, false, BREAKS_SCHEMA, "ratings has an unknown category");
}

static bool has_only_known_members(const struct parser *r, const struct json *object)
{
	enum { N_ALWAYS = 6, N_SOMETIMES = 2 };
	const char *known[N_ALWAYS + N_SOMETIMES + 1] = {"nonce",   "ratings", "issues",
							 "reasons", "score",   "verdict"};
	int n = N_ALWAYS;

	if (r->draft->figures.n_derived > 0)
		known[n++] = "figures";
	if (r->draft->passages.n > 0)
		known[n] = "rulings";
	return format_has_only(object, known, r->err);
}

static bool read_object(const struct parser *r, const struct json *object)
{
	const struct draft *draft = r->draft;
	struct critique *out = r->out;

	if (!format_has_nonce(object, r->nonce, r->err) || !read_issues(r, object) ||
	    !read_score(r, object) || !read_verdict(r, object) || !read_ratings(r, object))
		return false;
	if (json_get(object, "reasons") && !read_str(r, object, "reasons", &out->reasons))
		return format_wrong_type(object, "reasons", "a string or absent", r->err);
	if (!has_only_known_members(r, object))
		return false;
	if (draft->figures.n_derived > 0 &&
	    !accounts_read(r->a, draft, json_get(object, "figures"), out, r->err))
		return false;
	return draft->passages.n == 0 || rulings_read(r->a, draft, json_get(object, "rulings"),
						      r->profile->severity_threshold, out, r->err);
}

/* Whether free text states the verdict "fail". The bare word in lower case does not count, because
 * "no check can fail" is praise. */
static bool says_fail(struct arena *a, struct str text)
{
	static const char verdict[] = "verdict";
	const struct str lower = text_lower(a, text);

	for (int64_t at = -1; (at = str_find(text, STR_OF("FAIL"), (size_t)(at + 1))) >= 0;)
		if (!text_in_word(text, (size_t)at + strlen("FAIL")))
			return true;
	for (int64_t at = -1; (at = str_find(lower, STR_OF(verdict), (size_t)(at + 1))) >= 0;) {
		size_t next = (size_t)at + strlen(verdict);

		while (next < lower.n && strchr(":=*`\"' \n", lower.p[next]))
			next++;
		if (str_starts(str_sub(lower, next, lower.n), "fail"))
			return true;
	}
	return false;
}

/* After a fail, a missed retraction releases nothing, so a remark is tolerated unless it names a
 * verdict. */
static bool names_verdict(struct arena *a, struct str remark)
{
	const struct str lower = text_lower(a, remark);

	return str_has(lower, "verdict") || str_has(lower, "pass");
}

static bool read_json(const struct parser *r, struct str response)
{
	struct json *object;
	struct surroundings around;

	if (!unwrap_verdict(response, &object, &around, &r->out->shape, r->err))
		return false;

	const bool is_valid = read_object(r, object);

	json_free(object);
	if (!is_valid)
		return false;
	if (!r->out->pass)
		return !names_verdict(r->a, around.after) ||
		       ERR_CODE(r->err, false, BREAKS_SCHEMA, UNWRAP_TEXT_FOLLOWS);
	/* Any other text could retract a pass, in any wording and any language. */
	if (!around.is_bare)
		return ERR_CODE(r->err, false, BREAKS_SCHEMA,
				"there is text outside the JSON object; nothing may come before or "
				"after it");
	return !says_fail(r->a, r->out->reasons) ||
	       ERR_SET(r->err, false, "the verdict is \"pass\", but the text says \"fail\"");
}

/* Only a space may separate the word from the nonce. In the prompt a line break and the nonce
 * follow the draft, so a critic that quotes a draft ending in NO_DEFECTS could pass it. */
static bool is_no_defects(const struct parser *r, struct str text)
{
	struct str word;

	return str_part(&text, " ", &word) && str_is(text_lower(r->a, word), "no_defects") &&
	       str_is(text, r->nonce->text);
}

static bool read_text(const struct parser *r, struct str response)
{
	if (!unwrap_is_text(response, r->err))
		return false;

	const struct str text = text_trim(reasoning_cut(response));

	r->out->shape = SHAPE_whole;
	r->out->pass = is_no_defects(r, unwrap_bare(response));
	if (r->out->pass)
		return true;
	if (!unwrap_has_answer(response, r->err))
		return false;
	if (str_has(text_lower(r->a, text), "no_defects"))
		return ERR_SET(r->err, false,
			       FORMAT_NO_DEFECTS
			       " must stand alone, followed by one space and this call's nonce");

	const struct issue issue = plain_issue(r, text);

	keep_issues(r, &issue, 1);
	return true;
}

void critique_read(struct arena *a, const struct profile *profile, const struct job *job,
		   const struct nonce *nonce, struct str response, const struct draft *draft,
		   struct critique *out)
{
	struct err err = {0};
	const struct parser r = {a, profile, job, nonce, draft, out, &err};

	*out = (struct critique){.valid = true, .score = -1, .shape = N_SHAPES};
	if (!(profile->critique == CRITIQUE_TEXT ? read_text : read_json)(&r, response)) {
		const struct rejection why = rejection_of_error(a, &err);

		*out = (struct critique){.invalid_reason = why.reason,
					 .breaks_schema = why.breaks_schema,
					 .score = -1,
					 .shape = N_SHAPES};
	}
	out->is_rulings_only = draft->is_rulings_only;
}

bool critique_passes(const struct profile *p, const struct critique *c)
{
	return c->pass && c->n_unlisted == 0 && c->n_unsupported == 0 &&
	       c->n_cleared == c->n_ruling &&
	       (p->critique == CRITIQUE_TEXT || c->score >= p->pass_score);
}

struct issue issue_of_check(struct arena *a, const struct check_result *r, struct str draft,
			    int64_t threshold)
{
	const struct check *c = r->check;
	const bool raised = check_is_hard(r) && c->severity < threshold;
	struct issue issue = {.category = arena_printf(a, "check:%.*s", STR_ARG(c->name)),
			      .suggestion = r->instruction,
			      .severity = raised ? threshold : c->severity,
			      .at = -1,
			      .failed = r};

	if (r->unsure) /* the critic sees it and decides */
		issue.severity = ISSUE_SEVERITY_MIN;
	if (r->at >= 0) {
		const struct span s = anchor_sentence(draft, (struct span){r->at, r->n});
		issue.at = s.at;
		issue.n = s.n;
		issue.snippet = str_sub(draft, (size_t)s.at, (size_t)s.n);
	}
	return issue;
}

int critique_unanchored(const struct critique *c, int64_t severity)
{
	int n = 0;

	for (int i = 0; i < c->n_issue; i++)
		n += c->issue[i].severity >= severity && issue_is_unanchored(&c->issue[i]);
	return n;
}
