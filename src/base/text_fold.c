/*
 * base/text_fold.c - computes the normal forms in which texts are compared.
 *
 * utf8proc normalizes correctly but slowly, so map() copies runs of plain characters itself. It
 * splits the rest into small parts, passes each to utf8proc, and caches the result. A caller can
 * limit the bytes that reach utf8proc, so that malicious input cannot stall other jobs.
 */
#include "base/text.h"

#include "base/memory.h"
#include "text_ranges.h"
#include "utf8.h"

#include <utf8proc.h>

enum {
	LETTER_APOSTROPHE = 0x02BC,
	FIRST_COMBINING = 0x0300,
	ZERO_WIDTH_SPACE = 0x200B,
	LEFT_QUOTE = 0x2018,
	TILDE_OPERATOR = 0x223C,
	WAVE_DASH = 0x301C,
	WAVY_DASH = 0x3030,
	ANNOTATION_FIRST = 0xFFF9,
	ANNOTATION_LAST = 0xFFFB,
};

enum {
	MARKS_MAX = 32,		 /* in one part */
	PART_CODE_POINTS = 1000, /* spare capacity of the scratch space */
	EXPANSION_MAX = 33, /* NFKC can make a text 11 times longer, and case folding 3 times */
	NORMALIZE_SLOW_BYTES = 64 << 10,
};

/* The cache: its entries, their size, and the shortest text that gets a cache. */
enum {
	CACHE_ENTRIES = 1024,
	CACHE_FROM_BYTES = 14,
	CACHE_TO_BYTES = 40,
	CACHE_MIN_TEXT_BYTES = 2000
};
static const uint32_t FNV_PRIME = 16777619;

/* Folds characters that NFKC keeps distinct. Models favor typographic apostrophes and hyphens, but
 * people type ASCII. Interlinear annotation marks are invisible, though not Default_Ignorable. */
static utf8proc_int32_t fold_custom(utf8proc_int32_t c, void *unused)
{
	if (c == TILDE_OPERATOR || c == WAVE_DASH || c == WAVY_DASH)
		return '~';
	if (c == LEFT_QUOTE || c == APOSTROPHE || c == LETTER_APOSTROPHE)
		return '\'';
	if (c == HYPHEN || c == NO_BREAK_HYPHEN)
		return '-';
	if (c >= '\t' && c <= '\r')
		return ' ';
	return c >= ANNOTATION_FIRST && c <= ANNOTATION_LAST ? ZERO_WIDTH_SPACE : c;
}

/* Normalization reorders combining marks. Some modifier letters decompose into such marks. */
static bool is_mark(const utf8proc_property_t *p)
{
	return p->category == UTF8PROC_CATEGORY_LM ||
	       (p->category >= UTF8PROC_CATEGORY_MN && p->category <= UTF8PROC_CATEGORY_ME);
}

/* Returns whether @c must be mapped together with the preceding code point: combining marks,
 * characters that folding drops, and Hangul vowels and finals. Tested against utf8proc. */
static bool joins(int32_t c, const utf8proc_property_t *p)
{
	static const struct range range[] = {{0x1160, 0x11FF},
					     {0x3131, 0x318E},
					     {0xFFA0, 0xFFDC},
					     {ANNOTATION_FIRST, ANNOTATION_LAST}};

	return is_mark(p) || p->ignorable || IS_IN(c, range);
}

/* Returns whether the mapping leaves @c unchanged, apart from ASCII case. */
static bool is_unchanged(int32_t c, int options)
{
	return c < 0x80 || is_plain(c) || (c < FIRST_COMBINING && !(options & UTF8PROC_COMPAT));
}

/* Returns the end of the run that needs no mapping. The last code point before other text is
 * excluded, because a combining mark may follow it. */
static size_t plain_end(struct str s, size_t at, int options)
{
	const size_t n_ascii = utf8_ascii_prefix(str_sub(s, at, s.n));
	size_t last = n_ascii ? at + n_ascii - 1 : at;
	int32_t c;

	at += n_ascii;
	size_t end = at;
	while ((c = text_next(s, &end)) >= 0 && is_unchanged(c, options)) {
		last = at;
		at = end;
	}
	return c < 0 ? at : last;
}

/* A part is a code point and the code points that join it. utf8proc needs quadratic time to sort a
 * run of marks, so we split a long run. Real text has at most 30 in a row (UAX #15, section 13). */
static size_t part_end(struct str s, size_t at)
{
	size_t end = at;
	int32_t c = text_next(s, &end);
	int n_mark = is_mark(utf8proc_get_property(c));

	while (n_mark < MARKS_MAX) {
		at = end;
		c = text_next(s, &end);
		if (c < 0x80)
			return at;
		const utf8proc_property_t *p = utf8proc_get_property(c);
		if (!joins(c, p))
			return at;
		n_mark += is_mark(p);
	}
	return end;
}

/* An entry in the cache of mapped parts. Real text has few distinct parts. */
struct cache_entry {
	uint8_t n_from, n_to;
	char from[CACHE_FROM_BYTES], to[CACHE_TO_BYTES];
};

struct mapping {
	int options; /* utf8proc's */
	utf8proc_custom_func custom;
	int64_t *slow_bytes; /* how many bytes may still go to utf8proc; NULL means any number */
	struct cache_entry *cache; /* the cache, indexed by hash; NULL for a short text */
	int32_t *code_point;	   /* scratch space for one part */
	utf8proc_ssize_t cap;
	struct buf out;
};

static void map_plain(struct mapping *m, struct str s)
{
	buf_str(&m->out, s);
	if (!(m->options & UTF8PROC_CASEFOLD))
		return;
	for (char *p = m->out.p + m->out.n - s.n; p < m->out.p + m->out.n; p++) {
		if (*p >= 'A' && *p <= 'Z')
			*p += 'a' - 'A';
		else if (*p >= '\t' && *p <= '\r')
			*p = ' ';
	}
}

static void map_slowly(struct mapping *m, struct str s)
{
	const utf8proc_option_t options = (utf8proc_option_t)m->options;
	utf8proc_ssize_t n;

	for (;;) {
		n = utf8proc_decompose_custom((const utf8proc_uint8_t *)s.p, (utf8proc_ssize_t)s.n,
					      m->code_point, m->cap, options, m->custom, NULL);
		if (m->code_point && n <= m->cap)
			break;
		m->cap = n + PART_CODE_POINTS;
		m->code_point = mem_must(
			realloc(m->code_point, (size_t)(m->cap + 1) * sizeof(*m->code_point)));
	}
	if (n >= 0)
		n = utf8proc_reencode(m->code_point, n, options);
	if (n < 0)
		BUG("utf8proc: %s", utf8proc_errmsg(n));
	buf_put(&m->out, m->code_point, (size_t)n);
}

static struct cache_entry *cache_slot(const struct mapping *m, struct str part)
{
	uint32_t hash = 0;

	if (!m->cache || part.n > CACHE_FROM_BYTES)
		return NULL;
	for (size_t i = 0; i < part.n; i++)
		hash = (hash ^ (unsigned char)part.p[i]) * FNV_PRIME;
	return &m->cache[(hash ^ hash >> 16) % CACHE_ENTRIES];
}

/* Returns false if the slow_bytes budget is exhausted. */
static bool map_part(struct mapping *m, struct str part)
{
	struct cache_entry *k = cache_slot(m, part);
	const size_t before = m->out.n;

	if (k && k->n_from == part.n && memcmp(k->from, part.p, part.n) == 0) {
		buf_put(&m->out, k->to, k->n_to);
		return true;
	}
	if (m->slow_bytes && (*m->slow_bytes -= (int64_t)part.n) < 0)
		return false;
	map_slowly(m, part);
	const size_t n = m->out.n - before;
	if (k && n <= CACHE_TO_BYTES) {
		k->n_from = (uint8_t)part.n;
		k->n_to = (uint8_t)n;
		memcpy(k->from, part.p, part.n);
		memcpy(k->to, m->out.p + before, n);
	}
	return true;
}

/* Returns a writable copy, or the absent string if @slow_bytes runs out. */
static struct str map(struct arena *a, struct str s, int options, utf8proc_custom_func custom,
		      int64_t *slow_bytes)
{
	struct mapping m = {.options = options,
			    .custom = custom,
			    .slow_bytes = slow_bytes,
			    .out = BUF(EXPANSION_MAX * s.n + 1)};
	bool ok = true;

	if (!s.p)
		return s;
	if (s.n >= CACHE_MIN_TEXT_BYTES)
		m.cache = mem_must(calloc(CACHE_ENTRIES, sizeof(*m.cache)));
	for (size_t at = 0, end; at < s.n && ok; at = end) {
		end = plain_end(s, at, options);
		if (end > at) {
			map_plain(&m, str_sub(s, at, end - at));
		} else {
			end = part_end(s, at);
			ok = map_part(&m, str_sub(s, at, end - at));
		}
	}
	if (m.out.full)
		BUG("%zu bytes grew by more than %d times", s.n, EXPANSION_MAX);
	struct str copy = arena_take(a, &m.out);
	free(m.code_point);
	free(m.cache);
	return ok ? copy : str_c(NULL);
}

/* Trims @s and replaces each run of whitespace with @space, which has at most one byte. It works in
 * place, so @s must be a writable copy. */
static struct str replace_space(struct str s, const char *space)
{
	char *const begin = (char *)(uintptr_t)s.p, *end = begin;
	bool after_space = false;

	for (size_t at = 0; at < s.n;) {
		size_t from = at;

		if (s.p[at] > ' ' && (unsigned char)s.p[at] < 0x80) {
			at++;
		} else if (text_is_space(text_next(s, &at))) {
			after_space = true;
			continue;
		}
		if (after_space && *space && end > begin)
			*end++ = *space;
		after_space = false;
		while (from < at)
			*end++ = s.p[from++];
	}
	return (struct str){begin, (size_t)(end - begin)};
}

struct str text_fold_within(struct arena *a, struct str s, int64_t *slow_bytes)
{
	return map(a, s,
		   UTF8PROC_STABLE | UTF8PROC_COMPAT | UTF8PROC_COMPOSE | UTF8PROC_CASEFOLD |
			   UTF8PROC_IGNORE,
		   fold_custom, slow_bytes);
}

struct str text_fold(struct arena *a, struct str s)
{
	return text_fold_within(a, s, NULL);
}

struct str text_normalize(struct arena *a, struct str s)
{
	int64_t slow_bytes = NORMALIZE_SLOW_BYTES;
	struct str composed = map(a, s, UTF8PROC_STABLE | UTF8PROC_COMPOSE, NULL, &slow_bytes);

	return replace_space(composed.p ? composed : arena_str(a, s), " ");
}

struct str text_fold_compact(struct arena *a, struct str s)
{
	return replace_space(text_fold(a, s), "");
}

/* Returns whether @c is Han or kana. The excluded range contains the Myanmar extensions. */
static bool is_cjk(int32_t c)
{
	return c >= 0x2E80 && !(c >= 0xA9E0 && c <= 0xAA7F) && is_unspaced(c);
}

struct str text_remove_cjk_spaces(struct arena *a, struct str s)
{
	struct buf closed = BUF(s.n + 1);
	int32_t before = -1;
	size_t n_ascii = 0;

	while (n_ascii < s.n && (unsigned char)s.p[n_ascii] < 0x80)
		n_ascii++;
	if (n_ascii == s.n && s.p)
		return arena_str(a, s);
	for (size_t at = 0, from = 0; from < s.n; from = at) {
		int32_t c;
		while ((c = text_next(s, &at)) >= 0 && text_is_space(c))
			;
		size_t begin = at;
		text_before(s, &begin);
		if (c >= 0 && before >= 0 && (is_cjk(before) || is_cjk(c)))
			from = begin;
		buf_str(&closed, str_sub(s, from, at - from));
		before = c;
	}
	return arena_take(a, &closed);
}
