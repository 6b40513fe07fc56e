/*
 * worker/watch/log_observer.c - the observer that logs failed attempts and the ends of jobs.
 */
#include "worker/watch/observer.h"

#include "base/os/log.h"
#include "io/llm/api/api.h"

/* What a provider or a tool says may quote the job, so only a transport error is logged. */
static void attempt_ended(void *owner, const struct job_row *job, const struct observed_attempt *a)
{
	const struct response *response = &a->ending->response;
	const int status = a->ending->http.status;
	const bool is_harmless = status == 0 && a->call->role != ROLE_TOOL;

	if (a->ending->type == INPUT_responded || a->is_batched ||
	    llm_api_flex_is_full(a->call->model, response->class))
		return;
	log_warn("call_failed", L_JOB(job), L_INT("call_no", a->call->no),
		 L_STRN("model", a->call->model->id),
		 L_STR("class", response_class_names[response->class]),
		 L_INT("http_status", status),
		 L_STRN("detail", is_harmless ? response->detail : str_c(nullptr)));
}

static void stepped(void *owner, const struct job_row *job, const struct observed_step *step)
{
	const struct outcome_row *o = step->rows->outcome;

	if (o)
		log_info("job_ended", L_JOB(job), L_STRN("outcome", o->outcome),
			 L_STRN("stop_reason", o->stop_reason), L_INT("n_calls", o->n_calls),
			 L_USD("cost_usd", o->cost_micro_usd));
}

static void review_ended(void *owner, const struct review *review, struct str reason)
{
	log_info("review_ended", L_JOB(&review->job), L_STRN("reason", reason));
}

const struct observer_events log_observer = {
	.attempt_ended = attempt_ended,
	.stepped = stepped,
	.review_ended = review_ended,
};
