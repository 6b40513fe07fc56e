/*
 * send/message.h - writes an email as an Internet message (RFC 5322 and MIME), with GMime.
 *
 * All functions are thread-safe.
 */
#ifndef SEND_MESSAGE_H
#define SEND_MESSAGE_H

#include "core/job/email.h"

/* An email as it goes to a relay. Domains are in ASCII (RFC 5891). */
struct mail {
	struct str from;      /* the envelope's sender */
	const struct str *to; /* the envelope's recipients */
	int n_to;
	struct str message_id; /* with its angle brackets */
	struct str text;       /* headers and body; each line ends with CRLF */
};

/* Writes the message in @a. Its Message-ID is @key at the domain of its sender. Returns false if an
 * address cannot be written; *err does not quote it. */
[[nodiscard]] bool message_write(struct arena *a, const struct email *, struct str key,
				 struct mail *out, struct err *err);

/* Writes GMime's name and version, for `draftmill --version`. */
void message_library(struct buf *out);

#endif
