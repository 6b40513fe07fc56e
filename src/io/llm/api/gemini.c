/*
 * io/llm/api/gemini.c - Google's generateContent, for the Gemini API and for Vertex AI.
 * The format is described at https://ai.google.dev/api/generate-content.
 */
#include "parts.h"

/* Leaves the content and its list of parts open. */
static void open_content(struct json_out *o, const char *key, const char *role, struct str text)
{
	json_open(o, key, '{');
	if (role)
		json_put_str(o, "role", str_c(role));
	json_open(o, "parts", '[');
	json_open(o, nullptr, '{');
	json_put_str(o, "text", text);
	json_close(o, '}');
}

static void put_content(struct json_out *o, const char *key, const char *role, struct str text)
{
	open_content(o, key, role, text);
	json_close(o, ']');
	json_close(o, '}');
}

/* Without `propertyOrdering`, a model may write its verdict before its findings. */
static void put_ordered(struct json_out *o, const char *key, const struct json *schema)
{
	const struct json *properties = json_get(schema, "properties"), *property;
	struct str name;

	json_open(o, key, '{');
	json_put_members(o, schema, (const char *const[]){"items", "properties", nullptr});
	if (json_get(schema, "items"))
		put_ordered(o, "items", json_get(schema, "items"));
	if (properties) {
		json_open(o, "properties", '{');
		for (size_t i = 0; json_member(properties, i, &name, &property); i++)
			put_ordered(o, name.p, property);
		json_close(o, '}');
		json_open(o, "propertyOrdering", '[');
		for (size_t i = 0; json_member(properties, i, &name, &property); i++)
			json_put_str(o, nullptr, name);
		json_close(o, ']');
	}
	json_close(o, '}');
}

static void put_schema(struct json_out *o, enum schema_mode mode, struct str schema)
{
	if (mode == SCHEMA_MODE_NONE)
		return;
	json_put_str(o, "responseMimeType", STR_OF("application/json"));
	if (mode == SCHEMA_MODE_JSON_SCHEMA) {
		json_put_raw(o, "responseJsonSchema", schema);
	} else if (mode == SCHEMA_MODE_OPENAPI) {
		struct json *root = json_or_null(schema);

		if (!root)
			BUG("a prompt's schema is not JSON");
		put_ordered(o, "responseSchema", root);
		json_free(root);
	}
}

/* The API accepts a level or a budget, but not both. */
static void put_thinking(struct json_out *o, const struct model *model)
{
	int64_t tokens = model_thinking_tokens(model);

	if (!model->thinking.p)
		return;
	json_open(o, "thinkingConfig", '{');
	if (tokens >= 0)
		json_put_int(o, "thinkingBudget", tokens);
	else
		json_put_str(o, "thinkingLevel", model->thinking);
	json_close(o, '}');
}

static void write_request(const struct model *model, const struct prompt *prompt,
			  int64_t max_output_tokens, struct buf *body)
{
	struct json_out o = {.buf = body};

	json_open(&o, nullptr, '{');
	put_content(&o, "systemInstruction", nullptr, buf_view(&prompt->system));
	json_open(&o, "contents", '[');
	put_content(&o, nullptr, "user", buf_view(&prompt->user));
	json_close(&o, ']');
	if (model->tier == TIER_FLEX)
		json_put_str(&o, "serviceTier", STR_OF("flex"));
	else if (model->names_standard_tier)
		json_put_str(&o, "serviceTier", STR_OF("standard"));
	json_open(&o, "generationConfig", '{');
	json_put_int(&o, "maxOutputTokens", max_output_tokens);
	llm_api_put_temperature(&o, model);
	put_schema(&o, llm_api_schema_mode(model, prompt), buf_view(&prompt->schema));
	put_thinking(&o, model);
	json_close(&o, '}');
	llm_api_end_request(&o, model);
}

/* An unknown count, -1, makes the sum unknown. */
static int64_t sum(int64_t a, int64_t b)
{
	return a < 0 || b < 0 ? -1 : a + b;
}

/* The prompt count includes cached tokens. Reasoning is billed as output but counted separately.
 * The API omits counts of zero, so only the prompt count is required. */
static struct usage usage_of(const struct json *root)
{
	const struct json *usage = json_get(root, "usageMetadata");
	int64_t cached = response_count(usage, "cachedContentTokenCount", 0);
	struct usage u = {.in = sum(response_count(usage, "promptTokenCount", -1),
				    response_count(usage, "toolUsePromptTokenCount", 0)),
			  .out = sum(response_count(usage, "candidatesTokenCount", 0),
				     response_count(usage, "thoughtsTokenCount", 0))};

	if (u.in < 0 || u.out < 0)
		return (struct usage){.in = -1, .out = -1};
	response_count_rest(&u, response_count(usage, "totalTokenCount", 0));
	if (cached > 0 && cached <= u.in)
		u.cached = cached;
	return u;
}

static bool is_text(const struct json *part)
{
	bool is_reasoning = false;

	return !(json_get_bool(part, "thought", &is_reasoning) && is_reasoning);
}

static bool has_blocking_rating(const struct json *candidate)
{
	const struct json *ratings = json_get(candidate, "safetyRatings");
	bool is_blocked;

	for (size_t i = 0; json_kind(ratings) == JSON_ARRAY && i < json_size(ratings); i++) {
		if (json_get_bool(json_item(ratings, i), "blocked", &is_blocked) && is_blocked)
			return true;
	}
	return false;
}

static void read_candidate(struct arena *a, const struct json *candidate, struct response *out)
{
	static const char *const normal[] = {"STOP", nullptr};
	const struct json *parts = json_get(json_get(candidate, "content"), "parts");
	struct tool_calls calls = {0};

	out->finish_reason = response_word(a, candidate, "finishReason");
	if (json_kind(parts) != JSON_NULL && json_kind(parts) != JSON_ARRAY) {
		response_fail(a, RESPONSE_unreadable,
			      STR_OF("candidates[0].content.parts is not a list"), out);
		return;
	}
	for (size_t i = 0; i < json_size(parts); i++)
		tool_calls_add(&calls, json_get(json_item(parts, i), "functionCall"), "args");
	response_end_with_calls(a, normal, response_join(a, parts, is_text), calls, out);
	if (out->class == RESPONSE_unfinished && has_blocking_rating(candidate))
		out->class = RESPONSE_blocked;
}

static void answer_of(struct arena *a, const struct json *root, struct response *out)
{
	const struct json *candidate = response_first(json_get(root, "candidates"));
	struct str why = response_word(a, json_get(root, "promptFeedback"), "blockReason");
	const struct json *usage = json_get(root, "usageMetadata");

	response_tier(a, usage, "serviceTier", out);
	response_tier(a, usage, "trafficType", out); /* Vertex */
	if (why.n > 0)
		response_fail(a, RESPONSE_blocked,
			      arena_printf(a, "the prompt was blocked: %.*s", STR_ARG(why)), out);
	else if (candidate)
		read_candidate(a, candidate, out);
	else
		response_fail(a, RESPONSE_unreadable, STR_OF("no candidates"), out);
}

static void read_response(const struct http_response *http, int64_t received_ms, struct arena *a,
			  struct response *out)
{
	response_read(usage_of, answer_of, http, received_ms, a, out);
}

/* ---- streaming ---- */

static const char *const root_keys[] = {"responseId", "modelVersion", "usageMetadata",
					"promptFeedback", nullptr};
static const char *const candidate_keys[] = {"safetyRatings", nullptr};

/* Each event is a response with the next part of the text, and the usage so far. */
static void fold_event(struct stream *s, const struct json *event)
{
	const struct json *candidate = response_first(json_get(event, "candidates"));
	const struct json *parts = json_get(json_get(candidate, "content"), "parts");

	stream_keep(s, event, root_keys);
	stream_keep(s, candidate, candidate_keys);
	stream_append_parts(s, parts, is_text);
	for (size_t i = 0; json_kind(parts) == JSON_ARRAY && i < json_size(parts); i++)
		stream_append_call(s, STREAM_NEW_CALL,
				   json_get(json_item(parts, i), "functionCall"), "args");
	stream_finish(s, candidate, "finishReason");
	stream_finish(s, json_get(event, "promptFeedback"), "blockReason");
}

static void write_folded(struct stream *s, struct str finish_reason, struct json_out *o)
{
	json_open(o, nullptr, '{');
	stream_put_kept(s, o, root_keys);
	json_open(o, "candidates", '[');
	json_open(o, nullptr, '{');
	open_content(o, "content", nullptr, stream_text(s, STREAM_ANSWER));
	if (stream_text(s, STREAM_CALL).n) {
		json_open(o, nullptr, '{');
		stream_put_call(s, o, "functionCall", "args");
		json_close(o, '}');
	}
	json_close(o, ']');
	json_close(o, '}');
	json_put_str(o, "finishReason", finish_reason);
	stream_put_kept(s, o, candidate_keys);
	json_close(o, '}');
	json_close(o, ']');
	json_close(o, '}');
}

static const char *const levels[] = {"minimal", "low", "medium", "high", "xhigh", nullptr};

const struct llm_api llm_api_gemini = {
	.name = "gemini",
	.base_url = "https://generativelanguage.googleapis.com/v1beta",
	.path = "/models/{model}:generateContent",
	.auth_header = "x-goog-api-key: {key}",
	.level = levels,
	.budget_min_tokens = 0,
	.schema_modes = 1 << SCHEMA_MODE_JSON_SCHEMA | 1 << SCHEMA_MODE_JSON_OBJECT |
			1 << SCHEMA_MODE_OPENAPI | 1 << SCHEMA_MODE_NONE,
	.temperature_max_milli = 2000,
	.has_flex = true,
	.has_store = true,
	.request = write_request,
	.response = read_response,
	.stream = {.method = ":generateContent",
		   .stream_method = ":streamGenerateContent",
		   .query = "alt=sse",
		   .normal_finish = "STOP",
		   .fold = fold_event,
		   .write = write_folded},
};
