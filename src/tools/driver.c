/*
 * tools/driver.c - runs jobs concurrently with the worker's own code, so that the same rate
 * limits, retries and budgets apply.
 *
 * The audit trail acknowledges each step without storing it. Where a worker would park a job, such
 * as for an invalid API key or an outage, the whole run ends with an error. Only rate limits are
 * waited out.
 */
#include "driver.h"

#include "base/core/array.h"
#include "base/os/clock.h"
#include "base/os/speedup.h"
#include "base/os/terminal.h"
#include "base/time/duration.h"
#include "io/llm/api/api.h"
#include "io/llm/probe.h"
#include "io/llm/retry.h"

#include <signal.h>
#include <sys/param.h>

enum { PROGRESS_MS = 250, SLOW_CALL_MS = 20 * SECOND_MS };

/* A job that has started and has not ended. */
struct slot {
	int64_t job_no; /* its position from 1, and its message's offset; 0: the slot is free */
	enum role role; /* of its latest attempt */
	struct str model_id;
	int64_t sent_mono_ms; /* of that attempt, while it is in flight; otherwise 0 */
};

struct driver {
	struct context *ctx;
	const struct driver_options *options;
	const struct driver_hooks *hooks;
	const char *name; /* of the command, for its errors */
	struct reactor *reactor;
	struct runs *runs;
	struct slot slot[TRIAL_JOBS_MAX];
	int64_t n_started, n_ended;
	int64_t arriving_no;	      /* the number of the job whose message is being read */
	struct call_failure *failure; /* the latest of each model, in the order of the settings */
	const struct call_failure *last_failure; /* of any model */
	int64_t limited_mono_ms;   /* the first rate limit since the last answer, or 0 */
	int64_t announced_mono_ms; /* the end of the last wait that was announced */
	bool has_reported[N_RESPONSE_CLASSES];
	bool has_reported_slow_call;
	bool is_over;
	int signal_no; /* that has interrupted the run, or 0 */
	int exit_status;
};

static struct slot *slot_of(struct driver *d, int64_t job_no)
{
	for (struct slot *slot = d->slot; slot < d->slot + TRIAL_JOBS_MAX; slot++)
		if (slot->job_no == job_no)
			return slot;
	BUG("job %lld has no slot", (long long)job_no);
}

static struct call_failure *failure_of(const struct driver *d, const struct model *m)
{
	struct services *services = runs_services(d->runs);

	return &d->failure[service_of(services, m) - services->model];
}

/* ---- starting and stopping ---- */

static void stop(struct driver *d, int exit_status)
{
	d->exit_status = exit_status;
	runs_stop(d->runs);
	reactor_stop(d->reactor);
}

static void print_error(struct driver *d, const struct call_failure *failure, struct str advice)
{
	progress_clear(&d->ctx->progress);
	terminal_error(
		nullptr, 0, d->name,
		arena_printf(d->ctx->a, "%.*s; %.*s", STR_ARG(failure->cause), STR_ARG(advice)).p);
	if (failure->body.n)
		terminal_error(nullptr, 0, "  response", failure->body.p);
}

/* Only the first error is printed, because the other jobs are about to meet it too. */
static void fail(struct driver *d, int exit_status, const struct call_failure *failure,
		 struct str advice)
{
	if (d->exit_status != EXIT_DONE)
		return;
	print_error(d, failure, advice);
	stop(d, exit_status);
}

static void interrupt(void *owner, int signal_no)
{
	struct driver *d = owner;

	if (!d->signal_no)
		d->signal_no = signal_no;
	if (!d->is_over) /* otherwise only the spans are being flushed */
		stop(d, EXIT_TEMPORARY);
}

/* Near the end of the budget, fewer jobs run at once, so that it buys finished ones. */
static bool may_start(const struct driver *d)
{
	const struct local_budget *budget = d->options->budget;
	const int64_t n_running = d->n_started - d->n_ended;

	if (d->exit_status != EXIT_DONE || d->n_started == d->options->n_job ||
	    n_running == TRIAL_JOBS_MAX)
		return false;
	if (!budget || n_running == 0)
		return true;
	return budget->has_seen_bill && (n_running + 1) * budget->largest_bill_micro_usd <=
						budget->micro_usd - budget->spent_micro_usd;
}

static void start_job(struct driver *d)
{
	struct arena *a = arena_new();
	const struct str message = d->hooks->start(d->options->owner, d->n_started++, a);
	const struct record record = {
		.topic = STR_OF("try"), .offset = d->n_started, .value = message};

	*slot_of(d, 0) = (struct slot){.job_no = d->n_started};
	if (message.p)
		runs_message(d->runs, &record, 0);
	reactor_wake(d->reactor);
	arena_free(a);
}

/* Runs in each turn of the event loop. */
static void advance(void *owner)
{
	struct driver *d = owner;
	const int of_owner = d->hooks->turn(d->options->owner);

	if (of_owner != EXIT_DONE)
		stop(d, of_owner);
	if (d->exit_status == EXIT_DONE && d->options->budget && d->options->budget->is_exhausted)
		stop(d, EXIT_PAUSED);
	while (may_start(d))
		start_job(d);
	if (d->n_ended == d->options->n_job)
		reactor_stop(d->reactor);
}

/* A server that hangs would otherwise leave the user without a word for minutes. */
static void report_slow_call(struct driver *d, const struct slot *slot)
{
	if (d->has_reported_slow_call || !slot->sent_mono_ms ||
	    clock_mono_ms() - slot->sent_mono_ms < SLOW_CALL_MS)
		return;
	d->has_reported_slow_call = true;
	progress_clear(&d->ctx->progress);
	terminal_error(nullptr, 0, d->name,
		       arena_printf(d->ctx->a, "still waiting for the %s (%.*s) after %d s",
				    role_names[slot->role], STR_ARG(slot->model_id),
				    (int)(SLOW_CALL_MS / SECOND_MS))
			       .p);
}

static void show_progress(void *owner)
{
	struct driver *d = owner;

	if (!d->ctx->progress.is_terminal && !d->options->logs_progress)
		return;
	for (int i = 0; i < TRIAL_JOBS_MAX; i++)
		report_slow_call(d, &d->slot[i]);
	progress_show_count(&d->ctx->progress, d->n_ended, d->options->n_job, "jobs");
}

/* ---- the hooks ---- */

static void replied(void *owner, int64_t job_no, const struct response *response, struct str body)
{
	struct driver *d = owner;

	if (d->hooks->replied)
		d->hooks->replied(d->options->owner, job_no - 1, response, body);
}

static void stepped(void *owner, const struct step_rows *rows, const struct loop_output *out,
		    const struct history *h)
{
	struct driver *d = owner;
	struct slot *slot = slot_of(d, rows->step.job_no);

	slot->sent_mono_ms = 0; /* a deadline may have stopped the job during its call */
	if (input_read(rows->step.input) == INPUT_responded)
		d->limited_mono_ms = 0;
	d->hooks->stepped(d->options->owner, slot->job_no - 1, rows, out, h);
	if (!rows->outcome)
		return;
	slot->job_no = 0;
	d->n_ended++;
}

static void attempt_began(void *owner, const struct job_row *row, const struct call *call,
			  struct str request)
{
	struct driver *d = owner;

	*slot_of(d, row->job_no) =
		(struct slot){row->job_no, call->role, call->model->id, clock_mono_ms()};
	if (d->hooks->attempt_began)
		d->hooks->attempt_began(d->options->owner, row->job_no - 1, call, request);
}

static void attempt_ended(void *owner, const struct job_row *row,
			  const struct observed_attempt *attempt)
{
	struct driver *d = owner;

	slot_of(d, row->job_no)->sent_mono_ms = 0;
	if (d->hooks->attempt_ended)
		d->hooks->attempt_ended(d->options->owner, row->job_no - 1, attempt->ending);
}

static struct str describe_failure(struct arena *a, const struct slot *slot,
				   const struct response *response, int http_status)
{
	struct buf text = BUF(RESPONSE_BYTES_MAX);

	if (slot->role == ROLE_TOOL)
		buf_printf(&text, "a call to %.*s failed", STR_ARG(slot->model_id));
	else
		buf_printf(&text, "the %s's call to %.*s failed: %s", role_names[slot->role],
			   STR_ARG(slot->model_id), response_class_names[response->class]);
	if (http_status)
		buf_printf(&text, " (HTTP %d)", http_status);
	if (response->detail.n)
		buf_printf(&text, ": %.*s", STR_ARG(response->detail));
	return arena_take(a, &text);
}

/* Announces each wait once, however many jobs share it, or ends the run if it is too long. */
static void rate_limited(struct driver *d, const struct model *m, struct call_failure failure,
			 int64_t wait_ms)
{
	struct arena *a = d->ctx->a;
	const int64_t now_ms = clock_mono_ms();
	const long long wait_s = howmany(wait_ms, SECOND_MS);
	const bool is_first = !d->has_reported[RESPONSE_rate_limited];
	const struct str setting =
		probe_setting(a, &(struct probe){.call.model = m}, RESPONSE_rate_limited,
			      HTTP_TOO_MANY_REQUESTS, str_c(nullptr));

	if (!is_first)
		failure.cause = arena_printf(a, "%.*s is still rate limited", STR_ARG(m->id));
	if (!d->limited_mono_ms)
		d->limited_mono_ms = now_ms;
	if (wait_ms > RATE_LIMIT_PATIENCE_MS) {
		fail(d, EXIT_TEMPORARY, &failure,
		     arena_printf(a, "try again in %lld s, or check %s", wait_s, setting.p));
	} else if (now_ms - d->limited_mono_ms > speedup_ms(RATE_LIMIT_PATIENCE_MS)) {
		fail(d, EXIT_TEMPORARY, &failure, arena_printf(a, "check %s", setting.p));
	} else if (wait_ms > 0 && now_ms >= d->announced_mono_ms) {
		if (!is_first)
			failure.body = str_c(nullptr);
		print_error(d, &failure, arena_printf(a, "waiting %lld s", wait_s));
		d->announced_mono_ms = now_ms + wait_ms;
	} else if (is_first) {
		print_error(d, &failure,
			    arena_printf(a, "retrying for up to %d minutes",
					 (int)(RATE_LIMIT_PATIENCE_MS / MINUTE_MS)));
	}
}

/* Retries can take minutes, so each kind of temporary failure is reported at once, and not again.
 * The other kinds soon end their job or the run, and are reported then. */
static void attempt_failed(void *owner, int64_t job_no, const struct model *m,
			   const struct response *response, int http_status, struct str body)
{
	struct driver *d = owner;
	struct arena *a = d->ctx->a;
	const struct call_failure latest = {
		.cause = describe_failure(a, slot_of(d, job_no), response, http_status),
		.body = model_is_tool(m) ? str_c(nullptr) : arena_str(a, body)};

	if (d->hooks->attempt_failed)
		d->hooks->attempt_failed(d->options->owner, job_no - 1, latest);
	if (model_is_tool(m) || d->exit_status != EXIT_DONE)
		return;

	struct call_failure *failure = failure_of(d, m);

	*failure = latest;
	d->last_failure = failure;
	if (retry_is_setup_error(response->class))
		return;
	if (response->class == RESPONSE_rate_limited && !llm_api_flex_is_full(m, response->class))
		rate_limited(d, m, *failure, retry_floor_ms(response));
	else if (!d->has_reported[response->class])
		print_error(d, failure, STR_OF("retrying"));
	failure->body = str_c(nullptr);
	d->has_reported[response->class] = true;
	failure->cause =
		arena_printf(a, "%.*s %s", STR_ARG(m->id),
			     response->class == RESPONSE_unreadable ? "gives no readable response"
								    : "is unavailable");
}

/* An interactive run fails rather than wait for a corrected API key or the end of an outage. */
static void model_unavailable(void *owner, const struct model *m, enum response_class class,
			      struct str setting)
{
	struct driver *d = owner;
	struct arena *a = d->ctx->a;
	struct call_failure *failure = failure_of(d, m);

	if (!failure->cause.p) /* only its probes have failed */
		failure->cause = arena_printf(a, "%.*s is unavailable", STR_ARG(m->id));
	fail(d, retry_is_setup_error(class) ? EXIT_CONFIG : EXIT_TEMPORARY, failure,
	     arena_printf(a, "check %.*s", STR_ARG(setting)));
}

static void schema_refused(void *owner, struct str note)
{
	progress_clear(&((struct driver *)owner)->ctx->progress);
	terminal_error(nullptr, 0, "warning", note.p);
}

static void parked(void *owner, bool needs_only_room)
{
	struct driver *d = owner;

	fail(d, EXIT_TEMPORARY, d->last_failure, STR_OF("try again later"));
}

static void processing(void *owner, const struct record *m, int64_t job_no)
{
	if (m)
		((struct driver *)owner)->arriving_no = m->offset;
}

static int64_t number(void *owner)
{
	return ((struct driver *)owner)->arriving_no;
}

/* The other hooks exist for Kafka and the database, so they do little or nothing here. */

static bool may_act(void *owner)
{
	return true;
}

static void settled(void *owner, const struct record *m, enum settled how)
{
}

static void ended(void *owner, const struct step_rows *last, bool may_be_outage)
{
}

static void bad_message(void *owner, const struct bad_message *bad)
{
	BUG("%.*s: job_line_read() has accepted this job", STR_ARG(bad->reason));
}

static void fenced(void *owner, const char *why)
{
	BUG("fenced without a database");
}

static void offset_stored(void *owner, struct str topic, int32_t partition, int64_t next_offset)
{
}

static const struct run_hooks hooks = {
	.number = number,
	.may_act = may_act,
	.processing = processing,
	.settled = settled,
	.ended = ended,
	.bad_message = bad_message,
	.replied = replied,
	.stepped = stepped,
	.attempt_failed = attempt_failed,
	.model_unavailable = model_unavailable,
	.schema_refused = schema_refused,
	.parked = parked,
};
static const struct observer_events call_observer = {
	.attempt_began = attempt_began,
	.attempt_ended = attempt_ended,
};
static const struct trail_events trail_events = {.fenced = fenced, .offset_stored = offset_stored};

/* ---- the run ---- */

/* Only the models of these jobs need API keys. */
static enum status connect_models(const struct driver *d, struct err *err)
{
	struct services *services = runs_services(d->runs);
	enum status status = ST_OK;

	for (int i = 0; i < services->settings->n_model; i++) {
		struct service *service = &services->model[i];

		if (status == ST_OK && d->hooks->uses(d->options->owner, service->model))
			status = service_connect(service, true, err);
	}
	return status;
}

/* SIGPIPE comes if the reader of our output ends first. Under nohup, SIGHUP stays ignored. */
static void watch_signals(struct driver *d)
{
	static const int others[] = {SIGTERM, SIGHUP, SIGPIPE};

	reactor_signal(d->reactor, SIGINT, interrupt, d);
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		if (signal(others[i], SIG_IGN) != SIG_IGN)
			reactor_signal(d->reactor, others[i], interrupt, d);
}

static void run_to_end(struct driver *d)
{
	struct timer *progress_timer = timer_new(d->reactor, show_progress, d);

	timer_start(progress_timer, PROGRESS_MS, PROGRESS_MS);
	watch_signals(d);
	reactor_turn(d->reactor, advance, d);
	reactor_wake(d->reactor);
	reactor_run(d->reactor);
	reactor_turn_end(d->reactor, d);
	d->is_over = true;
	timer_close(progress_timer);
	progress_clear(&d->ctx->progress);
}

struct driver_result driver_run(struct context *ctx, const struct driver_options *options)
{
	const struct call_failure no_failure = {.cause = STR_OF("a job cannot continue now")};
	struct driver d = {.ctx = ctx,
			   .options = options,
			   .hooks = options->hooks,
			   .name = arena_printf(ctx->a, "draftmill %s", ctx->name).p,
			   .reactor = reactor_new(),
			   .failure =
				   arena_array(ctx->a, struct call_failure, ctx->settings.n_model),
			   .last_failure = &no_failure};
	struct str *tier_warning = nullptr;
	struct tracer *tracer = tracer_open(d.reactor, &ctx->settings, nullptr);
	const struct observer observers[] = {{&call_observer, &d}, tracer_observer(tracer), {}};
	const struct runs_config config = {
		.reactor = d.reactor,
		.settings = &ctx->settings,
		.profiles = ctx->profiles,
		.trail = trail_open(d.reactor, nullptr, &trail_events, &d),
		.local_budget = options->budget,
		.cluster = "",
		.is_trial = true,
		.hooks = &hooks,
		.owner = &d,
		.observers = observers,
		.tracer = tracer};

	trail_start(config.trail, 1);
	enum status status = runs_new(&config, &d.runs, &ctx->err);
	if (status == ST_OK)
		status = connect_models(&d, &ctx->err);
	if (status == ST_OK) {
		run_to_end(&d);
		tier_warning = services_tier_warnings(runs_services(d.runs), ctx->a);
	} else {
		context_error(ctx, ctx->err.text);
		d.exit_status = status == ST_DOWN ? EXIT_TEMPORARY : EXIT_CONFIG;
	}
	trail_free(config.trail);
	runs_free(d.runs);
	tracer_close(tracer);
	reactor_free(d.reactor);
	return (struct driver_result){d.exit_status, d.signal_no, tier_warning};
}
