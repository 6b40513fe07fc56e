/* batch/submit/counts.h - the numbers that account for every row and every affected job. */
#ifndef BATCH_SUBMIT_COUNTS_H
#define BATCH_SUBMIT_COUNTS_H

#include "batch/control/addresses.h"
#include "items.h"
#include "preview.h"

/* The counts, by their names in --json. Those up to `invalid` add up to n_read. */
#define TALLIES(X)                                                                                 \
	X(new)                                                                                     \
	X(replacing)                                                                               \
	X(updated) /* see item_is_update() */                                                      \
	X(retried) /* it is unchanged, but the request of its job has failed */                    \
	X(again)                                                                                   \
	X(unchanged) /* its job is pending */                                                      \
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
	X(changed)	      /* it differs from its job, but is skipped */                        \
	X(outdated)	      /* changed, and `once_per: change` would suit it */                  \
	X(up_to_date)	      /* it is skipped under `once_per: change`, as intended */            \
	X(filtered_in_groups) /* rows whose group still became a job */                            \
	X(released_email_failed)                                                                   \
	X(stopped_emails)  /* unsent ones, whose rows count as replacing or canceled */            \
	X(stopped_retries) /* emails that a relay has or may have, so they are not replaced */     \
	X(waiting)	   /* a job or an email whose row is missing; see doubts_add_missing() */  \
	X(unreadable)	   /* such a job whose row is there, but has an unreadable cell */         \
	X(opted_out)	   /* a new job whose recipient has opted out in another row */            \
	X(conflicting)	   /* another row may be the right version */                              \
	X(look_alike)	   /* it stands for an id that is spelled differently */                   \
	X(released_changed)                                                                        \
	X(filtered_released)                                                                       \
	X(invalid_released)                                                                        \
	X(canceled_filtered)                                                                       \
	X(canceled_invalid)                                                                        \
	X(canceled_absent)                                                                         \
	X(canceled_earlier) /* a review in an earlier batch; see earlier_reviews.c */              \
	X(earlier_reviews)  /* such a review that remains open */                                  \
	X(spared)	    /* a pending job that is not canceled, because it is of a later day */ \
	X(absent)	    /* a pending job that --complete would cancel */                       \
	X(absent_elsewhere) /* absent, but not in run_is_own_batch() */                            \
	X(revised)	    /* the row got a higher revision than it came with */                  \
	X(needs_again)	    /* it is skipped, but --again would write it */                        \
	X(needs_again_released) /* needs_again, and its recipient has an output */                 \
	X(second)	      /* it gives its recipient a second output, or would with --again */  \
	X(not_again)	      /* --again-id names it, but it gets no job */                        \
	X(declined_last_time) /* it is new, but see item_plan.was_declined */
#define X(name) TALLY_##name,
enum tally { TALLIES(X) N_TALLIES };
#undef X

/* A likely accident; see guards.c. */
struct accident {
	struct err why; /* its code is empty if there is none */
	int64_t n_rows;
	struct str example; /* names one of the rows; may be absent */
	struct str batch;   /* that has their earlier jobs; may be absent */
};

enum { DECLINED_NAMED_MAX = 50 };

struct counts {
	struct run *run;
	struct preview *preview; /* may be NULL */
	int64_t n_rows;		 /* more than n_read if they are grouped */
	int64_t n_read;		 /* rows, or groups of rows; a rejected file counts as one */
	int64_t n_unread;	 /* files that could not be read completely */
	int64_t n_hidden;	 /* rows of workbooks that were skipped */
	int64_t n[N_TALLIES];
	struct str other_profile;     /* as in struct items */
	struct str changed_column;    /* in most replaced or updated rows; may be absent */
	struct str replacement_batch; /* in which some stay, if not the submitted one */
	struct str first_unreadable;  /* what is wrong with the first row of `unreadable` */
	struct str filtered_by;	      /* see jobfile_filtered_by() */
	struct str declined_id[DECLINED_NAMED_MAX]; /* the first of declined_last_time */
	struct accident accident;		    /* only a preview goes on after one */
	struct batch_effect *batches;
	bool has_paused_emails;	    /* some of `waiting` are in a batch */
	struct addresses addresses; /* in a dry run, of the rows with a pending job */
	bool can_complete;	    /* --complete would be accepted */
};

struct counts *counts_new(struct run *);
/* Adds one to a count, and lists the row under it in a preview. */
void counts_add(struct counts *, enum tally, const struct item *);

/* Counts an effect for the batch of the item's job. A file for one batch also reaches the others of
 * its campaign. */
enum effect { EFFECT_REPLACED, EFFECT_CANCELED, EFFECT_ABSENT, EFFECT_WAITING, N_EFFECTS };
void counts_add_effect(struct counts *, const struct item *, enum effect);

/* Writes `n`, and the members that explain it. */
void counts_put(const struct counts *, struct json_out *);

#endif
