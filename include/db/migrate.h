/*
 * db/migrate.h - brings the database's schema up to date with the numbered files in sql/.
 *
 * Each file runs once, in its own transaction, and must not change afterwards. Several processes
 * may migrate at the same time: one does the work, and the others find it done.
 */
#ifndef DB_MIGRATE_H
#define DB_MIGRATE_H

#include "base/buf.h"
#include "base/digest.h"
#include "base/err.h"
#include "db/pg/pg.h"

struct migration {
	int version;	  /* from 1, without gaps */
	const char *name; /* of the file */
	struct str sql;
	uint8_t sha[SHA_BYTES]; /* of the file; the database keeps it */
};

/* The *n migrations that are built into this program. The list is allocated in @a. */
const struct migration *migrations(struct arena *a, int *n);

/*
 * Runs the migrations that the database lacks, and calls @done after each. Then it stores the
 * program's stop reasons. ST_INVALID has these causes: an error of the server, a file that changed
 * after it ran, a user without the right, or a database of a newer program. After a failure the
 * connection may be in a failed transaction, so free it.
 */
typedef void migrated_fn(void *owner, const struct migration *);
enum status migrate_run(struct pg *, const struct migration *, int n, migrated_fn *done,
			void *owner, struct err *err) MUST_CHECK;

/* Writes the same work as a script for psql. The script skips what the database has. */
void migrate_print(const struct migration *, int n, struct buf *out);

/* Checks that the database has these migrations; newer ones are fine. Any login may call it. */
enum status migrate_check(struct pg *, const struct migration *, int n, struct err *err) MUST_CHECK;

#endif
