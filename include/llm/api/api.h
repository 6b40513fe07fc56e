/*
 * llm/api/api.h - finds an API format by its name, and checks a model's settings against it.
 *
 * The formats are openai (Chat Completions; also llama.cpp, vLLM, Ollama and LiteLLM), gemini
 * (generateContent) and anthropic (Messages). loop/llm_api.h has their interface. All is pure.
 */
#ifndef LLM_API_API_H
#define LLM_API_API_H

#include "base/http_status.h"
#include "base/json.h"
#include "loop/llm_api.h"
#include "loop/model.h"

/* Returns NULL if no format has this name. */
const struct llm_api *llm_api_named(struct str name);

/* Checks that the model's format can express all that the model asks for.
 * ST_INVALID: *err is "key: what is wrong; the fix". */
enum status llm_api_check(const struct model *, struct err *err) MUST_CHECK;

/* Whether a failure of this class means that the model's flex tier has no capacity. */
bool llm_api_flex_is_full(const struct model *, enum response_class);

/* The value of a header in http_response.headers; absent if there is none. @name is lower case. */
struct str http_header(struct str headers, const char *name);

/*
 * How many milliseconds after @received_ms the headers ask us to wait. It reads retry-after-ms,
 * and Retry-After as seconds or as a date (RFC 9110, 10.2.3). Numbers may have a fraction.
 * Returns -1 if the wait is absent, unreadable, not positive, or longer than a week.
 */
int64_t http_retry_after_ms(struct str headers, int64_t received_ms);

#endif
