/*
 * send/smtp.h - one connection to the SMTP relay (RFC 5321), with libcurl.
 *
 * All calls block. A connection belongs to one thread at a time. It is opened when it is needed,
 * and closed after any error, because a late reply would be taken for that of the next email.
 */
#ifndef SEND_SMTP_H
#define SEND_SMTP_H

#include "io/config/settings.h"
#include "send/message.h"

#include <stdatomic.h>

struct smtp;

enum smtp_outcome {
	SMTP_ACCEPTED, /* for at least one recipient */
	SMTP_NO_REPLY, /* the message may be complete, so the relay may have accepted it */
	/* After the others, the relay has certainly not accepted it. */
	SMTP_REFUSED,
	SMTP_WITHHELD,	    /* may_finish() returned false, or the sender is stopping */
	SMTP_INTERRUPTED,   /* the connection ended during this email */
	SMTP_NEEDS_UTF8,    /* an address is not ASCII, and the relay lacks SMTPUTF8 (RFC 6531) */
	SMTP_NO_CONNECTION, /* including the greeting and TLS */
	SMTP_NO_LOGIN,
};

/* What a refusal is about. */
enum smtp_blame {
	BLAME_EMAIL,   /* its address or its size */
	BLAME_RELAY,   /* a quota, a rate limit or a shutdown; this is never permanent */
	BLAME_UNCLEAR, /* only the replies to other emails can tell */
};

struct smtp_result {
	enum smtp_outcome outcome;
	int code;	  /* of the reply that decided it; 0: there is none */
	struct str reply; /* that reply in one line, or else what went wrong; may quote addresses */
	struct str refused; /* JSON array of {address, reply}; absent if no recipient was refused */
	/* These are for SMTP_REFUSED. */
	struct str status; /* the reply's enhanced status code (RFC 3463); may be absent */
	enum smtp_blame blame;
	bool is_permanent;
};

/* Borrows the settings, whose `url` must be set. Its timeouts are short, for a person who waits. */
struct smtp *smtp_new(const struct smtp_settings *);
void smtp_free(struct smtp *); /* accepts NULL */
void smtp_close(struct smtp *);

/* Switches to the timeouts of RFC 5321, section 4.5.3.2. Once *is_stopping is true, a slow relay is
 * waited for only if it has the final dot. */
void smtp_be_patient(struct smtp *, const atomic_bool *is_stopping);

/* Connects and logs in, without sending. ST_INVALID: the password is missing, or the login was
 * refused. ST_DOWN: no connection. *err says what to check. */
enum status smtp_check(struct smtp *, struct err *err);

/* Turns SMTP_NO_LOGIN or SMTP_NO_CONNECTION into the status and the message of smtp_check(). */
enum status smtp_explain(const struct smtp_settings *, const struct smtp_result *, struct err *err);

/* Sends one message, and never repeats it. If @may_finish is not NULL, it is called at most once,
 * when only the final dot is left to send. The strings of the result are in @a. */
struct smtp_result smtp_send(struct smtp *, struct arena *a, const struct mail *,
			     bool (*may_finish)(void *owner), void *owner);

#endif
