/*
 * core/loop/edited_figures.c - finds out which figures of an edit were kept, and which were added.
 *
 * Figures are compared by value, so one that is only written differently is still the model's.
 */
#include "edited_figures.h"

#include "core/check/citations.h"
#include "core/check/evidence.h"
#include "core/check/money_words.h"
#include "core/job/kept.h"
#include "core/job/selection.h"

#include <stdlib.h>

/* A value of the draft that is not copied. */
struct earlier {
	struct str value; /* first, for str_order() */
	struct str text;
	bool has_failed, is_doubtful;
};

struct earlier_values {
	struct earlier *item; /* sorted and distinct */
	size_t n;
};

/* Among equal values, one that has failed a check comes first, and then the first in the draft. */
static int earlier_order(const void *a, const void *b)
{
	const struct earlier *x = a, *y = b;

	if (!str_eq(x->value, y->value))
		return str_order(a, b);
	if (x->has_failed != y->has_failed)
		return x->has_failed ? -1 : 1;
	return (x->text.p > y->text.p) - (x->text.p < y->text.p);
}

/* What a reader gets of the values whose figures matter. */
struct shown {
	struct selection selection;
	struct view view;
	struct figure_text text;
	const struct json_node *root; /* NULL unless the text is typed */
};

static struct shown shown_of(const struct history *history, const struct draft *draft)
{
	struct arena *a = history->arena;
	const struct answer answer = answer_of_draft(draft);
	const struct selection e = selection_of_figures(a, history->profile, history->job, &answer);
	const struct view view = view_of(a, e.figures.text, e.markdown, VIEW_ALL);

	return (struct shown){
		e, view, {view.text, view_numbers(a, &view, e.figures.numbers)}, draft_root(draft)};
}

/* In a typed text, the word for money may be the name of a member that has only the number. */
static struct figures with_named_amounts(struct arena *a, const struct json_node *root,
					 struct figures all)
{
	struct figure *figure = arena_array(a, struct figure, all.n);

	for (int i = 0; i < all.n; i++) {
		const struct json_node *node = json_node_at(root, all.figure[i].span.at);

		figure[i] = all.figure[i];
		if (figure[i].span.n == node->span.n && node->parent)
			figure[i].is_doubtful |=
				name_is_for_money(a, node->key.p ? node->key : node->parent->key);
	}
	return (struct figures){figure, all.n};
}

static struct figures uncopied_in(const struct history *history, struct shown shown,
				  struct figure_text before)
{
	struct arena *a = history->arena;
	const struct figures found = figures_uncopied(a, history->evidence, shown.text, before);
	const struct figures placed = selection_source_figures(
		a, &shown.selection, view_source_figures(a, &shown.view, found));

	return shown.root ? with_named_amounts(a, shown.root, placed) : placed;
}

static struct earlier_values values_of(const struct history *history, const struct draft *draft,
				       struct figures found)
{
	struct earlier *item =
		arena_array(history->arena, struct earlier, draft->figures.n + found.n);
	size_t n = 0, n_distinct = 0;

	for (int i = 0; i < draft->figures.n; i++) {
		const struct draft_figure *f = &draft->figures.figure[i];

		if (!f->source.p)
			item[n++] = (struct earlier){f->value, span_text(draft->text, f->span),
						     .has_failed = f->has_failed};
	}
	for (const struct figure *f = found.figure; f < found.figure + found.n; f++)
		item[n++] = (struct earlier){f->value, span_text(draft->text, f->span),
					     .is_doubtful = f->is_doubtful};
	qsort(item, n, sizeof(*item), earlier_order);
	for (size_t i = 0; i < n; i++) {
		if (i == 0 || !str_eq(item[i].value, item[n_distinct - 1].value))
			item[n_distinct++] = item[i];
		item[n_distinct - 1].is_doubtful |= item[i].is_doubtful;
	}
	return (struct earlier_values){item, n_distinct};
}

static const struct earlier *find(struct earlier_values all, struct str value)
{
	return bsearch(&value, all.item, all.n, sizeof(*all.item), str_order);
}

/* A figure that has failed in the draft counts as new, unless it is an everyday number. Otherwise
 * any edit would release it without a question, although an approval needs an override. */
static bool is_in_question(struct earlier_values all, const struct figure *f)
{
	const struct earlier *earlier = find(all, f->value);

	if (!earlier)
		return f->is_doubtful;
	return earlier->has_failed && earlier->is_doubtful;
}

/* The checks have read a malformed amount in pieces, which are the last of the @n figures. Returns
 * how many figures remain without those. */
static int drop_pieces(const struct draft_figure *figure, int n, struct span amount)
{
	while (n > 0 && !figure[n - 1].has_failed && span_overlap(figure[n - 1].span, amount).n > 0)
		n--;
	return n;
}

/* Returns the figures of an edit that are not on the pages that it cites for them. */
static struct figures misplaced_in(const struct history *history, const struct draft *edit,
				   const struct shown *shown)
{
	struct arena *a = history->arena;
	struct checked checked = {.scratch = a,
				  .text = shown->view.text,
				  .evidence = history->evidence,
				  .derived = DERIVED_RECORDED,
				  .calculations = edit->calculations,
				  .own_view = shown->selection.markdown.n ? &shown->view : nullptr};

	if (history->job->kept)
		checked.confirmed = history->job->kept->confirmed_figures;

	const struct figures found = citations_misplaced_figures(&history->job->spec, &checked);

	return selection_source_figures(a, &shown->selection,
					view_source_figures(a, &shown->view, found));
}

/* Adds the @misplaced figures to @all, in place of those that the checks took for copies. */
static struct draft_figures with_misplaced(struct arena *a, struct draft_figures all,
					   struct figures misplaced)
{
	struct draft_figure *figure = arena_array(a, struct draft_figure, all.n + misplaced.n);
	int n = 0, next = 0;

	for (const struct figure *f = misplaced.figure; f < misplaced.figure + misplaced.n; f++) {
		while (next < all.n && all.figure[next].span.at < span_end(f->span))
			figure[n++] = all.figure[next++];
		if (n == 0 || span_overlap(figure[n - 1].span, f->span).n <= 0)
			figure[n++] = (struct draft_figure){.span = f->span, .value = f->value};
		figure[n - 1].source = str_c(nullptr);
		figure[n - 1].is_misplaced = true;
		figure[n - 1].needs_confirmation = !figure[n - 1].has_failed;
	}
	while (next < all.n)
		figure[n++] = all.figure[next++];
	return (struct draft_figures){figure, n, .n_derived = all.n_derived};
}

struct draft_figures edited_figures(const struct history *history, const struct draft *draft,
				    const struct draft *edit)
{
	const struct shown shown = shown_of(history, draft);
	const struct earlier_values before =
		values_of(history, draft, uncopied_in(history, shown, (struct figure_text){0}));
	const struct shown edited = shown_of(history, edit);
	const struct figures found = uncopied_in(history, edited, shown.text);
	const struct draft_figure *checked = edit->figures.figure;
	struct draft_figure *figure =
		arena_array(history->arena, struct draft_figure, edit->figures.n + found.n);
	int n = 0, next = 0;

	for (const struct figure *f = found.figure; f < found.figure + found.n; f++) {
		if (!is_in_question(before, f))
			continue;
		while (next < edit->figures.n && checked[next].span.at < span_end(f->span))
			figure[n++] = checked[next++];
		if (f->is_malformed)
			n = drop_pieces(figure, n, f->span);
		if (n == 0 || span_overlap(figure[n - 1].span, f->span).n <= 0)
			figure[n++] = (struct draft_figure){.span = f->span, .value = f->value};

		struct draft_figure *last = &figure[n - 1];

		if (last->is_loose ||
		    (f->is_loose && !last->has_failed)) /* no critic will read it */
			*last = (struct draft_figure){.span = last->span, .value = last->value};
		last->needs_confirmation = !last->source.p && !last->formula.p && !last->has_failed;
	}
	while (next < edit->figures.n)
		figure[n++] = checked[next++];
	for (struct draft_figure *f = figure; f < figure + n; f++) {
		const struct earlier *earlier = f->source.p ? nullptr : find(before, f->value);

		if (earlier)
			f->draft_text = earlier->text;
	}
	return with_misplaced(
		history->arena,
		(struct draft_figures){figure, n, .n_derived = edit->figures.n_derived},
		misplaced_in(history, edit, &edited));
}

struct evidence *edit_evidence(const struct history *history, const struct draft *draft,
			       const struct draft *edit)
{
	if (!history->job->spec.excerpts)
		return history->evidence;

	struct arena *a = history->arena;
	const struct figure_text none = {0};
	const struct earlier_values before =
		values_of(history, draft, uncopied_in(history, shown_of(history, draft), none));
	const struct figures found = uncopied_in(history, shown_of(history, edit), none);
	struct evidence *evidence = job_evidence(a, history->job, history->profile);
	struct buf added = BUF(SIZE_MAX / 2);

	for (const struct figure *f = found.figure; f < found.figure + found.n; f++)
		if (!find(before, f->value))
			buf_printf(&added, "%.*s\n", STR_ARG(span_text(edit->text, f->span)));
	figures_keep_copied(evidence, arena_take(a, &added));
	return evidence;
}

void history_note_losses(const struct history *history, const struct draft *before,
			 struct draft *after)
{
	struct arena *a = history->arena;
	const struct answer old = answer_of_draft(before), new = answer_of_draft(after);

	after->lost =
		figures_lost(a, &history->job->spec,
			     selection_of_figures(a, history->profile, history->job, &old).figures,
			     selection_of_figures(a, history->profile, history->job, &new).figures,
			     &after->n_lost);
}
