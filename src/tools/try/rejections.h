/*
 * tools/try/rejections.h - explains the responses that the loop has rejected.
 */
#ifndef TOOLS_TRY_REJECTIONS_H
#define TOOLS_TRY_REJECTIONS_H

#include "core/loop/loop.h"
#include "job.h"

/* What has been printed, so that it is not repeated. Set the first two, and zero the last. */
struct rejections {
	struct arena *a;
	bool is_verbose;
	struct printed_note *printed;
};

/* The first keeps the start of a response, and the second notes that its step has rejected it. */
void try_keep_response(struct arena *, struct trial_job *, const struct response *,
		       struct str body);
void try_add_rejection(struct arena *, struct trial_job *, const struct loop_output *);

/* Appends them to job->text. Call it in the order of the jobs, because it leaves out repeats. */
void try_put_rejections(struct rejections *, struct trial_job *);

#endif
