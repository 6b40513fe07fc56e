/*
 * core/record/event/final.c - the events of the step that ends a job.
 *
 * Every job gets an `outcome`. An escalated job also gets `opened`, which has the same result and
 * totals, and between them the review (review.c).
 */
#include "private.h"

#include "core/job/excerpts.h"

#define OPENED_KIND "opened"

/* A job can name its own checks, so the event of an erased job names none. */
static struct str explain(const struct ending *ending)
{
	const struct history *history = ending->history;
	const struct outcome_row *end = ending->outcome;
	const bool japanese = history->job->spec.language == LANG_JA;
	struct str failed_checks = {0};

	if (ending_draft(ending) && !ending->is_erased)
		failed_checks = history_failed_checks(history, (int)end->draft_no, japanese);
	return stop_reason_explain(history->arena, stop_reason_read(end->stop_reason),
				   failed_checks, end->cap, japanese);
}

static void put_result(struct json_out *o, const struct ending *ending)
{
	struct arena *a = ending->history->arena;
	const struct job *job = ending->history->job;
	const struct profile *profile = ending->history->profile;
	const struct outcome_row *end = ending->outcome;

	if (job->revision > 0 && ending->previous_revision >= 0) {
		json_open(o, "supersedes", '{');
		json_put_int(o, "revision", ending->previous_revision);
		json_close(o, '}');
	}
	json_open(o, "profile", '{');
	json_put_str(o, "name", profile->name);
	json_put_optional(o, "arm", ending->arm);
	json_put_str(o, "sha256", arena_hex(a, profile->sha, SHA_BYTES));
	json_close(o, '}');
	event_put_format(o, profile->format);
	json_put_str(o, "outcome", end->outcome);
	json_put_str(o, "stop_reason", end->stop_reason);
	json_put_str(o, "reason", explain(ending));
	if (job->spec.excerpts) {
		json_open(o, "excerpts", '{');
		excerpts_put_summary(o, &job->spec);
		json_close(o, '}');
	}
}

/* Keep these stop reasons and the members in sync with last_error() in SQL. */
static void put_last_error(struct json_out *o, const struct ending *ending, bool with_content)
{
	static const char *const explained[] = {"request_failed", "request_too_large", "budget",
						"timeout",	  "expired",	       nullptr};
	const struct call_error *error = &ending->last_error;

	if (!error->class.p || str_among(ending->outcome->stop_reason, explained) < 0)
		return;
	json_open(o, "last_error", '{');
	json_put_str(o, "role", str_c(role_names[error->role]));
	json_put_str(o, error->role == ROLE_TOOL ? "tool" : "model", error->model);
	json_put_str(o, "class", error->class);
	event_put_optional_int(o, "http_status", error->http_status);
	if (with_content && error->message.n)
		json_put_str(o, "message", error->message);
	json_close(o, '}');
}

static void put_totals(struct json_out *o, const struct ending *ending)
{
	const struct outcome_row *end = ending->outcome;

	event_put_optional_int(o, "score", end->score);
	if (end->self_critiqued)
		json_put_bool(o, "self_critiqued", true);
	json_put_int(o, "n_iterations", end->n_iterations);
	json_put_int(o, "n_calls", end->n_calls);
	json_open(o, "usage", '{');
	json_put_int(o, "input_tokens", end->input_tokens);
	json_put_int(o, "cached_tokens", end->cached_tokens);
	json_put_int(o, "output_tokens", end->output_tokens);
	json_close(o, '}');
	json_put_usd(o, "cost_usd", end->cost_micro_usd);
	json_put_int(o, "active_ms", end->active_ms);
	event_put_time(o, "at", end->at_ms);
	json_put_str(o, "chain_head", arena_hex(ending->history->arena, end->head, SHA_BYTES));
}

/* An unreleased draft uses a different member name, so that no consumer sends it by mistake. */
static void put_text(struct json_out *o, const struct ending *ending)
{
	const struct job *job = ending->history->job;

	if (ending->output) {
		event_put_delivery(o, ending->output->is_emailed, job->source, job->id,
				   job->revision);
		answer_put(o, "text", "fields", &ending->output->text);
	} else if (ending_draft(ending)) {
		event_put_draft(o, "best_draft", "best_draft_fields", ending_draft(ending));
	}
}

static void put_skipped_checks(struct json_out *o, const struct draft *best)
{
	struct str name[2 * CHECKS_MAX];
	int n = 0;

	for (int i = 0; best && i < best->n_result; i++) {
		if (best->result[i].status == CHECK_SKIPPED)
			name[n++] = best->result[i].check->name;
	}
	if (n > 0)
		json_put_strs(o, "skipped_checks", name, n);
}

static void put_outcome(struct arena *a, struct json_out *o, const void *source, bool with_content)
{
	const struct ending *ending = source;

	put_result(o, ending);
	put_last_error(o, ending, with_content);
	event_put_optional_int(o, "draft_no", ending->outcome->draft_no);
	put_skipped_checks(o, ending_draft(ending));
	if (ending->history->job->is_held || ending->outcome->withheld)
		json_put_bool(o, "held", true);
	else if (with_content)
		put_text(o, ending);
	if (with_content)
		event_put_variables(o, ending->history->job->originals);
	put_totals(o, ending);
}

static void put_opened(struct arena *a, struct json_out *o, const void *source, bool with_content)
{
	const struct opened *opened = source;

	put_result(o, opened->ending);
	put_last_error(o, opened->ending, with_content);
	event_put_review(o, opened, with_content);
	put_totals(o, opened->ending);
}

const struct outbox_row *event_rows(const struct ending *ending, struct str topic_prefix, int *n)
{
	struct arena *a = ending->history->arena;
	const struct outcome_row *outcome = ending->outcome;
	const struct job_row job =
		event_job_row(ending->history, outcome->job_no, ending->is_erased);
	struct outbox_row *row = arena_array(a, struct outbox_row, 2);
	struct event event = {.job = &job,
			      .kind = RESULT_KIND,
			      .topic = RESULTS_TOPIC,
			      .previous = outcome->head,
			      .omits_content = ending->is_erased,
			      .put_members = put_outcome,
			      .source = ending};

	*n = 0;
	row[(*n)++] = event_row(a, &event, topic_prefix);
	if (str_is(outcome->outcome, outcome_names[OUTCOME_escalated])) {
		event.kind = OPENED_KIND;
		event.topic = REVIEW_TOPIC;
		event.put_members = put_opened;
		event.source = &(struct opened){ending, .omits_source_text = false};
		event.smaller = &(struct opened){ending, .omits_source_text = true};
		row[(*n)++] = event_row(a, &event, topic_prefix);
	}
	return row;
}
