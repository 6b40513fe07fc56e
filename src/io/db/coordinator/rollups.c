/*
 * io/db/coordinator/rollups.c - maintains the daily rollups that keep reports fast. A failure loses
 * nothing, because the jobs stay queued. It also records the cost of probes, which no job has.
 */
#include "rollups.h"

#include "base/os/clock.h"

enum { PAUSE_AFTER_FAILURE_MS = 60000 };

static void update_finish(struct coordinator *f, struct op *op)
{
	const struct pg_rows *n_added = op->rows[0];

	f->rollups_mono_ms = n_added ? 0 : clock_mono_ms() + PAUSE_AFTER_FAILURE_MS;
	if (pg_n(n_added) > 0 && pg_int(n_added, 0, 0) > 0)
		coordinator_update_rollups(f);
}

static const char update_sql[] =
	"select draftmill.try_process_rollup_queue() where draftmill.rollup_is_due()";

static const struct op_kind update = {
	.name = "rollups",
	.statement = {{.name = "coordinator_rollups", .sql = update_sql}},
	.finish = update_finish,
	.once = true,
};

void coordinator_update_rollups(struct coordinator *f)
{
	if (clock_mono_ms() < f->rollups_mono_ms)
		return;
	f->rollups_mono_ms = INT64_MAX; /* until it completes */
	runner_add(&f->reviews, op_new(&update));
}

static const char probe_sql[] =
	"insert into draftmill.probe (worker_id, probe_no, cost_micro_usd, batch, model)"
	" values ($1, $2, $3, nullif($4, ''), $5) on conflict do nothing";

static const struct op_kind record_probe = {
	.name = "record_probe",
	.statement = {{.name = "coordinator_probe", .sql = probe_sql}},
	.once = true,
};

void coordinator_record_probe(struct coordinator *f, struct str batch, struct str model_id,
			      int64_t micro_usd)
{
	const int64_t probe_no = ++f->n_probes;
	struct op *op = op_new(&record_probe, f->worker_id, probe_no, micro_usd);

	op_text(op, batch.n ? batch : STR_OF(""));
	op_text(op, model_id);
	coordinator_queue(f, op);
}
