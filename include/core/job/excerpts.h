/*
 * core/job/excerpts.h - the parts of a job's long sources that its models see.
 *
 * Spans count in all sources one after another, as the bound job has them. They have no text, so
 * they are no personal data.
 */
#ifndef JOB_EXCERPTS_H
#define JOB_EXCERPTS_H

#include "core/job/job.h"

/* The length of all sources' texts, and of what the models see of them. */
int64_t sources_bytes(const struct job_spec *);
int64_t sources_shown_bytes(const struct job_spec *);

/* Makes a bound job show only @excerpts, whose spans it borrows. Its new sources are in @a. Returns
 * false, and changes nothing, unless each span is within one source and after the one before it. */
[[nodiscard]] bool excerpts_apply(struct arena *a, struct job_spec *, struct excerpts excerpts);

/* In a later round's payload, this has its parent's excerpts_json(). No message may have it. */
#define EXCERPTS_MEMBER "excerpts"

#define PASSAGES_DROPPED "some passages that bear on the task did not fit, and were dropped"

/* Writes the members kept_bytes, source_bytes and has_dropped of a job that has excerpts. */
void excerpts_put_summary(struct json_out *, const struct job_spec *);

/* Returns the column outcome.excerpts in @a: that summary, and `spans` as pairs of an offset and a
 * length. It is absent if the job has no excerpts. */
struct str excerpts_json(struct arena *a, const struct job_spec *);

/* Gives a bound job the excerpts in such a column, in @a. If @json is absent, or does not fit the
 * job's sources, the job is left as it is. */
void excerpts_restore(struct arena *a, struct job_spec *, struct str json);

#endif
