/*
 * send/test_copy.h - sends a marked copy of an email to one address, for a person to look at.
 */
#ifndef SEND_TEST_COPY_H
#define SEND_TEST_COPY_H

#include "config/settings.h"
#include "job/email.h"

/* Fails as test_copy_send() would, as far as a login can tell. It sends nothing. */
enum status test_copy_check(const struct smtp_settings *, struct str address,
			    struct err *err) MUST_CHECK;

/* Blocks until the relay has replied. The copy has "[Test]" in its subject, its own Message-ID, no
 * unsubscribe header and a dead link in place of that URL. The database is not involved.
 * ST_INVALID: no relay is set, @address is not one address, or the relay refused the login or the
 * copy. ST_DOWN: the relay is unreachable, or did not reply. */
enum status test_copy_send(const struct smtp_settings *, const struct email *, struct str address,
			   struct err *err) MUST_CHECK;

#endif
