/*
 * cmd/local.c - `draftmill local` checks a project, and then executes scripts/local/run, which runs
 * its servers, a worker, the web UI and, if a relay is set, a sender.
 */
#include "cmd/command.h"

#include "base/os/file.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

enum { N_FIXED_ARGUMENTS = 8 };

/* The settings file itself may be a link, and the project is where that link is. */
static const char *absolute_path(struct context *ctx, const char *path)
{
	char directory[PATH_MAX];

	if (!getcwd(directory, sizeof(directory)))
		context_fail(ctx, EXIT_CONFIG, "the current directory: %s", strerror(errno));
	return file_path(ctx->a, directory, str_starts(str_c(path), "./") ? path + 2 : path);
}

/* An interrupted call counts at its worst-case cost, so with the usual default one crash could use
 * up a budget. A flag still overrides the variable. */
static void limit_jobs_in_flight(struct context *ctx)
{
	const struct node *file =
		settings_read_yaml(ctx->a, ctx->settings.path, &(struct diagnostics){0});

	if (!node_get(node_get(file, STR_OF("worker")), STR_OF("max_in_flight")))
		setenv("DRAFTMILL_WORKER_MAX_IN_FLIGHT", "32", false);
}

/* Returns the name of a profile that has `send`, or an empty string. */
static const char *sending_profile(const struct profiles *profiles)
{
	const struct profile *profile;

	for (int i = 0; (profile = profiles_at(profiles, i)); i++)
		if (profile->send)
			return profile->name.p;
	return "";
}

static int run(struct context *ctx, const struct arguments *args)
{
	const struct settings *settings = &ctx->settings;
	const char *user = ctx->actor;
	const bool is_named = ctx->args->config || getenv("DRAFTMILL_CONFIG");
	const bool is_chosen = settings->is_project || is_named;
	const bool is_simulated = command_value(ctx->args, "simulate");
	/* Outside a project, the settings may be those of production, with its relay. */
	const bool may_send = is_chosen && !is_simulated;

	if (!settings->path)
		context_fail(ctx, EXIT_CONFIG, "there are no settings; run `draftmill init` first");
	if (!is_chosen && settings->servers == SERVERS_NAMED)
		context_fail(
			ctx, EXIT_CONFIG,
			"this directory has no %s, and the default settings or the environment "
			"name other servers; unset kafka.brokers and database.conninfo, or run "
			"`draftmill init` first",
			SETTINGS_PROJECT);
	if (settings->servers == SERVERS_NAMED)
		context_fail(ctx, EXIT_CONFIG,
			     "kafka.brokers or database.conninfo is set, in %s, the environment or "
			     "an option; unset both, because this command runs its own servers",
			     settings->path);
	context_profiles(ctx, NULL);
	limit_jobs_in_flight(ctx);

	const char **argv =
		arena_array(ctx->a, const char *, N_FIXED_ARGUMENTS + ctx->args->n_flag + 1);
	char program[PATH_MAX];

	if (!realpath("/proc/self/exe", program))
		context_fail(ctx, EXIT_CONFIG, "/proc/self/exe: %s", strerror(errno));
	argv[0] = file_path(ctx->a, settings_data_directory(ctx->a), "scripts/local/run");
	argv[1] = program;
	argv[2] = absolute_path(ctx, settings->path);
	argv[3] = absolute_path(ctx, file_path(ctx->a, settings->local_directory, ".draftmill"));
	argv[4] = user ? user : "local";
	argv[5] = is_simulated ? "simulated" : "real";
	argv[6] = may_send && settings->smtp.url ? settings->smtp.url : "";
	argv[7] = may_send ? sending_profile(ctx->profiles) : "";
	if (is_named)
		setenv("DRAFTMILL_CONFIG", argv[2], true);
	for (int i = 0; i < ctx->args->n_flag; i++)
		argv[N_FIXED_ARGUMENTS + i] =
			arena_printf(ctx->a, "--%s=%s", ctx->args->flag[i].key,
				     ctx->args->flag[i].value)
				.p;
	execv(argv[0], (char *const *)argv);
	context_fail(ctx, EXIT_CONFIG, "%s: %s; install draftmill again", argv[0], strerror(errno));
}

static const struct option options[] = {
	{"simulate", NULL, "use a simulated model, which needs no API key"},
	{.name = NULL},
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
		"config/manual/local.md for details.",
};
