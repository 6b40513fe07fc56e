/*
 * io/db/verify/trail.c - verifies the audit trail job by job. Each table is read through a cursor
 * in job number order, so only one job is in memory at a time.
 *
 * A long snapshot would keep vacuum from cleaning the queues, so each chunk of jobs has its own.
 * Every check concerns one job or one batch, and sees all of the database in a single snapshot, so
 * whatever commits between two chunks cannot look like an error.
 */
#include "private.h"

#include "base/core/memory.h"
#include "io/db/pg/row.h"
#include "io/db/query.h"

enum { TEXT_BYTES_MAX = 1024, RESULT_BYTES_MAX = 256 << 20 };

void verify_error(void *owner, int64_t step_no, const char *table, const char *what)
{
	struct verify *v = owner;

	if (++v->n_errors > VERIFY_ERRORS_LISTED)
		return;
	json_open(&v->out, nullptr, '{');
	json_put_str(&v->out, "job_no",
		     v->job_no == ROW_NULL ? str_c(nullptr) : arena_int(v->arena, v->job_no));
	json_put_str(&v->out, "id", v->id.p ? str_cut(v->id, TEXT_BYTES_MAX) : v->id);
	if (step_no == ROW_NULL)
		json_put_null(&v->out, "step_no");
	else
		json_put_int(&v->out, "step_no", step_no);
	json_put_str(&v->out, "table", str_c(table));
	json_put_str(&v->out, "what", str_cut(str_c(what), TEXT_BYTES_MAX));
	json_close(&v->out, '}');
}

/* ---- the scope ---- */

static enum status find_scope(struct verify *v, struct err *err)
{
	const struct verify_scope *s = v->scope;
	struct pg_rows *rows;
	int64_t number;
	enum status status;

	if (s->job_no) {
		v->range = (struct job_range){
			.is_limited = true,
			.low = s->job_no,
			.high = s->job_no,
			.numbers = arena_printf(v->arena, "{%lld}", (long long)s->job_no).p};
		return ST_OK;
	}
	if (s->job) {
		const bool is_number = str_to_int(str_c(s->job), 0, INT64_MAX, &number);
		const char *param[] = {s->job, s->source, is_number ? s->job : nullptr,
				       s->n_newest ? arena_int(v->arena, s->n_newest).p : nullptr};
		status = pg_query(v->pg, SQL(verify_job), param, 4, &rows, err);
	} else if (s->batch) {
		status = pg_query(v->pg, SQL(verify_batch), &s->batch, 1, &rows, err);
	} else if (s->month) {
		status = pg_query(v->pg, SQL(verify_month), &s->month, 1, &rows, err);
	} else {
		return ST_OK;
	}
	if (status != ST_OK)
		return status;
	v->range.is_limited = true;
	v->range.low = pg_int(rows, 0, 0);
	v->range.high = pg_int(rows, 0, 1);
	v->range.numbers = arena_str(v->arena, pg_text(rows, 0, 2)).p;
	v->range.is_scattered = s->job && v->range.low < v->range.high;
	pg_rows_free(rows);
	return ST_OK;
}

/* ---- months without partitions ---- */

enum { MONTH_LOW, MONTH_HIGH, MONTH_NAME, MONTH_DROPPED_BY, MONTH_DROPPED_AT };

/* A month that vanished without a record is one error, instead of one for each of its jobs. */
static enum status check_months(struct verify *v, struct err *err)
{
	const char *param[] = {arena_int(v->arena, v->range.low).p,
			       arena_int(v->arena, v->range.high).p};

	pg_rows_free(v->missing_months);
	const enum status status =
		pg_query(v->pg, SQL(verify_missing_months), param, 2, &v->missing_months, err);

	v->job_no = ROW_NULL;
	v->id = str_c(nullptr);
	for (int i = 0; v->is_last_chunk && status == ST_OK && i < pg_n(v->missing_months); i++)
		if (!pg_text(v->missing_months, i, MONTH_DROPPED_BY).p)
			verify_error(v, ROW_NULL, job_table.name,
				     arena_printf(v->arena,
						  "the month %s is missing, and `draftmill prune` "
						  "did not drop it",
						  pg_text(v->missing_months, i, MONTH_NAME).p)
					     .p);
	return status;
}

static bool is_in_missing_month(const struct verify *v)
{
	for (int i = 0; i < pg_n(v->missing_months); i++)
		if (v->job_no >= pg_int(v->missing_months, i, MONTH_LOW) &&
		    v->job_no < pg_int(v->missing_months, i, MONTH_HIGH))
			return true;
	return false;
}

static void put_dropped_months(struct verify *v)
{
	const struct pg_rows *rows = v->missing_months;

	json_open(&v->out, "dropped_months", '[');
	for (int i = 0; i < pg_n(rows); i++) {
		if (!pg_text(rows, i, MONTH_DROPPED_BY).p)
			continue;
		json_open(&v->out, nullptr, '{');
		json_put_str(&v->out, "month", pg_text(rows, i, MONTH_NAME));
		json_put_str(&v->out, "login", pg_text(rows, i, MONTH_DROPPED_BY));
		json_put_str(&v->out, "at", pg_text(rows, i, MONTH_DROPPED_AT));
		json_close(&v->out, '}');
	}
	json_close(&v->out, ']');
}

/* ---- the chains ---- */

#define X(name, number, order) TABLE_##name,
enum { AUDITED_TABLES(X) N_TABLES };
#undef X

#define X(name, number, order) {&name##_table, sizeof(struct name##_row), number, order},
static const struct audited {
	const struct table *table;
	size_t row_bytes;
	const char *number, *order;
} audited[N_TABLES] = {AUDITED_TABLES(X)};
#undef X

static int64_t number_at(const struct audited *t, const struct cursor *c)
{
	return pg_int(c->rows, c->at, t->table->n_column);
}

/* Sets v->job_no to the lowest number left in any table or on the topic. Returns false if
 * there is none. */
static bool find_next_job(struct verify *v, const struct cursor cursor[N_TABLES])
{
	bool found = results_next_job(&v->results, &v->job_no) &&
		     (v->job_no <= v->chunk.high || v->is_last_chunk);

	for (int i = 0; i < N_TABLES; i++) {
		if (cursor_has_row(&cursor[i]) &&
		    (!found || number_at(&audited[i], &cursor[i]) < v->job_no)) {
			v->job_no = number_at(&audited[i], &cursor[i]);
			found = true;
		}
	}
	return found;
}

static enum status check_job(struct verify *v, struct cursor cursor[N_TABLES], struct arena *a,
			     struct err *err)
{
	struct str read[N_TABLES]; /* arrays of the tables' structs */
	enum status status = ST_OK;

	for (int i = 0; i < N_TABLES; i++) {
		const struct audited *t = &audited[i];
		struct cursor *c = &cursor[i];
		struct buf array = BUF(PTRDIFF_MAX);
		void *row = arena_alloc(a, t->row_bytes);

		while (status == ST_OK && cursor_has_row(c) && number_at(t, c) == v->job_no) {
			row_read(t->table, c->rows, c->at, a, row);
			buf_put(&array, row, t->row_bytes);
			v->n_rows++;
			status = cursor_next(c, err);
		}
		read[i] = arena_take(a, &array);
	}
	if (status != ST_OK)
		return status;

	struct audit_rows rows = {.job_no = v->job_no, .month_is_dropped = is_in_missing_month(v)};
#define X(name, number, order)                                                                     \
	rows.name = (const void *)read[TABLE_##name].p;                                            \
	rows.n_##name = (int)(read[TABLE_##name].n / sizeof(*rows.name));
	AUDITED_TABLES(X)
#undef X
	v->id = rows.n_job ? rows.job->id : str_c(nullptr);
	v->n_jobs += rows.n_job;
	v->n_dead_letters += rows.n_dead_letter;
	v->n_erased += rows.n_erasure && rows.n_job + rows.n_dead_letter > 0;
	audit_job(&rows, verify_error, v);
	if (v->scope->cluster)
		results_compare(v, &rows);
	return ST_OK;
}

static enum status check_chains(struct verify *v, struct err *err)
{
	struct cursor cursor[N_TABLES] = {0};
	enum status status = ST_OK;

	for (int i = 0; i < N_TABLES && status == ST_OK; i++)
		status = cursor_open_table(&cursor[i], v->pg, audited[i].table, audited[i].number,
					   audited[i].order, &v->chunk, err);
	while (status == ST_OK && find_next_job(v, cursor)) {
		struct arena *a = arena_new();
		status = check_job(v, cursor, a, err);
		arena_free(a);
	}
	for (int i = 0; i < N_TABLES; i++)
		cursor_release(&cursor[i]);
	return status;
}

/* ---- the checks in SQL ---- */

/* Reports each row of a cursor whose opening returned @status, and releases the cursor. */
static enum status report_violations(struct verify *v, struct cursor *c, enum status status,
				     struct err *err)
{
	for (; status == ST_OK && cursor_has_row(c); status = cursor_next(c, err)) {
		v->job_no = pg_int(c->rows, c->at, VIOLATION_JOB_NO);
		v->id = pg_text(c->rows, c->at, VIOLATION_ID);
		verify_error(v, pg_int(c->rows, c->at, VIOLATION_STEP_NO),
			     pg_text(c->rows, c->at, VIOLATION_TABLE).p,
			     pg_text(c->rows, c->at, VIOLATION_TEXT).p);
	}
	cursor_release(c);
	return status;
}

/* Checks what people did; see sql/routines/base/chain.sql. A batch belongs to no month, so all
 * batches are checked with each month, in its first chunk. */
static enum status check_links(struct verify *v, struct err *err)
{
	const char *param[] = {arena_int(v->arena, v->chunk.low).p,
			       arena_int(v->arena, v->chunk.high).p, v->chunk.numbers,
			       v->scope->batch, v->chunk.low == v->range.low ? "true" : "false"};
	struct cursor c = {0};
	const enum status status =
		cursor_open(&c, v->pg, "links", SQL(verify_links), param, 5, err);

	return report_violations(v, &c, status, err);
}

static enum status check_approvals(struct verify *v, struct err *err)
{
	enum { JOB_NO, ID, BOTH_JOBS };
	const char *param[] = {arena_int(v->arena, v->chunk.low).p,
			       arena_int(v->arena, v->chunk.high).p, v->chunk.numbers};
	struct cursor c = {0};
	enum status status =
		cursor_open(&c, v->pg, "approvals", SQL(verify_approvals), param, 3, err);

	for (; status == ST_OK && cursor_has_row(&c); status = cursor_next(&c, err)) {
		struct arena *a = arena_new();
		const char *error = v->scope->check_approval(a, pg_text(c.rows, c.at, BOTH_JOBS));

		v->job_no = pg_int(c.rows, c.at, JOB_NO);
		v->id = pg_text(c.rows, c.at, ID);
		if (error)
			verify_error(v, ROW_NULL, job_table.name, error);
		arena_free(a);
	}
	cursor_release(&c);
	return status;
}

static enum status check_invariants(struct verify *v, struct err *err)
{
	struct cursor c = {0};
	enum status status = snapshot_save(v->pg, err);

	if (status == ST_OK)
		status = cursor_open_violations(&c, v->pg, &v->chunk, err);
	status = report_violations(v, &c, status, err);
	if (status == ST_OK)
		status = check_approvals(v, err);
	if (status != ST_INVALID || !v->n_errors)
		return status;
	/* A tampered row can make the query fail. Still report the errors found so far. */
	v->job_no = ROW_NULL;
	v->id = str_c(nullptr);
	err_at(err, "the invariants could not be checked: ");
	verify_error(v, ROW_NULL, nullptr, err->text);
	return snapshot_restore(v->pg, err);
}

/* ---- chunks ---- */

#define CHUNK_JOBS "10000" /* they take a few seconds */

static enum status begin_snapshot(struct verify *v, struct err *err)
{
	const enum status status = snapshot_begin(v->pg, err);

	return status == ST_OK ? pg_script(v->pg, SQL(verify_prepare), err) : status;
}

static enum status check_chunk(struct verify *v, bool is_only, struct err *err)
{
	enum status status = check_months(v, err);

	if (status == ST_OK && v->scope->cluster)
		status = results_update_ends(v, err);
	if (status == ST_OK)
		status = check_chains(v, err);
	if (status == ST_OK)
		status = check_links(v, err);
	if (status == ST_OK && !is_only)
		status = pg_script(v->pg, SQL(verify_by_lookups), err);
	v->chunk.has_null = v->is_last_chunk && !is_only && !v->range.is_limited;
	return status == ST_OK ? check_invariants(v, err) : status;
}

/* The chunks leave no gaps, so the last one also has the jobs that were stored meanwhile. */
static enum status check_chunks(struct verify *v, const struct pg_rows *chunks, struct err *err)
{
	enum { HIGH, NUMBERS, N_JOBS };
	int64_t n_done = 0, n_jobs = 0;
	enum status status = ST_OK;

	v->chunk = v->range;
	v->is_last_chunk = true;
	if (pg_n(chunks) <= 1)
		return check_chunk(v, true, err);
	for (int i = 0; i < pg_n(chunks); i++)
		n_jobs += pg_int(chunks, i, N_JOBS);
	for (int i = 0; i < pg_n(chunks) && status == ST_OK; i++) {
		v->is_last_chunk = i == pg_n(chunks) - 1;
		v->chunk = (struct job_range){.is_limited = true,
					      .low = i ? v->chunk.high + 1 : v->range.low,
					      .high = v->is_last_chunk ? v->range.high
								       : pg_int(chunks, i, HIGH),
					      .numbers = pg_text(chunks, i, NUMBERS).p,
					      .is_scattered = v->range.is_scattered};
		status = snapshot_end(v->pg, err);
		if (status == ST_OK)
			status = begin_snapshot(v, err);
		if (status == ST_OK)
			status = check_chunk(v, false, err);
		n_done += pg_int(chunks, i, N_JOBS);
		if (status == ST_OK && v->scope->progress)
			v->scope->progress(v->scope->owner, n_done, n_jobs);
	}
	return status;
}

/* ---- the result ---- */

static void put_counts(struct verify *v)
{
	json_put_int(&v->out, "n_errors", v->n_errors);
	json_put_int(&v->out, "n_rows", v->n_rows);
	json_put_int(&v->out, "n_jobs", v->n_jobs);
	json_put_int(&v->out, "n_dead_letters", v->n_dead_letters);
	json_put_int(&v->out, "n_erased", v->n_erased);
	if (!v->scope->cluster)
		return;
	json_open(&v->out, "results", '{');
	json_put_str(&v->out, "topic", str_c(v->scope->results_topic));
	json_put_int(&v->out, "n_events", v->results.n_compared);
	json_put_int(&v->out, "n_expired", v->results.n_expired);
	results_put_affected(&v->results, &v->out);
	json_close(&v->out, '}');
}

enum status verify_run(struct pg *pg, const struct verify_scope *scope, struct json **out,
		       struct err *err)
{
	struct buf text = BUF(RESULT_BYTES_MAX);
	struct pg_rows *chunks = nullptr;
	struct verify v = {.arena = arena_new(),
			   .pg = pg,
			   .scope = scope,
			   .range = {.low = INT64_MIN, .high = INT64_MAX},
			   .job_no = ROW_NULL,
			   .out = {.buf = &text}};

	json_open(&v.out, nullptr, '{');
	json_open(&v.out, "errors", '[');
	enum status status = scope->cluster ? results_begin(&v, err) : ST_OK;
	if (status == ST_OK)
		status = begin_snapshot(&v, err);
	if (status == ST_OK)
		status = find_scope(&v, err);
	if (status == ST_OK && !scope->job_no)
		status = pg_query(pg, SQL(verify_chunks),
				  QUERY_PARAMS(arena_int(v.arena, v.range.low).p,
					       arena_int(v.arena, v.range.high).p, v.range.numbers,
					       CHUNK_JOBS),
				  &chunks, err);
	if (status == ST_OK && scope->cluster)
		status = results_read(&v, err);
	if (status == ST_OK)
		status = check_chunks(&v, chunks, err);
	json_close(&v.out, ']');
	if (status == ST_OK)
		put_dropped_months(&v);
	put_counts(&v);
	json_close(&v.out, '}');
	if (status == ST_OK && json_read(buf_view(&text), out, err) != JSON_OK)
		BUG("verify produced invalid JSON: %s", err->text);
	buf_release(&text);
	pg_rows_free(chunks);
	pg_rows_free(v.missing_months);
	free(v.results.event);
	arena_free(v.arena);
	return status;
}
