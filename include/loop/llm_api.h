/*
 * loop/llm_api.h - the interface of an API format, which is the request and response syntax of one
 * API.
 *
 * The loop needs only response(), to read stored bytes again in a replay. The formats themselves
 * lie in src/llm/api. Both functions are pure.
 */
#ifndef LOOP_LLM_API_H
#define LOOP_LLM_API_H

#include "base/buf.h"
#include "loop/profile.h"
#include "loop/response.h"

/* The messages of one call. loop/prompt.h writes them. */
struct prompt {
	struct buf system, user;
	enum want want;
	struct buf schema; /* the JSON Schema of the response; empty if none is sent */
};

struct llm_api {
	const char *name;

	/* Defaults that a provider may override. */
	const char *base_url;
	const char *path;	 /* follows the base URL; "{model}" stands for the model's id */
	const char *auth_header; /* "{key}" stands for the key */

	const char *header; /* a "Name: value" that every request needs; NULL: none */

	/* What a model's settings may ask for. llm_api_check() enforces it. */
	const char *const *level;  /* the words allowed for `thinking`; NULL at the end */
	int64_t budget_min_tokens; /* the least number allowed for `thinking`; -1: no number is */
	unsigned schema_modes;	   /* a set of 1 << enum schema_mode */
	int64_t temperature_max_milli;
	bool has_flex;
	bool thinking_excludes_temperature; /* unless `thinking` is "none" */

	/* Appends the body of a request. It asks for structured output as schema_mode says. */
	void (*request)(const struct model *, const struct prompt *, int64_t max_output_tokens,
			struct buf *body);

	/* Reads a response. It never fails: what cannot be read gets the class `unreadable`.
	 * @received_ms is Unix time, and is needed for a date in Retry-After. */
	void (*response)(const struct http_response *, int64_t received_ms, struct arena *,
			 struct response *out);
};

#endif
