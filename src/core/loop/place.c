/*
 * core/loop/place.c - finds the words of a passage again after edits.
 *
 * A passage that no edit touches just moves. Otherwise its words are searched for in the text that
 * has replaced them, regardless of case, spacing, emphasis and punctuation, because a change of
 * those alone corrects no fact.
 */
#include "place.h"

#include "base/text/text.h"
#include "core/loop/refinement.h"

static const struct span NOWHERE = {0, 0};

/* ---- comparing words ---- */

enum { ASCII_CASE_BIT = 0x20 };

static bool is_ascii_letter(int32_t c)
{
	return (c | ASCII_CASE_BIT) >= 'a' && (c | ASCII_CASE_BIT) <= 'z';
}

/* Like text_next(), but skips what does not count. The point in "1.5" counts. */
static int32_t next_significant(struct str text, size_t *at)
{
	for (;;) {
		const int32_t c = text_next(text, at);

		if (is_ascii_letter(c) ||
		    ((c == '.' || c == ',') && text_is_digit(text_at(text, *at))))
			return c;
		if (!text_is_space(c) && !text_is_invisible(c) &&
		    !text_is_among(c, ".,!*_`\"'“”‘’「」。、！"))
			return c;
	}
}

static bool is_same_letter(int32_t a, int32_t b)
{
	if (a == b || is_ascii_letter(a) || is_ascii_letter(b))
		return (a | ASCII_CASE_BIT) == (b | ASCII_CASE_BIT);
	return b >= 0 && text_is_upper(a) != text_is_upper(b) &&
	       text_appearance(a).capital == text_appearance(b).capital;
}

/* Returns the end of @words if @text has them at @at, and otherwise @at. */
static size_t match_words(struct str text, size_t at, struct str words)
{
	size_t end = at, done = 0;

	for (int32_t c; (c = next_significant(words, &done)) >= 0;)
		if (!is_same_letter(c, next_significant(text, &end)))
			return at;
	return end;
}

static bool has_same_words(struct str a, struct str b)
{
	size_t end = match_words(a, 0, b);

	return next_significant(a, &end) < 0;
}

/* ---- searching ---- */

/* Some words of a draft. */
struct excerpt {
	struct str draft;
	struct span span;
};

static struct str sentence_of(struct excerpt excerpt)
{
	return span_text(excerpt.draft, anchor_sentence(excerpt.draft, excerpt.span));
}

/* Returns the number of bytes around both excerpts that are the same. */
static size_t common_context(struct excerpt a, struct excerpt b)
{
	return str_common_tail(str_sub(a.draft, 0, (size_t)a.span.at),
			       str_sub(b.draft, 0, (size_t)b.span.at)) +
	       str_common_head(str_sub(a.draft, (size_t)a.span.at, a.draft.n),
			       str_sub(b.draft, (size_t)b.span.at, b.draft.n));
}

/* Returns the occurrence of @wanted in @region whose context is most like its own. */
static struct span search(struct excerpt wanted, struct excerpt region)
{
	const struct str words = span_text(wanted.draft, wanted.span);
	const struct str text = str_sub(region.draft, 0, (size_t)span_end(region.span));
	const bool are_whole = anchor_is_whole_words(wanted.draft, wanted.span);
	const int32_t first = next_significant(words, &(size_t){0});
	struct span best = NOWHERE;
	size_t n_best = 0;

	for (size_t next = (size_t)region.span.at; next < text.n;) {
		const size_t at = next;

		if (!is_same_letter(text_next(text, &next), first))
			continue;

		const struct span found =
			span_between((int64_t)at, (int64_t)match_words(text, at, words));

		if (found.n == 0 || (are_whole && !anchor_is_whole_words(region.draft, found)))
			continue;

		const size_t n = common_context(wanted, (struct excerpt){region.draft, found});

		if (best.n == 0 || n > n_best) {
			best = found;
			n_best = n;
		}
	}
	return best;
}

/* Counts the exact occurrences of @wanted in @text. "15 EUR" has none of the words "5 EUR". */
static int count_occurrences(struct excerpt wanted, struct str text)
{
	const struct str words = span_text(wanted.draft, wanted.span);
	const bool are_whole = anchor_is_whole_words(wanted.draft, wanted.span);
	int n = 0;

	for (int64_t at = -1; (at = str_find(text, words, (size_t)(at + 1))) >= 0;)
		n += !are_whole || anchor_is_whole_words(text, (struct span){at, wanted.span.n});
	return n;
}

int passage_occurrences(const struct passage *passage, const struct draft *draft, int *no)
{
	const struct excerpt wanted = {draft->text, passage->span};

	*no = count_occurrences(wanted, str_sub(draft->text, 0, (size_t)span_end(passage->span)));
	return count_occurrences(wanted, draft->text);
}

/* ---- following ---- */

/* Returns the bytes of @to that stand for a span of @from, widened to whole edits. */
static struct span counterpart(const struct draft *from, const struct draft *to, struct span span)
{
	struct change undone[FLAGS_MAX];

	if ((to->no > from->no ? to : from)->rewritten)
		return span_of(to->text, to->text);
	if (to->no > from->no)
		return draft_map_span(to, span);
	for (int i = 0; i < from->n_change; i++)
		undone[i] = (struct change){from->change[i].after, from->change[i].before};
	return draft_map_span(&(struct draft){.change = undone, .n_change = from->n_change}, span);
}

struct place place_follow(const struct history *history, const struct objection *objection,
			  int from_no, int to_no)
{
	const struct draft *from = &history->draft[from_no], *to = &history->draft[to_no];
	const struct excerpt original = {history->draft[objection->draft_no].text, objection->span};
	const struct place known = objection->place[from_no];
	const struct excerpt old =
		known.span.n ? (struct excerpt){from->text, known.span} : original;
	const struct span region = known.span.n ? counterpart(from, to, known.span) : NOWHERE;

	if (str_eq(span_text(to->text, region), span_text(old.draft, old.span)))
		return (struct place){region, known.n_rewordings};

	struct excerpt new = {to->text, search(old, (struct excerpt){to->text, region})};

	/* What an edit of the passage alone has added is part of it. */
	if (new.span.n > 0 && counterpart(to, from, region).n == old.span.n)
		new.span = region;
	/* If no occurrence has gone, an edit has moved the words or brought them back. */
	if (new.span.n == 0 &&
	    count_occurrences(original, to->text) >= count_occurrences(original, original.draft))
		new.span =
			search(original, (struct excerpt){to->text, span_of(to->text, to->text)});

	const bool is_reworded = to_no > from_no && new.span.n > 0 &&
				 !has_same_words(sentence_of(old), sentence_of(new));

	return (struct place){new.span, known.n_rewordings + is_reworded};
}
