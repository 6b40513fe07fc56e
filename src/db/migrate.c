/*
 * db/migrate.c - embeds the numbered files of sql/, and runs those that the database lacks.
 *
 * Each transaction takes one advisory lock and then looks at the table `migration`. So a second
 * migrate waits for the first, and finds the work done.
 */
#include "db/migrate.h"

#include "base/embed.h"
#include "loop/stop_reason.h"

#include <stdio.h>

enum { SCRIPT_BYTES_MAX = 2 << 20 };

/* The lock ends with its transaction, so it also works behind a connection pooler. */
static const char begin[] =
	"begin;\nselect pg_advisory_xact_lock(hashtext('draftmill.migrate'));\n";

/* ---- the files ---- */

/* clang-format off */
#define MIGRATIONS(X) \
	X(migrations, 0001_initial) \
	X(routines, jobs) \
	X(routines, partitions) \
	X(routines, queue) \
	X(routines, budgets) \
	X(routines, batches) \
	X(routines, outputs) \
	X(routines, reviews) \
	X(routines, erasure) \
	X(routines, job_views) \
	X(routines, judge) \
	X(routines, ui) \
	X(routines, rollups) \
	X(routines, dashboard) \
	X(routines, alerts) \
	X(routines, triggers) \
	X(., finish)
/* clang-format on */

#define X(dir, name) EMBED(sql_##name, "sql/" #dir "/" #name ".sql");
MIGRATIONS(X)
#undef X

const struct migration *migrations(struct arena *a, int *n)
{
#define X(dir, name) {#name ".sql", sql_##name, sql_##name##_end},
	static const struct {
		const char *name, *begin, *end;
	} file[] = {MIGRATIONS(X)};
#undef X
	*n = sizeof(file) / sizeof(file[0]);
	struct migration *list = arena_array(a, struct migration, *n);

	for (int i = 0; i < *n; i++) {
		const struct str sql = {file[i].begin, (size_t)(file[i].end - file[i].begin)};
		list[i] = (struct migration){.version = i + 1, .name = file[i].name, .sql = sql};
		sha256(sql, list[i].sha);
	}
	return list;
}

/* ---- scripts ---- */

static void put_migration(const struct migration *m, struct buf *out)
{
	buf_str(out, m->sql);
	buf_printf(out,
		   "\n;\nset local role draftmill_owner;\n"
		   "insert into draftmill.migration (version, sha) values (%d, '\\x",
		   m->version);
	buf_hex(out, m->sha, SHA_BYTES);
	buf_puts(out, "');\ncommit;\n");
}

/* A reason that this program no longer knows stays in the table, because old jobs ended so. */
static void put_stop_reasons(struct buf *out)
{
	buf_puts(out, "set local role draftmill_owner;\n"
		      "insert into draftmill.stop_reason (name, outcome, rank) values");
	for (int i = 0; i < N_STOP_REASONS; i++) {
		enum stop_reason reason = (enum stop_reason)i;
		buf_printf(out, "%s\n\t('%s', '%s', %d)", i ? "," : "", stop_reason_names[reason],
			   outcome_names[stop_reason_outcome(reason)], i + 1);
	}
	buf_puts(out, "\non conflict (name) do update set outcome = excluded.outcome, "
		      "rank = excluded.rank;\ncommit;\n");
}

void migrate_print(const struct migration *m, int n, struct buf *out)
{
	char lacks[100] = "select to_regclass('draftmill.migration') is null as lacks";

	buf_puts(out, "\\set ON_ERROR_STOP on\n");
	for (int i = 0; i < n; i++) {
		buf_printf(out, "\n-- %s\n%s%s \\gset\n\\if :lacks\n", m[i].name, begin, lacks);
		put_migration(&m[i], out);
		buf_puts(out, "\\else\ncommit;\n\\endif\n");
		snprintf(lacks, sizeof(lacks),
			 "select max(version) = %d as lacks from draftmill.migration"
			 " where version <= %d",
			 m[i].version, m[i].version + 1);
	}
	buf_printf(out, "\n-- stop reasons\n%s", begin);
	put_stop_reasons(out);
}

/* ---- what the database has ---- */

/* to_regclass() would not do. Its cache misses what another migrate made while this one waited. */
#define HAS_MIGRATIONS                                                                             \
	"exists (select from pg_class c join pg_namespace s on s.oid = c.relnamespace"             \
	" where s.nspname = 'draftmill' and c.relname = 'migration')"

enum found { MISSING, PRESENT, CHANGED };

static enum status find(struct pg *pg, const struct migration *m, enum found *out, struct err *err)
{
	struct pg_rows *rows;
	char version[16], sha[2 * SHA_BYTES + 1];

	*out = MISSING;
	enum status status = pg_query(pg, "select 1 where " HAS_MIGRATIONS, NULL, 0, &rows, err);
	if (status != ST_OK)
		return status;
	bool is_new = pg_n(rows) == 0;
	pg_rows_free(rows);
	if (is_new)
		return ST_OK;
	snprintf(version, sizeof(version), "%d", m->version);
	status = pg_query(pg,
			  "select encode(sha, 'hex') from draftmill.migration where version = $1",
			  (const char *const[]){version}, 1, &rows, err);
	if (status != ST_OK)
		return status;
	hex_text(m->sha, SHA_BYTES, sha);
	if (pg_n(rows) > 0)
		*out = str_is(pg_text(rows, 0, 0), sha) ? PRESENT : CHANGED;
	pg_rows_free(rows);
	return ST_OK;
}

static enum status refuse_changed(const struct migration *m, struct err *err)
{
	return err_set(err, ST_INVALID,
		       "%s was changed after it was run; put it back, and write what is new into "
		       "a file with the next number",
		       m->name);
}

/* Only the owner may run later migrations and store the stop reasons. The first migration makes
 * that role, and checks the user's rights itself. */
static enum status refuse_stranger(struct pg *pg, struct err *err)
{
	struct pg_rows *rows;
	enum status status =
		pg_query(pg,
			 "select current_user where case when " HAS_MIGRATIONS
			 " then not pg_has_role(current_user, 'draftmill_owner', 'member') end",
			 NULL, 0, &rows, err);

	if (status != ST_OK)
		return status;
	if (pg_n(rows) > 0)
		status =
			err_set(err, ST_INVALID,
				"user %.*s is no member of draftmill_owner; connect as one or as a "
				"superuser, by --database.conninfo",
				STR_ARG(pg_text(rows, 0, 0)));
	pg_rows_free(rows);
	return status;
}

static enum status refuse_newer(struct pg *pg, int n, struct err *err)
{
	struct pg_rows *rows;
	enum status status =
		pg_query(pg, "select max(version) from draftmill.migration", NULL, 0, &rows, err);

	if (status != ST_OK)
		return status;
	int64_t version = pg_int(rows, 0, 0);
	pg_rows_free(rows);
	if (version > n)
		return err_set(err, ST_INVALID,
			       "the database is of a newer program: its schema is at %d, the "
			       "migrations here end at %d; take the newer program",
			       (int)version, n);
	return ST_OK;
}

/* ---- running ---- */

/* Runs the script and releases it. */
static enum status run_script(struct pg *pg, struct buf *script, struct err *err)
{
	if (script->full)
		BUG("a migration of more than %d bytes", SCRIPT_BYTES_MAX);
	const enum status status = pg_script(pg, buf_view(script).p, err);

	buf_release(script);
	return status;
}

static enum status run_one(struct pg *pg, const struct migration *m, bool *was_run, struct err *err)
{
	enum found found;
	enum status status = pg_script(pg, begin, err);

	if (status == ST_OK)
		status = find(pg, m, &found, err);
	if (status != ST_OK)
		return status;
	*was_run = found == MISSING;
	if (found == CHANGED)
		return refuse_changed(m, err);
	if (found == PRESENT)
		return pg_script(pg, "commit", err);

	struct buf script = BUF(SCRIPT_BYTES_MAX);

	put_migration(m, &script);
	status = run_script(pg, &script, err);
	if (status != ST_OK)
		err_at(err, "%s: ", m->name);
	return status;
}

enum status migrate_run(struct pg *pg, const struct migration *m, int n, migrated_fn *done,
			void *owner, struct err *err)
{
	enum status status = refuse_stranger(pg, err);
	bool was_run;

	for (int i = 0; i < n && status == ST_OK; i++) {
		status = run_one(pg, &m[i], &was_run, err);
		if (status == ST_OK && was_run)
			done(owner, &m[i]);
	}
	if (status == ST_OK)
		status = pg_script(pg, begin, err);
	if (status == ST_OK)
		status = refuse_newer(pg, n, err);
	if (status != ST_OK)
		return status;

	struct buf script = BUF(SCRIPT_BYTES_MAX);

	put_stop_reasons(&script);
	return run_script(pg, &script, err);
}

enum status migrate_check(struct pg *pg, const struct migration *m, int n, struct err *err)
{
	enum found found;

	for (int i = 0; i < n; i++) {
		enum status status = find(pg, &m[i], &found, err);
		if (status != ST_OK)
			return status;
		if (found == CHANGED)
			return refuse_changed(&m[i], err);
		if (found == MISSING)
			return err_set(err, ST_INVALID,
				       "the schema lacks %s; run `draftmill migrate`", m[i].name);
	}
	return ST_OK;
}
