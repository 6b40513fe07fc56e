/*
 * core/check/types/citations_blocks.c - finds block quotes, and the citations that belong to them.
 *
 * A citation may stand in the block, in a line of its own below, or in the sentence that introduces
 * it. A block quote without one is the writer's own text, and so is a callout such as "Note: ...".
 * Each paragraph of a block is a quotation, up to the next citation in it.
 */
#include "citations_parts.h"

#include "core/check/text/quotation.h"

#include "base/text/text.h"

#include <sys/param.h>

enum { LINE_BYTES_MAX = 4000, LABEL_BYTES_MAX = 30, ATTRIBUTION_BYTES_MAX = 80 };

/* The blocks are read in order, so both positions only advance. */
struct walk {
	struct prose *p;
	struct str text;
	int citation;
	size_t quoted;
};

static struct str between(const struct walk *w, int64_t from, int64_t to)
{
	return text_trim(span_text(w->text, span_between(from, MAX(from, to))));
}

/* Returns the first citation from @at on, or NULL. */
static const struct citation *advance(struct walk *w, int64_t at)
{
	const struct citations *all = &w->p->citations;

	while (w->citation < all->n && all->item[w->citation].bracket.at < at)
		w->citation++;
	return w->citation < all->n ? &all->item[w->citation] : nullptr;
}

/* ---- the citations of a block ---- */

/* Whether the sentence of @c, the last citation before the block at @at, announces the block. */
static bool announces(const struct walk *w, const struct citation *c, int64_t at)
{
	static const char *const signs[] = {"as follows",  "the following", "says this",
					    "states this", "wie folgt",	    "次の",
					    "以下の",	   nullptr};
	const struct str sentence = span_text(w->text, c->sentence);
	struct str tail = between(w, span_end(c->bracket), at);
	struct str next = between(w, span_end(c->sentence), at);

	if (next.n > 0) /* as in: The term is long [S1]. It says: */
		return next.n <= ATTRIBUTION_BYTES_MAX && str_ends(next, STR_OF(":")) &&
		       quotation_is_attribution(str_sub(next, 0, next.n - 1));
	if (prose_proposes(w->p, c->sentence))
		return false;
	for (const char *const *sign = signs; *sign; sign++)
		if (str_has(sentence, *sign))
			return true;
	if (tail.n == 0)
		tail = between(w, c->sentence.at, c->bracket.at);
	else if (c->is_leading && text_is_word(text_ending_at(tail, tail.n)))
		return !list_marker_length(sentence) && !str_starts(sentence, "#");
	while (str_ends(tail, STR_OF("*")))
		tail.n--;
	return text_is_among(text_ending_at(tail, tail.n), ":：,");
}

/* Returns the citations that introduce the block at @at, if any. */
static struct citations introduction(struct walk *w, int64_t at)
{
	advance(w, at);

	const struct citation *end = w->p->citations.item + w->citation;
	int n = 0;

	if (w->citation == 0 || at - end[-1].sentence.at > LINE_BYTES_MAX ||
	    !announces(w, end - 1, at))
		return (struct citations){0};
	while (n < MIN(w->citation, NEIGHBORS_MAX) &&
	       end[-n - 1].sentence.at == end[-1].sentence.at)
		n++;
	return (struct citations){w->text, end - n, n};
}

/* Whether @c is in a block that ends at @end, or in a line below it that only names the source. */
static bool closes(const struct walk *w, const struct citation *c, int64_t end)
{
	if (c->bracket.at < end || c->bracket.at - end > ATTRIBUTION_BYTES_MAX)
		return c->bracket.at < end;

	const struct str head = between(w, end, c->bracket.at);
	const struct str tail = between(w, span_end(c->bracket), span_end(c->sentence));

	return !str_has(head, "\n") && !text_is_word(text_at(tail, 0)) &&
	       !quotation_has_enough_words(tail) &&
	       (head.n == 0 || text_is_among(text_at(head, 0), "—–―(（") ||
		str_starts(head, "--") || str_starts(head, "Source") || str_starts(head, "出典"));
}

/* ---- the words of a block ---- */

/* If a citation introduces the block, a clause such as "The buyer agrees:" is no label. */
static bool is_callout(struct str words, bool is_introduced)
{
	struct str head = str_cut(words, LABEL_BYTES_MAX), label;

	if (str_starts(words, "[!") || text_is_emoji(text_at(words, 0)))
		return true;
	str_part(&head, str_has(head, "：") ? "：" : ":", &label);
	return head.p && !text_is_digit(text_at(head, 0)) &&
	       !(is_introduced && quotation_has_enough_words(label));
}

/* Removes an attribution after a dash, and then a gloss or a remark in parentheses. */
static struct str without_additions(struct str words)
{
	size_t at = words.n;

	while (at > 0 && words.n - at < ATTRIBUTION_BYTES_MAX) {
		const struct str rest = text_trim(str_sub(words, at, words.n));
		const int32_t c = text_before(words, &at), first = text_at(rest, 0);
		const bool is_dash =
			text_is_among(c, "—–―") || (c == '-' && text_at(words, at - 1) == c);

		if (is_dash && !text_is_digit(first) &&
		    (!text_is_lower(first) || str_starts(rest, "the "))) {
			words.n = at - (c == '-');
			break;
		}
	}
	for (at = words.n; text_is_among(text_before(words, &at), " \n.(（");)
		words.n = at;
	if (!text_is_among(text_ending_at(words, words.n), ")）"))
		return words;
	for (at = words.n; at > 0 && !text_is_among(text_before(words, &at), "(（");)
		continue;
	if (text_is_among(text_at(words, at), "(（") &&
	    !str_has_any(str_sub(words, at, strlen("($1")), "0123456789"))
		words.n = at;
	return text_trim(words);
}

/* If @words have quotations in marks, the rest is the writer's. A short term is no quotation. */
static void check_words(struct walk *w, struct str words, struct citations cited)
{
	const struct span span = span_of(w->text, words);
	bool has_marks = false;

	for (; w->quoted < w->p->n_quoted; w->quoted++) {
		struct quoted *q = &w->p->quoted[w->quoted];
		const struct str inner = span_text(w->text, q->span);

		if (q->span.at >= span_end(span))
			break;
		if (span_end(q->span) <= span.at || (!q->bracket_at && !quotation_is_long(inner)))
			continue;
		has_marks = true;
		if (!q->bracket_at)
			q->block = cited;
	}
	words = without_additions(str_sub(words, list_marker_length(words), words.n));
	if (!has_marks && quotation_is_long(words))
		prose_check_quotation(w->p,
				      &(struct quoted){span_of(w->text, words), .block = cited}, 0);
}

static void check_block(struct walk *w, struct span block)
{
	const struct citations before = introduction(w, block.at);
	const struct str text = str_sub(w->text, 0, (size_t)span_end(block));
	int64_t paragraph_end = 0;

	if (is_callout(between(w, block.at, span_end(block)), before.n > 0))
		return;
	for (int64_t at = block.at; at < span_end(block);) {
		const bool is_after_citation = at < paragraph_end;
		const struct citation *c = advance(w, at);

		if (!is_after_citation)
			paragraph_end = (int64_t)cited_paragraph_end(text, (size_t)at);

		const bool is_own = c && c->bracket.at < paragraph_end;
		const struct str words = between(w, at, is_own ? c->bracket.at : paragraph_end);
		struct citations cited = is_after_citation ? (struct citations){0} : before;

		if (is_own || (!is_after_citation && c && closes(w, c, span_end(block)) &&
			       (before.n == 0 || before.item->pages.n == 0)))
			cited = prose_row_from(w->p, w->citation);
		if (cited.n && words.n)
			check_words(w, words, cited);
		at = is_own && span_end(c->bracket) < paragraph_end ? span_end(c->bracket)
								    : paragraph_end + 1;
	}
}

/* ---- finding the blocks ---- */

/* A view of Markdown marks only the first line of a block quote, so this looks at the source. */
static bool continues_block(const struct checked *checked, int64_t at)
{
	const struct view *view = checked->own_view;

	if (!view)
		return false;
	const size_t end = (size_t)view_source_span(view, (struct span){at, 1}).at;
	size_t from = end;

	while (from > 0 && end - from < LABEL_BYTES_MAX && view->source.p[from - 1] != '\n')
		from--;
	return str_starts(str_trim(str_sub(view->source, from, end - from)), ">");
}

/* Turns the marks that begin a line of a block quote into spaces. Returns false if it has none. */
static bool blank_marks(struct str line)
{
	const size_t from = list_marker_length(line);
	bool has_mark = false;

	for (size_t at = from; at < line.n && (line.p[at] == '>' || line.p[at] == ' '); at++) {
		has_mark |= line.p[at] == '>';
		((char *)line.p)[at] = ' ';
	}
	return has_mark;
}

void prose_check_block_quotes(struct prose *p)
{
	struct walk w = {p, .text = p->citations.text};
	struct span block = {0};

	for (struct str rest = w.text, line; p->citations.n && str_part(&rest, "\n", &line);) {
		const struct span span = span_of(w.text, line);

		if (line.n == 0)
			continue;
		const bool is_marked = !p->is_settled[span.at] && blank_marks(line);
		const bool goes_on =
			is_marked ? span.at == span_end(block) + 1
				  : !p->is_settled[span.at] && continues_block(p->checked, span.at);

		if (block.n && goes_on) {
			block = span_between(block.at, span_end(span));
			continue;
		}
		if (block.n)
			check_block(&w, block);
		block = is_marked ? span : (struct span){0};
	}
	if (block.n)
		check_block(&w, block);
}
