/*
 * ui/highlight.c - splits a draft into plain and highlighted runs, and numbers its remarks in
 * reading order. Highlights can overlap, and can extend from one field into the next.
 */
#include "job_view.h"

#include "loop/format.h"
#include "loop/output.h"

#include <stdlib.h>

enum { ROW_BYTES = 70, ROWS_MIN = 3, ROWS_MAX = 60 };

/* A failed check or an issue raised by the critic. A remark can have several highlights. */
struct remark {
	const char *sentence;
	bool is_failed;
	const char *ambiguous; /* its snippet, if that occurs more than once; else NULL */
	int no;		       /* 0 if it has no span */
	bool is_linked;	       /* its number has already been rendered */
};

struct highlight {
	struct span span;
	struct remark *remark;
};

struct highlights {
	struct remark *remark;
	struct highlight *highlight;
	int n_remark, n_highlight;
};

/* Highlights a span for the most recent remark. The span is clipped to end inside a field, because
 * the remark's number is rendered at its end. */
static void add_highlight(struct highlights *all, const struct job_view *view, struct span span)
{
	int n_part;

	format_parts(view->profile, &n_part);
	for (int i = n_part - 1; i >= 0 && span.at >= 0 && span.n > 0; i--) {
		const struct span inside = span_overlap(span, job_view_part(&view->text, i));

		if (inside.n > 0) {
			all->highlight[all->n_highlight].span =
				span_between(span.at, span_end(inside));
			all->highlight[all->n_highlight++].remark = &all->remark[all->n_remark - 1];
			return;
		}
	}
}

static int by_end(const void *left, const void *right)
{
	const struct highlight *x = left, *y = right;

	if (span_end(x->span) != span_end(y->span))
		return span_end(x->span) < span_end(y->span) ? -1 : 1;
	return (int)(x->remark - y->remark);
}

static struct highlights find_highlights(struct ui_request *req, const struct job_view *view,
					 struct failed_checks checks, const struct json *issues)
{
	const size_t n = (size_t)checks.n + json_size(issues);
	struct highlights all = {
		.remark = arena_array(req->a, struct remark, n),
		.highlight = arena_array(req->a, struct highlight, n * CHECK_SPANS_MAX)};

	for (int i = 0; i < checks.n; i++) {
		const struct failed_check *failed = &checks.failed[i];

		all.remark[all.n_remark++] = (struct remark){
			.sentence = job_view_check_message(req, view, failed), .is_failed = true};
		for (int k = 0; k < failed->n_span; k++)
			add_highlight(&all, view, failed->span[k]);
	}
	for (size_t i = 0; i < json_size(issues); i++) {
		const struct json *issue = json_item(issues, i);

		all.remark[all.n_remark++] =
			(struct remark){.sentence = member_str(issue, "advice").p,
					.ambiguous = member_str(issue, "ambiguous").p};
		add_highlight(&all, view,
			      (struct span){member_int(issue, "at"), member_int(issue, "length")});
	}
	qsort(all.highlight, (size_t)all.n_highlight, sizeof(*all.highlight), by_end);
	for (int i = 0, no = 0; i < all.n_highlight; i++) {
		if (!all.highlight[i].remark->no)
			all.highlight[i].remark->no = ++no;
	}
	return all;
}

static const char *kind_of(const struct remark *remark)
{
	return remark->is_failed ? "red" : "flag";
}

/* Adds the numbers of the highlights that end at byte @end. */
static void put_numbers(struct ui_request *req, struct highlights *all, int64_t end)
{
	json_open(&req->data, "numbers", '[');
	for (struct highlight *highlight = all->highlight;
	     highlight < all->highlight + all->n_highlight; highlight++) {
		if (span_end(highlight->span) != end)
			continue;
		json_open(&req->data, NULL, '{');
		json_put_int(&req->data, "no", highlight->remark->no);
		request_put(req, "kind", kind_of(highlight->remark));
		json_put_bool(&req->data, "first", !highlight->remark->is_linked);
		json_close(&req->data, '}');
		highlight->remark->is_linked = true;
	}
	json_close(&req->data, ']');
}

/* A run ends wherever a highlight begins or ends. A failed check wins where highlights overlap. */
static void put_runs(struct ui_request *req, struct highlights *all, struct str text,
		     struct span part)
{
	json_open(&req->data, "runs", '[');
	for (int64_t at = part.at, end; at < span_end(part); at = end) {
		const char *kind = NULL;

		end = span_end(part);
		for (const struct highlight *highlight = all->highlight;
		     highlight < all->highlight + all->n_highlight; highlight++) {
			const bool has_begun = highlight->span.at <= at;
			const int64_t edge =
				has_begun ? span_end(highlight->span) : highlight->span.at;

			if (edge <= at)
				continue;
			if (edge < end)
				end = edge;
			if (has_begun && (!kind || highlight->remark->is_failed))
				kind = kind_of(highlight->remark);
		}
		json_open(&req->data, NULL, '{');
		json_put_str(&req->data, "run", span_text(text, span_between(at, end)));
		request_put(req, "kind", kind);
		put_numbers(req, all, end);
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

static void put_remarks(struct ui_request *req, const struct highlights *all, const char *key,
			bool is_failed)
{
	json_open(&req->data, key, '[');
	for (int no = 0; no <= all->n_remark; no++) {
		for (const struct remark *r = all->remark; r < all->remark + all->n_remark; r++) {
			if (r->no != no || r->is_failed != is_failed)
				continue;
			json_open(&req->data, NULL, '{');
			json_put_int(&req->data, "no", no);
			request_put(req, "remark", r->sentence);
			request_put(req, "ambiguous", r->ambiguous);
			json_close(&req->data, '}');
		}
	}
	json_close(&req->data, ']');
}

/* Estimates the editor's height, for browsers that cannot size it to its content. */
static int64_t count_rows(struct str text)
{
	struct str line;
	size_t n = ROWS_MIN;

	while (n < ROWS_MAX && str_part(&text, "\n", &line))
		n += 1 + line.n / ROW_BYTES;
	return n < ROWS_MAX ? (int64_t)n : ROWS_MAX;
}

/* The editor is a block of its own, so the line breaks next to it are left out there. */
static void put_frame(struct ui_request *req, struct frame frame)
{
	json_put_str(&req->data, "before", frame.before);
	json_put_str(&req->data, "after", frame.after);
	json_put_str(&req->data, "above", str_trim(frame.before));
	json_put_str(&req->data, "below", str_trim(frame.after));
}

void job_view_put_text(struct ui_request *req, const struct job_view *view,
		       struct failed_checks checks, const struct json *issues,
		       const struct answer *typed)
{
	static const char *const headings[] = {"subject", "title", NULL};
	static const char *const bodies[] = {"body", "text", NULL};
	struct highlights all = find_highlights(req, view, checks, issues);
	int n_part;
	const struct str *name = format_parts(view->profile, &n_part);

	json_put_bool(&req->data, "text", view->text.text.p != NULL);
	json_put_bool(&req->data, "has_template", view->profile->n_template > 0);
	json_open(&req->data, "parts", '[');
	for (int i = 0; i < n_part; i++) {
		const struct str value = span_text(typed->text, job_view_part(typed, i));
		const bool is_line = str_among(name[i], headings) >= 0 && !str_has(value, "\n");
		const struct frame frame = output_frame(req->a, view->profile, &view->job, name[i]);

		json_open(&req->data, NULL, '{');
		json_put_str(&req->data, "name", name[i]);
		put_frame(req, frame);
		request_put(req, "label", job_view_label(req, view, name[i]));
		json_put_bool(&req->data, "line", is_line);
		json_put_bool(&req->data, "labeled", !is_line && str_among(name[i], bodies) < 0);
		json_put_str(&req->data, "value", value);
		json_put_int(&req->data, "rows", count_rows(value));
		put_runs(req, &all, view->text.text, job_view_part(&view->text, i));
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
	put_remarks(req, &all, "failed", true);
	put_remarks(req, &all, "issues", false);
}
