/*
 * loop/job.h - a drafting job as its sender means it. JSON: config/schema/job.schema.json.
 *
 * Identity is (source, id, revision). Everything lives in the arena given.
 */
#ifndef LOOP_JOB_H
#define LOOP_JOB_H

#include "check/schema/schema.h"
#include "loop/message.h"
#include "loop/profile.h"
#include "loop/row.h"

enum { JOB_TAGS_MAX = 8, JOB_ID_BYTES_MAX = 512, JOB_SALT_BYTES = SALT_BYTES };
enum { JOB_VARIABLES_MAX = 200 }; /* that have a value */
/* Of all its checks together: they are compiled while other jobs wait, for up to 5 ms */
enum { JOB_SCHEMA_BYTES_MAX = 16 << 10 };

struct given_issue {
	struct str snippet, suggestion; /* an empty snippet: it is about the whole draft */
};

struct job {
	struct str source, id; /* source may be empty, never absent */
	int64_t revision;      /* >= 0 */
	int64_t replaces;      /* the number of the job whose place it takes; 0: none */
	int round;	       /* how often a person has sent it back; never from a message */
	struct str profile_name;
	const uint8_t *profile_version; /* SHA_BYTES; NULL: the sender names none */
	struct str profile_arm;		/* of that version; absent: it is no arm */
	struct brief brief;
	/* The variables, task or language that say nan, NULL or the like. */
	const struct variable *null;
	int n_null;
	const struct variable *draft; /* the parts of its own draft, see loop/given.h */
	int n_draft_part;	      /* 0: the generator writes the draft */
	const struct given_issue *issue;
	int n_issue;
	struct limits limits; /* 0 = the profile's; after job_bind() the effective ones */
	enum stakes stakes;   /* after job_bind() the highest of job, profile and its rules */
	bool has_stakes;
	struct str stakes_by;		   /* after job_bind(): what set them, see loop/stakes.h */
	int64_t not_after_ms;		   /* Unix time; 0 = none */
	struct str batch, tenant, subject; /* absent = none */
	struct str tag[JOB_TAGS_MAX];
	int n_tag;
	struct str attributes, traceparent; /* from the message */
	uint8_t salt[JOB_SALT_BYTES];	    /* drawn by the caller at intake, stored with the job */
};

extern const enum dead_reason dead_of_schema_fault[]; /* by enum schema_fault */

/* A record's value to a job. DEAD_NONE, or the reason and in *err the place. *out copies what it needs into @a; the salt stays
 * zero. After a failure it holds id and source where they could be read, for the dead letter. @job_schema is that of
 * config/schema: its types are relied on. */
enum dead_reason job_read(struct arena *a, const struct record *, const struct schema *job_schema,
			  struct job *out, struct err *err) MUST_CHECK;

/* The same job again from its row, which has what stood in the envelope, and the salt. Needs no headers. */
enum dead_reason job_read_stored(struct arena *a, const struct job_row *,
				 const struct schema *job_schema, struct job *out,
				 struct err *err) MUST_CHECK;

/* Joins the job with its profile: effective limits, stakes (loop/stakes.h). DEAD_limits_loosened if the job asks for more than the profile gives,
 * DEAD_out_of_range if a check of its own has the name of one of the profile's or looks at a field that it has not, DEAD_missing_field if a hard must_include of the
 * profile names a variable that the job gives no value. */
enum dead_reason job_bind(struct job *, const struct profile *, struct err *err) MUST_CHECK;

/* What the job and its profile state, for the checks (check/entity/facts.h). It lives in @a. */
struct facts *job_facts(struct arena *a, const struct job *, const struct profile *);

/* The key that makes a job unique: the first 128 bits of SHA-256 over "draftmill/job_key/1",
 * source, id, revision, and the round unless it is 0. */
void job_key(const struct job *, uint8_t out[UUID_BYTES]);

#endif
