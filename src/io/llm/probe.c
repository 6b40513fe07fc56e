/*
 * io/llm/probe.c - builds a probe, and names the settings to check when one fails.
 * The worker module decides when to send one.
 */
#include "io/llm/probe.h"

#include "base/json/json.h"
#include "core/job/cost.h"
#include "core/loop/format.h"
#include "core/loop/prompt.h"
#include "io/llm/api/api.h"

/* A typed draft's schema is the largest that a call may have, which is the one with formulas. */
static struct str write_body(struct arena *a, const struct profile *profile,
			     const struct call *call, const struct model *model)
{
	struct prompt prompt = PROMPT;
	struct buf body = BUF(REQUEST_BYTES_MAX);
	struct str system, user;

	prompt_of_probe(&system, &user);
	buf_str(&prompt.system, system);
	buf_str(&prompt.user, user);
	prompt.want = call->want;
	format_schema(profile, call->role, call->want, format_is_typed(profile, call->want), model,
		      &prompt.schema);
	model->api->request(model, &prompt, call->max_output_tokens, &body);
	prompt_release(&prompt);
	return arena_take(a, &body);
}

struct probe probe_of(struct arena *a, const struct profile *profile, const struct call *call)
{
	const struct model *model = call->model, fallback = format_without_schema(model);
	const struct str body = write_body(a, profile, call, model);
	const int64_t n_bytes = (int64_t)body.n;
	const bool has_output_schema =
		format_is_typed(profile, call->want) && format_request_has_schema(body);

	return (struct probe){
		.call = {.role = call->role,
			 .want = call->want,
			 .model = model,
			 .max_output_tokens = call->max_output_tokens,
			 .timeout_ms = model_timeout_ms(model),
			 .prompt_bytes = n_bytes,
			 .reserve_tokens =
				 cost_reserve_tokens(model, n_bytes, call->max_output_tokens)},
		.body = body,
		.fallback_body = has_output_schema ? write_body(a, profile, call, &fallback)
						   : str_c(nullptr)};
}

struct str probe_body(const struct probe *probe, enum probe_stage stage)
{
	const bool omits_schema = stage == PROBE_WITHOUT_SCHEMA || stage == PROBE_FALLBACK;

	return omits_schema && probe->fallback_body.p ? probe->fallback_body : probe->body;
}

enum probe_stage probe_advance(const struct probe *probe, enum probe_stage stage,
			       enum response_class class, int http_status)
{
	const bool is_invalid = class == RESPONSE_rejected && (http_status == HTTP_BAD_REQUEST ||
							       http_status == HTTP_UNPROCESSABLE);

	if (stage == PROBE_FIRST && is_invalid && probe->fallback_body.p)
		return PROBE_WITHOUT_SCHEMA;
	if (stage == PROBE_WITHOUT_SCHEMA && response_is_answer(class))
		return PROBE_AGAIN;
	return stage == PROBE_AGAIN && is_invalid ? PROBE_SCHEMA_REFUSED : PROBE_ENDED;
}

static void put_message(struct json_out *o, struct str role, struct str content)
{
	json_open(o, nullptr, '{');
	json_put_str(o, "role", role);
	json_put_str(o, "content", content);
	json_close(o, '}');
}

/* Both batch formats have `messages`. Anthropic's has the system message beside them. */
struct str probe_like(struct arena *a, struct str request)
{
	static const char *const prompts[] = {"system", "messages", nullptr};
	static const char *const prompts_and_schema[] = {"system", "messages", "response_format",
							 "output_config", nullptr};
	const bool is_typed = str_has(request, "\"" FORMAT_OUTPUT "\":{");
	struct buf body = BUF(REQUEST_BYTES_MAX);
	struct json_out o = {.buf = &body};
	struct str system, user;
	struct json *root;
	struct err err;

	prompt_of_probe(&system, &user);
	if (json_read(request, &root, &err) != JSON_OK)
		BUG("a stored request is not JSON");
	json_open(&o, nullptr, '{');
	json_put_members(&o, root, is_typed ? prompts_and_schema : prompts);
	if (json_get(root, "system"))
		json_put_raw(&o, "system",
			     arena_printf(a, "[{\"type\":\"text\",\"text\":%s}]",
					  json_quote(a, system).p));
	json_open(&o, "messages", '[');
	if (!json_get(root, "system"))
		put_message(&o, STR_OF("system"), system);
	put_message(&o, STR_OF("user"), user);
	json_close(&o, ']');
	json_close(&o, '}');
	json_free(root);
	return arena_take(a, &body);
}

bool probe_blames_key(enum response_class class, int http_status)
{
	return class != RESPONSE_too_large && !response_is_safety_stop(class) &&
	       (http_status == HTTP_UNAUTHORIZED || http_status == HTTP_FORBIDDEN);
}

/* Whether libcurl's message, with OpenSSL or GnuTLS, says that it does not trust a certificate. */
static bool is_untrusted(struct str detail)
{
	return str_has(detail, "SSL certificate") || str_has(detail, "certificate verification");
}

struct str probe_setting(struct arena *a, const struct probe *probe, enum response_class class,
			 int http_status, struct str detail)
{
	const struct model *model = probe->call.model;

	if (class == RESPONSE_too_large)
		return arena_printf(a,
				    "models.%.*s.max_output_tokens, models.%.*s.context_tokens, "
				    "the profile's long_sources and the limits of the account",
				    STR_ARG(model->name), STR_ARG(model->name));
	if (response_is_safety_stop(class))
		return arena_printf(a, "the content filter or guardrail of providers.%.*s",
				    STR_ARG(model->provider));
	if (probe_blames_key(class, http_status))
		return arena_printf(a, "providers.%.*s.key", STR_ARG(model->provider));
	if (http_status == HTTP_PAYMENT_REQUIRED || http_status == HTTP_TOO_MANY_REQUESTS)
		return arena_printf(a, "the credit and the quota of providers.%.*s.key",
				    STR_ARG(model->provider));
	if (class == RESPONSE_credentials && http_status == HTTP_BAD_REQUEST)
		return arena_printf(a, "providers.%.*s.key and its credit",
				    STR_ARG(model->provider));
	if (class == RESPONSE_credentials && http_status == HTTP_OK)
		return arena_printf(a, "the account of providers.%.*s.key",
				    STR_ARG(model->provider));
	if (http_status == HTTP_NOT_FOUND)
		return arena_printf(a, "models.%.*s.id and providers.%.*s.base_url",
				    STR_ARG(model->name), STR_ARG(model->provider));
	if (class == RESPONSE_broken_off)
		return arena_printf(a,
				    "the server of providers.%.*s or, after a timeout, "
				    "models.%.*s.concurrency, models.%.*s.timeout_ms and "
				    "the profile's limits.max_active_ms",
				    STR_ARG(model->provider), STR_ARG(model->name),
				    STR_ARG(model->name));
	if (class == RESPONSE_unreadable || class == RESPONSE_unfinished)
		return arena_printf(a,
				    "providers.%.*s.base_url, any proxy in between, and "
				    "whether the server has the %s API",
				    STR_ARG(model->provider), model->api->name);
	if (class == RESPONSE_unsent && is_untrusted(detail))
		return arena_printf(a,
				    "the certificate of the server or of any proxy in between, and "
				    "that providers.%.*s.ca_file has its CA",
				    STR_ARG(model->provider));
	if (class != RESPONSE_rejected)
		return arena_printf(a, "providers.%.*s and whether its server is up",
				    STR_ARG(model->provider));
	return arena_printf(
		a,
		"models.%.*s (id %.*s, schema_mode %s, thinking %.*s, %s%s%s%s"
		"asked for %lld tokens) and providers.%.*s.key",
		STR_ARG(model->name), STR_ARG(model->id), schema_mode_names[model->schema_mode],
		STR_ARG(model->thinking.p ? model->thinking : STR_OF("unset")),
		model->temperature_milli == TEMPERATURE_UNSET ? "" : "temperature set, ",
		model->extra_body.p ? "extra_body set, " : "",
		model->tier == TIER_FLEX ? "tier flex, " : "",
		model->api == llm_api_named(STR_OF("openai"))
			? arena_printf(a, "max_tokens_field %.*s, ",
				       STR_ARG(model->max_tokens_field))
				  .p
			: "",
		(long long)probe->call.max_output_tokens, STR_ARG(model->provider));
}
