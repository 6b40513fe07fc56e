/*
 * loop/refine/anchor.c - finds an issue's snippet in the draft, first exactly and then loosely.
 * A loose search runs on folded copies of both, and its result is mapped back to the draft's bytes.
 */
#include "loop/anchor.h"

#include "base/text.h"

enum { SENTENCE_BYTES_MAX = 500, LOOSE_BYTES_MAX = 4000 };

/* Folding replaces each of these quotation marks and dashes with QUOTE. */
static const char QUOTE = '\'';
static const char *const quotes[] = {"\"", "`", "´", "“", "”", "„",  "‟",  "‘",	 "’",  "‚",
				     "‛",  "«", "»", "‹", "›", "「", "」", "『", "』", "＂",
				     "＇", "-", "‐", "‑", "‒", "–",  "—",  "−",	 NULL};

/* Returns the length in bytes of the quote at the start of @s, or 0. */
static size_t quote_size(struct str s)
{
	if (!strchr("\"`-\xC2\xE2\xE3\xEF", s.p[0])) /* the first bytes of all quotes */
		return 0;
	for (const char *const *quote = quotes; *quote; quote++)
		if (str_starts(s, *quote))
			return strlen(*quote);
	return 0;
}

/* Returns @text in NFC, without whitespace, and with every quote replaced by QUOTE. */
static struct str fold(struct arena *a, struct str text)
{
	struct str s = text_normalize(a, text);
	char *out = arena_alloc(a, s.n + 1);
	size_t n = 0;

	for (size_t at = 0; at < s.n;) {
		const size_t quote = quote_size(str_sub(s, at, s.n));
		if (quote)
			out[n++] = QUOTE;
		else if (s.p[at] != ' ')
			out[n++] = s.p[at];
		at += quote ? quote : 1;
	}
	return (struct str){out, n};
}

/* Both strings are folded. If the snippet matches only without its outer quotes, strips them. */
static int64_t find_loosely(struct str draft, struct str *snippet)
{
	int64_t at = str_find(draft, *snippet, 0);

	if (at >= 0 || snippet->n < strlen("'x'") || snippet->p[0] != QUOTE ||
	    snippet->p[snippet->n - 1] != QUOTE)
		return at;
	*snippet = str_sub(*snippet, 1, snippet->n - 2);
	return str_find(draft, *snippet, 0);
}

bool issue_is_unanchored(const struct issue *issue)
{
	return issue->at < 0 && text_trim(issue->snippet).n > 0;
}

static bool wants_loose_search(const struct issue *issue)
{
	return issue->snippet.n <= LOOSE_BYTES_MAX && issue_is_unanchored(issue);
}

static void anchor_loosely(struct str draft, struct issue *issue, int n)
{
	struct arena *scratch = arena_new();
	struct span *span = arena_array(scratch, struct span, n);
	struct issue **found = arena_array(scratch, struct issue *, n);
	const struct str folded = fold(scratch, draft);
	int n_found = 0;

	for (int i = 0; i < n; i++) {
		if (!wants_loose_search(&issue[i]))
			continue;
		struct str snippet = fold(scratch, issue[i].snippet);
		const int64_t at = find_loosely(folded, &snippet);
		if (at < 0)
			continue;
		span[n_found] = (struct span){at, (int64_t)snippet.n};
		found[n_found++] = &issue[i];
	}
	if (text_unfold(draft, folded, fold, SIZE_MAX, span, n_found)) {
		for (int i = 0; i < n_found; i++) {
			found[i]->at = span[i].at;
			found[i]->n = span[i].n;
		}
	}
	arena_free(scratch);
}

struct span anchor_sentence(struct str text, struct span span)
{
	const size_t at = (size_t)span.at, end = at + (size_t)span.n;
	const struct str near = str_cut(text, end + SENTENCE_BYTES_MAX);
	size_t from = at > SENTENCE_BYTES_MAX ? str_cut(text, at - SENTENCE_BYTES_MAX).n : 0;
	size_t to = from;

	while (to < near.n && (to <= at || to < end)) {
		if (to <= at)
			from = to;
		to = text_sentence_end(near, to);
	}
	const struct str sentence = text_trim(str_sub(text, from, to - from));
	return (struct span){sentence.p - text.p, (int64_t)sentence.n};
}

int anchor_missing(const struct critique *c, int64_t severity)
{
	int n = 0;

	for (int i = 0; i < c->n_issue; i++)
		n += c->issue[i].severity >= severity && issue_is_unanchored(&c->issue[i]);
	return n;
}

/* Prefers whole words, so "5 EUR" matches the end of "15 EUR" only as a last resort. */
static int64_t find_exactly(struct str draft, struct str snippet)
{
	enum { TRIES_MAX = 32 };
	const int64_t first = str_find(draft, snippet, 0);
	int64_t at = first;

	for (int i = 0; at >= 0 && i < TRIES_MAX; i++) {
		if (!text_in_word(draft, (size_t)at) &&
		    !text_in_word(draft, (size_t)at + snippet.n))
			return at;
		at = str_find(draft, snippet, (size_t)at + snippet.n);
	}
	return first;
}

void anchor_issues(struct str draft, struct issue *issue, int n)
{
	bool loosely = false;

	for (int i = 0; i < n; i++) {
		const bool blank = text_trim(issue[i].snippet).n == 0;
		issue[i].at = blank ? -1 : find_exactly(draft, issue[i].snippet);
		issue[i].n = issue[i].at < 0 ? 0 : (int64_t)issue[i].snippet.n;
		loosely = loosely || wants_loose_search(&issue[i]);
	}
	if (loosely)
		anchor_loosely(draft, issue, n);
}
