/*
 * batch/files/totals.h - finds the signs that a row is a total of the rows above it.
 *
 * A label can be in any language, and an item can be called "Total Care", so the figures are added
 * up too. No sign is proof by itself, and groups.c weighs them.
 */
#ifndef BATCH_FILES_TOTALS_H
#define BATCH_FILES_TOTALS_H

#include "base/core/arena.h"
#include "base/json/json.h"

enum { TOTALS_COLUMNS_MAX = 100 };

/* The running sums of one file. Set the arena, which gets the columns' names, and zero the rest. */
struct totals {
	struct arena *arena;
	struct column_sum {
		struct str name;
		double file, group;
		double subtotals; /* the part of `file` from rows that equal their group's sum */
	} column[TOTALS_COLUMNS_MAX];
	int n_column;
	int64_t n_group;
	bool is_group_empty;
	int n_phrase; /* the cells of the row above that are like "Grand Total" or "Grand Hotel" */
};

struct total_signs {
	bool has_value, has_label; /* in the columns that the profile reads */
	/* The row's largest amount is the sum of its column in the group above, or in the file. */
	bool sums_group, sums_file;
};

/* Call this before a row whose id differs from that of the row above. */
void totals_begin_group(struct totals *);
/* Adds the next row and returns its signs. Without a label, a row with an id can only be the
 * sum of the file. */
struct total_signs totals_add(struct totals *, const struct json *cells, bool has_id);

/* A number whose decimal mark is not known: "1,234.50" has the digits 123450 and the unit 0.01. */
struct cell_figure {
	bool is_found;
	double digits;
	char mark;   /* the last point or comma, or NUL */
	double unit; /* of the last digit, if that is the decimal mark */
};

struct cell_label {
	enum { LABEL_NONE, LABEL_SUM, LABEL_AVERAGE } kind;
	bool is_plain;	  /* like "Grand Total", and unlike "North Total" or "Total Wine" */
	bool may_be_name; /* it ends with another word, as "Total Wine" does */
};

struct cell_figure cell_figure(struct str cell);
/* Looks for a word such as "Total" or "Average" anywhere in a short cell. */
struct cell_label cell_label(struct str cell);

/* Whether the cell begins with a word such as "Total". */
bool is_total_label(struct str cell);
/* Whether the @cells of a CSV row begin with a label such as "Total rows", and have nothing else
 * but figures. This is stricter than the signs above, because such a row is skipped. */
bool is_footer(struct str cells);

#endif
