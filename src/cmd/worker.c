/*
 * cmd/worker.c - `draftmill worker` starts a worker. The implementation is in src/worker.
 */
#include "cmd/shared/command.h"

#include "worker/worker.h"

static int run(const struct command *self, const struct command_line *line)
{
	struct profiles *profiles = command_profiles(line, NULL);

	if (!profiles)
		return EXIT_CONFIG;
	int exit_status =
		worker_run(&line->settings, profiles, command_value(line, "drain") != NULL);
	profiles_free(profiles);
	return exit_status;
}

static const struct option options[] = {
	{"drain", NULL, "exit once all currently queued jobs have finished"},
	{.name = NULL},
};

const struct command worker_command = {
	.name = "worker",
	.usage = "[--drain]",
	.summary = "Run a worker that processes jobs from Kafka",
	.option = options,
	.run = run,
	.notes = "On SIGTERM, the worker waits up to worker.drain_timeout_ms for calls in flight.\n"
		 "A second SIGTERM stops it immediately. No job is lost in either case.",
};
