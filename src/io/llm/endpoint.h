/*
 * io/llm/endpoint.h - applies an endpoint to a libcurl handle.
 */
#ifndef LLM_ENDPOINT_H
#define LLM_ENDPOINT_H

#include "io/llm/client.h"

#include <curl/curl.h>

/* Sets a libcurl option. All values have been validated, so a failure is a bug. */
#define EASY_SET(easy, option, value) endpoint_must(curl_easy_setopt(easy, option, value))
void endpoint_must(CURLcode);

/* Sets the URL, TLS, proxy and timeout options of a validated endpoint, but not its headers. The
 * URL is parsed into @url, which must outlive @easy. */
void endpoint_apply(const struct endpoint *, CURL *easy, CURLU *url);

/*
 * Returns how far a request without a response got. @was_sent is true if libcurl started sending
 * it. @why is libcurl's message (CURL_ERROR_SIZE bytes); a proxy's error status replaces it.
 */
enum sent endpoint_sent(const struct endpoint *, CURL *easy, bool was_sent, char *why);

#endif
