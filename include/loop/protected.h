/*
 * loop/protected.h - the facts that a fix must keep: numbers with their units, addresses, and
 * values of the job's variables.
 *
 * An entity of the draft must still stand in the next draft, in any spelling (check/entity/read.h),
 * unless an issue is about it:
 *
 *  1. It is free if a quote is just the entity or a part of it, or if the fix cuts its quote out.
 *  2. It may become a value of its kind that a suggestion names. If it is quoted or named, it may
 *     also become one that the job has. One new value replaces one old value.
 *  3. It may be dropped if a suggestion names it, if it is quoted and the job does not have it, or
 *     if it still stands elsewhere. It is not dropped but falsified if the same change brings a
 *     value of its kind that neither a suggestion nor the job has.
 *
 * The job has what its task, variables, constraints and sources state. A loose claim ("two ways")
 * may always be dropped. A complaint about the size of the text names no plain numbers.
 *
 * A variable's value matches by whole words, whatever their case and punctuation. But the word
 * "team" in lower case is not protected by the value "Team". One variable replaces another only
 * if the old one is quoted and the new one is named.
 */
#ifndef LOOP_PROTECTED_H
#define LOOP_PROTECTED_H

#include "loop/job.h"

/* Bytes of a draft, and the bytes that replace them in the next draft. */
struct change {
	struct span before, after;
};

/* What an issue is about. */
struct complaint {
	struct span quote; /* the faulty words in the draft; n is 0 if the issue has no span */
	struct str says;   /* the suggestion, or the detail of a failed check */
};

/* A draft and the next one. Both are UTF-8, and each span holds whole characters of its text. */
struct fixed_text {
	struct str before, after;
	const struct change *change; /* in reading order; all other bytes are equal */
	int n_change;
	const struct complaint *complaint;
	int n_complaint;
};

/*
 * Returns the first protected entity that the fix lost, as a part of `before`. Absent: none.
 * It keeps no memory and cannot fail. Its time is linear in the texts and the job.
 */
struct str protected_lost(const struct job *, const struct fixed_text *);

#endif
