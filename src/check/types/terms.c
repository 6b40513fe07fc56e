/*
 * check/types/terms.c - searches a text for terms, in linear time.
 */
#include "terms.h"

#include "base/text.h"

enum { WALK_WORK = 7 }; /* for each byte of the text */

void terms_prepare(struct field_reader *r, const struct node *spec, struct terms *terms,
		   const char *key)
{
	if (terms->term.n + terms->variable.n == 0)
		field_reject(r, spec, NULL, "set %s, variables or both", key);
	terms->folded = texts_fold(r, node_get(spec, str_c(key)), terms->term);
}

struct str terms_variable(const void *args, int i)
{
	const struct terms *terms = args;

	return i < terms->variable.n ? terms->variable.text[i] : str_c(NULL);
}

/* ---- word boundaries ---- */

/* The letters and accents of Latin, Greek and Cyrillic, as they are after folding. */
static bool is_letter(int32_t c)
{
	return text_is_spaced(c) && !text_is_digit(c) &&
	       text_script(c) & (SCRIPT_LATIN | SCRIPT_GREEK | SCRIPT_CYRILLIC | SCRIPT_COMMON);
}

static bool is_letter_or_digit(int32_t c)
{
	return text_is_digit(c) || is_letter(c);
}

/* Whether bytes [at, end) are not part of a longer run of characters that @joins accepts. */
static bool stands_alone(struct str text, size_t at, size_t end, bool (*joins)(int32_t))
{
	return !(joins(text_ending_at(text, at)) && joins(text_at(text, at))) &&
	       !(joins(text_ending_at(text, end)) && joins(text_at(text, end)));
}

bool term_is_whole_word(const struct term_search *s, size_t at, size_t end)
{
	return stands_alone(s->text, at, end, is_letter_or_digit);
}

bool term_is_whole_number(const struct term_search *s, size_t at, size_t end)
{
	return stands_alone(s->text, at, end, text_is_digit);
}

bool term_is_whole_value(const struct term_search *s, size_t at, size_t end)
{
	return term_is_whole_number(s, at, end) && stands_alone(s->text, at, end, is_letter);
}

/* ---- the search ---- */

/* The Knuth-Morris-Pratt failure table. Entry i is the length of the longest proper prefix of @term
 * that is also a suffix of its first i + 1 bytes. */
static const size_t *borders(struct arena *scratch, struct str term)
{
	size_t *border = arena_array(scratch, size_t, term.n);

	for (size_t i = 1, n = 0; i < term.n; i++) {
		while (n > 0 && term.p[i] != term.p[n])
			n = border[n - 1];
		n += term.p[i] == term.p[n];
		border[i] = n;
	}
	return border;
}

int64_t term_find(const struct term_search *s, struct str term, occurrence_test *counts)
{
	const struct str text = s->text;

	if (!check_charge(s->checked, (int64_t)text.n, s->out))
		return TERM_UNDECIDED;
	const int64_t first = str_find(text, term, 0);

	if (first < 0)
		return TERM_NOWHERE;
	if (counts(s, (size_t)first, (size_t)first + term.n))
		return first;

	/* Occurrences can overlap, so restarting the search at each would take quadratic time. */
	if (!check_charge(s->checked, WALK_WORK * (int64_t)text.n, s->out))
		return TERM_UNDECIDED;
	const size_t *border = borders(s->scratch, term);

	for (size_t i = (size_t)first, n = 0; i < text.n; i++) {
		while (n > 0 && text.p[i] != term.p[n])
			n = border[n - 1];
		n += text.p[i] == term.p[n];
		if (n < term.n)
			continue;
		if (counts(s, i + 1 - n, i + 1))
			return (int64_t)(i + 1 - n);
		n = border[n - 1];
	}
	return s->out->status != CHECK_FAILED ? TERM_NOWHERE : TERM_UNDECIDED;
}

const struct variable *term_next_value(const struct term_search *s, const struct job_spec *spec,
				       struct str name, const struct variable *v)
{
	if (!v && !check_charge(s->checked, spec->n_variable * (int64_t)name.n, s->out))
		return NULL;
	while ((v = job_spec_next_leaf(spec, name, v)) &&
	       check_charge(s->checked, WALK_WORK * (int64_t)v->value.n, s->out))
		if (str_trim(v->value).n > 0)
			return v;
	return NULL;
}
