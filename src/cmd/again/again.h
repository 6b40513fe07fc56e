/*
 * cmd/again/again.h - runs the open cases and the waiting jobs of a batch under today's profile.
 *
 * It only sends messages: for each job the next revision, which names the job that it replaces.
 * A worker ends the old job and stores the new one in one commit, or does neither. So a crash or
 * a person's decision at any moment leaves each reader with one job, and a second run is safe.
 */
#ifndef CMD_AGAIN_AGAIN_H
#define CMD_AGAIN_AGAIN_H

#include "config/profiles.h"
#include "trail/pg/pg.h"

struct again_config {
	const struct settings *settings;
	struct profiles *profiles;
	struct pg *pg;
	const char *batch;
	const char *reason; /* only cases with this stop reason; NULL: all */
	bool takes_begun;   /* also parked jobs that have a reply */
};

struct again_counts {
	int64_t n_cases, n_waiting; /* were replaced */
	int64_t n_overtaken;	    /* a person or a worker took them first */
	int64_t n_invalid;	    /* under today's profile; stderr names each */
	int64_t n_begun;	    /* stay under an older profile version */
	bool is_paused;
};

/* Blocks until workers have read what it sends. ST_INVALID: the batch is unknown or cancelled, or
 * a server refuses something. ST_DOWN: run it again. */
enum status again_run(const struct again_config *, struct again_counts *out,
		      struct err *err) MUST_CHECK;

#endif
