/*
 * batch/rerun/rerun.h - replaces a batch's unreleased jobs with revisions under the current
 * profile. Under `once_per: change`, it can instead repair the released outputs of a source.
 *
 * sql/routines/batches/reruns.sql has the rules for a batch whose rerun is unfinished.
 */
#ifndef BATCH_RERUN_RERUN_H
#define BATCH_RERUN_RERUN_H

#include "io/context.h"

/* It needs a batch, a reason or both, or else a source. Each string may be NULL. */
struct rerun_options {
	const char *batch;
	const char *reason; /* only the open reviews with this stop reason */
	const char *source;
	const char *budget_micro_usd; /* of the new batch that a source's repairs go into */
	bool includes_started;	      /* also the unfinished jobs that have a response */
	bool from_scratch;
	bool is_confirmed; /* a person has already seen which edits from_scratch discards */
	bool is_dry_run;   /* only forecast the counts, from at most 1,000 jobs */
	bool waits;	   /* do all chunks, instead of leaving all but the first to the workers */
	/* Gets each job that the profile rejects, and a message that may quote it. May be NULL. */
	void (*rejected)(struct str id, const char *why);
};

/* Sets *result to what `rerun --json` prints, and returns an exit status. After a failure, *result
 * is NULL, and ctx->failure has the error. Workers finish a rerun that was recorded by then. */
int rerun_run(struct context *, const struct rerun_options *, const struct json **result);

#endif
