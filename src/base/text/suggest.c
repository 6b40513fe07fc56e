/*
 * base/text/suggest.c - picks the closest candidate word by edit distance.
 */
#include "base/text/suggest.h"

#include <sys/param.h>

enum { WORD_BYTES_MAX = 100, CASE_BIT = 0x20, BYTES_PER_EDIT = 3 };

/* Computes the optimal string alignment distance. It costs 1 to insert, delete or replace a byte,
 * or to swap two adjacent bytes. A change of ASCII case is free. */
static size_t distance(struct str a, struct str b)
{
	size_t rows[3][WORD_BYTES_MAX + 1]; /* row i of the matrix is rows[i % 3] */

	for (size_t j = 0; j <= b.n; j++)
		rows[0][j] = j;
	for (size_t i = 1; i <= a.n; i++) {
		size_t *row = rows[i % 3], *above = rows[(i + 2) % 3], *above2 = rows[(i + 1) % 3];
		row[0] = i;
		for (size_t j = 1; j <= b.n; j++) {
			const bool differs = (a.p[i - 1] ^ b.p[j - 1]) & ~CASE_BIT;
			const size_t change = above[j - 1] + differs;
			row[j] = MIN(MIN(change, above[j] + 1), row[j - 1] + 1);
			if (i > 1 && j > 1 && a.p[i - 1] == b.p[j - 2] && a.p[i - 2] == b.p[j - 1])
				row[j] = MIN(row[j], above2[j - 2] + 1);
		}
	}
	return rows[a.n % 3][b.n];
}

void suggest_offer(struct suggest *s, struct str word)
{
	const size_t most = s->wanted.n < BYTES_PER_EDIT ? 1 : s->wanted.n / BYTES_PER_EDIT;

	if (s->wanted.n > WORD_BYTES_MAX || word.n > WORD_BYTES_MAX)
		return;
	/* The distance is at least the difference in length. This keeps many long words cheap. */
	if (s->wanted.n > word.n + most || word.n > s->wanted.n + most)
		return;
	const size_t d = distance(s->wanted, word);
	if (d > most || (s->best.p && d >= s->distance))
		return;
	s->best = word;
	s->distance = d;
}
