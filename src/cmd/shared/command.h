/*
 * cmd/shared/command.h - describes a command, and gives it its options, settings and resources.
 *
 * Every command gets --config, --help and a flag for each setting from here. Whatever a function
 * of this header returns belongs to the invocation, and is freed when the command has returned. A
 * function that fails has printed the error, so a typical command reads:
 *
 *	const struct json *result = command_query(cmd, SQL(name), cmd->operand[0]);
 *
 *	return result ? command_print(cmd, result, put_text) : cmd->failure;
 */
#ifndef CMD_SHARED_COMMAND_H
#define CMD_SHARED_COMMAND_H

#include "config/profiles.h"
#include "db/query.h"
#include "terminal.h"

/* The exit statuses, for the code and the man page. 64 and above follow <sysexits.h>. */
/* clang-format off */
#define EXIT_STATUSES(X) \
	X(DONE, 0, "Success.") \
	X(NO, 1, "Negative result: a job did not pass (`try`), a hard check failed " \
	  "(`check text`), the critic missed a defect (`profile test`), an alert is firing " \
	  "(`report --alerts`), 10% or more of the outputs have real issues (`judge --passed`), " \
	  "a spot check missed its target (`batch spot-check`), an address remains (`erase`), " \
	  "the audit trail fails verification (`verify`, `show`, `export`), or access to a " \
	  "topic is denied (`topics`).") \
	X(PAUSED, 3, "The batch is paused (`submit --wait`, `eval`, `batch release`), or a " \
	  "spending cap was reached (`judge`, `eval`).") \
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
	const char *name;  /* without "--"; NULL ends a list */
	const char *value; /* its placeholder in the help, such as "FILE", or NULL */
	const char *text;  /* at most 56 columns */
};

/* One run of a command. */
struct invocation {
	const struct command *command;
	struct arena *a;
	struct settings settings;
	const char *config;  /* the value of --config, or NULL */
	struct flag *option; /* the command's own options, in the order given */
	int n_option;
	struct flag *flag; /* the flags that override settings */
	int n_flag;
	char **operand; /* ends with NULL */
	int n_operand;

	struct pg *pg;		   /* NULL before command_connect() */
	struct profiles *profiles; /* NULL before command_profiles() */
	struct result *results;	   /* of queries */
	int failure;		   /* the exit status for the last error that was printed */
};

struct command {
	const char *name;	     /* one word or two: "migrate", "check config" */
	const char *usage;	     /* what follows the name: "[--json] JOB" */
	const char *summary;	     /* imperative, without a final period */
	const char *notes;	     /* more help, in lines of at most 80 columns; may be NULL */
	const struct option *option; /* may be NULL */
	int operands_min, operands_max;
	const char *operands;		 /* the message for a wrong number of operands */
	bool reads_settings;		 /* if set, invocation.settings is left empty */
	int (*run)(struct invocation *); /* returns the exit status */
};

/* Returns a row of the table in main.c, or NULL past its end. */
const struct command *command_at(int i);
extern const struct option command_common_options[];

/* Parses arguments and settings, and runs the command or prints its help. Options and operands
 * may come in any order, and "--" ends the options. @argv holds the words after the command's name,
 * and ends with NULL. Returns the exit status. */
int command_run(const struct command *, int argc, char **argv);

/* ---- input ---- */

/* Returns the last value of an option, "" if the option takes none, or NULL if it is not given. */
const char *command_value(const struct invocation *, const char *option);

/* Returns a batch name as jobs have it; see content_clean_batch(). This has already been applied to
 * each option whose placeholder is BATCH. */
const char *command_batch(const struct invocation *, const char *name);

/* Sets cmd->profiles. If @only names a profile, errors in the others are ignored. */
bool command_profiles(struct invocation *, const char *only);

/* Returns the OS user name, or NULL if there is none. Several people may share one database login,
 * so the audit trail records both. */
const char *command_user_name(void);

/* If @batch, which may be NULL, names an evaluation, prints an error and returns true. */
bool command_refuses_evaluation(struct invocation *, const char *batch);

/* ---- the database ---- */

/* Sets cmd->pg, unless it is connected already. */
bool command_connect(struct invocation *);

/* Both connect if necessary, and run a query with the given parameters, of which NULL is SQL's
 * NULL. They return its rows, or its one JSON value, or NULL after an error. Results accumulate, so
 * a loop that polls should call pg_query(). */
#define command_rows(cmd, sql, ...) command_rows_params((cmd), (sql), QUERY_PARAMS(__VA_ARGS__))
#define command_query(cmd, sql, ...) command_query_params((cmd), (sql), QUERY_PARAMS(__VA_ARGS__))
const struct pg_rows *command_rows_params(struct invocation *, const char *sql,
					  const char *const *param, int n);
const struct json *command_query_params(struct invocation *, const char *sql,
					const char *const *param, int n);

/* Takes ownership of a JSON document, and returns it. */
const struct json *command_keep(struct invocation *, struct json *);

/* ---- output ---- */

/* Formats a command's result as human-readable text. */
typedef void command_text_fn(const struct json *answer, struct terminal *);

/* Prints @answer as text or, with the option --json, as JSON. Returns the exit status. */
int command_print(struct invocation *, const struct json *answer, command_text_fn *);
/* Like command_print(), for a result that is given as valid JSON text. */
int command_print_json(struct invocation *, struct str answer, command_text_fn *);

/* Prints "draftmill NAME: text" to stderr, after any pending output. Returns @exit_status. */
int command_fail(struct invocation *, int exit_status, const char *text);
/* The same for the error of a query. The exit status tells whether a routine has refused it. */
int command_fail_query(struct invocation *, const struct err *);

#endif
