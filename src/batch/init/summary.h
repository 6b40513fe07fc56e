/*
 * batch/init/summary.h - the last output of `init`.
 */
#ifndef BATCH_INIT_SUMMARY_H
#define BATCH_INIT_SUMMARY_H

#include "census.h"
#include "project.h"

/* Call it after project_write(), whose result is @note. */
void summary_print(const struct project *, const struct census *, const char *note);

#endif
