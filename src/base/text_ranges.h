/*
 * base/text_ranges.h - the code points that both text.c and text_fold.c treat specially.
 */
#ifndef BASE_TEXT_RANGES_H
#define BASE_TEXT_RANGES_H

#include "base/range.h"

enum { HYPHEN = 0x2010, NO_BREAK_HYPHEN = 0x2011, APOSTROPHE = 0x2019 };

/* Returns whether @c is one of the common code points for which we can skip utf8proc. Folding
 * changes nothing but their ASCII case, they combine with nothing before them, and two of them
 * never form one grapheme. The list need not be complete. A test verifies each entry. */
static inline bool is_plain(int32_t c)
{
	static const struct range other[] = {
		{' ', '~'},	  {0xE0, 0xFF},	    {0x430, 0x45F},   {0xE01, 0xE30},
		{0x201A, 0x2023}, {0x3001, 0x301B}, {0x301D, 0x3029},
	};

	if (c >= 0x3041) /* kana, Han and Yi, Hangul syllables */
		return (c >= 0x3400 && c <= 0xA48C) || c <= 0x3096 ||
		       (c >= 0x30A0 && c <= 0x30FE) || (c >= 0xAC00 && c <= 0xD7A3);
	return IS_IN(c, other);
}

/* Returns whether the script of @c has no spaces between words (Unicode 15, Blocks.txt). */
static inline bool is_unspaced(int32_t c)
{
	static const struct range block[] = {
		{0x0E00, 0x0EFF},   /* Thai, Lao */
		{0x1000, 0x109F},   /* Myanmar */
		{0x1780, 0x17FF},   /* Khmer */
		{0x2E80, 0x2FDF},   /* CJK and Kangxi radicals */
		{0x3005, 0x3007},   /* ideographic iteration mark, closing mark, zero */
		{0x3021, 0x3029},   /* Hangzhou numerals */
		{0x3031, 0x303C},   /* kana repeat marks, more numerals, masu mark */
		{0x3041, 0x30FF},   /* Hiragana, Katakana */
		{0x31F0, 0x31FF},   /* Katakana extensions */
		{0x3400, 0x4DBF},   /* Han, extension A */
		{0x4E00, 0x9FFF},   /* Han */
		{0xA9E0, 0xA9FF},   /* Myanmar extended B */
		{0xAA60, 0xAA7F},   /* Myanmar extended A */
		{0xF900, 0xFAFF},   /* Han, compatibility */
		{0xFF66, 0xFF9F},   /* Katakana, half width */
		{0x1AFF0, 0x1B16F}, /* kana supplements and extensions */
		{0x20000, 0x3FFFF}, /* Han, further extensions */
	};

	return IS_IN(c, block);
}

#endif
