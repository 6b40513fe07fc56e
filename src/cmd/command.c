/*
 * cmd/command.c - reads a command's options and settings, prints its help, and runs it.
 */
#include "command.h"

#include "base/os/file.h"
#include "base/os/log.h"
#include "base/text/suggest.h"
#include "core/job/content.h"
#include "core/job/job.h"
#include "ui/ui.h"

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
	{.name = "config", .value = "FILE", .text = "settings file (default: ./draftmill.yaml)"},
	{.name = "help", .text = "show this help"},
	{.name = NULL},
};

/* ---- errors ---- */

enum query_failure {
	QUERY_LOST,    /* there is no connection */
	QUERY_REFUSED, /* one of our routines has raised an exception */
	QUERY_IN_USE,  /* the same, for a reason that may not last */
	QUERY_DENIED,  /* the login lacks a privilege */
	QUERY_OTHER,   /* such as a missing schema or a statement timeout */
	N_QUERY_FAILURES
};

/* The exit status after a failed query. EXIT_STATUSES in command.h has the meanings. */
/* clang-format off */
static const int exit_statuses[][N_QUERY_FAILURES] = {
	/*                       lost  refused  in use  denied  other */
	[ACTIVITY_REQUEST]    = {69,   65,      65,     69,     69},
	[ACTIVITY_READ]       = {69,   69,      69,     69,     69},
	[ACTIVITY_ERASE]      = {69,   69,      69,     78,     69},
	[ACTIVITY_REPEATABLE] = {75,   65,      75,     75,     75},
	[ACTIVITY_JUDGE]      = {75,   78,      78,     78,     78},
};
/* clang-format on */

static void begin_error(struct invocation *cmd)
{
	progress_clear(&cmd->progress);
	fflush(stdout);
	fprintf(stderr, "draftmill %s: ", cmd->command->name);
	if (cmd->consequence)
		fprintf(stderr, "%s: ", cmd->consequence);
}

void command_error(struct invocation *cmd, const char *text)
{
	begin_error(cmd);
	fprintf(stderr, "%s\n", text);
}

int command_flush(int exit_status)
{
	if (fflush(stdout) == 0 && !ferror(stdout))
		return exit_status;
	fprintf(stderr, "draftmill: cannot write to standard output\n");
	return EXIT_IO;
}

/* Skips the libraries' exit handlers, because their threads may still be running. */
static _Noreturn void leave(struct invocation *cmd, int exit_status)
{
	pg_free(cmd->pg);
	_exit(command_flush(exit_status));
}

void command_die(struct invocation *cmd, int exit_status, const char *format, ...)
{
	va_list args;

	begin_error(cmd);
	va_start(args, format);
	vfprintf(stderr, format, args);
	va_end(args);
	fputc('\n', stderr);
	leave(cmd, exit_status);
}

void command_die_with(struct invocation *cmd, int exit_status, const struct err *err)
{
	if (*err->code && cmd->command->reports_codes && command_value(cmd, "json")) {
		struct buf text = BUF(SIZE_MAX / 2);
		struct json_out o = {.buf = &text};

		json_open(&o, NULL, '{');
		json_open(&o, "error", '{');
		json_put_str(&o, "code", str_c(err->code));
		json_put_str(&o, "message", str_c(err->text));
		json_close(&o, '}');
		json_close(&o, '}');
		puts(text.p);
	}
	command_die(cmd, exit_status, "%s", err->text);
}

static enum query_failure failure_of(const struct pg *pg, enum status status)
{
	if (!pg)
		return QUERY_LOST;
	if (pg_failed_with(pg, PG_OBJECT_IN_USE))
		return QUERY_IN_USE;
	if (pg_was_refused(pg))
		return QUERY_REFUSED;
	if (pg_failed_with(pg, PG_INSUFFICIENT_PRIVILEGE))
		return QUERY_DENIED;
	return status == ST_DOWN ? QUERY_LOST : QUERY_OTHER;
}

void command_check(struct invocation *cmd, enum status status)
{
	if (status == ST_OK)
		return;
	const enum query_failure failure = failure_of(cmd->pg, status);
	const int exit_status = exit_statuses[cmd->activity][failure];

	if (failure == QUERY_DENIED && cmd->activity == ACTIVITY_ERASE)
		command_die(cmd, exit_status,
			    "this database login may not %s; set user=draftmill_privacy in "
			    "database.conninfo",
			    cmd->command->name);
	command_die_with(cmd, exit_status, &cmd->err);
}

/* ---- help ---- */

static void print_options(const struct option *option)
{
	for (; option && option->text; option++) {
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

/* @nearest may be absent. */
static _Noreturn void reject_option(struct invocation *cmd, struct str name, const char *why,
				    struct str nearest)
{
	command_die(cmd, EXIT_USAGE, "--%.*s: %s%s%.*s; see `draftmill %s --help`", STR_ARG(name),
		    why, nearest.p ? "; did you mean --" : "", STR_ARG(nearest),
		    cmd->command->name);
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
static void read_option(struct invocation *cmd, char ***argv)
{
	const struct command *command = cmd->command;
	const char *word = **argv + strlen("--"), *equals = strchr(word, '=');
	const struct str name = {word, equals ? (size_t)(equals - word) : strlen(word)};
	struct suggest near = {.wanted = name};
	const struct option *own = option_named(command->option, &near);
	const struct option *option = own ? own : option_named(command_common_options, &near);
	const char *value = "";

	if (!option && !is_setting(name))
		reject_option(cmd, name, "unknown option", near.best);
	if (option && !option->value) {
		if (equals)
			reject_option(cmd, name, "takes no value", str_c(NULL));
	} else {
		value = equals ? equals + 1 : *++*argv;
		/* With $B unset, `--batch $B --hold` must not lose the hold. */
		if (!value || (!equals && is_long_option(value)))
			reject_option(cmd, name, "requires a value", str_c(NULL));
	}

	if (own && str_is(str_c(own->value), "BATCH"))
		value = command_batch(cmd, value);
	if (own)
		cmd->option[cmd->n_option++] = (struct flag){own->name, value};
	else if (option) /* --config; command_run() has dealt with --help */
		cmd->config = value;
	else
		cmd->flag[cmd->n_flag++] = (struct flag){arena_str(cmd->a, name).p, value};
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

static void read_line(struct invocation *cmd, int argc, char **argv)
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
		else
			read_option(cmd, &argv);
	}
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

void command_read_settings(struct invocation *cmd, const char *path)
{
	struct diagnostics errors = {.report = print_error};
	enum log_level level = LOG_INFO;

	if (!settings_read(cmd->a, path, cmd->flag, cmd->n_flag, &cmd->settings, &errors))
		leave(cmd, EXIT_CONFIG);
	if (log_level_read(str_c(cmd->settings.log_level), &level))
		log_set_level(level);
	if (cmd->settings.simulator_url && level <= LOG_INFO)
		fprintf(stderr, "note: the model is simulated, so nothing is billed or sent\n");
	pg_password_command(cmd->settings.password_command);
	kafka_token_command(cmd->settings.token_command);
}

const char *command_user_name(void)
{
	const char *before_sudo = getenv("SUDO_USER");
	const struct passwd *user = getpwuid(getuid());

	if (before_sudo)
		return before_sudo;
	return user ? user->pw_name : NULL;
}

const char *command_profile_name(const struct invocation *cmd)
{
	const char *name = command_value(cmd, "profile");

	return name ? name : profiles_sole_name(cmd->a, &cmd->settings);
}

/* Someone who writes a profile by hand may not know that a project also needs settings. */
static void warn_of_ignored_profiles(const struct invocation *cmd)
{
	const bool is_chosen = cmd->config || getenv("DRAFTMILL_CONFIG");

	if (is_chosen || access("profiles/", F_OK) != 0 || access(SETTINGS_PROJECT, F_OK) == 0)
		return;
	fprintf(stderr,
		"warning: profiles/ is ignored, because this directory has no " SETTINGS_PROJECT
		"; to make it a project, copy %s here\n",
		file_path(cmd->a, settings_data_directory(cmd->a), SETTINGS_SHIPPED));
}

bool command_try_profiles(struct invocation *cmd, const char *only)
{
	warn_of_ignored_profiles(cmd);
	cmd->profiles =
		profiles_open(&cmd->settings, only, &(struct diagnostics){.report = print_error});
	return cmd->profiles != NULL;
}

void command_profiles(struct invocation *cmd, const char *only)
{
	if (!command_try_profiles(cmd, only))
		leave(cmd, EXIT_CONFIG);
}

void command_refuse_invalid_profile(struct invocation *cmd, struct str name)
{
	struct diagnostics errors = {.report = print_error};

	profiles_report_deferred(cmd->profiles, name, &errors);
	if (errors.n > 0)
		leave(cmd, EXIT_CONFIG);
}

bool command_confirm(struct invocation *cmd, const char *consequence)
{
	char answer[8];

	if (!isatty(STDIN_FILENO))
		return false;
	fputs("Continue? [y/N] ", stderr);
	if (!fgets(answer, sizeof(answer), stdin) || (answer[0] != 'y' && answer[0] != 'Y'))
		command_die(cmd, EXIT_NO, "%s", consequence);
	return true;
}

void command_refuse_evaluation(struct invocation *cmd, const char *batch)
{
	if (str_starts(str_c(batch), EVALUATION_PREFIX))
		command_die(cmd, EXIT_DATA,
			    "names that begin with \"" EVALUATION_PREFIX
			    "\" belong to evaluations, whose "
			    "outputs are never released; for the result: "
			    "draftmill report --batch NAME");
}

/* ---- the database ---- */

/* Says what a slow statement is waiting for, if that is a lock, and again when it changes. The
 * command's own connection is busy, so this has another. Its failures are of no consequence. */
static void explain_wait(void *owner, int pid)
{
	struct invocation *cmd = owner;
	struct pg_rows *rows;
	struct err unused;

	if (!cmd->watcher && pg_connect(cmd->settings.database_conninfo, "draftmill-watcher",
					&cmd->watcher, &unused) != ST_OK)
		return;
	if (pg_query(cmd->watcher, SQL(wait_for_lock), QUERY_PARAMS(arena_int(cmd->a, pid).p),
		     &rows, &unused) != ST_OK)
		return;
	const struct str cause = pg_text(rows, 0, 0);

	if (cause.p && !str_eq(cause, cmd->awaited)) {
		cmd->awaited = arena_str(cmd->a, cause);
		progress_clear(&cmd->progress);
		fprintf(stderr, "waiting for %s\n", cmd->awaited.p);
	}
	pg_rows_free(rows);
}

struct pg *command_connect(struct invocation *cmd)
{
	if (!cmd->pg) {
		const char *name = arena_printf(cmd->a, "draftmill-%s", cmd->command->name).p;
		const enum status status =
			pg_connect(cmd->settings.database_conninfo, name, &cmd->pg, &cmd->err);

		if (status == ST_DOWN && cmd->settings.servers == SERVERS_LOCAL)
			(void)err_set(&cmd->err, status,
				      "this project's database is not running; start it with "
				      "`draftmill local` in another terminal");
		else if (status == ST_DOWN && cmd->settings.servers == SERVERS_DEFAULT)
			cmd->consequence = "run `draftmill local`, or set database.conninfo";
		command_check(cmd, status);
		command_check(cmd, pg_script(cmd->pg, SQL(command_session), &cmd->err));
		pg_watch(cmd->pg, explain_wait, cmd);
		if (getenv(UI_CHILD_VARIABLE))
			command_check(cmd, pg_script(cmd->pg, SQL(ui_lock_timeout), &cmd->err));
	}
	return cmd->pg;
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

const struct json *command_query_params(struct invocation *cmd, const char *sql,
					const char *const *param, int n)
{
	struct result *result = add_result(cmd);

	command_check(cmd,
		      query_json(command_connect(cmd), sql, param, n, &result->json, &cmd->err));
	return result->json;
}

const struct pg_rows *command_rows_params(struct invocation *cmd, const char *sql,
					  const char *const *param, int n)
{
	struct result *result = add_result(cmd);

	command_check(cmd, pg_query(command_connect(cmd), sql, param, n, &result->rows, &cmd->err));
	return result->rows;
}

const struct pg_rows *command_loop_params(struct invocation *cmd, const char *sql,
					  const char *const *param, int n)
{
	struct pg_rows *previous = cmd->loop_rows; /* the parameters may point into it */

	command_check(cmd,
		      pg_query(command_connect(cmd), sql, param, n, &cmd->loop_rows, &cmd->err));
	pg_rows_free(previous);
	return cmd->loop_rows;
}

void command_execute_params(struct invocation *cmd, const char *sql, const char *const *param,
			    int n)
{
	command_check(cmd, pg_query(command_connect(cmd), sql, param, n, NULL, &cmd->err));
}

void command_script(struct invocation *cmd, const char *sql)
{
	command_check(cmd, pg_script(command_connect(cmd), sql, &cmd->err));
}

static void put_matches(const struct json *jobs, struct terminal *term)
{
	terminal_fill_each(term, jobs, "{id}, " JOB_REVISION "\n");
}

static bool have_one_source(const struct json *jobs)
{
	const struct str first = member_str(json_item(jobs, 0), "source");

	for (size_t i = 1; i < json_size(jobs); i++)
		if (!str_eq(member_str(json_item(jobs, i), "source"), first))
			return false;
	return true;
}

const struct json *command_find_job(struct invocation *cmd, const char *consequence)
{
	const char *name = cmd->operand[0];
	const bool is_number = str_to_int(str_c(name), 0, INT64_MAX, &(int64_t){0});
	const struct json *jobs = command_query(cmd, SQL(withdraw_find), is_number ? name : NULL,
						name, command_value(cmd, "source"));

	if (json_size(jobs) == 0)
		command_die(cmd, EXIT_DATA, "no job has this id or number");
	if (json_size(jobs) > 1) {
		command_print(cmd, jobs, put_matches);
		command_die(cmd, EXIT_DATA,
			    "%s, because this id has several matches; pass a job number from the "
			    "list instead of the id%s",
			    consequence, have_one_source(jobs) ? "" : ", or add --source");
	}
	return json_item(jobs, 0);
}

/* ---- output ---- */

void command_print(struct invocation *cmd, const struct json *answer, command_text_fn *put_text)
{
	struct terminal term = TERMINAL(terminal_wants_color(STDOUT_FILENO));

	if (command_value(cmd, "json")) {
		json_print(answer, &term.text);
		buf_putc(&term.text, '\n');
	} else {
		put_text(answer, &term);
	}
	if (!terminal_print(&term))
		command_die(cmd, EXIT_IO, "the output is over 256 MiB");
}

void command_print_json(struct invocation *cmd, struct str answer, command_text_fn *put_text)
{
	struct json *parsed;
	struct err err;

	if (json_read(answer, &parsed, &err) != JSON_OK)
		BUG("%s produced invalid JSON: %s", cmd->command->name, err.text);
	command_print(cmd, command_keep(cmd, parsed), put_text);
}

/* ---- running ---- */

void command_release(struct invocation *cmd)
{
	for (const struct result *result = cmd->results; result; result = result->next) {
		pg_rows_free(result->rows);
		json_free(result->json);
	}
	pg_rows_free(cmd->loop_rows);
	pg_free(cmd->pg);
	pg_free(cmd->watcher);
	profiles_free(cmd->profiles);
	arena_free(cmd->a);
}

int command_run(const struct command *command, int argc, char **argv)
{
	if (asks_for_help(command, argv)) {
		print_help(command);
		return EXIT_DONE;
	}
	struct invocation cmd = {
		.command = command, .a = arena_new(), .progress = progress_start()};

	read_line(&cmd, argc, argv);
	if (cmd.n_operand < command->operands_min || cmd.n_operand > command->operands_max)
		command_die(&cmd, EXIT_USAGE, "%s",
			    command->operands ? command->operands
					      : "this command takes no arguments");
	if (!command->has_own_settings)
		command_read_settings(&cmd, cmd.config);

	const int exit_status = command->run(&cmd);

	command_release(&cmd);
	return exit_status;
}
