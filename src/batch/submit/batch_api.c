/*
 * batch/submit/batch_api.c - applies --batch-api, and forecasts what it saves and how long it
 * takes.
 *
 * A provider batch reserves the worst case of all its calls until it ends. If a budget cannot cover
 * all calls at once, the rest must wait for the next round, which can be a day later. The forecast
 * plays those rounds through, and a budget that needs too many is refused.
 */
#include "batch_api.h"

#include "base/number/decimal.h"
#include "base/os/clock.h"
#include "base/os/terminal.h"
#include "core/job/cost.h"

#include <math.h>
#include <sys/param.h>

enum { PERCENT = 100 };
enum { RESERVABLE_PERCENT = 90 }; /* of an unspent budget; see provider_batches.sql */

enum { ROUNDS_MAX = 3, ROUNDS_COUNTED_MAX = 1000 };

/* A refinement reserves this much more than a first draft, because its prompt also has the draft
 * and the issues. It errs on the high side, so that a budget near the limit is refused. */
static const double REFINEMENT_RESERVE_FACTOR = 1.25;

/* The jobs that one batch sends through provider batches. */
struct batch_demand {
	struct str batch;
	int64_t n_jobs;
	int64_t n_rounds, enough_micro_usd; /* set by batch_api_check_rounds() if it has a budget */
	struct batch_demand *next;
};

void batch_api_apply(struct arena *a, struct job_line *line)
{
	if (line->job.has_batch_api)
		return;
	line->job.batch_api = true;
	line->value = message_with_members(
		a, line->value, (const char *const[]){"batch_api", nullptr}, &STR_OF("true"));
}

static void add_demand(struct run *run, struct batch_api *f, struct str batch)
{
	struct batch_demand **at = &f->demands;

	while (*at && !str_eq((*at)->batch, batch))
		at = &(*at)->next;
	if (!*at) {
		*at = arena_alloc(run->arena, sizeof(**at));
		**at = (struct batch_demand){.batch = arena_str(run->arena, batch)};
	}
	(*at)->n_jobs++;
}

void batch_api_add(struct run *run, struct batch_api *f, struct share *share,
		   const struct job_line *line)
{
	const struct job *job = &line->job;
	struct err why;

	if (job->has_batch_api && !job->batch_api)
		return;
	if (!profile_offers_batch_api(line->profile, &why)) {
		if (job->batch_api)
			context_fail_with(run->ctx, EXIT_CONFIG, &why);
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
	if (job->batch_api && job->batch.n &&
	    model_discount(&line->profile->model[ROLE_GENERATOR]) == DISCOUNT_BATCH)
		add_demand(run, f, job->batch);
}

void batch_api_add_share(struct batch_api *f, const struct share *share)
{
	const struct model *refiner = profile_model(share->profile, ROLE_REFINER);
	const int64_t n = f->is_chosen ? share->n_chosen : share->n_offered;
	const double part = (double)n / (double)share->n_jobs;
	const int64_t live = estimate_total(share->groups, &share->past, false);
	const int64_t slow = estimate_total(share->groups, &share->past, true);
	double reserve = 0, n_refinements = 0;

	f->n_jobs += n;
	f->live_micro_usd += live;
	f->micro_usd += live - (int64_t)(part * (double)(live - slow));
	if (model_discount(&share->profile->model[ROLE_GENERATOR]) != DISCOUNT_BATCH)
		return;
	for (const struct size_group *g = share->groups; g; g = g->next) {
		const double n_jobs = part * (double)g->n_jobs;

		reserve += n_jobs * (double)cost_at_batch_price(g->size.draft_reserve);
		n_refinements += n_jobs * estimate_calls(&g->size, &share->past, ROLE_REFINER);
	}
	f->n_reserving += n;
	f->reserve_micro_usd += llround(reserve);
	if (model_discount(refiner) == DISCOUNT_BATCH)
		f->n_refinements += llround(n_refinements);
}

/* ---- rounds ---- */

/* What some number of the forecast's jobs need. Amounts are in micro-USD. */
struct workload {
	double n_drafts, n_refinements;
	double call_reserve; /* of one call */
	double cost;	     /* of all of them, including the live calls beside them */
};

/* @f must have jobs that reserve. */
static struct workload workload_of(const struct batch_api *f, int64_t n_jobs)
{
	const double part = (double)n_jobs / (double)f->n_reserving;
	const double call_reserve = (double)f->reserve_micro_usd / (double)f->n_reserving;

	return (struct workload){.n_drafts = (double)n_jobs,
				 .n_refinements = part * (double)f->n_refinements,
				 .call_reserve = call_reserve,
				 .cost = part * (double)f->micro_usd};
}

/* A budget under which no call waits for another round, even after everything is paid for. */
static int64_t enough_micro_usd(struct workload w, int64_t spent_micro_usd)
{
	const double reserve = w.n_drafts * w.call_reserve * PERCENT / RESERVABLE_PERCENT;

	return usd_ceil_to_cent(spent_micro_usd + (int64_t)(reserve + w.cost) + 1);
}

/* Each round takes the calls that @unspent can reserve, refinements first, as lock_waiting_calls()
 * does. The last refinements count as one round, because no budget makes a job need more of them.
 * A daily cap @is_renewed for each round. */
static int64_t count_rounds(struct workload w, double unspent, bool is_renewed)
{
	const double reservable = (double)RESERVABLE_PERCENT / PERCENT;
	const double n_calls = w.n_drafts + w.n_refinements;
	/* If the estimate exceeds the budget, the jobs can only finish by costing less. */
	const double call_cost = is_renewed ? 0 : fmin(w.cost, reservable * unspent) / n_calls;
	double n_drafts = w.n_drafts, n_refinements = 0;
	int64_t n_rounds = 0;

	while ((n_drafts > 0 || n_refinements >= 0.5) && n_rounds < ROUNDS_COUNTED_MAX) {
		const double room = w.call_reserve > 0
					    ? fmax(floor(reservable * unspent / w.call_reserve), 1)
					    : INFINITY;
		const double n_refined =
			fmin(n_refinements, fmax(room / REFINEMENT_RESERVE_FACTOR, 1));
		const double left = fmax(room - n_refined * REFINEMENT_RESERVE_FACTOR, 0);
		const double n_drafted = fmin(n_drafts, left);

		n_rounds++;
		if (n_drafts <= 0 && n_refined >= n_refinements)
			break;
		n_drafts -= n_drafted;
		n_refinements += (n_drafted + n_refined) * w.n_refinements / n_calls - n_refined;
		unspent -= (n_drafted + n_refined) * call_cost;
	}
	return n_rounds;
}

static int64_t fewest_rounds(struct workload w)
{
	return count_rounds(w, INFINITY, true);
}

static int64_t daily_rounds(const struct batch_api *f, struct workload w)
{
	if (f->budget->daily_cap_micro_usd == ROW_NULL)
		return fewest_rounds(w);
	return count_rounds(w, (double)f->budget->daily_cap_micro_usd, true);
}

/* The jobs that are already waiting compete for the same budget. */
static void forecast_rounds(struct run *run, struct batch_api *f, struct batch_demand *demand)
{
	const struct pg_rows *rows =
		context_loop_rows(run->ctx, SQL(submit_batch_api_load), demand->batch.p);
	const int64_t budget =
		f->budget->sets_budget ? f->budget->budget_micro_usd : pg_int(rows, 0, 0);
	const int64_t spent = pg_int(rows, 0, 1);
	const struct workload w = workload_of(f, demand->n_jobs + pg_int(rows, 0, 2));

	if (budget != ROW_NULL) {
		demand->n_rounds = count_rounds(w, fmax((double)(budget - spent), 0), false);
		demand->enough_micro_usd = enough_micro_usd(w, spent);
	}
}

static struct err describe_rounds(const struct batch_demand *demand)
{
	struct err text;

	(void)err_set(&text, ST_INVALID,
		      "the budget of %.*s would force about %lld rounds of up to 24 hours each; a "
		      "budget of %s is enough, and only what is used is charged",
		      STR_ARG(demand->batch), (long long)demand->n_rounds,
		      usd_format(demand->enough_micro_usd).text);
	return text;
}

void batch_api_check_rounds(struct run *run, struct batch_api *f, struct budget *budget)
{
	f->budget = budget;
	for (struct batch_demand *d = f->demands; d && f->reserve_micro_usd; d = d->next) {
		forecast_rounds(run, f, d);
		if (d->n_rounds > (f->slowest ? f->slowest->n_rounds : 0))
			f->slowest = d;
	}
	if (f->slowest) /* a smaller budget might be refused */
		budget->enough_micro_usd =
			MAX(budget->enough_micro_usd, f->slowest->enough_micro_usd);
	if (!f->slowest || f->slowest->n_rounds <= ROUNDS_MAX || run->options->is_dry_run)
		return;

	struct err err = describe_rounds(f->slowest);

	err_set_code(&err, "too_many_rounds");
	context_fail_with(run->ctx, EXIT_CONFIG, &err);
}

/* ---- output ---- */

static void warn_of_rounds(const struct batch_api *f, struct buf *out)
{
	const struct batch_demand *slowest = f->slowest;
	const struct workload w = workload_of(f, f->n_reserving);

	if (slowest && slowest->n_rounds > fewest_rounds(w))
		buf_printf(out, "warning: %s%s\n",
			   slowest->n_rounds > ROUNDS_MAX ? "this would be refused: " : "",
			   describe_rounds(slowest).text);
	if (daily_rounds(f, w) > fewest_rounds(w))
		buf_printf(out,
			   "warning: spend.daily_cap_usd would force about %lld rounds of up to 24 "
			   "hours each; %s is enough\n",
			   (long long)daily_rounds(f, w), usd_format(enough_micro_usd(w, 0)).text);
}

void batch_api_describe(const struct batch_api *f, struct buf *out)
{
	if (f->is_chosen && f->n_reserving)
		buf_puts(out,
			 "batch API: each draft and each refinement can take up to 24 hours\n");
	else if (f->is_chosen)
		buf_puts(out, "batch API: the generator uses the flex tier instead\n");
	if (f->n_urgent)
		buf_printf(out,
			   "note: %lld job%s will run live at full price, because not_after is "
			   "too close\n",
			   (long long)f->n_urgent, plural(f->n_urgent));
	if (f->is_chosen && f->reserve_micro_usd)
		warn_of_rounds(f, out);
}

static void put_rounds(const struct batch_api *f, struct json_out *o)
{
	const struct workload w = workload_of(f, f->n_reserving);

	json_put_usd(o, "one_round_budget_usd",
		     f->slowest ? f->slowest->enough_micro_usd
				: enough_micro_usd(w, f->budget->spent_micro_usd));
	if (f->is_chosen)
		json_put_int(o, "rounds",
			     MAX(f->slowest ? f->slowest->n_rounds : 0, daily_rounds(f, w)));
}

void batch_api_put(const struct batch_api *f, struct json_out *o)
{
	if (!f->n_jobs && !f->n_urgent)
		return;
	json_open(o, "batch_api", '{');
	json_put_bool(o, "chosen", f->is_chosen || f->n_urgent);
	json_put_usd(o, "with_usd", f->micro_usd);
	json_put_usd(o, "without_usd", f->live_micro_usd);
	if (f->n_urgent)
		json_put_int(o, "live_jobs", f->n_urgent);
	if (f->reserve_micro_usd)
		put_rounds(f, o);
	else if (f->is_chosen)
		json_put_int(o, "rounds", 1);
	json_close(o, '}');
}
