/*
 * core/check/text/look_alike.c - compares a term with a text by the shapes of their characters.
 *
 * A letter can have two shapes (Greek ν looks like v, and its capital like N), so there is no
 * single skeleton to search. Instead, we list where each word begins and compare from there.
 *
 * Folding hides that an "i" was a capital, which looks like "l". So where the ASCII look-alikes
 * would complete a term, we go back to the original text for the case of its letters.
 *
 * Most texts are ASCII, where nearly every term is ruled out before the words are listed.
 */
#include "look_alike.h"

#include "base/text/text.h"

#include <sys/param.h>

enum { COMPARISONS_MAX = 8000000 };  /* of characters, for all terms in one text */
enum { STAND_IN_TERM_MIN = 3 };	     /* in characters: "Al" and "A1" are not "AI" */
enum { NEIGHBOR_DISTANCE_MAX = 20 }; /* in characters */

struct start {
	size_t at;
	struct appearance appearance;
};

struct look_alikes {
	/* NULL until it is needed; only ASCII ones if all alphabetic letters are ASCII */
	struct start *start;
	int64_t n_start, n_compared;
	bool *is_capital;   /* for each byte of the folded text; NULL until it is needed */
	bool is_ascii;	    /* all of the folded text */
	bool has_dotless_i; /* the language tells ı from i */
};

static bool has_unusual_letter(struct str text)
{
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		if (c >= 0x80 && text_is_spaced(c))
			return true;
	return false;
}

static void list_starts(struct arena *a, struct str text, struct look_alikes *all)
{
	const bool is_unusual = has_unusual_letter(text);
	bool in_word = false;

	all->start = arena_array(a, struct start, text_code_points(text));
	for (size_t at = 0, end = 0; at < text.n; at = end) {
		const int32_t c = text_next(text, &end);
		const bool is_spaced = text_is_spaced(c);

		if (c != ' ' && !(in_word && is_spaced) && (is_unusual || c < 0x80))
			all->start[all->n_start++] = (struct start){at, text_appearance(c)};
		in_word = is_spaced;
	}
}

void look_alikes_prepare(struct checked *checked, const struct job_spec *spec)
{
	static const char *const turkic[] = {"az", "tr", nullptr};

	if (checked->look_alikes)
		return;
	struct look_alikes *all = arena_array(checked->scratch, struct look_alikes, 1);

	all->is_ascii = text_is_ascii(check_folded(checked));
	all->has_dotless_i = str_among(spec->language_code, turkic) >= 0;
	checked->look_alikes = all;
}

static bool share_a_shape(struct appearance x, struct appearance y)
{
	return x.own == y.own || x.capital == y.capital;
}

/* Readers tell the letters of one alphabet apart (σ and ο), unless one stands in for ASCII. */
static bool are_alike(const struct look_alikes *all, int32_t x, int32_t y)
{
	if (x == y)
		return true;
	if (all->has_dotless_i && (x == U'ı' || y == U'ı'))
		return false;
	return ((x < 0x80) != (y < 0x80) || (x >= 0x80 && text_script(x) != text_script(y))) &&
	       share_a_shape(text_appearance(x), text_appearance(y));
}

/* ---- I, l, 1, | and 0 ---- */

/* Whether @c looks like the letter @wanted if one of the two is a capital, or @c has no case. */
static bool may_stand_in(int32_t c, int32_t wanted)
{
	const struct appearance shape = text_appearance(c);

	if (wanted == 'o')
		return c == '0';
	return (wanted == 'i' || wanted == 'l') && (shape.own == 'l' || shape.capital == 'l');
}

/* A capital never combines with what precedes it, so the text can be folded up to each one. */
static void find_capitals(struct checked *checked)
{
	struct look_alikes *all = checked->look_alikes;
	const struct str text = checked->text;

	if (all->is_capital)
		return;
	bool *is_capital = arena_array(checked->scratch, bool, checked->folded.n + 1);

	for (size_t at = 0, end = 0, from = 0, folded_at = 0; at < text.n; at = end) {
		if (!text_is_upper(text_next(text, &end)))
			continue;
		struct str piece = str_sub(text, from, at - from);

		if (text_code_points(piece) < (int64_t)piece.n) /* ASCII keeps its size */
			piece = text_fold(checked->scratch, piece);
		folded_at = MIN(folded_at + piece.n, checked->folded.n);
		is_capital[folded_at] = true;
		from = at;
	}
	all->is_capital = is_capital;
}

static bool is_small_letter(const struct checked *checked, size_t at)
{
	const int32_t c = text_at(checked->folded, at);

	return text_is_spaced(c) && !text_is_digit(c) && !checked->look_alikes->is_capital[at];
}

/* A reader takes "l" for "I" among capitals and at the start of a long word, but not in "fall". */
static bool reads_as_capital(const struct checked *checked, struct span word, size_t at, size_t end)
{
	size_t before = at;

	if (at == (size_t)word.at)
		return word.n > STAND_IN_TERM_MIN || !is_small_letter(checked, end);
	text_before(checked->folded, &before);
	return !is_small_letter(checked, before) && !is_small_letter(checked, end);
}

/* Whether a reader sees @term in @word, whose characters are alike or may stand in. "I" is read as
 * "l" only in a word with small letters, so "FAIL" is not "fall". */
static bool reads_as(const struct checked *checked, struct span word, struct str term)
{
	int n_alike = 0, n_caseless = 0;
	bool has_small = false, needs_small = false;

	for (size_t at = (size_t)word.at, end = at, term_at = 0; term_at < term.n; at = end) {
		const int32_t c = text_next(checked->folded, &end),
			      wanted = text_next(term, &term_at);
		const bool is_small = is_small_letter(checked, at);

		if (are_alike(checked->look_alikes, c, wanted)) {
			n_alike++;
			has_small |= is_small;
		} else if (checked->look_alikes->is_capital[at]) {
			if (wanted != 'l')
				return false;
			needs_small = true;
		} else if (!is_small) {
			n_caseless++;
		} else if (wanted != 'i' || !reads_as_capital(checked, word, at, end)) {
			return false;
		}
	}
	return text_code_points(term) >= STAND_IN_TERM_MIN && n_alike >= MAX(n_caseless, 1) &&
	       (has_small || !needs_small);
}

/* ---- the search ---- */

/* Returns the script of the nearest letter in the direction of @step, or 0. */
static unsigned neighbor_script(struct str text, size_t at, int32_t (*step)(struct str, size_t *))
{
	for (int i = 0; i < NEIGHBOR_DISTANCE_MAX; i++) {
		const enum script script = text_script(step(text, &at));

		if (script != SCRIPT_COMMON)
			return script;
	}
	return 0;
}

/* Returns the end of the disguise that begins at @at, or 0 if there is none. */
static size_t disguise_end(struct disguise_search *s, size_t at)
{
	struct checked *checked = s->checked;
	const struct str term = s->term;
	unsigned scripts = 0, term_scripts = 0;
	size_t end = at;
	bool has_stand_in = false;

	for (size_t term_at = 0; term_at < term.n; checked->look_alikes->n_compared++) {
		const int32_t c = text_next(checked->folded, &end),
			      wanted = text_next(term, &term_at);

		if (c < 0)
			return 0;
		if (!are_alike(checked->look_alikes, c, wanted)) {
			if (!may_stand_in(c, wanted))
				return 0;
			has_stand_in = true;
		}
		scripts |= text_script(c) & ~SCRIPT_COMMON;
		term_scripts |= text_script(wanted) & ~SCRIPT_COMMON;
	}
	if (has_stand_in) {
		find_capitals(checked);
		if (!reads_as(checked, span_between((int64_t)at, (int64_t)end), term))
			return 0;
	}

	const bool is_mixed = scripts & (scripts - 1);

	if (is_mixed || scripts == term_scripts)
		return end;
	const unsigned around = neighbor_script(checked->folded, at, text_before) |
				neighbor_script(checked->folded, end, text_next);

	return around & term_scripts && !(around & scripts) ? end : 0;
}

bool look_alikes_gave_up(const struct checked *checked)
{
	return checked->look_alikes->n_compared > COMPARISONS_MAX;
}

/* Returns the longest part of an ASCII @term that has no stand-in within ASCII. */
static struct str longest_fixed_part(struct str term)
{
	struct str longest = {0};

	for (size_t from = 0, at = 0; at < term.n; at++) {
		if (text_is_among(term.p[at], "ilo"))
			from = at + 1;
		else if (at + 1 - from > longest.n)
			longest = str_sub(term, from, at + 1 - from);
	}
	return longest;
}

static bool is_ruled_out(const struct disguise_search *s)
{
	if (!s->checked->look_alikes->is_ascii || !text_is_ascii(s->term))
		return false;
	const struct str fixed = longest_fixed_part(s->term);

	return fixed.n > 0 && str_find(s->checked->folded, fixed, 0) < 0;
}

bool look_alikes_next(struct disguise_search *s, struct span *out)
{
	struct look_alikes *all = s->checked->look_alikes;
	const struct appearance first = text_appearance(text_at(s->term, 0));

	if (s->next_start == 0 && is_ruled_out(s))
		return false;
	if (!all->start)
		list_starts(s->checked->scratch, s->checked->folded, all);
	for (int64_t i = s->next_start; i < all->n_start; i++) {
		const struct start *start = &all->start[i];

		if (!share_a_shape(start->appearance, first) &&
		    start->appearance.own != first.capital &&
		    start->appearance.capital != first.own)
			continue;
		if (look_alikes_gave_up(s->checked))
			return false;

		const size_t end = disguise_end(s, start->at);

		if (end > 0) {
			s->next_start = i + 1;
			*out = span_between((int64_t)start->at, (int64_t)end);
			return true;
		}
	}
	return false;
}
