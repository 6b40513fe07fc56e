/*
 * cmd/report/panels.c - the five weekly panels, and the comparison with one-shot mode.
 *
 * The SQL function report_panels() computes every number, so the terminal and the views always
 * agree.
 */
#include "report.h"

#include "base/array.h"
#include "base/decimal.h"
#include "base/duration.h"
#include "base/zone.h"

#include <math.h>
#include <time.h>

enum { NUMBER_BYTES_MAX = 64, WEEKS_MAX = 4 };
enum { WHOLE_USD_MIN = 10 }; /* in a sentence, larger amounts have no cents */

enum unit { UNIT_COUNT, UNIT_PERCENT, UNIT_MS, UNIT_USD };

struct measure {
	const char *name;
	enum unit unit;
	const char *member; /* the column of the view */
	const char *stage;  /* the row of the view, if a week has several */
};

/* These panels have a row for each of the latest weeks with data, oldest first. */
static const struct panel {
	const char *view, *heading;
	struct measure column[GRID_COLUMNS - 1];
} panels[] = {
	{"checks",
	 "Failed checks",
	 {{"Final draft", UNIT_PERCENT, "after_percent", NULL},
	  {"First draft", UNIT_PERCENT, "before_percent", NULL},
	  {"Jobs", UNIT_COUNT, "n_outputs", NULL}}},
	{"wins",
	 "Is the final draft better than the first?",
	 {{"Win rate", UNIT_PERCENT, "win_percent", NULL},
	  {"95% CI low", UNIT_PERCENT, "low_percent", NULL},
	  {"95% CI high", UNIT_PERCENT, "high_percent", NULL},
	  {"Wins", UNIT_COUNT, "n_win", NULL},
	  {"Ties", UNIT_COUNT, "n_tie", NULL},
	  {"Losses", UNIT_COUNT, "n_loss", NULL}}},
	{"times",
	 "p95 latency, excluding queue time",
	 {{"Total", UNIT_MS, "p95_ms", "job"},
	  {"Generator", UNIT_MS, "p95_ms", "generator"},
	  {"Critic", UNIT_MS, "p95_ms", "critic"},
	  {"Refiner", UNIT_MS, "p95_ms", "refiner"}}},
	{"cost",
	 "Cost per job",
	 {{"Total", UNIT_USD, "job_usd", NULL},
	  {"First draft", UNIT_USD, "one_shot_usd", NULL},
	  {"Jobs", UNIT_COUNT, "n_jobs", NULL}}},
};

/* Formats a rounded value with its unit, or a dash for NAN. */
static const char *format_value(struct arena *a, enum unit unit, double value)
{
	struct buf digits = BUF(NUMBER_BYTES_MAX);

	if (isnan(value))
		return "-";
	switch (unit) {
	case UNIT_PERCENT: {
		/* Avoid rounding a small share to 0% or a large one to 100%. */
		const bool is_near_an_end = fmod(value, 100) > 0 && (value < 1 || value > 99);

		return arena_printf(a, "%.*f%%", is_near_an_end ? 1 : 0, value).p;
	}
	case UNIT_MS: {
		const double seconds = value / SECOND_MS;

		return arena_printf(a, "%.*f s", seconds < 10 ? 2 : 1, seconds).p;
	}
	case UNIT_USD:
		return arena_printf(a, "%s", usd_format(llround(value * 1e6)).text).p;
	default:
		buf_number(&digits, llround(fmax(value, 0)));
		return arena_take(a, &digits).p;
	}
}

/* ---- weekly trends ---- */

/* Returns days since 1970, or 0 if the member is not a date. */
static int64_t day_of(const struct json *row, const char *member)
{
	const struct str date = member_str(row, member);
	struct tm time = {0};

	return date.p && strptime(date.p, "%F", &time) ? timegm(&time) / DAY_S : 0;
}

static const char *day_name(struct arena *a, int64_t day)
{
	const time_t seconds = day * DAY_S;
	struct tm time;
	char name[32];

	strftime(name, sizeof(name), "%-d %b", gmtime_r(&seconds, &time));
	return arena_str(a, str_c(name)).p;
}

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
static int list_weeks(const struct json *rows, int64_t monday[WEEKS_MAX])
{
	int n = 0;

	for (size_t i = 0; i < json_size(rows) && n < WEEKS_MAX; i++) {
		const int64_t day = day_of(json_item(rows, i), "week");

		if (n == 0 || day != monday[n - 1])
			monday[n++] = day;
	}
	return n;
}

static const char *week_name(struct arena *a, const struct json *dashboard, int64_t monday,
			     const char *if_current)
{
	return monday == day_of(dashboard, "this_week") ? if_current : day_name(a, monday);
}

/* Says whether the view found a significant change in the latest week. */
static void put_change(struct terminal *term, struct arena *a, const struct json *rows,
		       const int64_t monday[WEEKS_MAX], const char *stage)
{
	const struct json *changed = json_get(find_row(rows, monday[0], "stage", stage), "changed");
	const char *finding = json_kind(changed) == JSON_NULL ? "Too few jobs to compare with"
			      : json_bool(changed)	      ? "A significant change from"
							      : "No significant change from";

	if (!find_row(rows, monday[1], "stage", stage))
		return;
	if (monday[0] - monday[1] == WEEK_DAYS)
		report_note(term, arena_printf(a, "%s the week before.", finding).p);
	else
		report_note(
			term,
			arena_printf(a, "%s the week of %s.", finding, day_name(a, monday[1])).p);
}

/* The rows are stop reasons, most frequent first, and the columns are the latest two weeks. */
static void put_stop_reasons(struct terminal *term, struct arena *a, const struct json *dashboard)
{
	const struct json *rows = json_get(dashboard, "ends");
	struct grid_row *grid = arena_array(a, struct grid_row, 1 + json_size(rows));
	int64_t monday[WEEKS_MAX] = {0};
	size_t n = 0;

	if (list_weeks(rows, monday) == 0)
		return;
	grid[n++] = (struct grid_row){
		{"Stop reason", week_name(a, dashboard, monday[0], "This week"),
		 monday[1] ? week_name(a, dashboard, monday[1], "This week") : NULL}};
	for (size_t i = 0; i < json_size(rows); i++) {
		const char *reason = member_str(json_item(rows, i), "stop_reason").p;
		const struct json *now = find_row(rows, monday[0], "stop_reason", reason);
		const struct json *before = find_row(rows, monday[1], "stop_reason", reason);
		const double percent = now ? member_double(now, "percent") : 0;
		const double percent_before = before ? member_double(before, "percent") : 0;

		if (json_item(rows, i) == (now ? now : before))
			grid[n++] =
				(struct grid_row){{reason, format_value(a, UNIT_PERCENT, percent),
						   format_value(a, UNIT_PERCENT, percent_before)}};
	}
	report_heading(term, "Outcomes by stop reason");
	report_grid(term, grid, n);
	put_change(term, a, rows, monday, NULL);
}

static void put_panel(struct terminal *term, struct arena *a, const struct json *dashboard,
		      const struct panel *panel)
{
	const struct json *rows = json_get(dashboard, panel->view);
	struct grid_row grid[1 + WEEKS_MAX] = {{{"Week"}}};
	int64_t monday[WEEKS_MAX] = {0};
	const int n_week = list_weeks(rows, monday);

	if (n_week == 0)
		return;
	for (int week = 0; week < n_week; week++) {
		const char **cell = grid[n_week - week].cell;

		cell[0] = week_name(a, dashboard, monday[week], "this week");
		for (int c = 1; c < GRID_COLUMNS && panel->column[c - 1].name; c++) {
			const struct measure *m = &panel->column[c - 1];
			const struct json *row = find_row(rows, monday[week], "stage", m->stage);

			grid[0].cell[c] = m->name;
			cell[c] = format_value(a, m->unit, member_double(row, m->member));
		}
	}
	report_heading(term, panel->heading);
	report_grid(term, grid, 1 + (size_t)n_week);
	put_change(term, a, rows, monday, panel->column[0].stage);
}

void report_trends(struct terminal *term, struct arena *a, const struct json *dashboard)
{
	put_stop_reasons(term, a, dashboard);
	for (size_t i = 0; i < ARRAY_LEN(panels); i++)
		put_panel(term, a, dashboard, &panels[i]);
}

/* ---- is the loop worth it? ---- */

static const char *rounded_usd(struct arena *a, double usd)
{
	return usd < WHOLE_USD_MIN ? format_value(a, UNIT_USD, usd)
				   : arena_printf(a, "$%s", format_value(a, UNIT_COUNT, usd)).p;
}

static struct str verdict(struct arena *a, const struct json *one_shot, const struct json *loop)
{
	const double extra =
		member_double(loop, "total_usd") - member_double(one_shot, "total_usd");
	const double n_defects = member_double(loop, "n_defects");
	const char *amount = rounded_usd(a, fabs(extra));
	const struct str defects =
		arena_printf(a, "%s defect%s", format_value(a, UNIT_COUNT, n_defects),
			     plural((int64_t)n_defects));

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
			    amount, defects.p, format_value(a, UNIT_USD, extra / n_defects));
}

void report_worth(struct terminal *term, struct arena *a, const struct json *dashboard)
{
	enum { N_MEASURES = 6 };
	const struct json *one_shot = json_get(json_get(dashboard, "comparison"), "oneshot");
	const struct json *loop = json_get(json_get(dashboard, "comparison"), "loop");
	const char *reviews =
		terminal_filled(a, dashboard, "Review cost at {review_price_usd$} each");
	const struct measure measures[N_MEASURES] = {
		{"Outputs released without review", UNIT_COUNT, "n_released", NULL},
		{"Sent to review", UNIT_COUNT, "n_reviews", NULL},
		{"Defects the critic caught", UNIT_COUNT, "n_defects", NULL},
		{"Model cost", UNIT_USD, "model_usd", NULL},
		{reviews, UNIT_USD, "review_usd", NULL},
		{"Total cost", UNIT_USD, "total_usd", NULL},
	};
	struct grid_row grid[1 + N_MEASURES] = {{{"", "One-shot", "With the loop", "Difference"}}};

	if (!loop)
		return;
	for (int i = 0; i < N_MEASURES; i++) {
		const struct measure *m = &measures[i];
		const double before = member_double(one_shot, m->member);
		const double after = member_double(loop, m->member);
		const char *sign = after > before ? "+" : after < before ? "-" : "";
		const char *difference = format_value(a, m->unit, fabs(after - before));

		grid[1 + i] = (struct grid_row){{m->name, format_value(a, m->unit, before),
						 format_value(a, m->unit, after),
						 arena_printf(a, "%s%s", sign, difference).p}};
	}
	report_heading(term, "Is the loop worth it?");
	report_note(term, verdict(a, one_shot, loop).p);
	report_grid(term, grid, 1 + N_MEASURES);
}
