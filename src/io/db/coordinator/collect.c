/*
 * io/db/coordinator/collect.c - calls the functions of sql/routines/core/provider_batches.sql.
 *
 * An operation that the server rejects is not retried. The claim then ends, and the next one starts
 * again from the stored state.
 */
#include "state.h"

void coordinator_watch_provider_batches(struct coordinator *f, const struct collect_events *events,
					void *owner)
{
	f->collect = (struct collect_work){.events = events, .owner = owner};
}

static void release(struct coordinator *f, bool may_be_more)
{
	f->collect.events->released(f->collect.owner, may_be_more);
}

/* Every operation but the poll begins with the fence, which has result 0. */
static const struct pg_rows *result_of(const struct op *op)
{
	return op->n_answer > 1 ? op->rows[1] : nullptr;
}

/* clang-format off */
#define FENCED(op_name, op_sql, on_result) { \
	.name = op_name, \
	.statement = {{.name = op_name "_fence", .sql = "select draftmill.fence($1)"}, \
		      {.name = op_name, .sql = op_sql}}, \
	.finish = on_result, \
	.once = true}
/* clang-format on */

/* ---- claiming ---- */

static const char claim_sql[] =
	"select provider_batch_no, claim_no, state, name, nullif(batch, ''), model, id, files,"
	"       n_rows, (extract(epoch from sent_at) * 1000)::bigint,"
	"       draftmill.other_provider_batches(p), draftmill.must_cancel(p),"
	"       n_failures > 0 or outage is not null"
	" from draftmill.claim_provider_batch($1, string_to_array($4, e'\\n'), $2::int, $3) p";

static void on_claimed(struct coordinator *f, struct op *op)
{
	static const char *const states[] = {"gathered", "creating", "running", "collected",
					     nullptr};
	enum {
		NO,
		CLAIM_NO,
		STATE,
		NAME,
		BATCH,
		MODEL,
		ID,
		FILES,
		N_ROWS,
		SENT,
		OTHERS,
		CANCEL,
		FAILED
	};
	const struct pg_rows *rows = result_of(op);

	if (!pg_n(rows)) {
		release(f, false);
		return;
	}
	const struct provider_batch claimed = {
		.no = pg_int(rows, 0, NO),
		.claim_no = pg_int(rows, 0, CLAIM_NO),
		.state = (enum provider_batch_state)str_among(pg_text(rows, 0, STATE), states),
		.name = pg_text(rows, 0, NAME),
		.batch = pg_text(rows, 0, BATCH),
		.model = pg_text(rows, 0, MODEL),
		.id = pg_text(rows, 0, ID),
		.files = pg_text(rows, 0, FILES),
		.n_rows = pg_int(rows, 0, N_ROWS),
		.sent_ms = pg_int(rows, 0, SENT),
		.other_ids = pg_text(rows, 0, OTHERS),
		.must_cancel = pg_bool(rows, 0, CANCEL),
		.has_failed = pg_bool(rows, 0, FAILED)};
	f->collect.events->claimed(f->collect.owner, &claimed);
}

static void on_polled(struct coordinator *f, struct op *op)
{
	static const struct op_kind claim = FENCED("claim_provider_batch", claim_sql, on_claimed);
	const struct collect_work *w = &f->collect;

	if (!op->n_answer || !pg_n(op->rows[0])) {
		release(f, false);
		return;
	}
	struct op *next = op_new(&claim, f->worker_id, w->max_rows, w->max_bytes);
	op_text(next, w->providers);
	runner_add(op->runner, next);
}

void coordinator_claim_provider_batch(struct coordinator *f, struct str providers, int64_t max_rows,
				      int64_t max_bytes)
{
	static const struct op_kind poll = {
		.name = "poll_provider_batches",
		.statement = {{.name = "poll_provider_batches",
			       .sql = "select where draftmill.provider_batch_is_due()"}},
		.finish = on_polled,
		.once = true,
	};
	struct op *op = op_new(&poll);

	f->collect.providers = arena_str(op->arena, providers);
	f->collect.max_rows = max_rows;
	f->collect.max_bytes = max_bytes;
	runner_add(&f->reviews, op);
}

/* ---- acting on a claim ---- */

static void on_requests(struct coordinator *f, struct op *op)
{
	const struct pg_rows *rows = result_of(op);

	if (!rows) {
		release(f, false);
		return;
	}
	for (int i = 0; i < pg_n(rows); i++)
		f->collect.events->request(f->collect.owner, pg_int(rows, i, 0),
					   pg_text(rows, i, 1));
	f->collect.events->proceed(f->collect.owner, pg_n(rows));
}

void coordinator_read_batch_requests(struct coordinator *f, const struct provider_batch *p,
				     int64_t after_job_no)
{
	static const struct op_kind read = FENCED(
		"batch_requests", "select * from draftmill.batch_requests($2, $3)", on_requests);

	runner_add(&f->reviews, op_new(&read, f->worker_id, p->no, after_job_no));
}

/* The statement returns whether the claim goes on. */
static void on_changed(struct coordinator *f, struct op *op)
{
	const struct pg_rows *rows = result_of(op);

	if (rows && pg_bool(rows, 0, 0))
		f->collect.events->proceed(f->collect.owner, 0);
	else
		release(f, rows != nullptr);
}

/* clang-format off */
static const struct table result_table = TABLE("result",
	COLUMN(BIGINT, struct batch_result, job_no), COLUMN(INTEGER, struct batch_result, status),
	COLUMN(TEXT, struct batch_result, headers), COLUMN(BYTES, struct batch_result, body),
	COLUMN(BOOLEAN, struct batch_result, whole),
	COLUMN(BIGINT, struct batch_result, cost_micro_usd));
/* clang-format on */

void coordinator_store_batch_results(struct coordinator *f, const struct provider_batch *p,
				     const struct batch_result *result, int n)
{
	static const struct op_kind store = FENCED(
		"store_batch_rows",
		"select draftmill.store_batch_rows($2, $3, $4, $5, $6, $7, $8, $9)", on_changed);
	struct op *op = op_new(&store, f->worker_id, p->no, p->claim_no);

	op_rows(op, &result_table, result, n);
	runner_add(&f->reviews, op);
}

void coordinator_report_provider_batch(struct coordinator *f, const struct provider_batch *p,
				       const struct provider_batch_report *report)
{
	static const struct op_kind apply =
		FENCED("report_provider_batch",
		       "select draftmill.report_provider_batch($2, $3, $4, $5, $6, $7, $8, $9)",
		       on_changed);
	struct op *op = op_new(&apply, f->worker_id, p->no, p->claim_no, report->count,
			       report->cost_micro_usd == ROW_NULL ? -1 : report->cost_micro_usd);

	op_text(op, str_c(report->event));
	op_text(op, report->id);
	op_text(op, report->files);
	op_text(op, report->detail);
	runner_add(&f->reviews, op);
}
