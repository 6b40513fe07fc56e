/*
 * tests/unit/io/db/test_migrate.c - applying and checking a schema. Each test starts with an empty
 * database and a small schema. tests/e2e/database/test_migrate.py covers the program's own SQL
 * files.
 */
#include "golden.h"
#include "io/db/migrate.h"

#include "core/loop/stop_reason.h"
#include "database.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include <sys/wait.h>
#include <unistd.h>

enum { FUNCTIONS, VIEWS, TRIGGERS };
#define ALL_ROUTINES "functions.sql\nviews.sql\ntriggers.sql\n"
#define ALL_FILES "0001.sql\n0002.sql\n" ALL_ROUTINES

static struct arena *a;
static struct sql_file migrations[4], routines[4];
static struct db_schema schema;
static struct buf applied = BUF(1000);
static struct err err;

static int set_up(void **state)
{
	database_run("drop schema if exists draftmill cascade");
	a = arena_new();
	migrations[0] = (struct sql_file){
		"0001.sql",
		"create schema draftmill authorization draftmill_owner;"
		"set local role draftmill_owner; set local search_path = draftmill;"
		"create table migration (version int primary key, sha bytea);"
		"create table routine_file (name text primary key, version int, sha bytea,"
		" at timestamptz default now());"
		"create table stop_reason (name text primary key, outcome text, rank int);"
		"grant usage on schema draftmill to draftmill_reader;"
		"grant select on migration, routine_file to draftmill_reader;"};
	migrations[1] = (struct sql_file){"0002.sql", "create table second (n int)"};
	migrations[2] = (struct sql_file){.name = NULL};
	routines[FUNCTIONS] = (struct sql_file){
		"functions.sql", "create or replace function answer() returns int return 1"};
	routines[VIEWS] = (struct sql_file){"views.sql",
					    "create or replace view v_answer as select answer()"};
	routines[TRIGGERS] = (struct sql_file){
		"triggers.sql", "create or replace trigger quiet before update on second for each"
				" row execute function suppress_redundant_updates_trigger()"};
	schema = (struct db_schema){migrations, routines, "", "", "", 1, 0};
	return 0;
}

static int tear_down(void **state)
{
	buf_release(&applied);
	arena_free(a);
	return 0;
}

static struct pg *connect_as(const char *user)
{
	const char *conninfo = arena_printf(a, "%s user=%s", database_conninfo(), user).p;
	struct pg *pg;

	err = (struct err){0};
	if (pg_connect(conninfo, "test_migrate", &pg, &err) != ST_OK)
		fail_msg("%s", err.text);
	return pg;
}

static enum status migrate_as(const char *user, int64_t timeout_ms)
{
	struct pg *pg = connect_as(user);
	const enum status status = migrate_run(pg, &schema, timeout_ms, &applied, &err);

	pg_free(pg);
	return status;
}

static enum status migrate(void)
{
	return migrate_as("postgres", MIGRATE_TIMEOUT_MS);
}

static enum status check(void)
{
	struct pg *pg = connect_as("draftmill_reader");
	const enum status status = migrate_check(pg, &schema, &err);

	pg_free(pg);
	return status;
}

static void assert_applies(const char *files)
{
	const enum status status = migrate();

	assert_string_equal(err.text, "");
	assert_int_equal(status, ST_OK);
	assert_string_equal(arena_printf(a, "%.*s", STR_ARG(buf_view(&applied))).p, files);
}

static void assert_error_has(const char *text)
{
	if (!strstr(err.text, text))
		fail_msg("\"%s\" is not in \"%s\"", text, err.text);
}

static void assert_invalid(enum status status, const char *situation)
{
	assert_int_equal(status, ST_INVALID);
	golden_add(situation, err.text);
}

static void change_function(void)
{
	routines[FUNCTIONS].sql = "create or replace function answer() returns int return 2";
}

static void each_migration_runs_once_and_all_routines_follow(void **state)
{
	assert_applies(ALL_FILES);
	assert_applies("");
	migrations[2] = (struct sql_file){"0003.sql", "drop view v_answer"};
	assert_applies("0003.sql\n" ALL_ROUTINES);
	assert_int_equal(database_int("select * from draftmill.v_answer"), 1);
	assert_int_equal(database_int("select count(*) from draftmill.migration"), 3);
}

static void a_changed_file_is_applied_with_later_ones_except_triggers(void **state)
{
	assert_applies(ALL_FILES);
	change_function();
	assert_applies("functions.sql\nviews.sql\n");
	assert_int_equal(database_int("select * from draftmill.v_answer"), 2);
	routines[VIEWS].sql = "create or replace view v_answer as select answer(), 3 as more";
	assert_applies("views.sql\n");
	routines[TRIGGERS].sql = "drop trigger if exists quiet on second";
	assert_applies("triggers.sql\n");
}

static void stop_reasons_are_those_of_the_program(void **state)
{
	assert_applies(ALL_FILES);
	assert_int_equal(database_int("select count(*) from draftmill.stop_reason"),
			 N_STOP_REASONS);
	assert_int_equal(database_int("select rank from draftmill.stop_reason"
				      " where name = 'oneshot' and outcome = 'direct'"),
			 STOP_oneshot + 1);
	database_run("update draftmill.stop_reason set rank = 99 where name = 'budget'");
	assert_applies("");
	assert_int_equal(database_int("select count(*) from draftmill.stop_reason where rank = 99"),
			 0);
}

static void a_modified_migration_is_rejected(void **state)
{
	assert_applies(ALL_FILES);
	migrations[1].sql = "select 1";
	assert_invalid(migrate(), "migrate with a modified migration");
	assert_invalid(check(), "start with a modified migration");
}

static void a_failing_file_is_named_and_rolls_everything_back(void **state)
{
	assert_applies(ALL_FILES);
	migrations[2] = (struct sql_file){"0003.sql", "create table third ()"};
	routines[VIEWS].sql = "create function f() returns int language sql as 'select missing()'";
	assert_int_equal(migrate(), ST_INVALID);
	assert_error_has("views.sql: ");
	assert_error_has("missing()");
	assert_int_equal(buf_view(&applied).n, 0);
	assert_int_equal(database_int("select count(*) from pg_class where relname = 'third'"), 0);
}

static void an_older_program_neither_downgrades_nor_starts(void **state)
{
	assert_applies(ALL_FILES);
	const struct sql_file second = migrations[1], functions = routines[FUNCTIONS];

	migrations[1].name = NULL;
	assert_invalid(migrate(), "migrate with fewer migrations");
	assert_invalid(check(), "start with fewer migrations");
	migrations[1] = second;

	change_function();
	schema.routines_version = 2;
	assert_applies("functions.sql\nviews.sql\n");
	routines[FUNCTIONS] = functions;
	schema.routines_version = 1;
	assert_invalid(migrate(), "migrate with older routines");
	assert_invalid(check(), "start with older routines");
	assert_int_equal(database_int("select draftmill.answer()"), 2);
}

static void a_newer_program_needs_migrate(void **state)
{
	assert_invalid(check(), "start on an empty database");
	assert_applies(ALL_FILES);
	assert_int_equal(check(), ST_OK);
	change_function();
	assert_invalid(check(), "start with a changed routine");
	migrations[2] = (struct sql_file){"0003.sql", ""};
	assert_invalid(check(), "start with a new migration");
}

static void a_users_view_is_named_and_kept(void **state)
{
	assert_applies(ALL_FILES);
	database_run("create view public.mine as select * from draftmill.v_answer");
	routines[VIEWS].sql = "drop view if exists v_answer; create view v_answer as select 'x'";
	assert_int_equal(migrate(), ST_INVALID);
	assert_error_has("public.mine");
	/* Our advice follows the server's message. */
	golden_add("migrate under a user's view", strchr(err.text, ';'));
	assert_null(strstr(err.text, "CASCADE"));
	assert_int_equal(database_int("select * from public.mine"), 1);
	database_run("drop view public.mine");
	assert_applies("views.sql\n");
}

static struct pg *begin_with(const char *sql)
{
	struct pg *pg = connect_as("postgres");

	assert_int_equal(pg_script(pg, arena_printf(a, "begin; %s", sql).p, &err), ST_OK);
	return pg;
}

static void a_timeout_names_the_blocker_and_not_an_older_bystander(void **state)
{
	assert_applies(ALL_FILES);
	struct pg *bystander = begin_with("select from draftmill.second");
	database_run("begin; select from draftmill.v_answer");
	const int pid = (int)database_int("select pg_backend_pid()");

	change_function();
	assert_int_equal(migrate_as("postgres", 500), ST_AGAIN);
	golden_mask(arena_printf(a, " %d ", pid).p, " PID ");
	assert_error_has(arena_printf(a, " %d ", pid).p);
	assert_error_has("views.sql: ");
	assert_error_has("v_answer");
	golden_add("migrate while a transaction reads a view", err.text);
	database_run("commit");
	assert_int_equal(database_int("select draftmill.answer()"), 1);
	assert_applies("functions.sql\nviews.sql\n");

	database_run("begin; insert into draftmill.second values (1)");
	routines[TRIGGERS].sql = arena_printf(a, "%s;", routines[TRIGGERS].sql).p;
	assert_int_equal(migrate_as("postgres", 0), ST_AGAIN);
	assert_error_has(arena_printf(a, " %d ", pid).p);
	assert_error_has("triggers.sql: ");
	database_run("commit");
	pg_free(bystander);
}

/* Sequences are not rolled back, so only the first attempt fails. */
static void a_deadlock_is_retried(void **state)
{
	assert_applies(ALL_FILES);
	database_run("set role draftmill_owner; create sequence draftmill.attempts; reset role");
	routines[TRIGGERS].sql = "do $$ begin if nextval('attempts') = 1 then"
				 " raise deadlock_detected; end if; end $$";
	assert_applies("triggers.sql\n");
	assert_int_equal(database_int("select last_value from draftmill.attempts"), 2);
}

static void concurrent_runs_apply_each_file_once(void **state)
{
	const pid_t child = fork();
	const enum status status = migrate();
	int child_status;

	if (child == 0)
		_exit(status == ST_OK ? (int)buf_view(&applied).n : 255);
	assert_int_equal(waitpid(child, &child_status, 0), child);
	assert_string_equal(err.text, "");
	assert_int_equal(status, ST_OK);
	assert_true(WIFEXITED(child_status));
	assert_int_equal(buf_view(&applied).n + WEXITSTATUS(child_status), strlen(ALL_FILES));
}

static void only_the_owner_may_migrate(void **state)
{
	assert_applies(ALL_FILES);
	assert_invalid(migrate_as("draftmill_reader", 0), "migrate as a reader");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_migration_runs_once_and_all_routines_follow),
		TEST(a_changed_file_is_applied_with_later_ones_except_triggers),
		TEST(stop_reasons_are_those_of_the_program),
		TEST(a_modified_migration_is_rejected),
		TEST(a_failing_file_is_named_and_rolls_everything_back),
		TEST(an_older_program_neither_downgrades_nor_starts),
		TEST(a_newer_program_needs_migrate),
		TEST(a_users_view_is_named_and_kept),
		TEST(a_timeout_names_the_blocker_and_not_an_older_bystander),
		TEST(a_deadlock_is_retried),
		TEST(concurrent_runs_apply_each_file_once),
		TEST(only_the_owner_may_migrate),
	};

	return cmocka_run_group_tests(tests, database_start_private, database_stop);
}
