/*
 * tools/try/copies.c - --send-to, which sends test copies of the emails that passed.
 */
#include "copies.h"

#include "core/job/email.h"
#include "core/job/output.h"
#include "send/smtp.h"
#include "send/test_copy.h"

enum { COPIES_MAX = 10 };

static int exit_status_of(enum status status)
{
	return status == ST_DOWN ? EXIT_TEMPORARY : EXIT_CONFIG;
}

static enum status validate_copy(struct context *ctx, const struct profile *profile, struct str to)
{
	struct email email;

	if (!profile->send)
		return err_set(&ctx->err, ST_INVALID,
			       "the profile %s has no key `send`; add it, as "
			       "config/manual/sending.md explains",
			       profile->name.p);
	email_read_from(ctx->a, profile->send->from, &email);
	return test_copy_validate(ctx->a, &ctx->settings.smtp, email.from_address, to, &ctx->err);
}

void try_check_copies(struct context *ctx, const struct trial_job *jobs, int64_t n, struct str to)
{
	for (const struct trial_job *job = jobs; job < jobs + n; job++)
		if (validate_copy(ctx, job->profile, to) != ST_OK)
			context_fail(ctx,
				     strcmp(ctx->err.code, "not_an_email") ? EXIT_CONFIG
									   : EXIT_USAGE,
				     "--send-to: %s", ctx->err.text);
	if (!n)
		return;
	struct smtp *smtp = smtp_new(&ctx->settings.smtp);
	const enum status status = smtp_check(smtp, &ctx->err);

	smtp_free(smtp);
	if (status != ST_OK)
		context_fail(ctx, exit_status_of(status), "--send-to: %s", ctx->err.text);
}

void try_keep_copy(struct arena *a, struct trial_job *job, const struct history *h,
		   const struct draft *draft)
{
	const struct answer answer = answer_of_draft(draft);
	const struct answer output = output_render(h->arena, h->profile, h->job, &answer);
	struct err err;

	job->email = arena_alloc(a, sizeof(*job->email));
	if (!email_compose(a, h->profile, h->job, &output, job->email, &err)) {
		job->email = nullptr;
		terminal_say(&job->text, "  No email can be built: {}\n\n", str_c(err.text));
	}
}

int try_send_copies(struct context *ctx, const struct trial_job *jobs, int64_t n, struct str to)
{
	struct terminal term = TERMINAL(false);
	enum status status = ST_OK;
	int n_sent = 0, n_email = 0;

	for (const struct trial_job *job = jobs; job < jobs + n; job++) {
		if (!job->email || ++n_email > COPIES_MAX || status != ST_OK)
			continue;
		status = test_copy_send(&ctx->settings.smtp, job->email, to, &ctx->err);
		n_sent += status == ST_OK;
	}
	if (n_sent) {
		terminal_printf(&term, "Sent %d test cop%s", n_sent, n_sent == 1 ? "y" : "ies");
		terminal_say(&term, " to {}{}.\n", to,
			     str_c(n_sent == COPIES_MAX && n_email > n_sent
					   ? ", which is the maximum"
					   : ""));
	} else if (!n_email) {
		terminal_printf(&term, "No test copy was sent, because no draft passed.\n");
	}
	terminal_print(&term);
	if (status == ST_OK)
		return EXIT_DONE;
	terminal_error(nullptr, 0, "draftmill try: --send-to", ctx->err.text);
	return exit_status_of(status);
}
