/*
 * batch/rerun/advance.h - does the next chunk of a recorded rerun.
 *
 * It needs nothing but the database, so whoever calls it can be killed at any time.
 */
#ifndef BATCH_RERUN_ADVANCE_H
#define BATCH_RERUN_ADVANCE_H

#include "chunk.h"

/* From RERUN_FINISHED on, it has ended. */
enum rerun_state {
	RERUN_ADVANCING,
	RERUN_WAITING, /* only for decisions that can still be undone */
	RERUN_BLOCKED, /* no worker settles those, or the batch is paused after lost commits */
	RERUN_FINISHED,
	RERUN_SUPERSEDED, /* a later rerun has taken over */
	RERUN_CANCELED,	  /* with its batch */
};

struct rerun_status {
	enum rerun_state state;
	int64_t n_examined, n_jobs; /* of the pending jobs */
	int64_t count[N_RERUN_COUNTS];
};

/* Does the next chunk of a rerun in one transaction, if there is one. It waits for the lock of the
 * batch, and leaves that free for a moment afterward. *out has the counts of all chunks.
 * @versions comes from profiles_new(), and caches the parsed profiles of this rerun alone.
 * It fails like pg_query(), and may then leave its transaction open. */
enum status rerun_advance(const struct rerun_client *, struct profiles *versions, int64_t rerun_no,
			  struct rerun_status *out, struct err *err);

#endif
