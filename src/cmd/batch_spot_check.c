/*
 * cmd/batch_spot_check.c - `draftmill batch spot-check` has a person score a random sample of a
 * batch, and prints the bound on its defect rate.
 *
 * The rules and the statistics are in sql/routines/spot_checks.sql. Each score is committed as it
 * is given, so the command can be interrupted at any time, and continues when it is run again.
 */
#include "cmd/shared/command.h"

#include "base/decimal.h"
#include "base/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { TARGET_PERMILLE_MAX = 500, NOTE_CHARACTERS_MAX = 10000 };

/* The dialog with the person who scores. */
struct dialog {
	struct terminal term;
	bool is_interactive;
	char *line; /* for getline() */
	size_t line_bytes;
	int64_t line_no;
};

/* ---- scoring ---- */

static void put_output(struct terminal *term, const struct json *output)
{
	const struct json *fields = json_get(output, "fields"), *value;
	struct str name;

	terminal_fill(term, output, "\n*Spot check {n} of {n_planned}:* {id} (job {job_no})\n");
	terminal_fill_each(term, json_get(output, "variables"), "  {key}: {value}\n");
	terminal_printf(term, "\n");
	if (json_size(fields) == 0) {
		terminal_block(term, member_str(output, "text"));
	}
	for (size_t i = 0; i < json_size(fields) && json_member(fields, i, &name, &value); i++) {
		terminal_say(term, "  {}:\n", name);
		terminal_block(term, json_str(value));
	}
}

struct answer {
	char score[2];
	const char *note; /* valid until the next line is read */
};

enum reply { REPLY_SCORE, REPLY_STOP, REPLY_INVALID };

/* Reads one line: "4", "2 Wrong amount" or "q". */
static enum reply read_reply(struct dialog *dialog, struct answer *out)
{
	const ssize_t n = getline(&dialog->line, &dialog->line_bytes, stdin);

	if (n < 0)
		return REPLY_STOP;
	dialog->line_no++;

	const struct str line = str_trim((struct str){dialog->line, (size_t)n});

	if (str_is(line, "q"))
		return REPLY_STOP;
	if (line.n == 0 || line.p[0] < '1' || line.p[0] > '5' || !text_is_utf8(line) ||
	    (line.n > 1 && line.p[1] != ' ' && line.p[1] != '\t'))
		return REPLY_INVALID;

	const struct str note = str_trim(str_sub(line, 1, line.n - 1));

	if (text_code_points(note) > NOTE_CHARACTERS_MAX)
		return REPLY_INVALID;
	*out = (struct answer){.score = {line.p[0]}, .note = note.p};
	dialog->line[note.p + note.n - dialog->line] = '\0';
	return REPLY_SCORE;
}

/* Only a terminal is asked again after an invalid line. In a pipe, the scores that follow would be
 * given to the wrong outputs. */
static enum reply ask(struct dialog *dialog, struct answer *out)
{
	enum reply reply;

	do {
		if (dialog->is_interactive)
			terminal_fill(&dialog->term, NULL,
				      "\n*Would you send this?* 1 Harmful, 2 Wrong, 3 Acceptable, "
				      "4 Good, 5 Excellent\n> ");
		terminal_print(&dialog->term);
		reply = read_reply(dialog, out);
		if (reply == REPLY_INVALID)
			terminal_error(dialog->is_interactive ? NULL : "stdin", dialog->line_no,
				       "invalid score",
				       "expected 1 to 5, optionally followed by a note, or q");
	} while (reply == REPLY_INVALID && dialog->is_interactive);
	return reply;
}

static bool store_score(struct invocation *cmd, const struct json *output,
			const struct answer *answer)
{
	const struct pg_rows *is_saved =
		command_rows(cmd, SQL(spot_check_score), member_str(output, "job_no").p,
			     command_user_name(), answer->score, answer->note);

	if (is_saved && !pg_bool(is_saved, 0, 0))
		terminal_error(NULL, 0, "the score was not saved",
			       "meanwhile, this output was erased or you scored it as a defect");
	return is_saved != NULL;
}

/* Asks for scores until the sample has them all, or the person stops. Returns an exit status. */
static int score_sample(struct invocation *cmd, struct dialog *dialog, const char *batch)
{
	enum reply reply = REPLY_SCORE;

	while (reply == REPLY_SCORE) {
		const struct json *output = command_query(cmd, SQL(spot_check_next), batch);
		struct answer answer;

		if (!output)
			return cmd->failure;
		if (json_kind(output) == JSON_NULL)
			break;
		if (dialog->line_no == 0)
			terminal_printf(
				&dialog->term,
				"Score each output from 1 to 5, and add a note if you like: "
				"2 Wrong amount\n"
				"1 and 2 are defects and cannot be undone: a held output goes to "
				"review, and a\nreleased one is withdrawn. q stops until you run "
				"this command again.\n");
		put_output(&dialog->term, output);
		reply = ask(dialog, &answer);
		if (reply == REPLY_SCORE && !store_score(cmd, output, &answer))
			return cmd->failure;
	}
	if (dialog->line_no > 0 || reply == REPLY_STOP)
		putchar('\n');
	return reply == REPLY_INVALID ? EXIT_DATA : EXIT_DONE;
}

/* ---- the result ---- */

static void put_bound(struct terminal *term, const struct json *status)
{
	const bool is_exact = member_bool(status, "is_exact");

	if (member_int(status, "n_remaining") == 0 && is_exact) {
		terminal_printf(term, "That is the whole batch, so the count is exact.\n");
	} else if (member_int(status, "n_remaining") == 0) {
		terminal_printf(term, "The defect rate is under %g%%, at 95%% confidence.\n",
				member_double(status, "bound_percent"));
		terminal_fill(term, status,
			      "[As many as {max_defective,} of the {n_outputs,} outputs could be "
			      "defective.\n]");
	} else if (!is_exact) {
		terminal_fill(term, status, "If the remaining {n_remaining,} have no defects, ");
		terminal_printf(term, "the batch is under %g%% defects,\nat 95%% confidence.\n",
				member_double(status, "best_bound_percent"));
	}
}

static void put_next_steps(struct terminal *term, const struct json *status)
{
	const struct json *stricter = json_get(status, "stricter");
	const bool is_held = str_is(member_str(status, "hold"), "held");
	const struct str state = member_str(status, "state");

	if (str_is(state, "outdated")) {
		terminal_fill(term, status,
			      "\nJobs were added or rerun since the draw. To draw a new sample:\n"
			      "  draftmill batch spot-check '{batch}'\n");
	} else if (str_is(state, "scoring")) {
		terminal_fill(term, status,
			      "\nTo continue:\n  draftmill batch spot-check '{batch}'\n");
	} else if (str_is(state, "missed")) {
		terminal_printf(term, "\nThe target of under %g%% is not met.\n",
				member_double(status, "target_percent"));
		if (is_held)
			terminal_fill(term, status,
				      "Fix the profile and write the outputs again, or release "
				      "them anyway:\n"
				      "  draftmill rerun --batch '{batch}'\n"
				      "  draftmill batch release '{batch}' --override\n");
	} else {
		terminal_fill(term, status,
			      is_held ? "\nThe target is met. To release the batch:\n"
					"  draftmill batch release '{batch}'\n"
				      : "\nThe target is met.\n");
	}
	if (json_kind(stricter) == JSON_OBJECT) {
		terminal_fill(term, stricter,
			      "Check {n_more,} more to test for under {target_percent}%:\n");
		terminal_fill(term, status, "  draftmill batch spot-check '{batch}'");
		terminal_fill(term, stricter, " --target {target_percent}\n");
	}
}

static void put_status(const struct json *status, struct terminal *term)
{
	const struct json *sample = json_get(status, "sample");

	terminal_fill(term, status,
		      "*{n_checked,} of {n_planned,} checked, {n_defects#defect}.*\n");
	for (size_t i = 0; i < json_size(sample); i++) {
		const struct json *output = json_item(sample, i);

		if (!str_is(member_str(output, "state"), "defect"))
			continue;
		terminal_fill(term, output, "  {id} was scored {score} by {reviewer}[ ({note})]. ");
		terminal_printf(term, "%s\n",
				member_bool(output, "was_released")
					? "It is withdrawn, but may have been sent."
					: "It was taken to review.");
	}
	terminal_fill(term, status,
		      "[Erased before scoring, and left out of the sample: {n_erased,}.\n]");
	put_bound(term, status);
	put_next_steps(term, status);
}

/* ---- the command ---- */

static int run(struct invocation *cmd)
{
	const char *batch = command_batch(cmd, cmd->operand[0]);
	const char *percent = command_value(cmd, "target");
	struct dialog dialog = {.term = TERMINAL(terminal_wants_color(STDOUT_FILENO)),
				.is_interactive = isatty(STDIN_FILENO)};
	int64_t permille;

	if (percent && !(str_to_scaled(str_c(percent), 10, &permille) && permille > 0 &&
			 permille <= TARGET_PERMILLE_MAX))
		return command_fail(cmd, EXIT_USAGE,
				    "--target: expected a percentage from 0.1 to 50, such as 2");
	/* This draws whatever the sample lacks. */
	if (!command_rows(cmd, SQL(spot_check_start), batch, percent, command_user_name()))
		return cmd->failure;

	int exit_status =
		command_value(cmd, "json") ? EXIT_DONE : score_sample(cmd, &dialog, batch);
	free(dialog.line);
	if (exit_status != EXIT_DONE)
		return exit_status;

	const struct json *status = command_query(cmd, SQL(spot_check_status), batch);
	if (!status || command_print(cmd, status, put_status) != EXIT_DONE)
		return cmd->failure;
	return str_is(member_str(status, "state"), "missed") ? EXIT_NO : EXIT_DONE;
}

static const struct option options[] = {
	{"target", "PERCENT", "defect rate to test for (default: 5)"},
	{"json", NULL, "print the status and the sample, and read no scores"},
	{.name = NULL},
};

const struct command batch_spot_check_command = {
	.name = "batch spot-check",
	.usage = "[--target PERCENT] [--json] NAME",
	.summary = "Score a random sample of a batch, and bound its defect rate",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "expected the name of a batch",
	.run = run,
	.notes = "The sample has 59 outputs for a target of 5%, 149 for 2% and 299 for 1%. For\n"
		 "each, the command reads a line with a score from 1 to 5 and an optional note.\n"
		 "Scores 1 and 2 are defects. The exit status is 1 if the target is missed.",
};
