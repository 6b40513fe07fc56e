/*
 * check/entity/support.c - tells whether the facts of a job state a claim of a text.
 *
 * It only looks the claim up in the set that facts.c has filled. What can be calculated from the
 * facts is the subject of operands.c.
 */
#include "fact_set.h"

enum { POUND_OUNCES = 16 };
/* A number above these is seldom equal to another by chance, so any use of it supports it. The
 * first limit is for a number with a unit or a counter. */
enum { SMALL_MAX = 100, FEW_MAX = 12 };

static bool states_number(const struct facts *f, const struct claim *c)
{
	const struct entity *e = &c->entity;
	/* "Come at 9 on the 15th" repeats parts of a time and a date. */
	const bool may_be_part = c->use == USE_open || c->use == USE_ordinal ||
				 (c->use == USE_count && str_is(c->before, "at"));

	if (may_be_part && has_value(f, TAG_part, e->value))
		return true;
	if (c->use != USE_count || e->value > (e->unit ? SMALL_MAX : FEW_MAX))
		return has_value(f, TAG_figure, e->value) || has_value(f, TAG_counted, e->value);
	if (c->before.n > 0 && has(f, TAG_figure, e->value, c->before))
		return true; /* "Pixel 9 costs" counts no costs */
	if (c->counts_items && has_value(f, TAG_listed, e->value))
		return true;
	if (counter_of(e).n > 0)
		return has(f, TAG_count, e->value, counter_of(e)) ||
		       has_value(f, TAG_count, e->value);
	return has_value(f, TAG_counted, e->value);
}

static bool states_amount(const struct facts *f, const struct claim *c)
{
	const struct entity *e = &c->entity;

	if (has(f, TAG_amount, e->value, unit_of(e)))
		return true;
	if (operands_exclude(f->own, e))
		return false;
	if (c->has_unclear_unit && e->kind == ENTITY_measure &&
	    (has_value(f, TAG_figure, e->figure) || has_value(f, TAG_figure, e->figure * MILLION)))
		return true;
	if (c->is_rate && has_unit(e, "s") && has_value(f, TAG_listed, e->value / DAY_S))
		return true; /* "three days a week" */

	/* The fact may be a number whose unit is missing or unclear. */
	if (has_value(f, TAG_open, has_unit(e, "%") ? e->value : e->figure))
		return true;
	if (e->kind == ENTITY_money && has_value(f, TAG_price, e->figure))
		return true;
	if (has_unit(e, "cent") && (has_value(f, TAG_open, e->value / HUNDRED) ||
				    has_value(f, TAG_price, e->value / HUNDRED)))
		return true;
	if (e->kind == ENTITY_measure && has_value(f, TAG_side, e->figure))
		return true;
	if ((e->kind == ENTITY_measure || e->kind == ENTITY_duration) &&
	    has_value(f, TAG_unsure, e->figure))
		return true;

	if (str_has(e->written, "pound") &&
	    has(f, TAG_amount, POUND_OUNCES * e->value, STR_OF("oz")))
		return true;
	for (int month = 1; c->may_be_day && month <= YEAR_MONTHS; month++)
		if (has_value(f, TAG_date, ENTITY_MONTH * month + e->figure) ||
		    has_value(f, TAG_day, e->figure))
			return true;
	/* "In 2027 to 1,200 euros" only looks like a range. */
	return e->begins_range && e->figure > SMALL_MAX && has_value(f, TAG_figure, e->figure);
}

static bool states_date(const struct facts *f, int date, int year)
{
	const int day = date_day(date);

	if (day && has_value(f, TAG_day, day) && states_date(f, date - day, year))
		return true;
	if (!year)
		return has_value(f, TAG_date, date);
	return has_value(f, TAG_dated, date_with(date, year)) ||
	       has_value(f, TAG_dated, date_with(date, 0));
}

/* At the end of a sentence, "room 1.12." only looks like the first of December. */
static bool states_decimal(const struct facts *f, struct str written)
{
	const char *p = written.p;
	struct number number;

	return take_number(&p, &number) && take(&p, ".") && p == written.p + written.n &&
	       has_value(f, TAG_figure, number.value);
}

/* Japanese writes 5階 also as 5F. */
static bool states_floor(const struct facts *f, struct str code)
{
	int64_t number;

	return str_ends(code, STR_OF("f")) &&
	       str_to_int(str_sub(code, 0, code.n - 1), 1, HUNDRED, &number) &&
	       has(f, TAG_amount, (double)number, STR_OF("floor"));
}

/* Japanese puts no space between a name and its count or version: DVD6枚, PHP8.3. */
static bool states_name_and_count(const struct facts *f, const struct entity *code)
{
	const char *behind = code->written.p + code->written.n;
	struct str rest = code->written, digits;
	struct number number;

	if (!next_digits(&rest, &digits, &number.value))
		return false;
	const struct str name = {code->written.p, (size_t)(digits.p - code->written.p)};
	if (!take_number(&digits.p, &number) || digits.p != behind)
		return false;
	return (str_starts(rest, ".") || (!is_ascii(*behind) && take_word(&behind, WORD_unit))) &&
	       has(f, TAG_word, 0, name) && has_value(f, TAG_figure, number.value);
}

/* One number may have a prefix that the other lacks. */
static bool states_phone(const struct facts *f, struct str digits)
{
	for (size_t i = 0; i + PHONE_TAIL_MIN <= digits.n; i++)
		if (has(f, TAG_code, 0, str_sub(digits, i, digits.n)))
			return true;
	return has(f, TAG_tail, 0, digits);
}

/* A text may give a longer or a shorter path than the fact does. */
static bool states_address(const struct facts *f, struct str address)
{
	for (size_t n = 1; n < address.n && n < ADDRESS_BYTES_MAX; n++)
		if (address.p[n] != ':' && ends_segment(address, n) &&
		    has(f, TAG_address, 0, str_sub(address, 0, n)))
			return true;
	return has(f, TAG_address, 0, address) || has(f, TAG_above, 0, address);
}

/* The lexicon lacks the units and months of most languages. There, only digits are compared. */
static bool states_digits(const struct facts *f, const struct entity *e)
{
	struct str rest = e->written, digits;
	double value;

	if (!job_spec_has_other_language(f->spec) || str_is(f->spec->language_code, "de") ||
	    e->kind == ENTITY_address || e->kind == ENTITY_phone ||
	    (e->kind == ENTITY_code && !is_digit(*rest.p)))
		return false;
	if (is_amount(e) && has_value(f, TAG_figure, e->figure))
		return true;
	while (next_digits(&rest, &digits, &value))
		if (value != 0 && !has_value(f, TAG_figure, value) &&
		    !has_value(f, TAG_part, value))
			return false;
	return true;
}

bool facts_state(struct facts *f, const struct claim *c)
{
	const struct entity *e = &c->entity;

	if (e->claim == CLAIM_none)
		return true;
	facts_read(f);
	/* "Five seats" needs a fact only where the job counts seats. */
	if (e->claim == CLAIM_loose &&
	    (c->use != USE_count || !has(f, TAG_noun, 0, str_cut(c->noun, STEM_BYTES))))
		return true;
	if (states_digits(f, e) ||
	    ((c->is_about || c->is_over) && has(f, TAG_rough, e->value, unit_of(e))))
		return true;
	switch (e->kind) {
	case ENTITY_number:
		return states_number(f, c);
	case ENTITY_date:
		return states_date(f, (int)e->value, e->year) ||
		       (e->other && states_date(f, e->other, e->year)) ||
		       states_decimal(f, e->written);
	case ENTITY_time:
		return has_value(f, TAG_time, e->value) ||
		       (e->other && has_value(f, TAG_time, e->other));
	case ENTITY_phone:
		return states_phone(f, e->text);
	case ENTITY_code:
		return has(f, TAG_code, 0, e->text) || states_floor(f, e->text) ||
		       states_name_and_count(f, e);
	case ENTITY_address:
		return states_address(f, e->text);
	case ENTITY_word:
		return c->use == USE_weekday ? f->weekdays & (unsigned)e->value
					     : has(f, TAG_word, 0, e->text);
	default:
		return states_amount(f, c);
	}
}

struct operands *facts_operands(struct arena *a, struct facts *f)
{
	facts_read(f);
	return memcpy(arena_array(a, struct operands, 1), f->own, sizeof(*f->own));
}

bool facts_have_host(struct facts *f, struct str host)
{
	facts_read(f);
	return has(f, TAG_above, 0,
		   str_sub(host, str_starts(host, "www.") ? strlen("www.") : 0, host.n));
}

/* Without a year, the date falls on the weekday that the facts give it, or else on any. */
static unsigned weekdays_of(struct facts *f, int date, int year)
{
	unsigned known = 0;

	if (year)
		return gregorian_weekday(year, date);
	facts_read(f);
	for (int day = 1; day < ANY_WEEKDAY; day <<= 1)
		if (has_value(f, TAG_weekday, date_with(date, day)))
			known |= (unsigned)day;
	return known ? known : gregorian_weekday(0, date);
}

unsigned facts_weekdays_of(struct facts *f, const struct entity *date)
{
	return weekdays_of(f, (int)date->value, date->year) |
	       (date->other ? weekdays_of(f, date->other, date->year) : 0);
}
