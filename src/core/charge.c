#include "charge.h"

#include "core/cost.h"
#include "core/prompt.h"

/* What the call may use at most. */
static void reserve(const struct history *h, int64_t at_ms, struct call *c)
{
	const struct profile *p = h->profile;

	if (!c->model)
		c->model = &p->model[c->role];
	if (!c->max_output_tokens && c->role != ROLE_TOOL)
		c->max_output_tokens = p->output_tokens[c->role];
	if (c->max_output_tokens > c->model->max_output_tokens)
		c->max_output_tokens = c->model->max_output_tokens;
	const int64_t bytes = prompt_bytes(h, c);
	c->reserve_tokens = reserve_tokens(c->model, bytes, c->max_output_tokens);
	c->reserve_micro_usd = reserve_micro_usd(c->model, bytes, c->max_output_tokens, at_ms);
}

void charge_ahead(const struct history *h, int64_t at_ms, struct call *c)
{
	const struct draft *d = h->draft;
	struct call critique = {
		.role = ROLE_CRITIC, .want = form_want(h->profile, ROLE_CRITIC), .key = c->key};

	reserve(h, at_ms, c);
	if (c->want != WANT_COMPARISON && (c->candidate == 0 || h->n_draft == 0))
		return;
	critique.draft_no = h->n_draft > 1 && d[1].text.n > d[0].text.n;
	reserve(h, at_ms, &critique);
	c->ahead_tokens = critique.reserve_tokens;
	c->ahead_micro_usd = critique.reserve_micro_usd;
}

void charge_under_new_models(struct history *h, const struct fact *f, struct call *open)
{
	struct profile *today = arena_alloc(h->arena, sizeof(*today));

	*today = *h->profile;
	for (int role = 0; role < N_ROLES; role++)
		if (f->models[role].name.p)
			today->model[role] = f->models[role];
	h->profile = today;
	if (open->role == ROLE_TOOL)
		return;
	open->model = &today->model[open->role];
	charge_ahead(h, f->at_ms, open);
}

void charge_reserve(struct history *h, const struct call *c, int n)
{
	h->tokens_in += n * c->reserve_tokens;
	h->cost_micro_usd += n * c->reserve_micro_usd;
}

void charge_reply(struct history *h, const struct fact *f, const struct call *c)
{
	const struct model *known = h->profile->model;
	const struct usage *u = &f->reply.usage;
	const struct model *answered = c->model;

	if (u->in < 0 || u->out < 0) {
		charge_reserve(h, c, 1);
		return;
	}
	for (int i = 0; i < N_ROLES && !model_is(answered, f->reply.model); i++)
		if (model_is(&known[i], f->reply.model))
			answered = &known[i];
	h->tokens_in += u->in;
	h->tokens_cached += u->cached;
	h->tokens_out += u->out;
	h->cost_micro_usd += cost_micro_usd(answered, *u, f->at_ms);
}
