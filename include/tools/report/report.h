/*
 * tools/report/report.h - the reports of `draftmill report`.
 */
#ifndef TOOLS_REPORT_REPORT_H
#define TOOLS_REPORT_REPORT_H

#include "base/os/terminal.h"
#include "io/context.h"

struct report_options {
	const char *batch;  /* a batch or an evaluation; NULL: all batches */
	const char *period; /* a name from the view v_period, for a summary of it; may be NULL */
	bool wants_alerts;  /* report only the alerts and the advice, whatever the others are */
};

struct report {
	const struct json *figures; /* belongs to the context */
	void (*put_text)(const struct json *figures, struct terminal *);
	bool has_alerts;
};

/* Reads a report from one snapshot. An error, such as an unknown batch, goes to context_fail(). */
struct report report_read(struct context *, const struct report_options *);

#endif
