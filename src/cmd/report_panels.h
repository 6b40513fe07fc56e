/*
 * cmd/report_panels.h - the five weekly panels of `report`, and its comparison with one-shot mode.
 *
 * The SQL function dashboard() computes every number. This module only formats them, so the
 * terminal and the views always agree. Results are allocated in the given arena.
 */
#ifndef CMD_REPORT_PANELS_H
#define CMD_REPORT_PANELS_H

#include "base/json.h"
#include "loop/stop_reason.h"

enum panel_kind { PANEL_ENDS, PANEL_CHECKS, PANEL_WINS, PANEL_TIMES, PANEL_COST, N_PANELS };
enum panel_unit { PANEL_COUNT, PANEL_PERCENT, PANEL_MS, PANEL_USD };
enum { PANEL_WEEKS = 4, PANEL_ROWS = PANEL_WEEKS + N_STOP_REASONS, PANEL_COLUMNS = 6 };

struct panel_column {
	const char *head;
	enum panel_unit unit;
	const char *member; /* the column of the view */
	const char *stage;  /* PANEL_TIMES: the row of the view */
};

struct panel_row {
	const char *name;	     /* a week; in PANEL_ENDS a stop reason */
	double value[PANEL_COLUMNS]; /* NAN if there is no data */
};

/* The rows are the latest weeks with data, oldest first. In PANEL_ENDS the rows are stop reasons,
 * most frequent first, and the columns are the latest two weeks. */
struct panel {
	const char *heading, *row_head;
	const char *trend; /* whether the latest week has changed; NULL if it is the only one */
	struct panel_column column[PANEL_COLUMNS];
	struct panel_row row[PANEL_ROWS];
	int n_column, n_row;
};

/* @dashboard is the result of the SQL function dashboard(). */
const struct panel *panel_make(struct arena *, const struct json *dashboard, enum panel_kind);

enum { WORTH_ROWS = 7, WORTH_COLUMNS = 4 };

/* The answer to "Is the loop worth it?", and the table behind it, whose first row is its header. */
struct worth {
	const char *heading, *verdict;
	const char *cell[WORTH_ROWS][WORTH_COLUMNS];
};

/* Compares the loop with one-shot mode. Returns NULL if no job has gone through the loop. */
const struct worth *panels_worth(struct arena *, const struct json *dashboard);

/* Formats a rounded value with its unit, or a dash for NAN. */
const char *panel_value(struct arena *, enum panel_unit, double value);

#endif
