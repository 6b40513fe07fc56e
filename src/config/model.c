/*
 * config/model.c - the table of a model and of its prices.
 *
 * A profile version stores the models that it was made with. It leaves out the rows of FIELD_GIVEN,
 * because an operator may change those without making a new version.
 */
#include "config/model.h"

#include "base/decimal.h"
#include "llm/api/api.h"
#include "loop/cost.h"

enum { MODELS_JSON_BYTES_MAX = 16 << 20 };
/* The default price of a cache write is a quarter more than input, and it must fit its row too. */
enum { PRICE_USD_MAX = 10000, CACHE_WRITE_USD_MAX = PRICE_USD_MAX + PRICE_USD_MAX / 4 };

static const struct field_type as_api, as_price;

/* clang-format off */
#define MODEL(member) MEMBER(struct model, member)
#define USD(member, most) MEMBER(struct price, member), .stored_key = #member, .scale = ONE_USD, \
	RANGE(ONE_USD / 1000, (most) * ONE_USD), .unit = "USD per million tokens"

static const struct field_row price_rows[] = {
	{"valid_from", &as_date, "The first day of this price (UTC). Order the prices by it.",
	 MEMBER(struct price, valid_from_ms), .required = true, .stored_key = "valid_from_ms"},
	{"over_prompt_tokens", &as_integer,
	 "This price holds for the whole call if its input is longer. Each day begins with 0.",
	 MEMBER(struct price, over_prompt_tokens), .fallback = "0", RANGE(0, MODEL_TOKENS_MAX),
	 .unit = "tokens"},
	{"input_usd_per_mtok", &as_decimal, "The price of input.", USD(in, PRICE_USD_MAX),
	 .required = true},
	{"cached_usd_per_mtok", &as_decimal,
	 "The price of input from the provider's cache. Without it, the price of input counts.",
	 USD(cached, PRICE_USD_MAX)},
	{"cache_write_usd_per_mtok", &as_decimal,
	 "The price of input that is written to the cache. Without it, a quarter more than input.",
	 USD(cache_write, CACHE_WRITE_USD_MAX)},
	{"output_usd_per_mtok", &as_decimal, "The price of output, reasoning included.",
	 USD(out, PRICE_USD_MAX), .required = true},
	{0},
};

const struct field_row model_rows[] = {
	{"name", &as_line, "Its name in the settings.",
	 MODEL(name), .required = true, .form = FIELD_STORED},
	{"id", &as_line, "The model as its provider calls it.", MODEL(id), .required = true},
	{"provider", &as_line, "One of `providers`.", MODEL(provider), .required = true},
	{"api", &as_api, "The format of requests and responses.",
	 MODEL(api), .fallback = "openai"},
	{"tokens_per_kb", &as_integer,
	 "An upper estimate of the input tokens in 1,000 bytes. Caps are reserved by it.",
	 MODEL(tokens_per_kb), .fallback = "600", RANGE(1, 100000), .unit = "tokens"},
	{"max_output_tokens", &as_integer,
	 "The most that the model can write in one response, reasoning included.",
	 MODEL(max_output_tokens), .fallback = "16384", RANGE(1, MODEL_TOKENS_MAX), .unit = "tokens"},
	{"timeout_ms", &as_integer, "The longest time of one call.",
	 MODEL(timeout_ms), .fallback = "300000", RANGE(1, ONE_DAY_MS), .unit = "ms"},
	{"sampling", &as_choice, "Whether the temperature is sent. Many models take none.",
	 MODEL(sampling), .fallback = "omit", .choices = sampling_names},
	{"temperature", &as_decimal, "It is sent with `sampling: send`.",
	 MODEL(temperature_milli), .fallback = "0.7", .scale = 1000, RANGE(0, 2000),
	 .stored_key = "temperature_milli"},
	{"schema_mode", &as_choice, "How JSON is asked for. Older Gemini models need `openapi`.",
	 MODEL(schema_mode), .fallback = "json_schema", .choices = schema_mode_names},
	{"max_tokens_field", &as_line,
	 "What the openai API calls the cap of a response. Older models and other servers need "
	 "`max_tokens`.",
	 MODEL(max_tokens_field), .fallback = "max_completion_tokens", .choices = max_tokens_names},
	{"thinking", &as_line,
	 "A level of reasoning such as `low`, or a number of tokens, as the API format has it. "
	 "Without it, the model decides.",
	 MODEL(thinking)},
	{"family", &as_line,
	 "A word such as gpt, gemini or claude. The judge must be of another family than the "
	 "writer.",
	 MODEL(family), .form = FIELD_GIVEN},
	{"tier", &as_choice, "`flex` is the provider's slow and cheap tier.",
	 MODEL(tier), .fallback = "standard", .choices = tier_names},
	{"flex_price_percent", &as_integer, "The share of the price that a flex answer costs.",
	 MODEL(flex_price_percent), .fallback = "50", RANGE(1, 100), .unit = "percent"},
	{"fallback", &as_line,
	 "A standard model that takes a job over when flex has refused its call five times.",
	 MODEL(fallback), .form = FIELD_GIVEN},
	{"retirement_date", &as_date,
	 "From this day on (UTC) the model is not served, and profiles may not use it. A warning "
	 "comes 30 days before.",
	 MODEL(retirement_ms), .form = FIELD_GIVEN},
	{"requests_per_minute", &as_integer, "The limit of all workers together. 0 is no limit.",
	 MODEL(requests_per_minute), .fallback = "0", RANGE(0, 1000000000), .unit = "requests",
	 .form = FIELD_GIVEN},
	{"tokens_per_minute", &as_integer,
	 "The limit of all workers together, for input and output. A call reserves its worst case, "
	 "and the response corrects that. 0 is no limit.",
	 MODEL(tokens_per_minute), .fallback = "0", RANGE(0, MODEL_TOKENS_MAX), .unit = "tokens",
	 .form = FIELD_GIVEN},
	{"concurrency", &as_integer, "Calls that one worker has open at once. 0 is no limit.",
	 MODEL(concurrency), .fallback = "128", RANGE(0, 100000), .unit = "calls",
	 .form = FIELD_GIVEN},
	{"prices", &as_price,
	 "The list prices: one for each day on which they change, and for each step by length.",
	 LIST(struct model, price, n_price), .required = true, .min_items = 1, .rows = price_rows},
	{0},
};

#define ROLE(role) .offset = role * sizeof(struct model), .rows = model_rows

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
	return *api != NULL;
}

static struct node *write_api(struct arena *a, const struct field_row *row, const void *member)
{
	const struct llm_api *const *api = member;

	return node_new(a, NODE_STRING, str_c((*api)->name));
}

static bool read_price(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *member)
{
	struct price *price = member;

	price->cached = price->cache_write = -1;
	if (!field_read(r, price_rows, node, price))
		return false;
	if (price->cached < 0)
		price->cached = price->in;
	if (price->cache_write < 0)
		price->cache_write = price->in + (price->in + 3) / 4; /* rounded up */
	return true;
}

static bool read_model(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *member)
{
	const struct model *model = member;

	if (!field_read(r, model_rows, node, member))
		return false;
	for (int i = 0; i < model->n_price; i++)
		if (!price_follows(i > 0 ? &model->price[i - 1] : NULL, &model->price[i]))
			return field_refuse(
				r, node_item(node_get(node, STR_OF("prices")), i), NULL,
				"it is out of order; order the prices by day, and those of "
				"a day by over_prompt_tokens, from 0");
	return true;
}

static const struct field_type as_api = {"string", FIELD_TEXT_KINDS, read_api, write_api,
					 .syntax = "one of: openai, gemini, anthropic"};
static const struct field_type as_price = {"map", NODE_MAP, read_price, field_write_map, NULL};
const struct field_type as_model = {"map", NODE_MAP, read_model, field_write_map, NULL};

struct str role_models_json(struct arena *a, const struct model model[N_ROLES])
{
	struct arena *scratch = arena_new();
	struct node *map = node_new(scratch, NODE_MAP, str_c(NULL));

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
		return NULL;
	struct arena *scratch = arena_new();
	const bool is_valid = field_read(&r, role_model_rows, node_of_json(scratch, doc), model);
	arena_free(scratch);
	json_free(doc);
	return is_valid ? model : NULL;
}
