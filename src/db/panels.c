/*
 * db/panels.c - turns the rows of the panel views into tables and sentences.
 * Every English string here needs a Japanese entry in the web UI's translations.json.
 */
#include "db/panels.h"

#include "base/decimal.h"
#include "db/query.h"

#include <math.h>
#include <stdio.h>
#include <time.h>

enum { SENTENCE_BYTES_MAX = 4000, DAY_SECONDS = 86400, WEEK_DAYS = 7 };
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

static const char *translate(const struct wording *w, const char *english)
{
	return w->translate ? w->translate(w->owner, english) : english;
}

/* Translates a template and substitutes the values for {0}, {1} and so on. */
#define phrase(w, english, ...)                                                                    \
	fill(w, english, (const char *[]){__VA_ARGS__},                                            \
	     sizeof((const char *[]){__VA_ARGS__}) / sizeof(const char *))

static const char *fill(const struct wording *w, const char *english, const char **value, int n)
{
	struct buf text = BUF(SENTENCE_BYTES_MAX);

	for (const char *c = translate(w, english); *c; c++) {
		if (c[0] == '{' && c[1] >= '0' && c[1] < '0' + n && c[2] == '}') {
			buf_puts(&text, value[c[1] - '0']);
			c += 2;
		} else {
			buf_putc(&text, *c);
		}
	}
	return arena_take(w->a, &text).p;
}

/* Joins two sentences. The separator is translated because Japanese has none. */
static const char *then(const struct wording *w, const char *first, const char *second)
{
	return phrase(w, "{0} {1}", first, second);
}

const char *panel_value(const struct wording *w, enum panel_unit unit, double value)
{
	struct buf digits = BUF(SENTENCE_BYTES_MAX);

	if (isnan(value))
		return "-";
	switch (unit) {
	case PANEL_PERCENT: {
		/* Avoid rounding a small share to 0% or a large one to 100%. */
		const bool is_near_an_end = fmod(value, 100) > 0 && (value < 1 || value > 99);

		return arena_printf(w->a, "%.*f%%", is_near_an_end ? 1 : 0, value).p;
	}
	case PANEL_MS: {
		const double seconds = value / SECOND_MS;

		return arena_printf(w->a, "%.*f%s%s", seconds < 10 ? 2 : 1, seconds, w->gap,
				    translate(w, "s"))
			.p;
	}
	case PANEL_USD:
		return arena_printf(w->a, "%s", usd_format(llround(value * 1e6)).text).p;
	default:
		buf_number(&digits, llround(fmax(value, 0)));
		return arena_take(w->a, &digits).p;
	}
}

static double number(const struct json *row, const char *member)
{
	const struct json *value = json_get(row, member);

	return json_kind(value) == JSON_NULL ? NAN : json_double(value);
}

static const char *count(const struct wording *w, const struct json *row, const char *member)
{
	return panel_value(w, PANEL_COUNT, number(row, member));
}

static const char *percent(const struct wording *w, const struct json *row, const char *member)
{
	return panel_value(w, PANEL_PERCENT, number(row, member));
}

static const char *money(const struct wording *w, const struct json *row, const char *member)
{
	return panel_value(w, PANEL_USD, number(row, member));
}

/* Returns days since 1970, or 0 if the member is not a date. */
static int64_t day_of(const struct json *row, const char *member)
{
	const struct str date = member_str(row, member);
	struct tm time = {0};

	return date.p && strptime(date.p, "%F", &time) ? timegm(&time) / DAY_SECONDS : 0;
}

static const char *day_name(const struct wording *w, int64_t day)
{
	const time_t seconds = day * DAY_SECONDS;
	struct tm time;
	char name[32];

	strftime(name, sizeof(name), translate(w, "%-d %b"), gmtime_r(&seconds, &time));
	return arena_str(w->a, str_c(name)).p;
}

static const char *week_name(const struct wording *w, const struct json *dashboard, int64_t monday)
{
	return monday == day_of(dashboard, "this_week") ? translate(w, "this week")
							: day_name(w, monday);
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

static void tabulate_ends(const struct wording *w, const struct json *dashboard,
			  const int64_t *monday, struct panel *p)
{
	const struct json *rows = json_get(dashboard, layouts[PANEL_ENDS].member);

	p->row_head = translate(w, "Stop reason");
	for (; p->n_column < 2 && monday[p->n_column]; p->n_column++)
		p->column[p->n_column] =
			(struct panel_column){.head = week_name(w, dashboard, monday[p->n_column]),
					      .unit = PANEL_PERCENT};
	for (size_t i = 0; i < json_size(rows) && p->n_row < PANEL_ROWS; i++) {
		const struct json *row = json_item(rows, i);
		const char *reason = arena_str(w->a, member_str(row, "stop_reason")).p;
		const struct json *now = find_row(rows, monday[0], "stop_reason", reason);
		const struct json *before = find_row(rows, monday[1], "stop_reason", reason);

		if (row == (now ? now : before))
			p->row[p->n_row++] = (struct panel_row){
				.name = reason,
				.value = {now ? number(now, "percent") : 0,
					  before ? number(before, "percent") : 0}};
	}
}

static void tabulate_weeks(const struct wording *w, const struct json *dashboard,
			   const struct layout *layout, const int64_t *monday, int n_week,
			   struct panel *p)
{
	const struct json *rows = json_get(dashboard, layout->member);

	p->row_head = translate(w, "Week");
	for (; p->n_column < PANEL_COLUMNS && layout->column[p->n_column].head; p->n_column++) {
		p->column[p->n_column] = layout->column[p->n_column];
		p->column[p->n_column].head = translate(w, layout->column[p->n_column].head);
	}
	for (int week = n_week - 1; week >= 0; week--) {
		struct panel_row *row = &p->row[p->n_row++];

		row->day = monday[week];
		row->name = week_name(w, dashboard, row->day);
		for (int i = 0; i < p->n_column; i++)
			row->value[i] =
				number(find_row(rows, row->day, "stage", p->column[i].stage),
				       p->column[i].member);
	}
}

/* ---- sentences ---- */

/* Says whether the view found a significant change. @was follows the name of the earlier week. */
static const char *comparison(const struct wording *w, const struct json *now,
			      const struct json *before, const char *was)
{
	const int64_t monday = day_of(before, "week");
	const char *week = day_of(now, "week") - monday == WEEK_DAYS
				   ? translate(w, "the week before")
				   : phrase(w, "the week of {0}", day_name(w, monday));

	if (json_kind(json_get(now, "changed")) == JSON_NULL)
		return phrase(w, "Too few jobs to compare with {0}.", week);
	return member_bool(now, "changed")
		       ? phrase(w, "A significant change from {0}{1}.", week, was)
		       : phrase(w, "No significant change from {0}{1}.", week, was);
}

static const char *wins_sentence(const struct wording *w, const struct json *now)
{
	const double n_win = number(now, "n_win"), n_loss = number(now, "n_loss");
	const double n_more = number(now, "n_more");

	if (n_win + n_loss == 0)
		return phrase(w, "The judge saw no difference in {0} pairs.",
			      count(w, now, "n_tie"));

	const char *rate = phrase(
		w, "The judge prefers it in {0} of {1} pairs (95% CI: {2} to {3}; {4} more tied).",
		percent(w, now, "win_percent"), panel_value(w, PANEL_COUNT, n_win + n_loss),
		percent(w, now, "low_percent"), percent(w, now, "high_percent"),
		count(w, now, "n_tie"));

	if (n_more == 0)
		return then(w, n_win > n_loss ? translate(w, "Yes.") : translate(w, "No."), rate);
	if (isnan(n_more))
		return then(w, translate(w, "Neither is ahead."), rate);
	return then(w, rate,
		    phrase(w, "About {0} more pairs would settle it.", count(w, now, "n_more")));
}

static const char *sentence(const struct wording *w, enum panel_kind kind, const struct json *now,
			    const struct json *before)
{
	const char *fact, *was;

	switch (kind) {
	case PANEL_ENDS:
		fact = phrase(w, "{0} of {1} jobs needed no review.",
			      percent(w, now, "automatic_percent"), count(w, now, "n_jobs"));
		was = percent(w, before, "automatic_percent");
		break;
	case PANEL_CHECKS:
		fact = phrase(w, "{0} of first drafts and {1} of final drafts failed a check.",
			      percent(w, now, "before_percent"), percent(w, now, "after_percent"));
		was = phrase(w, "{0} and {1}", percent(w, before, "before_percent"),
			     percent(w, before, "after_percent"));
		break;
	case PANEL_WINS:
		fact = wins_sentence(w, now);
		was = percent(w, before, "win_percent");
		break;
	case PANEL_TIMES:
		fact = phrase(w, "95% of jobs finish within {0}.",
			      panel_value(w, PANEL_MS, number(now, "p95_ms")));
		was = panel_value(w, PANEL_MS, number(before, "p95_ms"));
		break;
	default:
		fact = phrase(w, "{0}, compared with {1} for the first draft alone.",
			      money(w, now, "job_usd"), money(w, now, "one_shot_usd"));
		was = money(w, before, "job_usd");
	}
	return before ? then(w, fact, comparison(w, now, before, phrase(w, " ({0})", was))) : fact;
}

const struct panel *panel_make(const struct wording *w, const struct json *dashboard,
			       enum panel_kind kind)
{
	const struct layout *layout = &layouts[kind];
	const struct json *rows = json_get(dashboard, layout->member);
	const char *stage = layout->column[0].stage;
	struct panel *p = arena_alloc(w->a, sizeof(*p));
	int64_t monday[PANEL_WEEKS] = {0};
	const int n_week = list_weeks(rows, monday);

	p->heading = translate(w, layout->heading);
	if (n_week == 0) {
		p->sentence = kind == PANEL_WINS
				      ? translate(w, "Run draftmill judge to compare them.")
				      : translate(w, "No data yet.");
		return p;
	}
	if (kind == PANEL_ENDS)
		tabulate_ends(w, dashboard, monday, p);
	else
		tabulate_weeks(w, dashboard, layout, monday, n_week, p);

	const struct json *now = find_row(rows, monday[0], "stage", stage);
	const struct json *before = find_row(rows, monday[1], "stage", stage);

	p->sentence = sentence(w, kind, now, before);
	p->trend = before ? comparison(w, now, before, "") : NULL;
	if (monday[0] != day_of(dashboard, "this_week"))
		p->sentence = phrase(w, "Week of {0}: {1}", day_name(w, monday[0]), p->sentence);
	return p;
}

/* ---- is the loop worth it? ---- */

static const char *rounded_usd(const struct wording *w, double usd)
{
	return usd < WHOLE_USD_MIN ? panel_value(w, PANEL_USD, usd)
				   : arena_printf(w->a, "$%s", panel_value(w, PANEL_COUNT, usd)).p;
}

static const char *verdict(const struct wording *w, const struct json *one_shot,
			   const struct json *loop)
{
	const double extra = number(loop, "total_usd") - number(one_shot, "total_usd");
	const double n_defects = number(loop, "n_defects");
	const char *amount = rounded_usd(w, fabs(extra));
	const char *defects = n_defects == 1
				      ? translate(w, "1 defect")
				      : phrase(w, "{0} defects", count(w, loop, "n_defects"));

	if (n_defects == 0 && extra == 0)
		return translate(w, "No. It saved nothing and caught no defects.");
	if (n_defects == 0)
		return extra < 0 ? phrase(w, "Yes. It saved about {0}.", amount)
				 : phrase(w, "No. It cost {0} more and caught no defects.", amount);
	if (extra <= 0)
		return phrase(
			w, "Yes. It saved about {0} and caught {1} that checks alone would miss.",
			amount, defects);
	return phrase(w, "Not on cost alone. It cost {0} more and caught {1}, or {2} each.", amount,
		      defects, panel_value(w, PANEL_USD, extra / n_defects));
}

const struct worth *panels_worth(const struct wording *w, const struct json *dashboard)
{
	const struct json *one_shot = json_get(json_get(dashboard, "comparison"), "oneshot");
	const struct json *loop = json_get(json_get(dashboard, "comparison"), "loop");

	if (!loop)
		return NULL;

	const struct panel_column rows[WORTH_ROWS - 1] = {
		{translate(w, "Outputs released without review"), PANEL_COUNT, "n_released", NULL},
		{translate(w, "Sent to review"), PANEL_COUNT, "n_reviews", NULL},
		{translate(w, "Defects the critic caught"), PANEL_COUNT, "n_defects", NULL},
		{translate(w, "Model cost"), PANEL_USD, "model_usd", NULL},
		{phrase(w, "Review cost at {0} each", money(w, dashboard, "review_price_usd")),
		 PANEL_USD, "review_usd", NULL},
		{translate(w, "Total cost"), PANEL_USD, "total_usd", NULL},
	};
	struct worth *worth = arena_alloc(w->a, sizeof(*worth));

	*worth = (struct worth){
		.heading = translate(w, "Is the loop worth it?"),
		.verdict = verdict(w, one_shot, loop),
		.note = translate(w,
				  "One-shot is estimated from the first drafts of the same jobs. "
				  "Held outputs count as released, and defects are the critic's "
				  "serious findings in drafts that passed every check."),
		.cell[0] = {"", translate(w, "One-shot"), translate(w, "With the loop"),
			    translate(w, "Difference")},
	};
	for (int i = 0; i < WORTH_ROWS - 1; i++) {
		const double before = number(one_shot, rows[i].member);
		const double after = number(loop, rows[i].member);
		const char *sign = after > before ? "+" : after < before ? "-" : "";
		const char **cell = worth->cell[1 + i];

		cell[0] = rows[i].head;
		cell[1] = panel_value(w, rows[i].unit, before);
		cell[2] = panel_value(w, rows[i].unit, after);
		cell[3] = arena_printf(w->a, "%s%s", sign,
				       panel_value(w, rows[i].unit, fabs(after - before)))
				  .p;
	}
	return worth;
}

const char *panels_totals(const struct wording *w, const struct json *dashboard)
{
	return phrase(w, "In total, {0} jobs cost {1}, and {2} of them needed review.",
		      count(w, dashboard, "n_ended"), money(w, dashboard, "cost_usd"),
		      count(w, dashboard, "n_needs_review"));
}
