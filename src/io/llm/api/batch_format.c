/*
 * io/llm/api/batch_format.c - parses what the batch APIs have in common: ids, errors, the envelope
 * of a result, and the pages of a listing.
 */
#include "batch_format.h"

#include "base/core/array.h"

#include <stdlib.h>

enum { ID_BYTES_MAX = 2048, CODE_BYTES_MAX = 64 }; /* gateways encode their routing in ids */
enum { HTTP_CLIENT_CLOSED = 499, HTTP_SERVER_ERROR = 500 };
enum {
	CLOCK_SKEW_MS = 15 * 60 * 1000,
	CREATION_MS_MAX = 60 * 60 * 1000, /* includes sending the requests */
};

struct str batch_read_id(struct arena *a, struct str object, const char *key)
{
	const struct str id = raw_string(a, raw_get(object, key));

	for (size_t i = 0; i < id.n; i++)
		if (id.p[i] <= ' ' || id.p[i] > '~')
			return str_c(nullptr);
	return id.n > ID_BYTES_MAX || str_only(id, ".") ? str_c(nullptr) : id;
}

struct str batch_read_code(struct arena *a, struct str object, const char *key)
{
	const struct str code = batch_read_id(a, object, key);

	return code.n > CODE_BYTES_MAX ? str_c(nullptr) : code;
}

struct str batch_request_id(struct arena *a, struct str object)
{
	const struct str id = batch_read_id(a, object, "request_id");

	return id.p ? arena_printf(a, "x-request-id: %s\n", id.p) : STR_OF("");
}

/* ---- errors ---- */

struct str batch_error_code(struct arena *a, struct str body)
{
	const struct str error = raw_get(body, "error");
	const struct str code = batch_read_code(a, error, "code");

	return code.p ? code : batch_read_code(a, error, "type");
}

bool batch_is_queue_full(struct str code)
{
	return str_is(code, "token_limit_exceeded") || str_is(code, "request_limit_exceeded");
}

/* Source: https://docs.claude.com/en/api/errors. OpenAI uses some of the same words. */
int batch_status_of_code(struct str code)
{
	static const struct known {
		struct str code;
		int status;
	} codes[] = {
		{STR("invalid_request_error"), 400}, {STR("authentication_error"), 401},
		{STR("billing_error"), 402},	     {STR("permission_error"), 403},
		{STR("not_found_error"), 404},	     {STR("request_too_large"), 413},
		{STR("rate_limit_error"), 429},	     {STR("timeout_error"), 504},
		{STR("overloaded_error"), 529},
	};
	const struct known *known = str_row(code, codes, ARRAY_LEN(codes));

	return known ? known->status : HTTP_SERVER_ERROR;
}

enum batch_status batch_creation_error(struct arena *a, const struct http_response *http)
{
	const int status = http->status;

	if (status >= HTTP_SERVER_ERROR || status == HTTP_REQUEST_TIMEOUT ||
	    status == HTTP_CLIENT_CLOSED || status == HTTP_SEE_OTHER)
		return BATCH_UNKNOWN;
	if (status == HTTP_CONTENT_TOO_LARGE || status == HTTP_TOO_MANY_REQUESTS ||
	    batch_is_queue_full(batch_error_code(a, http->body)))
		return BATCH_QUEUE_FULL;
	return BATCH_FAILED;
}

/* ---- results ---- */

/* Finds the id in a line whose structure is broken. A model's text cannot forge it, because quotes
 * in a string are escaped. */
static struct str search_id(struct arena *a, struct str line)
{
	const struct str key = STR_OF("\"custom_id\"");
	const int64_t at = str_find(line, key, 0);
	struct str value;

	if (at < 0)
		return str_c(nullptr);
	struct str rest = raw_open(str_sub(line, (size_t)at + key.n, line.n), ":");
	return raw_next(&rest, &value) ? raw_string(a, value) : str_c(nullptr);
}

bool batch_read_row(const struct batch_format *format, struct arena *a, struct str line,
		    bool is_cut, struct batch_row *out)
{
	const bool is_intact = !is_cut && raw_is_object(line);
	struct http_response http = {.status = HTTP_OK, .headers = STR("")};

	out->id = is_intact ? raw_string(a, raw_get(line, "custom_id")) : search_id(a, line);
	if (!out->id.p)
		return false;
	format->read_result(a, line, &http);
	http.whole = is_intact && http.body.n <= RESPONSE_BYTES_MAX;
	http.body =
		arena_str(a, http.body.p ? str_sub(http.body, 0, RESPONSE_BYTES_MAX) : STR_OF(""));
	out->http = http;
	return true;
}

/* ---- listings ---- */

static bool is_excluded(const struct batch_search *search, const struct batch_object *batch)
{
	return search->n_other && str_row(batch->info.id, search->other_id, search->n_other);
}

static bool is_named(const struct batch_search *search, const struct batch_object *batch)
{
	return (search->name.n && str_eq(batch->name, search->name)) ||
	       (search->input_file.n && str_eq(batch->info.input_file, search->input_file));
}

static bool is_better_guess(const struct batch_lookup *lookup, const struct batch_object *batch)
{
	const struct batch_search *search = &lookup->search;
	const int64_t delay_ms = batch->created_ms - search->sent_ms;

	if (batch->n_rows != search->n_rows || delay_ms < -CLOCK_SKEW_MS ||
	    delay_ms > CREATION_MS_MAX)
		return false;
	return !lookup->best.info.id.p ||
	       llabs(delay_ms) < llabs(lookup->best.created_ms - search->sent_ms);
}

bool batch_read_page(const struct batch_format *format, struct arena *a, struct str page,
		     struct batch_lookup *lookup)
{
	struct str rest = raw_open(raw_get(page, "data"), "["), item;
	struct batch_object batch = {.created_ms = -1};
	int64_t first_ms = -1;

	if (!raw_is_object(page) || !rest.p)
		return false;
	while (raw_next(&rest, &item)) {
		if (!format->read_batch(a, item, &batch))
			return false;
		if (first_ms < 0)
			first_ms = batch.created_ms;
		if (is_excluded(&lookup->search, &batch))
			continue;
		if (is_named(&lookup->search, &batch)) {
			lookup->best = batch;
			lookup->cursor = str_c(nullptr);
			return true;
		}
		if (!format->files && is_better_guess(lookup, &batch)) {
			lookup->best = batch;
			lookup->best.info.is_guess = true;
		}
	}
	/* Providers list the newest batch first. If a server does not, all pages are read. */
	const bool is_past = batch.created_ms >= 0 && batch.created_ms <= first_ms &&
			     batch.created_ms < lookup->search.sent_ms - CLOCK_SKEW_MS;

	if (is_past || !str_is(raw_get(page, "has_more"), "true")) {
		lookup->cursor = str_c(nullptr);
		return true;
	}
	const bool has_advanced = batch.info.id.p && !str_eq(batch.info.id, lookup->cursor);

	lookup->cursor = batch.info.id;
	return has_advanced;
}
