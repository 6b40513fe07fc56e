/*
 * io/db/startup.h - what a worker asks the database before its event loop starts. The functions
 * block, and fail like pg_query().
 */
#ifndef DB_STARTUP_H
#define DB_STARTUP_H

#include "io/db/pg/pg.h"
#include "io/kafka/bookmark.h"

/* ST_INVALID: the user cannot read and append to the audit trail, or can modify it. */
enum status startup_check_privileges(struct pg *, struct err *err);

/* ST_INVALID: the database is a simulation and the models are real, or the other way around. Only
 * a simulation is kept from sending emails, so the two must never mix. */
enum status startup_check_simulation(struct pg *, bool is_simulated, struct err *err);

/* All records of the partition below @next_offset are settled. */
struct intake_offset {
	struct str cluster, topic;
	int64_t partition, next_offset;
	struct bookmark bookmark;
};

/* Lists the intake offsets of a Kafka cluster without their bookmarks, allocated in @a. */
enum status startup_read_offsets(struct pg *, const char *cluster, struct arena *a,
				 struct intake_offset **out, int *n, struct err *err);

/* Sets *name to the batch that a mapping's next job would join, allocated in @a. */
enum status startup_daily_batch(struct pg *, const char *mapping, bool holds, struct arena *a,
				struct str *name, struct err *err);

#endif
