/* batch/submit/items.h - the ids of the input, each with what it does to its jobs. */
#ifndef BATCH_SUBMIT_ITEMS_H
#define BATCH_SUBMIT_ITEMS_H

#include "run.h"

/* These are as in plan_rows(), in sql/routines/batches/rows.sql. */
enum row_kind {
	KIND_valid,
	KIND_filtered,
	KIND_invalid,
	KIND_absent,
	KIND_ignored, /* the row does nothing, but its id is not absent */
	KIND_hidden,  /* the same, but its job is looked up, and any other row with its id wins */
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
	uint8_t first_key[UUID_BYTES];	 /* first, as the tree sorts by it */
	int64_t named_revision;		 /* by the line, or 0 */
	uint8_t sha[SHA_BYTES];		 /* of the content */
	uint8_t meaning_sha[SHA_BYTES];	 /* however its numbers and dates are spelled */
	const uint8_t *compared_sha;	 /* under another profile or row order, or NULL */
	const uint8_t *compared_meaning; /* under another profile, or NULL */
	const char *id;			 /* of a valid row, only if it may be reported */
	const char *name, *detail; /* for a preview: whom it is about, and its changes or problem */
	const struct profile *profile;
	const char *recipients;	 /* addresses_of_job() */
	const char *person;	 /* its recipients or data subject; may be NULL */
	const char *source;	 /* as from items_name() */
	const char *campaign;	 /* as in input_row; may be NULL */
	const char *given_batch; /* NULL: none */
	int64_t row_no;		 /* see struct jobfile_line */
	int file;		 /* an index of submit_options.file */
	enum row_kind kind;
	bool has_revision, has_time, asks_for_hold, asks_again;
	bool has_filtered_row; /* itself, or another row with its id */
	bool is_grouped;       /* it stands for several rows, whose order is no change */
	bool is_id_made;       /* see struct job_line */
	bool stops_email;      /* as in input_row */
	bool is_deselected;    /* it is absent, or a condition that only selects has dropped it */

	/* See doubts.c. */
	bool is_conflicting, is_missing;
	bool has_refusal; /* another row has opted out for one of its recipients */

	/* See look_alikes.c. If the row stands for another id, `id` is that one. */
	bool is_spelling_checked;
	const char *own_id; /* NULL unless it does */

	/* See known_ids.c. A valid row that has found its job there keeps its own `id`. */
	const char *unformatted_id;	     /* as in struct jobfile_line; may be NULL */
	const struct newer_row *dropped_row; /* to compare with that job; may be NULL */

	/* The id of a campaign may keep the empty source; see sql/routines/core/campaigns.sql. */
	uint8_t sourceless_key[UUID_BYTES];
	bool is_source_known, is_sourceless;

	/* See accidents.c. */
	bool had_output;       /* from an earlier revision, although its job has none */
	bool has_other_output; /* from another batch or a former campaign */
	bool repeats_mailing;  /* it has another output, and the input looks like an accident */
	bool was_declined;     /* a person rejected or withdrew its newest other job */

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

	bool is_held; /* its batch is on hold; see hold.c */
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

/* Whether it cancels a pending job, or stops an unsent email. */
static inline bool item_cancels(const struct item *item)
{
	return item->action == ACTION_cancel || item->action == ACTION_stop;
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

struct items {
	struct run *run;
	struct item *first, **end;
	void **by_key, **names;	       /* trees of the items, and of the results of items_name() */
	struct item *earlier_reviews;  /* a list of its own; see earlier_reviews.c */
	struct past_dates *past_dates; /* of the valid rows; see job/value_doubts.h */
	int64_t n_without_id;	       /* valid rows */
	bool is_whole;		       /* see jobfile_is_whole() */
	struct str other_profile;      /* it has the jobs of some skipped rows; may be absent */
	bool are_locked;	       /* the transaction that records them has begun */
	bool has_rival;		       /* another run began or was recorded before that */
};

struct items *items_new(struct run *);
/* Sets the keys of an item that has its profile. */
void item_identify(struct item *, struct str source, struct str id);
/* Adds a copy of the item to the list, and to the tree in place of any other with its id. */
struct item *items_add(struct items *, const struct item *);
struct item *items_find(const struct items *, const uint8_t first_key[UUID_BYTES]);
/* Returns the one copy of a batch name or a source, or NULL if it is absent. */
const char *items_name(struct items *, struct str name);
/* Whether the submitted batch is registered, even if it gets no job. */
bool items_need_batch(const struct items *);

/* For trees of structs that begin with a key, and with a result of items_name(). */
int items_compare_keys(const void *, const void *);
int items_compare_batches(const void *, const void *);

#endif
