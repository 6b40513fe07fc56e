/*
 * trail/pg/conn.h - what pg.c (blocking) and pg_loop.c (on the loop) share.
 */
#ifndef TRAIL_PG_CONN_H
#define TRAIL_PG_CONN_H

#include <libpq-fe.h>

#include "trail/pg/pg.h"

enum pg_state {
	PG_WAITING, /* for the next try to connect */
	PG_ASKING,  /* for the host's address, then for the password */
	PG_CONNECTING,
	PG_UP,
	PG_BROKEN, /* a send failed; down() follows from the loop */
};

struct expected { /* an answer that the server owes */
	enum { EXPECT_ANSWER, EXPECT_PREPARED, EXPECT_SYNC } what;
	const char *name; /* of the statement prepared */
};

struct prepared {
	const char *name;
	int64_t batch; /* that prepares it */
	bool sure;     /* the server said so */
};

struct pg {
	PGconn *conn; /* NULL: none */

	/* on the loop only */
	struct reactor *reactor; /* NULL: blocking */
	struct pg_events events;
	void *owner;
	char *conninfo, *application_name;
	char *host;	    /* to be resolved; NULL: libpq needs no name server, or is left to it */
	struct buf options; /* of the session */
	enum pg_state state;
	struct timer *timer; /* next try, or the limit of this one */
	struct watch *watch;
	struct resolving *resolving;
	char hostaddr[64];	   /* of the host, as just resolved */
	struct child *child;	   /* asked for the password */
	int64_t delay_ms;	   /* before the next try */
	struct expected *expected; /* [first, end) of cap */
	size_t first, end, cap;
	struct prepared *prepared;
	size_t n_prepared, cap_prepared;
	int64_t batch;	       /* being sent; counts from 0 */
	struct pg_error error; /* first of the batch whose answers come in; text "" = none */
};

/* What libpq is told, the last of each key: our defaults, the conninfo as "dbname", and what follows it. Strings are borrowed. */
struct pg_params {
	const char *key[20], *value[20];
	int n;
};
/* @session: of which kind, NULL: any. */
void params_init(struct pg_params *, const char *conninfo, const char *application_name,
		 const char *session);
void params_put(struct pg_params *, const char *key, const char *value); /* NULL or "": nothing */

/* The command of pg_password_command(), NULL: none; and the password in what it printed, NUL-terminated: wipe it. */
enum { PASSWORD_MS = 10000, PASSWORD_MAX = 16 << 10 };
const char *const *password_command(void);
enum status password_read(struct str output, char password[PASSWORD_MAX],
			  struct err *err) MUST_CHECK;

/* libpq's words on one line, without those after @max. */
void pg_say(char *out, size_t max, const char *message);

#endif
