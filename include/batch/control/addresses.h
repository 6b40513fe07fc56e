/*
 * batch/control/addresses.h - counts emails and their addresses, ignoring case.
 *
 * The result is a JSON object, which count_addresses() in SQL also makes for stored jobs:
 *
 *	n_emails, n_addresses  an email may have several addresses
 *	n_several              the addresses that get more than one email
 *	several                [{address, n, n_other}]: the ten that get the most
 *	n_unnamed              the rest of them
 *
 * `n_other` of an address's `n` emails are pending, but are not among the n_emails.
 */
#ifndef BATCH_CONTROL_ADDRESSES_H
#define BATCH_CONTROL_ADDRESSES_H

#include "base/os/terminal.h"
#include "core/job/job.h"

/* Initialize with ADDRESSES(). It borrows the addresses that are added. */
struct addresses {
	struct arena *arena;
	struct buf entries;
	int64_t n_emails;
};
#define ADDRESSES(a) ((struct addresses){.arena = (a), .entries = BUF(SIZE_MAX / 2)})

/* Returns the addresses that a bound job writes to, one per line, in @a, or NULL. Without `send`,
 * another system sends the output, presumably to its data subject. */
const char *addresses_of_job(struct arena *a, const struct profile *, const struct job *);

/* Adds one email with these @lines, unless they are NULL. */
void addresses_add(struct addresses *, const char *lines, bool is_other);
/* Frees the entries, and returns n_addresses. @o gets the result's members, unless it is NULL. */
int64_t addresses_finish(struct addresses *, struct json_out *o);

/* For terminal_fill() on a result. */
#define ADDRESSES_COUNTS "{n_emails,#email} to {n_addresses,#address}"

/* Writes a warning that names the addresses that get several, if any. @other describes n_other. */
void addresses_put_several(const struct json *, const char *other, struct terminal *);

#endif
