/*
 * core/job/model/model.c - values derived from a model's settings, and comparison of model ids.
 */
#include "core/job/model.h"

#include "base/text/text.h"
#include "core/job/llm_api.h"

#define DIGITS "0123456789"

/* Minimum digits in a date or build number, so that "4-5" is not taken for a version of "4". */
enum { VERSION_DIGITS_MIN = 3 };
enum { FLEX_TIMEOUT_MS = 20 * 60 * 1000, THINKING_TOKENS_MAX = 1000000000 };

const char *const tier_names[] = {"standard", "flex", "account", nullptr};
const char *const schema_mode_names[] = {"json_schema", "json_object", "openapi", "none", nullptr};
const char *const max_tokens_names[] = {"max_completion_tokens", "max_tokens", nullptr};

int64_t model_timeout_ms(const struct model *model)
{
	if (model->tier == TIER_FLEX && model->timeout_ms < FLEX_TIMEOUT_MS)
		return FLEX_TIMEOUT_MS;
	return model->timeout_ms;
}

enum discount model_discount(const struct model *model)
{
	if (model->batch_api && model->api->batch)
		return DISCOUNT_BATCH;
	if (model->tier == TIER_FLEX || (model->batch_api && model->api->has_flex))
		return DISCOUNT_FLEX;
	return DISCOUNT_NONE;
}

struct model model_for_batch(const struct model *model, struct str batch_id)
{
	struct model batched = *model;

	batched.id = batch_id.n ? batch_id : model->id;
	batched.stream = false;
	batched.tier = TIER_STANDARD;
	batched.names_standard_tier = false; /* a batch is a tier of its own */
	return batched;
}

int64_t model_thinking_tokens(const struct model *model)
{
	int64_t tokens;

	if (model->thinking.p && str_to_int(model->thinking, 0, THINKING_TOKENS_MAX, &tokens))
		return tokens;
	return -1;
}

/* "openai/gpt-5.4" becomes "gpt-5.4". */
static struct str without_prefixes(struct str id)
{
	const char *slash = id.n > 0 ? memrchr(id.p, '/', id.n) : nullptr;

	return slash ? str_sub(id, (size_t)(slash - id.p) + 1, id.n) : id;
}

bool model_is(const struct model *model, struct str answered)
{
	const struct str requested = without_prefixes(model->id), id = without_prefixes(answered);

	if (requested.n == 0 || id.n < requested.n || memcmp(id.p, requested.p, requested.n) != 0)
		return false;
	if (id.n == requested.n)
		return true;

	const char separator = id.p[requested.n];
	const struct str version = str_sub(id, requested.n + 1, id.n);

	return (separator == '-' || separator == '@') && version.n >= VERSION_DIGITS_MIN &&
	       str_only(str_sub(version, 0, VERSION_DIGITS_MIN), DIGITS) &&
	       str_only(version, DIGITS "-");
}

bool model_has_same_id(const struct model *a, const struct model *b)
{
	return str_eq(a->id, b->id) && str_eq(a->provider, b->provider);
}

bool model_same(const struct model *a, const struct model *b)
{
	struct arena *scratch = arena_new();
	const struct model folded_a = {.id = text_fold(scratch, a->id)};
	const struct model folded_b = {.id = text_fold(scratch, b->id)};
	const bool is_same = model_is(&folded_a, folded_b.id) || model_is(&folded_b, folded_a.id);

	arena_free(scratch);
	return is_same;
}
