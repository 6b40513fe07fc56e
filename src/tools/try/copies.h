/*
 * tools/try/copies.h - test copies of the emails that passed, for --send-to.
 */
#ifndef TOOLS_TRY_COPIES_H
#define TOOLS_TRY_COPIES_H

#include "core/loop/history.h"
#include "io/context.h"
#include "job.h"

/* Fails unless a copy of each of the @n jobs could be sent to the address @to. */
void try_check_copies(struct context *, const struct trial_job *, int64_t n, struct str to);

/* Sets job->email, in @a. */
void try_keep_copy(struct arena *a, struct trial_job *, const struct history *,
		   const struct draft *);

/* Returns EXIT_DONE, or the exit status of the error that it has printed. */
int try_send_copies(struct context *, const struct trial_job *, int64_t n, struct str to);

#endif
