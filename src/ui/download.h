/*
 * ui/download.h - responds with a CSV file of any size, which is read while it is sent.
 */
#ifndef UI_DOWNLOAD_H
#define UI_DOWNLOAD_H

#include "request.h"

/* Returns NAME + ENDING + ".csv", for a @name that a user has chosen. */
const char *download_name(struct arena *, const char *name, const char *ending);

/* Both queries take @param, run in one snapshot, and return rows as tools/export/export.h describes
 * them. Those of @columns_sql only name the columns. The file is called @name. This takes over an
 * operator's database connection, so it must be the handler's last call. */
void download_csv(struct ui_request *, const char *name, const char *batch, const char *columns_sql,
		  const char *rows_sql, const char *param);
/* The same with the held texts that match a @filter of the jobs page; see
 * batch/control/reading_copy.h. */
void download_to_read(struct ui_request *, const char *name, const char *batch, const char *filter);

/* Logs that the user gets a file. @batch is NULL if it may have any, and @job_no unless it has a
 * single job. The two functions above call this. */
void download_log(const struct ui_request *, const char *batch, const char *job_no);

#endif
