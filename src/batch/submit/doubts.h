/* batch/submit/doubts.h - opt-outs, and the rows that put other jobs in doubt. */
#ifndef BATCH_SUBMIT_DOUBTS_H
#define BATCH_SUBMIT_DOUBTS_H

#include "batch/files/jobfile.h"
#include "items.h"

struct doubts *doubts_new(struct items *);

/* @identity has the source of the row that has opted out, and its id unless that is unknown. */
void doubts_add_refusal(struct doubts *, struct arena *a, const struct jobfile_line *,
			const struct job *identity);
/* Call this for each valid row once it is planned. */
void doubts_add_consent(struct doubts *, const struct item *, const struct job_line *);
/* Call this for each @other row with the id of @first. */
void doubts_add_same_id(struct doubts *, struct item *first, const struct item *other,
			const struct job_line *);
/* Call this for each row that the filter has dropped for more than a bound on a date. */
void doubts_add_filtered(struct doubts *, struct arena *a, struct item *,
			 const struct jobfile_line *);
/* Without IDs, a changed row cannot be told from a new one. So this puts each new row in doubt
 * whose address an earlier input has emailed. Call it once all rows are planned. */
void doubts_find_emailed_addresses(struct doubts *);
/* @cause is as in row_doubt. */
void doubts_add_pair(struct doubts *, struct item *, const char *cause,
		     const uint8_t other_key[UUID_BYTES]);
/* Keeps the item from canceling its job or email, which waits for a person instead. */
void doubts_add_missing(struct doubts *, struct item *);
/* Sets `has_refusal` and `new_doubt` of the items, once all rows are planned. */
void doubts_end_input(struct doubts *);

/* Whether doubts_record() has anything to store or to end. */
bool doubts_have_effect(const struct doubts *);
/* Stores the doubts in the open transaction, and ends those that the input answers. Returns how
 * many earlier jobs an opt-out has sent to review. */
int64_t doubts_record(struct doubts *);
/* The same for a dry run, which stores nothing. */
int64_t doubts_forecast(struct doubts *);

#endif
