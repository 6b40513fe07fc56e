/*
 * llm/wire/wire.c - lists the wire formats, and checks that a model's row asks only for what its
 * format can express.
 */
#include "parts.h"

#include <inttypes.h>
#include <stdio.h>

/* NAME.c defines wire_NAME. */
#define FORMATS(X) X(openai) X(gemini) X(anthropic)

#define X(name) extern const struct wire wire_##name;
FORMATS(X)
#undef X

const struct wire *wire_named(struct str name)
{
#define X(name) &wire_##name,
	static const struct wire *const format[] = {FORMATS(X)};
#undef X

	for (size_t i = 0; i < sizeof(format) / sizeof(*format); i++) {
		if (str_is(name, format[i]->name))
			return format[i];
	}
	return NULL;
}

/* --- what a model's row may say --- */

static enum status check_thinking(const struct model *model, struct err *err)
{
	const struct wire *wire = model->wire;
	const int64_t tokens = model_thinking_tokens(model), least = wire->budget_min_tokens;
	char words[100] = "", number[80] = "";

	if (!model->thinking.p || str_among(model->thinking, wire->level) >= 0 ||
	    (least >= 0 && tokens >= least && tokens < model->max_output_tokens))
		return ST_OK;
	for (int i = 0; wire->level[i]; i++)
		snprintf(words + strlen(words), sizeof(words) - strlen(words), "%s%s",
			 i ? ", " : "", wire->level[i]);
	if (least >= 0)
		snprintf(number, sizeof(number),
			 ", or tokens from %" PRId64 " to under max_output_tokens", least);
	return err_set(err, ST_INVALID,
		       "thinking: wire %s does not know \"%.*s\"; give one of %s%s", wire->name,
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
	if (model->tier != TIER_FLEX || (model->wire->has_flex && !is_too_new_for_flex(model->id)))
		return ST_OK;
	return err_set(err, ST_INVALID,
		       "tier: %.*s has no flex tier; give standard, or choose another model",
		       STR_ARG(model->id));
}

enum status wire_check(const struct model *model, struct err *err)
{
	const struct wire *wire = model->wire;
	const bool thinks = model->thinking.p && !str_is(model->thinking, "none");

	if (check_thinking(model, err) != ST_OK || check_tier(model, err) != ST_OK)
		return ST_INVALID;
	if (!(wire->schema_modes >> model->schema_mode & 1))
		return err_set(err, ST_INVALID,
			       "schema_mode: wire %s has no such mode; give json_schema or none",
			       wire->name);
	if (model->sampling != SAMPLING_SEND)
		return ST_OK;
	if (model->temperature_milli > wire->temperature_max_milli)
		return err_set(err, ST_INVALID,
			       "temperature: wire %s takes at most %" PRId64 "; lower it",
			       wire->name, wire->temperature_max_milli / 1000);
	if (thinks && wire->thinking_bars_temperature)
		return err_set(err, ST_INVALID,
			       "sampling: wire %s takes no temperature from a model that "
			       "thinks; give omit",
			       wire->name);
	return ST_OK;
}

bool wire_flex_is_full(const struct model *model, enum response_class class)
{
	return model->tier == TIER_FLEX &&
	       (class == RESPONSE_rate_limited || class == RESPONSE_overloaded);
}

/* Writes 700 as 0.7 without a double, whose rounding could change the digits. */
void wire_put_temperature(struct json_out *o, const struct model *model)
{
	const int64_t milli = model->temperature_milli;
	char text[48];

	if (model->sampling != SAMPLING_SEND)
		return;
	int n = snprintf(text, sizeof(text), "%" PRId64 ".%03" PRId64, milli / 1000, milli % 1000);
	while (text[n - 1] == '0' && text[n - 2] != '.')
		n--;
	json_put_raw(o, "temperature", (struct str){text, (size_t)n});
}
