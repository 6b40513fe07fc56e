/*
 * core/job/job.h - a job: a request to generate one output.
 *
 * config/schema/job.schema.json describes its JSON. Source, id and revision together identify it.
 * job_read() parses a Kafka record into a job, and job_bind() binds the job to its profile. Once
 * the job is stored, job_restore() replaces both.
 */
#ifndef JOB_JOB_H
#define JOB_JOB_H

#include "base/core/digest.h"
#include "core/job/message.h"
#include "core/job/profile.h"

enum {
	JOB_TAGS_MAX = 8,
	JOB_LITERALS_MAX = 20,
	JOB_ID_BYTES_MAX = 512,
	JOB_SALT_BYTES = SALT_BYTES
};
enum { JOB_VARIABLES_MAX = 200 };	 /* values, including each one in a list */
enum { JOB_LABEL_CHARACTERS_MAX = 256 }; /* of a batch, tenant or data subject */

#define JOB_REVISION_MAX ((INT64_C(1) << 53) - 1) /* exact in every JSON parser */

/* Begins the source and the batch of every evaluation job. No message may use it in either. */
#define EVALUATION_PREFIX "eval:"

struct answer;	     /* job/fields.h */
struct job_variable; /* job/variables.h */
struct kept;	     /* job/kept.h */

struct given_issue {
	struct str snippet, suggestion; /* an empty snippet means the whole draft */
	struct str field;		/* or the whole value at this path of a typed draft */
};

struct job {
	struct str source, id; /* source may be empty, but is never absent */
	int64_t revision;      /* 0 for the first job with this id, higher for later ones */
	bool is_held;	       /* its output waits until its batch is released */
	bool batch_api;	       /* its generator and refiner calls may wait for half price */
	bool has_batch_api;    /* set by the message; otherwise binding takes the profile's */

	/* No message can set these eight. */
	const struct kept *kept; /* NULL unless it follows an earlier revision */
	int round;		 /* times a reviewer requested changes */
	bool failed_spot_check;	 /* this round only takes its draft to review */
	struct str returned_for; /* with this stop reason, if a doubt is why; or absent */
	struct str excerpts;	 /* of the round before, as excerpts_json(); or absent */
	bool is_evaluation;	 /* it only measures a profile */
	bool is_test_case;	 /* only a critic sees it, so it needs no private values */
	bool is_reread;		 /* it was stored, so drop any value that is now computed */

	struct str profile_name;
	const uint8_t *profile_version; /* SHA_BYTES, or NULL if unspecified */
	struct str profile_arm;		/* the arm of that version; absent: none */

	/* What models and checks may see. It has no variables until the job is bound. */
	struct job_spec spec;

	/* Binding removes the undeclared variables from these two. */
	struct str payload;   /* the message; borrowed from the record unless it is rewritten */
	struct str originals; /* its member `variables`, a JSON object; absent if it has none */
	bool is_payload_rewritten;
	const struct str *ignored; /* the names of the variables that were removed */
	int n_ignored;

	struct job_variable *variable; /* all values of a bound job, including private ones */
	int n_variable;
	bool is_masked;		   /* the models see a mask where the job repeats a private value */
	const struct str *literal; /* NAME=VALUE: null markers that are real values */
	int n_literal;
	/* What its file shows; see job/value_doubts.h. */
	struct texts history_dates, decimal_marks, date_orders, shown_dates;
	/* Variables, task or language that were null markers such as NULL; for error messages. */
	const struct variable *null;
	int n_null;

	/* A draft supplied with the job, and the issues to fix in it; see job/given.h. */
	const struct variable *draft;
	int n_draft_part;		       /* 0: the generator writes the draft */
	struct str draft_json, submitted_json; /* those members, for given_select() */
	const struct given_issue *issue;
	int n_issue;
	/* The parts of the draft that the message had. A later round has another `draft`. */
	struct texts submitted_draft;

	/* The day of submission, such as "2026-12-29". Unless the message has it, set it before
	 * job_bind(). A job that 0.2.0 stored has none. It is no part of the job's content. */
	struct str today;
	const struct job_variable *today_variable; /* NULL if the job has its own of that name */
	/* The job before its values were read; NULL unless its profile computes some. */
	const struct job *unbound;

	/* See job/standard.h. */
	struct str standard;		    /* whether the job has that text, or why not */
	const struct answer *standard_text; /* filled in; may be NULL */
	bool is_standard_safe;		    /* its values only fill their places */

	/* job_bind() replaces these with the effective values. */
	struct limits limits;
	enum stakes stakes;
	bool has_stakes;	  /* set by the message */
	bool asks_high_stakes;	  /* the message has made them high */
	struct str stakes_source; /* what set them, as stakes_cause_text() */
	struct str stakes_cause;  /* of high stakes, as stakes_cause_json(); not restored */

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
 * the members that could be parsed.
 */
[[nodiscard]] enum dead_reason job_read(struct arena *a, const struct record *, struct job *out,
					struct err *err);

/* Whether a job message may have a member with this key. */
bool job_has_member(struct str key);

/*
 * Binds a new job to its profile: applies the profile's defaults, parses and formats the variables
 * into @a, masks private values, and sets the limits and stakes. Errors are as for job_read():
 *
 *	DEAD_missing_field    a required variable has no value, there is neither task nor draft, or
 *	                      the job's draft lacks a field
 *	DEAD_wrong_type       a variable is a list instead of a single value, or the reverse
 *	DEAD_out_of_range     a value does not fit its type, cannot be computed or fails a hard
 *	                      check; a check or issue of the job refers to something that does not
 *	                      exist; or a private value is repeated where it cannot be masked
 *	DEAD_unknown_field    the job's draft has a field that the profile lacks, or the job
 *	                      supplies a computed variable
 *	DEAD_limits_loosened  a limit of the job exceeds the profile's
 *	DEAD_too_large        the job is too large to store, or to search for private values
 */
[[nodiscard]] enum dead_reason job_bind(struct arena *a, struct job *, const struct profile *,
					struct err *err);

#define TODAY_VARIABLE "today"

/* Returns the day at the Unix time @at_ms in a zone that zone_find() knows, in @a. */
struct str job_day(struct arena *a, int64_t at_ms, const char *zone);

/* Changes the day of a job that job_bind() has bound. Checks, formulas and templates see it as a
 * date variable, and computed values and their stakes follow it. If the job would be invalid on
 * that day, it is left as it is. */
void job_set_today(struct arena *a, struct job *, const struct profile *, struct str today);

/* Holds a bound job if its profile says so. Returns DEAD_missing_field if a held job has no batch.
 * This is not part of job_bind(), because commands that publish nothing ignore a hold. */
[[nodiscard]] enum dead_reason job_settle_hold(struct job *, const struct profile *,
					       struct err *err);

/* Whether not_after leaves time for one more call with this discount: 26 hours for a provider
 * batch, which may take 24, and one hour for the flex tier. @now_ms is Unix time. */
bool job_can_wait(const struct job *, enum discount, int64_t now_ms);
/* The Unix time from which it does not. The job must have a not_after. */
int64_t job_waits_until_ms(const struct job *, enum discount);

/* What the audit trail keeps of a bound job. The members are columns of record/row.h. */
struct stored_job {
	struct str payload, formatted_values;
	struct str source, id, attributes, traceparent;
	int64_t revision;
	int round;
	bool is_held, failed_spot_check;
	struct str evaluation_batch; /* absent unless it is an evaluation job */
	struct str stakes, stakes_source, standard, today;
	const uint8_t *salt; /* JOB_SALT_BYTES */
};

/* Rebuilds a bound job in @a, given its profile version. Values are not formatted again, so the job
 * looks as it did at intake. Its payload is absent. Returns false if it cannot be read. */
[[nodiscard]] bool job_restore(struct arena *a, const struct stored_job *, const struct profile *,
			       struct job *out, struct err *err);
/* What a log says instead of that error, which may quote personal data. */
#define JOB_UNREADABLE "this version of draftmill cannot read the stored job"

/* Collects the job's and profile's data for the checks (check/evidence.h), in @a. */
struct evidence *job_evidence(struct arena *a, const struct job *, const struct profile *);

/* Returns the tags as a JSON array in @a, or the absent string if there are none. */
struct str job_tags_json(struct arena *a, const struct job *);

/* Computes the job's idempotency key: the first 128 bits of SHA-256 over "draftmill/job_key/1",
 * source, id, revision, and the round unless it is 0. */
void job_key(const struct job *, uint8_t out[UUID_BYTES]);

#endif
