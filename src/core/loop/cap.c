/*
 * core/loop/cap.c - allocates part of the job's tokens and time to a call, and names the setting to
 * raise when a limit ends the job.
 */
#include "core/loop/cap.h"

#include "base/core/array.h"
#include "base/number/decimal.h"
#include "core/job/cost.h"
#include "core/loop/prompt.h"
#include "core/loop/refine/repair.h"

#include <sys/param.h>

enum {
	DEFAULT_ALLOWANCE_TOKENS = 4096, /* when `thinking` is unset or unknown */
	SEEN_MARGIN = 2,		 /* safety factor over the reasoning observed so far */
	ACCOUNT_TOKENS = 80,	  /* a short sentence in any language, and the JSON around it */
	RULING_TOKENS = 120,	  /* likewise, for two sentences */
	OBJECTIONS_TOKENS = 1000, /* for five disputes with their quotes, and five questions */
	SAFE_BYTES_PER_TOKEN = 3,
	CALLS_PER_ITERATION = 2,
	TIMER_SLACK_MS = 20, /* a call that timed out may report slightly less time */
};

/* Reasoning allowance for each level. Providers do not document these, so they are estimates; one
 * that is too low costs an extra call. */
static const struct {
	const char *level;
	int64_t tokens;
} allowances[] = {
	{"none", 0},	  {"between_tools", 0}, {"minimal", 512}, {"low", 2048},
	{"medium", 4096}, {"high", 8192},	{"xhigh", 16384}, {"max", 32768},
};

static int64_t configured_allowance(const struct model *model)
{
	const int64_t tokens = model_thinking_tokens(model);

	for (size_t i = 0; i < ARRAY_LEN(allowances); i++)
		if (str_is(model->thinking, allowances[i].level))
			return allowances[i].tokens;
	return tokens >= 0 ? tokens : DEFAULT_ALLOWANCE_TOKENS;
}

int64_t cap_first(const struct profile *profile, enum role role, const struct model *model)
{
	return MIN(profile_output_tokens(profile, role) + configured_allowance(model),
		   model->max_output_tokens);
}

int64_t cap_for_figures(const struct history *history, const struct call *call)
{
	return (int64_t)ACCOUNT_TOKENS * history_figures_asked(history, call);
}

/* The part of a call's cap that is meant for the response's text. */
static int64_t text_tokens(const struct history *history, const struct call *call)
{
	const bool is_critique = call->want == WANT_CRITIQUE && call->draft_no >= 0;
	const int64_t n_rulings = is_critique ? history->draft[call->draft_no].passages.n : 0;

	return profile_output_tokens(history->profile, call->role) +
	       cap_for_figures(history, call) + RULING_TOKENS * n_rulings;
}

static bool may_object(const struct history *history, const struct call *call)
{
	return call->want == WANT_EDITS && !call->is_repair &&
	       profile_allows_objections(history->profile);
}

/* A lost or truncated attempt costs its whole cap. So the margin over the observed reasoning
 * shrinks to @room, which keeps a retry affordable, unless that would make truncation likely. */
static int64_t allowance_for(const struct history *history, const struct call *call, int64_t extras,
			     int64_t room)
{
	const int64_t configured = configured_allowance(call->model) + extras;
	const int64_t seen = history->reasoning_tokens[call->role];
	const int64_t learned = SEEN_MARGIN * seen + extras;

	return MAX(configured, room >= seen ? MIN(learned, room) : learned);
}

/* Servers refuse a request whose prompt and cap together exceed the window. */
static int64_t ceiling_of(const struct model *model, int64_t prompt_bytes)
{
	const int64_t window = model->context_tokens;
	const int64_t left = window - prompt_bytes / SAFE_BYTES_PER_TOKEN;

	return window ? MIN(model->max_output_tokens, MAX(left, window / CAP_WINDOW_ONE_IN))
		      : model->max_output_tokens;
}

void cap_fit(const struct history *history, int64_t by_tokens, int64_t by_money, int64_t by_half,
	     struct call *call)
{
	const int64_t text = text_tokens(history, call);
	const int64_t ceiling = ceiling_of(call->model, call->prompt_bytes);
	/* Most responses need no formulas or objections, so like reasoning, they get room only if
	 * it is affordable. */
	const int64_t objections = may_object(history, call) ? OBJECTIONS_TOKENS : 0;
	const int64_t formulas = (call->role == ROLE_GENERATOR || call->role == ROLE_REFINER) &&
						 history_needs_formulas(history)
					 ? text / 2
					 : 0;
	/* A retry may need the text's cap twice; see cap_widen(). There is none after that. */
	const int64_t room = call->min_output_tokens > 0 ? INT64_MAX : by_half - 2 * text;
	const int64_t allowance = allowance_for(history, call, formulas + objections, room);
	const int64_t affordable = MIN(by_tokens, by_money);
	/* A numeric `thinking` is sent to the API unchanged, so that allowance cannot shrink. */
	const int64_t fixed_allowance = MAX(model_thinking_tokens(call->model), 0);
	const int64_t minimum = MAX(text + fixed_allowance, call->min_output_tokens);
	int64_t cap = call->needs_ceiling ? ceiling : MAX(text + allowance, minimum);

	call->capped_by = CAPPED_BY_PROFILE;
	if (cap > affordable) {
		cap = MAX(affordable, minimum);
		call->capped_by = by_tokens < by_money ? CAPPED_BY_TOKENS : CAPPED_BY_MONEY;
	}
	if (cap >= ceiling) {
		cap = ceiling;
		call->capped_by = CAPPED_BY_MODEL;
	}
	call->max_output_tokens = cap;
}

/* Whether the text starts with a JSON object, a code fence, or a delimiter with the nonce. */
static bool opens_answer(const struct call *call, struct str text)
{
	struct str tag;

	if (str_starts(text, "<") && str_part(&text, ">", &tag))
		return str_find(tag, str_c(call->nonce.text), 0) >= 0;
	return str_starts(text, "{") || str_starts(text, "```");
}

/* Many servers do not report reasoning separately. If it is inline before the answer, all output
 * counts. */
int64_t cap_reasoning_tokens(const struct history *history, const struct call *call,
			     const struct response *response)
{
	const struct str text = str_trim(response->text);
	int64_t out = response->usage.out;

	if (response->class == RESPONSE_truncated && (out < 0 || text.n == 0))
		out = call->max_output_tokens;
	if (opens_answer(call, text))
		out -= cost_estimate_tokens(call->model, (int64_t)text.n);
	return out > text_tokens(history, call) / 2 ? out : 0;
}

void cap_learn(struct history *history, const struct call *call, int64_t reasoning_tokens)
{
	const struct profile *profile = history->profile;

	for (int role = 0; role < N_CALLERS; role++)
		if (str_eq(profile_model(profile, role)->name, call->model->name))
			history->reasoning_tokens[role] =
				MAX(history->reasoning_tokens[role], reasoning_tokens);
}

/* Adds the text's token cap again. If reasoning crowded out the text, we cannot know how much more
 * it needed, and there is no third call, so the repeat gets the highest cap allowed. */
bool cap_widen(const struct history *history, int64_t reasoning_tokens, struct call *call)
{
	const int64_t text = text_tokens(history, call);
	const int64_t left_for_text = call->max_output_tokens - reasoning_tokens;

	call->needs_ceiling = left_for_text < text / 2;
	call->min_output_tokens = call->max_output_tokens + text;
	return call->capped_by != CAPPED_BY_MODEL;
}

/* ---- time ---- */

/* Returns the number of calls that need time after this one. */
static int calls_after(const struct limits *limits, const struct call *call)
{
	if (call->role == ROLE_REFINER)
		return 1; /* its critique */
	if (call->role != ROLE_GENERATOR && call->role != ROLE_READER &&
	    call->want != WANT_COMPARISON)
		return 0;
	/* A critique, and possibly a refinement and its critique. */
	return limits->max_refinements > 0 ? 3 : 1;
}

int64_t cap_end_ms(const struct history *history, const struct call *call)
{
	const struct limits *limits = &history->job->limits;
	const int64_t share_ms =
		limits->max_active_ms / (CALLS_PER_ITERATION * limits_max_iterations(limits));

	if (!profile_has_role(history->profile, ROLE_CRITIC))
		return limits->max_active_ms;
	return limits->max_active_ms - calls_after(limits, call) * (share_ms / 2);
}

/* ---- names ---- */

static struct str model_setting(const struct history *history, const struct model *model,
				const char *key, int64_t value)
{
	return arena_printf(history->arena, "models.%.*s.%s (settings: %lld)", STR_ARG(model->name),
			    key, (long long)value);
}

/* A job may set a lower limit than its profile. */
static struct str limit_setting(const struct history *history, const char *key, int64_t scale,
				int64_t of_job, int64_t of_profile)
{
	if (of_job < of_profile)
		return arena_printf(history->arena, "limits.%s (job: %s)", key,
				    decimal_format(of_job, scale).text);
	return arena_printf(history->arena, "limits.%s (profile %.*s: %s)", key,
			    STR_ARG(history->profile->name),
			    decimal_format(of_profile, scale).text);
}

#define LIMIT(history, key)                                                                        \
	limit_setting(history, #key, 1, (history)->job->limits.key, (history)->profile->limits.key)

static struct str cost_limit(const struct history *history)
{
	return limit_setting(history, "max_cost_usd", ONE_USD,
			     history->job->limits.max_cost_micro_usd,
			     history->profile->limits.max_cost_micro_usd);
}

static struct str profile_output_cap(const struct history *history, const struct call *call)
{
	const struct profile *profile = history->profile;
	const int64_t extra = cap_for_figures(history, call);
	const struct str plus =
		extra ? arena_printf(history->arena, ", plus %lld for derived figures",
				     (long long)extra)
		      : STR_OF("");

	return arena_printf(history->arena, "max_output_tokens.%s (profile %.*s: %lld%s)",
			    role_names[call->role], STR_ARG(profile->name),
			    (long long)profile->max_output_tokens[call->role], plus.p);
}

static struct str output_cap_name(const struct history *history, const struct call *call)
{
	switch (call->capped_by) {
	case CAPPED_BY_TOKENS:
		return LIMIT(history, max_total_tokens);
	case CAPPED_BY_MONEY:
		return cost_limit(history);
	case CAPPED_BY_MODEL:
		if (call->max_output_tokens < call->model->max_output_tokens)
			return model_setting(history, call->model, "context_tokens",
					     call->model->context_tokens);
		return model_setting(history, call->model, "max_output_tokens",
				     call->model->max_output_tokens);
	default:
		return call->role == ROLE_READER ? str_c(nullptr)
						 : profile_output_cap(history, call);
	}
}

static struct str window_settings(const struct history *history, const struct model *model)
{
	const struct profile *profile = history->profile;
	const struct str window = model->context_tokens
					  ? arena_int(history->arena, model->context_tokens)
					  : STR_OF("unset");

	return arena_printf(history->arena,
			    "models.%.*s.context_tokens (settings: %s), "
			    "long_sources (profile %.*s: %s)",
			    STR_ARG(model->name), window.p, STR_ARG(profile->name),
			    profile->long_sources == LONG_SOURCES_EXCERPT ? "excerpt" : "whole");
}

static bool timed_out(const struct call *call, const struct loop_input *input)
{
	return call->role != ROLE_TOOL && input->response.class == RESPONSE_broken_off &&
	       input->latency_ms + TIMER_SLACK_MS >= model_timeout_ms(call->model);
}

struct str cap_name(const struct history *history, enum stop_reason reason, const struct call *last,
		    const struct loop_input *input)
{
	const int64_t tokens =
		history->input_tokens + history->output_tokens + last->reserve_tokens;

	if (reason == STOP_budget)
		return tokens > history->job->limits.max_total_tokens
			       ? LIMIT(history, max_total_tokens)
			       : cost_limit(history);
	if (reason == STOP_truncated && prompt_was_truncated(history, last, &input->response))
		return arena_printf(history->arena,
				    "the context window of the server of models.%.*s (it read only "
				    "%lld tokens of a prompt of %lld bytes)",
				    STR_ARG(last->model->name), (long long)input->response.usage.in,
				    (long long)last->prompt_bytes);
	if (reason == STOP_truncated)
		return output_cap_name(history, last);
	if (reason == STOP_request_too_large && input->response.class == RESPONSE_too_large)
		return window_settings(history, last->model);
	if (reason == STOP_timeout)
		return LIMIT(history, max_active_ms);
	if (reason == STOP_max_iterations && history->job->limits.max_refinements < REFINEMENTS_MAX)
		return LIMIT(history, max_refinements);
	if (reason == STOP_checks_failed &&
	    history->n_repairs == history->job->limits.max_repairs &&
	    history->n_repairs < REPAIRS_MAX && repair_is_promising(history))
		return LIMIT(history, max_repairs);
	if (reason == STOP_request_failed && timed_out(last, input))
		return model_setting(history, last->model, "timeout_ms",
				     model_timeout_ms(last->model));
	return str_c(nullptr);
}
