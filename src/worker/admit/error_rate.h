/*
 * worker/admit/error_rate.h - the share of a model's recent requests that have failed.
 */
#ifndef WORKER_ADMIT_ERROR_RATE_H
#define WORKER_ADMIT_ERROR_RATE_H

#include <stdint.h>

/* The results since the errors began. They count until until_mono_ms. A zeroed one is empty. */
struct error_rate {
	double n_errors, n_results;
	int64_t until_mono_ms;
};

void error_rate_add_success(struct error_rate *);
/* Counts @n errors, and keeps all results for at least @remember_ms from now. */
void error_rate_add_errors(struct error_rate *, int n, int64_t remember_ms);
/* From 0 to 1. One error is left out, because it may be that of the job that asks. */
double error_rate_of(const struct error_rate *);

#endif
