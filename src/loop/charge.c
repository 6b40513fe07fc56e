/*
 * Reserves the worst case of a call within the job's budget.
 * Charges replies and lost attempts to the job's history.
 */
#include "charge.h"

#include "loop/cap.h"
#include "loop/cost.h"
#include "loop/prompt.h"

/* Fits the call to these tokens and this money as far as it can shrink, and sets its reserves. */
static void reserve(const struct history *h, int64_t at_ms, int64_t tokens, int64_t micro_usd,
		    struct call *c)
{
	if (!c->model)
		c->model = profile_model(h->profile, c->role);
	const int64_t bytes = prompt_bytes(h, c);
	if (c->role != ROLE_TOOL)
		cap_fit(h, tokens - estimate_tokens(c->model, bytes),
			affordable_output_tokens(c->model, bytes, micro_usd, at_ms), c);
	c->prompt_bytes = bytes;
	c->reserve_tokens = reserve_tokens(c->model, bytes, c->max_output_tokens);
	c->reserve_micro_usd = reserve_micro_usd(c->model, bytes, c->max_output_tokens, at_ms);
}

void charge_ahead(const struct history *h, int64_t at_ms, struct call *c)
{
	const struct limits *max = &h->job->limits;
	const struct draft *d = h->draft;
	const int64_t tokens = max->tokens - h->tokens_in - h->tokens_out;
	const int64_t micro_usd = max->micro_usd - h->cost_micro_usd;
	struct call critique = {.role = ROLE_CRITIC, .want = WANT_CRITIQUE, .key = c->key};

	if (c->want == WANT_COMPARISON || (c->candidate > 0 && h->n_draft > 0)) {
		critique.draft_no = h->n_draft > 1 && d[1].text.n > d[0].text.n;
		reserve(h, at_ms, tokens, micro_usd, &critique);
	}
	c->ahead_tokens = critique.reserve_tokens;
	c->ahead_micro_usd = critique.reserve_micro_usd;
	reserve(h, at_ms, tokens - c->ahead_tokens, micro_usd - c->ahead_micro_usd, c);
}

void charge_reserve(struct history *h, const struct call *c, int n)
{
	h->tokens_in += n * c->reserve_tokens;
	h->cost_micro_usd += n * c->reserve_micro_usd;
}

void charge_reply(struct history *h, const struct fact *f, const struct call *c)
{
	const struct usage *u = &f->reply.usage;
	const int64_t cost = reply_micro_usd(h->profile, c->model, &f->reply, f->at_ms);

	if (cost < 0) {
		charge_reserve(h, c, 1);
		return;
	}
	h->tokens_in += u->in;
	h->tokens_cached += u->cached;
	h->tokens_out += u->out;
	h->cost_micro_usd += cost;
}
