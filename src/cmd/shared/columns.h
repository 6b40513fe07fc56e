/*
 * cmd/shared/columns.h - rows of a CSV file as jobs.
 */
#ifndef CMD_SHARED_JOBFILE_PRIVATE_H
#define CMD_SHARED_JOBFILE_PRIVATE_H

#include "base/arena.h"
#include "base/csv.h"
#include "cmd/shared/jobfile.h"

struct target { /* what a column becomes */
	struct str name;
	int field;
	bool is_member; /* of the job, else a variable */
	bool is_mapped; /* --map gave the name */
};

struct columns {
	const struct jobfile_form *form;
	int n_field; /* of the header */
	int n_target;
	bool has_draft; /* a column holds the job's draft, or a field of it */
	struct target *target;
	struct str *field; /* room for a row's */
};

/* ST_INVALID: names are empty, twice there, or cannot be a column. */
enum status columns_read(struct arena *, const struct csv_row *header, const struct jobfile_form *,
			 struct columns *out, struct err *err) MUST_CHECK;
void columns_tell(const struct columns *, struct buf *out);

/* ST_INVALID: the row shows that the choice of columns is wrong for the whole file. */
enum status columns_check(const struct columns *, const struct csv_row *,
			  struct err *err) MUST_CHECK;

/* The row as a job into @job (full: too long). ST_INVALID: it has not the header's number of fields. */
enum status columns_job(const struct columns *, const struct csv_row *, struct buf *job,
			struct err *err) MUST_CHECK;

#endif
