/*
 * check/entity/operands.c - tells whether a claim follows from known values: a total, a share, a
 * deadline, or the time between two dates.
 *
 * operands_give() tries each rule on each operand and on each pair of them. A price may take two
 * steps, if the words around it call it a total. Each rule also lets some inventions pass by
 * chance. So there are only the rules that honest mails need, and only few operands.
 */
#include "operands.h"
#include "scan.h"

#include <math.h>

enum { PERCENT = 100, YEAR_WEEKS = 52, WORKDAYS = 5 };
enum { COMMON_YEAR = 2001 }; /* stands for a year that is not stated; it has no leap day */
enum { PRICES_MAX = 8, FACTORS_MAX = 12, TERM_MONTHS_MAX = 100 * YEAR_MONTHS };
/* 2 guests and 2 nights are one operand, so a factor up to this may be used twice. */
enum { TWIN_FACTOR_MAX = 4 };

static const double HALF_CENT = 0.00501; /* with some slack for the error of a double */
static const double ROUGHLY = 0.1;	 /* how far "about" may be off, as a share */
static const double MEAN_MONTH_DAYS = 30.44;

/* Where a year is missing, @to is the next such day after @from. */
static int days_between(const struct operand *from, const struct operand *to)
{
	const bool wraps = to->value < from->value;
	int first = from->year;

	if (!first)
		first = to->year ? to->year - wraps : COMMON_YEAR;
	return gregorian_day_number(to->year ? to->year : first + wraps, (int)to->value) -
	       gregorian_day_number(first, (int)from->value);
}

/* ---- operands ---- */

bool same_unit(const char *a, const char *b)
{
	static const char *const dollars[] = {"USD", "CAD", "AUD", NULL};

	return str_is(str_c(a), b) ||
	       (str_among(str_c(a), dollars) >= 0 && str_among(str_c(b), dollars) >= 0);
}

void operands_set_currency(struct operands *all, const char *name)
{
	const struct word *currency = take_word(&name, WORD_currency);

	/* The reader takes each ¥ for yen. */
	if (currency && !*name && !same_unit(currency->unit, "CNY"))
		all->currency = currency->unit;
}

bool operands_exclude(const struct operands *all, const struct entity *e)
{
	return all->currency && e->kind == ENTITY_money && !has_unit(e, "cent") &&
	       !same_unit(e->unit, all->currency);
}

static struct operand operand_of(const struct claim *c)
{
	const struct entity *e = &c->entity;

	return (struct operand){.kind = e->kind,
				.use = c->use,
				.unit = e->unit,
				.value = e->value,
				.figure = e->figure,
				.year = e->year,
				.is_term = e->begins_range && is_amount(e)};
}

static bool is_year(const struct operand *x)
{
	return x->kind == ENTITY_number && !x->unit && x->value >= YEAR_MIN && x->value <= YEAR_MAX;
}

void operands_add(struct operands *all, const struct claim *c)
{
	/* A daily rate does not let a text move each date by one day. */
	static const char *const daily[] = {"daily", "per day", "/day", "日額",
					    "毎日",  "/日",	"一日", NULL};
	const struct operand x = operand_of(c);
	const struct str written = c->entity.written;
	const bool is_in_range =
		x.kind == ENTITY_number && x.use == USE_open &&
		(written.p[-1] == '-' || written.p[written.n] == '-'); /* "10-18" */
	const bool is_name =
		x.kind == ENTITY_number && (x.use == USE_label || x.use == USE_ordinal);

	if (str_among(written, daily) >= 0)
		return;
	if (all->n == OPERANDS_MAX || x.kind > ENTITY_time || x.kind == ENTITY_text_size ||
	    ((is_name || is_in_range) && !is_year(&x)))
		return;
	for (const struct operand *y = all->item; y < all->item + all->n; y++)
		if (!y->is_term && y->kind == x.kind && y->value == x.value &&
		    same_unit(y->unit, x.unit) && (!x.year || y->year == x.year))
			return;
	all->item[all->n++] = x;
}

void operands_add_term(struct operands *all, const struct claim *c)
{
	if (all->n == OPERANDS_MAX || all->n_terms == TERMS_MAX)
		return;
	all->item[all->n] = operand_of(c);
	all->item[all->n++].is_term = true;
	all->n_terms++;
}

static bool is_open(const struct operand *x)
{
	return x->kind == ENTITY_number && x->use == USE_open;
}

/* Whether @x can be an amount of the same thing as @wanted. */
static bool is_like(const struct operand *x, const struct operand *wanted)
{
	if (x->kind == ENTITY_number)
		return x->use != USE_label &&
		       (wanted->kind == ENTITY_number ||
			((wanted->kind == ENTITY_money || wanted->kind == ENTITY_measure) &&
			 is_open(x)));
	if (x->kind == ENTITY_measure && wanted->kind == ENTITY_number && !wanted->unit)
		return wanted->value > PERCENT; /* "2,850 left" of 36,000 miles */
	return !x->is_term && x->kind == wanted->kind && same_unit(x->unit, wanted->unit);
}

/* Whether the claim is @result, rounded as a writer rounds it. */
static bool is_result(const struct claim *c, double result)
{
	const double value = c->entity.value, off = fabs(result) - value;

	if (c->is_about || (c->is_over && off > 0))
		return fabs(off) <= ROUGHLY * value;
	return has_unit(&c->entity, "JPY") ? fabs(off) < 1 : fabs(off) < HALF_CENT;
}

/* ---- money ---- */

/* The operands as prices, and as factors: counts, percentages and the months of a year. */
struct bill {
	double price[PRICES_MAX], factor[FACTORS_MAX];
	int n_price, n_factor;
};

static void add_factor(struct bill *b, double factor)
{
	if (b->n_factor < FACTORS_MAX && factor > 0 && factor != 1)
		b->factor[b->n_factor++] = factor;
}

static struct bill bill_of(const struct operands *all, const struct operand *wanted)
{
	struct bill b = {.factor = {1, YEAR_MONTHS}, .n_factor = 2};

	for (const struct operand *x = all->item; x < all->item + all->n; x++) {
		bool is_new = b.n_price < PRICES_MAX && is_like(x, wanted);

		for (int i = 0; i < b.n_price; i++)
			is_new &= b.price[i] != x->value;
		if (is_new)
			b.price[b.n_price++] = x->value;
		else if (b.n_price < PRICES_MAX && same_unit(x->unit, "cent"))
			b.price[b.n_price++] = x->value / PERCENT;
		if (x->kind == ENTITY_percent) {
			add_factor(&b, x->value / PERCENT);
			add_factor(&b, 1 + x->value / PERCENT);
			add_factor(&b, 1 - x->value / PERCENT);
		} else if (x->kind != ENTITY_money && x->use != USE_label && !x->is_term) {
			add_factor(&b, x->figure);
		}
	}
	return b;
}

/* A calculation in two steps that begins with the price @i and a @factor. */
static bool gives_total(const struct bill *b, int i, double factor, const struct claim *c)
{
	const double product = b->price[i] * factor;

	for (int f = 0; f < b->n_factor; f++)
		if ((b->factor[f] != factor || factor <= TWIN_FACTOR_MAX) &&
		    is_result(c, product * b->factor[f]))
			return true;
	for (int k = 0; k < b->n_price; k++) {
		const double other = b->price[k];

		if (k == i)
			continue;
		if (is_result(c, product - other) || is_result(c, product - other * factor))
			return true;
		for (int f = 0; f < b->n_factor; f++)
			if (is_result(c, product + other * b->factor[f]))
				return true;
		for (int third = k + 1; third < b->n_price; third++)
			if (third != i && is_result(c, product + other + b->price[third]))
				return true;
	}
	return false;
}

/* Invented vouchers and fees are round: 10, 15, 25, 500. Results of two steps seldom are. */
static bool is_round(double value)
{
	while (value >= TEN && value == TEN * floor(value / TEN))
		value /= TEN;
	return value == 1 || value == 2 || value == 3 || value == 5 || value == 15 || value == 25;
}

/* The price of a day or a week, and the net price or the tax within a gross price. */
static bool gives_part(const struct bill *b, double price, const struct claim *c)
{
	if (c->is_rate && (is_result(c, price / MONTH_DAYS) || is_result(c, price / YEAR_DAYS) ||
			   is_result(c, price / YEAR_WEEKS)))
		return true;
	for (const double *f = b->factor; c->is_tax && f < b->factor + b->n_factor; f++)
		if (*f > 1 && *f < 2 &&
		    (is_result(c, price / *f) || is_result(c, price - price / *f)))
			return true;
	return false;
}

/* A sum of prices, the first price less the others, or a price times or divided by a factor. */
static bool gives_money(const struct operands *all, const struct claim *c)
{
	const struct operand wanted = operand_of(c);
	const struct bill b = bill_of(all, &wanted);
	const bool may_be_total =
		c->is_total && !c->is_about && !c->is_over && !is_round(wanted.value);
	double sum = 0;

	for (int i = 0; i < b.n_price; i++) {
		sum += b.price[i];
		const double first_less_others = 2 * b.price[0] - sum;

		if (is_result(c, sum) ||
		    (first_less_others > 0 && is_result(c, first_less_others)) ||
		    gives_part(&b, b.price[i], c))
			return true;
		for (int k = 0; k < b.n_factor; k++) {
			const double price = b.price[i], factor = b.factor[k];
			const bool may_divide = factor == floor(factor) && factor != price;

			if (is_result(c, price * factor) ||
			    (may_divide && is_result(c, price / factor)) ||
			    (may_be_total && gives_total(&b, i, factor, c)))
				return true;
		}
	}
	return false;
}

/* ---- rules for two operands ---- */

/* The change from one price to another, or the share that one amount is of another. */
static bool gives_percent(const struct operand *x, const struct operand *y, const struct claim *c)
{
	enum { WHOLE_MIN = 10 }; /* of fewer things, too many shares are round */

	if (x->kind == ENTITY_percent && y->kind == ENTITY_percent &&
	    (has_unit(&c->entity, "point") || !is_round(c->entity.value)))
		return is_result(c, x->value - y->value);
	if (x->use == USE_count && x->value < WHOLE_MIN)
		return false;
	if (x->kind == ENTITY_percent || x->kind == ENTITY_duration || !x->figure ||
	    !is_like(y, x) || x->use == USE_label)
		return false;
	const double share = PERCENT * y->value / x->value;
	const bool has_decimals = c->entity.value != floor(c->entity.value);
	const double rounded = has_decimals ? round(share * TEN) / TEN : round(share);

	if ((x->kind == ENTITY_money || is_open(x)) && is_result(c, rounded - PERCENT))
		return true;
	/* A low or round share of a price is too much like an invented discount. */
	return (x->kind != ENTITY_money || rounded > PERCENT ||
		(!is_round(rounded) && rounded > PERCENT / 2.0)) &&
	       is_result(c, rounded);
}

/* Whether @days are the duration. A term may count both its first and its last day. */
static bool lasts(const struct operand *duration, int days)
{
	enum { MONTH_SLACK_DAYS = 3 };

	if (days <= 0 || duration->kind != ENTITY_duration)
		return false;
	if (same_unit(duration->unit, "month"))
		return fabs(duration->value * MEAN_MONTH_DAYS - days) < MONTH_SLACK_DAYS;
	if (same_unit(duration->unit, "night"))
		return duration->value == days;
	return duration->value == (double)days * DAY_S || duration->value == (days + 1.0) * DAY_S;
}

static double seconds_between(double from_minute, double to_minute)
{
	return (int)(to_minute - from_minute + DAY_MINUTES) % DAY_MINUTES * MINUTE_S;
}

/* A month without a day, as its last day. */
static struct operand at_month_end(const struct operand *x)
{
	struct operand end = *x;

	if (x->kind == ENTITY_date && date_day(x->value) == 0)
		end.value +=
			gregorian_month_days(x->year ? x->year : COMMON_YEAR, date_month(x->value));
	return end;
}

/* The time between two times, years or dates. */
static bool gives_duration(const struct operand *x, const struct operand *y, const struct claim *c)
{
	const struct operand wanted = operand_of(c);
	const bool in_months = has_unit(&c->entity, "month");

	if (x->kind == ENTITY_time && y->kind == ENTITY_time) {
		const double seconds = seconds_between(x->value, y->value);
		const bool is_in_hours =
			seconds > HOUR_S && wanted.value == HOUR_S * round(seconds / HOUR_S);

		return has_unit(&c->entity, "s") &&
		       (is_result(c, seconds) || (c->is_about && is_in_hours));
	}
	if (x->kind == ENTITY_money && is_like(y, x) && in_months) /* what a yearly price saves */
		return 2 * wanted.value < YEAR_MONTHS &&
		       fabs((YEAR_MONTHS - wanted.value) * x->value - y->value) < HALF_CENT;
	if (is_year(x) && is_year(y) && in_months && y->value > x->value)
		return wanted.value == YEAR_MONTHS * (y->value - x->value);
	if (x->kind != ENTITY_date || y->kind != ENTITY_date)
		return false;
	const int days = days_between(x, y);
	const struct operand end = at_month_end(y);
	if (lasts(&wanted, days) ||
	    (date_day(x->value) == 0 && lasts(&wanted, days_between(x, &end) + 1)))
		return true;
	if (in_months) /* whole months or years, as in an age */
		return floor(days / MEAN_MONTH_DAYS * wanted.figure / wanted.value) ==
		       wanted.figure;
	return days > 0 && is_result(c, (double)days * DAY_S);
}

/* Counts Monday to Friday after @from, up to @to. It knows no holidays. 0: it cannot tell. */
static int workdays_between(const struct operand *from, const struct operand *to)
{
	const int days = days_between(from, to);
	int n = days / WEEK_DAYS * WORKDAYS;

	if (!from->year || days <= 0)
		return 0;
	for (int i = 1; i <= days % WEEK_DAYS; i++)
		n += (gregorian_day_number(from->year, (int)from->value) + i) % WEEK_DAYS <
		     WORKDAYS;
	return n;
}

/* A date or a time that lies a known duration before or after a known one. */
static bool gives_moment(const struct operand *x, const struct operand *length,
			 const struct claim *c)
{
	const struct operand wanted = operand_of(c);

	if (x->kind != wanted.kind || length->kind != ENTITY_duration)
		return false;
	if (wanted.kind == ENTITY_time) {
		const double readings[] = {wanted.value,
					   c->entity.other ? c->entity.other : wanted.value};

		for (int i = 0; i < 2 && same_unit(length->unit, "s"); i++)
			if (seconds_between(x->value, readings[i]) == length->value ||
			    seconds_between(readings[i], x->value) == length->value)
				return true;
		return false;
	}
	if (same_unit(length->unit, "workday"))
		return workdays_between(x, &wanted) == length->value;
	if (!same_unit(length->unit, "month"))
		return lasts(length, days_between(x, &wanted)) ||
		       lasts(length, days_between(&wanted, x));
	/* So many months back or ahead. A term that lies ahead may end one day early. */
	for (int sign = -1; sign <= 1 && length->value <= TERM_MONTHS_MAX; sign += 2) {
		const int months = (x->year ? x->year : COMMON_YEAR) * YEAR_MONTHS +
				   date_month(x->value) - 1 + sign * (int)length->value;
		const int day = date_day(wanted.value) ? date_day(x->value) : 0;
		const struct operand end = {.year = x->year ? months / YEAR_MONTHS : 0,
					    .value = (months % YEAR_MONTHS + 1) * ENTITY_MONTH +
						     day};
		const int early = days_between(&wanted, &end);

		if (early == 0 || (early == 1 && sign > 0))
			return true;
	}
	return false;
}

static bool pair_gives(const struct operand *x, const struct operand *y, const struct claim *c)
{
	const struct operand wanted = operand_of(c);

	if (wanted.kind == ENTITY_date || wanted.kind == ENTITY_time)
		return gives_moment(x, y, c);
	if (wanted.kind == ENTITY_percent)
		return gives_percent(x, y, c);
	if (x->kind == ENTITY_percent && y->kind == ENTITY_percent &&
	    (str_ends(c->entity.written, STR_OF("ポイント")) || str_is(c->noun, "points")))
		return is_result(c, x->value - y->value);
	if (c->is_total && is_like(x, &wanted) && is_like(y, &wanted) &&
	    is_result(c, YEAR_MONTHS * x->value - y->value))
		return true; /* twelve monthly amounts less the yearly one */
	if (wanted.kind == ENTITY_duration && gives_duration(x, y, c))
		return true;
	if (str_ends(c->entity.written, STR_OF("倍")) && x->kind <= ENTITY_text_size &&
	    is_like(y, x) && is_result(c, x->value / y->value))
		return true;
	if (!is_like(x, &wanted) || x->value == y->value || wanted.use == USE_ordinal)
		return false;
	if (x->kind == ENTITY_measure && y->kind == ENTITY_percent) /* the used part, or the rest */
		return is_result(c, x->value * y->value / PERCENT) ||
		       is_result(c, x->value * (PERCENT - y->value) / PERCENT);
	if (is_like(y, &wanted) &&
	    (is_result(c, x->value + y->value) || is_result(c, x->value - y->value)))
		return true;

	/* A product: 3 sessions of 45 minutes, or 2 GB a day for 7 days. */
	const bool may_repeat =
		wanted.kind != ENTITY_duration || (has_unit(&c->entity, "s") && x->value < DAY_S);
	const bool is_factor = y->use == USE_count || (is_open(y) && wanted.kind != ENTITY_money) ||
			       (wanted.kind == ENTITY_measure && y->kind == ENTITY_duration);

	return may_repeat && is_factor && is_result(c, x->value * y->figure);
}

/* What starts on 1 May leaves things as they are until 30 April, and the other way round. */
static bool is_across_month_end(const struct operand *x, const struct claim *c)
{
	if (x->kind != ENTITY_date || c->entity.kind != ENTITY_date)
		return false;
	const struct operand wanted = operand_of(c), wanted_end = at_month_end(&wanted),
			     x_end = at_month_end(x);
	const int day = date_day(x->value), wanted_day = date_day(wanted.value);

	if (day <= 1 && days_between(&wanted_end, x) == 1)
		return day || wanted_day || c->is_end;
	return wanted_day <= 1 && days_between(&x_end, &wanted) == 1 && !c->is_end &&
	       (day || c->is_start);
}

/* Whether a day of the month, taken in the month of @x, lies a known duration from @x. */
static bool gives_day(const struct operands *all, const struct operand *x, double day)
{
	const int month = date_month(x->value);
	const struct claim date = {
		.entity = {.kind = ENTITY_date, .value = ENTITY_MONTH * month + day}};

	for (int i = 0; i < all->n; i++)
		if (gives_moment(x, &all->item[i], &date))
			return true;
	return false;
}

/* The fourth year begins when three years are over. */
static bool gives_begun(const struct operands *all, const struct claim *c)
{
	struct claim over = {.entity = c->entity};

	if (c->entity.kind != ENTITY_duration || c->entity.figure <= 1 ||
	    !(str_is(c->noun, "目") || str_is(c->noun, "year")))
		return false;
	over.entity.value -= over.entity.value / over.entity.figure;
	over.entity.figure--;
	return operands_give(all, &over);
}

/* The sum of the first three or more counts or measures. */
static bool gives_sum(const struct operands *all, const struct claim *c)
{
	const struct operand wanted = operand_of(c);
	double sum = 0;
	int n = 0;

	for (const struct operand *x = all->item; x < all->item + all->n; x++) {
		if (!is_like(x, &wanted) || is_year(x))
			continue;
		sum += x->value;
		if (++n > 2 && is_result(c, sum))
			return true;
	}
	return false;
}

bool operands_give(const struct operands *all, const struct claim *c)
{
	const struct operand *const end = all->item + all->n;
	const struct operand wanted = operand_of(c);

	if (wanted.kind > ENTITY_time || wanted.use == USE_label ||
	    operands_exclude(all, &c->entity))
		return false;
	if (wanted.kind == ENTITY_money ? gives_money(all, c) : gives_begun(all, c))
		return true;
	if ((wanted.use == USE_count || wanted.kind == ENTITY_measure) && gives_sum(all, c))
		return true;
	for (const struct operand *x = all->item; x < end; x++) {
		if (c->is_rest && x->kind == ENTITY_percent && is_result(c, PERCENT - x->value))
			return true;
		if (wanted.use == USE_ordinal && !c->may_be_day && is_like(x, &wanted) &&
		    is_result(c, x->value + 1))
			return true; /* after 9 visits comes the 10th */
		if (c->may_be_day && x->kind == ENTITY_date && gives_day(all, x, wanted.figure))
			return true;
		if (is_across_month_end(x, c))
			return true;
		if ((c->is_about || c->is_over || wanted.kind == ENTITY_duration) &&
		    is_like(x, &wanted) && is_result(c, x->value))
			return true;
		for (const struct operand *y = all->item; y < end; y++)
			if (x != y && pair_gives(x, y, c))
				return true;
	}
	return false;
}
