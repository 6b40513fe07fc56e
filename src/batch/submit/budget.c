/*
 * batch/submit/budget.c - forecasts how far the batch's budget and the daily cap go.
 *
 * A call starts only if its worst case fits, and that reserve is many times what the call will
 * cost. So work stops while one reserve is still unspent.
 */
#include "budget.h"

#include "base/number/decimal.h"
#include "base/os/terminal.h"
#include "core/job/cost.h"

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
static void find_limits(struct run *run, struct budget *b)
{
	const struct pg_rows *rows =
		context_rows(run->ctx, SQL(submit_budget), run->defaults.batch.p,
			     arena_int(run->arena, run->ctx->settings.daily_cap_micro_usd).p,
			     arena_int(run->arena, run->options->budget_micro_usd).p);
	const int64_t stored = pg_int(rows, 0, 0);
	const bool was_raised = pg_bool(rows, 0, 4) && stored > run->options->budget_micro_usd;

	if (run->options->has_budget && was_raised)
		run_log(run, "--budget",
			"ignored, because it has since been raised; to lower it, use "
			"`draftmill batch budget`");
	b->sets_budget = run->options->has_budget && !was_raised;
	if (b->sets_budget)
		context_execute(run->ctx, SQL(submit_check_budget), run->defaults.batch.p,
				arena_int(run->arena, run->options->budget_micro_usd).p);
	b->budget_micro_usd = b->sets_budget ? run->options->budget_micro_usd : stored;
	b->spent_micro_usd = pg_int(rows, 0, 1);
	b->daily_cap_micro_usd = pg_int(rows, 0, 2);
	b->spent_today_micro_usd = pg_int(rows, 0, 3);
}

/* Only the jobs that need a fix meet its larger reserve. */
static void add_need(struct run *run, struct budget *b, struct need **needs,
		     const struct share *share, const struct size_group *group)
{
	const struct job_size *size = &group->size;
	const bool is_slow = share->n_chosen == share->n_jobs;
	const bool is_halved =
		is_slow && model_discount(&share->profile->model[ROLE_GENERATOR]) == DISCOUNT_BATCH;
	const int64_t first = size->has_draft ? 0 : size->draft_reserve;
	const int64_t draft = is_halved ? cost_at_batch_price(first) : first;
	const int64_t fix = is_halved ? cost_at_batch_price(size->fix_reserve) : size->fix_reserve;
	const double fixed = fmin(estimate_calls(size, &share->past, ROLE_REFINER), 1);
	struct need *need = arena_alloc(run->arena, sizeof(*need));

	*need = (struct need){.n_jobs = group->n_jobs,
			      .cost = (double)estimate_cost(size, &share->past, is_slow),
			      .reserve = (double)draft + fixed * (double)(fix - draft)};
	while (*needs && (*needs)->reserve < need->reserve)
		needs = &(*needs)->next;
	need->next = *needs;
	*needs = need;
	b->reserve_micro_usd = MAX(b->reserve_micro_usd, fix);
	b->worst_drafts_micro_usd += group->n_jobs * size->draft_reserve;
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

struct budget budget_forecast(struct run *run, const struct shares *jobs)
{
	struct budget b = {.jobs = jobs};
	struct need *needs = nullptr;

	find_limits(run, &b);
	for (const struct share *share = jobs->first; share; share = share->next)
		for (const struct size_group *group = share->groups; group; group = group->next)
			add_need(run, &b, &needs, share, group);

	const double cost =
		(double)jobs->probable_micro_usd * (jobs->draft_tokens ? FIRST_MARGIN : MARGIN);

	b.enough_micro_usd =
		usd_ceil_to_cent(b.spent_micro_usd + MIN(llround(cost), jobs->most_micro_usd) +
				 llround(MARGIN * (double)b.reserve_micro_usd));
	b.n_covered = jobs->n_jobs;
	if (b.budget_micro_usd != ROW_NULL)
		b.n_covered =
			jobs->n_standard +
			count_covered(needs,
				      fmax((double)(b.budget_micro_usd - b.spent_micro_usd), 0));
	return b;
}

static bool exceeds_daily_cap(const struct budget *b)
{
	return b->daily_cap_micro_usd != ROW_NULL && b->reserve_micro_usd >= b->daily_cap_micro_usd;
}

/* Over how many days, including today, the daily cap spreads the probable cost. */
static int64_t count_days(const struct budget *b)
{
	int64_t cost = b->jobs->probable_micro_usd;

	if (b->budget_micro_usd != ROW_NULL)
		cost = MIN(cost, b->budget_micro_usd - b->spent_micro_usd);
	if (b->daily_cap_micro_usd == ROW_NULL || exceeds_daily_cap(b) || cost <= 0)
		return 1;
	/* The day's last job starts when only its reserve is left. */
	const int64_t job_cost = b->jobs->probable_micro_usd / b->jobs->n_jobs;
	const int64_t usable = b->daily_cap_micro_usd - b->reserve_micro_usd + job_cost;

	return howmany(MIN(b->spent_today_micro_usd, usable) + cost, usable);
}

void budget_describe(const struct budget *b, struct buf *out)
{
	if (b->budget_micro_usd != ROW_NULL) {
		buf_printf(out, "budget: the batch pauses at %s",
			   usd_format(b->budget_micro_usd).text);
		if (b->spent_micro_usd)
			buf_printf(out, "; it has spent %s", usd_format(b->spent_micro_usd).text);
		buf_putc(out, '\n');
	}
	if (b->n_covered < b->jobs->n_jobs)
		buf_printf(out,
			   "warning: that covers about %lld of %lld job%s, because a call first "
			   "reserves up to %s; %s is enough\n",
			   (long long)b->n_covered, (long long)b->jobs->n_jobs,
			   plural(b->jobs->n_jobs), usd_format(b->reserve_micro_usd).text,
			   usd_format(b->enough_micro_usd).text);
	if (exceeds_daily_cap(b))
		buf_printf(out,
			   "daily cap: %s a day is too low, because a call first reserves up to %s "
			   "(spend.daily_cap_usd)\n",
			   usd_format(b->daily_cap_micro_usd).text,
			   usd_format(b->reserve_micro_usd).text);
	else if (count_days(b) > 1)
		buf_printf(out,
			   "daily cap: probably %lld days including today, at %s a day "
			   "(spend.daily_cap_usd)\n",
			   (long long)count_days(b), usd_format(b->daily_cap_micro_usd).text);
}

void budget_put(const struct budget *b, struct json_out *o)
{
	json_put_usd(o, "reserve_usd", b->reserve_micro_usd);
	json_put_usd(o, "enough_usd", b->enough_micro_usd);
	if (b->budget_micro_usd != ROW_NULL) {
		json_put_usd(o, "budget_usd", b->budget_micro_usd);
		json_put_int(o, "covered_jobs", b->n_covered);
	}
	if (count_days(b) > 1)
		json_put_int(o, "days", count_days(b));
	if (exceeds_daily_cap(b))
		json_put_bool(o, "exceeds_daily_cap", true);
}
