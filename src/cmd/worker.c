/*
 * cmd/worker.c - `draftmill worker` starts a worker. The implementation is in src/worker.
 */
#include "cmd/command.h"

#include "batch/rerun/background.h"
#include "worker/worker.h"

static int run(struct context *ctx, const struct arguments *args)
{
	const struct worker_options options = {
		.drain = command_value(args, "drain"),
		.waits_for_keys = command_value(args, "wait-for-keys"),
		.advance_reruns = rerun_advance_due,
	};

	context_profiles(ctx, nullptr);
	return worker_run(&ctx->settings, ctx->profiles, options);
}

static const struct option options[] = {
	{"drain", nullptr, "exit once all currently queued jobs have finished"},
	{"wait-for-keys", nullptr, "start without an API key, and park the jobs that need it"},
	{.name = nullptr},
};

const struct command worker_command = {
	.name = "worker",
	.usage = "[--drain] [--wait-for-keys]",
	.summary = "Run a worker that processes jobs from Kafka",
	.option = options,
	.run = run,
	.notes = "On SIGTERM, the worker waits up to worker.drain_timeout_ms for calls in flight.\n"
		 "A second SIGTERM stops it immediately. No job is lost in either case.",
};
