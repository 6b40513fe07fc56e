/*
 * check/entity/read.h - reads a text as typed entities, in English, German and Japanese.
 *
 * Two spellings of one fact give equal entities: 5,000円 and five thousand yen, 14 days and two
 * weeks, 9 am and 午前9時. A range gives one entity for each end. The year of a date is a number of
 * its own. A time zone is a code. The number of a list item gives nothing.
 * 01/05/2027 is in January, and 1.5.2027 is in May. A time without am or pm counts to 24 hours.
 */
#ifndef CHECK_ENTITY_READ_H
#define CHECK_ENTITY_READ_H

#include "base/arena.h"

enum entity_kind {
	/* These have a `value`. */
	ENTITY_number, /* a count, a year, or a number before a noun that is no known unit */
	ENTITY_money,
	ENTITY_percent,
	ENTITY_duration,
	ENTITY_measure,	  /* length, area, mass, volume, data, energy, temperature */
	ENTITY_text_size, /* characters, words, sentences and so on */
	ENTITY_date,	  /* ENTITY_MONTH * month + day; the day is 0 in "March 2027" */
	ENTITY_time,	  /* minutes since midnight */
	/* These have a folded `text`. */
	ENTITY_phone,	/* the digits, without country code and leading zero */
	ENTITY_code,	/* letters with digits, or digits that are no number; without hyphens */
	ENTITY_address, /* mail or web, without "https://", "www." and a final slash */
	ENTITY_word,	/* any other word; one character in a script without spaces */
	N_ENTITY_KINDS
};

enum { ENTITY_MONTH = 100 };

/* A set of weekdays has one bit for each, and Monday is the lowest. */
enum { WEEK_DAYS = 7, ANY_WEEKDAY = (1 << WEEK_DAYS) - 1 };

/* How surely the words state a fact. */
enum entity_claim {
	CLAIM_none,  /* most often they do not: "one", "first", 十分, ordinary words */
	CLAIM_loose, /* they may: "two ways", "a week" */
	CLAIM_firm,  /* digits, a number word with a unit, an address */
};

struct entity {
	enum entity_kind kind;
	enum entity_claim claim;
	double value;	  /* in `unit`, to 14 digits */
	const char *unit; /* the base unit, such as "EUR", "s" or "month"; NULL: none */
	double figure;	  /* of an amount, the number as written: 2 in "two weeks"; else 0 */
	struct str text;
	struct span place;  /* bytes of the text; the parts of a date or of "3-5 days" share one */
	struct str written; /* the same bytes in the folded text */
	int year;	    /* of a date, and of the number that is its year; 0: none */
	/* A second reading of the value, or 0: 1/5 as 1 May, 2:30 as 14:30. */
	int other;
	bool begins_range; /* of dates or amounts */
};

typedef void entity_visitor(void *context, const struct entity *);

/*
 * Calls @visit for each entity and each other word of @text, in reading order. @text is UTF-8 and
 * shorter than 4 GiB. The entity lives for that call, its `text` as long as @scratch. Time and
 * memory are linear in the text. It cannot fail.
 */
void entity_read(struct arena *scratch, struct str text, entity_visitor *visit, void *context);

/* A hash of kind, value, unit and text. Equal entities have equal keys. */
uint64_t entity_key(const struct entity *);

#endif
