/*
 * db/fleet/op.c - the fleet's queue of operations: sends them, matches results to them, and retries
 * them after a failure.
 */
#include "op.h"

#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"

enum { SQL_BYTES_MAX = 8 << 10, ARRAY_BYTES_MAX = 16 << 20 };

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

void op_array(struct op *op, const struct column *column, const void *const *row, int n)
{
	struct buf array = BUF(ARRAY_BYTES_MAX);
	row_array(&array, column, row, n);
	if (array.full)
		BUG("%s with an array of more than %d bytes", op->kind->name, ARRAY_BYTES_MAX);
	add_param(op, (struct pg_param){0, arena_take(op->arena, &array)});
}

static void send_statement(struct fleet *f, const struct op *op, const struct op_statement *s)
{
	struct buf sql = BUF(SQL_BYTES_MAX);
	const char *at = s->table ? strchr(s->sql, '@') : NULL;
	if (at) {
		buf_put(&sql, s->sql, (size_t)(at - s->sql));
		row_columns(&sql, s->table);
		buf_puts(&sql, at + 1);
	} else {
		buf_puts(&sql, s->sql);
	}
	pg_send(f->pg, s->name, sql.p, op->param, op->n_param);
	buf_release(&sql);
}

static void drop_answers(struct op *op)
{
	while (op->n_answer)
		pg_rows_free(op->rows[--op->n_answer]);
}

static void op_free(struct op *op)
{
	drop_answers(op);
	arena_free(op->arena);
}

static void send_op(struct fleet *f, struct op *op)
{
	drop_answers(op);
	op->sent_mono_ms = clock_mono_ms();
	for (const struct op_statement *s = op->kind->statement; s->name; s++)
		send_statement(f, op, s);
	pg_sync(f->pg);
}

/* ---- the queue ---- */

void op_queue_release(struct op_queue *q)
{
	struct op *op;
	while ((op = STAILQ_FIRST(q))) {
		STAILQ_REMOVE_HEAD(q, link);
		op_free(op);
	}
}

void fleet_send(struct fleet *f)
{
	struct op *op;
	STAILQ_FOREACH(op, &f->queue, link) {
		if (!op->sent_mono_ms && pg_is_up(f->pg) && !f->fenced)
			send_op(f, op);
	}
}

void fleet_queue(struct fleet *f, struct op *op)
{
	STAILQ_INSERT_TAIL(&f->queue, op, link);
	fleet_send(f);
}

/* ---- the connection ---- */

static void on_up(void *owner)
{
	struct fleet *f = owner;
	log_info("fleet_up", L_INT("worker_id", f->worker_id));
	fleet_find_lost_rows_soon(f);
	fleet_send(f);
}

static void on_down(void *owner, const char *why)
{
	struct fleet *f = owner;
	log_warn("fleet_down", L_INT("worker_id", f->worker_id), L_STR("reason", why));
	f->last_heartbeat_mono_ms = 0;
	struct op *op;
	STAILQ_FOREACH(op, &f->queue, link)
		op->sent_mono_ms = 0; /* Resend, although it may have committed. */
}

static void on_answer(void *owner, struct pg_rows *rows)
{
	struct fleet *f = owner;
	struct op *op = STAILQ_FIRST(&f->queue);

	op->rows[op->n_answer++] = rows;
}

/* Errors such as a lock timeout are transient, so the operation is retried. */
static void on_synced(void *owner, const struct pg_error *error)
{
	struct fleet *f = owner;
	struct op *op = STAILQ_FIRST(&f->queue);
	STAILQ_REMOVE_HEAD(&f->queue, link);
	if (error && strcmp(error->sqlstate, PG_FENCED) == 0)
		fleet_fence(f, error->text);
	else if (error)
		log_warn("fleet_error", L_STR("message", op->kind->name),
			 L_STR("sqlstate", error->sqlstate), L_STR("message", error->text));
	if (error)
		drop_answers(op);
	if (error && !f->fenced && !op->kind->once) {
		op->sent_mono_ms = 0;
		STAILQ_INSERT_TAIL(&f->queue, op, link);
		return;
	}
	if (op->kind->finish && !f->fenced)
		op->kind->finish(f, op);
	op_free(op);
}

const struct pg_events fleet_connection = {on_up, on_down, on_answer, on_synced};
