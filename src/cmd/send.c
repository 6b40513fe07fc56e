/*
 * cmd/send.c - `draftmill send` starts a sender. The implementation is in src/send.
 */
#include "cmd/command.h"

#include "io/llm/credential.h"
#include "send/sender.h"

#include <stdio.h>
#include <unistd.h>

static int run(struct context *ctx, const struct arguments *args)
{
	if (!ctx->settings.smtp.url)
		context_fail(ctx, EXIT_CONFIG,
			     "no relay is set; set smtp.url, for example to "
			     "smtp://smtp.example.com:587");

	if (ctx->settings.smtp.user) {
		struct buf password = BUF(1);

		if (credential_read_password(&ctx->settings.smtp.password, &password, &ctx->err) ==
		    ST_INVALID)
			context_fail(ctx, EXIT_CONFIG, "smtp.password: %s", ctx->err.text);
		buf_release(&password);
	}

	const enum status status = sender_run(&ctx->settings, &ctx->err);

	if (status == ST_INVALID)
		context_fail(ctx, EXIT_CONFIG, "%s", ctx->err.text);
	if (status != ST_OK) { /* other threads still use the settings and the libraries */
		fprintf(stderr, "draftmill send: %s\n", ctx->err.text);
		_exit(EXIT_TEMPORARY);
	}
	return EXIT_DONE;
}

const struct command send_command = {
	.name = "send",
	.usage = "",
	.summary = "Run a sender that hands released emails to the SMTP relay",
	.run = run,
	.notes = "Connect to the database as draftmill_sender. Any number of senders can run, and\n"
		 "no email is sent twice. On SIGTERM, the sender waits up to\n"
		 "worker.drain_timeout_ms for the relay's replies. An email whose reply is not\n"
		 "stored becomes unknown, and only a person retries it.",
};
