/*
 * core/loop/refine/fit.c - makes an edit fit between the words that remain around its span.
 *
 * Asked to replace "Monday" in "It comes on Monday.", models often return "on Friday", the whole
 * sentence, the line or the field. Each of these contexts is tried, from the widest to the
 * narrowest, and an exact copy of it is stripped from the edit.
 */
#include "edits.h"

#include "base/text/text.h"
#include "core/job/anchor.h"

#include <sys/param.h>

enum { REPEATED_WORDS_MAX = 4 };

/* Strips an exact copy of the text between @span and the ends of @context from the edit. */
static struct str without_repeat(struct str text, struct span context, struct span span,
				 struct str edit)
{
	if (span_overlap(context, span).n < span.n)
		return edit;
	const struct str old = span_text(text, span);
	const struct str before = str_trim(span_text(text, span_between(context.at, span.at)));
	const struct str after =
		str_trim(span_text(text, span_between(span_end(span), span_end(context))));

	/* A whole table row may have only a "|" on one side. */
	if (str_starts(before, "|") && edit.n >= before.n + after.n &&
	    str_common_head(edit, before) == before.n && str_ends(edit, after))
		return str_trim(str_sub(edit, before.n, edit.n - before.n - after.n));
	if (str_common_head(edit, before) == before.n && str_common_head(old, before) < before.n &&
	    text_words(before) > 0 && !text_in_word(edit, before.n) &&
	    !text_is_among(text_at(edit, before.n), "'’-"))
		edit = str_trim(str_sub(edit, before.n, edit.n));
	if (str_ends(edit, after) && !str_ends(old, after) &&
	    !text_in_word(edit, edit.n - after.n) &&
	    (text_words(after) > 0 || str_starts(after, ",") || text_is_stop(text_at(after, 0))))
		edit = str_trim(str_sub(edit, 0, edit.n - after.n));
	return edit;
}

/* Widens @span by up to @n words on each side, within @limit. */
static struct span with_neighbors(struct str text, struct span limit, struct span span, int n)
{
	int64_t from = span.at, to = span_end(span);

	for (int i = 0; i < n; i++) {
		if (from > limit.at && text.p[from - 1] == ' ')
			for (from--; from > limit.at && text.p[from - 1] != ' ';)
				from--;
		if (to < span_end(limit) && text.p[to] == ' ')
			for (to++; to < span_end(limit) && !strchr(" .,;:!?", text.p[to]);)
				to++;
	}
	return span_between(from, to);
}

/* Whether a suffix of @left is a prefix of @right. */
static bool overlaps(struct str left, struct str right)
{
	for (size_t n = 1; n <= MIN(left.n, right.n); n++)
		if (left.p[left.n - n] == right.p[0] && str_ends(left, str_sub(right, 0, n)))
			return true;
	return false;
}

/* Strips a copy of the line, the sentence or the few words around @span from its edit. */
static struct str without_neighbors(struct str text, struct span span, struct str edit)
{
	const struct span near = anchor_surroundings(text, span);
	const struct str before = span_text(text, span_between(near.at, span.at));
	const struct str after = span_text(text, span_between(span_end(span), span_end(near)));

	/* Most edits copy nothing, and finding sentences and words is slow. */
	if (!overlaps(str_trim(before), edit) && !overlaps(edit, str_trim(after)))
		return edit;
	const struct span sentence = anchor_sentence(text, span);

	edit = without_repeat(text, anchor_context(text, span), span, edit);
	edit = without_repeat(text, sentence, span, edit);
	/* Only a longer edit can contain a copy: "sign in" + "in May" is fine. */
	const int64_t more = text_words(edit) - text_words(span_text(text, span));

	for (int n = (int)MIN(more, REPEATED_WORDS_MAX); n > 0; n--)
		edit = without_repeat(text, with_neighbors(text, sentence, span, n), span, edit);
	return edit;
}

/* A span such as ", at no cost" includes the space that separates it from the previous word. An
 * edit that starts with a word needs that space too. */
static struct str with_leading_space(struct arena *a, struct str old, struct str edit)
{
	size_t first_end = 0;

	text_next(edit, &first_end);
	if (old.n > 1 && strchr(",;:.", old.p[0]) && old.p[1] == ' ' &&
	    text_words(str_sub(edit, 0, first_end)) > 0)
		return arena_printf(a, " %.*s", STR_ARG(edit));
	return edit;
}

struct str edit_fit(struct arena *a, const struct draft *draft, const struct edit_span *span,
		    struct str edit)
{
	edit = without_repeat(draft->text, draft_part(draft, span->flag->part), span->range, edit);
	edit = without_neighbors(draft->text, span->range, edit);
	return with_leading_space(a, span_text(draft->text, span->range), edit);
}
