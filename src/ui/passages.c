/*
 * ui/passages.c - quotes the parts of a text that were changed or flagged, so that the history of a
 * long document is as short as that of an email.
 */
#include "passages.h"

#include "base/json/readable.h"
#include "core/check/text/excerpt.h"
#include "rendering.h"
#include "values.h"

#include <sys/param.h>

enum { CONTEXT_BYTES = 60, BEGINNING_BYTES = 240, LONG_BYTES = 2000 };

/* What span[i] of a quote is: flagged, inserted, or the empty place of a deletion. */
struct passage {
	const struct json *mark;
	struct str deleted;
};

struct quote {
	struct ui_request *req;
	struct str text;
	struct span *span; /* ascending, without overlaps */
	struct passage *passage;
	int n, next;
	bool has_pin;		    /* of the next passage */
	bool trims_context;	    /* the text between passages goes through put_context() */
	struct template_data *runs; /* the list that is being filled */
	size_t n_bytes;
	bool is_abridged;
};

static struct quote quote_new(struct ui_request *req, struct str text, int n_max)
{
	return (struct quote){req, text, .span = arena_array(req->a, struct span, n_max),
			      .passage = arena_array(req->a, struct passage, n_max)};
}

static void put_summary(struct template_data *out, const struct quote *q)
{
	template_add_bool(out, "is_long", q->n_bytes > LONG_BYTES);
	template_add_bool(out, "is_abridged", q->is_abridged);
}

static void put_run(struct quote *q, const char *kind, struct str text, const struct json *mark)
{
	struct template_data *run = template_add_object(q->runs, nullptr);

	template_add_chars(run, "kind", kind);
	template_add_text(run, "run", text);
	template_add_json(run, "mark", mark);
	q->n_bytes += text.n;
}

/* Quotes only the ends of @text that touch a passage. */
static void put_context(struct quote *q, struct str text, bool follows, bool precedes)
{
	const struct str head = excerpt_start(text, follows ? CONTEXT_BYTES : 0);
	const struct str tail = excerpt_end(text, precedes ? CONTEXT_BYTES : 0);
	const char *gap = !follows ? "… " : !precedes ? " …" : " …\n… ";

	if (head.n + tail.n + CONTEXT_BYTES / 2 >= text.n) {
		put_run(q, "kept", text, nullptr);
		return;
	}
	put_run(q, "kept", arena_printf(q->req->a, "%.*s%s%.*s", STR_ARG(head), gap, STR_ARG(tail)),
		nullptr);
	q->is_abridged = true;
}

/* Moves past the passages that end by byte @at, and adds a run for each empty one. */
static void put_empty_passages(struct quote *q, int64_t at)
{
	for (; q->next < q->n && span_end(q->span[q->next]) <= at; q->next++) {
		const struct passage *p = &q->passage[q->next];

		if (!q->span[q->next].n && (p->mark || p->deleted.p))
			put_run(q, p->mark ? "flagged" : "deleted", p->deleted, p->mark);
		q->has_pin = false;
	}
}

static void put_runs(void *quote, struct template_data *runs, struct span span, struct str shown)
{
	struct quote *q = quote;

	q->runs = runs;
	put_empty_passages(q, span.at);
	while (span.n > 0 || shown.p) {
		const struct span next = q->next < q->n ? q->span[q->next] : (struct span){0, 0};
		struct span run = span;
		const bool is_inside = shown.p ? next.n && next.at < run.at + MAX(run.n, 1)
					       : split_run(&run, next);
		const struct str text = shown.p ? shown : span_text(q->text, run);
		const struct json *mark = is_inside ? q->passage[q->next].mark : nullptr;

		if (mark)
			put_run(q, q->has_pin ? "continued" : "flagged", text, mark);
		else if (!is_inside && q->trims_context)
			put_context(q, text, q->next > 0, q->next < q->n);
		else
			put_run(q, is_inside ? "inserted" : "kept", text, nullptr);
		q->has_pin |= is_inside;
		shown = str_c(nullptr);
		span = span_between(span_end(run), span_end(span));
		put_empty_passages(q, span.at);
	}
}

/* ---- Markdown ---- */

static bool put_rendered(struct quote q, struct template_data *out, bool may_abridge)
{
	struct rendering r = {.req = q.req,
			      .text = q.text,
			      .field.n = (int64_t)q.text.n,
			      .mark = q.span,
			      .n_mark = q.n,
			      .may_abridge = may_abridge,
			      .put_runs = put_runs,
			      .context = &q};

	if (!rendering_put(out, &r))
		return false;
	q.is_abridged = r.is_abridged;
	template_add_bool(out, "is_passage", true);
	put_summary(out, &q);
	return true;
}

/* A deletion can move within the text that is kept around it, if that repeats its edges. Returns
 * how far it must move to be whole lines, so that a deleted row is not shown in another row. */
static int64_t shift_to_lines(struct str before, struct span deleted, size_t n_left, size_t n_right)
{
	const char *first = before.p + deleted.at, *end = first + deleted.n;
	int64_t shift = 0;

	while (shift < (int64_t)n_right && first[shift] == end[shift])
		shift++;
	for (;; shift--) {
		if (end[shift - 1] == '\n' && (deleted.at + shift == 0 || first[shift - 1] == '\n'))
			return shift;
		if (shift == -(int64_t)n_left || first[shift - 1] != end[shift - 1])
			return 0;
	}
}

/* Returns the bytes of run @i that a neighbor may move over. Its other neighbor gets the rest. */
static size_t slack_in(const struct diff *run, int n, int i)
{
	if (i < 0 || i >= n || run[i].kind != DIFF_KEPT)
		return 0;
	return i == 0 || i == n - 1 ? run[i].text.n : run[i].text.n / 2;
}

struct placed_changes passages_place_changes(struct arena *a, enum output_format format,
					     struct str before, const struct diff *run, int n)
{
	struct placed_changes all = {arena_array(a, struct placed_change, n), 0};
	struct markdown_pieces old =
		format == OUTPUT_MARKDOWN ? markdown_walk(a, before) : (struct markdown_pieces){0};
	int64_t at_before = 0, at_after = 0;

	for (int i = 0; i < n; i++) {
		const int64_t n_bytes = (int64_t)run[i].text.n;

		if (run[i].kind == DIFF_DELETED && n_bytes) {
			struct span deleted = {at_before, n_bytes};
			const bool is_replaced = i + 1 < n && run[i + 1].kind == DIFF_INSERTED;
			const int64_t shift = is_replaced ? 0
							  : shift_to_lines(before, deleted,
									   slack_in(run, n, i - 1),
									   slack_in(run, n, i + 1));

			deleted.at += shift;
			all.change[all.n++] = (struct placed_change){
				{at_after + shift, 0}, rendering_quote(a, &old, before, deleted)};
		} else if (run[i].kind == DIFF_INSERTED) {
			all.change[all.n++] = (struct placed_change){.span = {at_after, n_bytes}};
		}
		at_before += run[i].kind == DIFF_INSERTED ? 0 : n_bytes;
		at_after += run[i].kind == DIFF_DELETED ? 0 : n_bytes;
	}
	return all;
}

static struct quote find_changes(struct ui_request *req, struct str before, struct str after,
				 const struct diff *run, int n)
{
	const struct placed_changes all =
		passages_place_changes(req->a, OUTPUT_MARKDOWN, before, run, n);
	struct quote q = quote_new(req, after, n);

	for (; q.n < all.n; q.n++) {
		q.span[q.n] = all.change[q.n].span;
		q.passage[q.n].deleted = all.change[q.n].deleted;
	}
	return q;
}

/* ---- any format ---- */

enum text_form passages_form_of(const struct profile *profile)
{
	if (profile->schema)
		return TEXT_TYPED;
	return profile->format == OUTPUT_MARKDOWN ? TEXT_MARKDOWN : TEXT_PLAIN;
}

static const struct json_node *tree_of(struct arena *a, struct str json)
{
	const struct answer text = answer_of_json(a, nullptr, json);

	return values_root(&text);
}

/* Replaces the JSON of two typed texts with the values in which they differ. */
static void keep_changed_values(struct arena *a, struct str *before, struct str *after)
{
	struct buf old = BUF(PAGE_BYTES_MAX), new = BUF(PAGE_BYTES_MAX);
	int n;
	const struct json_change *all =
		json_changes(a, tree_of(a, *before), tree_of(a, *after), &n);

	for (const struct json_change *one = all; one < all + n; one++) {
		struct str was = one->before ? json_readable(a, one->before) : STR_OF("");
		struct str is = one->after ? json_readable(a, one->after) : STR_OF("");

		if (one->before && one->after && str_eq(was, is)) { /* only the type differs */
			was = arena_printf(a, "%s: %.*s", one->before->path.p,
					   STR_ARG(one->before->json));
			is = arena_printf(a, "%s: %.*s", one->after->path.p,
					  STR_ARG(one->after->json));
		}
		buf_printf(&old, "%s%.*s", old.n && was.n ? "\n" : "", STR_ARG(was));
		buf_printf(&new, "%s%.*s", new.n && is.n ? "\n" : "", STR_ARG(is));
	}
	*before = arena_take(a, &old);
	*after = arena_take(a, &new);
}

void passages_put_changes(struct ui_request *req, struct template_data *out, const char *key,
			  enum text_form format, struct str before, struct str after)
{
	int n;

	if (!before.p || !after.p || str_eq(before, after)) {
		template_add_json(out, key, nullptr);
		return;
	}
	if (format == TEXT_TYPED)
		keep_changed_values(req->a, &before, &after);

	const struct diff *run = diff_phrases(req->a, before, after, &n);
	struct template_data *quoted = template_add_object(out, key);

	if (format == TEXT_MARKDOWN &&
	    put_rendered(find_changes(req, before, after, run, n), quoted, true))
		return;

	struct quote q = {req, .runs = template_add_list(quoted, "runs")};

	for (int i = 0; i < n; i++) {
		if (run[i].kind == DIFF_KEPT)
			put_context(&q, run[i].text, i > 0, i < n - 1);
		else
			put_run(&q, run[i].kind == DIFF_DELETED ? "deleted" : "inserted",
				run[i].text, nullptr);
	}
	put_summary(quoted, &q);
}

static struct str without_markup(struct arena *a, enum text_form format, struct str text)
{
	if (format != TEXT_MARKDOWN || !text.p)
		return text;
	struct markdown_pieces pieces = markdown_walk(a, text);

	return rendering_quote(a, &pieces, text, (struct span){.n = (int64_t)text.n});
}

void passages_put_brief_changes(struct ui_request *req, struct template_data *out, const char *key,
				enum text_form format, struct str before, struct str after)
{
	const struct str old = without_markup(req->a, format, before);
	const struct str new = without_markup(req->a, format, after);

	if (format == TEXT_TYPED)
		passages_put_changes(req, out, key, format, before, after);
	else if (str_eq(old, new)) /* only the markup has changed */
		passages_put_changes(req, out, key, TEXT_PLAIN, before, after);
	else
		passages_put_changes(req, out, key, TEXT_PLAIN, old, new);
}

/* Where marks overlap, the later one begins at the end of the earlier one. No character is split.
 * Markdown loses the empty marks, because rendering.c would take them for deletions. */
static struct quote find_marks(struct ui_request *req, enum text_form format, struct str text,
			       const struct json *marks)
{
	const int n = (int)json_size(marks);
	struct quote q = quote_new(req, text, n);

	for (int i = 0; i < n; i++)
		q.span[i] = (struct span){member_int(json_item(marks, i), "at"),
					  member_int(json_item(marks, i), "length")};
	if (format == TEXT_TYPED)
		q.text = json_readable_marked(req->a, tree_of(req->a, text), q.span, n);
	for (int i = 0; i < n; i++) {
		const int64_t at = MAX(q.span[i].at, q.n ? span_end(q.span[q.n - 1]) : 0);
		const size_t from = str_cut(q.text, (size_t)at).n;
		const size_t to = str_cut(q.text, (size_t)MAX(span_end(q.span[i]), at)).n;

		q.span[q.n] = span_between((int64_t)from, (int64_t)to);
		q.passage[q.n].mark = json_item(marks, i);
		q.n += to > from || format != TEXT_MARKDOWN;
	}
	return q;
}

void passages_put_marks(struct ui_request *req, struct template_data *out, const char *key,
			enum text_form format, struct str text, const struct json *marks,
			bool may_abridge)
{
	struct template_data *quoted = template_add_object(out, key);

	if (format == TEXT_MARKDOWN &&
	    put_rendered(find_marks(req, format, text, marks), quoted, may_abridge))
		return;

	struct quote q = find_marks(req, format == TEXT_TYPED ? format : TEXT_PLAIN, text, marks);
	const bool is_cut = may_abridge && !q.n && q.text.n > BEGINNING_BYTES;
	const struct str shown = is_cut ? str_cut(q.text, BEGINNING_BYTES) : q.text;

	q.trims_context = may_abridge && q.n;
	q.is_abridged = is_cut;
	put_runs(&q, template_add_list(quoted, "runs"), (struct span){.n = (int64_t)shown.n},
		 str_c(nullptr));
	if (is_cut)
		put_run(&q, "kept", STR_OF("…"), nullptr);
	put_summary(quoted, &q);
}
