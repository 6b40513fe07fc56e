/*
 * check/text/look_alike.c - compares a term with a text by the shapes of their characters.
 *
 * A letter can have two shapes (Greek ν looks like v, and its capital like N), so there is no
 * single skeleton to search. Instead, we list where each word begins and compare from there.
 */
#include "look_alike.h"

#include "base/text.h"

enum { SCAN_WORK = 8 };		     /* per continuation byte */
enum { INDEX_WORK = 16 };	     /* per byte */
enum { START_WORK = 2 };	     /* per term and start */
enum { COMPARE_WORK = 60 };	     /* per character */
enum { NEIGHBOR_DISTANCE_MAX = 20 }; /* in characters */

struct start {
	size_t at;
	struct appearance appearance;
};

struct look_alikes {
	struct start *start; /* none if all alphabetic letters are ASCII */
	int64_t n_start;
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
	bool in_word = false;

	all->start = arena_array(a, struct start, text_code_points(text));
	for (size_t at = 0, end = 0; at < text.n; at = end) {
		const int32_t c = text_next(text, &end);
		const bool is_spaced = text_is_spaced(c);

		if (c != ' ' && !(in_word && is_spaced))
			all->start[all->n_start++] = (struct start){at, text_appearance(c)};
		in_word = is_spaced;
	}
}

bool look_alikes_index(struct checked *checked, const struct job_spec *spec,
		       struct check_result *out)
{
	static const char *const turkic[] = {"az", "tr", NULL};
	const struct str text = checked->folded;

	if (checked->look_alikes)
		return true;
	if (!check_charge(checked, SCAN_WORK * continuation_bytes(text), out))
		return false;
	struct look_alikes *all = arena_array(checked->scratch, struct look_alikes, 1);

	if (has_unusual_letter(text)) {
		if (!check_charge(checked, INDEX_WORK * (int64_t)text.n, out))
			return false;
		list_starts(checked->scratch, text, all);
	}
	all->has_dotless_i = str_among(spec->language_code, turkic) >= 0;
	checked->look_alikes = all;
	return true;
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

/* Returns the end of the disguise of @term that begins at @at, or 0 if there is none. */
static size_t disguise_end(struct checked *checked, struct str term, size_t at,
			   struct check_result *out)
{
	unsigned scripts = 0, term_scripts = 0;
	size_t end = at;

	for (size_t term_at = 0; term_at < term.n;) {
		const int32_t c = text_next(checked->folded, &end),
			      wanted = text_next(term, &term_at);

		if (c < 0 || !check_charge(checked, COMPARE_WORK, out) ||
		    !are_alike(checked->look_alikes, c, wanted))
			return 0;
		scripts |= text_script(c) & ~SCRIPT_COMMON;
		term_scripts |= text_script(wanted) & ~SCRIPT_COMMON;
	}
	const bool is_mixed = scripts & (scripts - 1);

	if (is_mixed || scripts == term_scripts)
		return end;
	const unsigned around = neighbor_script(checked->folded, at, text_before) |
				neighbor_script(checked->folded, end, text_next);

	return around & term_scripts && !(around & scripts) ? end : 0;
}

struct span look_alikes_next(struct checked *checked, struct str term, int64_t *cursor,
			     struct check_result *out)
{
	const struct look_alikes *all = checked->look_alikes;

	if (all->n_start == 0 ||
	    (*cursor == 0 && !check_charge(checked, START_WORK * all->n_start, out)))
		return (struct span){0, 0};
	const struct appearance first = text_appearance(text_at(term, 0));

	for (int64_t i = *cursor; i < all->n_start; i++) {
		const struct start *start = &all->start[i];
		const size_t end = share_a_shape(start->appearance, first)
					   ? disguise_end(checked, term, start->at, out)
					   : 0;

		if (end > 0) {
			*cursor = i + 1;
			return span_between((int64_t)start->at, (int64_t)end);
		}
	}
	return (struct span){0, 0};
}
