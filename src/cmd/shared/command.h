/*
 * cmd/shared/command.h - describes a command, and reads its command line.
 *
 * Every command gets --config, --help and a flag for each setting from here.
 */
#ifndef CMD_SHARED_COMMAND_H
#define CMD_SHARED_COMMAND_H

#include "config/profiles.h"
#include "db/pg/pg.h"
#include "terminal.h"

/* The exit statuses, for the code and the man page. 64 and above follow <sysexits.h>. */
/* clang-format off */
#define EXIT_STATUSES(X) \
	X(DONE, 0, "Success.") \
	X(NO, 1, "Negative result: a job did not pass (`try`), a hard check failed " \
	  "(`check text`), a sample or the critic failed (`profile test`), an alert is firing " \
	  "(`report --alerts`), 10% or more of the outputs have real issues (`judge --passed`), " \
	  "a spot check missed its target (`batch spot-check`), " \
	  "the audit trail fails verification (`verify`, `show`, `export`), or access to a " \
	  "topic is denied (`topics`).") \
	X(PAUSED, 3, "The batch is paused (`submit --wait`, `eval`), or a spending cap was " \
	  "reached (`judge`, `eval`).") \
	X(USAGE, 64, "Invalid command line.") \
	X(DATA, 65, "Some input was invalid or became a dead letter, and the rest was processed; " \
	  "or a name matches no job, batch or profile, or matches several jobs.") \
	X(UNAVAILABLE, 69, "The database or the broker is unreachable, or the schema is missing.") \
	X(SOFTWARE, 70, "Internal error (a bug).") \
	X(IO, 74, "The output could not be written.") \
	X(TEMPORARY, 75, "Temporary failure, so try again: a server is down, a timeout expired, " \
	  "or this worker was declared dead.") \
	X(CONFIG, 78, "Invalid setting, profile or API key.")
/* clang-format on */
#define X(name, status, text) EXIT_##name = status,
enum { EXIT_STATUSES(X) };
#undef X

struct option {
	const char *name; /* without "--"; NULL ends a list */
	const char
		*value;	  /* the placeholder in the help, such as "FILE"; NULL: it takes no value */
	const char *text; /* at most 56 columns */
};

struct command_line {
	struct arena *a; /* lives until the command returns */
	struct settings settings;
	const char *config;  /* the value of --config, or NULL */
	struct flag *option; /* the command's own options, in the order given */
	int n_option;
	struct flag *flag; /* the flags that override settings */
	int n_flag;
	char **operand; /* ends with NULL */
	int n_operand;
};

struct command {
	const char *name;	     /* one word or two: "migrate", "check config" */
	const char *usage;	     /* what follows the name: "[--json] JOB" */
	const char *summary;	     /* imperative, without a final period */
	const char *notes;	     /* more help, in lines of at most 80 columns; may be NULL */
	const struct option *option; /* may be NULL */
	int operands_min, operands_max;
	const char *operands; /* the message for a wrong number of operands */
	bool reads_settings;  /* if set, command_line.settings is left empty */
	int (*run)(const struct command *,
		   const struct command_line *); /* returns the exit status */
};

/* Returns a row of the table in main.c, or NULL past its end. */
const struct command *command_at(int i);
extern const struct option command_common_options[];

/* Parses arguments and settings, and runs the command or prints its help. Options and operands
 * may come in any order, and "--" ends the options. @argv holds the words after the command's name,
 * and ends with NULL. Returns the exit status. */
int command_run(const struct command *, int argc, char **argv);

/* Returns the last value of an option, "" if the option takes none, or NULL if it is not given. */
const char *command_value(const struct command_line *, const char *option);

/* Returns a batch name as jobs have it; see content_clean_batch(). This has already been applied to
 * each option whose placeholder is BATCH. */
const char *command_batch(const struct command_line *, const char *name);

/* Reads the profiles, or prints their errors and returns NULL. If @only names a profile, errors in
 * the others are ignored. The caller frees the result with profiles_free(). */
struct profiles *command_profiles(const struct command_line *, const char *only);

/* Connects to the database, or prints the error and returns NULL. The caller calls pg_free(). */
struct pg *command_connect(const struct command *, const struct command_line *);

/* Returns the OS user name, or NULL if there is none. Several people may share one database login,
 * so the audit trail records both. */
const char *command_user_name(void);

/* If @batch, which may be NULL, names an evaluation, prints an error and returns true. */
bool command_refuses_evaluation(const struct command *, const char *batch);

/* Formats a command's result as human-readable text. */
typedef void command_text_fn(const struct json *answer, struct terminal *);

/* Prints @answer as text or, with the option --json, as JSON. Returns the exit status. */
int command_print(const struct command *, const struct command_line *, const struct json *answer,
		  command_text_fn *);
/* Like command_print(), for a result that is given as valid JSON text. */
int command_print_json(const struct command *, const struct command_line *, struct str answer,
		       command_text_fn *);

/* Prints "draftmill NAME: text" to stderr, and returns @exit_status. */
int command_fail(const struct command *, int exit_status, const char *text);

#endif
