/*
 * core/check/text/language.c - guesses the language of a text from its n-grams.
 *
 * 1. Clean the text: addresses, digits and punctuation become spaces. If the text is mostly in
 *    another script, Latin letters are removed too.
 * 2. Look up each n-gram (1 to 3 characters) in a trie of scores.
 * 3. Run a trial: sample n-grams and sum their scores until one language is certain, then split
 *    one vote among the languages in proportion to their odds.
 * 4. Repeat until one language leads by about eight votes.
 */
#include "language.h"

#include "base/core/array.h"
#include "base/text/text.h"

#include <sys/param.h>

enum { EMAIL_NAME_MAX = 64, LANGUAGES_MAX = 64, GRAM_MAX = 3 };

enum {
	STEPS = 64,	    /* a score difference that doubles the odds */
	CERTAIN = 1063,	    /* the lead in score that means odds of 100,000 to 1 */
	DRAWS_MAX = 1000,   /* in one trial */
	DRAWS_PER_TEST = 5, /* draws between two tests for certainty */
	VOTE_BITS = 16,
	VOTE = 1 << VOTE_BITS, /* one vote, in fixed point */
	LEAD = 8 * (VOTE - VOTE / 100),
	DRAWS_ALL_MAX = 12000, /* no new trial starts after this many draws */
};

/* ---- the trie ---- */

/* scripts/generate/language-data describes the layout. All numbers are little-endian. */
static const unsigned char language_data[] = {
#embed "src/core/check/text/language.data"
};

enum { HEAD_BYTES = 16, CODE_BYTES = 8, ALIAS_BYTES = 4, NODE_BYTES = 8, ENTRY_BYTES = 2 };
enum { NODE_CHILDREN_AT = 2, NODE_ENTRIES_AT = 5 }; /* in a node, after its character */
enum { SCORE_BITS = 10 };	 /* the low bits of an entry; the high bits name the language */
enum { ROOT = 0, NOWHERE = -1 }; /* of nodes */

struct table {
	int32_t n_language, n_alias;
	const unsigned char *code, *alias, *node, *entry;
};

static int32_t u16(const unsigned char *p)
{
	return p[0] | p[1] << 8;
}

static int32_t u24(const unsigned char *p)
{
	return u16(p) | p[2] << 16;
}

static struct table table_open(void)
{
	const unsigned char *p = language_data;
	struct table t = {.n_language = u24(p), .n_alias = u24(p + 4)};

	t.code = p + HEAD_BYTES;
	t.alias = t.code + t.n_language * CODE_BYTES;
	t.node = t.alias + t.n_alias * ALIAS_BYTES;
	t.entry = t.node + (u24(p + 8) + 1) * NODE_BYTES;
	return t;
}

/* Binary search over the records [from, to), which are @size bytes each and sorted by their first
 * field, a character. Returns the index of @c, or NOWHERE. */
static int32_t find(const unsigned char *record, int size, int32_t from, int32_t to, int32_t c)
{
	if (to > from + c + 1) /* characters are unique, so @c cannot come later */
		to = from + c + 1;
	while (from < to) {
		int32_t middle = (from + to) / 2, there = u16(record + middle * size);
		if (there == c)
			return middle;
		if (there < c)
			from = middle + 1;
		else
			to = middle;
	}
	return NOWHERE;
}

/* Returns the node of the n-gram of @node followed by @c, or NOWHERE. */
static int32_t child(const struct table *t, int32_t node, int32_t c)
{
	if (node == NOWHERE)
		return NOWHERE;
	const unsigned char *p = t->node + node * NODE_BYTES + NODE_CHILDREN_AT;
	return find(t->node, NODE_BYTES, u24(p), u24(p + NODE_BYTES), c);
}

/* Returns the first entry of @node, and sets *end. An entry is a language and its score. */
static const unsigned char *entries(const struct table *t, int32_t node, const unsigned char **end)
{
	const unsigned char *p = t->node + node * NODE_BYTES + NODE_ENTRIES_AT;

	*end = t->entry + u24(p + NODE_BYTES) * ENTRY_BYTES;
	return t->entry + u24(p) * ENTRY_BYTES;
}

static bool has_entries(const struct table *t, int32_t node)
{
	const unsigned char *end;

	return node != NOWHERE && entries(t, node, &end) < end;
}

static void add_entries(const struct table *t, int32_t node, int32_t *score)
{
	const unsigned char *end;

	for (const unsigned char *p = entries(t, node, &end); p < end; p += ENTRY_BYTES)
		score[u16(p) >> SCORE_BITS] += u16(p) & ((1 << SCORE_BITS) - 1);
}

/* ---- the text ---- */

static bool is_letter(int32_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static bool is_name(int32_t c)
{
	return is_letter(c) || (c >= '0' && c <= '9') || c == '-' || c == '_';
}

static bool is_email(int32_t c)
{
	return is_name(c) || c == '.';
}

static bool is_url(int32_t c)
{
	return is_email(c) || (c > 0 && c < 0x80 && strchr("?&~;+=/#", c));
}

/* Returns the number of consecutive bytes, starting at @at, that satisfy @is. */
static size_t run(struct str s, size_t at, bool (*is)(int32_t))
{
	size_t end = at;

	while (end < s.n && is((unsigned char)s.p[end]))
		end++;
	return end - at;
}

/* Returns the length of the URL at the start of @s, or 0. */
static size_t url_bytes(struct str s)
{
	size_t head = str_starts(s, "http://") ? 7 : str_starts(s, "https://") ? 8 : 0;
	size_t rest = head ? run(s, head, is_url) : 0;

	return rest ? head + rest : 0;
}

/* @s starts with an at sign. Returns the length of that and the host after it, or 0. */
static size_t host_bytes(struct str s)
{
	size_t n = run(s, 1, is_email);

	return n >= 2 && is_name(s.p[1]) ? n + 1 : 0;
}

/* Counts the characters at the end of @text that can be the local part of an email address. */
static int email_name(const int32_t *text, int n)
{
	int name = 0;

	while (name < n && name < EMAIL_NAME_MAX && is_email(text[n - 1 - name]))
		name++;
	return name;
}

/* Decodes the start of @s, replacing each address with a space. Returns the character count. */
static int read_text(struct str s, int32_t *out)
{
	int n = 0;

	for (size_t at = 0; at < s.n && n < LANGUAGE_CHARACTERS_MAX;) {
		int name = s.p[at] == '@' ? email_name(out, n) : 0;
		struct str rest = str_sub(s, at, s.n);
		size_t address = name ? host_bytes(rest) : s.p[at] == 'h' ? url_bytes(rest) : 0;
		if (address > 0) {
			n -= name;
			at += address;
			out[n++] = ' ';
		} else {
			out[n++] = text_next(s, &at);
		}
	}
	return n;
}

/* The range includes six punctuation characters, as it does in langdetect. */
static bool is_latin(int32_t c)
{
	return c >= 'A' && c <= 'z';
}

static bool is_foreign(int32_t c)
{
	return c >= 0x300 && (c < 0x1E00 || c > 0x1EFF);
}

/* Removes the Latin letters from a text that is mostly in another script. */
static int drop_latin(int32_t *text, int n)
{
	int n_latin = 0, n_foreign = 0, kept = 0;

	for (int i = 0; i < n; i++) {
		n_latin += is_latin(text[i]);
		n_foreign += is_foreign(text[i]);
	}
	if (2 * n_latin >= n_foreign)
		return n;
	for (int i = 0; i < n; i++) {
		if (!is_latin(text[i]))
			text[kept++] = text[i];
	}
	return kept;
}

/* The trie has one character for each group of similar ones, such as all hiragana. */
static int32_t representative(const struct table *t, int32_t c)
{
	static const struct {
		int32_t first, last, as;
	} range[] = {
		{0xA0, 0xA0, ' '},	  {0xAB, 0xAB, ' '},	    {0xB0, 0xB0, ' '},
		{0xBB, 0xBB, ' '},	  {0x219, 0x219, 0x15F},    {0x21B, 0x21B, 0x163},
		{0x6CC, 0x6CC, 0x64A},	  {0x1EA0, 0x1EFF, 0x1EC3}, {0x2000, 0x206F, ' '},
		{0x3040, 0x309F, 0x3042}, {0x30A0, 0x30FF, 0x30A2}, {0x3100, 0x312F, 0x3105},
		{0x31A0, 0x31BF, 0x3105}, {0xAC00, 0xD7AF, 0xAC00},
	};

	if (c < 0x80)
		return is_letter(c) ? c : ' ';
	for (size_t i = 0; i < ARRAY_LEN(range) && c >= range[i].first; i++) {
		if (c <= range[i].last)
			return range[i].as;
	}
	int32_t alias = find(t->alias, ALIAS_BYTES, 0, t->n_alias, c);
	return alias == NOWHERE ? c : u16(t->alias + alias * ALIAS_BYTES + 2);
}

/* Finds the nodes of all known n-grams and returns their count, at most GRAM_MAX * @n. In an
 * all-caps word, n-grams that end after the first letter are skipped. */
static int read_grams(const struct table *t, const int32_t *text, int n, int32_t *out)
{
	const int32_t blank = child(t, ROOT, ' ');
	int32_t node[GRAM_MAX] = {blank, NOWHERE}; /* of the last 1, 2, 3 characters */
	int32_t ascii_node[0x80] = {ROOT};	   /* ROOT until it has been looked up */
	int32_t before = ' ';
	bool capitals = false;
	int n_out = 0;

	for (int i = 0; i < n; i++) {
		int32_t c = representative(t, text[i]);
		if (c == ' ' && before == ' ')
			continue;
		node[2] = before == ' ' ? NOWHERE : child(t, node[1], c);
		node[1] = child(t, node[0], c);
		if (c < 0x80 && ascii_node[c] == ROOT)
			ascii_node[c] = child(t, ROOT, c);
		node[0] = c < 0x80 ? ascii_node[c] : child(t, ROOT, c);
		capitals = text_is_upper(c) && (capitals || text_is_upper(before));
		before = c;
		for (int k = c == ' '; k < GRAM_MAX && !capitals; k++) {
			if (has_entries(t, node[k]))
				out[n_out++] = node[k];
		}
	}
	return n_out;
}

/* ---- the guess ---- */

struct sampler {
	struct table table;
	const int32_t *node;
	int n;
	uint64_t state;
};

/* Draws an n-gram with the linear congruential generator of Knuth's MMIX. The seed is always 0. */
static int32_t draw(struct sampler *sampler)
{
	sampler->state = sampler->state * 6364136223846793005u + 1442695040888963407u;
	return sampler->node[(sampler->state >> 33) * (uint64_t)sampler->n >> 31];
}

static int32_t highest(const int32_t *score)
{
	int32_t high = score[0];

	for (int i = 1; i < LANGUAGES_MAX; i++)
		high = MAX(score[i], high);
	return high;
}

static int n_over(const int32_t *score, int32_t limit)
{
	int n = 0;

	for (int i = 0; i < LANGUAGES_MAX; i++)
		n += score[i] > limit;
	return n;
}

static int64_t odds(int32_t less)
{
	return less < VOTE_BITS * STEPS ? VOTE >> less / STEPS : 0;
}

/* Runs one trial and adds its vote to @share. Returns the number of draws. */
static int try_once(struct sampler *sampler, int32_t *share)
{
	int32_t score[LANGUAGES_MAX] = {0}, high = 0;
	int64_t sum = 0;
	bool certain = false;
	int n = 0;

	while (!certain && n <= DRAWS_MAX) {
		add_entries(&sampler->table, draw(sampler), score);
		if (n++ % DRAWS_PER_TEST)
			continue;
		high = highest(score);
		certain = n_over(score, high - CERTAIN) == 1;
	}
	for (int i = 0; i < sampler->table.n_language; i++)
		sum += odds(high - score[i]);
	for (int i = 0; i < sampler->table.n_language; i++)
		share[i] += (int32_t)(VOTE * odds(high - score[i]) / sum);
	return n;
}

/* Returns the index of the language with the most votes. */
static size_t likeliest(struct sampler *sampler)
{
	int32_t share[LANGUAGES_MAX] = {0}, high = 0;
	size_t best = 0;

	for (int n = 0; n < DRAWS_ALL_MAX && n_over(share, high - LEAD) != 1;) {
		n += try_once(sampler, share);
		high = highest(share);
	}
	while (share[best] < high)
		best++;
	return best;
}

const char *language_at(size_t i)
{
	struct table t = table_open();

	return i < (size_t)t.n_language ? (const char *)t.code + i * CODE_BYTES : nullptr;
}

const char *language_of(struct arena *scratch, struct str s)
{
	const size_t n_most = MIN(s.n, LANGUAGE_CHARACTERS_MAX);
	int32_t *text = arena_array(scratch, int32_t, n_most);
	int n = drop_latin(text, read_text(s, text));
	int32_t *node = arena_array(scratch, int32_t, GRAM_MAX *n);
	struct sampler sampler = {.table = table_open(), .node = node};

	sampler.n = read_grams(&sampler.table, text, n, node);
	return sampler.n > 0 ? language_at(likeliest(&sampler)) : nullptr;
}
