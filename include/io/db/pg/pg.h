/*
 * io/db/pg/pg.h - one connection to PostgreSQL. It hides libpq. There are two ways to use it:
 *
 *   blocking, for commands:            pg_connect(), pg_query()
 *   on the event loop, for workers:    pg_open(), pg_send(), pg_sync()
 *
 * If the conninfo lists several hosts, both try them in order, with connect_timeout (5 s by
 * default) for each address. They skip read-only servers unless target_session_attrs is set.
 */
#ifndef DB_PG_PG_H
#define DB_PG_PG_H

#include "base/core/arena.h"
#include "base/core/buf.h"
#include "base/core/err.h"
#include "base/os/reactor.h"

struct pg;
struct pg_rows; /* a result */

struct pg_param {
	uint32_t oid;	  /* 0: the server infers the type */
	struct str value; /* binary; absent = NULL */
};

/* A server error. SQLSTATE classes 22 and 23 indicate bad data. */
#define PG_FENCED "DM001"	   /* the SQLSTATE of fence() and require_schema() */
#define PG_PROFILE_LOCKED "DM002"  /* of store_profile_nowait() in sql/routines/base/profiles.sql */
#define PG_PROFILE_RETIRED "DM003" /* of refuse_retired_profiles(), in the same file */
#define PG_PROGRESS "DM100"	   /* of the notices of find_address() and `migrate` */
#define PG_ENDING_LOCKED "DM004"   /* these two are of the trigger release_passed() */
#define PG_ENDING_BLOCKED "23DM5"
#define PG_OBJECT_IN_USE "55006" /* a refusal that may not last, as of require_stored_jobs() */
#define PG_LOCK_NOT_AVAILABLE "55P03"
#define PG_INSUFFICIENT_PRIVILEGE "42501"
#define PG_DEADLOCK_DETECTED "40P01"
#define PG_DEPENDENT_OBJECTS "2BP01"
enum { PG_SQLSTATE_BYTES = 6, PG_MESSAGE_BYTES = 400 };
struct pg_error {
	char sqlstate[PG_SQLSTATE_BYTES]; /* "": the server gave none */
	char text[PG_MESSAGE_BYTES];
};

/* @bytes holds the value until pg_send() has copied it. */
struct pg_param pg_param_int8(uint8_t bytes[8], int64_t value);
struct pg_param pg_param_text(struct str); /* absent: NULL */

/* ---- results; they are in text format, and rows and columns count from 0 ---- */

int pg_n(const struct pg_rows *);
struct str pg_text(const struct pg_rows *, int row, int column); /* absent: NULL; borrowed */
int64_t pg_int(const struct pg_rows *, int row, int column);	 /* ROW_NULL: NULL */
bool pg_bool(const struct pg_rows *, int row, int column);	 /* false: also NULL */
/* Decodes a bytea into the arena. */
struct str pg_bytes(const struct pg_rows *, struct arena *, int row, int column);
void pg_rows_free(struct pg_rows *); /* NULL is fine; pg_n(NULL) is 0 */

/* ---- both modes ---- */

/* ST_INVALID: libpq cannot parse @conninfo, or it contains a password that is not allowed. */
enum status pg_conninfo_check(const char *conninfo, bool may_hold_secret, struct err *err);
/* Sets a command that runs before each connection attempt, with a 10 s timeout. The first line of
 * its output is the password. @argv must remain valid until exit. NULL: no command. */
void pg_password_command(const char *const *argv);
void pg_free(struct pg *); /* not from one of its callbacks; NULL is fine */
/* Writes libpq's name and version, for `draftmill --version`. */
void pg_library(struct buf *out);

/* ---- blocking ---- */

/* ST_INVALID: @conninfo is malformed. ST_DOWN: could not connect or get the password. */
enum status pg_connect(const char *conninfo, const char *application_name, struct pg **out,
		       struct err *err);
/* The same for a service. It needs a writable server, and notices a dead one as a worker does. */
enum status pg_connect_service(const char *conninfo, const char *application_name, struct pg **out,
			       struct err *err);
/* From now on, errors have only the server's primary message, because its detail and context can
 * quote personal data. */
void pg_omit_error_details(struct pg *);
/* From now on, pg_query() and pg_script() call @on_slow every two seconds while they wait for the
 * server. @pid is the session's server process. The callback must not use this connection. */
void pg_watch(struct pg *, void (*on_slow)(void *owner, int pid), void *owner);
/* From now on, they ask @is_overdue several times a second while the server is silent. If it says
 * yes, the connection is lost, but the statement may have committed, or may still do so later.
 * TCP's timeouts are not enough, because a frozen server or a stuck pooler still acknowledges. */
void pg_limit_waits(struct pg *, bool (*is_overdue)(void *owner, int64_t waited_ms), void *owner);
enum { PG_SILENCE_MS = 60000 }; /* the usual limit: twice the statement_timeout of a service */
/* The parameters are text, and NULL is SQL's NULL. The caller frees *out; @out may be NULL.
 * ST_INVALID: the server reported an error, whose code is "locked" after a lock timeout.
 * ST_DOWN: the connection is gone. */
enum status pg_query(struct pg *, const char *sql, const char *const *param, int n_param,
		     struct pg_rows **out, struct err *err);
/* Runs several statements and discards their results. Fails like pg_query(). */
enum status pg_script(struct pg *, const char *sql, struct err *err);
/* Whether it is still connected, and outside a transaction. */
bool pg_is_idle(const struct pg *);
/* Whether the last pg_query() or pg_script() failed with this SQLSTATE. */
bool pg_failed_with(const struct pg *, const char *sqlstate);
/* Whether it failed because one of our routines refused the request. The error then has the code
 * that the routine gave with `raise ... using constraint = 'CODE'`, if any. */
bool pg_was_refused(const struct pg *);
/* Checks that each connection has a session of its own, by briefly opening a second one with the
 * same @conninfo. ST_INVALID: a pooler shares its sessions. Also fails like pg_connect(). */
enum status pg_refuse_shared_sessions(struct pg *, const char *conninfo, struct err *err);

struct pg_progress {
	void (*show)(void *owner, int percent, const char *text);
	void *owner;
};
/* Passes the progress notices of later queries to the borrowed @listener, and drops all others. */
void pg_on_progress(struct pg *, struct pg_progress *listener);

/* ---- on the event loop ---- */

struct pg_events {
	void (*up)(void *owner);
	/* The connection is lost, or an attempt failed. The next attempt follows within 1 s. An
	 * unacknowledged transaction may or may not have committed. */
	void (*down)(void *owner, const char *why);
	/* The result of one statement, in the order sent. It is not committed yet. The owner
	 * frees @rows. They are NULL if this statement or an earlier one failed. */
	void (*answer)(void *owner, struct pg_rows *rows);
	/* The transaction has ended. @first_error is NULL if it is committed. */
	void (*synced)(void *owner, const struct pg_error *first_error);
};

/* Connects in the background, and again after each loss. @conninfo must have passed
 * pg_conninfo_check(). The strings and @events are copied. */
struct pg *pg_open(struct reactor *, const char *conninfo, const char *application_name,
		   const struct pg_events *, void *owner);
bool pg_is_up(const struct pg *);
/* If it is up, treats it as lost: down() runs now. Not from its own callbacks; NULL is fine. */
void pg_reconnect(struct pg *, const char *why);
/* The maximum delay between the end of an outage and a connection attempt that can succeed. Name
 * lookups come on top, and so does a timeout for each further address of a silent host. */
int64_t pg_reconnect_ms(const char *conninfo);
/* pg_send() adds a statement to a transaction, and pg_sync() sends and commits it. With a @name the
 * statement is prepared once for each connection; the name must live as long as the connection.
 * The values are copied. Both functions do nothing while the connection is down. */
void pg_send(struct pg *, const char *name, const char *sql, const struct pg_param *, int n_param);
void pg_sync(struct pg *);

#endif
