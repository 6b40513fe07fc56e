/*
 * tools/report/outcomes.h - what became of a batch's jobs, for `draftmill report` and the web UI.
 */
#ifndef TOOLS_REPORT_OUTCOMES_H
#define TOOLS_REPORT_OUTCOMES_H

#include "io/db/query.h"

/* Reads the jobs in each state, the pass rates, the causes of reviews and the top issues of @batch,
 * or of all jobs if it is NULL. The query report_outcomes lists the members of *out, which the
 * caller frees with json_free(). Blocks, and fails like pg_query(). */
enum status outcomes_read(struct pg *, const char *batch, struct json **out, struct err *err);

#endif
