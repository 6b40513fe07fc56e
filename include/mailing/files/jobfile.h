/*
 * mailing/files/jobfile.h - reads files of jobs for a profile, and returns each job as a message.
 *
 * `try`, `submit` and the web UI's uploads all read through here. rowfile.h supplies the rows, and
 * mapping/input.h turns a row, or a group of rows with the same id, into a job. A profile with
 * `group_rows` gets its first job after all files have been read.
 */
#ifndef MAILING_FILES_JOBFILE_H
#define MAILING_FILES_JOBFILE_H

#include "mailing/files/rowfile.h"
#include "mapping/input.h"

enum jobfile_result {
	JOBFILE_JOB,
	JOBFILE_FILTERED, /* the profile's filter drops a row, or all rows of a group */
	JOBFILE_INVALID,  /* a row or a group is rejected */
	JOBFILE_REFUSED,  /* a whole file is rejected */
	JOBFILE_IO_ERROR, /* a file could not be read to its end */
	JOBFILE_NOTE,	  /* why.text tells the user how a file is read */
	JOBFILE_END
};

struct jobfile_line {
	int file;	 /* an index of the paths */
	int64_t row_no;	 /* see struct file_row; of a group, its first row; 0: none */
	int n_rows;	 /* how many rows it stands for */
	int n_filtered;	 /* JOBFILE_JOB: how many of those the filter has dropped from its group */
	struct str text; /* JOBFILE_JOB: the message */
	/* JOBFILE_FILTERED, JOBFILE_INVALID: a message with the row's `id`, and its `source`,
	 * `profile` and `batch` if it has them; absent if the id cannot be read. A CSV row with the
	 * wrong number of cells can be read in two ways, and then has both. */
	struct str identity[2];
	bool is_id_doubtful; /* it has both, and the id is not in the first column */
	struct str content;  /* of any other such row: as much of its message as can be written */
	/* The message if marks of sending are ignored. It is absent unless those drop a row. */
	struct str unmarked;
	const struct input *input; /* what it was read with; NULL if it came as a message */
	struct str filter_of; /* the name of the profile whose filter it has passed, or absent */
	struct filter_findings findings;
	int64_t title_rows; /* JOBFILE_NOTE: how many rows above the header were skipped */
	int64_t footer_no;  /* JOBFILE_NOTE: see struct layout */
	const char *error;  /* otherwise: the error in one word */
	struct err why;	    /* and in a sentence */
};

struct jobfile;

/* "-" is standard input. Without a @profile, lines of JSON are returned as they are. Its filter
 * counts days from @today; see job_day(). All arguments are borrowed. It never fails, because
 * jobfile_next() reports the errors. */
struct jobfile *jobfile_open(const char *const *path, int n_path, enum row_format,
			     const struct profile *profile, struct str today);
/* Reads JSON Lines from a pipe as they arrive, so their columns do not show a decimal mark. */
void jobfile_expect_endless(struct jobfile *);
void jobfile_close(struct jobfile *);
/* *out is valid until the next call. */
enum jobfile_result jobfile_next(struct jobfile *, struct jobfile_line *out);

/* Rejects a job that has bypassed the filter of its own @profile, because it came as a message, or
 * its row was read with another profile. Call it for each JOBFILE_JOB once @profile is known. */
enum dead_reason jobfile_check_filter(const struct jobfile_line *, const struct profile *profile,
				      struct err *err) MUST_CHECK;

/* After JOBFILE_END: whether every file has been read to its end and holds a set of rows, so that
 * an id that was not returned is not in the input. A CSV header without rows, or "[]", is an empty
 * set. These are no sets: a file without any text, one that is rejected or ends within a row, and
 * JSON in which no row has an id, such as the error response of an API. */
bool jobfile_is_whole(const struct jobfile *);

/* Returns ST_INVALID if the rows so far show that a file is in the other format than the profile's
 * (mapping/formats.h), so that even its valid jobs are wrong. Only after JOBFILE_END is that
 * final. */
enum status jobfile_check_formats(const struct jobfile *, struct err *err) MUST_CHECK;

/* After JOBFILE_END: why rows were filtered out. See filter_drops_json(). */
struct str jobfile_filtered_by(struct jobfile *, struct arena *a);

/* Returns how many bytes of the files have been read. */
int64_t jobfile_bytes(const struct jobfile *);

#endif
