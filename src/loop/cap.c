/*
 * Sizes a call's output cap: the profile's tokens for the text, plus room for reasoning.
 * Also names the setting to raise when a cap ends a job.
 */
#include "loop/cap.h"

#include "loop/cost.h"

#include <sys/param.h>

enum {
	DEFAULT_ROOM_TOKENS = 4096, /* where the row leaves the level to the model */
	SEEN_MARGIN = 2,	    /* a model's next reasoning may be this many times as long */
	TIMER_SLACK_MS = 20,	    /* a call that timed out may report slightly less time */
};

/* No vendor states what a level takes. A guess that is too low costs one more call. */
static const struct {
	const char *level;
	int64_t tokens;
} rooms[] = {
	{"none", 0},	  {"between_tools", 0}, {"minimal", 512}, {"low", 2048},
	{"medium", 4096}, {"high", 8192},	{"xhigh", 16384}, {"max", 32768},
};

static int64_t room_by_row(const struct model *model)
{
	const int64_t tokens = model_thinking_tokens(model);

	for (size_t i = 0; i < sizeof(rooms) / sizeof(*rooms); i++)
		if (str_is(model->thinking, rooms[i].level))
			return rooms[i].tokens;
	return tokens >= 0 ? tokens : DEFAULT_ROOM_TOKENS;
}

int64_t cap_first(const struct profile *p, enum role role, const struct model *model)
{
	return MIN(p->output_tokens[role] + room_by_row(model), model->max_output_tokens);
}

void cap_fit(const struct history *h, int64_t by_tokens, int64_t by_money, struct call *c)
{
	const int64_t text = h->profile->output_tokens[c->role];
	const int64_t ceiling = c->model->max_output_tokens;
	const int64_t room = MAX(room_by_row(c->model), SEEN_MARGIN * h->reasoning_tokens[c->role]);
	const int64_t affordable = MIN(by_tokens, by_money);
	/* A number in `thinking` goes to the API as it is, so that room cannot shrink. */
	const int64_t fixed_room = MAX(model_thinking_tokens(c->model), 0);
	const int64_t least = MAX(text + fixed_room, c->min_output_tokens);
	int64_t cap = c->needs_all_room ? ceiling : MAX(text + room, least);

	c->capped_by = CAPPED_BY_PROFILE;
	if (cap > affordable) {
		cap = MAX(affordable, least);
		c->capped_by = by_tokens < by_money ? CAPPED_BY_TOKENS : CAPPED_BY_MONEY;
	}
	if (cap >= ceiling) {
		cap = ceiling;
		c->capped_by = CAPPED_BY_ROW;
	}
	c->max_output_tokens = cap;
}

/* Whether the text begins with a JSON object, a code fence, or a mark with the call's key. */
static bool opens_answer(const struct call *c, struct str text)
{
	struct str tag;

	if (str_starts(text, "<") && str_part(&text, ">", &tag))
		return str_find(tag, str_c(c->key.text), 0) >= 0;
	return str_starts(text, "{") || str_starts(text, "```");
}

/* Estimates the output that was not the answer. Many servers do not count it apart, and some put it
 * before the answer. Then all of the text counts. The estimate only sizes later calls. */
static int64_t reasoning_tokens(const struct call *c, const struct reply *reply)
{
	const struct str text = str_trim(reply->text);
	int64_t out = reply->usage.out;

	if (reply->class == REPLY_truncated && (out < 0 || text.n == 0))
		out = c->max_output_tokens;
	return opens_answer(c, text) ? out - estimate_tokens(c->model, (int64_t)text.n) : out;
}

void cap_learn(struct history *h, const struct call *c, const struct reply *reply)
{
	const struct profile *p = h->profile;

	if (c->role == ROLE_TOOL)
		return;
	const int64_t seen = reasoning_tokens(c, reply);
	if (seen <= p->output_tokens[c->role] / 2) /* within the estimate's error */
		return;
	for (int role = 0; role < N_ROLES; role++)
		if (str_eq(p->model[role].name, c->model->name))
			h->reasoning_tokens[role] = MAX(h->reasoning_tokens[role], seen);
}

/* The second call has the text's room twice. If reasoning crowded the text out, nobody knows how
 * long it would have gone on. There is no third call, so the second gets all that is allowed. */
bool cap_widen(const struct history *h, const struct reply *reply, struct call *c)
{
	const int64_t text = h->profile->output_tokens[c->role];
	const int64_t left_for_text = c->max_output_tokens - reasoning_tokens(c, reply);

	c->needs_all_room = left_for_text < text / 2;
	c->min_output_tokens = c->max_output_tokens + text;
	return c->capped_by != CAPPED_BY_ROW;
}

/* ---- names ---- */

static struct str in_profile(const struct history *h, const char *section, const char *key,
			     int64_t value)
{
	return arena_printf(h->arena, "%s.%s (profile %.*s: %lld)", section, key,
			    STR_ARG(h->profile->name), (long long)value);
}

static struct str in_row(const struct history *h, const struct model *model, const char *key,
			 int64_t value)
{
	return arena_printf(h->arena, "models.%.*s.%s (settings: %lld)", STR_ARG(model->name), key,
			    (long long)value);
}

/* A job may set a lower limit than its profile. */
static struct str in_limits(const struct history *h, const char *key, int64_t of_job,
			    int64_t of_profile)
{
	if (of_job < of_profile)
		return arena_printf(h->arena, "limits.%s (job: %lld)", key, (long long)of_job);
	return in_profile(h, "limits", key, of_profile);
}

#define LIMIT(h, key) in_limits(h, #key, (h)->job->limits.key, (h)->profile->limits.key)

static struct str output_cap_name(const struct history *h, const struct call *c)
{
	switch (c->capped_by) {
	case CAPPED_BY_TOKENS:
		return LIMIT(h, tokens);
	case CAPPED_BY_MONEY:
		return LIMIT(h, micro_usd);
	case CAPPED_BY_ROW:
		return in_row(h, c->model, "max_output_tokens", c->model->max_output_tokens);
	default:
		return in_profile(h, "output_tokens", role_names[c->role],
				  h->profile->output_tokens[c->role]);
	}
}

static bool timed_out(const struct call *c, const struct fact *f)
{
	return c->role != ROLE_TOOL && f->reply.class == REPLY_broken_off &&
	       f->latency_ms + TIMER_SLACK_MS >= model_timeout_ms(c->model);
}

struct str cap_name(const struct history *h, enum stop_reason why, const struct call *last,
		    const struct fact *fact)
{
	const int64_t tokens = h->tokens_in + h->tokens_out + last->reserve_tokens;

	if (why == STOP_budget)
		return tokens > h->job->limits.tokens ? LIMIT(h, tokens) : LIMIT(h, micro_usd);
	if (why == STOP_truncated)
		return output_cap_name(h, last);
	if (why == STOP_timeout)
		return LIMIT(h, active_ms);
	if (why == STOP_max_iterations && h->job->limits.iterations < ITERATIONS_MAX)
		return LIMIT(h, iterations);
	if (why == STOP_request_failed && timed_out(last, fact))
		return in_row(h, last->model, "timeout_ms", model_timeout_ms(last->model));
	return str_c(NULL);
}
