/*
 * ui/queue.h - the queue of open reviews, as seen by one reviewer.
 *
 * The request's fields `language`, `batch` and `reason` filter the queue. If it has none, the
 * filter is the one that was last stored in a cookie, provided that an open review matches it. Job
 * numbers are strings of digits.
 */
#ifndef UI_QUEUE_H
#define UI_QUEUE_H

#include "request.h"

/* A cache of queue counts, shared by all requests. Counts of a long queue can be 2 s stale. */
struct count_cache *count_cache_new(void);
void count_cache_free(struct count_cache *);

int64_t queue_waiting(struct ui_request *); /* the number of open reviews, without the filter */

/* Adds the filter, its options and `n_filtered_out`. Returns whether there is anything to filter,
 * or a filter to clear. */
bool queue_put_filter(struct ui_request *);
void queue_remember_filter(struct ui_request *);

/* Returns the review after @after, wrapping around to the first. Returns NULL if none is open. */
const char *queue_next(struct ui_request *, const char *after);
/* Returns the @after argument for the next queue_next(): @job_no, or NULL if a more urgent review
 * has arrived since the time in the `since` field. */
const char *queue_resume(struct ui_request *, const char *job_no);
const char *queue_position(struct ui_request *, const char *job_no); /* "3 of 18" */

/* Links that preserve the filter. */
const char *queue_link_after(struct ui_request *, const char *job_no);
const char *queue_link_to(struct ui_request *, const char *job_no);

#endif
