/*
 * core/record/output.h - a released output, and its row in the audit trail.
 */
#ifndef RECORD_OUTPUT_H
#define RECORD_OUTPUT_H

#include "core/job/output.h"
#include "core/record/row.h"

/* An output as it is stored and published. */
struct output {
	struct answer text;
	enum output_format format;
	bool is_emailed; /* its profile has `send` */
	struct output_row row;
};

struct output_source {
	int64_t job_no;
	struct answer draft;	 /* that passed or was approved, or a reviewer's edit */
	struct str figures;	 /* the column of that name; absent unless it is an edit */
	const uint8_t *previous; /* the hash that the row follows */
};

/* Renders and seals an output in @a. It may borrow the strings of the source. */
const struct output *output_new(struct arena *a, const struct profile *, const struct job *,
				const struct output_source *);

#endif
