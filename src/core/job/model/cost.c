/*
 * core/job/model/cost.c - prices a call by its date and the length of its prompt, and computes the
 * worst case that is reserved before a call is sent.
 */
#include "core/job/cost.h"

#include "base/time/duration.h"
#include "core/job/llm_api.h"
#include "core/job/model.h"

#include <stdckdint.h>
#include <sys/param.h>

enum { TOKENS_PER_PRICE = 1000000, BYTES_PER_KB = 1000 };
enum { PERCENT = 100, BATCH_PRICE_DIVISOR = 2 };
enum { FRAMING_TOKENS = 1024 }; /* provider overhead: roles and schema instructions */

/* Sums and products saturate at INT64_MAX. Counts and prices are never negative. */
static int64_t add(int64_t a, int64_t b)
{
	int64_t sum;

	return ckd_add(&sum, a, b) ? INT64_MAX : sum;
}

static int64_t multiply(int64_t a, int64_t b)
{
	int64_t product;

	return ckd_mul(&product, a, b) ? INT64_MAX : product;
}

/* Rounds up. INT64_MAX is preserved, because it marks an overflow. */
static int64_t divide_up(int64_t a, int64_t b)
{
	return a == INT64_MAX ? a : a / b + (a % b != 0);
}

static int64_t saturate(int64_t n)
{
	return MIN(n, COST_MAX);
}

bool price_follows(const struct price *before, const struct price *row)
{
	if (!before || row->valid_from_ms > before->valid_from_ms)
		return row->over_prompt_tokens == 0;
	return row->valid_from_ms == before->valid_from_ms &&
	       row->over_prompt_tokens > before->over_prompt_tokens;
}

static bool applies(const struct model *model, const struct price *row, int64_t prompt_tokens,
		    int64_t at_ms)
{
	return row->valid_from_ms <= MAX(at_ms, model->price[0].valid_from_ms) &&
	       (row->over_prompt_tokens == 0 || prompt_tokens > row->over_prompt_tokens);
}

const struct price *price_at(const struct model *model, int64_t prompt_tokens, int64_t at_ms)
{
	const struct price *row = &model->price[model->n_price - 1];

	while (!applies(model, row, prompt_tokens, at_ms))
		row--;
	return row;
}

/* Takes the highest prices of all rows that could apply, because the prompt may be shorter than
 * estimated and the response may arrive the next day. */
static struct price worst_price(const struct model *model, int64_t prompt_tokens, int64_t at_ms)
{
	const struct price *end = model->price + model->n_price;
	struct price worst = {0};

	for (const struct price *row = price_at(model, 0, at_ms); row < end; row++) {
		if (!applies(model, row, prompt_tokens, add(at_ms, DAY_MS)))
			continue;
		worst.in = MAX(worst.in, MAX(row->in, row->cache_write));
		worst.out = MAX(worst.out, row->out);
	}
	return worst;
}

/* Writing to Anthropic's one-hour cache costs twice the input price. We never ask for it, but a
 * gateway can. See https://docs.claude.com/en/docs/build-with-claude/prompt-caching. */
enum { HOUR_WRITE_FACTOR = 2 };

int64_t cost_micro_usd(const struct model *model, struct usage usage, int64_t at_ms)
{
	const struct price *price = price_at(model, usage.in, at_ms);

	if (usage.in < 0 || usage.out < 0 || usage.cached < 0 || usage.cached > usage.in ||
	    usage.hour_write < 0 || usage.hour_write > usage.cache_write ||
	    usage.cache_write > usage.in - usage.cached)
		BUG("invalid usage: %lld input, %lld cached, %lld cache write, %lld output",
		    (long long)usage.in, (long long)usage.cached, (long long)usage.cache_write,
		    (long long)usage.out);
	int64_t in = multiply(usage.in - usage.cached - usage.cache_write, price->in);
	int64_t written = add(multiply(usage.cache_write - usage.hour_write, price->cache_write),
			      multiply(usage.hour_write, HOUR_WRITE_FACTOR * price->in));
	int64_t cached = add(multiply(usage.cached, price->cached), written);
	int64_t out = multiply(usage.out, price->out);
	return saturate(divide_up(add(add(in, cached), out), TOKENS_PER_PRICE));
}

static int64_t us_price_percent(const struct model *model)
{
	if (model->us_price_percent)
		return model->us_price_percent;
	return model->api ? MAX(model->api->us_price_percent, PERCENT) : PERCENT;
}

static int64_t at_us_price(const struct model *model, int64_t micro_usd)
{
	return saturate(divide_up(multiply(micro_usd, us_price_percent(model)), PERCENT));
}

/* A deployment or an alias responds under a name of its own, which says nothing about the price.
 * So the name counts only if the same provider was configured to serve it. */
static const struct model *serving_model(const struct profile *profile,
					 const struct model *requested, struct str name)
{
	if (!profile || model_is(requested, name))
		return requested;
	for (int role = 0; role < N_ROLES; role++) {
		const struct model *model = profile_model(profile, (enum role)role);

		if (str_eq(model->provider, requested->provider) && model_is(model, name))
			return model;
	}
	return requested;
}

static int64_t standard_micro_usd(const struct profile *profile, const struct model *requested,
				  const struct response *response, int64_t at_ms)
{
	const struct model *model = serving_model(profile, requested, response->model);
	const int64_t listed =
		response->is_free ? 0 : cost_micro_usd(model, response->usage, at_ms);

	return response->is_us_only ? at_us_price(model, listed) : listed;
}

int64_t cost_at_batch_price(int64_t micro_usd)
{
	return divide_up(micro_usd, BATCH_PRICE_DIVISOR);
}

int64_t cost_response_micro_usd(const struct profile *profile, const struct model *requested,
				const struct response *response, int64_t at_ms)
{
	if (response->usage.in < 0 || response->usage.out < 0)
		return -1;
	const int64_t standard = standard_micro_usd(profile, requested, response, at_ms);
	if (response->provider_batch.p)
		return cost_at_batch_price(standard);
	if (requested->tier != TIER_FLEX || !response->is_flex)
		return standard;
	return divide_up(standard * requested->flex_price_percent, PERCENT);
}

int64_t cost_saved_micro_usd(const struct profile *profile, const struct model *requested,
			     const struct response *response, int64_t at_ms)
{
	const int64_t cost = cost_response_micro_usd(profile, requested, response, at_ms);

	return cost < 0 ? 0 : standard_micro_usd(profile, requested, response, at_ms) - cost;
}

int64_t cost_billed_micro_usd(const struct profile *profile, const struct model *requested,
			      const struct response *response, int64_t at_ms)
{
	const int64_t cost = cost_response_micro_usd(profile, requested, response, at_ms);

	if (!response_maybe_billed(response->class))
		return MAX(cost, 0);
	return response_is_answer(response->class) ? cost : -1;
}

/* Gateways add to a prompt, and some servers do not count reasoning against the output cap. */
enum { PLAUSIBLE_USAGE_FACTOR = 10 };

static int64_t plausible_tokens(int64_t n)
{
	return multiply(add(n, FRAMING_TOKENS), PLAUSIBLE_USAGE_FACTOR);
}

void cost_check_usage(struct arena *a, int64_t prompt_bytes, int64_t max_output_tokens,
		      struct response *response)
{
	const struct usage usage = response->usage;
	const int64_t in = plausible_tokens(prompt_bytes);
	const int64_t out = plausible_tokens(max_output_tokens);

	if (usage.in <= in && usage.out <= out && response->largest_count <= add(in, out))
		return;
	response->class = RESPONSE_unreadable;
	response->text = str_c(nullptr);
	response->usage = (struct usage){.in = -1, .out = -1};
	response->detail = arena_printf(
		a, "it reports %lld tokens for a prompt of %lld bytes and an output limit of %lld",
		(long long)MAX(response->largest_count, MAX(usage.in, usage.out)),
		(long long)prompt_bytes, (long long)max_output_tokens);
}

int64_t cost_estimate_tokens(const struct model *model, int64_t bytes)
{
	return saturate(divide_up(multiply(bytes, model->tokens_per_kb), BYTES_PER_KB));
}

int64_t cost_reserve_tokens(const struct model *model, int64_t prompt_bytes,
			    int64_t max_output_tokens)
{
	return saturate(add(cost_estimate_tokens(model, prompt_bytes), max_output_tokens));
}

/* Only a response tells where its call ran, and a workspace can change that at any time. */
static int64_t worst_micro_usd(const struct model *model, int64_t in, int64_t out, int64_t at_ms)
{
	const struct price price = worst_price(model, in, at_ms);
	const int64_t sum = add(multiply(in, price.in), multiply(out, price.out));

	return at_us_price(model, divide_up(sum, TOKENS_PER_PRICE));
}

int64_t cost_reserve_micro_usd(const struct model *model, int64_t prompt_bytes,
			       int64_t max_output_tokens, int64_t at_ms)
{
	return worst_micro_usd(model, cost_estimate_tokens(model, prompt_bytes), max_output_tokens,
			       at_ms);
}

int64_t cost_bound_micro_usd(const struct model *model, int64_t prompt_bytes,
			     int64_t max_output_tokens, int64_t at_ms)
{
	const int64_t in = MAX(prompt_bytes, cost_estimate_tokens(model, prompt_bytes));

	return worst_micro_usd(model, add(in, FRAMING_TOKENS), max_output_tokens, at_ms);
}

int64_t cost_affordable_output_tokens(const struct model *model, int64_t prompt_bytes,
				      int64_t micro_usd, int64_t at_ms)
{
	const int64_t in = cost_estimate_tokens(model, prompt_bytes);
	const struct price price = worst_price(model, in, at_ms);
	const int64_t listed = multiply(MAX(micro_usd, 0), PERCENT) / us_price_percent(model);
	const int64_t left = multiply(listed, TOKENS_PER_PRICE) - multiply(in, price.in);

	if (left < 0)
		return 0;
	return price.out ? saturate(left / price.out) : COST_MAX;
}
