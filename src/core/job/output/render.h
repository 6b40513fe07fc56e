/*
 * core/job/output/render.h - one field of an output, with the place of each value in it.
 */
#ifndef JOB_OUTPUT_RENDER_H
#define JOB_OUTPUT_RENDER_H

#include "core/job/output.h"
#include "core/job/screening.h"
#include "members.h"

struct printed {
	const struct job_variable *variable;
	struct span span; /* in the field's text */
};

struct rendered {
	struct str field, template;
	struct str text;	       /* absent if the frame would exceed FRAME_BYTES_MAX */
	const struct printed *printed; /* in reading order */
	int n_printed;
	const struct printed *member; /* the same for the values of a typed draft */
	int n_member;
	struct span draft; /* the text that the template goes around */
};

/* What a template is filled in with. */
struct filling {
	const struct job *job;
	const struct members *members; /* may be NULL */
	bool escapes;		       /* for Markdown; then only a draft's prose is listed */
};

/* Whether the template of @field is Markdown. */
bool render_escapes(struct arena *scratch, const struct profile *, struct str field);

/* Like output_frame(), for any @template. If that lacks {{FIELD}}, all of it is in `after`. */
struct frame render_frame(struct arena *a, const struct profile *, const struct job *,
			  struct str field, struct str template);

/* Puts @template around the @draft of @field, in @a. */
struct rendered render_field(struct arena *a, struct filling, struct str field, struct str template,
			     struct str draft);

/* Checks that this is safe with the job's values. Errors are as for job_bind(), in s->err. */
[[nodiscard]] enum dead_reason validate_template(struct screening *s, struct str field,
						 struct str template, struct str draft);

#endif
