/*
 * worker/run/step.c - passes an input to the job's loop, and turns the resulting step into rows.
 * Nothing here takes effect until those rows are committed; see act.c.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/failpoint.h"

static struct str topic_prefix(const struct run *r)
{
	return str_c(r->runs->config.settings->kafka_topic_prefix);
}

static enum run_state ready_to_store(struct run *r)
{
	if (!r->job->is_evaluation)
		event_add_early(r->history, &r->out, topic_prefix(r), &r->rows);
	return r->message ? RUN_STORING_JOB : RUN_STORING_STEP;
}

/* If the gates are open for the next call, the step includes its intent. Otherwise the call waits,
 * and its intent needs a separate write. */
static enum run_state make_rows(struct run *r, const struct history *h)
{
	const bool has_intent = r->out.call && !r->call.was_too_large && admit_if_free(&r->permit);

	run_drop_request(r);
	if (has_intent) /* only a permit accounts for the memory of a request */
		run_prepare_live_request(r);
	prompt_release(&r->prompt);
	r->history = h;
	step_rows(h, &r->input, &r->out, r->job_no, trail_worker_id(r->runs->config.trail),
		  has_intent, &r->chain, &r->rows);
	r->rows.request = r->request_rows;
	r->rows.ends_batch_call = r->has_batch_call;
	return r->out.finished ? RUN_ENDING : ready_to_store(r);
}

/* Keeps an error only if it is of the call @open_no, which was open before this step, and that call
 * has not succeeded. A tool that prints invalid findings has failed without a failed attempt. */
static void update_last_error(struct run *r, int open_no)
{
	const struct critique *findings = r->out.role == ROLE_TOOL ? r->out.critique : nullptr;
	const bool has_responded = r->input.type == INPUT_responded;

	if (has_responded && findings && !findings->valid)
		r->last_error = (struct call_error){
			.class = str_c(response_class_names[RESPONSE_unreadable]),
			.call_no = open_no,
			.role = ROLE_TOOL,
			.model = r->out.model->id,
			.http_status = ROW_NULL,
			.message = findings->invalid_reason};
	else if (has_responded || r->last_error.call_no != open_no)
		r->last_error = (struct call_error){0};
}

void step_run_loop(struct run *r, const char *failpoint_name)
{
	const int open_no = loop_open(r->loop) ? loop_open(r->loop)->no : -1;

	if (open_no >= 0)
		r->call_before = *loop_open(r->loop);
	run_begin_processing(r);
	failpoint(failpoint_name, r->job->id);
	r->input.prompt = &r->prompt;
	if (loop_step(r->loop, &r->input, &r->out) != ST_OK)
		BUG("job %lld: the input matches no open call", (long long)r->job_no);
	run_end_processing(r);
	update_last_error(r, open_no);
	r->request.call = r->out.call;
	r->request.profile = loop_history(r->loop)->profile;
	r->request.is_batched = batch_call_is_possible(r);
}

enum run_state step_make_rows(struct run *r)
{
	run_begin_processing(r);
	const enum run_state state = make_rows(r, loop_history(r->loop));
	run_end_processing(r);
	return state;
}

enum run_state step_compute(struct run *r, const struct run_event *event)
{
	step_run_loop(r, "step");
	return step_make_rows(r);
}

enum run_state step_add_final_events(struct run *r, const struct run_event *event)
{
	const struct ending ending = {.history = r->history,
				      .outcome = r->rows.outcome,
				      .arm = r->arm,
				      .output = r->rows.output,
				      .previous_revision = r->placement.previous_revision,
				      .is_erased = r->request.is_erased,
				      .last_error = r->last_error,
				      .inherited_issues = r->inherited_issues};

	run_begin_processing(r);
	if (!r->job->is_evaluation)
		r->rows.event = event_rows(&ending, topic_prefix(r), &r->rows.n_event);
	run_end_processing(r);
	return ready_to_store(r);
}

enum run_state step_withhold(struct run *r)
{
	struct outcome_row *outcome = arena_alloc(r->arena, sizeof(*outcome));

	*outcome = *r->rows.outcome;
	outcome->withheld = true;
	row_digest(&outcome_table, outcome, r->rows.output->row.hash, outcome->head);
	r->rows.outcome = outcome;
	return RUN_ENDING;
}

enum run_state step_feed(struct run *r, const struct loop_input *input)
{
	r->input = *input;
	r->call = (struct run_call){0};
	r->request.health = (struct call_health){0};
	return RUN_STEPPING;
}

enum run_state step_stop(struct run *r, enum stop_reason reason)
{
	return step_feed(r, &(struct loop_input){.type = INPUT_stopped,
						 .at_ms = clock_unix_ms(),
						 .call_no = -1,
						 .active_ms = run_active_ms(r),
						 .n_lost = r->call.n_maybe_billed +
							   (r->state == RUN_CALLING),
						 .stop = reason});
}

enum run_state step_end_outside(struct run *r, const struct loop_output *end,
				const struct history *h)
{
	r->input = (struct loop_input){.type = INPUT_stopped,
				       .at_ms = clock_unix_ms(),
				       .call_no = -1,
				       .active_ms = h->active_ms,
				       .stop = end->finish.reason};
	r->out = *end;
	r->out.role = ROLE_NONE;
	r->out.finished = true;
	r->out.action = step_action(r->arena, &r->out);
	return make_rows(r, h);
}
