/*
 * io/config/model.c - defines the keys of a model and its prices.
 *
 * A profile version stores the models that it was created with, except for FIELD_GIVEN keys,
 * which an operator may change without creating a new version.
 */
#include "io/config/model.h"

#include "base/number/decimal.h"
#include "base/text/text.h"
#include "base/time/duration.h"
#include "core/job/cost.h"
#include "io/llm/api/api.h"

#include <stdlib.h>
#include <sys/param.h>

enum { MODELS_JSON_BYTES_MAX = 16 << 20 };
/* The default cache write price is 1.25 times the input price, and must also be in range. */
enum { PRICE_USD_MAX = 10000, CACHE_WRITE_USD_MAX = PRICE_USD_MAX + PRICE_USD_MAX / 4 };

static const struct field_type as_api, as_extra_body, as_price;

/* clang-format off */
#define MODEL(member) MEMBER(struct model, member)
#define USD(member, most) MEMBER(struct price, member), .stored_key = #member, .scale = ONE_USD, \
	RANGE(0, (most) * ONE_USD), .unit = "USD per million tokens"

static const struct field_row price_rows[] = {
	{"valid_from", &as_date,
	 "Date (UTC) on which this price takes effect. List prices in date order.",
	 MEMBER(struct price, valid_from_ms), .required = true, .stored_key = "valid_from_ms"},
	{"over_prompt_tokens", &as_integer,
	 "Input length above which this price applies to the whole call. The first price for each "
	 "date must use 0.",
	 MEMBER(struct price, over_prompt_tokens), .fallback = "0", RANGE(0, MODEL_TOKENS_MAX),
	 .unit = "tokens"},
	{"input_usd_per_mtok", &as_decimal, "Price of input tokens.",
	 USD(in, PRICE_USD_MAX),
	 .required = true},
	{"cached_usd_per_mtok", &as_decimal,
	 "Price of input tokens read from the provider's cache. Defaults to the input price.",
	 USD(cached, PRICE_USD_MAX)},
	{"cache_write_usd_per_mtok", &as_decimal,
	 "Price of input tokens written to the cache. Defaults to 1.25 times the input price.",
	 USD(cache_write, CACHE_WRITE_USD_MAX)},
	{"output_usd_per_mtok", &as_decimal, "Price of output tokens, including reasoning tokens.",
	 USD(out, PRICE_USD_MAX), .required = true},
	{0},
};

const struct field_row model_rows[] = {
	{"name", &as_line, "Name of the model in the settings.",
	 MODEL(name), .required = true, .form = FIELD_STORED},
	{"id", &as_line, "Model ID used by the provider.",
	 MODEL(id), .required = true},
	{"provider", &as_line, "Provider that serves the model. Must be defined in `providers`.",
	 MODEL(provider), .required = true},
	{"api", &as_api, "API format of requests and responses.",
	 MODEL(api), .fallback = "openai"},
	{"tokens_per_kb", &as_integer,
	 "Upper estimate of input tokens per 1,000 bytes, used to fit a call into the job's "
	 "limits. Batch and daily budgets reserve at least one token per byte.",
	 MODEL(tokens_per_kb), .fallback = "600", RANGE(1, 100000), .unit = "tokens"},
	{"max_output_tokens", &as_integer,
	 "Maximum number of tokens that the model can generate per response, including reasoning.",
	 MODEL(max_output_tokens), .fallback = "16384", RANGE(1, MODEL_TOKENS_MAX),
	 .unit = "tokens"},
	{"context_tokens", &as_integer,
	 "Context window: the most tokens of a prompt and its response together. If unset, only "
	 "the server's error shows that a job does not fit.",
	 MODEL(context_tokens), RANGE(1024, MODEL_TOKENS_MAX), .unit = "tokens"},
	{"timeout_ms", &as_integer, "Timeout for a single call.",
	 MODEL(timeout_ms), .fallback = "300000", RANGE(1, DAY_MS), .unit = "ms"},
	{"stream", &as_bool,
	 "Whether to read responses as server-sent events, so that a proxy does not close a long "
	 "call as idle.",
	 MODEL(stream), .fallback = "false", .form = FIELD_GIVEN},
	{"temperature", &as_decimal,
	 "Sampling temperature. If unset, none is sent, because many models do not accept one.",
	 MODEL(temperature_milli), .scale = 1000, RANGE(0, 2000), .form = FIELD_GIVEN},
	{"temperature_milli", &as_integer, "temperature as stored, in thousandths.",
	 MODEL(temperature_milli), RANGE(0, 2000), .form = FIELD_STORED},
	{"schema_mode", &as_choice,
	 "Method of requesting JSON output. Older Gemini models need `openapi`.",
	 MODEL(schema_mode), .fallback = "json_schema", .choices = schema_mode_names},
	{"max_tokens_field", &as_line,
	 "Name of the output limit parameter in the openai API. Older models and compatible "
	 "servers need `max_tokens`.",
	 MODEL(max_tokens_field), .fallback = "max_completion_tokens", .choices = max_tokens_names},
	{"thinking", &as_line,
	 "Reasoning effort, such as `low`, or a reasoning budget in tokens, depending on the API. "
	 "If unset, the model's default applies.",
	 MODEL(thinking)},
	{"extra_body", &as_extra_body,
	 "Members added to each request. Budgets assume that they do not change the price. At "
	 "OpenAI's and Google's own endpoints, `store` defaults to false.",
	 MODEL(extra_body), .max = 65536},
	{"family", &as_line,
	 "Model family, such as gpt, gemini or claude. The judge must belong to a different family "
	 "than the model that wrote the output.",
	 MODEL(family), .form = FIELD_GIVEN},
	{"tier", &as_choice,
	 "Service tier. `standard` is requested only at the vendors' own endpoints. `flex` is "
	 "slower and cheaper. `account` requests no tier, so your account's default applies.",
	 MODEL(tier), .fallback = "standard", .choices = tier_names},
	{"flex_price_percent", &as_integer,
	 "Price of a flex response as a percentage of the list price.",
	 MODEL(flex_price_percent), .fallback = "50", RANGE(1, 100), .unit = "percent"},
	{"us_price_percent", &as_integer,
	 "Price of Anthropic's US-only inference, or at any of OpenAI's regional hosts, as a "
	 "percentage of `prices`. Defaults to 110. Set it to 100 if `prices` include the "
	 "surcharge.",
	 MODEL(us_price_percent), RANGE(100, 200), .unit = "percent"},
	{"fallback", &as_line,
	 "Standard-tier model that takes over a job after the flex tier rejects a call five times.",
	 MODEL(fallback), .form = FIELD_GIVEN},
	{"batch_api", &as_bool,
	 "Whether the provider offers the model at half price through its batch API, or for Gemini "
	 "through the flex tier. Only jobs that ask for it use it.",
	 MODEL(batch_api), .fallback = "false", .form = FIELD_GIVEN},
	{"batch_id", &as_line,
	 "Model ID in a provider batch, such as Azure's batch deployment. Defaults to `id`.",
	 MODEL(batch_id), .form = FIELD_GIVEN},
	{"retirement_date", &as_date,
	 "Date (UTC) on which the provider retires the model. Profiles cannot use it from that "
	 "date on. Warnings begin 30 days earlier.",
	 MODEL(retirement_ms), .form = FIELD_GIVEN},
	{"requests_per_minute", &as_integer,
	 "Request rate limit shared by all workers. 0 disables the limit.",
	 MODEL(requests_per_minute), .fallback = "0", RANGE(0, 1000000000), .unit = "requests",
	 .form = FIELD_GIVEN},
	{"tokens_per_minute", &as_integer,
	 "Rate limit on input and output tokens, shared by all workers. Each call reserves its "
	 "prompt plus the recent output of similar calls, or its worst case until that is known, "
	 "and is then charged its actual usage. With steady output lengths, usage over any five "
	 "minutes is at most a tenth above the limit, provided that one call fits into five "
	 "minutes of a worker's share. 0 disables the limit.",
	 MODEL(tokens_per_minute), .fallback = "0", RANGE(0, MODEL_TOKENS_MAX), .unit = "tokens",
	 .form = FIELD_GIVEN},
	{"concurrency", &as_integer,
	 "Maximum number of calls in flight per worker. 0 disables the limit.",
	 MODEL(concurrency), .fallback = "128", RANGE(0, 100000), .unit = "calls",
	 .form = FIELD_GIVEN},
	{"prices", &as_price,
	 "List prices, with one entry per effective date and input length tier.",
	 LIST(struct model, price, n_price), .required = true, .min_items = 1, .rows = price_rows},
	{0},
};

#define ROLE(role) .offset = (role) * sizeof(struct model), .rows = model_rows

const struct field_row role_model_rows[] = {
	{"generator", &as_model, ROLE(ROLE_GENERATOR), .required = true},
	{"critic", &as_model, ROLE(ROLE_CRITIC)},
	{"refiner", &as_model, ROLE(ROLE_REFINER)},
	{0},
};
/* clang-format on */

static bool read_api(struct field_reader *r, const struct field_row *row, const struct node *node,
		     void *member)
{
	const struct llm_api **api = member;

	*api = llm_api_named(node->text);
	return *api != nullptr;
}

static struct node *write_api(struct arena *a, const struct field_row *row, const void *member)
{
	const struct llm_api *const *api = member;

	return node_new(a, NODE_STRING, str_c((*api)->name));
}

/* Returns a copy in which plain scalars have their YAML types, because no row gives them one. */
static struct node *with_types(struct field_reader *r, const struct node *node)
{
	static const char *const ambiguous[] = {"yes", "no", "on", "off", ".inf", ".nan", nullptr};
	struct node *copy = node_new(r->a, node->kind, node->text);
	struct json *literal;
	char *end;

	for (const struct node *child = node->child; child; child = child->next)
		node_append(copy, child->key, with_types(r, child));
	if (!node->is_plain)
		return copy;
	const struct str word = text_lower(r->a, node->text);
	if (node->kind == NODE_NULL || str_is(word, "~"))
		return node_of_json(r->a, nullptr);
	if (json_read(word, &literal, nullptr) == JSON_OK) {
		json_free(literal);
		return node_new(r->a, NODE_LITERAL, word);
	}
	(void)strtod(word.p, &end);
	if (!*end || str_among(word, ambiguous) >= 0)
		field_reject(r, node, nullptr,
			     "ambiguous; write true, false or a number such as 0.5, or quote it");
	return copy;
}

/* A flag, a variable and the stored form have the map as JSON text. */
static bool read_extra_body(struct field_reader *r, const struct field_row *row,
			    const struct node *node, void *member)
{
	struct str *text = member;
	struct json *json;
	struct err err;

	if (node->kind != NODE_MAP) {
		if (json_read(node->text, &json, &err) != JSON_OK)
			return field_reject(r, node, nullptr, "%s; expected a JSON object",
					    err.text);
		node = node_of_json(r->a, json);
		json_free(json);
	}
	if (node->child)
		*text = node_to_json(r->a, with_types(r, node), (size_t)row->max);
	return node->kind == NODE_MAP && (text->p || !node->child);
}

/* A tiny price is probably the price of one token, which would defeat every budget. */
static bool is_tiny(int64_t price)
{
	return price > 0 && price < ONE_USD / 1000;
}

static bool read_price(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *member)
{
	struct price *price = member;

	price->cached = price->cache_write = -1;
	if (!field_read(r, price_rows, node, price))
		return false;
	if (is_tiny(price->in) || is_tiny(price->cached) || is_tiny(price->cache_write) ||
	    is_tiny(price->out))
		return field_reject(r, node, nullptr,
				    "a price must be 0 or at least 0.001; "
				    "enter the price of a million tokens");
	if (price->cached < 0)
		price->cached = price->in;
	if (price->cache_write < 0)
		price->cache_write = price->in + (price->in + 3) / 4; /* rounded up */
	return true;
}

static bool read_model(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *member)
{
	struct model *model = member;

	model->temperature_milli = TEMPERATURE_UNSET;
	if (!field_read(r, model_rows, node, model))
		return false;
	for (int i = 0; i < model->n_price; i++)
		if (!price_follows(i > 0 ? &model->price[i - 1] : nullptr, &model->price[i]))
			return field_reject(
				r, node_item(node_get(node, STR_OF("prices")), i), nullptr,
				"it is out of order; order the prices by day, and those of "
				"a day by over_prompt_tokens, from 0");
	return true;
}

static const struct field_type as_api = {"string", FIELD_TEXT_KINDS, read_api, write_api,
					 .syntax = "one of: openai, gemini, anthropic"};
static const struct field_type as_extra_body = {"map", NODE_MAP | FIELD_TEXT_KINDS, read_extra_body,
						field_write_text, "JSON in a flag or variable"};
static const struct field_type as_price = {"map", NODE_MAP, read_price, field_write_map, nullptr};
const struct field_type as_model = {"map", NODE_MAP, read_model, field_write_map, nullptr};

/* Rounds up, but stays within the range in which a stored price can be read again. */
static int64_t raised(int64_t price, int64_t percent, int64_t usd_max)
{
	return MIN((price * percent + 99) / 100, usd_max * ONE_USD);
}

void model_raise_prices(struct arena *a, struct model *model, int64_t percent)
{
	struct price *price = arena_array(a, struct price, model->n_price);

	for (int i = 0; i < model->n_price; i++) {
		price[i] = model->price[i];
		price[i].in = raised(price[i].in, percent, PRICE_USD_MAX);
		price[i].cached = raised(price[i].cached, percent, PRICE_USD_MAX);
		price[i].cache_write = raised(price[i].cache_write, percent, CACHE_WRITE_USD_MAX);
		price[i].out = raised(price[i].out, percent, PRICE_USD_MAX);
	}
	model->price = price;
}

struct str role_models_json(struct arena *a, const struct model model[N_ROLES])
{
	struct arena *scratch = arena_new();
	struct node *map = node_new(scratch, NODE_MAP, str_c(nullptr));

	field_write(scratch, role_model_rows, model, map);
	const struct str json = node_to_json(a, map, MODELS_JSON_BYTES_MAX);
	arena_free(scratch);
	return json;
}

const struct model *role_models_read(struct arena *a, struct str json)
{
	struct field_reader r = {.a = a, .errors = &(struct diagnostics){0}, .is_stored = true};
	struct model *model = arena_array(a, struct model, N_ROLES);
	struct json *doc;
	struct err err;

	if (json_read(json, &doc, &err) != JSON_OK)
		return nullptr;
	struct arena *scratch = arena_new();
	const bool is_valid = field_read(&r, role_model_rows, node_of_json(scratch, doc), model);
	arena_free(scratch);
	json_free(doc);
	return is_valid ? model : nullptr;
}
