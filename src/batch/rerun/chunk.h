/*
 * batch/rerun/chunk.h - turns some jobs of a rerun into their next revisions.
 */
#ifndef BATCH_RERUN_CHUNK_H
#define BATCH_RERUN_CHUNK_H

#include "forecast.h"
#include "io/db/pg/pg.h"

/* Who works on a rerun: a command, the web UI or a worker. */
struct rerun_client {
	struct pg *pg;
	const struct settings *settings;
	/* Gets each job that the profile rejects, and a message that may quote it. May be NULL. */
	void (*rejected)(struct str id, const char *why);
	bool goes_on; /* with the next chunk, so that workers need not */
};

struct chunk {
	const struct rerun_client *client;
	struct profiles *profiles; /* what its profiles' names mean to this rerun */
	const char *request;	   /* its row of the table `rerun`, as JSON */
	bool names_batch, names_source;
	struct str batch; /* for the new jobs of a source */
	bool is_on_hold, is_released;
	enum kept_cause cause;
	struct forecast forecast;

	/* These are not set for a forecast. */
	int64_t rerun_no;
	int64_t next_no;	   /* for a new job */
	struct json_out revisions; /* an open array for rerun_put_revision() */
	struct json_out deferred;  /* an open array of job numbers */
};

/* Counts and plans the jobs @numbers, an SQL array. Unless this is a forecast, they are locked. */
enum status chunk_plan(struct chunk *, const char *numbers, struct err *err);

/* Adds an item to the array that the query rerun_jobs takes. The sealed @row, whose message has the
 * content_sha() @sha, replaces job @old_no, in a lane of this @rank (settings_topic_rank()). */
void rerun_put_revision(struct arena *scratch, struct json_out *, int64_t old_no,
			const struct job_row *row, const uint8_t sha[SHA_BYTES], int rank);

#endif
