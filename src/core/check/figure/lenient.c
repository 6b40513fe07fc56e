/*
 * core/check/figure/lenient.c - which figures a lenient `grounding` check is concerned with.
 *
 * Such a check is a default, so its profile may not declare any types, and nobody has told the
 * model to avoid numbers. It fails what a reader would act on, and leaves "3 tips" alone.
 */
#include "known.h"

#include "base/text/text.h"

enum { REFERENCE_DIGITS_MIN = 5, SERIES_DIGITS_MIN = 4, CURRENCY_LETTERS = 3, CENTS = -2 };
enum { GROUP_DIGITS = 3 };

#define DIGITS "0123456789"

bool scanned_is_date(const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];

	return r->kind == INTERPRETATION_DATE && (r->date.day || r->date.year) &&
	       (!f->may_be_no_date || f->weekday_is_certain);
}

static bool may_be_time(const struct scanned *f)
{
	for (int i = 0; i < f->n_interpretation; i++)
		if (f->interpretation[i].kind == INTERPRETATION_TIME)
			return true;
	return false;
}

/* Whether plain digits are the number of an order or the like, and not a count or a year. */
static bool is_reference(const struct job_spec *spec, struct str written)
{
	if (!str_only(written, DIGITS) || str_ends(written, STR_OF("00")))
		return false;
	if (written.n >= REFERENCE_DIGITS_MIN)
		return true;
	if (written.n < SERIES_DIGITS_MIN || str_starts(written, "19") || str_starts(written, "20"))
		return false;
	for (int i = 0; i < spec->n_variable; i++)
		if (spec->variable[i].value.n == written.n &&
		    str_only(spec->variable[i].value, DIGITS))
			return true;
	return false;
}

/* The scanner reads "$540,00,0" as an amount, and then a harmless 0. */
static bool continues_amount(struct scanner s, size_t at)
{
	s.floor = 0;
	if (!among_at(&s, at - 1, ",.") || !digit_at(&s, at - 2))
		return false;
	while (digit_at(&s, at - 1) || (among_at(&s, at - 1, ",.") && digit_at(&s, at - 2)))
		at--;
	return word_before(&s, WORD_CURRENCY, at).word != nullptr;
}

/* "365,000" is exact enough to be acted on, unlike the "10,000" of a slogan. */
static bool is_exact_and_grouped(const struct interpretation *r, struct str written)
{
	return r->kind == INTERPRETATION_NUMBER && r->exponent == 0 && written.n > r->value.n &&
	       r->value.n > GROUP_DIGITS && !str_only(str_sub(r->value, 1, r->value.n), "0");
}

static bool names_standard(const struct scanner *s, size_t at)
{
	const struct str before = plain_between(s, 0, at);

	return str_ends(before, STR_OF("iso ")) || str_ends(before, STR_OF("iec "));
}

bool lenient_matters(const struct job_spec *spec, const struct scanner *s, const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];

	if (r->is_json)
		return r->has_unit || !interpretation_is_small(r);
	if (r->kind == INTERPRETATION_MONEY || r->kind == INTERPRETATION_PERCENT ||
	    continues_amount(*s, f->at))
		return true;
	if (r->kind == INTERPRETATION_NUMBER && r->exponent == CENTS && !r->scale)
		return !may_be_time(f);

	const struct str written = plain_between(s, f->at, f->end);

	return scanned_is_date(f) || is_exact_and_grouped(r, written) ||
	       (is_reference(spec, written) && !names_standard(s, f->at));
}

/* Whether a variable such as `currency` has the code of another currency than @amount. */
static bool has_other_currency(struct arena *a, const struct job_spec *spec,
			       const struct interpretation *amount)
{
	bool has_other = false;

	for (const struct variable *v = spec->variable; v < spec->variable + spec->n_variable;
	     v++) {
		if (v->value.n != CURRENCY_LETTERS || !str_has(text_lower(a, v->name), "currency"))
			continue;
		if (currencies_overlap(text_lower(a, amount->currencies), text_lower(a, v->value)))
			return false;
		has_other = amount->currencies.n > 0;
	}
	return has_other;
}

/* In a job that declares its amounts or percentages as such, a `number` is none. */
static bool is_only_count(const struct job_spec *spec, const struct variable *v,
			  const struct interpretation *r)
{
	const enum variable_type type =
		r->kind == INTERPRETATION_MONEY ? VARIABLE_MONEY : VARIABLE_PERCENT;

	for (int i = 0; i < spec->n_variable && v->type == VARIABLE_NUMBER; i++)
		if (spec->variable[i].type == type)
			return true;
	return false;
}

/* Whether the name of a variable says that it is something else than the amount or percentage @r,
 * as `seats` does. A name that says nothing, or both, may be either. */
static bool is_named_otherwise(struct arena *a, const struct variable *v,
			       const struct interpretation *r)
{
	const char *dot = memrchr(v->name.p, '.', v->name.n);
	const size_t at = dot ? (size_t)(dot + 1 - v->name.p) : 0;
	const struct str name = text_snake_case(a, str_sub(v->name, at, v->name.n));

	if (name_has_word(name, PERCENT_WORDS))
		return r->kind == INTERPRETATION_MONEY;
	if (name_has_word(name, MONEY_WORDS))
		return r->kind == INTERPRETATION_PERCENT;
	/* `overdue_30_days` is a column of an aging report. */
	if (name_has_word(name,
			  "fee charge rate per discount tax value paid spend revenue 30 60 90") ||
	    str_ends(name, STR_OF("total")))
		return false;
	return name_has_word(name, COUNT_WORDS);
}

/* The 42 of "INV-42" or of a link is no amount, and a small number in a sentence is rarely one. */
static bool is_only_part(const struct variable *v, const struct interpretation *r)
{
	return v->type != VARIABLE_NUMBER && !str_only(v->value, DIGITS ".,' -") &&
	       (!str_has(v->value, " ") || r->value.n < GROUP_DIGITS);
}

static bool is_in_cents(struct arena *a, const struct variable *v)
{
	return !v->exact.p && name_has_word(text_snake_case(a, v->name), "cents");
}

/* Returns the variable that has an amount in cents, as `price_cents` does, or NULL. */
static const struct variable *find_in_cents(struct arena *a, struct evidence *e,
					    const struct interpretation *amount)
{
	const struct interpretation cents = {.value = cents_of(a, amount->value)};
	struct known_figure known;

	for (size_t i = 0; known_figure(e, &cents, i, &known); i++)
		if (known.variable && is_in_cents(a, known.variable))
			return known.variable;
	return nullptr;
}

struct str lenient_source(struct arena *a, struct evidence *e, const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];
	struct known_figure known;

	if ((r->kind != INTERPRETATION_MONEY && r->kind != INTERPRETATION_PERCENT) ||
	    has_other_currency(a, e->spec, r))
		return str_c(nullptr);
	for (size_t i = 0; known_figure(e, r, i, &known); i++)
		if (known.variable && known.interpretation->kind == INTERPRETATION_NUMBER &&
		    !(known.interpretation->durations & ~NO_DURATION) &&
		    !is_only_count(e->spec, known.variable, r) && !is_in_cents(a, known.variable) &&
		    !is_only_part(known.variable, r) && !is_named_otherwise(a, known.variable, r))
			return arena_printf(a, "variables.%.*s", STR_ARG(known.variable->name));

	const struct variable *v =
		r->kind == INTERPRETATION_MONEY ? find_in_cents(a, e, r) : nullptr;

	return v ? arena_printf(a, "variables.%.*s", STR_ARG(v->name)) : str_c(nullptr);
}

bool lenient_may_be_given(struct arena *a, struct evidence *e, const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];
	struct known_figure known;

	if (scanned_is_date(f))
		return known_may_have(e, r->date) || known_has_in_words(a, e, r);
	/* lenient_source() has already refused a variable's number. */
	if (r->kind > INTERPRETATION_MONEY || (known_figure(e, r, 0, &known) && known.variable))
		return false;
	return !has_other_currency(a, e->spec, r) && !known_opposite(a, e, f).p &&
	       known_has_in_words(a, e, r);
}
