/*
 * cmd/submit/submit.h - the state of one run of `draftmill submit`, and its steps.
 *
 *	read.c       reads and checks each job
 *	chunk.c      drops the jobs that are already in the database
 *	notices.c    points out what may surprise the sender
 *	preview.c    with --preview, describes the columns and the invalid rows
 *	plan.c       spools the new jobs to a file, and forecasts their cost
 *	batch_api.c  adds what --batch-api saves to the forecast, and how long it takes
 *	record.c     commits the submission, with the budget and the holds of hold.c
 *	send.c       sends the jobs to Kafka
 *
 * Nothing is sent before all input is read. A step that fails ends the command, except while it
 * reads or sends: then each job that is affected is counted as not delivered.
 * config/manual/batches.md covers resubmitted rows.
 */
#ifndef CMD_SUBMIT_SUBMIT_H
#define CMD_SUBMIT_SUBMIT_H

#include "cmd/shared/command.h"
#include "config/job_line.h"
#include "input/jobfile.h"
#include "loop/stop_reason.h"

#include <stdio.h>

/* The parsed command line. */
struct submit_config {
	const struct settings *settings;
	struct profiles *profiles;
	struct job_defaults defaults;
	struct str topic; /* absent: the last job topic of the settings */
	enum row_format format;
	const char *const *file; /* "-" is standard input */
	int n_file;
	bool rewrites; /* a changed row becomes the next revision; otherwise it is skipped */
	bool holds;
	bool batch_api; /* for the jobs that do not set it themselves */
	bool wait;
	int64_t timeout_ms;	 /* of the wait; 0: none */
	bool is_dry_run;	 /* forecast only; nothing is stored or sent */
	struct preview *preview; /* NULL without --preview */
	bool has_budget;
	int64_t budget_micro_usd; /* of defaults.batch */
};

/* The jobs that use `batch_api`, or if none does, those that could. */
struct batch_api_forecast {
	bool is_chosen;
	int64_t n_jobs;
	int64_t n_urgent; /* they ask for it, but must run live because of not_after */
	int64_t micro_usd, live_micro_usd;	       /* probable, of all new jobs */
	int64_t first_micro_usd, first_live_micro_usd; /* the worst case of their first drafts */
	int64_t n_reserving, reserve_micro_usd;	       /* the part in provider batches */
	int64_t n_refinements;			       /* that those will probably need */
	struct batch_demand *demands;		       /* those of each batch */
	const struct batch_demand *slowest;	       /* NULL: no batch has a budget */
};

/* What the new jobs will cost. */
struct forecast {
	int64_t n_jobs;
	int64_t most_micro_usd; /* the sum of their limits */
	int64_t probable_micro_usd;
	int64_t n_seen;		  /* earlier jobs in that estimate; 0: no estimate */
	int64_t budget_micro_usd; /* of the batch; ROW_NULL: it has none */
	int64_t spent_micro_usd;
	int64_t daily_cap_micro_usd; /* ROW_NULL: there is none */
	int64_t spent_today_micro_usd;
	struct batch_api_forecast batch_api;
	bool is_held; /* a batch of the input is on hold */
};

/* n_read = n_sent + n_duplicate + n_changed + n_invalid + n_undelivered */
struct submit_counts {
	int64_t n_rows;	     /* more than n_read if they are grouped */
	int64_t n_read;	     /* rows, or groups of rows; a rejected file counts as one */
	int64_t n_sent;	     /* new jobs that were delivered */
	int64_t n_duplicate; /* the same id and content as in the input or in the database */
	int64_t n_changed;   /* submitted before with different content; skipped */
	int64_t n_invalid;
	int64_t n_undelivered;
	int64_t n_revised; /* rows that got the next revision */
	int64_t n_unread;  /* files that could not be read completely */
	struct forecast forecast;
	struct str held_batch; /* absent unless exactly one is on hold */

	/* Only --wait fills these. They cover the whole batch. */
	int64_t n_open; /* jobs with neither an outcome nor a dead letter */
	int64_t n_dead, n_outcome[N_OUTCOMES];
	int64_t n_released, n_held; /* outputs, including those that a reviewer approved */
	bool is_paused;		    /* all open jobs wait for it to be resumed */
	bool is_canceled;
};

enum item_state {
	ITEM_READ, /* to be sent */
	ITEM_SENT, /* the delivery report is pending */
	ITEM_DONE  /* it was skipped, or its delivery has succeeded or failed */
};

/* One valid job of the input. It omits the payload, so that millions fit in memory. */
struct item {
	uint8_t line_key[UUID_BYTES];  /* of the line's identity; first, as the tree sorts by it */
	uint8_t first_key[UUID_BYTES]; /* of revision 0 */
	uint8_t key[UUID_BYTES];       /* of the revision that is sent */
	int64_t revision;
	uint8_t sha[SHA_BYTES]; /* of the content */
	struct str batch;
	int file;	/* an index of submit_config.file */
	int64_t row_no; /* see struct jobfile_line */
	enum item_state state;
	/* A duplicate of a job that no worker has read. It is sent again, in case Kafka has lost
	 * that message, but it is not part of this submission. */
	bool is_repeat;
	struct item *next; /* in input order */
};

/* The planned jobs of one profile version. */
struct share {
	const struct profile *profile;
	int64_t n_jobs;
	int64_t n_offered, n_chosen;	      /* those that can use `batch_api`, and that do */
	int64_t n_sampled, sampled_micro_usd; /* the worst cases of some of their first drafts */
	struct share *next;
};

/* What a share costs if it is like its profile's earlier jobs, in micro-USD. */
struct history_cost {
	int64_t generator, refiner; /* at the list price */
	int64_t other;
};

enum { IGNORED_NAMED_MAX = 50 };

struct notices {
	int64_t n_with_null, n_without_id;     /* valid rows */
	int64_t n_without_subject;	       /* new jobs */
	struct str ignored[IGNORED_NAMED_MAX]; /* undeclared variables */
	int n_ignored;
	bool has_more_ignored;
	struct skip_notice *skips; /* those printed so far */
};

struct submit {
	struct invocation *cmd; /* its pg is NULL while the connection is lost */
	const struct submit_config *config;
	struct submit_counts *counts;
	struct arena *arena;
	struct str topic;
	struct item *first;
	const char *number;	  /* of the submission, once it is recorded */
	int64_t began_mono_ms;	  /* when it began to read */
	int64_t recorded_mono_ms; /* when it last wrote to the submission's row */

	FILE *spool;	      /* the messages that will be sent */
	struct share *shares; /* message counts by profile version */
	struct notices notices;
	struct target *targets; /* the batches that hold_add() has seen */
	void *by_batch;		/* the same as a tree; see tsearch(3) */

	struct err refusal; /* why nothing may be sent, such as a retired version */
	int refusal_status; /* the exit status for it; 0: there is no refusal */
};

/* ---- cmd/submit.c ---- */

/* Runs all steps. It reports its progress and each invalid line on stderr. */
void submit_run(struct invocation *, const struct submit_config *, struct submit_counts *out);

/* Prints "FILE:ROW: what: why" to stderr, or "what: why" if @item is NULL. */
void submit_log(struct submit *, const struct item *, const char *what, const char *why);
/* Counts and reports the item as not delivered. @fix may be empty. */
void submit_mark_undelivered(struct submit *, struct item *, const char *why, const char *fix);
const char *submit_file_name(const struct submit *, int file);

/* ---- the steps ---- */

/* Builds the list of items. */
void submit_read(struct submit *);

enum { CHUNK_JOBS = 500, CHUNK_BYTES = 8 << 20 }; /* either limit ends a chunk */

/* The jobs that have been read, but not yet compared with the database. */
struct chunk {
	struct submit *submit;
	struct arena *arena; /* for the lines */
	struct item *item[CHUNK_JOBS];
	struct job_line line[CHUNK_JOBS];
	int n;

	/* These cover the whole run. */
	int64_t ending_waited_ms;
	bool has_logged_canceled;
};

/* Passes each new job to plan_add(), and empties the chunk. */
void chunk_end(struct chunk *);

/* Call these for each line, each valid line, and each job that will be sent. */
void notices_add_ignored(struct submit *, const struct job *);
void notices_add_valid(struct submit *, const struct item *, const struct job_line *);
void notices_add_new(struct submit *, const struct job_line *);
void notices_print(struct submit *);

struct preview *preview_new(struct arena *, const struct profile *);
void preview_release(struct preview *);
/* Call this for each line, and then one of the next two, while the line is valid. */
void preview_line(struct preview *, enum jobfile_result, const struct jobfile_line *);
void preview_valid(struct preview *, const struct job_line *);
/* @same_id_row_no is 0, or the earlier row that makes this one invalid. */
void preview_invalid(struct preview *, const struct err *why, int64_t same_id_row_no);
void preview_put(const struct preview *, struct json_out *);

/* Opens submit.spool, which the caller closes. */
void plan_open(struct submit *);
void plan_add(struct submit *, struct item *, const struct job_line *);
/* Completes the forecast. */
void plan_finish(struct submit *);
void plan_print_forecast(const struct forecast *, FILE *);
/* Returns the number of days, including today, over which the daily cap spreads the probable cost,
 * or the maximum cost if there is no estimate. */
int64_t plan_days(const struct forecast *);
/* Passes each planned message to @fn, in order. After a read error the rest stays ITEM_READ. */
typedef void plan_message_fn(void *owner, struct item *, struct str id, struct str value);
void plan_each(struct submit *, plan_message_fn *fn, void *owner);

/* Sets `batch_api` in the line's job and message, unless the line has that member. */
void batch_api_apply(struct arena *, struct job_line *);
void batch_api_add(struct submit *, struct share *, const struct job_line *);
/* Call this for each share, after all jobs were added. */
void batch_api_add_share(struct forecast *, const struct share *, const struct history_cost *);
/* Forecasts the rounds of each batch that has a budget. Dies if one needs too many, unless this is
 * a dry run. */
void batch_api_check_rounds(struct submit *);
void batch_api_print(const struct forecast *, FILE *);
void batch_api_put(const struct forecast *, struct json_out *);

/* Notes the batch of a classified item, and whether its job asks for a hold. */
void hold_add(struct submit *, const struct item *, const struct job_line *);
/* Puts those that need it on hold, in the open transaction. */
void hold_batches(struct submit *);
/* Returns the item's message, with `"hold": true` if its batch is on hold. */
struct str hold_message(const struct submit *, struct arena *, const struct item *,
			struct str message);
void hold_forget(struct submit *);

/* Commits the holds, the budget and the planned jobs, unless this is a dry run. */
void record_submission(struct submit *);
/* Call the first often while sending, which renews the submission's lease, and then the second. */
void record_sending(struct submit *);
void record_end(struct submit *);

/* Dies unless the topic can be reached, so that no submission is recorded in vain. */
void submit_check_topic(struct submit *);
/* Waits for each planned item to be delivered or fail. */
void submit_send(struct submit *);

#endif
