/*
 * core/job/meaning.h - hashes a job's content by what its typed values mean, not by their spelling.
 *
 * Two jobs ask for the same output if either this hash or content_sha() is equal. Like that one, it
 * is stored in the database. @formatted is always variables_formatted_json() of the message's job,
 * so the meaning of a stored job does not follow later changes to its profile.
 */
#ifndef JOB_MEANING_H
#define JOB_MEANING_H

#include "base/core/digest.h"
#include "core/job/job.h"

/* Returns @message with one spelling for each meaning. It is only fit for comparing. */
struct str meaning_message(struct arena *a, struct str message, struct str formatted);
/* The content_sha() of that. */
void meaning_sha(struct str message, struct str formatted, uint8_t out[SHA_BYTES]);
/* Likewise, for a bound job. */
void meaning_of_job(struct arena *scratch, const struct job *, uint8_t out[SHA_BYTES]);

/* Returns @message with plain numbers and ISO dates, as most programs export them. Under a `format`
 * or `minor_units`, that may mean something else. */
struct str meaning_plain_message(struct arena *a, struct str message, struct str formatted);

#endif
