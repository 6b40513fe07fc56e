/*
 * check/text/sentence.c - finds sentence boundaries in Western and East Asian punctuation.
 */
#include "check/text/sentence.h"

#include "base/range.h"
#include "base/text.h"

/* CJK punctuation through Han, and the full-width and half-width forms. */
static const struct range east_asian[] = {{0x3000, 0x9FFF}, {0xFF00, 0xFFEF}};

bool sentence_is_stop(int32_t c)
{
	return text_is_among(c, ".!?。｡．！？");
}

bool sentence_ends_at(struct str text, size_t at)
{
	size_t stop_at = at;
	const int32_t stop = text_before(text, &stop_at);

	if (!sentence_is_stop(stop))
		return stop == '\n';

	const int32_t before = text_ending_at(text, stop_at), after = text_at(text, at);
	const bool space_follows = after < 0 || text_is_among(after, " \r\n");

	switch (stop) {
	case '.':
		return space_follows;
	case '!':
	case '?':
		return space_follows || IS_IN(before, east_asian) || IS_IN(after, east_asian);
	case U'．':
		return !text_is_digit(before) || !text_is_digit(after);
	default:
		return true;
	}
}
