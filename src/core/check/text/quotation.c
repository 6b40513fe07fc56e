/*
 * core/check/text/quotation.c - recognizes a quotation and its attribution. The search for one is
 * in core/check/quotation.
 */
#include "core/check/text/quotation.h"

#include "base/core/array.h"
#include "base/text/text.h"

#include <ctype.h>

enum { QUOTATION_WORDS_MIN = 3, LONG_WORDS_MIN = 6, UNSPACED_LETTERS_PER_WORD = 3 };
enum { SPEAKER_WORDS_MAX = 3 };

/* A mark after a word opens nothing, because it may be an inch sign. */
const char *quotation_closers(struct str text, size_t at)
{
	static const char *const marks[][2] = {{"\"“”", "\"”"}, {"„", "“”\""}, {"‚", "‘"},
					       {"«", "»"},	{"»", "«"},    {"「", "」"},
					       {"『", "』"}};
	size_t end = at;
	const int32_t c = text_next(text, &end);

	if (c < 0x80 && c != '"')
		return nullptr;
	for (size_t i = 0; i < ARRAY_LEN(marks); i++)
		if (text_is_among(c, marks[i][0]) &&
		    (text_is_wide(c) || !text_is_spaced(text_ending_at(text, at))) &&
		    (c == U'«' || !text_is_space(text_at(text, end))))
			return marks[i][1];
	return nullptr;
}

/* Stops once there are enough for a long quotation. */
static int count_words(struct str text)
{
	int n_words = 0, n_unspaced = 0;
	bool in_word = false;
	int32_t c;

	for (size_t at = 0; n_words + n_unspaced / UNSPACED_LETTERS_PER_WORD < LONG_WORDS_MIN &&
			    (c = text_next(text, &at)) >= 0;) {
		n_words += text_is_spaced(c) && !in_word;
		n_unspaced += text_is_word(c) && !text_is_spaced(c) && c != '_';
		in_word = text_is_spaced(c) || (in_word && !text_is_space(c));
	}
	return n_words + n_unspaced / UNSPACED_LETTERS_PER_WORD;
}

bool quotation_has_enough_words(struct str text)
{
	return count_words(text) >= QUOTATION_WORDS_MIN;
}

bool quotation_is_long(struct str text)
{
	return count_words(text) >= LONG_WORDS_MIN;
}

static bool is_speaker(struct str words)
{
	static const char *const starts[] = {"the", "it", "its", "he", "she", "they", nullptr};
	const bool is_short = count_words(words) <= SPEAKER_WORDS_MAX;
	struct str first;

	return is_short && !str_has_any(words, ",.;:\n") && str_part(&words, " ", &first) &&
	       (str_among(first, starts) >= 0 || (first.n && isupper((unsigned char)first.p[0])));
}

bool quotation_is_attribution(struct str words)
{
	static const char *const verbs[] = {
		"says",	 "said", "states", "stated",  "writes",	  "wrote", "notes",	   "noted",
		"reads", "adds", "added",  "reports", "reported", "warns", "according to", nullptr};

	for (const char *const *verb = verbs; *verb; verb++) {
		const size_t n = strlen(*verb);

		if (str_starts(words, *verb) && text_at(words, n) == ' ')
			return is_speaker(str_sub(words, n + 1, words.n));
		if (str_ends(words, str_c(*verb)) && text_ending_at(words, words.n - n) == ' ')
			return is_speaker(str_sub(words, 0, words.n - n - 1));
	}
	return false;
}
