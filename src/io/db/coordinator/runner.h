/*
 * io/db/coordinator/runner.h - runs transactions on the event loop. Apart from the audit trail's
 * group commit, everything that a running worker asks of PostgreSQL is an operation on a runner.
 *
 * A runner is one connection and a queue of operations, which it pipelines in order. An operation
 * is one transaction. It is sent again if the connection breaks or the server reports an error, so
 * it must be idempotent. Once the worker is fenced, nothing is sent and no callback runs.
 *
 * Most operations take one round trip: the statements of their kind, and the commit. An interactive
 * one stays open after those statements, and later operations wait for it. Its `finish` reads the
 * results, adds statements with op_send(), and ends with op_then() or op_commit().
 */
#ifndef DB_COORDINATOR_RUNNER_H
#define DB_COORDINATOR_RUNNER_H

#include "base/os/log.h"
#include "io/db/coordinator/coordinator.h"
#include "io/db/pg/row.h"

#include <sys/queue.h>

enum { OP_STATEMENTS_MAX = 10, OP_PARAMS_MAX = 12 };

struct op;
typedef void op_fn(struct coordinator *, struct op *);

struct op_statement {
	/* It is prepared under this name, with the types of the parameters. NULL ends a list. */
	const char *name;
	const char *sql;
	const struct table *table; /* its columns replace the '@' in @sql; may be NULL */
};

struct op_kind {
	const char *name; /* for the log */
	/* Each of them receives all of the operation's parameters. */
	struct op_statement statement[OP_STATEMENTS_MAX + 1];
	op_fn *finish; /* receives their results; may be NULL */
	/* If the server rejects it, it is not retried, and `finish` runs with NULL results. */
	bool once;
	/* Makes it interactive. If the server rejects it, it is not retried, and this runs. */
	op_fn *rolled_back;
};

struct op {
	STAILQ_ENTRY(op) link;
	const struct op_kind *kind;
	struct runner *runner;
	struct arena *arena; /* holds the operation and its parameters */
	struct pg_param param[OP_PARAMS_MAX];
	int n_param;

	int64_t added_mono_ms;
	int64_t sent_mono_ms;  /* 0: not sent yet */
	op_fn *next;	       /* receives the results of the round trip in flight */
	struct pg_rows **rows; /* those results, by statement */
	int n_answer, cap_answer;
	const struct pg_error *error; /* why it was rolled back, or NULL */

	/* For the operations that a caller waits for. */
	reactor_fn *done;
	drained_fn *drained;
	void *owner;
};

struct runner {
	struct coordinator *coordinator;
	const char *name;		    /* the session is named draftmill-NAME/WORKER_ID */
	void (*lost)(struct coordinator *); /* the connection broke; may be NULL */
	struct pg *pg;			    /* NULL before the first operation */
	STAILQ_HEAD(, op) queue;	    /* in the order sent */
	char why_lost[PG_MESSAGE_BYTES];
	struct log_history warnings; /* since it last connected */
};

/* ---- building an operation ---- */

/* Creates an operation. The extra arguments are its leading bigint parameters. */
#define op_new(kind, ...)                                                                          \
	op_of((kind), sizeof((int64_t[]){__VA_ARGS__}) / sizeof(int64_t), (int64_t[]){__VA_ARGS__})
struct op *op_of(const struct op_kind *, size_t n, const int64_t *param);
/* Copies the text as the next parameter. */
void op_text(struct op *, struct str);
/* Copies an array of @n of the table's structs as the next parameters, one for each column. */
#define op_rows(op, table, array, n) op_rows_of((op), (table), (array), sizeof(*(array)), (n))
void op_rows_of(struct op *, const struct table *, const void *array, size_t row_bytes, int n);

/* ---- continuing an interactive operation, from one of its callbacks ---- */

/* Adds a statement. The extra arguments are its parameters, which are copied. */
#define op_send(op, statement, ...)                                                                \
	op_send_with((op), (statement), (struct pg_param[]){__VA_ARGS__},                          \
		     sizeof((struct pg_param[]){__VA_ARGS__}) / sizeof(struct pg_param))
/* The same for a statement that is used in one place. */
#define OP_SEND(op, name, sql, ...)                                                                \
	op_send(op, (&(struct op_statement){name, sql, nullptr}), __VA_ARGS__)
#define OP_INT(value) pg_param_int8((uint8_t[8]){0}, value)
void op_send_with(struct op *, const struct op_statement *, const struct pg_param *, int n);
/* Adds a statement that inserts an array of @n of the table's structs. */
#define op_insert(op, table, array, n) op_insert_rows((op), (table), (array), sizeof(*(array)), (n))
void op_insert_rows(struct op *, const struct table *, const void *array, size_t row_bytes, int n);
/* Returns one column of such an array as a parameter, which lives as long as the operation. */
struct pg_param op_array(struct op *, const struct column *, const void *array, size_t row_bytes,
			 int n);
/* Both free the last results and send what was added. @next receives the new results. */
void op_then(struct op *, op_fn *next);
void op_commit(struct op *, op_fn *next);

/* ---- the runner ---- */

void runner_init(struct runner *, struct coordinator *, const char *name,
		 void (*lost)(struct coordinator *));
void runner_release(struct runner *);	       /* disconnects, and drops the operations */
void runner_add(struct runner *, struct op *); /* takes ownership; sends it if connected */
void coordinator_queue(struct coordinator *, struct op *); /* adds it to the control runner */
/* Whether an operation of this kind is queued, in flight, or in its callback. */
bool runner_has(const struct runner *, const struct op_kind *);
/* Sends the operations that the server has rejected, and any others that wait. */
void runner_send(struct runner *);
/* The age of its oldest operation, including retries; 0 if it has none or is not connected. */
int64_t runner_waited_ms(const struct runner *);

#endif
