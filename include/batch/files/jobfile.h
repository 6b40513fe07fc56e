/*
 * batch/files/jobfile.h - iterates over the rows of files, and returns each as a validated job.
 *
 * `submit`, `try`, `init` and `profile test` all read through here. rowfile.h supplies the rows,
 * mapping/input.h turns a row, or a group of rows with the same id, into a message, and
 * io/config/job_line.h binds that to its profile. A profile with `group_rows` gets its first job
 * after all files have been read.
 */
#ifndef BATCH_FILES_JOBFILE_H
#define BATCH_FILES_JOBFILE_H

#include "batch/files/rowfile.h"
#include "io/config/job_line.h"
#include "mapping/input.h"

enum jobfile_result {
	JOBFILE_JOB,
	JOBFILE_BAD_JOB,  /* a row has become a message, but a worker would reject it */
	JOBFILE_FILTERED, /* the profile's filter drops a row, or all rows of a group */
	JOBFILE_HIDDEN,	  /* a workbook hides them, and none opts out; their job stays as it is */
	JOBFILE_INVALID,  /* a row or a group is rejected */
	JOBFILE_REFUSED,  /* a whole file is rejected */
	JOBFILE_IO_ERROR, /* a file could not be read to its end */
	JOBFILE_NOTE,	  /* why.text tells the user how a file is read */
	JOBFILE_END
};

struct dropped_row {
	int64_t no;
	const char *why;
	struct dropped_row *next;
};

struct jobfile_line {
	int file;		 /* an index of the paths */
	int64_t row_no;		 /* see struct file_row; of a group, its first row; 0: none */
	const int64_t *group_no; /* the numbers of all n_group rows of a group; otherwise NULL */
	int n_group;
	int n_rows;	 /* how many rows it stands for, without those that are skipped as hidden */
	int n_filtered;	 /* JOBFILE_JOB: how many of those the filter has dropped from its group */
	struct str text; /* JOBFILE_JOB, JOBFILE_BAD_JOB: the message */
	struct job_line *job;	 /* of that message, as job_line_read() leaves it */
	enum dead_reason reason; /* JOBFILE_BAD_JOB */
	bool bypasses_filter;	 /* JOBFILE_BAD_JOB: it is valid, but its filter cannot test it */
	/* The rows that the filter has dropped from a group that it keeps, in its first file. */
	struct dropped_row *dropped;
	/* JOBFILE_FILTERED to JOBFILE_INVALID: a message with the row's `id`, and its `source`,
	 * `profile` and `batch` if it has them; absent if the id cannot be read. A CSV row with the
	 * wrong number of cells can be read in two ways, and then has both. */
	struct str identity[2];
	struct str unformatted_id; /* its id in `unformatted` of struct file_row; may be absent */
	bool is_id_doubtful;	   /* it has both, and the id is not in the first column */
	struct str content; /* of any other such row: as much of its message as can be written */
	/* The message if marks of sending are ignored. It is absent unless those drop a row. */
	struct str unmarked;
	const struct input *input; /* what it was read with; NULL if it came as a message */
	struct filter_findings findings;
	int64_t title_rows;	     /* JOBFILE_NOTE: how many rows above the header were skipped */
	int64_t footer_no;	     /* JOBFILE_NOTE: see struct layout */
	struct str summary_rows;     /* the same */
	int64_t n_hidden;	     /* JOBFILE_NOTE: how many hidden rows are skipped */
	const struct layout *layout; /* JOBFILE_NOTE, JOBFILE_REFUSED: of the file; may be NULL */
	const char *error;	     /* otherwise: the error in one word */
	struct err why;		     /* and in a sentence */
};

/* What a person has said about one workbook, where its profile does not decide. */
struct sheet_answers {
	const char *sheet; /* may be NULL */
	enum hidden_rows hidden_rows;
};

/* Keeps columns out of every job, such as the labels of an evaluation. */
struct withholding {
	/* Whether the profile must not see this column of a table. */
	bool (*hides)(void *owner, struct str column);
	/* Gets each readable row with all its columns, and returns it without the withheld ones.
	 * The result may be in @a. */
	struct str (*edit)(void *owner, struct arena *a, const struct file_row *);
	void *owner;
};

struct jobfile_options {
	const char *const *path; /* "-" is standard input */
	int n_path;
	enum row_format format;
	const struct profile *profile; /* of the rows; NULL: lines of JSON are taken as they are */
	const struct profiles *profiles;
	struct job_defaults defaults;
	/* The filter counts days from here. Absent: defaults.today, or else the current day. */
	struct str day;
	bool is_unbound; /* messages are not validated, so a line has no `job` */
	/* JSON Lines in a pipe are read as they arrive, so no column shows its format. */
	bool is_endless;
	struct sheet_answers answers;
	struct first_pass *first_pass;	       /* see rowfile.h; may be NULL */
	const struct withholding *withholding; /* may be NULL */
};

struct jobfile;

/* All that the options point to is borrowed. It never fails: jobfile_next() reports the errors. */
struct jobfile *jobfile_open(const struct jobfile_options *);
void jobfile_close(struct jobfile *);
/* *out is valid until the next call, but out->job lasts as long as @a unless that is NULL. */
enum jobfile_result jobfile_next(struct jobfile *, struct arena *a, struct jobfile_line *out);

/* Returns how many rows the filter has dropped so far, including those in groups. */
int64_t jobfile_n_filtered(const struct jobfile *);

/* After JOBFILE_END: whether every file has been read to its end and holds a set of rows, so that
 * an id that was not returned is not in the input. A CSV header without rows, or "[]", is an empty
 * set. These are no sets: a file without any text, one that is rejected or ends within a row, and
 * JSON in which no row has an id, such as the error response of an API. */
bool jobfile_is_whole(const struct jobfile *);

/* Returns ST_INVALID if the rows so far show that a file is in the other format than the profile's
 * (mapping/formats.h), so that even its valid jobs are wrong. Only after JOBFILE_END is that
 * final. */
enum status jobfile_check_formats(const struct jobfile *, struct err *err);

/* After JOBFILE_END: why rows were filtered out. See filter_drops_json(). */
struct str jobfile_filtered_by(struct jobfile *, struct arena *a);

/* Call this once, after JOBFILE_END. If the profile sends emails, it writes a hash of all rows in
 * their order, including the columns that are not read. */
void jobfile_sha(struct jobfile *, uint8_t out[SHA_BYTES]);

/* Returns how many bytes of the files have been read. */
int64_t jobfile_bytes(const struct jobfile *);

#endif
