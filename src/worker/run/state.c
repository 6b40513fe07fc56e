/*
 * worker/run/state.c - the state machine of a job in memory: what a job can be waiting for, and
 * what wakes it. A job is in exactly one state of the table below, and only run_move() changes
 * it.
 *
 * A job computes a step, stores it, and only then acts on it. Before it sends a request, it needs a
 * permit from the gates (admit/admit.c), and commits an intent: a record that the request may be
 * billed. This is the happy path, where the gates are open and each step includes the next intent:
 *
 *	NEW -> STORING_JOB -> CALLING -> STEPPING -> STORING_STEP -> CALLING -> ...
 *	                                    '-> ENDING -> STORING_STEP -> GONE
 *
 * The other paths:
 *
 *  - A gate is closed. ADMITTING -> STORING_INTENT -> CALLING, or PARKING if the wait is long.
 *  - The batch is paused, or the worker is full. STORING_JOB -> PARKING, without a step.
 *  - An attempt fails. STORING_FAILURE -> BACKING_OFF -> ADMITTING, until the loop gets the failure
 *    as its input. DIAGNOSING comes first if a probe, a short test request, must find the cause.
 *  - The job is canceled or expires. It goes to STEPPING with the input `stopped`.
 *  - The job passes after it was canceled or replaced. It returns to ENDING, and is not released.
 *  - PostgreSQL is down. The job stays in its state while the write is retried.
 *  - PostgreSQL rejects the job's data. It ends as `poison`.
 *  - The job is parked, and leaves memory. The table in parking.c says why, and what wakes it. Any
 *    worker may then adopt it, and it comes back through REPLAYING.
 *  - The call goes through a provider batch (batch_call.c). The job is parked with its request, and
 *    the result takes it from REPLAYING to STEPPING or STORING_FAILURE.
 *  - The worker dies. The others adopt its jobs in the same way.
 *
 * The delivery guarantees follow from the table. A job has at most one write in flight, because it
 * has one state. A write is never interrupted, because no state that waits for one has a `recheck`.
 * No request is sent before its intent is stored, because only a commit leads to CALLING. And no
 * permit leaks, because run_move() closes it on entering any state that has no use for it.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/log.h"

/* How long due jobs may run before the event loop polls again. */
enum { TURN_MS = 1 };

enum wait {
	FOR_NOTHING,
	FOR_TURN,   /* of the event loop, so that a large job does not delay the others for long */
	FOR_COMMIT, /* the end of the audit trail's next transaction */
	FOR_GATE,   /* a slot, budget, or the worker's lease, database or API key */
	FOR_REPLY,  /* of a model or a tool, or its timeout */
	FOR_PROBE,  /* the result of a probe, which `recheck` finds */
	FOR_RELOAD, /* of the profile files, which `recheck` finds too */
	FOR_TIMER,
};

struct state {
	enum wait waits_for;
	void (*enqueue)(struct run *); /* adds a FOR_COMMIT state's work to that transaction */
	run_handler *wake;	       /* runs when the wait is over */
	/* Runs twice a second, after each probe and when a batch changes. It may end the wait. */
	run_handler *recheck;
	bool has_permit; /* otherwise the permit is closed in this state */
	unsigned next;	 /* the states that may follow, besides RUN_GONE */
};

static void find_profile(struct run *), open_batch(struct run *), follow_row(struct run *),
	write_job(struct run *), resend_result(struct run *), write_step(struct run *),
	write_attempt(struct run *), write_parking(struct run *);

#define NAME(name) #name,
static const char *const state_names[] = {RUN_STATES(NAME) nullptr};

#define TO(name) (1u << RUN_##name)
#define AFTER_FIRST_STEP (TO(STORING_JOB) | TO(ENDING))
#define AFTER_STEP (TO(STORING_STEP) | TO(ENDING))
#define AFTER_GATES (TO(STORING_INTENT) | TO(ADMITTING) | TO(PARKING) | TO(STEPPING))
#define AFTER_INTENT (TO(CALLING) | TO(WITHDRAWING) | TO(STEPPING))

/* NOLINTBEGIN(misc-redundant-expression): the sets AFTER_* overlap. */
/* clang-format off */
static const struct state states[N_RUN_STATES] = {
	/* A message or an orphan has just arrived. */
	[RUN_NEW] = {FOR_NOTHING, .next = AFTER_FIRST_STEP | TO(FINDING_PROFILE) |
					  TO(LOADING_PROFILE) | TO(OPENING_BATCH) |
					  TO(FOLLOWING) | TO(REPLAYING)},

	/* The message pins a profile version that this worker has not loaded. */
	[RUN_FINDING_PROFILE] = {FOR_COMMIT, find_profile, intake_start, .next = AFTER_FIRST_STEP},

	/* The message names a profile whose file was saved a moment ago. */
	[RUN_LOADING_PROFILE] = {FOR_RELOAD, .recheck = intake_after_reload,
				 .next = AFTER_FIRST_STEP},

	/* The message is an event of a mapped topic, and the database chooses its batch. It
	 * chooses again if that batch has been released or canceled meanwhile. */
	[RUN_OPENING_BATCH] = {FOR_COMMIT, open_batch, intake_join_batch,
			       .next = AFTER_FIRST_STEP | TO(OPENING_BATCH)},

	/* Its mapping follows the row, so the database replaces or cancels the row's job, and
	 * chooses the revision too. If the job is rejected after that, it comes back to cancel. */
	[RUN_FOLLOWING] = {FOR_COMMIT, follow_row, intake_followed,
			   .next = AFTER_FIRST_STEP | TO(FOLLOWING)},

	/* The message is read again, because the database has corrected its source, batch,
	 * hold, previous revision or first text, or has found it superseded, canceled or
	 * paused. */
	[RUN_REREADING] = {FOR_TURN, .wake = intake_read,
			   .next = AFTER_FIRST_STEP | TO(FOLLOWING) | TO(OPENING_BATCH)},

	/* The message is a duplicate that asks for its job's result, which is queued again. */
	[RUN_RESENDING] = {FOR_COMMIT, resend_result, intake_resent, .next = 0},

	/* The job was taken over. Each turn feeds one stored step to its loop. */
	[RUN_REPLAYING] = {FOR_TURN, .wake = resume_replay,
			   .next = TO(REPLAYING) | AFTER_STEP | TO(PARKING) | TO(STEPPING) |
				   TO(STORING_FAILURE)},

	/* The loop has an input: a response, a failure or a reason to stop. */
	[RUN_STEPPING] = {FOR_TURN, .wake = step_compute, .next = AFTER_STEP},

	/* The last step is computed, and the job's final events are not. */
	[RUN_ENDING] = {FOR_TURN, .wake = step_add_final_events,
			.next = TO(STORING_JOB) | TO(STORING_STEP)},

	/* The job is stored with its first step, unless it turns out to be a duplicate. */
	[RUN_STORING_JOB] = {FOR_COMMIT, write_job, intake_stored, .has_permit = true,
			     .next = AFTER_INTENT | AFTER_GATES | TO(REREADING) | TO(ENDING) |
				     TO(FOLLOWING) | TO(RESENDING)},

	/* A later step is stored. Its permit is open if the step includes the next intent. */
	[RUN_STORING_STEP] = {FOR_COMMIT, write_step, act_on_step, .has_permit = true,
			      .next = AFTER_INTENT | AFTER_GATES | TO(ENDING)},

	/* A gate makes the call wait. */
	[RUN_ADMITTING] = {FOR_GATE, .wake = call_admit, .recheck = call_screen, .has_permit = true,
			   .next = AFTER_GATES},

	/* The call has its permit, and a row announces its request. */
	[RUN_STORING_INTENT] = {FOR_COMMIT, write_attempt, call_intent_stored, .has_permit = true,
				.next = AFTER_INTENT},

	/* A gate closed while the intent was being stored, so another row withdraws it. */
	[RUN_WITHDRAWING] = {FOR_COMMIT, write_attempt, call_withdrawn, .next = AFTER_GATES},

	/* The request is in flight. */
	[RUN_CALLING] = {FOR_REPLY, .wake = call_replied, .recheck = call_stop_if_unwanted,
			 .has_permit = true, .next = TO(STEPPING) | TO(STORING_FAILURE)},

	/* The attempt has failed, and a row closes its intent. */
	[RUN_STORING_FAILURE] = {FOR_COMMIT, write_attempt, call_failure_stored,
				 .next = TO(DIAGNOSING) | TO(BACKING_OFF) | TO(PARKING) |
					 TO(STEPPING)},

	/* A probe will show whether the request or the model caused that failure. */
	[RUN_DIAGNOSING] = {FOR_PROBE, .recheck = call_diagnose,
			    .next = TO(BACKING_OFF) | TO(PARKING) | TO(STEPPING)},

	/* The next attempt is less than a minute away. */
	[RUN_BACKING_OFF] = {FOR_TIMER, .wake = call_admit, .recheck = call_screen,
			     .next = AFTER_GATES},

	/* The job faces a long wait (parking.c), and its queue row is released. */
	[RUN_PARKING] = {FOR_COMMIT, write_parking, parking_stored, .next = 0},

	/* The job has ended or is parked, the message is not a job, or the worker is exiting. */
	[RUN_GONE] = {FOR_NOTHING, .next = 0},
};
/* clang-format on */
/* NOLINTEND(misc-redundant-expression) */

bool run_state_is_busy(enum run_state state)
{
	const enum wait wait = states[state].waits_for;

	return wait == FOR_TURN || wait == FOR_COMMIT || wait == FOR_REPLY;
}

/* ---- what wakes a job ---- */

static void wake(struct run *r, struct run_event event)
{
	run_move(r, states[r->state].wake(r, &event));
}

static void on_commit(void *owner, enum stored how, const struct stored_detail *detail)
{
	wake(owner, (struct run_event){.stored = how, .detail = detail});
}

static void on_gate_or_timer(void *owner)
{
	wake(owner, (struct run_event){0});
}

static void on_reply(void *owner, const struct reply *reply)
{
	wake(owner, (struct run_event){.reply = reply});
}

void runs_take_turns(void *owner)
{
	struct runs *runs = owner;
	const int64_t begin_ms = clock_mono_ms();
	struct run *r;

	while ((r = TAILQ_FIRST(&runs->due)) && clock_mono_ms() - begin_ms < TURN_MS)
		wake(r, (struct run_event){0});
	if (r)
		reactor_wake(runs->config.reactor);
}

void run_recheck(struct run *r)
{
	run_handler *recheck = states[r->state].recheck;
	const enum run_state state = recheck ? recheck(r, &(struct run_event){0}) : r->state;

	if (state != r->state)
		run_move(r, state);
}

/* ---- writes ---- */

static void find_profile(struct run *r)
{
	trail_find_profile(r->runs->config.trail, r->job->profile_version, on_commit, r);
}

static void open_batch(struct run *r)
{
	const struct daily_batch daily = intake_daily_batch(r);

	trail_open_batch(r->runs->config.trail, &daily, r->message->offset, on_commit, r);
}

static void follow_row(struct run *r)
{
	trail_follow(r->runs->config.trail, &r->following->event, on_commit, r);
}

static void write_job(struct run *r)
{
	struct intake in = {.job = &r->row,
			    .is_stopped = r->request.is_replaced || r->request.is_canceled,
			    .placement = r->placement,
			    .first = r->has_first_step ? &r->rows : nullptr,
			    .profile = r->profile};

	job_key(r->job, in.key);
	if (r->before)
		in.kept_from = r->before->standing.from_no;
	trail_intake(r->runs->config.trail, &in, on_commit, r);
}

static void resend_result(struct run *r)
{
	trail_resend(r->runs->config.trail, r->resent_no, on_commit, r);
}

static void write_step(struct run *r)
{
	trail_step(r->runs->config.trail, &r->rows, on_commit, r);
}

static void write_attempt(struct run *r)
{
	trail_attempt(r->runs->config.trail, &r->call.attempt, r->request_rows, on_commit, r);
}

static void write_parking(struct run *r)
{
	trail_park(r->runs->config.trail, &r->parking, on_commit, r);
}

/* ---- moving ---- */

/* The permit counts the job's request. A job that is being parked no longer counts, or the memory
 * gate would park every job that asks in the meantime. */
static void count_bytes(struct run *r)
{
	const bool stays = r->state != RUN_PARKING && r->state != RUN_GONE;
	const size_t bytes = stays ? arena_bytes(r->arena) + r->response.cap : 0;

	r->runs->gates.bytes += bytes - r->bytes;
	r->bytes = bytes;
}

/* Tells the observers of a wait that can be long, once the job moves on. */
static void report_wait(struct run *r, enum run_state next)
{
	static const char *const reasons[N_RUN_STATES] = {
		[RUN_ADMITTING] = "admission",
		[RUN_DIAGNOSING] = "probe",
		[RUN_BACKING_OFF] = "backoff",
	};

	if (reasons[next] == r->wait.reason)
		return;
	r->wait.end_ms = clock_unix_ms();
	if (r->wait.reason)
		observe(r->runs->config.observers, waited, &r->row, &r->wait);
	r->wait = (struct observed_wait){.reason = reasons[next], .begin_ms = r->wait.end_ms};
}

static void end_wait(struct run *r)
{
	if (states[r->state].waits_for == FOR_TURN)
		TAILQ_REMOVE(&r->runs->due, r, due);
	timer_close(r->backoff);
	r->backoff = nullptr;
}

/* For a gate, a reply or a probe, the handler has already asked for what the job waits for. */
static void begin_wait(struct run *r)
{
	const struct state *state = &states[r->state];
	struct reactor *reactor = r->runs->config.reactor;

	if (state->waits_for == FOR_COMMIT) {
		state->enqueue(r);
	} else if (state->waits_for == FOR_TURN) {
		TAILQ_INSERT_TAIL(&r->runs->due, r, due);
		reactor_wake(reactor);
	} else if (state->waits_for == FOR_TIMER) {
		r->backoff = timer_new(reactor, on_gate_or_timer, r);
		timer_start(r->backoff, run_backoff_ms(r), 0);
	}
}

static void run_free(struct run *r)
{
	lane_leave(&r->request, r->out.finished);
	run_forget_number(r);
	LIST_REMOVE(r, link);
	r->runs->n_runs--;
	buf_release(&r->response);
	prompt_release(&r->prompt);
	run_drop_request(r);
	if (r->orphan)
		orphan_free(r->orphan);
	arena_free(r->arena);
}

void run_move(struct run *r, enum run_state state)
{
	if (state != RUN_GONE && !(states[r->state].next & 1u << state))
		BUG("job %lld cannot move from %s to %s", (long long)r->job_no,
		    state_names[r->state], state_names[state]);
	log_debug("job_moved", L_INT("job_no", r->job_no), L_STR("from", state_names[r->state]),
		  L_STR("to", state_names[state]), L_OPTIONAL("trace_id", r->row.trace_id));
	report_wait(r, state);
	end_wait(r);
	if (!states[state].has_permit)
		permit_close(&r->permit, nullptr);

	r->runs->n_in_state[r->state]--;
	r->state = state;
	count_bytes(r);
	if (state == RUN_GONE) {
		run_free(r);
		return;
	}
	r->runs->n_in_state[state]++;
	begin_wait(r);
}

struct run *run_new(struct runs *runs)
{
	static const struct permit_events events = {.wake = on_gate_or_timer, .replied = on_reply};
	struct arena *a = arena_new();
	struct run *r = arena_alloc(a, sizeof(*r));

	r->runs = runs;
	r->arena = a;
	buf_init(&r->response, RESPONSE_BYTES_MAX);
	buf_init(&r->body, REQUEST_BYTES_MAX);
	r->prompt = PROMPT;
	permit_init(&r->permit, &runs->gates, &r->request, &events, r);
	LIST_INSERT_HEAD(&runs->all, r, link);
	runs->n_runs++;
	runs->n_in_state[RUN_NEW]++;
	return r;
}
