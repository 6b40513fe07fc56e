/*
 * core/check/text/quotation.c - recognizes quotations, and compares them with sources by their
 * keys.
 */
#include "core/check/text/quotation.h"

#include "base/core/array.h"
#include "base/text/text.h"

#define GAP "\n" /* separates the parts of a quotation; text_fold() leaves no line break */

enum { QUOTATION_WORDS_MIN = 3, UNSPACED_LETTERS_PER_WORD = 4 };

/* A mark after a word opens nothing, because it may be an inch sign. */
const char *quotation_closers(struct str text, size_t at)
{
	static const char *const marks[][2] = {{"\"“”", "\"”"}, {"„", "“”\""}, {"«", "»"},
					       {"»", "«"},	{"「", "」"},  {"『", "』"}};
	size_t end = at;
	const int32_t c = text_next(text, &end);

	if (c < 0x80 && c != '"')
		return NULL;
	for (size_t i = 0; i < ARRAY_LEN(marks); i++)
		if (text_is_among(c, marks[i][0]) &&
		    (text_is_wide(c) || !text_is_spaced(text_ending_at(text, at))) &&
		    (c == U'«' || !text_is_space(text_at(text, end))))
			return marks[i][1];
	return NULL;
}

bool quotation_has_enough_words(struct str text)
{
	int n_words = 0, n_unspaced = 0;
	bool in_word = false;
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;) {
		n_words += text_is_spaced(c) && !in_word;
		n_unspaced += text_is_word(c) && !text_is_spaced(c) && c != '_';
		in_word = text_is_spaced(c) || (in_word && !text_is_space(c));
	}
	return n_words + n_unspaced / UNSPACED_LETTERS_PER_WORD >= QUOTATION_WORDS_MIN;
}

static void put_code_key(struct buf *key, struct str folded)
{
	int32_t c;

	for (size_t at = 0; (c = text_next(folded, &at)) >= 0;) {
		if (text_is_among(c, "\"“”„"))
			buf_putc(key, '\'');
		else if (!text_is_space(c) && c != '\\')
			text_put(key, c);
	}
}

static void put_prose_key(struct buf *key, struct str folded)
{
	int32_t c, before = -1;

	for (size_t at = 0; (c = text_next(folded, &at)) >= 0; before = c) {
		const bool is_decimal_point =
			c == '.' && text_is_digit(before) && text_is_digit(text_at(folded, at));

		if (is_decimal_point || text_is_mark(c) || (text_is_word(c) && c != '_'))
			text_put(key, c);
	}
}

static void put_key(struct arena *scratch, struct buf *key, struct str text,
		    enum quotation_kind kind)
{
	if (kind == QUOTATION_CODE)
		put_code_key(key, text_fold(scratch, text));
	else
		put_prose_key(key, text_fold(scratch, text));
}

static struct str key_of(struct arena *scratch, struct evidence *evidence, struct evidence_text *t,
			 enum quotation_kind kind)
{
	if (!t->key[kind].p) {
		struct buf key = BUF(INT32_MAX); /* the size of a job is the real limit */

		put_key(scratch, &key, t->text, kind);
		t->key[kind] = arena_take(evidence->arena, &key);
	}
	return t->key[kind];
}

/* Returns the length of the omission or insertion that @rest begins with, or 0. */
static size_t gap_length(struct str rest, enum quotation_kind kind)
{
	enum { INSERTION_BYTES_MAX = 200 };

	if (str_starts(rest, "..."))
		return strlen("...");
	if (str_starts(rest, "…"))
		return strlen("…");
	if (kind == QUOTATION_CODE)
		return str_starts(rest, "\n");
	if (str_starts(rest, ". . ."))
		return strlen(". . .");
	if (!str_starts(rest, "["))
		return 0;

	rest = str_sub(rest, 0, INSERTION_BYTES_MAX);
	const int64_t end = str_find(rest, STR_OF("]"), 0);
	const bool is_link = end >= 0 && text_at(rest, (size_t)end + 1) == '(';

	return (size_t)((is_link ? str_find(rest, STR_OF(")"), (size_t)end) : end) + 1);
}

/* Returns the keys of the quotation's parts that are not empty, each followed by GAP. */
static struct str parts_of(struct arena *scratch, struct str quotation, enum quotation_kind kind)
{
	struct buf parts = BUF(INT32_MAX);
	size_t from = 0;

	for (size_t at = 0; at <= quotation.n; at++) {
		const size_t n_gap = gap_length(str_sub(quotation, at, quotation.n), kind);

		if (n_gap == 0 && at < quotation.n)
			continue;
		put_key(scratch, &parts, str_sub(quotation, from, at - from), kind);
		if (parts.n > 0 && !str_ends(buf_view(&parts), STR_OF(GAP)))
			buf_puts(&parts, GAP);
		from = at + n_gap;
		at += n_gap ? n_gap - 1 : 0;
	}
	return arena_take(scratch, &parts);
}

static bool has_parts(struct str key, struct str parts)
{
	size_t from = 0;

	for (struct str part; str_part(&parts, GAP, &part) && part.n > 0;) {
		const int64_t at = str_find(key, part, from);

		if (at < 0)
			return false;
		from = (size_t)at + part.n;
	}
	return true;
}

static bool any_text_has(struct arena *scratch, struct evidence *evidence, struct str parts,
			 enum quotation_kind kind)
{
	for (struct evidence_text *t = evidence->first; t; t = t->next)
		if (has_parts(key_of(scratch, evidence, t, kind), parts))
			return true;
	return false;
}

bool quotation_is_in(struct arena *scratch, struct evidence *evidence, struct str quotation,
		     enum quotation_kind kind)
{
	return any_text_has(scratch, evidence, parts_of(scratch, quotation, kind), kind);
}

bool quotation_has_words_of(struct arena *scratch, struct evidence *evidence, struct str quotation)
{
	struct str parts = parts_of(scratch, quotation, QUOTATION_PROSE);

	if (parts.n == 0) {
		struct buf whole = BUF(INT32_MAX);

		put_key(scratch, &whole, quotation, QUOTATION_PROSE);
		parts = arena_take(scratch, &whole);
	}
	return parts.n > 0 && any_text_has(scratch, evidence, parts, QUOTATION_PROSE);
}
