/*
 * batch/init/preview.h - tries the answers so far on the export.
 */
#ifndef BATCH_INIT_PREVIEW_H
#define BATCH_INIT_PREVIEW_H

#include "census.h"
#include "project.h"

/* Returns what `submit` would make of the export with the answers so far. Do not use `first`.
 * It also sets NAMES_SOURCE and MAY_BE_READ. */
struct census preview_count(struct project *);
/* Prints the type of each variable, its value in the first valid job, and its warnings. */
void preview_job(struct project *);

#endif
