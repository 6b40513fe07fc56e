/* batch/submit/spool.h - keeps the messages on disk until all input is read. */
#ifndef BATCH_SUBMIT_SPOOL_H
#define BATCH_SUBMIT_SPOOL_H

#include "items.h"

/* A message that is to be sent, with the revision, the batch and the hold of its item. */
struct spooled_job {
	struct item *item;
	struct str source, id, message;
};

struct spool *spool_new(struct items *);
void spool_add(struct spool *, struct item *, const struct job_line *);
/* Call this after the last one. It fails if the disk is full. */
void spool_finish(struct spool *);

/* These read the jobs in order. *out is valid until the next call. A read error ends the list. */
void spool_begin_reading(struct spool *);
bool spool_next(struct spool *, struct spooled_job *out);
bool spool_has_failed(const struct spool *);

#endif
