/*
 * cmd/report_panels.c - turns the rows of the panel views into tables and sentences.
 */
#include "report_panels.h"

#include "base/decimal.h"
#include "cmd/shared/terminal.h"
#include "db/query.h"

#include <math.h>
#include <stdio.h>
#include <time.h>

enum { NUMBER_BYTES_MAX = 64, DAY_SECONDS = 86400, WEEK_DAYS = 7 };
enum { SECOND_MS = 1000 };
enum { WHOLE_USD_MIN = 10 }; /* in a sentence, larger amounts have no cents */

static const struct layout {
	const char *member, *heading;
	struct panel_column column[PANEL_COLUMNS];
} layouts[N_PANELS] = {
	[PANEL_ENDS] = {.member = "ends", .heading = "Outcomes by stop reason"},
	[PANEL_CHECKS] = {"checks",
			  "Failed checks",
			  {{"final draft", PANEL_PERCENT, "after_percent", NULL},
			   {"first draft", PANEL_PERCENT, "before_percent", NULL},
			   {"jobs", PANEL_COUNT, "n_outputs", NULL}}},
	[PANEL_WINS] = {"wins",
			"Is the final draft better than the first?",
			{{"win rate", PANEL_PERCENT, "win_percent", NULL},
			 {"95% CI low", PANEL_PERCENT, "low_percent", NULL},
			 {"95% CI high", PANEL_PERCENT, "high_percent", NULL},
			 {"wins", PANEL_COUNT, "n_win", NULL},
			 {"ties", PANEL_COUNT, "n_tie", NULL},
			 {"losses", PANEL_COUNT, "n_loss", NULL}}},
	[PANEL_TIMES] = {"times",
			 "p95 latency, excluding queue time",
			 {{"total", PANEL_MS, "p95_ms", "job"},
			  {"generator", PANEL_MS, "p95_ms", "generator"},
			  {"critic", PANEL_MS, "p95_ms", "critic"},
			  {"refiner", PANEL_MS, "p95_ms", "refiner"}}},
	[PANEL_COST] = {"cost",
			"Cost per job",
			{{"total", PANEL_USD, "job_usd", NULL},
			 {"first draft", PANEL_USD, "one_shot_usd", NULL},
			 {"jobs", PANEL_COUNT, "n_jobs", NULL}}},
};

/* ---- words and numbers ---- */

const char *panel_value(struct arena *a, enum panel_unit unit, double value)
{
	struct buf digits = BUF(NUMBER_BYTES_MAX);

	if (isnan(value))
		return "-";
	switch (unit) {
	case PANEL_PERCENT: {
		/* Avoid rounding a small share to 0% or a large one to 100%. */
		const bool is_near_an_end = fmod(value, 100) > 0 && (value < 1 || value > 99);

		return arena_printf(a, "%.*f%%", is_near_an_end ? 1 : 0, value).p;
	}
	case PANEL_MS: {
		const double seconds = value / SECOND_MS;

		return arena_printf(a, "%.*f s", seconds < 10 ? 2 : 1, seconds).p;
	}
	case PANEL_USD:
		return arena_printf(a, "%s", usd_format(llround(value * 1e6)).text).p;
	default:
		buf_number(&digits, llround(fmax(value, 0)));
		return arena_take(a, &digits).p;
	}
}

static double number(const struct json *row, const char *member)
{
	const struct json *value = json_get(row, member);

	return json_kind(value) == JSON_NULL ? NAN : json_double(value);
}

/* Returns days since 1970, or 0 if the member is not a date. */
static int64_t day_of(const struct json *row, const char *member)
{
	const struct str date = member_str(row, member);
	struct tm time = {0};

	return date.p && strptime(date.p, "%F", &time) ? timegm(&time) / DAY_SECONDS : 0;
}

static const char *day_name(struct arena *a, int64_t day)
{
	const time_t seconds = day * DAY_SECONDS;
	struct tm time;
	char name[32];

	strftime(name, sizeof(name), "%-d %b", gmtime_r(&seconds, &time));
	return arena_str(a, str_c(name)).p;
}

static const char *week_name(struct arena *a, const struct json *dashboard, int64_t monday)
{
	return monday == day_of(dashboard, "this_week") ? "this week" : day_name(a, monday);
}

/* ---- tables ---- */

/* Returns the row for a week, or NULL. If @name is given, the row's @member must equal it. */
static const struct json *find_row(const struct json *rows, int64_t monday, const char *member,
				   const char *name)
{
	for (size_t i = 0; i < json_size(rows); i++) {
		const struct json *row = json_item(rows, i);

		if ((!name || str_is(member_str(row, member), name)) &&
		    day_of(row, "week") == monday)
			return row;
	}
	return NULL;
}

/* Lists the latest weeks of a view, newest first, and returns how many there are. */
static int list_weeks(const struct json *rows, int64_t monday[PANEL_WEEKS])
{
	int n = 0;

	for (size_t i = 0; i < json_size(rows) && n < PANEL_WEEKS; i++) {
		const int64_t day = day_of(json_item(rows, i), "week");

		if (n == 0 || day != monday[n - 1])
			monday[n++] = day;
	}
	return n;
}

static void tabulate_ends(struct arena *a, const struct json *dashboard, const int64_t *monday,
			  struct panel *p)
{
	const struct json *rows = json_get(dashboard, layouts[PANEL_ENDS].member);

	p->row_head = "Stop reason";
	for (; p->n_column < 2 && monday[p->n_column]; p->n_column++)
		p->column[p->n_column] =
			(struct panel_column){.head = week_name(a, dashboard, monday[p->n_column]),
					      .unit = PANEL_PERCENT};
	for (size_t i = 0; i < json_size(rows) && p->n_row < PANEL_ROWS; i++) {
		const struct json *row = json_item(rows, i);
		const char *reason = arena_str(a, member_str(row, "stop_reason")).p;
		const struct json *now = find_row(rows, monday[0], "stop_reason", reason);
		const struct json *before = find_row(rows, monday[1], "stop_reason", reason);

		if (row == (now ? now : before))
			p->row[p->n_row++] = (struct panel_row){
				.name = reason,
				.value = {now ? number(now, "percent") : 0,
					  before ? number(before, "percent") : 0}};
	}
}

static void tabulate_weeks(struct arena *a, const struct json *dashboard,
			   const struct layout *layout, const int64_t *monday, int n_week,
			   struct panel *p)
{
	const struct json *rows = json_get(dashboard, layout->member);

	p->row_head = "Week";
	for (; p->n_column < PANEL_COLUMNS && layout->column[p->n_column].head; p->n_column++)
		p->column[p->n_column] = layout->column[p->n_column];
	for (int week = n_week - 1; week >= 0; week--) {
		struct panel_row *row = &p->row[p->n_row++];

		row->name = week_name(a, dashboard, monday[week]);
		for (int i = 0; i < p->n_column; i++)
			row->value[i] =
				number(find_row(rows, monday[week], "stage", p->column[i].stage),
				       p->column[i].member);
	}
}

/* ---- sentences ---- */

/* Says whether the view found a significant change. */
static const char *comparison(struct arena *a, const struct json *now, const struct json *before)
{
	const int64_t monday = day_of(before, "week");
	const char *week = day_of(now, "week") - monday == WEEK_DAYS
				   ? "the week before"
				   : arena_printf(a, "the week of %s", day_name(a, monday)).p;

	if (json_kind(json_get(now, "changed")) == JSON_NULL)
		return arena_printf(a, "Too few jobs to compare with %s.", week).p;
	return member_bool(now, "changed")
		       ? arena_printf(a, "A significant change from %s.", week).p
		       : arena_printf(a, "No significant change from %s.", week).p;
}

const struct panel *panel_make(struct arena *a, const struct json *dashboard, enum panel_kind kind)
{
	const struct layout *layout = &layouts[kind];
	const struct json *rows = json_get(dashboard, layout->member);
	const char *stage = layout->column[0].stage;
	struct panel *p = arena_alloc(a, sizeof(*p));
	int64_t monday[PANEL_WEEKS] = {0};
	const int n_week = list_weeks(rows, monday);

	p->heading = layout->heading;
	if (n_week == 0)
		return p;
	if (kind == PANEL_ENDS)
		tabulate_ends(a, dashboard, monday, p);
	else
		tabulate_weeks(a, dashboard, layout, monday, n_week, p);

	const struct json *now = find_row(rows, monday[0], "stage", stage);
	const struct json *before = find_row(rows, monday[1], "stage", stage);

	p->trend = before ? comparison(a, now, before) : NULL;
	return p;
}

/* ---- is the loop worth it? ---- */

static const char *rounded_usd(struct arena *a, double usd)
{
	return usd < WHOLE_USD_MIN ? panel_value(a, PANEL_USD, usd)
				   : arena_printf(a, "$%s", panel_value(a, PANEL_COUNT, usd)).p;
}

static struct str verdict(struct arena *a, const struct json *one_shot, const struct json *loop)
{
	const double extra = number(loop, "total_usd") - number(one_shot, "total_usd");
	const double n_defects = number(loop, "n_defects");
	const char *amount = rounded_usd(a, fabs(extra));
	const struct str defects = arena_printf(
		a, "%s defect%s", panel_value(a, PANEL_COUNT, n_defects), plural(n_defects));

	if (n_defects == 0 && extra == 0)
		return STR_OF("No. It saved nothing and caught no defects.");
	if (n_defects == 0 && extra < 0)
		return arena_printf(a, "Yes. It saved about %s.", amount);
	if (n_defects == 0)
		return arena_printf(a, "No. It cost %s more and caught no defects.", amount);
	if (extra <= 0)
		return arena_printf(
			a, "Yes. It saved about %s and caught %s that checks alone would miss.",
			amount, defects.p);
	return arena_printf(a, "Not on cost alone. It cost %s more and caught %s, or %s each.",
			    amount, defects.p, panel_value(a, PANEL_USD, extra / n_defects));
}

const struct worth *panels_worth(struct arena *a, const struct json *dashboard)
{
	const struct json *one_shot = json_get(json_get(dashboard, "comparison"), "oneshot");
	const struct json *loop = json_get(json_get(dashboard, "comparison"), "loop");

	if (!loop)
		return NULL;

	const char *price = panel_value(a, PANEL_USD, number(dashboard, "review_price_usd"));
	const struct panel_column rows[WORTH_ROWS - 1] = {
		{"Outputs released without review", PANEL_COUNT, "n_released", NULL},
		{"Sent to review", PANEL_COUNT, "n_reviews", NULL},
		{"Defects the critic caught", PANEL_COUNT, "n_defects", NULL},
		{"Model cost", PANEL_USD, "model_usd", NULL},
		{arena_printf(a, "Review cost at %s each", price).p, PANEL_USD, "review_usd", NULL},
		{"Total cost", PANEL_USD, "total_usd", NULL},
	};
	struct worth *worth = arena_alloc(a, sizeof(*worth));

	*worth = (struct worth){
		.heading = "Is the loop worth it?",
		.verdict = verdict(a, one_shot, loop).p,
		.cell[0] = {"", "One-shot", "With the loop", "Difference"},
	};
	for (int i = 0; i < WORTH_ROWS - 1; i++) {
		const double before = number(one_shot, rows[i].member);
		const double after = number(loop, rows[i].member);
		const char *sign = after > before ? "+" : after < before ? "-" : "";
		const char **cell = worth->cell[1 + i];

		cell[0] = rows[i].head;
		cell[1] = panel_value(a, rows[i].unit, before);
		cell[2] = panel_value(a, rows[i].unit, after);
		cell[3] = arena_printf(a, "%s%s", sign,
				       panel_value(a, rows[i].unit, fabs(after - before)))
				  .p;
	}
	return worth;
}
