/*
 * io/db/migrate.h - brings the database schema up to date with the SQL files built into the
 * program.
 *
 * Migrations define tables; each runs once and must not change afterward. Routine files define
 * functions, views and triggers, and are applied again when they change. Nothing is applied while
 * a worker or a sender is alive. Several processes may migrate at once. See "Changing the schema"
 * in sql/README.md.
 */
#ifndef DB_MIGRATE_H
#define DB_MIGRATE_H

#include "base/core/buf.h"
#include "base/core/err.h"
#include "io/db/pg/pg.h"

struct sql_file {
	const char *name; /* relative to sql/; NULL ends a list */
	const char *sql;
};

struct db_schema {
	const struct sql_file *migrations; /* in order; the first one is version 1 */
	const struct sql_file *routines;   /* in order; the last one holds the triggers */
	const char *before_changes;	   /* SQL that runs first, if there is a file to apply */
	const char *after_routines;	   /* SQL that runs after routine files were applied */
	const char *sender_role;	   /* SQL that always runs, after that */
	int routines_version;		   /* higher in each release that changes a routine file */
	int version; /* what workers and senders register with; see schema_version() in SQL */
};

/* The schema that this program needs. */
extern const struct db_schema program_schema;

enum { MIGRATE_TIMEOUT_MS = 30000 };

/*
 * Applies pending migrations and changed routine files, and stores the program's stop reasons, all
 * in one transaction. If a lock is not available, it rolls back and retries for up to @timeout_ms.
 * @applied is set to the names of the files that were applied, one per line. It first waits out the
 * lease of any process that was killed, and says so to the listener of pg_on_progress().
 *
 * ST_AGAIN: @err names the workers and senders that are alive, or the session that holds a lock.
 * ST_DOWN: the connection is lost.
 * ST_INVALID: a statement failed, a migration was modified after it ran, the user lacks privileges,
 * or a newer program has migrated the database.
 */
enum status migrate_run(struct pg *, const struct db_schema *, int64_t timeout_ms,
			struct buf *applied, struct err *err);

/* Writes the same transaction as a psql script. The script skips what is already applied, and does
 * not retry. */
void migrate_print(const struct db_schema *, struct buf *out);

/* Returns ST_INVALID unless the database has exactly this schema. Any role may call it. */
enum status migrate_check(struct pg *, const struct db_schema *, struct err *err);

#endif
