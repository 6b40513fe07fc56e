/*
 * io/llm/credential.h - loads and renews a provider's secrets: its API key and its proxy login.
 *
 * A key comes from an environment variable, a file or a command. A file is reread when it changes,
 * and a command is rerun after four fifths of its token's lifetime. Both are also retried when the
 * provider rejects the key. Secrets never appear in messages or logs.
 *
 * A command prints the token as one line, or as {"token": TEXT}. The object may specify the expiry
 * as "expires_at" (RFC 3339 or Unix seconds) or "expires_in" (seconds from now).
 */
#ifndef LLM_CREDENTIAL_H
#define LLM_CREDENTIAL_H

#include "io/llm/provider.h"

struct credential; /* borrows its provider */

/*
 * If @waits is true, a command runs synchronously, for at most 30 seconds. Otherwise it runs on the
 * event loop, and credential_ready() is false until it returns a token. Without a reactor, @waits
 * must be true and the command is never rerun.
 *
 * ST_INVALID: a variable or file is missing or invalid. ST_DOWN: the command returned no token.
 * *err does not name the provider.
 */
enum status credential_open(struct reactor *, const struct provider *, bool waits,
			    struct credential **out, struct err *err);

/* Checks the provider's variables and files as credential_open() does, but runs no command. */
enum status credential_check(const struct provider *, struct err *err);

/* Reads a password once, into @out, which the caller wipes. It may contain spaces, unless it comes
 * from a command. Blocks, is thread-safe, and fails like credential_open(). */
enum status credential_read_password(const struct key_source *, struct buf *out, struct err *err);

/* Adds a reference. Each reference needs a credential_close(), which accepts NULL. */
struct credential *credential_ref(struct credential *);
void credential_close(struct credential *);

/* False while calls must wait for the command to fetch a key. The caller should poll. */
bool credential_ready(const struct credential *);

/* Points @endpoint at the current secrets. Call it before each request, because a renewal
 * overwrites them. Returns the key's number, which increases with each new key. */
int credential_apply(struct credential *, struct endpoint *endpoint);

/*
 * Reports that the provider rejected key number @key_no. Returns true if a newer key is available
 * or being fetched, so the call should be retried. Rejections rerun the command at most once a
 * minute.
 */
bool credential_rejected(struct credential *, int key_no);

/* Whether @text contains the current or previous key, or a long piece of one; a provider may echo
 * a key that it rejects. Keys shorter than 8 bytes are not treated as secrets. */
bool credential_is_quoted(const struct credential *, struct str text);

/* Appends @text to @out, with asterisks in place of a key that it quotes. The credential may be
 * NULL. If @is_answer, a key that is a plain word is not masked: local servers get placeholders
 * such as "anything", which a model also writes. */
void credential_put_masked(const struct credential *, struct str text, bool is_answer,
			   struct buf *out);

#endif
