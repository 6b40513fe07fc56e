/*
 * send/connection.h - a thread that builds and sends one email after another.
 *
 * The sender's main thread owns the database session, and so every state that waits for a commit:
 *
 *	IDLE --claim--> SENDING --> ASKING --intent--> GRANTED or DENIED --> ANSWERED
 *	 ^                 +--------------------------------------------------^  |
 *	 +--result-- STORING <---------------------------------------------------+
 */
#ifndef SEND_CONNECTION_H
#define SEND_CONNECTION_H

#include "base/json/json.h"
#include "send/smtp.h"

#include <pthread.h>

enum connection_state {
	CONNECTION_IDLE,
	CONNECTION_SENDING,
	CONNECTION_ASKING, /* whether it may send the final dot */
	CONNECTION_GRANTED,
	CONNECTION_DENIED,
	CONNECTION_ANSWERED, /* it has a result */
	CONNECTION_STORING,  /* the main thread has seen that result */
	CONNECTION_CLOSING,  /* permanently */
};

/* What all connections share. */
struct switchboard {
	pthread_mutex_t lock; /* guards the state of each connection, and has_work */
	pthread_cond_t work_ready;
	atomic_bool is_stopping;
	bool has_work; /* a connection has an intent or a result to commit */
};

struct connection {
	struct switchboard *board;
	struct smtp *smtp;
	pthread_t thread;
	pthread_cond_t changed;
	enum connection_state state;
	bool is_open; /* its last email was accepted, not long ago */

	/* The email, which the main thread sets while the state is IDLE. */
	struct arena *a;
	struct json *claim;	       /* an item of `claimed` from sender_step() */
	const struct profile *profile; /* NULL: it cannot be read */
	int64_t job_no, attempt_no, started_ms;

	/* These are set once the state is ANSWERED. */
	struct smtp_result result;
	struct str message_id;
	bool is_partly_sent; /* the relay accepted it, but deferred a recipient */
	bool is_invalid;     /* no message could be built; result.reply says why */
};

void connection_start(struct connection *, struct switchboard *, const struct smtp_settings *);
/* Ends an idle connection and its thread. The caller must not hold the lock. */
void connection_stop(struct connection *);

/* The caller holds the lock for these two. */
void connection_set(struct connection *, enum connection_state);
/* Waits for a signal, until @mono_ms at most. Returns false once that time has come. */
bool switchboard_wait(struct switchboard *, pthread_cond_t *, int64_t mono_ms);

#endif
