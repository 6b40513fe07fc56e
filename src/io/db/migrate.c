/*
 * io/db/migrate.c - plans the steps that update the schema, and runs or prints them.
 *
 * The plan does not depend on the database, because each step tests in SQL whether it is needed.
 * `migrate` and the script from `migrate --print` therefore do the same thing.
 *
 * If there is a file to apply, sql/before_changes.sql first makes sure that no worker or sender is
 * alive. Other sessions may still hold locks, and their queries queue up behind a waiting lock
 * request. So the transaction waits only briefly for each lock. If it does not get one, it rolls
 * back and starts over.
 */
#include "io/db/migrate.h"

#include "base/core/digest.h"
#include "base/os/clock.h"
#include "core/loop/stop_reason.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

enum { STEPS_MAX = 1000, RETRY_MIN_MS = 200, RETRY_JITTER_MS = 800 };

/* The lock timeout is well below the server's default deadlock_timeout of 1 s, so that migrate
 * gives way before another session is chosen as the victim of a deadlock. The advisory lock
 * serializes concurrent runs. Nothing here outlives the transaction, so it works through a
 * pooler. The script of `migrate --print` runs without the settings of our sessions. */
static const char begin_sql[] = "begin isolation level read committed;\n"
				"set local lock_timeout = '200ms';\n"
				"set local check_function_bodies = on;\n"
				"set local standard_conforming_strings = on;\n"
				"set local array_nulls = on;\n"
				"set local client_encoding = 'UTF8';\n"
				"set local transform_null_equals = off;\n"
				"set local quote_all_identifiers = off;\n"
				"set local client_min_messages = warning;\n"
				"select pg_advisory_xact_lock(hashtext('draftmill.migrate'));\n";

/* In a routine file, this line separates the definitions from the grants. */
static const char privileges_heading[] = "\n-- ---- privileges ----\n";

/* to_regclass() could answer from a cache that predates a concurrent migrate. */
#define HAS_TABLE(name)                                                                            \
	"exists (select from pg_class c join pg_namespace s on s.oid = c.relnamespace"             \
	" where s.nspname = 'draftmill' and c.relname = '" name "')"

/* ---- the plan ---- */

/* A step has either @error_query or @sql. */
struct plan_step {
	const char *error_query; /* if it returns a row, that is an error message */
	const char *sql;
	const char *condition; /* an SQL expression; NULL: always run @sql */
	const char *file;      /* the file that @sql applies, or NULL */
};

struct plan {
	struct arena *a;
	struct plan_step *step;
	int n;
};

#define TEXT(plan, ...) (arena_printf((plan)->a, __VA_ARGS__).p)

static struct plan plan_new(void)
{
	struct arena *a = arena_new();

	return (struct plan){.a = a, .step = arena_array(a, struct plan_step, STEPS_MAX)};
}

static void add(struct plan *plan, struct plan_step step)
{
	if (plan->n == STEPS_MAX)
		BUG("a plan of more than %d steps", STEPS_MAX);
	plan->step[plan->n++] = step;
}

static void add_sql(struct plan *plan, const char *sql)
{
	add(plan, (struct plan_step){.sql = sql});
}

/* @message is placed in an SQL string literal. */
static void fail_if(struct plan *plan, const char *condition, const char *message)
{
	add(plan, (struct plan_step){
			  .error_query = TEXT(plan, "select '%s'\nwhere %s", message, condition)});
}

/* Returns the SHA-256 of the file as an SQL expression. */
static const char *hash_of(struct plan *plan, const struct sql_file *file)
{
	uint8_t sha[SHA_BYTES];
	char hex[2 * SHA_BYTES + 1];

	sha256(str_c(file->sql), sha);
	hex_text(sha, SHA_BYTES, hex);
	return TEXT(plan, "decode('%s', 'hex')", hex);
}

static const char *lacks_migration(struct plan *plan, int version)
{
	if (version == 1)
		return "not " HAS_TABLE("migration");
	return TEXT(plan, "not exists (select from draftmill.migration where version = %d)",
		    version);
}

static const char *lacks_routines(struct plan *plan, const struct sql_file *file)
{
	return TEXT(plan,
		    "not exists (select from draftmill.routine_file where name = '%s'\n"
		    "\tand sha = %s)",
		    file->name, hash_of(plan, file));
}

static int count_files(const struct sql_file *files)
{
	int n = 0;

	while (files[n].name)
		n++;
	return n;
}

static void reject_newer(struct plan *plan, const struct db_schema *schema, const char *advice)
{
	fail_if(plan,
		TEXT(plan,
		     "exists (select from draftmill.migration where version > %d)\n"
		     "\tor exists (select from draftmill.routine_file where version > %d)",
		     count_files(schema->migrations), schema->routines_version),
		TEXT(plan, "a newer version of draftmill has migrated this database%s", advice));
}

static void reject_modified(struct plan *plan, const struct sql_file *file, int version)
{
	fail_if(plan,
		TEXT(plan,
		     "exists (select from draftmill.migration where version = %d\n\tand sha <> %s)",
		     version, hash_of(plan, file)),
		TEXT(plan,
		     "%s was modified after it was applied; restore it and put the change in a new "
		     "migration, or recreate the database",
		     file->name));
}

static void require_utf8(struct plan *plan)
{
	fail_if(plan, "getdatabaseencoding() <> 'UTF8'",
		"the database has the encoding ' || getdatabaseencoding() || ', but draftmill "
		"needs UTF8; create it with `createdb -E UTF8 --locale C.UTF-8 -T template0`");
}

/* The first migration creates draftmill_owner, so it checks the user's privileges itself. */
static void require_owner(struct plan *plan)
{
	fail_if(plan,
		TEXT(plan, "case when %s\n\tthen not pg_has_role('draftmill_owner', 'member') end",
		     HAS_TABLE("migration")),
		"user ' || current_user || ' is not a member of draftmill_owner; "
		"set --database.conninfo to connect as a member");
}

static void plan_before_changes(struct plan *plan, const struct db_schema *schema)
{
	const char *has_changes = lacks_migration(plan, count_files(schema->migrations));

	for (const struct sql_file *file = schema->routines; file->name; file++)
		has_changes = TEXT(plan, "%s\nor %s", has_changes, lacks_routines(plan, file));
	add(plan, (struct plan_step){.condition = has_changes, .sql = schema->before_changes});
}

/* A migration may drop views and triggers, so all routine files are applied after it. */
static void plan_migration(struct plan *plan, const struct sql_file *file, int version)
{
	const char *sql = TEXT(plan,
			       "%s\n;\n"
			       "insert into draftmill.migration (version, sha)\nvalues (%d, %s);\n"
			       "delete from draftmill.routine_file;\n",
			       file->sql, version, hash_of(plan, file));

	add(plan, (struct plan_step){.file = file->name,
				     .condition = lacks_migration(plan, version),
				     .sql = sql});
}

static const char *grants_of(const struct sql_file *file)
{
	const char *heading = strstr(file->sql, privileges_heading);

	return heading ? heading : strchr(file->sql, '\0');
}

/*
 * Later files may depend on this one, as a view `select * from f()` does, so they are applied
 * again too. The triggers are the exception: they depend only on the names of their functions.
 */
static void plan_routine_file(struct plan *plan, const struct sql_file *file, int version)
{
	const char *sql = TEXT(plan,
			       "%.*s\n;\n"
			       "delete from draftmill.routine_file where name = '%s';\n"
			       "insert into draftmill.routine_file (name, version, sha)\n"
			       "values ('%s', %d, %s);\n",
			       (int)(grants_of(file) - file->sql), file->sql, file->name,
			       file->name, version, hash_of(plan, file));

	if (file[1].name && file[2].name)
		sql = TEXT(plan, "%sdelete from draftmill.routine_file where name = '%s';\n", sql,
			   file[1].name);
	add(plan, (struct plan_step){
			  .file = file->name, .condition = lacks_routines(plan, file), .sql = sql});
}

/* after_routines revokes all grants, so those of unchanged files are repeated too. */
static void plan_after_routines(struct plan *plan, const struct db_schema *schema)
{
	const char *sql = schema->after_routines;

	for (const struct sql_file *file = schema->routines; file->name; file++)
		sql = TEXT(plan, "%s%s", sql, grants_of(file));
	add(plan,
	    (struct plan_step){
		    .condition = "exists (select from draftmill.routine_file where at = now())",
		    .sql = sql});
}

/* A stop reason that this program no longer has stays in the table, because old jobs use it. */
static void plan_stop_reasons(struct plan *plan)
{
	const char *values = "";

	for (int i = 0; i < N_STOP_REASONS; i++)
		values = TEXT(plan, "%s%s\n\t('%s', '%s', %d)", values, i ? "," : "",
			      stop_reason_names[i],
			      outcome_names[stop_reason_outcome((enum stop_reason)i)], i + 1);
	const char *sql = TEXT(plan,
			       "insert into draftmill.stop_reason (name, outcome, rank) values%s\n"
			       "on conflict (name) do update\n"
			       "set outcome = excluded.outcome, rank = excluded.rank;\n",
			       values);
	add_sql(plan, sql);
}

static struct plan plan_update(const struct db_schema *schema)
{
	struct plan plan = plan_new();
	const int n = count_files(schema->migrations);

	add_sql(&plan, begin_sql);
	require_utf8(&plan);
	require_owner(&plan);
	plan_migration(&plan, &schema->migrations[0], 1); /* the checks below read its tables */
	add_sql(&plan, "set local role draftmill_owner;\nset local search_path = draftmill;\n");
	for (int i = 0; i < n; i++)
		reject_modified(&plan, &schema->migrations[i], i + 1);
	reject_newer(&plan, schema, ", and migrate does not downgrade; use the newer version");
	plan_before_changes(&plan, schema);

	for (int i = 1; i < n; i++)
		plan_migration(&plan, &schema->migrations[i], i + 1);
	for (const struct sql_file *file = schema->routines; file->name; file++)
		plan_routine_file(&plan, file, schema->routines_version);
	plan_after_routines(&plan, schema);
	add_sql(&plan, schema->sender_role);
	add_sql(&plan, TEXT(&plan, "update draftmill.routine_file set version = %d;\n",
			    schema->routines_version));
	plan_stop_reasons(&plan);
	add_sql(&plan, "commit;\n");
	return plan;
}

static struct plan plan_check(const struct db_schema *schema)
{
	struct plan plan = plan_new();

	require_utf8(&plan);
	for (int i = 0; schema->migrations[i].name; i++) {
		const struct sql_file *file = &schema->migrations[i];

		fail_if(&plan, lacks_migration(&plan, i + 1),
			TEXT(&plan, "%s has not been applied; run `draftmill migrate`",
			     file->name));
		reject_modified(&plan, file, i + 1);
	}
	reject_newer(&plan, schema, "; use the newer version");
	for (const struct sql_file *file = schema->routines; file->name; file++)
		fail_if(&plan, lacks_routines(&plan, file),
			TEXT(&plan, "%s is out of date in the database; run `draftmill migrate`",
			     file->name));
	return plan;
}

/* ---- printing ---- */

void migrate_print(const struct db_schema *schema, struct buf *out)
{
	const struct plan plan = plan_update(schema);

	buf_puts(out, "\\set ON_ERROR_STOP on\n");
	for (const struct plan_step *step = plan.step; step < plan.step + plan.n; step++) {
		if (step->file)
			buf_printf(out, "\n-- ==== %s ====", step->file);
		if (step->error_query)
			buf_printf(out,
				   "\ndo $$ declare message text := (\n%s);\n"
				   "begin if message is not null then raise '%%', message; end if; "
				   "end $$;\n",
				   step->error_query);
		else if (step->condition)
			buf_printf(out, "\nselect %s as needed \\gset\n\\if :needed\n%s\\endif\n",
				   step->condition, step->sql);
		else
			buf_printf(out, "\n%s", step->sql);
	}
	arena_free(plan.a);
}

/* ---- running ---- */

static enum status run_step(struct pg *pg, const struct plan *plan, const struct plan_step *step,
			    struct buf *applied, struct err *err)
{
	const char *query = step->condition ? TEXT(plan, "select where %s", step->condition)
					    : step->error_query;

	if (query) {
		struct pg_rows *rows;
		enum status status = pg_query(pg, query, nullptr, 0, &rows, err);
		const bool has_row = pg_n(rows) > 0;

		if (has_row && step->error_query)
			status = err_set(err, ST_INVALID, "%.*s", STR_ARG(pg_text(rows, 0, 0)));
		pg_rows_free(rows);
		if (status != ST_OK || !has_row)
			return status;
	}
	if (step->file)
		buf_printf(applied, "%s\n", step->file);
	return pg_script(pg, step->sql, err);
}

/* Sets *last to the last step that it tried. */
static enum status run_plan(struct pg *pg, const struct plan *plan, struct buf *applied,
			    const struct plan_step **last, struct err *err)
{
	enum status status = ST_OK;

	for (int i = 0; i < plan->n && status == ST_OK; i++) {
		*last = &plan->step[i];
		status = run_step(pg, plan, *last, applied, err);
	}
	return status;
}

/*
 * The server does not report who held the lock that timed out. This finds the oldest transaction
 * with a lock that conflicts with the SQL in $1: any lock on a view or table that it redefines, or
 * a write lock on a table that it names. Failing that, it finds the oldest one in the schema.
 */
static const char blocker_sql[] =
	"select format('process %s (user %s, application \"%s\") holds a lock on %s',"
	"  pid, coalesce(usename, backend_type), application_name, relname)"
	" from pg_locks l join pg_stat_activity using (pid) join pg_class c on c.oid = l.relation"
	" where granted and l.database = datid and datname = current_database()"
	"  and relnamespace = to_regnamespace('draftmill') and relkind in ('r', 'p', 'v')"
	" order by $1 ~ ('(view|table) (if exists )?(\\w+,\\s+)*' || relname || '\\M')"
	"   or (mode <> 'AccessShareLock' and $1 ~ ('\\m' || relname || '\\M')) desc,"
	"  xact_start, application_name like 'draftmill%' limit 1";

static enum status report_blocker(struct pg *pg, const struct plan_step *step, struct err *err)
{
	const char *sql = step->sql ? step->sql : step->error_query;
	struct pg_rows *rows;
	enum status status = pg_query(pg, blocker_sql, &sql, 1, &rows, err);

	if (status != ST_OK)
		return status;
	const struct str blocker =
		pg_n(rows) ? pg_text(rows, 0, 0) : str_c("another session holds a lock");
	status = err_set(err, ST_AGAIN,
			 "timed out because %.*s; nothing was changed. End that transaction and "
			 "run `draftmill migrate` again",
			 STR_ARG(blocker));
	pg_rows_free(rows);
	return status;
}

static void explain_dependency(struct err *err)
{
	const struct err server = *err;

	(void)err_set(
		err, ST_INVALID,
		"%s; nothing was changed. Drop the dependent objects, run `draftmill migrate`, and "
		"create them again",
		server.text);
}

enum status migrate_run(struct pg *pg, const struct db_schema *schema, int64_t timeout_ms,
			struct buf *applied, struct err *err)
{
	const struct plan plan = plan_update(schema);
	const struct plan_step *last = plan.step;
	int64_t deadline_ms = 0; /* set after the first attempt, which may wait for a lease */
	enum status status;

	for (;;) {
		buf_clear(applied);
		status = run_plan(pg, &plan, applied, &last, err);
		if (status != ST_INVALID)
			break;
		const bool is_blocked = pg_failed_with(pg, PG_LOCK_NOT_AVAILABLE) ||
					pg_failed_with(pg, PG_DEADLOCK_DETECTED);
		if (pg_failed_with(pg, PG_DEPENDENT_OBJECTS))
			explain_dependency(err);
		if (pg_failed_with(pg, PG_OBJECT_IN_USE))
			status = ST_AGAIN;
		if (pg_script(pg, "rollback", nullptr) != ST_OK || !is_blocked)
			break;
		if (!deadline_ms)
			deadline_ms = clock_mono_ms() + timeout_ms;
		if (clock_mono_ms() >= deadline_ms) {
			status = report_blocker(pg, last, err);
			break;
		}
		err->text[0] = '\0';
		poll(nullptr, 0, RETRY_MIN_MS + (int)arc4random_uniform(RETRY_JITTER_MS));
	}
	if (status != ST_OK) {
		buf_clear(applied);
		if (last->file)
			err_at(err, "%s: ", last->file);
	}
	arena_free(plan.a);
	return status;
}

enum status migrate_check(struct pg *pg, const struct db_schema *schema, struct err *err)
{
	const struct plan plan = plan_check(schema);
	const struct plan_step *last;
	const enum status status = run_plan(pg, &plan, nullptr, &last, err);

	arena_free(plan.a);
	return status;
}
