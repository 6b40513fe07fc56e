/*
 * base/core/digest.c - hashes bytes and lists of fields with OpenSSL, and derives name-based UUIDs.
 */
#include "base/core/digest.h"
#include "base/core/array.h"
#include "base/core/memory.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <pthread.h>

enum { SHA1_BYTES = 20, LENGTH_BYTES = 4, INT_BYTES = 8, PENDING_BYTES = 512 };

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
	sha1_kind = EVP_MD_fetch(NULL, "SHA1", NULL);
	sha256_kind = EVP_MD_fetch(NULL, "SHA256", NULL);
	if (!sha1_kind || !sha256_kind)
		BUG("OpenSSL does not provide SHA-1 or SHA-256");
}

static EVP_MD_CTX *hash_begin(EVP_MD *const *kind)
{
	pthread_once(&once, fetch_kinds);
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	if (!ctx || !EVP_DigestInit_ex2(ctx, *kind, NULL))
		BUG("EVP_DigestInit_ex2() failed");
	return ctx;
}

static void hash_add(EVP_MD_CTX *ctx, const void *p, size_t n)
{
	if (!EVP_DigestUpdate(ctx, p, n))
		BUG("EVP_DigestUpdate() failed");
}

static void hash_end(EVP_MD_CTX *ctx, uint8_t *out)
{
	if (!EVP_DigestFinal_ex(ctx, out, NULL))
		BUG("EVP_DigestFinal_ex() failed");
	EVP_MD_CTX_free(ctx);
}

static void add_bytes(struct digest *d, const void *p, size_t n)
{
	if (n <= PENDING_BYTES - d->n_pending) {
		memcpy(d->pending + d->n_pending, p, n);
		d->n_pending += n;
		return;
	}
	hash_add(d->ctx, d->pending, d->n_pending);
	hash_add(d->ctx, p, n);
	d->n_pending = 0;
}

static void add_big_endian(struct digest *d, uint64_t value, size_t n_bytes)
{
	uint8_t bytes[INT_BYTES];

	for (size_t i = n_bytes; i-- > 0; value >>= 8)
		bytes[i] = (uint8_t)value;
	add_bytes(d, bytes, n_bytes);
}

struct digest *digest_begin(const char *label)
{
	struct digest *d = mem_must(malloc(sizeof(*d)));

	d->n_pending = 0;
	d->ctx = hash_begin(&sha256_kind);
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
	add_big_endian(d, s.n, LENGTH_BYTES);
	add_bytes(d, s.p, s.n);
}

void digest_int(struct digest *d, int64_t value)
{
	add_big_endian(d, INT_BYTES, LENGTH_BYTES);
	add_big_endian(d, (uint64_t)value, INT_BYTES);
}

void digest_null(struct digest *d)
{
	add_big_endian(d, UINT32_MAX, LENGTH_BYTES); /* the length -1 */
}

void digest_end(struct digest *d, uint8_t out[SHA_BYTES])
{
	hash_add(d->ctx, d->pending, d->n_pending);
	hash_end(d->ctx, out);
	free(d);
}

void sha256(struct str s, uint8_t out[SHA_BYTES])
{
	EVP_MD_CTX *ctx = hash_begin(&sha256_kind);

	hash_add(ctx, s.p, s.n);
	hash_end(ctx, out);
}

void uuid5(const uint8_t space[UUID_BYTES], struct str name, uint8_t out[UUID_BYTES])
{
	uint8_t sha1[SHA1_BYTES];
	EVP_MD_CTX *ctx = hash_begin(&sha1_kind);

	hash_add(ctx, space, UUID_BYTES);
	hash_add(ctx, name.p, name.n);
	hash_end(ctx, sha1);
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
	OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

void digest_library(struct buf *out)
{
	buf_puts(out, OpenSSL_version(OPENSSL_VERSION));
}
