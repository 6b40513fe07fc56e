/*
 * cmd/submit/batch_api.c - applies --batch-api, and forecasts what it saves and how long it takes.
 *
 * A provider batch reserves the worst case of all its calls until it ends. If a budget cannot cover
 * all first drafts at once, the rest must wait for the next round, so the forecast warns of that.
 */
#include "submit.h"

#include "base/decimal.h"
#include "base/os/clock.h"
#include "loop/cost.h"
#include "loop/loop.h"

#include <sys/param.h>

enum { PERCENT = 100 };
enum { RESERVABLE_PERCENT = 90 }; /* of an unspent budget; see provider_batches.sql */
enum { SAMPLE_EVERY = 100 };	  /* after the first that many jobs, one in that many is sampled */

void batch_api_apply(struct arena *a, struct job_line *line)
{
	if (line->job.has_batch_api)
		return;
	line->job.batch_api = true;
	line->value = message_with_members(a, line->value, (const char *const[]){"batch_api", NULL},
					   &STR_OF("true"));
}

/* Converts a list price to what the model charges a job with or without `batch_api`. */
static int64_t price_of(const struct model *model, int64_t micro_usd, bool batch_api)
{
	const enum discount discount = batch_api ? model_discount(model) : DISCOUNT_NONE;

	if (discount == DISCOUNT_BATCH)
		return cost_at_batch_price(micro_usd);
	if (discount == DISCOUNT_FLEX || model->tier == TIER_FLEX)
		return micro_usd * model->flex_price_percent / PERCENT;
	return micro_usd;
}

/* The worst case of the call for the job's first draft, at the list price; 0 if there is none. */
static int64_t first_draft_micro_usd(const struct job_line *line)
{
	const struct loop_input input = {
		.type = INPUT_started, .at_ms = clock_unix_ms(), .call_no = -1};
	struct arena *a = arena_new();
	struct loop_output out;
	int64_t micro_usd = 0;

	if (!line->job.n_draft_part &&
	    loop_step(loop_new(a, &line->job, line->profile), &input, &out) == ST_OK && out.call)
		micro_usd = cost_bound_micro_usd(out.call->model, out.call->prompt_bytes,
						 out.call->max_output_tokens, input.at_ms);
	arena_free(a);
	return micro_usd;
}

void batch_api_add(struct submit *s, struct share *share, const struct job_line *line)
{
	struct batch_api_forecast *f = &s->counts->forecast.batch_api;
	const struct job *job = &line->job;
	struct err why;

	if (job->has_batch_api && !job->batch_api)
		return;
	if (!profile_offers_batch_api(line->profile, &why)) {
		if (job->batch_api)
			s->refusal = why;
		return;
	}
	if (!job_can_wait(job, model_discount(&line->profile->model[ROLE_GENERATOR]),
			  clock_unix_ms())) {
		f->n_urgent += job->batch_api;
		return;
	}
	share->n_offered++;
	share->n_chosen += job->batch_api;
	f->is_chosen |= job->batch_api;
	if ((job->batch_api || s->config->is_dry_run) &&
	    (share->n_sampled < SAMPLE_EVERY || share->n_offered % SAMPLE_EVERY == 0)) {
		share->sampled_micro_usd += first_draft_micro_usd(line);
		share->n_sampled++;
	}
}

void batch_api_add_share(struct forecast *forecast, const struct share *share,
			 const struct history_cost *seen)
{
	struct batch_api_forecast *f = &forecast->batch_api;
	const struct model *generator = &share->profile->model[ROLE_GENERATOR];
	const struct model *refiner = profile_model(share->profile, ROLE_REFINER);
	const int64_t n = f->is_chosen ? share->n_chosen : share->n_offered;
	const int64_t first = n * (share->sampled_micro_usd / MAX(share->n_sampled, 1));
	const int64_t live = seen->other + price_of(generator, seen->generator, false) +
			     price_of(refiner, seen->refiner, false);
	const int64_t slow = seen->other + price_of(generator, seen->generator, true) +
			     price_of(refiner, seen->refiner, true);

	f->n_jobs += n;
	f->live_micro_usd += live;
	f->micro_usd += live - (int64_t)((double)(live - slow) * (double)n / (double)share->n_jobs);
	f->first_live_micro_usd += price_of(generator, first, false);
	f->first_micro_usd += price_of(generator, first, true);
	if (model_discount(generator) == DISCOUNT_BATCH) {
		f->n_reserving += n;
		f->reserve_micro_usd += cost_at_batch_price(first);
	}
}

/* ---- rounds ---- */

/* The lowest budget that can reserve all first drafts at once, in addition to @spent_micro_usd. */
static int64_t one_round_micro_usd(const struct batch_api_forecast *f, int64_t spent_micro_usd)
{
	return usd_ceil_to_cent(spent_micro_usd + 1 +
				f->reserve_micro_usd * PERCENT / RESERVABLE_PERCENT);
}

/* A lower bound, because it ignores what the earlier rounds spend. */
static int64_t count_rounds(const struct batch_api_forecast *f, int64_t unspent_micro_usd)
{
	const double reservable = (double)unspent_micro_usd * RESERVABLE_PERCENT / PERCENT;

	if (!f->is_chosen || !f->reserve_micro_usd || reservable >= (double)f->reserve_micro_usd)
		return 1;
	const int64_t n_at_once =
		(int64_t)((double)f->n_reserving * reservable / (double)f->reserve_micro_usd);

	return howmany(f->n_reserving, MAX(n_at_once, 1));
}

static int64_t budget_rounds(const struct forecast *forecast)
{
	if (forecast->budget_micro_usd == ROW_NULL)
		return 1;
	return count_rounds(&forecast->batch_api,
			    forecast->budget_micro_usd - forecast->spent_micro_usd);
}

static int64_t daily_rounds(const struct forecast *forecast)
{
	if (forecast->daily_cap_micro_usd == ROW_NULL)
		return 1;
	return count_rounds(&forecast->batch_api, forecast->daily_cap_micro_usd);
}

static void warn_of_rounds(FILE *out, int64_t n_rounds, const char *limit, int64_t enough_micro_usd)
{
	if (n_rounds > 1)
		fprintf(out,
			"warning: the first drafts will take at least %lld rounds of up to 24 "
			"hours each, because %s cannot reserve their worst case at once; %s would "
			"be enough for one round\n",
			(long long)n_rounds, limit, usd_format(enough_micro_usd).text);
}

/* ---- output ---- */

void batch_api_print(const struct forecast *forecast, FILE *out)
{
	const struct batch_api_forecast *f = &forecast->batch_api;

	if (!forecast->n_seen && f->first_micro_usd < f->first_live_micro_usd)
		fprintf(out, "first drafts: at most %s with --batch-api, %s without\n",
			usd_format(f->first_micro_usd).text,
			usd_format(f->first_live_micro_usd).text);
	if (f->is_chosen && f->n_reserving)
		fputs("batch API: each draft and each refinement can take up to 24 hours\n", out);
	else if (f->is_chosen)
		fputs("batch API: the generator uses the flex tier instead\n", out);
	if (f->n_urgent)
		fprintf(out,
			"note: %lld job%s will run live at full price, because not_after is "
			"too close\n",
			(long long)f->n_urgent, plural(f->n_urgent));
	warn_of_rounds(out, budget_rounds(forecast), "the budget",
		       one_round_micro_usd(f, forecast->spent_micro_usd));
	warn_of_rounds(out, daily_rounds(forecast), "spend.daily_cap_usd",
		       one_round_micro_usd(f, 0));
}

void batch_api_put(const struct forecast *forecast, struct json_out *o)
{
	const struct batch_api_forecast *f = &forecast->batch_api;

	if (!f->n_jobs && !f->n_urgent)
		return;
	json_open(o, "batch_api", '{');
	json_put_bool(o, "chosen", f->is_chosen || f->n_urgent);
	if (forecast->n_seen) {
		json_put_usd(o, "with_usd", f->micro_usd);
		json_put_usd(o, "without_usd", f->live_micro_usd);
	}
	if (f->n_urgent)
		json_put_int(o, "live_jobs", f->n_urgent);
	if (f->reserve_micro_usd)
		json_put_usd(o, "one_round_budget_usd",
			     one_round_micro_usd(f, forecast->spent_micro_usd));
	if (f->is_chosen)
		json_put_int(o, "rounds", MAX(budget_rounds(forecast), daily_rounds(forecast)));
	json_close(o, '}');
}
