/*
 * worker/run/request.c - prepares the request of an attempt, so that the audit trail has it first.
 *
 * A request is written once, when its attempt is allowed. Its row joins the commit that precedes
 * the attempt: that of the step or the attempt row with the intent, or that which parks the job for
 * a provider batch. The same bytes are then sent, so the trail cannot differ from what a model got.
 */
#include "private.h"

#include "base/os/clock.h"

/* The loop never learns of a refused schema, so any worker replays the same steps. */
void run_prepare_request(struct run *r, const struct model *model)
{
	struct call call = *r->request.call;
	const struct model fallback = format_without_schema(call.model);
	const struct outgoing_request request = {.call = &call,
						 .model = model,
						 .prompt = &r->prompt,
						 .templates = r->runs->templates,
						 .step_no = r->out.step_no + 1,
						 .at_ms = clock_unix_ms()};

	run_drop_request(r);
	if (format_is_typed(r->request.profile, call.want) &&
	    service_refuses_schema(r->permit.service, r->request.profile->sha)) {
		call.model = &fallback;
		prompt_release(&r->prompt);
	}
	if (r->prompt.user.n == 0) /* it is also gone if the call has had to wait since its step */
		loop_prompt(r->loop, &call, &r->prompt);
	r->request_rows = request_write(&r->requests, &request, &r->body);
	prompt_release(&r->prompt);
}

void run_prepare_live_request(struct run *r)
{
	const struct call *call = r->request.call;

	if (call->role == ROLE_TOOL) { /* it gets only the draft, which the trail has already */
		run_drop_request(r);
		buf_str(&r->body, draft_body(&loop_history(r->loop)->draft[call->draft_no]));
		return;
	}
	struct model model = *call->model;

	/* A profile's version does not store these. */
	model.stream = r->permit.service->model->stream;
	model.may_be_logged = r->permit.service->model->may_be_logged;
	model.names_standard_tier = r->permit.service->model->names_standard_tier;
	run_prepare_request(r, &model);
}

void run_request_stored(struct run *r)
{
	if (!r->request_rows)
		return;
	fold_add(&r->chain.requests, &request_table, &r->request_rows->row);
	request_log_add(&r->requests, &r->request_rows->row);
	request_rows_free(r->request_rows);
	r->rows.request = r->request_rows = nullptr;
}

void run_drop_request(struct run *r)
{
	request_rows_free(r->request_rows);
	r->rows.request = r->request_rows = nullptr;
	buf_release(&r->body);
}
