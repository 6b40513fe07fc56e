/*
 * base/text/text_fold.c - computes the normal forms in which texts are compared.
 *
 * ICU normalizes UTF-16, so normalize() copies runs of ASCII itself, and converts the rest piece
 * by piece.
 */
#include "base/text/text.h"

#include "utf8.h"

#include <unicode/uchar.h>
#include <unicode/unorm2.h>
#include <unicode/ustring.h>

enum {
	/* Sorting a run of combining marks takes quadratic time, so a longer run is split. Real
	 * text has at most 30 in a row (UAX #15, section 13). */
	MARKS_MAX = 32,
	PIECE_UNITS = 128, /* a piece ends at the first boundary after so many UTF-16 units */
	PIECE_UNITS_MAX = PIECE_UNITS + U16_MAX_LENGTH * (MARKS_MAX + 1),
	EXPANSION_MAX = 18, /* of NFKC: U+FDFA becomes 18 letters */
};

enum form { NFC, FOLDED };

/* Folds characters that NFKC keeps distinct. Models favor typographic apostrophes and hyphens, but
 * people type ASCII. */
static int32_t fold_punctuation(int32_t c)
{
	switch (c) {
	case U'∼':
	case U'〜':
	case U'〰':
		return '~';
	case U'‘':
	case U'’':
	case U'ʼ':
		return '\'';
	case U'‐':
		return '-';
	default:
		return c >= '\t' && c <= '\r' ? ' ' : c;
	}
}

static void put_ascii(struct buf *out, struct str s, enum form form)
{
	buf_str(out, s);
	if (form != FOLDED)
		return;
	for (char *end = out->p + out->n, *p = end - s.n; p < end; p++) {
		if (*p >= 'A' && *p <= 'Z')
			*p += 'a' - 'A';
		else if (*p < ' ')
			*p = (char)fold_punctuation(*p);
	}
}

/* Writes the normal form of the piece that begins at @at, and returns the end of the piece. */
static size_t put_piece(struct buf *out, struct str s, size_t at, enum form form)
{
	UErrorCode error = U_ZERO_ERROR;
	const UNormalizer2 *normalizer = form == FOLDED ? unorm2_getNFKCCasefoldInstance(&error)
							: unorm2_getNFCInstance(&error);
	UChar piece[PIECE_UNITS_MAX], normal[EXPANSION_MAX * PIECE_UNITS_MAX];
	int32_t c, n = 0, n_marks = 0;

	for (size_t end = at; n_marks < MARKS_MAX && (c = text_next(s, &end)) >= 0; at = end) {
		const bool is_boundary = unorm2_hasBoundaryBefore(normalizer, c);

		if (form == FOLDED && text_is_invisible(c))
			continue;
		if (is_boundary && (n >= PIECE_UNITS || (n > 0 && c < 0x80)))
			break;
		n_marks = is_boundary ? 0 : n_marks + 1;
		U16_APPEND_UNSAFE(piece, n, c);
	}
	n = unorm2_normalize(normalizer, piece, n, normal, EXPANSION_MAX * PIECE_UNITS_MAX, &error);
	if (U_FAILURE(error))
		BUG("ICU: %s", u_errorName(error));
	for (int32_t i = 0; i < n;) {
		U16_NEXT_UNSAFE(normal, i, c);
		text_put(out, form == FOLDED ? fold_punctuation(c) : c);
	}
	return at;
}

/* Returns a writable copy. */
static struct str normalize(struct arena *a, struct str s, enum form form)
{
	struct buf out = BUF(EXPANSION_MAX * s.n + 1);

	if (!s.p)
		return s;
	for (size_t at = 0; at < s.n;) {
		size_t n_ascii = utf8_ascii_prefix(str_sub(s, at, s.n));

		if (n_ascii > 0 && at + n_ascii < s.n)
			n_ascii--; /* a combining mark may follow the last one */
		put_ascii(&out, str_sub(s, at, n_ascii), form);
		at += n_ascii;
		if (at < s.n)
			at = put_piece(&out, s, at, form);
	}
	return arena_take(a, &out);
}

/* Trims @s and replaces each run of whitespace with @space, which is " " or "". It works in
 * place, so @s must be a writable copy. */
static struct str replace_space(struct str s, const char *space)
{
	char *const begin = (char *)s.p, *end = begin;
	const char separator = *space;
	bool after_space = true;

	for (size_t at = 0; at < s.n;) {
		size_t from = at;
		const int32_t c = text_next(s, &at);

		if (c >= ' ' && c < 0x80) { /* without a branch, which would mispredict each word */
			const bool is_space = c == ' ';

			*end = (char)c;
			end += 1 - (is_space & (after_space | (separator == 0)));
			after_space = is_space;
		} else if (text_is_space(c)) {
			if (separator && !after_space)
				*end++ = separator;
			after_space = true;
		} else {
			while (from < at)
				*end++ = s.p[from++];
			after_space = false;
		}
	}
	if (separator && after_space && end > begin)
		end--;
	return (struct str){begin, (size_t)(end - begin)};
}

struct str text_fold(struct arena *a, struct str s)
{
	return normalize(a, s, FOLDED);
}

struct str text_normalize(struct arena *a, struct str s)
{
	return replace_space(normalize(a, s, NFC), " ");
}

struct str text_fold_compact(struct arena *a, struct str s)
{
	return replace_space(text_fold(a, s), "");
}

struct str text_lower(struct arena *a, struct str s)
{
	struct buf lower = BUF(U8_MAX_LENGTH * s.n + 1);

	for (size_t at = 0; at < s.n;)
		text_put(&lower, u_tolower(text_next(s, &at)));
	return arena_take(a, &lower);
}

struct str text_fold_case(struct arena *a, struct str s)
{
	enum { UPPER_UNITS_MAX = 3 }; /* "ﬃ" becomes "FFI" */
	struct buf folded = BUF(UPPER_UNITS_MAX * U8_MAX_LENGTH * s.n + 1);

	if (text_is_ascii(s))
		return text_fold(a, s);
	for (size_t at = 0; at < s.n;) {
		UChar lower[U16_MAX_LENGTH], upper[UPPER_UNITS_MAX];
		UErrorCode error = U_ZERO_ERROR;
		int32_t c = u_tolower(text_next(s, &at)), n = 0;

		U16_APPEND_UNSAFE(lower, n, c);
		n = u_strToUpper(upper, UPPER_UNITS_MAX, lower, n, "", &error);
		for (int32_t i = 0; i < n;) {
			U16_NEXT_UNSAFE(upper, i, c);
			text_put(&folded, u_tolower(c));
		}
	}
	return normalize(a, arena_take(a, &folded), NFC);
}

static bool is_cjk(int32_t c)
{
	const enum script script = text_script(c);

	return script & (SCRIPT_HAN | SCRIPT_KANA) || (script == SCRIPT_CJK_COMMON && u_isalpha(c));
}

struct str text_remove_cjk_spaces(struct arena *a, struct str s)
{
	struct buf closed = BUF(s.n + 1);
	int32_t before = -1;

	if (s.p && text_is_ascii(s))
		return arena_str(a, s);
	for (size_t at = 0, from = 0; from < s.n; from = at) {
		int32_t c;
		while ((c = text_next(s, &at)) >= 0 && text_is_space(c))
			;
		size_t begin = at;
		text_before(s, &begin);
		if (begin > from && c >= 0 && before >= 0 && (is_cjk(before) || is_cjk(c)))
			from = begin;
		buf_str(&closed, str_sub(s, from, at - from));
		before = c;
	}
	return arena_take(a, &closed);
}

struct str text_snake_case(struct arena *a, struct str name)
{
	struct buf out = BUF(2 * name.n + 1);
	int32_t c, before = -1;

	for (size_t at = 0; (c = text_next(name, &at)) >= 0; before = c) {
		if (!text_is_mark(c) && (!text_is_word(c) || c == '_')) {
			c = -1;
			continue;
		}
		if (out.n && (before < 0 || (text_is_upper(c) && !text_is_upper(before))))
			buf_putc(&out, '_');
		text_put(&out, c);
	}
	return text_lower(a, arena_take(a, &out));
}
