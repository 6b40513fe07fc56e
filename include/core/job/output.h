/*
 * core/job/output.h - the output: a draft inside the templates of its profile.
 *
 * A field's template has the placeholder of that field exactly once, and may name variables,
 * including private ones. A line is repeated for each item of the list that it names, and left out
 * if a variable in it has no value. A job that would lose a required value in that way is rejected.
 * Neither the draft nor a value is searched for placeholders. A template without that placeholder
 * fixes its field: outputs have the field, drafts do not, and its whole text is in frame.after.
 *
 * A typed output stays JSON. Its templates may also print the draft's values, as in {{.tags[]}}.
 * One goes around a string member, or fixes a member that the schema does not declare.
 *
 * Checks, spans, edits and the judge work on the draft. It is rendered once, when it is released.
 * That cannot fail, because the profile, the job and the draft have each been validated before.
 */
#ifndef JOB_OUTPUT_H
#define JOB_OUTPUT_H

#include "core/check/catalog.h"
#include "core/job/fields.h"
#include "core/job/job.h"
#include "core/job/localized.h"

enum { TEMPLATE_BYTES_MAX = 32 << 10 }; /* of one field in one language */
enum { FRAME_BYTES_MAX = 64 << 10 };	/* the same with the values filled in */

struct field_template {
	struct str field; /* "text" if the profile has no fields */
	struct localized text;
	/* As in the profile. In a typed one's `text`, a draft's value is a dot and its path. */
	struct localized written;
};

/* Returns the schema of a top-level member that a typed profile declares, or else NULL. */
const struct schema *output_member(const struct profile *, struct str key);

/* Whether every output has this field, or this top-level string. */
bool output_always_has(const struct profile *, struct str field);

struct placeholder {
	struct str whole; /* "{{ name }}"; the rest of the text if the braces are never closed */
	struct str name;  /* absent if the braces are never closed */
};

/* Finds the next placeholder, and moves *rest past it. Returns false if there is none. */
bool placeholder_next(struct str *rest, struct placeholder *out);

/* Returns the template of @field in the job's language, or an absent string. */
struct str output_template(const struct profile *, const struct job *, struct str field);

/* Whether @template has a placeholder for this value of the job. */
bool template_prints(struct str template, const struct job *, const struct job_variable *);

/* Whether any template prints this value of a bound job, on a line that is not left out. */
bool output_prints(const struct profile *, const struct job *, const struct job_variable *);

/* The text that a template puts around one field of a draft. */
struct frame {
	struct str before, after;
};

/* Fills in the template of @field, in @a. Both strings are empty if the field has no template. They
 * are absent if they would exceed FRAME_BYTES_MAX, which does not happen for a bound job. */
struct frame output_frame(struct arena *a, const struct profile *, const struct job *,
			  struct str field);

/* The same without the paragraphs that @draft repeats at its start or its end, such as a greeting
 * or a signature. This is what the output has around that part of a draft. */
struct frame output_frame_around(struct arena *a, const struct profile *, const struct job *,
				 struct str field, struct str draft);

/* These return that part of a draft without its closing or its greeting, if the output would also
 * have the template's. In doubt, they return all of @draft. The result is in @a, or borrows from
 * @draft. They are only for a model's text that has not been checked yet. */
typedef struct str output_shortener(struct arena *a, const struct profile *, const struct job *,
				    struct str field, struct str draft);
output_shortener output_without_closing, output_without_greeting;

/* Returns the output for a draft of a bound job. It is allocated in @a, or borrows from @draft. */
struct answer output_render(struct arena *a, const struct profile *, const struct job *,
			    const struct answer *draft);

struct doubt;

/* Checks that the templates can be filled in safely with the job's values. Errors are as for
 * job_bind(), which calls it. An empty *doubt is set if a person must judge a value. */
[[nodiscard]] enum dead_reason output_validate_job(const struct profile *, const struct job *,
						   struct doubt *doubt, struct err *err);

/* Every release passes this. It refuses a broken schema and raw HTML, and checks the job's values
 * again, now around @draft. That stops a draft that completes a link with a value, and a job that
 * an earlier version accepted. *err names the variable but not its value. */
[[nodiscard]] bool output_may_release(const struct profile *, const struct job *,
				      const struct answer *draft, struct err *err);

/* Whether @text has a line break of any kind, or an encoded word (RFC 2047). */
bool is_bad_subject(struct str text);

/* Why a draft can never be released, whichever checks the profile has or a reviewer overrides. */
struct draft_defect {
	struct str field;	      /* absent if the draft has no such defect */
	struct check_message message; /* for models and reviewers; quotes only the profile */
};

/* Finds a placeholder of the job's templates in @draft, the mask of a private value, a subject
 * that is not one plain line, or a defect of its display. The message is allocated in @a. */
struct draft_defect output_find_defect(struct arena *a, const struct profile *, const struct job *,
				       const struct answer *draft);

/* Finds Markdown that cannot be checked, or that changes how a template or another field is
 * displayed, and a typed string with a control character or a direction override. */
struct draft_defect output_find_display_defect(const struct profile *, const struct job *,
					       const struct answer *draft);

/* A broken schema and raw HTML are not defects, because they can be repaired. They fail these *n
 * checks, which run after the listed ones. The checks are allocated in @a. */
enum { OWN_CHECKS_MAX = 2 };
const struct check *output_own_checks(struct arena *a, const struct profile *, const struct job *,
				      int *n);
bool output_has_raw_html(const struct profile *, const struct answer *draft);

/* Returns the parts of @draft that are Markdown, in @a. If @field is not NULL, the result is for
 * the text of that field alone. */
struct markdown_parts output_markdown_parts(struct arena *a, const struct profile *,
					    const struct answer *draft, const struct field *field);

#endif
