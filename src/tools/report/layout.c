/*
 * tools/report/layout.c - the headings, notes and tables of a report.
 */
#include "layout.h"

#include <sys/param.h>

void report_note(struct terminal *term, const char *text)
{
	terminal_printf(term, "  ");
	terminal_wrap(term, 2, SCREEN_COLUMNS, text);
}

void report_grid(struct terminal *term, const struct grid_row *row, size_t n_row)
{
	int width[GRID_COLUMNS] = {0};

	for (int c = 0; c < GRID_COLUMNS && row[0].cell[c]; c++) {
		bool has_value = false;

		for (size_t r = 0; r < n_row; r++) {
			const int n = (int)strlen(row[r].cell[c]);

			width[c] = MAX(n, width[c]);
			has_value |= r > 0 && n > 0 && strcmp(row[r].cell[c], "-") != 0;
		}
		if (!has_value)
			width[c] = 0;
	}
	for (size_t r = 0; r < n_row; r++) {
		for (int c = 0; c < GRID_COLUMNS; c++)
			if (width[c])
				buf_printf(&term->text, "  %*s", c ? width[c] : -width[c],
					   *row[r].cell[c] || r == 0 ? row[r].cell[c] : "-");
		terminal_printf(term, "\n");
	}
}

void report_heading(struct terminal *term, const char *heading)
{
	terminal_printf(term, "\n");
	terminal_style(term, TERMINAL_BOLD);
	terminal_printf(term, "%s", heading);
	terminal_style(term, TERMINAL_PLAIN);
	terminal_printf(term, "\n");
}
