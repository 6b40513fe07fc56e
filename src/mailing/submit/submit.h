/*
 * mailing/submit/submit.h - the state of one run of `draftmill submit`, and its steps.
 *
 *	read.c       reads and checks each row
 *	chunk.c      has the database say what each row would do, through rows.c
 *	emails.c     decides which unsent emails a row stops or replaces
 *	look_alikes.c  handles ids that are another spelling of a known one
 *	doubts.c     collects opt-outs, and the rows that put other jobs in doubt
 *	empty.c      refuses an input without usable rows that would cancel much
 *	accidents.c  finds who would get a second output, and refuses likely mistakes
 *	notices.c    points out what may surprise the sender
 *	preview.c    with --preview, describes the columns, and lists the rows of each count
 *	plan.c       spools the new jobs to a file, and forecasts their cost
 *	budget.c     adds how far the budget and the daily cap go
 *	batch_api.c  adds what --batch-api saves to the forecast, and how long it takes
 *	record.c     commits the submission, with the rows of absent.c and invalid.c and the holds
 *	             of hold.c, and cancels what earlier_reviews.c finds outdated
 *	tally.c      counts and reports what became of each row, and with batches.c of each batch
 *	send.c       sends the jobs to Kafka
 *
 * Nothing changes before all input is read. A step that fails ends the command, except while it
 * sends: then each job that is affected is counted as not submitted. sql/routines/batches/rows.sql
 * decides what a row does, and config/manual/ids.md explains it.
 */
#ifndef MAILING_SUBMIT_SUBMIT_H
#define MAILING_SUBMIT_SUBMIT_H

#include "cmd/command.h"
#include "core/loop/stop_reason.h"
#include "io/config/estimate.h"
#include "io/config/job_line.h"
#include "mailing/batch/addresses.h"
#include "mailing/batch/kinds.h"
#include "mailing/files/jobfile.h"
#include "revision/unsent.h"

#include <stdio.h>

/* The parsed command line. */
struct submit_config {
	const struct settings *settings;
	struct profiles *profiles;
	struct job_defaults defaults;
	const struct profile *profile; /* of those defaults */
	struct str topic;	       /* absent: the last job topic of the settings */
	enum row_format format;
	const char *const *file; /* "-" is standard input */
	int n_file;
	bool again, has_again_ids;
	bool is_complete;
	bool is_for_own_batch; /* and it covers only batches_is_own() */
	bool allows_empty, omits_empty_batch;
	bool holds;
	bool batch_api; /* for the jobs that do not set it themselves */
	bool wait;
	int64_t timeout_ms;	 /* of the wait; 0: none */
	bool is_dry_run;	 /* forecast only; nothing is stored or sent */
	bool counts_absent;	 /* in all batches, even if it cancels none */
	struct preview *preview; /* NULL without --preview */
	bool has_budget;
	int64_t budget_micro_usd; /* of defaults.batch */
};

/* The jobs that use `batch_api`, or if none does, those that could. */
struct batch_api_forecast {
	bool is_chosen;
	int64_t n_jobs;
	int64_t n_urgent; /* they ask for it, but must run live because of not_after */
	int64_t micro_usd, live_micro_usd;	/* probable, of all new jobs */
	int64_t n_reserving, reserve_micro_usd; /* the first drafts in provider batches */
	int64_t n_refinements;			/* that those will probably need */
	struct batch_demand *demands;		/* those of each batch */
	const struct batch_demand *slowest;	/* NULL: no batch has a budget */
};

/* What the new jobs will cost. */
struct forecast {
	int64_t n_jobs;
	int64_t n_standard;	/* these get the standard text, and are in no share */
	int64_t most_micro_usd; /* the sum of their limits */
	int64_t probable_micro_usd;
	int64_t worst_drafts_micro_usd; /* the sum of the worst cases of their first calls */
	int64_t n_seen;			/* earlier jobs in that estimate */
	int64_t draft_tokens;		/* it assumes for a profile without any; otherwise 0 */
	int64_t budget_micro_usd;	/* of the batch; ROW_NULL: it has none */
	int64_t spent_micro_usd;
	int64_t reserve_micro_usd;   /* the worst case of the most expensive call */
	int64_t enough_micro_usd;    /* a budget that finishes the jobs, with room to spare */
	int64_t n_covered;	     /* jobs that will probably finish within the batch's budget */
	int64_t daily_cap_micro_usd; /* ROW_NULL: there is none */
	int64_t spent_today_micro_usd;
	struct batch_api_forecast batch_api;
	bool sets_budget; /* budget_micro_usd is that of --budget */
	bool is_held;	  /* a batch of the input is on hold */
};

/* The counts of tally.c, by their names in --json. Those up to `invalid` add up to n_read. */
#define TALLIES(X)                                                                                 \
	X(new)                                                                                     \
	X(replacing)                                                                               \
	X(updated) /* see item_is_update() */                                                      \
	X(retried) /* it is unchanged, but the request of its job has failed */                    \
	X(again)                                                                                   \
	X(unchanged) /* and pending */                                                             \
	X(released)                                                                                \
	X(rejected)                                                                                \
	X(withdrawn)                                                                               \
	X(failed)                                                                                  \
	X(expired)                                                                                 \
	X(erased)                                                                                  \
	X(foreign)   /* another profile has a pending job with the id */                           \
	X(repeated)  /* it equals an earlier row of the input */                                   \
	X(later_day) /* it would get a job, but its id has one of a later day */                   \
	X(filtered)                                                                                \
	X(invalid)                                                                                 \
	X(changed)	      /* and skipped */                                                    \
	X(outdated)	      /* those of them that `once_per: change` would suit */               \
	X(up_to_date)	      /* it is skipped under `once_per: change`, as intended */            \
	X(filtered_in_groups) /* rows whose group still became a job */                            \
	X(released_email_failed)                                                                   \
	X(stopped_emails) /* unsent ones, whose rows count as replacing or canceled */             \
	X(waiting)	  /* a job or an email whose row is missing; see doubts_add_missing() */   \
	X(opted_out)	  /* a new job whose recipient has opted out in another row */             \
	X(conflicting)	  /* another row may be the right version */                               \
	X(look_alike)	  /* it stands for an id that is spelled differently */                    \
	X(released_changed)                                                                        \
	X(filtered_released)                                                                       \
	X(invalid_released)                                                                        \
	X(canceled_filtered)                                                                       \
	X(canceled_invalid)                                                                        \
	X(canceled_absent)                                                                         \
	X(canceled_earlier) /* a review in an earlier batch; see earlier_reviews.c */              \
	X(earlier_reviews)  /* those that remain open */                                           \
	X(spared)	    /* a pending job that is not canceled, because it is of a later day */ \
	X(absent)	    /* a pending job that --complete would cancel */                       \
	X(absent_elsewhere) /* those of them that are not batches_is_own() */                      \
	X(revised)	    /* the row got a higher revision than it came with */                  \
	X(needs_again)	    /* it is skipped, but --again would write it */                        \
	X(needs_again_released) /* and its recipient has an output */                              \
	X(second)	      /* it gives its recipient a second output, or would with --again */  \
	X(not_again)	      /* --again-id names it, but it gets no job */                        \
	X(declined_last_time) /* it is new, but see item.was_declined */
#define X(name) TALLY_##name,
enum tally { TALLIES(X) N_TALLIES };
#undef X

/* A likely accident; see accidents.c and empty.c. */
struct accident {
	struct err why; /* its code is empty if there is none */
	int64_t n_rows;
	struct str batch; /* that has their earlier jobs; may be absent */
};

enum { DECLINED_NAMED_MAX = 50, ABSENT_NAMED_MAX = 10, PREVIEW_LISTED_MAX = 50 };

struct submit_counts {
	int64_t n_rows; /* more than n_read if they are grouped */
	int64_t n_read; /* rows, or groups of rows; a rejected file counts as one */
	int64_t n[N_TALLIES];
	int64_t n_sent, n_undelivered; /* new jobs */
	int64_t n_unread;	       /* files that could not be read completely */
	struct str other_profile;      /* it has the jobs of some skipped rows; may be absent */
	struct str changed_column;     /* in most replaced or updated rows; may be absent */
	struct str replacement_batch;  /* one in which some stay, if not the submitted one */
	struct str filtered_by;	       /* see jobfile_filtered_by() */
	struct str declined_id[DECLINED_NAMED_MAX]; /* the first of declined_last_time */
	struct accident accident;		    /* only a preview goes on after one */
	struct batch_effect *batches;		    /* see batches.c */
	bool has_paused_emails;			    /* some of `waiting` are in a batch */
	struct forecast forecast;
	struct kinds kinds;    /* of the rows that become jobs */
	struct str held_batch; /* absent unless exactly one is on hold */

	/* Only a dry run uses these. */
	struct addresses addresses; /* of the rows with a pending job; absent ones are the others */
	bool can_complete;	    /* --complete would be accepted */
	bool affects_doubts;	    /* see doubts_have_effect() */

	/* Only --wait fills these. They cover the whole batch. */
	int64_t n_open; /* jobs with neither an outcome nor a dead letter */
	int64_t n_dead, n_outcome[N_OUTCOMES];
	int64_t n_standard;	    /* standard texts that passed */
	int64_t n_released, n_held; /* outputs, including those that a reviewer approved */
	bool is_paused;		    /* all open jobs wait for it to be resumed */
	bool is_canceled;

	/* Jobs escalated as request_failed: in this batch, and still in review in other ones. */
	int64_t n_failed_requests, n_earlier_failed_requests;
};

/* These are as in plan_rows(), in sql/routines/batches/rows.sql. */
enum row_kind {
	KIND_valid,
	KIND_filtered,
	KIND_invalid,
	KIND_absent,
	KIND_ignored, /* the row does nothing, but its id is not absent */
};

enum row_action {
	ACTION_none,
	ACTION_keep,
	ACTION_skip,
	ACTION_later_day,
	ACTION_cancel,
	ACTION_stop,
	ACTION_repeat, /* its message is sent in case Kafka has lost it, but is not recorded */
	ACTION_write,  /* from here on, the row is a job of this submission */
	ACTION_replace,
	ACTION_resend,
	ACTION_retry,
};

enum job_state {
	JOB_none,
	JOB_pending,
	JOB_released,
	JOB_rejected,
	JOB_withdrawn,
	JOB_failed,
	JOB_expired,
	JOB_erased,
};

enum email_state {
	EMAIL_none,
	EMAIL_canceled,
	EMAIL_stopped,
	EMAIL_queued,
	EMAIL_failed,
	EMAIL_in_flight,
};

enum row_doubt { DOUBT_NONE, DOUBT_OPEN, DOUBT_MISSING, DOUBT_CONFIRMED };

enum delivery { DELIVERY_NONE, DELIVERY_SPOOLED, DELIVERY_PENDING, DELIVERY_ENDED };

/* One id of the input. It omits the payload, so that millions fit in memory. */
struct item {
	uint8_t first_key[UUID_BYTES]; /* first, as the tree sorts by it */
	int64_t named_revision;	       /* by the line, or 0 */
	uint8_t sha[SHA_BYTES];	       /* of the content */
	uint64_t typed_hash;	       /* of the same, however its numbers and dates are spelled */
	const uint8_t *compared_sha;   /* under another profile or row order, or NULL */
	const char *id;		       /* of a valid row, only if it may be reported */
	const char *name, *detail; /* for a preview: whom it is about, and its changes or problem */
	const struct profile *profile;
	const char *recipients;	 /* addresses_of_job() */
	const char *person;	 /* those, or else its data subject; may be NULL */
	const char *source;	 /* as from rows_batch_name() */
	const char *campaign;	 /* as in input_row; may be NULL */
	const char *given_batch; /* NULL: none */
	int64_t row_no;		 /* see struct jobfile_line */
	int file;		 /* an index of submit_config.file */
	enum row_kind kind;
	bool has_revision, has_time, asks_for_hold, asks_again;
	bool has_filtered_row; /* itself, or another row with its id */
	bool is_grouped;       /* it stands for several rows, whose order is no change */
	bool is_id_made;       /* see struct job_line */
	bool stops_email;      /* as in input_row */
	bool is_deselected;    /* it is absent, or a condition that only selects has dropped it */
	bool is_conflicting, is_missing; /* see doubts.c */

	/* See look_alikes.c. If the row stands for another id, `id` is that one. */
	bool is_spelling_checked;
	const char *own_id; /* NULL unless it does */

	/* The id of a campaign may keep the empty source; see sql/routines/core/campaigns.sql. */
	uint8_t sourceless_key[UUID_BYTES];
	bool is_source_known, is_sourceless;

	/* See accidents.c. */
	bool had_output;       /* from an earlier revision, although its job has none */
	bool has_other_output; /* from another batch or a former campaign */
	bool was_declined;     /* a person rejected or withdrew the newest of those */

	/* What the database has answered last. */
	bool is_planned; /* it has answered at all */
	bool is_changed, needs_again;
	bool takes_over_hold; /* of the job whose email it replaces */
	enum email_state email_state;
	enum row_doubt doubt;
	bool needs_again_id; /* --again would skip it, but --again-id would not; see tally.c */
	bool is_foreign, is_in_given_batch; /* of the id's job: by its profile, and by its batch */
	enum row_action action;
	enum job_state job_state;
	int64_t job_no; /* ROW_NULL: the id's job is not stored, or there is none */
	const char *job_batch;
	int64_t revision;
	const char *batch;

	enum delivery delivery;
	struct item *next; /* in input order */
};

/* The first key that the jobs of a planned item have in the database. */
static inline const uint8_t *item_key(const struct item *item)
{
	return item->is_sourceless ? item->sourceless_key : item->first_key;
}

static inline bool item_is_new_job(const struct item *item)
{
	return item->action >= ACTION_write;
}

static inline bool item_has_unsent_email(const struct item *item)
{
	return item->email_state >= EMAIL_queued;
}

static inline bool item_follows_changes(const struct item *item)
{
	return item->profile->once_per == ONCE_PER_CHANGE;
}

/* Whether it gets a new output under `once_per: change`, because it differs from a settled job. */
static inline bool item_is_update(const struct item *item)
{
	return item_follows_changes(item) && item->action == ACTION_write && item->is_changed &&
	       item->job_state > JOB_pending;
}

/* Whether its id has given the recipient an output. */
static inline bool item_has_output(const struct item *item)
{
	return item->had_output ||
	       (item->job_state == JOB_released && item->email_state != EMAIL_failed &&
		item->action != ACTION_replace);
}

/* The planned jobs of one profile version. */
struct share {
	const struct profile *profile;
	int64_t n_jobs;
	int64_t n_offered, n_chosen; /* those that can use `batch_api`, and that do */
	struct size_group *groups;
	struct estimate_past past; /* of the profile */
	struct share *next;
};

enum { IGNORED_NAMED_MAX = 50 };

struct notices {
	int64_t n_with_null, n_without_id;	     /* valid rows */
	int64_t n_without_subject, n_without_source; /* new jobs */
	struct str ignored[IGNORED_NAMED_MAX];	     /* undeclared variables */
	int n_ignored;
	bool has_more_ignored;
	struct skip_notice *skips; /* those printed so far */
	struct changed_column *changes;
	int64_t n_compared; /* rows whose changes are counted there */
};

struct submit {
	struct context *ctx; /* its pg is NULL while the connection is lost */
	const struct submit_config *config;
	struct submit_counts *counts;
	struct arena *arena;
	struct str topic;
	struct str day; /* that of --today, or else the one on which the run began */
	bool is_past;	/* that is before today */
	bool is_late;	/* that is before yesterday, so emails are held */
	struct item *first, **end;
	void *by_key;		  /* the items as a tree; see tsearch(3) */
	void *names;		  /* of batches, as a tree; see rows_batch_name() */
	int64_t early_number;	  /* a number that it took before it began to read */
	bool has_rival;		  /* another run has begun or has been recorded since then */
	const char *number;	  /* of the submission, once it is recorded */
	int64_t began_mono_ms;	  /* when it began to read */
	int64_t recorded_mono_ms; /* when it last wrote to the submission's row */

	struct item *earlier_reviews; /* a list of its own; see earlier_reviews.c */

	FILE *spool;		       /* the messages that will be sent */
	struct share *shares;	       /* message counts by profile version */
	struct past_dates *past_dates; /* of the valid rows; see job/value_doubts.h */
	struct notices notices;
	struct accidents *accidents;
	struct doubts *doubts;
	struct look_alike *look_alikes, **look_alikes_end;
	void *spellings;      /* a tree; see look_alikes.c */
	bool repeats_mailing; /* the input has an accident, which --again may have allowed */
	struct invalid_row *invalid_rows;      /* the last one first */
	struct output_comparison *comparisons; /* see outputs.c */
	bool is_whole;			       /* see jobfile_is_whole() */
	struct target *targets;		       /* the batches of the items; see hold.c */
	void *by_batch;			       /* the same as a tree */
};

/* ---- cmd/submit.c ---- */

/* Runs all steps. It reports its progress and each invalid line on stderr. */
void submit_run(struct context *, const struct submit_config *, struct submit_counts *out);

/* Prints "FILE:ROW: what: why" to stderr, or "what: why" if @item is NULL. */
void submit_log(struct submit *, const struct item *, const char *what, const char *why);
const char *submit_file_name(const struct submit *, int file);
/* Returns the current day in the setting time_zone, as job_day() would. */
struct str submit_today(const struct submit *);
/* Returns the member of the job, the variable or the column that an error is about, or "". */
struct str submit_place(const struct err *, bool *is_variable);
/* Returns the binding of the member or variable at @place, such as "items[1].price", or NULL. */
const struct binding *submit_binding(const struct input *, struct str place, bool is_variable);
/* Returns the first variable of a type in the run's arena, if any. The job need not be bound. */
struct str submit_variable(struct submit *, const struct profile *, const struct job *,
			   enum variable_type);

/* ---- the steps ---- */

/* Builds the list of items, each with what it would do. */
void submit_read(struct submit *);

enum { CHUNK_JOBS = 500, CHUNK_BYTES = 8 << 20 }; /* either limit ends a chunk */

/* The valid rows that have been read, but not yet compared with the database. */
struct chunk {
	struct submit *submit;
	struct arena *arena; /* for the lines */
	struct item *item[CHUNK_JOBS];
	struct job_line line[CHUNK_JOBS];
	struct str unmarked[CHUNK_JOBS]; /* as in struct jobfile_line */
	const struct input *input;	 /* the columns that the profile reads */
	int n;

	/* The dropped rows whose values must be compared with an email or an output. */
	struct item *dropped[CHUNK_JOBS + 1]; /* the last row may have two possible ids */
	struct newer_row dropped_row[CHUNK_JOBS + 1];
	int n_dropped;
};

static inline bool chunk_is_full(const struct chunk *chunk)
{
	return chunk->n + chunk->n_dropped >= CHUNK_JOBS || arena_bytes(chunk->arena) > CHUNK_BYTES;
}

/* Passes each job that will be sent to plan_add(), and empties the chunk. */
void chunk_end(struct chunk *);

/* Like content_sha(), but after input_sort_items(). */
void chunk_sorted_sha(const struct chunk *, struct str message, uint8_t out[SHA_BYTES]);
/* Whether a job with the hash @sha has the rows of @message, in any order. Without its @payload,
 * which may be absent, a job is recognized only if its items are sorted. */
bool chunk_has_same_rows(const struct chunk *, struct str message, struct str sha,
			 struct str payload);

/* Sets the keys of an item that has its profile. */
void rows_identify(struct item *, struct str source, struct str id);
/* Adds a copy of the item to the list, and to the tree in place of any other with its id. */
struct item *rows_add(struct submit *, const struct item *);
struct item *rows_find(const struct submit *, const uint8_t first_key[UUID_BYTES]);
/* Returns the run's one copy of a batch name or a source, or NULL if it is absent. */
const char *rows_batch_name(struct submit *, struct str name);
void rows_forget(struct submit *);
/* For other trees of items, or of anything else in the run's arena. */
int rows_compare_keys(const void *, const void *);
int rows_compare_batches(const void *, const void *); /* two results of rows_batch_name() */
void rows_forget_tree(void *tree);
/* Write a uuid and a bytea as PostgreSQL reads them from JSON. */
void rows_put_key(struct json_out *, const char *name, const uint8_t key[UUID_BYTES]);
void rows_put_sha(struct json_out *, const char *name, const uint8_t sha[SHA_BYTES]);
/* Adds the item to an array, as an input_row. */
void rows_put(const struct submit *, struct json_out *, const struct item *);

/* Sets what up to CHUNK_JOBS items would do, and dies if one of them cannot be submitted. Returns
 * the profile of each one's job, in @a; that is absent if it has no job. */
const struct str *rows_plan(struct submit *, struct arena *a, struct item *const *, int n);
/* The same for all items that @wants, without returning anything. With @applies, the result holds
 * until the open transaction ends, and jobs are canceled in it. */
void rows_plan_all(struct submit *, bool (*wants)(const struct item *), bool applies);
void rows_plan_list(struct submit *, struct item *first, bool (*wants)(const struct item *),
		    bool applies);

/* Compares the planned items with the released outputs of their ids, under `once_per: change`. */
void outputs_compare(struct submit *, struct arena *a, struct item *const *,
		     const struct newer_row *, int n);
/* Stores the results. Call it in the submission's transaction, once its jobs are expected. */
void outputs_record(struct submit *);

/* Sets `stops_email` of the planned items that have an unsent email and may have changed, and plans
 * them again. */
void emails_compare(struct submit *, struct arena *a, struct item *const *,
		    const struct newer_row *, int n);
/* Passes the items to doubts_add_missing() that would stop nearly all of a batch's emails. */
void emails_suspend_mass_drops(struct submit *);

/* Call the first for each chunk once it is planned, and the second at the end of the input. */
void look_alikes_add(struct submit *, const struct chunk *);
void look_alikes_resolve(struct submit *, struct chunk *);

void doubts_open(struct submit *);
void doubts_close(struct submit *);
/* @identity has the source of the row that has opted out, and its id unless that is unknown. */
void doubts_add_refusal(struct submit *, struct arena *a, const struct jobfile_line *,
			const struct job *identity);
/* Call this for each valid row once it is planned. */
void doubts_add_consent(struct submit *, const struct item *, const struct job_line *);
/* Whether a row of the input has opted out for one of the item's recipients. */
bool doubts_has_refusal(const struct submit *, const struct item *);
/* @cause is as in row_doubt. */
void doubts_add_pair(struct submit *, struct item *, const char *cause,
		     const uint8_t other_key[UUID_BYTES]);
/* Call the first for each @other row with the id of @first, and the second once all are planned. */
void doubts_add_same_id(struct submit *, struct item *first, const struct item *other,
			const struct job_line *);
void doubts_add_same_ids(struct submit *);
/* Keeps the item from canceling its job or email, which waits for a person instead. */
void doubts_add_missing(struct submit *, struct item *);
/* Whether doubts_record() has anything to store or to end. */
bool doubts_have_effect(const struct submit *);
/* Stores them in the open transaction, and ends those that the input answers. */
void doubts_record(struct submit *);
/* For a dry run: counts what doubts_record() would. */
void doubts_forecast(struct submit *);

/* Whether the input has no valid or filtered row. */
bool empty_is_input(const struct submit *);
/* Whether such an input is refused. If so, its jobs are missing, and counts->accident says why. */
bool empty_refuses(struct submit *);

enum effect { EFFECT_REPLACED, EFFECT_CANCELED, EFFECT_ABSENT, EFFECT_WAITING, N_EFFECTS };

/* Whether @batch is the submitted one, or one of the two has the other's corrections. */
bool batches_is_own(const struct submit *, const char *batch);
void batches_count(struct submit *, const struct item *, enum effect);
void batches_put(const struct submit_counts *, struct json_out *);

/* Sets submit.earlier_reviews. Once the submission has its number, this also records the order of
 * its batches and cancels reviews, in the open transaction. */
void earlier_reviews_plan(struct submit *);

/* Call the first for each chunk once it is planned, and the second at the end. */
void accidents_add(struct submit *, const struct chunk *);
void accidents_check(struct submit *);

/* Dies unless --complete is possible: before the input is read, and after. */
void absent_check_options(struct context *, const struct submit_config *);
void absent_check_input(struct submit *);
/* Finds the pending jobs that the input lacks. With --complete, they become items. */
void absent_add(struct submit *);
/* Whether the input cancels the jobs of this batch whose rows it lacks. */
bool absent_covers(const struct submit *, const char *batch);
/* Finds the rows without an id that may correct a pending one which the input lacks. */
void absent_find_other_versions(struct submit *);

/* Counts an invalid or filtered row, and notes it for its batch. @id is NULL unless the row's id
 * could be read. @a is scratch. */
void invalid_add(struct submit *, struct arena *a, const struct jobfile_line *, struct item *id,
		 const char *reason, const struct err *why);
/* Replaces what the batch remembers of such rows, in the open transaction. */
void invalid_store(struct submit *);

/* Adds one to a count, and lists the row under it in a preview. */
void tally_add(struct submit *, enum tally, const struct item *);
/* Counts the items by what they did, and reports those that need attention. */
void tally_items(struct submit *);
void tally_put(const struct submit_counts *, struct json_out *);
/* Writes the lines that account for every row and every canceled job. */
void tally_put_text(const struct json *counts, bool is_forecast, struct terminal *);

/* Call these for each line, each valid line, and each job that will be sent. */
void notices_add_ignored(struct submit *, const struct job *);
void notices_add_valid(struct submit *, const struct item *, const struct job_line *);
void notices_add_new(struct submit *, const struct job_line *);
/* Call this for each chunk once it is planned. It compares the changed rows with their jobs. */
void notices_add_changes(struct submit *, const struct chunk *);
void notices_print(struct submit *);

/* Unless @csv is NULL, it gets a line for every row of each count. */
struct preview *preview_new(struct arena *, const struct profile *, struct buf *csv);
void preview_release(struct preview *);
/* Call this for each line, and then one of the next two, while the line is valid. */
void preview_line(struct preview *, enum jobfile_result, const struct jobfile_line *);
void preview_valid(struct preview *, const struct job_line *);
/* @same_id_row_no is 0, or the earlier row that makes this one invalid. */
void preview_invalid(struct preview *, const struct err *why, int64_t same_id_row_no);
/* Lists a new job by who writes it. The first with the standard text also shows its email. */
void preview_kind(struct preview *, const struct kinds *, const struct item *,
		  const struct job_line *);
/* Lists the row that has brought a count to @n. */
void preview_list(struct preview *, const char *count, int64_t n, const struct item *);
void preview_put(const struct preview *, struct json_out *);

/* Opens submit.spool, which the caller closes. */
void plan_open(struct submit *);
void plan_add(struct submit *, struct item *, const struct job_line *);
/* Completes the forecast. */
void plan_finish(struct submit *);
void plan_print_forecast(const struct forecast *, FILE *);
/* Passes each message that is to be sent to @fn, in order, with the revision, the batch and the
 * hold of its item. It stops at a read error. */
struct planned_job {
	struct item *item;
	struct str source, id, message;
};
typedef void plan_job_fn(void *owner, const struct planned_job *);
void plan_each(struct submit *, plan_job_fn *fn, void *owner);

/* Call this once the probable cost is known. Dies if the batch has spent more than --budget. */
void budget_forecast(struct submit *);
void budget_print(const struct forecast *, FILE *);
void budget_put(const struct forecast *, struct json_out *);

/* Sets `batch_api` in the line's job and message, unless the line has that member. */
void batch_api_apply(struct arena *, struct job_line *);
void batch_api_add(struct submit *, struct share *, const struct job_line *);
/* Call this for each share, after all jobs were added. */
void batch_api_add_share(struct forecast *, const struct share *);
/* Forecasts the rounds of each batch that has a budget. Dies if one needs too many, unless this is
 * a dry run. */
void batch_api_check_rounds(struct submit *);
void batch_api_print(const struct forecast *, FILE *);
void batch_api_put(const struct forecast *, struct json_out *);

/* Puts the batches that need it on hold, in the open transaction. */
void hold_batches(struct submit *);
bool hold_covers(const struct submit *, const char *batch);
/* Returns the batches that have got jobs, other than the submitted one, ending with NULL. */
const char *const *hold_other_batches(const struct submit *);

/* Whether the submitted batch is registered, even if it gets no job. */
bool record_stores_batch(const struct submit *);
/* Call this before the input is read. */
void record_begin(struct submit *);
/* Commits the cancellations, the holds, the budget and the planned jobs. A dry run only reports the
 * same errors. */
void record_submission(struct submit *);
/* Call the first often while sending, which renews the submission's lease, and then the second. */
void record_sending(struct submit *);
void record_end(struct submit *);

/* Dies unless the topic can be reached, so that no submission is recorded in vain. */
void submit_check_topic(struct submit *);
/* Waits for each planned item to be delivered or fail. */
void submit_send(struct submit *);

#endif
