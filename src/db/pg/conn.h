/*
 * db/pg/conn.h - what pg.c and async.c share: the state of a connection, and how to open one.
 */
#ifndef DB_PG_CONN_H
#define DB_PG_CONN_H

#include <libpq-fe.h>

#include "db/pg/pg.h"

enum pg_state {
	PG_WAITING, /* for the next attempt to connect */
	PG_ASKING,  /* for the host's address, then for the password */
	PG_CONNECTING,
	PG_UP,
	PG_BROKEN, /* a send failed; down() follows from the loop */
};

/* An outstanding result. */
struct expected {
	enum { EXPECT_ANSWER, EXPECT_PREPARED, EXPECT_SYNC } what;
	const char *name; /* of the statement that is being prepared */
};

struct prepared {
	const char *name;
	int64_t transaction_no; /* of the transaction that prepares it */
	bool is_confirmed;	/* by the server */
};

struct pg {
	PGconn *conn;			  /* NULL: there is none */
	char sqlstate[PG_SQLSTATE_BYTES]; /* of the last blocking call; "": no error */

	/* The rest is used only on the event loop. */
	struct reactor *reactor;
	struct pg_events events;
	void *owner;
	char *conninfo, *application_name;
	char *host;	    /* a name to resolve; NULL: there is none, or libpq does it */
	struct buf options; /* the settings of the session */

	enum pg_state state;
	struct timer *timer; /* starts the next attempt, or limits this one */
	int64_t delay_ms;    /* before the next attempt */
	struct watch *watch;
	struct resolving *resolving;
	char hostaddr[64];   /* what the host was last resolved to */
	struct child *child; /* the password command */

	struct expected *expected; /* a queue from `first` up to `end` */
	size_t first, end, cap;
	struct prepared *prepared;
	size_t n_prepared, cap_prepared;
	int64_t transaction_no; /* of the transaction being sent */
	struct pg_error error;	/* first error of the transaction being read; text "": none */
};

/* Options for libpq. If a key is repeated, the later value wins. The strings are borrowed. */
enum { CONN_OPTIONS_MAX = 20 };
struct conn_options {
	const char *key[CONN_OPTIONS_MAX], *value[CONN_OPTIONS_MAX];
	int n;
};
/* Our defaults, then the conninfo. @session is libpq's target_session_attrs, or NULL. */
void conn_options_init(struct conn_options *, const char *conninfo, const char *application_name,
		       const char *session);
/* libpq ignores a @value that is NULL or empty. */
void conn_options_put(struct conn_options *, const char *key, const char *value);

enum { PASSWORD_MS = 10000, PASSWORD_MAX = 16 << 10 };
/* The argv of pg_password_command(), or NULL. */
const char *const *conn_password_command(void);
/* Copies the password from that command's output. The caller wipes it after use. */
enum status conn_read_password(struct str output, char password[PASSWORD_MAX],
			       struct err *err) MUST_CHECK;

/* Copies a libpq message as one line of at most @max bytes with the NUL. */
void conn_copy_line(char *out, size_t max, const char *message);

#endif
