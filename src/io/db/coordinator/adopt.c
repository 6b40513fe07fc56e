/*
 * io/db/coordinator/adopt.c - takes over the queue rows that have no owner: orphans and due parked
 * jobs.
 *
 * They are counted as often as the heartbeat is sent. If there are any, and the worker has memory
 * for them, one transaction makes some of them ours, and load.c loads those. If its acknowledgment
 * is lost, lost_rows.c finds them.
 */
#include "adopt.h"
#include "load.h"
#include "rollups.h"

#include "base/os/clock.h"
#include "base/os/log.h"

#include <stdlib.h>

enum { ORPHANS_MAX = 10000 }; /* that are counted */
enum { EVENTS_MAX = 256, COUNT_PARKED_MS = 5000 };

/* clang-format off */
static const struct table blocked_table = TABLE("blocked",
	COLUMN(TEXT, struct park_row, reason), COLUMN(TEXT, struct park_row, batch),
	COLUMN(TEXT, struct park_row, name), COLUMN(BIGINT, struct park_row, variant));
/* clang-format on */

/* Adds the worker's blocked keys as the next four parameters, and returns the operation. */
static struct op *op_with_blocked_keys(struct coordinator *f, struct op *op)
{
	struct park_keys keys = {.arena = op->arena};

	if (f->events.blocked_keys)
		f->events.blocked_keys(f->owner, &keys);
	op_rows(op, &blocked_table, keys.row, keys.n);
	free(keys.row);
	return op;
}

/* ---- counting ---- */

static void orphans_finish(struct coordinator *f, struct op *op)
{
	f->n_orphans = pg_int(op->rows[0], 0, 0);
	f->orphan_events = pg_bool(op->rows[0], 0, 1);
	f->is_rerun_due = pg_bool(op->rows[0], 0, 2);
}

/* $1: this worker; $2: count limit; $3-$6: blocked keys. It also names the session, which was
 * opened without the worker's id. */
static const char orphans_sql[] =
	"select"
	"    draftmill.count_due_jobs($3, $4, $5, $6, $2) as n_orphans,"
	"    exists (select from draftmill.queue where not_after <= now())"
	"    or exists (select from draftmill.queue"
	"               where worker_id is null and parked_for is null"
	"                 and (kind = 'run') is false),"
	"    exists (select from draftmill.open_reruns() where due_at <= now()),"
	"    set_config('application_name', 'draftmill-control/' || $1, false)";

static const struct op_kind count_orphans = {
	.name = "count_orphans",
	.statement = {{.name = "coordinator_count_orphans", .sql = orphans_sql}},
	.finish = orphans_finish,
};

void coordinator_count_orphans(struct coordinator *f)
{
	if (!runner_has(&f->control, &count_orphans))
		coordinator_queue(f, op_with_blocked_keys(
					     f, op_new(&count_orphans, f->worker_id, ORPHANS_MAX)));
}

int64_t coordinator_n_orphans(const struct coordinator *f)
{
	return f->n_orphans + f->loader.list.n - f->loader.next + f->loader.n_asked;
}

bool coordinator_take_due_rerun(struct coordinator *f)
{
	const bool was_due = f->is_rerun_due;

	f->is_rerun_due = false;
	return was_due;
}

void coordinator_add_orphan(struct coordinator *f)
{
	f->n_orphans++;
}

static void parked_finish(struct coordinator *f, struct op *op)
{
	f->n_parked = pg_int(op->rows[0], 0, 0);
	f->review_backlog.n_open = pg_int(op->rows[0], 0, 3);
	f->review_backlog.oldest_ms = pg_int(op->rows[0], 0, 4);
	f->email_backlog = (struct email_backlog){.n_queued = pg_int(op->rows[0], 0, 5),
						  .stalled_ms = pg_int(op->rows[0], 0, 6),
						  .n_senders = pg_int(op->rows[0], 0, 7),
						  .n_paused = pg_int(op->rows[0], 0, 8)};
	f->job_backlog.n_unfinished = pg_int(op->rows[0], 0, 9);
	f->job_backlog.oldest_ms = pg_int(op->rows[0], 0, 10);
	f->count_parked_mono_ms = clock_mono_ms() + COUNT_PARKED_MS;
	if (pg_bool(op->rows[0], 0, 1))
		coordinator_update_rollups(f);
	if (f->events.batch_api_outages)
		f->events.batch_api_outages(f->owner, pg_text(op->rows[0], 0, 2));
}

/* $1 to $4: blocked keys. The other columns are included because they are needed at the same
 * interval. */
static const char parked_sql[] =
	"select draftmill.count_parked_jobs() + draftmill.count_blocked_batch_calls(),"
	"    draftmill.rollup_is_due(), draftmill.batch_api_outages(), n_open, r.oldest_ms,"
	"    n_queued, stalled_ms, n_senders, n_paused, j.n_jobs, j.oldest_ms"
	" from draftmill.review_backlog() r, draftmill.email_backlog(),"
	"    draftmill.job_backlog($1, $2, $3, $4) j";

static const struct op_kind count_parked = {
	.name = "count_parked",
	.statement = {{.name = "coordinator_parked", .sql = parked_sql}},
	.finish = parked_finish,
};

void coordinator_count_parked(struct coordinator *f)
{
	if (clock_mono_ms() < f->count_parked_mono_ms)
		return;
	f->count_parked_mono_ms = INT64_MAX; /* until it completes */
	coordinator_queue(f, op_with_blocked_keys(f, op_new(&count_parked)));
}

int64_t coordinator_n_parked(const struct coordinator *f)
{
	return f->n_parked;
}

struct job_backlog coordinator_job_backlog(const struct coordinator *f)
{
	return f->job_backlog;
}

struct review_backlog coordinator_review_backlog(const struct coordinator *f)
{
	return f->review_backlog;
}

struct email_backlog coordinator_email_backlog(const struct coordinator *f)
{
	return f->email_backlog;
}

/* ---- adopting ---- */

static void adopt_finish(struct coordinator *f, struct op *op)
{
	const struct pg_rows *rows = op->rows[1]; /* Result 0 is from the fence. */
	struct queue_list *l = &f->loader.list;
	int n_adopted = 0;

	queue_list_init(l, pg_n(rows));
	for (int i = 0; i < pg_n(rows); i++)
		queue_list_add(l, rows, i);
	for (int i = 0; i < l->n; i++) {
		if (f->n_orphans > 0 && str_is(l->row[i].kind, "run"))
			f->n_orphans--;
		if (!l->row[i].is_in_lane)
			n_adopted++;
	}
	if (l->n == 0) { /* a later count will report any new ones */
		f->orphan_events = false;
		if (f->is_adopting_jobs)
			f->n_orphans = 0;
	}
	if (n_adopted)
		log_info("orphans_adopted", L_INT("n", n_adopted));
	load_next(f);
}

/*
 * $1: this worker; $2: the job limit; $3: the event limit; $4 to $7: blocked keys.
 * The selected rows are locked, so their ctids are stable until the update. Parked jobs load in
 * random order, because the first may be used to test a model and bad jobs tend to be adjacent.
 */
static const char adopt_sql[] =
	"with job as (select unnest(draftmill.lock_orphans(true, $2))),"
	" parked as ("
	"    select ctid from draftmill.queue"
	"    where job_no = any(array(select unnest("
	"              draftmill.lock_due_jobs($4, $5, $6, $7, $2 - (select count(*) from job)))))"
	"      and kind = 'run' and worker_id is null"
	"    for update skip locked),"
	" event as (select unnest(draftmill.lock_orphans(false, $3))),"
	" mine as ("
	"    update draftmill.queue"
	"    set worker_id = $1, parked_for = null, not_after = null, job_batch = null"
	"    where ctid = any(array(table job) || array(table parked) || array(table event))"
	"    returning job_no, kind, parked_rank, parked_until)"
	" select job_no, kind, parked_rank >= 0 from mine"
	" order by case when parked_until is null then 0 else random() end, job_no, kind";

static const struct op_kind adopt = {
	.name = "adopt",
	.statement = {{.name = "coordinator_fence", .sql = "select draftmill.fence($1)"},
		      {.name = "coordinator_adopt", .sql = adopt_sql}},
	.finish = adopt_finish,
};

void coordinator_adopt(struct coordinator *f, int n_jobs)
{
	if (f->loader.waits_for_memory)
		load_next(f);
	const bool has_work = (n_jobs > 0 && f->n_orphans) || f->orphan_events;
	if (!has_work || !f->ready || f->loader.is_busy || f->fenced || f->leaving)
		return;
	f->loader.is_busy = true;
	f->is_adopting_jobs = n_jobs > 0;
	coordinator_queue(
		f, op_with_blocked_keys(f, op_new(&adopt, f->worker_id, n_jobs, EVENTS_MAX)));
}

static const char release_sql[] = "update draftmill.queue set worker_id = null"
				  " where worker_id = $1 and job_no = $2 and kind = $3";

static const struct op_kind release = {
	.name = "release_event",
	.statement = {{.name = "coordinator_release_event", .sql = release_sql}},
};

void coordinator_release_event(struct coordinator *f, int64_t job_no, struct str kind)
{
	struct op *op = op_new(&release, f->worker_id, job_no);

	op_text(op, kind);
	coordinator_queue(f, op);
}
