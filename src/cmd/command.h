/*
 * cmd/command.h - describes a command, and gives it its options, settings and resources.
 *
 * Every command gets --config, --help and a flag for each setting from here. Whatever a function
 * of this header returns belongs to the invocation, and is freed when the command has returned.
 *
 * A command that cannot go on calls command_die(), and so does every function here that fails. A
 * typical command therefore has no error handling:
 *
 *	command_print(cmd, command_query(cmd, SQL(name), cmd->operand[0]), put_text);
 *	return EXIT_DONE;
 */
#ifndef CMD_COMMAND_H
#define CMD_COMMAND_H

#include "base/os/progress.h"
#include "base/os/terminal.h"
#include "io/config/profiles.h"
#include "io/db/query.h"

/* The exit statuses, for the code and the man page. 64 and above follow <sysexits.h>. */
/* clang-format off */
#define EXIT_STATUSES(X) \
	X(DONE, 0, "Success.") \
	X(NO, 1, "Negative result: a job did not pass (`try`), a hard check failed " \
	  "(`check text`), the critic failed its test (`profile test`), an alert is firing " \
	  "(`report --alerts`), refinement harms or 10% of outputs have real issues (`judge`), " \
	  "a spot check missed its target (`batch spot-check`), an address remains (`erase`), " \
	  "the audit trail fails verification (`verify`, `show`, `export`), access to a " \
	  "topic is denied (`topics`), or a person declined to continue.") \
	X(PAUSED, 3, "The batch is paused (`submit`, `eval`, `batch release`), or a " \
	  "spending cap was reached (`judge`, `eval`, `profile test`).") \
	X(USAGE, 64, "Invalid command line.") \
	X(DATA, 65, "Some input was invalid or became a dead letter, and the rest was processed; " \
	  "or the whole input was refused, as the message then says; " \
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

/* What a command is doing. The table in command.c has the exit statuses of its failed queries. */
enum activity {
	ACTIVITY_REQUEST,    /* passing on the user's request, which a routine may refuse */
	ACTIVITY_READ,	     /* reading, so a refusal is never the user's mistake */
	ACTIVITY_ERASE,	     /* erasing, which needs a login of its own */
	ACTIVITY_REPEATABLE, /* work that a scheduler should start again */
	ACTIVITY_JUDGE,	     /* the same, but only a lost connection is temporary */
};

struct option {
	const char *name;  /* without "--"; NULL ends a list */
	const char *value; /* its placeholder in the help, such as "FILE", or NULL */
	const char *text;  /* at most 56 columns; NULL: it is retired, and ends the help's list */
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
	struct pg *watcher;	   /* asks what `pg` is waiting for; NULL until that is slow */
	struct str awaited;	   /* its last answer */
	struct profiles *profiles; /* NULL before command_profiles() */
	struct result *results;	   /* of queries */
	struct pg_rows *loop_rows; /* the last result of command_loop_rows() */
	struct err err;		   /* for the calls whose status goes to command_check() */

	/* A command sets these as it goes, for the case that it dies. */
	enum activity activity;	  /* at first ACTIVITY_REQUEST */
	const char *consequence;  /* precedes the error, as in "nothing was sent"; may be NULL */
	struct progress progress; /* is erased before the error is printed */
};

struct command {
	const char *name;	     /* one word or two: "migrate", "check config" */
	const char *usage;	     /* what follows the name: "[--json] JOB" */
	const char *summary;	     /* imperative, without a final period */
	const char *notes;	     /* more help, in lines of at most 80 columns; may be NULL */
	const struct option *option; /* may be NULL */
	int operands_min, operands_max;
	const char *operands;		 /* the message for a wrong number of operands */
	bool has_own_settings;		 /* it reads them itself, if at all */
	bool reports_codes;		 /* the web UI runs it; see command_die_with() */
	int (*run)(struct invocation *); /* returns the exit status */
};

/* Returns a row of the table in main.c, or NULL past its end. */
const struct command *command_at(int i);
extern const struct option command_common_options[];

/* Parses arguments and settings, and runs the command or prints its help. Options and operands
 * may come in any order, and "--" ends the options. @argv holds the words after the command's name,
 * and ends with NULL. Returns the exit status. */
int command_run(const struct command *, int argc, char **argv);
/* Frees all that the invocation owns, including its arena. command_run() calls it. */
void command_release(struct invocation *);

/* ---- errors ---- */

/*
 * Prints "draftmill NAME: text" to stderr, after any pending output, and ends the process. An open
 * transaction is rolled back, and temporary files have no names, so they vanish. Nothing else is
 * undone: do not die while a producer has messages queued or a model call is in flight.
 */
_Noreturn void command_die(struct invocation *, int exit_status, const char *format, ...)
	PRINTF_LIKE(3, 4);
/* The same with the text of @err. For a command that `reports_codes`, and with --json, an error
 * that has a code also goes to stdout, as {"error": {"code", "message"}}. */
_Noreturn void command_die_with(struct invocation *, int exit_status, const struct err *);
/* Prints an error in the same way, for a command that goes on. */
void command_error(struct invocation *, const char *text);

/* Dies with cmd->err unless @status, the result of work on cmd->pg, is ST_OK. */
void command_check(struct invocation *, enum status status);

/* Flushes stdout. Returns @exit_status, or EXIT_IO after printing that the output is incomplete. */
int command_flush(int exit_status);

/* ---- input ---- */

/* Returns the last value of an option, "" if the option takes none, or NULL if it is not given. */
const char *command_value(const struct invocation *, const char *option);

/* Returns a batch name as jobs have it; see content_clean_batch(). This has already been applied to
 * each option whose placeholder is BATCH. */
const char *command_batch(const struct invocation *, const char *name);

/* Sets cmd->settings, for a command that `has_own_settings`. @path is as in settings_read(). */
void command_read_settings(struct invocation *, const char *path);

/* Returns the value of --profile, or else the name of the only profile, or else NULL. */
const char *command_profile_name(const struct invocation *);

/* Sets cmd->profiles. If @only names a profile, errors in the others are ignored. With "",
 * the errors in all profiles are ignored. */
void command_profiles(struct invocation *, const char *only);
/* The same, but returns false after printing the errors. */
bool command_try_profiles(struct invocation *, const char *only) MUST_CHECK;
/* If errors in the profile @name were ignored in that way, prints them and exits. */
void command_refuse_invalid_profile(struct invocation *, struct str name);

/* Lets a person at a terminal decline, after the caller has printed a warning to stderr. It then
 * dies with @consequence, such as "nothing was released". Elsewhere it does nothing. Returns
 * whether a person has agreed. */
bool command_confirm(struct invocation *, const char *consequence);

/* Returns the OS user name, or NULL if there is none. Several people may share one database login,
 * so the audit trail records both. */
const char *command_user_name(void);

/* Dies if @batch, which may be NULL, names an evaluation. */
void command_refuse_evaluation(struct invocation *, const char *batch);

/* ---- the database ---- */

/* Returns cmd->pg, after connecting if necessary. */
struct pg *command_connect(struct invocation *);

/* These connect if necessary, and run a query with the given parameters, of which NULL is SQL's
 * NULL. They return its one JSON value, or its rows. Results accumulate, except that each call of
 * command_loop_rows() frees the result of the previous one, and command_execute() keeps none. */
#define command_query(cmd, sql, ...) command_query_params((cmd), (sql), QUERY_PARAMS(__VA_ARGS__))
#define command_rows(cmd, sql, ...) command_rows_params((cmd), (sql), QUERY_PARAMS(__VA_ARGS__))
#define command_loop_rows(cmd, sql, ...)                                                           \
	command_loop_params((cmd), (sql), QUERY_PARAMS(__VA_ARGS__))
#define command_execute(cmd, sql, ...)                                                             \
	command_execute_params((cmd), (sql), QUERY_PARAMS(__VA_ARGS__))
const struct json *command_query_params(struct invocation *, const char *sql,
					const char *const *param, int n);
const struct pg_rows *command_rows_params(struct invocation *, const char *sql,
					  const char *const *param, int n);
const struct pg_rows *command_loop_params(struct invocation *, const char *sql,
					  const char *const *param, int n);
void command_execute_params(struct invocation *, const char *sql, const char *const *param, int n);
/* Runs statements without parameters or results, such as SQL(begin). */
void command_script(struct invocation *, const char *sql);

/* Takes ownership of a JSON document, and returns it. */
const struct json *command_keep(struct invocation *, struct json *);

/* Returns the row of the query withdraw_find for the first operand and the option --source. Dies
 * unless there is exactly one; after listing several, it begins with @consequence. */
const struct json *command_find_job(struct invocation *, const char *consequence);
/* A template for such a row. */
#define JOB_REVISION                                                                               \
	"[job {job_no}, ][source {source}, ]revision {revision}[, batch {batch}]: {state}"

/* ---- output ---- */

/* Formats a command's result as human-readable text. */
typedef void command_text_fn(const struct json *answer, struct terminal *);

/* Prints @answer as text or, with the option --json, as JSON. */
void command_print(struct invocation *, const struct json *answer, command_text_fn *);
/* Like command_print(), for a result that is given as valid JSON text. */
void command_print_json(struct invocation *, struct str answer, command_text_fn *);

#endif
