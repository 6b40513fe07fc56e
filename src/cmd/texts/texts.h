/*
 * cmd/texts/texts.h - reads the texts that may be sent, or the rows that have none. The functions block.
 *
 * ST_INVALID and ST_DOWN are the database's errors, as for pg_query().
 */
#ifndef CMD_TEXTS_TEXTS_H
#define CMD_TEXTS_TEXTS_H

#include "cmd/shared/export.h"
#include "trail/pg/pg.h"

struct texts_query {
	const char *batch;	    /* NULL: all */
	int64_t since_ms, until_ms; /* Unix time; the window holds since, but not until */
	bool wants_missing;	    /* then the window is about the time at which a job came */
};

/* The database's time, in Unix ms. No more text can appear in a window that ends there. */
enum status texts_horizon(struct pg *, int64_t *horizon_ms, struct err *err) MUST_CHECK;

/* Adds the rows from one snapshot, the oldest first. Call texts_horizon() before. */
enum status texts_read(struct pg *, const struct texts_query *, struct sheet *,
		       struct err *err) MUST_CHECK;

/* True only if the database says that it knows no such batch. */
bool texts_batch_is_unknown(struct pg *, const char *batch);

#endif
