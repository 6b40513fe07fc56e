/*
 * cmd/check_config.c - `draftmill check config` validates the configuration before a job runs.
 */
#include "cmd/command.h"

#include "tools/check_config/check_config.h"

static int run(struct context *ctx, const struct arguments *args)
{
	const struct check_config_options options = {.flag = args->flag,
						     .n_flag = args->n_flag,
						     .is_offline = command_value(args, "offline"),
						     .as_json = command_value(args, "json")};

	return check_config(ctx, &options);
}

static const struct option options[] = {
	{"offline", nullptr, "do not connect to any server or model"},
	{"json", nullptr, "print the result as JSON"},
	{.name = nullptr},
};

const struct command check_config_command = {
	.name = "check config",
	.usage = "[--offline] [--json]",
	.summary = "Validate settings, profiles, API keys and connections",
	.option = options,
	.has_own_settings = true,
	.run = run,
	.notes = "Without --offline, each model receives a few short test calls (probes), which\n"
		 "the provider bills as usual. The relay gets a login, but no email.",
};
