/*
 * db/fleet/fleet.c - registers a worker and keeps its lease.
 *
 * After registering, it allocates job numbers, creates future partitions and reads the ledger. The
 * worker is ready when these and the first heartbeat have completed. Each heartbeat extends the
 * lease and returns the number of live workers and expired leases.
 *
 * The worker is fenced if a heartbeat finds it dead, or if its epoch ends in a failover or restore.
 */
#include "op.h"

#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"

enum { BEAT_MS_MAX = 1000, DAY_MS = 24 * 3600 * 1000, ORPHANS_MAX = 10000 };
enum { LINES_BYTES_MAX = 1 << 20 };
enum { SILENCE_MS_MIN = 6000 }; /* longer than the session's lock timeout */

void fleet_queue(struct fleet *f, struct op *op)
{
	runner_add(&f->control, op);
}

/* ---- numbers ---- */

static void draw_finish(struct fleet *f, struct op *op)
{
	bool none = f->block[0].next == f->block[0].end;
	int64_t first = pg_int(op->rows[0], 0, 0);
	f->block[none ? 0 : 1] = (struct number_block){first, first + NUMBER_BLOCK};
	f->n_allocating--;
	fleet_get_ready(f);
}

static const struct op_kind draw = {
	.name = "draw",
	.statement = {{.name = "fleet_draw", .sql = "select draftmill.allocate_job_numbers()"}},
	.finish = draw_finish,
};

/* One block in use, one spare. */
static void allocate_ahead(struct fleet *f)
{
	int n = f->n_allocating;
	for (int i = 0; i < 2; i++)
		n += f->block[i].next < f->block[i].end;
	for (; n < 2; n++) {
		f->n_allocating++;
		fleet_queue(f, op_new(&draw));
	}
}

/* A job's number decides its partition. So a worker with few jobs replaces both blocks every day,
 * or it would keep adding jobs to a month that may have been dropped. */
static void renew_finish(struct fleet *f, struct op *op)
{
	for (int i = 0; i < 2; i++) {
		const int64_t first = pg_int(op->rows[0], i, 0);

		f->block[i] = (struct number_block){first, first + NUMBER_BLOCK};
	}
}

static const struct op_kind renew = {
	.name = "renew",
	.statement = {{.name = "fleet_renew",
		       .sql = "select draftmill.allocate_job_numbers()"
			      " from generate_series(1, 2) order by 1"}},
	.finish = renew_finish,
};

int64_t fleet_number(struct fleet *f)
{
	if (f->block[0].next == f->block[0].end)
		return 0;
	int64_t number = f->block[0].next++;
	if (f->block[0].next == f->block[0].end) {
		f->block[0] = f->block[1];
		f->block[1] = (struct number_block){0, 0};
		allocate_ahead(f);
	}
	return number;
}

int64_t fleet_n_numbers(const struct fleet *f)
{
	return f->block[0].end - f->block[0].next + f->block[1].end - f->block[1].next;
}

/* ---- heartbeat ---- */

/* Counts an acknowledged heartbeat. Returns whether every healthy worker has had time to reconnect
 * and renew its lease. Before that, an expired lease may be due to a database outage. A late
 * acknowledgment also counts as an outage, because a hung database does not break the
 * connection. */
static bool count_beat(struct fleet *f, const struct op *op)
{
	const int64_t now_ms = clock_mono_ms();

	if (!f->last_heartbeat_mono_ms ||
	    now_ms - f->last_heartbeat_mono_ms > f->lease_timeout_ms / 2)
		f->first_heartbeat_mono_ms = now_ms;
	f->last_heartbeat_mono_ms = now_ms;
	return op->sent_mono_ms - f->first_heartbeat_mono_ms >=
	       f->reconnect_ms + f->lease_timeout_ms;
}

static void beat_finish(struct fleet *f, struct op *op)
{
	enum { N_ALIVE, N_EXPIRED, NOW, DEMAND };
	const struct pg_rows *rows = op->rows[0];

	f->is_heartbeat_pending = false;
	if (f->leaving)
		return;
	if (pg_n(rows) == 0) {
		fleet_fence(f, "this worker was marked dead: its lease expired or was revoked");
		return;
	}
	f->n_heartbeats++;
	const bool leases_count = count_beat(f, op);
	f->lease_until_mono_ms = op->sent_mono_ms + f->lease_timeout_ms;
	f->n_alive = pg_int(rows, 0, N_ALIVE);
	if (f->events.others_demand)
		f->events.others_demand(f->owner, pg_text(rows, 0, DEMAND));
	if (pg_int(rows, 0, N_EXPIRED) > 0) /* A lease of -infinity was ended on purpose. */
		fleet_reap(f, leases_count ? pg_text(rows, 0, NOW) : STR_OF("-infinity"));
	fleet_get_ready(f);
}

/*
 * $1: this worker; $2: lease in ms; $3: acknowledged heartbeats; $4: unavailable models;
 * $5: demand. A stored count that has fallen behind stays behind, as evidence for check_epoch().
 * Declaring a worker dead sets its lease to -infinity. So a heartbeat that waited for that commit
 * finds nothing to extend. Keep this statement to the two small tables of workers, so that
 * nothing else can delay it.
 */
static const char beat_sql[] =
	"update draftmill.worker_lease"
	" set lease_until = clock_timestamp() + $2 * interval '1 millisecond',"
	"     n_heartbeats = n_heartbeats + (n_heartbeats = $3)::int,"
	"     unavailable_models = $4, demand = $5"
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
	.statement = {{.name = "fleet_beat", .sql = beat_sql}},
	.finish = beat_finish,
};

/* Adds the lines that @write produces as a parameter. @write may be NULL. */
static void add_lines(struct fleet *f, struct op *op, void (*write)(void *owner, struct buf *))
{
	struct buf lines = BUF(LINES_BYTES_MAX);

	if (write)
		write(f->owner, &lines);
	op_text(op, buf_view(&lines));
	buf_release(&lines);
}

static void queue_beat(struct fleet *f)
{
	struct op *op = op_new(&beat, f->worker_id, f->lease_timeout_ms, f->n_heartbeats);

	add_lines(f, op, f->events.unavailable_models);
	add_lines(f, op, f->events.demand);
	runner_add(&f->heartbeat, op);
}

static void on_heartbeat_lost(struct fleet *f)
{
	f->last_heartbeat_mono_ms = 0;
}

/* The kernel of a frozen server still acknowledges TCP, so its connections never break. */
static void leave_silent_server(struct fleet *f)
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

/* ---- orphans ---- */

static void orphans_finish(struct fleet *f, struct op *op)
{
	f->is_counting_orphans = false;
	f->n_orphans = pg_int(op->rows[0], 0, 0);
	f->orphan_events = pg_bool(op->rows[0], 0, 1);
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
	"    set_config('application_name', 'draftmill-control/' || $1, false)";

static const struct op_kind orphans = {
	.name = "count_orphans",
	.statement = {{.name = "fleet_count_orphans", .sql = orphans_sql}},
	.finish = orphans_finish,
};

static void count_orphans(struct fleet *f)
{
	if (!f->is_counting_orphans)
		fleet_queue(f,
			    op_with_blocked_keys(f, op_new(&orphans, f->worker_id, ORPHANS_MAX)));
	f->is_counting_orphans = true;
}

/* ---- the epoch ---- */

static void epoch_finish(struct fleet *f, struct op *op)
{
	const struct str why_ended = pg_text(op->rows[0], 0, 0);

	f->is_checking_epoch = false;
	if (why_ended.p)
		fleet_fence(f, why_ended.p);
}

static const struct op_kind epoch = {
	.name = "epoch",
	.statement = {{.name = "fleet_epoch", .sql = "select draftmill.check_epoch($1, $2, $3)"}},
	.finish = epoch_finish,
};

static void check_epoch(struct fleet *f)
{
	const int64_t n_commits = f->events.n_commits ? f->events.n_commits(f->owner) : 0;

	if (!f->is_checking_epoch)
		fleet_queue(f, op_new(&epoch, f->worker_id, n_commits, f->n_heartbeats));
	f->is_checking_epoch = true;
}

/* ---- months ---- */

static void months_finish(struct fleet *f, struct op *op)
{
	f->last_month_ms = pg_int(op->rows[0], 0, 0);
	fleet_get_ready(f);
}

static const char months_sql[] =
	"select extract(epoch from date_trunc('month', now() at time zone 'UTC')"
	"                          + interval '2 months')::bigint * 1000"
	" from draftmill.ensure_partitions(2), draftmill.record_baselines()";

static const struct op_kind months = {
	.name = "months",
	.statement = {{.name = "fleet_months", .sql = months_sql}},
	.finish = months_finish,
};

static void create_partitions(struct fleet *f)
{
	int64_t now_ms = clock_mono_ms();
	if (now_ms < f->months_mono_ms)
		return;
	if (f->last_month_ms)
		fleet_queue(f, op_new(&renew));
	f->months_mono_ms = now_ms + DAY_MS;
	fleet_queue(f, op_new(&months));
}

/* ---- start and stop ---- */

static void on_tick(void *owner)
{
	struct fleet *f = owner;
	if (f->worker_id && !f->leaving && !f->fenced) {
		leave_silent_server(f);
		if (!f->is_heartbeat_pending)
			queue_beat(f);
		f->is_heartbeat_pending = true;
		check_epoch(f);
		count_orphans(f);
		fleet_read_ledger(f);
		create_partitions(f);
		fleet_find_lost_rows(f);
		fleet_count_parked(f);
	}
	runner_send(&f->heartbeat);
	runner_send(&f->control);
}

static void register_finish(struct fleet *f, struct op *op)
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
		fleet_fence(f, why.p);
		return;
	}
	f->worker_id = pg_int(op->rows[0], 0, WORKER_ID);
	if (!f->worker_id) {
		fleet_fence(f, "time_zone: PostgreSQL does not know this zone; choose one of "
			       "pg_timezone_names");
		return;
	}
	allocate_ahead(f);
	on_tick(f);
}

/* $1: pid; $2: the lease in ms; $3: the daily cap; $4: host; $5: version; $6: topics;
 * $7: the time zone. Workers take over each other's jobs, so all live ones must use the same
 * topics. */
static const char register_sql[] =
	"with other as ("
	"    select host, topics"
	"    from draftmill.worker join draftmill.worker_lease using (worker_id)"
	"    where lease_until >= clock_timestamp() and topics <> $6"
	"      and worker.worker_id = any(array(select worker_id from draftmill.worker_lease))"
	"    limit 1),"
	" registered as ("
	"    insert into draftmill.worker (host, pid, version, topics, epoch_no)"
	"    select $4, $1::int, $5, $6,"
	"        (select max(epoch_no) from draftmill.epoch where not needs_pause)"
	"    where case when exists (select from other) then false"
	"        else draftmill.set_time_zone($7) end"
	"    returning worker_id),"
	" lease as ("
	"    insert into draftmill.worker_lease (worker_id, lease_until, daily_cap)"
	"    select worker_id, clock_timestamp() + $2 * interval '1 millisecond', nullif($3, 0)"
	"    from registered)"
	" select coalesce((select worker_id from registered), 0), (select host from other),"
	"    (select topics from other)";

static const struct op_kind registration = {
	.name = "register",
	.statement = {{.name = "fleet_register", .sql = register_sql}},
	.finish = register_finish,
};

void fleet_get_ready(struct fleet *f)
{
	const bool has_numbers = f->block[1].next < f->block[1].end;
	const bool has_all =
		has_numbers && f->last_month_ms && f->lease_until_mono_ms && f->ledger.arena;

	if (f->ready || f->leaving || !has_all)
		return;
	f->ready = true;
	log_info("worker_registered", L_INT("worker_id", f->worker_id));
	f->events.ready(f->owner, f->worker_id);
}

void fleet_fence(struct fleet *f, const char *why)
{
	if (f->fenced || f->leaving)
		return;
	f->fenced = true;
	log_error("worker_fenced", L_INT("worker_id", f->worker_id), L_STR("reason", why));
	f->events.fenced(f->owner, why);
}

struct fleet *fleet_open(struct reactor *reactor, const struct fleet_config *config,
			 const struct fleet_events *events, void *owner)
{
	struct fleet *f = mem_new(struct fleet);
	f->reactor = reactor;
	f->events = *events;
	f->owner = owner;
	f->lease_timeout_ms = config->lease_timeout_ms;
	f->reconnect_ms = pg_reconnect_ms(config->conninfo);
	f->n_alive = 1;
	f->conninfo = mem_must(strdup(config->conninfo));
	runner_init(&f->heartbeat, f, "heartbeat", on_heartbeat_lost);
	runner_init(&f->control, f, "control", fleet_find_lost_rows_soon);
	runner_init(&f->reviews, f, "reviews", NULL);
	int64_t beat_ms =
		f->lease_timeout_ms / 3 < BEAT_MS_MAX ? f->lease_timeout_ms / 3 : BEAT_MS_MAX;
	f->tick = timer_new(reactor, on_tick, f);
	timer_start(f->tick, beat_ms, beat_ms);

	struct op *op =
		op_new(&registration, getpid(), f->lease_timeout_ms, config->daily_cap_micro_usd);
	op_text(op, str_c(config->host));
	op_text(op, str_c(config->version));
	op_text(op, str_c(config->topics));
	op_text(op, str_c(config->time_zone));
	fleet_queue(f, op);
	return f;
}

void fleet_free(struct fleet *f)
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
	take_release(&f->take);
	ledger_release(&f->ledger);
	free(f);
}

int64_t fleet_worker_id(const struct fleet *f)
{
	return f->worker_id;
}

int64_t fleet_n_heartbeats(const struct fleet *f)
{
	return f->n_heartbeats;
}

int fleet_n_alive(const struct fleet *f)
{
	return (int)f->n_alive;
}

bool fleet_has_next_month(const struct fleet *f, int64_t unix_ms)
{
	return unix_ms < f->last_month_ms;
}

int64_t fleet_n_orphans(const struct fleet *f)
{
	return f->n_orphans + f->take.list.n - f->take.next + f->take.n_asked;
}

void fleet_add_orphan(struct fleet *f)
{
	f->n_orphans++;
}

int64_t fleet_lease_until_mono_ms(const struct fleet *f)
{
	return f->lease_until_mono_ms;
}

bool fleet_may_act(const struct fleet *f)
{
	return !f->fenced && !f->leaving && clock_mono_ms() < f->lease_until_mono_ms;
}
