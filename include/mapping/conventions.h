/*
 * mapping/conventions.h - infers from cells whether the day or the month comes first, and whether
 * the decimal mark is a point or a comma.
 *
 * Formats come in pairs, such as d/M/yyyy and M/d/yyyy, and a cell that fits only one of the two
 * is evidence for it. `init` chooses a profile's formats in this way, and formats.h notices a
 * later file that is in the other ones.
 */
#ifndef MAPPING_CONVENTIONS_H
#define MAPPING_CONVENTIONS_H

#include "core/check/value.h"

enum convention { DAY_FIRST, MONTH_FIRST, DECIMAL_POINT, DECIMAL_COMMA, N_CONVENTIONS };

/* ---- pairs of formats ---- */

/* Returns N_CONVENTIONS if @format is absent or has no other one, like yyyy/M/d or "d MMM yyyy". */
enum convention convention_of(struct str format);
/* Returns the other format of the pair. @format must have a convention. */
struct str convention_other_format(struct arena *, struct str format);

/* With a decimal point, and with a decimal comma. */
extern const struct str convention_number_formats[2];
/* Sets @format to one of the date formats that exports use, or returns false if @i is past the
 * last. format[1] is absent unless the same format is also in use with the month first. */
bool convention_date_formats(struct arena *, int i, struct str format[2]);

/* ---- one cell ---- */

struct readings {
	struct str value[2]; /* absent if the cell does not fit that format */
	int only;	     /* the one format that it fits, or -1 if it fits both or neither */
	bool is_ambiguous;   /* it fits both, with different values */
};

/* Reads a date or a number with each format in place of the one in @spec. */
struct readings convention_read(struct arena *, const struct value_spec *spec,
				const struct str format[2], struct str cell,
				const struct value_context *);

/* ---- the columns of a file ---- */

/* A sample of one column. All columns of one call have dates, or all have numbers. */
struct format_column {
	/* The caller sets these. */
	enum variable_type type;
	struct str format[2]; /* the day or the point is first; the second may be absent */
	const struct str *cell;
	int n_cell;
	bool has_json_numbers;
	const struct str *currency; /* those of its amounts; at least one, which may be absent */
	int n_currency;

	/* These are the result. */
	int chosen;	     /* an index of `format`, or -1 if the column is best without one */
	struct str doubtful; /* a cell that a person must be asked about, or absent */

	/* What the cells say about each format. Each string is the first such cell, or absent. */
	struct format_support {
		int n_only;   /* cells that fit only this format */
		int n_shrunk; /* amounts such as 1,200, whose mark is this format's decimal mark */
		struct str only, shrunk;
	} support[2];
	int n_telling;	    /* all cells but ISO dates and numbers without a mark */
	struct str unclear; /* fits the first format, but is invalid without a format */
};

/* Chooses for each column the format that its cells show, or else the one that the others show. */
void conventions_infer(struct format_column *, int n);
/* Chooses again, after a person has given the @answer 0 or 1. It holds for each column unless the
 * cells clearly have the other format. */
void conventions_follow(struct format_column *, int n, int answer);

#endif
