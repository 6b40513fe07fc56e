/*
 * batch/control/withdraw.c - withdraws a job, whether it is stored or still in Kafka.
 */
#include "batch/control/withdraw.h"

#include "base/os/terminal.h"
#include "find_job.h"

enum { ATTEMPTS_MAX = 10 };

struct withdrawal {
	const struct withdraw_options *options;
	const struct json **result;
};

static const struct json *withdraw_stored(struct context *ctx, const char *job_no, const char *note)
{
	const struct str found =
		json_str(context_query(ctx, SQL(withdraw_output), job_no, ctx->actor, note));
	const struct json *result = context_query(ctx, SQL(withdraw_result), job_no, found.p);

	if (str_is(found, "no_output"))
		context_fail(
			ctx, EXIT_DATA, "%s",
			terminal_filled(ctx->a, result,
					member_bool(result, "is_replaced")
						? "this revision was replaced; to withdraw the "
						  "new one: draftmill withdraw {id}"
						: "{id} has no output; `draftmill show {job_no}` "
						  "explains why"));
	return result;
}

/* Returns NULL if a worker has stored the job meanwhile, or a correction has replaced it. */
static const struct json *withdraw_expected(struct context *ctx, const struct json *job,
					    const char *note)
{
	const struct str found = pg_text(
		context_rows(ctx, SQL(withdraw_expected), member_str(job, "key").p, ctx->actor), 0,
		0);
	struct buf text = BUF(MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	if (!found.p)
		return nullptr;
	if (note)
		context_error(ctx,
			      "the note is not kept, because no worker has stored this job yet");
	json_open(&o, nullptr, '{');
	json_put_str(&o, "result", found);
	json_put_null(&o, "released_at");
	json_put_members(&o, job, (const char *const[]){"key", "batch", "state", nullptr});
	json_close(&o, '}');
	return context_keep(ctx, json_or_null(arena_take(ctx->a, &text)));
}

static int run(struct context *ctx, void *state)
{
	const struct withdrawal *w = state;
	const struct withdraw_options *o = w->options;

	for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
		const struct json *job =
			find_job(ctx, o->job, o->source, "nothing was withdrawn", w->result);
		const char *job_no = member_str(job, "job_no").p;

		*w->result = job_no ? withdraw_stored(ctx, job_no, o->note)
				    : withdraw_expected(ctx, job, o->note);
		if (*w->result)
			return EXIT_DONE;
	}
	context_fail(ctx, EXIT_TEMPORARY, "nothing was withdrawn, because the job keeps changing");
}

int withdraw_run(struct context *ctx, const struct withdraw_options *options,
		 const struct json **result)
{
	*result = nullptr;
	return context_try(ctx, run, &(struct withdrawal){options, result});
}
