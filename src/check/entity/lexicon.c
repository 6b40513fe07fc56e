/*
 * check/entity/lexicon.c - finds the numerals, units and calendar words of lexicon.txt in a text.
 *
 * scripts/generate/lexicon-data sorts the rows by their bytes and indexes them by the first two.
 */
#include "scan.h"

#include <limits.h>

struct row {
	const char *spelling;
	enum word_class word_class;
	int alike; /* rows from this one on that begin with the same two bytes */
	struct word word;
};

/* The rows that begin with one byte. */
struct initial {
	int first, n;
	unsigned classes; /* a bit for each class among them */
};

#include "lexicon.data"

static const struct word *take_longest(const char **cursor, unsigned classes)
{
	const char *const from = skip_space(*cursor);
	const struct initial *initial = &initials[(unsigned char)*from];
	const struct row *row = rows + initial->first, *const end = row + initial->n;
	const struct word *longest = NULL;

	if (!(initial->classes & classes))
		return NULL;
	while (row < end && (unsigned char)row->spelling[1] <= (unsigned char)from[1]) {
		const char *p = from;
		if (row->spelling[1] && row->spelling[1] != from[1]) {
			row += row->alike;
			continue;
		}
		if ((classes & 1u << row->word_class) && take(&p, row->spelling) &&
		    (row->word_class == WORD_numeral || !is_alpha(p[-1]) || !letter_bytes(p))) {
			longest = &row->word;
			*cursor = p;
		}
		row++;
	}
	return longest;
}

const struct word *take_word(const char **cursor, enum word_class word_class)
{
	return take_longest(cursor, 1u << word_class);
}

bool lexicon_has(const char *p)
{
	return take_longest(&p, (1u << WORD_weekday) - 1);
}
