/*
 * send/remaining.h - the recipients who still lack an email that others already have.
 *
 * They are a JSON array of {address, reply}, as in email_event.refused. Every later attempt goes
 * only to addresses from that list, and reports it again without those that the relay accepted.
 */
#ifndef SEND_REMAINING_H
#define SEND_REMAINING_H

#include "base/json/json.h"
#include "send/smtp.h"

/* Whether a recipient in the JSON text @refused, which may be absent, is worth a retry. */
bool remaining_has_temporary(struct arena *a, struct str refused);

/* Narrows the envelope to the @remaining who were refused temporarily. If there are none, a person
 * has asked for the retry, so it keeps all of the @remaining. The headers do not change. */
void remaining_narrow(struct arena *a, const struct json *remaining, struct mail *);

/* Returns the @remaining after an attempt to send @mail, or an absent string if there are none. */
struct str remaining_after(struct arena *a, const struct json *remaining, const struct mail *,
			   const struct smtp_result *);

#endif
