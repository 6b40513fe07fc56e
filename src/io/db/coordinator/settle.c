/*
 * io/db/coordinator/settle.c - stores the events and the next round of a settled review or output.
 */
#include "settle.h"

void op_add_events(struct coordinator *f, struct op *op, const struct outbox_row *event, int n)
{
	static const struct column job_no = COLUMN(BIGINT, struct outbox_row, job_no),
				   kind = COLUMN(TEXT, struct outbox_row, kind);

	if (n == 0)
		return;
	op_insert(op, &outbox_table, event, n);
	OP_SEND(op, "queue",
		"insert into draftmill.queue (job_no, kind, worker_id)"
		" select unnest($1), unnest($2), $3",
		op_array(op, &job_no, event, sizeof(*event), n),
		op_array(op, &kind, event, sizeof(*event), n), OP_INT(f->worker_id));
}

void op_add_round(struct op *op, const struct round *round)
{
	op_insert(op, &key_table, &round->key, 1);
	op_insert(op, &job_table, &round->job, 1);
	OP_SEND(op, "queue_round", "insert into draftmill.queue (job_no, kind) values ($1, 'run')",
		OP_INT(round->job.job_no));
}
