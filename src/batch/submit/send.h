/* batch/submit/send.h - sends the jobs of a recorded submission to Kafka. */
#ifndef BATCH_SUBMIT_SEND_H
#define BATCH_SUBMIT_SEND_H

#include "record.h"

struct deliveries {
	int64_t n_sent; /* new jobs */
	int64_t n_undelivered;
	struct err first_error; /* why the first of those failed, and the fix */
};

/* Fails unless the topic can be reached, so that no submission is recorded in vain. */
void send_check_topic(const struct run *);
/* Waits for each spooled job to be delivered or fail. @n_jobs, the new ones, is for the progress
 * bar. */
struct deliveries send_jobs(struct recorder *, int64_t n_jobs);

#endif
