/*
 * tools/local.c - checks a project, and then executes scripts/local/run, which runs its
 * servers, a worker, the web UI and, if a relay is set, a sender.
 */
#include "tools/local.h"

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

void local_run(struct context *ctx, bool is_simulated, const struct flag *flag, int n_flag)
{
	const struct settings *settings = &ctx->settings;
	const char *user = ctx->actor;
	const bool is_named = ctx->settings_path || getenv("DRAFTMILL_CONFIG");
	const bool is_chosen = settings->is_project || is_named;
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
	context_profiles(ctx, nullptr);
	limit_jobs_in_flight(ctx);

	const char **argv = arena_array(ctx->a, const char *, N_FIXED_ARGUMENTS + n_flag + 1);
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
	for (int i = 0; i < n_flag; i++)
		argv[N_FIXED_ARGUMENTS + i] =
			arena_printf(ctx->a, "--%s=%s", flag[i].key, flag[i].value).p;
	execv(argv[0], (char *const *)argv);
	context_fail(ctx, EXIT_CONFIG, "%s: %s; install draftmill again", argv[0], strerror(errno));
}
