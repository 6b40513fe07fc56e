/*
 * tools/try/summary.c - prints the prices, the warnings, the counts and the cost of the whole file.
 */
#include "summary.h"

#include "base/number/decimal.h"
#include "base/os/clock.h"
#include "base/time/timestamp.h"
#include "core/job/cost.h"
#include "critic.h"

#include <errno.h>

static void put_count(struct terminal *term, int64_t n, const char *what)
{
	if (n == 0)
		return;
	terminal_printf(term, ", ");
	buf_number(&term->text, n);
	terminal_printf(term, " %s", what);
}

static void put_estimate(struct terminal *term, const struct trial *trial,
			 const struct trial_input *input)
{
	const int64_t n_paid =
		input->kinds.has_standard ? input->kinds.n_model : input->n_job + input->n_untried;
	const int64_t n_all = n_paid + input->kinds.n_standard;
	const int64_t n_seen = trial->n_ended - trial->n_standard_ended;

	if (n_paid && !n_seen)
		return;
	const int64_t micro_usd =
		trial->ended_micro_usd + estimate_total(input->groups, &trial->past, false);

	terminal_printf(term, " All ");
	buf_number(&term->text, n_all);
	terminal_printf(term, " jobs would cost about %s.", usd_format(micro_usd).text);
}

/* Several groups may have the same profile. */
static void put_schema_notes(struct arena *a, struct terminal *term, const struct size_group *group)
{
	for (; group; group = group->next)
		for (enum role role = 0; role < N_ROLES; role++) {
			const struct str note = format_schema_note(a, group->size.profile, role);

			if (note.p && !str_has(buf_view(&term->text), note.p))
				terminal_say(term, "Note: {}.\n", note);
		}
}

static void put_dry_run_notes(struct terminal *term, const struct trial_input *input)
{
	const int64_t micro_usd = estimate_total(input->groups, nullptr, false);

	if (input->dry_run.n_printed < input->n_job)
		terminal_printf(term, "Jobs shown: %lld. To see more, use --first N.\n",
				(long long)input->dry_run.n_printed);
	fit_describe(&input->fit, &term->text);
	if (micro_usd)
		terminal_printf(term, "Cost: probably %s\n  Estimated " ESTIMATE_BASIS ".\n",
				usd_format(micro_usd).text,
				(long long)estimate_assumed_tokens(input->groups, nullptr),
				ESTIMATE_FIXED_ONE_IN);
}

static void put_price(struct terminal *term, int64_t micro_usd, const char *what)
{
	if (micro_usd == usd_ceil_to_cent(micro_usd))
		terminal_printf(term, "%s %s, ", usd_format(micro_usd).text, what);
	else /* usd_format() would round it */
		terminal_printf(term, "$%s %s, ", decimal_format(micro_usd, ONE_USD).text, what);
}

/* Only the reader can tell that a price is outdated, or belongs to another model. */
static void put_prices(struct terminal *term, const struct trial *trial)
{
	const struct settings *settings = &trial->ctx->settings;

	terminal_printf(term, "Prices per million tokens, from your settings:\n");
	for (int i = 0; i < settings->n_model; i++) {
		const struct model *model = &settings->model[i];
		const struct price *price = price_at(model, 0, clock_unix_ms());

		if (!try_uses_model(trial->job, trial->n_job, model))
			continue;
		terminal_say(term, "  {}: ", model->id);
		put_price(term, price->in, "input");
		put_price(term, price->out, "output");
		terminal_printf(term, "valid from ");
		const size_t date_end = term->text.n + strlen("YYYY-MM-DD");

		timestamp_write(&term->text, price->valid_from_ms);
		buf_truncate(&term->text, date_end);
		terminal_printf(term, "\n");
	}
}

void try_print_summary(const struct trial *trial, const struct trial_input *input)
{
	const struct settings *settings = &trial->ctx->settings;
	struct terminal term = TERMINAL(false);

	kinds_warn(&input->kinds, trial->ctx);
	if (trial->n_ended > trial->n_standard_ended)
		put_prices(&term, trial);
	for (int i = 0; trial->tier_warning && i < settings->n_model; i++)
		if (trial->tier_warning[i].p)
			terminal_say(&term, "Warning: {}.\n", trial->tier_warning[i]);
	if (trial->n_ended)
		try_put_weak_critics(&term, trial->ctx, trial->job, trial->n_job,
				     trial->options->path);
	if (trial->fails_for_brackets)
		terminal_printf(
			&term, "Hint: if the square brackets are correct, list fixed words such as "
			       "\"[Save]\" under `allow` in the no_placeholders check. Put a tag "
			       "with a value, such as \"[Ticket #4521]\", in the profile's "
			       "`template`.\n");
	if (trial->is_self_critiqued)
		terminal_printf(&term, "Note: " SELF_CRITIQUED ".\n");
	if (trial->options->is_dry_run) {
		put_schema_notes(trial->ctx->a, &term, input->groups);
		put_dry_run_notes(&term, input);
	}
	if (input->kinds.has_standard)
		kinds_put_counts(input->kinds.n_standard, input->kinds.n_model, &term);
	if (trial->options->is_dry_run || input->n_job == 0) {
		buf_number(&term.text, input->n_job);
		terminal_printf(&term, " valid job%s", plural(input->n_job));
		put_count(&term, input->dry_run.n_stopped, "of which would end before any call");
	} else {
		terminal_printf(&term, "%lld of %lld passed (%s)",
				(long long)trial->n_passed + trial->n_high_stakes,
				(long long)input->n_job, usd_format(trial->spent_micro_usd).text);
		put_count(&term, trial->n_high_stakes, "to be reviewed for high stakes");
		put_count(&term, input->n_job - trial->n_ended, "unfinished");
	}
	put_count(&term, input->n_invalid, "invalid");
	put_count(&term, input->n_skipped, "skipped");
	put_count(&term, input->n_filtered,
		  input->n_filtered == 1 ? "row filtered out" : "rows filtered out");
	terminal_printf(&term, ".");
	if (input->n_untried && trial->n_ended)
		put_estimate(&term, trial, input);
	if (trial->n_passed && settings->is_project && settings->servers == SERVERS_DEFAULT) {
		terminal_printf(&term, " Next:");
		terminal_shell_word(&term, program_invocation_name);
		terminal_printf(&term, " local");
	}
	terminal_printf(&term, "\n");
	terminal_print(&term);
}
