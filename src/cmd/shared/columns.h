/*
 * cmd/shared/columns.h - turns the rows of a CSV file into jobs, for jobfile.c.
 */
#ifndef CMD_SHARED_COLUMNS_H
#define CMD_SHARED_COLUMNS_H

#include "base/arena.h"
#include "base/csv.h"
#include "cmd/shared/jobfile.h"

/* What a column becomes. */
struct target {
	struct str name;
	int field;	/* the index of the column */
	bool is_member; /* a member of the job; otherwise a variable */
	bool is_mapped; /* --map gave the name */
};

struct columns {
	const struct jobfile_options *options;
	int n_field; /* of the header */
	int n_target;
	bool has_draft; /* a column holds the job's draft, or a field of it */
	struct target *target;
	struct str *field; /* the cells of the row that was split last */
};

/* Reads the header. ST_INVALID: a name is empty, repeated or reserved. */
enum status columns_read(struct arena *, const struct csv_row *header,
			 const struct jobfile_options *, struct columns *out,
			 struct err *err) MUST_CHECK;

/* Describes the column mapping for the user. */
void columns_describe(const struct columns *, bool with_variables, struct buf *out);

/* ST_INVALID: the row shows that the choice of columns is wrong for the whole file. */
enum status columns_check(const struct columns *, const struct csv_row *,
			  struct err *err) MUST_CHECK;

/* Writes the row to @job as JSON. ST_INVALID: the row has more or fewer fields than the header. */
enum status columns_job(const struct columns *, const struct csv_row *, struct buf *job,
			struct err *err) MUST_CHECK;

#endif
