/*
 * tools/report/layout.h - the headings, notes and tables of a report.
 */
#ifndef TOOLS_REPORT_LAYOUT_H
#define TOOLS_REPORT_LAYOUT_H

#include "base/os/terminal.h"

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
