/* `draftmill again`: runs a batch's open cases and waiting jobs under the profile as it is now. */
#include "cmd/shared/command.h"

#include "cmd/again/again.h"
#include "loop/stop_reason.h"
#include "trail/ask.h"

static void put_text(const struct json *counts, struct terminal *term)
{
	terminal_fill(
		term, counts,
		"Queued again under today's profile: {cases#open case}, {waiting#waiting job}.\n"
		"[Left alone, because a person or a worker came first: {overtaken}.\n]"
		"[Left alone, because today's profile refuses them: {invalid}.\n]"
		"[Begun under an older profile: {begun}. In a paused batch, --begun starts "
		"them anew too.\n]");
	if (ask_true(counts, "paused"))
		terminal_fill(
			term, counts,
			"The batch is still paused. To go on: draftmill batch resume '{batch}'\n");
}

static int print(const struct command *self, const struct command_line *line,
		 const struct again_counts *n)
{
	struct buf text = BUF(4096);
	struct json_out o = {.buf = &text};
	struct json *counts;
	struct err err;

	json_open(&o, NULL, '{');
	json_put_str(&o, "batch", str_c(command_value(line, "batch")));
	json_put_bool(&o, "paused", n->is_paused);
	json_put_int(&o, "cases", n->n_cases);
	json_put_int(&o, "waiting", n->n_waiting);
	json_put_int(&o, "overtaken", n->n_overtaken);
	json_put_int(&o, "invalid", n->n_invalid);
	json_put_int(&o, "begun", n->n_begun);
	json_close(&o, '}');
	if (json_read(arena_take(line->a, &text), &counts, &err) != JSON_FINE)
		BUG("counts: %s", err.text);
	const int exit_status = command_print(self, line, counts, put_text);
	json_free(counts);
	return n->n_invalid ? EXIT_DATA : exit_status;
}

static bool opens_case(const char *name)
{
	const enum stop_reason reason = stop_reason_read(str_c(name));

	return reason != STOP_NONE && stop_reason_outcome(reason) == OUTCOME_escalated;
}

static int run(const struct command *self, const struct command_line *line)
{
	struct again_config c = {.settings = &line->settings,
				 .batch = command_value(line, "batch"),
				 .reason = command_value(line, "reason"),
				 .takes_begun = command_value(line, "begun") != NULL};
	struct again_counts counts;
	struct err err;

	if (!c.batch)
		return command_fail(self, EXIT_USAGE, "--batch is missing");
	if (c.reason && !opens_case(c.reason))
		return command_fail(self, EXIT_USAGE,
				    "--reason: takes the stop reason of a case, such as "
				    "max_iterations; `draftmill report` lists those of a batch");
	c.profiles = command_profiles(line, NULL);
	if (!c.profiles)
		return EXIT_CONFIG;
	c.pg = command_connect(self, line);
	if (!c.pg) {
		profiles_free(c.profiles);
		return EXIT_UNAVAILABLE;
	}
	const enum status status = again_run(&c, &counts, &err);
	pg_free(c.pg);
	profiles_free(c.profiles);
	if (status != ST_OK)
		return command_fail(self, status == ST_INVALID ? EXIT_DATA : EXIT_TEMPORARY,
				    err.text);
	return print(self, line, &counts);
}

static const struct option options[] = {
	{.name = "batch", .value = "BATCH", .text = "whose jobs run again"},
	{.name = "reason",
	 .value = "REASON",
	 .text = "of the open cases, only those with this stop reason"},
	{.name = "begun",
	 .text = "also parked jobs that have begun; their drafts are paid for again"},
	{.name = "json", .text = "the counts as one JSON object"},
	{.name = NULL},
};

const struct command again_command = {
	.name = "again",
	.usage = "--batch BATCH [--reason REASON] [--begun] [--json]",
	.summary = "Runs a batch's open cases and waiting jobs under the profile as it is now",
	.option = options,
	.run = run,
	.notes = "It needs a running worker. What a person has decided stays decided, and nobody "
		 "gets two texts. A paused batch stays paused.",
};
