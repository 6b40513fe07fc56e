/*
 * send/reply.h - what a relay's refusal is about.
 */
#ifndef SEND_REPLY_H
#define SEND_REPLY_H

#include "send/smtp.h"

/* The command that a reply answers, in the order of a session. */
enum smtp_step {
	STEP_GREETING,
	STEP_EHLO,
	STEP_AUTH,
	STEP_NOOP,
	STEP_MAIL,
	STEP_RCPT,
	STEP_DATA,
	STEP_BODY, /* from the reply 354 to the final one */
};

/* Returns the SMTP_REFUSED for a @reply in one line, which begins with a code from 400 to 599. The
 * result borrows the reply. */
struct smtp_result reply_refusal(struct arena *a, enum smtp_step, struct str reply);

/* Whether the reason for a failed login is that the relay accepts no password at all. */
bool reply_asks_for_oauth(struct str reply);

#endif
