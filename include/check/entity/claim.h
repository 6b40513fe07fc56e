/*
 * check/entity/claim.h - reads what a text claims: its entities in their context.
 *
 * The context tells "Room 4" from "4 seats", finds codes without digits, and joins a date with its
 * weekday. One reader serves both a job's facts and the text that is checked against them.
 */
#ifndef CHECK_ENTITY_CLAIM_H
#define CHECK_ENTITY_CLAIM_H

#include "check/entity/read.h"

/* What a number without a unit, or a word, is used for. */
enum claim_use {
	USE_open,    /* the context does not tell */
	USE_count,   /* 4 seats */
	USE_label,   /* Room 4 */
	USE_ordinal, /* the 4th */
	USE_weekday, /* a weekday that stands beside no date */
	USE_place,   /* the name of a street or district */
};

struct claim {
	struct entity entity; /* only CLAIM_firm always needs a fact; amounts have no sign */
	enum claim_use use;
	struct str before, noun; /* the folded words next to a number; they may be empty */

	/* The days that a weekday or a range of them names. For a date, the weekday beside it. */
	unsigned weekdays;
	struct span with_weekday; /* the place of a date together with that weekday */

	bool may_be_day;	       /* of the month: 15日, "the 15th" */
	bool is_start, is_end;	       /* "from May", "the end of 2027" */
	bool is_about, is_over;	       /* "about 80", "over 80" */
	bool is_total;		       /* words nearby say that the amount is calculated */
	bool is_side;		       /* the 50 of "50 x 70 cm" */
	bool has_unclear_unit;	       /* "50 x", "12m", "3 nts" */
	bool is_rate, is_tax, is_rest; /* "$2 a day", "$2 VAT", "20% is left" */
	bool counts_items;	       /* "3 items" */
};

typedef void claim_visitor(void *context, const struct claim *);

/* Calls @visit for each claim of @text, with the limits of entity_read(). It visits ordinary words
 * too, as ENTITY_word with CLAIM_none. */
void claim_read(struct arena *scratch, struct str text, claim_visitor *visit, void *context);

#endif
