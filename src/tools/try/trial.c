/*
 * tools/try/trial.c - has the driver run the jobs, and prints and saves each of them in order.
 */
#include "trial.h"

#include "calls.h"
#include "copies.h"
#include "critic.h"
#include "outcome.h"
#include "rejections.h"
#include "steps.h"
#include "tools/driver.h"

#include <signal.h>
#include <sys/param.h>

struct printer {
	struct trial *trial;
	struct rejections rejections;
	int64_t n_started, n_printed;
	bool is_over;
	bool has_failed; /* to save a result */
};

/* ---- printing ---- */

static void print_job(struct printer *p, struct trial_job *job)
{
	if (!job->has_ended && p->is_over && job->rejected)
		terminal_say(&job->text, "{}  unfinished\n", job->title);
	if (job->has_ended || p->is_over)
		try_put_rejections(&p->rejections, job);
	if (job->text.text.n)
		progress_clear(&p->trial->ctx->progress);
	terminal_print(&job->text);
	terminal_print(&job->draft_text);
	if (job->has_ended && !p->has_failed)
		p->has_failed = !results_add(&p->trial->results, job->profile, job->result);
}

/* The first unfinished job prints its steps as they come. */
static int print_jobs(void *owner)
{
	struct printer *p = owner;

	for (; p->n_printed < p->n_started; p->n_printed++) {
		struct trial_job *job = &p->trial->job[p->n_printed];

		print_job(p, job);
		if (!job->has_ended && !p->is_over)
			break;
	}
	if (!p->has_failed)
		p->has_failed = !results_save(&p->trial->results, p->is_over);
	return p->has_failed ? EXIT_IO : EXIT_DONE;
}

/* ---- the hooks ---- */

static bool uses(void *owner, const struct model *model)
{
	const struct trial *trial = ((struct printer *)owner)->trial;

	return try_uses_model(trial->job, trial->n_job, model);
}

static struct str start(void *owner, int64_t i, struct arena *a)
{
	struct printer *p = owner;

	p->n_started++;
	return p->trial->job[i].message;
}

/* The jobs that have run give the rates for the rest of the file. */
static void add_to_rates(struct trial *trial, const struct trial_job *job,
			 const struct step_rows *rows, const struct history *h)
{
	const struct step_row *step = &rows->step;
	const int role = str_among(step->role, role_names);

	if (!job->group)
		return;
	struct estimate_rates *rates =
		job->group->size.has_draft ? &trial->past.supplied : &trial->past.written;

	if (role >= 0 && role < N_ROLES && step->input_tokens >= 0 && step->output_tokens >= 0) {
		rates->n_calls[role]++;
		rates->usage[role].in += step->input_tokens;
		rates->usage[role].cached += MAX(step->cached_tokens, 0);
		rates->usage[role].out += step->output_tokens;
	}
	if (!rows->outcome)
		return;
	job->group->n_jobs--;
	if (h->n_draft) {
		rates->n_jobs++;
		rates->draft_bytes += (int64_t)draft_body(&h->draft[0]).n;
	}
}

static void stepped(void *owner, int64_t i, const struct step_rows *rows,
		    const struct loop_output *out, const struct history *h)
{
	struct trial *trial = ((struct printer *)owner)->trial;
	struct trial_job *job = &trial->job[i];

	trial->spent_micro_usd += out->cost_micro_usd;
	add_to_rates(trial, job, rows, h);
	if (input_read(rows->step.input) == INPUT_responded)
		job->failure = job->error_body = str_c(nullptr);
	if (rows->step.rejected.p)
		try_add_rejection(trial->ctx->a, job, out);
	if (trial->options->is_verbose && out->step_no == 0)
		terminal_say(&job->text, "--- {}\n", job->title);
	if (trial->options->is_verbose)
		try_put_step(&job->text, rows, out, h);
	if (!rows->outcome)
		return;

	const bool is_high_stakes =
		stop_reason_read(rows->outcome->stop_reason) == STOP_high_stakes;

	try_put_outcome(job, rows, h);
	try_count_verdicts(job, h);
	if (trial->options->send_to.p && (rows->output || is_high_stakes))
		try_keep_copy(trial->ctx->a, job, h, &h->draft[rows->outcome->draft_no]);
	job->result = results_format(trial->ctx->a, &trial->results, rows, h);
	job->has_ended = true;
	trial->n_ended++;
	trial->n_standard_ended += job->is_standard;
	trial->n_passed += rows->output != nullptr;
	trial->n_high_stakes += is_high_stakes;
	trial->ended_micro_usd += rows->outcome->cost_micro_usd;
	trial->is_self_critiqued |= rows->outcome->self_critiqued;
	trial->fails_for_brackets |= job->fails_for_brackets;
}

static void attempt_began(void *owner, int64_t i, const struct call *call, struct str request)
{
	struct trial *trial = ((struct printer *)owner)->trial;

	trial->job[i].call = *call;
	trial->job[i].has_schema = format_request_has_schema(request);
	calls_begin(trial->calls, &trial->job[i], call, request);
}

static void attempt_ended(void *owner, int64_t i, const struct loop_input *ending)
{
	struct trial *trial = ((struct printer *)owner)->trial;

	calls_end(trial->calls, &trial->job[i], ending);
}

static void replied(void *owner, int64_t i, const struct response *response, struct str body)
{
	struct trial *trial = ((struct printer *)owner)->trial;

	try_keep_response(trial->ctx->a, &trial->job[i], response, body);
}

static void attempt_failed(void *owner, int64_t i, struct call_failure failure)
{
	struct trial *trial = ((struct printer *)owner)->trial;
	struct trial_job *job = &trial->job[i];

	job->failure = failure.cause;
	job->error_body = failure.body;
	if (trial->options->is_verbose)
		terminal_say(&job->text, "  {}\n", job->failure);
}

int try_run_jobs(struct trial *trial)
{
	static const struct driver_hooks hooks = {.uses = uses,
						  .start = start,
						  .stepped = stepped,
						  .turn = print_jobs,
						  .attempt_began = attempt_began,
						  .attempt_ended = attempt_ended,
						  .replied = replied,
						  .attempt_failed = attempt_failed};
	struct printer p = {
		.trial = trial,
		.rejections = {.a = trial->ctx->a, .is_verbose = trial->options->is_verbose}};
	const struct driver_result result = driver_run(
		trial->ctx,
		&(struct driver_options){.n_job = trial->n_job, .hooks = &hooks, .owner = &p});

	for (int64_t i = 0; i < p.n_started; i++)
		calls_end(trial->calls, &trial->job[i], nullptr);

	/* After an error or a signal, finished jobs may be waiting behind an unfinished one. */
	p.is_over = true;
	const int of_saving = print_jobs(&p);

	if (result.signal_no) /* so that the shell sees why the command ended */
		raise(result.signal_no);
	trial->tier_warning = result.tier_warning;
	return of_saving != EXIT_DONE ? of_saving : result.exit_status;
}
