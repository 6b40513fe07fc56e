/* batch/submit/await.h - waits for the jobs of a submission, for --wait. */
#ifndef BATCH_SUBMIT_AWAIT_H
#define BATCH_SUBMIT_AWAIT_H

#include "run.h"

/* Waits for the submitted batch and then for each @other, a list that ends with NULL. Writes how
 * their jobs have ended, and returns the exit status for that. @number is the submission's. */
int await_jobs(struct run *, const char *number, const char *const *other, struct json_out *);

#endif
