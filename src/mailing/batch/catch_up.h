/*
 * mailing/batch/catch_up.h - lets the workers catch up with a followed topic before a batch is
 * released.
 */
#ifndef MAILING_BATCH_CATCH_UP_H
#define MAILING_BATCH_CATCH_UP_H

#include "io/config/settings.h"
#include "io/db/pg/pg.h"

struct catch_up {
	const struct settings *settings;
	struct pg *pg;
	const char *batch;
	int64_t patience_ms; /* give up after so long without progress */
	int64_t timeout_ms;  /* or after so long in all; 0: none */
	/* Runs a few times a second while events are unread. May be NULL. */
	void (*progress)(void *owner, int64_t n_read, int64_t n_all);
	void *owner;
};

/*
 * If the batch is on hold and follows a topic, blocks until workers have stored all events that the
 * topic holds now. Unless the result is ST_OK, the batch must not be released:
 *
 *	ST_AGAIN  Events are unread. The error has the code `no_worker` or `topic_unread`.
 *	others    Kafka cannot be asked (`topic_unreachable`), or a query failed, without a code.
 */
enum status catch_up(const struct catch_up *, struct err *err) MUST_CHECK;

#endif
