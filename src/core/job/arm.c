/*
 * core/job/arm.c - hashes a job's id to one of a profile's arms, in proportion to their shares.
 */
#include "core/job/arm.h"

#include "base/core/digest.h"

#include <limits.h>

int arm_of(struct str profile, struct str job_id, const int64_t *share, int n)
{
	struct digest *digest = digest_begin("draftmill/arm/1");
	uint8_t sha[SHA_BYTES];
	uint64_t number = 0, sum = 0;
	int arm = 0;

	digest_bytes(digest, profile);
	digest_bytes(digest, job_id);
	digest_end(digest, sha);
	for (size_t i = 0; i < sizeof(number); i++)
		number = number << CHAR_BIT | sha[i];
	for (int i = 0; i < n; i++)
		sum += (uint64_t)share[i];
	for (uint64_t slot = number % sum; slot >= (uint64_t)share[arm]; arm++)
		slot -= (uint64_t)share[arm];
	return arm;
}
