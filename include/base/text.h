/*
 * base/text.h - Unicode text: code points, graphemes, words and normal forms, with utf8proc.
 *
 * Input must be valid UTF-8 unless a function documents otherwise. Positions are byte offsets.
 */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include "base/arena.h"
#include "base/buf.h"

/* ---- untrusted bytes ---- */

/* Rejects overlong forms, surrogates and values above U+10FFFF (Unicode 15, table 3-7). */
bool text_is_utf8(struct str);
/* Replaces each ill-formed byte with U+FFFD. Returns @s itself if it is well-formed. */
struct str text_to_utf8(struct arena *, struct str s);

/* ---- code points ---- */

/* Returns the code point at *at and moves *at past it, or returns -1 at the end of the text. An
 * ill-formed byte is read as U+FFFD. */
int32_t text_next(struct str, size_t *at);
/* Returns the code point that ends at *at and moves *at to its start, or returns -1 at 0. */
int32_t text_before(struct str, size_t *at);
/* Like the two above, but without moving the position. */
int32_t text_at(struct str, size_t at);
int32_t text_ending_at(struct str, size_t at);

int64_t text_code_points(struct str);
/* Returns whether @c occurs in the UTF-8 string @set. */
bool text_is_among(int32_t c, const char *set);

/* These four return false for -1. */
bool text_is_space(int32_t); /* the Unicode property White_Space */
bool text_is_word(int32_t);  /* a letter, any kind of number, or '_'; not a combining mark */
bool text_is_digit(int32_t); /* a decimal digit of any script */
bool text_is_upper(int32_t); /* the Unicode property Uppercase */

/* ---- graphemes and words ---- */

/* Counts extended grapheme clusters (UAX #29). CRLF is one. */
int64_t text_graphemes(struct str);
/* Returns the end of the grapheme that begins at @at, which must be less than s.n. */
size_t text_grapheme_end(struct str s, size_t at);
/* A fast check: true if a grapheme boundary is certain between the two, false if unknown. */
bool text_is_sure_break(int32_t before, int32_t c);

/* Counts runs of letters, combining marks and digits. An apostrophe or hyphen joins two runs. In
 * scripts without spaces (Han, kana, Thai, Lao, Khmer, Myanmar) each grapheme counts as a word,
 * because real words would need a dictionary. */
int64_t text_words(struct str);
/* Returns whether the characters on both sides of @at belong to one word. */
bool text_in_word(struct str, size_t at);

/* ---- normal forms for comparison ---- */

/* Removes Unicode whitespace from both ends. */
struct str text_trim(struct str);
/* Removes whitespace inside the text next to Han or kana: "5 月" becomes "5月". */
struct str text_remove_cjk_spaces(struct arena *, struct str);
/* Lowercases each letter independently, ignoring the final sigma rule. Only U+0130 expands to two
 * code points. */
struct str text_lower(struct arena *, struct str);

/*
 * Returns the form used to search for terms: NFKC with full case folding. In addition it
 * - drops invisible characters (Default_Ignorable_Code_Point and U+FFF9 to U+FFFB),
 * - turns typographic apostrophes and hyphens, and wave dashes, into ASCII ' - and ~,
 * - turns tabs and ASCII line breaks into spaces.
 */
struct str text_fold(struct arena *, struct str);
/* Like text_fold(), in bounded time. Common and repeated characters cost a few ns per byte; others
 * cost 50 to 120 ns. Their bytes are subtracted from the budget *slow_bytes, and the absent string
 * is returned if it runs out. */
struct str text_fold_within(struct arena *, struct str, int64_t *slow_bytes);
/* Folds the text and removes all whitespace. */
struct str text_fold_compact(struct arena *, struct str);
/* Returns the form used to detect changes: NFC, trimmed, and with each run of whitespace collapsed
 * to one space. NFC is skipped if the text has over 64 KiB of slow characters. */
struct str text_normalize(struct arena *, struct str);

/*
 * Maps @n non-empty spans of @folded, which is fold(@text), back to the graphemes of @text that
 * they came from. Fails, leaving the spans unchanged, if one is beyond the first @max bytes of
 * @text, or if folding grapheme by grapheme does not produce @folded.
 */
bool text_unfold(struct str text, struct str folded, struct str (*fold)(struct arena *, struct str),
		 size_t max, struct span *span, int n);

/* Writes utf8proc's name and version, for `draftmill --version`. */
void text_library(struct buf *out);

#endif
