/*
 * ui/pages/figures.c - the page Figures: it draws the panels of db/panels.h as charts.
 *
 * This file computes the coordinates, and figures.html turns them into SVG. All lengths are in the
 * units of a drawing that is 360 wide.
 */
#include "ui/pages.h"

#include "db/panels.h"

#include <math.h>

#define NO_BREAK_SPACE "\u00a0"

/* A chart of lines. */
enum { LEFT = 58, RIGHT = 246, TOP = 12, BOTTOM = 142, DATES_Y = 162, CHART_HEIGHT = 168 };
enum { LABEL_X = RIGHT + 9, LABEL_HEIGHT = 15, TEXT_GAP = 6, BASELINE = 4, PATH_BYTES_MAX = 1000 };
/* A chart of bars. */
enum { BAR_X = 152, BAR_WIDTH = 160, BAR_HEIGHT = 12, BAR_STEP = 20, BARS_MAX = 8, TICK_OVER = 3 };

static const char *const line_classes[] = {"main", "second", "third", "fourth"};
/* So many of a panel's first columns are drawn. */
static const int n_lines[N_PANELS] = {
	[PANEL_CHECKS] = 2, [PANEL_WINS] = 1, [PANEL_TIMES] = 4, [PANEL_COST] = 2};
enum { WINS_LOW = 1, WINS_HIGH = 2 }; /* columns */

/* $1 is the batch and $2 the profile. The filter offers the 200 newest batches. */
static const char figures_sql[] =
	"with known as (select batch, profile, max(day) as day"
	" from draftmill.batch_sums('end') group by 1, 2)"
	"select json_build_object('figures', draftmill.figures($1, $2),"
	" 'profiles', array(select profile from draftmill.sums('end', null, null)"
	"  union select $2 where $2 is not null order by 1),"
	" 'batches', array(select batch from (select batch, day from known"
	"   where $2 is null or profile = $2"
	"   union all select $1, 'infinity' where $1 is not null) offered"
	"  group by 1 order by max(day) desc, 1 limit 200))";

struct chart {
	struct visit *v;
	const struct wording *wording;
	const struct panel *panel;
	enum panel_kind kind;
	double top; /* the value at the upper rule */
};

static const char *translate(void *owner, const char *english)
{
	const struct visit *v = owner;

	return words_find(v->desk->words, v->language, english);
}

static void put_measure(struct visit *v, const char *name, double measure)
{
	visit_put(v, name, arena_printf(v->a, "%.1f", measure).p);
}

static void put_caption(struct visit *v, double x, double y, const char *anchor, const char *text)
{
	json_open(&v->data, NULL, '{');
	put_measure(v, "x", x);
	put_measure(v, "y", y);
	visit_put(v, "anchor", anchor);
	visit_put(v, "tick", text);
	json_close(&v->data, '}');
}

static const char *row_name(const struct chart *c, int row)
{
	const char *name = c->panel->row[row].name;

	return c->kind == PANEL_ENDS ? words_entry(c->v, "short", name) : name;
}

static const char *cell(const struct chart *c, int row, int column)
{
	return panel_value(c->wording, c->panel->column[column].unit,
			   c->panel->row[row].value[column]);
}

/* ---- bars: the newest week, with a tick for the one before ---- */

static void draw_bars(const struct chart *c)
{
	struct visit *v = c->v;
	const struct panel *p = c->panel;
	const bool has_before = p->n_column > 1;
	double y = TEXT_GAP;

	json_open(&v->data, "bars", '[');
	for (int i = 0; i < p->n_row && i < BARS_MAX; i++, y += BAR_STEP) {
		const double width = BAR_WIDTH * p->row[i].value[0] / 100;
		const double before = BAR_WIDTH * p->row[i].value[1] / 100;

		json_open(&v->data, NULL, '{');
		visit_put(v, "bar", row_name(c, i));
		visit_put(v, "amount", cell(c, i, 0));
		put_measure(v, "x", BAR_X);
		put_measure(v, "y", y);
		put_measure(v, "w", width);
		put_measure(v, "h", BAR_HEIGHT);
		put_measure(v, "nx", BAR_X - TEXT_GAP);
		put_measure(v, "vx", BAR_X + fmax(width, before) + TEXT_GAP);
		put_measure(v, "ty", y + BAR_HEIGHT / 2.0 + BASELINE);
		if (has_before) {
			put_measure(v, "bx", BAR_X + before);
			put_measure(v, "by1", y - TICK_OVER);
			put_measure(v, "by2", y + BAR_HEIGHT + TICK_OVER);
		}
		json_close(&v->data, '}');
	}
	json_close(&v->data, ']');
	json_open(&v->data, "ticks_x", '[');
	if (has_before)
		put_caption(v, BAR_X, y + BAR_HEIGHT, "start",
			    say(v, "▎week of {day}", "day", p->column[1].head, NULL));
	json_close(&v->data, ']');
	put_measure(v, "height", fmax(y + BAR_STEP, CHART_HEIGHT));
}

/* ---- lines: a point for each week ---- */

/* Returns a round value that no line passes, and whose half is round too. */
static double top_of(const struct panel *p, enum panel_kind kind)
{
	static const double least[] = {[PANEL_PERCENT] = 2, [PANEL_MS] = 20, [PANEL_USD] = 0.00002};
	double most = kind == PANEL_WINS ? 100 : least[p->column[0].unit];

	for (int row = 0; row < p->n_row; row++)
		for (int line = 0; line < n_lines[kind]; line++)
			most = fmax(most, p->row[row].value[line]);

	const double step = 2 * pow(10, floor(log10(most / 2)));

	return step * ceil(most / step);
}

static double x_of(const struct chart *c, int row)
{
	const struct panel_row *week = c->panel->row;
	const double n_days = (double)(week[c->panel->n_row - 1].day - week[0].day);

	return n_days > 0 ? LEFT + (RIGHT - LEFT) * (double)(week[row].day - week[0].day) / n_days
			  : RIGHT;
}

static double y_of(const struct chart *c, double value)
{
	return BOTTOM - (BOTTOM - TOP) * value / c->top;
}

static void draw_axes(const struct chart *c)
{
	struct visit *v = c->v;
	const int last = c->panel->n_row - 1;
	const double middle = y_of(c, c->top / 2);

	put_measure(v, "height", CHART_HEIGHT);
	json_open(&v->data, "rules_y", '[');
	for (int half = 0; half <= 2; half++) {
		const double value = c->top * half / 2;

		json_open(&v->data, NULL, '{');
		put_measure(v, "x1", LEFT);
		put_measure(v, "x2", RIGHT);
		put_measure(v, "y", y_of(c, value));
		put_measure(v, "tx", LEFT - TEXT_GAP);
		put_measure(v, "ty", y_of(c, value) + BASELINE);
		visit_put(v, "tick", panel_value(c->wording, c->panel->column[0].unit, value));
		json_close(&v->data, '}');
	}
	json_close(&v->data, ']');
	json_open(&v->data, "ticks_x", '[');
	if (last > 0)
		put_caption(v, LEFT, DATES_Y, "start", row_name(c, 0));
	put_caption(v, RIGHT, DATES_Y, "end", row_name(c, last));
	if (c->kind == PANEL_WINS &&
	    fabs(y_of(c, c->panel->row[last].value[0]) - middle) >= LABEL_HEIGHT)
		put_caption(v, LABEL_X, middle + BASELINE, "start", say(v, "no difference", NULL));
	json_close(&v->data, ']');
}

static void draw_intervals(const struct chart *c)
{
	struct visit *v = c->v;

	json_open(&v->data, "spans", '[');
	for (int row = 0; row < c->panel->n_row; row++) {
		const double *value = c->panel->row[row].value;

		if (isnan(value[WINS_LOW]))
			continue;
		json_open(&v->data, NULL, '{');
		put_measure(v, "x", x_of(c, row));
		put_measure(v, "y1", y_of(c, value[WINS_LOW]));
		put_measure(v, "y2", y_of(c, value[WINS_HIGH]));
		json_close(&v->data, '}');
	}
	json_close(&v->data, ']');
}

struct line_end {
	int column, row;
	double y;
};

/* Finds the last point of each line that has one, from the top down. Returns their number. */
static int find_ends(const struct chart *c, struct line_end end[PANEL_COLUMNS])
{
	int n = 0;

	for (int column = 0; column < n_lines[c->kind]; column++) {
		int row = c->panel->n_row - 1;

		while (row >= 0 && isnan(c->panel->row[row].value[column]))
			row--;
		if (row < 0)
			continue;

		const double y = y_of(c, c->panel->row[row].value[column]);
		int place = n++;

		for (; place > 0 && end[place - 1].y > y; place--)
			end[place] = end[place - 1];
		end[place] = (struct line_end){.column = column, .row = row, .y = y};
	}
	return n;
}

static const char *path_of(const struct chart *c, int column)
{
	struct buf path = BUF(PATH_BYTES_MAX);

	for (int row = 0; row < c->panel->n_row; row++) {
		const double value = c->panel->row[row].value[column];

		if (!isnan(value))
			buf_printf(&path, "%s%.1f %.1f", path.n ? " L" : "M", x_of(c, row),
				   y_of(c, value));
	}
	return arena_take(c->v->a, &path).p;
}

static void draw_lines(const struct chart *c)
{
	struct visit *v = c->v;
	struct line_end end[PANEL_COLUMNS];
	const int n = find_ends(c, end);
	double label_y = -LABEL_HEIGHT;

	json_open(&v->data, "lines", '[');
	for (int i = 0; i < n; i++) {
		const int column = end[i].column;

		/* A label stays under the one before it, and leaves space for those after it. */
		label_y = fmin(fmax(end[i].y, label_y + LABEL_HEIGHT),
			       BOTTOM - LABEL_HEIGHT * (n - 1 - i));
		json_open(&v->data, NULL, '{');
		visit_put(v, "kind", line_classes[column]);
		visit_put(v, "d", path_of(c, column));
		put_measure(v, "cx", x_of(c, end[i].row));
		put_measure(v, "cy", end[i].y);
		put_measure(v, "lx", LABEL_X);
		put_measure(v, "ly", label_y + BASELINE);
		visit_put(v, "amount", cell(c, end[i].row, column));
		visit_put(v, "label", c->panel->column[column].head);
		json_close(&v->data, '}');
	}
	json_close(&v->data, ']');
}

/* ---- the page ---- */

static void put_item(struct visit *v, const char *name, const char *text)
{
	json_open(&v->data, NULL, '{');
	visit_put(v, name, text);
	json_close(&v->data, '}');
}

static void put_table(const struct chart *c)
{
	struct visit *v = c->v;
	const struct panel *p = c->panel;

	json_open(&v->data, "heads", '[');
	put_item(v, "head", p->row_head);
	for (int column = 0; column < p->n_column; column++)
		put_item(v, "head", p->column[column].head);
	json_close(&v->data, ']');
	json_open(&v->data, "rows", '[');
	for (int row = 0; row < p->n_row; row++) {
		json_open(&v->data, NULL, '{');
		visit_put(v, "row", row_name(c, row));
		json_open(&v->data, "cells", '[');
		for (int column = 0; column < p->n_column; column++)
			put_item(v, "cell", cell(c, row, column));
		json_close(&v->data, ']');
		json_close(&v->data, '}');
	}
	json_close(&v->data, ']');
}

static void put_panel(struct visit *v, const struct wording *wording, const struct json *figures,
		      enum panel_kind kind)
{
	const struct panel *p = panel_make(wording, figures, kind);
	const struct chart chart = {
		.v = v, .wording = wording, .panel = p, .kind = kind, .top = top_of(p, kind)};

	json_put_int(&v->data, "panel", kind + 1);
	visit_put(v, "heading", p->heading);
	visit_put(v, "sentence", p->sentence);
	if (p->n_row == 0)
		return;
	put_table(&chart);
	if (kind == PANEL_ENDS) {
		draw_bars(&chart);
		return;
	}
	draw_axes(&chart);
	draw_lines(&chart);
	if (kind == PANEL_WINS)
		draw_intervals(&chart);
}

static void put_choices(struct visit *v, const struct json *answer, const char *name,
			const char *chosen)
{
	const struct json *choices = json_get(answer, name);

	json_open(&v->data, name, '[');
	for (size_t i = 0; i < json_size(choices); i++) {
		const struct str choice = json_str(json_item(choices, i));

		json_open(&v->data, NULL, '{');
		json_put_str(&v->data, "choice", choice);
		json_put_bool(&v->data, "chosen", chosen && str_is(choice, chosen));
		json_close(&v->data, '}');
	}
	json_close(&v->data, ']');
}

static void figures_get(struct visit *v)
{
	const char *batch = visit_field(v, "batch"), *profile = visit_field(v, "profile");
	const struct wording wording = {
		.a = v->a, .translate = translate, .owner = v, .gap = translate(v, NO_BREAK_SPACE)};
	const struct json *answer = visit_ask(v, figures_sql, batch, profile);
	const struct json *figures = json_get(answer, "figures");

	put_choices(v, answer, "profiles", profile);
	put_choices(v, answer, "batches", batch);
	visit_put(v, "verdict", panels_worth(&wording, figures));
	visit_put(v, "totals", panels_totals(&wording, figures));
	json_open(&v->data, "panels", '[');
	for (enum panel_kind kind = 0; kind < N_PANELS; kind++) {
		json_open(&v->data, NULL, '{');
		put_panel(v, &wording, figures, kind);
		json_close(&v->data, '}');
	}
	json_close(&v->data, ']');
	visit_page(v, HTTP_OK, "figures", say(v, "Figures", NULL));
}

const struct page figures_page = {
	.name = "figures",
	.title = "Figures",
	.route[0] = {.method = "GET", .path = "/figures", .handle = figures_get},
};
