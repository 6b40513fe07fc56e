/*
 * core/check/figure/periods.h - the periods of time that a job gives, in digits or in words: "10
 * days", "a fortnight", "tomorrow", "net 30", "zweiwöchig", "3営業日".
 *
 * A formula may move a date only by one of these. Doubt goes in favor of a period, because a
 * writer cannot repair a correct date whose period was overlooked.
 */
#ifndef CHECK_FIGURE_PERIODS_H
#define CHECK_FIGURE_PERIODS_H

#include "core/check/evidence.h"
#include "scan.h"

/* From hours to years, in the order of the bits of WORD_DURATION. */
enum unit {
	UNIT_NONE,
	UNIT_HOUR,
	UNIT_DAY,
	UNIT_WEEK,
	UNIT_MONTH,
	UNIT_YEAR,
	UNIT_BUSINESS_DAY,
	UNIT_OTHER
};

struct period {
	int n;
	enum unit unit;
};

enum { PERIOD_LIMIT = 1200 }; /* of the count of a normal period */

struct periods {
	/* By normal period. A number that is not the count of any is under UNIT_NONE. */
	enum {
		PERIOD_ABSENT,
		PERIOD_GIVEN,
		PERIOD_RECURS
	} __attribute__((packed)) has[UNIT_OTHER][PERIOD_LIMIT];
	struct period first; /* as it is written; its count is 0 if there is none */

	/* A bit for each that is named by itself: "of the month", "on Friday", "in May". */
	int units, weekdays, months;
	bool has_holidays; /* it speaks of days that may not count as business days */
};

/* Returns weeks and multiples of 24 hours as days, and years as months. */
struct period period_normal(struct period);

/* Reads all texts of a job, and allocates in @a. */
const struct periods *periods_of_job(struct arena *a, struct evidence *);

/* These return the first period of a variable or of a text, as in struct periods. */
struct period period_of_variable(struct evidence *, const struct variable *);
struct period period_of_text(struct evidence *, struct str text);

/* Whether a normal period is one of these, the sum of two, or the length of a series that they
 * describe, as 11 and 12 months are for "12 monthly payments". */
bool periods_have(const struct periods *, struct period);

#endif
