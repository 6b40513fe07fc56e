/*
 * core/check/figure/variable_formula.c - the operands, types and rounding of a profile's formulas.
 *
 * formula.c parses them, and calendar.c moves their dates. A writer's formula is read generously,
 * because its result is only compared with a text. The result of a profile's formula is sent as it
 * is, so whatever could be meant in two ways is an error here.
 *
 * An operand without a value has only a type. Its result has no value either, but every rule about
 * types still applies, so the same code finds a wrong formula when its profile is loaded.
 */
#include "core/check/variable_formula.h"

#include "base/text/suggest.h"
#include "base/time/duration.h"
#include "base/time/zone.h"
#include "core/check/value/parsers.h"
#include "formula.h"

#include <sys/param.h>

enum { DECIMALS_MAX = 15, DATE_BYTES = sizeof("2027-01-31") - 1 };

struct computation {
	const struct formula_scope *scope;
	struct str currency;
	bool *is_used;
	struct str periods, counted_from;
	bool counts_back, lacks_value, has_percent, has_hundred, adds_one, divides;
	struct err problem; /* the first */
};

#define PROBLEM(c, ...)                                                                            \
	ERR_SET(*(c)->declared->problem.text ? nullptr : &(c)->declared->problem,                  \
		(struct quantity){0}, __VA_ARGS__)

/* ---- operands ---- */

static bool looks_like_date(struct str text)
{
	return text.n == DATE_BYTES && text.p[4] == '-' && text.p[7] == '-' &&
	       str_count(text, '-') == 2 && str_only(text, "0123456789-");
}

static struct quantity quantity_of(struct calculator *c, const struct variable *v)
{
	struct quantity q = {.is_date = v->type == VARIABLE_DATE || v->type == VARIABLE_DATETIME,
			     .is_money = v->type == VARIABLE_MONEY,
			     .is_percent = v->type == VARIABLE_PERCENT};
	struct interpretation r[2];
	int64_t wall_s;

	c->declared->has_percent |= q.is_percent;
	c->declared->lacks_value |= !v->exact.p;
	if (!variable_interpretations(v, r))
		return q;
	if (!q.is_date)
		q.value = rational_apply(c->a, rational_of_decimal(c->a, v->exact), '/',
					 rational_of_int(c->a, q.is_percent ? 100 : 1));
	else if (civil_to_wall((struct civil_time){r->date.year, r->date.month, .day = r->date.day},
			       &wall_s))
		q.value = rational_of_int(c->a, wall_s / DAY_S);
	else
		return PROBLEM(c, "%.*s is not a day of the calendar", STR_ARG(v->exact));
	return q;
}

static struct quantity read_variable(struct calculator *c, const struct variable *v)
{
	struct computation *d = c->declared;

	d->is_used[v - d->scope->variable] = true;
	if (v->type < VARIABLE_NUMBER || v->type > VARIABLE_DATETIME)
		return PROBLEM(c,
			       "%s is not a single number, percent, amount or date; correct its "
			       "type",
			       v->name.p);
	if (v->currency.p && d->currency.p && !str_eq(v->currency, d->currency))
		return PROBLEM(c, "%s is in another currency; a formula can have only one",
			       v->name.p);
	if (v->currency.p)
		d->currency = v->currency;

	struct quantity q = quantity_of(c, v);

	q.varies = d->scope->varies[v - d->scope->variable];
	return q;
}

static bool read_name_or_literal(struct calculator *c, struct str text, struct quantity *out)
{
	const struct formula_scope *scope = c->declared->scope;
	const struct variable *named = str_row(text, scope->variable, scope->n_variable);
	const bool is_percent = str_ends(text, STR_OF("%"));
	struct variable literal = {.type = is_percent ? VARIABLE_PERCENT : VARIABLE_NUMBER,
				   .exact = str_trim(str_sub(text, 0, text.n - is_percent))};

	if (named) {
		*out = read_variable(c, named);
		return true;
	}
	if (looks_like_date(text))
		literal.type = VARIABLE_DATE;
	else if (!value_is_exact(literal.exact))
		return false;
	c->declared->has_hundred |= str_is(text, "100");
	*out = quantity_of(c, &literal);
	out->is_constant = true;
	return true;
}

static enum fault declared_operand(struct calculator *c, struct str text, struct operand *out)
{
	struct str unit;
	const struct str count = operand_without_unit(text, &unit);

	*out = (struct operand){.shown = text};
	if (!read_name_or_literal(c, text, &out->quantity)) {
		if (!unit.n || !read_name_or_literal(c, count, &out->quantity))
			return FAULT_OPERAND;
		out->quantity.unit = unit_named(unit);
		if (out->quantity.is_constant)
			c->declared->periods = arena_printf(
				c->a, "%.*s%.*s\n", STR_ARG(c->declared->periods), STR_ARG(text));
	}
	out->kind = out->quantity.is_money ? INTERPRETATION_MONEY : INTERPRETATION_NUMBER;
	out->has_percent_sign = out->quantity.is_percent;
	return FAULT_NONE;
}

/* ---- operators ---- */

static bool is_plain_number(struct quantity q)
{
	return !q.is_date && !q.is_money && !q.is_percent;
}

/* A date without a value keeps its type. */
static struct quantity typed_date(struct quantity moved, bool varies)
{
	moved.is_date = true;
	moved.varies = varies;
	return moved;
}

static void note_counting_back(struct calculator *c, struct quantity date)
{
	struct computation *d = c->declared;

	d->counts_back = true;
	if (!date.value.text)
		return;
	if (date.varies)
		date.value = rational_apply(c->a, date.value, '-', rational_of_int(c->a, 1));

	const struct str day = day_text(c->a, quantity_day(date));

	if (!d->counted_from.p || str_cmp(day, d->counted_from) > 0)
		d->counted_from = day;
}

static struct quantity move_date(struct calculator *c, struct quantity date, int op,
				 struct quantity time)
{
	struct str unused = {0};

	if (date.unit || !is_plain_number(time) || (op != '+' && op != '-'))
		return PROBLEM(c, "a date can only be moved by a period, as in due + 14 days, or "
				  "be subtracted from another date");
	if (time.unit == UNIT_HOUR)
		return PROBLEM(c, "a date has no time of day; count in days");
	if (time.varies)
		return PROBLEM(c, "a period cannot depend on `today`; start from today instead");
	if (time.value.text &&
	    !rational_to_int(time.value, -PERIOD_STEPS_MAX, PERIOD_STEPS_MAX, &(int64_t){0}))
		return PROBLEM(c, "a period must be a whole number, up to %d", PERIOD_STEPS_MAX);
	if (op == '-' && time.unit != UNIT_MONTH && time.unit != UNIT_YEAR)
		note_counting_back(c, date);
	time.is_given = true;
	return typed_date(calendar_add(c, date, op == '+' ? 1 : -1, time, &unused), date.varies);
}

/* "1 + vat" is a factor, but "price + vat" would add 19 cents, and "vat + 2" would be 219%. */
static bool adds_percent_to(struct calculator *c, struct quantity percent, struct quantity other)
{
	const bool is_one = other.is_constant && str_is(str_c(other.value.text), "1");

	if (!percent.is_percent || other.is_percent)
		return false;
	c->declared->adds_one |= is_one;
	return !is_one;
}

static struct quantity declared_apply(struct calculator *c, struct quantity x, int op,
				      struct quantity y)
{
	const bool is_sum = op == '+' || op == '-';

	if (x.is_date && y.is_date && op == '-')
		return (struct quantity){.value = rational_apply(c->a, x.value, op, y.value),
					 .varies = x.varies || y.varies,
					 .unit = MAX(x.unit, y.unit)};
	if (x.is_date || y.is_date)
		return op == '+' && y.is_date ? move_date(c, y, op, x) : move_date(c, x, op, y);
	if (is_sum && (adds_percent_to(c, x, y) || adds_percent_to(c, y, x)))
		return PROBLEM(
			c, "a percentage can be added only to another, as in rate + 2%%, or to 1, "
			   "as in price * (1 + rate)");
	if (y.is_money && (op == '*' ? x.is_money : op == '/' && !x.is_money))
		return PROBLEM(c, "money can be multiplied only by a number, and only money can be "
				  "divided by money");
	if (is_sum ? MAX(x.unit, UNIT_DAY) != MAX(y.unit, UNIT_DAY) : x.unit && y.unit)
		return PROBLEM(c, "add each period to the date by itself, as in "
				  "start + 1 month + 3 days");
	if (op == '/' && str_is(str_c(y.value.text), "0"))
		return PROBLEM(c, "it divides by zero");
	if (op == '/' && y.varies)
		return PROBLEM(c, "its divisor depends on `today`, and would be zero on some day; "
				  "count from a date of the row instead");
	c->declared->divides |= op == '/';
	return (struct quantity){rational_apply(c->a, x.value, op, y.value),
				 .is_money = op == '/' ? x.is_money && !y.is_money
						       : x.is_money || y.is_money,
				 .is_percent = (x.is_percent && (y.is_percent || y.is_constant)) ||
					       (y.is_percent && x.is_constant),
				 .is_constant = x.is_constant && y.is_constant,
				 .varies = x.varies || y.varies,
				 .unit = MAX(x.unit, y.unit)};
}

static struct quantity declared_call(struct calculator *c, const struct function *f,
				     struct quantity date)
{
	if (!date.is_date || date.unit)
		return PROBLEM(c, "%.*s() needs a date", STR_ARG(f->name));
	return typed_date(calendar_call(c, f, date, nullptr), date.varies);
}

static const struct declared_rules rules = {declared_operand, declared_apply, declared_call};

/* ---- the result ---- */

static bool reject_operand(const struct formula_scope *scope, struct str text, struct err *err)
{
	struct str unit;
	struct suggest near = {.wanted = operand_without_unit(text, &unit)};

	for (int i = 0; i < scope->n_variable; i++)
		suggest_offer(&near, scope->variable[i].name);
	if (near.best.p)
		return ERR_SET(err, false, "\"%.*s\" is not declared; did you mean %s?",
			       STR_ARG(near.wanted), near.best.p);
	return ERR_SET(err, false,
		       "\"%.*s\" is not a variable, a number or a period; a formula has only "
		       "+ - * / ( ), a final step such as ~ 0.05 to round, and dates such as "
		       "end of month(due + 1 month), so export any other value as a column",
		       STR_ARG(text));
}

static const char *find_mismatch(const struct computation *d, const struct value_spec *spec,
				 struct quantity result, struct str step)
{
	const enum variable_type type = spec->type;

	if (result.unit)
		return "a period can only be added to a date; remove its unit";
	if (result.is_date != (type == VARIABLE_DATE))
		return result.is_date ? "the result is a date; set type: date"
				      : "the result is not a date; start from one, such as today";
	if (result.is_money && type != VARIABLE_MONEY)
		return "the result is money; set type: money";
	if (type == VARIABLE_MONEY && !result.is_money && !spec->currency.p &&
	    !spec->currency_from.p)
		return "the result has no currency; add a code (currency: EUR), or the variable "
		       "that has one (currency_from: NAME)";
	if (type == VARIABLE_PERCENT && (d->adds_one || !(d->has_percent || d->divides)))
		return "the number 1 would count as 100%; use a percent sign, as in rate + 1% or "
		       "points * 1%";
	if (d->has_hundred && (d->has_percent || type == VARIABLE_PERCENT))
		return "a percentage is already a fraction, so 19% is 0.19; remove the 100, or "
		       "write 100.0 if it is not there to convert one";
	if (step.p && (result.is_date || !value_is_less(STR_OF("0"), step)))
		return "only a number can be rounded, to a positive step such as ~ 0.05";
	if (d->divides && !step.p && type < VARIABLE_MONEY)
		return "it divides, so say how to round: end it with a step such as ~ 1 or ~ 0.01";
	return nullptr;
}

/* Returns the result like variable.exact, or absent if it is out of range. */
static struct str rounded(struct arena *a, enum variable_type type, struct quantity result,
			  struct str step, int n_places)
{
	const struct day day = quantity_day(result);
	struct rational value = result.value;

	if (type == VARIABLE_DATE)
		return value.text ? day_text(a, day) : str_c(nullptr);
	if (type == VARIABLE_PERCENT)
		value = rational_apply(a, value, '*', rational_of_int(a, 100));
	if (!step.p)
		return rational_to_decimal(a, value, n_places);

	const struct rational unit = rational_of_decimal(a, step);
	const struct str n_steps = rational_to_decimal(a, rational_apply(a, value, '/', unit), 0);

	return rational_to_decimal(a, rational_apply(a, rational_of_decimal(a, n_steps), '*', unit),
				   DECIMALS_MAX);
}

bool formula_compute(struct arena *a, const struct formula_scope *scope,
		     const struct value_spec *spec, struct str currency, struct formula_result *out,
		     struct err *err)
{
	struct computation d = {scope, .is_used = arena_array(a, bool, scope->n_variable)};
	struct calculator c = {.a = a, .declared = &d, .holidays = scope->holidays};
	struct currency found = {.exponent = DECIMALS_MAX};
	struct str step = spec->formula, sum = step;

	if (currency.p && !currency_of_cell(currency, &found))
		return ERR_SET(err, false, "its currency is not an ISO 4217 code, such as EUR");
	d.currency = found.code;
	str_part(&step, "~", &sum);
	step = step.p ? str_trim(step) : step;
	if (spec->type == VARIABLE_PERCENT && step.p && str_ends(step, STR_OF("%")))
		step = str_trim(str_sub(step, 0, step.n - 1));

	const struct evaluation e = formula_evaluate_declared(&c, &rules, sum);
	const char *mismatch = find_mismatch(&d, spec, e.result, step);

	*out = (struct formula_result){.currency = d.currency,
				       .is_used = d.is_used,
				       .periods = d.periods,
				       .counts_back = d.counts_back,
				       .counted_from = d.counted_from};
	if (e.fault == FAULT_OPERAND)
		return reject_operand(scope, e.unknown, err);
	if (e.fault)
		return ERR_SET(err, false, "an operand, an operator or a parenthesis is missing");
	if (*d.problem.text || mismatch)
		return ERR_SET(err, false, "%s", *d.problem.text ? d.problem.text : mismatch);
	if (d.lacks_value)
		return true;
	if (spec->type == VARIABLE_MONEY)
		(void)currency_find(d.currency, &found);
	out->exact = rounded(a, spec->type, e.result, step, found.exponent);
	return out->exact.p || ERR_SET(err, false, "the result is out of range");
}
