/*
 * job/mapping.h - turns an event that knows nothing of draftmill into a job message.
 *
 * A mapping (see config/manual/mappings.md) names the event's members by JSON Pointers (RFC 6901).
 * If its profile describes an input (job/input.h), that supplies the rest. The job has only those
 * members, and takes its profile, source, batch and hold from the mapping. Errors never quote the
 * event, because its other members must not be stored.
 */
#ifndef JOB_MAPPING_H
#define JOB_MAPPING_H

#include "job/input.h"

struct mapped_variable {
	struct str name, pointer;
};

/* A condition of the filter. Values are compared as text, so 1 equals "1". */
struct condition {
	struct str pointer;
	struct str value; /* absent: null */
};

/* All strings are NUL-terminated, and all pointers are valid. */
struct mapping {
	struct str name;
	const char *topic; /* the full name; the prefix does not apply */
	struct str profile, source;
	const struct str *id; /* none: the profile names them */
	int n_id;
	struct str language, data_subject; /* each may be absent */
	const struct mapped_variable *variable;
	int n_variable;
	const struct condition *filter;
	int n_filter;
	int64_t since_ms;	  /* Unix time; 0: every event is recent enough */
	int64_t budget_micro_usd; /* of each day's batch; 0: none */
	bool hold;
	const char *location; /* of `profile` in the settings, for errors; may be NULL */
};

struct mapping_input {
	struct str value;     /* of the record; absent: a tombstone */
	int64_t timestamp_ms; /* of the record; 0 or less: unknown, so `since` does not apply */
	struct str batch;     /* for the job; absent: it has no batch and no hold */
	/* The mapping's profile, whose declarations reveal encoded dates and decimals in an event
	 * without a schema. May be NULL. */
	const struct profile *profile;
};

enum mapping_verdict {
	MAPPING_JOB,
	MAPPING_SKIP, /* a tombstone, a deleted row, an old event, or one that fails the filter */
	MAPPING_INVALID, /* a dead letter */
};

struct mapping_result {
	/* An ordinary job message for job_read(), which may still reject it. For MAPPING_INVALID it
	 * has the members that could be mapped, and is absent if the event cannot be parsed. */
	struct str message;
	enum dead_reason reason; /* DEAD_NONE unless the verdict is MAPPING_INVALID */
};

/* Maps one event. The message is allocated in @a. Unless the verdict is MAPPING_JOB, *err says why
 * the event is skipped or invalid. */
enum mapping_verdict mapping_apply(struct arena *a, const struct mapping *,
				   const struct mapping_input *, struct mapping_result *out,
				   struct err *err) MUST_CHECK;

/* Returns the bindings of the mapping in @a, and those that it leaves to @profile, which may be
 * NULL. mapping_apply() requires that there is an id, and no BINDING_ITEM. */
struct input mapping_input_of(struct arena *a, const struct mapping *,
			      const struct profile *profile);

/* Whether @text is a JSON Pointer to a member. The empty pointer, for the whole event, is not. */
bool mapping_is_pointer(struct str text);

#endif
