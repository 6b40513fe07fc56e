/*
 * cmd/local.c - `draftmill local` runs a project's servers, a worker and the web UI.
 */
#include "cmd/command.h"

#include "tools/local.h"

static int run(struct context *ctx, const struct arguments *args)
{
	local_run(ctx, command_value(args, "simulate"), args->flag, args->n_flag);
}

static const struct option options[] = {
	{"simulate", nullptr, "use a simulated model, which needs no API key"},
	{.name = nullptr},
};

const struct command local_command = {
	.name = "local",
	.usage = "[--simulate]",
	.option = options,
	.summary = "Run PostgreSQL, Kafka, a worker and the web UI here",
	.run = run,
	.notes =
		"It runs the project in this directory, or else the shipped profiles, until\n"
		"Ctrl-C. Meanwhile, the other commands use its servers in this directory.\n"
		"Everything is kept in .draftmill/, so unfinished batches continue the next time.\n"
		"If the project sets smtp.url, a sender runs too, except with --simulate. See\n"
		"config/manual/first-batch.md for details.",
};
