/*
 * worker/review/reviews.c - stores the decisions that arrive via Kafka, settles reviews that are
 * due, and releases held outputs.
 *
 * It runs the transactions of db/coordinator/reviews.h and outputs.h in turn, and renders their
 * outputs and events.
 *
 * Failure modes:
 *
 *  - A message is invalid, or the database rejects the decision. It becomes a dead letter.
 *  - A check or a tool rejects an edit, or the output cannot be rendered because the job or its
 *    profile version is unreadable. The decision is revoked, and the review stays open.
 *  - A statement fails, the connection breaks, or the worker dies. The whole transaction is
 *    retried.
 */
#include "reviews.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "base/os/log.h"
#include "core/job/excerpts.h"
#include "edit_tools.h"
#include "io/db/coordinator/outputs.h"
#include "io/db/coordinator/reviews.h"
#include "round.h"

#include <sys/queue.h>

enum {
	/* Claim nothing while this many events, or bytes of them, are pending. */
	UNPUBLISHED_MAX = 1024,
	UNPUBLISHED_BYTES_MAX = 32 << 20,
	MESSAGE_RETRY_MS = 2000,
};

/* A message of the decisions topic. */
struct waiting {
	STAILQ_ENTRY(waiting) link;
	struct arena *arena; /* holds this struct and the record */
	struct record record;
	struct str json, job_no;
	int64_t due_mono_ms; /* never before that of an earlier message about the same job */
	int64_t awaited_no;  /* as in struct decision_result */
};

enum transaction { STORE_MESSAGE, SETTLE_REVIEWS, SETTLE_OUTPUTS, N_TRANSACTIONS };

struct reviews {
	struct reviews_config config;
	struct edit_tools *tools;
	STAILQ_HEAD(, waiting) waiting;
	int n_waiting;
	size_t waiting_bytes;
	bool has_due_reviews, has_due_outputs; /* perhaps; only a poll can tell */
	bool is_stopped, is_running;
	enum transaction last; /* the one that is running, if any is */
};

static void start_next(struct reviews *reviews);

static void publish(struct reviews *reviews, const struct outbox_row *event)
{
	if (!publisher_has(reviews->config.publisher, event->job_no, event->kind))
		publisher_add(reviews->config.publisher, event, nullptr);
}

/* ---- outputs ---- */

/* Returns NULL and sets either *refusal or review->awaits_tools unless the decision may take effect
 * now. */
static const struct output *make_output(struct reviews *reviews, struct arena *a,
					struct review *review, struct decision_refusal *refusal)
{
	/* An approval runs no checks, so it is still possible after edits have caused crashes. */
	const int crashes_max = review->decision.body.p ? CRASHES_MAX : 2 * CRASHES_MAX;
	struct profiles *profiles = reviews->config.profiles;
	const struct profile *profile;
	struct job job;
	struct err err;

	*refusal = (struct decision_refusal){
		STR("unchecked"), .detail = STR("the job has crashed workers too often")};
	if (review->n_crash >= crashes_max)
		return nullptr;
	if (review->decision.body.p)
		failpoint("edit", review->decision.body);
	if (profiles_pinned(profiles, review->job.profile_sha, review->profile_json, &profile,
			    &err) != ST_OK) {
		refusal->detail = arena_str(a, str_c(err.text));
		return nullptr;
	}
	if (!job_load(a, &review->job, profile, &job, &err)) {
		refusal->detail = STR_OF(JOB_UNREADABLE);
		return nullptr;
	}
	excerpts_restore(a, &job.spec, review->excerpts);

	const struct output *output = decision_output(a, profile, &job, &review->ending, refusal);

	if (!output || !review->decision.body.p || profile->n_tool == 0 ||
	    tools_are_overridden(decision_override_names(a, review->decision.override)))
		return output;
	review->awaits_tools =
		!edit_tools_ask(reviews->tools, a, profile, &review->decision, refusal);
	return review->awaits_tools || refusal->reason.p ? nullptr : output;
}

/* Sets the output of a pending approval or edit, or else its refusal. */
static void render(void *owner, struct arena *a, struct review *review)
{
	struct reviews *reviews = owner;
	struct decision_refusal refusal;

	crash_note_set(reviews->config.crash_note, nullptr, review->job.job_no);
	review->ending.output = make_output(reviews, a, review, &refusal);
	crash_note_set(reviews->config.crash_note, nullptr, 0);
	if (review->ending.output || review->awaits_tools)
		return;
	log_warn("decision_refused", L_JOB(&review->job), L_STRN("reason", refusal.reason),
		 L_STRN("detail", refusal.detail));
	review->refusal = refusal;
}

/* ---- reviews that are due ---- */

static struct str busy_jobs(void *owner, struct arena *a)
{
	return edit_tools_busy_jobs(((struct reviews *)owner)->tools, a);
}

static void on_tools_finished(void *owner)
{
	struct reviews *reviews = owner;

	reviews->has_due_reviews = true;
	start_next(reviews);
}

static void settle(void *owner, struct arena *a, struct review *review)
{
	struct reviews *reviews = owner;
	const bool is_decided = !review->ending.closed_reason.p;

	if (is_decided && verdict_has_output(review->decision.verdict))
		render(reviews, a, review);
	if (review->refusal.reason.p || review->awaits_tools)
		return;
	if (is_decided && str_is(review->decision.verdict, "revise")) {
		const struct sent_back back = {.job = &review->job,
					       .text = review->ending.text,
					       .note = review->decision.note,
					       .excerpts = review->excerpts,
					       .round_no = review->round_no,
					       .at_ms = review->ending.at_ms};

		review->round =
			round_after(a, &back, coordinator_worker_id(reviews->config.coordinator));
	}
	review->n_event =
		decision_events(a, &review->ending,
				str_c(reviews->config.settings->kafka_topic_prefix), review->event);
}

static void on_settled(void *owner, const struct review *settled, int n, bool may_be_more)
{
	struct reviews *reviews = owner;

	for (int k = 0; k < n; k++) {
		const struct review *review = &settled[k];
		const struct str reason = review->ending.closed_reason.p
						  ? review->ending.closed_reason
						  : review->decision.verdict;

		if (!review->n_event)
			continue;
		observe(reviews->config.observers, review_ended, review, reason);
		for (int i = 0; i < review->n_event; i++)
			publish(reviews, &review->event[i]);
	}
	reviews->has_due_reviews |= may_be_more;
	reviews->is_running = false;
	start_next(reviews);
}

/* ---- held and withdrawn outputs ---- */

static void settle_output(void *owner, struct arena *a, struct claimed_output *output)
{
	struct reviews *reviews = owner;

	failpoint("release", output->job.id);
	if (output->round_no == ROW_NULL) {
		output->event = release_event(a, &output->change,
					      str_c(reviews->config.settings->kafka_topic_prefix));
		return;
	}
	const struct sent_back back = {.job = &output->job,
				       .text = output->change.text,
				       .note = output->note,
				       .failed_spot_check = true,
				       .doubt = output->doubt,
				       .excerpts = output->excerpts,
				       .round_no = output->round_no,
				       .at_ms = output->change.at_ms};

	output->round = round_after(a, &back, coordinator_worker_id(reviews->config.coordinator));
}

static void on_outputs_settled(void *owner, const struct claimed_output *output, int n,
			       bool may_be_more)
{
	struct reviews *reviews = owner;

	for (int i = 0; i < n; i++)
		if (!output[i].round)
			publish(reviews, &output[i].event);
	reviews->has_due_outputs |= may_be_more;
	reviews->is_running = false;
	start_next(reviews);
}

/* ---- messages ---- */

static void drop_message(struct reviews *reviews)
{
	struct waiting *w = STAILQ_FIRST(&reviews->waiting);

	STAILQ_REMOVE_HEAD(&reviews->waiting, link);
	reviews->n_waiting--;
	reviews->waiting_bytes -= arena_bytes(w->arena);
	arena_free(w->arena);
}

/* Moves the longest-due message to the front. Returns false if none is due. */
static bool pick_message(struct reviews *reviews)
{
	struct waiting *next = nullptr;

	for (struct waiting *w = STAILQ_FIRST(&reviews->waiting); w; w = STAILQ_NEXT(w, link)) {
		/* This edit is already stored, so a later message may pass it, and undo it. */
		if (w->awaited_no && edit_tools_are_busy_with(reviews->tools, w->awaited_no))
			continue;
		if (!next || w->due_mono_ms < next->due_mono_ms)
			next = w;
	}
	if (!next || next->due_mono_ms > clock_mono_ms())
		return false;
	STAILQ_REMOVE(&reviews->waiting, next, waiting, link);
	STAILQ_INSERT_HEAD(&reviews->waiting, next, link);
	return true;
}

/* The first message has failed. Delays all messages about its job; others overtake them. */
static void postpone_messages(struct reviews *reviews)
{
	struct waiting *failed = STAILQ_FIRST(&reviews->waiting);
	const int64_t due_mono_ms = clock_mono_ms() + MESSAGE_RETRY_MS;

	for (struct waiting *w = failed; w; w = STAILQ_NEXT(w, link))
		if (str_eq(w->job_no, failed->job_no))
			w->due_mono_ms = due_mono_ms;
}

static void settle_message(struct reviews *reviews, const struct decision_result *result)
{
	struct record m = STAILQ_FIRST(&reviews->waiting)->record;

	if (result->redacted_value.p)
		m = (struct record){.topic = m.topic,
				    .partition = m.partition,
				    .offset = m.offset,
				    .value = result->redacted_value};
	if (result->reason.p)
		dead_letters_add(reviews->config.dead_letters,
				 &(struct bad_message){.message = &m,
						       .reason = result->reason,
						       .detail = result->detail});
	else
		reviews->config.settled(reviews->config.owner, &m, SETTLED_DECISION);
	drop_message(reviews);
}

/* The message of an edit waits for the tools, so that its dead letter can have their findings. */
static void on_message_stored(void *owner, const struct decision_result *result)
{
	struct reviews *reviews = owner;

	if (result->awaited_no)
		STAILQ_FIRST(&reviews->waiting)->awaited_no = result->awaited_no;
	else
		settle_message(reviews, result);
	reviews->is_running = false;
	start_next(reviews);
}

void reviews_message(struct reviews *reviews, const struct record *m)
{
	struct arena *a = arena_new();
	struct waiting *w = arena_alloc(a, sizeof(*w));
	struct err err = {0};

	crash_note_set(reviews->config.crash_note, m, 0);
	const enum dead_reason reason = decision_read(a, m, &w->json, &w->job_no, &err);
	crash_note_set(reviews->config.crash_note, nullptr, 0);
	if (reason != DEAD_NONE) {
		dead_letters_add(reviews->config.dead_letters,
				 &(struct bad_message){.message = m,
						       .reason = str_c(dead_names[reason]),
						       .detail = str_c(err.text)});
		arena_free(a);
		return;
	}
	w->arena = a;
	w->record = *record_copy(a, m);
	w->due_mono_ms = clock_mono_ms();
	for (struct waiting *old = STAILQ_FIRST(&reviews->waiting); old;
	     old = STAILQ_NEXT(old, link))
		if (old->due_mono_ms > w->due_mono_ms && str_eq(old->job_no, w->job_no))
			w->due_mono_ms = old->due_mono_ms;
	STAILQ_INSERT_TAIL(&reviews->waiting, w, link);
	reviews->n_waiting++;
	reviews->waiting_bytes += arena_bytes(a);
	start_next(reviews);
}

/* ---- scheduling ---- */

/* Returns false if this transaction has nothing to do. */
static bool start(struct reviews *reviews, enum transaction which)
{
	static const struct output_events events = {.settle = settle_output,
						    .settled = on_outputs_settled};
	struct coordinator *coordinator = reviews->config.coordinator;
	const bool may_publish = publisher_count(reviews->config.publisher) < UNPUBLISHED_MAX &&
				 publisher_bytes(reviews->config.publisher) < UNPUBLISHED_BYTES_MAX;

	if (which != SETTLE_OUTPUTS && edit_tools_are_full(reviews->tools))
		return false;
	if (which == STORE_MESSAGE && pick_message(reviews)) {
		coordinator_store_decision(coordinator, STAILQ_FIRST(&reviews->waiting)->json);
	} else if (which == SETTLE_REVIEWS && reviews->has_due_reviews && may_publish) {
		reviews->has_due_reviews = false;
		coordinator_settle_reviews(coordinator);
	} else if (which == SETTLE_OUTPUTS && reviews->has_due_outputs && may_publish) {
		reviews->has_due_outputs = false;
		coordinator_settle_outputs(coordinator, &events, reviews);
	} else {
		return false;
	}
	return true;
}

/* The transactions take turns. */
static void start_next(struct reviews *reviews)
{
	if (reviews->is_stopped || !coordinator_worker_id(reviews->config.coordinator))
		return;
	for (int i = 0; i < N_TRANSACTIONS && !reviews->is_running; i++) {
		reviews->last = (reviews->last + 1) % N_TRANSACTIONS;
		reviews->is_running = start(reviews, reviews->last);
	}
}

/* The next tick continues. */
static void on_failed(void *owner)
{
	struct reviews *reviews = owner;

	reviews->is_running = false;
	if (reviews->last == STORE_MESSAGE)
		postpone_messages(reviews);
}

struct reviews *reviews_new(const struct reviews_config *c)
{
	static const struct review_events events = {.check_edit = render,
						    .settle = settle,
						    .busy_jobs = busy_jobs,
						    .stored = on_message_stored,
						    .settled = on_settled,
						    .failed = on_failed};
	struct reviews *reviews = mem_new(struct reviews);

	reviews->config = *c;
	reviews->tools = edit_tools_new(c->services, c->profiles, on_tools_finished, reviews);
	STAILQ_INIT(&reviews->waiting);
	coordinator_watch_reviews(c->coordinator, &events, reviews);
	return reviews;
}

void reviews_tick(struct reviews *reviews)
{
	edit_tools_sweep(reviews->tools);
	reviews->has_due_reviews = reviews->has_due_outputs = true;
	start_next(reviews);
}

void reviews_stop(struct reviews *reviews)
{
	reviews->is_stopped = true;
}

bool reviews_busy(const struct reviews *reviews)
{
	return reviews->is_running &&
	       coordinator_reviews_are_connected(reviews->config.coordinator);
}

int reviews_n_waiting(const struct reviews *reviews)
{
	return reviews->n_waiting;
}

size_t reviews_bytes(const struct reviews *reviews)
{
	return reviews->waiting_bytes;
}

void reviews_free(struct reviews *reviews)
{
	if (!reviews)
		return;
	coordinator_abandon_reviews(reviews->config.coordinator);
	while (reviews->n_waiting)
		drop_message(reviews);
	edit_tools_free(reviews->tools);
	free(reviews);
}
