/*
 * ui/departures.h - finds where an output departs from a text that its reader already knows.
 */
#ifndef UI_DEPARTURES_H
#define UI_DEPARTURES_H

#include "job_view.h"
#include "passages.h"

struct departures {
	/* For each field or value, with spans in the whole text. NULL if nothing is marked. */
	struct placed_changes *part;
	int n;		   /* in all parts */
	bool is_rewritten; /* most of the text differs, so none are listed */
};

/* Compares the view's text, which has the @figures, with @known. The result is in @a. */
struct departures departures_find(struct arena *a, const struct job_view *,
				  const struct draft_figures *figures, const struct answer *known);

#endif
