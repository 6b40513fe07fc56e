/*
 * loop/prompt/figure_lists.c - lists a draft's derived and lost figures for the critic:
 *
 *	figure 1: "200 EUR"
 *	- You still owe 200 EUR, which is due on
 *	- | Total | 200 EUR |
 *
 * The context is an exact quote, without markers or ellipses, because critics copy their snippets
 * from it. The size of each list is bounded, whatever the draft. Both quote the draft, so
 * both are fenced.
 */
#include "rendering.h"

#include "base/text.h"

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
static void put_quote(struct buf *out, struct str text)
{
	text = str_cut(text, QUOTE_BYTES_MAX);
	for (size_t i = 0; i < text.n; i++)
		buf_putc(out, is_line_break(text.p[i]) ? ' ' : text.p[i]);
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
static void put_figure(const struct draft *draft, const struct draft_figure *first, struct buf *out)
{
	const struct draft_figure *end = draft->figures.figure + draft->figures.n;
	struct str shown[CONTEXTS_MAX];
	int n_shown = 0, n_omitted = 0;

	buf_printf(out, "figure %d: \"", first->no);
	put_quote(out, span_text(draft->text, first->span));
	buf_putc(out, '"');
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
		buf_puts(out, "\n- ");
		put_quote(out, context);
	}
	if (n_omitted)
		buf_printf(out, "\n(and %d more in the draft)", n_omitted);
}

static void list_derived_figures(const struct draft *draft, struct buf *out)
{
	int next_no = 1; /* numbers first appear in ascending order */

	for (int i = 0; i < draft->figures.n; i++) {
		if (draft->figures.figure[i].no != next_no)
			continue;
		buf_puts(out, next_no++ > 1 ? "\n" : "");
		put_figure(draft, &draft->figures.figure[i], out);
	}
}

static void list_lost_figures(const struct draft *draft, struct buf *out)
{
	for (int i = 0; i < MIN(draft->n_lost, LOST_MAX); i++) {
		buf_puts(out, i ? "\n- " : "- ");
		put_quote(out, draft->lost[i]);
	}
	if (draft->n_lost > LOST_MAX)
		buf_printf(out, "\n(and %d more)", draft->n_lost - LOST_MAX);
}

void render_derived_figures(struct rendering *r)
{
	say(r,
	    "\nDerived figures. The automated checks could not match these to the job's data, so "
	    "only you can verify them. Account for each one in `figures`:\n",
	    "\n導出された数値。自動チェックでは依頼の内容と照合できなかったため、あなたの検証が必要です。"
	    "一つずつ `figures` で説明してください。\n");
	open_fence(r);
	list_derived_figures(r->draft, r->out);
	close_fence(r);
	buf_putc(r->out, '\n');
}

void render_lost_figures(struct rendering *r)
{
	say(r,
	    "\nThis draft is a rewrite, which dropped these figures and values. Report one "
	    "as an issue only if the task or the reader still needs it:\n",
	    "\nこの草稿は書き直したもので、次の数値や値がなくなりました。依頼または読み手にとって必要なものに限り、指摘してください。\n");
	open_fence(r);
	list_lost_figures(r->draft, r->out);
	close_fence(r);
	buf_putc(r->out, '\n');
}
