/*
 * check/entity/fact_set.h - the set of hashes that facts.c fills and support.c asks.
 */
#ifndef CHECK_ENTITY_FACT_SET_H
#define CHECK_ENTITY_FACT_SET_H

#include "operands.h"
#include "scan.h"

#include <math.h>

enum { PHONE_TAIL_MIN = 7 }; /* digits at the end of a phone number that identify it */
enum { STEM_BYTES = 4 };     /* at the start of a noun; "seat" and "seats" share them */

/* The forms under which a fact is stored. */
enum tag {
	TAG_amount,  /* a value and its unit */
	TAG_rough,   /* the same, rounded */
	TAG_figure,  /* any number as it is written, also a part of a code */
	TAG_part,    /* of a date or a time */
	TAG_open,    /* a number that may have any unit */
	TAG_price,   /* a number that may have any currency */
	TAG_count,   /* with its counter, or with none */
	TAG_side,    /* a measure without its unit */
	TAG_unsure,  /* a length, a duration or a count with an unclear unit: 10x15, 30d, 12m */
	TAG_counted, /* a number of anything but money and percent */
	TAG_noun,    /* the stem of a thing that is counted */
	TAG_listed,  /* the number of items in a variable */
	TAG_date,    /* a day or a month, in any year */
	TAG_dated,   /* the same with its year, or with 0 */
	TAG_weekday, /* a date and a weekday that it falls on */
	TAG_day,     /* a day without a month */
	TAG_time,
	TAG_code, /* also the digits of a phone number */
	TAG_tail, /* the end of a phone number */
	TAG_address,
	TAG_above, /* the host of an address, and each shorter path on it */
	TAG_word,
};

struct facts {
	struct arena *arena;
	const struct job_spec *spec;
	struct more_facts more;
	uint64_t *slot; /* open addressing; 0 is free. NULL: the job is not read yet */
	size_t n, n_slots;
	unsigned weekdays;
	struct operands *own;

	/* These hold while one text of the job is read. */
	struct arena *scratch;
	bool is_own;	    /* a price list in a source must give no operands */
	enum claim_use use; /* of an open number, as the name of its variable tells */
	bool is_price;	    /* the name of its variable tells that an open number is money */
	int range_begin;    /* the 8 March of "8-10 March", not of "8 and 10 March"; else 0 */
};

/* Fills the set at the first call. */
void facts_read(struct facts *);

/* Values that agree in six decimals have the same key. */
static inline uint64_t key_of(enum tag tag, double value, struct str text)
{
	enum { TAG_BITS = 5 };
	const struct entity e = {.value = round(value * MILLION), .text = text};

	return (entity_key(&e) << TAG_BITS) + tag + 1;
}

/* The slot that holds @key, or the free one where it belongs. */
static inline uint64_t *slot_of(const struct facts *f, uint64_t key)
{
	size_t i = key % (f->n_slots - 1);

	while (f->slot[i] && f->slot[i] != key)
		i = (i + 1) % f->n_slots;
	return &f->slot[i];
}

static inline bool has(const struct facts *f, enum tag tag, double value, struct str text)
{
	return *slot_of(f, key_of(tag, value, text));
}

static inline bool has_value(const struct facts *f, enum tag tag, double value)
{
	return has(f, tag, value, STR_OF(""));
}

/* One number for a date and its year or weekday. */
static inline double date_with(int date, int more)
{
	return (double)more * ENTITY_MONTH * ENTITY_MONTH + date;
}

static inline struct str unit_of(const struct entity *e)
{
	return str_c(e->kind == ENTITY_money && same_unit(e->unit, "USD") ? "USD" : e->unit);
}

/* Writers exchange most Japanese counters, but never people and times. */
static inline struct str counter_of(const struct entity *e)
{
	return str_c(has_unit(e, "person") || has_unit(e, "time") ? e->unit : "");
}

/* Takes the next run of digits off *rest. False: there is none. */
static inline bool next_digits(struct str *rest, struct str *digits, double *value)
{
	size_t from = 0, to;

	while (from < rest->n && !is_digit(rest->p[from]))
		from++;
	*value = 0;
	for (to = from; to < rest->n && is_digit(rest->p[to]); to++)
		*value = *value * TEN + (rest->p[to] - '0');
	*digits = str_sub(*rest, from, to - from);
	*rest = str_sub(*rest, to, rest->n);
	return to > from;
}

enum { ADDRESS_BYTES_MAX = 300 }; /* longer paths are compared only as a whole */

/* Whether the host or a segment of the path ends at byte @at. */
static inline bool ends_segment(struct str address, size_t at)
{
	return at == address.n || strchr("/?#:", address.p[at]);
}

#endif
