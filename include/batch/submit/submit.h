/*
 * batch/submit/submit.h - submits the rows of files as jobs, or forecasts what that would do.
 *
 * `draftmill submit` and the web UI's uploads both call submit(), and render its result.
 */
#ifndef BATCH_SUBMIT_SUBMIT_H
#define BATCH_SUBMIT_SUBMIT_H

#include "batch/files/jobfile.h"
#include "io/context.h"

/* Which pending jobs an input cancels if it has no row for them. */
enum absence { ABSENCE_KEEPS, ABSENCE_CANCELS_OWN, ABSENCE_CANCELS_ALL };

/* Only `file` and `profile` are required. `draftmill submit --help` describes most members. */
struct submit_options {
	const char *const *file; /* "-" is standard input */
	int n_file;
	enum row_format format;
	struct sheet_answers answers;
	const char *profile, *batch, *source, *topic;
	const char *today; /* as job_day() writes it */
	bool holds, batch_api, allows_empty, restores;
	bool counts_absent;	/* in all batches, even if it cancels none */
	bool omits_empty_batch; /* the batch is not created unless it gets a job */
	enum absence absence;

	/* These require `batch`. */
	bool again;
	const char *const *again_id;
	int n_again_id;
	bool has_budget;
	int64_t budget_micro_usd;
	bool waits;
	int64_t timeout_ms; /* of the wait; 0: none */

	/* Each of these requires the one before it. */
	bool is_dry_run;  /* nothing is stored or sent */
	bool has_preview; /* the counts also describe the columns and the rows of the one file */
	bool lists_rows;  /* the result has `rows` */
};

/* It belongs to the context. */
struct submit_result {
	int status;		   /* an EXIT_ value, such as EXIT_DATA if some rows are invalid */
	const struct json *counts; /* what `draftmill submit --json` prints */
	struct str rows;	   /* CSV, with a line for each row of each count */
	struct str forecast;	   /* of a dry run: the lines that a real run reports as notes */
};

/* Reads the profiles, and reports each row that needs attention as a note. Returns false with
 * ctx->failure, and ctx->consequence then says whether anything was submitted. */
[[nodiscard]] bool submit(struct context *, const struct submit_options *, struct submit_result *);

#endif
