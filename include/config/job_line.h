/*
 * config/job_line.h - one line of input as a job message that is pinned to a profile version.
 *
 * The line gets the profile, batch and source of the command line, unless it is a CloudEvent.
 * A line without an id gets the hash of its content as its id (loop/content.h).
 */
#ifndef CONFIG_JOB_LINE_H
#define CONFIG_JOB_LINE_H

#include "config/profiles.h"
#include "loop/job.h"

/* What the command line gives to each line. An absent member gives nothing. */
struct job_defaults {
	struct str profile, batch, source;
};

/* A valid line. It lives in the arena. */
struct job_line {
	struct str value; /* the message as it is sent */
	struct job job;
	const struct profile *profile;
	struct str arm;		 /* absent: its profile has no arms */
	bool has_revision;	 /* the line names a revision */
	bool is_id_made;	 /* the id is the hash of the content */
	uint8_t key[UUID_BYTES]; /* job_key() */
	uint8_t sha[SHA_BYTES];	 /* content_sha() */
};

/* Returns DEAD_NONE, or why a worker would refuse the line. out->value names today's version of
 * the profile, whatever the line has named. Call profile_store(out->profile) before it is sent. */
enum dead_reason job_line_read(struct arena *a, const struct profiles *,
			       const struct job_defaults *, struct str line, struct job_line *out,
			       struct err *err) MUST_CHECK;

#endif
