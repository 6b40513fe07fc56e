/*
 * Recomputes the seals and the hash chain of one job from its stored rows.
 * Each link starts from the stored hash before it, so a changed row is the only one named.
 */
#include "loop/audit.h"

#include "loop/decision.h"
#include "loop/event.h"

static const char CHANGED[] = "the row was changed or added";
static const char DELETED[] = "the row was deleted";
static const char ADDED[] = "the row was added";

struct audit {
	const struct audit_rows *rows;
	const uint8_t *salt;
	audit_fault_fn *fault;
	void *owner;
};

static void report(const struct audit *a, int64_t step_no, const struct table *table,
		   const char *what)
{
	a->fault(a->owner, step_no, table->name, what);
}

static void check_seal(const struct audit *a, int64_t step_no, const struct table *table,
		       const void *row, const uint8_t stored[SHA_BYTES])
{
	uint8_t seal[SHA_BYTES];

	if (a->rows->n_erasure) {
		if (!row_is_erased(table, row))
			report(a, step_no, table, "the row holds a text although it was erased");
		return;
	}
	row_seal(table, row, a->salt, seal);
	if (memcmp(seal, stored, SHA_BYTES) != 0)
		report(a, step_no, table, "a text of the row was changed");
}

static void check_hash(const struct audit *a, int64_t step_no, const struct table *table,
		       const void *row, const uint8_t *previous, const uint8_t stored[SHA_BYTES])
{
	uint8_t hash[SHA_BYTES];

	row_digest(table, row, previous, hash);
	if (memcmp(hash, stored, SHA_BYTES) != 0)
		report(a, step_no, table, CHANGED);
}

/* ---- the rows that belong to a step ---- */

struct children {
	const struct table *table;
	const char *rows;
	int n;
	size_t row_bytes;
	size_t step_no_at, seal_at; /* offsets in a row */
	size_t fold_at;		    /* offset in a step's row */
};

#define CHILDREN(all, name)                                                                        \
	&(struct children)                                                                         \
	{                                                                                          \
		&name##_table, (const char *)(all)->name, (all)->n_##name,                         \
			sizeof(struct name##_row), offsetof(struct name##_row, step_no),           \
			offsetof(struct name##_row, seal), offsetof(struct step_row, name##_sha)   \
	}

static int64_t step_no_of(const struct children *c, const char *row)
{
	return *(const int64_t *)(const void *)(row + c->step_no_at);
}

static bool has_step(const struct audit_rows *r, int64_t step_no)
{
	for (int i = 0; i < r->n_step; i++)
		if (r->step[i].step_no == step_no)
			return true;
	return false;
}

static void check_children(const struct audit *a, const struct children *c)
{
	const struct audit_rows *r = a->rows;
	const char *end = c->rows + (size_t)c->n * c->row_bytes;

	for (const char *row = c->rows; row < end; row += c->row_bytes) {
		const int64_t step_no = step_no_of(c, row);
		const bool awaits_step =
			c->table == &attempt_table && !r->n_outcome && step_no == r->n_step;

		check_seal(a, step_no, c->table, row, (const uint8_t *)row + c->seal_at);
		if (!has_step(r, step_no) && !awaits_step)
			report(a, step_no, c->table, "the row belongs to no step");
	}
	for (const struct step_row *step = r->step; step < r->step + r->n_step; step++) {
		const struct str *stored = (const void *)((const char *)step + c->fold_at);
		struct fold fold = {0};

		for (const char *row = c->rows; row < end; row += c->row_bytes)
			if (step_no_of(c, row) == step->step_no)
				fold_add(&fold, c->table, row);
		if (!str_eq(fold_view(&fold), *stored))
			report(a, step->step_no, c->table,
			       !fold.has_rows ? DELETED
			       : !stored->p   ? ADDED
					      : "a row was changed, added or deleted");
	}
}

/* ---- the chain ---- */

/* The key follows from the job's row. It is erased with an id that was a hash of the content. */
static void check_key(const struct audit *a)
{
	const struct job_row *job = a->rows->job;
	const struct key_row *stored = a->rows->key;
	const int n_expected = job->id.p ? 1 : 0;
	uint8_t key[UUID_BYTES];

	if (a->rows->n_key != n_expected)
		report(a, ROW_NULL, &key_table, a->rows->n_key < n_expected ? DELETED : ADDED);
	if (a->rows->n_key != 1 || !n_expected)
		return;
	job_key(&(struct job){.source = job->source,
			      .id = job->id,
			      .revision = job->revision,
			      .round = (int)job->round},
		key);
	const struct key_row expected = key_row_of(job, key);
	if (memcmp(stored->key, expected.key, UUID_BYTES) != 0 ||
	    memcmp(stored->first_key, expected.first_key, UUID_BYTES) != 0 ||
	    stored->revision != expected.revision || stored->round != expected.round ||
	    memcmp(stored->sha, expected.sha, SHA_BYTES) != 0 ||
	    !str_eq(stored->subject, expected.subject) || stored->of_content != expected.of_content)
		report(a, ROW_NULL, &key_table, "the key does not match its job");
}

static void check_steps(const struct audit *a)
{
	const struct audit_rows *r = a->rows;
	const uint8_t *previous = r->job->hash;
	int64_t next_no = 0;
	bool is_finished = false;

	for (const struct step_row *step = r->step; step < r->step + r->n_step; step++) {
		if (is_finished || step->step_no < next_no) {
			report(a, step->step_no, &step_table, ADDED);
			continue;
		}
		check_seal(a, step->step_no, &step_table, step, step->seal);
		if (step->step_no == next_no)
			check_hash(a, step->step_no, &step_table, step, previous, step->hash);
		else
			report(a, next_no, &step_table, DELETED);
		previous = step->hash;
		next_no = step->step_no + 1;
		is_finished = str_starts(step->action, "finish ");
	}
	if (is_finished && r->n_outcome)
		check_hash(a, next_no - 1, &outcome_table, r->outcome, previous, r->outcome->head);
	else if (is_finished)
		report(a, next_no - 1, &outcome_table, DELETED);
	else if (r->n_outcome)
		report(a, next_no, &step_table, "the row was deleted, or the outcome was added");
	else if (!r->n_step && !r->job->round) /* a round is stored before its first step */
		report(a, next_no, &step_table, DELETED);
}

/* Each decision but the last has a revocation. */
static void check_case(const struct audit *a, const uint8_t *previous)
{
	const struct audit_rows *r = a->rows;
	int n_revoked = 0;

	for (int i = 0; i < r->n_decision; i++) {
		const struct decision_row *d = &r->decision[i];

		check_seal(a, ROW_NULL, &decision_table, d, d->seal);
		check_hash(a, ROW_NULL, &decision_table, d, previous, d->hash);
		previous = d->hash;
		if (n_revoked < r->n_revocation && r->revocation[n_revoked].n == d->n) {
			const struct revocation_row *v = &r->revocation[n_revoked++];

			check_hash(a, ROW_NULL, &revocation_table, v, previous, v->hash);
			previous = v->hash;
		} else if (i + 1 < r->n_decision) {
			report(a, ROW_NULL, &revocation_table, DELETED);
		}
	}
	if (n_revoked < r->n_revocation)
		report(a, ROW_NULL, &revocation_table, "the row belongs to no decision");
	for (int i = 0; i < r->n_case_end; i++)
		check_hash(a, ROW_NULL, &case_end_table, &r->case_end[i], previous,
			   r->case_end[i].hash);
}

/* An erasure closes the open case. That event has no salt, and it holds nothing personal. */
static bool follows_erasure(const struct audit *a, const struct outbox_row *event)
{
	static const uint8_t no_salt[SALT_BYTES];
	uint8_t seal[SHA_BYTES];

	if (!a->rows->n_erasure || !str_is(event->kind, CLOSED_KIND))
		return false;
	row_seal(&outbox_table, event, no_salt, seal);
	return memcmp(seal, event->seal, SHA_BYTES) == 0;
}

/* @previous NULL: nothing has happened that makes an event. */
static void check_events(const struct audit *a, const uint8_t *previous)
{
	const struct audit_rows *r = a->rows;

	for (const struct outbox_row *event = r->outbox; event < r->outbox + r->n_outbox; event++) {
		if (!follows_erasure(a, event))
			check_seal(a, ROW_NULL, &outbox_table, event, event->seal);
		if (event_is_early(event->kind))
			check_hash(a, ROW_NULL, &outbox_table, event, NULL, event->hash);
		else if (previous)
			check_hash(a, ROW_NULL, &outbox_table, event, previous, event->hash);
		else
			report(a, ROW_NULL, &outbox_table, "the event belongs to no outcome");
	}
	for (int i = 0; i < r->n_sent; i++)
		check_hash(a, ROW_NULL, &sent_table, &r->sent[i], NULL, r->sent[i].hash);
}

static void check_dead_letter(struct audit *a)
{
	const struct dead_letter_row *dead_letter = a->rows->dead_letter;

	a->salt = dead_letter->salt;
	check_seal(a, ROW_NULL, &dead_letter_table, dead_letter, dead_letter->seal);
	check_hash(a, ROW_NULL, &dead_letter_table, dead_letter, NULL, dead_letter->hash);
	check_events(a, dead_letter->hash);
	if (!a->rows->n_outbox && !a->rows->month_is_dropped)
		report(a, ROW_NULL, &outbox_table, DELETED);
}

/* Names each table that has rows although there is no job. */
static void report_strays(const struct audit *a)
{
	struct audit_rows r = *a->rows;

	if (r.n_dead_letter)
		r.n_dead_letter = r.n_outbox = r.n_sent = r.n_erasure = 0;
	if (r.month_is_dropped) /* these two tables have no months */
		r.n_key = r.n_erasure = 0;
	if (r.n_key)
		report(a, ROW_NULL, &job_table, DELETED);
#define X(name, number, order)                                                                     \
	if (r.n_##name)                                                                            \
		report(a, ROW_NULL, &name##_table, "a row belongs to no job and no dead letter");
	AUDITED_TABLES(X)
#undef X
}

void audit_job(const struct audit_rows *r, audit_fault_fn *fault, void *owner)
{
	struct audit a = {.rows = r, .fault = fault, .owner = owner};

	if (r->n_dead_letter)
		check_dead_letter(&a);
	if (!r->n_job) {
		report_strays(&a);
		return;
	}
	/* The primary keys forbid a second row, but a superuser can drop them. */
	if (r->n_job > 1)
		report(&a, ROW_NULL, &job_table, ADDED);
	if (r->n_outcome > 1)
		report(&a, ROW_NULL, &outcome_table, ADDED);
	a.salt = r->job->salt;
	check_seal(&a, ROW_NULL, &job_table, r->job, r->job->seal);
	check_hash(&a, ROW_NULL, &job_table, r->job, NULL, r->job->hash);
	check_key(&a);
	check_steps(&a);
	check_children(&a, CHILDREN(r, attempt));
	check_children(&a, CHILDREN(r, draft));
	check_children(&a, CHILDREN(r, critique));
	check_children(&a, CHILDREN(r, issue));
	check_case(&a, r->n_outcome ? r->outcome->head : NULL);
	check_events(&a, r->n_outcome ? r->outcome->head : NULL);
}
