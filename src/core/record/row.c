/*
 * core/record/row.c - defines the audit trail's tables and hashes their rows. The worker and
 * `draftmill verify` share these functions.
 */
#include "core/record/row.h"

#include "core/job/content.h"
#include "core/job/given.h"
#include "core/job/kept.h"
#include "core/job/meaning.h"
#include "core/job/variables.h"

/* Each macro defines a column with one enum column_use. The column lists are in record/row.h. */
/* clang-format off */
#define H(type, name) {#name, COL_##type, USE_PLAIN, offsetof(ROW, name)},
#define P(type, name) {#name, COL_##type, USE_PERSONAL, offsetof(ROW, name)},
#define I(type, name) {#name, COL_##type, USE_ID, offsetof(ROW, name)},
#define U(type, name) {#name, COL_##type, USE_UNHASHED, offsetof(ROW, name)},
#define A(type, name) {#name, COL_##type, USE_ADDED, offsetof(ROW, name)},
#define T(name) {#name, COL_TIME, USE_PLAIN, offsetof(ROW, name##_ms)},

#define ROW struct job_row
const struct table job_table = TABLE("job", JOB_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct key_row
const struct table key_table = TABLE("job_key", KEY_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct step_row
const struct table step_table = TABLE("step", STEP_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct request_row
const struct table request_table = TABLE("request", REQUEST_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct attempt_row
const struct table attempt_table = TABLE("attempt", ATTEMPT_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct draft_row
const struct table draft_table = TABLE("draft", DRAFT_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct critique_row
const struct table critique_table = TABLE("critique", CRITIQUE_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct issue_row
const struct table issue_table = TABLE("issue", ISSUE_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct outcome_row
const struct table outcome_table = TABLE("outcome", OUTCOME_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct output_row
const struct table output_table = TABLE("output", OUTPUT_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct outbox_row
const struct table outbox_table = TABLE("outbox", OUTBOX_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct sent_row
const struct table sent_table = TABLE("outbox_sent", SENT_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct dead_letter_row
const struct table dead_letter_table = TABLE("dead_letter", DEAD_LETTER_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct decision_row
const struct table decision_table = TABLE("decision", DECISION_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct revocation_row
const struct table revocation_table = TABLE("revocation", REVOCATION_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct review_end_row
const struct table review_end_table = TABLE("review_end", REVIEW_END_ROW(H, P, I, U, T, A));
#undef ROW

#define ROW struct erasure_row
const struct table erasure_table = TABLE("erasure", ERASURE_ROW(H, P, I, U, T, A));
#undef ROW
#define ROW struct bystander_row
const struct table bystander_table = TABLE("bystander", BYSTANDER_ROW(H, P, I, U, T, A));
#undef ROW
/* clang-format on */

static void add_int(struct digest *digest, int64_t value)
{
	if (value == ROW_NULL)
		digest_null(digest);
	else
		digest_int(digest, value);
}

static void add_column(struct digest *digest, const struct column *column, const void *row)
{
	const char *field = (const char *)row + column->offset;

	switch (column->type) {
	case COL_BIGINT:
	case COL_INTEGER:
	case COL_SMALLINT:
	case COL_TIME:
		add_int(digest, *(const int64_t *)(const void *)field);
		return;
	case COL_BOOLEAN:
		digest_int(digest, *(const bool *)field);
		return;
	case COL_TEXT:
	case COL_BYTES:
		digest_bytes(digest, *(const struct str *)(const void *)field);
		return;
	case COL_SHA:
		digest_bytes(digest, (struct str){field, SHA_BYTES});
		return;
	case COL_SALT:
		digest_bytes(digest, (struct str){field, SALT_BYTES});
		return;
	case COL_UUID:
		digest_bytes(digest, (struct str){field, UUID_BYTES});
		return;
	}
	BUG("column %s has an unknown type", column->name);
}

static bool id_is_of_content(struct str id)
{
	const struct str hex = str_sub(id, strlen(CONTENT_ID_PREFIX), id.n);

	return str_starts(id, CONTENT_ID_PREFIX) && hex.n == 2 * UUID_BYTES &&
	       str_only(hex, "0123456789abcdef");
}

bool job_load(struct arena *a, const struct job_row *row, const struct profile *profile,
	      struct job *out, struct err *err)
{
	const struct stored_job stored = {
		.payload = row->payload,
		.formatted_values = row->formatted_values,
		.source = row->source,
		.id = row->id,
		.attributes = row->attributes,
		.traceparent = row->traceparent,
		.revision = row->revision,
		.round = (int)row->round,
		.is_held = row->held,
		.failed_spot_check = row->failed_spot_check,
		.evaluation_batch = row->baseline_no > 0 ? row->batch : str_c(nullptr),
		.stakes = row->stakes,
		.stakes_source = row->stakes_source,
		.standard = row->standard,
		.today = row->today,
		.salt = row->salt,
	};

	return job_restore(a, &stored, profile, out, err);
}

struct job_row job_row_of(struct arena *a, const struct job *job, const struct profile *profile)
{
	struct job_row row = {.source = job->source,
			      .id = job->id,
			      .revision = job->revision,
			      .parent_no = ROW_NULL,
			      .baseline_no = ROW_NULL,
			      .has_initial_draft = given_has_draft(job),
			      .kept = kept_column(a, job->kept),
			      .standard = job->standard,
			      .today = job->today,
			      .held = job->is_held,
			      .batch = job->batch,
			      .tenant = job->tenant,
			      .data_subject = job->data_subject,
			      .tags = job_tags_json(a, job),
			      .attributes = job->attributes,
			      .traceparent = job->traceparent,
			      .profile = profile->name,
			      .stakes = str_c(stakes_names[job->stakes]),
			      .stakes_source = job->stakes_source,
			      .stakes_cause = job->stakes_cause,
			      .language = job->spec.language_code,
			      .not_after_ms = job->not_after_ms ? job->not_after_ms : ROW_NULL,
			      .payload = kept_payload(a, job->payload, job->kept),
			      .formatted_values = variables_formatted_json(a, job),
			      .contacts = variables_search_lines(a, job)};

	memcpy(row.profile_sha, profile->sha, SHA_BYTES);
	memcpy(row.salt, job->salt, SALT_BYTES);
	return row;
}

void job_row_begin_trace(struct arena *a, struct job_row *job)
{
	enum { ID_BYTES = SHA_BYTES / 2 };
	struct digest *digest = digest_begin("draftmill/trace/1");
	uint8_t sha[SHA_BYTES];

	digest_bytes(digest, (struct str){(const char *)job->salt, SALT_BYTES});
	digest_end(digest, sha);
	job->trace_id = job->traceparent.p ? str_sub(job->traceparent, strlen("00-"), 2 * ID_BYTES)
					   : arena_hex(a, sha, ID_BYTES);
	job->span_seed = arena_hex(a, sha + ID_BYTES, SHA_BYTES - ID_BYTES);
}

void job_row_seal(struct job_row *job)
{
	row_seal(&job_table, job, job->salt, job->seal);
	row_digest(&job_table, job, nullptr, job->hash);
}

struct key_row key_row_of(const struct job_row *job, const uint8_t key[UUID_BYTES])
{
	struct key_row row = {.job_no = job->job_no,
			      .data_subject = job->data_subject,
			      .revision = job->revision,
			      .round = job->round,
			      .is_content_id = id_is_of_content(job->id)};

	memcpy(row.key, key, UUID_BYTES);
	job_key(&(struct job){.source = job->source, .id = job->id}, row.first_key);
	if (!job->payload.p)
		return row;
	content_sha(job->payload, row.sha);
	if (job->formatted_values.p)
		meaning_sha(job->payload, job->formatted_values, row.meaning_sha);
	else /* only typed values can be spelled in several ways */
		memcpy(row.meaning_sha, row.sha, SHA_BYTES);
	return row;
}

/* An id derived from the job's content is as personal as that content. */
static enum column_use use_of(const struct column *column, const void *row)
{
	if (column->use != USE_ID)
		return column->use;
	const struct str *id = (const void *)((const char *)row + column->offset);
	return !id->p || id_is_of_content(*id) ? USE_PERSONAL : USE_PLAIN;
}

static bool is_null(const struct column *column, const void *row)
{
	static const uint8_t zeros[SHA_BYTES];
	const void *field = (const char *)row + column->offset;

	switch (column->type) {
	case COL_TEXT:
	case COL_BYTES:
		return !((const struct str *)field)->p;
	case COL_SMALLINT:
		return *(const int64_t *)field == ROW_NULL;
	case COL_BOOLEAN:
		return !*(const bool *)field;
	case COL_SHA:
		return !memcmp(field, zeros, SHA_BYTES);
	case COL_UUID:
		return !memcmp(field, zeros, UUID_BYTES);
	default:
		BUG("column %s has a type that cannot be personal or added", column->name);
	}
}

/* Adds the columns of one use. One that was added after 0.1.0 has its name, or is left out. */
static void add_columns(struct digest *digest, const struct table *table, const void *row,
			enum column_use use)
{
	bool is_added = false;

	for (const struct column *c = table->column; c < table->column + table->n_column; c++) {
		is_added |= c->use == USE_ADDED;
		if (use_of(c, row) != use || (is_added && is_null(c, row)))
			continue;
		if (is_added)
			digest_bytes(digest, str_c(c->name));
		add_column(digest, c, row);
	}
}

void row_digest(const struct table *table, const void *row, const uint8_t *previous,
		uint8_t out[SHA_BYTES])
{
	struct digest *digest = digest_begin(table->digest_label);

	digest_bytes(digest, (struct str){(const char *)previous, previous ? SHA_BYTES : 0});
	add_columns(digest, table, row, USE_PLAIN);
	add_columns(digest, table, row, USE_ADDED);
	digest_end(digest, out);
}

void row_seal(const struct table *table, const void *row, const uint8_t salt[SALT_BYTES],
	      uint8_t out[SHA_BYTES])
{
	struct digest *digest = digest_begin("draftmill/seal/2");

	digest_bytes(digest, (struct str){(const char *)salt, SALT_BYTES});
	add_columns(digest, table, row, USE_PERSONAL);
	digest_end(digest, out);
}

bool row_is_erased(const struct table *table, const void *row)
{
	for (int i = 0; i < table->n_column; i++)
		if (use_of(&table->column[i], row) == USE_PERSONAL &&
		    !is_null(&table->column[i], row))
			return false;
	return true;
}

void fold_add(struct fold *fold, const struct table *table, const void *row)
{
	row_digest(table, row, fold->has_rows ? fold->sha : nullptr, fold->sha);
	fold->has_rows = true;
}

struct str fold_view(const struct fold *fold)
{
	return fold->has_rows ? (struct str){(const char *)fold->sha, SHA_BYTES} : str_c(nullptr);
}
