/*
 * batch/submit/hold.c - puts batches on hold before any of their jobs is sent.
 */
#include "hold.h"

#include "base/core/memory.h"
#include "list.h"

#include <search.h>

/* Why a batch should be on hold, from the weakest reason to the strongest. See submit_hold. */
enum request { REQUEST_NONE, REQUEST_IF_POSSIBLE, REQUEST_REQUIRED };

struct target {
	struct str batch; /* first, for str_order() */
	enum request request;
	bool has_new_jobs, is_held;
	struct target *next;
};

struct targets {
	struct run *run;
	struct target *first;
	void **by_batch; /* the same as a tree */
	int n;
};

static struct target *find_target(const struct targets *all, struct str batch)
{
	struct target *const *found =
		batch.p ? tfind(&(struct target){.batch = batch}, all->by_batch, str_order)
			: nullptr;

	return found ? *found : nullptr;
}

static void add_target(struct targets *all, const char *batch, enum request request,
		       bool has_new_jobs)
{
	struct target *target = find_target(all, str_c(batch));

	if (!target) {
		target = arena_alloc(all->run->arena, sizeof(*target));
		*target = (struct target){.batch = str_c(batch), .next = all->first};
		all->first = target;
		all->n++;
		mem_must(tsearch(target, all->by_batch, str_order));
	}
	if (request > target->request)
		target->request = request;
	target->has_new_jobs |= has_new_jobs;
}

static void find_targets(struct targets *all, const struct items *items)
{
	struct run *run = all->run;
	const bool has_late_emails = run->is_late && run->profile->send && !run->profile->hold;

	if (has_late_emails) /* before any error that the hold causes */
		run_log(run, "hold",
			"the day is before yesterday, so the emails wait for a release");
	/* On a night without new rows, a script can then still release the batch. */
	if (run->defaults.batch.n && (items->is_whole || items->first) && items_need_batch(items))
		add_target(all, run->defaults.batch.p,
			   run->options->holds			   ? REQUEST_REQUIRED
			   : run->profile->hold || has_late_emails ? REQUEST_IF_POSSIBLE
								   : REQUEST_NONE,
			   false);
	for (const struct item *item = items->first; item; item = item->next) {
		const bool is_new = item_is_new_job(item);
		const bool needs_hold = item->row.asks_for_hold || item->row.profile->hold ||
					item->plan.takes_over_hold;

		if (item->plan.batch && item->plan.action >= ACTION_repeat)
			add_target(all, item->plan.batch,
				   is_new && needs_hold ? REQUEST_REQUIRED : REQUEST_NONE, is_new);
	}
}

static const struct pg_rows *query_holds(struct targets *all)
{
	static const char *const names[] = {"none", "if_possible", "required"};
	struct json_out *o = list_new(all->run, '{');

	for (const struct target *target = all->first; target; target = target->next)
		json_put_pair(o, target->batch, str_c(names[target->request]));
	return list_query(all->run, o, SQL(submit_hold), all->run->ctx->actor);
}

static const char **other_batches(const struct targets *all)
{
	const char **batch = arena_array(all->run->arena, const char *, all->n + 1);
	int n = 0;

	for (const struct target *target = all->first; target; target = target->next)
		if (target->has_new_jobs && !str_eq(target->batch, all->run->defaults.batch))
			batch[n++] = target->batch.p;
	return batch;
}

struct holds hold_batches(struct items *items)
{
	struct targets all = {.run = items->run, .by_batch = run_tree(items->run)};

	find_targets(&all, items);
	const struct pg_rows *rows = query_holds(&all);
	struct holds holds = {.other = other_batches(&all)};

	for (int i = 0; i < pg_n(rows); i++) {
		struct target *target = find_target(&all, pg_text(rows, i, 0));

		target->is_held = true;
		if (target->has_new_jobs || (items->run->options->holds && pg_n(rows) == 1)) {
			holds.held_batch = holds.has_any ? str_c(nullptr) : target->batch;
			holds.has_any = true;
		}
	}
	for (struct item *item = items->first; item; item = item->next) {
		const struct target *target = find_target(&all, str_c(item->plan.batch));

		item->progress.is_held = target && target->is_held;
	}
	return holds;
}
