/*
 * io/db/pg/pg.c - the blocking connection, and what it shares with async.c: parameters and results.
 */
#include "io/db/pg/pg.h"

#include <endian.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "conn.h"
#include "core/record/row.h"
#include "dial.h"

enum { OID_INT8 = 20, OID_TEXT = 25 }; /* as in PostgreSQL's pg_type.dat */
enum { POOLER_QUERIES = 24 };	       /* enough that a busy pool does not pass by chance */
enum { SLOW_MS = 2000, OVERDUE_POLL_MS = 250 };

/* ---- options ---- */

void conn_copy_line(char *out, size_t max, const char *message)
{
	size_t n = 0;
	for (const char *c = message; *c && n + 1 < max; c++)
		out[n++] = *c == '\n' || *c == '\t' ? ' ' : *c;
	while (n && out[n - 1] == ' ')
		n--;
	out[n] = '\0';
}

enum status pg_conninfo_check(const char *conninfo, bool may_hold_secret, struct err *err)
{
	PQconninfoOption *option = PQconninfoParse(conninfo, nullptr);
	const char *secret = nullptr;
	if (!option)
		return err_set(
			err, ST_INVALID,
			"invalid libpq connection string; expected `host=.. dbname=.. user=..` "
			"or postgresql://..");
	for (const PQconninfoOption *o = option; o->keyword && !may_hold_secret; o++) {
		if (o->val && *o->dispchar == '*') /* libpq's secret flag */
			secret = o->keyword;
	}
	enum status status =
		secret ? err_set(err, ST_INVALID,
				 "a %s does not belong here; put it into a file named by "
				 "passfile=.., or set database.password_command",
				 secret)
		       : ST_OK;
	for (const PQconninfoOption *o = option; o->keyword; o++) {
		if (o->val && strcmp(o->keyword, "connect_timeout") == 0 &&
		    o->val[strspn(o->val, " +-0123456789")])
			status = err_set(err, ST_INVALID,
					 "connect_timeout must be a whole number of seconds");
	}
	PQconninfoFree(option);
	return status;
}

/* ---- parameters ---- */

struct pg_param pg_param_int8(uint8_t bytes[8], int64_t value)
{
	const uint64_t big_endian = htobe64((uint64_t)value);

	memcpy(bytes, &big_endian, sizeof(big_endian));
	return (struct pg_param){OID_INT8, {(const char *)bytes, sizeof(big_endian)}};
}

struct pg_param pg_param_text(struct str text)
{
	return (struct pg_param){OID_TEXT, text};
}

/* ---- results: a struct pg_rows is libpq's PGresult under another name ---- */

static const PGresult *result(const struct pg_rows *rows)
{
	return (const PGresult *)(const void *)rows;
}

int pg_n(const struct pg_rows *rows)
{
	return PQntuples(result(rows));
}

struct str pg_text(const struct pg_rows *rows, int row, int column)
{
	if (PQgetisnull(result(rows), row, column))
		return (struct str){nullptr, 0};
	return (struct str){PQgetvalue(result(rows), row, column),
			    (size_t)PQgetlength(result(rows), row, column)};
}

int64_t pg_int(const struct pg_rows *rows, int row, int column)
{
	struct str text = pg_text(rows, row, column);
	return text.p ? strtoll(text.p, nullptr, 10) : ROW_NULL;
}

bool pg_bool(const struct pg_rows *rows, int row, int column)
{
	return str_is(pg_text(rows, row, column), "t");
}

struct str pg_bytes(const struct pg_rows *rows, struct arena *a, int row, int column)
{
	struct str hex = pg_text(rows, row, column);
	if (!hex.p)
		return hex;
	size_t n = hex.n / 2 - 1;
	uint8_t *p = arena_alloc(a, n + 1);
	if (!str_starts(hex, "\\x") || !hex_read(str_sub(hex, 2, 2 * n), p, n))
		BUG("column %d is not a hex-encoded bytea", column);
	return (struct str){(const char *)p, n};
}

void pg_rows_free(struct pg_rows *rows)
{
	PQclear((PGresult *)(void *)rows);
}

/* ---- blocking ---- */

static void on_dialed(void *owner, PGconn *conn, const char *why)
{
	struct pg *pg = owner;

	pg->conn = conn;
	conn_copy_line(pg->error.text, sizeof pg->error.text, why);
	reactor_stop(pg->reactor);
}

static enum status connect_with(const char *conninfo, const char *application_name,
				const char *worker_setup, struct pg **out, struct err *err)
{
	*out = nullptr;
	if (pg_conninfo_check(conninfo, true, err) != ST_OK)
		return ST_INVALID;
	struct pg pg = {.reactor = reactor_new()};
	dial_start(pg.reactor, &(struct dial_config){conninfo, application_name, worker_setup},
		   on_dialed, &pg);
	reactor_run(pg.reactor);
	reactor_free(pg.reactor);
	if (!pg.conn)
		return err_set(err, ST_DOWN, "%s", pg.error.text);
	*out = mem_new(struct pg);
	(*out)->conn = pg.conn;
	return ST_OK;
}

enum status pg_connect(const char *conninfo, const char *application_name, struct pg **out,
		       struct err *err)
{
	return connect_with(conninfo, application_name, nullptr, out, err);
}

enum status pg_connect_service(const char *conninfo, const char *application_name, struct pg **out,
			       struct err *err)
{
	return connect_with(conninfo, application_name, "", out, err);
}

static void pass_progress(void *owner, const PGresult *notice)
{
	const struct pg_progress *listener = owner;
	const char *detail = PQresultErrorField(notice, PG_DIAG_MESSAGE_DETAIL);
	int64_t percent = 0;

	if (str_is(str_c(PQresultErrorField(notice, PG_DIAG_SQLSTATE)), PG_PROGRESS) &&
	    (!detail || str_to_int(str_c(detail), 0, 100, &percent)))
		listener->show(listener->owner, (int)percent,
			       PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY));
}

void pg_on_progress(struct pg *pg, struct pg_progress *listener)
{
	PQsetNoticeReceiver(pg->conn, pass_progress, listener);
}

void pg_omit_error_details(struct pg *pg)
{
	PQsetErrorVerbosity(pg->conn, PQERRORS_TERSE);
}

void pg_watch(struct pg *pg, void (*on_slow)(void *owner, int pid), void *owner)
{
	pg->on_slow = on_slow;
	pg->owner = owner;
}

void pg_limit_waits(struct pg *pg, bool (*is_overdue)(void *owner, int64_t waited_ms), void *owner)
{
	pg->is_overdue = is_overdue;
	pg->owner = owner;
	PQsetnonblocking(pg->conn, 1); /* because a silent server does not read either */
}

/* Waits until PQgetResult() has a result or an error. Returns false if that is overdue. */
static bool await_within_limit(struct pg *pg, int64_t sent_mono_ms)
{
	while (pg->is_overdue && PQisBusy(pg->conn)) {
		const bool has_unsent = PQflush(pg->conn) > 0;
		struct pollfd socket = {.fd = PQsocket(pg->conn),
					.events = has_unsent ? POLLIN | POLLOUT : POLLIN};

		if (poll(&socket, 1, OVERDUE_POLL_MS) <= 0 &&
		    pg->is_overdue(pg->owner, clock_mono_ms() - sent_mono_ms)) {
			pg->is_abandoned = true;
			return false;
		}
		if (!PQconsumeInput(pg->conn))
			break;
	}
	return true;
}

/* Returns the last result of the statements that were sent, as PQexec() does. */
static PGresult *await_result(struct pg *pg, bool was_sent)
{
	struct pollfd socket = {.fd = PQsocket(pg->conn), .events = POLLIN};
	const int64_t sent_mono_ms = clock_mono_ms();
	PGresult *last = nullptr, *next;

	while (was_sent && pg->on_slow && poll(&socket, 1, SLOW_MS) == 0)
		pg->on_slow(pg->owner, PQbackendPID(pg->conn));
	while (was_sent && await_within_limit(pg, sent_mono_ms) && (next = PQgetResult(pg->conn))) {
		PQclear(last);
		last = next;
	}
	return last;
}

/* Omits the server's hint, which recommends CASCADE. That would drop the user's objects. */
static void describe_dependents(char why[PG_MESSAGE_BYTES], const PGresult *r)
{
	const char *detail = PQresultErrorField(r, PG_DIAG_MESSAGE_DETAIL);
	struct err both;

	(void)err_set(&both, ST_INVALID, "%s%s%s", PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY),
		      detail ? ": " : "", detail ? detail : "");
	conn_copy_line(why, PG_MESSAGE_BYTES, both.text);
}

/* Returns @r in *rows, or frees it and reports its error. */
static enum status check(struct pg *pg, PGresult *r, struct pg_rows **rows, struct err *err)
{
	ExecStatusType status = PQresultStatus(r);

	pg->sqlstate[0] = '\0';
	if (pg->is_abandoned) { /* A result may have arrived without its commit. */
		PQclear(r);
		return err_set(err, ST_DOWN, "PostgreSQL did not answer in time");
	}
	if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK ||
	    status == PGRES_EMPTY_QUERY) {
		if (rows)
			*rows = (struct pg_rows *)(void *)r;
		else
			PQclear(r);
		return ST_OK;
	}
	char why[PG_MESSAGE_BYTES];
	conn_copy_line(why, sizeof why, r ? PQresultErrorMessage(r) : PQerrorMessage(pg->conn));
	const char *field = r ? PQresultErrorField(r, PG_DIAG_SQLSTATE) : nullptr;
	if (field)
		conn_copy_line(pg->sqlstate, sizeof pg->sqlstate, field);
	/* Our routines write their refusals for people, who do not need the call stack. */
	const bool is_plain = field && pg_was_refused(pg) &&
			      !PQresultErrorField(r, PG_DIAG_MESSAGE_HINT) &&
			      !PQresultErrorField(r, PG_DIAG_MESSAGE_DETAIL);
	const char *constraint = PQresultErrorField(r, PG_DIAG_CONSTRAINT_NAME);
	char code[sizeof(err->code)];

	conn_copy_line(code, sizeof code, constraint ? constraint : "");
	if (is_plain)
		conn_copy_line(why, sizeof why, PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY));
	else if (pg_failed_with(pg, PG_DEPENDENT_OBJECTS))
		describe_dependents(why, r);
	PQclear(r);
	if (PQstatus(pg->conn) != CONNECTION_OK)
		return err_set(err, ST_DOWN, "lost the connection to PostgreSQL: %s", why);
	if (is_plain)
		return ERR_CODE(err, ST_INVALID, code, "%s", why);
	if (pg_failed_with(pg, PG_LOCK_NOT_AVAILABLE))
		return ERR_CODE(err, ST_INVALID, "locked", "PostgreSQL (%s): %s", pg->sqlstate,
				why);
	/* These are invalid_schema_name, undefined_table and undefined_function. */
	bool no_schema = pg_failed_with(pg, "3F000") || pg_failed_with(pg, "42P01") ||
			 pg_failed_with(pg, "42883");
	return err_set(err, ST_INVALID, "PostgreSQL (%s): %s%s", pg->sqlstate, why,
		       no_schema ? "; run `draftmill migrate`" : "");
}

enum status pg_query(struct pg *pg, const char *sql, const char *const *param, int n_param,
		     struct pg_rows **out, struct err *err)
{
	const bool was_sent =
		PQsendQueryParams(pg->conn, sql, n_param, nullptr, param, nullptr, nullptr, 0);

	if (out)
		*out = nullptr;
	return check(pg, await_result(pg, was_sent), out, err);
}

enum status pg_script(struct pg *pg, const char *sql, struct err *err)
{
	return check(pg, await_result(pg, PQsendQuery(pg->conn, sql)), nullptr, err);
}

bool pg_is_idle(const struct pg *pg)
{
	return PQtransactionStatus(pg->conn) == PQTRANS_IDLE;
}

bool pg_failed_with(const struct pg *pg, const char *sqlstate)
{
	return strcmp(pg->sqlstate, sqlstate) == 0;
}

/* These are raise_exception, object_not_in_prerequisite_state and invalid_parameter_value. */
bool pg_was_refused(const struct pg *pg)
{
	return pg_failed_with(pg, "P0001") || pg_failed_with(pg, "55000") ||
	       pg_failed_with(pg, "22023") || pg_failed_with(pg, PG_OBJECT_IN_USE) ||
	       pg_failed_with(pg, PG_FENCED);
}

/*
 * Two connections take turns asking for their session's process, twice each. A pooler that reuses
 * the latest free session gives both the same one, and a pooler that rotates its sessions gives one
 * of them two. Neither opens a transaction, because the other could then wait forever.
 */
enum status pg_refuse_shared_sessions(struct pg *pg, const char *conninfo, struct err *err)
{
	struct pg *client[2] = {pg, nullptr};
	int64_t first_pid[2] = {0, 0};
	enum status status = pg_connect(conninfo, "draftmill-pooler-check", &client[1], err);

	for (int i = 0; i < POOLER_QUERIES && status == ST_OK; i++) {
		const int turn = i / 2 % 2;
		struct pg_rows *rows;

		status = pg_query(client[turn], "select pg_backend_pid()", nullptr, 0, &rows, err);
		if (status != ST_OK)
			break;
		const int64_t pid = pg_int(rows, 0, 0);

		pg_rows_free(rows);
		if (!first_pid[turn])
			first_pid[turn] = pid;
		if (pid != first_pid[turn] || pid == first_pid[!turn])
			status = err_set(
				err, ST_INVALID,
				"a pooler in transaction or statement mode is in front of "
				"PostgreSQL, but a worker keeps settings and prepared statements "
				"in its sessions; use session mode or a direct connection");
	}
	pg_free(client[1]);
	return status;
}

void pg_library(struct buf *out)
{
	int version = PQlibVersion(); /* 150004 is 15.4 */

	buf_printf(out, "libpq %d.%d", version / 10000, version % 10000);
}
