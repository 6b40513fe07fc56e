/*
 * revision/outdated.h - decides whether a released output states a value that its row has lost.
 *
 * Under `once_per: change`, an output stays current until its successor is released. See
 * sql/routines/batches/outdated_outputs.sql for what becomes of the result.
 */
#ifndef REVISION_OUTDATED_H
#define REVISION_OUTDATED_H

#include "io/config/profiles.h"

enum staleness {
	ROW_UNREADABLE, /* or the job is, so nothing is known */
	ROW_SAME,
	ROW_CHANGED, /* but the text has none of the values that it has lost */
	ROW_CONTRADICTS_TEXT,
};

/* Compares the output of the @stored job, a result of text_to_load() in SQL, with the @message that
 * @profile has made of a newer row. That may be invalid, incomplete or absent. */
enum staleness outdated_compare(struct profiles *, struct str stored, const struct profile *profile,
				struct str message);

/* Returns the `row_state` that the database stores. */
static inline const char *outdated_row_state(bool is_invalid, enum staleness staleness)
{
	return is_invalid ? "invalid" : staleness == ROW_SAME ? "unchanged" : "changed";
}

#endif
