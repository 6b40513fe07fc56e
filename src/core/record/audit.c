/*
 * core/record/audit.c - recomputes the seals and hash chain of one job from its stored rows. Each
 * link is computed from the previous stored hash, so only the modified row is reported.
 */
#include "core/record/audit.h"

#include "core/job/content.h"
#include "core/record/decision.h"
#include "core/record/event.h"

static const char CHANGED[] = "the row was changed or added";
static const char DELETED[] = "the row was deleted";
static const char ADDED[] = "the row was added";

struct audit {
	const struct audit_rows *rows;
	const uint8_t *salt;
	int n_output; /* that the rest of the chain accounts for */
	audit_error_fn *error;
	void *owner;
};

static void report(const struct audit *audit, int64_t step_no, const struct table *table,
		   const char *what)
{
	audit->error(audit->owner, step_no, table->name, what);
}

/* Whether the job has lost its content but keeps the hashes that identify it, because it was only
 * pruned, or scrubbed for someone else's erasure. The row of an erasure on request sorts first. */
static bool keeps_hashes(const struct audit *audit)
{
	const struct audit_rows *rows = audit->rows;

	return rows->n_erasure && (rows->erasure->is_pruned || rows->n_bystander);
}

static void check_seal(const struct audit *audit, int64_t step_no, const struct table *table,
		       const void *row, const uint8_t stored[SHA_BYTES])
{
	uint8_t seal[SHA_BYTES];

	if (audit->rows->n_erasure) {
		if (!row_is_erased(table, row))
			report(audit, step_no, table, "the row still has content after erasure");
		return;
	}
	row_seal(table, row, audit->salt, seal);
	if (memcmp(seal, stored, SHA_BYTES) != 0)
		report(audit, step_no, table, "the row's content was changed");
}

static void check_hash(const struct audit *audit, int64_t step_no, const struct table *table,
		       const void *row, const uint8_t *previous, const uint8_t stored[SHA_BYTES])
{
	uint8_t hash[SHA_BYTES];

	row_digest(table, row, previous, hash);
	if (memcmp(hash, stored, SHA_BYTES) != 0)
		report(audit, step_no, table, CHANGED);
}

/* ---- the rows that belong to a step ---- */

/* The rows of one of the child tables whose digest is stored in the step's row. */
struct children {
	const struct table *table;
	const char *rows;
	int n;
	size_t row_bytes;
	size_t step_no_at, seal_at; /* offsets in a row */
	size_t fold_at;		    /* offset in a step's row */
};

#define CHILDREN(all, name)                                                                        \
	(&(struct children){.table = &name##_table,                                                \
			    .rows = (const char *)(all)->name,                                     \
			    .n = (all)->n_##name,                                                  \
			    .row_bytes = sizeof(struct name##_row),                                \
			    .step_no_at = offsetof(struct name##_row, step_no),                    \
			    .seal_at = offsetof(struct name##_row, seal),                          \
			    .fold_at = offsetof(struct step_row, name##_sha)})

static int64_t step_no_of(const struct children *children, const char *row)
{
	return *(const int64_t *)(const void *)(row + children->step_no_at);
}

static bool has_step(const struct audit_rows *rows, int64_t step_no)
{
	for (int i = 0; i < rows->n_step; i++)
		if (rows->step[i].step_no == step_no)
			return true;
	return false;
}

static void check_children(const struct audit *audit, const struct children *children)
{
	const struct audit_rows *rows = audit->rows;
	const char *end = children->rows + (size_t)children->n * children->row_bytes;
	const bool precedes_step =
		children->table == &request_table || children->table == &attempt_table;

	for (const char *row = children->rows; row < end; row += children->row_bytes) {
		const int64_t step_no = step_no_of(children, row);
		const bool awaits_step =
			precedes_step && !rows->n_outcome && step_no == rows->n_step;

		check_seal(audit, step_no, children->table, row,
			   (const uint8_t *)row + children->seal_at);
		if (!has_step(rows, step_no) && !awaits_step)
			report(audit, step_no, children->table, "the row has no matching step");
	}
	for (const struct step_row *step = rows->step; step < rows->step + rows->n_step; step++) {
		const struct str *stored = (const void *)((const char *)step + children->fold_at);
		struct fold fold = {0};

		for (const char *row = children->rows; row < end; row += children->row_bytes)
			if (step_no_of(children, row) == step->step_no)
				fold_add(&fold, children->table, row);
		if (str_eq(fold_view(&fold), *stored))
			continue;
		if (!fold.has_rows)
			report(audit, step->step_no, children->table, DELETED);
		else if (!stored->p)
			report(audit, step->step_no, children->table, ADDED);
		else
			report(audit, step->step_no, children->table,
			       "a row was changed, added or deleted");
	}
}

/* ---- the chain ---- */

/* Releases before 0.4.0 left the titles of sources out of the hash, and later ones had form feeds
 * in it. */
static bool has_earlier_sha(const struct key_row *key, const struct job_row *job)
{
	uint8_t sha[SHA_BYTES];

	if (!job->payload.p)
		return false;
	content_untitled_sha(job->payload, sha);
	return memcmp(key->sha, sha, SHA_BYTES) == 0 || content_had_sha(job->payload, key->sha);
}

/* The key is derived from the job's row. If the id was a content hash, erasure deletes both. */
static void check_key(const struct audit *audit)
{
	const struct job_row *job = audit->rows->job;
	const struct key_row *stored = audit->rows->key;
	const int n_expected = job->id.p ? 1 : 0;
	uint8_t key[UUID_BYTES];

	if (audit->rows->n_key != n_expected)
		report(audit, ROW_NULL, &key_table,
		       audit->rows->n_key < n_expected ? DELETED : ADDED);
	if (audit->rows->n_key != 1 || !n_expected)
		return;
	job_key(&(struct job){.source = job->source,
			      .id = job->id,
			      .revision = job->revision,
			      .round = (int)job->round},
		key);
	const struct key_row expected = key_row_of(job, key);
	const bool has_other_meaning =
		memcmp(stored->meaning_sha, expected.meaning_sha, SHA_BYTES) != 0 &&
		memcmp(stored->meaning_sha, stored->sha, SHA_BYTES) != 0 &&
		memcmp(stored->meaning_sha, (uint8_t[SHA_BYTES]){0}, SHA_BYTES) != 0;
	const bool has_other_content = has_other_meaning ||
				       (memcmp(stored->sha, expected.sha, SHA_BYTES) != 0 &&
					!has_earlier_sha(stored, job)) ||
				       !str_eq(stored->data_subject, expected.data_subject);

	if (memcmp(stored->key, expected.key, UUID_BYTES) != 0 ||
	    memcmp(stored->first_key, expected.first_key, UUID_BYTES) != 0 ||
	    stored->revision != expected.revision || stored->round != expected.round ||
	    (has_other_content && !keeps_hashes(audit)) ||
	    stored->is_content_id != expected.is_content_id)
		report(audit, ROW_NULL, &key_table, "the key does not match its job");
}

/* Checks the output that must follow @previous. Returns its hash, or NULL if it is missing. */
static const uint8_t *check_output(struct audit *audit, const uint8_t *previous)
{
	const struct output_row *output = audit->rows->output;

	audit->n_output = 1;
	if (!audit->rows->n_output) {
		report(audit, ROW_NULL, &output_table, DELETED);
		return nullptr;
	}
	check_seal(audit, ROW_NULL, &output_table, output, output->seal);
	check_hash(audit, ROW_NULL, &output_table, output, previous, output->hash);
	return output->hash;
}

/* Checks the rows that follow the step that finished the job. */
static void check_outcome(struct audit *audit, const struct step_row *last)
{
	const struct outcome_row *outcome = audit->rows->outcome;
	const enum outcome ending = step_action_outcome(last->action);
	const bool has_passed = ending == OUTCOME_passed || ending == OUTCOME_direct;
	const uint8_t *previous = has_passed ? check_output(audit, last->hash) : last->hash;

	if (!audit->rows->n_outcome)
		report(audit, last->step_no, &outcome_table, DELETED);
	else if (previous)
		check_hash(audit, last->step_no, &outcome_table, outcome, previous, outcome->head);
}

/* A round, a rerun, an evaluation job and a job of a batch may take their first step later. */
static bool is_stored_with_step(const struct job_row *job)
{
	return !job->round && !job->revision && job->baseline_no == ROW_NULL && !job->batch.p;
}

static void check_steps(struct audit *audit)
{
	const struct audit_rows *rows = audit->rows;
	const uint8_t *previous = rows->job->hash;
	int64_t next_no = 0;
	const struct step_row *finish = nullptr;

	for (const struct step_row *step = rows->step; step < rows->step + rows->n_step; step++) {
		if (finish || step->step_no < next_no) {
			report(audit, step->step_no, &step_table, ADDED);
			continue;
		}
		check_seal(audit, step->step_no, &step_table, step, step->seal);
		if (step->step_no == next_no)
			check_hash(audit, step->step_no, &step_table, step, previous, step->hash);
		else
			report(audit, next_no, &step_table, DELETED);
		previous = step->hash;
		next_no = step->step_no + 1;
		if (step_action_outcome(step->action) != N_OUTCOMES)
			finish = step;
	}
	if (finish)
		check_outcome(audit, finish);
	else if (rows->n_outcome)
		report(audit, next_no, &step_table,
		       "the row was deleted, or the outcome was added");
	else if (!rows->n_step && is_stored_with_step(rows->job))
		report(audit, next_no, &step_table, DELETED);
}

/* Each decision but the last has a revocation. */
static void check_review(struct audit *audit, const uint8_t *previous)
{
	const struct audit_rows *rows = audit->rows;
	int n_revoked = 0;

	for (int i = 0; i < rows->n_decision; i++) {
		const struct decision_row *decision = &rows->decision[i];

		check_seal(audit, ROW_NULL, &decision_table, decision, decision->seal);
		check_hash(audit, ROW_NULL, &decision_table, decision, previous, decision->hash);
		previous = decision->hash;
		if (n_revoked < rows->n_revocation &&
		    rows->revocation[n_revoked].n == decision->n) {
			const struct revocation_row *revocation = &rows->revocation[n_revoked++];

			if (revocation->seal.n == SHA_BYTES)
				check_seal(audit, ROW_NULL, &revocation_table, revocation,
					   (const uint8_t *)revocation->seal.p);
			else if (revocation->findings.p)
				report(audit, ROW_NULL, &revocation_table, CHANGED);
			check_hash(audit, ROW_NULL, &revocation_table, revocation, previous,
				   revocation->hash);
			previous = revocation->hash;
		} else if (i + 1 < rows->n_decision) {
			report(audit, ROW_NULL, &revocation_table, DELETED);
		}
	}
	if (n_revoked < rows->n_revocation)
		report(audit, ROW_NULL, &revocation_table, "the row has no matching decision");
	for (int i = 0; i < rows->n_review_end; i++) {
		const struct review_end_row *end = &rows->review_end[i];

		check_hash(audit, ROW_NULL, &review_end_table, end, previous, end->hash);
		if (verdict_has_output(end->reason))
			check_output(audit, previous);
	}
}

/* An erasure ends what is open. The events about that have no salt, and no personal data. */
static bool follows_erasure(const struct audit *audit, const struct outbox_row *event)
{
	static const uint8_t no_salt[SALT_BYTES];
	uint8_t seal[SHA_BYTES];

	if (!audit->rows->n_erasure)
		return false;
	row_seal(&outbox_table, event, no_salt, seal);
	return memcmp(seal, event->seal, SHA_BYTES) == 0;
}

/* @previous is NULL if the job has no outcome yet. */
static void check_events(const struct audit *audit, const uint8_t *previous)
{
	const struct audit_rows *rows = audit->rows;

	for (const struct outbox_row *event = rows->outbox; event < rows->outbox + rows->n_outbox;
	     event++) {
		if (!follows_erasure(audit, event))
			check_seal(audit, ROW_NULL, &outbox_table, event, event->seal);
		if (event_is_early(event->kind))
			check_hash(audit, ROW_NULL, &outbox_table, event, nullptr, event->hash);
		else if (previous)
			check_hash(audit, ROW_NULL, &outbox_table, event, previous, event->hash);
		else
			report(audit, ROW_NULL, &outbox_table, "the event has no matching outcome");
	}
	for (int i = 0; i < rows->n_sent; i++)
		check_hash(audit, ROW_NULL, &sent_table, &rows->sent[i], nullptr,
			   rows->sent[i].hash);
}

static void check_dead_letter(struct audit *audit)
{
	const struct dead_letter_row *dead_letter = audit->rows->dead_letter;

	audit->salt = dead_letter->salt;
	check_seal(audit, ROW_NULL, &dead_letter_table, dead_letter, dead_letter->seal);
	check_hash(audit, ROW_NULL, &dead_letter_table, dead_letter, nullptr, dead_letter->hash);
	check_events(audit, dead_letter->hash);
	if (!audit->rows->n_outbox && !audit->rows->month_is_dropped)
		report(audit, ROW_NULL, &outbox_table, DELETED);
}

/* Reports each table that has rows for a job that does not exist. */
static void report_orphans(const struct audit *audit)
{
	struct audit_rows rows = *audit->rows;

	if (rows.n_dead_letter)
		rows.n_dead_letter = rows.n_outbox = rows.n_sent = rows.n_erasure = 0;
	if (rows.month_is_dropped) /* these tables are not partitioned */
		rows.n_key = rows.n_erasure = rows.n_bystander = 0;
	if (rows.n_key)
		report(audit, ROW_NULL, &job_table, DELETED);
#define X(name, number, order)                                                                     \
	if (rows.n_##name)                                                                         \
		report(audit, ROW_NULL, &name##_table, "a row has no matching job or dead letter");
	AUDITED_TABLES(X)
#undef X
}

void audit_job(const struct audit_rows *rows, audit_error_fn *error, void *owner)
{
	struct audit audit = {.rows = rows, .error = error, .owner = owner};

	if (rows->n_dead_letter)
		check_dead_letter(&audit);
	if (!rows->n_job) {
		report_orphans(&audit);
		return;
	}
	/* The primary keys forbid a second row, but a superuser can drop them. */
	if (rows->n_job > 1)
		report(&audit, ROW_NULL, &job_table, ADDED);
	if (rows->n_outcome > 1)
		report(&audit, ROW_NULL, &outcome_table, ADDED);
	audit.salt = rows->job->salt;
	struct job_row sealed = *rows->job;
	if (keeps_hashes(&audit))
		sealed.id = str_c(nullptr); /* even a content id stays, and check_key() covers it */
	check_seal(&audit, ROW_NULL, &job_table, &sealed, rows->job->seal);
	check_hash(&audit, ROW_NULL, &job_table, rows->job, nullptr, rows->job->hash);
	check_key(&audit);
	check_steps(&audit);
	check_children(&audit, CHILDREN(rows, request));
	check_children(&audit, CHILDREN(rows, attempt));
	check_children(&audit, CHILDREN(rows, draft));
	check_children(&audit, CHILDREN(rows, critique));
	check_children(&audit, CHILDREN(rows, issue));
	check_review(&audit, rows->n_outcome ? rows->outcome->head : nullptr);
	if (rows->n_output > audit.n_output)
		report(&audit, ROW_NULL, &output_table, "the row has no matching pass or approval");
	check_events(&audit, rows->n_outcome ? rows->outcome->head : nullptr);
}
