/*
 * io/db/pg/dial.c - connects to PostgreSQL without blocking the event loop.
 *
 *	on the event loop    run the password command
 *	on a thread          let libpq connect, and set up the session
 *	on the event loop    hand the connection to the owner
 *
 * libpq cannot be interrupted, so each attempt has a thread of its own that nobody waits for. If
 * the attempt is canceled, the thread closes the connection and frees the dial when libpq returns.
 */
#include "dial.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/core/array.h"
#include "base/core/memory.h"
#include "base/os/child.h"
#include "base/os/log.h"
#include "conn.h"

enum { TIMEOUT_S = 5, TIMEOUT_MIN_S = 2 /* libpq's */, SILENCE_MS = 5000, PASSWORD_MS = 10000 };

/*
 * The settings that every session relies on, whatever the defaults of the server, the database and
 * the role are. They are a query because poolers reject or ignore the startup parameter `options`.
 * default_transaction_read_only is left alone, because that is how a server is closed for writes.
 */
static const char session_setup[] =
	/* What our SQL means. A limit on GIN scans would hide jobs from an erasure. */
	"set search_path = public; set default_transaction_isolation = 'read committed';"
	"set standard_conforming_strings = on; set array_nulls = on;"
	"set transform_null_equals = off; set gin_fuzzy_search_limit = 0; set exit_on_error = off;"
	/* The form of results, and of the text that routines build, hash and execute. */
	"set client_encoding = 'UTF8'; set bytea_output = hex; set extra_float_digits = 1;"
	"set datestyle = 'ISO, MDY'; set intervalstyle = postgres; set timezone = 'UTC';"
	"set quote_all_identifiers = off; set client_min_messages = notice;"
	/* JIT can spend a minute on compiling a fast query over many partitions. */
	"set jit = off;"
	/* The conninfo's `options` may override these. Only a superuser can correct the last one,
	 * so anyone else is refused rather than left to write without triggers. */
	"select set_config(name, value, false) from pg_settings join (values"
	"    ('statement_timeout', '0'), ('lock_timeout', '0'), ('idle_session_timeout', '0'),"
	"    ('transaction_timeout', '0'), ('idle_in_transaction_session_timeout', '60000'),"
	"    ('synchronous_commit', 'on'), ('session_replication_role', 'origin')"
	" ) ours (name, value) using (name)"
	" where source <> 'client' and case name"
	"    when 'idle_in_transaction_session_timeout' then setting::int between 1 and 59999"
	"    when 'synchronous_commit' then setting in ('off', 'local')"
	"    when 'session_replication_role' then setting = 'replica'"
	"    else setting <> value end;";

/* A process has only one database. */
static const char *const *password_command;
/* The index of the host that last accepted a connection. Attempts start there, because otherwise
 * each connection would wait for a silent host again. */
static atomic_int last_good_host;

/* A conninfo, completed from the service file and the environment. */
struct target {
	struct str host, hostaddr, port; /* lists with commas, of the hosts that are left to try */
	int n_host;
	int timeout_s;
	const char *session_attrs; /* NULL: the user has no preference */
};

struct dial {
	atomic_int n_references; /* the event loop's and the thread's */
	int done_fd;		 /* an eventfd that the thread signals; -1 before it starts */

	/* While the thread runs, only it uses these. */
	struct arena *arena; /* holds this struct and its strings */
	struct dial_config config;
	struct target target;
	char *password;
	PGconn *conn;
	struct buf why;

	/* Only the event loop uses these. */
	struct reactor *reactor;
	dial_fn *fn;
	void *owner;
	struct timer *timer; /* starts the dial */
	struct child *child;
	struct watch *watch;
};

static void release(struct dial *d)
{
	if (--d->n_references > 0)
		return;
	PQfinish(d->conn);
	if (d->done_fd >= 0)
		close(d->done_fd);
	if (d->password)
		explicit_bzero(d->password, strlen(d->password));
	buf_release(&d->why);
	arena_free(d->arena);
}

/* ---- the conninfo ---- */

static struct str value_of(struct arena *a, const PQconninfoOption *o, const char *key)
{
	while (o->keyword && strcmp(o->keyword, key) != 0)
		o++;
	return arena_str(a, str_c(o->val ? o->val : ""));
}

static struct target read_target(struct arena *a, const char *conninfo)
{
	/* libpq completes only a connection's options. This sslmode keeps it from starting. */
	PGconn *probe =
		PQconnectStartParams((const char *[]){"dbname", "password", "sslmode", nullptr},
				     (const char *[]){conninfo, "-", "-", nullptr}, 1);
	PQconninfoOption *o = mem_must(PQconninfo(probe));
	const char *attrs = value_of(a, o, "target_session_attrs").p;
	/* NOLINTNEXTLINE(cert-err34-c): anything but a positive number selects the default. */
	const int timeout_s = atoi(value_of(a, o, "connect_timeout").p);
	struct target t = {
		.host = value_of(a, o, "host"),
		.hostaddr = value_of(a, o, "hostaddr"),
		.port = value_of(a, o, "port"),
		.n_host = 1,
		.timeout_s = timeout_s > 0 ? MAX(timeout_s, TIMEOUT_MIN_S) : TIMEOUT_S,
	};

	if (strcmp(attrs, "any") != 0 || strstr(conninfo, "target_session_attrs") ||
	    getenv("PGTARGETSESSIONATTRS"))
		t.session_attrs = attrs;
	for (const char *c = t.host.n ? t.host.p : t.hostaddr.p; *c; c++)
		t.n_host += *c == ',';
	PQconninfoFree(o);
	PQfinish(probe);
	return t;
}

/* After this long without an acknowledgment, a worker's connection counts as lost. */
static int64_t silence_ms(const struct target *t)
{
	return MAX(t->timeout_s * INT64_C(1000), SILENCE_MS);
}

int64_t dial_round_ms(const char *conninfo)
{
	struct arena *a = arena_new();
	const struct target t = read_target(a, conninfo);
	/* With prefer-standby, the hosts are tried twice: as standbys, and then as anything. */
	const int n_passes = str_is(str_c(t.session_attrs), "prefer-standby") ? 2 : 1;
	const int64_t n_before = t.n_host * n_passes - 1; /* the hosts that may come first */

	arena_free(a);
	return silence_ms(&t) + (password_command ? PASSWORD_MS : 0) +
	       n_before * t.timeout_s * 1000;
}

/* ---- on the thread ---- */

static void log_notice(void *owner, const PGresult *notice)
{
	const char *severity = PQresultErrorField(notice, PG_DIAG_SEVERITY_NONLOCALIZED);
	if (severity && strcmp(severity, "WARNING") == 0)
		log_warn("database_warning",
			 L_STR("message", PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY)));
}

static PGconn *connect_libpq(struct dial *d)
{
	const struct target *t = &d->target;
	const bool is_worker = d->config.worker_setup != nullptr;
	const struct str silence = arena_printf(d->arena, "%lld", (long long)silence_ms(t));
	/* The later value of a key wins, and libpq ignores NULL and "". */
	const char *const option[][2] = {
		{"client_encoding", "UTF8"},
		/* Detect a dead connection in about 30 s rather than hours. */
		{"keepalives_idle", "10"},
		{"keepalives_interval", "5"},
		{"keepalives_count", "4"},
		{"tcp_user_timeout", "30000"}, /* ms */
		{"dbname", d->config.conninfo},
		{"application_name", d->config.application_name},
		{"host", t->host.p},
		{"hostaddr", t->hostaddr.p},
		{"port", t->port.p},
		{"connect_timeout", arena_printf(d->arena, "%d", t->timeout_s).p},
		/* A command may read from a single standby, but a list stands for its primary. */
		{"target_session_attrs", is_worker || t->n_host > 1 ? "read-write" : nullptr},
		{"target_session_attrs", t->session_attrs},
		{"password", d->password}, /* Without one, libpq reads its password file. */
		{"keepalives_idle", is_worker ? "2" : nullptr},
		{"keepalives_interval", is_worker ? "1" : nullptr},
		{"tcp_user_timeout", is_worker ? silence.p : nullptr},
	};
	enum { N = ARRAY_LEN(option) };
	const char *key[N + 1] = {nullptr}, *value[N + 1] = {nullptr};

	for (int i = 0; i < N; i++) {
		key[i] = option[i][0];
		value[i] = option[i][1];
	}
	PGconn *conn = mem_must(PQconnectdbParams(key, value, 1));

	PQsetNoticeReceiver(conn, log_notice, nullptr);
	return conn;
}

/* Adds @message to the errors of the earlier hosts, and returns false. */
static bool fail(struct dial *d, const char *message)
{
	char line[PG_MESSAGE_BYTES];

	conn_copy_line(line, sizeof(line), message);
	buf_printf(&d->why, "%s%s", d->why.n ? "; " : "no connection to PostgreSQL: ", line);
	return false;
}

/* libpq's errors do not say where it looks for a password. */
static void advise_on_password(struct dial *d)
{
	const char *exported = getenv("PGPASSWORD");

	if (PQconnectionNeedsPassword(d->conn))
		fail(d, "add the password to ~/.pgpass (mode 600), or set PGPASSWORD");
	else if (exported && strcmp(exported, PQpass(d->conn)) == 0 &&
		 strstr(PQerrorMessage(d->conn), "password authentication failed"))
		fail(d, "the password came from PGPASSWORD, which overrides ~/.pgpass");
}

/* A pooler assigns a session at the first query, so this wait needs a timeout too. A command
 * queues for longer than a worker, which tries again. */
static bool set_up_session(struct dial *d)
{
	const char *name = d->config.application_name;
	const char *for_worker = d->config.worker_setup;
	const int timeout_s =
		for_worker ? d->target.timeout_s : MAX(d->target.timeout_s, PG_SILENCE_MS / 1000);
	char *literal = mem_must(PQescapeLiteral(d->conn, name, strlen(name)));
	const struct str sql = arena_printf(d->arena, "set application_name = %s; %s %s", literal,
					    session_setup, for_worker ? for_worker : "");
	struct pollfd socket = {.fd = PQsocket(d->conn), .events = POLLIN};
	bool is_ok = PQsendQuery(d->conn, sql.p);

	PQfreemem(literal);
	while (is_ok) {
		if (!PQisBusy(d->conn)) {
			PGresult *result = PQgetResult(d->conn);

			if (!result)
				return true;
			is_ok = PQresultStatus(result) != PGRES_FATAL_ERROR;
			PQclear(result);
		} else if (ppoll(&socket, 1, &(struct timespec){timeout_s, 0}, nullptr)) {
			is_ok = PQconsumeInput(d->conn);
		} else {
			fail(d, arena_printf(d->arena, "host \"%s\" did not answer within %d s",
					     PQhost(d->conn), timeout_s)
					.p);
			return fail(d, "if it is a pooler, its pool may be full");
		}
	}
	return fail(d, PQerrorMessage(d->conn));
}

static bool try_hosts(struct dial *d)
{
	d->conn = connect_libpq(d);
	if (PQstatus(d->conn) == CONNECTION_OK)
		return set_up_session(d);
	fail(d, PQerrorMessage(d->conn));
	advise_on_password(d);
	return false;
}

/* Drops the hosts up to and including @conn's, and returns how many that is. */
static int drop_tried_hosts(struct target *t, const PGconn *conn)
{
	const bool has_ports = str_has(t->port, ",");
	int n = 0;

	while (t->host.n || t->hostaddr.n) {
		struct str host = {0}, hostaddr = {0}, port = {0};

		str_part(&t->host, ",", &host);
		str_part(&t->hostaddr, ",", &hostaddr);
		if (has_ports)
			str_part(&t->port, ",", &port);
		n++;
		if (str_is(host.n ? host : hostaddr, PQhost(conn)) &&
		    (!port.n || str_is(port, PQport(conn))))
			break;
	}
	return n;
}

/* Moves the first @n items of a list to its end. */
static void rotate(struct arena *a, struct str *list, int n)
{
	for (struct str first; n > 0 && str_has(*list, ","); n--) {
		str_part(list, ",", &first);
		*list = arena_printf(a, "%.*s,%.*s", STR_ARG(*list), STR_ARG(first));
	}
}

/* libpq moves on from a host that it cannot reach, but stops at one that rejects it or hangs up, as
 * a proxy in front of a dead server does. The remaining hosts then get another call. */
static void *run_thread(void *dial)
{
	struct dial *d = dial;
	struct target *t = &d->target;
	int next_host = last_good_host;

	rotate(d->arena, &t->host, next_host);
	rotate(d->arena, &t->hostaddr, next_host);
	rotate(d->arena, &t->port, next_host);
	do {
		const bool is_connected = try_hosts(d);

		next_host += drop_tried_hosts(t, d->conn);
		if (is_connected) {
			last_good_host = (next_host - 1) % t->n_host;
			break;
		}
		PQfinish(d->conn);
		d->conn = nullptr;
	} while (t->host.n || t->hostaddr.n);
	eventfd_write(d->done_fd, 1);
	release(d);
	return nullptr;
}

/* ---- on the event loop ---- */

void dial_cancel(struct dial *d)
{
	if (!d)
		return;
	timer_close(d->timer);
	child_cancel(d->child);
	watch_close(d->watch);
	release(d);
}

static void finish(struct dial *d)
{
	dial_fn *const fn = d->fn;
	void *const owner = d->owner;
	PGconn *const conn = d->conn;
	char why[PG_MESSAGE_BYTES];

	conn_copy_line(why, sizeof(why), d->why.n ? d->why.p : "");
	d->conn = nullptr;
	dial_cancel(d);
	fn(owner, conn, why);
}

static void on_thread_done(void *owner, int events)
{
	finish(owner);
}

/* Returns 0 or an errno value. The thread inherits a full mask, so signals go to the event loop. */
static int start_detached(void *(*fn)(void *), void *argument)
{
	sigset_t all, previous;
	pthread_t thread;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &previous);
	const int error_no = pthread_create(&thread, nullptr, fn, argument);

	pthread_sigmask(SIG_SETMASK, &previous, nullptr);
	return error_no ? error_no : pthread_detach(thread);
}

static void start_thread(struct dial *d)
{
	d->done_fd = eventfd(0, EFD_CLOEXEC);
	d->n_references++;

	const int error_no = d->done_fd < 0 ? errno : start_detached(run_thread, d);

	if (error_no) {
		d->n_references--;
		fail(d, strerror(error_no));
		finish(d);
		return;
	}
	d->watch = watch_new(d->reactor, d->done_fd, on_thread_done, d);
	watch_set(d->watch, WATCH_READ);
}

void pg_password_command(const char *const *argv)
{
	password_command = argv;
}

static void on_password(void *owner, enum status status, struct str output, const struct err *why)
{
	struct dial *d = owner;
	size_t n = 0;

	d->child = nullptr;
	while (status == ST_OK && n < output.n && output.p[n] != '\n' && output.p[n] != '\r')
		n++;
	if (n > 0 && !memchr(output.p, '\0', n)) {
		d->password = memcpy(arena_alloc(d->arena, n + 1), output.p, n);
		start_thread(d);
		return;
	}
	buf_puts(&d->why, "database.password_command: ");
	if (status != ST_OK)
		buf_puts(&d->why, why->text);
	else
		buf_printf(
			&d->why,
			"the command %s printed no password: its first line is empty or not text",
			password_command[0]);
	finish(d);
}

static void on_start(void *owner)
{
	struct dial *d = owner;
	const struct child_options how = {.argv = password_command, .limit_ms = PASSWORD_MS};

	if (password_command)
		d->child = child_start(d->reactor, &how, on_password, d);
	else
		start_thread(d);
}

struct dial *dial_start(struct reactor *reactor, const struct dial_config *config, dial_fn *fn,
			void *owner)
{
	struct arena *a = arena_new();
	struct dial *d = arena_alloc(a, sizeof(*d));

	*d = (struct dial){.n_references = 1,
			   .done_fd = -1,
			   .arena = a,
			   .config = {arena_str(a, str_c(config->conninfo)).p,
				      arena_str(a, str_c(config->application_name)).p,
				      arena_str(a, str_c(config->worker_setup)).p},
			   .target = read_target(a, config->conninfo),
			   .why = BUF(16 * PG_MESSAGE_BYTES),
			   .reactor = reactor,
			   .fn = fn,
			   .owner = owner,
			   .timer = timer_new(reactor, on_start, d)};
	timer_start(d->timer, 0, 0);
	return d;
}
