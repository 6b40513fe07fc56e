/*
 * cmd/report.h - the two halves of `draftmill report`, which its unit test calls apart.
 */
#ifndef CMD_REPORT_H
#define CMD_REPORT_H

#include "cmd/shared/command.h"

/* Reports on all jobs if @batch is NULL. The caller frees *out with json_free(). */
enum status report_load(struct pg *, const char *batch, struct json **out,
			struct err *err) MUST_CHECK;
void report_text(const struct json *report, struct terminal *);

#endif
