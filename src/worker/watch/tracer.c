/*
 * worker/watch/tracer.c - the observer that turns a job into spans:
 *
 *	job                        under the producer's span, if there is one
 *	    chat MODEL             a call, through all its attempts
 *	        failed attempt
 *	    execute_tool NAME
 *	    check draft            a draft that no model wrote
 *	    wait REASON
 *	    review
 *	    job                    the next round
 *
 * The tracer keeps nothing about a job. A span is written whole by the worker that commits its end,
 * and its ID and start follow from the job's rows. So a job may move between workers, and no span
 * is sent twice. A crash loses only the spans that are still in the queue.
 */
#include "worker/watch/tracer.h"

#include "base/os/log.h"
#include "core/loop/format.h"
#include "io/otlp/exporter.h"
#include "span.h"

#include <stdlib.h>

enum { SPAN_BYTES_MAX = 64 << 10, LONG_WAIT_MIN_MS = 1000 };

struct tracer {
	struct arena *arena;
	const struct settings *settings;
	const struct otlp_config *config;
	struct exporter *exporter;
	struct metrics *metrics;
	struct buf span;
	struct json_out out; /* writes to `span` */
	struct log_history warnings;
};

static struct span_id job_span(const struct job_row *job)
{
	return span_id_of(job, job->job_no, "job", 0);
}

static struct span_id call_span(const struct job_row *job, int64_t call_no)
{
	return span_id_of(job, job->job_no, "call", call_no);
}

static void end_span(struct tracer *t, struct str error)
{
	span_end_json(&t->out, error);
	if (t->span.full)
		metrics_add(t->metrics, spans_dropped_total, 1, 0);
	else
		exporter_add(t->exporter, buf_view(&t->span));
}

/* ---- drafts and calls ---- */

/* A job's own check may be named after a person, so only its type is given. */
static void put_draft(struct json_out *o, const struct draft *draft)
{
	span_put_int(o, ATTRIBUTE_draft_no, draft->no);
	if (!draft->n_failed)
		return;
	struct arena *a = arena_new();
	struct str *names = arena_array(a, struct str, draft->n_result);
	int n = 0;

	for (int i = 0; i < draft->n_result; i++) {
		const struct check *check = draft->result[i].check;

		if (draft->result[i].status == CHECK_FAILED)
			names[n++] = check->is_from_job
					     ? arena_printf(a, "job:%s", check->type->name)
					     : check->name;
	}
	span_put_strs(o, ATTRIBUTE_failed_checks, names, n);
	arena_free(a);
}

/* A server may write anything as its model, so only "ID" and the likes of "ID-2026-03-05" pass. */
static struct str response_model(const struct model *model, struct str answered)
{
	const struct str version = str_sub(answered, model->id.n, answered.n);
	const bool is_requested = str_eq(str_sub(answered, 0, model->id.n), model->id) &&
				  version.n <= strlen("-2026-03-05") &&
				  str_only(version, "0123456789-.@");

	return is_requested ? answered : str_c(nullptr);
}

static void put_response(struct json_out *o, const struct model *model, const struct response *r)
{
	static const struct str finish_reasons[N_RESPONSE_CLASSES] = {
		[RESPONSE_complete] = STR("stop"),
		[RESPONSE_truncated] = STR("length"),
		[RESPONSE_refused] = STR("content_filter"),
		[RESPONSE_blocked] = STR("content_filter"),
	};
	const struct str *reason = &finish_reasons[r->class];

	span_put_str(o, ATTRIBUTE_response_model, response_model(model, r->model));
	span_put_strs(o, ATTRIBUTE_finish_reasons, reason, reason->p ? 1 : 0);
	span_put_int(o, ATTRIBUTE_input, r->usage.in);
	span_put_int(o, ATTRIBUTE_output, r->usage.out);
	if (r->usage.cached)
		span_put_int(o, ATTRIBUTE_cache_read, r->usage.cached);
	if (r->usage.cache_write)
		span_put_int(o, ATTRIBUTE_cache_write, r->usage.cache_write);
}

/* What the loop made of a call. */
static void put_result(struct json_out *o, const struct observed_step *s)
{
	const struct critique_row *critique = s->rows->critique;

	span_put_str(o, ATTRIBUTE_role, str_c(role_names[s->ended_call->role]));
	span_put_int(o, ATTRIBUTE_worker_id, s->rows->step.worker_id);
	span_put_usd(o, ATTRIBUTE_cost, s->rows->step.cost_micro_usd);
	span_put_str(o, ATTRIBUTE_rejected, s->rows->step.rejected);
	if (s->out->draft)
		put_draft(o, s->out->draft);
	else
		span_put_int(o, ATTRIBUTE_draft_no, s->ended_call->draft_no);
	if (critique && critique->valid) {
		span_put_int(o, ATTRIBUTE_score, critique->score);
		span_put_str(o, ATTRIBUTE_verdict, critique->verdict);
		span_put_int(o, ATTRIBUTE_n_issues, critique->n_issue);
	}
}

static struct str provider_name(const struct tracer *t, const struct model *model)
{
	const struct provider *p = settings_provider(t->settings, model->provider);

	return str_c(span_provider_name(p && p->base_url ? p->base_url : model->api->base_url,
					model->api->name));
}

static void trace_call(struct tracer *t, const struct job_row *job, const struct observed_step *s)
{
	const struct step_row *step = &s->rows->step;
	const struct call *call = s->ended_call;
	const struct model *model = call->model;
	const bool is_tool = call->role == ROLE_TOOL;
	const bool is_gemini = !is_tool && strcmp(model->api->name, "gemini") == 0;
	const char *operation = is_tool ? "execute_tool" : is_gemini ? "generate_content" : "chat";
	const bool is_interrupted = step->call_no == ROW_NULL;
	const bool has_answer = s->input->type == INPUT_responded;
	struct json_out *o = &t->out;

	if (is_interrupted && !s->first_sent_ms)
		return; /* it was never sent */
	span_begin_json(o, job,
			&(struct span_head){.id = call_span(job, call->no),
					    .parent = job_span(job),
					    .name = operation,
					    .subject = is_tool ? model->name : model->id,
					    .is_client = !is_tool,
					    .begin_ms = s->first_sent_ms
								? s->first_sent_ms
								: step->at_ms - step->latency_ms,
					    .end_ms = step->at_ms});
	span_put_str(o, ATTRIBUTE_operation, str_c(operation));
	if (is_tool) {
		span_put_str(o, ATTRIBUTE_tool, model->name);
	} else {
		span_put_str(o, ATTRIBUTE_provider, provider_name(t, model));
		if (s->history && format_is_structured(s->history->profile, call->want, model))
			span_put_str(o, ATTRIBUTE_output_type, STR_OF("json"));
		span_put_str(o, ATTRIBUTE_request_model, model->id);
		span_put_int(o, ATTRIBUTE_max_tokens, call->max_output_tokens);
	}
	if (has_answer && !is_tool)
		put_response(o, model, &s->input->response);
	put_result(o, s);
	end_span(t, has_answer	     ? str_c(nullptr)
		    : is_interrupted ? STR_OF("interrupted")
				     : step->class);
}

/* An attempt that was in flight when its worker stopped has no row. The next step charges it. */
static void trace_lost_attempt(struct tracer *t, const struct job_row *job,
			       const struct observed_step *s)
{
	const struct step_row *step = &s->rows->step;

	span_begin_json(
		&t->out, job,
		&(struct span_head){.id = span_id_of(job, job->job_no, "lost", step->step_no),
				    .parent = call_span(job, s->out->call->no),
				    .name = "failed attempt",
				    .begin_ms = s->first_sent_ms ? s->first_sent_ms : step->at_ms,
				    .end_ms = step->at_ms});
	span_put_usd(&t->out, ATTRIBUTE_cost, step->cost_micro_usd);
	end_span(t, STR_OF("interrupted"));
}

static void trace_draft(struct tracer *t, const struct job_row *job, const struct observed_step *s)
{
	span_begin_json(
		&t->out, job,
		&(struct span_head){.id = span_id_of(job, job->job_no, "draft", s->out->draft->no),
				    .parent = job_span(job),
				    .name = "check draft",
				    .begin_ms = s->rows->step.at_ms,
				    .end_ms = s->rows->step.at_ms});
	put_draft(&t->out, s->out->draft);
	end_span(t, str_c(nullptr));
}

/* ---- the job ---- */

static struct span_id parent_of(const struct job_row *job)
{
	struct span_id parent = {};
	struct str rest = job->traceparent, part = {};

	if (job->round > 0)
		return span_id_of(job, job->parent_no, "job", 0);
	for (int i = 0; i < 3; i++) /* the version, the trace and the parent */
		str_part(&rest, "-", &part);
	if (part.n == sizeof(parent.hex) - 1)
		memcpy(parent.hex, part.p, part.n);
	return parent;
}

/* The totals are not under gen_ai.usage, where a backend would add them to those of the calls. */
static void trace_job(struct tracer *t, const struct job_row *job, const struct observed_step *s)
{
	const struct outcome_row *outcome = s->rows->outcome;
	struct json_out *o = &t->out;

	span_begin_json(o, job,
			&(struct span_head){.id = job_span(job),
					    .parent = parent_of(job),
					    .name = "job",
					    .subject = job->profile,
					    .begin_ms = job->at_ms,
					    .end_ms = outcome->at_ms});
	if (job->round > 0)
		span_put_int(o, ATTRIBUTE_round, job->round);
	span_put_str(o, ATTRIBUTE_profile, job->profile);
	span_put_str(o, ATTRIBUTE_outcome, outcome->outcome);
	span_put_str(o, ATTRIBUTE_stop_reason, outcome->stop_reason);
	if (s->history && outcome->draft_no != ROW_NULL)
		put_draft(o, &s->history->draft[outcome->draft_no]);
	span_put_int(o, ATTRIBUTE_score, outcome->score);
	span_put_int(o, ATTRIBUTE_n_calls, outcome->n_calls);
	span_put_int(o, ATTRIBUTE_job_input, outcome->input_tokens);
	span_put_int(o, ATTRIBUTE_job_output, outcome->output_tokens);
	span_put_usd(o, ATTRIBUTE_cost, outcome->cost_micro_usd);
	span_put_int(o, ATTRIBUTE_worker_id, outcome->worker_id);
	end_span(t, stop_reason_outcome(s->out->finish.reason) == OUTCOME_failed
			    ? outcome->stop_reason
			    : str_c(nullptr));
}

/* ---- the observer ---- */

static void stepped(void *owner, const struct job_row *job, const struct observed_step *s)
{
	if (!job->trace_id.p)
		return;
	if (s->ended_call)
		trace_call(owner, job, s);
	else if (s->input->type == INPUT_resumed && s->input->n_lost && s->out->call)
		trace_lost_attempt(owner, job, s);
	else if (s->out->draft)
		trace_draft(owner, job, s);
	if (s->rows->outcome)
		trace_job(owner, job, s);
}

static void failure_stored(void *owner, const struct job_row *job, const struct attempt_row *row)
{
	struct tracer *t = owner;

	if (!job->trace_id.p)
		return;
	const int64_t n = row->call_no * INT32_MAX + row->attempt_no;

	span_begin_json(&t->out, job,
			&(struct span_head){.id = span_id_of(job, job->job_no, "attempt", n),
					    .parent = call_span(job, row->call_no),
					    .name = "failed attempt",
					    .begin_ms = row->at_ms - row->latency_ms,
					    .end_ms = row->at_ms});
	span_put_int(&t->out, ATTRIBUTE_http_status, row->http_status);
	end_span(t, row->reason);
}

static void waited(void *owner, const struct job_row *job, const struct observed_wait *wait)
{
	struct tracer *t = owner;

	if (!job->trace_id.p || wait->end_ms - wait->begin_ms < LONG_WAIT_MIN_MS)
		return;
	span_begin_json(&t->out, job,
			&(struct span_head){
				.id = span_id_of(job, job->job_no, wait->reason, wait->begin_ms),
				.parent = job_span(job),
				.name = "wait",
				.subject = str_c(wait->reason),
				.begin_ms = wait->begin_ms,
				.end_ms = wait->end_ms});
	span_put_str(&t->out, ATTRIBUTE_wait_reason, str_c(wait->reason));
	end_span(t, str_c(nullptr));
}

static void review_ended(void *owner, const struct review *review, struct str reason)
{
	const struct job_row *job = &review->job;
	struct tracer *t = owner;

	if (!job->trace_id.p)
		return;
	span_begin_json(&t->out, job,
			&(struct span_head){.id = span_id_of(job, job->job_no, "review", 0),
					    .parent = job_span(job),
					    .name = "review",
					    .begin_ms = review->opened_ms,
					    .end_ms = review->ending.at_ms});
	span_put_str(&t->out, ATTRIBUTE_verdict, reason);
	end_span(t, str_c(nullptr));
}

struct observer tracer_observer(struct tracer *t)
{
	static const struct observer_events events = {.stepped = stepped,
						      .failure_stored = failure_stored,
						      .waited = waited,
						      .review_ended = review_ended};

	return (struct observer){t ? &events : nullptr, t};
}

/* ---- the context ---- */

void tracer_sample(const struct tracer *t, struct arena *a, struct job_row *job)
{
	if (!t)
		return;
	job_row_begin_trace(a, job);
	if (!otlp_samples(t->config, job->trace_id, job->traceparent))
		job->trace_id = job->span_seed = str_c(nullptr);
}

/* Tells a gateway that the job is not sampled, so that it records no fragment of a trace. */
static const char *unsampled_header(struct arena *a, const struct job_row *job)
{
	enum { TRACE_ID_BYTES = 16, IDS_DIGITS = 2 * (TRACE_ID_BYTES + SPAN_ID_BYTES) + 1 };
	uint8_t random[TRACE_ID_BYTES];

	if (job->traceparent.p)
		return arena_printf(a, "traceparent: 00-%.*s-00",
				    STR_ARG(str_sub(job->traceparent, strlen("00-"), IDS_DIGITS)))
			.p;
	arc4random_buf(random, sizeof(random));
	return arena_printf(a, "traceparent: 00-%s-%s-00", arena_hex(a, random, TRACE_ID_BYTES).p,
			    arena_hex(a, random, SPAN_ID_BYTES).p)
		.p;
}

const char *tracer_header(const struct tracer *t, struct arena *a, const struct job_row *job,
			  int call_no)
{
	if (!t)
		return nullptr;
	if (!job->trace_id.p)
		return unsampled_header(a, job);
	const struct span_id call = call_span(job, call_no);

	return arena_printf(a, "traceparent: 00-%.*s-%s-01", STR_ARG(job->trace_id), call.hex).p;
}

/* ---- opening and closing ---- */

static void on_invalid_setting(void *owner, const struct err *problem)
{
	log_warn("trace_setting_invalid", L_STR("problem", problem->text));
}

static void on_export_failed(void *owner, const char *problem)
{
	struct tracer *t = owner;

	log_warn_if_new(&t->warnings, "trace_export_failed", L_STR("problem", problem));
}

static void on_warned(void *owner, const char *warning)
{
	struct tracer *t = owner;

	log_warn_if_new(&t->warnings, "trace_receiver_warned", L_STR("warning", warning));
}

static void on_dropped(void *owner, int64_t n_spans)
{
	struct tracer *t = owner;

	metrics_add(t->metrics, spans_dropped_total, n_spans, 0);
	log_warn_if_new(&t->warnings, "spans_dropped",
			L_STR("reason", "the trace receiver has not accepted them"));
}

struct tracer *tracer_open(struct reactor *reactor, const struct settings *settings,
			   struct metrics *metrics)
{
	static const struct exporter_events events = {
		.dropped = on_dropped, .failed = on_export_failed, .warned = on_warned};
	struct arena *a = arena_new();
	struct diagnostics problems = {.report = on_invalid_setting};
	const struct otlp_config *config = otlp_config_read(a, &problems);

	otlp_config_note_ignored(&problems);
	if (!config) {
		arena_free(a);
		return nullptr;
	}
	struct tracer *t = arena_alloc(a, sizeof(*t));

	*t = (struct tracer){.arena = a,
			     .settings = settings,
			     .config = config,
			     .exporter = exporter_new(reactor, config, &events, t),
			     .metrics = metrics,
			     .span = BUF(SPAN_BYTES_MAX),
			     .out = {.buf = &t->span}};
	return t;
}

void tracer_close(struct tracer *t)
{
	if (!t)
		return;
	exporter_close(t->exporter);
	buf_release(&t->span);
	arena_free(t->arena);
}
