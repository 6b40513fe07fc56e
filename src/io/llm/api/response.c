/*
 * io/llm/api/response.c - parses what all responses have in common: ids, token counts and delays.
 *
 * response_read() passes a successful response to the format's parser, and an error to error.c.
 */
#include "parts.h"

#include "base/text/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

enum { WORD_BYTES_MAX = 200, DETAIL_BYTES_MAX = 300 };
static const int64_t TOKENS_MAX = INT64_C(1) << 40;

/* Returns a valid UTF-8 copy of at most @max bytes, truncated at a code point boundary. */
static struct str keep(struct arena *a, struct str s, size_t max)
{
	return arena_str(a, str_cut(text_to_utf8(a, s), max));
}

struct str response_word(struct arena *a, const struct json *object, const char *key)
{
	struct str s = {nullptr, 0};

	(void)json_get_str(object, key, &s);
	return keep(a, s, WORD_BYTES_MAX);
}

void response_tier(struct arena *a, const struct json *object, const char *key,
		   struct response *out)
{
	static const char *const flex[] = {"flex", "on_demand_flex", nullptr};
	/* Groq and Vertex AI call the standard tier "on demand". */
	static const char *const priced[] = {"default",
					     "standard",
					     "on_demand",
					     "auto",
					     "batch",
					     "unspecified",
					     "traffic_type_unspecified",
					     nullptr};
	const struct str tier = response_word(a, object, key);

	if (!tier.n)
		return;
	struct str name = text_lower(a, tier);

	if (str_starts(name, "service_tier_")) /* Gemini has both spellings */
		name = str_sub(name, strlen("service_tier_"), name.n);
	if (str_among(name, flex) >= 0)
		out->is_flex = true;
	else if (str_among(name, priced) < 0)
		out->unpriced_tier = tier;
}

int64_t response_count(const struct json *object, const char *key, int64_t absent)
{
	struct str digits = {nullptr, 0};
	int64_t n = -1;

	if (json_kind(json_get(object, key)) == JSON_NULL)
		return absent;
	if (json_get_str(object, key, &digits))
		(void)str_to_int(digits, 0, TOKENS_MAX, &n);
	else
		(void)json_get_int(object, key, 0, TOKENS_MAX, &n);
	return n;
}

void response_count_rest(struct usage *u, int64_t total)
{
	if (u->in >= 0 && u->out >= 0 && total - u->in > u->out)
		u->out = total - u->in;
}

const struct json *response_first(const struct json *list)
{
	return json_kind(list) == JSON_ARRAY && json_size(list) > 0 ? json_item(list, 0) : nullptr;
}

bool response_part_is_text(const struct json *part)
{
	struct str type;

	return json_get_str(part, "type", &type) && str_is(type, "text");
}

struct str response_join(struct arena *a, const struct json *parts,
			 bool (*is_text)(const struct json *part))
{
	struct buf all = BUF(INT32_MAX); /* the size of the body bounds it */
	struct str text;

	for (size_t i = 0; i < json_size(parts); i++)
		if (is_text(json_item(parts, i)) &&
		    json_get_str(json_item(parts, i), "text", &text))
			buf_str(&all, text);
	return arena_take(a, &all);
}

void response_fail(struct arena *a, enum response_class class, struct str detail,
		   struct response *out)
{
	out->class = class;
	out->detail = keep(a, detail, DETAIL_BYTES_MAX);
}

/* ---- any response ---- */

/* Proxies respond with HTML, whose title is the best available message. Absent if there is none. */
static struct str html_title(struct str html)
{
	const struct str opening = STR_OF("<title>");
	const int64_t at = str_find(html, opening, 0);
	const int64_t end = str_find(html, STR_OF("</title>"), 0);

	if (at < 0 || end < at)
		return str_c(nullptr);
	return str_sub(html, (size_t)at + opening.n, (size_t)(end - at) - opening.n);
}

/* Adds what the rate limit headers say. Retry-After takes precedence, because a reset is the time
 * until the limit is fully replenished. No delay helps a request that is too large, and no
 * reset repairs an account. */
static void read_reset(struct str headers, int64_t received_ms, struct response *out)
{
	const bool is_limited = out->class == RESPONSE_rate_limited;

	if (out->class == RESPONSE_too_large) {
		out->retry_after_ms = out->reset_ms = -1;
		return;
	}
	out->reset_ms = out->class == RESPONSE_credentials
				? -1
				: http_reset_ms(headers, received_ms, is_limited);
	if (is_limited && out->retry_after_ms >= 0)
		out->reset_ms = out->reset_ms > 0 ? MIN(out->reset_ms, out->retry_after_ms)
						  : out->retry_after_ms;
}

static const struct str EVENT_STREAM =
	STR("the response is an event stream, but none was requested; set `stream: true` on the "
	    "model");

/* Detects server-sent events by content type or first line. A leading colon starts a comment. */
static bool is_event_stream(const struct http_response *http)
{
	const struct str body = str_trim(http->body);

	return str_starts(http_header(http->headers, "content-type"), "text/event-stream") ||
	       str_starts(body, "data:") || str_starts(body, "event:") || str_starts(body, ":");
}

/* Reads a number of any size and notation, up to TOKENS_MAX. Other text counts as 0. */
static int64_t count_of(struct str number)
{
	char text[WORD_BYTES_MAX];

	(void)snprintf(text, sizeof(text), "%.*s", STR_ARG(number));
	const double n = strtod(text, nullptr);

	return n > 0 ? (int64_t)MIN(n, (double)TOKENS_MAX) : 0;
}

/* Returns the largest number under a name with "token" in it, at any depth of @usage. */
static int64_t largest_count(const struct json *usage)
{
	const struct json *value;
	int64_t largest = 0;
	struct str key;

	for (size_t i = 0; json_kind(usage) == JSON_OBJECT && json_member(usage, i, &key, &value);
	     i++) {
		const bool is_count = str_has(key, "token") || str_has(key, "Token");
		char digits[JSON_INT_BYTES];
		int64_t n;

		if (is_count && json_kind(value) == JSON_INT)
			n = MIN(json_int(value), (int64_t)TOKENS_MAX);
		else if (is_count && json_kind(value) == JSON_STRING)
			n = count_of(json_str(value));
		else if (is_count && json_kind(value) == JSON_DOUBLE)
			n = count_of(json_number(value, digits));
		else
			n = largest_count(value);
		largest = MAX(largest, n);
	}
	return largest;
}

void response_read(read_usage *usage, read_answer *answer, const struct http_response *http,
		   int64_t received_ms, struct arena *a, struct response *out)
{
	struct json *root = nullptr;
	struct err err = {0};
	struct str id = http_header(http->headers, "x-request-id");

	if (!id.p)
		id = http_header(http->headers, "request-id");
	/* json_read_exact() accepts numbers of any size, such as Together's 64-bit seed. */
	bool is_json = json_read_exact(http->body, &root, &err) == JSON_OK;
	const struct str title = is_json ? str_c(nullptr) : html_title(http->body);
	const bool is_gemini = json_get(root, "modelVersion");
	*out = (struct response){
		.usage = usage(root),
		.model = response_word(a, root, is_gemini ? "modelVersion" : "model"),
		.request_id = id.p ? keep(a, id, WORD_BYTES_MAX)
				   : response_word(a, root, is_gemini ? "responseId" : "id"),
		.retry_after_ms = http_retry_after_ms(http->headers, received_ms)};
	if (http->status != HTTP_OK || response_is_error(root))
		response_read_error(a, root, http, title, out);
	else if (!is_json && is_event_stream(http))
		response_fail(a, RESPONSE_unreadable, EVENT_STREAM, out);
	else if (!http->whole)
		response_fail(a, RESPONSE_unreadable, STR_OF("the body is truncated"), out);
	else if (!is_json)
		response_fail(a, RESPONSE_unreadable,
			      arena_printf(a, "the body is not JSON: %.*s",
					   STR_ARG(title.p ? title : str_c(err.text))),
			      out);
	else
		answer(a, root, out);
	read_reset(http->headers, received_ms, out);
	out->largest_count = MAX(largest_count(json_get(root, "usage")),
				 largest_count(json_get(root, "usageMetadata")));
	/* A prompt or a nonempty output always has tokens, so a count of 0 means "not reported". */
	if (out->usage.in == 0)
		out->usage.in = -1;
	if (out->usage.out == 0 && out->text.n > 0)
		out->usage.out = -1;
	json_free(root);
}
