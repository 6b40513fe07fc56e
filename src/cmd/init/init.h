/*
 * cmd/init/init.h - the steps of `draftmill init`: sample a file, propose types, write a profile.
 */
#ifndef CMD_INIT_INIT_H
#define CMD_INIT_INIT_H

#include "base/digest.h"
#include "check/value.h"

struct sampled_row {
	int64_t line_no;
	uint8_t sha[SHA_BYTES]; /* of the whole job */
};

struct cell {
	struct str text;
	const struct sampled_row *row;
	bool is_json_number;
};

/* A variable of the sampled jobs. */
struct column {
	struct str name;
	struct cell *cell; /* those that have a value; from malloc() */
	int n_cell, cells_cap;
	bool is_nested; /* JSON lines: it has a list or an object */

	/* The rest is set by propose_variables(). */
	const char *words; /* of the name, in lower case: " due date " for "dueDate" */
	enum { DECLARED, IMPLIED /* by currency_from or zone_from */, OMITTED } use;
	struct value_spec spec;
	const char *todo; /* what the user must decide, or NULL; never quotes a cell */
	bool must_include;
	bool has_two_readings; /* its own cells do not tell which is the decimal separator */
};

struct table {
	struct arena *a;
	struct column *column; /* from malloc() */
	int n_column, columns_cap, n_row;
	struct sampled_row *row;
	int64_t footer_line_no; /* of a last row that is not in the sample, or 0 */
	bool has_id, has_language;
	/* The first columns whose numbers can only have a decimal point, or a decimal comma. */
	const struct column *point_column, *comma_column;
};

/* Removes the last row if most columns that are otherwise full are empty in it, as in a line of
 * totals. The table must end where the file does. */
void table_drop_footer(struct table *);

void propose_variables(struct table *);

/* Return the column that could be the job's id or language, or NULL. They follow
 * propose_variables(). */
const struct column *propose_id(const struct table *);
const struct column *propose_language(const struct table *);

/* Returns a note that asks for the language of the emails, or NULL if a column may have it. */
const char *language_todo(const struct table *);

/* Whether the column's name has one of @words, which are separated by spaces. A word that ends in
 * '*' also matches as part of a longer word. */
bool column_is_called(const struct column *, const char *words);

/* Sets the declaration if the column has a number, percentage or amount, or a date or datetime. */
bool propose_numeric(struct table *, struct column *);
bool propose_time(struct table *, struct column *);

/* Returns how many cells are valid for @spec, or 0 if over a tenth are not. The columns that
 * currency_from and zone_from name are taken to be valid. */
int column_count_valid(const struct column *, struct value_spec spec);

/* Returns the other column in which nearly all cells satisfy @is_valid, or NULL. Of several, it
 * returns the nearest. */
struct column *table_find(struct table *, const struct column *near, bool (*is_valid)(struct str));

/* Returns @text as a YAML scalar, quoted if necessary. */
const char *yaml_scalar(struct arena *, struct str text);

/* Returns a note that asks @question, and suggests @spec with the key that is @missing. */
const char *todo_with(struct arena *, const char *question, const struct value_spec *spec,
		      const char *missing);

/* Returns the text of the starter profile. */
struct str starter_profile(const struct table *, struct str generator, struct str critic);

#endif
