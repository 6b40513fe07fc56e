/*
 * batch/control/retry.c - counts the emails, confirms the risk of a duplicate, and retries them.
 *
 * retry_emails() in sql/routines/email/emails.sql does the work, and a sender does the rest.
 */
#include "batch/control/retry.h"

#include "base/os/terminal.h"
#include "find_job.h"

enum { RESULT_BYTES_MAX = 64 << 10 };

struct retry {
	const struct retry_options *options;
	const struct json **result;
};

/* Returns the result of send_retry_state. */
static const struct json *find_emails(struct context *ctx, const struct retry *r)
{
	const char *batch = r->options->batch;
	const struct json *job = batch ? nullptr
				       : find_job(ctx, r->options->job, r->options->source,
						  "nothing was retried", r->result);
	const struct json *emails =
		context_query(ctx, SQL(send_retry_state), batch, member_str(job, "job_no").p);

	if (json_kind(emails) != JSON_OBJECT)
		context_fail(
			ctx, EXIT_DATA, "%s",
			batch ? "--batch: no batch of this name has emails; `draftmill batch` "
				"lists them"
			      : "this job has no email, because it was not released with `send`");
	if (!batch && !member_int(emails, "failed") && !member_int(emails, "unknown"))
		context_fail(ctx, EXIT_DATA, "nothing was retried, because this email %s",
			     member_int(emails, "sent")	    ? "was sent"
			     : member_int(emails, "queued") ? "is still queued"
							    : "is canceled");
	return emails;
}

static int run(struct context *ctx, void *state)
{
	const struct retry *r = state;
	const struct json *before = find_emails(ctx, r);
	const char *batch = r->options->batch, *job_no = member_str(before, "job_no").p;
	const char *n_confirmed = nullptr;
	const bool is_unknown = r->options->is_unknown;

	if (is_unknown && member_int(before, "unknown")) {
		context_note(
			ctx,
			"warning: %s may have been sent already, so a retry can cause a duplicate",
			terminal_filled(ctx->a, before, "{unknown,#unknown email}"));
		if (context_confirm(ctx, "nothing was retried"))
			n_confirmed = arena_int(ctx->a, member_int(before, "unknown")).p;
	}
	const struct json *done =
		context_query(ctx, SQL(send_retry), batch, job_no, is_unknown ? "true" : "false",
			      ctx->actor, n_confirmed);

	if (json_kind(done) != JSON_OBJECT)
		context_fail(ctx, EXIT_TEMPORARY,
			     "nothing was retried, because more emails have become unknown");
	const struct json *after = context_query(ctx, SQL(send_retry_state), batch, job_no);
	struct buf text = BUF(RESULT_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, nullptr, '{');
	json_put_int(&o, "retried", member_int(done, "n_queued"));
	json_put_int(&o, "blocked", member_int(done, "n_blocked"));
	json_put_bool(&o, "were_unknown", is_unknown);
	json_put_members(&o, after, (const char *const[]){nullptr});
	json_close(&o, '}');
	*r->result = context_keep(ctx, json_or_null(arena_take(ctx->a, &text)));
	return job_no && member_int(done, "n_queued") == 0 ? EXIT_DATA : EXIT_DONE;
}

int retry_run(struct context *ctx, const struct retry_options *options, const struct json **result)
{
	*result = nullptr;
	return context_try(ctx, run, &(struct retry){options, result});
}
