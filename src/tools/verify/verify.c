/*
 * tools/verify/verify.c - connects verify_run() to the broker and the terminal.
 */
#include "tools/verify/verify.h"

#include "core/record/event.h"
#include "core/record/row.h"
#include "revision/approval.h"

enum { BROKER_TIMEOUT_MS = 10000 };

static void show_progress(void *progress, int64_t n_done, int64_t n_jobs)
{
	progress_show_count(progress, n_done, n_jobs, "jobs checked");
}

const struct json *verify_trail(struct context *ctx, struct verify_scope scope,
				bool compares_results)
{
	const struct settings *settings = &ctx->settings;
	struct json *result;

	scope.results_topic =
		arena_printf(ctx->a, "%s" RESULTS_TOPIC, settings->kafka_topic_prefix).p;
	scope.check_approval = approval_verify;
	scope.progress = show_progress;
	scope.owner = &ctx->progress;
	if (compares_results &&
	    cluster_open(settings->kafka_brokers, settings->kafka_option, settings->n_kafka_option,
			 BROKER_TIMEOUT_MS, &scope.cluster, &ctx->err) != ST_OK)
		context_fail(ctx, EXIT_CONFIG, "%s", ctx->err.text);

	ctx->activity = ACTIVITY_READ;
	context_check(ctx, verify_run(context_connect(ctx), &scope, &result, &ctx->err));
	cluster_close(scope.cluster);
	pg_free(ctx->pg); /* ends the snapshot, which must not wait for a pager */
	ctx->pg = nullptr;
	return context_keep(ctx, result);
}

const char *verify_why_empty(const struct json *result)
{
	if (member_int(result, "n_jobs") + member_int(result, "n_dead_letters") == 0 &&
	    json_size(json_get(result, "dropped_months")) == 0)
		return "nothing was verified: no jobs or dead letters found; "
		       "check the name and database.conninfo";
	if (member_int(json_get(result, "results"), "n_events") == 0)
		return "nothing was compared: the results of these jobs are not on the "
		       "topic yet, or have expired; try later, or omit --results";
	return nullptr;
}

void verify_put_errors(const struct json *result, struct terminal *term)
{
	const struct json *errors = json_get(result, "errors");
	const int64_t n_unlisted = member_int(result, "n_errors") - (int64_t)json_size(errors);

	for (size_t i = 0; i < json_size(errors); i++) {
		const struct json *error = json_item(errors, i);

		if (member_str(error, "job_no").p)
			terminal_fill(term, error, "job {job_no}[ ({id})], ");
		if (member_int(error, "step_no") != ROW_NULL)
			terminal_fill(term, error, "step {step_no}, ");
		terminal_fill(term, error, "[table {table}: ]{what}\n");
	}
	if (n_unlisted)
		terminal_printf(
			term,
			"%lld more errors are not listed. Verify one batch or month at a time.\n",
			(long long)n_unlisted);
}
