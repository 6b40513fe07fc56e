/*
 * ui/earlier.h - compares a job with its earlier drafts, with the revision that a person saw, and
 * with the rows that conflict with its own.
 */
#ifndef UI_EARLIER_H
#define UI_EARLIER_H

#include "job_view.h"

/* Adds `earlier`, the data of earlier.html. Adds nothing if the job follows no other revision, if
 * the user may not read that, or if nothing has changed and no person had a part in it. */
void earlier_put(struct ui_request *, const struct job_view *);

/* Adds `loop_changes`, the data of loop_changes.html. If the page @shows_request, the change that a
 * reviewer requested of this job is left out. */
void earlier_put_loop_changes(struct ui_request *, const struct job_view *, bool shows_request);

/* Adds the data of doubts.html, and returns whether the job has an open doubt. Unless the page
 * @shows_private variables, it only names those that differ. */
bool earlier_put_doubts(struct ui_request *, const struct job_view *, bool shows_private);

#endif
