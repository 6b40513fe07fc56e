/*
 * base/core/digest.c - hashes bytes and lists of fields with OpenSSL, and derives name-based UUIDs.
 */
#include "base/core/digest.h"
#include "base/core/array.h"
#include "base/core/memory.h"

#include <endian.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <pthread.h>
#include <stdatomic.h>

enum { SHA1_BYTES = 20, PENDING_BYTES = 512 };

struct digest {
	EVP_MD_CTX *ctx;
	/* Short fields are buffered, because a call to OpenSSL costs more than hashing them. */
	size_t n_pending;
	uint8_t pending[PENDING_BYTES];
};

/* The algorithms are fetched only once, because a fetch costs more than hashing a short string. */
static pthread_once_t once = PTHREAD_ONCE_INIT;
static EVP_MD *sha1_kind, *sha256_kind;

static void fetch_kinds(void)
{
	sha1_kind = EVP_MD_fetch(nullptr, "SHA1", nullptr);
	sha256_kind = EVP_MD_fetch(nullptr, "SHA256", nullptr);
	if (!sha1_kind || !sha256_kind)
		BUG("OpenSSL does not provide SHA-1 or SHA-256");
}

/* The digest that ended last is used again, because each job needs dozens of short ones. */
static struct digest *_Atomic spare;

static struct digest *hash_begin(EVP_MD *const *kind)
{
	struct digest *d = atomic_exchange(&spare, nullptr);

	pthread_once(&once, fetch_kinds);
	if (!d) {
		d = mem_must(malloc(sizeof(*d)));
		d->ctx = mem_must(EVP_MD_CTX_new());
	}
	d->n_pending = 0;
	if (!EVP_DigestInit_ex2(d->ctx, *kind, nullptr))
		BUG("EVP_DigestInit_ex2() failed");
	return d;
}

/* Hashes the pending bytes, and then @p. */
static void flush(struct digest *d, const void *p, size_t n)
{
	if ((d->n_pending && !EVP_DigestUpdate(d->ctx, d->pending, d->n_pending)) ||
	    (n && !EVP_DigestUpdate(d->ctx, p, n)))
		BUG("EVP_DigestUpdate() failed");
	d->n_pending = 0;
}

static void hash_end(struct digest *d, struct str last, uint8_t *out)
{
	flush(d, last.p, last.n);
	if (!EVP_DigestFinal_ex(d->ctx, out, nullptr))
		BUG("EVP_DigestFinal_ex() failed");
	d = atomic_exchange(&spare, d);
	if (d)
		EVP_MD_CTX_free(d->ctx);
	free(d);
}

static inline void add_bytes(struct digest *d, const void *p, size_t n)
{
	if (n > PENDING_BYTES - d->n_pending) {
		flush(d, p, n);
		return;
	}
	memcpy(d->pending + d->n_pending, p, n);
	d->n_pending += n;
}

static void add_length(struct digest *d, uint32_t n)
{
	const uint32_t big_endian = htobe32(n);

	add_bytes(d, &big_endian, sizeof(big_endian));
}

struct digest *digest_begin(const char *label)
{
	struct digest *d = hash_begin(&sha256_kind);

	digest_bytes(d, str_c(label));
	return d;
}

void digest_bytes(struct digest *d, struct str s)
{
	if (!s.p) {
		digest_null(d);
		return;
	}
	if (s.n > INT32_MAX)
		BUG("digest of a field of %zu bytes", s.n);
	add_length(d, (uint32_t)s.n);
	add_bytes(d, s.p, s.n);
}

void digest_int(struct digest *d, int64_t value)
{
	const uint64_t big_endian = htobe64((uint64_t)value);

	add_length(d, sizeof(big_endian));
	add_bytes(d, &big_endian, sizeof(big_endian));
}

void digest_null(struct digest *d)
{
	add_length(d, UINT32_MAX); /* the length -1 */
}

void digest_end(struct digest *d, uint8_t out[SHA_BYTES])
{
	hash_end(d, str_c(nullptr), out);
}

void sha256(struct str s, uint8_t out[SHA_BYTES])
{
	hash_end(hash_begin(&sha256_kind), s, out);
}

void uuid5(const uint8_t space[UUID_BYTES], struct str name, uint8_t out[UUID_BYTES])
{
	uint8_t sha1[SHA1_BYTES];
	struct digest *d = hash_begin(&sha1_kind);

	add_bytes(d, space, UUID_BYTES);
	hash_end(d, name, sha1);
	memcpy(out, sha1, UUID_BYTES);
	out[6] = (out[6] & 0x0F) | 0x50; /* version 5 */
	out[8] = (out[8] & 0x3F) | 0x80; /* variant of RFC 9562 */
}

void uuid_text(const uint8_t uuid[UUID_BYTES], char out[UUID_TEXT + 1])
{
	static const size_t group_bytes[] = {4, 2, 2, 2, 6};

	for (size_t i = 0; i < ARRAY_LEN(group_bytes); i++) {
		if (i > 0)
			*out++ = '-';
		hex_text(uuid, group_bytes[i], out);
		uuid += group_bytes[i];
		out += 2 * group_bytes[i];
	}
}

void digest_disable_cleanup(void)
{
	OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

void digest_library(struct buf *out)
{
	buf_puts(out, OpenSSL_version(OPENSSL_VERSION));
}
