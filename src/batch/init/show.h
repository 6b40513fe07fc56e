/*
 * batch/init/show.h - shows the text of an export on a terminal.
 */
#ifndef BATCH_INIT_SHOW_H
#define BATCH_INIT_SHOW_H

#include "column.h"

/* Returns @text with its control characters escaped. */
const char *printable(struct arena *, struct str text);
/* Returns "1,312 rows". */
const char *counted(struct arena *, int64_t n, const char *noun);
/* Returns how many columns of a terminal @text takes. */
int display_width(const char *text);

/* Prints @text and a space, and breaks lines between words instead of within them. */
void print_prompt(struct arena *, struct str text);
/* Prints a column's number, @label in @width columns, and as much of @text as fits the screen. */
void show_line(const struct table *, const struct column *, const char *label, int width,
	       const char *text);
/* Prints each column's number and name, and a sample. */
void show_columns(const struct table *);

#endif
