/*
 * io/db/coordinator/coordinator.c - registers a worker, and starts the periodic operations of the
 * other files.
 *
 * After registering, it allocates job numbers, creates future partitions and reads the ledger. The
 * worker is ready when these and the first heartbeat have completed.
 *
 * The worker is fenced if it cannot register, if a heartbeat finds it dead, or if its epoch ends in
 * a failover or restore.
 */
#include "adopt.h"
#include "heartbeat.h"
#include "ledger.h"
#include "load.h"
#include "lost_rows.h"
#include "numbers.h"

#include "base/core/memory.h"
#include "base/os/log.h"
#include "io/db/migrate.h"

#include <sys/param.h>
#include <unistd.h>

enum { BEAT_MS_MAX = 1000 };

/* ---- the epoch ---- */

static void epoch_finish(struct coordinator *f, struct op *op)
{
	const struct str why_ended = pg_text(op->rows[0], 0, 0);

	if (why_ended.p)
		coordinator_fence(f, why_ended.p);
}

static const struct op_kind epoch = {
	.name = "epoch",
	.statement = {{.name = "coordinator_epoch",
		       .sql = "select draftmill.check_epoch($1, $2, $3)"}},
	.finish = epoch_finish,
};

static void check_epoch(struct coordinator *f)
{
	const int64_t n_commits = f->events.n_commits ? f->events.n_commits(f->owner) : 0;

	if (!runner_has(&f->control, &epoch))
		coordinator_queue(f, op_new(&epoch, f->worker_id, n_commits, f->n_heartbeats));
}

/* ---- start and stop ---- */

static void on_tick(void *owner)
{
	struct coordinator *f = owner;

	if (f->worker_id && !f->leaving && !f->fenced) {
		coordinator_send_heartbeat(f);
		check_epoch(f);
		coordinator_count_orphans(f);
		coordinator_read_ledger(f);
		coordinator_create_partitions(f);
		coordinator_find_lost_rows(f);
		coordinator_count_parked(f);
	}
	runner_send(&f->heartbeat);
	runner_send(&f->control);
}

static void register_finish(struct coordinator *f, struct op *op)
{
	enum { WORKER_ID, OTHER_HOST, OTHER_TOPICS };
	const struct str host = pg_text(op->rows[0], 0, OTHER_HOST);
	const struct str topics = pg_text(op->rows[0], 0, OTHER_TOPICS);

	if (host.p) {
		const struct str why = arena_printf(
			op->arena,
			"the worker on %.*s uses the same database with the topics %.*s: "
			"stop it, or give these topics a database of their own",
			STR_ARG(host), STR_ARG(topics));
		coordinator_fence(f, why.p);
		return;
	}
	f->worker_id = pg_int(op->rows[0], 0, WORKER_ID);
	if (!f->worker_id) {
		coordinator_fence(f, "time_zone: PostgreSQL does not know this zone; choose one of "
				     "pg_timezone_names");
		return;
	}
	coordinator_allocate_numbers(f);
	on_tick(f);
}

/* $1: pid; $2: the lease in ms; $3: the daily cap; $4: host; $5: version; $6: topics;
 * $7: the time zone; $8: the missing keys; $9: the schema's version. Workers take over each other's
 * jobs, so all live ones must use the same topics. */
static const char register_sql[] =
	"with other as ("
	"    select host, topics"
	"    from draftmill.worker join draftmill.worker_lease using (worker_id)"
	"    where lease_until >= clock_timestamp() and topics <> $6"
	"      and worker.worker_id = any(array(select worker_id from draftmill.worker_lease))"
	"    limit 1),"
	" registered as ("
	"    insert into draftmill.worker (host, pid, version, topics, schema_version, epoch_no)"
	"    select $4, $1::int, $5, $6, $9::int,"
	"        (select max(epoch_no) from draftmill.epoch where not needs_pause)"
	"    where case when exists (select from other) then false"
	"        else draftmill.set_time_zone($7) end"
	"    returning worker_id),"
	" lease as ("
	"    insert into draftmill.worker_lease (worker_id, lease_until, daily_cap, missing_keys)"
	"    select worker_id, clock_timestamp() + $2 * interval '1 millisecond', nullif($3, 0),"
	"        string_to_array(coalesce($8, ''), E'\\n')"
	"    from registered)"
	" select coalesce((select worker_id from registered), 0), (select host from other),"
	"    (select topics from other)";

static const struct op_kind registration = {
	.name = "register",
	.statement = {{.name = "coordinator_register", .sql = register_sql}},
	.finish = register_finish,
};

struct coordinator *coordinator_open(struct reactor *reactor,
				     const struct coordinator_config *config,
				     const struct coordinator_events *events, void *owner)
{
	struct coordinator *f = mem_new(struct coordinator);
	const int64_t beat_ms = MIN(config->lease_timeout_ms / 3, BEAT_MS_MAX);

	f->reactor = reactor;
	f->events = *events;
	f->owner = owner;
	f->lease_timeout_ms = config->lease_timeout_ms;
	f->reconnect_ms = pg_reconnect_ms(config->conninfo);
	f->n_alive = 1;
	f->conninfo = mem_must(strdup(config->conninfo));
	runner_init(&f->heartbeat, f, "heartbeat", coordinator_heartbeat_lost);
	runner_init(&f->control, f, "control", coordinator_find_lost_rows_soon);
	runner_init(&f->reviews, f, "reviews", nullptr);
	f->tick = timer_new(reactor, on_tick, f);
	timer_start(f->tick, beat_ms, beat_ms);

	struct op *op =
		op_new(&registration, getpid(), f->lease_timeout_ms, config->daily_cap_micro_usd);
	op_text(op, str_c(config->host));
	op_text(op, str_c(config->version));
	op_text(op, str_c(config->topics));
	op_text(op, str_c(config->time_zone));
	op_text(op, str_c(config->missing_keys));
	op_text(op, arena_printf(op->arena, "%d", program_schema.version));
	coordinator_queue(f, op);
	return f;
}

void coordinator_free(struct coordinator *f)
{
	if (!f)
		return;
	runner_release(&f->heartbeat);
	runner_release(&f->control);
	runner_release(&f->reviews);
	runner_release(&f->stall.runner);
	free(f->conninfo);
	timer_close(f->tick);
	timer_close(f->leave_limit);
	timer_close(f->batches.timer);
	buf_release(&f->batches.ended);
	queue_list_release(&f->loader.list);
	queue_list_release(&f->lost_rows.suspect);
	ledger_release(&f->ledger);
	free(f);
}

int64_t coordinator_worker_id(const struct coordinator *f)
{
	return f->worker_id;
}
