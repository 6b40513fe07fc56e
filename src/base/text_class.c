/*
 * base/text_class.c - classifies code points, and converts text to lowercase.
 */
#include "base/range.h"
#include "base/text.h"

#include <ctype.h>
#include <utf8proc.h>

enum { CAPITAL_I_WITH_DOT = 0x130, COMBINING_DOT_ABOVE = 0x307 };
/* A change of case at most doubles the bytes. U+023A and U+0130 are among the few that grow. */
enum { EXPANSION_MAX = 2 };

bool text_is_space(int32_t c)
{
	/* White_Space (PropList.txt of the Unicode Character Database) */
	static const struct range space[] = {
		{0x09, 0x0D},	  {0x20, 0x20},	    {0x85, 0x85},     {0xA0, 0xA0},
		{0x1680, 0x1680}, {0x2000, 0x200A}, {0x2028, 0x2029}, {0x202F, 0x202F},
		{0x205F, 0x205F}, {0x3000, 0x3000},
	};

	return c <= 0x3000 && IS_IN(c, space);
}

bool text_is_word(int32_t c)
{
	if (c < 0x80)
		return c >= 0 && (isalnum(c) || c == '_');
	utf8proc_category_t category = utf8proc_category(c);
	return (category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_LO) ||
	       (category >= UTF8PROC_CATEGORY_ND && category <= UTF8PROC_CATEGORY_NO);
}

bool text_is_digit(int32_t c)
{
	return c < 0x80 ? isdigit(c) : utf8proc_category(c) == UTF8PROC_CATEGORY_ND;
}

bool text_is_upper(int32_t c)
{
	/* Other_Uppercase (PropList.txt) */
	static const struct range other[] = {
		{0x2160, 0x216F},   {0x24B6, 0x24CF},	{0x1F130, 0x1F149},
		{0x1F150, 0x1F169}, {0x1F170, 0x1F189},
	};

	if (c < 0x80)
		return c >= 'A' && c <= 'Z';
	return utf8proc_category(c) == UTF8PROC_CATEGORY_LU || IS_IN(c, other);
}

/* Writes @c as UTF-8 at @end, and returns the new end. */
static char *put(char *end, int32_t c)
{
	return end + utf8proc_encode_char(c, (utf8proc_uint8_t *)end);
}

struct str text_lower(struct arena *a, struct str s)
{
	char *begin = arena_alloc(a, EXPANSION_MAX * s.n + 1), *end = begin;

	for (size_t at = 0; at < s.n;) {
		const char byte = s.p[at];
		if ((unsigned char)byte < 0x80) {
			*end++ = (char)(byte >= 'A' && byte <= 'Z' ? byte | 0x20 : byte);
			at++;
			continue;
		}
		int32_t c = text_next(s, &at);
		end = put(end, utf8proc_tolower(c));
		if (c == CAPITAL_I_WITH_DOT)
			end = put(end, COMBINING_DOT_ABOVE);
	}
	return (struct str){begin, (size_t)(end - begin)};
}
