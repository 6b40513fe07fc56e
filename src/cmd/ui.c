/*
 * cmd/ui.c - `draftmill ui` serves the web UI until SIGINT or SIGTERM.
 */
#include "cmd/command.h"

#include "base/os/file.h"
#include "ui/ui.h"

#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static struct str read_secret(struct context *ctx, const char *path)
{
	struct str secret;
	struct stat file;
	struct err err;

	if (file_read(ctx->a, path, &secret, &err) != ST_OK)
		context_fail(ctx, EXIT_CONFIG, "%s", err.text);
	if (stat(path, &file) != 0 || (file.st_mode & (S_IROTH | S_IWOTH)))
		context_fail(ctx, EXIT_CONFIG, "%s is accessible to all users; run `chmod o= %s`",
			     path, path);
	return str_trim(secret);
}

static void read_setup(struct context *ctx, const struct arguments *args, struct ui_setup *setup)
{
	const char *secret_file = command_value(args, "secret-file");
	const char *token_file = command_value(args, "token-file");
	const char *published = command_value(args, "published");

	*setup = (struct ui_setup){
		.settings = &ctx->settings,
		.listen = command_value(args, "listen"),
		.socket_path = command_value(args, "socket"),
		.is_published = published != nullptr,
		.name = command_value(args, "as"),
		.name_header = command_value(args, "name-header"),
		.origin = command_value(args, "origin"),
		.flag = args->flag,
		.n_flag = args->n_flag,
	};
	if (setup->listen && setup->socket_path)
		context_fail(ctx, EXIT_CONFIG, "use either --listen or --socket, not both");
	if (setup->listen && published)
		context_fail(ctx, EXIT_CONFIG, "use either --listen or --published, not both");
	if (setup->name && setup->name_header)
		context_fail(ctx, EXIT_CONFIG, "use either --as or --name-header, not both");

	/* Without a proxy, the only reviewer is the user who started the web UI. */
	const bool has_proxy =
		secret_file || setup->socket_path || setup->name_header || setup->origin;
	if (has_proxy && token_file)
		context_fail(ctx, EXIT_CONFIG,
			     "use either --token-file or the options for a proxy, not both");

	const struct passwd *account = getpwuid(geteuid());
	if (!has_proxy && !setup->name && account)
		setup->name = arena_str(ctx->a, str_c(account->pw_name)).p;
	if (published)
		setup->listen = arena_printf(ctx->a, "0.0.0.0:%s", published).p;
	if (!setup->listen)
		setup->listen = "127.0.0.1:8640";
	if (!setup->name_header)
		setup->name_header = "X-Reviewer";
	if (secret_file)
		setup->secret = read_secret(ctx, secret_file);
	if (token_file)
		setup->login_token = read_secret(ctx, token_file);
}

static int run(struct context *ctx, const struct arguments *args)
{
	struct ui_setup setup;
	struct ui *ui;
	struct err err;
	sigset_t stop_signals;

	read_setup(ctx, args, &setup);
	/* The server's threads inherit this mask, so only sigtimedwait() sees the signals. */
	sigemptyset(&stop_signals);
	sigaddset(&stop_signals, SIGINT);
	sigaddset(&stop_signals, SIGTERM);
	sigprocmask(SIG_BLOCK, &stop_signals, nullptr);
	signal(SIGPIPE, SIG_IGN);

	const enum status status = ui_open(&setup, &ui, &err);
	if (status != ST_OK)
		context_fail(ctx, status == ST_DOWN ? EXIT_UNAVAILABLE : EXIT_CONFIG, "%s",
			     err.text);
	printf("The web UI is open at %s\n", ui_address(ui));
	fflush(stdout);
	while (sigtimedwait(&stop_signals, nullptr, &(struct timespec){.tv_sec = 1}) < 0)
		ui_tick(ui);
	ui_free(ui);
	return EXIT_DONE;
}

static const struct option options[] = {
	{"as", "NAME", "reviewer name (default: your user name)"},
	{"listen", "IP:PORT", "loopback address to listen on (default: 127.0.0.1:8640)"},
	{"token-file", "FILE", "file with a token that the browser must present"},
	{"published", "PORT", "in a container: listen on this port of all interfaces"},
	{"socket", "PATH", "proxy: listen on this Unix socket"},
	{"secret-file", "FILE", "proxy: file with the secret sent in X-Draftmill-Secret"},
	{"name-header", "NAME", "proxy: reviewer name header (default: X-Reviewer)"},
	{"origin", "URL", "proxy: public URL, as seen by the browser"},
	{.name = nullptr},
};

const struct command ui_command = {
	.name = "ui",
	.usage = "[--as NAME | --socket PATH | --secret-file FILE]",
	.summary = "Serve the web UI for batches, reviews and reports",
	.option = options,
	.run = run,
	.notes = "Connect to the database as draftmill_reviewer. The users in ui.operators get\n"
		 "the login of ui.operator_conninfo, and can also run batches. The options\n"
		 "marked \"proxy\" are for running behind an authenticating reverse proxy.",
};
