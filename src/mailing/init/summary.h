/*
 * mailing/init/summary.h - the last output of `init`.
 */
#ifndef MAILING_INIT_SUMMARY_H
#define MAILING_INIT_SUMMARY_H

#include "census.h"
#include "project.h"

/* Call it after project_write(), whose result is @note. */
void summary_print(const struct project *, const struct census *, const char *note);

#endif
