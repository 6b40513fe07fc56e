/*
 * core/check/figure/interpretation.h - one way to understand a figure, independent of how it is
 * written.
 */
#ifndef CHECK_FIGURE_INTERPRETATION_H
#define CHECK_FIGURE_INTERPRETATION_H

#include "base/core/arena.h"
#include "core/check/job_spec.h"

enum { PLACES_MAX = 12 }; /* when a result is written as a decimal */

enum interpretation_kind {
	INTERPRETATION_NUMBER,
	INTERPRETATION_PERCENT,
	INTERPRETATION_MONEY,
	INTERPRETATION_DATE,
	INTERPRETATION_TIME,
	INTERPRETATION_CODE,   /* any token with digits that is none of the others */
	INTERPRETATION_DIGITS, /* a long row of digits, such as a phone or account number */
};

struct day {
	int year, month, day; /* each is 0 if it is not given */
};

struct interpretation {
	enum interpretation_kind kind;
	bool is_guess;	 /* possible, but too uncertain to call the figure copied */
	bool is_json;	 /* a number of a typed draft, which has no word beside it */
	bool has_unit;	 /* such a number whose key says that it is an amount or a percentage */
	bool is_partial; /* a guess that leaves out a part of the figure */

	/* Of the first three kinds, a decimal as in struct variable. Of the last two, the token in
	 * lower case and without spaces and hyphens; it keeps a leading '+'. */
	struct str value;
	int exponent; /* the place of its last written digit: -2 for 5.00, and 5 for 1.2 million */
	int scale;    /* the power of ten of its multiplier: 6 for 1.2 million */
	struct str currencies; /* as in struct word */
	/* Those that a reader would assume, if they are fewer: "$" is CAD in Canada. Or absent. */
	struct str assumed_currencies;
	struct str unit, label; /* the start of the word after a number, and the name before it */
	int durations;		/* of the word after a number, as in struct word; or 0 */

	struct day date;
	bool order_is_assumed; /* day and month could be swapped, as in 3/4/2027 */

	int minute;	 /* of the day */
	struct str zone; /* an abbreviation, in lower case */
	bool has_offset; /* the zone is UTC, or an offset from it */
	int offset_minutes;
};

enum { PHONE_TAIL = 7 }; /* the last digits, which all forms of a phone number share */

/* Whether an interpretation is an integer under 100, which could match another by chance. */
bool interpretation_is_small(const struct interpretation *);

/* Returns the value of an amount without its sign. */
struct str interpretation_magnitude(const struct interpretation *);

/* Returns the magnitude without its multiplier, perhaps in @a: 1.2 for 1.2 million. */
struct str interpretation_mantissa(struct arena *a, const struct interpretation *);

/* Writes the interpretations of a typed variable's exact value, and returns their count, which is 0
 * if it has none. A datetime has a date and a time. */
int variable_interpretations(const struct variable *, struct interpretation out[2]);

/* Whether two rows of digits are equal, or are national and international forms of one number. */
bool digits_are_same(struct str a, struct str b);

/* Whether two amounts have a currency in common. */
bool currencies_overlap(struct str a, struct str b);

/* Whether a reader would take the amount @r for one in @currencies. True if it names none. */
bool interpretation_has_currency(const struct interpretation *r, struct str currencies);

/* Returns the bit of the date's weekday, or 0 if there is no such day. It must have a year. */
int day_weekday(struct day);

#endif
