/*
 * base/core/digest.h - SHA-256 (FIPS 180-4) and version 5 UUIDs (RFC 9562), with OpenSSL.
 *
 * A digest hashes a list of fields. Each field is its length as a big-endian int32, followed by its
 * bytes. A null has length -1 and no bytes. An integer is a field of 8 big-endian bytes. This makes
 * the field boundaries part of the hash.
 */
#ifndef BASE_DIGEST_H
#define BASE_DIGEST_H

#include "base/core/buf.h"
#include "base/core/str.h"

enum { SHA_BYTES = 32, SALT_BYTES = 16, UUID_BYTES = 16, UUID_TEXT = 36 };

struct digest;

/* @label becomes the first field. It names the kind of record, such as "draftmill/step/1". */
struct digest *digest_begin(const char *label);
void digest_bytes(struct digest *, struct str); /* the absent string is a null */
void digest_int(struct digest *, int64_t);
void digest_null(struct digest *);
void digest_end(struct digest *, uint8_t out[SHA_BYTES]); /* frees the digest */

void sha256(struct str, uint8_t out[SHA_BYTES]);

void uuid5(const uint8_t space[UUID_BYTES], struct str name, uint8_t out[UUID_BYTES]);
void uuid_text(const uint8_t uuid[UUID_BYTES], char out[UUID_TEXT + 1]);

/* Keeps exit() from freeing OpenSSL's state, which a thread that is still connecting may be using.
 * Call it before anything else uses OpenSSL. */
void digest_disable_cleanup(void);

/* Writes OpenSSL's name and version, for `draftmill --version`. */
void digest_library(struct buf *out);

#endif
