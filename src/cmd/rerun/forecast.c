/*
 * cmd/rerun/forecast.c - runs the checks on each kept text, to tell which calls it will need.
 *
 * The estimate assumes that one repair is enough and that the critic then passes the text. It
 * prices the batch's usual calls with the current models, or the job's prompts if it had none.
 */
#include "forecast.h"

#include "base/os/clock.h"
#include "cmd/shared/estimate.h"
#include "job/cost.h"
#include "job/stakes.h"
#include "job/standard.h"
#include "loop/loop.h"

struct forecast forecast_begin(struct invocation *cmd, const char *batch)
{
	const struct pg_rows *rows = command_rows(cmd, SQL(rerun_usual_calls), batch);
	struct forecast forecast = {.n_unchanged = 0};

	for (int i = 0; i < pg_n(rows); i++)
		forecast.usual[str_among(pg_text(rows, i, 0), role_names)] =
			(struct usage){.in = pg_int(rows, i, 1),
				       .cached = pg_int(rows, i, 2),
				       .out = pg_int(rows, i, 3)};
	return forecast;
}

static void add_call(struct forecast *f, const struct job_line *line, enum role role)
{
	if (!profile_has_role(line->profile, role))
		return;
	if (!f->usual[role].in && !f->usual[ROLE_GENERATOR].in)
		estimate_usage(line, f->usual);

	const struct usage usage = f->usual[f->usual[role].in ? role : ROLE_GENERATOR];
	const int64_t cost =
		cost_micro_usd(profile_model(line->profile, role), usage, clock_unix_ms());

	f->cost_micro_usd +=
		line->job.batch_api && role != ROLE_CRITIC ? cost_at_batch_price(cost) : cost;
}

struct loop_output forecast_first_step(struct arena *a, const struct job_line *line)
{
	const struct loop_input start = {
		.type = INPUT_started, .at_ms = clock_unix_ms(), .call_no = -1};
	struct loop_output first = {.call = NULL};

	if (kept_has_text(&line->job) &&
	    loop_step(loop_new(a, &line->job, line->profile), &start, &first) != ST_OK)
		BUG("a new loop refuses to start");
	return first;
}

bool forecast_opens_review(const struct loop_output *first)
{
	return first->finished && stop_reason_outcome(first->finish.reason) == OUTCOME_escalated;
}

void forecast_add(struct forecast *f, const struct current_text *before,
		  const struct job_line *line, const struct loop_output *first, bool is_held)
{
	const struct job *job = &line->job;
	const bool is_edited = before->standing.edit_no;
	const bool needs_decision =
		(job->kept && job->kept->review_reason.p) || job->stakes == STAKES_HIGH;

	if (!before->text.text.p)
		return;
	if (!job->kept || !kept_has_text(job)) {
		f->n_filled += standard_is_used(job);
		f->n_rewritten += !standard_is_used(job);
		f->n_edits_discarded += is_edited;
		f->n_to_review += is_held && needs_decision;
		if (standard_is_used(job))
			return;
		for (int i = 0; i < line->profile->candidates; i++)
			add_call(f, line, ROLE_GENERATOR);
		add_call(f, line, ROLE_CRITIC);
		return;
	}
	if (first->finished ||
	    (standard_is_used(job) && !is_edited && first->call->role == ROLE_TOOL)) {
		f->n_unchanged++;
		f->n_edits_kept += is_edited;
		f->n_to_review += is_held && forecast_opens_review(first);
		return;
	}

	const bool is_repaired = first->call->is_repair;
	const bool may_stay_approved = !is_repaired && job->kept->approval.job_no;
	const bool is_high = stakes_of_draft(job, line->profile, &before->text) == STAKES_HIGH;

	f->n_repaired += is_repaired;
	f->n_critiqued += !is_repaired;
	f->n_at_risk += may_stay_approved;
	f->n_to_review += is_held && !may_stay_approved && (needs_decision || is_high);
	if (is_repaired)
		add_call(f, line, ROLE_REFINER);
	add_call(f, line, ROLE_CRITIC);
}

void forecast_put(const struct forecast *f, struct json_out *o)
{
	json_put_int(o, "unchanged", f->n_unchanged);
	if (f->n_filled)
		json_put_int(o, "standard_text", f->n_filled);
	json_put_int(o, "repaired", f->n_repaired);
	json_put_int(o, "critiqued", f->n_critiqued);
	json_put_int(o, "rewritten", f->n_rewritten);
	json_put_int(o, "edits_kept", f->n_edits_kept);
	json_put_int(o, "edits_discarded", f->n_edits_discarded);
	json_put_int(o, "to_review", f->n_to_review);
	json_put_int(o, "to_review_if_changed", f->n_at_risk);
	json_put_usd(o, "estimated_cost_usd", f->cost_micro_usd);
}

void forecast_print(const struct json *counts, struct terminal *term)
{
	terminal_fill(
		term, counts,
		"[{unchanged,:7}  kept, with the current template and without a model call\n]"
		"[{standard_text,:7}  filled in with the standard text, without a model call\n]"
		"[{repaired,:7}  repaired and critiqued, because a check fails\n]"
		"[{critiqued,:7}  critiqued again, and changed only where the critic objects\n]"
		"[{rewritten,:7}  written again\n]"
		"[Kept texts with a person's edit: {edits_kept,}\n]"
		"[*Edited texts that are discarded: {edits_discarded,}*\n]"
		"[Held outputs that return to review: {to_review,}\n]"
		"[Approved outputs that return to review if they change: "
		"{to_review_if_changed,}\n]");
	if (member_double(counts, "estimated_cost_usd") > 0)
		terminal_fill(term, counts, "Cost: about {estimated_cost_usd$}\n");
}
