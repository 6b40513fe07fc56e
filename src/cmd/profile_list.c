/*
 * cmd/profile_list.c - `draftmill profile list` lists the stored profile versions.
 */
#include "cmd/command.h"

static void put_text(const struct json *versions, struct terminal *term)
{
	struct str profile = str_c(nullptr);

	if (json_size(versions) == 0)
		terminal_printf(term, "No profile versions yet. The first job stores one.\n");
	for (size_t i = 0; i < (size_t)json_size(versions); i++) {
		const struct json *version = json_item(versions, i);

		if (!str_eq(profile, member_str(version, "profile")))
			terminal_fill(term, version, i ? "\n*{profile}*\n" : "*{profile}*\n");
		profile = member_str(version, "profile");
		terminal_fill(
			term, version,
			"  {version.12}  stored  {stored_at@} by {author|a worker} ({login})\n"
			"[                *retired* {retired_at@} by {retired_by} "
			"({retired_login})\n]");
	}
}

static int run(struct context *ctx, const struct arguments *args)
{
	const char *name = args->operand[0];
	const struct json *versions = context_query(ctx, SQL(profile_list), name);

	if (name && json_size(versions) == 0)
		context_fail(ctx, EXIT_DATA,
			     "no version has this profile name; omit it to list them all");
	command_print(ctx, args, versions, put_text);
	return EXIT_DONE;
}

static const struct option options[] = {
	{"json", nullptr, "print the versions as JSON"},
	{.name = nullptr},
};

const struct command profile_list_command = {
	.name = "profile list",
	.usage = "[--json] [PROFILE]",
	.summary = "List the stored profile versions and their authors",
	.option = options,
	.operands_max = 1,
	.operands = "expected at most one profile name",
	.run = run,
	.notes = "The newest version comes first. Its author is the person whose command first\n"
		 "stored it, followed by the database login.",
};
