/*
 * cmd/shared/command.c - reads a command's options and settings, prints its help, and runs it.
 */
#include "command.h"

#include "base/os/log.h"
#include "base/suggest.h"
#include "job/content.h"
#include "job/job.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { NAME_BYTES_MAX = 60 };

struct result {
	struct pg_rows *rows;
	struct json *json;
	struct result *next;
};

const struct option command_common_options[] = {
	{.name = "config",
	 .value = "FILE",
	 .text = "settings file (default: config/draftmill.yaml)"},
	{.name = "help", .text = "show this help"},
	{.name = NULL},
};

/* ---- help ---- */

static void print_options(const struct option *option)
{
	for (; option && option->name; option++) {
		char left[NAME_BYTES_MAX];
		snprintf(left, sizeof(left), "--%s%s%s", option->name, option->value ? " " : "",
			 option->value ? option->value : "");
		printf("  %-21s %s\n", left, option->text);
	}
}

static void print_help(const struct command *command)
{
	printf("usage: draftmill %s%s%s\n\n%s.\n\noptions:\n", command->name,
	       *command->usage ? " " : "", command->usage, command->summary);
	print_options(command->option);
	print_options(command_common_options);
	printf("  %-21s %s\n", "--KEY VALUE", "override a setting (see `draftmill help settings`)");
	if (command->notes)
		printf("\n%s\n", command->notes);
}

/* ---- the command line ---- */

/* Prints a usage error and returns false. @nearest may be absent. */
static bool reject_option(const struct command *command, struct str name, const char *why,
			  struct str nearest)
{
	fprintf(stderr, "draftmill %s: --%.*s: %s", command->name, STR_ARG(name), why);
	if (nearest.p)
		fprintf(stderr, "; did you mean --%.*s", STR_ARG(nearest));
	fprintf(stderr, "; see `draftmill %s --help`\n", command->name);
	return false;
}

static const struct option *option_named(const struct option *option, struct suggest *name)
{
	for (; option && option->name; option++) {
		if (str_is(name->wanted, option->name))
			return option;
		suggest_offer(name, str_c(option->name));
	}
	return NULL;
}

/* A name with a dot is taken for a setting, and settings_read() checks it later. */
static bool is_setting(struct str name)
{
	for (const struct field_row *row = settings_rows; row->key; row++)
		if (!row->rows && str_is(name, row->key))
			return true;
	return str_has(name, ".");
}

static bool is_long_option(const char *word)
{
	return strncmp(word, "--", 2) == 0;
}

/* Reads "--name", "--name=value" or "--name value". Leaves *argv at the last word that it used. */
static bool read_option(struct invocation *cmd, char ***argv)
{
	const struct command *command = cmd->command;
	const char *word = **argv + strlen("--"), *equals = strchr(word, '=');
	const struct str name = {word, equals ? (size_t)(equals - word) : strlen(word)};
	struct suggest near = {.wanted = name};
	const struct option *own = option_named(command->option, &near);
	const struct option *option = own ? own : option_named(command_common_options, &near);
	const char *value = "";

	if (!option && !is_setting(name))
		return reject_option(command, name, "unknown option", near.best);
	if (option && !option->value) {
		if (equals)
			return reject_option(command, name, "takes no value", str_c(NULL));
	} else {
		value = equals ? equals + 1 : *++*argv;
		/* With $B unset, `--batch $B --hold` must not lose the hold. */
		if (!value || (!equals && is_long_option(value)))
			return reject_option(command, name, "requires a value", str_c(NULL));
	}

	if (own && str_is(str_c(own->value), "BATCH"))
		value = command_batch(cmd, value);
	if (own)
		cmd->option[cmd->n_option++] = (struct flag){own->name, value};
	else if (option) /* --config; command_run() has dealt with --help */
		cmd->config = value;
	else
		cmd->flag[cmd->n_flag++] = (struct flag){arena_str(cmd->a, name).p, value};
	return true;
}

static bool takes_value(const struct command *command, const char *word)
{
	if (!is_long_option(word))
		return false;
	struct suggest name = {.wanted = str_c(word + strlen("--"))};
	const struct option *option = option_named(command->option, &name);

	return option && option->value;
}

/* Help exits with 0, so `erase --data-subject -h` must not be taken for it. */
static bool asks_for_help(const struct command *command, char **argv)
{
	for (bool is_value = false; *argv && strcmp(*argv, "--") != 0; argv++) {
		if (strcmp(*argv, "--help") == 0 || (strcmp(*argv, "-h") == 0 && !is_value))
			return true;
		is_value = takes_value(command, *argv);
	}
	return false;
}

static bool read_line(struct invocation *cmd, int argc, char **argv)
{
	bool saw_double_dash = false;

	cmd->option = arena_array(cmd->a, struct flag, argc);
	cmd->flag = arena_array(cmd->a, struct flag, argc);
	cmd->operand = arena_array(cmd->a, char *, argc + 1);
	for (; *argv; argv++) {
		if (saw_double_dash || !is_long_option(*argv))
			cmd->operand[cmd->n_operand++] = *argv;
		else if (strcmp(*argv, "--") == 0)
			saw_double_dash = true;
		else if (!read_option(cmd, &argv))
			return false;
	}
	return true;
}

const char *command_value(const struct invocation *cmd, const char *option)
{
	const char *value = NULL;

	for (int i = 0; i < cmd->n_option; i++) {
		if (strcmp(cmd->option[i].key, option) == 0)
			value = cmd->option[i].value;
	}
	return value;
}

const char *command_batch(const struct invocation *cmd, const char *name)
{
	return content_clean_batch(cmd->a, str_c(name)).p;
}

/* ---- settings ---- */

static void print_error(void *owner, const struct err *err)
{
	fprintf(stderr, "%s\n", err->text);
}

/* On failure, prints errors and returns false. */
static bool read_settings(struct invocation *cmd)
{
	struct diagnostics errors = {.report = print_error};
	enum log_level level;

	if (!settings_read(cmd->a, cmd->config, cmd->flag, cmd->n_flag, &cmd->settings, &errors))
		return false;
	if (log_level_read(str_c(cmd->settings.log_level), &level))
		log_set_level(level);
	pg_password_command(cmd->settings.password_command);
	kafka_token_command(cmd->settings.token_command);
	return true;
}

const char *command_user_name(void)
{
	const char *before_sudo = getenv("SUDO_USER");
	const struct passwd *user = getpwuid(getuid());

	if (before_sudo)
		return before_sudo;
	return user ? user->pw_name : NULL;
}

bool command_profiles(struct invocation *cmd, const char *only)
{
	cmd->profiles =
		profiles_open(&cmd->settings, only, &(struct diagnostics){.report = print_error});
	if (!cmd->profiles)
		cmd->failure = EXIT_CONFIG;
	return cmd->profiles != NULL;
}

bool command_refuses_evaluation(struct invocation *cmd, const char *batch)
{
	if (!str_starts(str_c(batch), EVALUATION_PREFIX))
		return false;
	command_fail(cmd, EXIT_DATA,
		     "names that begin with \"" EVALUATION_PREFIX "\" belong to evaluations, whose "
		     "outputs are never released; for the result: draftmill report --batch NAME");
	return true;
}

/* ---- the database ---- */

bool command_connect(struct invocation *cmd)
{
	const char *name = arena_printf(cmd->a, "draftmill-%s", cmd->command->name).p;
	struct err err;

	if (cmd->pg || pg_connect(cmd->settings.database_conninfo, name, &cmd->pg, &err) == ST_OK)
		return true;
	command_fail(cmd, EXIT_UNAVAILABLE, err.text);
	return false;
}

static struct result *add_result(struct invocation *cmd)
{
	struct result *result = arena_array(cmd->a, struct result, 1);

	result->next = cmd->results;
	cmd->results = result;
	return result;
}

const struct json *command_keep(struct invocation *cmd, struct json *json)
{
	add_result(cmd)->json = json;
	return json;
}

const struct pg_rows *command_rows_params(struct invocation *cmd, const char *sql,
					  const char *const *param, int n)
{
	struct result *result = add_result(cmd);
	struct err err;

	if (command_connect(cmd) && pg_query(cmd->pg, sql, param, n, &result->rows, &err) != ST_OK)
		command_fail_query(cmd, &err);
	return result->rows;
}

const struct json *command_query_params(struct invocation *cmd, const char *sql,
					const char *const *param, int n)
{
	struct result *result = add_result(cmd);
	struct err err;

	if (command_connect(cmd) &&
	    query_json(cmd->pg, sql, param, n, &result->json, &err) != ST_OK)
		command_fail_query(cmd, &err);
	return result->json;
}

/* ---- output ---- */

int command_print(struct invocation *cmd, const struct json *answer, command_text_fn *put_text)
{
	struct terminal term = TERMINAL(terminal_wants_color(STDOUT_FILENO));

	if (command_value(cmd, "json")) {
		json_print(answer, &term.text);
		buf_putc(&term.text, '\n');
	} else {
		put_text(answer, &term);
	}
	return terminal_print(&term) ? EXIT_DONE
				     : command_fail(cmd, EXIT_IO, "the output is over 256 MiB");
}

int command_print_json(struct invocation *cmd, struct str answer, command_text_fn *put_text)
{
	struct json *parsed;
	struct err err;

	if (json_read(answer, &parsed, &err) != JSON_OK)
		BUG("%s produced invalid JSON: %s", cmd->command->name, err.text);
	return command_print(cmd, command_keep(cmd, parsed), put_text);
}

int command_fail(struct invocation *cmd, int exit_status, const char *text)
{
	fflush(stdout);
	fprintf(stderr, "draftmill %s: %s\n", cmd->command->name, text);
	cmd->failure = exit_status;
	return exit_status;
}

int command_fail_query(struct invocation *cmd, const struct err *err)
{
	return command_fail(cmd, pg_was_refused(cmd->pg) ? EXIT_DATA : EXIT_UNAVAILABLE, err->text);
}

/* ---- running ---- */

static int run(struct invocation *cmd, int argc, char **argv)
{
	const struct command *command = cmd->command;

	if (!read_line(cmd, argc, argv))
		return EXIT_USAGE;
	if (cmd->n_operand < command->operands_min || cmd->n_operand > command->operands_max)
		return command_fail(cmd, EXIT_USAGE,
				    command->operands ? command->operands
						      : "this command takes no arguments");
	if (!command->reads_settings && !read_settings(cmd))
		return EXIT_CONFIG;
	return command->run(cmd);
}

int command_run(const struct command *command, int argc, char **argv)
{
	if (asks_for_help(command, argv)) {
		print_help(command);
		return EXIT_DONE;
	}
	struct invocation cmd = {.command = command, .a = arena_new()};
	const int exit_status = run(&cmd, argc, argv);

	for (const struct result *result = cmd.results; result; result = result->next) {
		pg_rows_free(result->rows);
		json_free(result->json);
	}
	pg_free(cmd.pg);
	profiles_free(cmd.profiles);
	arena_free(cmd.a);
	return exit_status;
}
