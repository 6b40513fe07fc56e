/*
 * cmd/migrate.c - `draftmill migrate` creates or updates the database's schema.
 */
#include "cmd/shared/command.h"

#include "db/migrate.h"

#include <stdio.h>

enum { SCRIPT_BYTES_MAX = 64 << 20 };

static void say_migrated(void *owner, const struct migration *m)
{
	int *n_run = owner;

	(*n_run)++;
	printf("%s\n", m->name);
}

static int print_script(const struct migration *migration, int n)
{
	struct buf script = BUF(SCRIPT_BYTES_MAX);

	migrate_print(migration, n, &script);
	fwrite(buf_view(&script).p, 1, buf_view(&script).n, stdout);
	buf_release(&script);
	return EXIT_DONE;
}

static int run(const struct command *self, const struct command_line *line)
{
	int n, n_run = 0;
	const struct migration *migration = migrations(line->a, &n);
	struct err err;

	if (command_value(line, "print"))
		return print_script(migration, n);
	struct pg *pg = command_connect(self, line);
	if (!pg)
		return EXIT_UNAVAILABLE;
	enum status status = migrate_run(pg, migration, n, say_migrated, &n_run, &err);
	pg_free(pg);
	if (status != ST_OK)
		return command_fail(self, status == ST_INVALID ? EXIT_CONFIG : EXIT_UNAVAILABLE,
				    err.text);
	printf("%d of %d migrations run; the schema is at %d\n", n_run, n, n);
	return EXIT_DONE;
}

static const struct option options[] = {
	{"print", NULL, "print the SQL for psql instead of running it"},
	{.name = NULL},
};

const struct command migrate_command = {
	.name = "migrate",
	.usage = "[--print] [--database.conninfo CONNINFO]",
	.summary = "Creates or updates the tables and the database logins",
	.option = options,
	.run = run,
	.notes = "Log in as a superuser or as the owner of the schema. It runs only the\n"
		 "migrations that the database lacks.",
};
