/*
 * core/loop/reading/window.c - estimates the tokens of each role's call, against its model's
 * context window.
 */
#include "core/loop/window.h"

#include "core/job/cost.h"
#include "core/job/excerpts.h"
#include "core/loop/cap.h"
#include "core/loop/prompt.h"

#include <sys/param.h>

enum {
	SAFE_PERCENT = 135,	 /* of the usual tokens; also for the marks between excerpts */
	DRAFT_ONE_IN = 8,	 /* of a window */
	USUAL_DRAFT_ONE_IN = 10, /* of its cap */
	ISSUES_TOKENS = 300,	 /* what a refiner reads besides the task and the draft */
	INSTRUCTIONS_BYTES = 16 << 10,
};

static int64_t output_tokens(const struct profile *profile, enum role role)
{
	const struct model *model = profile_model(profile, role);

	return MIN(cap_first(profile, role, model), model->context_tokens / CAP_WINDOW_ONE_IN);
}

static int64_t tokens_of(struct str text, enum token_estimate estimate)
{
	return estimate == TOKENS_AT_LEAST ? cost_least_tokens(text) : cost_usual_tokens(text);
}

/* Counts a role's prompt without sources and draft. A refiner's has the critic's instructions in
 * other words, or the generator's if there is no critic. */
static int64_t instruction_tokens(const struct history *history, enum role role,
				  enum token_estimate estimate)
{
	const struct profile *profile = history->profile;
	const enum role like = role != ROLE_REFINER			? role
			       : profile_has_role(profile, ROLE_CRITIC) ? ROLE_CRITIC
									: ROLE_GENERATOR;
	const struct call call = {.role = like,
				  .want = format_want(like),
				  .model = profile_model(profile, like),
				  .draft_no = -1};
	struct job job = *history->job;
	struct history bare = *history;
	struct prompt prompt = PROMPT;

	job.spec.n_source = 0;
	bare.job = &job;
	prompt_write(&bare, &call, &prompt);

	const int64_t n = tokens_of(buf_view(&prompt.system), estimate) +
			  tokens_of(buf_view(&prompt.user), estimate);

	prompt_release(&prompt);
	return n + (role == ROLE_REFINER ? ISSUES_TOKENS : 0);
}

/* Counts the draft that a role reads. One that is not yet written is taken to have @unwritten. */
static int64_t draft_tokens(const struct history *history, enum role role, int64_t unwritten,
			    enum token_estimate estimate)
{
	const struct job *job = history->job;
	int64_t n = 0;

	if (role == ROLE_GENERATOR)
		return 0;
	if (history->n_draft > 0)
		return tokens_of(history->draft[history->n_draft - 1].text, estimate);
	for (int i = 0; i < job->n_draft_part; i++)
		n += tokens_of(job->draft[i].value, estimate);
	if (job->n_draft_part > 0 || role == ROLE_READER)
		return n;
	return unwritten * (role == ROLE_CRITIC ? history->profile->candidates : 1);
}

static int64_t source_tokens(const struct job_spec *spec, enum token_estimate estimate)
{
	int64_t n = 0;

	for (int i = 0; i < spec->n_source; i++)
		n += tokens_of(spec->sources[i].text, estimate);
	return n;
}

/* No byte is more than a token, so most jobs need no counting. */
static bool surely_fits(const struct job *job, const struct model *model)
{
	int64_t bytes = INSTRUCTIONS_BYTES + sources_bytes(&job->spec) + (int64_t)job->spec.task.n;

	for (int i = 0; i < job->spec.n_variable; i++)
		bytes += (int64_t)job->spec.variable[i].value.n;
	for (int i = 0; i < job->n_draft_part; i++)
		bytes += (int64_t)job->draft[i].value.n;
	return bytes <= model->context_tokens / 2;
}

struct misfit window_misfit(const struct history *history, enum token_estimate estimate)
{
	const struct profile *profile = history->profile;
	const struct job *job = history->job;
	const int64_t usual_draft = profile->max_output_tokens[ROLE_GENERATOR] / USUAL_DRAFT_ONE_IN;
	int64_t in_sources = -1;

	for (enum role role = 0; role < N_ROLES; role++) {
		const struct model *model = profile_model(profile, role);
		const bool is_called = profile_has_role(profile, role) &&
				       (role != ROLE_GENERATOR || job->n_draft_part == 0);

		if (!is_called || !model->context_tokens || surely_fits(job, model))
			continue;
		if (in_sources < 0)
			in_sources = source_tokens(&job->spec, estimate);

		const int64_t unwritten = MIN(usual_draft, model->context_tokens / DRAFT_ONE_IN);
		const int64_t tokens = in_sources + instruction_tokens(history, role, estimate) +
				       draft_tokens(history, role, unwritten, estimate) +
				       output_tokens(profile, role);

		if (tokens > model->context_tokens)
			return (struct misfit){model, role, tokens};
	}
	return (struct misfit){0};
}

/* The density of the sources is sampled, so that the cost of a call does not grow with them. */
static int64_t bytes_of_tokens(const struct job_spec *spec, int64_t tokens)
{
	enum { SAMPLE_BYTES = 16 << 10 };
	int64_t n_bytes = 1, n_tokens = 1;

	for (int i = 0; i < spec->n_source; i++) {
		const struct str text = spec->sources[i].text;
		const struct str sample = str_sub(text, text.n / 3, SAMPLE_BYTES / spec->n_source);

		n_bytes += (int64_t)sample.n;
		n_tokens += cost_usual_tokens(sample);
	}
	return tokens * n_bytes / n_tokens * 100 / SAFE_PERCENT;
}

int64_t window_room(const struct history *history, enum role role)
{
	const struct profile *profile = history->profile;
	const int64_t window = profile_model(profile, role)->context_tokens;
	const int64_t unwritten =
		MIN(profile->max_output_tokens[ROLE_GENERATOR], window / DRAFT_ONE_IN);

	if (!window)
		return PROMPT_BYTES_MAX;
	return bytes_of_tokens(&history->job->spec,
			       window - output_tokens(profile, role) -
				       instruction_tokens(history, role, TOKENS_USUAL) -
				       draft_tokens(history, role, unwritten, TOKENS_USUAL));
}

/* Whole sources only show that the low estimate was low, so the high one gets its turn. */
void window_learn(struct history *history, const struct call *call, int64_t source_bytes)
{
	const bool was_estimated = call->role == ROLE_READER || history->job->spec.excerpts;
	const bool has_estimate = call->model->context_tokens > 0;

	history->learned_room[call->role] =
		has_estimate && !was_estimated ? source_bytes * 9 / 10 : source_bytes / 2;
}

int64_t window_learned_room(const struct history *history, enum role role)
{
	const struct model *model = profile_model(history->profile, role);
	int64_t room = PROMPT_BYTES_MAX;

	for (enum role other = 0; other < N_CALLERS; other++)
		if (history->learned_room[other] > 0 &&
		    str_eq(profile_model(history->profile, other)->name, model->name))
			room = MIN(room, history->learned_room[other]);
	return room;
}
