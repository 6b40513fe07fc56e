/*
 * core/job/arm.h - assigns a job to one arm of an A/B comparison.
 *
 * The assignment is a hash of the profile's name and the job's id. An id therefore gets the same
 * arm on every worker, after redelivery, and for every revision and source, as long as the shares
 * are unchanged. Assignments in different profiles are independent. See Kohavi, Tang and Xu,
 * Trustworthy Online Controlled Experiments (2020), chapter 4.
 */
#ifndef JOB_ARM_H
#define JOB_ARM_H

#include "base/core/str.h"

#include <stdint.h>

enum { ARMS_MAX = 8, ARM_SHARE_MAX = 1000000 };

/*
 * Returns the arm, 0 to @n - 1. Each share is 0 to ARM_SHARE_MAX, and at least one is not 0.
 *
 * The slot is the first 8 bytes, big-endian, of the digest (base/core/digest.h) of
 * "draftmill/arm/1", @profile and @job_id, modulo the sum of the shares. The first share[0] slots
 * belong to arm 0, the next share[1] to arm 1, and so on.
 */
int arm_of(struct str profile, struct str job_id, const int64_t *share, int n);

#endif
