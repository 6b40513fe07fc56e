/*
 * mapping/formats.h - tells whether a file is in the other format than its profile expects: the
 * other order of day and month, or the other decimal mark.
 *
 * Some rows of such a file are invalid, and the others have wrong values that no check and no
 * critic can notice. A file is taken to be one if, among the cells of all variables with the same
 * order or the same mark,
 *
 *   - one makes its row invalid, but fits the other format,
 *   - none fits only the profile's format, and
 *   - one fits both, with different values.
 *
 * For the last two, rows that the filter drops count too.
 *
 * An amount or a date without a format has no other one. Its column's decimal mark or order is
 * surveyed only if a row has a cell such as "€1.789" or "16.11.2026", and then in a pass of its
 * own; see job/value_doubts.h.
 */
#ifndef MAPPING_FORMATS_H
#define MAPPING_FORMATS_H

#include "mapping/conventions.h"
#include "mapping/input.h"

/* What the rows of one file have shown so far. Set the first two members, and zero the rest. */
struct format_survey {
	struct arena *arena;
	const struct profile *profile;
	int n_settled; /* the profile's first variables, whose cells no longer matter */
	struct format_findings {
		bool is_confirmed;	       /* a cell fits only the profile's format */
		struct str invalid, ambiguous; /* describe the first such cells; may be absent */
	} of[N_CONVENTIONS];
	struct column_mark *marks;		 /* of the amounts and dates without a format */
	struct texts decimal_marks, date_orders; /* the result of their pass */
};

/* Whether a further row could change the survey's result. */
bool format_survey_is_open(struct format_survey *);

/* Adds rows after filter_rows() has tested them. Without an @input, they are job messages. */
void format_survey_add(struct format_survey *, struct arena *scratch, const struct input *input,
		       const struct input_row *, int n_row);

/* Whether the profile, which may be NULL, reads an amount or a date without a format. */
bool format_survey_needs_marks(const struct profile *);

/* Adds a row in the pass for decimal marks and date orders. @input is as above. */
void format_survey_add_marks(struct format_survey *, struct arena *scratch,
			     const struct input *input, const struct json *row);
void format_survey_end_marks(struct format_survey *);

/* Returns @message with the marks and orders that the pass has found, if it may need them. */
struct str format_survey_mark(const struct format_survey *, struct arena *a, struct str message);

/* Returns ST_INVALID if the file is in the other format. The error quotes two of its cells. */
enum status format_survey_check(const struct format_survey *, struct str file_name,
				struct err *err);

#endif
