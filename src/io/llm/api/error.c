/*
 * io/llm/api/error.c - classifies a provider's error, by a known code or message in the body, or
 * else by the HTTP status. Gateways mix the error shapes of different formats, so one table lists
 * the codes of all of them.
 */
#include "parts.h"

enum { HTTP_FIRST_ERROR = 400, HTTP_FIRST_SERVER_ERROR = 500, HTTP_LAST_ERROR = 599 };

/* Codes that are more specific than the HTTP status, from the three APIs and from gateways. */
static const struct class_mapping error_codes[] = {
	{"rate_limit_exceeded", RESPONSE_rate_limited},
	{"rate_limit_error", RESPONSE_rate_limited},
	{"server_is_overloaded", RESPONSE_overloaded},
	{"resource_unavailable", RESPONSE_overloaded},
	{"flex_unavailable", RESPONSE_overloaded},
	{"capacity_exceeded", RESPONSE_overloaded}, /* Groq, with 498 */
	{"overloaded_error", RESPONSE_overloaded},
	{"UNAVAILABLE", RESPONSE_overloaded},
	{"DEADLINE_EXCEEDED", RESPONSE_broken_off},
	{"timeout_error", RESPONSE_broken_off},
	{"stream_interrupted", RESPONSE_broken_off},	/* from stream.c */
	{"stream_too_long", RESPONSE_unfinished},	/* likewise */
	{"API_KEY_INVALID", RESPONSE_credentials},	/* Gemini, with 400 */
	{"organization_on_hold", RESPONSE_credentials}, /* Anthropic, with 400 */
	/* These come with 429, but mean that the account is out of credit. */
	{"insufficient_quota", RESPONSE_credentials},
	{"credit_balance_exhausted", RESPONSE_credentials},
	{"billing_hard_limit_reached", RESPONSE_credentials},
	{"enforced_spend_limit_reached", RESPONSE_credentials},
	{"contract_spend_limit_reached", RESPONSE_credentials},
	{"organization_spend_limit_exceeded", RESPONSE_credentials},
	{"organization_usage_limit_exceeded", RESPONSE_credentials},
	{"project_spend_limit_exceeded", RESPONSE_credentials},
	{"exceeded_current_quota_error", RESPONSE_credentials}, /* Moonshot */
	{"request_too_large", RESPONSE_too_large},
	{"context_length_exceeded", RESPONSE_too_large},
	{"string_above_max_length", RESPONSE_too_large},
	{"exceed_context_size_error", RESPONSE_too_large}, /* llama.cpp */
	{"content_filter", RESPONSE_blocked},
	{"invalid_prompt", RESPONSE_blocked},
	{"content_policy_violation", RESPONSE_blocked},
	{"cyber_policy", RESPONSE_blocked},
	{"bio_policy", RESPONSE_blocked},
	{"misalignment_policy_violation", RESPONSE_blocked},
	{"data_inspection_failed", RESPONSE_blocked}, /* Alibaba */
	{0},
};

/* OpenRouter's own codes. Its "invalid_prompt", unlike OpenAI's, is not a safety stop. */
static const struct class_mapping metadata_codes[] = {
	{"refusal", RESPONSE_refused},
	{"content_policy_violation", RESPONSE_blocked},
	{"context_length_exceeded", RESPONSE_too_large},
	{"openrouter_in_flight_budget", RESPONSE_rate_limited}, /* with 402 */
	{0},
};

/* Errors without a code of their own, matched by the start of their message or HTML title. */
static const struct class_mapping error_messages[] = {
	{"Content violates usage guidelines", RESPONSE_blocked},   /* xAI, with 403 */
	{"Output blocked by content filtering", RESPONSE_blocked}, /* Anthropic */
	{"The response was filtered", RESPONSE_blocked},	   /* Azure */
	{"Content Exists Risk", RESPONSE_blocked},		   /* DeepSeek */
	{"input new_sensitive", RESPONSE_blocked},		   /* MiniMax, with 500 */
	{"output new_sensitive", RESPONSE_blocked},
	{"litellm.ContentPolicyViolationError", RESPONSE_blocked},
	{"litellm.BadRequestError: litellm.ContentPolicyViolationError", RESPONSE_blocked},
	{"Could not finish the message because max_tokens", RESPONSE_truncated}, /* OpenAI */
	{"Request too large", RESPONSE_too_large}, /* OpenAI and Groq, as rate_limit_exceeded */
	{"Your credit balance is too low", RESPONSE_credentials},  /* Anthropic, with 400 */
	{"You have reached your specified", RESPONSE_credentials}, /* its spending cap, with 400 */
	{0},
};

/* Gemini's spending caps differ from its rate limits only in their messages. A rate limit never
 * quotes the prompt, so these are matched anywhere, also within a gateway's own words. */
static const char *const spending_phrases[] = {
	"exceeded its monthly spending cap",
	"exceeded its spending cap",
	"prepayment credits are depleted",
	nullptr,
};

/* Gateways wrap these errors in their own words, so they are matched anywhere in a message. */
static const char *const context_phrases[] = {
	"context length",	  /* vLLM, SGLang, Ollama, LM Studio, Mistral, OpenRouter */
	"context window",	  /* OpenAI */
	"available context",	  /* llama.cpp */
	"maximum model length",	  /* vLLM */
	"maximum prompt length",  /* xAI */
	"prompt is too long",	  /* Anthropic */
	"exceed context limit",	  /* Anthropic */
	"prompt too long",	  /* Ollama */
	"Input is too long",	  /* Bedrock */
	"The input token count",  /* Gemini */
	"`inputs` tokens + `max", /* TGI, Together */
	"reduce the length of the messages", /* Groq, Cerebras */
	"exceeded model token limit",	     /* Moonshot */
	"Range of input length",	     /* Alibaba */
	"ContextWindowExceededError",	     /* LiteLLM */
	nullptr,
};

static bool has_phrase(struct str message, const char *const *phrases)
{
	for (; *phrases; phrases++)
		if (str_has(message, *phrases))
			return true;
	return false;
}

static const struct class_mapping *find_message(struct str message)
{
	for (const struct class_mapping *known = error_messages; known->word; known++)
		if (str_starts(message, known->word))
			return known;
	return nullptr;
}

const char *error_account_words(struct str message)
{
	const struct class_mapping *known = find_message(message);

	return known && known->class == RESPONSE_credentials ? known->word : nullptr;
}

/* Sets *class if the member @key is one of the @codes. */
static bool class_of_code(const struct class_mapping *codes, const struct json *object,
			  const char *key, enum response_class *class)
{
	struct str code;

	if (!json_get_str(object, key, &code))
		return false;
	for (const struct class_mapping *known = codes; known->word; known++) {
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
		return nullptr;
	return json_kind(error) == JSON_OBJECT ? error : root;
}

bool response_is_error(const struct json *root)
{
	struct str kind;

	if (response_first(root))
		root = response_first(root);
	return json_kind(json_get(root, "error")) != JSON_NULL ||
	       (json_get_str(root, "object", &kind) && str_is(kind, "error"));
}

/* Item @i of an error's details, which are a list or a single object; NULL past the end. */
static const struct json *detail_at(const struct json *error, size_t i)
{
	const struct json *details = json_get(error, "details");

	if (json_kind(details) == JSON_ARRAY)
		return i < json_size(details) ? json_item(details, i) : nullptr;
	return i == 0 ? details : nullptr;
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
	const struct json *metadata = json_get(error, "metadata"); /* OpenRouter */
	const struct class_mapping *known = find_message(message);
	const struct json *detail;

	for (size_t i = 0; (detail = detail_at(error, i)); i++) {
		if (class_of_code(error_codes, detail, "reason", class) ||
		    class_of_code(error_codes, detail, "error_code", class))
			return true;
		if (is_daily_quota(detail)) {
			*class = RESPONSE_credentials;
			return true;
		}
	}
	if (known) {
		*class = known->class;
		return true;
	}
	if (json_get(metadata, "flagged_input")) {
		*class = RESPONSE_blocked;
		return true;
	}
	return class_of_code(metadata_codes, metadata, "error_type", class) ||
	       class_of_code(metadata_codes, metadata, "limit_source", class) ||
	       class_of_code(error_codes, error, "code", class) ||
	       class_of_code(error_codes, error, "type", class) ||
	       class_of_code(error_codes, error, "status", class);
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
	case 424: /* Bedrock: the model failed */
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
	struct str code = {nullptr, 0}, message = {nullptr, 0};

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

/* Some gateways send an error with status 200 and put the original status in its code. */
void response_read_error(struct arena *a, const struct json *root, const struct http_response *http,
			 struct str message, struct response *out)
{
	const struct json *error = error_object(root);
	const int64_t status =
		http->status == HTTP_OK ? response_count(error, "code", -1) : http->status;
	const bool has_error_status = http->status != HTTP_OK ||
				      (status >= HTTP_FIRST_ERROR && status <= HTTP_LAST_ERROR);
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
	if ((class == RESPONSE_rejected || class == RESPONSE_server_error ||
	     class == RESPONSE_unreadable) &&
	    has_phrase(message, context_phrases))
		class = RESPONSE_too_large;
	if (class == RESPONSE_rate_limited && has_phrase(message, spending_phrases))
		class = RESPONSE_credentials;
	if (class == RESPONSE_unfinished &&
	    http->status != HTTP_OK) /* only its error is too long */
		class = class_of_status(status);
	/* An error that interrupts a stream comes after tokens that may be billed. */
	if (http->status == HTTP_OK && !http->whole && !response_maybe_billed(class))
		class = RESPONSE_broken_off;
	response_fail(a, class, message, out);
	out->is_oversized = class == RESPONSE_unfinished;
	if (class == RESPONSE_truncated)
		out->text = STR_OF("");
	if (out->retry_after_ms < 0)
		out->retry_after_ms = retry_delay_ms(error);
}
