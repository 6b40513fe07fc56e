/*
 * cmd/batch_spot_check.c - `draftmill batch spot-check` draws a random sample of a batch, and
 * prints the bound on its defect rate. People score the sample in the web UI or through SQL.
 */
#include "cmd/command.h"

#include "base/number/decimal.h"
#include "batch/control/control.h"

enum { TARGET_PERMILLE_MAX = 500 };

#define DEFECT_LINE "  {id} was scored {score} by {reviewer} ({login})[: {note}]."

static const char how_to_fix[] =
	"No new sample can be drawn until a replacement or a rerun has changed an output.\n"
	"Search the batch's outputs in `draftmill ui` and replace the mistake, or run:\n"
	"  draftmill rerun --batch '{batch}'    # after fixing the profile\n"
	"To release the batch anyway:\n"
	"  draftmill batch release '{batch}' --override\n";

static void put_bound(struct terminal *term, const struct json *status)
{
	const bool is_exact = member_bool(status, "is_exact");

	if (member_bool(status, "is_full_reading")) {
		terminal_fill(term, status,
			      "The reading covers every output that a model wrote and nobody has "
			      "approved.\n[It also shows {n_standard#standard text}.\n]");
		return;
	}
	if (member_bool(status, "is_model_only"))
		terminal_fill(
			term, status,
			"The check covers the {n_outputs,#output} that a model wrote and nobody "
			"has approved.\n[It also shows {n_standard#standard text}.\n]");
	if (member_bool(status, "is_bound_obsolete"))
		return;
	if (member_int(status, "n_remaining") == 0 && is_exact) {
		terminal_printf(term, "That is all of them, so the count is exact.\n");
	} else if (member_int(status, "n_remaining") == 0) {
		terminal_printf(term, "The defect rate is under %g%%, at 95%% confidence.\n",
				member_double(status, "bound_percent"));
		/* The total includes the defects of earlier spot checks. */
		if (member_int(status, "n_total_defects") <= member_int(status, "max_defective"))
			terminal_fill(term, status,
				      "[As many as {max_defective,} of the {n_outputs,} outputs "
				      "could be defective.\n]");
	} else if (!is_exact && !member_bool(status, "is_out_of_reach")) {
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
		terminal_fill(
			term, status,
			"\nOutputs were changed or added since the draw. To draw a new sample:\n"
			"  draftmill batch spot-check '{batch}'\n");
	} else if (member_bool(status, "is_out_of_reach")) {
		terminal_printf(term, "\nThe target of under %g%% is out of reach.\n",
				member_double(status, "target_percent"));
		terminal_fill(term, status, is_held ? how_to_fix : "");
	} else if (str_is(state, "scoring")) {
		terminal_fill(
			term, status,
			"[\n{n_unfixed#defect} must still be fixed or withdrawn.]"
			"\nRead the batch under \"Spot checks\" in `draftmill ui`. Then run:\n"
			"  draftmill batch spot-check '{batch}'\n");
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

static void put_totals(struct terminal *term, const struct json *status)
{
	terminal_style(term, TERMINAL_BOLD);
	if (member_int(status, "n_remaining") > 0)
		terminal_fill(term, status, "{n_total_checked,} of {n_total_planned,} checked");
	else
		terminal_fill(term, status, "{n_total_checked,} read");
	terminal_fill(term, status, ", {n_total_defects#defect}");
	terminal_fill(term, status, "[, and {n_total_standard_defects,} in standard texts]");
	if (member_bool(status, "is_all_fixed"))
		terminal_printf(term, ", all fixed or withdrawn");
	terminal_style(term, TERMINAL_PLAIN);
	terminal_printf(term, ".\n");
	terminal_fill_each(term, json_get(status, "other_defects"), DEFECT_LINE "\n");
}

static void put_status(const struct json *status, struct terminal *term)
{
	const struct json *sample = json_get(status, "sample");

	put_totals(term, status);
	if (!member_bool(status, "is_full_reading") &&
	    member_int(status, "n_total_checked") > member_int(status, "n_checked"))
		terminal_fill(term, status,
			      "The result rests on the latest sample alone: "
			      "{n_checked,} of {n_planned,} checked, {n_defects#defect}.\n");
	for (size_t i = 0; i < json_size(sample); i++) {
		const struct json *output = json_item(sample, i);

		if (!str_is(member_str(output, "state"), "defect"))
			continue;
		terminal_fill(term, output, DEFECT_LINE " ");
		if (member_bool(output, "is_standard"))
			terminal_printf(term, "It is a standard text; fix that in the profile.\n");
		else if (member_str(output, "email").p)
			terminal_fill(term, output, "It is withdrawn, and its email is {email}.\n");
		else if (member_bool(output, "was_released"))
			terminal_printf(term, "It is withdrawn, but may have been used.\n");
		else
			terminal_printf(term, "It was taken to review.\n");
	}
	terminal_fill(term, status,
		      "[Erased before scoring, and left out of the sample: {n_erased,}.\n]");
	put_bound(term, status);
	put_next_steps(term, status);
}

/* ---- the command ---- */

static int run(struct context *ctx, const struct arguments *args)
{
	const char *batch = command_batch(ctx, args->operand[0]);
	const char *percent = command_value(args, "target");
	int64_t permille;

	if (percent && !(str_to_scaled(str_c(percent), 10, &permille) && permille > 0 &&
			 permille <= TARGET_PERMILLE_MAX))
		context_fail(ctx, EXIT_USAGE,
			     "--target: expected a percentage from 0.1 to 50, such as 2");
	const struct json *status = batch_spot_check(ctx, batch, percent);

	command_print(ctx, args, status, put_status);
	return member_bool(status, "is_out_of_reach") ? EXIT_NO : EXIT_DONE;
}

static const struct option options[] = {
	{"target", "PERCENT", "defect rate to test for (default: 5)"},
	{"json", nullptr, "print the status and the sample as JSON"},
	{.name = nullptr},
};

const struct command batch_spot_check_command = {
	.name = "batch spot-check",
	.usage = "[--target PERCENT] [--json] NAME",
	.summary = "Draw a random sample of a batch, and bound its defect rate",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "expected the name of a batch",
	.run = run,
	.notes = "The sample has 59 outputs for a target of 5%, 149 for 2% and 299 for 1%.\n"
		 "They are drawn from those that a model wrote and nobody has approved. Read them\n"
		 "in `draftmill ui`, and run this command again for the result. A target that is\n"
		 "out of reach gives exit status 1.",
};
