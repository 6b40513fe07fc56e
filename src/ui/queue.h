/*
 * ui/queue.h - the open reviews as one reviewer meets them.
 *
 * Only the browser's languages count, and only one batch if the request has the field `batch`.
 * Job numbers are strings of digits.
 */
#ifndef UI_QUEUE_H
#define UI_QUEUE_H

#include "request.h"

struct queue_size {
	int64_t n_open, n_decided_today;
	int64_t n_other_languages; /* open, but in other languages */
};

/* A cache of the queue's sizes, which all requests share. Those of a long queue may be 2 s old. */
struct count_cache *count_cache_new(void);
void count_cache_free(struct count_cache *);

struct queue_size queue_size(struct ui_request *);
int64_t queue_waiting(struct ui_request *); /* of all batches */

/* Returns the review that follows @after, or else the first one. Returns NULL if none waits. */
const char *queue_next(struct ui_request *, const char *after);
/* Returns the @after for the next queue_next(). That is @job_no, or NULL if a more urgent review has
 * arrived since the time in the field `since`. */
const char *queue_resume(struct ui_request *, const char *job_no);
const char *queue_position(struct ui_request *, const char *job_no); /* "3 of 18" */

/* Links that keep the chosen batch. */
const char *queue_link_after(struct ui_request *, const char *job_no);
const char *queue_link_to(struct ui_request *, const char *job_no);

#endif
