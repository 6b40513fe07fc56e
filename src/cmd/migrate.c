/*
 * cmd/migrate.c - `draftmill migrate` creates or updates the database's schema.
 */
#include "cmd/command.h"

#include "io/db/meanings.h"
#include "io/db/migrate.h"

#include <stdio.h>

enum { OUTPUT_BYTES_MAX = 64 << 20 };

static void show_wait(void *ctx, int percent, const char *text)
{
	context_note(ctx, "%s", text);
}

static void migrate(struct context *ctx, struct buf *out)
{
	static struct pg_progress progress; /* the connection keeps it */
	struct err err;

	progress = (struct pg_progress){.show = show_wait, .owner = ctx};
	pg_on_progress(context_connect(ctx), &progress);
	const enum status status =
		migrate_run(ctx->pg, &program_schema, MIGRATE_TIMEOUT_MS, out, &err);

	if (status != ST_OK)
		context_fail(ctx, status == ST_INVALID ? EXIT_CONFIG : EXIT_UNAVAILABLE, "%s",
			     err.text);
	if (meanings_complete(ctx->pg, &ctx->progress, &err) != ST_OK)
		context_note(ctx, "the next `submit` or `prune` will hash the stored jobs anew: %s",
			     err.text);
	puts(buf_view(out).n ? "Updated the schema from these files:"
			     : "The schema is up to date.");
}

static int run(struct context *ctx, const struct arguments *args)
{
	struct buf out = BUF(OUTPUT_BYTES_MAX);

	if (command_value(args, "print"))
		migrate_print(&program_schema, &out);
	else
		migrate(ctx, &out);
	printf("%.*s", STR_ARG(buf_view(&out)));
	buf_release(&out);
	if (ctx->pg && !pg_bool(context_rows(ctx, SQL(send_role_exists)), 0, 0))
		puts("The role of `draftmill send` is missing, and this user may not create it.\n"
		     "To send emails, have a DBA run this, and then run `draftmill migrate` "
		     "again:\n  create role draftmill_sender login;");
	return EXIT_DONE;
}

static const struct option options[] = {
	{"print", nullptr, "print the SQL for psql instead of running it"},
	{.name = nullptr},
};

const struct command migrate_command = {
	.name = "migrate",
	.usage = "[--print] [--database.conninfo CONNINFO]",
	.summary = "Create or update the database schema and roles",
	.option = options,
	.run = run,
	.notes = "Connect as a member of draftmill_owner or, the first time, as a user with\n"
		 "CREATEROLE. Pending migrations and changed functions and views are applied in\n"
		 "one transaction. Stop the workers and senders first: if there is anything to\n"
		 "apply, migrate refuses while one is running.",
};
