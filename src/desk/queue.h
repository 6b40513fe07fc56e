/*
 * desk/queue.h - the open cases as one reviewer meets them.
 *
 * Only the browser's languages count, and only one batch if the request has the field `batch`.
 * Job numbers are strings of digits.
 */
#ifndef DESK_QUEUE_H
#define DESK_QUEUE_H

#include "visit.h"

struct queue_size {
	int64_t n_open, n_decided_today;
	int64_t n_foreign; /* open, but in other languages */
};

/* The sizes that all visits share. Those of a long queue may be two seconds old. */
struct tallies *tallies_new(void);
void tallies_free(struct tallies *);

struct queue_size queue_size(struct visit *);
int64_t queue_waiting(struct visit *); /* of all batches */

/* The case behind @after, or else the first one. @after may be NULL. NULL: nothing waits. */
const char *queue_next(struct visit *, const char *after);
/* Where to go on from @job_no: behind it, or at the start (NULL) if a more urgent case has come
 * since the field `since`. */
const char *queue_resume(struct visit *, const char *job_no);
const char *queue_position(struct visit *, const char *job_no); /* "3 of 18" */

/* Links that keep the chosen batch. */
const char *queue_link_after(struct visit *, const char *job_no);
const char *queue_link_to(struct visit *, const char *job_no);

#endif
