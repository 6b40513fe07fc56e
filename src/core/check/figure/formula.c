/*
 * core/check/figure/formula.c - splits a formula into operators and operands, and evaluates it.
 */
#include "formula.h"

#include "base/text/text.h"
#include "known.h"

#include <sys/param.h>

enum { DEPTH_MAX = 20, SHOWN_BYTES_MAX = 4000 };
enum { SCALE_MIN = 3 };		  /* of the multiplier "thousand" */
enum { INNER_OPERATORS_MAX = 4 }; /* in one operand, as in 2026-12-28 or "Total (USD)" */

static const char operators[] = "+-*/()";

struct token {
	int op;			  /* 0 for an operand */
	struct operand operand;	  /* after ')', only its unit is set */
	struct function function; /* of '(', if it has a name */
};

struct formula {
	struct calculator *c;
	const struct declared_rules *rules; /* NULL for a writer's formula */
	struct token *token;		    /* ends with the operator '=' */
	int n_token;
	struct evaluation *out;

	const struct token *next;
	int depth;
	struct str unknown_step; /* of a date, if the job does not call for one */
	bool is_for_money, is_for_percent, is_for_date;
	bool has_fractions; /* 19% is 0.19, and not 19 */
	bool is_incomplete; /* an operand or a closing parenthesis is missing */
};

/* ---- tokens ---- */

static int ascii_operator(int32_t c)
{
	if (text_is_among(c, "×＊·"))
		return '*';
	if (text_is_among(c, "÷／"))
		return '/';
	if (text_is_among(c, "−–－"))
		return '-';
	return text_is_among(c, "＋（）＝～") ? c - 0xFEE0 : 0; /* the offset of full-width forms */
}

/* Models also write "3 x 49", and append the result after an equals sign. */
static struct str normalize(struct arena *a, struct str written)
{
	struct buf out = BUF(written.n + 1);

	for (size_t at = 0, from = 0; at < written.n; from = at) {
		const int32_t c = text_next(written, &at);
		const bool is_times = from > 0 && str_starts(str_sub(written, from - 1, 3), " x ");

		if (c == '=' || ascii_operator(c) == '=')
			break;
		if (is_times || ascii_operator(c))
			buf_putc(&out, is_times ? '*' : (char)ascii_operator(c));
		else
			buf_str(&out, str_sub(written, from, at - from));
	}
	return arena_take(a, &out);
}

static size_t next_operator(struct str text, size_t at)
{
	while (at < text.n && !strchr(operators, text.p[at]))
		at++;
	return at;
}

/* Reads the longest operand that ends before an operator, and returns its length or 0. */
static size_t take_operand(struct formula *f, struct str text, struct operand_context context,
			   struct operand *operand)
{
	size_t end[INNER_OPERATORS_MAX + 1] = {next_operator(text, 0)};
	int n = 1;

	for (; n <= INNER_OPERATORS_MAX && end[n - 1] < text.n; n++)
		end[n] = next_operator(text, end[n - 1] + 1);
	context.is_in_product = context.is_factor || str_has_any(str_sub(text, end[0], 1), "*/");
	/* The first factor of "100 * 12" may be a price, unless the result is a percentage. */
	context.is_factor |= f->is_for_percent && end[0] < text.n && text.p[end[0]] == '*';
	while (n-- > 0) {
		const struct str part = str_trim(str_sub(text, 0, end[n]));
		const enum fault fault = f->rules ? f->rules->operand(f->c, part, operand)
						  : operand_read(f->c, part, &context, operand);
		const bool has_value = operand->quantity.value.text != nullptr;

		if (fault == FAULT_OPERAND && !has_value && n > 0)
			continue;
		if (fault == FAULT_CURRENCY || (fault && !f->out->fault)) {
			f->out->fault = fault;
			f->out->unknown = part;
		}
		return fault == FAULT_CURRENCY || (fault && !has_value) ? 0 : end[n];
	}
	return 0;
}

/* Reads an operator, and the unit that may follow a parenthesis. Returns their length. */
static size_t take_operator(struct str text, struct token *token, struct buf *shown, bool is_binary)
{
	const size_t end = next_operator(text, 1);
	const struct str word = str_trim(str_sub(text, 1, end - 1));

	token->op = (unsigned char)text.p[0];
	buf_printf(shown, is_binary && token->op != ')' ? " %c " : "%c", token->op);
	if (token->op != ')' || word.n == 0 || unit_named(word) == UNIT_OTHER)
		return 1;
	token->operand.quantity.unit = unit_named(word);
	buf_printf(shown, " %.*s", STR_ARG(word));
	return end;
}

/* Returns false if it stops at an operand without a value. */
static bool tokenize(struct formula *f, struct str text)
{
	struct operand_context context = {.currencies = f->out->currencies,
					  .is_for_date = f->is_for_date};
	struct buf shown = BUF(SHOWN_BYTES_MAX), tokens = BUF(INT32_MAX);
	bool follows_value = false;
	size_t n = 1;

	for (text = str_trim(text); text.n > 0 && n > 0; f->n_token++) {
		const size_t end = next_operator(text, 0);
		struct token token = {0};

		if (end < text.n && text.p[end] == '(' &&
		    calendar_function_named(f->c, str_trim(str_sub(text, 0, end)),
					    &token.function)) {
			token.op = '(';
			n = end + 1;
			buf_printf(&shown, "%.*s(", STR_ARG(token.function.name));
		} else if (strchr(operators, text.p[0])) {
			n = take_operator(text, &token, &shown, follows_value);
			context.is_divisor = token.op == '/';
			context.is_factor = context.is_divisor || token.op == '*';
		} else {
			n = take_operand(f, text, context, &token.operand);
			token.operand.quantity.is_money =
				token.operand.kind == INTERPRETATION_MONEY;
			token.operand.quantity.is_percent = token.operand.has_percent_sign;
			token.operand.quantity.n_small_factor += token.operand.is_small_factor;
			f->out->is_proposed |= token.operand.is_proposed;
			buf_str(&shown, token.operand.shown);
			context.n_operand++;
			if (token.operand.currencies.p &&
			    (!context.currencies.p ||
			     token.operand.currencies.n < context.currencies.n))
				context.currencies = token.operand.currencies;
		}
		follows_value = !token.op || token.op == ')';
		buf_put(&tokens, &token, sizeof(token));
		text = str_trim(str_sub(text, n, text.n));
	}
	buf_put(&tokens, &(struct token){.op = '='}, sizeof(struct token));
	if (shown.full && !f->out->fault)
		f->out->fault = FAULT_MALFORMED;
	f->next = f->token = (void *)arena_take(f->c->a, &tokens).p;
	f->out->shown = arena_take(f->c->a, &shown);
	f->out->currencies = context.currencies;
	return n > 0;
}

/* ---- evaluation: an error leaves the value undefined ---- */

/* "price + 19%" would add 19 cents, and constants could pad a sum to any amount. Millions
 * can be added only to millions. */
static bool is_no_addend(struct quantity q, struct quantity other)
{
	return (other.is_money && (q.is_constant || q.is_percent)) ||
	       (other.scale && (q.scale || q.is_money) && q.scale != other.scale);
}

/* Millions stay millions, unless they are divided by millions or multiplied out. */
static int scale_of(struct quantity x, int op, struct quantity y)
{
	const int n_zero = y.is_constant ? power_of_ten(str_c(y.value.text)) : 0;

	if (op == '/')
		return x.scale - y.scale;
	if (op == '*' && n_zero >= SCALE_MIN && n_zero <= x.scale)
		return x.scale - n_zero;
	return MAX(x.scale, y.scale);
}

static struct quantity apply(struct arena *a, struct quantity x, int op, struct quantity y)
{
	const bool have_two_units = x.unit && y.unit && x.unit != y.unit;
	const bool cancels = op == '/' && x.is_money && y.is_money &&
			     str_eq(str_c(x.value.text), str_c(y.value.text));

	if ((x.is_date || y.is_date) && !(x.is_date && y.is_date && op == '-'))
		return (struct quantity){0};
	if ((op == '+' || op == '-') && (is_no_addend(x, y) || is_no_addend(y, x)))
		return (struct quantity){0};
	return (struct quantity){
		rational_apply(a, x.value, op, y.value),
		.n_small_factor = op == '*' ? x.n_small_factor + y.n_small_factor
					    : MAX(x.n_small_factor, y.n_small_factor),
		.is_money = op == '/' ? x.is_money && !y.is_money : x.is_money || y.is_money,
		.is_constant = (x.is_constant && y.is_constant) || cancels,
		.scale = scale_of(x, op, y),
		.is_given = x.is_date || (x.is_given && y.is_given),
		.unit = have_two_units ? UNIT_OTHER : MAX(x.unit, y.unit)};
}

static struct quantity number(struct arena *a, int64_t n)
{
	return (struct quantity){rational_of_int(a, n), .is_constant = true};
}

static struct quantity combine(struct formula *f, struct quantity x, int op, struct quantity y)
{
	if (f->rules)
		return f->rules->apply(f->c, x, op, y);
	if (x.is_date && !y.is_date && (op == '+' || op == '-'))
		return calendar_add(f->c, x, op == '+' ? 1 : -1, y, &f->unknown_step);
	if (y.is_date && !x.is_date && op == '+')
		return calendar_add(f->c, y, 1, x, &f->unknown_step);
	return apply(f->c->a, x, op, y);
}

static struct quantity incomplete(struct formula *f)
{
	f->is_incomplete = true;
	return (struct quantity){0};
}

static struct quantity sum(struct formula *);

static struct quantity factor(struct formula *f)
{
	const struct token *token = f->next;
	struct arena *a = f->c->a;
	struct quantity q = token->operand.quantity;

	if (token->op && (!strchr("-(", token->op) || f->depth == DEPTH_MAX))
		return incomplete(f);
	f->next++;
	f->depth++;
	if (token->op == '-') {
		q = combine(f, number(a, -1), '*', factor(f));
	} else if (token->op == '(') {
		q = sum(f);
		if (f->next->op != ')')
			q = incomplete(f);
		else if (f->next++->operand.quantity.unit)
			q.unit = f->next[-1].operand.quantity.unit;
		if (token->function.direction && f->rules)
			q = f->rules->call(f->c, &token->function, q);
		else if (token->function.direction)
			q = calendar_call(f->c, &token->function, q, &f->unknown_step);
	} else if (f->has_fractions && token->operand.has_percent_sign) {
		q.value = apply(a, q, '/', number(a, 100)).value;
	}
	f->depth--;
	return q;
}

static struct quantity product(struct formula *f)
{
	struct quantity q = factor(f);

	while (f->next->op == '*' || f->next->op == '/') {
		const int op = f->next++->op;

		q = combine(f, q, op, factor(f));
	}
	return q;
}

static struct quantity sum(struct formula *f)
{
	struct quantity q = product(f);

	while (f->next->op == '+' || f->next->op == '-') {
		const int op = f->next++->op;
		struct quantity term = product(f);

		/* Even if they are bare numbers, the terms of an amount are amounts. */
		if (f->is_for_money && f->depth == 0)
			q.is_money = term.is_money = true;
		q = combine(f, q, op, term);
	}
	return q;
}

struct evaluation formula_evaluate_declared(struct calculator *c,
					    const struct declared_rules *rules, struct str formula)
{
	struct evaluation out = {0};
	struct formula f = {.c = c, .rules = rules, .out = &out};

	if (!tokenize(&f, formula))
		return out;
	out.result = sum(&f);
	if (f.is_incomplete || f.next->op != '=')
		out.fault = FAULT_MALFORMED;
	return out;
}

/* ---- a writer's formula ---- */

/* What a formula has, apart from its structure. */
struct survey {
	int n_figure, n_percent, n_money; /* of its operands that are not constants */
	bool has_one, has_hundred, has_percent_sign, has_division, may_be_foreign;
	bool divides_by_hundred, divides_by_figure, has_small_factor;
};

static struct survey survey_of(const struct formula *f)
{
	struct survey s = {0};

	for (const struct token *t = f->token; t < f->token + f->n_token; t++) {
		const struct operand *o = &t->operand;
		const struct str bare =
			str_c(o->kind == INTERPRETATION_NUMBER ? o->quantity.value.text : nullptr);

		s.n_figure += !t->op && !o->quantity.is_constant;
		s.n_percent += o->kind == INTERPRETATION_PERCENT && !o->quantity.is_constant;
		s.n_money += o->kind == INTERPRETATION_MONEY;
		s.has_one |= str_is(bare, "1");
		s.has_hundred |= str_is(bare, "100") && o->quantity.is_constant;
		if (t > f->token && t[-1].op == '/') {
			s.divides_by_hundred |= str_is(bare, "100");
			s.divides_by_figure |= !o->quantity.is_constant;
		}
		s.has_percent_sign |= o->has_percent_sign;
		s.has_small_factor |= o->is_small_factor && (t == f->token || t[-1].op != '/');
		s.has_division |= t->op == '/';
		s.may_be_foreign |= o->may_be_foreign;
	}
	return s;
}

/*
 * Writers use percentages in two ways, and the formula shows which. They are points in
 * "net * vat / 100" and "new_rate - old_rate". They are fractions in "net * (1 + vat)" and in
 * "saved / price", whose result 0.05 is 5%.
 */
static bool uses_fractions(const struct survey *s, bool is_for_money)
{
	if (is_for_money)
		return !s->divides_by_hundred;
	return !s->has_hundred &&
	       (s->n_percent < s->n_figure || s->has_one || s->divides_by_figure);
}

/* An average of bare numbers, such as 11.3, can already be the percentage. */
static bool is_fraction(struct rational result, const struct survey *s,
			const struct interpretation *figure)
{
	const bool has_units = s->n_money + s->n_percent > 0;
	const bool is_below_one = rational_rounds_to(rational_magnitude(result), STR_OF("0.5"), 0);

	return (s->has_division || s->has_percent_sign || s->has_one) &&
	       (has_units || is_below_one ||
		!rational_rounds_to(rational_magnitude(result), figure->value, figure->exponent));
}

static struct evaluation evaluate(struct calculator *c, struct str formula,
				  const struct interpretation *figure)
{
	struct evaluation out = {0};
	struct formula f = {.c = c,
			    .out = &out,
			    .is_for_date = !figure,
			    .is_for_money = figure && figure->kind == INTERPRETATION_MONEY,
			    .is_for_percent = figure && figure->kind == INTERPRETATION_PERCENT};

	if (figure && figure->currencies.n)
		out.currencies = figure->assumed_currencies.p ? figure->assumed_currencies
							      : figure->currencies;
	if (!tokenize(&f, formula))
		return out;

	const struct survey survey = survey_of(&f);

	f.has_fractions = uses_fractions(&survey, f.is_for_money);
	out.is_one_operand = f.n_token == 1;
	out.result = sum(&f);
	if (figure && figure->kind == INTERPRETATION_PERCENT && f.has_fractions &&
	    is_fraction(out.result.value, &survey, figure))
		out.result = apply(c->a, out.result, '*', number(c->a, 100));
	/* A bare number, as in a table, is in the same unit as its operands. */
	if (out.result.scale > 0 && figure && (f.is_for_money || figure->scale > 0))
		out.result.value = rational_apply(c->a, out.result.value, '*',
						  rational_power_of_ten(c->a, out.result.scale));
	out.has_money = survey.n_money > 0;
	if (f.next->op != '=')
		out.result = (struct quantity){0};
	if (!out.fault && f.unknown_step.p) {
		out.fault = FAULT_OPERAND;
		out.unknown = f.unknown_step;
	}
	if (out.fault)
		return out;
	/* Two small factors, as in "25 * 10 * price", could stand for almost any number. */
	if (!out.result.value.text || survey.n_figure == 0 || out.result.n_small_factor > 1 ||
	    (f.is_for_money && out.result.is_constant))
		out.fault = FAULT_MALFORMED;
	if (survey.may_be_foreign && (out.fault || survey.n_money == 0))
		out.fault = FAULT_CURRENCY;
	/* In "price * 15 / 100", 15 is not a factor but a rate that the job lacks. */
	if (survey.has_small_factor && survey.divides_by_hundred &&
	    survey.n_figure <= survey.n_money)
		out.fault = FAULT_MALFORMED;
	return out;
}

/* For "1.2 million", a writer may divide by a million. Returns the formula without that, or
 * absent. */
static struct str without_scaling(struct str formula, int scale)
{
	const char *slash = memrchr(formula.p, '/', formula.n);
	const size_t at = slash ? (size_t)(slash - formula.p) : formula.n;
	const struct str divisor = str_trim(str_sub(formula, at + 1, formula.n));

	return str_starts(divisor, "1") && str_only(str_sub(divisor, 1, divisor.n), "0,. ") &&
			       str_count(divisor, '0') == (size_t)scale
		       ? str_sub(formula, 0, at)
		       : str_c(nullptr);
}

static struct evaluation evaluate_in_any_scale(struct calculator *c, struct str formula,
					       const struct interpretation *figure)
{
	const struct evaluation whole = evaluate(c, formula, figure);

	if (!figure || figure->scale <= 0 ||
	    (!whole.fault && rational_rounds_to(rational_magnitude(whole.result.value),
						figure->value, figure->exponent)))
		return whole;

	const struct str unscaled = without_scaling(formula, figure->scale);

	return unscaled.p ? evaluate(c, unscaled, figure) : whole;
}

/* People round to steps such as 0.05, 0.25 and 100. Any other could make a result any amount. */
static bool is_round_step(struct str step)
{
	static const char *const digits[] = {"1", "2", "2.5", "25", "5", nullptr};

	while (step.n && strchr("0.", step.p[0]))
		step = str_sub(step, 1, step.n);
	while (step.n && step.p[step.n - 1] == '0')
		step.n--;
	return str_among(step, digits) >= 0;
}

struct evaluation formula_evaluate(struct calculator *c, struct str written,
				   const struct interpretation *figure)
{
	struct str step = normalize(c->a, written), formula = step;
	struct scanned found;

	str_part(&step, "~", &formula);

	struct evaluation e = evaluate_in_any_scale(c, formula, figure);

	if (step.n == 0)
		return e;
	struct scanner scanner = scanner_of(c->a, evidence_vocabulary(c->checked->evidence), step);

	if (scan_next(&scanner, &found) && found.interpretation[0].kind <= INTERPRETATION_MONEY &&
	    is_round_step(found.interpretation[0].value)) {
		e.step = rational_of_decimal(c->a, found.interpretation[0].value);
		e.shown = arena_printf(c->a, "%s ~ %.*s", e.shown.p,
				       STR_ARG(found.interpretation[0].value));
	}
	return e;
}
