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

static struct str read_secret(struct invocation *cmd, const char *path)
{
	struct str secret;
	struct stat file;
	struct err err;

	if (file_read(cmd->a, path, &secret, &err) != ST_OK)
		command_die(cmd, EXIT_CONFIG, "%s", err.text);
	if (stat(path, &file) != 0 || (file.st_mode & (S_IROTH | S_IWOTH)))
		command_die(cmd, EXIT_CONFIG, "%s is accessible to all users; run `chmod o= %s`",
			    path, path);
	return str_trim(secret);
}

/* The commands that operators run get the same settings, except for the login. */
static void pass_settings(const struct invocation *cmd, struct ui_setup *setup)
{
	const char **option = arena_array(cmd->a, const char *, cmd->n_flag + 1);
	int n = 0;

	if (cmd->settings.path)
		option[n++] = arena_printf(cmd->a, "--config=%s", cmd->settings.path).p;
	for (const struct flag *flag = cmd->flag; flag < cmd->flag + cmd->n_flag; flag++)
		if (!str_ends(str_c(flag->key), STR_OF("conninfo")))
			option[n++] = arena_printf(cmd->a, "--%s=%s", flag->key, flag->value).p;
	setup->setting_option = option;
	setup->n_setting_option = n;
}

static void read_setup(struct invocation *cmd, struct ui_setup *setup)
{
	const char *secret_file = command_value(cmd, "secret-file");
	const char *token_file = command_value(cmd, "token-file");
	const char *published = command_value(cmd, "published");

	*setup = (struct ui_setup){
		.settings = &cmd->settings,
		.listen = command_value(cmd, "listen"),
		.socket_path = command_value(cmd, "socket"),
		.is_published = published != NULL,
		.name = command_value(cmd, "as"),
		.name_header = command_value(cmd, "name-header"),
		.origin = command_value(cmd, "origin"),
	};
	pass_settings(cmd, setup);
	if (setup->listen && setup->socket_path)
		command_die(cmd, EXIT_CONFIG, "use either --listen or --socket, not both");
	if (setup->listen && published)
		command_die(cmd, EXIT_CONFIG, "use either --listen or --published, not both");
	if (setup->name && setup->name_header)
		command_die(cmd, EXIT_CONFIG, "use either --as or --name-header, not both");

	/* Without a proxy, the only reviewer is the user who started the web UI. */
	const bool has_proxy =
		secret_file || setup->socket_path || setup->name_header || setup->origin;
	if (has_proxy && token_file)
		command_die(cmd, EXIT_CONFIG,
			    "use either --token-file or the options for a proxy, not both");

	const struct passwd *account = getpwuid(geteuid());
	if (!has_proxy && !setup->name && account)
		setup->name = arena_str(cmd->a, str_c(account->pw_name)).p;
	if (published)
		setup->listen = arena_printf(cmd->a, "0.0.0.0:%s", published).p;
	if (!setup->listen)
		setup->listen = "127.0.0.1:8640";
	if (!setup->name_header)
		setup->name_header = "X-Reviewer";
	if (secret_file)
		setup->secret = read_secret(cmd, secret_file);
	if (token_file)
		setup->login_token = read_secret(cmd, token_file);
}

static int run(struct invocation *cmd)
{
	struct ui_setup setup;
	struct ui *ui;
	struct err err;
	sigset_t stop_signals;

	read_setup(cmd, &setup);
	/* The server's threads inherit this mask, so only sigtimedwait() sees the signals. */
	sigemptyset(&stop_signals);
	sigaddset(&stop_signals, SIGINT);
	sigaddset(&stop_signals, SIGTERM);
	sigprocmask(SIG_BLOCK, &stop_signals, NULL);
	signal(SIGPIPE, SIG_IGN);

	const enum status status = ui_open(&setup, &ui, &err);
	if (status != ST_OK)
		command_die(cmd, status == ST_DOWN ? EXIT_UNAVAILABLE : EXIT_CONFIG, "%s",
			    err.text);
	printf("The web UI is open at %s\n", ui_address(ui));
	fflush(stdout);
	while (sigtimedwait(&stop_signals, NULL, &(struct timespec){.tv_sec = 1}) < 0)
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
	{.name = NULL},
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
