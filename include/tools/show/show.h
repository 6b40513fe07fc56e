/*
 * tools/show/show.h - renders a job's history for a terminal.
 */
#ifndef TOOLS_SHOW_SHOW_H
#define TOOLS_SHOW_SHOW_H

#include "base/os/terminal.h"
#include "tools/history/job_history.h"

enum show_format {
	SHOW_BRIEF, /* the status, the output and a compact history */
	SHOW_FULL,  /* also whole drafts, the task, the calls with their bodies, and the events */
	SHOW_JSON,
};

/* Warns if the job fails verification. This also works after a failed job_history_read(). */
void show_warning(const struct job_history *, struct terminal *);

/* Prints the job or dead letter, or else the list of matches. Returns NULL, or an error message if
 * the name has matched nothing or too much. */
const char *show_print(const struct job_history *, enum show_format, struct terminal *);

#endif
