/* batch/submit/drops.h - guards against an input that would cancel too much. */
#ifndef BATCH_SUBMIT_DROPS_H
#define BATCH_SUBMIT_DROPS_H

#include "guards.h"

/* Whether the input has no valid or filtered row. */
static inline bool drops_lacks_usable_rows(const struct counts *counts)
{
	return counts->n_read == counts->n[TALLY_invalid];
}

/* These are guards; see guards.c. They pass items to doubts_add_missing(), so that their jobs wait
 * instead of being canceled. */
bool drops_suspend_mass_drops(const struct whole_input *, struct accident *);
bool drops_no_usable_rows(const struct whole_input *, struct accident *);
bool drops_suspend_unreadable_rows(const struct whole_input *, struct accident *);

#endif
