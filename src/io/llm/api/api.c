/*
 * io/llm/api/api.c - lists the API formats and validates a model's settings against its format.
 */
#include "base/core/array.h"
#include "parts.h"

#include <inttypes.h>
#include <stdio.h>

extern const struct llm_api llm_api_openai, llm_api_gemini, llm_api_anthropic;

static const struct llm_api *const formats[] = {&llm_api_openai, &llm_api_gemini,
						&llm_api_anthropic, nullptr};

const struct llm_api *llm_api_named(struct str name)
{
	const struct llm_api *const *format = formats;

	while (*format && !str_is(name, (*format)->name))
		format++;
	return *format;
}

/* ---- validating a model's settings ---- */

static enum status check_thinking(const struct model *model, struct err *err)
{
	const struct llm_api *api = model->api;
	const int64_t tokens = model_thinking_tokens(model), least = api->budget_min_tokens;
	char words[100] = "", number[100] = "";

	if (!model->thinking.p || str_among(model->thinking, api->level) >= 0 ||
	    (least >= 0 && tokens >= least && tokens < model->max_output_tokens))
		return ST_OK;
	for (int i = 0; api->level[i]; i++)
		snprintf(words + strlen(words), sizeof(words) - strlen(words), "%s%s",
			 i ? ", " : "", api->level[i]);
	if (least >= 0)
		snprintf(number, sizeof(number),
			 ", or a token budget of at least %" PRId64 " and below max_output_tokens",
			 least);
	return ERR_IN(err, ST_INVALID, "thinking",
		      "the %s API does not know \"%.*s\"; expected one of %s%s", api->name,
		      STR_ARG(str_cut(model->thinking, 60)), words, number);
}

/* OpenAI is retiring the tier: gpt-6.2 and later models have none (its flex guide, 2026-11). */
static bool is_too_new_for_flex(struct str id)
{
	const struct str version = str_sub(id, strlen("gpt-"), id.n);

	return str_starts(id, "gpt-") && str_cmp(version, STR_OF("6.2")) >= 0 &&
	       str_only(str_sub(version, 0, 1), "6789");
}

static enum status check_tier(const struct model *model, struct err *err)
{
	if (model->tier != TIER_FLEX || (model->api->has_flex && !is_too_new_for_flex(model->id)))
		return ST_OK;
	return ERR_IN(err, ST_INVALID, "tier",
		      "%.*s has no flex tier; use standard, or choose another model",
		      STR_ARG(model->id));
}

/* Each row has what to use instead, and then members that extra_body must not have: those that a
 * format writes (a test compares them), those that budgets do not allow for, and their aliases. */
static const char *const reserved[][7] = {
	{"the setting `id`", "model"},
	{"a profile's `prompts`", "messages", "system", "contents", "systemInstruction",
	 "system_instruction"},
	{"the setting `max_output_tokens`", "max_tokens", "max_completion_tokens", "max_new_tokens",
	 "n_predict"},
	{"the setting `temperature`", "temperature"},
	{"the setting `thinking`", "reasoning_effort", "thinking"},
	{"the setting `schema_mode`", "response_format"},
	{"settings such as `thinking`", "generationConfig", "generation_config", "output_config"},
	{"the setting `stream`", "stream", "stream_options"},
	{"the setting `tier`", "service_tier", "serviceTier"},
	{"the automatic prompt caching", "prompt_cache_options"},
	{"a profile's `candidates`", "n", "n_cmpl", "best_of", "candidateCount", "candidate_count"},
	{"a profile's `tools`", "tools", "functions", "mcp_servers", "web_search_options"},
};

/* The openai format never writes `thinking`, and some compatible servers need it. */
static enum status check_extra_body(const struct model *model, struct err *err)
{
	enum status status = ST_OK;
	struct json *body;

	if (json_read(model->extra_body, &body, err) != JSON_OK)
		return ST_INVALID;
	for (size_t i = 0; i < ARRAY_LEN(reserved); i++)
		for (const char *const *name = &reserved[i][1]; *name; name++)
			if (json_get(body, *name) &&
			    (model->api != &llm_api_openai || strcmp(*name, "thinking") != 0))
				status = ERR_IN(err, ST_INVALID, "extra_body",
						"\"%s\" is reserved by draftmill; use %s instead",
						*name, reserved[i][0]);
	json_free(body);
	return status;
}

enum status llm_api_check(const struct model *model, struct err *err)
{
	const struct llm_api *api = model->api;
	const bool thinks = model->thinking.p && !str_is(model->thinking, "none");

	if (check_thinking(model, err) != ST_OK || check_tier(model, err) != ST_OK ||
	    (model->extra_body.p && check_extra_body(model, err) != ST_OK))
		return ST_INVALID;
	if (!(api->schema_modes >> model->schema_mode & 1))
		return ERR_IN(err, ST_INVALID, "schema_mode",
			      "the %s API does not support this mode; "
			      "use json_schema or none",
			      api->name);
	/* For OpenAI, the settings add the surcharge to the prices, by the provider's host. */
	if (model->us_price_percent && !api->us_price_percent && strcmp(api->name, "openai") != 0)
		return ERR_IN(err, ST_INVALID, "us_price_percent",
			      "the %s API does not report US-only inference; "
			      "include any surcharge in `prices`",
			      api->name);
	if (model->temperature_milli == TEMPERATURE_UNSET)
		return ST_OK;
	if (model->temperature_milli > api->temperature_max_milli)
		return ERR_IN(err, ST_INVALID, "temperature",
			      "the %s API allows at most %" PRId64 "; lower it", api->name,
			      api->temperature_max_milli / 1000);
	if (thinks && api->thinking_excludes_temperature)
		return ERR_IN(err, ST_INVALID, "temperature",
			      "the %s API does not accept one "
			      "when thinking is enabled; remove this key",
			      api->name);
	return ST_OK;
}

bool llm_api_flex_is_full(const struct model *model, enum response_class class)
{
	return model->tier == TIER_FLEX &&
	       (class == RESPONSE_rate_limited || class == RESPONSE_overloaded);
}

static bool sets_store(const struct model *model)
{
	struct json *extra = json_or_null(model->extra_body);
	const bool has_member = json_get(extra, "store") != nullptr;

	json_free(extra);
	return has_member;
}

void llm_api_end_request(struct json_out *o, const struct model *model)
{
	if (model->may_be_logged && !sets_store(model))
		json_put_bool(o, "store", false);
	if (model->extra_body.p)
		json_put_raw(o, nullptr, str_sub(model->extra_body, 1, model->extra_body.n - 2));
	json_close(o, '}');
}

void llm_api_put_content(struct json_out *o, const char *key, struct str text,
			 const struct cache_breakpoint *breakpoint)
{
	if (!breakpoint || text.n == 0) {
		json_put_str(o, key, text);
		return;
	}
	json_open(o, key, '[');
	json_open(o, nullptr, '{');
	json_put_str(o, "type", STR_OF("text"));
	json_put_str(o, "text", text);
	json_put_raw(o, breakpoint->key, str_c(breakpoint->value));
	json_close(o, '}');
	json_close(o, ']');
}

enum schema_mode llm_api_schema_mode(const struct model *model, const struct prompt *prompt)
{
	if (!prompt->schema.n)
		return SCHEMA_MODE_NONE;
	return str_is(buf_view(&prompt->schema), ANY_JSON_OBJECT) ? SCHEMA_MODE_JSON_OBJECT
								  : model->schema_mode;
}

/* Writes 700 as 0.7 without floating point, where rounding could change the digits. */
void llm_api_put_temperature(struct json_out *o, const struct model *model)
{
	const int64_t milli = model->temperature_milli;
	char text[48];

	if (milli == TEMPERATURE_UNSET)
		return;
	int n = snprintf(text, sizeof(text), "%" PRId64 ".%03" PRId64, milli / 1000, milli % 1000);
	while (text[n - 1] == '0' && text[n - 2] != '.')
		n--;
	json_put_raw(o, "temperature", (struct str){text, (size_t)n});
}
