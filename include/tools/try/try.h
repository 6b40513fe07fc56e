/*
 * tools/try/try.h - runs a few jobs against the real models, without Kafka or a database.
 */
#ifndef TOOLS_TRY_TRY_H
#define TOOLS_TRY_TRY_H

#include "batch/files/rowfile.h"
#include "io/context.h"

struct try_options {
	const char *path; /* of the input; "-" is standard input */
	enum row_format format;
	struct str today;    /* absent: the current day */
	const char *profile; /* for jobs that name none; NULL: the only one, if there is just one */
	const char *mapping; /* NULL: the input has jobs, not events */
	const char *arm;     /* NULL: each job gets its own */
	int64_t n_first;     /* how many valid jobs to run, or to print in a dry run */
	bool has_first;	     /* the user chose that number */
	bool is_verbose, is_dry_run;
	const char *out_path;	/* for the results; may be NULL */
	const char *calls_path; /* for each request and response; may be NULL */
	struct str send_to;	/* the address for test copies; may be absent */
};

/* Prints each job as soon as those before it have ended, and then a summary. Returns the exit
 * status, or calls context_fail(). */
int try_run(struct context *, const struct try_options *);

#endif
