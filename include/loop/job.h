/*
 * loop/job.h - a job: one text to be written, as its sender means it.
 *
 * config/schema/job.schema.json describes its JSON. Source, id and revision together identify it.
 * job_read() makes a job of a Kafka record, and job_bind() joins it with its profile.
 */
#ifndef LOOP_JOB_H
#define LOOP_JOB_H

#include "loop/message.h"
#include "loop/profile.h"
#include "loop/row.h"

enum { JOB_TAGS_MAX = 8, JOB_ID_BYTES_MAX = 512, JOB_SALT_BYTES = SALT_BYTES };
enum { JOB_VARIABLES_MAX = 200 }; /* counting only those that have a value */

struct given_issue {
	struct str snippet, suggestion; /* an empty snippet: it is about the whole draft */
};

struct job {
	struct str source, id; /* source may be empty, but is never absent */
	int64_t revision;      /* 0 for the first job under this id, more for a further one */
	int64_t replaces;      /* the number of the job whose place it takes; 0: none */
	int round;	       /* how often a person has sent it back; a message cannot set it */

	struct str profile_name;
	const uint8_t *profile_version; /* SHA_BYTES; NULL: the sender names none */
	struct str profile_arm;		/* the arm of that version; absent: none */

	struct job_spec spec; /* task, language, variables, constraints, sources and checks */
	/* The variables, task or language that say nan, NULL or the like, for error messages. */
	const struct variable *null;
	int n_null;

	/* Its own draft and the issues to fix in it, see src/loop/job/given.h. */
	const struct variable *draft;
	int n_draft_part; /* 0: the generator writes the draft */
	const struct given_issue *issue;
	int n_issue;

	/* job_bind() replaces these by the values in force. */
	struct limits limits;
	enum stakes stakes;
	bool has_stakes;	  /* the sender named them */
	struct str stakes_source; /* what set them, see loop/stakes.h */

	int64_t not_after_ms;			/* Unix time; 0: none */
	struct str batch, tenant, data_subject; /* each may be absent */
	const struct str *tag;
	int n_tag;
	struct str attributes, traceparent; /* see struct message */
	uint8_t salt[JOB_SALT_BYTES]; /* random; the caller draws it and stores it with the job */
};

/*
 * Reads a record into a job that lives in @a. The salt stays zero.
 *
 * Returns DEAD_NONE, or the reason for a dead letter; *err then names the location. After a failure
 * *out still has the source, id and data_subject, as far as they could be read.
 */
enum dead_reason job_read(struct arena *a, const struct record *, struct job *out,
			  struct err *err) MUST_CHECK;

/* Reads a job again from its row, which also holds the salt and what the headers said. */
enum dead_reason job_read_stored(struct arena *a, const struct job_row *, struct job *out,
				 struct err *err) MUST_CHECK;

/*
 * Joins the job with its profile, and sets its limits and stakes. It fails as job_read() does:
 *
 *	DEAD_limits_loosened  the job asks for more than the profile allows
 *	DEAD_out_of_range     a check of the job has a name that is taken, or an unknown field;
 *	                      or an issue quotes words that are not in the job's draft
 *	DEAD_missing_field    a hard check needs a variable, or the job's draft lacks a field
 *	DEAD_unknown_field    the job's draft has a field that the profile lacks
 */
enum dead_reason job_bind(struct job *, const struct profile *, struct err *err) MUST_CHECK;

/* What the job and its profile state, for the checks (check/entity/facts.h). It lives in @a. */
struct facts *job_facts(struct arena *a, const struct job *, const struct profile *);

/* Returns the tags as a JSON array in @a, or the absent string if there are none. */
struct str job_tags_json(struct arena *a, const struct job *);

/* The key that makes a job unique: the first 128 bits of SHA-256 over "draftmill/job_key/1",
 * source, id, revision, and the round unless it is 0. */
void job_key(const struct job *, uint8_t out[UUID_BYTES]);

#endif
