/*
 * cmd/profile_retire.c - `draftmill profile retire` closes a profile version to new jobs.
 */
#include "cmd/command.h"

#include "io/config/profiles.h"

enum { VERSION_DIGITS_MIN = 7 }; /* as many as the web UI shows */

static void put_text(const struct json *version, struct terminal *term)
{
	terminal_fill(term, version, "Version *{version.12}* of {profile} ");
	terminal_fill(term, version,
		      member_bool(version, "was_retired")
			      ? "was already retired by {retired_by} ({retired_login}) at "
				"{retired_at@}.\n"
			      : "is retired. New jobs that use it are refused.\n");
	terminal_fill(term, version, "[{n_unfinished#accepted job} will still finish under it.\n]");
	if (member_bool(version, "is_in_files"))
		terminal_fill(term, version,
			      "*The profile's files still have this version.* Change them, also on "
			      "the workers,\nbefore more jobs are sent.\n");
}

/* Invalid profile files must not prevent a retirement, so their errors are ignored. */
static bool is_in_files(const struct context *ctx, struct str version)
{
	struct profiles *profiles = profiles_open(&ctx->settings, NULL, &(struct diagnostics){0});
	uint8_t sha[SHA_BYTES];
	const bool is_found =
		profiles && hex_read(version, sha, SHA_BYTES) && profiles_version(profiles, sha);

	profiles_free(profiles);
	return is_found;
}

static void retire(struct context *ctx, struct str version)
{
	const struct pg_rows *is_new =
		context_rows(ctx, SQL(profile_retire), version.p, ctx->actor);
	const struct json *result = context_query(ctx, SQL(profile_retired), version.p,
						  pg_bool(is_new, 0, 0) ? "false" : "true",
						  is_in_files(ctx, version) ? "true" : "false");

	command_print(ctx, ctx->args, result, put_text);
}

static int run(struct context *ctx, const struct arguments *args)
{
	const char *prefix = ctx->args->operand[0];

	if (strlen(prefix) < VERSION_DIGITS_MIN || !str_only(str_c(prefix), "0123456789abcdef"))
		context_fail(ctx, EXIT_USAGE, "%s", ctx->args->command->operands);

	const struct pg_rows *found = context_rows(ctx, SQL(profile_find), prefix);

	if (pg_n(found) == 0)
		context_fail(ctx, EXIT_DATA,
			     "no such version; `draftmill profile list` lists them");
	if (pg_n(found) > 1)
		context_fail(ctx, EXIT_DATA,
			     "several versions begin with these digits; pass more of them");
	retire(ctx, pg_text(found, 0, 0));
	return EXIT_DONE;
}

static const struct option options[] = {
	{"json", NULL, "print the result as JSON"},
	{.name = NULL},
};

const struct command profile_retire_command = {
	.name = "profile retire",
	.usage = "[--json] VERSION",
	.summary = "Refuse new jobs that use a profile version",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "expected at least 7 hex digits of a version from `draftmill profile list`",
	.run = run,
	.notes = "New jobs of this version become dead letters, whether they name it or get it\n"
		 "from a worker's files, so deploy its successor first. Jobs that were already\n"
		 "accepted finish under it. Retiring cannot be undone.",
};
