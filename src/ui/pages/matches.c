/*
 * ui/pages/matches.c - replaces the words in the pending matches of a search, sends those texts to
 * review, or withdraws them.
 *
 * An action is two passes over a list of jobs: the preview finds out what would happen to each, and
 * the second pass does it, in one transaction for each text. The list travels in the form, so the
 * server keeps no state, and a pass that takes long continues in the next request.
 *
 * Any request can be repeated. A change makes a new job, which is not on the list, and the listed
 * job is then no longer pending. A decision keeps the job, so the list also says if it was held.
 */
#include "core/job/values.h"
#include "ui/job_view.h"
#include "ui/pages.h"

#include "base/os/clock.h"
#include "base/os/speedup.h"
#include "base/text/text.h"
#include "batch/rerun/revise.h"
#include "jobs.h"
#include "ui/passages.h"
#include "ui/profile_files.h"

enum { REQUEST_MS = 5000, TEXTS_MAX = 200000 }; /* so that the list fits into a form */
enum { EXAMPLES_MAX = 10, LISTED_MAX = 1000, DETAIL_BYTES_MAX = 80, TYPED_BYTES_MAX = 4000 };

enum action { REPLACE, REVIEW, WITHDRAW };
static const char *const action_names[] = {"replace", "review", "withdraw", nullptr};

/* What happens to a text. From OVERTAKEN on, it is left alone. */
enum result {
	STAYS_HELD,
	GOES_TO_REVIEW,
	STAYS_IN_REVIEW,
	WAS_HELD, /* these two are withdrawn */
	WAS_IN_REVIEW,
	OVERTAKEN,
	UNDOABLE,
	ALREADY_IN_REVIEW,
	ALREADY_REPLACED,
	ONLY_IN_TEMPLATE,
	BLANK,
	FAILED_CHECK,
	UNCONFIRMED_FIGURES,
	INVALID,
	NOT_IN_PROSE,
	N_RESULTS
};
/* Their names in the table match_results of translations/. */
static const char *const result_names[N_RESULTS] = {
	"stays_held",	       "goes_to_review",   "stays_in_review", "was_held",
	"was_in_review",       "overtaken",	   "undoable",	      "already_in_review",
	"already_replaced",    "only_in_template", "blank",	      "failed_check",
	"unconfirmed_figures", "invalid",	   "not_in_prose"};

struct match {
	const char *job_no;
	enum result result;
	struct str checks; /* for FAILED_CHECK */
};

struct pass {
	struct ui_request *req;
	enum action action;
	bool applies; /* it is the second pass */
	struct filter filter;
	const char *pattern; /* words_pattern() in SQL */
	struct str replacement, note;
	struct profiles *profiles;
	struct match *match;
	int64_t n, n_done;
};

/* ---- one text ---- */

/* Whether the words at @span are part of an earlier replacement. Without this, a second search and
 * replacement after an interrupted one would turn "ab" into "abb". */
static bool is_replaced(struct str text, struct span span, struct str replacement)
{
	const int64_t slack = (int64_t)replacement.n - span.n;
	const struct span around =
		span_between(span.at > slack ? span.at - slack : 0, span_end(span) + slack);

	return slack >= 0 && str_find(span_text(text, around), replacement, 0) >= 0;
}

/* Deleted words take one space with them, unless that separates the words around them. */
static struct span with_space(struct str text, struct span span, int64_t done)
{
	const int32_t before = text_ending_at(text, (size_t)span.at);
	const int32_t after = text_at(text, (size_t)span_end(span));

	if (after == ' ' && (before < 0 || text_is_space(before)))
		return (struct span){span.at, span.n + 1};
	if (before == ' ' && span.at > done && (after < 0 || text_is_among(after, "\r\n.,;:!?")))
		return (struct span){span.at - 1, span.n + 1};
	return span;
}

/* @spans are positions in @whole, of which @part is one field. */
static struct str replaced_part(struct arena *a, struct str part, int64_t part_at,
				const struct json *spans, struct str replacement)
{
	struct buf out = BUF(PAGE_BYTES_MAX);
	int64_t done = 0;

	for (size_t i = 0; i < json_size(spans); i++) {
		struct span span = {member_int(json_item(spans, i), "at") - part_at,
				    member_int(json_item(spans, i), "length")};

		if (span.at < done || span_end(span) > (int64_t)part.n ||
		    is_replaced(part, span, replacement))
			continue;
		if (!replacement.n)
			span = with_space(part, span, done);
		buf_str(&out, span_text(part, span_between(done, span.at)));
		buf_str(&out, replacement);
		done = span_end(span);
	}
	buf_str(&out, str_sub(part, (size_t)done, part.n));
	return arena_take(a, &out);
}

struct replacing {
	const struct answer *text;
	const struct value_schema *described; /* NULL unless the text is typed */
	const struct json *spans;
	struct str replacement;
};

static bool is_prose(const struct replacing *r, int64_t no)
{
	return no >= 0 && (!r->described || r->described[no].role == VALUE_PROSE);
}

static struct str replace_in_part(struct arena *a, const void *replacing, struct str part, int no)
{
	const struct replacing *r = replacing;

	if (!is_prose(r, no))
		return part;
	return replaced_part(a, part, job_view_part(r->text, no).at, r->spans, r->replacement);
}

/* Sets *after to the text with the replacement. Returns STAYS_HELD, or why it is left alone. */
static enum result replace_words(const struct pass *p, struct arena *a,
				 const struct current_text *before, struct answer *after)
{
	const struct json_node *root = values_root(&before->text);
	const struct replacing r = {
		&before->text, root ? schema_describe(a, before->profile->schema, root) : nullptr,
		request_query(p->req, SQL(ui_matches_spans), arena_str(a, before->text.text).p,
			      p->pattern),
		p->replacement};
	bool has_prose = !root;

	if (!json_size(r.spans))
		return ONLY_IN_TEMPLATE;
	for (size_t i = 0; !has_prose && i < json_size(r.spans); i++)
		has_prose = is_prose(
			&r, json_node_at(root, member_int(json_item(r.spans, i), "at")) - root);
	if (!has_prose)
		return NOT_IN_PROSE;
	*after = answer_edit_parts(a, &before->text, replace_in_part, &r);

	const struct texts parts = answer_split(a, before->profile, after);

	for (int i = 0; i < parts.n; i++)
		if (!text_fold_compact(a, parts.text[i]).n)
			return BLANK;
	return str_eq(answer_body(after), answer_body(&before->text)) ? ALREADY_REPLACED
								      : STAYS_HELD;
}

struct plan {
	struct pending_text before;
	struct text_change change;
	struct kept *kept;
	struct decision_refusal refusal;
};

/* Reads the text of a job, and works out what the action does to it. The second pass locks it. */
static enum result plan_text(const struct pass *p, struct arena *a, const char *job_no,
			     struct plan *plan)
{
	struct ui_request *req = p->req;
	const struct pending_text *before = &plan->before;
	struct err err;

	*plan = (struct plan){.change = {p->action == REVIEW ? KEPT_BY_review : KEPT_BY_replace,
					 str_c(req->reviewer), .note = p->note}};
	if (pending_text_read(a, req->pg, p->profiles, job_no, p->applies, &plan->before, &err) !=
	    ST_OK)
		request_fail(req, &err);
	if (req->failed)
		return OVERTAKEN;
	if (!before->current.profile)
		return member_bool(request_query(req, SQL(ui_matches_undoable), job_no), "undoable")
			       ? UNDOABLE
			       : OVERTAKEN;
	if (p->action == WITHDRAW)
		return before->is_held ? WAS_HELD : WAS_IN_REVIEW;
	if (p->action == REVIEW && !before->is_held)
		return ALREADY_IN_REVIEW;
	if (p->action == REPLACE) {
		const enum result result =
			replace_words(p, a, &before->current, &plan->change.text);

		if (result != STAYS_HELD)
			return result;
		plan->change.note =
			arena_printf(a, "“%s” → “%.*s”", p->filter.words, STR_ARG(p->replacement));
	}
	plan->kept = revision_plan_change(a, &before->current, before->is_held, &plan->change,
					  before->login, &plan->refusal);
	if (!plan->kept)
		return str_is(plan->refusal.reason, "failed_check") ? FAILED_CHECK
		       : str_is(plan->refusal.reason, "invalid")    ? INVALID
								    : UNCONFIRMED_FIGURES;
	if (!before->is_held)
		return STAYS_IN_REVIEW;
	return plan->kept->plan == PLAN_review ? GOES_TO_REVIEW : STAYS_HELD;
}

static void preview_text(const struct pass *p, struct arena *a, struct match *match)
{
	struct plan plan;

	match->result = plan_text(p, a, match->job_no, &plan);
	if (match->result == FAILED_CHECK)
		match->checks =
			arena_str(p->req->a, str_cut(plan.refusal.detail, DETAIL_BYTES_MAX));
}

/* A text is changed only if that has the result which the preview has shown. */
static void apply_to_text(const struct pass *p, struct arena *a, struct match *match)
{
	struct ui_request *req = p->req;
	struct plan plan;
	struct err err;

	request_query_params(req, SQL(begin), nullptr, 0);
	const enum result now = plan_text(p, a, match->job_no, &plan);

	if (now != match->result) {
		match->result = now == UNDOABLE ? UNDOABLE : OVERTAKEN;
	} else if (p->action == WITHDRAW) {
		request_query(req, SQL(ui_matches_withdraw), match->job_no, req->reviewer,
			      p->note.p);
	} else if (pending_text_store(
			   a, req->pg, &plan.before, plan.kept,
			   settings_topic_rank(req->ui->setup.settings, plan.before.row.topic),
			   &(int64_t){0}, &err) != ST_OK) {
		match->result = INVALID;
		if (!str_is(str_c(err.code), "too_large"))
			request_fail(req, &err);
	}
	request_query_params(req, SQL(commit), nullptr, 0);
}

/* ---- the list: JOB_NO.RESULT.CHECKS* for each match, which a form need not encode ---- */

static bool read_list(struct pass *p, struct str list)
{
	struct str entry, job_no, result;
	int64_t number;

	p->match = arena_array(p->req->a, struct match, str_count(list, '*'));
	while (str_part(&list, "*", &entry) && list.p) {
		if (!str_part(&entry, ".", &job_no) || !str_to_int(job_no, 0, INT64_MAX, &number) ||
		    !str_part(&entry, ".", &result) ||
		    !str_to_int(result, 0, N_RESULTS - 1, &number))
			return false;
		p->match[p->n++] = (struct match){arena_str(p->req->a, job_no).p, number, entry};
	}
	return true;
}

static void put_list(const struct pass *p)
{
	struct buf list = BUF(PAGE_BYTES_MAX);

	for (const struct match *m = p->match; m < p->match + p->n; m++)
		buf_printf(&list, "%s.%d.%.*s*", m->job_no, m->result, STR_ARG(m->checks));
	template_add_text(p->req->data, "list", buf_view(&list));
	buf_release(&list);
}

/* ---- the page ---- */

/* Adds `examples`: the first texts that will change, with their differences or their matches. */
static void put_examples(const struct pass *p)
{
	struct ui_request *req = p->req;
	int n = 0;

	for (const struct match *m = p->match; m < p->match + p->n && n < EXAMPLES_MAX; m++) {
		struct plan plan;

		if (m->result >= OVERTAKEN)
			continue;
		const struct json *job =
			request_query(req, SQL(ui_matches_example), m->job_no, p->pattern);
		struct template_data *example = template_add_item(req->data, "examples");

		n++;
		template_add_json(example, "job", job);
		template_add_chars(example, "result", result_names[m->result]);
		if (p->action != REPLACE)
			job_view_put_matches(req, example, job);
		else if (plan_text(p, req->a, m->job_no, &plan) < OVERTAKEN)
			passages_put_changes(req, example, "excerpt", job_view_format_of(job),
					     answer_body(&plan.before.current.text),
					     answer_body(&plan.change.text));
	}
}

/* Adds @key: one group for each result from @first to before @end. Returns the number of texts. */
static int64_t put_groups(const struct pass *p, const char *key, enum result first, enum result end)
{
	struct ui_request *req = p->req;
	int64_t total = 0;

	for (enum result result = first; result < end; result++) {
		struct buf listed = BUF(PAGE_BYTES_MAX);
		int64_t n = 0;

		for (const struct match *m = p->match; m < p->match + p->n; m++)
			if (m->result == result && n++ < LISTED_MAX)
				buf_printf(&listed, "%s.%.*s*", m->job_no, STR_ARG(m->checks));
		const char *jobs = arena_take(req->a, &listed).p;

		if (!n)
			continue;
		total += n;

		struct template_data *group = template_add_item(req->data, key);

		template_add_chars(group, "result", result_names[result]);
		template_add_int(group, "n", n);
		template_add_int(group, "n_more", n > LISTED_MAX ? n - LISTED_MAX : 0);
		if (result >= OVERTAKEN)
			template_add_json(group, "jobs",
					  request_query(req, SQL(ui_matches_ids), jobs));
	}
	return total;
}

static void show(const struct pass *p)
{
	struct ui_request *req = p->req;

	jobs_put_filter(req, &p->filter);
	request_put(req, "action", action_names[p->action]);
	template_add_text(req->data, "replacement", p->replacement);
	template_add_text(req->data, "note", p->note);
	template_add_bool(req->data, "applies", p->applies);
	template_add_bool(req->data, "is_unfinished", p->n_done < p->n);
	template_add_int(req->data, "n_done", p->n_done);
	template_add_int(req->data, "n_all", p->n);
	put_list(p);
	if (p->n_done == p->n) {
		template_add_int(req->data, "n_changed", put_groups(p, "changed", 0, OVERTAKEN));
		template_add_int(req->data, "n_left", put_groups(p, "left", OVERTAKEN, N_RESULTS));
		if (!p->applies)
			put_examples(p);
	}
	request_page(req, HTTP_OK, "matches", request_batch(req, "batch"));
}

/* Continues a pass over @list, from the match with the index in the field `done`. */
static void run_pass(struct ui_request *req, struct str list, bool applies)
{
	const int64_t until_ms = clock_mono_ms() + speedup_ms(REQUEST_MS);
	const char *replacement = request_field(req, "replacement"), *unused;
	const int action = str_among(str_c(request_field(req, "action")), action_names);
	struct pass p = {.req = req,
			 .action = action,
			 .applies = applies,
			 .filter = jobs_filter(req),
			 .replacement = str_c(replacement ? replacement : ""),
			 .note = str_c(request_field(req, "note"))};

	if (action < 0 || !p.filter.words || p.replacement.n > TYPED_BYTES_MAX ||
	    p.note.n > TYPED_BYTES_MAX || !read_list(&p, list) ||
	    (request_field(req, "done") &&
	     !str_to_int(str_c(request_field(req, "done")), 0, p.n, &p.n_done))) {
		request_bad_form(req);
		return;
	}
	p.pattern =
		member_str(request_query(req, SQL(ui_matches_pattern), p.filter.words), "pattern")
			.p;
	p.profiles = request_profiles(req, nullptr, &unused);
	/* Workers can see the lock on the batch's row only if that row is committed. */
	if (applies && p.n)
		request_query(req, SQL(batch_change), request_batch(req, "batch"), nullptr, nullptr,
			      req->reviewer, nullptr);
	while (p.n_done < p.n && !req->failed) {
		struct match *match = &p.match[p.n_done++];
		struct arena *a = arena_new();

		if (!applies)
			preview_text(&p, a, match);
		else if (match->result < OVERTAKEN)
			apply_to_text(&p, a, match);
		arena_free(a);
		if (clock_mono_ms() > until_ms)
			break;
	}
	show(&p);
	profiles_free(p.profiles);
}

static void preview_get(struct ui_request *req)
{
	const struct str list =
		member_str(request_query(req, SQL(ui_matches_list), jobs_filter(req).json), "list");

	if (str_count(list, '*') > TEXTS_MAX)
		request_error_page(req, HTTP_BAD_REQUEST,
				   tr(req, "More than {n} jobs match. Narrow the search.", "n",
				      format_count(req, TEXTS_MAX), nullptr));
	else
		run_pass(req, list, false);
}

static void preview_post(struct ui_request *req)
{
	run_pass(req, str_c(request_field(req, "list")), false);
}

static void apply_post(struct ui_request *req)
{
	run_pass(req, str_c(request_field(req, "list")), true);
}

const struct page matches_page = {
	.section = &jobs_page,
	.route = {{"GET", "/matches", preview_get, FOR_OPERATORS},
		  {"POST", "/matches", preview_post, FOR_OPERATORS},
		  {"POST", "/matches/apply", apply_post, FOR_OPERATORS}},
};
