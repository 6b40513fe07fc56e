/*
 * cmd/check_text.c - `draftmill check text` runs checks on text files.
 */
#include "cmd/command.h"

#include "tools/check_text.h"

#include <limits.h>

static int run(struct context *ctx, const struct arguments *args)
{
	struct check_text_options options = {.job_path = command_value(args, "job"),
					     .checks_path = command_value(args, "checks"),
					     .path = args->operand,
					     .as_json = command_value(args, "json")};

	/* --checks alone runs only those checks, even if there is just one profile. */
	options.profile = options.checks_path && !options.job_path
				  ? command_value(args, "profile")
				  : command_profile_name(ctx, args);
	if (!options.profile && !options.job_path && !options.checks_path)
		context_fail(ctx, EXIT_USAGE, "expected --profile, --job or --checks");
	return check_text(ctx, &options);
}

static const struct option options[] = {
	{"profile", "NAME", "run the checks of this profile"},
	{"job", "FILE", "use the checks, profile and variables of this job"},
	{"checks", "FILE", "run the checks in this JSON array"},
	{"json", nullptr, "print one line of JSON per file"},
	{.name = nullptr},
};

const struct command check_text_command = {
	.name = "check text",
	.usage = "[OPTION...] [FILE...]",
	.summary = "Run checks on text files, without a model or a server",
	.option = options,
	.operands_max = INT_MAX,
	.run = run,
	.notes = "With no FILE, or when FILE is -, read standard input. Input must be UTF-8.\n"
		 "If the profile has fields, pass them as a JSON object:\n"
		 "{\"subject\": \"...\", \"body\": \"...\"}. Positions are LINE:COLUMN within a "
		 "field.\n"
		 "A `grounding` check lists each figure with its source. A derived figure passes\n"
		 "here, because it is left to the critic, unless the profile has no critic or the\n"
		 "check says `derived: never`.\n"
		 "`draftmill help checks` lists the check types.",
};
