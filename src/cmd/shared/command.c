/*
 * cmd/shared/command.c - reads a command's options and settings, prints its help, and runs it.
 */
#include "command.h"

#include "base/os/log.h"
#include "base/suggest.h"
#include "db/pg/pg.h"
#include "loop/content.h"
#include "loop/job.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { NAME_BYTES_MAX = 60 };

const struct option command_common_options[] = {
	{.name = "config",
	 .value = "FILE",
	 .text = "settings file (default: config/draftmill.yaml)"},
	{.name = "help", .text = "show this help"},
	{.name = NULL},
};

int command_fail(const struct command *command, int exit_status, const char *text)
{
	fprintf(stderr, "draftmill %s: %s\n", command->name, text);
	return exit_status;
}

/* --- help --- */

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

/* --- the command line --- */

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

/* Reads "--name", "--name=value" or "--name value". Leaves *argv at the last word that it used. */
static bool read_option(const struct command *command, char ***argv, struct command_line *out)
{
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
		if (!value)
			return reject_option(command, name, "requires a value", str_c(NULL));
	}

	if (own && str_is(str_c(own->value), "BATCH"))
		value = command_batch(out, value);
	if (own)
		out->option[out->n_option++] = (struct flag){own->name, value};
	else if (option) /* --config; command_run() has dealt with --help */
		out->config = value;
	else
		out->flag[out->n_flag++] = (struct flag){arena_str(out->a, name).p, value};
	return true;
}

static bool asks_for_help(char **argv)
{
	for (; *argv && strcmp(*argv, "--") != 0; argv++) {
		if (strcmp(*argv, "--help") == 0 || strcmp(*argv, "-h") == 0)
			return true;
	}
	return false;
}

static bool read_line(const struct command *command, int argc, char **argv,
		      struct command_line *out)
{
	bool saw_double_dash = false;

	out->option = arena_array(out->a, struct flag, argc);
	out->flag = arena_array(out->a, struct flag, argc);
	out->operand = arena_array(out->a, char *, argc + 1);
	for (; *argv; argv++) {
		if (saw_double_dash || strncmp(*argv, "--", 2) != 0)
			out->operand[out->n_operand++] = *argv;
		else if (strcmp(*argv, "--") == 0)
			saw_double_dash = true;
		else if (!read_option(command, &argv, out))
			return false;
	}
	return true;
}

const char *command_value(const struct command_line *line, const char *option)
{
	const char *value = NULL;

	for (int i = 0; i < line->n_option; i++) {
		if (strcmp(line->option[i].key, option) == 0)
			value = line->option[i].value;
	}
	return value;
}

const char *command_batch(const struct command_line *line, const char *name)
{
	return content_clean_batch(line->a, str_c(name)).p;
}

/* --- settings --- */

static void print_error(void *owner, const struct err *err)
{
	fprintf(stderr, "%s\n", err->text);
}

/* On failure, prints errors and returns false. */
static bool read_settings(struct command_line *line)
{
	struct diagnostics errors = {.report = print_error};
	enum log_level level;

	if (!settings_read(line->a, line->config, line->flag, line->n_flag, &line->settings,
			   &errors))
		return false;
	if (log_level_read(str_c(line->settings.log_level), &level))
		log_set_level(level);
	pg_password_command(line->settings.password_command);
	kafka_token_command(line->settings.token_command);
	return true;
}

struct profiles *command_profiles(const struct command_line *line, const char *only)
{
	return profiles_open(&line->settings, only, &(struct diagnostics){.report = print_error});
}

struct pg *command_connect(const struct command *command, const struct command_line *line)
{
	char name[NAME_BYTES_MAX];
	struct pg *pg;
	struct err err;

	snprintf(name, sizeof(name), "draftmill-%s", command->name);
	if (pg_connect(line->settings.database_conninfo, name, &pg, &err) == ST_OK)
		return pg;
	command_fail(command, EXIT_UNAVAILABLE, err.text);
	return NULL;
}

const char *command_user_name(void)
{
	const char *before_sudo = getenv("SUDO_USER");
	const struct passwd *user = getpwuid(getuid());

	if (before_sudo)
		return before_sudo;
	return user ? user->pw_name : NULL;
}

int command_print(const struct command *command, const struct command_line *line,
		  const struct json *answer, command_text_fn *put_text)
{
	bool as_json = command_value(line, "json");
	struct terminal term = TERMINAL(!as_json && terminal_wants_color(STDOUT_FILENO));

	if (as_json)
		terminal_json(answer, &term);
	else
		put_text(answer, &term);

	bool fine = terminal_print(&term);
	buf_release(&term.text);
	return fine ? EXIT_DONE : command_fail(command, EXIT_IO, "the output is over 256 MiB");
}

int command_print_json(const struct command *command, const struct command_line *line,
		       struct str answer, command_text_fn *put_text)
{
	struct json *parsed;
	struct err err;

	if (json_read(answer, &parsed, &err) != JSON_OK)
		BUG("%s produced invalid JSON: %s", command->name, err.text);

	const int exit_status = command_print(command, line, parsed, put_text);

	json_free(parsed);
	return exit_status;
}

/* --- running --- */

static int run(const struct command *command, int argc, char **argv, struct command_line *line)
{
	if (!read_line(command, argc, argv, line))
		return EXIT_USAGE;
	if (line->n_operand < command->operands_min || line->n_operand > command->operands_max)
		return command_fail(command, EXIT_USAGE,
				    command->operands ? command->operands
						      : "this command takes no arguments");
	if (!command->reads_settings && !read_settings(line))
		return EXIT_CONFIG;
	return command->run(command, line);
}

int command_run(const struct command *command, int argc, char **argv)
{
	if (asks_for_help(argv)) {
		print_help(command);
		return EXIT_DONE;
	}
	struct command_line line = {.a = arena_new()};
	int exit_status = run(command, argc, argv, &line);
	arena_free(line.a);
	return exit_status;
}

bool command_refuses_evaluation(const struct command *self, const char *batch)
{
	if (!str_starts(str_c(batch), EVALUATION_PREFIX))
		return false;
	command_fail(self, EXIT_DATA,
		     "names that begin with \"" EVALUATION_PREFIX "\" belong to evaluations, whose "
		     "outputs are never released; for the result: draftmill report --batch NAME");
	return true;
}
