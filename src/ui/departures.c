/*
 * ui/departures.c - compares an output with a known text, such as its standard text, field by
 * field. The result is marked in the output, which must remain easy to read. So a figure changes
 * only as a whole, changes that are close together become one, and spacing does not count.
 */
#include "departures.h"

#include "base/core/array.h"
#include "base/json/readable.h"

#include <sys/param.h>

enum { COINCIDENCE_BYTES_MAX = 6 }; /* a short word with its spaces, or two Japanese characters */

struct comparison {
	struct str before, after;
	int64_t at; /* of `after` in the whole text */
	const struct draft_figures *figures;
	struct diff *run;
	int n_run;
	int64_t before_done, after_done; /* the bytes that the runs cover */
	size_t n_kept;
};

/* Shortens a span of `after`, so that it neither begins nor ends inside a figure. */
static struct span without_cut_figures(const struct comparison *c, struct span span)
{
	int64_t from = span.at, to = span_end(span);

	for (int i = 0; i < c->figures->n; i++) {
		const struct span figure = c->figures->figure[i].span;
		const int64_t start = figure.at - c->at, end = start + figure.n;

		if (start < from && from < end)
			from = end;
		if (start < to && to < end)
			to = start;
	}
	return span_between(from, MAX(from, to));
}

/* Adds what lies between the last run and these offsets as one change. */
static void add_change(struct comparison *c, int64_t before_end, int64_t after_end)
{
	const struct str deleted = span_text(c->before, span_between(c->before_done, before_end));
	const struct str inserted = span_text(c->after, span_between(c->after_done, after_end));

	if (deleted.n)
		c->run[c->n_run++] = (struct diff){DIFF_DELETED, deleted};
	if (inserted.n)
		c->run[c->n_run++] = (struct diff){DIFF_INSERTED, inserted};
	c->before_done = before_end;
	c->after_done = after_end;
}

/* Adds a @span of `after` that is also at @before_at, unless it belongs to the change around it. */
static void add_kept(struct comparison *c, struct span span, int64_t before_at, bool is_between)
{
	const struct span kept = without_cut_figures(c, span);
	const struct str text = span_text(c->after, kept);

	if (!kept.n || (is_between && kept.n <= COINCIDENCE_BYTES_MAX && !str_has(text, "\n")))
		return;
	add_change(c, before_at + kept.at - span.at, kept.at);
	c->run[c->n_run++] = (struct diff){DIFF_KEPT, text};
	c->before_done += kept.n;
	c->after_done += kept.n;
	c->n_kept += text.n;
}

static bool changes_words(const struct diff *word, int n, int i)
{
	return i >= 0 && i < n && word[i].kind != DIFF_KEPT && str_trim(word[i].text).n;
}

/* A diff may report a new sentence as ". New sentence", before the period of the previous one.
 * Returns by how many bytes a lone change at word[i] must move to end with its own period. */
static int64_t shift_to_sentence(const struct diff *word, int n, int i)
{
	static const char *const periods[] = {".", "。"};

	if (i < 1 || i + 1 >= n || word[i - 1].kind != DIFF_KEPT || word[i + 1].kind != DIFF_KEPT)
		return 0;
	for (size_t k = 0; k < ARRAY_LEN(periods); k++)
		if (str_starts(word[i].text, periods[k]) &&
		    str_starts(word[i + 1].text, periods[k]))
			return (int64_t)strlen(periods[k]);
	return 0;
}

static void compare(struct arena *a, struct comparison *c)
{
	int n;
	const struct diff *word = diff_words(a, c->before, c->after, &n);
	int64_t before_at = 0, after_at = 0;

	c->run = arena_array(a, struct diff, 3 * n);
	for (int i = 0; i < n; i++) {
		const int64_t n_bytes = (int64_t)word[i].text.n;
		const int64_t shift = shift_to_sentence(word, n, i - 1);
		const int64_t end = after_at + n_bytes + shift_to_sentence(word, n, i + 1);

		if (word[i].kind == DIFF_KEPT)
			add_kept(c, span_between(after_at + shift, end), before_at + shift,
				 changes_words(word, n, i - 1) && changes_words(word, n, i + 1));
		before_at += word[i].kind == DIFF_INSERTED ? 0 : n_bytes;
		after_at += word[i].kind == DIFF_DELETED ? 0 : n_bytes;
	}
	add_change(c, before_at, after_at);
}

static struct placed_changes place(struct arena *a, const struct comparison *c, bool is_markdown)
{
	const struct placed_changes all = passages_place_changes(
		a, is_markdown ? OUTPUT_MARKDOWN : OUTPUT_TEXT, c->before, c->run, c->n_run);
	struct placed_changes visible = {all.change, 0};

	for (int i = 0; i < all.n; i++) {
		struct placed_change one = all.change[i];
		const struct str words =
			one.deleted.p ? one.deleted : span_text(c->after, one.span);

		one.span.at += c->at;
		if (str_trim(words).n)
			visible.change[visible.n++] = one;
	}
	return visible;
}

/* Returns the members or items of @old that @node lacks, as omissions. */
static struct placed_changes omitted_children(struct arena *a, const struct json_node *old,
					      const struct json_node *node,
					      const struct json_node *root)
{
	struct placed_changes all = {arena_array(a, struct placed_change, old->n_child), 0};

	JSON_FOR_CHILDREN(child, old)
		if (!values_counterpart(child, root))
			all.change[all.n++] =
				(struct placed_change){{node->span.at, 0}, json_readable(a, child)};
	return all;
}

/* Compares each value of a typed text with its counterpart. */
static struct departures find_in_values(struct arena *a, const struct job_view *view,
					const struct draft_figures *figures,
					const struct json_node *known)
{
	const struct json_node *root = values_root(&view->text);
	struct departures found = {.part = arena_array(a, struct placed_changes, root->size)};

	for (int i = 0; known && i < root->size; i++) {
		const struct json_node *old = values_counterpart(&root[i], known);
		/* A value that has only changed its type, as from 12 to "12", is new as a whole. */
		const bool is_new =
			!old || (old->kind != root[i].kind && str_eq(old->text, root[i].text));
		struct comparison c = {.before = is_new ? STR_OF("") : old->text,
				       .after = root[i].text,
				       .at = root[i].span.at,
				       .figures = figures};

		if (old && old->n_child && old->kind == root[i].kind) {
			found.part[i] = omitted_children(a, old, &root[i], root);
		} else if (!str_eq(c.before, c.after)) {
			compare(a, &c);
			found.part[i] = place(a, &c, view->profile->format == OUTPUT_MARKDOWN);
		}
		found.n += found.part[i].n;
	}
	return found;
}

struct departures departures_find(struct arena *a, const struct job_view *view,
				  const struct draft_figures *figures, const struct answer *known)
{
	if (view->profile->schema)
		return find_in_values(a, view, figures, values_root(known));

	struct departures found = {.part = arena_array(a, struct placed_changes, FIELDS_MAX)};
	size_t n_kept = 0;
	int n_part;
	const struct str *name = profile_parts(view->profile, &n_part);

	for (int i = 0; i < n_part; i++) {
		const struct span part = job_view_part(&view->text, i);
		struct comparison c = {.before = span_text(known->text, job_view_part(known, i)),
				       .after = span_text(view->text.text, part),
				       .at = part.at,
				       .figures = figures};

		compare(a, &c);
		found.part[i] = place(a, &c, profile_is_markdown(view->profile, name[i]));
		found.n += found.part[i].n;
		n_kept += c.n_kept;
	}
	/* The shorter text counts, so that one long addition or omission does not hide the rest. */
	if (found.n && 2 * n_kept < MIN(known->text.n, view->text.text.n))
		return (struct departures){.is_rewritten = true};
	return found;
}
