/*
 * core/record/row.h - the rows of the audit trail, each defined by a single list of columns.
 *
 * Each list generates the struct, the INSERT and SELECT statements, and the input to the hash
 * chain. scripts/checks/trail-columns compares the lists with sql/. sql/routines/base/hashes.sql
 * repeats the hashed columns of job, output and decision.
 *
 * Each column is plain, personal or unhashed. A row's `seal` is a salted hash of its personal
 * columns, and its digest covers the plain columns and the seal. Erasure deletes the personal
 * columns and the salt, so the digests remain valid but cannot be used to confirm a guess.
 *
 * SQL's NULL is ROW_NULL in an integer and an absent str in a string. Strings are borrowed.
 */
#ifndef RECORD_ROW_H
#define RECORD_ROW_H

#include "core/job/job.h"

#define ROW_NULL INT64_MIN

enum column_type {
	COL_BIGINT, /* all three integer types are int64_t in a struct */
	COL_INTEGER,
	COL_SMALLINT,
	COL_TIME,    /* int64_t, Unix ms; timestamptz */
	COL_BOOLEAN, /* bool */
	COL_TEXT,    /* struct str, UTF-8 without NUL */
	COL_BYTES,   /* struct str; bytea */
	COL_SHA,     /* uint8_t[32]; bytea. NULL reads as zeros */
	COL_SALT,    /* uint8_t[16]; bytea. NULL reads as zeros */
	COL_UUID,    /* uint8_t[16]. NULL reads as zeros */
};

enum column_use {
	USE_UNHASHED, /* a salt, or the row's own hash */
	USE_PLAIN,
	USE_PERSONAL, /* personal data, or an unsalted hash of it; NULL once erased */
	USE_ADDED,    /* plain, but left out if NULL or false, so older rows keep their hashes */
	USE_ID,	      /* a job's id: plain, but personal if it is a hash of the job's content */
};

/* An id that `submit` generates for a job without one: this prefix and 32 hex digits. */
#define CONTENT_ID_PREFIX "content-"

struct column {
	const char *name;
	enum column_type type;
	enum column_use use;
	size_t offset;
};

struct table {
	const char *name;
	const struct column *column;
	int n_column;
	const char *digest_label; /* the first field of a row's hash */
};

/* clang-format off */
/* A struct table of these columns. */
#define TABLE(name, ...) \
	{name, (const struct column[]){__VA_ARGS__}, \
	 sizeof((struct column[]){__VA_ARGS__}) / sizeof(struct column), \
	 "draftmill/" name "/2"}
/* The member @name of @row as a column. It does not compile unless the member has the C type of the
 * column: ROW_BIGINT((*)), for example, is the type `int64_t (*)`. */
#define COLUMN(type, row, name) \
	{#name, COL_##type, USE_UNHASHED, \
	 _Generic(&((row *)0)->name, ROW_##type((*)): offsetof(row, name))}

/*
 * The columns of each table, in the order in which they are hashed. sql/ explains each of them.
 *
 *	H(type, name)  plain, and hashed as it is
 *	P(type, name)  personal
 *	I(type, name)  a job's id
 *	U(type, name)  unhashed
 *	T(name)        a plain time; its member is named NAME_ms
 *	A(type, name)  plain, and added after 0.1.0, as is any personal column that follows it
 */
#define JOB_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(TEXT, source) I(TEXT, id) H(BIGINT, revision) \
	H(TEXT, batch) H(TEXT, tenant) P(TEXT, data_subject) \
	P(TEXT, tags)       /* a JSON array, or NULL */ \
	P(TEXT, attributes) H(TEXT, traceparent) \
	H(TEXT, profile) H(SHA, profile_sha) H(TEXT, arm) \
	H(TEXT, stakes) H(TEXT, stakes_source) T(not_after) \
	U(SALT, salt)       /* erased together with the personal columns */ \
	H(TEXT, cluster) H(TEXT, topic) H(INTEGER, partition) H(BIGINT, offset) \
	H(BIGINT, worker_id) T(at) \
	P(BYTES, payload)   /* the record's value, without undeclared variables */ \
	P(TEXT, formatted_values) /* see variables_formatted_json() */ \
	P(TEXT, contacts)   /* see variables_search_lines() */ \
	H(SHA, seal) \
	H(SMALLINT, round) H(BIGINT, parent_no) H(BOOLEAN, has_initial_draft) H(TEXT, language) \
	H(BIGINT, baseline_no) /* NULL unless it is an evaluation job */ \
	H(BOOLEAN, held) H(BOOLEAN, failed_spot_check) \
	U(SHA, hash)        /* the start of the chain */ \
	A(TEXT, stakes_cause) /* see stakes_cause_json() */ \
	A(TEXT, kept)       /* see kept_column() */ \
	A(TEXT, standard) A(TEXT, today) /* as in struct job */ \
	A(TEXT, trace_id) A(TEXT, span_seed) /* NULL unless it is traced */

/* A job's idempotency key. It is derived from the job's row, and outlives that row's partition. */
#define KEY_ROW(H, P, I, U, T, A) \
	H(UUID, key) \
	P(SHA, sha)         /* content_sha() */ \
	P(SHA, meaning_sha) /* meaning_sha(); NULL or `sha` if that is unknown */ \
	H(BIGINT, job_no) \
	P(TEXT, data_subject) H(BOOLEAN, is_content_id) /* for erase() without the job row */ \
	H(BIGINT, revision) H(SMALLINT, round) \
	H(UUID, first_key)  /* the key of revision 0 */

/* Most columns are the members of struct loop_input and struct loop_output, see loop/step.h. */
#define STEP_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(INTEGER, step_no) H(TEXT, input) H(SHA, profile_sha) \
	H(SMALLINT, call_no) H(BIGINT, worker_id) T(at) H(BIGINT, active_ms) \
	H(TEXT, stop) H(SMALLINT, lost) \
	H(TEXT, models)      /* only 0.1.0 set it, to the body of model_set */ \
	H(SMALLINT, n_maybe_billed) \
	H(SMALLINT, intents) /* 1: this row is the intent of the action's call */ \
	/* The response. */ \
	H(TEXT, role) H(TEXT, requested_model) H(TEXT, model) \
	P(TEXT, request_id) H(TEXT, class) P(TEXT, finish_reason) \
	H(SMALLINT, http_status) P(TEXT, headers) H(BOOLEAN, whole) \
	H(BIGINT, input_tokens) H(BIGINT, cached_tokens) H(BIGINT, output_tokens) \
	H(BIGINT, cost_micro_usd) H(BIGINT, latency_ms) \
	/* A refinement. A response of any role can be rejected. */ \
	H(INTEGER, n_spans) H(INTEGER, n_edits) H(TEXT, rejected) \
	/* A comparison and a choice. The reasons of an invalid comparison are the parse error. */ \
	H(TEXT, better) P(TEXT, better_reasons) H(SMALLINT, chosen_draft_no) H(TEXT, chosen_by) \
	P(BYTES, response)      /* the body as received */ \
	H(SHA, seal) H(TEXT, action) \
	/* Digests of the step's rows in four child tables; NULL if there are none. */ \
	H(BYTES, attempt_sha) H(BYTES, draft_sha) H(BYTES, critique_sha) H(BYTES, issue_sha) \
	U(SHA, hash)         /* follows the hash of the step before, or of the job */ \
	P(TEXT, journal)     /* what a replay loads; NULL in a job's last step */ \
	H(TEXT, provider_batch) H(BIGINT, saved_micro_usd) \
	A(TEXT, next_role) A(SMALLINT, next_call_no) /* of the call that the action opens */ \
	A(BYTES, model_set)  /* the hash of the models from here on */ \
	P(TEXT, referral)    /* in a job's last step; see history_referral() */ \
	A(SMALLINT, n_disputes) A(SMALLINT, n_questions) P(TEXT, objections) \
	A(BYTES, request_sha) /* like attempt_sha */ \
	P(TEXT, rejected_reason) /* explains `rejected`; see loop/rejection.h */

/* A request to a model; see record/request.h. */
#define REQUEST_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(INTEGER, request_no) H(SMALLINT, call_no) \
	H(INTEGER, step_no) /* the next step, which adds the row to the chain */ \
	T(at) H(TEXT, role) H(TEXT, model) H(SHA, template_sha) \
	P(TEXT, ranges) P(BYTES, additions) H(SHA, seal)

/* What happened to a call between two steps. A row is an intent, or it closes the intent before it:
 * `reason` is one of these words, or the class of a failure. */
#define ATTEMPT_INTENT "intent"
#define ATTEMPT_WITHDRAWN "withdrawn" /* nothing was sent */
#define ATTEMPT_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(SMALLINT, call_no) \
	H(INTEGER, attempt_no) /* counts the call's rows from 1 */ \
	H(BIGINT, worker_id) T(at) H(TEXT, reason) H(SMALLINT, http_status) H(BIGINT, latency_ms) \
	P(TEXT, detail)        /* the provider's error message */ \
	H(INTEGER, step_no)    /* the next step, which adds the row to the chain */ \
	H(SHA, seal)

#define DRAFT_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(SMALLINT, draft_no) H(INTEGER, step_no) H(SMALLINT, from_draft_no) \
	P(TEXT, body) \
	P(TEXT, checks) /* a JSON array of {name, type, hard, severity, status, detail, at, n} */ \
	P(TEXT, figures) /* figures_json() */ \
	H(SHA, seal) \
	H(INTEGER, n_hard_failed) H(INTEGER, n_failed) H(SMALLINT, confidence_permille) \
	H(INTEGER, n_bytes) H(INTEGER, n_changed) H(TEXT, origin) \
	H(TEXT, fields) /* a JSON object {NAME: [offset in body, bytes]}, FIELDS_TYPED or NULL */

#define CRITIQUE_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(INTEGER, step_no) H(SMALLINT, draft_no) \
	H(BOOLEAN, valid) P(TEXT, invalid_reason) H(SMALLINT, score) H(TEXT, verdict) \
	P(TEXT, reasons) P(TEXT, figures) /* accounts_json() */ \
	H(SHA, seal) \
	H(SMALLINT, n_issue) H(TEXT, shape) H(INTEGER, n_cut) H(SMALLINT, n_unlisted) \
	A(BOOLEAN, is_list_full) A(BOOLEAN, is_rulings_only) \
	A(SMALLINT, n_rulings) A(SMALLINT, n_cleared) P(TEXT, rulings)

#define ISSUE_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(INTEGER, step_no) H(SMALLINT, n) \
	P(TEXT, category) H(SMALLINT, severity) \
	H(INTEGER, at) H(INTEGER, length) /* bytes of the draft; NULL: it has no span there */ \
	P(TEXT, snippet) P(TEXT, suggestion) H(SHA, seal) P(TEXT, source) \
	P(TEXT, invalid_citation) H(BOOLEAN, is_ambiguous)

#define OUTCOME_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(TEXT, outcome) H(TEXT, stop_reason) \
	H(SMALLINT, draft_no) H(SMALLINT, score) H(SMALLINT, n_iterations) H(SMALLINT, n_calls) \
	H(BIGINT, input_tokens) H(BIGINT, cached_tokens) H(BIGINT, output_tokens) \
	H(BIGINT, cost_micro_usd) H(BIGINT, active_ms) H(BIGINT, worker_id) T(at) \
	U(SHA, head) /* follows the hash of the output if the job passed, else of the last step */ \
	H(TEXT, cap) /* the setting that ended the job, see loop/cap.h */ \
	H(TEXT, stakes_rule) /* the rule by which a field of the draft escalated the job */ \
	H(BOOLEAN, self_critiqued) /* a model that wrote also answered as the critic */ \
	H(BOOLEAN, one_shot_passes) H(BIGINT, one_shot_micro_usd) /* see loop/one_shot.h */ \
	A(TEXT, stakes_cause) /* of stakes_rule; see stakes_cause_json() */ \
	A(TEXT, open_objections) \
	A(BOOLEAN, withheld) /* it passed, but was canceled or replaced, so it is not released */ \
	A(TEXT, excerpts) /* see excerpts_json() */

/* The text for the recipient. Its hash follows that of the last step, or of the final decision. */
#define OUTPUT_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) P(TEXT, body) H(TEXT, fields) /* as in a draft */ \
	P(TEXT, figures) /* of a reviewer's edit, as in a draft */ \
	H(SHA, seal) U(SHA, hash)

/* An event. Its hash is chained to the outcome's head or the dead letter's hash. Early events are
 * not chained. */
#define OUTBOX_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(TEXT, kind) P(UUID, event_id) H(TEXT, topic) P(BYTES, key) \
	P(BYTES, payload) /* NULL for a dead letter, whose own row has the bytes */ \
	H(SHA, seal) H(TEXT, traceparent) U(SHA, hash)

#define SENT_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(TEXT, kind) H(INTEGER, partition) H(BIGINT, offset) T(at) U(SHA, hash)

#define DEAD_LETTER_ROW(H, P, I, U, T, A) \
	H(BIGINT, dead_letter_no) /* from the job number sequence; its key in outbox and queue */ \
	H(TEXT, cluster) H(TEXT, topic) H(INTEGER, partition) H(BIGINT, offset) \
	P(SHA, value_sha)         /* for a null value, that of the empty text */ \
	H(TEXT, reason) P(TEXT, detail) P(BYTES, key) P(BYTES, value) \
	P(TEXT, headers)          /* a JSON array of [key, the value in hex or null] */ \
	/* NULL if they could not be parsed. */ \
	P(TEXT, source) P(TEXT, id) H(BIGINT, revision) P(TEXT, data_subject) \
	/* For a conflict: the job that already has this identity, and its content_sha(). */ \
	H(BIGINT, first_job_no) P(BYTES, first_sha) \
	H(BIGINT, worker_id) T(at) U(SALT, salt) H(SHA, seal) U(SHA, hash)

/* SQL functions write these three. Their chain is: outcome, decision 0, revocation 0, decision 1,
 * ..., review_end. */
#define DECISION_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(INTEGER, n) H(UUID, decision_id) H(TEXT, verdict) H(TEXT, reviewer) \
	H(TEXT, login) T(at) T(due_at) P(SHA, draft_sha) P(TEXT, body) H(TEXT, fields) \
	P(TEXT, note) H(TEXT, override) H(SHA, seal) U(SHA, hash)

#define REVOCATION_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(INTEGER, n) H(TEXT, reason) H(TEXT, detail) T(at) \
	P(TEXT, findings) A(BYTES, seal) /* only if tools have rejected an edit */ U(SHA, hash)

#define REVIEW_END_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(TEXT, reason) H(INTEGER, n) T(at) U(SHA, hash)

/* erase() writes it. */
#define ERASURE_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(TEXT, login) T(at) H(BOOLEAN, is_pruned)

/* erase() writes it for a job of someone else. */
#define BYSTANDER_ROW(H, P, I, U, T, A) \
	H(BIGINT, job_no) H(TEXT, settled_as)

/* The C type of each column type, as a declaration of @name. */
#define ROW_BIGINT(name) int64_t name
#define ROW_INTEGER(name) int64_t name
#define ROW_SMALLINT(name) int64_t name
#define ROW_TIME(name) int64_t name
#define ROW_BOOLEAN(name) bool name
#define ROW_TEXT(name) struct str name
#define ROW_BYTES(name) struct str name
#define ROW_SHA(name) uint8_t name[SHA_BYTES]
#define ROW_SALT(name) uint8_t name[SALT_BYTES]
#define ROW_UUID(name) uint8_t name[UUID_BYTES]

/* Each column becomes a member of its row's struct. */
#define ROW_FIELD(type, name) ROW_##type(name);
#define ROW_TIME_FIELD(name) ROW_TIME(name##_ms);
#define ROW(LIST) {LIST(ROW_FIELD, ROW_FIELD, ROW_FIELD, ROW_FIELD, ROW_TIME_FIELD, ROW_FIELD)}

struct job_row ROW(JOB_ROW);
struct key_row ROW(KEY_ROW);
struct step_row ROW(STEP_ROW);
struct request_row ROW(REQUEST_ROW);
struct attempt_row ROW(ATTEMPT_ROW);
struct draft_row ROW(DRAFT_ROW);
struct critique_row ROW(CRITIQUE_ROW);
struct issue_row ROW(ISSUE_ROW);
struct outcome_row ROW(OUTCOME_ROW);
struct output_row ROW(OUTPUT_ROW);
struct outbox_row ROW(OUTBOX_ROW);
struct sent_row ROW(SENT_ROW);
struct dead_letter_row ROW(DEAD_LETTER_ROW);
struct decision_row ROW(DECISION_ROW);
struct revocation_row ROW(REVOCATION_ROW);
struct review_end_row ROW(REVIEW_END_ROW);
struct erasure_row ROW(ERASURE_ROW);
struct bystander_row ROW(BYSTANDER_ROW);
#undef ROW
/* clang-format on */

extern const struct table job_table, key_table, step_table, request_table, attempt_table,
	draft_table, critique_table, issue_table, outcome_table, output_table, outbox_table,
	sent_table, dead_letter_table, decision_table, revocation_table, review_end_table,
	erasure_table, bystander_table;

/* Calls job_restore() with the columns of a row. */
[[nodiscard]] bool job_load(struct arena *a, const struct job_row *, const struct profile *,
			    struct job *out, struct err *err);

/* The reverse: the columns that follow from a bound job, borrowed or in @a. The caller adds where
 * and when the job arrived, and then calls job_row_seal(). */
struct job_row job_row_of(struct arena *a, const struct job *, const struct profile *);

/* Puts a job into the trace of its traceparent, or else into a new one. That ID and the seed of the
 * span IDs are hashes of the job's random salt, in @a. A further round keeps both. */
void job_row_begin_trace(struct arena *a, struct job_row *);

/* Sets the seal and the hash of a row whose other columns are final. */
void job_row_seal(struct job_row *);

/* Builds a job's row in the job_key table. @key is its job_key(). The result borrows from @job. */
struct key_row key_row_of(const struct job_row *job, const uint8_t key[UUID_BYTES]);

/* SHA-256 over canonical fields (base/core/digest.h): "draftmill/TABLE/2", @previous (NULL is
 * null), then the plain columns in table order, then the name and value of each added column that
 * is not NULL. Times are Unix milliseconds, and booleans are 0 or 1. */
void row_digest(const struct table *, const void *row, const uint8_t *previous,
		uint8_t out[SHA_BYTES]);
/* Like row_digest(), over "draftmill/seal/2", @salt and the personal columns, of which the added
 * ones are also left out if NULL. */
void row_seal(const struct table *, const void *row, const uint8_t salt[SALT_BYTES],
	      uint8_t out[SHA_BYTES]);
/* Whether all personal columns are NULL. */
bool row_is_erased(const struct table *, const void *row);

/* The digest of a list of rows, each chained to the previous one. A zeroed fold is empty. */
struct fold {
	bool has_rows;
	uint8_t sha[SHA_BYTES];
};
void fold_add(struct fold *, const struct table *, const void *row);
struct str fold_view(const struct fold *); /* borrowed; absent without rows */

#endif
