/*
 * batch/files/summaries.h - recognizes the rows of a table that sum or average the rows above them.
 */
#ifndef BATCH_FILES_SUMMARIES_H
#define BATCH_FILES_SUMMARIES_H

#include "base/core/str.h"

struct summaries;

/* The caller frees the result with free(). */
struct summaries *summaries_new(void);

/* Takes the next row of the table, and returns whether it is a summary. Each of the @cells ends
 * with a NUL. @is_hidden says that a workbook hides the row, so that a total may leave it out. */
bool summaries_add(struct summaries *, struct str cells, bool is_hidden);

#endif
