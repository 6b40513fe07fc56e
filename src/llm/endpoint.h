/*
 * llm/endpoint.h - what client.c needs of endpoint.c: an endpoint as options of libcurl.
 */
#ifndef LLM_ENDPOINT_H
#define LLM_ENDPOINT_H

#include "llm/client.h"

#include <curl/curl.h>

/* Sets an option of libcurl. All values were checked before, so a refusal is a bug. */
#define EASY_SET(easy, option, value) endpoint_must(curl_easy_setopt(easy, option, value))
void endpoint_must(CURLcode);

/* Sets the URL, TLS, proxy and timeouts of a checked endpoint, but not its headers. */
void endpoint_apply(const struct endpoint *, CURL *easy);

/*
 * Tells how far a request without a response got. @was_sent: libcurl began to send it. @why is
 * libcurl's message, in a buffer of CURL_ERROR_SIZE bytes. A proxy's answer replaces that message.
 */
enum sent endpoint_sent(const struct endpoint *, CURL *easy, bool was_sent, char *why);

#endif
