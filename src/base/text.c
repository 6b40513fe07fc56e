/*
 * base/text.c - iterates over code points, graphemes and words. Common characters take a fast path;
 * utf8proc handles the rest.
 */
#include "base/text.h"

#include "text_ranges.h"
#include "utf8.h"

#include <ctype.h>
#include <utf8proc.h>

enum { REPLACEMENT = 0xFFFD };

bool text_is_utf8(struct str s)
{
	return utf8_valid_prefix(s) == s.n;
}

struct str text_to_utf8(struct arena *a, struct str s)
{
	static const char replacement[] = "\xEF\xBF\xBD";
	size_t valid = utf8_valid_prefix(s);

	if (valid == s.n)
		return s;
	char *p = arena_alloc(a, 3 * s.n + 1), *end = p; /* at worst each byte becomes three */
	for (;;) {
		memcpy(end, s.p, valid);
		end += valid;
		s = str_sub(s, valid, s.n);
		if (s.n == 0)
			break;
		memcpy(end, replacement, 3);
		end += 3;
		s = str_sub(s, 1, s.n);
		valid = utf8_valid_prefix(s);
	}
	return (struct str){p, (size_t)(end - p)};
}

int32_t text_next(struct str s, size_t *at)
{
	int32_t c;

	if (*at >= s.n)
		return -1;
	if ((unsigned char)s.p[*at] < 0x80)
		return s.p[(*at)++];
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
	char one[5] = "";

	if (c < 0x80)
		return c > 0 && strchr(set, c);
	/* strstr() is correct here, because no UTF-8 sequence occurs inside another. */
	return utf8proc_encode_char(c, (utf8proc_uint8_t *)one) > 0 && strstr(set, one);
}

bool text_is_sure_break(int32_t before, int32_t c)
{
	if ((before | c) < 0x80)
		return before != '\r';
	return is_plain(before) && is_plain(c);
}

size_t text_grapheme_end(struct str s, size_t at)
{
	int32_t before, c, state = 0; /* utf8proc keeps its context in state */

	before = text_next(s, &at);
	for (size_t end = at; (c = text_next(s, &end)) >= 0; at = end, before = c) {
		if (text_is_sure_break(before, c) ||
		    utf8proc_grapheme_break_stateful(before, c, &state))
			break;
	}
	return at;
}

int64_t text_graphemes(struct str s)
{
	int64_t n = 0;

	for (size_t at = 0; at < s.n; n++) {
		const bool is_ascii_pair =
			at + 1 < s.n && (unsigned char)(s.p[at] | s.p[at + 1]) < 0x80;

		at = is_ascii_pair && s.p[at] != '\r' ? at + 1 : text_grapheme_end(s, at);
	}
	return n;
}

/* The role of a code point in a word. */
enum part {
	PART_OTHER, /* it separates words */
	PART_RUN,   /* it forms a word with its neighbors */
	PART_ALONE, /* it is a word by itself */
	PART_JOINER /* it can join two runs */
};

static enum part part_of(int32_t c)
{
	if (c == '\'' || c == '-' || c == APOSTROPHE || c == HYPHEN || c == NO_BREAK_HYPHEN)
		return PART_JOINER;
	if (c < 0x80)
		return isalnum(c) ? PART_RUN : PART_OTHER;
	utf8proc_category_t category = utf8proc_category(c);
	if (category == UTF8PROC_CATEGORY_ND)
		return PART_RUN;
	bool word = (category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_ME) ||
		    category == UTF8PROC_CATEGORY_NL;
	if (!word)
		return PART_OTHER;
	return is_unspaced(c) ? PART_ALONE : PART_RUN;
}

int64_t text_words(struct str s)
{
	enum part before = PART_OTHER; /* it is PART_JOINER only right after a run */
	int64_t n = 0;

	for (size_t at = 0; at < s.n; at = text_grapheme_end(s, at)) {
		enum part part = part_of(text_at(s, at));
		if (part == PART_ALONE ||
		    (part == PART_RUN && before != PART_RUN && before != PART_JOINER))
			n++;
		if (part == PART_JOINER && before != PART_RUN)
			part = PART_OTHER;
		before = part;
	}
	return n;
}

bool text_in_word(struct str s, size_t at)
{
	size_t from = at, to = at;

	if (text_before(s, &from) < 0 || text_next(s, &to) < 0)
		return false;
	return text_words(str_sub(s, from, to - from)) <
	       text_words(str_sub(s, from, at - from)) + text_words(str_sub(s, at, to - at));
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

void text_library(struct buf *out)
{
	buf_printf(out, "utf8proc %s, Unicode %s", utf8proc_version(), utf8proc_unicode_version());
}
