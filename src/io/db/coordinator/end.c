/*
 * io/db/coordinator/end.c - removes workers whose lease has expired, and deregisters this one on
 * shutdown.
 *
 * Any worker that sees an expired lease runs three transactions, in this order:
 *
 *   terminate   Closes the unresponsive worker's sessions. A worker that hangs in the middle of
 *               a commit holds locks that no server timeout would release.
 *   declare     Declares the worker dead, so that the fence stops its commits. If a commit is in
 *               flight, the worker is skipped until the next heartbeat.
 *   orphan      Releases the worker's queue rows. This needs a later snapshot, which sees
 *               everything that the worker ever committed.
 *
 * Leases are compared with the time of the heartbeat that saw the expired one, so leases that
 * expire while an outage delays these transactions do not count.
 *
 * Only the last transaction deletes the lease. So if this worker dies halfway, another starts over.
 */
#include "end.h"
#include "batch.h"

#include "base/os/log.h"

enum { LEAVE_MS = 2000, DECLARE_MAX = 8 };

/* ---- orphan ---- */

static void orphan_finish(struct coordinator *f, struct op *op)
{
	for (int i = 0; i < pg_n(op->rows[0]); i++)
		log_info("worker_ended", L_INT("worker_id", pg_int(op->rows[0], i, 0)));
	f->reaping = false;
}

/* The order of the row locks does not matter. Only the holder of the lease's lock gets here, and
 * nobody else writes to a dead worker's rows. */
static const char orphan_sql[] = "with dead as ("
				 "    select l.worker_id from draftmill.worker_lease l"
				 "    where l.lease_until < clock_timestamp()"
				 "      and (select w.ended_at from draftmill.worker w"
				 "           where w.worker_id = l.worker_id) is not null"
				 "    order by 1 for update skip locked),"
				 " orphan as ("
				 "    update draftmill.queue set worker_id = null"
				 "    where worker_id = any(array(select worker_id from dead))"
				 "      and parked_for is null)"
				 " delete from draftmill.worker_lease"
				 " where worker_id = any(array(select worker_id from dead))"
				 " returning worker_id";

static const struct op_kind orphan = {
	.name = "orphan",
	.statement = {{.name = "coordinator_orphan", .sql = orphan_sql}},
	.finish = orphan_finish,
	.once = true,
};

/* ---- declare ---- */

static void declare_finish(struct coordinator *f, struct op *op)
{
	coordinator_queue(f, op_new(&orphan));
}

/*
 * $1: this worker; $2: the limit; $3: the lease expiration cutoff.
 * It skips locked rows, so it never waits. A heartbeat locks the lease while it
 * extends it, and the fence locks the worker's row during a commit.
 */
static const char declare_sql[] =
	"with dead as ("
	"    select l.worker_id from draftmill.worker_lease l"
	"    join draftmill.worker w on w.worker_id = l.worker_id"
	"    where l.worker_id <> $1 and l.lease_until <= $3::timestamptz and w.ended_at is null"
	"      and w.worker_id = any(array(select worker_id from draftmill.worker_lease))"
	"    order by 1 limit $2 for update skip locked),"
	" lease as ("
	"    update draftmill.worker_lease l set lease_until = '-infinity'"
	"    from dead where l.worker_id = dead.worker_id)"
	" update draftmill.worker w set ended_at = clock_timestamp(), end_reason = 'lease'"
	" where w.worker_id = any(array(table dead))";

static const struct op_kind declare = {
	.name = "declare_dead",
	.statement = {{.name = "coordinator_declare_dead", .sql = declare_sql}},
	.finish = declare_finish,
	.once = true,
};

/* ---- terminate ---- */

static void terminate_finish(struct coordinator *f, struct op *op)
{
	struct op *next = op_new(&declare, f->worker_id, DECLARE_MAX);
	const struct str expired_by = op->param[op->n_param - 1].value;

	op_text(next, expired_by);
	coordinator_queue(f, next);
}

/*
 * $1: this worker; $2: as $3 above.
 * It does not wait for a session to end. pg_stat_activity is a snapshot, and during a wait a pooler
 * could hand one of the remaining sessions to another client.
 */
static const char terminate_sql[] =
	"select pg_terminate_backend(a.pid)"
	" from draftmill.worker_lease l"
	" join pg_stat_activity a on a.application_name in ('draftmill-trail/' || l.worker_id,"
	"                                                   'draftmill-heartbeat/' || l.worker_id,"
	"                                                   'draftmill-control/' || l.worker_id,"
	"                                                   'draftmill-rerun/' || l.worker_id,"
	"                                                   'draftmill-reviews/' || l.worker_id)"
	" where l.worker_id <> $1 and l.lease_until <= $2::timestamptz"
	"   and a.datname = current_database() and a.usename = current_user"
	"   and a.pid <> pg_backend_pid()";

static const struct op_kind terminate = {
	.name = "terminate",
	.statement = {{.name = "coordinator_terminate", .sql = terminate_sql}},
	.finish = terminate_finish,
	.once = true,
};

void coordinator_reap(struct coordinator *f, struct str expired_by)
{
	if (f->reaping)
		return;
	struct op *op = op_new(&terminate, f->worker_id);
	op_text(op, expired_by);
	coordinator_queue(f, op);
	f->reaping = true;
}

/* ---- leaving ---- */

static void end_leave(void *owner)
{
	struct coordinator *f = owner;
	reactor_fn *fn = f->left;
	timer_stop(f->leave_limit);
	f->left = nullptr;
	if (fn)
		fn(f->left_owner);
}

static void orphan_own_finish(struct coordinator *f, struct op *op)
{
	end_leave(f);
}

static const struct op_kind orphan_own = {
	.name = "orphan_own",
	.statement = {{.name = "coordinator_orphan", .sql = orphan_sql}},
	.finish = orphan_own_finish,
};

static void stop_finish(struct coordinator *f, struct op *op)
{
	coordinator_queue(f, op_new(&orphan_own));
}

/* $1: this worker. */
static const char stop_sql[] =
	"with lease as ("
	"    update draftmill.worker_lease set lease_until = '-infinity' where worker_id = $1)"
	" update draftmill.worker set ended_at = clock_timestamp(), end_reason = 'stopped'"
	" where worker_id = $1 and ended_at is null";

static const struct op_kind stop = {
	.name = "stop",
	.statement = {{.name = "coordinator_stop", .sql = stop_sql}},
	.finish = stop_finish,
};

void coordinator_leave(struct coordinator *f, reactor_fn *done, void *owner)
{
	if (f->leaving)
		BUG("coordinator_leave() was called twice");
	coordinator_update_batches(f);
	f->leaving = true;
	f->left = done;
	f->left_owner = owner;
	f->leave_limit = timer_new(f->reactor, end_leave, f);
	bool has_rows = f->worker_id && !f->fenced;
	timer_start(f->leave_limit, has_rows ? LEAVE_MS : 0, 0);
	if (has_rows)
		coordinator_queue(f, op_new(&stop, f->worker_id));
}
