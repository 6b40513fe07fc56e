/*
 * cmd/submit/submit.h - job messages from files to the job topic.
 *
 *	line or row (cmd/shared/jobfile.h) --> a valid job? --> new to this input? --> new to the database? --> sent --> delivered --> (wait) ended
 *
 * A line is checked by the worker's own functions. It gets the profile, batch and source of the
 * command line, unless it is a CloudEvent. A line without id gets the hash of its content as its
 * id (loop/content.h). config/README.md says what becomes of rows that are known.
 */
#ifndef CMD_SUBMIT_SUBMIT_H
#define CMD_SUBMIT_SUBMIT_H

#include "cmd/shared/jobfile.h"
#include "config/job_line.h"
#include "loop/job.h"
#include "loop/stop_reason.h"

struct submit_config {
	const struct settings *settings;
	struct profiles *profiles;
	struct job_defaults defaults;
	struct str topic; /* absent: the last job topic of the settings */
	struct jobfile_form form;
	const char *const *file; /* "-": standard input */
	int n_file;
	bool rewrites; /* a changed row becomes the next revision; else it is skipped */
	bool wait; /* until everything that was sent, or was known already, has its outcome or dead letter */
	int64_t timeout_ms; /* of the waiting; 0: none */
	bool is_dry_run;    /* it makes the forecast, and neither stores nor sends anything */
	bool has_budget;
	int64_t budget_micro_usd; /* of defaults.batch */
};

/* What the new jobs will cost. */
struct forecast {
	int64_t n_jobs;
	int64_t most_micro_usd; /* the sum of their limits */
	int64_t n_seen;		/* earlier jobs; 0: a profile has none, so nothing is probable */
	int64_t probable_micro_usd;
	int64_t budget_micro_usd, spent_micro_usd; /* of the batch; ROW_NULL: it has no budget */
};
void forecast_print(const struct forecast *, FILE *);

struct submit_counts { /* n_read = n_sent + n_duplicate + n_changed + n_invalid + n_undelivered */
	int64_t n_read; /* lines that are not empty, rows of CSV; of a CSV file that is refused, the one that is at fault */
	int64_t n_sent; /* delivered; with wait, without those that were known to the workers */
	int64_t n_duplicate; /* the same id and content: in the input, or in the database */
	int64_t n_changed;   /* known with other content, and skipped */
	int64_t n_revised;   /* rows that got the next revision */
	int64_t n_invalid;
	int64_t n_undelivered;
	int64_t n_unread;		       /* files that could not be read to their end */
	int64_t n_open;			       /* wait: neither outcome nor dead letter yet */
	int64_t n_dead, n_outcome[N_OUTCOMES]; /* wait */
	int64_t n_cancelled;		       /* wait: failed jobs whose batch was cancelled */
	int64_t n_approved; /* wait: escalated jobs whose text a person has approved or edited */
	bool is_paused;	    /* wait: all open jobs belong to paused batches */
	struct forecast forecast;
};

/* ST_INVALID: the profile or a file that the command line names is not there, or the form of the files is wrong. */
enum status submit_check(const struct submit_config *, struct err *err) MUST_CHECK;

/* Tells stderr what became of the columns, which lines are invalid, were not delivered or (wait) became dead letters and why, and how
 * far it is. ST_INVALID: a setting is wrong; ST_DOWN: no database;
 * in both cases nothing was sent. Else the counts say how it went. */
enum status submit_run(const struct submit_config *, struct submit_counts *out,
		       struct err *err) MUST_CHECK;

#endif
