/*
 * cmd/migrate.c - `draftmill migrate` creates or updates the database's schema.
 */
#include "cmd/shared/command.h"

#include "db/migrate.h"

#include <stdio.h>

enum { OUTPUT_BYTES_MAX = 64 << 20 };

static int migrate(const struct command *self, const struct command_line *line, struct buf *out)
{
	struct pg *pg = command_connect(self, line);
	struct err err;

	if (!pg)
		return EXIT_UNAVAILABLE;
	enum status status = migrate_run(pg, &program_schema, MIGRATE_TIMEOUT_MS, out, &err);
	pg_free(pg);
	if (status != ST_OK)
		return command_fail(self, status == ST_INVALID ? EXIT_CONFIG : EXIT_UNAVAILABLE,
				    err.text);
	puts(buf_view(out).n ? "Updated the schema from these files:"
			     : "The schema is up to date.");
	return EXIT_DONE;
}

static int run(const struct command *self, const struct command_line *line)
{
	struct buf out = BUF(OUTPUT_BYTES_MAX);
	int exit_status = EXIT_DONE;

	if (command_value(line, "print"))
		migrate_print(&program_schema, &out);
	else
		exit_status = migrate(self, line, &out);
	printf("%.*s", STR_ARG(buf_view(&out)));
	buf_release(&out);
	return exit_status;
}

static const struct option options[] = {
	{"print", NULL, "print the SQL for psql instead of running it"},
	{.name = NULL},
};

const struct command migrate_command = {
	.name = "migrate",
	.usage = "[--print] [--database.conninfo CONNINFO]",
	.summary = "Create or update the database schema and roles",
	.option = options,
	.run = run,
	.notes = "Connect as a member of draftmill_owner or, the first time, as a user with\n"
		 "CREATEROLE. Pending migrations and changed functions and views are applied in\n"
		 "one transaction. Workers can keep running.",
};
