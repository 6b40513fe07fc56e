/* batch/submit/run.h - the facts of one run, which no step changes, and its cleanup. */
#ifndef BATCH_SUBMIT_RUN_H
#define BATCH_SUBMIT_RUN_H

#include "batch/submit/submit.h"
#include "io/config/job_line.h"

struct run {
	struct context *ctx; /* its pg is NULL while the connection is lost */
	struct arena *arena; /* that of the context */
	const struct submit_options *options;
	const struct profile *profile; /* of the rows that name none */
	struct job_defaults defaults;
	struct str day; /* that of --today, or else the one on which the run began */
	bool is_past;	/* `day` is before today */
	bool is_late;	/* `day` is before yesterday, so emails are held */
	struct cleanup *cleanups;
};

/* Completes a run that has its context and its options. Fails if those do not suit the profile. */
void run_open(struct run *);
/* Releases all that was passed to run_own(), the last first. */
void run_close(struct run *);

/* Any query may fail the run, so a step hands over whatever is not in the arena. */
void run_own(struct run *, void *resource, void (*release)(void *));
/* Return an empty buffer, and the root of an empty tree for tsearch(3). The run owns both. */
struct buf *run_buf(struct run *);
void **run_tree(struct run *);

/* Report "what: why" and "FILE:ROW: what: why". A @row_no of 0 is left out. */
void run_log(struct run *, const char *what, const char *why);
void run_log_row(struct run *, int file, int64_t row_no, const char *what, const char *why);
const char *run_file_name(const struct run *, int file);

/* Returns the current day in the setting time_zone, which may have moved on from `day`. */
struct str run_today(const struct run *);
/* Whether @batch is the submitted one, or one of the two has the other's corrections. */
bool run_is_own_batch(const struct run *, const char *batch);

#endif
