/*
 * cmd/shared/jobfile.h - reads a file of jobs, and returns each job as JSON text.
 *
 * In JSON lines, every non-blank line is a job. In CSV, the first row is the header and every other
 * non-empty row is a job. config/batches.md describes the column mapping.
 *
 * A CSV file is read twice. The first pass finds errors that affect the whole file, such as a wrong
 * encoding or an unterminated quote; such a file yields no jobs. A pipe is first copied to an
 * unnamed temporary file.
 */
#ifndef CMD_SHARED_JOBFILE_H
#define CMD_SHARED_JOBFILE_H

#include "command.h"

#include <stdio.h>

/* The options that `submit` and `try` share, and their help. */
/* clang-format off */
#define JOBFILE_OPTIONS \
	{"format", "csv|jsonl", "input format (default: from the file extension)"}, \
	{"delimiter", "CHAR", "CSV: one character, or \"tab\" (default: comma)"}, \
	{"encoding", "NAME", "CSV: encoding, such as CP932 or UTF-16 (default: UTF-8)"}, \
	{"columns", "A,B", "CSV: use only these columns as variables"}, \
	{"map", "NAME=COLUMN", "CSV: read this column as NAME; may be repeated"}, \
	{"literal", "NAME=VALUE", "CSV: do not treat this value as empty, as in country=NA"}

#define JOBFILE_NOTES \
	"The first row of a CSV file is the header. The columns id, task, language,\n" \
	"stakes, not_after, profile, batch, tenant, data_subject and draft set job\n" \
	"fields, and all other columns become variables. Null markers such as NULL, nan\n" \
	"and #N/A count as empty. A job without an id gets one derived from its content.\n" \
	"Input may be compressed with gzip. See config/batches.md for details."
/* clang-format on */

struct profile;

/* Input format options. A NULL member selects the default. */
struct jobfile_options {
	const char *format;	/* "csv" or "jsonl"; by default csv for .csv and .tsv */
	const char *delimiter;	/* one ASCII character or "tab"; by default a tab only for .tsv */
	const char *encoding;	/* see base/decode.h; by default UTF-8 */
	const char *columns;	/* "A,B": the columns to read; by default all */
	const char *const *map; /* each is "NAME=COLUMN"; a column may get several names */
	int n_map;
	const struct str *literal; /* each is "NAME=VALUE", for the job's member "literal" */
	int n_literal;
	bool is_one_job;       /* the whole file is one job, which may span many lines */
	bool has_declarations; /* the profile selects the variables, and ignores other columns */
	const struct profile *profile; /* --map keeps the variables that it declares; may be NULL */
};

/* Reads JOBFILE_OPTIONS. The result borrows its strings. */
struct jobfile_options jobfile_options_of(const struct invocation *);

/* Whether --format or the file name identifies it as CSV or JSON lines. */
bool jobfile_has_format(const struct jobfile_options *, const char *name);

/* ST_INVALID: an option is wrong, or it is for CSV and none of the files is CSV. */
enum status jobfile_check(const struct jobfile_options *, const char *const *name, int n_name,
			  struct err *err) MUST_CHECK;

enum jobfile_result {
	JOBFILE_JOB,
	JOBFILE_INVALID,  /* a line, a row or the whole file is rejected */
	JOBFILE_IO_ERROR, /* an I/O error stopped reading */
	JOBFILE_END
};

struct jobfile_line {
	int64_t line_no;   /* where it begins, from 1 */
	int64_t row_no;	   /* of a CSV row, as in a spreadsheet; otherwise the same as line_no */
	struct str text;   /* JOBFILE_JOB: the job; valid until the next call */
	const char *error; /* JOBFILE_INVALID: the error in one word */
	struct err why;	   /* JOBFILE_INVALID and JOBFILE_IO_ERROR: the error in a sentence */
};

struct jobfile;

/* Borrows the file and the options, which must have passed jobfile_check(). It never fails:
 * jobfile_next() reports the errors. */
struct jobfile *jobfile_open(FILE *, const char *name, const struct jobfile_options *);
void jobfile_close(struct jobfile *);
enum jobfile_result jobfile_next(struct jobfile *, struct jobfile_line *out);

/* Describes the column mapping for the user. The string is empty for JSON lines, and valid until
 * jobfile_close(). */
struct str jobfile_columns(const struct jobfile *);
/* Returns the columns (columns.h), with the cells of the row that was read last. Returns NULL for
 * JSON lines, and if the whole file is rejected. */
const struct columns *jobfile_header(const struct jobfile *);
/* Returns the number of bytes read so far. */
int64_t jobfile_bytes(const struct jobfile *);

#endif
