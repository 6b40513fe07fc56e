/*
 * batch/rerun/forecast.c - runs the checks on each kept text, to tell which calls it will need.
 *
 * The estimate assumes that one repair is enough and that the critic then passes the text. It
 * prices each job's own prompts with the current models, at the rates of the batch's earlier jobs.
 */
#include "forecast.h"

#include "base/os/clock.h"
#include "core/job/stakes.h"
#include "core/job/standard.h"
#include "core/loop/loop.h"

#include <sys/param.h>

#define X(name) #name,
const char *const rerun_count_names[] = {RERUN_COUNTS(X) nullptr};
#undef X

struct forecast forecast_begin(struct str usual_calls, int64_t count[N_RERUN_COUNTS])
{
	return (struct forecast){.count = count, .past = estimate_read_past(usual_calls)};
}

static void add_cost(struct forecast *f, const struct job_size *size, int64_t micro_usd)
{
	f->count[COUNT_cost_micro_usd] += micro_usd;
	f->count[COUNT_reserve_micro_usd] =
		MAX(f->count[COUNT_reserve_micro_usd], size->fix_reserve);
}

static void add_job(struct forecast *f, const struct job_line *line)
{
	const struct job_size size = estimate_size(&line->job, line->profile);

	add_cost(f, &size, estimate_cost(&size, &f->past, line->job.batch_api));
}

/* The calls for a kept text are like those that the batch made for its own drafts. */
static void add_call(struct forecast *f, const struct job_line *line, enum role role)
{
	if (!profile_has_role(line->profile, role))
		return;
	const struct job_size size = estimate_size(&line->job, line->profile);
	const struct estimate_past past = {.supplied = f->past.written.n_jobs ? f->past.written
									      : f->past.supplied};

	add_cost(f, &size, estimate_call_cost(&size, &past, role, line->job.batch_api));
}

struct loop_output forecast_first_step(struct arena *a, const struct job_line *line)
{
	const struct loop_input start = {
		.type = INPUT_started, .at_ms = clock_unix_ms(), .call_no = -1};
	struct loop_output first = {.call = nullptr};

	if (!kept_has_text(&line->job))
		return first;

	/* Tools run on a person's edit even if no model reads it. Assume that they find nothing. */
	struct profile *profile = arena_alloc(a, sizeof(*profile));

	*profile = *line->profile;
	if (line->job.kept->edit_no)
		profile->n_tool = 0;
	if (loop_step(loop_new(a, &line->job, profile), &start, &first) != ST_OK)
		BUG("a new loop refuses to start");
	return first;
}

bool forecast_opens_review(const struct loop_output *first)
{
	return first->finished && stop_reason_outcome(first->finish.reason) == OUTCOME_escalated;
}

bool forecast_passes(struct arena *a, const struct current_text *before,
		     const struct job_line *line)
{
	struct job_line probe = *line;

	if (!revision_keep_unchanged(a, before, probe.profile, &probe.job))
		return false;
	const struct draft *draft = forecast_first_step(a, &probe).draft;
	const struct texts changed = probe.job.kept->changed_checks;

	/* The critic or a person has already accepted what an unchanged soft check finds. */
	for (const struct check_result *r = draft->result; r < draft->result + draft->n_result; r++)
		if (r->status == CHECK_FAILED && str_row(r->check->name, changed.text, changed.n))
			return false;
	return draft->n_hard_failed == 0;
}

void forecast_add(struct forecast *f, const struct current_text *before,
		  const struct job_line *line, const struct loop_output *first, bool has_output)
{
	const struct job *job = &line->job;
	const bool is_edited = before->standing.edit_no;
	const bool needs_decision =
		(job->kept && job->kept->review_reason.p) || job->stakes == STAKES_HIGH;

	if (!job->kept || !kept_has_text(job)) {
		f->count[COUNT_standard_text] += standard_is_used(job);
		f->count[COUNT_rewritten] += !standard_is_used(job);
		f->count[COUNT_edits_discarded] += is_edited;
		f->count[COUNT_to_review] += has_output && needs_decision;
		if (!standard_is_used(job))
			add_job(f, line);
		return;
	}

	const bool changes_approved =
		job->kept->approval.reruns.n > before->standing.approval.reruns.n;

	if (first->finished ||
	    (standard_is_used(job) && !is_edited && first->call->role == ROLE_TOOL)) {
		f->count[COUNT_unchanged]++;
		f->count[COUNT_edits_kept] += is_edited;
		f->count[COUNT_to_review] += has_output && forecast_opens_review(first);
		f->count[COUNT_approved_changed] +=
			changes_approved && !forecast_opens_review(first);
		return;
	}

	const bool is_read = first->call->role == ROLE_READER; /* before the call that it needs */
	const bool is_repaired =
		is_read ? first->draft && first->draft->n_hard_failed > 0 : first->call->is_repair;
	const bool may_stay_approved = !is_repaired && job->kept->approval.job_no;
	const bool is_high = stakes_of_draft(job, line->profile, &before->text) == STAKES_HIGH;

	f->count[COUNT_repaired] += is_repaired;
	f->count[COUNT_critiqued] += !is_repaired;
	f->count[COUNT_to_review_if_changed] += may_stay_approved;
	f->count[COUNT_approved_changed] += changes_approved && may_stay_approved;
	f->count[COUNT_to_review] +=
		has_output && !may_stay_approved && (needs_decision || is_high);
	if (is_read)
		f->count[COUNT_cost_micro_usd] +=
			estimate_size(job, line->profile).reading_micro_usd;
	if (is_repaired)
		add_call(f, line, ROLE_REFINER);
	add_call(f, line, ROLE_CRITIC);
}
