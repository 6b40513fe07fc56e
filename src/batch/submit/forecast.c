/*
 * batch/submit/forecast.c - estimates the cost of the new jobs from their prompts, and from the
 * calls of earlier jobs.
 */
#include "forecast.h"

#include "base/number/decimal.h"
#include "base/os/terminal.h"
#include "batch_api.h"
#include "core/job/cost.h"
#include "core/job/standard.h"
#include "io/config/fit.h"

#include <sys/param.h>

struct forecast {
	struct run *run;
	struct shares jobs;
	struct budget budget;
	struct batch_api batch_api;
	struct fit fit;
};

struct forecast *forecast_new(struct run *run)
{
	struct forecast *forecast = arena_alloc(run->arena, sizeof(*forecast));

	forecast->run = run;
	return forecast;
}

void forecast_add_job(struct forecast *forecast, const struct job_line *line, int64_t row_no)
{
	struct run *run = forecast->run;
	struct shares *jobs = &forecast->jobs;
	struct share *share = jobs->first;
	const bool is_standard = standard_is_used(&line->job);

	jobs->n_jobs++;
	jobs->n_standard += is_standard;
	/* Only a tool's finding can make a model work on the standard text. */
	if (jobs->most_micro_usd < COST_MAX && (!is_standard || line->profile->n_tool))
		jobs->most_micro_usd += line->job.limits.max_cost_micro_usd;
	if (is_standard)
		return;
	while (share && share->profile != line->profile)
		share = share->next;
	if (!share) {
		share = arena_alloc(run->arena, sizeof(*share));
		*share = (struct share){.profile = line->profile, .next = jobs->first};
		jobs->first = share;
	}
	batch_api_add(run, &forecast->batch_api, share, line);
	fit_add(&forecast->fit, estimate_add(run->arena, &share->groups, line), line, row_no);
	share->n_jobs++;
}

void forecast_finish(struct forecast *forecast)
{
	struct run *run = forecast->run;
	struct shares *jobs = &forecast->jobs;
	struct batch_api *both = &forecast->batch_api;

	for (struct share *share = jobs->first; share; share = share->next) {
		const struct pg_rows *rows =
			context_rows(run->ctx, SQL(submit_usual_calls), share->profile->name.p,
				     arena_hex(run->arena, share->profile->sha, SHA_BYTES).p);

		share->past = estimate_read_past(pg_text(rows, 0, 0));
		jobs->n_seen += share->past.written.n_jobs + share->past.supplied.n_jobs;
		jobs->draft_tokens = MAX(jobs->draft_tokens,
					 estimate_assumed_tokens(share->groups, &share->past));
		batch_api_add_share(both, share);
	}
	jobs->probable_micro_usd = both->is_chosen ? both->micro_usd : both->live_micro_usd;
	forecast->budget = budget_forecast(run, jobs);
	batch_api_check_rounds(run, both, &forecast->budget);
}

int64_t forecast_n_jobs(const struct forecast *forecast)
{
	return forecast->jobs.n_jobs;
}

bool forecast_sets_budget(const struct forecast *forecast)
{
	return forecast->budget.sets_budget;
}

static void describe_cost(const struct shares *jobs, const struct batch_api *both, struct buf *out)
{
	const int64_t other_way = both->is_chosen ? both->live_micro_usd : both->micro_usd;

	buf_printf(out, "cost: %s%s for %lld new job%s", jobs->most_micro_usd ? "probably " : "",
		   usd_format(jobs->probable_micro_usd).text, (long long)jobs->n_jobs,
		   plural(jobs->n_jobs));
	if (jobs->n_standard)
		buf_printf(out, " (%lld with the standard text)", (long long)jobs->n_standard);
	if (both->micro_usd < both->live_micro_usd)
		buf_printf(out, ", or %s %s --batch-api", usd_format(other_way).text,
			   both->is_chosen ? "without" : "with");
	if (jobs->most_micro_usd)
		buf_printf(out, "; at most %s",
			   usd_format(usd_ceil_to_cent(jobs->most_micro_usd)).text);
	buf_putc(out, '\n');
	if (jobs->n_seen)
		buf_printf(out, "estimate: from the prompts, at the rates of %lld earlier job%s\n",
			   (long long)jobs->n_seen, plural(jobs->n_seen));
	if (jobs->draft_tokens)
		buf_printf(out, "estimate: " ESTIMATE_BASIS "\n", (long long)jobs->draft_tokens,
			   ESTIMATE_FIXED_ONE_IN);
}

struct str forecast_describe(const struct forecast *forecast)
{
	struct buf lines = BUF(TERMINAL_BYTES_MAX);

	describe_cost(&forecast->jobs, &forecast->batch_api, &lines);
	budget_describe(&forecast->budget, &lines);
	batch_api_describe(&forecast->batch_api, &lines);
	fit_describe(&forecast->fit, &lines);
	buf_truncate(&lines, lines.n - strlen("\n"));
	return arena_take(forecast->run->arena, &lines);
}

void forecast_put(const struct forecast *forecast, struct json_out *o)
{
	const struct shares *jobs = &forecast->jobs;

	json_open(o, "forecast", '{');
	json_put_int(o, "jobs", jobs->n_jobs);
	if (jobs->n_standard)
		json_put_int(o, "standard_jobs", jobs->n_standard);
	json_put_usd(o, "max_usd", jobs->most_micro_usd);
	json_put_usd(o, "expected_usd", jobs->probable_micro_usd);
	json_put_usd(o, "max_first_drafts_usd", forecast->budget.worst_drafts_micro_usd);
	if (jobs->draft_tokens) {
		json_open(o, "assumed", '{');
		json_put_int(o, "draft_tokens", jobs->draft_tokens);
		json_put_int(o, "fixed_one_in", ESTIMATE_FIXED_ONE_IN);
		json_close(o, '}');
	}
	budget_put(&forecast->budget, o);
	batch_api_put(&forecast->batch_api, o);
	fit_put(&forecast->fit, o);
	json_close(o, '}');
}
