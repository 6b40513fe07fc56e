/*
 * cmd/topics.c - `draftmill topics` creates the Kafka topics.
 */
#include "cmd/command.h"

#include "tools/topics.h"

static int run(struct context *ctx, const struct arguments *args)
{
	const bool should_create = command_value(args, "create"),
		   should_trim = command_value(args, "trim");

	if (should_trim && ctx->settings.servers != SERVERS_LOCAL)
		context_fail(ctx, EXIT_USAGE,
			     "--trim is only for the servers of `draftmill local`; on your "
			     "own cluster, set each topic's retention.ms");
	if (!should_create && !should_trim)
		context_fail(ctx, EXIT_USAGE,
			     "--create is required; `draftmill check config` lists missing topics");
	return topics_maintain(ctx, should_create, should_trim);
}

static const struct option options[] = {
	{"create", nullptr, "create the missing topics"},
	{"trim", nullptr, "delete the stored jobs; `draftmill local` runs this"},
	{.name = nullptr},
};

const struct command topics_command = {
	.name = "topics",
	.usage = "--create",
	.summary = "Create the Kafka topics",
	.option = options,
	.run = run,
	.notes = "New topics get three replicas, or one per broker on a smaller cluster.\n"
		 "Use kafka-topics.sh to list topics or to change their partitions.",
};
