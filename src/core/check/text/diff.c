/*
 * core/check/text/diff.c - finds the changes between two texts, in bounded time.
 *
 * Skips the common prefix and suffix, tokenizes the rest, and keeps a longest common subsequence of
 * the non-blank tokens. Three granularities are tried in turn:
 * 1. Words. Han, kana and punctuation are single graphemes.
 * 2. Lines, if there are too many words. Changed lines are then compared by words, while that
 *    budget lasts.
 * 3. The whole rest, if there are too many lines.
 */
#include "base/text/text.h"
#include "core/check/text/similarity.h"

#include <stdckdint.h>
#include <sys/param.h>

enum {
	TOKENS_MAX = 4000,	     /* of each text; the tables take about 3 * TOKENS_MAX^2 bits */
	WORDS_BYTES_MAX = 128 << 10, /* a longer text is not split into words */
	RUNS_MAX =
		8 * TOKENS_MAX + 4, /* for lines, the words between them, the head and the tail */
	BLOCK_BITS = 64,
};

/* The text between the common prefix and suffix, split into contiguous tokens. */
struct tokens {
	struct str text;
	size_t *begin; /* token i is bytes [begin[i], begin[i + 1]) */
	size_t n;
	bool *kept; /* kept[i]: token i is in the common subsequence */
};

/* Returns the text of the tokens [from, to). */
static struct str part(const struct tokens *t, size_t from, size_t to)
{
	return str_sub(t->text, t->begin[from], t->begin[to] - t->begin[from]);
}

static struct str token(const struct tokens *t, size_t i)
{
	return part(t, i, i + 1);
}

enum kind { KIND_ALONE, KIND_SPACE, KIND_WORD };

/* Classifies a grapheme by its first code point. */
static enum kind kind_of(int32_t c)
{
	if (text_is_spaced(c))
		return KIND_WORD;
	return text_is_space(c) ? KIND_SPACE : KIND_ALONE;
}

/* Returns the end of the token that begins at byte @at. */
static size_t word_end(struct str s, size_t at)
{
	size_t first = at, next;
	enum kind kind = kind_of(text_next(s, &first));

	do {
		at = text_grapheme_end(s, at);
		next = at;
	} while (kind != KIND_ALONE && kind_of(text_next(s, &next)) == kind);
	return at;
}

/* Splits @text into tokens. Fails if there are more than @max. */
static bool tokenize(struct arena *scratch, struct str text,
		     size_t (*token_end)(struct str, size_t), size_t max, struct tokens *t)
{
	*t = (struct tokens){.text = text,
			     .begin = arena_array(scratch, size_t, MIN(text.n, max) + 1)};
	for (size_t at = 0; at < text.n && t->n < max; t->begin[++t->n] = at)
		at = token_end(text, at);
	t->kept = arena_array(scratch, bool, t->n);
	return t->begin[t->n] == text.n;
}

/* ---- common prefix and suffix; both end on a token boundary ---- */

static bool token_ends(struct str s, size_t at)
{
	const int32_t before = text_ending_at(s, at), c = text_at(s, at);

	return before < 0 || c < 0 ||
	       (text_is_sure_break(before, c) &&
		(kind_of(c) == KIND_ALONE || kind_of(c) != kind_of(before)));
}

static size_t common_head(struct str x, struct str y)
{
	size_t n = str_common_head(x, y);

	while (!token_ends(x, n) || !token_ends(y, n))
		text_before(x, &n);
	return n;
}

static size_t common_tail(struct str x, struct str y)
{
	size_t n = str_common_tail(x, y);

	while (!token_ends(x, x.n - n) || !token_ends(y, y.n - n)) {
		size_t at = x.n - n;
		text_next(x, &at);
		n = x.n - at;
	}
	return n;
}

/* ---- the common tokens between them ---- */

/* The tokens [from, to) that are still to be compared. */
struct middle {
	struct tokens *t;
	size_t from, to;
};

/* Keeps the equal tokens at both ends, and narrows the two ranges. */
static void trim(struct middle *x, struct middle *y)
{
	while (x->from < x->to && y->from < y->to &&
	       str_eq(token(x->t, x->from), token(y->t, y->from)))
		x->t->kept[x->from++] = y->t->kept[y->from++] = true;
	while (x->from < x->to && y->from < y->to &&
	       str_eq(token(x->t, x->to - 1), token(y->t, y->to - 1)))
		x->t->kept[--x->to] = y->t->kept[--y->to] = true;
}

static bool is_blank(const struct tokens *t, size_t i)
{
	return text_trim(token(t, i)).n == 0;
}

/* The non-blank tokens of a struct middle. */
struct words {
	size_t *at; /* the index of each token */
	size_t *id; /* see assign_ids() */
	size_t n;
};

static struct words words_of(struct arena *scratch, const struct middle *m)
{
	struct words w = {arena_array(scratch, size_t, m->to - m->from),
			  arena_array(scratch, size_t, m->to - m->from), 0};

	for (size_t i = m->from; i < m->to; i++)
		if (!is_blank(m->t, i))
			w.at[w.n++] = i;
	return w;
}

/* Numbers the words of both texts from 0, with equal ids for equal words. Returns the id count.
 * TOKENS_MAX also bounds the time that words with equal hashes could take. */
static size_t assign_ids(struct arena *scratch, const struct tokens *before,
			 const struct tokens *after, struct words *x, struct words *y)
{
	const size_t n = x->n + y->n, n_slot = 2 * n + 1;
	struct slot {
		struct str word;
		size_t id;
	} *slot = arena_array(scratch, struct slot, n_slot);
	size_t n_id = 0;

	for (size_t i = 0; i < n; i++) {
		const struct str word =
			i < x->n ? token(before, x->at[i]) : token(after, y->at[i - x->n]);
		size_t k = str_hash(word) % n_slot;

		while (slot[k].word.p && !str_eq(slot[k].word, word))
			k = (k + 1) % n_slot;
		if (!slot[k].word.p)
			slot[k] = (struct slot){word, n_id++};
		*(i < x->n ? &x->id[i] : &y->id[i - x->n]) = slot[k].id;
	}
	return n_id;
}

static bool bit(const uint64_t *row, size_t i)
{
	return row[i / BLOCK_BITS] >> (i % BLOCK_BITS) & 1;
}

/*
 * Computes the next row of the table of longest common subsequences, 64 columns at a time
 * (H. Hyyro, "Bit-parallel LCS-length computation revisited", 2004). Bit i of row j is 0 if
 * x[0..i] has one more word in common with y[0..j) than x[0..i) has.
 */
static void next_row(const uint64_t *row, const uint64_t *where, uint64_t *next, size_t n_block)
{
	bool carry = false;

	for (size_t w = 0; w < n_block; w++) {
		uint64_t hit = row[w] & where[w], sum;
		bool over = ckd_add(&sum, row[w], hit);
		over |= ckd_add(&sum, sum, (uint64_t)carry);
		next[w] = sum | (row[w] & ~hit);
		carry = over;
	}
}

static void keep_common_words(struct arena *scratch, struct tokens *before, struct tokens *after,
			      struct words *x, struct words *y)
{
	const size_t n_id = assign_ids(scratch, before, after, x, y);
	const size_t n_block = (x->n + BLOCK_BITS - 1) / BLOCK_BITS;
	/* For each id, the bits of its positions in x. */
	uint64_t *where = arena_array(scratch, uint64_t, n_id *n_block);
	uint64_t *row = arena_array(scratch, uint64_t, (y->n + 1) * n_block);

	for (size_t i = 0; i < x->n; i++)
		where[x->id[i] * n_block + i / BLOCK_BITS] |= UINT64_C(1) << (i % BLOCK_BITS);
	memset(row, 0xFF, n_block * sizeof(*row));
	for (size_t j = 0; j < y->n; j++)
		next_row(&row[j * n_block], &where[y->id[j] * n_block], &row[(j + 1) * n_block],
			 n_block);
	/* Walk back from the corner. Word i - 1 is common if its bit is 0. Its partner is word
	 * j - 1 if the bit was still 1 in the row before. */
	for (size_t i = x->n, j = y->n; i > 0 && j > 0;) {
		if (bit(&row[j * n_block], i - 1)) {
			i--;
		} else if (!bit(&row[(j - 1) * n_block], i - 1)) {
			j--;
		} else {
			before->kept[x->at[--i]] = true;
			after->kept[y->at[--j]] = true;
		}
	}
}

static size_t n_blank(const struct middle *gap)
{
	size_t n = 0;

	for (size_t i = gap->from; i < gap->to; i++)
		n += is_blank(gap->t, i);
	return n;
}

/* Advances *i to the next blank token before @end. */
static bool next_blank(const struct tokens *t, size_t *i, size_t end)
{
	while (*i < end && !is_blank(t, *i))
		++*i;
	return *i < end;
}

/* @x and @y are a gap between kept words. Keeps the whitespace at both ends. If both sides have the
 * same number of blanks, keeps those too, so that the change is shown word by word. */
static void keep_blanks(struct middle x, struct middle y)
{
	if (x.from < x.to && y.from < y.to && is_blank(x.t, x.from) && is_blank(y.t, y.from))
		trim(&x, &y);
	if (x.from < x.to && y.from < y.to && is_blank(x.t, x.to - 1) && is_blank(y.t, y.to - 1))
		trim(&x, &y);
	if (n_blank(&x) != n_blank(&y))
		return;
	for (size_t i = x.from, j = y.from; next_blank(x.t, &i, x.to) && next_blank(y.t, &j, y.to);
	     i++, j++)
		if (str_eq(token(x.t, i), token(y.t, j)))
			x.t->kept[i] = y.t->kept[j] = true;
}

static void keep_common(struct arena *scratch, const struct middle *x, const struct middle *y)
{
	struct words of_x = words_of(scratch, x), of_y = words_of(scratch, y);
	struct middle x_gap = *x, y_gap = *y;

	keep_common_words(scratch, x->t, y->t, &of_x, &of_y);
	while (x_gap.from < x->to || y_gap.from < y->to) {
		for (x_gap.to = x_gap.from; x_gap.to < x->to && !x->t->kept[x_gap.to];)
			x_gap.to++;
		for (y_gap.to = y_gap.from; y_gap.to < y->to && !y->t->kept[y_gap.to];)
			y_gap.to++;
		keep_blanks(x_gap, y_gap);
		x_gap.from = x_gap.to + (x_gap.to < x->to);
		y_gap.from = y_gap.to + (y_gap.to < y->to);
	}
}

/* ---- the runs ---- */

/* Consumes tokens starting at *i while their flag equals @kept. */
static struct str take_run(const struct tokens *t, size_t *i, bool kept)
{
	size_t first = *i;

	while (*i < t->n && t->kept[*i] == kept)
		++*i;
	return part(t, first, *i);
}

struct runs {
	struct diff *run;
	int n;
};

static void put_run(struct runs *r, enum diff_kind kind, struct str text)
{
	if (text.n == 0)
		return;
	if (r->n > 0 && r->run[r->n - 1].kind == kind)
		r->run[r->n - 1].text.n += text.n; /* the two are adjacent */
	else
		r->run[r->n++] = (struct diff){kind, text};
}

static size_t line_end(struct str s, size_t at)
{
	int64_t feed = str_find(s, STR_OF("\n"), at);
	return feed < 0 ? s.n : (size_t)feed + 1;
}

static size_t all_end(struct str s, size_t at)
{
	return s.n;
}

static bool diff_by(struct runs *r, struct str before, struct str after,
		    size_t (*token_end)(struct str, size_t), size_t *n_left, size_t *left_between);

/* If @left_between is set, the text between kept tokens is compared again by words. */
static void put_middle(struct runs *r, const struct tokens *before, const struct tokens *after,
		       size_t *left_between)
{
	for (size_t i = 0, j = 0; i < before->n || j < after->n;) {
		const struct str deleted = take_run(before, &i, false),
				 inserted = take_run(after, &j, false);
		/* Both texts keep the same tokens, but their runs may break in other places. */
		const size_t first = i;
		while (i < before->n && j < after->n && before->kept[i] && after->kept[j])
			i++, j++;
		if (!left_between ||
		    !diff_by(r, deleted, inserted, word_end, left_between, nullptr)) {
			put_run(r, DIFF_DELETED, deleted);
			put_run(r, DIFF_INSERTED, inserted);
		}
		put_run(r, DIFF_KEPT, part(before, first, i));
	}
}

/* Compares two texts at one granularity and subtracts the token count from *n_left. If either text
 * has more tokens than that, adds no runs and returns false. */
static bool diff_by(struct runs *r, struct str before, struct str after,
		    size_t (*token_end)(struct str, size_t), size_t *n_left, size_t *left_between)
{
	struct arena *scratch = arena_new();
	const size_t head = common_head(before, after);
	const struct str old = str_sub(before, head, before.n), new = str_sub(after, head, after.n);
	const size_t tail = common_tail(old, new);
	const size_t longest = MAX(old.n, new.n) - tail;
	struct tokens x, y;
	const bool ok = (token_end != word_end || longest <= WORDS_BYTES_MAX) &&
			tokenize(scratch, str_cut(old, old.n - tail), token_end, *n_left, &x) &&
			tokenize(scratch, str_cut(new, new.n - tail), token_end, *n_left, &y);

	if (ok) {
		struct middle in_x = {&x, 0, x.n}, in_y = {&y, 0, y.n};
		trim(&in_x, &in_y);
		if (in_x.from < in_x.to && in_y.from < in_y.to)
			keep_common(scratch, &in_x, &in_y);
		put_run(r, DIFF_KEPT, str_sub(before, 0, head));
		put_middle(r, &x, &y, left_between);
		put_run(r, DIFF_KEPT, str_sub(old, old.n - tail, tail));
		*n_left -= MAX(x.n, y.n);
	}
	arena_free(scratch);
	return ok;
}

const struct diff *diff_words(struct arena *a, struct str before, struct str after, int *n)
{
	struct arena *scratch = arena_new();
	const size_t bytes = 2 * (before.n + after.n) + 1;
	struct runs r = {arena_array(scratch, struct diff, MIN(bytes, RUNS_MAX)), 0};
	size_t words = TOKENS_MAX, lines = TOKENS_MAX, between = TOKENS_MAX, all = 1;

	if (!diff_by(&r, before, after, word_end, &words, nullptr) &&
	    !diff_by(&r, before, after, line_end, &lines, &between))
		(void)diff_by(&r, before, after, all_end, &all, nullptr);
	struct diff *run = arena_array(a, struct diff, r.n);
	if (r.n)
		memcpy(run, r.run, sizeof(*run) * (size_t)r.n);
	*n = r.n;
	arena_free(scratch);
	return run;
}
