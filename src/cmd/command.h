/*
 * cmd/command.h - describes a command, and gives it its arguments and its context.
 *
 * Every command gets --config, --help and a flag for each setting from here. It runs inside
 * context_try(), and a failure is printed here, so a typical command has no error handling:
 *
 *	command_print(ctx, args, operation(ctx, args->operand[0]), put_text);
 *	return EXIT_DONE;
 */
#ifndef CMD_COMMAND_H
#define CMD_COMMAND_H

#include "base/os/terminal.h"
#include "io/context.h"

struct option {
	const char *name;  /* without "--"; NULL ends a list */
	const char *value; /* its placeholder in the help, such as "FILE", or NULL */
	const char *text;  /* at most 56 columns */
};

/* The command line of one run. */
struct arguments {
	const struct command *command;
	char **word; /* all that follows the command's name; ends with NULL */
	int n_word;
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
	const char *operands;  /* the message for a wrong number of operands */
	bool has_own_settings; /* it reads them itself, if at all */
	bool reports_codes;    /* with --json, an error with a code also goes to stdout */
	int (*run)(struct context *, const struct arguments *); /* returns the exit status */
};

/* Returns a row of the table in main.c, or NULL past its end. */
const struct command *command_at(int i);
extern const struct option command_common_options[];

/* Parses arguments and settings, and runs the command or prints its help. Options and operands
 * may come in any order, and "--" ends the options. @argv holds the words after the command's name,
 * and ends with NULL. Returns the exit status. */
int command_run(const struct command *, int argc, char **argv);

/* Prints a command's usage, summary, options and notes. */
void command_print_help(const struct command *, bool has_common_options);

/* Flushes stdout. Returns @exit_status, or EXIT_IO after printing that the output is incomplete. */
int command_flush(int exit_status);

/* ---- input ---- */

/* Returns the last value of an option, "" if the option takes none, or NULL if it is not given. */
const char *command_value(const struct arguments *, const char *option);

/* Returns a batch name as jobs have it; see content_clean_batch(). This has already been applied to
 * each option whose placeholder is BATCH. */
const char *command_batch(const struct context *, const char *name);

/* Returns the value of --profile, or else the name of the only profile, or else NULL. */
const char *command_profile_name(const struct context *, const struct arguments *);

/* ---- output ---- */

/* Formats a command's result as human-readable text. */
typedef void command_text_fn(const struct json *answer, struct terminal *);

/* A template for one revision of a job, and the text of a list of those that match a name. */
#define JOB_REVISION                                                                               \
	"[job {job_no}, ][source {source}, ]revision {revision}[, batch {batch}]: {state}"
command_text_fn command_put_matches;

/* Prints @answer as text or, with the option --json, as JSON. */
void command_print(struct context *, const struct arguments *, const struct json *answer,
		   command_text_fn *);
/* Prints the @result of an operation, unless it is NULL, and then passes on its failure, if any. */
void command_conclude(struct context *, const struct arguments *, const struct json *result,
		      command_text_fn *);
/* Like command_print(), for a result that is given as valid JSON text. */
void command_print_json(struct context *, const struct arguments *, struct str answer,
			command_text_fn *);

#endif
