/* Replies of all formats. Gateways mix the formats' errors, so their words stand in one table; each field is taken by its exact type. */
#include "parts.h"

#include "base/text.h"

enum { WORD_BYTES_MAX = 200, DETAIL_BYTES_MAX = 300 };
static const int64_t TOKENS_MAX = INT64_C(1) << 40;

/* A copy of at most @max bytes, cut between code points. */
static struct str keep(struct arena *a, struct str s, size_t max)
{
	return arena_str(a, str_cut(text_to_utf8(a, s), max));
}

struct str reply_word(struct arena *a, const struct json *object, const char *key)
{
	struct str s = {NULL, 0};

	(void)json_get_str(object, key, &s);
	return keep(a, s, WORD_BYTES_MAX);
}

int64_t reply_count(const struct json *object, const char *key, int64_t absent)
{
	struct str digits = {NULL, 0};
	int64_t n = -1;

	if (!json_get(object, key))
		return absent;
	if (json_get_str(object, key, &digits))
		(void)str_to_int(digits, 0, TOKENS_MAX, &n);
	else
		(void)json_get_int(object, key, 0, TOKENS_MAX, &n);
	return n;
}

void usage_reach(struct usage *u, int64_t total)
{
	if (u->in >= 0 && u->out >= 0 && total - u->in > u->out)
		u->out = total - u->in;
}

bool part_is_text(const struct json *part)
{
	struct str type;

	return json_get_str(part, "type", &type) && str_is(type, "text");
}

struct str reply_join(struct arena *a, const struct json *parts,
		      bool (*is_text)(const struct json *part))
{
	struct buf all = BUF(INT32_MAX); /* no more than the body */
	struct str text;

	for (size_t i = 0; i < json_size(parts); i++)
		if (is_text(json_item(parts, i)) &&
		    json_get_str(json_item(parts, i), "text", &text))
			buf_str(&all, text);
	return arena_take(a, &all);
}

void reply_fail(struct arena *a, enum reply_class class, struct str detail, struct reply *out)
{
	out->class = class;
	out->detail = keep(a, detail, DETAIL_BYTES_MAX);
}

void reply_end(struct arena *a, const struct ending *ending, struct str text, struct reply *out)
{
	struct str why = out->finish_reason;

	while (ending->word && !str_is(why, ending->word))
		ending++;
	out->class = ending->word ? ending->class : REPLY_refused;
	if (out->class == REPLY_complete || out->class == REPLY_truncated)
		out->text = arena_str(a, text);
	else
		out->detail = arena_printf(a, "finish_reason %.*s",
					   STR_ARG(why.p ? why : STR_OF("absent")));
}

/* --- errors --- */

/* Words that say more than the status. Sources: the three API references, and what gateways and imitators add. */
static const struct ending words[] = {
	{"rate_limit_exceeded", REPLY_rate_limited},
	{"slow_down", REPLY_overloaded},
	{"resource_unavailable", REPLY_overloaded},
	{"flex_unavailable", REPLY_overloaded},
	{"capacity_exceeded", REPLY_overloaded}, /* Groq, with 498 */
	{"overloaded_error", REPLY_overloaded},
	{"UNAVAILABLE", REPLY_overloaded},
	{"DEADLINE_EXCEEDED", REPLY_broken_off},
	{"timeout_error", REPLY_broken_off},
	/* These come with 429, but mean an empty account. */
	{"insufficient_quota", REPLY_credentials},
	{"credit_balance_exhausted", REPLY_credentials},
	{"billing_hard_limit_reached", REPLY_credentials},
	{"enforced_spend_limit_reached", REPLY_credentials},
	{"content_filter", REPLY_blocked},
	{"invalid_prompt", REPLY_blocked},
	{"content_policy_violation", REPLY_blocked},
	{NULL, REPLY_rejected},
};

/* What has no code of its own, by how its message or its page begins. */
static const struct ending said[] = {
	{"Content violates usage guidelines", REPLY_blocked}, /* xAI, with 403 */
};

static bool is_known(struct str word, enum reply_class *class)
{
	const struct ending *w = words;

	while (w->word && !str_is(word, w->word))
		w++;
	*class = w->class;
	return w->word != NULL;
}

static bool member_is_known(const struct json *object, const char *key, enum reply_class *class)
{
	struct str word;

	return json_get_str(object, key, &word) && is_known(word, class);
}

/* The object that tells of the error: some wrap it into an array, or send its members at the top. NULL: a mere string, or none. */
static const struct json *error_object(const struct json *root)
{
	if (json_kind(root) == JSON_ARRAY && json_size(root) > 0)
		root = json_item(root, 0);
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

/* A violated quota is one of the day: retrying within it is of no use. */
static bool is_quota_of_day(const struct json *detail)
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

static bool class_of_body(const struct json *error, struct str message, enum reply_class *class)
{
	const struct json *detail;

	for (size_t i = 0; (detail = detail_at(error, i)); i++) {
		if (member_is_known(detail, "reason", class) ||
		    member_is_known(detail, "error_code", class))
			return true;
		*class = REPLY_credentials;
		if (is_quota_of_day(detail))
			return true;
	}
	for (size_t i = 0; i < sizeof(said) / sizeof(said[0]); i++) {
		*class = said[i].class;
		if (str_starts(message, said[i].word))
			return true;
	}
	*class = REPLY_blocked;
	return json_get(json_get(error, "metadata"), "flagged_input") || /* OpenRouter */
	       member_is_known(error, "code", class) || member_is_known(error, "type", class) ||
	       member_is_known(error, "status", class);
}

static enum reply_class class_of_status(int64_t status)
{
	if (status == 0)
		return REPLY_broken_off;
	if (status == 429)
		return REPLY_rate_limited;
	if (status == 503 || status == 529)
		return REPLY_overloaded;
	/* A server on the way had no time left, or was left: what it had asked may be done and billed. 524: Cloudflare's 504. */
	if (status == 408 || status == 499 || status == 504 || status == 524)
		return REPLY_broken_off;
	if (status >= 500 || status == 409)
		return REPLY_server_error;
	/* A redirection and 405 speak of the address, 412 of the account (Fireworks). */
	if ((status >= 300 && status < 400) || status == HTTP_UNAUTHORIZED ||
	    status == HTTP_PAYMENT_REQUIRED || status == 405 || status == 412)
		return REPLY_credentials;
	return REPLY_rejected;
}

/* "CODE: MESSAGE" of an error object, or the mere string that some send. */
static struct str error_text(struct arena *a, const struct json *root, const struct json *error)
{
	struct str code = {NULL, 0}, message = {NULL, 0};

	if (json_get_str(root, "error", &message))
		return message;
	if (!json_get_str(error, "code", &code) && !json_get_str(error, "type", &code))
		(void)json_get_str(error, "status", &code);
	if (!json_get_str(error, "message", &message)) /* Mistral, and whoever serves by FastAPI */
		(void)json_get_str(error, "detail", &message);
	if (!message.p || !code.p)
		return message.p ? message : code;
	return arena_printf(a, "%.*s: %.*s", STR_ARG(code), STR_ARG(message));
}

/* Gemini asks to wait in the body: a google.rpc.RetryInfo with "retryDelay":"34.07s". */
static int64_t retry_delay_ms(const struct json *error)
{
	const struct json *detail;
	struct str delay;

	for (size_t i = 0; (detail = detail_at(error, i)); i++) {
		if (json_get_str(detail, "retryDelay", &delay) && delay.n > 0 &&
		    delay.p[delay.n - 1] == 's')
			return wait_read_ms(str_sub(delay, 0, delay.n - 1), 1000);
	}
	return -1;
}

/* What servers on the way say in the place of JSON. */
static struct str page_title(struct str page)
{
	const int64_t at = str_find(page, STR_OF("<title>"), 0),
		      end = str_find(page, STR_OF("</title>"), 0);

	return at < 0 || end < at ? str_c(NULL)
				  : str_sub(page, (size_t)at + 7, (size_t)(end - at) - 7);
}

/* Gateways also tell an error with status 200; its code may be the status that it had. */
static void read_error(struct arena *a, const struct json *root, const struct http_reply *http,
		       struct str message, struct reply *out)
{
	const struct json *error = error_object(root);
	int64_t status = http->status;
	bool by_status = status != 200 || json_get_int(error, "code", 400, 599, &status);
	struct str place = http_header(http->headers, "location");
	enum reply_class class;

	if (!json_get_str(root, "error", &message))
		(void)json_get_str(error, "message", &message);
	if (!class_of_body(error, message, &class))
		class = by_status ? class_of_status(status) : REPLY_unreadable;
	reply_fail(a, class,
		   place.p ? arena_printf(a, "it leads to %.*s", STR_ARG(place))
		   : root  ? error_text(a, root, error)
			   : message,
		   out);
	if (out->retry_after_ms < 0)
		out->retry_after_ms = retry_delay_ms(error);
}

static const struct str EVENT_STREAM = STR(
	"the reply is an event stream, but none was asked for; set stream to false on the "
	"server or gateway, or set the provider's base_url or path to one that does not stream");

/* Server-sent events, by their content type or their first line. A colon opens a comment. */
static bool is_event_stream(const struct http_reply *http)
{
	const struct str body = str_trim(http->body);

	return str_starts(http_header(http->headers, "content-type"), "text/event-stream") ||
	       str_starts(body, "data:") || str_starts(body, "event:") || str_starts(body, ":");
}

void reply_read(read_usage *usage, read_answer *answer, const struct http_reply *http,
		int64_t received_ms, struct arena *a, struct reply *out)
{
	struct json *root = NULL;
	struct err err = {""};
	struct str id = http_header(http->headers, "x-request-id");

	if (!id.p)
		id = http_header(http->headers, "request-id");
	/* Exact: a number that nobody reads here, as the seed of 64 bits that Together tells, may be too large for a double or an int64_t. */
	bool readable = json_read_exact(http->body, &root, &err) == JSON_FINE;
	const struct str title = readable ? str_c(NULL) : page_title(http->body);
	const bool gemini = json_get(root, "modelVersion");
	*out = (struct reply){.usage = usage(root),
			      .model = reply_word(a, root, gemini ? "modelVersion" : "model"),
			      .request_id =
				      id.p ? keep(a, id, WORD_BYTES_MAX)
					   : reply_word(a, root, gemini ? "responseId" : "id"),
			      .retry_after_ms = http_retry_after_ms(http->headers, received_ms)};
	if (http->status != 200)
		read_error(a, root, http, title, out);
	else if (!readable && is_event_stream(http))
		reply_fail(a, REPLY_unreadable, EVENT_STREAM, out);
	else if (!http->whole)
		reply_fail(a, REPLY_unreadable, STR_OF("the body broke off"), out);
	else if (!readable)
		reply_fail(a, REPLY_unreadable,
			   arena_printf(a, "the body is no JSON: %.*s",
					STR_ARG(title.p ? title : str_c(err.text))),
			   out);
	else if (json_kind(json_get(root, "error")) != JSON_NULL)
		read_error(a, root, http, title, out);
	else
		answer(a, root, out);
	/* No prompt and no text is free: a count of 0 is one that was not told. */
	if (out->usage.in == 0)
		out->usage.in = -1;
	if (out->usage.out == 0 && out->text.n > 0)
		out->usage.out = -1;
	json_free(root);
}
