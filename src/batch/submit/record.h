/* batch/submit/record.h - commits a submission, and keeps its lease while it is sent. */
#ifndef BATCH_SUBMIT_RECORD_H
#define BATCH_SUBMIT_RECORD_H

#include "doubts.h"
#include "hold.h"
#include "invalid.h"
#include "outputs.h"
#include "spool.h"

struct recorder {
	/* The caller sets these: what is to be recorded. */
	struct items *items;
	struct counts *counts;
	struct spool *spool;
	struct doubts *doubts;
	struct outputs *outputs;
	const struct input_history *history;
	struct invalid_rows *invalid_rows;
	bool sets_budget;

	/* record_submission() sets these. */
	const char *number; /* of the submission */
	struct holds holds;

	/* These are private to record.c. */
	int64_t early_number;	  /* a number that it took before the input was read */
	int64_t began_mono_ms;	  /* when it did that */
	int64_t recorded_mono_ms; /* when it last wrote to the submission's row */
};

/* Call this before the input is read. */
void record_begin(struct recorder *);
/* Notes the jobs that the input confirms under `once_per: change`. This holds even if the
 * submission fails, so it need not prolong that transaction. */
void record_unchanged_rows(const struct items *);
/* Commits only the doubts of an input that is refused, so that their jobs wait. */
void record_only_doubts(struct recorder *);
/* Commits the cancellations, the holds, the budget and the planned jobs. */
void record_submission(struct recorder *);
/* For a dry run: finds the holds and the errors that record_submission() would. */
void record_rehearse(struct recorder *);

/* Call the first often while sending, which renews the lease, and then the second. Neither fails,
 * because messages may be queued. */
void record_sending(struct recorder *);
void record_end(struct recorder *, bool is_complete);

#endif
