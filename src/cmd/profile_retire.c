/*
 * cmd/profile_retire.c - `draftmill profile retire` closes a profile version to new jobs.
 */
#include "cmd/command.h"

#include "tools/retire.h"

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

static int run(struct context *ctx, const struct arguments *args)
{
	const char *prefix = args->operand[0];

	if (strlen(prefix) < VERSION_DIGITS_MIN || !str_only(str_c(prefix), "0123456789abcdef"))
		context_fail(ctx, EXIT_USAGE, "%s", args->command->operands);
	command_print(ctx, args, retire_version(ctx, prefix), put_text);
	return EXIT_DONE;
}

static const struct option options[] = {
	{"json", nullptr, "print the result as JSON"},
	{.name = nullptr},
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
