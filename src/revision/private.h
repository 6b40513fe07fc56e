/*
 * revision/private.h - what the files of this module share.
 */
#ifndef REVISION_PRIVATE_H
#define REVISION_PRIVATE_H

#include "revision/revision.h"

#define REASON(name) str_c(stop_reason_names[STOP_##name])

/* ---- current.c ---- */

/* Reads a result of job_to_load() or text_to_load() in SQL into @a. @stored and @profiles may
 * be NULL. */
struct revision revision_read(struct arena *a, struct profiles *profiles,
			      const struct json *stored);

/* Sorts the @figures of a text, as figures_json() writes them, into the two lists of @kept. Set its
 * approval first. The lists are in @a. */
void sort_figures(struct arena *a, struct str figures, struct kept *kept);

/* Whether @text has a private value of @current or of one of its earlier revisions. */
bool has_private_value(struct arena *a, const struct current_text *current,
		       const struct answer *text);

/* ---- compare.c ---- */

/* Whether both jobs give the same data to the models, apart from their days. */
bool has_same_visible_values(struct arena *a, struct revision before, struct revision later);

/* Whether both give their reader the same output, in the same layout. */
bool has_same_output(struct arena *a, struct revision before, struct revision later);

bool is_same_version(const struct profile *before, const struct profile *later);

/* Whether both profile versions would have the critic judge a text in the same way. */
bool has_same_critique_rules(const struct profile *before, const struct profile *later);

/* Returns the names of the checks of @later that are new or differ, in @a. */
struct texts changed_checks(struct arena *a, struct revision before, struct revision later);

/* Returns @before with its text as a draft of @profile, or without a text if it cannot be one. A
 * field that is now fixed is dropped, and one that is no longer fixed starts with its old text.
 * A typed text stays even if it breaks the new schema, because the loop then repairs it. */
struct current_text with_fields_of(struct arena *a, const struct current_text *before,
				   const struct profile *profile);

/* ---- stated.c ---- */

/* Returns the job of @message on the day @today, or NULL if this profile version rejects it. */
const struct job *revision_bind(struct arena *a, const struct profile *, struct str message,
				struct str today);

/* Returns the texts that a job has besides its variables: its draft, or its sources and task. */
struct str revision_prose(struct arena *a, const struct job *, bool is_draft);

/* Whether a template, the standard text or the email's own parts print this value of the job. */
bool is_in_fixed_text(const struct profile *, const struct job *, const struct job_variable *);

/* Whether a typed text has the value of @old as a bare number more often than the variables of the
 * job @now explain, or as a boolean of the same name. */
bool has_bare_value(struct arena *a, const struct answer *, const struct variable *old,
		    const struct job *now);

/* Counts how often @text has @phrase as whole words. Both are folded. */
int count_phrase(struct str text, struct str phrase);

/* ---- plan.c ---- */

/* Returns the stop reason with which a text that needs a person's decision goes to review, or the
 * absent string if it needs none. kept->review_reason is the reason so far. */
struct str reason_for_person(const struct kept *kept);

#endif
