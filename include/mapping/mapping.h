/*
 * mapping/mapping.h - turns an event that knows nothing of draftmill into a job message.
 *
 * A mapping (see config/manual/mappings.md) names the event's members by JSON Pointers (RFC 6901).
 * If its profile describes an input (mapping/input.h), that supplies the rest. The job has only
 * those members, and takes its profile, source, batch and hold from the mapping. Errors never quote
 * the event, because its other members must not be stored.
 *
 * If the mapping follows its rows, an event that fails its filter is mapped too, because only the
 * database knows whether the row has started; see sql/routines/batches/followed_rows.sql.
 */
#ifndef MAPPING_MAPPING_H
#define MAPPING_MAPPING_H

#include "base/core/digest.h"
#include "mapping/input.h"

/* Follows the name of a profile that no mapping can use. */
#define ONCE_PER_BATCH_ERROR                                                                       \
	"has `once_per: batch`, which would write to a row every day; remove that key, and "       \
	"put the occasion into the mapping's id"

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
	bool hold, follow;
	bool is_follow_unset; /* then mapping_may_follow() decides */
	const char *location; /* of `profile` in the settings, for errors; may be NULL */
};

struct mapping_input {
	struct str value;     /* of the record; absent: a tombstone */
	int64_t timestamp_ms; /* of the record; 0 or less: unknown, so `since` does not apply */
	bool lacks_key;	      /* then its row cannot be followed */
	struct str batch;     /* for the job; absent: it has no batch and no hold */
	/* The mapping's profile, whose declarations reveal encoded dates and decimals in an event
	 * without a schema. May be NULL. */
	const struct profile *profile;
};

enum mapping_verdict {
	MAPPING_JOB,
	MAPPING_SKIP, /* a tombstone, a deleted row, an old event, or one that fails the filter */
	MAPPING_INVALID, /* a dead letter */
	/* Only if the event's row is followed; otherwise these are MAPPING_SKIP. */
	MAPPING_FILTERED, /* by the profile */
	MAPPING_DELETED,
};

/* Whether the event passes the mapping's own filter. */
enum mapping_start {
	START_UNKNOWN, /* it cannot be read, or has no row */
	START_YES,
	START_NO,
};

struct mapping_result {
	/* An ordinary job message for job_read(), which may still reject it. For MAPPING_INVALID it
	 * has the members that could be mapped, and is absent if the event cannot be parsed. */
	struct str message;
	enum dead_reason reason;	 /* DEAD_NONE unless the verdict is MAPPING_INVALID */
	struct filter_findings findings; /* of the profile's filter */

	bool is_followed;   /* the event's row is followed; only then is the rest set */
	struct str dropped; /* MAPPING_FILTERED: as much of the message as can be written */
	enum mapping_start start;
	struct str why_no_start; /* for START_NO */
	/* Set if the profile sends, and the row fails the mapping's conditions on its state. It is
	 * a hash of the failing values, or "marked" if they only record that the email was sent. */
	struct str mismatch;
	struct str old_id; /* in Debezium's `before`, or else in the row itself; may be absent */
	/* The place of the change in PostgreSQL's log, and the Unix time of its commit. Both are 0
	 * unless Debezium has streamed the event from there. */
	int64_t lsn, changed_ms;
};

/* Maps one event. The message is allocated in @a. Unless the verdict is MAPPING_JOB, *err says why
 * the event is skipped or invalid. */
[[nodiscard]] enum mapping_verdict mapping_apply(struct arena *a, const struct mapping *,
						 const struct mapping_input *,
						 struct mapping_result *out, struct err *err);

/* Whether the mapping follows any rows. Unless `follow` is set, it follows only keyed events in
 * Debezium's envelope, and only if @profile, which may be NULL, sends emails about their rows. */
bool mapping_may_follow(const struct mapping *, const struct profile *profile);

/* Hashes a record's @key with the mapping's source. Framing, Connect's envelope and the spacing of
 * JSON make no difference. */
void mapping_row_key(const struct mapping *, struct str key, uint8_t out[UUID_BYTES]);

/* Returns the bindings of the mapping in @a, and those that it leaves to @profile, which may be
 * NULL. mapping_apply() requires that there is an id, and no BINDING_ITEM. */
struct input mapping_input_of(struct arena *a, const struct mapping *,
			      const struct profile *profile);

/* Whether @text is a JSON Pointer to a member. The empty pointer, for the whole event, is not. */
bool mapping_is_pointer(struct str text);

#endif
