/*
 * io/db/coordinator/runner.c - sends a queue of operations, matches results to them, and retries
 * them.
 */
#include "state.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"

#include <stdio.h>
#include <sys/param.h>

enum { SQL_BYTES_MAX = 8 << 10 };

/* ---- one operation ---- */

static void add_param(struct op *op, struct pg_param param)
{
	if (op->n_param == OP_PARAMS_MAX)
		BUG("%s has more than %d parameters", op->kind->name, op->n_param);
	op->param[op->n_param++] = param;
}

struct op *op_of(const struct op_kind *kind, size_t n, const int64_t *param)
{
	struct arena *a = arena_new();
	struct op *op = arena_alloc(a, sizeof *op);
	op->kind = kind;
	op->arena = a;
	for (size_t i = 0; i < n; i++)
		add_param(op, pg_param_int8(arena_alloc(a, sizeof(param[i])), param[i]));
	return op;
}

void op_text(struct op *op, struct str text)
{
	add_param(op, pg_param_text(arena_str(op->arena, text)));
}

struct pg_param op_array(struct op *op, const struct column *column, const void *array,
			 size_t row_bytes, int n)
{
	const void **row = arena_array(op->arena, const void *, n);
	struct buf bytes = BUF(SIZE_MAX / 2);

	for (int i = 0; i < n; i++)
		row[i] = (const char *)array + (size_t)i * row_bytes;
	row_array(&bytes, column, row, n);
	return (struct pg_param){row_array_oid(column), arena_take(op->arena, &bytes)};
}

void op_rows_of(struct op *op, const struct table *table, const void *array, size_t row_bytes,
		int n)
{
	for (int i = 0; i < table->n_column; i++)
		add_param(op, op_array(op, &table->column[i], array, row_bytes, n));
}

void op_send_with(struct op *op, const struct op_statement *s, const struct pg_param *param, int n)
{
	struct buf sql = BUF(SQL_BYTES_MAX);
	const char *at = s->table ? strchr(s->sql, '@') : nullptr;
	if (at) {
		buf_put(&sql, s->sql, (size_t)(at - s->sql));
		row_columns(&sql, s->table);
		buf_puts(&sql, at + 1);
	}
	pg_send(op->runner->pg, s->name, at ? sql.p : s->sql, param, n);
	buf_release(&sql);
}

void op_insert_rows(struct op *op, const struct table *table, const void *array, size_t row_bytes,
		    int n)
{
	struct pg_param *param = arena_array(op->arena, struct pg_param, table->n_column);
	struct buf sql = BUF(SQL_BYTES_MAX);

	for (int i = 0; i < table->n_column; i++)
		param[i] = op_array(op, &table->column[i], array, row_bytes, n);
	row_insert(&sql, table);
	pg_send(op->runner->pg, table->name, sql.p, param, table->n_column);
	buf_release(&sql);
}

static void drop_answers(struct op *op)
{
	for (int i = 0; i < op->n_answer; i++) {
		pg_rows_free(op->rows[i]);
		op->rows[i] = nullptr;
	}
	op->n_answer = 0;
}

void op_then(struct op *op, op_fn *next)
{
	drop_answers(op);
	op->next = next;
	pg_sync(op->runner->pg);
}

void op_commit(struct op *op, op_fn *next)
{
	pg_send(op->runner->pg, nullptr, "commit", nullptr, 0);
	op_then(op, next);
}

static void start(struct op *op)
{
	op->sent_mono_ms = clock_mono_ms();
	op->error = nullptr;
	if (op->kind->rolled_back)
		pg_send(op->runner->pg, nullptr, "begin isolation level read committed", nullptr,
			0);
	for (const struct op_statement *s = op->kind->statement; s->name; s++)
		op_send_with(op, s, op->param, op->n_param);
	op_then(op, op->kind->finish);
}

static void roll_back(struct op *op, const struct pg_error *error)
{
	op->error = memcpy(arena_alloc(op->arena, sizeof(*error)), error, sizeof(*error));
	pg_send(op->runner->pg, nullptr, "rollback", nullptr, 0);
	op_then(op, op->kind->rolled_back);
}

/* ---- the connection ---- */

static void free_first(struct runner *r)
{
	struct op *op = STAILQ_FIRST(&r->queue);

	STAILQ_REMOVE_HEAD(&r->queue, link);
	drop_answers(op);
	free(op->rows);
	arena_free(op->arena);
}

static void on_up(void *owner)
{
	struct runner *r = owner;

	r->warnings = (struct log_history){0};
	log_info("coordinator_up", L_INT("worker_id", r->coordinator->worker_id),
		 L_STR("connection", r->name));
	runner_send(r);
}

static void on_down(void *owner, const char *why)
{
	struct runner *r = owner;
	struct op *op;

	snprintf(r->why_lost, sizeof(r->why_lost), "%s", why);
	log_warn_if_new(&r->warnings, "coordinator_down",
			L_INT("worker_id", r->coordinator->worker_id), L_STR("connection", r->name),
			L_STR("reason", why));
	STAILQ_FOREACH(op, &r->queue, link)
		op->sent_mono_ms = 0; /* Resend, although it may have committed. */
	if (r->lost)
		r->lost(r->coordinator);
}

static void on_answer(void *owner, struct pg_rows *rows)
{
	struct runner *r = owner;
	struct op *op = STAILQ_FIRST(&r->queue);

	mem_grow(op->rows, op->n_answer, op->cap_answer);
	op->rows[op->n_answer++] = rows;
}

static void on_synced(void *owner, const struct pg_error *error)
{
	struct runner *r = owner;
	struct op *op = STAILQ_FIRST(&r->queue);
	const struct op_kind *kind = op->kind;

	if (error && strcmp(error->sqlstate, PG_FENCED) == 0)
		coordinator_fence(r->coordinator, error->text);
	if (r->coordinator->fenced) {
		free_first(r);
		return;
	}
	if (error && kind->rolled_back && !op->error) {
		roll_back(op, error);
		return;
	}
	if (error && !kind->rolled_back) {
		log_warn_if_new(&r->warnings, "coordinator_error", L_STR("operation", kind->name),
				L_STR("sqlstate", error->sqlstate), L_STR("message", error->text));
		drop_answers(op);
		if (!kind->once) { /* Errors such as a lock timeout are transient. */
			op->sent_mono_ms = 0;
			STAILQ_REMOVE_HEAD(&r->queue, link);
			STAILQ_INSERT_TAIL(&r->queue, op, link);
			return;
		}
	}
	op_fn *next = op->next;
	op->next = nullptr;
	if (next)
		next(r->coordinator, op);
	if (op->next)
		return; /* It has begun another round trip. */
	free_first(r);
	if (kind->rolled_back)
		runner_send(r);
}

void runner_send(struct runner *r)
{
	struct op *op;

	STAILQ_FOREACH(op, &r->queue, link) {
		if (!op->sent_mono_ms && pg_is_up(r->pg) && !r->coordinator->fenced)
			start(op);
		if (op->kind->rolled_back)
			break;
	}
}

void runner_add(struct runner *r, struct op *op)
{
	static const struct pg_events events = {on_up, on_down, on_answer, on_synced};
	const struct coordinator *f = r->coordinator;
	char name[64];

	if (!r->pg) {
		snprintf(name, sizeof(name), "draftmill-%s/%lld", r->name, (long long)f->worker_id);
		r->pg = pg_open(f->reactor, f->conninfo, name, &events, r);
	}
	op->runner = r;
	op->added_mono_ms = clock_mono_ms();
	STAILQ_INSERT_TAIL(&r->queue, op, link);
	runner_send(r);
}

void coordinator_queue(struct coordinator *f, struct op *op)
{
	runner_add(&f->control, op);
}

bool runner_has(const struct runner *r, const struct op_kind *kind)
{
	const struct op *op;

	STAILQ_FOREACH(op, &r->queue, link)
		if (op->kind == kind)
			return true;
	return false;
}

int64_t runner_waited_ms(const struct runner *r)
{
	const int64_t now_ms = clock_mono_ms();
	const struct op *op;
	int64_t ms = 0;

	STAILQ_FOREACH(op, &r->queue, link)
		ms = MAX(ms, now_ms - op->added_mono_ms);
	return ms && pg_is_up(r->pg) ? ms : 0;
}

void runner_init(struct runner *r, struct coordinator *f, const char *name,
		 void (*lost)(struct coordinator *))
{
	*r = (struct runner){.coordinator = f, .name = name, .lost = lost};
	STAILQ_INIT(&r->queue);
}

void runner_release(struct runner *r)
{
	pg_free(r->pg);
	r->pg = nullptr;
	while (!STAILQ_EMPTY(&r->queue))
		free_first(r);
}
