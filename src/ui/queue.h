/*
 * ui/queue.h - the queue of open reviews, as seen by one reviewer.
 *
 * The queue is filtered by the browser's languages, and by batch if the request has a `batch`
 * field. Job numbers are strings of digits.
 */
#ifndef UI_QUEUE_H
#define UI_QUEUE_H

#include "request.h"

struct queue_size {
	int64_t n_open, n_decided_today;
	int64_t n_other_languages; /* open, but in other languages */
};

/* A cache of queue counts, shared by all requests. Counts of a long queue can be 2 s stale. */
struct count_cache *count_cache_new(void);
void count_cache_free(struct count_cache *);

struct queue_size queue_size(struct ui_request *);
int64_t queue_waiting(struct ui_request *); /* across all batches */

/* Returns the review after @after, wrapping around to the first. Returns NULL if none is open. */
const char *queue_next(struct ui_request *, const char *after);
/* Returns the @after argument for the next queue_next(): @job_no, or NULL if a more urgent review
 * has arrived since the time in the `since` field. */
const char *queue_resume(struct ui_request *, const char *job_no);
const char *queue_position(struct ui_request *, const char *job_no); /* "3 of 18" */

/* Links that preserve the batch filter. */
const char *queue_link_after(struct ui_request *, const char *job_no);
const char *queue_link_to(struct ui_request *, const char *job_no);

#endif
