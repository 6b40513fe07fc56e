/*
 * ui/earlier.h - compares a job in review with the earlier revision that a person saw.
 */
#ifndef UI_EARLIER_H
#define UI_EARLIER_H

#include "job_view.h"

/* Adds `earlier`, the data of earlier.html. Adds nothing if the job follows no other revision, if
 * the user may not read that, or if nothing has changed and no person had a part in it. */
void earlier_put(struct ui_request *, const struct job_view *);

#endif
