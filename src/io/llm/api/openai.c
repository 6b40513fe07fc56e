/*
 * io/llm/api/openai.c - OpenAI's Chat Completions API and compatible servers.
 * The format is described at https://platform.openai.com/docs/api-reference/chat.
 */
#include "batch_format.h"
#include "parts.h"

enum { CACHE_OPTIONS_MAJOR = 5, CACHE_OPTIONS_MINOR = 6 };

/*
 * From gpt-5.6 on, cache writes cost extra, and by default every whole prompt is written, although
 * its nonce keeps any other call from reading it. Older models and other vendors' servers reject
 * the options that prevent this. The major version has one digit, because Azure's gpt-35-turbo is
 * version 3.5.
 */
static bool has_cache_options(const struct model *model)
{
	const char *prefix = str_starts(model->id, "openai/") ? "openai/gpt-" : "gpt-";

	if (!str_starts(model->id, prefix))
		return false;

	const struct str rest = str_sub(model->id, strlen(prefix), model->id.n);
	const int64_t dash = str_find(rest, STR_OF("-"), 0);
	const struct str version = dash < 0 ? rest : str_sub(rest, 0, (size_t)dash);
	int64_t major, minor = 0;

	if (version.n == 0 || !str_to_int(str_sub(version, 0, 1), 0, INT64_MAX, &major))
		return false;
	if (version.n > 1 && (version.p[1] != '.' ||
			      !str_to_int(str_sub(version, 2, version.n), 0, INT64_MAX, &minor)))
		return false;
	return major > CACHE_OPTIONS_MAJOR ||
	       (major == CACHE_OPTIONS_MAJOR && minor >= CACHE_OPTIONS_MINOR);
}

static void put_message(struct json_out *o, const char *role, const struct buf *content,
			bool is_cached)
{
	static const struct cache_breakpoint breakpoint = {"prompt_cache_breakpoint",
							   "{\"mode\":\"explicit\"}"};

	json_open(o, nullptr, '{');
	json_put_str(o, "role", str_c(role));
	llm_api_put_content(o, "content", buf_view(content), is_cached ? &breakpoint : nullptr);
	json_close(o, '}');
}

static void put_response_format(struct json_out *o, enum schema_mode mode,
				const struct prompt *prompt)
{
	if (mode == SCHEMA_MODE_NONE)
		return;
	json_open(o, "response_format", '{');
	if (mode == SCHEMA_MODE_JSON_OBJECT) {
		json_put_str(o, "type", STR_OF("json_object"));
	} else {
		json_put_str(o, "type", STR_OF("json_schema"));
		json_open(o, "json_schema", '{');
		json_put_str(o, "name", str_c(want_names[prompt->want]));
		json_put_bool(o, "strict", true);
		json_put_raw(o, "schema", buf_view(&prompt->schema));
		json_close(o, '}');
	}
	json_close(o, '}');
}

static void write_request(const struct model *model, const struct prompt *prompt,
			  int64_t max_output_tokens, struct buf *body)
{
	struct json_out o = {.buf = body};
	const bool is_explicit = has_cache_options(model);

	json_open(&o, nullptr, '{');
	json_put_str(&o, "model", model->id);
	json_open(&o, "messages", '[');
	/* Not all servers support the role "developer". */
	put_message(&o, "system", &prompt->system, is_explicit);
	put_message(&o, "user", &prompt->user, false);
	json_close(&o, ']');
	if (is_explicit)
		json_put_raw(&o, "prompt_cache_options", STR_OF("{\"mode\":\"explicit\"}"));
	json_put_int(&o, model->max_tokens_field.p, max_output_tokens);
	llm_api_put_temperature(&o, model);
	if (model->thinking.p)
		json_put_str(&o, "reasoning_effort", model->thinking);
	if (model->tier == TIER_FLEX)
		json_put_str(&o, "service_tier", STR_OF("flex"));
	else if (model->names_standard_tier)
		json_put_str(&o, "service_tier", STR_OF("default"));
	put_response_format(&o, llm_api_schema_mode(model, prompt), prompt);
	if (model->stream) {
		json_put_bool(&o, "stream", true);
		json_put_raw(&o, "stream_options", STR_OF("{\"include_usage\":true}"));
	}
	llm_api_end_request(&o, model);
}

/* prompt_tokens includes the cached tokens, and completion_tokens includes the reasoning. xAI and
 * some gateways to Gemini count the reasoning only in total_tokens. */
static struct usage usage_of(const struct json *root)
{
	const struct json *usage = json_get(root, "usage");
	const struct json *details = json_get(usage, "prompt_tokens_details");
	struct usage u = {.in = response_count(usage, "prompt_tokens", -1),
			  .out = response_count(usage, "completion_tokens", -1)};
	int64_t cached = response_count(details, "cached_tokens", 0);
	int64_t written = response_count(details, "cache_write_tokens", 0);

	if (u.in >= 0 && cached > u.in) /* some gateways leave them out of prompt_tokens */
		u.in += cached;
	if (cached > 0 && cached <= u.in)
		u.cached = cached;
	if (written < 0 || written > u.in - u.cached) /* the input cannot be priced */
		return (struct usage){.in = -1, .out = u.out};
	u.cache_write = written;
	response_count_rest(&u, response_count(usage, "total_tokens", 0));
	return u;
}

/* Notes what a message has instead of content, if it has anything. */
static void explain_no_content(const struct json *message, struct response *out)
{
	struct str reasoning;

	if (response_first(json_get(message, "tool_calls"))) {
		out->detail = STR_OF("the response has a tool call instead of content");
	} else if ((json_get_str(message, "reasoning_content", &reasoning) && reasoning.n) ||
		   (json_get_str(message, "reasoning", &reasoning) && reasoning.n)) {
		out->detail = STR_OF("the response has only reasoning, and no content");
		out->has_only_reasoning = true;
	}
}

static struct tool_calls calls_of(const struct json *message)
{
	const struct json *list = json_get(message, "tool_calls");
	struct tool_calls calls = {0};

	for (size_t i = 0; json_kind(list) == JSON_ARRAY && i < json_size(list); i++)
		tool_calls_add(&calls, json_get(json_item(list, i), "function"), "arguments");
	if (!calls.n) /* the older form */
		tool_calls_add(&calls, json_get(message, "function_call"), "arguments");
	return calls;
}

/* OpenRouter may report a failure as "stop", or a safety stop as "error", and keep the vendor's own
 * reason beside it. */
static struct str finish_reason_of(struct arena *a, const struct json *choice)
{
	const struct str reason = response_word(a, choice, "finish_reason");
	const struct str native = response_word(a, choice, "native_finish_reason");

	return finish_is_failure(native) && !finish_is_safety_stop(reason) ? native : reason;
}

/* A gateway that loses its upstream puts the error beside the text so far. This is read like an
 * error in a stream, which takes the place of the finish reason. */
static void read_choice_error(struct arena *a, const struct json *choice, struct response *out)
{
	const struct http_response interrupted = {.status = HTTP_OK, .whole = false};

	out->finish_reason = str_c(nullptr);
	response_read_error(a, choice, &interrupted, str_c(nullptr), out);
}

static void answer_of(struct arena *a, const struct json *root, struct response *out)
{
	static const char *const normal[] = {"stop", "eos" /* Together */, "eos_token" /* TGI */,
					     "end_turn" /* xAI */, nullptr};
	const struct json *choice = response_first(json_get(root, "choices"));
	struct str content = {nullptr, 0}, refusal = {nullptr, 0};

	const struct json *message = json_get(choice, "message");
	const struct json *parts = json_get(message, "content");
	response_tier(a, root, "service_tier", out);
	response_tier(a, json_get(root, "usage"), "service_tier", out); /* Mistral */
	out->finish_reason = finish_reason_of(a, choice);
	if (json_kind(parts) == JSON_ARRAY) /* from Mistral's reasoning models */
		content = response_join(a, parts, response_part_is_text);
	else if (json_kind(parts) == JSON_NULL)
		content = STR_OF("");
	else
		(void)json_get_str(message, "content", &content);
	const bool has_text = json_kind(message) == JSON_OBJECT && content.p;

	if (json_get_str(message, "refusal", &refusal) && refusal.n > 0)
		response_fail(a, RESPONSE_refused, refusal, out);
	else if (response_is_error(choice) && !finish_is_safety_stop(out->finish_reason))
		read_choice_error(a, choice, out);
	else if (has_text)
		response_end_with_calls(a, normal, content, calls_of(message), out);
	else if (finish_is_failure(out->finish_reason)) /* Azure and Gemini omit the message */
		response_end(a, normal, STR_OF(""), out);
	else
		response_fail(a, RESPONSE_unreadable, STR_OF("choices[0].message has no text"),
			      out);
	if (out->text.p && !out->detail.p && str_trim(out->text).n == 0)
		explain_no_content(message, out);
}

static void read_response(const struct http_response *http, int64_t received_ms, struct arena *a,
			  struct response *out)
{
	response_read(usage_of, answer_of, http, received_ms, a, out);
}

/* ---- streaming ---- */

static const char *const root_keys[] = {"id", "model", "service_tier", "usage", nullptr};
static const char *const choice_keys[] = {"native_finish_reason", "error", nullptr};

/* The usage arrives in a last chunk without choices. Some servers send no [DONE] after it. */
static void fold_event(struct stream *s, const struct json *chunk)
{
	const struct json *choice = response_first(json_get(chunk, "choices"));
	const struct json *delta = json_get(choice, "delta");
	const struct json *calls = json_get(delta, "tool_calls");

	stream_keep(s, chunk, root_keys);
	stream_keep(s, choice, choice_keys);
	stream_append(s, STREAM_ANSWER, delta, "content");
	stream_append_parts(s, json_get(delta, "content"), response_part_is_text);
	stream_append(s, STREAM_REFUSAL, delta, "refusal");
	for (size_t i = 0; json_kind(calls) == JSON_ARRAY && i < json_size(calls); i++)
		stream_append_call(s, response_count(json_item(calls, i), "index", (int64_t)i),
				   json_get(json_item(calls, i), "function"), "arguments");
	stream_append_call(s, 0, json_get(delta, "function_call"), "arguments");
	stream_finish(s, choice, "finish_reason");
	if (json_kind(json_get(chunk, "usage")) == JSON_OBJECT)
		stream_may_end(s);
}

static void write_folded(struct stream *s, struct str finish_reason, struct json_out *o)
{
	json_open(o, nullptr, '{');
	stream_put_kept(s, o, root_keys);
	json_open(o, "choices", '[');
	json_open(o, nullptr, '{');
	json_open(o, "message", '{');
	json_put_str(o, "content", stream_text(s, STREAM_ANSWER));
	json_put_str(o, "refusal", stream_text(s, STREAM_REFUSAL));
	stream_put_call(s, o, "function_call", "arguments");
	json_close(o, '}');
	json_put_str(o, "finish_reason", finish_reason);
	stream_put_kept(s, o, choice_keys);
	json_close(o, '}');
	json_close(o, ']');
	json_close(o, '}');
}

static const char *const levels[] = {"none", "minimal", "low", "medium",
				     "high", "xhigh",	"max", nullptr};

const struct llm_api llm_api_openai = {
	.name = "openai",
	.base_url = "https://api.openai.com/v1",
	.path = "/chat/completions",
	.auth_header = "Authorization: Bearer {key}",
	.level = levels,
	.budget_min_tokens = -1,
	.schema_modes =
		1 << SCHEMA_MODE_JSON_SCHEMA | 1 << SCHEMA_MODE_JSON_OBJECT | 1 << SCHEMA_MODE_NONE,
	.temperature_max_milli = 2000,
	.has_flex = true,
	.has_store = true,
	.batch = &batch_format_openai,
	.request = write_request,
	.response = read_response,
	.stream = {.normal_finish = "stop",
		   .last_event = "[DONE]",
		   .fold = fold_event,
		   .write = write_folded},
};
