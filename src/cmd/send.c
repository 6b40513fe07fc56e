/*
 * cmd/send.c - `draftmill send` starts a sender. The implementation is in src/mailing/send.
 */
#include "cmd/command.h"

#include "io/llm/credential.h"
#include "mailing/send/sender.h"

#include <stdio.h>
#include <unistd.h>

static int run(struct invocation *cmd)
{
	if (!cmd->settings.smtp.url)
		command_die(cmd, EXIT_CONFIG,
			    "no relay is set; set smtp.url, for example to "
			    "smtp://smtp.example.com:587");

	if (cmd->settings.smtp.user) {
		struct buf password = BUF(1);

		if (credential_read_password(&cmd->settings.smtp.password, &password, &cmd->err) ==
		    ST_INVALID)
			command_die(cmd, EXIT_CONFIG, "smtp.password: %s", cmd->err.text);
		buf_release(&password);
	}

	const enum status status = sender_run(&cmd->settings, &cmd->err);

	if (status == ST_INVALID)
		command_die(cmd, EXIT_CONFIG, "%s", cmd->err.text);
	if (status != ST_OK) { /* other threads still use the settings and the libraries */
		fprintf(stderr, "draftmill send: %s\n", cmd->err.text);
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
