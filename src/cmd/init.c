/*
 * cmd/init.c - `draftmill init` asks about the columns of an export, and writes a starter profile.
 */
#include "batch/init/init.h"
#include "command.h"

static const char *first_value(const struct arguments *args, const char *option)
{
	for (int i = 0; i < args->n_option; i++)
		if (strcmp(args->option[i].key, option) == 0)
			return args->option[i].value;
	return nullptr;
}

/* --keep and --type, whose values have "=", are checked for each column instead. */
static void refuse_repeats(struct context *ctx, const struct arguments *args)
{
	for (const struct option *o = args->command->option; o->name; o++) {
		const char *first = first_value(args, o->name);
		const char *last = command_value(args, o->name);

		if (first != last && strcmp(o->value, "COLUMNS") == 0)
			context_fail(ctx, EXIT_USAGE,
				     "--%s: given twice; for both, write --%s \"%s,%s\"", o->name,
				     o->name, first, last);
		if (first != last && !strchr(o->value, '='))
			context_fail(ctx, EXIT_USAGE, "--%s: given twice; give one answer",
				     o->name);
	}
}

static int run(struct context *ctx, const struct arguments *args)
{
	const struct init_options options = {
		.name = args->operand[0],
		.path = command_value(args, "from"),
		.answer = args->option,
		.n_answer = args->n_option,
		.flag = args->flag,
		.n_flag = args->n_flag,
	};

	refuse_repeats(ctx, args);
	init_profile(ctx, &options);
	return EXIT_DONE;
}

static const struct option options[] = {
	{"from", "FILE", "an .xlsx, CSV or JSON file like those you will submit"},
	{"kind", "KIND", "emails (the default) or documents"},
	{"task", "TEXT", "what each one should say"},
	{"id", "COLUMNS", "what identifies one, so that it is written once"},
	{"once-per", "WHAT", "campaign (for emails), change (for documents) or batch"},
	{"keep", "COLUMN=VALUES", "which rows to keep, or all; once for each column"},
	{"to", "COLUMN", "the address of an email's recipient"},
	{"signature", "TEXT", "how an email ends, with \\n between lines (default: none)"},
	{"send-from", "ADDRESS", "send the emails from this address (default: no)"},
	{"sources", "COLUMNS", "long texts to write from, such as notes or a policy"},
	{"columns", "COLUMNS", "what the model may see"},
	{"require", "COLUMNS", "what each one must contain, besides the recipient's name"},
	{"language", "TAG", "a language such as en-US, or a column"},
	{"default-language", "TAG", "if that column has gaps"},
	{"group", "ANSWER", "if ids repeat: yes, no, or the columns to list"},
	{"continuation", "ANSWER", "yes if a row without an id continues the one above"},
	{"repeats", "ANSWER", "if listed items repeat: once or each"},
	{"type", "COLUMNS=TYPE", "a type such as name or date; once for each column"},
	{"money", "COLUMNS", "which numbers are amounts"},
	{"currency", "CODE", "their currency, such as USD, or a column"},
	{"minor-units", "ANSWER", "yes if 4900 means 49.00, or no"},
	{"fractions", "COLUMNS", "in which percentages 0.2 means 20%"},
	{"decimal", "MARK", "point or comma"},
	{"date-order", "FIRST", "day or month"},
	{"times", "COLUMNS", "which dates keep their time of day (default: all)"},
	{"zone", "ZONE", "the readers' zone, such as Europe/Berlin, or a column"},
	{"input-zone", "ZONE", "the zone of the file's times, if it is another"},
	{"encoding", "NAME", "if the file is not Unicode, such as windows-1252"},
	{"sheet", "NAME", "if a workbook has several"},
	{"hidden-rows", "ANSWER", "if a workbook has any: read or skip"},
	{"header", "ANSWER", "yes if a first row that looks like data is the header"},
	{.name = nullptr},
};

const struct command init_command = {
	.name = "init",
	.usage = "NAME --from FILE [OPTION...]",
	.summary = "Ask about the columns of an export, and write a profile",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "expected one name for the new profile, as in: init reminders --from FILE.csv",
	.has_own_settings = true,
	.run = run,
	.notes = "Each option answers a question. Without a terminal, a missing answer is an\n"
		 "error that names its option. COLUMNS are numbers as in \"1 2 4-7\", names as in\n"
		 "\"Customer,Due Date\", or none.\n"
		 "\n"
		 "By default, an email must contain its recipient's name. --require none drops\n"
		 "that check too. Without a signature, models are told not to invent one.\n"
		 "\n"
		 "--keep takes values, as in \"Status=Open,Overdue\", or the words positive, zero\n"
		 "and negative for numbers, and filled or empty for any column. A row must meet\n"
		 "each condition. Without a terminal, all rows are kept by default, unless the\n"
		 "model would see an amount that is zero or negative.\n"
		 "\n"
		 "Emails skip the rows that have opted out, even with --keep all. A column such\n"
		 "as Consent needs its own --keep. To ignore either, write --keep COLUMN=all.\n"
		 "\n"
		 "The profile is written to profiles/NAME.yaml, and never overwrites one. In a\n"
		 "directory without draftmill.yaml, init also writes that file, with models for\n"
		 "the vendor whose API key is set. Its time_zone, which decides `today`, is that\n"
		 "of --zone, or else the machine's. With --config or DRAFTMILL_CONFIG, the\n"
		 "profile is added next to that settings file instead.",
};
