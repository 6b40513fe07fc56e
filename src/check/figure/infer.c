/*
 * check/figure/infer.c - finds a formula for a date whose own is missing or invalid.
 *
 * It writes the formulas that take a step or two from a date of the job, and evaluates each like a
 * writer's, so it proves nothing that a writer could not. A wrong date must not match by chance, so
 * it gives up if there are many, and tries fewer steps unless the writer has named the start.
 */
#include "formula.h"

#include "known.h"

enum { PAIRS_MAX = 12 };      /* of a start and a period */
enum { INFERENCES_MAX = 20 }; /* for one text */

struct inference {
	struct calculator *c;
	struct day date;
	const char *start[PAIRS_MAX];
	struct period period[PAIRS_MAX];
	int n_start, n_period; /* these also count what did not fit */
	bool is_named;	       /* the writer's formula has the starts */
	struct evaluation *out;
};

static void add_start(struct inference *in, struct str start)
{
	if (in->n_start++ < PAIRS_MAX)
		in->start[in->n_start - 1] = arena_str(in->c->a, start).p;
}

/* Counting from today instead of the job's own date is a common mistake, so it is not assumed. */
static void find_starts(struct inference *in, const struct evaluation *invalid)
{
	struct calculator *c = in->c;
	const struct job_spec *spec = c->checked->evidence->spec;
	struct str today = {0};

	for (const struct variable *v = spec->variable; v < spec->variable + spec->n_variable;
	     v++) {
		const struct str name = variable_label(v);
		const bool is_named = invalid && (str_find(invalid->written, name, 0) >= 0 ||
						  str_find(invalid->shown, name, 0) >= 0);

		if (is_named < in->is_named || !variable_is_date(c, v))
			continue;
		if (!is_named && str_is(name, "today")) {
			today = name;
			continue;
		}
		if (is_named && !in->is_named)
			in->n_start = 0;
		in->is_named = is_named;
		add_start(in, name);
	}
	if (in->n_start == 0 && today.p)
		add_start(in, today);
	for (int i = 0; i < c->n_proven && !in->is_named; i++) {
		const struct quantity result = c->proven[i].evaluation->result;
		const struct day d = quantity_day(result);

		if (result.is_date)
			add_start(in, arena_printf(c->a, "%04d-%02d-%02d", d.year, d.month, d.day));
	}
}

/* Any mention of a day, a month or a year reads as a period of one, and that is also how far a
 * miscopied date is off. A period that another formula has used is most likely meant for that. */
static void find_periods(struct inference *in)
{
	const struct periods *job = known_periods(in->c->checked->evidence);

	for (enum unit unit = UNIT_DAY; unit < UNIT_OTHER; unit++) {
		for (int n = 1; n < PERIOD_LIMIT; n++) {
			const bool is_one = n == 1 || (unit == UNIT_MONTH && n == 12);
			const bool is_taken = in->c->used && in->c->used->has[unit][n];

			if (job->has[unit][n] && (in->is_named || !(is_one || is_taken)) &&
			    in->n_period++ < PAIRS_MAX)
				in->period[in->n_period - 1] = (struct period){n, unit};
		}
	}
}

static bool proves(struct inference *in, struct str formula)
{
	const struct evaluation *e = in->out;

	*in->out = formula_evaluate(in->c, formula, NULL);

	const struct day d = quantity_day(e->result);

	return !e->fault && e->result.is_date && !e->result.lacks_day && d.day == in->date.day &&
	       d.month == in->date.month && (!in->date.year || d.year == in->date.year);
}

static bool is_last_of_month(struct day d)
{
	return !day_weekday((struct day){d.year ? d.year : 1, d.month, d.day + 1});
}

static bool names_day(const struct inference *in)
{
	return periods_name_day(known_periods(in->c->checked->evidence), in->date.day);
}

static bool try_period(struct inference *in, const char *start, struct period p)
{
	struct arena *a = in->c->a;
	const char *time = period_text(a, p).p;

	if (proves(in, arena_printf(a, "%s + %s", start, time)) ||
	    proves(in, arena_printf(a, "%s - %s", start, time)))
		return true;
	if (!in->is_named || p.unit != UNIT_MONTH)
		return false;
	for (const char *op = "+-"; *op && names_day(in); op++) /* "the 20th of the month before" */
		if (proves(in, arena_printf(a, "start of month(%s %c %s) + %d days", start, *op,
					    time, in->date.day - 1)))
			return true;
	return is_last_of_month(in->date) &&
	       (proves(in, arena_printf(a, "end of month(%s + %s)", start, time)) ||
		proves(in, arena_printf(a, "%s + %s - 1 day", start, time)));
}

static bool are_days(struct period p)
{
	return p.n > 1 && p.unit != UNIT_MONTH;
}

/* The writer may have added up two numbers of days, or taken one from another of its unit. */
static bool try_two_periods(struct inference *in, const char *start)
{
	const struct period *end = in->period + in->n_period;
	struct arena *a = in->c->a;

	if (in->n_start * in->n_period * (in->n_period - 1) > PAIRS_MAX)
		return false;
	for (const struct period *p = in->period; p < end; p++)
		for (const struct period *q = in->period; q < end; q++)
			for (const char *op = p->unit == q->unit ? "+-" : "+";
			     *op && p != q && are_days(*p) && are_days(*q); op++)
				if (proves(in, arena_printf(a, "%s + %s %c %s", start,
							    period_text(a, *p).p, *op,
							    period_text(a, *q).p)))
					return true;
	return false;
}

static bool try_functions(struct inference *in, const char *start)
{
	static const char *const weekdays[] = {"Monday", "Tuesday",  "Wednesday", "Thursday",
					       "Friday", "Saturday", "Sunday"};
	const struct periods *job = known_periods(in->c->checked->evidence);
	const int named = job->weekdays;
	struct arena *a = in->c->a;

	for (int i = 0; named >> i; i++)
		if (named & 1 << i &&
		    (proves(in, arena_printf(a, "next %s(%s)", weekdays[i], start)) ||
		     proves(in, arena_printf(a, "previous %s(%s)", weekdays[i], start))))
			return true;
	if (job->units & 1 << UNIT_BUSINESS_DAY && /* the last one of a month */
	    proves(in, arena_printf(a, "previous Friday(end of month(%s))", start)))
		return true;
	return proves(in, arena_printf(a, "end of month(%s)", start));
}

const struct evaluation *formula_infer(struct calculator *c, struct day date,
				       const struct evaluation *invalid)
{
	struct inference in = {c, date, .out = arena_array(c->a, struct evaluation, 1)};

	if (++c->n_inference > INFERENCES_MAX)
		return NULL;
	find_starts(&in, invalid);
	find_periods(&in);
	if (in.n_start > PAIRS_MAX || in.n_start * in.n_period > PAIRS_MAX)
		return NULL;
	for (int i = 0; i < in.n_start; i++) {
		for (int k = 0; k < in.n_period; k++)
			if (try_period(&in, in.start[i], in.period[k]))
				return in.out;
		if (in.is_named &&
		    (try_functions(&in, in.start[i]) || try_two_periods(&in, in.start[i])))
			return in.out;
	}
	return NULL;
}
