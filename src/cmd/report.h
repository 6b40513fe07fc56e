/*
 * cmd/report.h - loads and prints the metrics of `draftmill report`.
 */
#ifndef CMD_REPORT_H
#define CMD_REPORT_H

#include "cmd/shared/command.h"

/* Reports on all jobs if @batch is NULL. The caller frees *out with json_free(). */
enum status report_load(struct pg *, const char *batch, int64_t review_cost_micro_usd,
			struct json **out, struct err *err) MUST_CHECK;

/* Prints the summary, which takes at most 24 lines of 80 columns, then the top issues and the
 * comparison with one-shot mode. */
void report_text(const struct json *report, struct terminal *);
/* Prints the same, every table that has data, and the weekly panels. */
void report_full_text(const struct json *report, struct terminal *);

#endif
