/*
 * cmd/worker.c - `draftmill worker` starts a worker. The worker itself lies in src/worker.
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
	{"drain", NULL, "stop when all jobs that are queued now have ended"},
	{.name = NULL},
};

const struct command worker_command = {
	.name = "worker",
	.usage = "[--drain]",
	.summary = "Runs a worker, which takes jobs from Kafka and writes texts",
	.option = options,
	.run = run,
	.notes = "On SIGTERM it waits for open calls, for up to worker.drain_timeout_ms. A second\n"
		 "SIGTERM ends it at once, which loses no job.",
};
