/*
 * io/config/job_line.h - converts an input line to a job message pinned to a profile version.
 *
 * The caller's profile, batch and source apply, unless the line is a CloudEvent.
 * A line without an id gets the hash of its content as its id (job/content.h). The source of a
 * submitted line is its profile's campaign, if that has one.
 */
#ifndef CONFIG_JOB_LINE_H
#define CONFIG_JOB_LINE_H

#include "core/job/job.h"
#include "core/record/row.h"
#include "io/config/profiles.h"

/* Example lines for a profile, in its directory; see settings_profile_path(). It is optional. */
#define SAMPLE_JOBS "jobs.jsonl"

/* The caller's values, applied to each line. Absent members are ignored. */
struct job_defaults {
	struct str profile, batch, source;
	struct str today;  /* as in struct job; absent: the line's, or else the current day */
	bool is_submitted; /* so the profile's `campaign` and `once_per` apply */
	bool is_test_case, is_reread; /* as in struct job */
};

#define CORRECTIONS_SUFFIX "-corrections"

/* Returns "may" for the batches "may-corrections" and "may-corrections-2", and any other name as it
 * is. A released batch takes no held jobs, so such a batch takes them and shares its ids. */
struct str job_line_corrected_batch(struct str batch);

/* Returns, in @a, the source that the ids of the profile's rows belong to: its campaign, or else
 * @source, followed under `once_per: batch` by "/" and job_line_corrected_batch() of @batch. Both
 * may be absent. */
struct str job_line_source(struct arena *a, const struct profile *, struct str source,
			   struct str batch);

/* Whether the profile, which may be NULL, has a `campaign` or `once_per: batch`. */
bool job_line_owns_ids(const struct profile *);

/* Whether @day is more than one day before @today. Both are as in struct job. The deadlines in an
 * email of that day may have passed, so it must not be sent without a person. */
bool job_line_is_late(struct str day, struct str today);

/* A validated line, allocated in the arena. */
struct job_line {
	struct str value; /* the message as it is sent, without undeclared variables */
	struct job job;
	const struct profile *profile;
	struct str arm;		 /* absent if the profile has no arms */
	struct str named_day;	 /* the line's own submission_day; may be absent */
	bool has_revision;	 /* the line names a revision */
	bool is_id_made;	 /* the id is the hash of the content */
	uint8_t key[UUID_BYTES]; /* job_key() */
	uint8_t sha[SHA_BYTES];	 /* content_sha() */
};

/* Returns DEAD_NONE, or the reason a worker would reject the line. out->value is always pinned to
 * the current profile version. Call profile_store(out->profile) before sending it. After a
 * failure, the job has its id and its source unless those are wrong, and the profile is set if
 * it is known. */
[[nodiscard]] enum dead_reason job_line_read(struct arena *a, const struct profiles *,
					     const struct job_defaults *, struct str line,
					     struct job_line *out, struct err *err);

/* Like job_line_read(), for the @message that was derived from the job @stored, whose profile
 * version has the JSON @profile_json. It also returns false if the models would now see a value
 * that was submitted as private. Of @stored, it reads what job_load() does, and the version.
 * @today is as in struct job_defaults. */
[[nodiscard]] bool job_line_reread(struct arena *a, struct profiles *, const struct job_row *stored,
				   struct str profile_json, struct str message, struct str today,
				   struct job_line *out, struct err *err);

/* Returns the row of a job that never passes through Kafka, with a new salt. It keeps the position
 * of the job that it was made from, and so its priority. The caller then calls job_row_seal(). */
struct job_row job_line_row(struct arena *a, const struct job_line *, int64_t job_no,
			    const struct job_row *origin);

#endif
