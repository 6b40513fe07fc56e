/*
 * check/entity/scan.h - what the files of the entity reader share: a folded text, and parsers for
 * its parts.
 *
 * A parser named take_x() gets a cursor into the folded text. It moves the cursor behind what it
 * has read. If it returns false or NULL, the cursor has not moved.
 */
#ifndef CHECK_ENTITY_SCAN_H
#define CHECK_ENTITY_SCAN_H

#include "check/entity/read.h"
#include "gregorian.h"

enum { TEN = 10, HUNDRED = 100, THOUSAND = 1000, MILLION = 1000000 };
enum { KANJI_BYTES = 3 }; /* in UTF-8; a kana has as many */

struct scan {
	struct arena *arena;
	struct str original;
	/* The folded text. A line break stands before it and a NUL behind it. */
	const char *begin, *end;
	/* For each folded byte and for the end, its offset in the original. */
	const uint32_t *offset;
	/* The parsers have searched up to here in vain. A long run is searched only once. */
	const char *no_address_until, *no_code_until;
	int list_number; /* the items so far of a numbered list within a paragraph */
	entity_visitor *visit;
	void *context;
};

/* ---- fold.c ---- */

/* Sets begin, end and offset. Folds as text_fold(), but keeps line breaks and joins spaces. */
void scan_fold(struct scan *);
/* Whether the original has a capital letter at @p. */
bool scan_is_capital(const struct scan *, const char *p);
/* Gives the visitor an entity that was read from the folded bytes [from, to). */
void scan_emit(const struct scan *, struct entity *, const char *from, const char *to);
/* The bytes of the letter outside ASCII at @p. 0: it is none, or its script has no spaces. */
int scan_wide_letter(const char *p);

static inline bool is_ascii(char c)
{
	return (unsigned char)c < 0x80;
}

static inline bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static inline bool is_alpha(char c)
{
	return c >= 'a' && c <= 'z';
}

static inline bool is_alnum(char c)
{
	return is_alpha(c) || is_digit(c);
}

static inline int letter_bytes(const char *p)
{
	return is_ascii(*p) ? is_alpha(*p) : scan_wide_letter(p);
}

static inline int count_digits(const char *p)
{
	int n = 0;

	while (is_digit(p[n]))
		n++;
	return n;
}

static inline const char *skip_space(const char *p)
{
	return p + (*p == ' ');
}

/* Takes exactly @literal. */
static inline bool take(const char **cursor, const char *literal)
{
	const char *p = *cursor;

	while (*literal)
		if (*p++ != *literal++)
			return false;
	*cursor = p;
	return true;
}

/* Whether @literal stands at @p. */
static inline bool stands_at(const char *p, const char *literal)
{
	return take(&p, literal);
}

/* ---- lexicon.c ---- */

enum word_class {
	WORD_numeral,
	WORD_ordinal,
	WORD_ordinal_ending,
	WORD_minus,
	WORD_article,
	WORD_qualifier,
	WORD_currency,
	WORD_unit,
	WORD_period,
	WORD_range,
	WORD_month,
	WORD_era,
	WORD_before_time,
	WORD_clock_part,
	WORD_after_time,
	WORD_time,
	WORD_zone,
	WORD_share,
	/* No entity begins with a word of the classes from here on. */
	WORD_weekday,
	WORD_weekday_hint,
	WORD_cue,
	WORD_follower,
	WORD_idiom,
	WORD_name_part,
};

/* The values of words of the last classes. lexicon.txt shows what they mean. */
enum cue {
	CUE_label,
	CUE_step,
	CUE_about,
	CUE_over,
	CUE_month,
	CUE_code,
	CUE_code_is,
	CUE_total,
	CUE_start,
	CUE_end,
	CUE_closed,
	CUE_greeting,
	CUE_rate,
	CUE_tax,
	CUE_rest,
	N_CUES
};
enum follower {
	NEXT_other,
	NEXT_no_noun,
	NEXT_label,
	NEXT_outline,
	NEXT_digits,
	NEXT_rate,
	NEXT_length,
	NEXT_items,
	NEXT_years,
	NEXT_months,
	NEXT_street,
	NEXT_button,
	NEXT_checkout
};
enum name_part {
	NAME_price,
	NAME_money,
	NAME_count,
	NAME_label,
	NAME_day,
	NAME_month,
	NAME_hour,
	N_NAME_PARTS
};

enum half_day { HALF_unknown, HALF_am, HALF_pm };

struct word {
	double value; /* of a unit: how many base units it is */
	enum entity_kind kind;
	const char *unit;
};

/* Takes an optional space and the longest word of a class. Only a numeral may end inside a word. */
const struct word *take_word(const char **cursor, enum word_class);

/* The word that take_word() would take at @p, or NULL. */
static inline const struct word *word_at(const char *p, enum word_class word_class)
{
	return take_word(&p, word_class);
}

/* Whether a word that can begin an entity stands at @p. */
bool lexicon_has(const char *p);

/* ---- amount.c ---- */

static inline bool is_amount(const struct entity *e)
{
	return e->kind <= ENTITY_text_size;
}

static inline bool has_unit(const struct entity *e, const char *unit)
{
	return e->unit && strcmp(e->unit, unit) == 0;
}

enum notation { IN_DIGITS, IN_WORDS, IN_KANJI };

struct number {
	double value;
	double scale; /* its last factor, as in "4 million"; else 1 */
	enum notation notation;
};

bool take_number(const char **cursor, struct number *);
/* Takes an optional space and "fifth" or "twenty-first". */
bool take_ordinal(const char **cursor, int *value);

/* ---- amount.c, calendar.c, identifier.c: these parsers emit what they take ---- */

bool take_amounts(struct scan *, const char **cursor);
bool take_dates(struct scan *, const char **cursor);
bool take_times(struct scan *, const char **cursor);
bool take_address(struct scan *, const char **cursor);
bool take_phone(struct scan *, const char **cursor);
bool take_block_number(struct scan *, const char **cursor);
bool take_code(struct scan *, const char **cursor);

#endif
