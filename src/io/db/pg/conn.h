/*
 * io/db/pg/conn.h - what pg.c and async.c share: the state of a connection.
 */
#ifndef DB_PG_CONN_H
#define DB_PG_CONN_H

#include <libpq-fe.h>

#include "io/db/pg/pg.h"

enum pg_state {
	PG_WAITING, /* for the next attempt to connect */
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
	PGconn *conn;			       /* NULL: there is none */
	char sqlstate[PG_SQLSTATE_BYTES];      /* of the last blocking call; "": no error */
	void (*on_slow)(void *owner, int pid); /* NULL: none */
	bool (*is_overdue)(void *owner, int64_t waited_ms); /* NULL: waits are unlimited */
	bool is_abandoned;				    /* because a result was overdue */
	void *owner;					    /* for those, or for the events */

	/* The rest is used only on the event loop. */
	struct reactor *reactor;
	struct pg_events events;
	char *conninfo, *application_name;

	enum pg_state state;
	struct timer *timer; /* starts the next attempt, or reports PG_BROKEN */
	int64_t delay_ms;    /* before the next attempt */
	struct watch *watch;
	struct dial *dial;

	struct expected *expected; /* a queue from `first` up to `end` */
	size_t first, end, cap;
	struct prepared *prepared;
	size_t n_prepared, cap_prepared;
	int64_t transaction_no; /* of the transaction being sent */
	struct pg_error error;	/* first error of the transaction being read; text "": none */
};

/* Copies a libpq message as one line of at most @max bytes with the NUL. */
void conn_copy_line(char *out, size_t max, const char *message);

#endif
