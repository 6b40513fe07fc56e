/*
 * io/db/pg/async.c - a connection on the event loop, with libpq in pipeline mode.
 *
 * Once dial.c has connected it, it sends statements without waiting for results, and tracks the
 * outstanding results in a queue.
 *
 * Any failure closes the connection, empties that queue, notifies the owner and schedules a
 * reconnect. The owner decides what to retry.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "conn.h"
#include "dial.h"

/*
 * These settings follow those of every session, in dial.c, and options in the conninfo override
 * them. They pin the plans, because a plan that is made while a table is empty would stay a
 * sequential scan. With them, `= any(array)` uses an index and joins use a hash.
 *
 * A pooler may have kept the prepared statements of its previous client.
 */
static const char session_setup[] =
	"deallocate all; set search_path = draftmill;"
	" select set_config(name, value, false) from (values"
	"    ('statement_timeout', '30s'), ('lock_timeout', '5s'),"
	"    ('idle_in_transaction_session_timeout', '30s'), ('synchronous_commit', 'on'),"
	/* Have the server close a session we abandoned in a network outage, freeing its locks. */
	"    ('tcp_keepalives_idle', '10'), ('tcp_keepalives_interval', '5'),"
	"    ('tcp_keepalives_count', '4'),"
	/* For the workers' own statements, which join arrays to tables that may have been empty
	 * when they were planned. No function inherits these; see sql/routines/base/plans.sql. */
	"    ('plan_cache_mode', 'force_generic_plan'), ('enable_seqscan', 'off'),"
	"    ('enable_nestloop', 'off'), ('enable_mergejoin', 'off')) ours (name, value)"
	" where name not in (select name from pg_settings where source = 'client')";

enum { PARAMS_MAX = 64 };
enum { DELAY_MIN_MS = 100, DELAY_MAX_MS = 1000 };
enum { WARN_INTERVAL_MS = 600000 };

static void start(struct pg *pg);
static void on_watch(void *owner, int events);

/* ---- disconnect ---- */

static void disconnect(struct pg *pg)
{
	dial_cancel(pg->dial);
	pg->dial = nullptr;
	watch_close(pg->watch);
	pg->watch = nullptr;
	PQfinish(pg->conn);
	pg->conn = nullptr;
	pg->first = pg->end = 0;
	pg->n_prepared = 0;
	pg->error = (struct pg_error){"", ""};
}

/* Exponential backoff with jitter (50 to 100%), so that workers do not all reconnect together. */
static void lose(struct pg *pg, const char *message)
{
	char why[PG_MESSAGE_BYTES];
	conn_copy_line(why, sizeof why, message && *message ? message : "the connection broke");
	disconnect(pg);
	pg->state = PG_WAITING;
	int64_t half = pg->delay_ms / 2;
	timer_start(pg->timer, half + arc4random_uniform((uint32_t)half), 0);
	pg->delay_ms = MIN(2 * pg->delay_ms, DELAY_MAX_MS);
	pg->events.down(pg->owner, why);
}

/*
 * For a failure inside one of the owner's calls: down() must come later, from the event loop.
 * The watch ends now, because libpq may have closed the socket. libuv aborts if the watch of a
 * closed descriptor changes, and the descriptor's number may soon be reused.
 */
static void lose_later(struct pg *pg)
{
	watch_close(pg->watch);
	pg->watch = nullptr;
	pg->state = PG_BROKEN;
	timer_start(pg->timer, 0, 0);
}

static void on_timer(void *owner)
{
	struct pg *pg = owner;
	if (pg->state == PG_WAITING)
		start(pg);
	else if (pg->state == PG_BROKEN)
		lose(pg, PQerrorMessage(pg->conn));
}

/* ---- connect ---- */

/* Some warnings come with every write, such as that of a transaction id wraparound. */
static void log_warning(const char *message)
{
	static int64_t quiet_until_mono_ms;

	if (clock_mono_ms() < quiet_until_mono_ms)
		return;
	quiet_until_mono_ms = clock_mono_ms() + WARN_INTERVAL_MS;
	log_warn("database_warning", L_STR("message", message));
}

/* If a synchronous standby does not answer, an operator can let a commit succeed without it. The
 * server then only warns. Such a commit is not durable, so that one warning counts as an error. It
 * has no SQLSTATE of its own, and its text may be translated. */
static void on_notice(void *owner, const PGresult *notice)
{
	struct pg *pg = owner;
	const char *message = PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY);

	if (!str_is(str_c(PQresultErrorField(notice, PG_DIAG_SEVERITY_NONLOCALIZED)), "WARNING"))
		return;
	if (!str_is(str_c(PQresultErrorField(notice, PG_DIAG_SOURCE_FILE)), "syncrep.c")) {
		log_warning(message);
	} else if (pg->first < pg->end && !pg->error.text[0]) {
		conn_copy_line(pg->error.sqlstate, sizeof pg->error.sqlstate, "01000");
		conn_copy_line(pg->error.text, sizeof pg->error.text, message);
	}
}

static void on_dialed(void *owner, PGconn *conn, const char *why)
{
	struct pg *pg = owner;
	pg->dial = nullptr;
	pg->conn = conn;
	if (!conn || PQsetnonblocking(conn, 1) != 0 || !PQenterPipelineMode(conn)) {
		lose(pg, conn ? PQerrorMessage(conn) : why);
		return;
	}
	PQsetNoticeReceiver(conn, on_notice, pg);
	pg->delay_ms = DELAY_MIN_MS;
	pg->state = PG_UP;
	pg->watch = watch_new(pg->reactor, PQsocket(conn), on_watch, pg);
	watch_set(pg->watch, WATCH_READ);
	pg->events.up(pg->owner);
}

static void start(struct pg *pg)
{
	const struct dial_config config = {pg->conninfo, pg->application_name, session_setup};
	pg->state = PG_CONNECTING;
	pg->dial = dial_start(pg->reactor, &config, on_dialed, pg);
}

/* ---- the connection ---- */

struct pg *pg_open(struct reactor *reactor, const char *conninfo, const char *application_name,
		   const struct pg_events *events, void *owner)
{
	struct pg *pg = mem_new(struct pg);
	pg->reactor = reactor;
	pg->events = *events;
	pg->owner = owner;
	pg->conninfo = mem_must(strdup(conninfo));
	pg->application_name = mem_must(strdup(application_name));
	pg->delay_ms = DELAY_MIN_MS;
	pg->state = PG_WAITING;
	pg->timer = timer_new(reactor, on_timer, pg);
	timer_start(pg->timer, 0, 0);
	return pg;
}

void pg_free(struct pg *pg)
{
	if (!pg)
		return;
	disconnect(pg);
	timer_close(pg->timer);
	free(pg->conninfo);
	free(pg->application_name);
	free(pg->expected);
	free(pg->prepared);
	free(pg);
}

int64_t pg_reconnect_ms(const char *conninfo)
{
	return DELAY_MAX_MS + dial_round_ms(conninfo);
}

void pg_reconnect(struct pg *pg, const char *why)
{
	if (pg && pg_is_up(pg))
		lose(pg, why);
}

bool pg_is_up(const struct pg *pg)
{
	return pg->state == PG_UP;
}

/* ---- the pipeline: sending ---- */

static void expect(struct pg *pg, struct expected e)
{
	if (pg->end == pg->cap && pg->first) {
		memmove(pg->expected, pg->expected + pg->first,
			(pg->end - pg->first) * sizeof *pg->expected);
		pg->end -= pg->first;
		pg->first = 0;
	}
	mem_grow(pg->expected, pg->end, pg->cap);
	pg->expected[pg->end++] = e;
}

static struct prepared *prepared_as(const struct pg *pg, const char *name)
{
	for (size_t i = 0; i < pg->n_prepared; i++) {
		if (strcmp(pg->prepared[i].name, name) == 0)
			return &pg->prepared[i];
	}
	return nullptr;
}

static void on_prepared(struct pg *pg, const char *name, bool is_ok)
{
	struct prepared *p = prepared_as(pg, name);
	if (is_ok)
		p->is_confirmed = true;
	else
		*p = pg->prepared[--pg->n_prepared];
}

/* Whether the statement can run by @name. It cannot while an earlier transaction that prepares it
 * is in flight, because that one may fail before the prepare. */
static bool can_name(const struct pg *pg, const char *name)
{
	const struct prepared *p = name ? prepared_as(pg, name) : nullptr;
	return name && (!p || p->is_confirmed || p->transaction_no == pg->transaction_no);
}

static bool prepare(struct pg *pg, const char *name, const char *sql, const Oid *type, int n)
{
	if (prepared_as(pg, name))
		return true;
	if (!PQsendPrepare(pg->conn, name, sql, n, type))
		return false;
	mem_grow(pg->prepared, pg->n_prepared, pg->cap_prepared);
	pg->prepared[pg->n_prepared++] = (struct prepared){name, pg->transaction_no, false};
	expect(pg, (struct expected){EXPECT_PREPARED, name});
	return true;
}

void pg_send(struct pg *pg, const char *name, const char *sql, const struct pg_param *param, int n)
{
	const char *value[PARAMS_MAX];
	int length[PARAMS_MAX], binary[PARAMS_MAX];
	Oid type[PARAMS_MAX];
	if (n > PARAMS_MAX)
		BUG("%d parameters", n);
	if (pg->state != PG_UP)
		return;
	for (int i = 0; i < n; i++) {
		value[i] = param[i].value.p;
		length[i] = (int)param[i].value.n;
		binary[i] = 1;
		type[i] = param[i].oid;
	}
	bool is_ok;
	if (can_name(pg, name))
		is_ok = prepare(pg, name, sql, type, n) &&
			PQsendQueryPrepared(pg->conn, name, n, value, length, binary, 0);
	else
		is_ok = PQsendQueryParams(pg->conn, sql, n, type, value, length, binary, 0);
	if (is_ok)
		expect(pg, (struct expected){EXPECT_ANSWER, nullptr});
	else
		lose_later(pg);
}

/* Data that the socket does not accept now is sent when it becomes writable. */
static bool flush(struct pg *pg)
{
	int left = PQflush(pg->conn);
	if (left >= 0)
		watch_set(pg->watch, left ? WATCH_READ | WATCH_WRITE : WATCH_READ);
	return left >= 0;
}

void pg_sync(struct pg *pg)
{
	if (pg->state != PG_UP)
		return;
	pg->transaction_no++;
	if (PQpipelineSync(pg->conn))
		expect(pg, (struct expected){EXPECT_SYNC, nullptr});
	else
		lose_later(pg);
	if (pg->state == PG_UP && !flush(pg))
		lose_later(pg);
}

/* ---- the pipeline: results ---- */

static void note_error(struct pg *pg, const PGresult *r)
{
	if (pg->error.text[0])
		return;
	const char *sqlstate = PQresultErrorField(r, PG_DIAG_SQLSTATE);
	const char *text = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
	conn_copy_line(pg->error.sqlstate, sizeof pg->error.sqlstate, sqlstate ? sqlstate : "");
	conn_copy_line(pg->error.text, sizeof pg->error.text,
		       text && *text ? text : "no reason given");
	/* The message is logged, and that of a data exception quotes the value. */
	if (!strncmp(pg->error.sqlstate, "22", 2))
		pg->error.text[strcspn(pg->error.text, "\"")] = '\0';
}

/* Returns whether @r was handed to the owner. */
static bool take_result(struct pg *pg, PGresult *r)
{
	struct expected e = pg->expected[pg->first];
	ExecStatusType status = PQresultStatus(r);
	bool is_ok = status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK;
	if (e.what == EXPECT_SYNC && status != PGRES_PIPELINE_SYNC) {
		note_error(pg, r); /* the commit itself failed; the sync result follows */
		return false;
	}
	if (e.what != EXPECT_SYNC && status == PGRES_PIPELINE_SYNC)
		BUG("answers of PostgreSQL out of order");
	pg->first++;
	if (pg->first == pg->end)
		pg->first = pg->end = 0;
	if (e.what == EXPECT_SYNC) {
		struct pg_error error = pg->error;
		pg->error = (struct pg_error){"", ""};
		pg->events.synced(pg->owner, error.text[0] ? &error : nullptr);
		return false;
	}
	if (!is_ok)
		note_error(pg, r);
	if (e.what == EXPECT_PREPARED) {
		on_prepared(pg, e.name, is_ok);
		return false;
	}
	pg->events.answer(pg->owner, is_ok ? (struct pg_rows *)(void *)r : nullptr);
	return is_ok;
}

static void read_results(struct pg *pg)
{
	/* Each statement's result is followed by one NULL; two mean that there is nothing more. */
	int n_null = 0;
	while (pg->state == PG_UP && pg->first < pg->end && n_null < 2 &&
	       PQstatus(pg->conn) == CONNECTION_OK && !PQisBusy(pg->conn)) {
		PGresult *r = PQgetResult(pg->conn);
		n_null = r ? 0 : n_null + 1;
		if (r && !take_result(pg, r))
			PQclear(r);
	}
}

static void on_watch(void *owner, int events)
{
	struct pg *pg = owner;
	if (pg->state != PG_UP)
		return;
	bool alive = PQconsumeInput(pg->conn);
	read_results(pg);
	if (pg->state != PG_UP)
		return;
	if (!alive || PQstatus(pg->conn) != CONNECTION_OK || !flush(pg))
		lose(pg, PQerrorMessage(pg->conn));
}
