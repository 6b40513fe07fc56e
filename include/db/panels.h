/*
 * db/panels.h - the five panels and the closing sentence, for `report` and for the web UI.
 *
 * The SQL function dashboard() computes every number. This module only words them, so the terminal
 * and the web UI cannot differ from the views or from each other.
 */
#ifndef DB_PANELS_H
#define DB_PANELS_H

#include "base/json.h"
#include "loop/stop_reason.h"

enum panel_kind { PANEL_ENDS, PANEL_CHECKS, PANEL_WINS, PANEL_TIMES, PANEL_COST, N_PANELS };
enum panel_unit { PANEL_COUNT, PANEL_PERCENT, PANEL_MS, PANEL_USD };
enum { PANEL_WEEKS = 12, PANEL_ROWS = PANEL_WEEKS + N_STOP_REASONS, PANEL_COLUMNS = 6 };

/* Where texts are made, and in which language. */
struct wording {
	struct arena *a; /* holds all that this module returns */
	const char *(*translate)(void *owner, const char *english); /* NULL: English */
	void *owner;
	const char *gap; /* between a number and its unit */
};

struct panel_column {
	const char *head;
	enum panel_unit unit;
	const char *member; /* the column of the view */
	const char *stage;  /* PANEL_TIMES: the row of the view */
};

struct panel_row {
	const char *name;	     /* a week; in PANEL_ENDS a stop reason, not translated */
	int64_t day;		     /* the week's Monday, in days since 1970 */
	double value[PANEL_COLUMNS]; /* NAN: there is none */
};

/* The rows are the newest weeks that have figures, oldest first. PANEL_ENDS has the commonest stop
 * reason first, and its columns are the newest week and the one before. */
struct panel {
	const char *heading, *sentence, *row_head;
	struct panel_column column[PANEL_COLUMNS];
	struct panel_row row[PANEL_ROWS];
	int n_column, n_row;
};

/* @dashboard is the answer of the SQL function dashboard(). */
const struct panel *panel_make(const struct wording *, const struct json *dashboard,
			       enum panel_kind);

/* One sentence: whether the loop is worth its money. */
const char *panels_worth(const struct wording *, const struct json *dashboard);

/* One sentence: what was spent in all, and how many texts took a person. */
const char *panels_totals(const struct wording *, const struct json *dashboard);

/* A value with its unit, rounded for people. NAN gives a dash. */
const char *panel_value(const struct wording *, enum panel_unit, double value);

#endif
