/*
 * send/test_copy.h - sends a marked copy of an email to one address, for a person to look
 * at.
 */
#ifndef SEND_TEST_COPY_H
#define SEND_TEST_COPY_H

#include "core/job/email.h"
#include "io/config/settings.h"

/* Whether @address is one address at a domain of smtp.test_domains or, without that setting, at
 * that of @from, the email's sender. */
bool test_copy_is_allowed(struct arena *a, const struct smtp_settings *, struct str from,
			  struct str address);
/* Lists those domains for a message, in @a. */
struct str test_copy_domains(struct arena *a, const struct smtp_settings *, struct str from);

/* Fails as test_copy_send() would for an email from @from, without contacting the relay. */
enum status test_copy_validate(struct arena *a, const struct smtp_settings *, struct str from,
			       struct str address, struct err *err);

/* Blocks until the relay has replied. The copy has "[Test]" in its subject, its own Message-ID, no
 * unsubscribe header and a dead link in place of that URL. The database is not involved.
 * ST_INVALID: no relay is set, @address is not allowed, or the relay refused the login or the
 * copy. ST_DOWN: the relay is unreachable, or did not reply. */
enum status test_copy_send(const struct smtp_settings *, const struct email *, struct str address,
			   struct err *err);

#endif
