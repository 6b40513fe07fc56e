/*
 * loop/response.h - what an attempt of a call got: the bytes as received, and what they mean.
 *
 * An API format (loop/llm_api.h) turns a struct http_response into a struct response. The loop decides
 * on the struct response alone. The trail stores the bytes, so that a replay can read them again.
 */
#ifndef LOOP_RESPONSE_H
#define LOOP_RESPONSE_H

#include "base/str.h"

/*
 * The classes of responses. The first four are answers, and an answer ends its call. After any
 * other class the worker tries again (llm/retry.h) or gives the call up.
 *
 * The error code in a body counts more than the HTTP status: a 429 can be a rate limit or an
 * account without money. The second column says whether the provider may have billed the attempt.
 */
/* clang-format off */
#define RESPONSE_CLASSES(X) \
	X(complete,     true)  /* the model finished; the text may be empty */ \
	X(truncated,    true)  /* the text reached its length limit */ \
	X(refused,      true)  /* the model declined, or the finish reason is unknown */ \
	X(blocked,      true)  /* a filter of the provider stopped the prompt or the text */ \
	X(rate_limited, false) /* 429 */ \
	X(overloaded,   false) /* 503, 529 */ \
	X(server_error, false) /* any other 5xx, 409 */ \
	X(credentials,  false) /* a wrong key, account or address: 401, 402, 405, 412, 3xx */ \
	X(rejected,     false) /* any other status; a probe tells whose fault it is */ \
	X(unreadable,   true)  /* 200, but the body is incomplete or has the wrong shape */ \
	X(unsent,       false) /* no byte of the request left: DNS, connect or TLS failed */ \
	X(broken_off,   true)  /* cut or timed out after the request; also 408, 499, 504, 524 */
/* clang-format on */

#define X(name, maybe_billed) RESPONSE_##name,
enum response_class { RESPONSE_CLASSES(X) N_RESPONSE_CLASSES };
#undef X

extern const char *const response_class_names[]; /* NULL at the end */

/* Returns N_RESPONSE_CLASSES if no class has this name. */
enum response_class response_class_read(struct str name);
bool response_maybe_billed(enum response_class);
bool response_is_answer(enum response_class);

/*
 * The tokens of one response. `in` and `out` are -1 if the response does not report them or reports
 * nonsense: a negative count, one over 2^40, or 0 for something that cannot be free.
 */
struct usage {
	int64_t in;	     /* all input, including the two parts below */
	int64_t cached;	     /* input read from the provider's cache; 0 if not reported */
	int64_t out;	     /* all that is billed as output, including reasoning */
	int64_t cache_write; /* input written to the cache; 0 if not reported */
};

/* What a response means. Its strings live in the arena that the API format was given. */
struct response {
	enum response_class class;
	struct str text;  /* the model's text, if the class is complete or truncated */
	struct str model; /* the id of the model that answered; absent if not reported */
	struct str request_id, finish_reason;
	struct usage usage;
	bool is_flex;		/* the flex tier answered */
	int64_t retry_after_ms; /* the least wait that the provider asks for; -1: none */
	struct str detail;	/* a failure in the provider's words, at most 300 bytes */
};

/* An HTTP response as received. */
struct http_response {
	int status; /* 0: there was none */
	/* Lines of "name: value\n" with names in lower case. Only these are kept: content-type,
	 * date, location, retry-after, retry-after-ms, x-request-id and request-id. */
	struct str headers;
	struct str body;
	bool whole; /* the body ended where its framing said */
};

#endif
