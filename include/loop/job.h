/*
 * loop/job.h - a job: a request to generate one output.
 *
 * config/schema/job.schema.json describes its JSON. Source, id and revision together identify it.
 * job_read() parses a Kafka record into a job, and job_bind() binds the job to its profile.
 */
#ifndef LOOP_JOB_H
#define LOOP_JOB_H

#include "loop/message.h"
#include "loop/profile.h"
#include "loop/row.h"

enum { JOB_TAGS_MAX = 8, JOB_ID_BYTES_MAX = 512, JOB_SALT_BYTES = SALT_BYTES };
enum { JOB_VARIABLES_MAX = 200 }; /* counting only those that have a value */

struct given_issue {
	struct str snippet, suggestion; /* an empty snippet means the whole draft */
};

struct job {
	struct str source, id; /* source may be empty, but is never absent */
	int64_t revision;      /* 0 for the first job with this id, higher for later ones */
	int64_t replaces;      /* number of the job that it replaces, or 0 */
	int round;	       /* times a reviewer requested changes; not settable by a message */

	struct str profile_name;
	const uint8_t *profile_version; /* SHA_BYTES, or NULL if unspecified */
	struct str profile_arm;		/* the arm of that version; absent: none */

	struct job_spec spec; /* task, language, variables, constraints, sources and checks */
	/* Variables, task or language that were null markers such as NULL; for error messages. */
	const struct variable *null;
	int n_null;

	/* A draft supplied with the job, and the issues to fix in it; see src/loop/job/given.h. */
	const struct variable *draft;
	int n_draft_part; /* 0: the generator writes the draft */
	const struct given_issue *issue;
	int n_issue;

	/* job_bind() replaces these with the effective values. */
	struct limits limits;
	enum stakes stakes;
	bool has_stakes;	  /* set by the message */
	struct str stakes_source; /* what set them, see loop/stakes.h */

	int64_t not_after_ms;			/* Unix time; 0: none */
	struct str batch, tenant, data_subject; /* each may be absent */
	const struct str *tag;
	int n_tag;
	struct str attributes, traceparent; /* see struct message */
	uint8_t salt[JOB_SALT_BYTES];	    /* random; generated and stored by the caller */
};

/*
 * Parses a record into a job allocated in @a. The salt is left zero.
 *
 * Returns DEAD_NONE, or a dead letter reason with the details in *err. Even on failure, *out has
 * the source, id and data_subject if they could be parsed.
 */
enum dead_reason job_read(struct arena *a, const struct record *, struct job *out,
			  struct err *err) MUST_CHECK;

/* Rebuilds a job from its stored row, including the salt and the values from Kafka headers. */
enum dead_reason job_read_stored(struct arena *a, const struct job_row *, struct job *out,
				 struct err *err) MUST_CHECK;

/*
 * Binds the job to its profile, and sets its limits and stakes. Errors are as for job_read():
 *
 *	DEAD_limits_loosened  a limit of the job exceeds the profile's
 *	DEAD_out_of_range     a check of the job has a duplicate name or an unknown field;
 *	                      or an issue quotes words that are not in the job's draft
 *	DEAD_missing_field    a hard check needs a variable, or the job's draft lacks a field
 *	DEAD_unknown_field    the job's draft has a field that the profile lacks
 */
enum dead_reason job_bind(struct job *, const struct profile *, struct err *err) MUST_CHECK;

/* Collects the job's and profile's data for the checks (check/evidence.h), in @a. */
struct evidence *job_evidence(struct arena *a, const struct job *, const struct profile *);

/* Returns the tags as a JSON array in @a, or the absent string if there are none. */
struct str job_tags_json(struct arena *a, const struct job *);

/* Computes the job's idempotency key: the first 128 bits of SHA-256 over "draftmill/job_key/1",
 * source, id, revision, and the round unless it is 0. */
void job_key(const struct job *, uint8_t out[UUID_BYTES]);

#endif
