/*
 * core/check/link/chars.c - classifies the characters beyond ASCII for the link finder.
 */
#include "chars.h"

#include "base/core/array.h"

enum { WIDE_FIRST = 0xFF01, WIDE_LAST = 0xFF5E }; /* the full-width forms of '!' to '~' */

/* Sorted. A character that is not listed is a symbol, or a break if it is whitespace. */
static const struct range {
	int32_t first, last;
	enum char_class class;
	char ascii; /* the character that these are variants of, or 0 */
} ranges[] = {
	{0x80, 0xAC, CHAR_BREAK, 0},
	{0xAD, 0xAD, CHAR_INVISIBLE, 0},
	{0xAE, 0xBF, CHAR_BREAK, 0},
	{0xC0, 0xD6, CHAR_ALPHABET, 0},
	{0xD8, 0x34E, CHAR_ALPHABET, 0},
	{0x34F, 0x34F, CHAR_INVISIBLE, 0},
	{0x350, 0x588, CHAR_ALPHABET, 0},
	{0x591, 0x5F2, CHAR_SCRIPT, 0}, /* Hebrew */
	{0x609, 0x61B, CHAR_BREAK, 0},
	{0x61C, 0x61C, CHAR_INVISIBLE, 0},
	{0x61D, 0x61F, CHAR_BREAK, 0},
	{0x620, 0x963, CHAR_SCRIPT, 0}, /* Arabic to Devanagari */
	{0x964, 0x965, CHAR_BREAK, 0},
	{0x966, 0x115E, CHAR_SCRIPT, 0}, /* to Thai and Georgian */
	{0x115F, 0x1160, CHAR_INVISIBLE, 0},
	{0x1161, 0x167F, CHAR_SCRIPT, 0},
	{0x1681, 0x17B3, CHAR_SCRIPT, 0},
	{0x17B4, 0x17B5, CHAR_INVISIBLE, 0},
	{0x17B6, 0x180A, CHAR_SCRIPT, 0},
	{0x180B, 0x180F, CHAR_INVISIBLE, 0},
	{0x1810, 0x1CFF, CHAR_SCRIPT, 0},
	{0x1D00, 0x1FFF, CHAR_ALPHABET, 0},
	{0x200B, 0x200F, CHAR_INVISIBLE, 0},
	{0x2010, 0x2011, CHAR_BREAK, '-'},
	{0x2012, 0x2023, CHAR_BREAK, 0}, /* dashes and quotation marks */
	{0x2024, 0x2024, CHAR_BREAK, '.'},
	{0x2025, 0x2029, CHAR_BREAK, 0},
	{0x202A, 0x202E, CHAR_INVISIBLE, 0},
	{0x202F, 0x205F, CHAR_BREAK, 0},
	{0x2060, 0x206F, CHAR_INVISIBLE, 0},
	{0x2102, 0x2115, CHAR_ALPHABET, 0}, /* letterlike symbols, except for the trademark signs */
	{0x2124, 0x217F, CHAR_ALPHABET, 0},
	{0x2190, 0x21FF, CHAR_BREAK, 0},    /* arrows */
	{0x24B6, 0x24E9, CHAR_ALPHABET, 0}, /* circled */
	{0x3000, 0x3004, CHAR_BREAK, 0},
	{0x3005, 0x3007, CHAR_SCRIPT, 0},
	{0x3008, 0x303F, CHAR_BREAK, 0},
	{0x3040, 0x30FA, CHAR_SCRIPT, 0}, /* kana */
	{0x30FB, 0x30FB, CHAR_BREAK, 0},
	{0x30FC, 0x3163, CHAR_SCRIPT, 0},
	{0x3164, 0x3164, CHAR_INVISIBLE, 0},
	{0x3165, 0xD7FF, CHAR_SCRIPT, 0}, /* Han and Hangul */
	{0xF900, 0xFAFF, CHAR_SCRIPT, 0},
	{0xFB00, 0xFB17, CHAR_ALPHABET, 0}, /* ligatures */
	{0xFE00, 0xFE0F, CHAR_INVISIBLE, 0},
	{0xFE52, 0xFE52, CHAR_BREAK, '.'},
	{0xFE55, 0xFE55, CHAR_BREAK, ':'},
	{0xFE6B, 0xFE6B, CHAR_BREAK, '@'},
	{0xFEFF, 0xFEFF, CHAR_INVISIBLE, 0},
	{0xFF5F, 0xFF65, CHAR_BREAK, 0},
	{0xFF66, 0xFF9F, CHAR_SCRIPT, 0},
	{0xFFA0, 0xFFA0, CHAR_INVISIBLE, 0},
	{0xFFF0, 0xFFFB, CHAR_INVISIBLE, 0},
	{0x1BCA0, 0x1BCA3, CHAR_INVISIBLE, 0},
	{0x1D173, 0x1D17A, CHAR_INVISIBLE, 0},
	{0x1D400, 0x1D7FF, CHAR_ALPHABET, 0}, /* mathematical */
	{0x1F130, 0x1F149, CHAR_ALPHABET, 0}, /* squared */
	{0x20000, 0x3FFFF, CHAR_SCRIPT, 0},
	{0xE0000, 0xE0FFF, CHAR_INVISIBLE, 0},
};

static struct range range_of(int32_t c)
{
	size_t low = 0, high = ARRAY_LEN(ranges);

	if (c < 0x80 || (c >= WIDE_FIRST && c <= WIDE_LAST)) {
		const char ascii = (char)(c < 0x80 ? c : c - WIDE_FIRST + '!');

		return (struct range){c, c, isalnum(ascii) ? CHAR_ALPHABET : CHAR_BREAK, ascii};
	}
	while (low < high) {
		const size_t middle = (low + high) / 2;

		if (c < ranges[middle].first)
			high = middle;
		else if (c > ranges[middle].last)
			low = middle + 1;
		else
			return ranges[middle];
	}
	return (struct range){c, c, text_is_space(c) ? CHAR_BREAK : CHAR_SYMBOL, 0};
}

struct link_char link_char_beyond_ascii(struct str text, size_t at)
{
	for (int32_t c; (c = text_next(text, &at)) >= 0;) {
		const struct range range = range_of(c);

		if (range.class != CHAR_INVISIBLE)
			return (struct link_char){range.ascii ? range.ascii : c, range.class,
						  range.ascii && c >= 0x80, at};
	}
	return (struct link_char){.end = text.n};
}
