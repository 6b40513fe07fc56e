/*
 * job/output/render.h - one field of an output, with the place of each value in it.
 */
#ifndef JOB_OUTPUT_RENDER_H
#define JOB_OUTPUT_RENDER_H

#include "job/output.h"

struct printed {
	const struct job_variable *variable;
	struct span span; /* in the field's text */
};

struct rendered {
	struct str field;
	struct str text;	       /* absent if the frame would exceed FRAME_BYTES_MAX */
	const struct printed *printed; /* in reading order */
	int n_printed;
};

/* Puts the template of @field around @draft, in @a. The values are not escaped. */
struct rendered render_field(struct arena *a, const struct profile *, const struct job *,
			     struct str field, struct str draft);

#endif
