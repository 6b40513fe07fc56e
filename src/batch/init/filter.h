/*
 * batch/init/filter.h - asks which rows get a job.
 */
#ifndef BATCH_INIT_FILTER_H
#define BATCH_INIT_FILTER_H

#include "ask.h"
#include "base/os/terminal.h"
#include "project.h"

/* Marks the columns that decide whether a row is kept as FILTERS, and sets their choices. */
void ask_filter(struct dialogue *, struct project *);
/* Names the amounts for which an email would be written even if they are zero, and the dates
 * that lie on both sides of today. */
void filter_warn(struct plan *, struct terminal *);

#endif
