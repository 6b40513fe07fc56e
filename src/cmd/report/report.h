/*
 * cmd/report/report.h - loads and prints the metrics of `draftmill report`.
 */
#ifndef CMD_REPORT_REPORT_H
#define CMD_REPORT_REPORT_H

#include "cmd/shared/command.h"

/* Reports on all jobs if @batch is NULL. The caller frees *out with json_free(). */
enum status report_load(struct pg *, const char *batch, int64_t review_cost_micro_usd,
			struct json **out, struct err *err) MUST_CHECK;

/* Prints the summary, which takes at most 24 lines of 80 columns, then the top issues and the
 * comparison with one-shot mode. */
void report_text(const struct json *report, struct terminal *);
/* Prints the same, every table that has data, and the weekly panels. */
void report_full_text(const struct json *report, struct terminal *);

/* ---- the parts of a report ---- */

void report_overview(struct terminal *, struct arena *, const struct json *report,
		     size_t n_issues_max);
/* For these two, @dashboard is the result of the SQL function report_panels(). */
void report_trends(struct terminal *, struct arena *, const struct json *dashboard);
/* Compares the loop with one-shot mode, if any job has gone through the loop. */
void report_worth(struct terminal *, struct arena *, const struct json *dashboard);

/* ---- layout.c ---- */

enum { SCREEN_COLUMNS = 80, GRID_COLUMNS = 7 };

struct grid_row {
	const char *cell[GRID_COLUMNS];
};

void report_heading(struct terminal *, const char *heading);
void report_note(struct terminal *, const char *text);
/* Prints a table whose first row is the header. The first column is aligned left and the others
 * right. A column without any values is omitted. */
void report_grid(struct terminal *, const struct grid_row *, size_t n_row);

#endif
