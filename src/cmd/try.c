/*
 * cmd/try.c - `draftmill try` runs jobs against the real models, without Kafka or a database.
 */
#include "command.h"

#include "input_options.h"
#include "tools/try/try.h"

enum { JOBS_DEFAULT = 10, DRY_RUN_JOBS_DEFAULT = 3, JOBS_MAX = 1000 };

static int run(struct context *ctx, const struct arguments *args)
{
	const char *first = command_value(args, "first");
	struct try_options o = {.path = args->n_operand ? args->operand[0] : "-",
				.format = input_options_format(ctx, args),
				.today = input_options_today(ctx, args),
				.profile = command_value(args, "profile"),
				.mapping = command_value(args, "mapping"),
				.arm = command_value(args, "arm"),
				.n_first = JOBS_DEFAULT,
				.has_first = first != nullptr,
				.is_verbose = command_value(args, "verbose") != nullptr,
				.is_dry_run = command_value(args, "dry-run") != nullptr,
				.out_path = command_value(args, "out"),
				.calls_path = command_value(args, "calls"),
				.send_to = str_c(command_value(args, "send-to"))};

	if (o.is_dry_run)
		o.n_first = o.is_verbose ? INT64_MAX : DRY_RUN_JOBS_DEFAULT;
	if (o.format == FORMAT_DETECTED && strcmp(o.path, "-") == 0)
		o.format = FORMAT_ONE_OBJECT;
	if (first &&
	    (o.format == FORMAT_ONE_OBJECT || !str_to_int(str_c(first), 1, JOBS_MAX, &o.n_first)))
		context_fail(ctx, EXIT_USAGE,
			     "--first: expected 1 to %d, with CSV or JSON lines input", JOBS_MAX);
	if (o.send_to.p && o.is_dry_run)
		context_fail(ctx, EXIT_USAGE, "--send-to: a dry run writes no email; remove one");
	if (o.mapping && o.profile)
		context_fail(ctx, EXIT_USAGE, "--profile: the mapping names it; leave it out");
	return try_run(ctx, &o);
}

static const struct option options[] = {
	{"profile", "NAME", "profile for jobs that do not specify one"},
	{"mapping", "NAME", "read events, and show the jobs that this mapping makes"},
	{"first", "N", "the first N valid jobs (default: 10; 3 in a dry run)"},
	{"dry-run", nullptr, "validate all rows; print a few, a prompt and the cost"},
	{"verbose", nullptr, "also print each call, check and critique"},
	{"out", "FILE", "save the results: CSV for *.csv, otherwise JSON lines"},
	{"calls", "FILE", "save each request and response as a line of JSON"},
	{"send-to", "ADDRESS", "send test copies of up to 10 emails to this address"},
	{"arm", "NAME", "run all jobs with this A/B arm of their profile"},
	INPUT_OPTIONS,
	{.name = nullptr},
};

const struct command try_command = {
	.name = "try",
	.usage = "[OPTION...] [FILE]",
	.summary = "Run a few jobs locally, without Kafka or a database",
	.option = options,
	.operands_max = 1,
	.operands = "expected at most one file",
	.run = run,
	.notes = "FILE is an .xlsx workbook, CSV, JSON lines or one job as JSON. With no FILE,\n"
		 "read one job from standard input, or several if --format is given. With\n"
		 "--mapping, the input has events as they are on the mapped topic.\n"
		 "\n"
		 "The jobs run concurrently, and the providers bill their calls. --dry-run makes\n"
		 "no call, needs no API key and writes no file; with --verbose, it prints every\n"
		 "job, and with --first, it stops reading a pipe. If the profile has a standard\n"
		 "text, later rows of a file replace some of the first, to show both kinds.\n"
		 "\n"
		 "No email goes to its real recipient. --send-to needs a profile with `send`, and\n"
		 "a relay in the settings.\n"
		 "\n" INPUT_NOTES,
};
