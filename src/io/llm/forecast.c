/*
 * io/llm/forecast.c - keeps moving averages of the usage of each kind of call.
 *
 * The output is predicted as its mean plus its mean deviation, much as TCP predicts a round trip.
 * The deviation starts high, because the shortest answers arrive first.
 */
#include "forecast.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/time/duration.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>

enum { KEPT_MS = 30 * MINUTE_MS }; /* after the last answer */

static const double GAIN = 0.125; /* the weight of the latest answer */

struct token_forecast {
	LIST_ENTRY(token_forecast) link;
	struct call_kind kind;
	int64_t expires_mono_ms;
	double input_ratio; /* of the counted input to its upper estimate */
	double output, output_deviation;
};

static bool is_same_kind(const struct call_kind *a, const struct call_kind *b)
{
	return a->role == b->role && a->want == b->want &&
	       memcmp(a->profile_sha, b->profile_sha, SHA_BYTES) == 0;
}

static struct token_forecast *find(const struct forecasts *all, const struct call_kind *kind)
{
	struct token_forecast *f;

	LIST_FOREACH(f, all, link)
		if (is_same_kind(&f->kind, kind) && f->expires_mono_ms > clock_mono_ms())
			return f;
	return nullptr;
}

static void forget_expired(struct forecasts *all, int64_t now)
{
	for (struct token_forecast *f = LIST_FIRST(all), *next; f; f = next) {
		next = LIST_NEXT(f, link);
		if (f->expires_mono_ms <= now) {
			LIST_REMOVE(f, link);
			free(f);
		}
	}
}

void forecasts_apply(const struct forecasts *all, struct token_claim *claim)
{
	const struct token_forecast *f = find(all, &claim->kind);

	claim->is_worst_case = !f;
	claim->tokens = claim->max_input + claim->max_output;
	if (!f)
		return;
	/* Some servers do not count reasoning against the output limit. */
	const double most = fmax((double)claim->max_output, f->output);
	const double output = fmin(f->output + f->output_deviation, most);

	claim->tokens = llround(f->input_ratio * (double)claim->max_input + output);
}

void forecasts_learn(struct forecasts *all, const struct token_claim *claim,
		     const struct usage *usage)
{
	const double input_ratio = (double)usage->in / (double)MAX(claim->max_input, 1);
	const double output = (double)usage->out;
	struct token_forecast *f = find(all, &claim->kind);

	if (!f) {
		f = mem_new(struct token_forecast);
		*f = (struct token_forecast){.kind = claim->kind,
					     .input_ratio = input_ratio,
					     .output = output,
					     .output_deviation = output};
		LIST_INSERT_HEAD(all, f, link);
	}
	f->input_ratio += GAIN * (input_ratio - f->input_ratio);
	f->output_deviation += GAIN * (fabs(output - f->output) - f->output_deviation);
	f->output += GAIN * (output - f->output);
	f->expires_mono_ms = clock_mono_ms() + KEPT_MS;
	forget_expired(all, clock_mono_ms());
}

void forecasts_release(struct forecasts *all)
{
	forget_expired(all, INT64_MAX);
}
