/*
 * io/db/coordinator/lost_rows.c - finds the queue rows that this worker owns but does not have in
 * memory, because the acknowledgment of their commit never arrived. load.c then loads them like
 * orphans.
 *
 * An acknowledgment may still be in flight, so a row counts as lost only when two scans,
 * RESCAN_MS apart, do not find it in memory.
 */
#include "lost_rows.h"
#include "load.h"

#include "base/os/clock.h"
#include "base/os/log.h"

enum { RESCAN_MS = 5000, SCAN_MS = 30000 };

static bool list_has(const struct queue_list *l, int64_t job_no, struct str kind)
{
	for (int i = 0; i < l->n; i++) {
		if (l->row[i].job_no == job_no && str_eq(l->row[i].kind, kind))
			return true;
	}
	return false;
}

static void scan_finish(struct coordinator *f, struct op *op)
{
	struct lost_rows *s = &f->lost_rows;
	const struct pg_rows *rows = op->rows[0];
	struct queue_list *lost = &f->loader.list, suspect = {0};

	queue_list_init(lost, pg_n(rows));
	queue_list_init(&suspect, pg_n(rows));
	for (int i = 0; i < pg_n(rows); i++) {
		const int64_t job_no = pg_int(rows, i, 0);
		const struct str kind = pg_text(rows, i, 1);

		if (!s->is_known(s->owner, job_no, kind))
			queue_list_add(list_has(&s->suspect, job_no, kind) ? lost : &suspect, rows,
				       i);
	}
	queue_list_release(&s->suspect);
	s->suspect = suspect;
	s->last_scan_mono_ms = clock_mono_ms();
	s->next_scan_mono_ms = s->last_scan_mono_ms + (suspect.n ? RESCAN_MS : SCAN_MS);
	if (lost->n)
		log_info("lost_rows_recovered", L_INT("n", lost->n));
	load_next(f);
}

static const char scan_sql[] = "select job_no, kind, parked_rank >= 0 from draftmill.queue"
			       " where worker_id = $1 and parked_for is null"
			       " order by kind = 'run', job_no, kind";

static const struct op_kind scan = {
	.name = "scan_own_rows",
	.statement = {{.name = "coordinator_scan", .sql = scan_sql}},
	.finish = scan_finish,
};

void coordinator_find_lost_rows(struct coordinator *f)
{
	const struct lost_rows *s = &f->lost_rows;

	if (!s->is_known || !f->ready || f->loader.is_busy ||
	    clock_mono_ms() < s->next_scan_mono_ms)
		return;
	f->loader.is_busy = true;
	coordinator_queue(f, op_new(&scan, f->worker_id));
}

void coordinator_find_lost_rows_soon(struct coordinator *f)
{
	f->lost_rows.next_scan_mono_ms = f->lost_rows.last_scan_mono_ms + RESCAN_MS;
}

void coordinator_set_known_fn(struct coordinator *f, coordinator_known_fn *is_known, void *owner)
{
	f->lost_rows.is_known = is_known;
	f->lost_rows.owner = owner;
}
