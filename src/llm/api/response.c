/*
 * llm/api/response.c - parses the parts common to all responses: ids, retry delays and errors.
 *
 * response_read() passes a successful response to the format's parser. Anything else is classified
 * here, by a known error code in the body or else by the HTTP status. Gateways mix the error shapes
 * of different formats, so one table lists the codes of all of them.
 */
#include "parts.h"

#include "base/text.h"

#include <sys/param.h>

enum { WORD_BYTES_MAX = 200, DETAIL_BYTES_MAX = 300 };
enum { HTTP_FIRST_ERROR = 400, HTTP_FIRST_SERVER_ERROR = 500, HTTP_LAST_ERROR = 599 };
static const int64_t TOKENS_MAX = INT64_C(1) << 40;

/* Returns a valid UTF-8 copy of at most @max bytes, truncated at a code point boundary. */
static struct str keep(struct arena *a, struct str s, size_t max)
{
	return arena_str(a, str_cut(text_to_utf8(a, s), max));
}

struct str response_word(struct arena *a, const struct json *object, const char *key)
{
	struct str s = {NULL, 0};

	(void)json_get_str(object, key, &s);
	return keep(a, s, WORD_BYTES_MAX);
}

int64_t response_count(const struct json *object, const char *key, int64_t absent)
{
	struct str digits = {NULL, 0};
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
	return json_kind(list) == JSON_ARRAY && json_size(list) > 0 ? json_item(list, 0) : NULL;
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

void response_end(struct arena *a, const struct class_mapping *ending, struct str text,
		  struct response *out)
{
	struct str why = out->finish_reason;

	while (ending->word && !str_is(why, ending->word))
		ending++;
	out->class = ending->word ? ending->class : RESPONSE_refused;
	if (out->class == RESPONSE_complete || out->class == RESPONSE_truncated)
		out->text = arena_str(a, text);
	else
		out->detail = arena_printf(a, "finish_reason %.*s",
					   STR_ARG(why.p ? why : STR_OF("absent")));
}

/* --- errors --- */

/* Codes that are more specific than the HTTP status, from the three APIs and from gateways. */
static const struct class_mapping error_codes[] = {
	{"rate_limit_exceeded", RESPONSE_rate_limited},
	{"slow_down", RESPONSE_overloaded},
	{"resource_unavailable", RESPONSE_overloaded},
	{"flex_unavailable", RESPONSE_overloaded},
	{"capacity_exceeded", RESPONSE_overloaded}, /* Groq, with 498 */
	{"overloaded_error", RESPONSE_overloaded},
	{"UNAVAILABLE", RESPONSE_overloaded},
	{"DEADLINE_EXCEEDED", RESPONSE_broken_off},
	{"timeout_error", RESPONSE_broken_off},
	{"stream_interrupted", RESPONSE_broken_off}, /* from stream.c */
	/* These come with 429, but mean that the account is out of credit. */
	{"insufficient_quota", RESPONSE_credentials},
	{"credit_balance_exhausted", RESPONSE_credentials},
	{"billing_hard_limit_reached", RESPONSE_credentials},
	{"enforced_spend_limit_reached", RESPONSE_credentials},
	{"request_too_large", RESPONSE_too_large},
	{"context_length_exceeded", RESPONSE_too_large},
	{"string_above_max_length", RESPONSE_too_large},
	{"exceed_context_size_error", RESPONSE_too_large}, /* llama.cpp */
	{"content_filter", RESPONSE_blocked},
	{"invalid_prompt", RESPONSE_blocked},
	{"content_policy_violation", RESPONSE_blocked},
	{0},
};

/* Errors without a code of their own, matched by the start of their message or HTML title. */
static const struct class_mapping error_messages[] = {
	{"Content violates usage guidelines", RESPONSE_blocked}, /* xAI, with 403 */
	{"Request too large", RESPONSE_too_large},  /* OpenAI and Groq, as rate_limit_exceeded */
	{"prompt is too long", RESPONSE_too_large}, /* Anthropic */
	{"input length and `max_tokens` exceed", RESPONSE_too_large}, /* Anthropic */
	{"The input token count", RESPONSE_too_large},		      /* Gemini */
	{"This model's maximum context length", RESPONSE_too_large},  /* vLLM */
	{0},
};

/* Sets *class if the member @key is one of the error codes. */
static bool class_of_code(const struct json *object, const char *key, enum response_class *class)
{
	struct str code;

	if (!json_get_str(object, key, &code))
		return false;
	for (const struct class_mapping *known = error_codes; known->word; known++) {
		if (str_is(code, known->word)) {
			*class = known->class;
			return true;
		}
	}
	return false;
}

/* Finds the object that describes the error. Some servers wrap it in an array, and some put its
 * members at the top level. Returns NULL if the error is only a string. */
static const struct json *error_object(const struct json *root)
{
	if (response_first(root))
		root = response_first(root);
	const struct json *error = json_get(root, "error");
	if (json_kind(error) == JSON_STRING)
		return NULL;
	return json_kind(error) == JSON_OBJECT ? error : root;
}

/* Item @i of an error's details, which are a list or a single object; NULL past the end. */
static const struct json *detail_at(const struct json *error, size_t i)
{
	const struct json *details = json_get(error, "details");

	if (json_kind(details) == JSON_ARRAY)
		return i < json_size(details) ? json_item(details, i) : NULL;
	return i == 0 ? details : NULL;
}

/* A daily quota is not a rate limit: a retry on the same day fails too. */
static bool is_daily_quota(const struct json *detail)
{
	const struct json *violations = json_get(detail, "violations");
	struct str id;

	for (size_t i = 0; json_kind(violations) == JSON_ARRAY && i < json_size(violations); i++) {
		if (json_get_str(json_item(violations, i), "quotaId", &id) &&
		    str_find(id, STR_OF("PerDay"), 0) >= 0)
			return true;
	}
	return false;
}

/* Sets *class and returns true if the body identifies the kind of error. */
static bool class_of_body(const struct json *error, struct str message, enum response_class *class)
{
	const struct json *detail;

	for (size_t i = 0; (detail = detail_at(error, i)); i++) {
		if (class_of_code(detail, "reason", class) ||
		    class_of_code(detail, "error_code", class))
			return true;
		if (is_daily_quota(detail)) {
			*class = RESPONSE_credentials;
			return true;
		}
	}
	for (const struct class_mapping *known = error_messages; known->word; known++) {
		if (str_starts(message, known->word)) {
			*class = known->class;
			return true;
		}
	}
	if (json_get(json_get(error, "metadata"), "flagged_input")) { /* OpenRouter */
		*class = RESPONSE_blocked;
		return true;
	}
	return class_of_code(error, "code", class) || class_of_code(error, "type", class) ||
	       class_of_code(error, "status", class);
}

static enum response_class class_of_status(int64_t status)
{
	switch (status) {
	case HTTP_TOO_MANY_REQUESTS:
		return RESPONSE_rate_limited;
	case 413: /* Content Too Large */
		return RESPONSE_too_large;
	case 503: /* Service Unavailable */
	case 529: /* Anthropic: overloaded */
		return RESPONSE_overloaded;
	/* The request timed out or was cut off, but the model may still have processed it. */
	case 0:
	case 408: /* Request Timeout */
	case 499: /* nginx: Client Closed Request */
	case 504: /* Gateway Timeout */
	case 524: /* Cloudflare's 504 */
		return RESPONSE_broken_off;
	case 409: /* Conflict */
		return RESPONSE_server_error;
	case HTTP_UNAUTHORIZED:
	case HTTP_PAYMENT_REQUIRED:
	case 405: /* Method Not Allowed: wrong URL */
	case 412: /* Fireworks: account problem */
		return RESPONSE_credentials;
	}
	if (status >= HTTP_FIRST_SERVER_ERROR)
		return RESPONSE_server_error;
	if (status >= HTTP_FIRST_REDIRECT && status < HTTP_FIRST_ERROR)
		return RESPONSE_credentials; /* wrong URL, or a redirect to a login page */
	return RESPONSE_rejected;
}

/* Returns "CODE: MESSAGE" of an error object, or the plain string that some servers send. */
static struct str error_text(struct arena *a, const struct json *root, const struct json *error)
{
	struct str code = {NULL, 0}, message = {NULL, 0};

	if (json_get_str(root, "error", &message))
		return message;
	if (!json_get_str(error, "code", &code) && !json_get_str(error, "type", &code))
		(void)json_get_str(error, "status", &code);
	if (!json_get_str(error, "message", &message)) /* Mistral and FastAPI use "detail" */
		(void)json_get_str(error, "detail", &message);
	if (!message.p || !code.p)
		return message.p ? message : code;
	return arena_printf(a, "%.*s: %.*s", STR_ARG(code), STR_ARG(message));
}

/* Gemini puts the retry delay in the body: a google.rpc.RetryInfo with "retryDelay":"34.07s". */
static int64_t retry_delay_ms(const struct json *error)
{
	const struct json *detail;
	struct str delay;

	for (size_t i = 0; (detail = detail_at(error, i)); i++) {
		if (json_get_str(detail, "retryDelay", &delay))
			return duration_read_ms(delay);
	}
	return -1;
}

/* Proxies respond with HTML, whose title is the best available message. Absent if there is none. */
static struct str html_title(struct str html)
{
	const struct str opening = STR_OF("<title>");
	const int64_t at = str_find(html, opening, 0);
	const int64_t end = str_find(html, STR_OF("</title>"), 0);

	if (at < 0 || end < at)
		return str_c(NULL);
	return str_sub(html, (size_t)at + opening.n, (size_t)(end - at) - opening.n);
}

/* Some gateways send an error with status 200 and put the original status in its code. @message is
 * the HTML title if the body is not JSON. */
static void read_error(struct arena *a, const struct json *root, const struct http_response *http,
		       struct str message, struct response *out)
{
	const struct json *error = error_object(root);
	int64_t status = http->status;
	const bool has_error_status =
		status != HTTP_OK ||
		json_get_int(error, "code", HTTP_FIRST_ERROR, HTTP_LAST_ERROR, &status);
	struct str location = http_header(http->headers, "location");
	enum response_class class;

	if (!json_get_str(root, "error", &message))
		(void)json_get_str(error, "message", &message);
	if (!class_of_body(error, message, &class))
		class = has_error_status ? class_of_status(status) : RESPONSE_unreadable;
	if (location.p)
		message = arena_printf(a, "redirects to %.*s", STR_ARG(location));
	else if (root)
		message = error_text(a, root, error);
	/* An error that interrupts a stream comes after tokens that may be billed. */
	if (http->status == HTTP_OK && !http->whole && !response_maybe_billed(class))
		class = RESPONSE_broken_off;
	response_fail(a, class, message, out);
	if (out->retry_after_ms < 0)
		out->retry_after_ms = retry_delay_ms(error);
}

/* Adds what the rate limit headers say. Retry-After takes precedence, because a reset is the time
 * until the limit is fully replenished. No delay helps a request that is too large. */
static void read_reset(struct str headers, int64_t received_ms, struct response *out)
{
	const bool is_limited = out->class == RESPONSE_rate_limited;

	if (out->class == RESPONSE_too_large) {
		out->retry_after_ms = out->reset_ms = -1;
		return;
	}
	out->reset_ms = http_reset_ms(headers, received_ms, is_limited);
	if (is_limited && out->retry_after_ms >= 0)
		out->reset_ms = MIN(out->reset_ms, out->retry_after_ms);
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

void response_read(read_usage *usage, read_answer *answer, const struct http_response *http,
		   int64_t received_ms, struct arena *a, struct response *out)
{
	struct json *root = NULL;
	struct err err = {""};
	struct str id = http_header(http->headers, "x-request-id");

	if (!id.p)
		id = http_header(http->headers, "request-id");
	/* json_read_exact() accepts numbers of any size, such as Together's 64-bit seed. */
	bool is_json = json_read_exact(http->body, &root, &err) == JSON_OK;
	const struct str title = is_json ? str_c(NULL) : html_title(http->body);
	const bool is_gemini = json_get(root, "modelVersion");
	*out = (struct response){
		.usage = usage(root),
		.model = response_word(a, root, is_gemini ? "modelVersion" : "model"),
		.request_id = id.p ? keep(a, id, WORD_BYTES_MAX)
				   : response_word(a, root, is_gemini ? "responseId" : "id"),
		.retry_after_ms = http_retry_after_ms(http->headers, received_ms)};
	if (http->status != HTTP_OK || json_kind(json_get(root, "error")) != JSON_NULL)
		read_error(a, root, http, title, out);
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
	/* A prompt or a nonempty output always has tokens, so a count of 0 means "not reported". */
	if (out->usage.in == 0)
		out->usage.in = -1;
	if (out->usage.out == 0 && out->text.n > 0)
		out->usage.out = -1;
	json_free(root);
}
