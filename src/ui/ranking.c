/*
 * ui/ranking.c - an inverted index of one text, in which rare terms weigh more than common ones.
 *
 * A term is a number, the first letters of a word, or two adjacent characters of a script without
 * spaces. That needs no dictionary, so it works in any language.
 */
#include "ranking.h"

#include "base/text/text.h"

#include <math.h>
#include <stdlib.h>

enum { UNIT_BYTES_MAX = 900, STEM_LETTERS = 5, WRAP_BYTES_MIN = 55, WRAP_BYTES_MAX = 100 };
enum { HASH_FACTOR = 65599 };

struct posting {
	uint32_t term, unit;
};

struct ranking {
	const struct span *unit;
	double *score;
	const struct posting *posting; /* sorted and distinct */
	size_t n_unit, n_posting;
};

/* ---- units ---- */

/* Whether @next continues @line in wrapped prose, unlike a row or a speaker's turn. */
static bool is_wrapped(struct str line, struct str next)
{
	struct str word;

	return line.n >= WRAP_BYTES_MIN && line.n <= WRAP_BYTES_MAX &&
	       str_part(&next, " ", &word) && text_is_spaced(text_at(word, 0)) &&
	       !text_is_upper(text_at(word, 0)) && !str_has_any(word, "0123456789:,\t");
}

static bool take_paragraph(struct str *rest, struct str *out)
{
	if (!str_part(rest, "\n", out))
		return false;
	for (struct str line = *out; is_wrapped(line, str_cut(*rest, WRAP_BYTES_MAX));) {
		str_part(rest, "\n", &line);
		out->n = (size_t)(line.p + line.n - out->p);
	}
	return true;
}

/* A paragraph that is too long to take in at a glance is split into its sentences. */
static void find_units(struct buf *all, struct str text, enum ranking_unit kind)
{
	for (struct str rest = text, paragraph; take_paragraph(&rest, &paragraph);) {
		const bool is_whole = kind == RANK_PARAGRAPHS && paragraph.n <= UNIT_BYTES_MAX;

		for (size_t at = 0, end; at < paragraph.n; at = end) {
			const struct str window = str_cut(paragraph, at + UNIT_BYTES_MAX);

			end = is_whole ? window.n : text_sentence_end(window, at);
			if (end <= at)
				end = window.n;
			const struct span unit =
				span_of(text, str_trim(str_sub(window, at, end - at)));

			buf_put(all, &unit, sizeof(unit));
		}
	}
}

/* ---- terms ---- */

/* Returns the term of the word or number at *at, and moves past it. 1,931 is like 1931. */
static uint32_t read_word(struct str text, size_t *at)
{
	uint32_t term = 0;

	for (int n = 0; text_is_spaced(text_at(text, *at)); n++) {
		const int32_t c = text_next(text, at);

		if (n < STEM_LETTERS || text_is_digit(c))
			term = term * HASH_FACTOR + (uint32_t)c;
		if (text_is_digit(c) && text_at(text, *at) == ',' &&
		    text_is_digit(text_at(text, *at + 1)))
			++*at;
	}
	return term;
}

static void put_terms(struct buf *all, struct str folded, uint32_t unit)
{
	for (size_t at = 0; at < folded.n;) {
		struct posting posting = {read_word(folded, &at), unit};

		if (!posting.term) {
			const int32_t c = text_next(folded, &at), next = text_at(folded, at);

			if (!text_is_word(c) || !text_is_word(next))
				continue;
			posting.term = (uint32_t)c * HASH_FACTOR + (uint32_t)next;
		}
		buf_put(all, &posting, sizeof(posting));
	}
}

static int posting_order(const void *left, const void *right)
{
	const struct posting *x = left, *y = right;

	if (x->term != y->term)
		return x->term < y->term ? -1 : 1;
	return (x->unit > y->unit) - (x->unit < y->unit);
}

/* Moves the postings to @a, sorted and without repetitions. */
static const struct posting *take_postings(struct arena *a, struct buf *all, size_t *n)
{
	const size_t n_all = all->n / sizeof(struct posting);
	struct posting *posting = (void *)arena_take(a, all).p;

	qsort(posting, n_all, sizeof(*posting), posting_order);
	*n = 0;
	for (size_t i = 0; i < n_all; i++)
		if (*n == 0 || posting_order(&posting[i], &posting[*n - 1]) != 0)
			posting[(*n)++] = posting[i];
	return posting;
}

struct ranking *ranking_new(struct arena *a, struct str text, enum ranking_unit kind)
{
	struct ranking *r = arena_array(a, struct ranking, 1);
	struct buf units = BUF(INT32_MAX), postings = BUF(INT32_MAX); /* a job's size limits both */

	find_units(&units, text, kind);
	r->n_unit = units.n / sizeof(struct span);
	r->unit = (const void *)arena_take(a, &units).p;
	r->score = arena_array(a, double, r->n_unit + 1);
	for (uint32_t i = 0; i < r->n_unit; i++)
		put_terms(&postings, text_fold(a, span_text(text, r->unit[i])), i);
	r->posting = take_postings(a, &postings, &r->n_posting);
	return r;
}

/* ---- scores ---- */

static size_t count_before(const struct ranking *r, struct posting wanted)
{
	size_t low = 0, high = r->n_posting;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (posting_order(&r->posting[middle], &wanted) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

int64_t ranking_score(struct ranking *r, struct str claim, struct str focus)
{
	struct arena *scratch = arena_new();
	struct buf terms = BUF(INT32_MAX);
	size_t n, n_step = r->n_unit + claim.n;

	put_terms(&terms, text_fold(scratch, claim), 0);
	put_terms(&terms, text_fold(scratch, focus), 1);
	memset(r->score, 0, r->n_unit * sizeof(*r->score));
	for (const struct posting *p = take_postings(scratch, &terms, &n); n-- > 0; p++) {
		const size_t from = count_before(r, (struct posting){p->term, 0});
		const size_t to = count_before(r, (struct posting){p->term, UINT32_MAX});
		const double weight = log((double)(r->n_unit + 1) / ((double)(to - from) + 0.5));

		for (size_t i = from; i < to; i++)
			r->score[r->posting[i].unit] += weight;
		n_step += to - from;
	}
	arena_free(scratch);
	return (int64_t)n_step;
}

struct span ranking_best(const struct ranking *r)
{
	size_t best = 0;

	for (size_t i = 1; i < r->n_unit; i++)
		if (r->score[i] > r->score[best])
			best = i;
	return r->score[best] > 0 ? r->unit[best] : (struct span){0, 0};
}

static int place_order(const void *at, const void *unit)
{
	const int64_t byte = *(const int64_t *)at;
	const struct span *span = unit;

	return byte < span->at ? -1 : byte >= span_end(*span);
}

double ranking_at(const struct ranking *r, int64_t at)
{
	const struct span *unit = bsearch(&at, r->unit, r->n_unit, sizeof(*unit), place_order);

	return unit ? r->score[unit - r->unit] : 0;
}
