/*
 * tools/grader.c - sends questions about drafts to a model. Each slot keeps its question until it
 * is answered or io/llm/retry.h gives up on it, and then takes the next.
 */
#include "grader.h"

#include "base/os/terminal.h"
#include "core/job/cost.h"
#include "core/loop/cap.h"
#include "core/loop/compare.h"
#include "core/loop/prompt.h"
#include "io/llm/retry.h"
#include "worker/admit/admit.h"

#include <stdlib.h>
#include <sys/param.h>

enum {
	SLOTS_DEFAULT = 4,
	UNREADABLE_MAX = 2, /* responses to one question */
	GIVEN_UP_MAX = 8,   /* questions in a row; then the model is unavailable */
	BUDGET_WAIT_MS = 100,
	WHY_BYTES_MAX = 200,
};

struct slot {
	struct session *session;
	struct timer *timer;
	struct question question; /* idle if it has no arena */
	struct request request;
	struct permit permit;
	struct retry_state retry;
	int n_unreadable;
};

struct session {
	struct grader *grader;
	struct reactor *reactor;
	struct gates gates;
	int n_questions, n_taken, n_slots_open, n_in_flight, n_given_up;
	int n_too_large;	    /* questions */
	struct model refusing;	    /* the last of them */
	int64_t reserved_micro_usd; /* the worst case of the requests in flight */
	bool is_over_budget;	    /* a request does not fit, although none is in flight */
	enum status status;	    /* of the first error */
	struct err *err;
};

int grader_serious_issues(const struct question *q)
{
	int n = 0;

	for (int i = 0; i < q->critique.n_issue; i++)
		n += q->critique.issue[i].severity >= q->history.profile->severity_threshold;
	return n;
}

/* A nonce derives from a job's salt. A fresh salt makes it unpredictable. */
struct nonce grader_nonce(void)
{
	struct job salted = {0};

	arc4random_buf(salted.salt, sizeof(salted.salt));
	return format_nonce(&salted, 0);
}

/* Records the first error. Returns whether the session can continue. */
static bool record_status(struct session *s, enum status status, const struct err *err)
{
	if (s->status == ST_OK && status != ST_OK) {
		s->status = status;
		*s->err = *err;
	}
	return s->status == ST_OK;
}

static void drop_question(struct slot *slot)
{
	arena_free(slot->question.history.arena);
	permit_close(&slot->permit, nullptr);
	slot->question = (struct question){0};
	slot->retry = (struct retry_state){0};
	slot->n_unreadable = 0;
}

/* The model accounts for derived figures as it does in the loop. It does not see the results of the
 * checks, which would give defects away. */
static void find_figures(struct history *h)
{
	struct draft checked = h->draft[0];

	history_check_draft(h, &checked);
	h->draft[0].figures = checked.figures;
}

/* Asks for the critique of one draft, or the comparison of two. */
static void set_call(struct question *q, const struct model *model)
{
	struct history *h = &q->history;

	q->call = (struct call){.role = ROLE_CRITIC,
				.want = h->n_draft > 1 ? WANT_COMPARISON : WANT_CRITIQUE,
				.nonce = grader_nonce(),
				.model = model};
	if (q->call.want == WANT_CRITIQUE)
		find_figures(h);
	q->call.max_output_tokens =
		MIN(cap_first(h->profile, ROLE_CRITIC, model) + cap_for_figures(h, &q->call),
		    model->max_output_tokens);
}

static void take_question(struct slot *slot)
{
	struct session *s = slot->session;
	struct grader *grader = s->grader;
	struct question *q = &slot->question;
	struct err err;

	q->no = s->n_taken++;
	if (grader->spent_micro_usd > grader->budget_micro_usd - grader->kept_micro_usd) {
		grader->is_out_of_money = true;
		return;
	}
	grader->n_started++;
	q->history.arena = arena_new();

	const bool is_ready =
		record_status(s, grader->hooks->prepare(grader->owner, q, &err), &err);

	if (is_ready && !q->call.model && q->history.n_draft)
		set_call(q, grader->model);
	if (!is_ready || !q->call.model)
		drop_question(slot);
}

/* Sets the question's state and answer. Returns why there is no answer. */
static struct str read_response(struct slot *slot, const struct response *response)
{
	const struct grader *grader = slot->session->grader;
	struct question *q = &slot->question;
	const struct history *h = &q->history;

	q->state = response_is_answer(response->class) ? QUESTION_UNREADABLE : QUESTION_FAILED;
	if (q->state == QUESTION_UNREADABLE && grader->hooks->read) {
		q->state = grader->hooks->read(grader->owner, q, response);
		return q->why_unreadable;
	}
	if (response->class != RESPONSE_complete)
		return arena_printf(h->arena, "%s%s%.*s", response_class_names[response->class],
				    response->detail.n ? ": " : "", STR_ARG(response->detail));
	if (prompt_was_truncated(h, &q->call, response))
		return STR_OF("the server cut the prompt; raise its context window");
	if (q->call.want == WANT_COMPARISON) {
		if (compare_read(h->arena, response->text, &q->call.nonce, &q->comparison))
			q->state = QUESTION_ANSWERED;
		return q->comparison.invalid_reason;
	}
	critique_read(h->arena, h->profile, h->job, &q->call.nonce, response->text, &h->draft[0],
		      &q->critique);
	if (q->critique.valid)
		q->state = QUESTION_ANSWERED;
	return q->critique.invalid_reason;
}

/* Returns the backoff in milliseconds, or -1 to give up. As in the loop, a model whose answer is
 * unusable is told why. */
static int64_t plan_retry(struct slot *slot, const struct response *response, struct str error)
{
	struct call *call = &slot->question.call;
	const bool was_cut = response->class == RESPONSE_truncated;

	if (!response_is_answer(response->class))
		return retry_without_probes(&slot->retry, response, arc4random());
	call->defects = was_cut ? DEFECT(DEFECT_TRUNCATED) : FORMAT_DEFECT(error);
	if (was_cut)
		call->max_output_tokens = call->model->max_output_tokens;
	return ++slot->n_unreadable < UNREADABLE_MAX ? 0 : -1;
}

static void give_up(struct slot *slot, enum response_class class, struct str why)
{
	struct session *s = slot->session;
	const struct model *model = slot->question.call.model;
	struct err err;

	s->n_too_large += class == RESPONSE_too_large;
	s->n_given_up += class != RESPONSE_too_large; /* which says nothing about the others */
	if (class == RESPONSE_too_large)
		s->refusing = *model;
	if (s->n_given_up == GIVEN_UP_MAX || s->n_given_up == s->n_questions ||
	    class == RESPONSE_credentials)
		record_status(s,
			      err_set(&err, retry_is_setup_error(class) ? ST_INVALID : ST_DOWN,
				      "%.*s gave no usable response (%.*s); "
				      "check models.%.*s and providers.%.*s",
				      STR_ARG(model->id), STR_ARG(str_cut(why, WHY_BYTES_MAX)),
				      STR_ARG(model->name), STR_ARG(model->provider)),
			      &err);
	drop_question(slot);
}

static void count_request(struct session *s, const struct question *q)
{
	struct grader *grader = s->grader;
	struct err err;

	s->n_in_flight--;
	s->reserved_micro_usd -= q->worst_micro_usd;
	grader->spent_micro_usd += q->cost_micro_usd;
	grader->n_answered += q->state == QUESTION_ANSWERED;
	if (grader->progress)
		progress_show(grader->progress, grader->n_answered, s->n_questions, "%d of %d %s",
			      grader->n_answered, s->n_questions, grader->unit);
	if (grader->hooks->end)
		record_status(s, grader->hooks->end(grader->owner, q, &err), &err);
}

static void request_ended(void *owner, const struct reply *reply)
{
	struct slot *slot = owner;
	struct session *s = slot->session;
	const struct response response =
		permit_read(&slot->permit, slot->question.history.arena, reply);
	int64_t wait_ms = 0;

	slot->question.cost_micro_usd = permit_close(&slot->permit, &response);

	const struct str error = read_response(slot, &response);

	count_request(s, &slot->question);
	if (slot->question.state == QUESTION_ANSWERED) {
		s->n_given_up = 0;
		drop_question(slot);
	} else if (!slot->retry.n_failed && permit_renew_key(&slot->permit, reply)) {
		slot->retry.n_failed++; /* admit() waits for the new key */
	} else if (slot->question.state != QUESTION_CONTINUES &&
		   (wait_ms = plan_retry(slot, &response, error)) < 0) {
		give_up(slot, response.class, error);
	}
	timer_start(slot->timer, MAX(wait_ms, 0), 0);
}

/* Returns false if nothing was sent. */
static bool send_request(struct slot *slot)
{
	struct session *s = slot->session;
	struct grader *grader = s->grader;
	struct question *q = &slot->question;
	bool fits = grader->spent_micro_usd + s->reserved_micro_usd + slot->permit.bill.micro_usd <=
		    grader->budget_micro_usd;
	struct err err;

	q->worst_micro_usd = slot->permit.bill.micro_usd;
	if (!permit_confirm(&slot->permit))
		return false;
	if (fits && grader->hooks->begin &&
	    !record_status(s, grader->hooks->begin(grader->owner, q, &fits, &err), &err))
		return false;
	if (!fits) {
		/* A call in flight usually frees most of its reservation, so wait for it. */
		s->is_over_budget = s->n_in_flight == 0;
		return false;
	}
	struct prompt prompt = PROMPT;
	struct buf body = BUF(REQUEST_BYTES_MAX);

	prompt_write(&q->history, &q->call, &prompt);
	q->call.model->api->request(q->call.model, &prompt, q->call.max_output_tokens, &body);
	prompt_release(&prompt);
	s->n_in_flight++;
	s->reserved_micro_usd += q->worst_micro_usd;
	permit_send(&slot->permit, &body, q->call.model->timeout_ms);
	return true;
}

/* No gate parks or stops a request that belongs to no job and has no cap. */
static void ask(struct slot *slot)
{
	struct call *call = &slot->question.call;

	call->prompt_bytes = prompt_bytes(&slot->question.history, call, nullptr);
	if (call->prompt_bytes == INT64_MAX) {
		give_up(slot, RESPONSE_too_large, STR_OF("the prompt is too large"));
		timer_start(slot->timer, 0, 0);
		return;
	}
	call->reserve_tokens =
		cost_reserve_tokens(call->model, call->prompt_bytes, call->max_output_tokens);
	if (admit(&slot->permit).kind == VERDICT_GO && !send_request(slot)) {
		permit_close(&slot->permit, nullptr);
		timer_start(slot->timer, BUDGET_WAIT_MS, 0);
	}
}

static void advance(void *owner)
{
	struct slot *slot = owner;
	struct session *s = slot->session;

	while (!slot->question.history.arena && s->status == ST_OK && s->n_taken < s->n_questions)
		take_question(slot);
	if (!slot->question.history.arena || s->status != ST_OK || s->is_over_budget) {
		drop_question(slot);
		timer_close(slot->timer);
		if (--s->n_slots_open == 0)
			reactor_stop(s->reactor);
	} else {
		ask(slot);
	}
}

/* This is an error only if it leaves nothing to grade. */
static void report_too_large(struct session *s)
{
	struct err err;

	(void)err_set(&err, ST_INVALID,
		      "%d of %d requests are too large for %.*s; check models.%.*s.context_tokens "
		      "and the profile's long_sources",
		      s->n_too_large, s->n_questions, STR_ARG(s->refusing.id),
		      STR_ARG(s->refusing.name));
	if (s->grader->progress)
		progress_clear(s->grader->progress);
	if (s->n_too_large == s->n_questions)
		record_status(s, ST_INVALID, &err);
	else
		terminal_error(nullptr, 0, "warning", err.text);
}

enum status grader_run(struct grader *grader, int n, struct err *err)
{
	static const struct permit_events events = {.wake = advance, .replied = request_ended};
	const int n_slots = grader->n_slots ? grader->n_slots : SLOTS_DEFAULT;
	struct session s = {.grader = grader,
			    .reactor = reactor_new(),
			    .n_questions = n,
			    .n_slots_open = n_slots,
			    .err = err};
	struct arena *a = arena_new();
	struct slot *slot = arena_array(a, struct slot, n_slots);

	s.gates.services = services_new(s.reactor, grader->settings, n_slots);
	for (int i = 0; s.status == ST_OK && i < MAX(grader->n_model, 1); i++)
		s.status =
			service_connect(service_of(s.gates.services, &grader->model[i]), true, err);
	grader->is_misconfigured = s.status == ST_INVALID;
	for (int i = 0; s.status == ST_OK && i < n_slots; i++) {
		slot[i] = (struct slot){.session = &s,
					.timer = timer_new(s.reactor, advance, &slot[i]),
					.request = {.call = &slot[i].question.call}};
		permit_init(&slot[i].permit, &s.gates, &slot[i].request, &events, &slot[i]);
		timer_start(slot[i].timer, 0, 0);
	}
	if (s.status == ST_OK)
		reactor_run(s.reactor);
	if (s.n_too_large)
		report_too_large(&s);
	grader->is_out_of_money |= s.is_over_budget;
	services_free(s.gates.services);
	reactor_free(s.reactor);
	arena_free(a);
	return s.status;
}
