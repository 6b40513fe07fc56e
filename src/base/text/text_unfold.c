/*
 * base/text/text_unfold.c - maps spans of a folded text back to the original text.
 *
 * Folding does not record positions, so we fold the text again, piece by piece, and advance through
 * both texts in lockstep. Only a piece in which a span begins or ends is folded per grapheme.
 */
#include "base/text/text.h"

enum { PIECE_BYTES = 250 };

/* A position in a text, and the matching position in its folded form. */
struct pass {
	struct arena *scratch;
	struct str text, folded;
	struct str (*fold)(struct arena *, struct str);
	size_t at;
	int64_t folded_at;
};

/* A piece contains the graphemes that begin within PIECE_BYTES of @at. */
static size_t piece_end(struct str text, size_t at)
{
	size_t end = text_grapheme_end(text, at);

	while (end < text.n && end - at < PIECE_BYTES)
		end = text_grapheme_end(text, end);
	return end;
}

/* Folds the text up to @end and returns the size, or -1 if it does not match the folded text. */
static int64_t folded_size(const struct pass *p, size_t end)
{
	struct str piece = p->fold(p->scratch, str_sub(p->text, p->at, end - p->at));

	return str_eq(piece, str_sub(p->folded, (size_t)p->folded_at, piece.n)) ? (int64_t)piece.n
										: -1;
}

/* Returns whether a span begins or ends within the next @size folded bytes. */
static bool has_edge(const struct pass *p, int64_t size, const struct span *span, int n)
{
	const int64_t from = p->folded_at, to = from + size;

	for (int i = 0; i < n; i++) {
		const int64_t end = span[i].at + span[i].n;
		if ((span[i].at >= from && span[i].at < to) || (end > from && end <= to))
			return true;
	}
	return false;
}

/* The grapheme that ends at @end became the next @size folded bytes. This records it for each span
 * that begins or ends there. */
static void record_edges(const struct pass *p, size_t end, int64_t size, const struct span *span,
			 struct span *found, int n)
{
	const int64_t from = p->folded_at, to = from + size;

	for (int i = 0; i < n; i++) {
		const int64_t last = span[i].at + span[i].n - 1;
		if (span[i].at >= from && span[i].at < to)
			found[i].at = (int64_t)p->at;
		if (last >= from && last < to)
			found[i].n = (int64_t)end - found[i].at;
	}
}

/* Advances to @end, grapheme by grapheme. */
static bool walk_graphemes(struct pass *p, size_t end, const struct span *span, struct span *found,
			   int n)
{
	while (p->at < end) {
		const size_t next = text_grapheme_end(p->text, p->at);
		const int64_t size = folded_size(p, next);
		if (size < 0)
			return false;
		record_edges(p, next, size, span, found, n);
		p->at = next;
		p->folded_at += size;
	}
	return true;
}

/* Advances to the end of the last span, but gives up after @max bytes of the text. */
static bool walk(struct pass *p, size_t max, const struct span *span, struct span *found, int n)
{
	int64_t last = 0;

	for (int i = 0; i < n; i++)
		last = span[i].at + span[i].n > last ? span[i].at + span[i].n : last;
	while (p->at < p->text.n && p->at < max && p->folded_at < last) {
		const size_t end = piece_end(p->text, p->at);
		const int64_t size = folded_size(p, end);
		if (size >= 0 && !has_edge(p, size, span, n)) {
			p->at = end;
			p->folded_at += size;
		} else if (!walk_graphemes(p, end, span, found, n)) {
			return false;
		}
	}
	return p->folded_at >= last;
}

bool text_unfold(struct str text, struct str folded, struct str (*fold)(struct arena *, struct str),
		 size_t max, struct span *span, int n)
{
	struct pass pass = {.scratch = arena_new(), .text = text, .folded = folded, .fold = fold};
	struct span *found = arena_array(pass.scratch, struct span, n);
	bool ok = walk(&pass, max, span, found, n);

	if (ok)
		memcpy(span, found, sizeof(*span) * (size_t)n);
	arena_free(pass.scratch);
	return ok;
}
