/*
 * core/job/anchor.c - finds an issue's snippet in the draft, first exactly and then loosely.
 * A loose search runs on folded copies of both, and its result is mapped back to the draft's bytes.
 */
#include "core/job/anchor.h"

#include "base/text/text.h"
#include "emphasis.h"

enum {
	SENTENCE_BYTES_MAX = 500,
	LINE_BYTES_MAX = 400,
	LOOSE_BYTES_MAX = 4000,
	SEARCHED_MAX = 4 * ANCHOR_MATCHES_MAX, /* matches of a snippet, including those in words */
};

/* What a loose search ignores, in addition to what those before it do. A snippet gets the next
 * search only if it has no match yet. Add a new one at the end, because a replay must find the same
 * matches for an ambiguous issue that an earlier release stored. */
enum looseness { IGNORE_TYPOGRAPHY, IGNORE_MARKS, IGNORE_FINAL_PERIOD, N_LOOSE_SEARCHES };

/* Folding replaces each of these quotation marks and dashes with QUOTE. */
static const char QUOTE = '\'';
static const char *const quotes[] = {"\"", "`", "´", "“", "”", "„",  "‟",  "‘",	 "’",	 "‚",
				     "‛",  "«", "»", "‹", "›", "「", "」", "『", "』",	 "＂",
				     "＇", "-", "‐", "‑", "‒", "–",  "—",  "−",	 nullptr};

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

/* Finds up to SEARCHED_MAX matches, which may overlap, and returns their number. */
static int find_all(struct str text, struct str snippet, struct span *match)
{
	int n = 0;

	for (int64_t at = -1;
	     n < SEARCHED_MAX && (at = str_find(text, snippet, (size_t)(at + 1))) >= 0;)
		match[n++] = (struct span){at, (int64_t)snippet.n};
	return n;
}

bool anchor_is_whole_words(struct str text, struct span span)
{
	return !text_in_word(text, (size_t)span.at) && !text_in_word(text, (size_t)span_end(span));
}

bool anchor_has_words(struct str text, struct str words)
{
	for (int64_t at = -1; (at = str_find(text, words, (size_t)(at + 1))) >= 0;)
		if (anchor_is_whole_words(text, (struct span){at, (int64_t)words.n}))
			return true;
	return false;
}

/* A search that was cut short is not narrowed to whole words, because more of them may follow. */
static int find_exactly(struct str draft, struct str snippet, struct span *match)
{
	const int n = find_all(draft, snippet, match);
	int n_words = 0;

	for (int i = 0; n < SEARCHED_MAX && i < n; i++)
		if (anchor_is_whole_words(draft, match[i]))
			match[n_words++] = match[i];
	return n_words ? n_words : n;
}

/* Both strings are folded. The snippet may match only without its outer quotes. */
static int find_loosely(struct str draft, struct str snippet, struct span *match)
{
	const int n = find_all(draft, snippet, match);

	if (n > 0 || snippet.n < strlen("'x'") || snippet.p[0] != QUOTE ||
	    snippet.p[snippet.n - 1] != QUOTE)
		return n;
	return find_all(draft, str_sub(snippet, 1, snippet.n - 2), match);
}

static void set_matches(struct arena *a, struct issue *issue, const struct span *match, int n)
{
	issue->at = n == 1 ? match->at : -1;
	issue->n = n == 1 ? match->n : 0;
	issue->is_ambiguous = n > 1;
	issue->n_match = n > 1 && n <= ANCHOR_MATCHES_MAX ? n : 0;
	issue->match = nullptr;
	if (issue->n_match)
		issue->match =
			memcpy(arena_array(a, struct span, n), match, (size_t)n * sizeof(*match));
}

bool issue_is_unanchored(const struct issue *issue)
{
	return issue->at < 0 && issue->n_match == 0 && text_trim(issue->snippet).n > 0;
}

static bool wants_loose_search(const struct issue *issue)
{
	return issue->snippet.n <= LOOSE_BYTES_MAX && !issue->is_ambiguous &&
	       issue_is_unanchored(issue);
}

/* The period may be inside a closing quote. */
static struct str without_final_period(struct arena *a, struct str folded)
{
	const size_t end = folded.n - (text_ending_at(folded, folded.n) == QUOTE);
	const struct str quote = str_sub(folded, end, folded.n);
	struct str words = str_sub(folded, 0, end);

	while (text_is_among(text_ending_at(words, words.n), ".。．｡।۔…"))
		text_before(words, &words.n);
	return arena_printf(a, "%.*s%.*s", STR_ARG(words), STR_ARG(quote));
}

static struct str fold_snippet(struct arena *a, struct str snippet, enum looseness looseness)
{
	if (looseness >= IGNORE_MARKS)
		snippet = emphasis_find(a, snippet).plain;
	snippet = fold(a, snippet);
	return looseness >= IGNORE_FINAL_PERIOD ? without_final_period(a, snippet) : snippet;
}

/* Whether the character at @at joins its neighbors, as in "5.5", "5 000" and "user_id". */
static bool is_joiner(struct str text, size_t at)
{
	const int32_t before = text_ending_at(text, at);
	const int32_t c = text_next(text, &at);
	const int32_t after = text_at(text, at);

	if (text_is_digit(before) && text_is_digit(after))
		return text_is_among(c, ".,:/-–'’_．，： \u00A0\u202F");
	return c == '_' && text_is_word(before) && text_is_word(after);
}

static bool cuts_word_or_number(struct str text, size_t at)
{
	size_t previous = at;

	text_before(text, &previous);
	return text_in_word(text, at) || is_joiner(text, at) || is_joiner(text, previous);
}

/* Keeps the matches that are safe to edit, with their marks, and returns their number. */
static int keep_editable(const struct emphasis *draft, struct span *match, int n)
{
	int n_kept = 0;

	for (int i = 0; i < n; i++)
		if (!cuts_word_or_number(draft->plain, (size_t)match[i].at) &&
		    !cuts_word_or_number(draft->plain, (size_t)span_end(match[i])))
			match[n_kept++] = emphasis_balance(draft, match[i]);
	return n_kept;
}

/* The matches of all issues are mapped back in one pass over the draft. */
static void anchor_loosely(struct arena *a, struct str draft, enum looseness looseness,
			   struct issue *issue, int n)
{
	struct arena *scratch = arena_new();
	struct span *match = arena_array(scratch, struct span, n * SEARCHED_MAX);
	int *n_match = arena_array(scratch, int, n), n_all = 0;
	const bool ignores_marks = looseness >= IGNORE_MARKS;
	const struct emphasis text =
		ignores_marks ? emphasis_find(scratch, draft) : (struct emphasis){.plain = draft};
	const struct str folded = fold(scratch, text.plain);

	for (int i = 0; i < n; i++) {
		if (!wants_loose_search(&issue[i]))
			continue;
		const struct str snippet = fold_snippet(scratch, issue[i].snippet, looseness);
		const int n_found = snippet.n ? find_loosely(folded, snippet, &match[n_all]) : 0;

		issue[i].is_ambiguous = n_found > ANCHOR_MATCHES_MAX;
		n_match[i] = issue[i].is_ambiguous ? 0 : n_found;
		n_all += n_match[i];
	}

	const bool is_mapped = text_unfold(text.plain, folded, fold, SIZE_MAX, match, n_all);

	for (int i = 0; is_mapped && i < n; match += n_match[i++]) {
		const int n_kept =
			ignores_marks ? keep_editable(&text, match, n_match[i]) : n_match[i];

		if (n_kept > 0)
			set_matches(a, &issue[i], match, n_kept);
	}
	arena_free(scratch);
}

static bool any_wants_loose_search(const struct issue *issue, int n)
{
	for (int i = 0; i < n; i++)
		if (wants_loose_search(&issue[i]))
			return true;
	return false;
}

void anchor_issues(struct arena *a, struct str draft, struct issue *issue, int n)
{
	for (int i = 0; i < n; i++) {
		struct span match[SEARCHED_MAX];
		const bool blank = text_trim(issue[i].snippet).n == 0;

		set_matches(a, &issue[i], match,
			    blank ? 0 : find_exactly(draft, issue[i].snippet, match));
	}
	for (enum looseness looseness = 0; looseness < N_LOOSE_SEARCHES; looseness++)
		if (any_wants_loose_search(issue, n))
			anchor_loosely(a, draft, looseness, issue, n);
}

struct span anchor_surroundings(struct str text, struct span span)
{
	const size_t at = (size_t)span.at, end = at + (size_t)span.n;
	const size_t from = at > SENTENCE_BYTES_MAX ? str_cut(text, at - SENTENCE_BYTES_MAX).n : 0;

	return span_between((int64_t)from, (int64_t)str_cut(text, end + SENTENCE_BYTES_MAX).n);
}

struct span anchor_sentence(struct str text, struct span span)
{
	const struct span near = anchor_surroundings(text, span);
	const struct str sentences = text_sentences_around(
		span_text(text, near), (size_t)(span.at - near.at), (size_t)span.n);

	return span_of(text, text_trim(sentences));
}

struct span anchor_context(struct str text, struct span span)
{
	int64_t from = span.at, to = span_end(span);

	while (from > 0 && text.p[from - 1] != '\n' && to - from <= LINE_BYTES_MAX)
		from--;
	while (to < (int64_t)text.n && text.p[to] != '\n' && to - from <= LINE_BYTES_MAX)
		to++;
	if (to - from > LINE_BYTES_MAX)
		return anchor_sentence(text, span);
	return span_of(text, str_trim(span_text(text, span_between(from, to))));
}
