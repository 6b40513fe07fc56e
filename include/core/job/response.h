/*
 * core/job/response.h - the result of one attempt of a call, both raw and parsed.
 *
 * An API adapter (job/llm_api.h) parses a struct http_response into a struct response, which is
 * all that the loop looks at. The audit trail stores the raw bytes as evidence, and a replay does
 * not read them. A streamed response is stored as the body that llm/api/stream.h folds it into.
 */
#ifndef JOB_RESPONSE_H
#define JOB_RESPONSE_H

#include "base/core/str.h"

/*
 * Response classes. The first five are answers, which complete the call. For the others, the worker
 * either retries (llm/retry.h) or gives up on the call.
 *
 * The error code in the body takes precedence over the HTTP status, because a 429 can mean either a
 * rate limit or exhausted credit. The second column is whether the attempt may have been billed.
 */
/* clang-format off */
#define RESPONSE_CLASSES(X) \
	X(complete,     true)  /* the model finished; the text may be empty */ \
	X(truncated,    true)  /* the text reached its length limit */ \
	X(refused,      true)  /* the model declined */ \
	X(unfinished,   true)  /* the finish reason is absent or unknown, as for a tool call */ \
	X(blocked,      true)  /* a content filter blocked the prompt or the text */ \
	X(rate_limited, false) /* 429 */ \
	X(overloaded,   false) /* 503, 529 */ \
	X(server_error, false) /* any other 5xx, 409 */ \
	X(credentials,  false) /* invalid API key, account or URL: 401, 402, 405, 412, 3xx */ \
	X(too_large,    false) /* over a size, context or per-minute limit by itself; also 413 */ \
	X(rejected,     false) /* any other status; a probe determines the cause */ \
	X(unreadable,   true)  /* 200, but the body is incomplete or has the wrong shape */ \
	X(unsent,       false) /* nothing was sent: DNS, connect or TLS failed */ \
	X(broken_off,   true)  /* dropped or timed out once sent; also 408, 499, 504, 524 */
/* clang-format on */

#define X(name, maybe_billed) RESPONSE_##name,
enum response_class { RESPONSE_CLASSES(X) N_RESPONSE_CLASSES };
#undef X

extern const char *const response_class_names[]; /* NULL at the end */

/* Returns N_RESPONSE_CLASSES if no class has this name. */
enum response_class response_class_read(struct str name);
bool response_maybe_billed(enum response_class);
bool response_is_answer(enum response_class);
/* Whether a filter stopped the call. Some filters, such as Anthropic's, report a refusal. */
bool response_is_safety_stop(enum response_class);

/*
 * Token usage of one response. `in` and `out` are -1 if they are missing or implausible: negative,
 * over 2^40, or 0 for something that cannot be free.
 */
struct usage {
	int64_t in;	     /* all input, including the two parts below */
	int64_t cached;	     /* input read from the provider's cache; 0 if not reported */
	int64_t out;	     /* all that is billed as output, including reasoning */
	int64_t cache_write; /* input written to the cache; 0 if not reported */
	int64_t hour_write;  /* the part of cache_write that is kept for an hour (Anthropic) */
};

/* A parsed response. Its strings are allocated in the arena passed to the API adapter. */
struct response {
	enum response_class class;
	struct str text;  /* the model's text, if the class is complete or truncated */
	struct str model; /* the id of the model that answered; absent if not reported */
	struct str request_id, finish_reason;
	struct usage usage;
	int64_t largest_count;	   /* of tokens, in any field of the reported usage */
	bool is_flex;		   /* served by the flex tier */
	bool is_us_only;	   /* served in the United States only, for a surcharge */
	bool is_free;		   /* a refusal that is not billed, whatever its usage */
	struct str unpriced_tier;  /* the tier that served it, if the settings cannot price that */
	struct str provider_batch; /* the id of the batch that served it; absent: it was live */
	int64_t retry_after_ms;	   /* minimum delay requested by the provider, or -1 */
	int64_t reset_ms;	   /* if positive, the time until an exhausted rate limit resets */
	struct str detail;	   /* the provider's error, or why there is no text; <= 300 bytes */
	struct str refusal_category; /* "category CODE"; absent if the provider names none */
	bool is_oversized;	     /* it is `unfinished`, because it exceeds the size limit */
	bool has_only_reasoning;  /* the text is empty, and the server sent reasoning beside it */
	bool is_for_another_call; /* so the worker has discarded its text */
	bool is_from_vendor;	  /* whose server refuses a long prompt instead of cutting it */
};

/* An HTTP response as received. */
struct http_response {
	int status; /* 0 if no response was received */
	/* Lines of "name: value\n" with names in lower case. Only these are kept: content-type,
	 * date, location, retry-after, retry-after-ms, x-request-id and request-id, and the rate
	 * limit headers of an error or of a response that exhausted a limit. */
	struct str headers;
	struct str body;
	bool whole; /* the complete body was received */
};

#endif
