/*
 * check/figure/known.h - the figures that a job states, and whether a text has copied one of them.
 */
#ifndef CHECK_FIGURE_KNOWN_H
#define CHECK_FIGURE_KNOWN_H

#include "check/evidence.h"
#include "scan.h"

/* ---- known.c: each function builds the job's index at its first use ---- */

const struct vocabulary *known_vocabulary(struct evidence *);

/* Returns the source of a figure, as in struct figure, or an absent string unless the job certainly
 * has its value. @a is for temporary strings. */
struct str known_source(struct arena *a, struct evidence *, const struct scanned *);

/* Returns a bit for each weekday on which a date can fall, or 0 if there is no such day. A year
 * that it lacks comes from the job's dates; without one, every day is possible. */
int known_weekdays(struct evidence *, struct day);
enum { ANY_WEEKDAY = (1 << 7) - 1 };

/* Whether the job has a code or phone number that this one may be a spelling of. It searches all of
 * the job's texts, and adds its cost to *work. */
bool known_resembles(struct evidence *, const struct reading *, int64_t *work);

/* Whether a variable has a code of this length and with these first letters, so this is one too. */
bool known_has_series(struct evidence *, const struct reading *code);

/* Writes the readings of a typed variable's exact value, and returns their count, which is 0 if it
 * has none. A datetime has a date and a time. */
int variable_readings(const struct variable *, struct reading out[2]);

/* Whether two rows of digits are equal, or are national and international forms of one number. */
bool digits_are_same(struct str a, struct str b);

/* Whether two amounts have a currency in common. */
bool currencies_overlap(struct str a, struct str b);

#endif
