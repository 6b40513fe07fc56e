/*
 * core/check/figure/operand.c - decides what an operand of a formula stands for. It is one of
 * these:
 *
 *   - The name of a variable whose value is one figure.
 *   - A figure of the job, written in any way that the scanner reads. If the job has 19%, then
 *     0.19, 1.19 and 0.81 count too, and if it has "2.5 million", so does 2.5.
 *   - The result of another formula, either exact or as the text rounds it.
 *   - A proposal that the text states. It comes first, as the job may have its value by chance.
 *   - A count: a number that the job spells out, or the length of one of its lists.
 *   - A constant, a small whole factor, or the divisor of an average.
 *   - In the formula of a date, any period, which calendar.c then compares with the job's.
 */
#include "formula.h"

#include "base/core/array.h"
#include "base/text/text.h"
#include "base/time/duration.h"
#include "base/time/zone.h"
#include "core/check/types.h"
#include "known.h"
#include "mention.h"

#include <strings.h>
#include <sys/param.h>

enum { OPERAND_BYTES_MAX = 200, WORD_BYTES_MAX = 30, COUNT_LIMIT = 1000 };
enum { NAME_COST_BYTES = 16 }; /* of looking at one variable, for limit_allows_search() */

/* `operands` in the catalogs describes these for the repair. */
enum { FACTOR_MAX = 36 };
static const char *const divisors[] = {"360", "366", nullptr}; /* the days of a year */
static const char *const constants[] = {"1", "2", "4", "7", "12", "24", "52", "60", "365", nullptr};

int power_of_ten(struct str digits)
{
	const struct str zeros = str_sub(digits, 1, digits.n);

	return str_starts(digits, "1") && str_only(zeros, "0") ? (int)zeros.n : 0;
}

static bool is_usual_constant(struct str value)
{
	return str_among(value, constants) >= 0 || power_of_ten(value) > 1;
}

enum unit unit_named(struct str word)
{
	if (str_is(word, "business_days") || str_is(word, "business_day"))
		return UNIT_BUSINESS_DAY;
	for (enum unit unit = UNIT_HOUR; unit < UNIT_OTHER; unit++) {
		const size_t n = strlen(unit_names[unit]);

		if ((word.n == n || (word.n == n + 1 && word.p[n] == 's')) &&
		    strncasecmp(word.p, unit_names[unit], n) == 0)
			return unit;
	}
	return UNIT_OTHER;
}

/* ---- literals ---- */

struct literal {
	struct scanned figure;
	enum unit unit;
	struct str shown; /* without a description, which the evaluation ignores */
	bool is_whole;	  /* nothing but a description stands beside it */
	bool is_only;	  /* the text has no other digits */
};

/* Whether the text after an amount only describes it, as "seats", "m²" and "(net)" do. */
static bool is_description(struct str text)
{
	return text.n <= WORD_BYTES_MAX && !str_has_any(text, "0123456789") &&
	       str_count(text, '(') == str_count(text, ')') &&
	       str_find(text, STR_OF("("), 0) <= str_find(text, STR_OF(")"), 0);
}

/* Returns the unit of time that ends the text, in the job's language or in English. */
static enum unit unit_of(const struct scanner *s, size_t at)
{
	const char *const filler = " calendar";
	const bool has_filler = str_starts(plain_between(s, at, s->plain.n), filler);
	const struct word_match m =
		word_after(s, WORD_DURATION, has_filler ? at + strlen(filler) : at);

	for (enum unit unit = UNIT_DAY; m.word && m.end == s->plain.n && unit <= UNIT_YEAR; unit++)
		if (m.word->value == DURATION_DAY << (unit - UNIT_DAY))
			return unit;
	return unit_named(str_trim(plain_between(s, at, s->plain.n)));
}

/* Whether nothing but a time of day follows a date. */
static bool ends_with_time(struct scanner s, struct scanned *date)
{
	struct scanned time;

	s.at = s.floor = date->end;
	if (date->with_weekday.at > 0 || !scan_next(&s, &time) ||
	    time.interpretation[0].kind != INTERPRETATION_TIME || s.has_ahead ||
	    str_has_any(plain_between(&s, date->end, s.plain.n), "+-*/()"))
		return false;
	date->interpretation[0].minute = time.interpretation[0].minute;
	return true;
}

/* Reads the first date or amount of @text, or returns false. */
static bool read_literal(struct calculator *c, struct str text, struct literal *out)
{
	struct scanner s = scanner_of(c->a, evidence_vocabulary(c->checked->evidence), text);
	struct scanned *f = &out->figure;
	size_t at = 0;

	*out = (struct literal){.shown = text};
	s.is_foreign = true;
	while (at < s.plain.n && !digit_at(&s, at))
		at++;
	if (at == s.plain.n)
		return false;
	if (scan_date(&s, at, f) &&
	    (f->interpretation[0].date.day || f->interpretation[0].date.year)) {
		f->span = f->with_weekday = original_span(&s, f->at, f->end);
		scan_weekday(&s, f);
		out->is_whole = out->is_only =
			f->with_weekday.n == (int64_t)text.n || ends_with_time(s, f);
		if (out->is_whole)
			return true;
	}
	*f = (struct scanned){0};
	scan_amount(&s, at, f);

	const struct str rest = str_trim(str_sub(text, s.origin[f->end], text.n));

	out->unit = rest.n ? unit_of(&s, f->end) : UNIT_NONE;
	if (out->unit == UNIT_OTHER)
		out->shown = str_sub(text, 0, s.origin[f->end]);
	out->is_whole = f->at == 0 && !str_has_any(text, "+-*/") && is_description(rest);
	out->is_only = !str_has_any(rest, "0123456789");
	return true;
}

/* Returns false if a date does not exist, or if the job does not suggest the year that it lacks. */
static bool set_value(struct calculator *c, const struct interpretation *r, struct operand *out)
{
	int64_t wall_s;

	out->kind = r->kind;
	out->has_percent_sign = r->kind == INTERPRETATION_PERCENT;
	out->currencies = r->currencies.n ? r->currencies : str_c(nullptr);
	out->quantity.is_date = r->kind == INTERPRETATION_DATE;
	if (r->kind != INTERPRETATION_DATE) {
		out->quantity.value = rational_of_decimal(c->a, r->value);
		return true;
	}
	const int year = r->date.year ? r->date.year : known_year(c->checked->evidence, r->date);

	if (!year ||
	    !civil_to_wall((struct civil_time){year, r->date.month, .day = MAX(r->date.day, 1)},
			   &wall_s))
		return false;
	out->quantity.minute = r->minute;
	out->quantity.lacks_day = !r->date.day;
	out->quantity.value = rational_of_int(c->a, wall_s / DAY_S);
	return true;
}

struct evaluation operand_of_proposal(struct calculator *c, const struct interpretation *r)
{
	struct operand o = {0};
	const enum fault fault = set_value(c, r, &o) ? FAULT_NONE : FAULT_MALFORMED;

	return (struct evaluation){fault, .result = o.quantity, .currencies = o.currencies,
				   .has_money = r->kind == INTERPRETATION_MONEY,
				   .is_proposed = true};
}

static bool are_compatible(struct str a, struct str b)
{
	return !a.p || !b.p || currencies_overlap(a, b);
}

/* ---- variables ---- */

static bool read_variable(struct calculator *c, const struct variable *v, struct operand *out)
{
	struct interpretation typed[2] = {0};
	struct literal literal;

	if (variable_interpretations(v, typed) > 0) {
		typed[0].minute = typed[1].minute;
		return set_value(c, &typed[0], out);
	}
	if (v->value.n > OPERAND_BYTES_MAX || !read_literal(c, str_trim(v->value), &literal) ||
	    !literal.is_only)
		return false;
	out->quantity.unit = literal.unit;
	return set_value(c, &literal.figure.interpretation[0], out);
}

/* Returns the number of variables that may be looked at, which is 0 after too many searches. */
static int count_variables(struct calculator *c)
{
	const int n = c->checked->evidence->spec->n_variable;

	return limit_allows_search(c->checked, (size_t)n * NAME_COST_BYTES) ? n : 0;
}

static bool set_period(struct calculator *c, struct period p, struct operand *out)
{
	out->quantity = (struct quantity){rational_of_int(c->a, p.n), .unit = p.unit};
	return p.n > 0;
}

/* Where neither a variable's name nor its value has a unit, the formula may choose one. */
static bool read_period(struct calculator *c, const struct variable *v, struct operand *out)
{
	if (v->value.n > OPERAND_BYTES_MAX || (read_variable(c, v, out) && out->quantity.is_date))
		return out->quantity.is_date;

	const struct period p = period_of_variable(c->checked->evidence, v);

	if (p.n > 0)
		set_period(c, p, out);
	out->quantity.is_given = !p.unit;
	return out->quantity.value.text != nullptr;
}

static bool read_name(struct calculator *c, struct str name, const struct operand_context *context,
		      struct operand *out)
{
	const struct variable *v = c->checked->evidence->spec->variable;

	for (int n = count_variables(c); n-- > 0; v++) {
		if (str_eq(name, variable_label(v)) || str_eq(name, v->name)) {
			out->shown = variable_label(v);
			return context->is_for_date ? read_period(c, v, out)
						    : read_variable(c, v, out);
		}
	}
	return false;
}

/* A writer copies a date as its prompt has it, which in some languages is more than the scanner
 * reads, as in "4 января 2027 г.". */
static bool read_date_as_shown(struct calculator *c, struct str text, struct operand *out)
{
	const struct variable *v = c->checked->evidence->spec->variable;

	for (int n = count_variables(c); n-- > 0; v++) {
		if (v->type == VARIABLE_DATE && str_eq(text, v->value)) {
			out->shown = text;
			return read_variable(c, v, out);
		}
	}
	return false;
}

/* Whether a reader can be told that an operand which was given by value is this variable. */
static bool is_certainly(struct calculator *c, const struct operand *operand,
			 const struct variable *v)
{
	const struct variable *other = c->checked->evidence->spec->variable;
	struct operand own = {0};
	int n_equal = 0;

	if (!v || !read_variable(c, v, &own) || !own.quantity.value.text ||
	    !str_is(str_c(operand->quantity.value.text), own.quantity.value.text))
		return false;
	for (int n = count_variables(c); n-- > 0; other++)
		n_equal += v->exact.p ? str_eq(other->exact, v->exact)
				      : str_eq(other->value, v->value);
	return n_equal == 1;
}

/* ---- values ---- */

/* A literal that is being looked up. */
struct lookup {
	struct calculator *c;
	const struct operand_context *context;
	const struct interpretation *wanted;
	struct operand *out;
	bool has_other_currency; /* the value was found, but not in a currency that fits */
};

/* Takes the amount as the operand, unless its kind or its currency rules that out. */
static bool accept_amount(struct lookup *l, enum interpretation_kind kind, struct str currencies)
{
	if (l->wanted->kind != INTERPRETATION_NUMBER && kind != INTERPRETATION_NUMBER &&
	    kind != l->wanted->kind)
		return false;
	if (!are_compatible(currencies, l->out->currencies) ||
	    !are_compatible(currencies, l->context->currencies)) {
		l->has_other_currency = true;
		return false;
	}
	if (kind != INTERPRETATION_NUMBER)
		l->out->kind = kind;
	if (currencies.p)
		l->out->currencies = currencies;
	return true;
}

static bool accept_date(struct lookup *l, struct day date)
{
	const struct day wanted = l->wanted->date;
	struct interpretation r = *l->wanted;

	r.date.year = date.year ? date.year : known_year(l->c->checked->evidence, wanted);
	return date.month == wanted.month && date.day == wanted.day &&
	       (!wanted.year || r.date.year == wanted.year) && set_value(l->c, &r, l->out);
}

/* Whether a literal says enough to be replaced by a name. A bare small number or constant is often
 * in the task too, and a bare 19 is not the same as a name for 19%. */
static bool is_distinctive(const struct interpretation *literal, const struct interpretation *known)
{
	if (literal->kind != INTERPRETATION_NUMBER)
		return true;
	return known->kind != INTERPRETATION_PERCENT && !is_usual_constant(literal->value) &&
	       !(known->kind == INTERPRETATION_NUMBER && interpretation_is_small(literal));
}

/* A formula may take a negative figure of the job without its sign, which reads as an operator. */
static bool find_in_job(struct lookup *l)
{
	struct interpretation wanted = *l->wanted;
	struct known_figure known;

	for (int is_negated = 0; is_negated <= (wanted.kind != INTERPRETATION_DATE); is_negated++) {
		if (is_negated)
			wanted.value = arena_printf(l->c->a, "-%.*s", STR_ARG(wanted.value));
		for (size_t i = 0; known_figure(l->c->checked->evidence, &wanted, i, &known); i++) {
			const struct interpretation *r = known.interpretation;

			if (r->kind == INTERPRETATION_DATE
				    ? !accept_date(l, r->date)
				    : !accept_amount(l, r->kind,
						     r->currencies.n ? r->currencies
								     : str_c(nullptr)))
				continue;
			if (is_distinctive(l->wanted, r) &&
			    is_certainly(l->c, l->out, known.variable))
				l->out->shown = variable_label(known.variable);
			return true;
		}
	}
	return false;
}

static bool accept_result(struct lookup *l, const struct proven *p)
{
	const struct evaluation *e = p->evaluation;

	if (e->result.is_date != (l->wanted->kind == INTERPRETATION_DATE))
		return false;
	if (e->result.is_date) {
		if (!accept_date(l, quantity_day(e->result)))
			return false;
		l->out->quantity = e->result;
		return true;
	}

	/* Nobody sees an intermediate result, so it may be rounded only slightly. */
	const bool may_round = p->is_in_text || p->figure.exponent <= -2 || p->figure.value.n >= 4;
	const struct str value = may_round ? l->wanted->value : str_c(nullptr);
	const bool is_exact = str_is(str_c(l->out->quantity.value.text),
				     rational_magnitude(e->result.value).text);

	/* The result of bare numbers is one too, even if the text calls it "$2.3 million". */
	if (!e->has_money && p->figure.kind == INTERPRETATION_MONEY &&
	    l->wanted->kind == INTERPRETATION_NUMBER)
		return str_eq(value, p->figure.value) || str_eq(value, p->mantissa) || is_exact;
	return (str_eq(value, p->figure.value) || is_exact) &&
	       accept_amount(l, p->figure.kind,
			     p->figure.kind == INTERPRETATION_PERCENT ? str_c(nullptr)
								      : e->currencies);
}

static bool find_result(struct lookup *l, bool is_proposed)
{
	for (struct proven *p = l->c->proven; p < l->c->proven + l->c->n_proven; p++) {
		if (p->evaluation->is_proposed != is_proposed || !accept_result(l, p))
			continue;
		l->out->is_proposed = is_proposed;
		l->out->quantity.n_small_factor = p->evaluation->result.n_small_factor;
		p->is_used = true;
		if (!p->is_in_text)
			l->out->shown = arena_printf(l->c->a, "(%s)", p->evaluation->shown.p);
		return true;
	}
	return false;
}

static bool accept_mantissa(struct lookup *l, const struct interpretation *r)
{
	if (!accept_amount(l, r->kind, r->currencies.n ? r->currencies : str_c(nullptr)))
		return false;
	l->out->quantity.scale = r->scale;
	return true;
}

/* Finds a result or a figure of the job that is written as the literal and a multiplier. */
static bool find_mantissa(struct lookup *l)
{
	const struct interpretation *known;

	for (const struct proven *p = l->c->proven; p < l->c->proven + l->c->n_proven; p++)
		if (p->figure.scale > 0 && p->is_in_text && str_eq(p->mantissa, l->wanted->value) &&
		    accept_mantissa(l, &p->figure)) {
			l->out->is_proposed = p->evaluation->is_proposed;
			return true;
		}
	for (size_t i = 0;
	     (known = known_with_mantissa(l->c->checked->evidence, l->wanted->value, i)); i++)
		if (accept_mantissa(l, known))
			return true;
	return false;
}

static bool has_percentage(struct lookup *l, struct rational points)
{
	const struct interpretation wanted = {
		INTERPRETATION_PERCENT, .value = rational_to_decimal(l->c->a, points, PLACES_MAX)};
	struct known_figure known;

	for (const struct proven *p = l->c->proven; p < l->c->proven + l->c->n_proven; p++)
		l->out->is_proposed |= p->evaluation->is_proposed &&
				       p->figure.kind == INTERPRETATION_PERCENT &&
				       str_eq(p->figure.value, wanted.value);
	for (size_t i = 0; known_figure(l->c->checked->evidence, &wanted, i, &known); i++)
		if (known.interpretation->kind == INTERPRETATION_PERCENT)
			return true;
	return l->out->is_proposed;
}

/* Whether the literal is another form of a known 19%: 0.19, 1.19, 0.81, 119, 119% or 81%. */
static bool is_rate(struct lookup *l)
{
	struct arena *a = l->c->a;
	const struct rational hundred = rational_of_int(a, 100), value = l->out->quantity.value;
	const bool is_bare = l->wanted->kind == INTERPRETATION_NUMBER;
	const bool is_fraction = is_bare && rational_rounds_to(value, STR_OF("0"), 1) &&
				 str_has(l->wanted->value, ".");
	const struct rational points = is_fraction ? rational_apply(a, value, '*', hundred) : value;

	return (is_fraction && has_percentage(l, points)) ||
	       has_percentage(l, rational_apply(a, points, '-', hundred)) ||
	       ((is_fraction || !is_bare) &&
		has_percentage(l, rational_apply(a, hundred, '-', points)));
}

/* A task is often in English, whatever the language of the output. */
static bool is_spelled_out(struct calculator *c, int number)
{
	struct evidence *evidence = c->checked->evidence;
	const struct vocabulary *own = evidence_vocabulary(evidence);

	if (!c->numerals) {
		struct buf all = BUF(INT32_MAX); /* the size of a job is the real limit */

		for (const struct evidence_text *t = evidence->first; t; t = t->next)
			buf_printf(&all, "%.*s\n", STR_ARG(t->seen));

		const struct str text = arena_take(c->a, &all);

		c->numerals = arena_array(c->a, struct mentions, 2);
		c->numerals[0] = mentions_of(c->a, own, text);
		if (own->english)
			c->numerals[1] = mentions_of(c->a, own->english, text);
	}
	return mentions_have_numeral(&c->numerals[0], number) ||
	       (own->english && mentions_have_numeral(&c->numerals[1], number));
}

/* A value that the job has in digits has been judged already, with its unit. */
static bool is_only_in_words(struct calculator *c, const struct interpretation *r)
{
	struct evidence *evidence = c->checked->evidence;

	return !known_figure(evidence, r, 0, &(struct known_figure){0}) &&
	       known_has_in_words(c->a, evidence, r);
}

static bool is_list_length(struct calculator *c, int length)
{
	const char *last = arena_printf(c->a, "[%d]", length - 1).p;
	const char *next = arena_printf(c->a, "[%d]", length).p;
	const struct variable *v = c->checked->evidence->spec->variable;
	struct str list = {0};

	/* The items of a list are adjacent and in order. */
	for (int n = count_variables(c); n-- > 0; v++) {
		const int64_t at = str_find(v->name, str_c(last), 0);

		if (at >= 0)
			list = str_sub(v->name, 0, (size_t)at);
		else if (list.p && str_common_head(v->name, list) == list.n &&
			 str_starts(str_sub(v->name, list.n, v->name.n), next))
			list = str_c(nullptr);
		else if (list.p)
			break;
	}
	return list.p != nullptr;
}

static enum fault find_value(struct calculator *c, const struct interpretation *r,
			     const struct operand_context *context, struct operand *out)
{
	struct lookup l = {c, context, r, out, false};
	const bool is_bare = r->kind == INTERPRETATION_NUMBER;
	const bool is_constant =
		is_bare ? is_usual_constant(r->value)
			: r->kind == INTERPRETATION_PERCENT && str_is(r->value, "100");
	int64_t count = 0;

	if (r->kind > INTERPRETATION_DATE || (!set_value(c, r, out) && r->date.year))
		return FAULT_OPERAND;
	if (!are_compatible(out->currencies, context->currencies))
		return FAULT_CURRENCY;

	const struct operand literal = *out;

	if (c->reads_mantissas && r->kind != INTERPRETATION_DATE && find_mantissa(&l))
		return FAULT_NONE;
	if (find_result(&l, true) || find_in_job(&l) || find_result(&l, false)) {
		const bool is_proposed_count =
			out->is_proposed && context->currencies.p && !context->is_divisor;

		/* In "a / b * 100", it is a coincidence if the job has 100 of something. */
		if (is_constant && is_bare && context->is_factor && !is_proposed_count) {
			*out = literal;
			out->quantity.is_constant = true;
		}
		return FAULT_NONE;
	}
	if (r->kind == INTERPRETATION_DATE)
		return known_may_have(c->checked->evidence, r->date) || is_only_in_words(c, r)
			       ? FAULT_NONE
			       : FAULT_OPERAND;
	if (l.has_other_currency && !is_constant)
		return FAULT_CURRENCY;
	if (is_bare && !str_to_int(r->value, 1, COUNT_LIMIT, &count))
		count = 0;
	out->may_be_foreign = l.has_other_currency;
	out->quantity.is_constant =
		is_constant ||
		(context->is_divisor && count &&
		 (count == context->n_operand || str_among(r->value, divisors) >= 0));
	if (out->quantity.is_constant || (r->kind <= INTERPRETATION_PERCENT && is_rate(&l)) ||
	    (count && (is_list_length(c, (int)count) || is_spelled_out(c, (int)count))))
		return FAULT_NONE;
	out->is_small_factor = context->is_in_product && count && count <= FACTOR_MAX;
	out->quantity.is_constant = out->is_small_factor;
	return out->is_small_factor || is_only_in_words(c, r) ? FAULT_NONE : FAULT_OPERAND;
}

/* ---- an operand ---- */

struct str operand_without_unit(struct str text, struct str *unit)
{
	size_t end = 1;

	while (end < text.n &&
	       (text.p[end - 1] != ' ' || unit_named(str_sub(text, end, text.n)) == UNIT_OTHER))
		end++;
	*unit = str_sub(text, end, text.n);
	return str_trim(str_sub(text, 0, end));
}

/* Reads a name that a unit may follow, as in "net_terms days". */
static bool read_name_and_unit(struct calculator *c, struct str text,
			       const struct operand_context *context, struct operand *out)
{
	struct str word;
	const struct str name = operand_without_unit(text, &word);

	if (read_name(c, text, context, out))
		return true;
	if (!word.n || !read_name(c, name, context, out))
		return false;
	out->quantity.unit = unit_named(word);
	out->shown = arena_printf(c->a, "%.*s %.*s", STR_ARG(out->shown), STR_ARG(word));
	return true;
}

/* Reads "10", "two weeks" or "5 Werktage". */
static bool read_any_period(struct calculator *c, struct str text, struct operand *out)
{
	const struct period p = str_has_any(text, "+-*/().,[")
					? (struct period){0}
					: period_of_text(c->checked->evidence, text);

	if ((!p.unit && !str_only(text, "0123456789")) || !set_period(c, p, out))
		return false;
	out->quantity.is_constant = true;
	out->shown = text;
	return true;
}

enum fault operand_read(struct calculator *c, struct str text,
			const struct operand_context *context, struct operand *out)
{
	enum fault fault = FAULT_OPERAND;
	struct literal literal;

	*out = (struct operand){0};
	if (text.n > OPERAND_BYTES_MAX)
		return FAULT_OPERAND;
	if (read_name_and_unit(c, text, context, out))
		return are_compatible(out->currencies, context->currencies) ? FAULT_NONE
									    : FAULT_CURRENCY;

	const bool is_literal = read_literal(c, text, &literal) && literal.is_whole;
	const bool is_date = literal.figure.interpretation[0].kind == INTERPRETATION_DATE;

	if (!(is_literal && is_date) && read_date_as_shown(c, text, out))
		return FAULT_NONE;
	if (context->is_for_date && !is_date && read_any_period(c, text, out))
		return FAULT_NONE;
	if (!is_literal)
		return FAULT_OPERAND;
	for (int i = 0; i < literal.figure.n_interpretation; i++) {
		const struct interpretation *r = &literal.figure.interpretation[i];

		if (r->is_partial)
			continue;
		*out = (struct operand){.quantity.unit = literal.unit, .shown = literal.shown};

		const enum fault found = find_value(c, r, context, out);

		if (found == FAULT_NONE) {
			if (literal.unit != UNIT_NONE &&
			    literal.unit != UNIT_OTHER) /* a name would lose the unit */
				out->shown = text;
			return FAULT_NONE;
		}
		if (found == FAULT_CURRENCY)
			fault = found;
	}
	*out = (struct operand){.quantity.unit = literal.unit, .shown = literal.shown};
	(void)set_value(c, &literal.figure.interpretation[0], out);
	return fault;
}
