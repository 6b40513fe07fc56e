/*
 * cmd/export.c - `draftmill export` exports released outputs, or lists the jobs without one.
 */
#include "cmd/command.h"

#include "tools/export/outputs.h"

static void check_options(struct context *ctx, const struct export_options *o, const char *format)
{
	if (o->dir && !*o->dir)
		context_fail(ctx, EXIT_USAGE, "--dir: expected a directory, such as reports");
	if (o->dir && (o->wants_missing || o->as_json))
		context_fail(ctx, EXIT_USAGE, "--dir: cannot be used with --json or --missing");
	if (format && !o->dir)
		context_fail(ctx, EXIT_USAGE,
			     "--format: applies only to --dir; for JSON lines, use --json");
	if (format && strcmp(format, "html") != 0)
		context_fail(ctx, EXIT_USAGE,
			     "--format: expected html; omit it to get text or Markdown, "
			     "as each output's profile says");
	if (o->cursor && !*o->cursor)
		context_fail(ctx, EXIT_USAGE, "--since-last: expected a name, such as nightly");
	if (o->cursor && o->wants_missing)
		context_fail(ctx, EXIT_USAGE, "--since-last: cannot be used with --missing");
	if (o->source && o->wants_missing)
		context_fail(ctx, EXIT_USAGE, "--source: cannot be used with --missing");
}

static int run(struct context *ctx, const struct arguments *args)
{
	const struct export_options options = {
		.batch = command_value(args, "batch"),
		.source = command_value(args, "source"),
		.since = command_value(args, "since"),
		.until = command_value(args, "until"),
		.cursor = command_value(args, "since-last"),
		.dir = command_value(args, "dir"),
		.as_json = command_value(args, "json"),
		.as_html = command_value(args, "format"),
		.wants_missing = command_value(args, "missing"),
	};

	check_options(ctx, &options, command_value(args, "format"));
	export_outputs(ctx, &options);
	return EXIT_DONE;
}

static const struct option options[] = {
	{"batch", "BATCH", "export only this batch"},
	{"source", "SOURCE", "export only this source or campaign"},
	{"since", "TIME", "export outputs released at or after this time"},
	{"since-last", "NAME", "export what is new since the last export with this name"},
	{"until", "TIME", "export outputs released before this time"},
	{"missing", nullptr, "list the jobs and rows without an output, and why"},
	{"json", nullptr, "write JSON lines instead of CSV"},
	{"dir", "DIR", "keep each id's current output in a file of that name"},
	{"format", "html", "with --dir, write HTML pages instead of text or Markdown"},
	{.name = nullptr},
};

const struct command export_command = {
	.name = "export",
	.usage = "[OPTION...]",
	.summary = "Export released outputs as CSV, JSON lines or files",
	.option = options,
	.run = run,
	.notes = "TIME is yesterday, today, now, a date such as 2027-05-01, or a timestamp such\n"
		 "as 2027-05-01T06:00:00+09:00. The setting time_zone says when days begin.\n"
		 "--since yesterday without --until covers only that day.\n"
		 "--since-last keeps a cursor in the database, and advances it once the output is\n"
		 "written. A new NAME starts with the oldest output, or at --since. Each --source\n"
		 "has cursors of its own.\n"
		 "With --missing, the times refer to when the jobs were received.\n"
		 "Outputs that are on hold or withdrawn are left out; --missing lists them.\n"
		 "Under `once_per: change`, row_state and states_old_value say whether an output\n"
		 "is out of date. With --dir, a warning names each such file.\n"
		 "An output that does not match its seal is left out, and the exit status is 1.",
};
