/*
 * batch/files/sheet_rows.h - reads the table of an .xlsx workbook, for rowfile.c.
 */
#ifndef BATCH_FILES_SHEET_ROWS_H
#define BATCH_FILES_SHEET_ROWS_H

#include "base/core/arena.h"
#include "batch/files/rowfile.h"
#include "summaries.h"

#include <stdio.h>

struct sheet_rows;

/* Chooses the sheet, and sets the layout. All arguments are borrowed. If sheet_rows_status() is not
 * ST_OK after any call, @err says why. */
struct sheet_rows *sheet_rows_open(struct arena *, FILE *, const struct rowfile_options *,
				   struct layout *, struct err *err);
void sheet_rows_close(struct sheet_rows *); /* accepts NULL */
enum status sheet_rows_status(const struct sheet_rows *);

/* Returns false at the end. The row's text is absent if it is too large. */
bool sheet_rows_next(struct sheet_rows *, struct file_row *row);
/* Passes the row that was returned last to summaries_add(). */
bool sheet_rows_is_summary(struct sheet_rows *, struct summaries *);
void sheet_rows_rewind(struct sheet_rows *);
/* Returns how far reading has come, from 0 to 1. */
double sheet_rows_progress(const struct sheet_rows *);

#endif
