/*
 * io/db/coordinator/heartbeat.c - renews this worker's lease, on a connection that does nothing
 * else.
 *
 * Each heartbeat extends the lease, counts the live workers and the expired leases, and exchanges
 * the workers' demand for rate limits.
 *
 *  - It finds this worker marked dead. The worker is fenced.
 *  - It finds another worker's lease expired. end.c removes that worker, but only once everyone has
 *    had time to reconnect after the last outage.
 *  - It gets no answer. The lease runs out, so the worker stops acting, and all its connections are
 *    opened again.
 */
#include "heartbeat.h"
#include "end.h"

#include "base/os/clock.h"

#include <sys/param.h>

enum { LINES_BYTES_MAX = 1 << 20 };
enum { SILENCE_MS_MIN = 6000 }; /* longer than the session's lock timeout */

/* Counts an acknowledged heartbeat. Returns whether every healthy worker has had time to reconnect
 * and renew its lease. Before that, an expired lease may be due to a database outage. A late
 * acknowledgment also counts as an outage, because a hung database does not break the
 * connection. */
static bool count_beat(struct coordinator *f, const struct op *op)
{
	const int64_t now_ms = clock_mono_ms();

	if (!f->last_heartbeat_mono_ms ||
	    now_ms - f->last_heartbeat_mono_ms > f->lease_timeout_ms / 2)
		f->first_heartbeat_mono_ms = now_ms;
	f->last_heartbeat_mono_ms = now_ms;
	return op->sent_mono_ms - f->first_heartbeat_mono_ms >=
	       f->reconnect_ms + f->lease_timeout_ms;
}

static void beat_finish(struct coordinator *f, struct op *op)
{
	enum { N_ALIVE, N_EXPIRED, NOW, DEMAND };
	const struct pg_rows *rows = op->rows[0];

	if (f->leaving)
		return;
	if (pg_n(rows) == 0) {
		coordinator_fence(f,
				  "this worker was marked dead: its lease expired or was revoked");
		return;
	}
	f->n_heartbeats++;
	const bool leases_count = count_beat(f, op);
	f->lease_until_mono_ms = op->sent_mono_ms + f->lease_timeout_ms;
	f->n_alive = pg_int(rows, 0, N_ALIVE);
	if (f->events.others_demand)
		f->events.others_demand(f->owner, pg_text(rows, 0, DEMAND));
	if (pg_int(rows, 0, N_EXPIRED) > 0) /* A lease of -infinity was ended on purpose. */
		coordinator_reap(f, leases_count ? pg_text(rows, 0, NOW) : STR_OF("-infinity"));
	coordinator_get_ready(f);
}

/*
 * $1: this worker; $2: lease in ms; $3: acknowledged heartbeats; $4: unavailable models;
 * $5: demand; $6: rejected keys.
 * A stored count that has fallen behind stays behind, as evidence for check_epoch().
 * Declaring a worker dead sets its lease to -infinity. So a heartbeat that waited for that commit
 * finds nothing to extend. Keep this statement to the two small tables of workers, so that
 * nothing else can delay it.
 */
static const char beat_sql[] =
	"update draftmill.worker_lease"
	" set lease_until = clock_timestamp() + $2 * interval '1 millisecond',"
	"     n_heartbeats = n_heartbeats + (n_heartbeats = $3)::int,"
	"     unavailable_models = $4, demand = $5,"
	"     rejected_keys = array_remove(string_to_array($6, E'\\n'), '')"
	" where worker_id = $1 and lease_until > '-infinity'"
	"   and (select w.ended_at from draftmill.worker w where w.worker_id = $1) is null"
	" returning"
	"    (select 1 + count(*) from draftmill.worker_lease o"
	"     where o.worker_id <> $1 and o.lease_until >= clock_timestamp()) as n_alive,"
	"    (select count(*) from draftmill.worker_lease o"
	"     where o.worker_id <> $1 and o.lease_until < clock_timestamp()) as n_expired,"
	"    now(),"
	"    (select string_agg(o.demand, '') from draftmill.worker_lease o"
	"     where o.worker_id <> $1 and o.lease_until >= clock_timestamp())";

static const struct op_kind beat = {
	.name = "beat",
	.statement = {{.name = "coordinator_beat", .sql = beat_sql}},
	.finish = beat_finish,
};

/* Adds the lines that @write produces as a parameter. @write may be NULL. */
static void add_lines(struct coordinator *f, struct op *op,
		      void (*write)(void *owner, struct buf *))
{
	struct buf lines = BUF(LINES_BYTES_MAX);

	if (write)
		write(f->owner, &lines);
	op_text(op, buf_view(&lines));
	buf_release(&lines);
}

void coordinator_heartbeat_lost(struct coordinator *f)
{
	f->last_heartbeat_mono_ms = 0;
}

/* The kernel of a frozen server still acknowledges TCP, so its connections never break. */
static void leave_silent_server(struct coordinator *f)
{
	static const char why[] = "a heartbeat was not answered within the lease timeout";
	const struct op *op = STAILQ_FIRST(&f->heartbeat.queue);

	if (!op || !op->sent_mono_ms ||
	    clock_mono_ms() - op->sent_mono_ms < MAX(f->lease_timeout_ms, SILENCE_MS_MIN))
		return;
	pg_reconnect(f->heartbeat.pg, why);
	pg_reconnect(f->control.pg, why);
	pg_reconnect(f->reviews.pg, why);
	pg_reconnect(f->stall.runner.pg, why);
	if (f->events.server_silent)
		f->events.server_silent(f->owner, why);
}

void coordinator_send_heartbeat(struct coordinator *f)
{
	leave_silent_server(f);
	if (runner_has(&f->heartbeat, &beat))
		return;
	struct op *op = op_new(&beat, f->worker_id, f->lease_timeout_ms, f->n_heartbeats);

	add_lines(f, op, f->events.unavailable_models);
	add_lines(f, op, f->events.demand);
	add_lines(f, op, f->events.rejected_keys);
	runner_add(&f->heartbeat, op);
}

int64_t coordinator_n_heartbeats(const struct coordinator *f)
{
	return f->n_heartbeats;
}

int coordinator_n_alive(const struct coordinator *f)
{
	return (int)f->n_alive;
}

int64_t coordinator_lease_until_mono_ms(const struct coordinator *f)
{
	return f->lease_until_mono_ms;
}

bool coordinator_may_act(const struct coordinator *f)
{
	return !f->fenced && !f->leaving && clock_mono_ms() < f->lease_until_mono_ms;
}
