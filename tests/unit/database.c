/* tests/unit/database.c - gives a test program a fresh database, and a server if it needs one. */
#include "database.h"
#include "patience.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/os/clock.h"
#include "io/db/migrate.h"

/*
 * The shell stops the server when this process closes the pipe, so even a crashed test leaves no
 * server behind.
 */
static const char SERVER[] =
	"trap '' INT TERM\n"
	"d=$(mktemp -d /tmp/draftmill.XXXXXX) && PG_FSYNC=off scripts/services/pg-up $d\n"
	"cat >/dev/null\n"
	"scripts/services/pg-down $d\n"
	"rm -rf $d\n";

static char admin[500]; /* conninfo of the server, for a database other than the test's */
static char conninfo[620], worker[700];
static struct pg *own;

static void start_server(void)
{
	int to[2], from[2];
	assert_int_equal(pipe2(to, O_CLOEXEC), 0);
	assert_int_equal(pipe2(from, O_CLOEXEC), 0);
	if (fork() == 0) {
		dup2(to[0], 0);
		dup2(from[1], 1);
		execl("/bin/sh", "sh", "-c", SERVER, (char *)NULL);
		_exit(127);
	}
	close(to[0]);
	close(from[1]);
	FILE *answer = fdopen(from[0], "r");
	assert_non_null(fgets(admin, sizeof admin, answer));
	fclose(answer);
	admin[strcspn(admin, "\n")] = '\0';
}

static struct pg *connect_to(const char *where)
{
	struct pg *pg;
	struct err err = {0};
	if (pg_connect(where, "test", &pg, &err) != ST_OK)
		fail_msg("%s", err.text);
	return pg;
}

static void run(struct pg *pg, const char *sql)
{
	struct err err = {0};
	if (pg_script(pg, sql, &err) != ST_OK)
		fail_msg("%s", err.text);
}

static void run_migrations(void)
{
	struct buf applied = BUF(1 << 20);
	struct err err = {0};

	if (migrate_run(own, &program_schema, MIGRATE_TIMEOUT_MS, &applied, &err) != ST_OK)
		fail_msg("%s", err.text);
	buf_release(&applied);
}

static void create_database(const char *template)
{
	const long long unique = (long long)clock_mono_ms(); /* process ids are reused */
	struct pg *server = connect_to(admin);
	char name[64], sql[200];

	snprintf(name, sizeof name, "test_%d_%lld", getpid(), unique);
	snprintf(sql, sizeof sql, "create database %s template %s", name, template);
	run(server, sql);
	pg_free(server);
	snprintf(conninfo, sizeof conninfo, "%s dbname=%s connect_timeout=%d", admin, name,
		 PATIENCE_MS / 1000);
	snprintf(worker, sizeof worker, "%s user=draftmill_worker", conninfo);
	own = connect_to(conninfo);
}

int database_start_private(void **state)
{
	start_server();
	create_database("template1");
	run_migrations();
	return 0;
}

int database_start(void **state)
{
	const char *shared = getenv("TEST_CONNINFO");

	if (!shared)
		return database_start_private(state);
	snprintf(admin, sizeof admin, "%s", shared);
	create_database("migrated");
	return 0;
}

/* The database is removed with its server. Dropping it would force a checkpoint. */
int database_stop(void **state)
{
	pg_free(own);
	return 0;
}

const char *database_conninfo(void)
{
	return conninfo;
}

const char *database_conninfo_worker(void)
{
	return worker;
}

void database_run(const char *sql)
{
	run(own, sql);
}

int64_t database_int(const char *sql)
{
	struct pg_rows *rows;
	struct err err = {0};
	if (pg_query(own, sql, NULL, 0, &rows, &err) != ST_OK)
		fail_msg("%s", err.text);
	assert_int_equal(pg_n(rows), 1);
	int64_t value = pg_int(rows, 0, 0);
	pg_rows_free(rows);
	return value;
}
