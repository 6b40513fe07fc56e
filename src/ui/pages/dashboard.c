/*
 * ui/pages/dashboard.c - the dashboard page, which draws the panels of db/panels.h as charts.
 *
 * This file computes the coordinates, and dashboard.html turns them into SVG. All lengths are in
 * the units of a viewBox that is 360 wide.
 */
#include "ui/pages.h"

#include "db/panels.h"

#include <math.h>

#define NO_BREAK_SPACE "\u00a0"

/* Line chart layout. */
enum { LEFT = 58, RIGHT = 246, TOP = 12, BOTTOM = 142, DATES_Y = 162, CHART_HEIGHT = 168 };
enum { LABEL_X = RIGHT + 9, LABEL_HEIGHT = 15, TEXT_GAP = 6, BASELINE = 4, PATH_BYTES_MAX = 1000 };
/* Bar chart layout. */
enum { BAR_X = 152, BAR_WIDTH = 160, BAR_HEIGHT = 12, BAR_STEP = 20, BARS_MAX = 8, TICK_OVER = 3 };

static const char *const line_classes[] = {"main", "second", "third", "fourth"};
/* The number of leading columns that each panel draws as lines. */
static const int n_lines[N_PANELS] = {
	[PANEL_CHECKS] = 2, [PANEL_WINS] = 1, [PANEL_TIMES] = 4, [PANEL_COST] = 2};
enum { WINS_LOW = 1, WINS_HIGH = 2 }; /* columns */

struct chart {
	struct ui_request *req;
	const struct wording *wording;
	const struct panel *panel;
	enum panel_kind kind;
	double top; /* the value at the top grid line */
};

static const char *translate_panel(void *owner, const char *english)
{
	const struct ui_request *req = owner;

	return translate(req, english);
}

static void put_measure(struct ui_request *req, const char *name, double measure)
{
	request_put(req, name, arena_printf(req->a, "%.1f", measure).p);
}

static void put_caption(struct ui_request *req, double x, double y, const char *anchor,
			const char *text)
{
	json_open(&req->data, NULL, '{');
	put_measure(req, "x", x);
	put_measure(req, "y", y);
	request_put(req, "anchor", anchor);
	request_put(req, "tick", text);
	json_close(&req->data, '}');
}

static const char *row_name(const struct chart *c, int row)
{
	const char *name = c->panel->row[row].name;

	return c->kind == PANEL_ENDS ? translate_name(c->req, "short", name) : name;
}

static const char *cell(const struct chart *c, int row, int column)
{
	return panel_value(c->wording, c->panel->column[column].unit,
			   c->panel->row[row].value[column]);
}

/* ---- bar chart: the latest week, with a tick for the previous week ---- */

static void draw_bars(const struct chart *c)
{
	struct ui_request *req = c->req;
	const struct panel *p = c->panel;
	const bool has_before = p->n_column > 1;
	double y = TEXT_GAP;

	json_open(&req->data, "bars", '[');
	for (int i = 0; i < p->n_row && i < BARS_MAX; i++, y += BAR_STEP) {
		const double width = BAR_WIDTH * p->row[i].value[0] / 100;
		const double before = BAR_WIDTH * p->row[i].value[1] / 100;

		json_open(&req->data, NULL, '{');
		request_put(req, "bar", row_name(c, i));
		request_put(req, "amount", cell(c, i, 0));
		put_measure(req, "x", BAR_X);
		put_measure(req, "y", y);
		put_measure(req, "w", width);
		put_measure(req, "h", BAR_HEIGHT);
		put_measure(req, "nx", BAR_X - TEXT_GAP);
		put_measure(req, "vx", BAR_X + fmax(width, before) + TEXT_GAP);
		put_measure(req, "ty", y + BAR_HEIGHT / 2.0 + BASELINE);
		if (has_before) {
			put_measure(req, "bx", BAR_X + before);
			put_measure(req, "by1", y - TICK_OVER);
			put_measure(req, "by2", y + BAR_HEIGHT + TICK_OVER);
		}
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
	json_open(&req->data, "ticks_x", '[');
	if (has_before)
		put_caption(req, BAR_X, y + BAR_HEIGHT, "start",
			    tr(req, "▎week of {day}", "day", p->column[1].head, NULL));
	json_close(&req->data, ']');
	put_measure(req, "height", fmax(y + BAR_STEP, CHART_HEIGHT));
}

/* ---- line chart: one point per week ---- */

/* Returns the top of the y axis: a round value that no line exceeds, with a round midpoint. */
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
	struct ui_request *req = c->req;
	const int last = c->panel->n_row - 1;
	const double middle = y_of(c, c->top / 2);

	put_measure(req, "height", CHART_HEIGHT);
	json_open(&req->data, "rules_y", '[');
	for (int half = 0; half <= 2; half++) {
		const double value = c->top * half / 2;

		json_open(&req->data, NULL, '{');
		put_measure(req, "x1", LEFT);
		put_measure(req, "x2", RIGHT);
		put_measure(req, "y", y_of(c, value));
		put_measure(req, "tx", LEFT - TEXT_GAP);
		put_measure(req, "ty", y_of(c, value) + BASELINE);
		request_put(req, "tick", panel_value(c->wording, c->panel->column[0].unit, value));
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
	json_open(&req->data, "ticks_x", '[');
	if (last > 0)
		put_caption(req, LEFT, DATES_Y, "start", row_name(c, 0));
	put_caption(req, RIGHT, DATES_Y, "end", row_name(c, last));
	if (c->kind == PANEL_WINS &&
	    fabs(y_of(c, c->panel->row[last].value[0]) - middle) >= LABEL_HEIGHT)
		put_caption(req, LABEL_X, middle + BASELINE, "start",
			    tr(req, "no difference", NULL));
	json_close(&req->data, ']');
}

static void draw_intervals(const struct chart *c)
{
	struct ui_request *req = c->req;

	json_open(&req->data, "spans", '[');
	for (int row = 0; row < c->panel->n_row; row++) {
		const double *value = c->panel->row[row].value;

		if (isnan(value[WINS_LOW]))
			continue;
		json_open(&req->data, NULL, '{');
		put_measure(req, "x", x_of(c, row));
		put_measure(req, "y1", y_of(c, value[WINS_LOW]));
		put_measure(req, "y2", y_of(c, value[WINS_HIGH]));
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

struct line_end {
	int column, row;
	double y;
};

/* Finds the last point of each nonempty line, sorted from top to bottom. Returns the count. */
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
		int at = n++;

		for (; at > 0 && end[at - 1].y > y; at--)
			end[at] = end[at - 1];
		end[at] = (struct line_end){.column = column, .row = row, .y = y};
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
	return arena_take(c->req->a, &path).p;
}

static void draw_lines(const struct chart *c)
{
	struct ui_request *req = c->req;
	struct line_end end[PANEL_COLUMNS];
	const int n = find_ends(c, end);
	double label_y = -LABEL_HEIGHT;

	json_open(&req->data, "lines", '[');
	for (int i = 0; i < n; i++) {
		const int column = end[i].column;

		/* Keep each label below the previous one, and leave space for the rest. */
		label_y = fmin(fmax(end[i].y, label_y + LABEL_HEIGHT),
			       BOTTOM - LABEL_HEIGHT * (n - 1 - i));
		json_open(&req->data, NULL, '{');
		request_put(req, "kind", line_classes[column]);
		request_put(req, "d", path_of(c, column));
		put_measure(req, "cx", x_of(c, end[i].row));
		put_measure(req, "cy", end[i].y);
		put_measure(req, "lx", LABEL_X);
		put_measure(req, "ly", label_y + BASELINE);
		request_put(req, "amount", cell(c, end[i].row, column));
		request_put(req, "label", c->panel->column[column].head);
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

/* ---- the page ---- */

static void put_item(struct ui_request *req, const char *name, const char *text)
{
	json_open(&req->data, NULL, '{');
	request_put(req, name, text);
	json_close(&req->data, '}');
}

static void put_table(const struct chart *c)
{
	struct ui_request *req = c->req;
	const struct panel *p = c->panel;

	json_open(&req->data, "heads", '[');
	put_item(req, "head", p->row_head);
	for (int column = 0; column < p->n_column; column++)
		put_item(req, "head", p->column[column].head);
	json_close(&req->data, ']');
	json_open(&req->data, "rows", '[');
	for (int row = 0; row < p->n_row; row++) {
		json_open(&req->data, NULL, '{');
		request_put(req, "row", row_name(c, row));
		json_open(&req->data, "cells", '[');
		for (int column = 0; column < p->n_column; column++)
			put_item(req, "cell", cell(c, row, column));
		json_close(&req->data, ']');
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

static void put_panel(struct ui_request *req, const struct wording *wording,
		      const struct json *dashboard, enum panel_kind kind)
{
	const struct panel *p = panel_make(wording, dashboard, kind);
	const struct chart chart = {
		.req = req, .wording = wording, .panel = p, .kind = kind, .top = top_of(p, kind)};

	json_put_int(&req->data, "panel", kind + 1);
	request_put(req, "heading", p->heading);
	request_put(req, "sentence", p->sentence);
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

static void put_worth(struct ui_request *req, const struct worth *worth)
{
	if (!worth)
		return;
	request_put(req, "worth", worth->heading);
	request_put(req, "verdict", worth->verdict);
	request_put(req, "worth_note", worth->note);
	json_open(&req->data, "modes", '[');
	for (int column = 1; column < WORTH_COLUMNS; column++)
		put_item(req, "head", worth->cell[0][column]);
	json_close(&req->data, ']');
	json_open(&req->data, "compared", '[');
	for (int row = 1; row < WORTH_ROWS; row++) {
		json_open(&req->data, NULL, '{');
		request_put(req, "row", worth->cell[row][0]);
		json_open(&req->data, "cells", '[');
		for (int column = 1; column < WORTH_COLUMNS; column++)
			put_item(req, "cell", worth->cell[row][column]);
		json_close(&req->data, ']');
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

static void put_choices(struct ui_request *req, const struct json *answer, const char *name,
			const char *chosen)
{
	const struct json *choices = json_get(answer, name);

	json_open(&req->data, name, '[');
	for (size_t i = 0; i < json_size(choices); i++) {
		const struct str choice = json_str(json_item(choices, i));

		json_open(&req->data, NULL, '{');
		json_put_str(&req->data, "choice", choice);
		json_put_bool(&req->data, "chosen", chosen && str_is(choice, chosen));
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

static void dashboard_get(struct ui_request *req)
{
	const char *batch = request_field(req, "batch"), *profile = request_field(req, "profile");
	const struct wording wording = {.a = req->a,
					.translate = translate_panel,
					.owner = req,
					.gap = translate(req, NO_BREAK_SPACE)};
	const char *price =
		arena_printf(req->a, "%lld", (long long)req->ui->setup.review_cost_micro_usd).p;
	const struct json *answer = request_query(req, SQL(ui_dashboard), batch, profile, price);
	const struct json *dashboard = json_get(answer, "dashboard");

	put_choices(req, answer, "profiles", profile);
	put_choices(req, answer, "batches", batch);
	put_worth(req, panels_worth(&wording, dashboard));
	request_put(req, "totals", panels_totals(&wording, dashboard));
	json_open(&req->data, "panels", '[');
	for (enum panel_kind kind = 0; kind < N_PANELS; kind++) {
		json_open(&req->data, NULL, '{');
		put_panel(req, &wording, dashboard, kind);
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
	request_page(req, HTTP_OK, "dashboard", tr(req, "Figures", NULL));
}

const struct page dashboard_page = {
	.title = "Figures",
	.route[0] = {.method = "GET", .path = "/dashboard", .handle = dashboard_get},
};
