/*
 * io/llm/bulk.c - sets up libcurl for a large transfer, and feeds it the request's body from a
 * file.
 */
#include "bulk.h"

#include "base/core/memory.h"
#include "endpoint.h"

#include <sys/param.h>
#include <unistd.h>

enum {
	BUFFER_BYTES = 64 << 10,
	TIMEOUT_S = 3600,
	/* A transfer has stalled if it is slower than this for STALL_S. The server gets another
	 * second for each megabyte that it has to process. */
	STALL_BYTES_PER_S = 1000,
	STALL_S = 60,
};

static size_t on_read(char *p, size_t size, size_t n, void *owner)
{
	struct bulk *bulk = owner;
	const struct bulk_request *r = &bulk->request;
	const size_t at = bulk->n_read, tail_at = r->head.n + r->source_bytes;

	if (at == bulk->n_bytes)
		return 0;
	if (at >= r->head.n && at < tail_at) {
		const ssize_t got = pread(fileno(r->source), p, MIN(size * n, tail_at - at),
					  (off_t)(at - r->head.n));
		if (got <= 0)
			return CURL_READFUNC_ABORT;
		bulk->n_read += (size_t)got;
	} else {
		const struct str part = at < r->head.n ? str_sub(r->head, at, size * n)
						       : str_sub(r->tail, at - tail_at, size * n);
		memcpy(p, part.p, part.n);
		bulk->n_read += part.n;
	}
	return bulk->n_read - at;
}

struct bulk *bulk_new(const struct bulk_request *request, CURL *easy)
{
	const size_t n_bytes = request->head.n + request->source_bytes + request->tail.n;
	struct bulk *bulk = mem_new(struct bulk);

	*bulk = (struct bulk){.request = *request, .n_bytes = n_bytes};
	if (strcmp(request->method, "POST") == 0) {
		EASY_SET(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)n_bytes);
	} else {
		EASY_SET(easy, CURLOPT_HTTPGET, 1L);
		EASY_SET(easy, CURLOPT_CUSTOMREQUEST, request->method);
	}
	EASY_SET(easy, CURLOPT_READFUNCTION, on_read);
	EASY_SET(easy, CURLOPT_READDATA, bulk);
	EASY_SET(easy, CURLOPT_BUFFERSIZE, (long)BUFFER_BYTES);
	EASY_SET(easy, CURLOPT_UPLOAD_BUFFERSIZE, (long)BUFFER_BYTES);
	EASY_SET(easy, CURLOPT_TIMEOUT, (long)TIMEOUT_S);
	EASY_SET(easy, CURLOPT_LOW_SPEED_LIMIT, (long)STALL_BYTES_PER_S);
	EASY_SET(easy, CURLOPT_LOW_SPEED_TIME, STALL_S + (long)(n_bytes >> 20));
	/* If a reused connection were closed, we could not tell whether the request arrived. */
	EASY_SET(easy, CURLOPT_FRESH_CONNECT, 1L);
	EASY_SET(easy, CURLOPT_FORBID_REUSE, 1L);
	return bulk;
}
