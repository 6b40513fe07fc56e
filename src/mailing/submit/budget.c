/*
 * mailing/submit/budget.c - forecasts how far the batch's budget and the daily cap go.
 *
 * A call starts only if its worst case fits, and that reserve is many times what the call will
 * cost. So work stops while one reserve is still unspent.
 */
#include "submit.h"

#include "base/number/decimal.h"
#include "core/job/cost.h"
#include "io/db/query.h"

#include <math.h>
#include <sys/param.h>

/* A budget that is to be enough has this much room, as in budget_to_finish() in SQL. An estimate
 * without earlier jobs needs more, because it leaves out reasoning. */
static const double MARGIN = 1.5, FIRST_MARGIN = 3;

/* Jobs of one size, and what each needs. */
struct need {
	int64_t n_jobs;
	double cost, reserve;
	struct need *next; /* by ascending reserve */
};

/* A scheduler repeats its command after someone has raised the budget, and must not undo that. */
static void find_limits(struct submit *s, struct forecast *forecast)
{
	const struct submit_config *config = s->config;
	const struct pg_rows *rows =
		context_rows(s->ctx, SQL(submit_budget), config->defaults.batch.p,
			     arena_int(s->arena, config->settings->daily_cap_micro_usd).p,
			     arena_int(s->arena, config->budget_micro_usd).p);
	const int64_t stored = pg_int(rows, 0, 0);
	const bool was_raised = pg_bool(rows, 0, 4) && stored > config->budget_micro_usd;

	if (config->has_budget && was_raised)
		submit_log(s, NULL, "--budget",
			   "ignored, because it has since been raised; to lower it, use "
			   "`draftmill batch budget`");
	forecast->sets_budget = config->has_budget && !was_raised;
	if (forecast->sets_budget)
		context_execute(s->ctx, SQL(submit_check_budget), config->defaults.batch.p,
				arena_int(s->arena, config->budget_micro_usd).p);
	forecast->budget_micro_usd = forecast->sets_budget ? config->budget_micro_usd : stored;
	forecast->spent_micro_usd = pg_int(rows, 0, 1);
	forecast->daily_cap_micro_usd = pg_int(rows, 0, 2);
	forecast->spent_today_micro_usd = pg_int(rows, 0, 3);
}

/* Only the jobs that need a fix meet its larger reserve. */
static void add_need(struct submit *s, struct need **needs, const struct share *share,
		     const struct size_group *group)
{
	struct forecast *forecast = &s->counts->forecast;
	const struct job_size *size = &group->size;
	const bool is_slow = share->n_chosen == share->n_jobs;
	const bool is_halved =
		is_slow && model_discount(&share->profile->model[ROLE_GENERATOR]) == DISCOUNT_BATCH;
	const int64_t first = size->has_draft ? 0 : size->draft_reserve;
	const int64_t draft = is_halved ? cost_at_batch_price(first) : first;
	const int64_t fix = is_halved ? cost_at_batch_price(size->fix_reserve) : size->fix_reserve;
	const double fixed = fmin(estimate_calls(size, &share->past, ROLE_REFINER), 1);
	struct need *need = arena_alloc(s->arena, sizeof(*need));

	*need = (struct need){.n_jobs = group->n_jobs,
			      .cost = (double)estimate_cost(size, &share->past, is_slow),
			      .reserve = (double)draft + fixed * (double)(fix - draft)};
	while (*needs && (*needs)->reserve < need->reserve)
		needs = &(*needs)->next;
	need->next = *needs;
	*needs = need;
	forecast->reserve_micro_usd = MAX(forecast->reserve_micro_usd, fix);
	forecast->worst_drafts_micro_usd += group->n_jobs * size->draft_reserve;
}

/* Small jobs go on when large ones no longer fit, so they count first. */
static int64_t count_covered(const struct need *need, double unspent)
{
	int64_t n_covered = 0;

	for (; need && unspent >= need->reserve; need = need->next) {
		const double room = floor((unspent - need->reserve) / fmax(need->cost, 1)) + 1;
		const double n =
			need->reserve > 0 ? fmin(room, (double)need->n_jobs) : (double)need->n_jobs;

		n_covered += (int64_t)n;
		unspent -= n * need->cost;
	}
	return n_covered;
}

void budget_forecast(struct submit *s)
{
	struct forecast *f = &s->counts->forecast;
	struct need *needs = NULL;

	find_limits(s, f);
	for (const struct share *share = s->shares; share; share = share->next)
		for (const struct size_group *group = share->groups; group; group = group->next)
			add_need(s, &needs, share, group);

	const double cost =
		(double)f->probable_micro_usd * (f->draft_tokens ? FIRST_MARGIN : MARGIN);

	f->enough_micro_usd =
		usd_ceil_to_cent(f->spent_micro_usd + MIN(llround(cost), f->most_micro_usd) +
				 llround(MARGIN * (double)f->reserve_micro_usd));
	f->n_covered = f->n_jobs;
	if (f->budget_micro_usd != ROW_NULL)
		f->n_covered =
			f->n_standard +
			count_covered(needs,
				      fmax((double)(f->budget_micro_usd - f->spent_micro_usd), 0));
}

static bool exceeds_daily_cap(const struct forecast *forecast)
{
	return forecast->daily_cap_micro_usd != ROW_NULL &&
	       forecast->reserve_micro_usd >= forecast->daily_cap_micro_usd;
}

/* Over how many days, including today, the daily cap spreads the probable cost. */
static int64_t count_days(const struct forecast *forecast)
{
	int64_t cost = forecast->probable_micro_usd;

	if (forecast->budget_micro_usd != ROW_NULL)
		cost = MIN(cost, forecast->budget_micro_usd - forecast->spent_micro_usd);
	if (forecast->daily_cap_micro_usd == ROW_NULL || exceeds_daily_cap(forecast) || cost <= 0)
		return 1;
	/* The day's last job starts when only its reserve is left. */
	const int64_t job_cost = forecast->probable_micro_usd / forecast->n_jobs;
	const int64_t usable =
		forecast->daily_cap_micro_usd - forecast->reserve_micro_usd + job_cost;

	return howmany(MIN(forecast->spent_today_micro_usd, usable) + cost, usable);
}

void budget_print(const struct forecast *f, FILE *out)
{
	if (f->budget_micro_usd != ROW_NULL) {
		fprintf(out, "budget: the batch pauses at %s",
			usd_format(f->budget_micro_usd).text);
		if (f->spent_micro_usd)
			fprintf(out, "; it has spent %s", usd_format(f->spent_micro_usd).text);
		fputc('\n', out);
	}
	if (f->n_covered < f->n_jobs)
		fprintf(out,
			"warning: that covers about %lld of %lld job%s, because a call first "
			"reserves up to %s; %s is enough\n",
			(long long)f->n_covered, (long long)f->n_jobs, plural(f->n_jobs),
			usd_format(f->reserve_micro_usd).text,
			usd_format(f->enough_micro_usd).text);
	if (exceeds_daily_cap(f))
		fprintf(out,
			"daily cap: %s a day is too low, because a call first reserves up to %s "
			"(spend.daily_cap_usd)\n",
			usd_format(f->daily_cap_micro_usd).text,
			usd_format(f->reserve_micro_usd).text);
	else if (count_days(f) > 1)
		fprintf(out,
			"daily cap: probably %lld days including today, at %s a day "
			"(spend.daily_cap_usd)\n",
			(long long)count_days(f), usd_format(f->daily_cap_micro_usd).text);
}

void budget_put(const struct forecast *f, struct json_out *o)
{
	json_put_usd(o, "reserve_usd", f->reserve_micro_usd);
	json_put_usd(o, "enough_usd", f->enough_micro_usd);
	if (f->budget_micro_usd != ROW_NULL) {
		json_put_usd(o, "budget_usd", f->budget_micro_usd);
		json_put_int(o, "covered_jobs", f->n_covered);
	}
	if (count_days(f) > 1)
		json_put_int(o, "days", count_days(f));
	if (exceeds_daily_cap(f))
		json_put_bool(o, "exceeds_daily_cap", true);
}
