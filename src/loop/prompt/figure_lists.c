/*
 * loop/prompt/figure_lists.c - gathers a draft's derived and lost figures for the critic.
 *
 * A figure's context is an exact quote, without markers or ellipses, because critics copy their
 * snippets from it. The size of each list is bounded, whatever the draft.
 */
#include "rendering.h"

#include "base/text/text.h"

#include <sys/param.h>

enum {
	CONTEXTS_MAX = 3,   /* per figure */
	CONTEXT_BYTES = 60, /* on each side of it */
	QUOTE_BYTES_MAX = 300,
	LOST_MAX = 100,
};

static bool is_line_break(int32_t c)
{
	return c == '\n' || c == '\r';
}

/* Quotes on one line, so that the draft cannot forge an item. */
static struct str quote_of(struct arena *a, struct str text)
{
	text = str_cut(text, QUOTE_BYTES_MAX);

	char *quote = arena_alloc(a, text.n);

	for (size_t i = 0; i < text.n; i++)
		quote[i] = is_line_break(text.p[i]) ? ' ' : text.p[i];
	return (struct str){quote, text.n};
}

/* Widens @span within its line, by whole words. */
static struct str context_of(struct str text, struct span span)
{
	const size_t at = (size_t)span.at, end = (size_t)span_end(span);
	size_t from = at, to = end;

	while (from > 0 && at - from < CONTEXT_BYTES && !is_line_break(text.p[from - 1]))
		text_before(text, &from);
	while (from < at && text_in_word(text, from))
		text_next(text, &from);
	while (to < text.n && to - end < CONTEXT_BYTES && !is_line_break(text.p[to]))
		text_next(text, &to);
	while (to > end && text_in_word(text, to))
		text_before(text, &to);
	return text_trim(str_sub(text, from, to - from));
}

/* @first is the figure's first occurrence. */
static void add_figure(const struct rendering *r, struct template_data *list,
		       const struct draft_figure *first)
{
	const struct draft *draft = r->draft;
	const struct draft_figure *end = draft->figures.figure + draft->figures.n;
	struct template_data *item = template_add_object(list, NULL);
	struct template_data *contexts = template_add_list(item, "contexts");
	struct str shown[CONTEXTS_MAX];
	int n_shown = 0, n_omitted = 0;

	template_add_int(item, "no", first->no);
	template_add_str(item, "text", quote_of(r->a, span_text(draft->text, first->span)));
	template_add_str(item, "formula", first->formula);
	template_add_str(item, "exact", first->exact);
	for (const struct draft_figure *figure = first; figure < end; figure++) {
		if (figure->no != first->no)
			continue;
		if (n_shown == CONTEXTS_MAX) {
			n_omitted++;
			continue;
		}

		const struct str context = context_of(draft->text, figure->span);

		if (str_row(context, shown, n_shown))
			continue;
		shown[n_shown++] = context;
		template_add_str(contexts, NULL, quote_of(r->a, context));
	}
	template_add_int(item, "more", n_omitted);
}

void add_derived_figures(const struct rendering *r, struct template_data *data)
{
	struct template_data *list = template_add_list(data, "derived_figures");
	int next_no = 1; /* numbers first appear in ascending order */

	for (int i = 0; i < r->draft->figures.n; i++) {
		if (r->draft->figures.figure[i].no != next_no)
			continue;
		add_figure(r, list, &r->draft->figures.figure[i]);
		next_no++;
	}
}

void add_lost_figures(const struct rendering *r, struct template_data *data)
{
	struct template_data *list = template_add_list(data, "lost_figures");
	const int n_shown = MIN(r->draft->n_lost, LOST_MAX);

	for (int i = 0; i < n_shown; i++)
		template_add_str(list, NULL, quote_of(r->a, r->draft->lost[i]));
	template_add_int(data, "more_lost", r->draft->n_lost - n_shown);
}
