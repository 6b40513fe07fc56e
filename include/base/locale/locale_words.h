/*
 * base/locale/locale_words.h - the words that a locale writes beside numbers, from ICU: months,
 * weekdays, currencies, "million", "p.m." and so on.
 *
 * Words are looked up in plain text, which locale_plain() makes. Periods and spaces inside a word
 * are ignored, so "p. m." is "pm".
 *
 * All functions are thread-safe. A vocabulary takes about 20 ms to load and 200 KB to keep. It is
 * loaded at its first use and never freed; there is at most one for each of ICU's locales.
 */
#ifndef BASE_LOCALE_WORDS_H
#define BASE_LOCALE_WORDS_H

#include "base/core/arena.h"

/* The comments give the meaning of a word's `value` or `names`. */
enum word_kind {
	WORD_MONTH,	   /* 1 to 12 */
	WORD_MONTH_PREFIX, /* stands before the number of a month: "tháng" */
	WORD_MONTH_SUFFIX, /* stands after it: "月" */
	WORD_DATE_LITERAL, /* "de", "年"; the letter of the pattern field before it, such as 'y' */
	WORD_ERA,	   /* what to add to its years */
	WORD_WEEKDAY,	   /* a bit for each day that it can mean; bit 0 is Monday */
	WORD_DAY_PERIOD,   /* a bit for each hour that it covers */
	WORD_HOUR,	   /* 1 in a time of day ("Uhr"), 0 if it is only known as a unit */
	WORD_MINUTE,
	WORD_DURATION,	 /* "days": a bit for each unit that it can mean */
	WORD_MULTIPLIER, /* the power of ten */
	WORD_PERCENT,
	WORD_CURRENCY,	/* the ISO 4217 codes that it can mean */
	WORD_NUMERAL,	/* a small number in words, in any case or gender */
	WORD_PERIOD,	/* as WORD_DURATION, plus PERIOD_FACTOR for each: 2 for "fortnight" */
	WORD_QUALIFIER, /* of a period: the bits below */

	/* The parts of any number in words. They have no hyphens. */
	WORD_CARDINAL,	    /* up to 100, the hundreds, and years such as "nineteen ten" */
	WORD_ORDINAL,	    /* likewise */
	WORD_NUMBER_JOINT,  /* the "and" of "two hundred and two" */
	WORD_DECIMAL_POINT, /* the "point" of "two point two" */
	N_WORD_KINDS
};

/* The bits of WORD_DURATION are for minutes, hours, days, weeks, months and years. */
enum { DURATION_DAY = 1 << 2, PERIOD_FACTOR = 1 << 8 };

enum {
	QUALIFIER_BUSINESS = 1 << 0,
	QUALIFIER_END = 1 << 1,
	QUALIFIER_NEXT = 1 << 2,
	QUALIFIER_EVERY = 1 << 3,
	QUALIFIER_TERM = 1 << 4,    /* a number beside it is a period, as in "net 30" */
	QUALIFIER_FOLLOWS = 1 << 5, /* it can also stand after its unit */
	QUALIFIER_HOLIDAY = 1 << 6, /* a day that may not count as a business day */
};

enum word_form {
	FORM_FULL,
	FORM_ABBREVIATED, /* also a symbol or code */
	FORM_STEM,	  /* a full form without its ending, in a language that inflects */
};

struct word {
	enum word_form form;
	int n_letter, n_capital; /* as ICU spells it */
	int value;
	struct str names; /* each followed by a space: "CAD USD " */
	struct word *next;
};

enum date_order { ORDER_DMY, ORDER_MDY, ORDER_YMD };

struct vocabulary {
	enum date_order order;
	bool day_is_first;    /* in a date without a year, such as 4/3 */
	char decimal_mark;    /* '.' or ',' */
	char currency[4];     /* of the locale's region, or of the language's most likely one */
	bool inflects;	      /* nouns have grammatical cases */
	bool weekday_follows; /* a full date has its weekday after the day */
	int era_offset;	      /* -543 if years are Buddhist by default, otherwise 0 */

	const struct vocabulary *english; /* NULL in the English one itself */
	struct word_node *root[N_WORD_KINDS];
};

/* @tag is a BCP 47 tag. An absent or unknown one means "en". */
const struct vocabulary *locale_vocabulary(struct str tag);

struct word_match {
	const struct word *word; /* NULL if there is none */
	size_t at, end;
};

enum { WORD_MATCHES_MAX = 8 };

/* Finds the words that begin at byte @at of @plain, shortest first, and returns their count. The
 * caller decides whether a word of the text ends there. */
int locale_words_at(const struct vocabulary *, enum word_kind, struct str plain, size_t at,
		    struct word_match out[WORD_MATCHES_MAX]);

/*
 * Returns @text in lower case, without accents and invisible characters, and with ASCII for digits,
 * spaces, apostrophes, hyphens and full-width forms. Longer dashes become '~', and line breaks and
 * tabs '\n'. Unless @origin is NULL, (*origin)[i] is the offset in @text of the character that gave
 * byte i. It has one more entry, for the end.
 */
struct str locale_plain(struct arena *, struct str text, uint32_t **origin);

/* Whether a code point is a letter or a mark on one, and whether it also belongs to a script that
 * sets numbers and endings apart from words, unlike Han, kana, Hangul and Thai. False for -1. */
bool locale_is_letter(int32_t);
bool locale_is_spaced_letter(int32_t);

#endif
