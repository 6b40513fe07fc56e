/*
 * db/panels.h - the five dashboard panels, shared by `report` and the web UI.
 *
 * The SQL function dashboard() computes every number. This module only formats them, so the
 * terminal, the web UI and the views always agree.
 */
#ifndef DB_PANELS_H
#define DB_PANELS_H

#include "base/json.h"
#include "loop/stop_reason.h"

enum panel_kind { PANEL_ENDS, PANEL_CHECKS, PANEL_WINS, PANEL_TIMES, PANEL_COST, N_PANELS };
enum panel_unit { PANEL_COUNT, PANEL_PERCENT, PANEL_MS, PANEL_USD };
enum { PANEL_WEEKS = 12, PANEL_ROWS = PANEL_WEEKS + N_STOP_REASONS, PANEL_COLUMNS = 6 };

/* The language of the results, and the arena that owns them. */
struct wording {
	struct arena *a; /* owns everything that this module returns */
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
	double value[PANEL_COLUMNS]; /* NAN if there is no data */
};

/* The rows are the latest weeks with data, oldest first. In PANEL_ENDS the rows are stop reasons,
 * most frequent first, and the columns are the latest two weeks. */
struct panel {
	const char *heading, *row_head;
	const char *sentence; /* the latest week's values and trend */
	const char *trend;    /* the trend alone; NULL if there is no earlier week */
	struct panel_column column[PANEL_COLUMNS];
	struct panel_row row[PANEL_ROWS];
	int n_column, n_row;
};

/* @dashboard is the result of the SQL function dashboard(). */
const struct panel *panel_make(const struct wording *, const struct json *dashboard,
			       enum panel_kind);

enum { WORTH_ROWS = 7, WORTH_COLUMNS = 4 };

/* The answer to "Is the loop worth it?", and the table behind it, whose first row is its header. */
struct worth {
	const char *heading, *verdict, *note;
	const char *cell[WORTH_ROWS][WORTH_COLUMNS];
};

/* Compares the loop with one-shot mode. Returns NULL if no job has gone through the loop. */
const struct worth *panels_worth(const struct wording *, const struct json *dashboard);

/* States the total cost and how many jobs needed review. */
const char *panels_totals(const struct wording *, const struct json *dashboard);

/* Formats a rounded value with its unit, or a dash for NAN. */
const char *panel_value(const struct wording *, enum panel_unit, double value);

#endif
