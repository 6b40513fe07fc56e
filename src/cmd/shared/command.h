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

/* The exit statuses, for the code and the man page. Those from 64 on follow <sysexits.h>. */
/* clang-format off */
#define EXIT_STATUSES(X) \
	X(DONE, 0, "done") \
	X(NO, 1, "the answer is no: a text did not pass (`try`), a hard check fails " \
	  "(`check text`), a sample or the critic failed (`profile test`), an " \
	  "alert is on (`report --alerts`), 10 % or more have real issues " \
	  "(`judge --passed`), the trail does not verify (`verify`, `show`), or" \
	  " a topic is denied (`topics`)") \
	X(PAUSED, 3, "the batch is paused (`submit --wait`), or a cap is reached " \
	  "(`judge`); run it again later") \
	X(USAGE, 64, "the command line is wrong") \
	X(DATA, 65, "some input is invalid or became a dead letter, and the rest was " \
	  "done; or a name fits no job, batch or profile, or fits several jobs") \
	X(UNAVAILABLE, 69, "the database or the broker does not answer, or the database has no " \
	  "schema") \
	X(SOFTWARE, 70, "the program has a bug") \
	X(IO, 74, "the output could not be written") \
	X(TEMPORARY, 75, "try again: a server is down, a time limit has passed, or this worker" \
	  " was declared dead") \
	X(CONFIG, 78, "a setting, a profile or a key is wrong")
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
	struct flag *option; /* the command's own options, in the order of the line */
	int n_option;
	struct flag *flag; /* the flags that override settings */
	int n_flag;
	char **operand; /* ends with NULL */
	int n_operand;
};

struct command {
	const char *name;	     /* one word or two: "migrate", "check config" */
	const char *usage;	     /* what follows the name: "[--json] JOB" */
	const char *summary;	     /* a sentence without its full stop */
	const char *notes;	     /* more help, in lines of at most 80 columns; may be NULL */
	const struct option *option; /* may be NULL */
	int operands_min, operands_max;
	const char *operands; /* the message for a wrong number of operands */
	bool reads_settings;  /* the command does that itself, so the line's settings are empty */
	int (*run)(const struct command *,
		   const struct command_line *); /* returns the exit status */
};

/* Returns a row of the table in main.c, or NULL past its end. */
const struct command *command_at(int i);
extern const struct option command_common_options[];

/* Reads the line and the settings, and runs the command or prints its help. Options and operands
 * may come in any order, and "--" ends the options. @argv holds the words after the command's name,
 * and ends with NULL. Returns the exit status. */
int command_run(const struct command *, int argc, char **argv);

/* Returns the last value of an option, "" if the option takes none, or NULL if it is not given. */
const char *command_value(const struct command_line *, const char *option);

/* Reads the profiles, or prints their errors and returns NULL. If @only names a profile, the errors
 * of the others do not count. The caller frees the result with profiles_free(). */
struct profiles *command_profiles(const struct command_line *, const char *only);

/* Connects to the database, or prints the error and returns NULL. The caller calls pg_free(). */
struct pg *command_connect(const struct command *, const struct command_line *);

/* Writes a command's answer as text for a person. */
typedef void command_text_fn(const struct json *answer, struct terminal *);

/* Prints @answer as text or, with the option --json, as JSON. Returns the exit status. */
int command_print(const struct command *, const struct command_line *, const struct json *answer,
		  command_text_fn *);
/* The same for an answer that the command itself has written as valid JSON. */
int command_print_json(const struct command *, const struct command_line *, struct str answer,
		       command_text_fn *);

/* Prints "draftmill NAME: text" to stderr, and returns @exit_status. */
int command_fail(const struct command *, int exit_status, const char *text);

#endif
