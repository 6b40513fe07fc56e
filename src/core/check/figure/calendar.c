/*
 * core/check/figure/calendar.c - the steps by which a formula moves a date, and whether the job
 * calls for them. Constants would let a formula reach any date, so every step must come from the
 * job.
 */
#include "formula.h"

#include "base/core/array.h"
#include "base/time/duration.h"
#include "base/time/zone.h"
#include "known.h"

#include <sys/param.h>

enum { YEAR_MIN = 1000, YEAR_MAX = 9999, DAYS_MAX = 31, DAY_MINUTES = 24 * 60 };
enum { MONDAY = 0, FRIDAY = 4, SUNDAY = 6, NAME_BYTES_MAX = 40 };
enum { HOLIDAYS_MAX = 3 }; /* in one period of business days */
enum { BUSINESS_DAYS = (2 << FRIDAY) - 1 };

const char *const unit_names[UNIT_OTHER] = {nullptr, "hour", "day",	    "week",
					    "month", "year", "business day"};

struct day quantity_day(struct quantity date)
{
	int64_t days;

	if (!rational_to_int(date.value, INT32_MIN, INT32_MAX, &days))
		return (struct day){0};

	const struct civil_time t = civil_of_wall(days * DAY_S);

	return (struct day){t.year, t.month, t.day};
}

struct str day_text(struct arena *a, struct day day)
{
	return arena_printf(a, "%04d-%02d-%02d", day.year, day.month, day.day);
}

/* Sets *days since 1970-01-01, unless the quantity is no date that anyone would write. */
static bool days_of(struct quantity date, int64_t *days)
{
	const int year = quantity_day(date).year;

	return date.is_date && year >= YEAR_MIN && year <= YEAR_MAX &&
	       rational_to_int(date.value, INT32_MIN, INT32_MAX, days);
}

/* @month counts from January of @year as 1. A day that it lacks becomes its last one. */
static int64_t day_in_month(int year, int month, int day)
{
	const int months = 12 * year + month - 1;
	int64_t wall_s = 0;

	while (day > 0 &&
	       !civil_to_wall((struct civil_time){months / 12, months % 12 + 1, .day = day},
			      &wall_s))
		day--;
	return wall_s / DAY_S;
}

static struct quantity date_after(struct calculator *c, int64_t days, enum last_step step)
{
	return (struct quantity){rational_of_int(c->a, days), .is_date = true, .last_step = step};
}

/* Whether a day is one of @weekdays. A holiday is no business day, but it may be "next Friday". */
static bool is_among(struct calculator *c, int64_t days, int weekdays)
{
	if (!(weekdays & 1 << civil_weekday(days)))
		return false;
	return weekdays != BUSINESS_DAYS || !c->holidays.n ||
	       !str_row(day_text(c->a, quantity_day(date_after(c, days, STEP_OTHER))),
			c->holidays.text, c->holidays.n);
}

/* ---- periods ---- */

/* In a schedule, each date is one period further from the start than the one before. */
static bool continues_series(struct calculator *c, struct period p)
{
	const struct periods *job = known_periods(c->checked->evidence);

	for (int step = 1; step < p.n && p.n < PERIOD_LIMIT; step++)
		if (p.n % step == 0 && job->has[p.unit][step] && c->used->has[p.unit][p.n - step])
			return true;
	return false;
}

static bool job_gives(struct calculator *c, struct quantity date, int sign, struct period written)
{
	struct evidence *e = c->checked->evidence;
	const struct periods *job = known_periods(e);
	const struct period p = period_normal(written);

	if (!c->used)
		c->used = arena_array(c->a, struct periods, 1);
	if (periods_have(job, p) || continues_series(c, p)) {
		c->used->has[p.unit][p.n] = PERIOD_GIVEN;
		return true;
	}
	/* There is no calendar of holidays, so the critic judges how many were skipped. */
	for (int i = 1; p.unit == UNIT_BUSINESS_DAY && job->has_holidays && i <= HOLIDAYS_MAX; i++)
		if (p.n == i || periods_have(job, (struct period){p.n - i, p.unit}))
			return true;
	/* "The second Tuesday in May" */
	if (date.last_step == STEP_INTO_MONTH && p.unit == UNIT_DAY && p.n % 7 == 0 && p.n < 28)
		return true;
	/* The last day of a term, and "the 15th of next month". "20日" also reads as a period. */
	if (p.unit == UNIT_DAY && date.last_step == STEP_TERM && sign * p.n == -1)
		return true;
	if (p.unit == UNIT_DAY && date.last_step == STEP_TO_END && sign > 0 && p.n <= DAYS_MAX &&
	    (job->has[UNIT_NONE][p.n] || (p.n == 1 && job->has[UNIT_MONTH][1])))
		return true;
	if (p.unit == UNIT_DAY && date.last_step == STEP_TO_START && sign > 0 && p.n < DAYS_MAX &&
	    (job->has[UNIT_NONE][p.n + 1] || job->has[UNIT_DAY][p.n + 1]))
		return true;
	/* A table has its units in the header. */
	return p.n == 0 || (job->units & 1 << written.unit &&
			    known_cell_source(e, arena_printf(c->a, "%d", written.n)).p);
}

static struct quantity add_period(struct calculator *c, struct quantity date, int64_t days,
				  int sign, struct period p)
{
	const struct day from = quantity_day(date);
	const bool is_at_end = date.last_step == STEP_TO_END;

	if (p.unit == UNIT_MONTH)
		return date_after(c,
				  day_in_month(from.year, from.month + sign * p.n,
					       is_at_end ? DAYS_MAX : from.day),
				  is_at_end ? STEP_TO_END : STEP_TERM);
	if (p.unit == UNIT_HOUR) {
		const int64_t minutes = days * DAY_MINUTES + date.minute + sign * 60 * p.n;

		return date_after(c, minutes / DAY_MINUTES, STEP_OTHER);
	}
	if (p.unit == UNIT_DAY)
		return date_after(c, days + (int64_t)sign * p.n, sign > 0 ? STEP_TERM : STEP_OTHER);
	while (p.n > 0) {
		days += sign;
		p.n -= is_among(c, days, BUSINESS_DAYS);
	}
	return date_after(c, days, STEP_OTHER);
}

struct quantity calendar_add(struct calculator *c, struct quantity date, int sign,
			     struct quantity time, struct str *unknown)
{
	int64_t days, n;

	if (time.unit == UNIT_OTHER || !days_of(date, &days) ||
	    !rational_to_int(time.value, -PERIOD_STEPS_MAX, PERIOD_STEPS_MAX, &n))
		return (struct quantity){0};
	const struct period p = {(int)MAX(n, -n), time.unit ? time.unit : UNIT_DAY};

	sign = n < 0 ? -sign : sign;

	const bool is_unknown = !time.is_given && !job_gives(c, date, sign, p);
	const bool seeks_month = is_unknown && !unknown->p && p.unit == UNIT_MONTH && p.n < 12;

	if (is_unknown)
		*unknown =
			arena_printf(c->a, "%d %s%s", p.n, unit_names[p.unit], p.n == 1 ? "" : "s");
	if (period_normal(p).n > PERIOD_STEPS_MAX)
		return (struct quantity){0};

	struct quantity moved = add_period(c, date, days, sign, period_normal(p));

	moved.lacks_day = date.lacks_day;
	moved.seeks_month = seeks_month;
	return moved;
}

/* ---- functions ---- */

bool calendar_function_named(struct calculator *c, struct str written, struct function *out)
{
	static const struct {
		const char *name;
		struct function function;
	} names[] = {
		{"endofmonth", {1, .months = 1}},
		{"endofquarter", {1, .months = 3}},
		{"endofyear", {1, .months = 12}},
		{"startofmonth", {-1, .months = 1}},
		{"nextbusinessday", {1, .weekdays = BUSINESS_DAYS}},
		{"next", {.direction = 1}},
		{"previous", {.direction = -1}},
	};
	struct word_match day[WORD_MATCHES_MAX];

	if (written.n > NAME_BYTES_MAX)
		return false;
	struct str name = locale_plain(c->a, written, nullptr);
	char *letters = (char *)name.p;
	size_t n = 0;

	for (size_t i = 0; i < name.n; i++)
		if (!strchr(" _", name.p[i]))
			letters[n++] = name.p[i];
	name.n = n;
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		if (!str_starts(name, names[i].name))
			continue;
		*out = names[i].function;
		out->name = written;
		if (out->months || out->weekdays)
			return str_is(name, names[i].name);
		const struct vocabulary *own = c->declared
						       ? locale_vocabulary(STR_OF("en"))
						       : evidence_vocabulary(c->checked->evidence);

		for (const struct vocabulary *v = own; v; v = v->english)
			for (int k = locale_words_at(v, WORD_WEEKDAY, name, strlen(names[i].name),
						     day);
			     k-- > 0;)
				out->weekdays |= day[k].end == name.n ? day[k].word->value : 0;
		return out->weekdays != 0;
	}
	return false;
}

/* "Next week" and "the end of the week" name no day, and ICU lacks the cases of weekdays. */
static int weekdays_of_job(struct evidence *e)
{
	const struct periods *job = known_periods(e);

	if (!job->weekdays && evidence_vocabulary(e)->inflects)
		return ANY_WEEKDAY;
	return job->weekdays | (job->has[UNIT_BUSINESS_DAY][1] ? 1 << MONDAY | 1 << FRIDAY : 0) |
	       (job->units & 1 << UNIT_WEEK ? 1 << MONDAY | 1 << FRIDAY | 1 << SUNDAY : 0);
}

static void look_up_call(struct evidence *e, const struct function *f, struct quantity date,
			 struct str *unknown)
{
	const struct periods *job = known_periods(e);
	const struct day from = quantity_day(date);

	/* The job names the month, or the one that its end leads into: "until the end of May". */
	if (f->months == 1 && date.seeks_month &&
	    job->months & (1 << from.month | (f->direction > 0) << (from.month % 12 + 1)))
		*unknown = str_c(nullptr);
	if (f->months ? !(job->units & (1 << UNIT_MONTH | 1 << UNIT_YEAR)) && !job->months
		      : !(f->weekdays & weekdays_of_job(e)))
		*unknown = f->name;
}

struct quantity calendar_call(struct calculator *c, const struct function *f, struct quantity date,
			      struct str *unknown)
{
	const struct day from = quantity_day(date);
	int64_t days;

	if (!days_of(date, &days))
		return (struct quantity){0};
	if (!c->declared)
		look_up_call(c->checked->evidence, f, date, unknown);
	if (f->months && f->direction < 0)
		return date_after(c, day_in_month(from.year, from.month, 1), STEP_TO_START);
	if (f->months)
		return date_after(c,
				  day_in_month(from.year, roundup(from.month, f->months), DAYS_MAX),
				  STEP_TO_END);
	if (date.lacks_day) /* the first Friday of a month may be its first day */
		days -= f->direction > 0;
	do
		days += f->direction;
	while (!is_among(c, days, f->weekdays));
	return date_after(c, days, date.last_step >= STEP_TO_START ? STEP_INTO_MONTH : STEP_OTHER);
}
