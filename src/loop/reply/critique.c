/*
 * critique.c - reads a critic's reply by the rules of loop/critique.h.
 * It also tells whether two critiques say the same.
 */
#include "loop/critique.h"
#include "check/text/similarity.h"
#include "loop/anchor.h"

#include "base/text.h"

#include <math.h>

enum { REPEATS_OVER_PERMILLE = 900 };
/* Of what a critique finds, and of one issue: each round is compared with all before it, each issue with each. */
enum { COMPARED_BYTES_MAX = 8 << 10, ISSUE_BYTES_MAX = 500 };

static const char *const keys[] = {"issues", "reasons", "key", "marks", "verdict", "score"};
enum { KEYS = 6 };
static const char *const issue_keys[] = {"category", "snippet", "suggestion", "severity", "source"};
enum { ISSUE_KEYS = 4, CITING_ISSUE_KEYS = 5 };
static const struct str text_category = STR("text"); /* of an issue that has none of its own */

/* A reply being read. */
struct reading {
	struct arena *a;
	const struct profile *profile;
	const struct job *job;
	const struct call_key *key;
	struct str draft;
	struct critique *out;
	struct err *err;
};

/* Members that are none of the @n known. */
static int n_unknown(const struct json *object, const char *const *known, int n)
{
	int n_member = (int)json_size(object);

	for (int i = 0; i < n; i++)
		n_member -= json_get(object, known[i]) != NULL;
	return n_member;
}

static bool unfit(const struct reading *r, const struct json *object, const char *key,
		  const char *must_be)
{
	const struct json *value = json_get(object, key);

	return ERR_SET(r->err, false, "%s is %s, must be %s", key,
		       value ? json_kind_names[json_kind(value)] : "absent", must_be);
}

static bool read_str(const struct reading *r, const struct json *object, const char *key,
		     struct str *out)
{
	if (!json_get_str(object, key, out))
		return unfit(r, object, key, "a string");
	*out = arena_str(r->a, *out);
	return true;
}

/* About the whole text, for the refiner to be told. */
static struct issue plain_issue(const struct reading *r, struct str text)
{
	return (struct issue){.category = text_category,
			      .suggestion = arena_str(r->a, text),
			      .severity = r->profile->severity_threshold,
			      .at = -1};
}

/* See the header. */
static bool read_citation(const struct reading *r, const struct json *in, struct issue *out)
{
	const struct json *value = json_get(in, "source");
	const struct source *source;
	struct str id;

	if (!value || json_kind(value) == JSON_NULL)
		return true;
	if (json_kind(value) != JSON_STRING)
		return unfit(r, in, "source", "a string or absent");
	id = text_trim(json_str(value));
	source = str_row(id, r->job->brief.sources, r->job->brief.n_source);
	if (source)
		out->source = source->id;
	else if (id.n)
		out->miscited = arena_str(r->a, str_cut(id, ISSUE_MISCITED_BYTES_MAX));
	return true;
}

static bool read_issue(const struct reading *r, const struct json *in, struct issue *out)
{
	if (json_kind(in) != JSON_OBJECT)
		return ERR_SET(r->err, false, "is %s, must be an object",
			       json_kind_names[json_kind(in)]);
	if (!read_str(r, in, "category", &out->category) ||
	    !read_str(r, in, "snippet", &out->snippet) ||
	    !read_str(r, in, "suggestion", &out->suggestion))
		return false;
	if (!json_get_int(in, "severity", ISSUE_SEVERITY_MIN, ISSUE_SEVERITY_MAX, &out->severity))
		return ERR_SET(r->err, false, "severity must be an integer, %d to %d",
			       ISSUE_SEVERITY_MIN, ISSUE_SEVERITY_MAX);
	r->out->n_ignored += n_unknown(in, issue_keys,
				       r->profile->cite_sources ? CITING_ISSUE_KEYS : ISSUE_KEYS);
	return !r->profile->cite_sources || read_citation(r, in, out);
}

/* The most severe, those of one severity in their order. */
static void keep_issues(const struct reading *r, const struct issue *all, int n)
{
	struct issue *kept = arena_array(r->a, struct issue, FORM_ISSUES_MAX);
	int n_kept = 0;

	for (int64_t severity = ISSUE_SEVERITY_MAX; severity >= ISSUE_SEVERITY_MIN; severity--)
		for (int i = 0; i < n && n_kept < FORM_ISSUES_MAX; i++)
			if (all[i].severity == severity)
				kept[n_kept++] = all[i];
	anchor_issues(r->draft, kept, n_kept);
	r->out->issue = kept;
	r->out->n_issue = n_kept;
	r->out->n_cut = n - n_kept;
}

static bool read_issues(const struct reading *r, const struct json *in)
{
	const bool plain = r->profile->critique == CRITIQUE_PLAIN_ISSUES;
	const struct json *array = json_get(in, "issues");
	int n = (int)json_size(array);
	struct issue *issue = arena_array(r->a, struct issue, n);

	if (json_kind(array) != JSON_ARRAY)
		return unfit(r, in, "issues", "an array");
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

/* To 0..100, rounded down: what is just under the bar stays under it. */
static bool read_score(const struct reading *r, const struct json *in)
{
	const struct json *value = json_get(in, "score");
	const int64_t max = r->profile->score_max;
	enum json_kind kind = json_kind(value);

	if (kind != JSON_INT && kind != JSON_DOUBLE)
		return unfit(r, in, "score", "a number");
	double score = json_double(value);
	if (!(score >= 0 && score <= (double)max))
		return ERR_SET(r->err, false, "score is %g, must be 0 to %lld", score,
			       (long long)max);
	r->out->score = (int64_t)floor(score * (100.0 / (double)max));
	return true;
}

static bool read_verdict(const struct reading *r, const struct json *in)
{
	struct str verdict;

	if (!json_get_str(in, "verdict", &verdict))
		return unfit(r, in, "verdict", "a string");
	r->out->pass = str_is(verdict, "pass");
	return r->out->pass || str_is(verdict, "fail") ||
	       ERR_SET(r->err, false, "verdict is neither \"pass\" nor \"fail\"");
}

/* A string has no category, so it stands for any. */
static bool is_listed(const struct json *issues, struct str category)
{
	struct str named;

	for (size_t i = 0; i < json_size(issues); i++)
		if (!json_get_str(json_item(issues, i), "category", &named) ||
		    str_eq(named, category))
			return true;
	return false;
}

static bool read_marks(const struct reading *r, const struct json *in)
{
	const struct json *marks = json_get(in, "marks");
	const struct profile *p = r->profile;
	struct str mark;

	if (json_kind(marks) != JSON_OBJECT)
		return unfit(r, in, "marks", "an object");
	for (int i = 0; i < p->n_category; i++) {
		if (!json_get_str(marks, p->category[i].p, &mark) ||
		    !(str_is(mark, "ok") || str_is(mark, "issue")))
			return ERR_SET(r->err, false, "marks: %s must be \"ok\" or \"issue\"",
				       p->category[i].p);
		if (str_is(mark, "issue") && !is_listed(json_get(in, "issues"), p->category[i]))
			r->out->n_unlisted++;
	}
	return json_size(marks) == (size_t)p->n_category ||
	       ERR_SET(r->err, false, "marks has an unknown category");
}

static bool read_object(const struct reading *r, const struct json *in)
{
	struct critique *out = r->out;

	if (!form_has_key(in, r->key, r->err) || !read_issues(r, in) || !read_score(r, in) ||
	    !read_verdict(r, in) || !read_marks(r, in))
		return false;
	if (json_get(in, "reasons") && !read_str(r, in, "reasons", &out->reasons))
		return unfit(r, in, "reasons", "a string or absent");
	out->n_ignored += n_unknown(in, keys, KEYS);
	return true;
}

/* Whether the end of @before, the words above an object, calls it one: the last sentence, 60 bytes at most. */
static bool is_example(struct str before)
{
	size_t from = before.n;

	while (from > 0 && before.n - from < 60 && !strchr(".>", before.p[from - 1]))
		from--;
	before = str_sub(before, from, before.n);
	return str_has(before, "xample") || str_has(before, "例:") || str_has(before, "例：");
}

/* Words around the object may say that it is no verdict, or take it back. */
static bool read_json(const struct reading *r, struct str reply)
{
	struct json *in;
	struct str text;
	bool fine;

	if (!unwrap_object(reply, &in, &text, &r->out->shape, r->err))
		return false;
	fine = read_object(r, in);
	json_free(in);
	if (fine && is_example(text_trim(str_sub(reply, 0, (size_t)(text.p - reply.p)))))
		return ERR_SET(r->err, false, "the JSON object is an example");
	if (fine && r->out->pass &&
	    str_find(reply, STR_OF("FAIL"), (size_t)(text.p - reply.p) + text.n) >= 0)
		return ERR_SET(r->err, false, "it says pass, and behind it FAIL");
	return fine;
}

void critique_read(struct arena *a, const struct profile *profile, const struct job *job,
		   const struct call_key *key, struct str reply, struct str draft,
		   struct critique *out)
{
	struct err err = {""};
	const struct reading r = {a, profile, job, key, draft, out, &err};

	*out = (struct critique){.valid = true, .score = -1, .shape = N_SHAPES};
	if (!read_json(&r, reply))
		*out = (struct critique){
			.fault = arena_str(a, str_c(err.text)), .score = -1, .shape = N_SHAPES};
}

bool critique_passes(const struct profile *p, const struct critique *c)
{
	return c->pass && c->n_unlisted == 0 && c->score >= p->pass_score;
}

struct issue issue_of_check(struct arena *a, const struct check_result *r, struct str draft,
			    int64_t threshold)
{
	const struct check *c = r->check;
	const bool raised = check_is_hard(r) && c->severity < threshold;
	struct issue issue = {.category = arena_printf(a, "check:%.*s", STR_ARG(c->name)),
			      .suggestion = r->detail,
			      .severity = raised ? threshold : c->severity,
			      .at = -1,
			      .red = r};

	if (r->unsure) /* the critic sees it and decides */
		issue.severity = 1;
	if (r->at >= 0) {
		const struct span s = anchor_sentence(draft, (struct span){r->at, r->n});
		issue.at = s.at;
		issue.n = s.n;
		issue.snippet = str_sub(draft, (size_t)s.at, (size_t)s.n);
	}
	return issue;
}

/* What issues say, as one text, up to @max bytes. */
static struct str issue_text(struct arena *scratch, const struct issue *issue, int n_issue,
			     size_t max)
{
	size_t n = 0;

	for (int i = 0; i < n_issue; i++)
		n += issue[i].snippet.n + issue[i].suggestion.n + 2;
	struct buf all = BUF(n + 1);
	for (int i = 0; i < n_issue; i++) {
		buf_str(&all, issue[i].snippet);
		buf_putc(&all, '\n');
		buf_str(&all, issue[i].suggestion);
		buf_putc(&all, '\n');
	}
	return str_cut(arena_take(scratch, &all), max);
}

static bool is_alike(struct arena *a, struct str was, struct str is)
{
	if (text_words(was) <= 1 || text_words(is) <= 1)
		return false;
	return similarity_permille(text_bare(a, was), text_bare(a, is)) > REPEATS_OVER_PERMILLE;
}

bool critique_repeats(struct arena *a, const struct critique *before, const struct critique *now)
{
	return is_alike(a, issue_text(a, before->issue, before->n_issue, COMPARED_BYTES_MAX),
			issue_text(a, now->issue, now->n_issue, COMPARED_BYTES_MAX));
}

bool issue_repeats(struct arena *a, const struct issue *before, const struct issue *now)
{
	return is_alike(a, issue_text(a, before, 1, ISSUE_BYTES_MAX),
			issue_text(a, now, 1, ISSUE_BYTES_MAX));
}
