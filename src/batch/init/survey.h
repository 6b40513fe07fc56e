/*
 * batch/init/survey.h - reads an export into a table. A file without rows ends in context_fail().
 */
#ifndef BATCH_INIT_SURVEY_H
#define BATCH_INIT_SURVEY_H

#include "column.h"
#include "io/context.h"

/* Finds the columns and samples them. Returns false if the file is not in table->encoding, or is a
 * workbook that needs an answer about its sheet or its hidden rows. */
bool survey_columns(struct context *, struct table *);
/* If the file is one object and the ID columns are in a list, surveys that list's items as the
 * rows. Returns whether it has. */
bool survey_list_of_id(struct context *, struct table *);
/* Groups the rows by the ID columns, and finds the gaps and the columns that vary. */
void survey_jobs(struct context *, struct table *);

#endif
