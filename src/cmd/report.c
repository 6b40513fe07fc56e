/* `draftmill report`: what became of a batch, whether the loop pays, and which alarms are on. */
#include "cmd/shared/command.h"

#include "cmd/report/report.h"
#include "trail/ask.h"

static int report(const struct command *self, const struct command_line *line)
{
	const char *batch = command_value(line, "batch");
	const bool wants_alarms = command_value(line, "alarms");
	struct json *answer;
	struct err err;
	int exit_status;

	if (batch && wants_alarms)
		return command_fail(self, EXIT_USAGE,
				    "--alarms judges the newest jobs of all batches; drop --batch");

	struct pg *pg = command_connect(self, line);

	if (!pg)
		return EXIT_UNAVAILABLE;
	if (report_will_be_slow(pg))
		terminal_complain(NULL, 0, "draftmill report",
				  "this is slow until a worker has summed the newest jobs; "
				  "`call draftmill.add_all_to_sums()` in psql does that too");

	const enum status status = wants_alarms
					   ? report_load_alarms(pg, &line->settings, &answer, &err)
					   : report_load(pg, batch, &answer, &err);

	pg_free(pg);
	if (status != ST_OK)
		return command_fail(self, EXIT_UNAVAILABLE, err.text);
	if (batch && ask_number(answer, "n_jobs") == 0)
		exit_status = command_fail(self, EXIT_DATA,
					   "--batch: no job of a batch of this name is known");
	else
		exit_status = command_print(self, line, answer,
					    wants_alarms ? report_alarms_text : report_text);
	if (exit_status == EXIT_DONE && json_size(json_get(answer, "alarms")))
		exit_status = EXIT_NO;
	json_free(answer);
	return exit_status;
}

static const struct option options[] = {
	{"batch", "BATCH", "only its jobs"},
	{"alarms", NULL, "only the alarms; the exit status is 1 if one is on"},
	{"json", NULL, "as one JSON object"},
	{.name = NULL},
};

const struct command report_command = {
	.name = "report",
	.usage = "[--batch BATCH | --alarms] [--json]",
	.summary = "Tells how texts end, what they cost, and whether the loop pays",
	.option = options,
	.run = report,
};
