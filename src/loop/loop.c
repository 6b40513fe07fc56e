/*
 * loop.c - the critic-refiner loop. loop_step() takes one fact and decides on a call or on the end.
 *
 *	generated -> tools -> examined -> critiqued -> judged -> accept
 *	               ^                                 |
 *	               +------- fixed <--- refined <-----+
 *
 * A job's own draft starts at the tools, or at the refiner if it came with issues.
 * Every call passes guard() first. A reply with a defect is asked for once more, by ask_again().
 * A call that brings nothing even then goes to in_vain().
 */
#include "loop/loop.h"

#include "charge.h"
#include "check/entity/facts.h"
#include "ground.h"
#include "loop/anchor.h"
#include "loop/cap.h"
#include "loop/compare.h"
#include "loop/edit.h"
#include "loop/job/given.h"
#include "loop/role_time.h"
#include "stuck.h"

struct loop {
	struct history history;
	struct call open; /* the one that waits for its answer */
	bool is_open;	  /* false after the first step: the job has ended */
	struct call last; /* the latest that was opened, or that a guard refused */
	int n_step;
	const struct fact *fact; /* of the step that is being made */
	struct loop_output *out;
};

/* ---- exits and calls ---- */

static void finish(struct loop *l, enum stop_reason why, int draft_no)
{
	l->is_open = false;
	l->out->call = NULL;
	l->out->finished = true;
	l->out->finish =
		(struct finish){why, draft_no, cap_name(&l->history, why, &l->last, l->fact)};
}

static void give_up(struct loop *l, enum stop_reason why)
{
	finish(l, why, history_best_draft(&l->history));
}

/* A draft that may ship, unless a person waits for it or its stakes are high. */
static void accept(struct loop *l, enum stop_reason why, int draft_no)
{
	if (l->history.job->round)
		why = STOP_returned;
	else if (l->history.job->stakes == STAKES_HIGH)
		why = STOP_high_stakes;
	finish(l, why, draft_no);
}

/* STOP_NONE: the call may be sent @n times. */
static enum stop_reason guard(const struct loop *l, const struct call *c, int n, int64_t active_ms)
{
	const struct history *h = &l->history;
	const struct limits *max = &h->job->limits;
	const int64_t tokens =
		h->tokens_in + h->tokens_out + n * c->reserve_tokens + c->ahead_tokens;
	const int64_t micro_usd = h->cost_micro_usd + n * c->reserve_micro_usd + c->ahead_micro_usd;

	if (tokens > max->tokens || micro_usd > max->micro_usd)
		return STOP_budget;
	return active_ms >= c->end_ms ? STOP_timeout : STOP_NONE;
}

/* Opens @c, also once more, if no guard says no. */
static enum stop_reason send(struct loop *l, struct call c)
{
	const enum stop_reason why = guard(l, &c, 1, l->history.active_ms);
	const int64_t left_ms = c.end_ms - l->history.active_ms;

	l->last = c;
	if (why != STOP_NONE)
		return why;
	c.timeout_ms = c.model->timeout_ms < left_ms ? c.model->timeout_ms : left_ms;
	l->open = c;
	l->is_open = true;
	l->out->call = &l->open;
	return STOP_NONE;
}

/* A new call, if no guard says no. */
static enum stop_reason try_ask(struct loop *l, struct call c)
{
	c.no = l->history.n_calls;
	c.key = form_key(l->history.job, c.no);
	c.end_ms = role_time_end_ms(l->history.profile, &l->history.job->limits, c.role,
				    c.want == WANT_COMPARISON);
	charge_ahead(&l->history, l->fact->at_ms, &c);
	const enum stop_reason why = send(l, c);
	l->history.n_calls += why == STOP_NONE;
	return why;
}

/* A call that the job cannot do without. */
static void ask(struct loop *l, struct call c)
{
	const enum stop_reason why = try_ask(l, c);

	if (why != STOP_NONE)
		give_up(l, why);
}

static void in_vain(struct loop *l, const struct call *c, enum stop_reason why);

/* Asks once more and tells the model why. A second defect gives up the call, as @else_why. */
static void ask_again(struct loop *l, const struct call *c, struct defects defects,
		      enum stop_reason else_why)
{
	struct call again = *c;

	again.defects = defects;
	const enum stop_reason why = c->defects.kinds ? else_why : try_ask(l, again);
	if (why != STOP_NONE)
		in_vain(l, c, why);
}

static void ask_critic_again(struct loop *l, const struct call *c, struct str fault)
{
	struct defects defects = DEFECT(DEFECT_FORM);

	defects.detail[DEFECT_FORM] = fault;
	ask_again(l, c, defects, STOP_critique_invalid);
}

/* ---- replies by role ---- */

/* A draft that every tool has examined. */
static void examined(struct loop *l, const struct draft *d)
{
	const struct profile *p = l->history.profile;
	const bool written = d->from < 0, oneshot = p->mode == MODE_ONESHOT;

	if (oneshot &&
	    (d->n_hard_failed || ground_findings(&l->history, d->no, p->severity_threshold, NULL)))
		give_up(l, STOP_checks_failed);
	else if (oneshot)
		accept(l, STOP_oneshot, d->no);
	else if (written && l->history.job->stakes == STAKES_LOW && !d->n_failed && p->gate &&
		 d->confidence_permille >= p->gate_permille &&
		 !ground_findings(&l->history, d->no, 1, NULL))
		accept(l, STOP_confidence_gate, d->no);
	else
		ask(l,
		    (struct call){.role = ROLE_CRITIC, .want = WANT_CRITIQUE, .draft_no = d->no});
}

static void examine_next(struct loop *l, const struct draft *d)
{
	int n;

	ground_of(&l->history, d->no, &n);
	if (n == l->history.profile->n_tool)
		examined(l, d);
	else
		ask(l, (struct call){.role = ROLE_TOOL,
				     .draft_no = d->no,
				     .model = &l->history.profile->tool[n].model});
}

/* A draft cannot pass if one of its tools gave no answer. */
static void tool_ended(struct loop *l, const struct call *c)
{
	l->out->critique = ground_take(&l->history, c, &l->fact->reply);
	if (l->out->critique->valid)
		examine_next(l, &l->history.draft[c->draft_no]);
	else
		give_up(l, STOP_request_failed);
}

/* The candidates are there: the critic compares them, or one is chosen. */
static void compare(struct loop *l)
{
	struct choice *choice = arena_alloc(l->history.arena, sizeof(*choice));
	const struct call c = {
		.role = ROLE_CRITIC, .draft_no = l->history.n_comparison, .want = WANT_COMPARISON};

	if (!compare_choose(&l->history, true, choice)) {
		if (try_ask(l, c) == STOP_NONE)
			return;
		(void)compare_choose(&l->history, false, choice);
	}
	l->history.choice = l->out->choice = choice;
	examine_next(l, &l->history.draft[choice->draft_no]);
}

static void compared(struct loop *l, const struct call *c)
{
	struct comparison *now = &l->history.comparison[l->history.n_comparison];

	*now = (struct comparison){.first_no = c->draft_no};
	l->out->comparison = now;
	if (!comparison_read(l->history.arena, l->fact->reply.text, &c->key, now)) {
		ask_critic_again(l, c, now->fault);
		return;
	}
	l->history.n_comparison++;
	compare(l);
}

/* A candidate is written, or failed as @why. Asks for the other one, or compares what there is. */
static void next_candidate(struct loop *l, const struct call *c, enum stop_reason why)
{
	if (c->candidate == 0) {
		const struct call first = l->last;
		const enum stop_reason no = try_ask(
			l, (struct call){.role = ROLE_GENERATOR, .draft_no = -1, .candidate = 1});
		if (no == STOP_NONE)
			return;
		l->last = first; /* without a draft, its cap is the one to name */
		why = why == STOP_NONE ? no : why;
	}
	if (l->history.n_draft)
		compare(l);
	else
		give_up(l, why);
}

static const struct draft *add_first_draft(struct loop *l, struct draft first)
{
	history_check_draft(&l->history, &first);
	l->out->draft = history_add_draft(&l->history, &first);
	return l->out->draft;
}

static void generated(struct loop *l, const struct call *c)
{
	struct answer answer;

	if (!answer_read(&l->history, c, l->fact->reply.text, &answer)) {
		ask_again(l, c, DEFECT(DEFECT_FORM), STOP_refused);
		return;
	}
	const struct draft *d = add_first_draft(l, draft_of_answer(&answer));
	if (l->history.profile->candidates > 1)
		next_candidate(l, c, STOP_NONE);
	else
		examine_next(l, d);
}

static void refine(struct loop *l, int draft_no, const struct issue *issue, int n)
{
	l->history.fix = fix_plan(&l->history, draft_no, issue, n);
	ask(l, (struct call){.role = ROLE_REFINER,
			     .want = l->history.fix->whole ? WANT_DRAFT : WANT_EDITS,
			     .draft_no = draft_no});
}

/* A critique that could be read: pass, ask once more, stop, or refine. */
static void judged(struct loop *l, const struct call *c, const struct critique *now)
{
	struct history *h = &l->history;
	int n;

	const struct issue *issue = history_actionable(h, now->draft_no, &n);
	const bool passes = n == 0 && critique_passes(h->profile, now) &&
			    anchor_missing(now, h->profile->severity_threshold) == 0;
	if (n == 0 && !passes) {
		h->n_iterations += c->defects.kinds != 0;
		ask_again(l, c, DEFECT(DEFECT_UNACTIONABLE), STOP_unactionable);
		return;
	}
	h->n_iterations++;
	const enum stop_reason why = passes ? STOP_no_issues : stuck_critique(h, now);
	if (passes)
		accept(l, why, now->draft_no);
	else if (why != STOP_NONE)
		give_up(l, why);
	else if (h->n_iterations >= h->job->limits.iterations)
		give_up(l, STOP_max_iterations);
	else
		refine(l, now->draft_no, issue, n);
}

static void critiqued(struct loop *l, const struct call *c)
{
	struct draft *d = &l->history.draft[c->draft_no];
	struct critique *now = history_add_critique(&l->history);

	critique_read(l->history.arena, l->history.profile, l->history.job, &c->key,
		      l->fact->reply.text, d->text, now);
	now->draft_no = d->no;
	l->out->critique = now;
	if (!now->valid) {
		ask_critic_again(l, c, now->fault);
		return;
	}
	d->score = now->score;
	judged(l, c, now);
}

/* The edits that are held make the next draft. */
static void fixed(struct loop *l)
{
	const struct draft *d = history_add_draft(&l->history, l->history.fix->result);

	l->out->draft = d;
	if (stuck_draft(&l->history, d))
		give_up(l, STOP_loop_detected);
	else
		examine_next(l, d);
}

static void refined(struct loop *l, const struct call *c)
{
	struct history *h = &l->history;
	struct refinement *made = arena_alloc(h->arena, sizeof(*made));
	const struct defects defects = fix_take(h, h->fix, c, l->fact->reply.text, made);

	l->out->refinement = made;
	if (!defects.kinds) {
		fixed(l);
		return;
	}
	h->rejected[h->n_rejected++] = made->rejected;
	ask_again(l, c, defects,
		  defects.kinds == 1u << DEFECT_FORM ? STOP_refused : STOP_no_progress);
}

/* A call brought nothing. The job ends as @why, unless it can do without this call. */
static void in_vain(struct loop *l, const struct call *c, enum stop_reason why)
{
	if (c->want == WANT_COMPARISON) {
		l->history.comparison[l->history.n_comparison++].first_no = c->draft_no;
		compare(l);
	} else if (l->history.profile->candidates > 1 && c->role == ROLE_GENERATOR) {
		next_candidate(l, c, why);
	} else if (c->role == ROLE_REFINER && l->history.fix->result) {
		fixed(l);
	} else {
		give_up(l, why);
	}
}

/* ---- facts ---- */

static void started(struct loop *l)
{
	const struct history *h = &l->history;
	int n;

	if (!h->job->n_draft_part) {
		ask(l, (struct call){.role = ROLE_GENERATOR, .draft_no = -1});
		return;
	}
	const struct draft *d = add_first_draft(l, given_draft(h->arena, h->job, h->profile));
	if (!history_has_given_issues(h, d->no)) {
		examine_next(l, d);
		return;
	}
	const struct issue *issue = history_actionable(h, d->no, &n);
	refine(l, d->no, issue, n);
}

/* With the same cap it would end the same. */
static void truncated(struct loop *l, const struct call *c)
{
	struct call longer = *c;

	if (cap_widen(&l->history, &l->fact->reply, &longer))
		ask_again(l, &longer, DEFECT(DEFECT_TRUNCATED), STOP_truncated);
	else
		in_vain(l, c, STOP_truncated);
}

static void replied(struct loop *l, const struct call *c)
{
	if (l->fact->reply.class == REPLY_truncated)
		truncated(l, c);
	else if (l->fact->reply.class != REPLY_complete)
		in_vain(l, c, STOP_refused);
	else if (c->role == ROLE_TOOL)
		tool_ended(l, c);
	else if (c->role == ROLE_GENERATOR)
		generated(l, c);
	else if (c->role == ROLE_REFINER)
		refined(l, c);
	else if (c->want == WANT_COMPARISON)
		compared(l, c);
	else
		critiqued(l, c);
}

/* The driver stopped trying: because a cap forbids one more attempt, or for the request itself. */
static void failed(struct loop *l, const struct call *c)
{
	const enum stop_reason why = guard(l, c, 1, l->history.active_ms);

	if (c->role == ROLE_TOOL)
		l->out->critique = ground_take(&l->history, c, &l->fact->reply);
	in_vain(l, c, why != STOP_NONE ? why : STOP_request_failed);
}

/* What the last worker's attempts may have cost is charged; the open call is sent again. */
static void resumed(struct loop *l)
{
	struct call c = l->open;

	charge_reserve(&l->history, &c, l->fact->n_lost);
	if (l->fact->models)
		history_use_models(&l->history, l->fact->models);
	if (c.role != ROLE_TOOL)
		c.model = profile_model(l->history.profile, c.role);
	charge_ahead(&l->history, l->fact->at_ms, &c);
	const enum stop_reason why = send(l, c);
	if (why != STOP_NONE)
		in_vain(l, &c, why);
}

static bool answered(struct loop *l)
{
	const struct call c = l->open;

	if (c.no != l->fact->call_no)
		return false;
	l->out->role = c.role;
	l->out->model = c.model;
	charge_reserve(&l->history, &c, l->fact->n_maybe_billed);
	if (l->fact->type == FACT_replied) {
		charge_reply(&l->history, l->fact, &c);
		cap_learn(&l->history, &c, &l->fact->reply);
		replied(l, &c);
	} else {
		failed(l, &c);
	}
	return true;
}

enum status loop_step(struct loop *l, const struct fact *f, struct loop_output *out)
{
	const int64_t spent_micro_usd = l->history.cost_micro_usd;

	l->fact = f;
	l->out = out;
	*out = (struct loop_output){.step_no = l->n_step, .role = ROLE_NONE};
	if (f->type == FACT_started ? l->n_step > 0 : !l->is_open)
		return ST_DIVERGED;
	if (f->active_ms > l->history.active_ms)
		l->history.active_ms = f->active_ms;
	switch (f->type) {
	case FACT_started:
		if (f->models)
			history_use_models(&l->history, f->models);
		started(l);
		break;
	case FACT_replied:
	case FACT_call_failed:
		if (!answered(l))
			return ST_DIVERGED;
		break;
	case FACT_resumed:
		resumed(l);
		break;
	case FACT_stopped:
		if (f->stop < STOP_expired || f->stop == STOP_NONE) /* the loop's own to give */
			return ST_DIVERGED;
		charge_reserve(&l->history, &l->open, f->n_lost);
		finish(l, f->stop, f->stop == STOP_poison ? -1 : history_best_draft(&l->history));
		break;
	case N_FACT_TYPES:
		return ST_DIVERGED;
	}
	out->cost_micro_usd = l->history.cost_micro_usd - spent_micro_usd;
	out->action = step_action(l->history.arena, out);
	l->n_step++;
	return ST_OK;
}

struct loop *loop_new(struct arena *a, const struct job *job, const struct profile *profile)
{
	struct loop *l = arena_alloc(a, sizeof(*l));

	l->history = (struct history){
		.arena = a, .job = job, .profile = profile, .facts = job_facts(a, job, profile)};
	return l;
}

const struct call *loop_open(const struct loop *l)
{
	return l->is_open ? &l->open : NULL;
}

enum stop_reason loop_may_retry(const struct loop *l, int n_maybe_billed, int64_t active_ms)
{
	return guard(l, &l->open, 1 + n_maybe_billed, active_ms);
}

void loop_prompt(const struct loop *l, const struct call *c, struct prompt *out)
{
	prompt_write(&l->history, c, out);
}

const struct history *loop_history(const struct loop *l)
{
	return &l->history;
}
