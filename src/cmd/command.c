/*
 * cmd/command.c - reads a command's options and settings, prints its help, and runs it.
 */
#include "command.h"

#include "base/text/suggest.h"
#include "core/job/content.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { NAME_BYTES_MAX = 60 };

const struct option command_common_options[] = {
	{.name = "config", .value = "FILE", .text = "settings file (default: ./draftmill.yaml)"},
	{.name = "help", .text = "show this help"},
	{.name = nullptr},
};

int command_flush(int exit_status)
{
	if (fflush(stdout) == 0 && !ferror(stdout))
		return exit_status;
	fprintf(stderr, "draftmill: cannot write to standard output\n");
	return EXIT_IO;
}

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

void command_print_help(const struct command *command, bool has_common_options)
{
	printf("usage: draftmill %s%s%s\n\n%s.\n", command->name, *command->usage ? " " : "",
	       command->usage, command->summary);
	if (has_common_options || command->option)
		puts("\noptions:");
	print_options(command->option);
	if (has_common_options) {
		print_options(command_common_options);
		printf("  %-21s %s\n", "--KEY VALUE",
		       "override a setting (see `draftmill help settings`)");
	}
	if (command->notes)
		printf("\n%s\n", command->notes);
}

/* ---- the command line ---- */

/* @nearest may be absent. */
[[noreturn]] static void reject_option(struct context *ctx, struct str name, const char *why,
				       struct str nearest)
{
	context_fail(ctx, EXIT_USAGE, "--%.*s: %s%s%.*s; see `draftmill %s --help`", STR_ARG(name),
		     why, nearest.p ? "; did you mean --" : "", STR_ARG(nearest), ctx->name);
}

static const struct option *option_named(const struct option *option, struct suggest *name)
{
	for (; option && option->name; option++) {
		if (str_is(name->wanted, option->name))
			return option;
		suggest_offer(name, str_c(option->name));
	}
	return nullptr;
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
static void read_option(struct context *ctx, struct arguments *args, char ***argv)
{
	const struct command *command = args->command;
	const char *word = **argv + strlen("--"), *equals = strchr(word, '=');
	const struct str name = {word, equals ? (size_t)(equals - word) : strlen(word)};
	struct suggest near = {.wanted = name};
	const struct option *own = option_named(command->option, &near);
	const struct option *option = own ? own : option_named(command_common_options, &near);
	const char *value = "";

	if (!option && !is_setting(name))
		reject_option(ctx, name, "unknown option", near.best);
	if (option && !option->value) {
		if (equals)
			reject_option(ctx, name, "takes no value", str_c(nullptr));
	} else {
		value = equals ? equals + 1 : *++*argv;
		/* With $B unset, `--batch $B --hold` must not lose the hold. */
		if (!value || (!equals && is_long_option(value)))
			reject_option(ctx, name, "requires a value", str_c(nullptr));
	}

	if (own && str_is(str_c(own->value), "BATCH"))
		value = command_batch(ctx, value);
	if (own)
		args->option[args->n_option++] = (struct flag){own->name, value};
	else if (option) /* --config; command_run() has dealt with --help */
		args->config = value;
	else
		args->flag[args->n_flag++] = (struct flag){arena_str(ctx->a, name).p, value};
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

static void read_line(struct context *ctx, struct arguments *args)
{
	bool saw_double_dash = false;

	args->option = arena_array(ctx->a, struct flag, args->n_word);
	args->flag = arena_array(ctx->a, struct flag, args->n_word);
	args->operand = arena_array(ctx->a, char *, args->n_word + 1);
	for (char **argv = args->word; *argv; argv++) {
		if (saw_double_dash || !is_long_option(*argv))
			args->operand[args->n_operand++] = *argv;
		else if (strcmp(*argv, "--") == 0)
			saw_double_dash = true;
		else
			read_option(ctx, args, &argv);
	}
}

const char *command_value(const struct arguments *args, const char *option)
{
	const char *value = nullptr;

	for (int i = 0; i < args->n_option; i++) {
		if (strcmp(args->option[i].key, option) == 0)
			value = args->option[i].value;
	}
	return value;
}

const char *command_batch(const struct context *ctx, const char *name)
{
	return content_clean_batch(ctx->a, str_c(name)).p;
}

static const char *user_name(void)
{
	const char *before_sudo = getenv("SUDO_USER");
	const struct passwd *user = getpwuid(getuid());

	if (before_sudo)
		return before_sudo;
	return user ? user->pw_name : nullptr;
}

const char *command_profile_name(const struct context *ctx, const struct arguments *args)
{
	const char *name = command_value(args, "profile");

	return name ? name : profiles_sole_name(ctx->a, &ctx->settings);
}

/* ---- output ---- */

void command_put_matches(const struct json *jobs, struct terminal *term)
{
	terminal_fill_each(term, jobs, "{id}, " JOB_REVISION "\n");
}

void command_print(struct context *ctx, const struct arguments *args, const struct json *answer,
		   command_text_fn *put_text)
{
	struct terminal term = TERMINAL(terminal_wants_color(STDOUT_FILENO));

	if (command_value(args, "json")) {
		json_print(answer, &term.text);
		buf_putc(&term.text, '\n');
	} else {
		put_text(answer, &term);
	}
	if (!terminal_print(&term))
		context_fail(ctx, EXIT_IO, "the output is over 256 MiB");
}

void command_conclude(struct context *ctx, const struct arguments *args, const struct json *result,
		      command_text_fn *put_text)
{
	if (result)
		command_print(ctx, args, result, put_text);
	if (ctx->failure.status)
		context_raise(ctx, ctx->failure);
}

void command_print_json(struct context *ctx, const struct arguments *args, struct str answer,
			command_text_fn *put_text)
{
	struct json *parsed;
	struct err err;

	if (json_read_stored(answer, &parsed, &err) != JSON_OK)
		BUG("%s produced invalid JSON: %s", ctx->name, err.text);
	command_print(ctx, args, context_keep(ctx, parsed), put_text);
}

/* ---- running ---- */

static void print_line(struct context *ctx, const char *line)
{
	progress_clear(&ctx->progress);
	fflush(stdout);
	fprintf(stderr, "%s\n", line);
}

static int parse_and_run(struct context *ctx, void *state)
{
	struct arguments *args = state;
	const struct command *command = args->command;

	read_line(ctx, args);
	if (args->n_operand < command->operands_min || args->n_operand > command->operands_max)
		context_fail(ctx, EXIT_USAGE, "%s",
			     command->operands ? command->operands
					       : "this command takes no arguments");
	ctx->settings_path = args->config;
	if (!command->has_own_settings)
		context_read_settings(ctx, args->config, args->flag, args->n_flag);
	return command->run(ctx, args);
}

static void print_error_json(const struct failure *failure)
{
	struct buf text = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &text};

	json_open(&o, nullptr, '{');
	json_open(&o, "error", '{');
	json_put_str(&o, "code", str_c(failure->code));
	json_put_str(&o, "message", str_c(failure->message));
	json_close(&o, '}');
	json_close(&o, '}');
	puts(text.p);
}

/* Skips the libraries' exit handlers, because their threads may still be running. */
[[noreturn]] static void die(struct context *ctx, const struct arguments *args)
{
	const struct failure *failure = &ctx->failure;

	if (failure->code && args->command->reports_codes && command_value(args, "json"))
		print_error_json(failure);
	if (failure->message)
		context_error(ctx, failure->message);
	pg_free(ctx->pg);
	_exit(command_flush(failure->status));
}

int command_run(const struct command *command, int argc, char **argv)
{
	if (asks_for_help(command, argv)) {
		command_print_help(command, true);
		return EXIT_DONE;
	}
	struct arguments args = {.command = command, .word = argv, .n_word = argc};
	struct context ctx = {.name = command->name,
			      .a = arena_new(),
			      .progress = progress_start(),
			      .report = print_line};

	ctx.actor = arena_str(ctx.a, str_c(user_name())).p;
	const int exit_status = context_try(&ctx, parse_and_run, &args);

	if (ctx.failure.status)
		die(&ctx, &args);
	context_release(&ctx);
	return exit_status;
}
