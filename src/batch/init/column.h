/*
 * batch/init/column.h - the columns of an export.
 *
 * What the file shows about a column, and each answer that names it, is a trait of that column.
 */
#ifndef BATCH_INIT_COLUMN_H
#define BATCH_INIT_COLUMN_H

#include "batch/files/rowfile.h"
#include "mapping/conventions.h"
#include "mapping/input.h"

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
	UNSEEN_AMOUNT = 1 << 30, /* it seems to have amounts, which counts if it is not VISIBLE */
};

/* An array in the rows of a JSON file. */
struct list {
	struct str path;
	int64_t n_item; /* in the whole file */
};

enum { VALUES_MAX = 30 };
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
	bool is_given[N_CONVENTIONS];	/* by --decimal and --date-order */
	struct str format[2];
	struct value_spec spec;		/* the profile gets column_spec() instead */
	struct str warnings;		/* lines on how its cells are read; may be absent */
	struct best_fit *best_fit;	/* unless NULL, a type need only fit most of the cells */
	const struct column *reference; /* holds its currency or time zone */
	struct str name, list_name;	/* of its variable, and of the list that has it */

	/* for survey.c */
	struct str current; /* its first value in the current row, or absent */
	int64_t next_sampled, n_marked, n_na;
	bool has_null_markers;
	uint64_t shapes, lengths; /* a bit for each kind of cell in the sample */
};

/* An export, as survey.h has found it. */
struct table {
	struct arena *a;
	const char *path;
	struct str encoding; /* of files that are not Unicode; may be absent */
	struct str sheet;    /* that the user has chosen; may be absent */
	enum hidden_rows hidden_rows;
	struct first_pass first_pass;
	/* Why a workbook is refused: the sheets that may be meant, or else its hidden rows. */
	struct str *sheets;
	int n_sheets;
	int64_t n_hidden;
	bool is_workbook;
	struct column *column;
	int n_column;
	struct list *list;
	int n_list;
	struct str *row_key; /* the columns of a list that has the rows, id first; or NULL */
	int n_row_key;
	char delimiter; /* 0 in JSON */
	bool has_title;
	const char *summary_rows;   /* see struct layout; NULL if there are none */
	bool has_continuation_rows; /* the user has said that a row without an id is an item */
	int64_t n_row;
	int64_t n_job_row; /* the rows that have an id, or continue a row that has one */
	int64_t n_id;	   /* the different ids */
	int64_t n_continuation_row;
	const char *repeated_id; /* one that several rows have, safe to print; or NULL */
};

/* Loops over the columns that have any of the traits. */
#define for_columns(c, table, wanted)                                                              \
	for (struct column *c = column_from((table), (table)->column, (wanted)); c;                \
	     c = column_from((table), (c) + 1, (wanted)))

/* Return the first column with any of the traits, or NULL. */
struct column *column_from(const struct table *, struct column *first, unsigned traits);
struct column *column_with(const struct table *, unsigned traits);
void columns_clear(struct table *, unsigned traits);

/* Returns the path of one value of a row: "lines.0.price" for a column in a list. */
struct str column_path(struct arena *, const struct column *);
/* Whether the column's name has one of @words, which are separated by spaces. */
bool column_is_called(const struct column *, const char *words);
/* Whether @path names an opt-out or a consent. */
bool is_about_consent(struct arena *, struct str path);

/* Returns the number by which the user names the column, from 1. */
int column_number(const struct table *, const struct column *);
/* Returns "6 7" for the columns with @trait. */
const char *columns_numbered(const struct table *, enum trait trait);
/* Returns "Total (6) and Balance (7)" for the columns with @trait. */
const char *columns_named(const struct table *, enum trait trait);

/* Whether the column is a member of a list variable, and whether two are in the same one. */
bool is_member(const struct column *);
bool are_in_one_list(const struct column *, const struct column *);
/* Whether some jobs lack the value, and the user does not require it. */
bool is_optional(const struct column *);
/* Returns "balance" or "items.price". The names are set by starter_profile(). */
struct str variable_name(struct arena *, const struct column *);

#endif
