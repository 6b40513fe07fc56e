/*
 * base/text/text.h - Unicode text: character properties, boundaries and normal forms, with ICU.
 *
 * Input must be valid UTF-8 unless a function documents otherwise. Positions are byte offsets.
 * All functions are thread-safe, and take linear time on any input.
 */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include "base/core/arena.h"
#include "base/core/buf.h"

#define UTF8_BOM "\xEF\xBB\xBF" /* the byte order mark, U+FEFF */

/* ---- untrusted bytes ---- */

/* Rejects overlong forms, surrogates and values above U+10FFFF (Unicode 15, table 3-7). */
bool text_is_utf8(struct str);
bool text_is_ascii(struct str);
/* Replaces each ill-formed byte with U+FFFD. Returns @s itself if it is well-formed. */
struct str text_to_utf8(struct arena *, struct str s);
/* Percent-encodes all bytes but ASCII letters, digits, "-._~" (RFC 3986, section 2.3) and those in
 * @also_plain. The result is NUL-terminated. */
struct str text_percent_encode(struct arena *, struct str, const char *also_plain);

/* ---- code points ---- */

int32_t text_next_multibyte(struct str, size_t *at); /* only for text_next() */

/* Returns the code point at *at and moves *at past it, or returns -1 at the end of the text. An
 * ill-formed byte is read as U+FFFD. */
static inline int32_t text_next(struct str s, size_t *at)
{
	if (*at >= s.n)
		return -1;
	return (unsigned char)s.p[*at] < 0x80 ? s.p[(*at)++] : text_next_multibyte(s, at);
}

/* Returns the code point that ends at *at and moves *at to its start, or returns -1 at 0. */
int32_t text_before(struct str, size_t *at);
/* Like the two above, but without moving the position. */
int32_t text_at(struct str, size_t at);
int32_t text_ending_at(struct str, size_t at);

int64_t text_code_points(struct str);
/* Returns whether @c occurs in the UTF-8 string @set. */
bool text_is_among(int32_t c, const char *set);

/* Writes @c as UTF-8. */
void text_put(struct buf *out, int32_t c);

/* ---- character properties; each test is false for -1 ---- */

bool text_is_space(int32_t); /* the Unicode property White_Space */
bool text_is_word(int32_t);  /* a letter, any kind of number, or '_'; not a combining mark */
bool text_is_digit(int32_t); /* a decimal digit of any script */
bool text_is_upper(int32_t); /* the Unicode property Uppercase */
bool text_is_lower(int32_t); /* the Unicode property Lowercase */
bool text_is_mark(int32_t);  /* a combining mark */
/* A letter, digit or combining mark, except for the letters of scripts that put no spaces between
 * words (Han, kana, Thai and others). */
bool text_is_spaced(int32_t);
bool text_is_stop(int32_t);	     /* a period, exclamation or question mark of any script */
bool text_is_emoji(int32_t);	     /* Extended_Pictographic; includes future emoji */
bool text_is_wide(int32_t);	     /* two columns wide, such as Han, emoji and Ａ */
bool text_is_styled(int32_t);	     /* a font variant of another character, such as 𝐛 */
bool text_is_right_to_left(int32_t); /* a letter of Arabic, Hebrew or a similar script */
bool text_is_control(int32_t);	     /* C0 or C1, which includes tabs and line breaks */
bool text_is_private_use(int32_t);   /* also a noncharacter, such as U+FFFF */
bool text_is_currency_sign(int32_t); /* such as $ or ₽ */
bool text_is_selector(int32_t);	     /* a variation selector */
/* Default_Ignorable_Code_Point, or an interlinear annotation mark (U+FFF9 to U+FFFB). */
bool text_is_invisible(int32_t);
/* An invisible or control character, a line separator, or a placeholder that shows nothing. */
bool text_is_unprintable(int32_t);

/* The values are bits, so that one test covers several scripts. */
enum script {
	SCRIPT_COMMON = 1 << 0, /* digits, punctuation, symbols, emoji and accents; also -1 */
	SCRIPT_LATIN = 1 << 1,
	SCRIPT_GREEK = 1 << 2,
	SCRIPT_CYRILLIC = 1 << 3,
	SCRIPT_HAN = 1 << 4,
	SCRIPT_KANA = 1 << 5,
	SCRIPT_HANGUL = 1 << 6,
	SCRIPT_CJK_COMMON = 1 << 7, /* shared by East Asian scripts only: 。 ー １ ㎡ */
	SCRIPT_OTHER = 1 << 8,	    /* also unassigned and private use */
};
enum script text_script(int32_t);

/* What a character looks like, according to Unicode's confusables (UTS #39): each member is a code
 * point that stands for all characters of that shape. Cyrillic т has the capital shape T. */
struct appearance {
	int32_t own, capital;
};
struct appearance text_appearance(int32_t c);

/* ---- boundaries (UAX #29) ---- */

/* Counts extended grapheme clusters. CRLF is one. */
int64_t text_graphemes(struct str);
/* Returns the end of the grapheme that begins at @at, which must be less than s.n. */
size_t text_grapheme_end(struct str s, size_t at);
/* A fast check: true if a grapheme boundary is certain between the two, false if unknown. */
bool text_is_sure_break(int32_t before, int32_t c);

/* Counts words and numbers; "e-mail" is one word. Japanese, Chinese, Thai and other scripts without
 * spaces are split with a dictionary, which takes about 100 ns per byte. */
int64_t text_words(struct str);
/* Returns whether text_is_spaced() holds for the characters on both sides of @at. */
bool text_in_word(struct str, size_t at);

/* Returns the end of the sentence that begins at @at, which must be less than s.n. It includes
 * trailing whitespace. A line break ends a sentence, but "Dr." or the "?" in a URL does not. */
size_t text_sentence_end(struct str s, size_t at);
/* Returns the whole sentences of @s that contain the @n bytes at @at. */
struct str text_sentences_around(struct str s, size_t at, size_t n);

/* ---- normal forms for comparison ---- */

/* Removes Unicode whitespace from both ends. */
struct str text_trim(struct str);
/* Removes whitespace inside the text next to Han or kana: "5 月" becomes "5月". */
struct str text_remove_cjk_spaces(struct arena *, struct str);
/* Lowercases each letter independently, ignoring the final sigma rule. */
struct str text_lower(struct arena *, struct str);
/* "Due Date (UTC)" and "dueDateUTC" both become "due_date_utc". */
struct str text_snake_case(struct arena *, struct str name);

/*
 * Returns the form used to search for terms: NFKC with full case folding. In addition it
 * - drops the characters that text_is_invisible() accepts,
 * - turns typographic apostrophes and hyphens, and wave dashes, into ASCII ' - and ~,
 * - turns tabs and ASCII line breaks into spaces.
 */
struct str text_fold(struct arena *, struct str);
/* Returns the form in which addresses are compared: NFC and lowercase, with "ss" for "ß". Two
 * addresses have the same form if fold_case() in SQL says so. */
struct str text_fold_case(struct arena *, struct str);
/* Folds the text and removes all whitespace. */
struct str text_fold_compact(struct arena *, struct str);
/* Returns the form used to detect changes: NFC, trimmed, and with each run of whitespace collapsed
 * to one space. */
struct str text_normalize(struct arena *, struct str);

/*
 * Maps @n non-empty spans of @folded, which is fold(@text), back to the graphemes of @text that
 * they came from. Fails, leaving the spans unchanged, if one is beyond the first @max bytes of
 * @text, or if folding grapheme by grapheme does not produce @folded.
 */
bool text_unfold(struct str text, struct str folded, struct str (*fold)(struct arena *, struct str),
		 size_t max, struct span *span, int n);

/* ---- email headers ---- */

/* Returns the first RFC 2047 encoded word, or an empty span. An email client decodes one in a
 * subject, where =?utf-8?q?=0A?= is a line break. Its beginning, up to the "q?", is enough. */
struct span text_encoded_word(struct str);

/* Writes ICU's name and version, for `draftmill --version`. */
void text_library(struct buf *out);

#endif
