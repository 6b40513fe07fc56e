/*
 * llm/credential.h - keeps a provider's secrets current: its API key and its proxy's login.
 *
 * A key comes from an environment variable, a file or a command. A file is read again when it
 * changes. A command runs again after four fifths of its token's life. Both are also tried again
 * when the provider refuses the key. No message and no log line holds a secret.
 *
 * A command prints the token as one line, or as {"token": TEXT}. The object may give the token's
 * end as "expires_at" (RFC 3339, or Unix seconds) or as "expires_in" (seconds from now).
 */
#ifndef LLM_CREDENTIAL_H
#define LLM_CREDENTIAL_H

#include "llm/provider.h"

struct credential; /* borrows its provider */

/*
 * With @waits, a command runs now, for at most 30 seconds. Otherwise it runs on the event loop, and
 * credential_ready() is false until it has answered. Without a reactor @waits must be true, and
 * the command never runs again.
 *
 * ST_INVALID: a variable or file is missing or wrong. ST_DOWN: the command gave no token.
 * *err does not name the provider.
 */
enum status credential_open(struct reactor *, const struct provider *, bool waits,
			    struct credential **out, struct err *err) MUST_CHECK;

/* Checks the provider's variables and files as credential_open() does, but runs no command. */
enum status credential_check(const struct provider *, struct err *err) MUST_CHECK;

/* Adds a reference. Each reference needs a credential_close(), which accepts NULL. */
struct credential *credential_ref(struct credential *);
void credential_close(struct credential *);

/* False while the command is fetching a key that calls must wait for. Ask again soon. */
bool credential_ready(const struct credential *);

/* Lends the current secrets to @endpoint. Call it before each post, because a renewal overwrites
 * them. Returns the key's number, which rises with each new key. */
int credential_apply(struct credential *, struct endpoint *endpoint);

/*
 * Reports that the provider refused the key with this number. True: a newer key exists or is on its
 * way, so send the call again. False: no newer key can be had. Refusals start the command at most
 * once a minute.
 */
bool credential_refused(struct credential *, int key_no);

/* Whether @text holds the current or the previous key. A provider may quote a key that it refuses.
 * Keys under 8 bytes do not count as secrets. */
bool credential_is_quoted(const struct credential *, struct str text);

#endif
