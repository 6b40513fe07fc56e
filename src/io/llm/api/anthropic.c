/*
 * io/llm/api/anthropic.c - Anthropic's Messages API.
 * The format is described at https://docs.anthropic.com/en/api/messages.
 */
#include "batch_format.h"
#include "parts.h"

#include <ctype.h>

/* The first N_EFFORTS entries are effort levels for adaptive thinking. The rest are thinking
 * types. */
static const char *const levels[] = {"low", "medium", "high",	       "xhigh",
				     "max", "none",   "between_tools", nullptr};
enum { N_EFFORTS = 5 };

/* A number is a token budget, for models without adaptive thinking. */
static void put_thinking(struct json_out *o, const struct model *model, bool is_effort)
{
	int64_t tokens = model_thinking_tokens(model);

	if (!model->thinking.p)
		return;
	json_open(o, "thinking", '{');
	if (tokens >= 0) {
		json_put_str(o, "type", STR_OF("enabled"));
		json_put_int(o, "budget_tokens", tokens);
	} else if (is_effort) {
		json_put_str(o, "type", STR_OF("adaptive"));
	} else if (str_is(model->thinking, "none")) {
		json_put_str(o, "type", STR_OF("disabled"));
	} else {
		json_put_str(o, "type", model->thinking);
	}
	json_close(o, '}');
}

static void put_output_config(struct json_out *o, const struct model *model, bool is_effort,
			      const struct prompt *prompt)
{
	bool has_format = llm_api_schema_mode(model, prompt) == SCHEMA_MODE_JSON_SCHEMA;

	if (!is_effort && !has_format)
		return;
	json_open(o, "output_config", '{');
	if (is_effort)
		json_put_str(o, "effort", model->thinking);
	if (has_format) {
		json_open(o, "format", '{');
		json_put_str(o, "type", STR_OF("json_schema"));
		json_put_raw(o, "schema", buf_view(&prompt->schema));
		json_close(o, '}');
	}
	json_close(o, '}');
}

/* Claude 5.6 and later have no such limit. If a server still has it, a probe finds that out. */
static int schema_unions_max(struct str id)
{
	enum { UNIONS_MAX = 16 };

	while (id.n && !isdigit((unsigned char)*id.p))
		id = str_sub(id, 1, id.n);
	return str_cmp(id, STR_OF("5-6")) >= 0 ? 0 : UNIONS_MAX;
}

/* This API caches nothing without a breakpoint. */
static const struct cache_breakpoint breakpoint = {"cache_control", "{\"type\":\"ephemeral\"}"};

/* This API has no `store` and rejects it, but a shipped model that is switched to it has one. */
static void end_request(struct json_out *o, const struct model *model)
{
	if (!str_has(model->extra_body, "\"store\":false")) {
		llm_api_end_request(o, model);
		return;
	}
	struct json *extra = json_or_null(model->extra_body);

	json_put_members(o, extra, (const char *const[]){"store", nullptr});
	json_close(o, '}');
	json_free(extra);
}

/* Vertex AI requires this member, and takes the model only from the path. */
static bool is_on_vertex(const struct model *model)
{
	return str_has(model->extra_body, "\"anthropic_version\":\"vertex-");
}

static void write_request(const struct model *model, const struct prompt *prompt,
			  int64_t max_output_tokens, struct buf *body)
{
	struct json_out o = {.buf = body};
	const struct str system = buf_view(&prompt->system);
	int level = str_among(model->thinking, levels);
	bool is_effort = level >= 0 && level < N_EFFORTS;

	json_open(&o, nullptr, '{');
	if (!is_on_vertex(model))
		json_put_str(&o, "model", model->id);
	json_put_int(&o, "max_tokens", max_output_tokens);
	if (str_trim(system).n > 0) /* the API rejects a blank block */
		llm_api_put_content(&o, "system", system, &breakpoint);
	json_open(&o, "messages", '[');
	json_open(&o, nullptr, '{');
	json_put_str(&o, "role", STR_OF("user"));
	json_put_str(&o, "content", buf_view(&prompt->user));
	json_close(&o, '}');
	json_close(&o, ']');
	llm_api_put_temperature(&o, model);
	put_thinking(&o, model, is_effort);
	put_output_config(&o, model, is_effort, prompt);
	if (model->names_standard_tier)
		json_put_str(&o, "service_tier", STR_OF("standard_only"));
	if (model->stream)
		json_put_bool(&o, "stream", true);
	end_request(&o, model);
}

/* The three input counts are disjoint, and the output count includes reasoning. */
static struct usage usage_of(const struct json *root)
{
	const struct json *usage = json_get(root, "usage");
	int64_t fresh = response_count(usage, "input_tokens", -1);
	struct usage u = {.in = -1,
			  .cached = response_count(usage, "cache_read_input_tokens", 0),
			  .cache_write = response_count(usage, "cache_creation_input_tokens", 0),
			  .hour_write = response_count(json_get(usage, "cache_creation"),
						       "ephemeral_1h_input_tokens", 0),
			  .out = response_count(usage, "output_tokens", -1)};

	if (fresh < 0 || u.cached < 0 || u.hour_write < 0 || u.hour_write > u.cache_write)
		return (struct usage){.in = -1, .out = -1};
	u.in = fresh + u.cached + u.cache_write;
	return u;
}

/* No other block of a response to our requests has an `input`. */
static const struct json *as_call(const struct json *block)
{
	return json_get(block, "input") ? block : nullptr;
}

/* A workspace may default to US-only inference. Models that have no choice say "not_available". */
static void read_geography(struct arena *a, const struct json *usage, struct response *out)
{
	static const char *const known[] = {"global", "us", "not_available", nullptr};
	const struct str geography = response_word(a, usage, "inference_geo");

	out->is_us_only = str_is(geography, "us");
	if (geography.n && str_among(geography, known) < 0)
		out->unpriced_tier = arena_printf(a, "inference_geo %s", geography.p);
}

/* Which refusals are billed is described at
 * https://platform.claude.com/docs/en/build-with-claude/refusals-and-fallback/pricing. */
static void read_refusal(struct arena *a, const struct json *details, bool has_output,
			 struct response *out)
{
	static const char *const unbilled[] = {"cyber", "cryptanalysis", "general_harms", nullptr};
	const struct json *given = json_get(details, "category"); /* older models have none */
	const struct str category = response_word(a, details, "category");
	struct str why;

	if (category.n && str_only(category, "abcdefghijklmnopqrstuvwxyz_"))
		out->refusal_category = arena_printf(a, "category %s", category.p);
	if (json_get_str(details, "explanation", &why))
		response_fail(a, RESPONSE_refused, why, out);
	else if (out->refusal_category.p)
		out->detail = out->refusal_category;
	out->is_free = given && !has_output &&
		       (json_kind(given) == JSON_NULL || str_among(category, unbilled) >= 0);
}

static void answer_of(struct arena *a, const struct json *root, struct response *out)
{
	static const char *const normal[] = {"end_turn", "schema_enforcement_failed", nullptr};
	const struct json *content = json_get(root, "content");
	struct tool_calls calls = {0};

	read_geography(a, json_get(root, "usage"), out);
	response_tier(a, json_get(root, "usage"), "service_tier", out);
	response_tier(a, json_get(root, "usage"), "speed", out); /* fast mode costs more, too */
	out->finish_reason = response_word(a, root, "stop_reason");
	if (json_kind(content) != JSON_ARRAY) {
		response_fail(a, RESPONSE_unreadable, STR_OF("content is not a list"), out);
		return;
	}
	for (size_t i = 0; i < json_size(content); i++)
		tool_calls_add(&calls, as_call(json_item(content, i)), "input");
	const struct str text = response_join(a, content, response_part_is_text);

	response_end_with_calls(a, normal, text, calls, out);
	/* This text must be discarded. The loop retries an empty response as malformed. */
	if (str_is(out->finish_reason, "schema_enforcement_failed")) {
		out->text = STR_OF("");
		out->detail = STR_OF("the server could not enforce the schema");
	}
	if (out->class == RESPONSE_refused)
		read_refusal(a, json_get(root, "stop_details"), text.n || out->usage.out, out);
}

static void read_response(const struct http_response *http, int64_t received_ms, struct arena *a,
			  struct response *out)
{
	response_read(usage_of, answer_of, http, received_ms, a, out);
}

/* ---- streaming ---- */

static const char *const root_keys[] = {"id", "model", "stop_details", nullptr};
static const char *const input_keys[] = {"input_tokens",
					 "cache_read_input_tokens",
					 "cache_creation_input_tokens",
					 "cache_creation",
					 "service_tier",
					 "speed",
					 "inference_geo",
					 nullptr};
static const char *const output_keys[] = {"output_tokens", nullptr};

/* message_start has a `message` with the input counts. message_delta has the stop reason and a
 * `usage` with the final output count, which may restate the input counts. */
static void fold_event(struct stream *s, const struct json *event)
{
	const struct json *message = json_get(event, "message"), *delta = json_get(event, "delta");
	const int64_t index = response_count(event, "index", 0);

	stream_keep(s, message, root_keys);
	stream_keep(s, delta, root_keys);
	stream_keep(s, json_get(message, "usage"), input_keys);
	stream_keep(s, json_get(event, "usage"), input_keys);
	stream_keep(s, json_get(event, "usage"), output_keys);
	if (response_part_is_text(json_get(event, "content_block")))
		stream_append(s, STREAM_ANSWER, json_get(event, "content_block"), "text");
	stream_append(s, STREAM_ANSWER, delta, "text"); /* only a text_delta has this member */
	stream_append_call(s, index, as_call(json_get(event, "content_block")), "input");
	if (json_get(delta, "partial_json"))
		stream_append_call(s, index, delta, "partial_json");
	stream_finish(s, delta, "stop_reason");
}

static void write_folded(struct stream *s, struct str finish_reason, struct json_out *o)
{
	json_open(o, nullptr, '{');
	stream_put_kept(s, o, root_keys);
	json_open(o, "content", '[');
	json_open(o, nullptr, '{');
	json_put_str(o, "type", STR_OF("text"));
	json_put_str(o, "text", stream_text(s, STREAM_ANSWER));
	json_close(o, '}');
	stream_put_call(s, o, nullptr, "input");
	json_close(o, ']');
	json_put_str(o, "stop_reason", finish_reason);
	json_open(o, "usage", '{');
	stream_put_kept(s, o, input_keys);
	stream_put_kept(s, o, output_keys);
	json_close(o, '}');
	json_close(o, '}');
}

const struct llm_api llm_api_anthropic = {
	.name = "anthropic",
	.base_url = "https://api.anthropic.com/v1",
	.path = "/messages",
	.auth_header = "x-api-key: {key}",
	/* The SDK's version 2026-10-21 rejects `temperature`, which older models accept. */
	.header = "anthropic-version: 2023-06-01",
	.level = levels,
	.budget_min_tokens = 1024,
	.schema_modes = 1 << SCHEMA_MODE_JSON_SCHEMA | 1 << SCHEMA_MODE_NONE,
	.schema_unions_max = schema_unions_max,
	.temperature_max_milli = 1000,
	.thinking_excludes_temperature = true,
	.us_price_percent = 110,
	.batch = &batch_format_anthropic,
	.request = write_request,
	.response = read_response,
	.stream = {.method = ":rawPredict", /* on Vertex AI */
		   .stream_method = ":streamRawPredict",
		   .normal_finish = "end_turn",
		   .last_event = "message_stop",
		   .fold = fold_event,
		   .write = write_folded},
};
