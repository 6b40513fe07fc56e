/*
 * base/text/text.c - iterates over code points, and looks up their properties in ICU.
 */
#include "base/text/text.h"

#include "utf8.h"

#include <ctype.h>
#include <stdatomic.h>
#include <unicode/uchar.h>
#include <unicode/uscript.h>
#include <unicode/uspoof.h>

enum { REPLACEMENT = 0xFFFD, ANNOTATION_FIRST = 0xFFF9, ANNOTATION_LAST = 0xFFFB };

/* ---- code points ---- */

bool text_is_utf8(struct str s)
{
	return utf8_valid_prefix(s) == s.n;
}

bool text_is_ascii(struct str s)
{
	return utf8_ascii_prefix(s) == s.n;
}

struct str text_to_utf8(struct arena *a, struct str s)
{
	if (text_is_utf8(s))
		return s;
	struct buf valid = BUF(3 * s.n); /* U+FFFD has three bytes */

	for (size_t at = 0; at < s.n;)
		text_put(&valid, text_next(s, &at));
	return arena_take(a, &valid);
}

struct str text_percent_encode(struct arena *a, struct str s, const char *also_plain)
{
	struct buf encoded = BUF(3 * s.n + 1);

	for (size_t i = 0; i < s.n; i++) {
		const unsigned char c = (unsigned char)s.p[i];

		if (isalnum(c) || text_is_among(c, "-._~") || text_is_among(c, also_plain))
			buf_putc(&encoded, (char)c);
		else
			buf_printf(&encoded, "%%%02X", c);
	}
	return arena_take(a, &encoded);
}

int32_t text_next_multibyte(struct str s, size_t *at)
{
	int32_t c;
	size_t n = utf8_decode((struct str){s.p + *at, s.n - *at}, &c);
	if (n == 0) {
		n = 1;
		c = REPLACEMENT;
	}
	*at += n;
	return c;
}

int32_t text_before(struct str s, size_t *at)
{
	if (*at == 0)
		return -1;
	while (--*at > 0 && (s.p[*at] & 0xC0) == 0x80) /* a continuation byte */
		;
	size_t end = *at;
	return text_next(s, &end);
}

int32_t text_at(struct str s, size_t at)
{
	return text_next(s, &at);
}

int32_t text_ending_at(struct str s, size_t at)
{
	return text_before(s, &at);
}

int64_t text_code_points(struct str s)
{
	int64_t n = 0;

	for (size_t i = 0; i < s.n; i++)
		n += (s.p[i] & 0xC0) != 0x80;
	return n;
}

bool text_is_among(int32_t c, const char *set)
{
	char one[U8_MAX_LENGTH + 1] = "";
	int n = 0;

	if (c < 0x80)
		return c > 0 && strchr(set, c);
	U8_APPEND_UNSAFE(one, n, c);
	/* strstr() is correct here, because no UTF-8 sequence occurs inside another. */
	return strstr(set, one);
}

void text_put(struct buf *out, int32_t c)
{
	char one[U8_MAX_LENGTH];
	size_t n = 0;

	U8_APPEND_UNSAFE(one, n, c);
	buf_put(out, one, n);
}

struct str text_trim(struct str s)
{
	size_t from = 0, to = s.n, at;

	while (at = from, text_is_space(text_next(s, &at)))
		from = at;
	while (at = to, at > from && text_is_space(text_before(s, &at)))
		to = at;
	return str_sub(s, from, to - from);
}

/* ---- properties ---- */

bool text_is_space(int32_t c)
{
	return c < 0x80 ? c == ' ' || (c >= '\t' && c <= '\r') : u_isUWhiteSpace(c);
}

static bool is_ascii_digit(int32_t c)
{
	return c >= '0' && c <= '9';
}

static bool is_ascii_alphanumeric(int32_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || is_ascii_digit(c);
}

bool text_is_word(int32_t c)
{
	if (c < 0x80)
		return is_ascii_alphanumeric(c) || c == '_';
	return U_GET_GC_MASK(c) & (U_GC_L_MASK | U_GC_N_MASK);
}

bool text_is_digit(int32_t c)
{
	return c < 0x80 ? is_ascii_digit(c) : u_isdigit(c);
}

bool text_is_upper(int32_t c)
{
	return c < 0x80 ? c >= 'A' && c <= 'Z' : u_isUUppercase(c);
}

bool text_is_lower(int32_t c)
{
	return c < 0x80 ? c >= 'a' && c <= 'z' : u_isULowercase(c);
}

bool text_is_mark(int32_t c)
{
	return U_GET_GC_MASK(c) & U_GC_M_MASK;
}

bool text_is_spaced(int32_t c)
{
	if (c < 0x80)
		return is_ascii_alphanumeric(c);
	const int kind = u_getIntPropertyValue(c, UCHAR_WORD_BREAK);

	return kind == U_WB_ALETTER || kind == U_WB_HEBREW_LETTER || kind == U_WB_NUMERIC ||
	       (kind == U_WB_EXTEND && text_is_mark(c));
}

bool text_is_stop(int32_t c)
{
	return u_hasBinaryProperty(c, UCHAR_S_TERM);
}

bool text_is_emoji(int32_t c)
{
	return u_hasBinaryProperty(c, UCHAR_EXTENDED_PICTOGRAPHIC);
}

bool text_is_wide(int32_t c)
{
	const int width = u_getIntPropertyValue(c, UCHAR_EAST_ASIAN_WIDTH);

	return width == U_EA_WIDE || width == U_EA_FULLWIDTH;
}

bool text_is_styled(int32_t c)
{
	return u_getIntPropertyValue(c, UCHAR_DECOMPOSITION_TYPE) == U_DT_FONT;
}

bool text_is_right_to_left(int32_t c)
{
	const UCharDirection direction = u_charDirection(c);

	return (direction == U_RIGHT_TO_LEFT || direction == U_RIGHT_TO_LEFT_ARABIC) &&
	       u_isalpha(c);
}

bool text_is_control(int32_t c)
{
	return u_charType(c) == U_CONTROL_CHAR;
}

bool text_is_currency_sign(int32_t c)
{
	return u_charType(c) == U_CURRENCY_SYMBOL;
}

bool text_is_private_use(int32_t c)
{
	return u_charType(c) == U_PRIVATE_USE_CHAR || U_IS_UNICODE_NONCHAR(c);
}

bool text_is_selector(int32_t c)
{
	return u_hasBinaryProperty(c, UCHAR_VARIATION_SELECTOR);
}

bool text_is_invisible(int32_t c)
{
	return u_hasBinaryProperty(c, UCHAR_DEFAULT_IGNORABLE_CODE_POINT) ||
	       (c >= ANNOTATION_FIRST && c <= ANNOTATION_LAST);
}

bool text_is_unprintable(int32_t c)
{
	if (c < 0x80)
		return iscntrl(c);
	return text_is_control(c) || text_is_invisible(c) ||
	       text_is_among(c, "\u2028\u2029\u2800\uFFFC");
}

/* Unicode assigns a character to no script if several use it, and lists those separately. */
static enum script shared_script(int32_t c, UScriptCode shared)
{
	if (text_is_emoji(c) || u_hasBinaryProperty(c, UCHAR_EMOJI_MODIFIER) ||
	    uscript_hasScript(c, USCRIPT_LATIN))
		return SCRIPT_COMMON;
	if (text_is_wide(c) || uscript_hasScript(c, USCRIPT_KATAKANA))
		return SCRIPT_CJK_COMMON;
	return uscript_hasScript(c, shared) ? SCRIPT_COMMON : SCRIPT_OTHER;
}

enum script text_script(int32_t c)
{
	UErrorCode error = U_ZERO_ERROR;

	if (c < 0x80)
		return isalpha(c) ? SCRIPT_LATIN : SCRIPT_COMMON;
	const UScriptCode script = uscript_getScript(c, &error);

	switch (script) {
	case USCRIPT_LATIN:
		return SCRIPT_LATIN;
	case USCRIPT_GREEK:
		return SCRIPT_GREEK;
	case USCRIPT_CYRILLIC:
		return SCRIPT_CYRILLIC;
	case USCRIPT_HAN:
		return SCRIPT_HAN;
	case USCRIPT_HIRAGANA:
	case USCRIPT_KATAKANA:
		return SCRIPT_KANA;
	case USCRIPT_HANGUL:
		return SCRIPT_HANGUL;
	case USCRIPT_COMMON:
	case USCRIPT_INHERITED:
	case USCRIPT_BRAILLE:
		return shared_script(c, script);
	default:
		return text_is_emoji(c) ? SCRIPT_COMMON : SCRIPT_OTHER;
	}
}

/* Returns the confusable skeleton of @c if that is one code point, and otherwise @c. */
static int32_t find_skeleton(int32_t c)
{
	enum { SKELETON_BYTES_MAX = 64 };
	UErrorCode error = U_ZERO_ERROR;
	USpoofChecker *checker = uspoof_open(&error);
	char from[U8_MAX_LENGTH], to[SKELETON_BYTES_MAX];
	int32_t n = 0;

	U8_APPEND_UNSAFE(from, n, c);
	n = uspoof_getSkeletonUTF8(checker, 0, from, n, to, sizeof(to), &error);
	uspoof_close(checker);
	const struct str skeleton = {to, U_SUCCESS(error) ? (size_t)n : 0};

	return text_code_points(skeleton) == 1 ? text_at(skeleton, 0) : c;
}

/* find_skeleton() takes a microsecond, so its results are cached. The cache covers all
 * alphabetic scripts. */
static int32_t skeleton_of(int32_t c)
{
	enum { CACHED = 0x20000 };
	static _Atomic int32_t cache[CACHED];

	if (c <= 0 || c >= CACHED)
		return c;
	if (!cache[c])
		cache[c] = find_skeleton(c);
	return cache[c];
}

struct appearance text_appearance(int32_t c)
{
	return (struct appearance){skeleton_of(c), skeleton_of(u_toupper(c))};
}

/* ---- email headers ---- */

struct span text_encoded_word(struct str s)
{
	for (int64_t at = -1; (at = str_find(s, STR_OF("=?"), (size_t)(at + 1))) >= 0;) {
		const int64_t charset_end = str_find(s, STR_OF("?"), (size_t)at + strlen("=?"));
		const int64_t text = charset_end + (int64_t)strlen("?q?");

		if (charset_end < 0 || text > (int64_t)s.n)
			break;
		if (!text_is_among(s.p[charset_end + 1], "BbQq") || s.p[text - 1] != '?')
			continue;
		const int64_t close = str_find(s, STR_OF("?="), (size_t)text);

		return span_between(at, close < 0 ? text : close + (int64_t)strlen("?="));
	}
	return (struct span){0, 0};
}

void text_library(struct buf *out)
{
	UVersionInfo icu, unicode;

	u_getVersion(icu);
	u_getUnicodeVersion(unicode);
	buf_printf(out, "ICU %d.%d, Unicode %d.%d", icu[0], icu[1], unicode[0], unicode[1]);
}
