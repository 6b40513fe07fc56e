/*
 * send/sender.h - the process of `draftmill send`, which hands queued emails to the relay.
 *
 * Any number of senders can run. sql/routines/email/sending.sql describes how they share the queue.
 */
#ifndef SEND_SENDER_H
#define SEND_SENDER_H

#include "io/config/settings.h"

/* Sends until SIGINT or SIGTERM, and then waits for the replies that are due. It outlasts outages
 * of the relay and the database. ST_INVALID: the database's schema or login does not fit. ST_DOWN:
 * it was stopped while some results were not stored, so their emails become unknown, or
 * `migrate` has changed the schema meanwhile. */
enum status sender_run(const struct settings *, struct err *err);

#endif
