/*
 * revision/unsent.h - decides whether a newer row makes an email wrong that no relay has yet.
 *
 * Rows keep changing while their emails wait: a count of days goes up, or the user's system notes
 * that the email was released. So a change counts only if the reader would see it.
 */
#ifndef REVISION_UNSENT_H
#define REVISION_UNSENT_H

#include "io/config/profiles.h"
#include "mapping/input.h"

/* Whether the variable, which may be NULL, is named like a count of days. */
bool unsent_counts_days(struct arena *scratch, const struct declaration *);

/* Whether a row that the filter has dropped, or found invalid, stops its email whatever values it
 * has. If not, unsent_compare() decides for a dropped row. @input has its variables. */
bool unsent_is_forbidden(struct arena *scratch, const struct input *input,
			 const struct filter_findings *);

struct newer_row {
	const struct profile *profile;
	struct str message, today;
	/* If the filter has dropped it: with which input, and for which conditions. */
	const struct input *input;
	uint32_t failed;
	/* The message ignores marks of sending, so a group may have rows of earlier emails too. */
	bool is_unmarked;
	/* It is invalid, which stops the email unless only the passing days have caused that. */
	bool is_invalid;
};

enum unsent_verdict {
	UNSENT_STILL_RIGHT,
	/* The row changes the recipient or a printed value, has high stakes, or is invalid. */
	UNSENT_OUTDATED,
	/* The email is the standard text, and the row no longer meets its `when`. If that happens
	 * to nearly all rows at once, it may only be a mark of sending. */
	UNSENT_NOT_STANDARD,
};

/* Compares the row with the email of the @stored job, which is the result of text_to_load(). */
enum unsent_verdict unsent_compare(struct profiles *, struct str stored, const struct newer_row *);

#endif
