/*
 * ui/pages/sample.h - functions shared by the daily sample and the reading page.
 */
#ifndef UI_PAGES_SAMPLE_H
#define UI_PAGES_SAMPLE_H

#include "ui/job_view.h"

/* Adds the data of last.html from a query's `last_job_no` and `is_last_defect`, if there is one. */
bool sample_put_last(struct ui_request *, const struct json *sample, const char *undo_path);

/* Adds an output and its data, without the critic's opinion. Its preview links back to @here. An
 * editor is filled from @typed, unless that is NULL. */
void sample_put_output(struct ui_request *, const struct job_view *, const char *here,
		       const struct answer *typed);

#endif
