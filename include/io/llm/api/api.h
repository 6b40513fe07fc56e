/*
 * io/llm/api/api.h - looks up an API format by name and validates a model's settings against it.
 *
 * The formats are openai (Chat Completions; also llama.cpp, vLLM, Ollama and LiteLLM), gemini
 * (generateContent) and anthropic (Messages). job/llm_api.h defines their interface. No function
 * here does I/O.
 */
#ifndef LLM_API_API_H
#define LLM_API_API_H

#include "base/format/http_status.h"
#include "base/json/json.h"
#include "core/job/llm_api.h"
#include "core/job/model.h"

/* The format of the error for a size limit: what has exceeded it, the limit, and its unit. */
#define OVER_LIMIT "the %s exceeds its limit of %zu %s, which grows with max_output_tokens"

/* Returns NULL if no format has this name. */
const struct llm_api *llm_api_named(struct str name);

/* Checks that the model's API format supports all of the model's settings.
 * On ST_INVALID, *err has the form "key: problem; hint". */
enum status llm_api_check(const struct model *, struct err *err);

/* Whether a failure of this class means that the model's flex tier has no capacity. */
bool llm_api_flex_is_full(const struct model *, enum response_class);

/* The value of a header in http_response.headers; absent if there is none. @name is lower case. */
struct str http_header(struct str headers, const char *name);

/*
 * Returns the retry delay that the headers request, in milliseconds after @received_ms. Reads
 * retry-after-ms, and Retry-After as seconds or a date (RFC 9110, 10.2.3); fractions are allowed.
 * Returns -1 if the delay is absent, malformed, not positive, or longer than a week.
 */
int64_t http_retry_after_ms(struct str headers, int64_t received_ms);

/* Whether a header is one of the rate limit headers. @name is lower case. */
bool http_is_rate_limit_header(struct str name);

/*
 * Returns the milliseconds until all limits of which nothing remains have reset, according to the
 * rate limit headers. If the request @was_limited although no count is 0, the limits that may be
 * the cause take their place. Returns -1 if there is no such limit with a valid reset.
 */
int64_t http_reset_ms(struct str headers, int64_t received_ms, bool was_limited);

#endif
