/*
 * batch/init/summary.c - says what was written, what to check, and what to run next.
 */
#include "summary.h"

#include "cells.h"
#include "filter.h"
#include "guess.h"
#include "show.h"

#include <errno.h>

enum { SAMPLE_BYTES_MAX = 40 };

static void print_warnings(const struct plan *plan, struct terminal *term)
{
	for_columns(c, plan->table, VISIBLE) {
		const struct str cell = column_misfit(c), obstacle = column_obstacle(plan->a, c);

		if (obstacle.p)
			terminal_printf(term,
					"%s stays a string because of cells such as \"%s\". "
					"If that is wrong, set its `type`.\n",
					c->label,
					printable(plan->a, str_cut(obstacle, SAMPLE_BYTES_MAX)));
		if (cell.p)
			terminal_printf(term,
					"%s has the type %s, so a row with "
					"\"%s\" will be rejected or reviewed.\n",
					c->label, variable_type_names[c->spec.type],
					printable(plan->a, str_cut(cell, SAMPLE_BYTES_MAX)));
	}
	if (plan->is_email && plan->requires_name && !column_with(plan->table, ADDRESSEE))
		terminal_printf(
			term, "Found no name to check, so an email to the wrong name could pass.\n"
			      "If a variable has the recipient's name, give it `type: name`, "
			      "and add to checks:\n"
			      "  - {name: recipient, type: must_include, variables: [VARIABLE]}\n");
	if (plan->send_from.p && !column_with(plan->table, ID))
		terminal_printf(term,
				"Warning: without an id, a row that changes looks like a new one.\n"
				"If you will submit this list again, set input.id to "
				"a column with a number or a code.\n");
	for_columns(c, plan->table, ID)
		if (column_has_any(c, holds_addresses) || c->spec.type == VARIABLE_NAME)
			terminal_printf(term,
					"Warning: %s has personal data, which `erase` "
					"cannot remove from an id.\n"
					"Before you submit, set input.id to "
					"a column with a number or a code.\n",
					c->label);
}

/* The only column with addresses may well be that of the account owners. */
static void warn_of_few_addresses(const struct plan *plan, const struct census *census,
				  struct terminal *term)
{
	const struct column *recipient = column_with(plan->table, RECIPIENT);

	if (!recipient || !census->n_address || 2 * census->n_address > census->n_job)
		return;
	terminal_say(term, "Warning: {} has few distinct values: {} would go to ",
		     str_c(recipient->label), str_c(counted(plan->a, census->n_job, "email")));
	terminal_count(term, census->n_address, "address");
	terminal_printf(
		term, ".\nCheck that it has the recipient's address, and that the id is right.\n");
}

/* Writes a command. The options @profile and @file, which may be empty, precede their values. */
static void put_command(const struct plan *plan, struct terminal *term, const char *command,
			const char *profile, const char *file)
{
	const struct context *ctx = plan->ctx;

	terminal_shell_word(term, program_invocation_name);
	terminal_printf(term, " %s", command);
	if (!profiles_sole_name(ctx->a, &ctx->settings))
		terminal_printf(term, "%s %s", profile, plan->name);
	if (ctx->settings_path) {
		terminal_printf(term, " --config");
		terminal_shell_word(term, ctx->settings_path);
	}
	terminal_printf(term, "%s", file);
	terminal_shell_word(term, plan->table->path);
	terminal_printf(term, "\n");
}

void summary_print(const struct project *project, const struct census *census, const char *note)
{
	struct plan *plan = project->plan;
	const struct context *ctx = plan->ctx;
	struct terminal term = TERMINAL(false);

	terminal_say(&term, "\nWrote {}{}. The file has rows for {}.\n",
		     str_c(project->is_new ? SETTINGS_PROJECT " and " : ""),
		     str_c(project->profile_path),
		     str_c(counted(plan->a, census->n_job, kind_of(plan))));
	if (census->n_invalid)
		terminal_printf(&term, "%s will be rejected:\n",
				counted(plan->a, census->n_invalid, "row"));
	for (int i = 0; i < census->n_reason; i++)
		terminal_say(&term, "  row {}: {}\n", arena_int(plan->a, census->reason_row_no[i]),
			     census->reason[i]);
	if (census->refusal.p)
		terminal_say(&term, "`submit` will refuse the file until it is corrected:\n  {}\n",
			     census->refusal);
	if (census->n_own_task)
		terminal_printf(
			&term,
			"Warning: the file has its own task for %s, which overrides yours.\n"
			"To use the profile's task, remove `task` from the rows.\n",
			counted(plan->a, census->n_own_task, kind_of(plan)));
	if (project->is_new)
		terminal_say(
			&term,
			"The project's time_zone is {}. Check it, because it decides `today`.\n",
			str_c(plan->zone));
	if (plan->zone && strcmp(plan->zone, ctx->settings.time_zone) != 0)
		terminal_say(
			&term,
			"Warning: `today` begins in {}, not in {}; see the setting time_zone.\n",
			str_c(ctx->settings.time_zone), str_c(plan->zone));
	print_warnings(plan, &term);
	warn_of_few_addresses(plan, census, &term);
	filter_warn(plan, &term);
	if (plan->send_from.p && !ctx->settings.smtp.url)
		terminal_say(&term, "To send emails, name your relay under `smtp` in {}.\n",
			     str_c(project->is_new ? SETTINGS_PROJECT : ctx->settings.path));
	terminal_printf(&term, "%sBefore your first batch, test the critic:", note);
	put_command(plan, &term, "profile test", "", " --from");
	terminal_printf(&term, "Next:");
	put_command(plan, &term, "try", " --profile", "");
	terminal_print(&term);
}
