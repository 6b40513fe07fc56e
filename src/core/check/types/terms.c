/*
 * core/check/types/terms.c - searches a text for terms, in linear time.
 */
#include "terms.h"

#include "base/text/text.h"

struct texts texts_fold(struct field_reader *r, const struct node *list, struct texts given)
{
	struct str *folded = arena_array(r->a, struct str, given.n);

	for (const struct node *item = list ? list->child : nullptr; item; item = item->next) {
		folded[item->index] = text_fold(r->a, given.text[item->index]);
		if (folded[item->index].n == 0)
			field_reject(r, item, nullptr, "it has no visible character; leave it out");
	}
	return (struct texts){folded, given.n};
}

void terms_prepare(struct field_reader *r, const struct node *spec, struct terms *terms,
		   const char *key)
{
	if (terms->term.n + terms->variable.n == 0)
		field_reject(r, spec, nullptr, "set %s, variables or both", key);
	terms->folded = texts_fold(r, node_get(spec, str_c(key)), terms->term);
}

struct str terms_variable(const void *args, int i)
{
	const struct terms *terms = args;

	return i < terms->variable.n ? terms->variable.text[i] : str_c(nullptr);
}

const struct variable **terms_values(struct arena *a, const struct terms *terms,
				     const struct job_spec *spec, struct quotes *without_value)
{
	const struct variable **values =
		arena_array(a, const struct variable *, spec->n_variable + 1);
	enum { UNSEEN, BLANK, LISTED };
	char *state = arena_array(a, char, spec->n_variable);

	for (int i = 0, n = 0; i < terms->variable.n; i++) {
		const struct str name = terms->variable.text[i];
		bool has_value = false;

		for (const struct variable *v = nullptr; (v = job_spec_next_leaf(spec, name, v));) {
			char *own = &state[v - spec->variable];

			if (*own == UNSEEN) {
				*own = str_trim(v->value).n > 0 && v->type != VARIABLE_BOOLEAN
					       ? LISTED
					       : BLANK;
				if (*own == LISTED)
					values[n++] = v;
			}
			has_value |= *own == LISTED;
		}
		if (!has_value && !spec->has_declarations)
			quotes_add(without_value, name);
	}
	return values;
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

bool term_is_whole_word(struct str text, size_t at, size_t end)
{
	return stands_alone(text, at, end, is_letter_or_digit);
}

bool term_is_whole_number(struct str text, size_t at, size_t end)
{
	return stands_alone(text, at, end, text_is_digit);
}

bool term_is_whole_value(struct str text, size_t at, size_t end)
{
	return term_is_whole_number(text, at, end) && stands_alone(text, at, end, is_letter);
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

int64_t term_find(struct str text, struct str term, size_t from, occurrence_test *counts)
{
	const int64_t first = str_find(text, term, from);

	if (first < 0 || counts(text, (size_t)first, (size_t)first + term.n))
		return first;

	/* Occurrences can overlap, so restarting the search at each would take quadratic time. */
	struct arena *scratch = arena_new();
	const size_t *border = borders(scratch, term);
	int64_t found = -1;

	for (size_t i = (size_t)first, n = 0; i < text.n && found < 0; i++) {
		while (n > 0 && text.p[i] != term.p[n])
			n = border[n - 1];
		n += text.p[i] == term.p[n];
		if (n < term.n)
			continue;
		if (counts(text, i + 1 - n, i + 1))
			found = (int64_t)(i + 1 - n);
		n = border[n - 1];
	}
	arena_free(scratch);
	return found;
}
