/*
 * tools/report/report.h - prints the metrics of `draftmill report`.
 */
#ifndef TOOLS_REPORT_REPORT_H
#define TOOLS_REPORT_REPORT_H

#include "cmd/command.h"

/* Prints the result of the query report_metrics: the summary, which takes at most 24 lines of 80
 * columns, then the top issues, the review decisions, spending, the critic's figures, the judge's
 * answer, and the comparison of A/B arms. */
void report_text(const struct json *report, struct terminal *);
/* The same for the query report_period. */
void report_period_text(const struct json *report, struct terminal *);

/* ---- the parts of a report ---- */

#define RECOUNT_ADVICE "To recount them, see \"Daily rollups\" in config/manual/database.md."

/* Prints nothing if nothing was spent. */
void report_spending(struct terminal *, const struct json *spending);
/* Prints nothing unless a job has gone through the loop. */
void report_flags(struct terminal *, struct arena *, const struct json *report);
/* Prints nothing unless the critic has flagged a draft, or the judge has compared some. */
void report_worth(struct terminal *, struct arena *, const struct json *report);
/* Prints the rows of the SQL function quality_advice(), if there are any. */
void report_advice(struct terminal *, const struct json *advice);
/* Prints nothing if the list is empty. */
void report_arms(struct terminal *, struct arena *, const struct json *arms);

/* ---- layout.c ---- */

enum { SCREEN_COLUMNS = 80, GRID_COLUMNS = 5 };

struct grid_row {
	const char *cell[GRID_COLUMNS];
};

void report_heading(struct terminal *, const char *heading);
void report_note(struct terminal *, const char *text);
/* Prints a table whose first row is the header. The first column is aligned left and the others
 * right. A column without any values is omitted. */
void report_grid(struct terminal *, const struct grid_row *, size_t n_row);

#endif
