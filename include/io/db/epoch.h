/*
 * io/db/epoch.h - asks the database about failovers, restores and lost commits, and gives it the
 * evidence that only a worker has. sql/routines/core/epochs.sql draws the conclusions.
 *
 * Every function blocks, and fails like pg_query().
 */
#ifndef DB_EPOCH_H
#define DB_EPOCH_H

#include "base/core/arena.h"
#include "base/schema/diagnostics.h"
#include "io/db/pg/pg.h"

struct epoch {
	int64_t number;
	bool is_new_server;  /* it has restarted or was replaced since the last epoch_check() */
	bool needs_pause;    /* no worker can join it before epoch_pause() */
	bool awaits_workers; /* workers may yet rule the loss out; for 15 s at most */
	struct str loss;     /* why commits were last considered lost; absent: they never were */
	int64_t loss_job_no; /* jobs from this number on began after that loss; 0: there was none */
};
/* Reads the latest epoch. The string is allocated in @a. */
enum status epoch_read(struct pg *, struct arena *a, struct epoch *out, struct err *err);

/* For a worker that is starting. Begins a new epoch if the latest one has ended. */
enum status epoch_check(struct pg *, bool is_behind_kafka, struct err *err);

/* How many of a worker's group commits and heartbeats were acknowledged. */
struct commit_counts {
	int64_t worker_id, n_commits, n_heartbeats;
};
/* Like epoch_check(), for a worker that was fenced. */
enum status epoch_report_commits(struct pg *, const struct commit_counts *, struct err *err);

/* Pauses and logs the batches that have unfinished jobs or are in the JSON array @unread. @ends is
 * the column epoch.topic_ends. Does nothing if another worker has done so for this epoch. */
enum status epoch_pause(struct pg *, const struct epoch *, const char *unread, const char *ends,
			struct err *err);

/* Adds a note for each way in which the server can lose an acknowledged commit. */
enum status epoch_warn(struct pg *, struct diagnostics *notes, struct err *err);

#endif
