/*
 * mailing/init/init.h - the parts of `draftmill init`. The dialogue itself is in cmd/init.c.
 *
 *	survey.c    reads the export: its columns, and how its rows form jobs
 *	ask.c       gets an answer from the terminal or from an option
 *	propose.c   finds the type of each chosen column, and asks what the cells leave open
 *	filter.c    asks which rows to keep
 *	preview.c   shows one job as the model will see it
 *	census.c    counts the jobs with the reader of `submit`
 *	starter.c   formats the profile and the settings
 *	letter.c    formats the profile's signature and its example of a standard text
 *	project.c   chooses their place, their time zone and their models, and writes them
 *
 * They share one struct init, in which every answer about a column is a trait of that column. All
 * memory belongs to the command, and a function that cannot go on ends the process.
 */
#ifndef MAILING_INIT_INIT_H
#define MAILING_INIT_INIT_H

#include "cmd/command.h"
#include "core/check/value.h"
#include "mailing/init/census.h"

#include <stdio.h>

enum trait {
	ANY = 1 << 0, /* every column has it */

	/* chosen by the user */
	ID = 1 << 1,
	RECIPIENT = 1 << 2,
	SOURCE = 1 << 3,
	VISIBLE = 1 << 4, /* to the model */
	LISTED = 1 << 5,  /* each row of a group has its own value */
	REQUIRED = 1 << 6,
	LANGUAGE = 1 << 7,
	CURRENCY = 1 << 8,
	ZONE = 1 << 9,
	MONEY = 1 << 10,
	SHOWS_CLOCK = 1 << 11,
	FILTERS = 1 << 12,
	RETYPED = 1 << 13, /* the user has named its type */

	/* found in the file */
	VARIES = 1 << 14,  /* among the rows of one id */
	NUMERIC = 1 << 15, /* numbers without a unit, which may be amounts */
	HAS_CLOCK = 1 << 16,
	EITHER_MARK = 1 << 17,	/* format[0] has a decimal point, and format[1] a comma */
	EITHER_ORDER = 1 << 18, /* format[0] has the day first, and any format[1] the month */
	NEEDS_CURRENCY = 1 << 19,
	CANDIDATE = 1 << 20, /* for the current question */
	ADDRESSEE = 1 << 21, /* the recipient's name, or a part of it */

	/* read by the profile, whether or not the user chose it */
	NAMES_SOURCE = 1 << 22, /* the id or the title of a source */
	MAY_BE_READ = 1 << 23,

	AMOUNT = 1 << 24,      /* which may be the one that is due; see filter.c */
	MAY_BE_CODE = 1 << 25, /* a number that may as well be a PIN or a time; see column_spec() */
	HAS_NA_CODE = 1 << 26, /* two-letter codes, among which NA is Namibia or North America */
	KEEPS_ALL = 1 << 27,   /* the user has said that it does not filter */
	FRACTION = 1 << 28,    /* the user has said that its 0.2 means 20% */
	OPTS_OUT = 1 << 29,    /* it FILTERS without a question, so it has no choices */
};

/* An array in the rows of a JSON file. */
struct list {
	struct str path;
	int64_t n_item; /* in the whole file */
};

enum { VALUES_MAX = 30, QUESTIONS_MAX = 32 };
enum sign { POSITIVE, ZERO, NEGATIVE, N_SIGNS };

/* How often a column has one value, or one kind of value. */
struct tally {
	struct str text;
	int64_t n_row, n_id;
	bool is_kept;
};

/* Of all types and formats that a column was tested with, the one that fits the most cells. */
struct best_fit {
	int n_valid;
	struct str misfit; /* its first invalid cell, or absent */
};

/* What a column's cells say about one of its two formats. Each string is the first such cell. */
struct support {
	int n_cell;   /* without ISO dates, and without numbers that have no mark */
	int n_only;   /* that fit only this format */
	int n_shrunk; /* amounts such as 1,200, whose mark is the decimal mark of this format */
	struct str only, shrunk, unclear; /* the last fits it, but is invalid without a format */
};

/* How a filter tells a column's rows apart. */
enum division { BY_VALUE, BY_SIGN, BY_PRESENCE };

/* A column of a CSV file, or a scalar at some path in the rows of a JSON file. */
struct column {
	struct str path;    /* within the row, or within an item of its list */
	struct str heading; /* in a CSV file, where several columns may have the same; or absent */
	struct list *list;
	const char *label; /* safe to print: "Due Date" or "lines[].price" */
	struct str words;  /* the label in snake case, as a variable's name has it */
	unsigned traits;

	int64_t n_value;
	struct str *cell; /* a sample of its values, from all over the file */
	int n_cell;
	bool has_json_numbers;
	int64_t n_row_gap, n_job_gap; /* how many rows and jobs have no value */
	struct tally value[VALUES_MAX], sign[N_SIGNS], filled;
	int n_distinct;		      /* VALUES_MAX + 1 if `value` cannot hold them all */
	int n_compared, n_in_address; /* cells, and those that the recipient's address repeats */

	enum division division;
	struct tally *choice; /* what a filter can keep; the last one is the empty cell */
	int n_choice;
	const char *kept; /* the values that --keep names */

	enum variable_type chosen_type; /* if it is RETYPED */
	struct str decimal, date_order; /* the values of those options; may be absent */
	struct str format[2];
	struct support support[2];
	struct value_spec spec;		/* the profile gets column_spec() instead */
	struct str warnings;		/* lines on how its cells are read; may be absent */
	struct best_fit *best_fit;	/* unless NULL, a type need only fit most of the cells */
	const struct column *reference; /* holds its currency or time zone */
	struct str name, list_name;	/* of its variable, and of the list that has it */

	/* for survey.c */
	struct str current; /* its first value in the current row, or absent */
	int64_t next_sampled, n_marked, n_na;
	uint64_t shapes, lengths; /* a bit for each kind of cell in the sample */
};

struct init {
	struct context *ctx;
	struct arena *a;
	bool is_interactive;

	bool is_new_project;
	const char *profiles_path, *profile_path; /* the directory, and the file to write in it */
	const char *zone;      /* the readers', or else in a new project the machine's; or NULL */
	bool has_zone_of_file; /* that was asked instead, which says nothing about `today` */

	const char *path;
	struct str encoding; /* of files that are not Unicode; may be absent */
	struct column *column;
	int n_column;
	struct list *list;
	int n_list;
	struct str *row_key; /* the columns of a list that has the rows, id first; or NULL */
	int n_row_key;
	char delimiter; /* 0 in JSON */
	bool has_title;
	int64_t n_row;
	int64_t n_job_row; /* the rows that have an id, or continue a row that has one */
	int64_t n_id;	   /* the different ids */
	int64_t n_continuation_row;
	const char *repeated_id; /* one that several rows have, safe to print; or NULL */

	bool is_email, groups_rows, has_continuation_rows, has_unique_items;
	enum once_per once_per;
	struct str task, language;
	bool requires_name;   /* of the recipient, if a column has it */
	struct str signature; /* may be absent; its lines are separated by \n */
	struct str send_from; /* absent if draftmill does not send the emails */

	struct flag answer[QUESTIONS_MAX]; /* the last one for each option */
	bool reuses_answers;		   /* those questions are not asked again */
};

/* Loops over the columns that have any of the traits. */
#define for_columns(c, init, wanted)                                                               \
	for (struct column *c = column_from((init), (init)->column, (wanted)); c;                  \
	     c = column_from((init), (c) + 1, (wanted)))

/* ---- survey.c ---- */

/* Return the first column with any of the traits, or NULL. */
struct column *column_from(const struct init *, struct column *first, unsigned traits);
struct column *column_with(const struct init *, unsigned traits);
void columns_clear(struct init *, unsigned traits);

/* Returns the path of one value of a row: "lines.0.price" for a column in a list. */
struct str column_path(struct arena *, const struct column *);
/* Whether the column's name has one of @words, which are separated by spaces. */
bool column_is_called(const struct column *, const char *words);

/* Finds the columns and samples them. Returns false if the file is not in init->encoding. */
bool survey_columns(struct init *);
/* If the file is one object and the ID columns are in a list, surveys that list's items as the
 * rows. Returns whether it has. */
bool survey_list_of_id(struct init *);
/* Groups the rows by the ID columns, and finds the gaps and the columns that vary. */
void survey_jobs(struct init *);

/* ---- ask.c ---- */

struct question {
	const char *option; /* gives the answer instead of the terminal */
	const char *text;
	const char *proposal; /* what Enter means; may be NULL */
	bool is_assumed;      /* the proposal also applies without a terminal */
};

/* Returns an answer that is not empty. */
struct str ask(struct init *, const struct question *);
/* Whether @question has been answered, by its option or earlier at the terminal. */
bool is_answered(struct init *, const struct question *);
/* Whether @answer is "no" or "none", and not just the start of one. */
bool means_none(struct str answer);
/* Like ask(), but at a terminal any other answer goes on until an empty line. */
struct str ask_lines(struct init *, const struct question *);
/* Says what is wrong with the answer, so that the caller can ask again. Dies if it is an option. */
void ask_reject(struct init *, const struct question *, const char *format, ...) PRINTF_LIKE(3, 4);
/* Whether @answer is @word, or an abbreviation of it. */
bool answer_is(struct str answer, const char *word);
/* Returns 0 or 1 for one of two words. */
int ask_either(struct init *, const struct question *, const char *first, const char *second);

/* Gives @trait to the columns that @answer names, and takes it from the others. Returns how many
 * they are, or -1 after setting *unknown to a part that names no column. */
int columns_choose(struct init *, struct str answer, enum trait trait, struct str *unknown);
/* The same for an answer to @question, which must name only columns with the trait @among. */
int columns_accept(struct init *, const struct question *, struct str answer, enum trait trait,
		   enum trait among);
/* Asks until columns_accept() succeeds. */
int ask_columns(struct init *, const struct question *, enum trait trait, enum trait among);
/* Asks for a valid value, or a column of such values, which gets @trait. Returns the value, or the
 * absent string for a column. */
struct str ask_value_or_column(struct init *, const struct question *, enum trait trait,
			       bool (*is_valid)(struct str), const char *expected);

/* Returns the next value of an option that may be repeated, or NULL. *at starts at 0. */
const char *next_option(const struct init *, const char *option, int *at);

/* Returns "1,312 rows". */
const char *counted(struct arena *, int64_t n, const char *noun);
/* Returns "email" or "document". */
const char *kind_of(const struct init *);
int column_number(const struct init *, const struct column *);
/* Returns "6 7" for the columns with @trait. */
const char *columns_numbered(const struct init *, enum trait trait);
/* Returns "Total (6) and Balance (7)" for the columns with @trait. */
const char *columns_named(const struct init *, enum trait trait);
/* Returns @text with its control characters escaped. */
const char *printable(struct arena *, struct str text);
int display_width(const char *text);
/* Prints a column's number, @label in @width columns, and as much of @text as fits the screen. */
void show_line(const struct init *, const struct column *, const char *label, int width,
	       const char *text);
/* Prints each column's number and name, and a sample. */
void show_columns(const struct init *);

/* ---- propose.c ---- */

extern const char count_words[]; /* in the names of numbers that are no amounts */

/* Whether the column has values, of which nearly all satisfy @is_valid. */
bool column_holds(const struct column *, bool (*is_valid)(struct str));
bool column_has_any(const struct column *, bool (*is_valid)(struct str));
/* Marks the columns that hold such values as CANDIDATE, and returns how many they are. */
int find_candidates(struct init *, bool (*is_valid)(struct str));
/* Whether @text is one or more email addresses. */
bool holds_addresses(struct str text);
/* Whether the heading is an address, or a date or a decimal number like the cells below it. */
bool column_heading_is_value(struct arena *, const struct column *);

/* Sets the spec and the reference of each VISIBLE column. It may be called again. */
void propose_types(struct init *);
/* Keeps an answer such as "2 4 name" for propose_types(). Returns false if it is rejected. */
bool accept_type(struct init *, const struct question *, struct str answer);
/* Returns what the profile declares for a column, given the filter so far. */
struct value_spec column_spec(const struct column *);
/* Returns a copy of any column, with the type and the traits that its cells suggest. */
struct column column_guessed(struct arena *, const struct column *);
/* Returns a sampled cell that is not a valid name, address or URL in such a column, or absent. */
struct str column_misfit(const struct column *);
/* Returns a sampled cell that has kept a column of mostly dates or numbers a string, or absent. */
struct str column_obstacle(struct arena *, const struct column *);
/* Whether the column has amounts of money, or seems to although it is no `money` variable. */
bool column_may_be_amount(struct arena *, const struct column *);

/* ---- filter.c ---- */

/* Whether @path names an opt-out or a consent. */
bool is_about_consent(struct arena *, struct str path);
/* Marks the columns that decide whether a row is kept as FILTERS, and sets their choices. */
void ask_filter(struct init *);
/* Names the amounts for which an email would be written even if they are zero, and the dates
 * that lie on both sides of today. */
void filter_warn(struct init *, struct terminal *);

/* ---- preview.c ---- */

/* Returns what `submit` would make of the export with the answers so far. Do not use `first`.
 * It also sets NAMES_SOURCE and MAY_BE_READ. */
struct census preview_count(struct init *);
/* Prints the type of each variable, its value in the first valid job, and its warnings. */
void preview_job(struct init *);

/* ---- starter.c ---- */

/* Returns @text as a YAML scalar, quoted if necessary. */
const char *scalar(struct arena *, struct str text);
/* Whether the column is a member of a list variable, and whether two are in the same one. */
bool is_member(const struct column *);
bool are_in_one_list(const struct column *, const struct column *);
bool is_optional(const struct column *);
/* Returns "balance" or "items.price". The names are set by starter_profile(). */
struct str variable_name(struct arena *, const struct column *);
struct str starter_profile(struct init *, struct str generator, struct str critic);
/* Returns settings with these two models and their providers, as the tree @shipped has them. */
struct str starter_settings(const struct init *, const struct node *shipped,
			    const struct model *generator, const struct model *critic);

/* ---- letter.c ---- */

/* Marks the columns with the recipient's name as ADDRESSEE. Types need not be proposed yet. */
void letter_find_name(struct init *);
/* These append to a profile whose variables have been named. */
void letter_put_rules(const struct init *, struct buf *out);
void letter_put_standard_text(const struct init *, struct buf *out);

/* ---- project.c ---- */

/* Reads the settings, and dies unless the profile can be written. */
void project_open(struct init *);
/* Sets init->zone to a valid name. Only a new project's `today` follows it. */
void project_set_zone(struct init *, const char *zone);
/* Loads the profile as it would be written now. The caller frees the result. If the profile has an
 * error, it is written so that the answers are not lost, and the process ends. */
struct profiles *project_load(struct init *);
/* Writes and checks the files. Returns a line for the user about the API key, or "". */
const char *project_write(struct init *);

#endif
